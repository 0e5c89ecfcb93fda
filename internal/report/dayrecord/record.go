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

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/varint"
)

// The kinds of pages. Files store these numbers.
const (
	// RequestsPage has a pool's checkouts, denials, tickets and check-ins.
	RequestsPage = iota
	// SeatTimePage has the time for which each account used the pool's seats.
	SeatTimePage
	// PageKinds is the number of kinds.
	PageKinds
)

// headerSize is the size of the two big-endian uint32 that start a file: the index's length and its CRC-32.
const headerSize = 8

// indexGroups is the number of groups into which a file's index is divided, by a hash of the pool's name. A reader can
// skip the groups that have none of its pools. Each group has one bit in a GroupMask.
const indexGroups = 64

func groupOf(pool string) uint32 { return crc32.ChecksumIEEE([]byte(pool)) % indexGroups }

// GroupMask returns a mask with a bit for each group of the index that lists one of the pools.
func GroupMask(own core.CustomerPools) (groups uint64) {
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
	Date time.Time
	// StartsAfter is an audit entry before the day's first one.
	StartsAfter uint64
	// HasRemarks marks a day with a flaw in its history. A report reads such a day's audit entries instead, to get
	// the remarks.
	HasRemarks bool
	Pages      map[PageKey]Page
	// file stays open, because an erasure may replace it. It is nil if the pages are in memory.
	file *os.File
}

// PageKey identifies a page in a Record.
type PageKey struct {
	Pool string
	Kind int
}

// Page has one pool's events of one kind, either in memory or at an offset in the record's file.
type Page struct {
	// Products lists the products of the events, with a space before and after each name.
	Products string
	// HasDenials is true if a request got no seat at once.
	HasDenials   bool
	Compressed   []byte
	offset, size int64
}

// Creating the encoder and the decoder can't fail with these options.
var (
	zstdEncoder = sync.OnceValue(func() *zstd.Encoder {
		x, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<17),
			zstd.WithEncoderLevel(zstd.SpeedFastest))
		return x
	})
	zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
		x, _ := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(8*varint.MaxDataSize))
		return x
	})
)

// Compress compresses the encoded events of a page.
func Compress(encoded []byte) []byte { return bytes.Clone(zstdEncoder().EncodeAll(encoded, nil)) }

// Write stores a record whose pages are in memory.
func (r *Record) Write(path string) error {
	index := varint.AppendNumbers(nil, uint64(max(r.Date.Unix(), 0)), r.StartsAfter, calc.OneIf(r.HasRemarks))
	pages := []byte{}
	var groups [indexGroups][]byte
	for key, page := range r.Pages {
		group := &groups[groupOf(key.Pool)]
		*group = varint.AppendText(*group, key.Pool)
		*group = varint.AppendText(*group, page.Products)
		*group = varint.AppendNumbers(*group, calc.OneIf(key.Kind == SeatTimePage), calc.OneIf(page.HasDenials),
			uint64(len(pages)), uint64(len(page.Compressed)))
		pages = append(pages, page.Compressed...)
	}
	for _, group := range &groups {
		index = varint.AppendText(index, group)
	}
	head := binary.BigEndian.AppendUint64(nil, uint64(len(index))<<32|uint64(crc32.ChecksumIEEE(index)))
	return atomicfile.Write(path, slices.Concat(head, index, pages))
}

// Open reads a file's index, using buffer as scratch space. The record has the pages in the masked groups that wanted
// accepts. The caller must close it.
func Open(
	path string, buffer *[]byte, groups uint64, wanted func(pool, products []byte, kind int) bool,
) (*Record, error) {
	file, err := os.Open(path) //nolint:gosec // G304: licet made the name
	if err != nil {
		return nil, err
	}
	record := &Record{file: file, Pages: map[PageKey]Page{}}
	head := make([]byte, headerSize)
	_, err = file.ReadAt(head, 0)
	size := int(min(binary.BigEndian.Uint32(head), varint.MaxDataSize/8))
	*buffer = slices.Grow((*buffer)[:0], size)[:size]
	in := varint.Reader{Data: *buffer}
	_, indexErr := file.ReadAt(in.Data, headerSize)
	checksum := binary.BigEndian.Uint32(head[4:])
	if cmp.Or(err, indexErr) != nil || len(in.Data) == 0 || crc32.ChecksumIEEE(in.Data) != checksum {
		record.Close()
		return nil, varint.ErrDamaged
	}
	start := int64(headerSize + len(in.Data))
	record.Date = time.Unix(in.Int48(), 0).UTC()
	record.StartsAfter = in.Uint64()
	record.HasRemarks = in.Uint64() != 0
	for i := range indexGroups {
		group := varint.Reader{Data: in.Bytes()}
		inMask := groups&(1<<i) != 0
		for inMask && len(group.Data) > 0 {
			pool := group.Bytes()
			products := group.Bytes()
			kind := int(group.Int48())
			denied := group.Uint64() != 0
			offset := group.Int48()
			size := group.Int48()
			if wanted(pool, products, kind) {
				record.Pages[PageKey{string(pool), kind}] = Page{
					Products:   string(products),
					HasDenials: denied,
					offset:     start + offset,
					size:       min(size, varint.MaxDataSize),
				}
			}
		}
	}
	if in.Damaged || len(in.Data) > 0 {
		record.Close()
		return nil, varint.ErrDamaged
	}
	return record, nil
}

// Close closes the record's file, if it has one.
func (r *Record) Close() {
	if r.file != nil {
		_ = r.file.Close() // it was only read
	}
}

// ReadPage decompresses a page, and appends its encoded events to a buffer.
func (r *Record) ReadPage(key PageKey, buffer []byte) ([]byte, error) {
	page := r.Pages[key]
	if page.size > 0 {
		page.Compressed = make([]byte, page.size)
		if _, err := r.file.ReadAt(page.Compressed, page.offset); err != nil {
			return nil, err
		}
	}
	return zstdDecoder().DecodeAll(page.Compressed, buffer)
}
