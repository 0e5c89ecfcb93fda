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
	requests = iota
	seatTime
	pageKinds
)

// headerSize is the size of the two big-endian uint32 that start a file: the index's length and its CRC-32.
const headerSize = 8

// indexGroups is how many groups an index has: one for each bit of groupsOf.
const indexGroups = 64

func groupOf(pool string) uint32 { return crc32.ChecksumIEEE([]byte(pool)) % indexGroups }

// groupsOf has a bit for each group that lists some of the pools.
func groupsOf(own ownPools) (groups uint64) {
	if own == nil {
		return math.MaxUint64
	}
	for _, pool := range own {
		groups |= 1 << groupOf(pool)
	}
	return groups
}

type sheet struct {
	day time.Time
	// after is a row before the day's first one.
	after uint64
	// unusual marks a day that a report must replay, to note what is missing.
	unusual bool
	pages   map[pageOf]page
	// file stays open, because an erasure may replace it. It is nil if the pages are in memory.
	file *os.File
}

type pageOf struct {
	pool string
	kind int
}

type page struct {
	// products have spaces around each.
	products     string
	denied       bool
	packed       []byte
	offset, size int64
}

// Creating the encoder and the decoder can't fail with these options.
var (
	packer = sync.OnceValue(func() *zstd.Encoder {
		x, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<17), zstd.WithEncoderLevel(zstd.SpeedFastest))
		return x
	})
	unpacker = sync.OnceValue(func() *zstd.Decoder {
		x, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(8*maxMember))
		return x
	})
)

func pack(events []byte) []byte { return bytes.Clone(packer().EncodeAll(events, nil)) }

func appendText[T string | []byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

// write stores a sheet whose pages are in memory.
func (x *sheet) write(path string) error {
	index := appendNumbers(nil, uint64(max(x.day.Unix(), 0)), x.after, one(x.unusual))
	pages := []byte{}
	var groups [indexGroups][]byte
	for of, p := range x.pages {
		g := &groups[groupOf(of.pool)]
		*g = appendText(*g, of.pool)
		*g = appendText(*g, p.products)
		*g = appendNumbers(*g, one(of.kind == seatTime), one(p.denied), uint64(len(pages)), uint64(len(p.packed)))
		pages = append(pages, p.packed...)
	}
	for _, g := range &groups {
		index = appendText(index, g)
	}
	head := binary.BigEndian.AppendUint64(nil, uint64(len(index))<<32|uint64(crc32.ChecksumIEEE(index)))
	return atomicfile.Write(path, slices.Concat(head, index, pages))
}

// openSheet reads the index of a file into a buffer, and keeps the pages of some groups that pass a filter. The
// caller closes the sheet.
func openSheet(path string, buffer *[]byte, groups uint64, wanted func(pool, products []byte, kind int) bool) (*sheet, error) {
	file, err := os.Open(path) //nolint:gosec // G304: licet made the name
	if err != nil {
		return nil, err
	}
	x := &sheet{file: file, pages: map[pageOf]page{}}
	head := make([]byte, headerSize)
	_, err = file.ReadAt(head, 0)
	size := int(min(binary.BigEndian.Uint32(head), maxMember/8))
	*buffer = slices.Grow((*buffer)[:0], size)[:size]
	in := varints{data: *buffer}
	_, short := file.ReadAt(in.data, headerSize)
	checksum := binary.BigEndian.Uint32(head[4:])
	if cmp.Or(err, short) != nil || len(in.data) == 0 || crc32.ChecksumIEEE(in.data) != checksum {
		x.close()
		return nil, errDamaged
	}
	start := int64(headerSize + len(in.data))
	x.day = time.Unix(in.small(), 0).UTC()
	x.after = in.next()
	x.unusual = in.next() != 0
	for i := range indexGroups {
		g := varints{data: in.bytes()}
		for groups&(1<<i) != 0 && len(g.data) > 0 {
			pool := g.bytes()
			products := g.bytes()
			kind := int(g.small())
			denied := g.next() != 0
			offset := g.small()
			size := g.small()
			if wanted(pool, products, kind) {
				x.pages[pageOf{string(pool), kind}] = page{
					products: string(products),
					denied:   denied,
					offset:   start + offset,
					size:     min(size, maxMember),
				}
			}
		}
	}
	if in.damaged || len(in.data) > 0 {
		x.close()
		return nil, errDamaged
	}
	return x, nil
}

func (x *sheet) close() {
	if x.file != nil {
		_ = x.file.Close() // it was only read
	}
}

// unpack appends the events of a page to a buffer.
func (x *sheet) unpack(of pageOf, buffer []byte) ([]byte, error) {
	p := x.pages[of]
	if p.size > 0 {
		p.packed = make([]byte, p.size)
		if _, err := x.file.ReadAt(p.packed, p.offset); err != nil {
			return nil, err
		}
	}
	return unpacker().DecodeAll(p.packed, buffer)
}

// essentials copies what a replay needs of a request. Most of a user's requests are then the same.
func essentials(x *fsmpb.Checkout) *fsmpb.Checkout {
	ask := &fsmpb.Checkout{
		Product:       x.Product,
		User:          lower(x.User),
		Client:        x.Client,
		Machine:       x.Machine,
		Count:         x.Count,
		Project:       x.Project,
		Groups:        x.Groups,
		BorrowDays:    x.BorrowDays,
		Queue:         x.Queue,
		Seat:          x.Seat,
		Job:           x.Job,
		HeadStart:     x.HeadStart,
		Ip:            x.Ip,
		VouchedGroups: x.VouchedGroups,
	}
	if x.Queue && x.Job != "" {
		ask.Job = "job"
	}
	if x.Replaces != nil {
		ask.Replaces = &fsmpb.Replaced{Lease: x.Replaces.Lease}
	}
	return ask
}

// appendEvent writes an event's kind and numbers, and its messages as one text. None of them can fail to encode.
func appendEvent(b []byte, date time.Time, e *Event) []byte {
	var first, second []byte
	switch e.Kind {
	case Defined:
		first, _ = e.definition.MarshalVTStrict()
	case used:
		first, _ = e.ask.MarshalVTStrict()
	case Granted:
		r := e.lease
		// A machine without a name shares no seat, like a borrow.
		unshared := r.Borrow || r.Seat == "" && names.Machine(e.Client) == "localhost"
		record := &fsmpb.LeaseRecord{Seat: r.Seat, Sessions: r.Sessions, SeatNumbers: r.SeatNumbers, Borrow: unshared}
		second, _ = record.MarshalVTStrict()
		fallthrough
	case Denied, Queued, queuedThere, dequeuedThere:
		first, _ = essentials(e.ask).MarshalVTStrict()
	default:
	}
	//nolint:gosec // G115: a time before midnight wraps around here, and wraps back when it is decoded
	sinceMs := uint64(e.At.UnixMilli() - date.UnixMilli())
	// Repeats and Seats share one number, because no event has both.
	b = appendNumbers(b, sinceMs, e.Lease, e.Ticket, e.Repeats+uint64(max(e.Seats, 0)))
	details := appendNumbers(nil, uint64(max(e.Kind, 0)), e.cost)
	details = appendText(details, string(e.Code))
	details = appendText(details, first)
	details = appendText(details, second)
	return appendText(b, details)
}

// eventReader decodes each text of a pool's events once.
type eventReader struct {
	pool  string
	known map[string]*Event
}

// read visits the events of a page. Each is valid only during the call.
func (r *eventReader) read(page []byte, date time.Time, visit func(*Event)) error {
	const maxCached = 100_000
	if r.known == nil || len(r.known) > maxCached {
		r.known = map[string]*Event{}
	}
	in := varints{data: page}
	midnight := date.UnixMilli()
	for len(in.data) > 0 {
		ms := in.next()
		lease := in.next()
		ticket := in.next()
		n := in.next()
		text := in.bytes()
		e := r.known[string(text)]
		if e == nil {
			e = &Event{Pool: r.pool}
			if err := decodeDetails(e, text); err != nil {
				return err
			}
			r.known[string(text)] = e
		}
		e.At = timeOf(midnight + int64(ms)) //nolint:gosec // G115: see appendEvent
		e.Lease = lease
		e.Ticket = ticket
		if e.Kind == used {
			e.Seats = int64(n & math.MaxInt64)
		} else {
			e.Repeats = n
		}
		e.carried = e.At.Before(date)
		visit(e)
	}
	return nil
}

func decodeDetails(e *Event, text []byte) error {
	in := varints{data: text}
	e.Kind = Kind(in.small())
	e.cost = in.next()
	e.Code = refusals.Code(in.bytes())
	if e.Kind == Defined {
		e.definition = &fsmpb.PoolRecord{Pool: new(fsmpb.Pool)}
		return e.definition.UnmarshalVT(in.bytes())
	}
	e.ask = new(fsmpb.Checkout)
	e.lease = new(fsmpb.LeaseRecord)
	err := cmp.Or(e.ask.UnmarshalVT(in.bytes()), e.lease.UnmarshalVT(in.bytes()))
	e.Product = e.ask.Product
	e.User = e.ask.User
	e.Client = e.ask.Client
	return err
}
