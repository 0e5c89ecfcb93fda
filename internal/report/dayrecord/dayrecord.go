// Package dayrecord stores the events of one day in a file, so that a report needn't read that day's audit entries. A
// Record has separate pages for each pool, and a report decompresses only the pages that it needs.
//
// A file consists of the length and the CRC-32 of an index, the index, and the pages, each compressed with zstd.
// Numbers are varints, and strings are prefixed with their length. The index groups its entries by a hash of the
// pool's name. Each group is one string, so that a hosted customer's report can skip most of the other customers'
// pools.
package dayrecord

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
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/varint"
)

// The kinds of pages. Files store these numbers.
const (
	RequestsPage  = iota // a pool's checkouts, denials, tickets and check-ins
	SeatTimePage         // the time for which each account used the pool's seats
	PageKindCount        // must stay last
)

// headerSize is the size of the two big-endian uint32 that start a file: the index's length and its CRC-32.
const headerSize = 8

// maxIndexSize bounds what a damaged header can make a reader allocate.
const maxIndexSize = varint.MaxDataSize / 8

// indexGroups is the number of groups in a file's index. Each has one bit in a GroupMask.
const indexGroups = 64

func groupOf(pool string) uint32 { return crc32.ChecksumIEEE([]byte(pool)) % indexGroups }

// GroupMask returns a mask with a bit for each group of the index that lists one of the pools. nil means all pools.
func GroupMask(pools core.CustomerPools) (groupMask uint64) {
	if pools == nil {
		return math.MaxUint64
	}
	for _, pool := range pools {
		groupMask |= 1 << groupOf(pool)
	}
	return groupMask
}

// Record has the events of one day of UTC, in pages by pool and kind.
type Record struct {
	Date time.Time
	// StartsAfterSeq is the number of an audit entry before the day's first one.
	StartsAfterSeq uint64
	// HasRemarks marks a day with a core.Remark, which the record doesn't store. Reports read its audit entries.
	HasRemarks bool
	Pages      map[PageKey]Page
	// file stays open, so that the offsets remain valid even if the file is replaced to erase a name.
	// It is nil if the pages are in memory.
	file *os.File
}

// PageKey identifies a page in a Record.
type PageKey struct {
	Pool string
	Kind int
}

// Page has one pool's events of one kind, either in memory or at an offset in the record's file.
type Page struct {
	// Products has a space before and after each name, as in " cad cam ", so that a search can match whole names.
	Products string
	// HasDenials is true if a request got no seat at once.
	HasDenials   bool
	Compressed   []byte
	offset, size int64
}

// Creating the encoder and the decoder can't fail with these options.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		const windowBytes = 128 << 10
		encoder, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(windowBytes),
			zstd.WithEncoderLevel(zstd.SpeedFastest))
		return encoder
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		decoder, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(8*varint.MaxDataSize))
		return decoder
	})
)

// Compress compresses the encoded events of a page.
func Compress(encoded []byte) []byte { return bytes.Clone(zstdEncoder().EncodeAll(encoded, nil)) }

// Write stores a record whose pages are in memory.
func (r *Record) Write(path string) error {
	var pages []byte
	index := varint.AppendNumbers(nil, uint64(max(r.Date.Unix(), 0)), r.StartsAfterSeq, core.OneIf(r.HasRemarks))
	var groups [indexGroups][]byte
	for key, page := range r.Pages {
		group := &groups[groupOf(key.Pool)]
		*group = varint.AppendText(*group, key.Pool)
		*group = varint.AppendText(*group, page.Products)
		kind := core.OneIf(key.Kind == SeatTimePage) // RequestsPage is 0, and SeatTimePage is 1
		offset := uint64(len(pages))
		size := uint64(len(page.Compressed))
		*group = varint.AppendNumbers(*group, kind, core.OneIf(page.HasDenials), offset, size)
		pages = append(pages, page.Compressed...)
	}
	for _, group := range &groups {
		index = varint.AppendText(index, group)
	}
	head := binary.BigEndian.AppendUint32(nil, uint32(len(index))) //nolint:gosec // G115: far below 4 GiB
	head = binary.BigEndian.AppendUint32(head, crc32.ChecksumIEEE(index))
	return atomicfile.Write(path, slices.Concat(head, index, pages))
}

// Open reads a file's index, using buffer as scratch space. The record gets only the pages that are in one of the
// groups (see GroupMask), and for which wanted returns true. The caller must close the record.
func Open(
	path string, buffer *[]byte, groupMask uint64, wanted func(pool, products []byte, kind int) bool,
) (*Record, error) {
	file, err := os.Open(path) //nolint:gosec // G304: licet made the name
	if err != nil {
		return nil, err
	}
	record := &Record{file: file, Pages: map[PageKey]Page{}}
	if err := record.readIndex(buffer, groupMask, wanted); err != nil {
		record.Close()
		return nil, err
	}
	return record, nil
}

func (r *Record) readIndex(buffer *[]byte, groupMask uint64, wanted func(pool, products []byte, kind int) bool) error {
	head := make([]byte, headerSize)
	if _, err := r.file.ReadAt(head, 0); err != nil {
		return varint.ErrDamaged
	}
	size := int(min(binary.BigEndian.Uint32(head[:4]), maxIndexSize))
	*buffer = slices.Grow((*buffer)[:0], size)[:size]
	index := *buffer
	_, err := r.file.ReadAt(index, headerSize)
	if err != nil || size == 0 || crc32.ChecksumIEEE(index) != binary.BigEndian.Uint32(head[4:]) {
		return varint.ErrDamaged
	}
	pagesStart := int64(headerSize + len(index))
	in := varint.Reader{Data: index}
	r.Date = time.Unix(in.Int48(), 0).UTC()
	r.StartsAfterSeq = in.Uint64()
	r.HasRemarks = in.Uint64() != 0
	for i := range indexGroups {
		group := varint.Reader{Data: in.Bytes()}
		if groupMask&(1<<i) == 0 {
			continue
		}
		for len(group.Data) > 0 {
			pool := group.Bytes()
			products := group.Bytes()
			kind := int(group.Int48())
			hasDenials := group.Uint64() != 0
			offset := group.Int48()
			size := group.Int48()
			if wanted(pool, products, kind) {
				r.Pages[PageKey{string(pool), kind}] = Page{
					Products:   string(products),
					HasDenials: hasDenials,
					offset:     pagesStart + offset,
					size:       min(size, varint.MaxDataSize),
				}
			}
		}
	}
	if in.Damaged || len(in.Data) > 0 {
		return varint.ErrDamaged
	}
	return nil
}

// Close closes the record's file, if it has one.
func (r *Record) Close() {
	_ = r.file.Close() // it was only read, or is nil
}

// ReadPage decompresses a page, and appends its encoded events to a buffer.
func (r *Record) ReadPage(key PageKey, buffer []byte) ([]byte, error) {
	page := r.Pages[key]
	if page.size > 0 { // only a page in a file has an offset and a size
		page.Compressed = make([]byte, page.size)
		if _, err := r.file.ReadAt(page.Compressed, page.offset); err != nil {
			return nil, err
		}
	}
	return zstdDecoder().DecodeAll(page.Compressed, buffer)
}

// AppendEvent encodes an event of a day: its time, IDs and count, and then its details as one string. Many events
// have the same details.
func AppendEvent(b []byte, date time.Time, event *events.Event) []byte {
	// message is the pool's definition or the checkout request. Marshalling can't fail.
	var message, leaseMessage []byte
	switch event.Kind {
	case events.PoolDefined:
		message, _ = event.Definition.MarshalVTStrict()
	case events.SeatTimeUsed, events.SeatsReserved, events.ReservationUsed:
		message, _ = event.Checkout.MarshalVTStrict()
	case events.Granted:
		lease := event.LeaseRecord
		// A lease on an unnamed host never shares its seat. Neither does a borrow, so both are stored as Borrow.
		unshared := lease.Borrow || lease.Seat == "" && names.Machine(event.Host) == "localhost"
		sharing := &fsmpb.LeaseRecord{
			Seat:        lease.Seat,
			Sessions:    lease.Sessions,
			SeatNumbers: lease.SeatNumbers,
			Borrow:      unshared,
		}
		if len(lease.SeatNumbers) > 0 {
			sharing.Job = lease.Job // for the history of a shared resource
		}
		leaseMessage, _ = sharing.MarshalVTStrict()
		fallthrough
	case events.Denied, events.Queued, events.ServerQueued, events.ServerDequeued:
		message, _ = events.EssentialFields(event.Checkout).MarshalVTStrict()
	default:
	}
	//nolint:gosec // G115: a time before midnight wraps around here, and wraps back when it is decoded
	sinceMs := uint64(event.At.UnixMilli() - date.UnixMilli())
	// Only seat time has Seats, and it has no Repeats, so the two share one number.
	count := event.Repeats + uint64(max(event.Seats, 0))
	b = varint.AppendNumbers(b, sinceMs, event.LeaseID, event.TicketID, count)
	details := varint.AppendNumbers(nil, uint64(max(event.Kind, 0)), event.UnitsPerSeat)
	details = varint.AppendText(details, string(event.Reason))
	details = varint.AppendText(details, message)
	details = varint.AppendText(details, leaseMessage)
	return varint.AppendText(b, details)
}

// Decoder decodes one pool's events. It caches them by their details, so that it unmarshals equal details only once.
type Decoder struct {
	Pool            string
	eventsByDetails map[string]*events.Event
	adapt           func(*events.Event)
}

// Adapt has a function change the details of all later events, other than definitions.
func (d *Decoder) Adapt(change func(*events.Event)) {
	d.adapt = change
	clear(d.eventsByDetails)
}

// Decode visits the events of a decompressed page. Each event is valid only during the call.
func (d *Decoder) Decode(data []byte, date time.Time, visit func(*events.Event)) error {
	const maxCached = 100_000
	if d.eventsByDetails == nil || len(d.eventsByDetails) > maxCached {
		d.eventsByDetails = map[string]*events.Event{}
	}
	in := varint.Reader{Data: data}
	midnight := date.UnixMilli()
	for len(in.Data) > 0 {
		ms := in.Uint64()
		lease := in.Uint64()
		ticket := in.Uint64()
		count := in.Uint64()
		details := in.Bytes()
		event := d.eventsByDetails[string(details)]
		if event == nil {
			event = &events.Event{Pool: d.Pool}
			if err := decodeDetails(event, details); err != nil {
				return err
			}
			if d.adapt != nil && event.Checkout != nil {
				d.adapt(event)
			}
			d.eventsByDetails[string(details)] = event
		}
		event.At = core.TimeFromMs(midnight + int64(ms)) //nolint:gosec // G115: see AppendEvent
		event.LeaseID = lease
		event.TicketID = ticket
		if event.Kind.IsSeatTime() {
			event.Seats = int64(count & math.MaxInt64)
		} else {
			event.Repeats = count
		}
		event.CarriedOver = event.At.Before(date)
		visit(event)
	}
	return nil
}

func decodeDetails(event *events.Event, details []byte) error {
	in := varint.Reader{Data: details}
	event.Kind = events.Kind(in.Int48())
	event.UnitsPerSeat = in.Uint64()
	event.Reason = refusals.Code(in.Bytes())
	if event.Kind == events.PoolDefined {
		event.Definition = &fsmpb.PoolRecord{Pool: new(fsmpb.Pool)}
		return event.Definition.UnmarshalVT(in.Bytes())
	}
	event.Checkout = new(fsmpb.Checkout)
	event.LeaseRecord = new(fsmpb.LeaseRecord)
	err := cmp.Or(event.Checkout.UnmarshalVT(in.Bytes()), event.LeaseRecord.UnmarshalVT(in.Bytes()))
	event.Product = event.Checkout.Product
	event.User = event.Checkout.User
	event.Host = event.Checkout.Client
	return err
}
