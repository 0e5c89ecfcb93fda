package dayrecord

import (
	"bytes"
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

// A record stores one day's events, so that reports needn't read the audit trail again. Its file has three parts:
//
//	header  the index's length and checksum
//	index   Date, StartsAfterSeq and HasRemarks, followed by 64 groups of index entries
//	pages   the compressed events
//
// An index entry describes one page: its pool, products, kind, HasDenials, offset and size.

// The kinds of pages. Files store these numbers.
const (
	// RequestsPage has a pool's checkouts, denials, tickets and check-ins.
	RequestsPage = iota
	// SeatTimePage has the time for which each account used the pool's seats.
	SeatTimePage
	// PageKindCount must stay last.
	PageKindCount
)

// headerSize is the size of the two big-endian uint32 that start a file: the index's length and its CRC-32.
const headerSize = 8

// maxIndexSize bounds what a damaged header can make a reader allocate.
const maxIndexSize = varint.MaxDataSize / 8

// indexGroups is the number of groups into which a file's index is divided, by a hash of the pool's name. A reader can
// skip the groups that have none of its pools. Each group has one bit in a GroupMask.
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
	// HasRemarks marks a day whose history has a flaw, such as a restored backup. Reports explain each flaw in a
	// remark. The record doesn't store remarks, so a report reads such a day's audit entries instead.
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
	// Products lists the products of the events, with a space before and after each name, as in " cad cam ".
	// A search for " cad " then matches only the whole name.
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
	index, pages := r.encodeIndexAndPages()
	head := make([]byte, 0, headerSize)
	head = binary.BigEndian.AppendUint32(head, uint32(len(index))) //nolint:gosec // G115: far below 4 GiB
	head = binary.BigEndian.AppendUint32(head, crc32.ChecksumIEEE(index))
	return atomicfile.Write(path, slices.Concat(head, index, pages))
}

// encodeIndexAndPages returns the two parts of the file that follow its header.
func (r *Record) encodeIndexAndPages() (index, pages []byte) {
	index = varint.AppendNumbers(nil, uint64(max(r.Date.Unix(), 0)), r.StartsAfterSeq, calc.OneIf(r.HasRemarks))
	var groups [indexGroups][]byte
	for key, page := range r.Pages {
		group := &groups[groupOf(key.Pool)]
		*group = varint.AppendText(*group, key.Pool)
		*group = varint.AppendText(*group, page.Products)
		kind := calc.OneIf(key.Kind == SeatTimePage) // RequestsPage is 0, and SeatTimePage is 1
		offset := uint64(len(pages))
		size := uint64(len(page.Compressed))
		*group = varint.AppendNumbers(*group, kind, calc.OneIf(page.HasDenials), offset, size)
		pages = append(pages, page.Compressed...)
	}
	for _, group := range &groups {
		index = varint.AppendText(index, group) // with its length, so that a reader can skip the group
	}
	return index, pages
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
	index, err := readCheckedIndex(file, buffer)
	if err != nil {
		record.Close()
		return nil, err
	}
	if err := record.decodeIndex(index, groupMask, wanted); err != nil {
		record.Close()
		return nil, err
	}
	return record, nil
}

// readCheckedIndex reads a file's index into buffer, and verifies its checksum.
func readCheckedIndex(file *os.File, buffer *[]byte) ([]byte, error) {
	head := make([]byte, headerSize)
	if _, err := file.ReadAt(head, 0); err != nil {
		return nil, varint.ErrDamaged
	}
	size := int(min(binary.BigEndian.Uint32(head[:4]), maxIndexSize))
	checksum := binary.BigEndian.Uint32(head[4:])
	*buffer = slices.Grow((*buffer)[:0], size)[:size]
	index := *buffer
	_, err := file.ReadAt(index, headerSize)
	if err != nil || size == 0 || crc32.ChecksumIEEE(index) != checksum {
		return nil, varint.ErrDamaged
	}
	return index, nil
}

// decodeIndex fills the record from its file's index. groupMask and wanted select the pages, as in Open.
func (r *Record) decodeIndex(index []byte, groupMask uint64, wanted func(pool, products []byte, kind int) bool) error {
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
	if r.file != nil {
		_ = r.file.Close() // it was only read
	}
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
