package report

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"math"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/names"
)

// The kinds of pages. Files store these numbers.
const (
	// requestsPage has a pool's checkouts, denials, tickets and check-ins.
	requestsPage = iota
	// seatTimePage has the time for which each account used the pool's seats.
	seatTimePage
	// pageKinds is the number of kinds.
	pageKinds
)

// headerSize is the size of the two big-endian uint32 that start a file: the index's length and its CRC-32.
const headerSize = 8

// indexGroups is how many groups an index has: one for each bit of a GroupMask.
const indexGroups = 64

func groupOf(pool string) uint32 { return crc32.ChecksumIEEE([]byte(pool)) % indexGroups }

// groupMask returns a mask with a bit for each group of the index that lists one of the pools.
func groupMask(own customerPools) (groups uint64) {
	if own == nil {
		return math.MaxUint64
	}
	for _, pool := range own {
		groups |= 1 << groupOf(pool)
	}
	return groups
}

// Record has the events of one day of UTC, in pages by pool and kind.
type Record struct {
	date time.Time
	// startsAfter is an audit entry before the day's first one.
	startsAfter uint64
	// hasRemarks marks a day with a flaw in its history. A report reads such a day's audit entries instead, to get
	// the remarks.
	hasRemarks bool
	pages      map[pageKey]page
	// file stays open, because an erasure may replace it. It is nil if the pages are in memory.
	file *os.File
}

// pageKey identifies a page in a Record.
type pageKey struct {
	pool string
	kind int
}

// page has one pool's events of one kind, either in memory or at an offset in the record's file.
type page struct {
	// products lists the products of the events, with a space before and after each name.
	products string
	// hasDenials is true if a request got no seat at once.
	hasDenials   bool
	compressed   []byte
	offset, size int64
}

// Creating the encoder and the decoder can't fail with these options.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		x, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<17), zstd.WithEncoderLevel(zstd.SpeedFastest))
		return x
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		x, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(8*maxDataSize))
		return x
	})
)

// compress compresses the encoded events of a page.
func compress(encoded []byte) []byte { return bytes.Clone(zstdEncoder().EncodeAll(encoded, nil)) }

// appendText appends a string, prefixed with its length.
func appendText[T string | []byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// appendNumbers appends numbers as unsigned varints.
func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

// write stores a record whose pages are in memory.
func (r *Record) write(path string) error {
	index := appendNumbers(nil, uint64(max(r.date.Unix(), 0)), r.startsAfter, oneIf(r.hasRemarks))
	pages := []byte{}
	var groups [indexGroups][]byte
	for key, page := range r.pages {
		group := &groups[groupOf(key.pool)]
		*group = appendText(*group, key.pool)
		*group = appendText(*group, page.products)
		*group = appendNumbers(*group, oneIf(key.kind == seatTimePage), oneIf(page.hasDenials), uint64(len(pages)), uint64(len(page.compressed)))
		pages = append(pages, page.compressed...)
	}
	for _, group := range &groups {
		index = appendText(index, group)
	}
	head := binary.BigEndian.AppendUint64(nil, uint64(len(index))<<32|uint64(crc32.ChecksumIEEE(index)))
	return atomicfile.Write(path, slices.Concat(head, index, pages))
}

// Open reads a file's index, using buffer as scratch space. The record has the pages in the masked groups that wanted
// accepts. The caller must close it.
func Open(path string, buffer *[]byte, groups uint64, wanted func(pool, products []byte, kind int) bool) (*Record, error) {
	file, err := os.Open(path) //nolint:gosec // G304: licet made the name
	if err != nil {
		return nil, err
	}
	record := &Record{file: file, pages: map[pageKey]page{}}
	head := make([]byte, headerSize)
	_, err = file.ReadAt(head, 0)
	size := int(min(binary.BigEndian.Uint32(head), maxDataSize/8))
	*buffer = slices.Grow((*buffer)[:0], size)[:size]
	in := reader{data: *buffer}
	_, indexErr := file.ReadAt(in.data, headerSize)
	checksum := binary.BigEndian.Uint32(head[4:])
	if cmp.Or(err, indexErr) != nil || len(in.data) == 0 || crc32.ChecksumIEEE(in.data) != checksum {
		record.close()
		return nil, errDamaged
	}
	start := int64(headerSize + len(in.data))
	record.date = time.Unix(in.int48(), 0).UTC()
	record.startsAfter = in.uint64()
	record.hasRemarks = in.uint64() != 0
	for i := range indexGroups {
		group := reader{data: in.bytes()}
		for groups&(1<<i) != 0 && len(group.data) > 0 {
			pool := group.bytes()
			products := group.bytes()
			kind := int(group.int48())
			denied := group.uint64() != 0
			offset := group.int48()
			size := group.int48()
			if wanted(pool, products, kind) {
				record.pages[pageKey{string(pool), kind}] = page{
					products:   string(products),
					hasDenials: denied,
					offset:     start + offset,
					size:       min(size, maxDataSize),
				}
			}
		}
	}
	if in.damaged || len(in.data) > 0 {
		record.close()
		return nil, errDamaged
	}
	return record, nil
}

// close closes the record's file, if it has one.
func (r *Record) close() {
	if r.file != nil {
		_ = r.file.Close() // it was only read
	}
}

// readPage decompresses a page, and appends its encoded events to a buffer.
func (r *Record) readPage(key pageKey, buffer []byte) ([]byte, error) {
	page := r.pages[key]
	if page.size > 0 {
		page.compressed = make([]byte, page.size)
		if _, err := r.file.ReadAt(page.compressed, page.offset); err != nil {
			return nil, err
		}
	}
	return zstdDecoder().DecodeAll(page.compressed, buffer)
}

// essentialFields copies the fields of a checkout that a replay needs. Most of a user's checkouts are then identical,
// and compress well.
func essentialFields(full *fsmpb.Checkout) *fsmpb.Checkout {
	checkout := &fsmpb.Checkout{
		Product:       full.Product,
		User:          lowerUser(full.User),
		Client:        full.Client,
		Machine:       full.Machine,
		Count:         full.Count,
		Project:       full.Project,
		Groups:        full.Groups,
		BorrowDays:    full.BorrowDays,
		Queue:         full.Queue,
		Seat:          full.Seat,
		Job:           full.Job,
		HeadStart:     full.HeadStart,
		Ip:            full.Ip,
		VouchedGroups: full.VouchedGroups,
	}
	if full.Queue && full.Job != "" {
		checkout.Job = "job"
	}
	if full.Replaces != nil {
		checkout.Replaces = &fsmpb.Replaced{Lease: full.Replaces.Lease}
	}
	return checkout
}

// appendEvent encodes an event of a day: its time, IDs and count, and then its details as one string. Many events
// have the same details. Marshalling their messages can't fail.
func appendEvent(b []byte, date time.Time, event *Event) []byte {
	var message, leaseMessage []byte
	switch event.Kind {
	case Defined:
		message, _ = event.definition.MarshalVTStrict()
	case seatTimeUsed:
		message, _ = event.checkout.MarshalVTStrict()
	case Granted:
		lease := event.leaseRecord
		// A machine without a name shares no seat, like a borrow.
		unshared := lease.Borrow || lease.Seat == "" && names.Machine(event.Client) == "localhost"
		record := &fsmpb.LeaseRecord{Seat: lease.Seat, Sessions: lease.Sessions, SeatNumbers: lease.SeatNumbers, Borrow: unshared}
		leaseMessage, _ = record.MarshalVTStrict()
		fallthrough
	case Denied, Queued, serverQueued, serverDequeued:
		message, _ = essentialFields(event.checkout).MarshalVTStrict()
	default:
	}
	//nolint:gosec // G115: a time before midnight wraps around here, and wraps back when it is decoded
	sinceMs := uint64(event.At.UnixMilli() - date.UnixMilli())
	// Repeats and Seats share one number, because no event has both.
	b = appendNumbers(b, sinceMs, event.Lease, event.Ticket, event.Repeats+uint64(max(event.Seats, 0)))
	details := appendNumbers(nil, uint64(max(event.Kind, 0)), event.cost)
	details = appendText(details, string(event.Code))
	details = appendText(details, message)
	details = appendText(details, leaseMessage)
	return appendText(b, details)
}

// decoder decodes one pool's events. It caches them by their details, so that it unmarshals equal details only once.
type decoder struct {
	pool      string
	byDetails map[string]*Event
}

// decode visits the events of a decompressed page. Each event is valid only during the call.
func (d *decoder) decode(data []byte, date time.Time, visit func(*Event)) error {
	const maxCached = 100_000
	if d.byDetails == nil || len(d.byDetails) > maxCached {
		d.byDetails = map[string]*Event{}
	}
	in := reader{data: data}
	midnight := date.UnixMilli()
	for len(in.data) > 0 {
		ms := in.uint64()
		lease := in.uint64()
		ticket := in.uint64()
		count := in.uint64()
		details := in.bytes()
		event := d.byDetails[string(details)]
		if event == nil {
			event = &Event{Pool: d.pool}
			if err := decodeDetails(event, details); err != nil {
				return err
			}
			d.byDetails[string(details)] = event
		}
		event.At = timeFromMs(midnight + int64(ms)) //nolint:gosec // G115: see appendEvent
		event.Lease = lease
		event.Ticket = ticket
		if event.Kind == seatTimeUsed {
			event.Seats = int64(count & math.MaxInt64)
		} else {
			event.Repeats = count
		}
		event.carriedOver = event.At.Before(date)
		visit(event)
	}
	return nil
}

func decodeDetails(event *Event, details []byte) error {
	in := reader{data: details}
	event.Kind = Kind(in.int48())
	event.cost = in.uint64()
	event.Code = refusals.Code(in.bytes())
	if event.Kind == Defined {
		event.definition = &fsmpb.PoolRecord{Pool: new(fsmpb.Pool)}
		return event.definition.UnmarshalVT(in.bytes())
	}
	event.checkout = new(fsmpb.Checkout)
	event.leaseRecord = new(fsmpb.LeaseRecord)
	err := cmp.Or(event.checkout.UnmarshalVT(in.bytes()), event.leaseRecord.UnmarshalVT(in.bytes()))
	event.Product = event.checkout.Product
	event.User = event.checkout.User
	event.Client = event.checkout.Client
	return err
}
