package auditfile

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math"
	"os"
	"sort"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/klauspost/compress/zstd"

	"github.com/licet/licet/fsm/trail"
)

// A packed file is a compacted part of the audit trail. It has compressed blocks of records, a Bloom filter for each
// block, a table of contents in JSON, and a footer. A record is an audit entry, or a gap where entries are missing.
// Entries are numbered in sequence (Seq), and a range from..to includes both ends.
//
// Compaction drops routine entries, such as renewals. The next entry that is kept stands for them too, so one record
// can cover several numbers.

// PackReader reads a packed file, in the format that pack.go describes. It is not safe for concurrent use.
type PackReader struct {
	layout
	*Unpacker
	Source *os.File
}

// layout has the offsets of the parts of a packed file.
type layout struct {
	Contents
	// blockOffsets has the offset of each block, followed by the offset of the filters.
	blockOffsets []int64
	filterBytes  int64
}

// filtersStart returns the offset of the Bloom filters, which follow the last block.
func (l *layout) filtersStart() int64 { return l.blockOffsets[len(l.Blocks)] }

// Unpacker holds the buffers for unpacking blocks. Several files can use it, one after the other.
type Unpacker struct {
	decoder *zstd.Decoder
	buffer  []byte
	records []packedRecord
}

// LayoutCache caches the layouts of the files that were searched last. The files of a busy cluster list many blocks,
// and parsing those lists for every search would be slow. The key is a file's size and its footer, which has the
// checksum of its contents.
type LayoutCache = lru.Cache[layoutKey, layout]

type layoutKey struct {
	size   int64
	footer [footerBytes]byte
}

// maxLayouts is the size of the cache. There is about one file a day, and the console searches the last 31 days for a
// person's history.
const maxLayouts = 64

// NewLayoutCache returns an empty cache.
func NewLayoutCache() *LayoutCache {
	cache, _ := lru.New[layoutKey, layout](maxLayouts) // it fails only for a size below 1
	return cache
}

// NewPackReader reads the table of contents of a packed file, which the caller closes. cache may be nil.
func NewPackReader(source *os.File, cache *LayoutCache) (*PackReader, error) {
	info, err := source.Stat()
	if err != nil {
		return nil, err
	}
	reader := &PackReader{Unpacker: new(Unpacker), Source: source}
	footer, err := reader.readAt(info.Size()-footerBytes, footerBytes)
	if err != nil {
		return nil, err
	}
	key := layoutKey{info.Size(), [footerBytes]byte(footer)}
	if cache != nil {
		if l, ok := cache.Get(key); ok {
			reader.layout = l
			return reader, nil
		}
	}
	if err := reader.readLayout(footer, info.Size()); err != nil {
		return nil, err
	}
	if cache != nil {
		cache.Add(key, reader.layout)
	}
	return reader, nil
}

// readLayout reads the table of contents, and computes where each block starts. The footer has the table's size and
// its checksum, in four bytes each.
func (p *PackReader) readLayout(footer []byte, fileSize int64) error {
	contentsSize := int64(binary.BigEndian.Uint32(footer))
	checksum := binary.BigEndian.Uint32(footer[4:])
	contentsStart := fileSize - footerBytes - contentsSize
	text, err := p.readAt(contentsStart, contentsSize)
	if err != nil {
		return err
	}
	if crc32.ChecksumIEEE(text) != checksum || json.Unmarshal(text, &p.Contents) != nil {
		return ErrDamaged
	}
	if p.Version > Version {
		return ErrNewerVersion
	}
	p.blockOffsets = []int64{0} // the first block is at the start of the file
	for i, b := range p.Blocks {
		p.blockOffsets = append(p.blockOffsets, p.blockOffsets[i]+int64(b.Bytes))
		p.filterBytes += int64(b.FilterBytes)
	}
	filtersEnd := p.filtersStart() + p.filterBytes
	// Entry numbers start at 1, and the table of contents must directly follow the filters.
	if p.FirstSeq == 0 || filtersEnd != contentsStart {
		return ErrDamaged
	}
	return nil
}

// ReadContents reads the contents of the packed file at a path.
func ReadContents(path string) (Contents, error) {
	source, err := os.Open(path)
	if err != nil {
		return Contents{}, err
	}
	defer func() { _ = source.Close() }() // it was only read
	p, err := NewPackReader(source, nil)
	if err != nil {
		return Contents{}, err
	}
	return p.Contents, nil
}

func (p *PackReader) readAt(offset, size int64) ([]byte, error) {
	if offset < 0 {
		return nil, ErrDamaged
	}
	b := make([]byte, size)
	_, err := p.Source.ReadAt(b, offset)
	return b, err
}

// FindBlock returns the first block that ends at or after an entry, or the number of blocks if none does.
func (p *PackReader) FindBlock(seq uint64) int {
	return sort.Search(len(p.Blocks), func(i int) bool { return p.Blocks[i].LastSeq >= seq })
}

// BlockRange returns the range of entry numbers that block i covers. The Gap serves only as a pair of numbers.
func (p *PackReader) BlockRange(i int) Gap {
	if i == 0 {
		return Gap{From: p.FirstSeq, To: p.Blocks[i].LastSeq}
	}
	return Gap{From: p.Blocks[i-1].LastSeq + 1, To: p.Blocks[i].LastSeq}
}

// ReadFilters returns the Bloom filter of each block.
func (p *PackReader) ReadFilters() (list []Filter, err error) {
	data, err := p.readAt(p.filtersStart(), p.filterBytes)
	if err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(data) != p.FiltersCRC {
		return nil, ErrDamaged
	}
	for _, info := range p.Blocks {
		list = append(list, data[:info.FilterBytes])
		data = data[info.FilterBytes:]
	}
	return list, nil
}

// unpackBlock decompresses block i and splits it into records, which are valid until the next call.
func (p *PackReader) unpackBlock(i int) ([]packedRecord, error) {
	frame, err := p.readAt(p.blockOffsets[i], int64(p.Blocks[i].Bytes))
	if err != nil {
		return nil, err
	}
	if p.decoder == nil {
		p.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*MaxLineBytes))
		if err != nil {
			return nil, err
		}
	}
	if p.buffer, err = p.decoder.DecodeAll(frame, p.buffer[:0]); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	p.records = p.records[:0]
	in := recordParser{rest: p.buffer}
	for len(in.rest) > 0 && len(p.records) < maxBlockRecords {
		p.records = append(p.records, in.next())
	}
	if in.truncated || len(in.rest) > 0 { // a block never has more than maxBlockRecords records
		return nil, ErrDamaged
	}
	return p.records, nil
}

// ReadEntries returns the entries of block i that cover a range, or none if the block can't be decoded.
func (p *PackReader) ReadEntries(i int, from, to uint64) (entries []*trail.Write, err error) {
	records, err := p.readRange(i, from, to)
	if IsUnreadable(err) {
		return nil, nil
	}
	for _, record := range records {
		if record.Entry != nil {
			entries = append(entries, record.Entry)
		}
	}
	return entries, err
}

// IsUnreadable reports whether an error means that a file is damaged, too new or deleted. Readers skip such files and
// blocks.
func IsUnreadable(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, ErrNewerVersion) || errors.Is(err, fs.ErrNotExist)
}

// ReadBlock returns the entries and gaps of a block.
func (p *PackReader) ReadBlock(i int) ([]Record, error) { return p.readRange(i, 0, math.MaxUint64) }

// readRange returns the records of block i that cover the entries in a range. It finds the first one with a binary
// search, to avoid decoding the whole block.
func (p *PackReader) readRange(i int, from, to uint64) ([]Record, error) {
	encoded, err := p.unpackBlock(i)
	if err != nil {
		return nil, err
	}
	if from > p.BlockRange(i).From {
		start := sort.Search(len(encoded), func(j int) bool {
			record, err := encoded[j].decode()
			return err != nil || record.LastSeq() >= from // the loop below reports the error
		})
		encoded = encoded[start:]
	}
	endsWithinBlock := to < p.Blocks[i].LastSeq
	var records []Record
	for _, raw := range encoded {
		record, err := raw.decode()
		if errors.Is(err, ErrNewerVersion) {
			return nil, err
		} else if err != nil {
			return nil, ErrDamaged
		}
		records = append(records, record)
		if endsWithinBlock && record.LastSeq() >= to {
			return records, nil
		}
	}
	// The block was read to its end, which must be the entry that the table of contents names.
	if len(records) == 0 || records[len(records)-1].LastSeq() != p.Blocks[i].LastSeq {
		return nil, ErrDamaged
	}
	return records, nil
}
