package audit

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"os"
	"slices"
	"sort"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/trail"
)

// A packed file is the compressed form of a closed audit file. It holds its blocks, then the Bloom filter of each
// block, then its Contents as JSON, and finally the length and the CRC-32 of that JSON. A block is one Zstandard frame
// of records, each of which begins with one of these tags.
const (
	// tagEntry is followed by the number of folded entries, the number of repeats, the preceding hash chain if entries
	// were folded, and the length-prefixed entry.
	tagEntry = iota + 1
	// tagGap is followed by the length-prefixed JSON line of a gap.
	tagGap
)

const (
	// A block ends at blockRecords or blockBytes. A search reads whole blocks, and larger ones would compress only a
	// little better.
	blockRecords = 256
	blockBytes   = 256 << 10
	// footerBytes is the size of the length and the checksum at the end of the file.
	footerBytes = 8
)

// ErrDamaged means that a part of a file has changed since it was written.
var ErrDamaged = errors.New("it is damaged")

// Contents describes a packed file.
type Contents struct {
	// Header is the header of the original plain file.
	Header
	// Last is the last entry, and Chain the chain after it.
	Last  uint64  `json:"last"`
	Chain HexHash `json:"chain"`
	// KeptBefore and Kept are the hash of kept entries before and after the file; see NextKeptHash.
	KeptBefore HexHash `json:"kept_before"`
	Kept       HexHash `json:"kept"`
	// Seal is a checkpoint of Last, Chain and Kept.
	Seal string `json:"seal"`
	// FromMs is the time of the first entry.
	FromMs int64 `json:"from_ms"`
	// Broken is the last gap or restored backup in this file or an earlier one.
	Broken     uint64      `json:"broken,omitempty"`
	FiltersCRC uint32      `json:"filters_crc"`
	Blocks     []blockInfo `json:"blocks"`
}

type blockInfo struct {
	Last        uint64 `json:"last"`
	Bytes       uint32 `json:"bytes"`
	FilterBytes uint32 `json:"filter_bytes"`
}

// NextKeptHash extends the hash of kept entries by one record. The hash chain can't be followed across entries that
// packing dropped, so this second hash links the remaining ones, from file to file. It covers an entry's chain value
// rather than its content, so erasing names doesn't change it.
func NextKeptHash(kept HexHash, record Record) HexHash {
	if record.Gap != nil {
		return sha256.Sum256(AppendGap(kept[:], *record.Gap))
	}
	b := make([]byte, 0, 80)
	b = append(b, kept[:]...)
	b = append(b, record.Entry.Chain[:]...)
	b = binary.BigEndian.AppendUint64(b, record.Entry.FirstSeq())
	b = binary.BigEndian.AppendUint64(b, record.Entry.Occurrences())
	return sha256.Sum256(b)
}

// PackWriter writes a packed file, in the format that pack.go describes.
type PackWriter struct {
	Contents
	out          io.Writer
	compressor   *zstd.Encoder
	entryEncoder trail.RowEncoder
	// records, count, terms, lastSeq and hasGap describe the current block.
	records []byte
	count   int
	terms   termSet
	lastSeq uint64
	hasGap  bool
	// filters has the Bloom filters of the finished blocks.
	filters []byte
}

// NewPackWriter starts a packed file. The caller may change the writer's Contents until it calls Close.
func NewPackWriter(out io.Writer, c Contents) (*PackWriter, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(blockBytes))
	c.Blocks = nil
	return &PackWriter{Contents: c, out: out, compressor: encoder, terms: termSet{}}, err
}

// Add appends an entry or a gap, and writes the current block if it is full.
func (p *PackWriter) Add(record Record) error {
	if entry := record.Entry; entry != nil {
		p.records = append(p.records, tagEntry)
		p.records = protowire.AppendVarint(p.records, entry.Seq-entry.FirstSeq())
		p.records = protowire.AppendVarint(p.records, entry.Occurrences()-1)
		if entry.FirstSeq() < entry.Seq {
			p.records = append(p.records, entry.Fold.Before[:]...)
		}
		p.records = protowire.AppendBytes(p.records, p.entryEncoder.Encode(entry))
		p.terms.add(entry)
	} else {
		text := AppendGap(nil, *record.Gap)
		p.hasGap = true
		p.records = protowire.AppendBytes(append(p.records, tagGap), text[:len(text)-1])
	}
	p.lastSeq = record.LastSeq()
	p.count++
	if p.count < blockRecords && len(p.records) < blockBytes {
		return nil
	}
	return p.endBlock()
}

func (p *PackWriter) endBlock() error {
	if p.count == 0 {
		return nil
	}
	frame := p.compressor.EncodeAll(p.records, nil)
	bloom := p.terms.buildFilter()
	if p.hasGap {
		bloom = nil // a search must read the block to report the missing entries
		p.hasGap = false
	}
	//nolint:gosec // G115: a block has some megabytes at most
	p.Blocks = append(p.Blocks, blockInfo{Last: p.lastSeq, Bytes: uint32(len(frame)), FilterBytes: uint32(len(bloom))})
	p.filters = append(p.filters, bloom...)
	p.records = p.records[:0]
	p.count = 0
	clear(p.terms)
	_, err := p.out.Write(frame)
	return err
}

// Close writes the last block, the filters, the contents and the footer. It doesn't close the underlying writer.
func (p *PackWriter) Close() error {
	if err := p.endBlock(); err != nil {
		return err
	}
	p.FiltersCRC = crc32.ChecksumIEEE(p.filters)
	text := appendJSON(nil, p.Contents)
	//nolint:gosec // G115: a file has some thousand blocks at most
	footer := binary.BigEndian.AppendUint32(nil, uint32(len(text)))
	footer = binary.BigEndian.AppendUint32(footer, crc32.ChecksumIEEE(text))
	_, err := p.out.Write(slices.Concat(p.filters, text, footer))
	return err
}

// PackReader reads a packed file, in the format that pack.go describes. It is not safe for concurrent use.
type PackReader struct {
	layout
	*Unpacker
	Source *os.File
}

// layout has the offsets of the parts of a packed file.
type layout struct {
	Contents
	// starts has the offset of each block, followed by the offset of the filters.
	starts      []int64
	filterBytes int64
}

// Unpacker holds the buffers for unpacking blocks. Several files can use it, one after the other.
type Unpacker struct {
	decoder *zstd.Decoder
	buffer  []byte
	records []packedRecord
}

// LayoutCache caches the layouts of the files that were searched last. The busier a cluster is, the more blocks its
// files list, and a customer's page should not have to parse those of other customers each time. The key is a file's
// size and its footer, which has the checksum of its contents.
type LayoutCache = lru.Cache[layoutKey, layout]

type layoutKey struct {
	size   int64
	footer [footerBytes]byte
}

// maxLayouts is more than the days that a person's page looks back.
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
	p := &PackReader{layout{starts: []int64{0}}, new(Unpacker), source}
	footer, err := p.readAt(info.Size()-footerBytes, footerBytes)
	if err != nil {
		return nil, err
	}
	key := layoutKey{info.Size(), [footerBytes]byte(footer)}
	if cache != nil {
		if l, ok := cache.Get(key); ok {
			p.layout = l
			return p, nil
		}
	}
	size := int64(binary.BigEndian.Uint32(footer))
	start := info.Size() - footerBytes - size
	text, err := p.readAt(start, size)
	if err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(text) != binary.BigEndian.Uint32(footer[4:]) || json.Unmarshal(text, &p.Contents) != nil {
		return nil, ErrDamaged
	}
	if p.Version > Version {
		return nil, ErrNewer
	}
	for i, b := range p.Blocks {
		p.starts = append(p.starts, p.starts[i]+int64(b.Bytes))
		p.filterBytes += int64(b.FilterBytes)
	}
	if p.First == 0 || p.starts[len(p.Blocks)]+p.filterBytes != start {
		return nil, ErrDamaged
	}
	if cache != nil {
		cache.Add(key, p.layout)
	}
	return p, nil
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
	return sort.Search(len(p.Blocks), func(i int) bool { return p.Blocks[i].Last >= seq })
}

// BlockRange returns the range of entry numbers that block i covers.
func (p *PackReader) BlockRange(i int) Gap {
	if i == 0 {
		return Gap{From: p.First, To: p.Blocks[i].Last}
	}
	return Gap{From: p.Blocks[i-1].Last + 1, To: p.Blocks[i].Last}
}

// ReadFilters returns the Bloom filter of each block.
func (p *PackReader) ReadFilters() (list []Filter, err error) {
	data, err := p.readAt(p.starts[len(p.Blocks)], p.filterBytes)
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
	frame, err := p.readAt(p.starts[i], int64(p.Blocks[i].Bytes))
	if err == nil && p.decoder == nil {
		p.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*MaxLineBytes))
	}
	if err != nil {
		return nil, err
	}
	if p.buffer, err = p.decoder.DecodeAll(frame, p.buffer[:0]); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	p.records = p.records[:0]
	in := recordParser{rest: p.buffer}
	for len(in.rest) > 0 && len(p.records) < blockRecords {
		p.records = append(p.records, in.next())
	}
	if in.truncated || len(in.rest) > 0 {
		return nil, ErrDamaged
	}
	return p.records, nil
}

// ReadBlock returns the entries and gaps of a block.
func (p *PackReader) ReadBlock(i int) ([]Record, error) { return p.readRange(i, 0, math.MaxUint64) }

// readRange returns the records of block i that cover the entries in a range. It decodes few other records.
func (p *PackReader) readRange(i int, from, to uint64) ([]Record, error) {
	encoded, err := p.unpackBlock(i)
	if err != nil {
		return nil, err
	}
	if from > p.BlockRange(i).From {
		start := sort.Search(len(encoded), func(j int) bool {
			record, err := encoded[j].decode()
			return err != nil || record.LastSeq() >= from
		})
		encoded = encoded[start:]
	}
	var records []Record
	for _, raw := range encoded {
		record, err := raw.decode()
		if errors.Is(err, ErrNewer) {
			return nil, err
		} else if err != nil {
			return nil, ErrDamaged
		}
		records = append(records, record)
		if record.LastSeq() >= to && to < p.Blocks[i].Last {
			return records, nil
		}
	}
	if len(records) == 0 || records[len(records)-1].LastSeq() != p.Blocks[i].Last {
		return nil, ErrDamaged
	}
	return records, nil
}

// packedRecord is an entry or gap that is not decoded yet.
type packedRecord struct {
	tag  uint64
	fold trail.Fold
	data []byte
}

func (e packedRecord) decode() (record Record, err error) {
	switch e.tag {
	case tagGap:
		record.Gap, err = decodeGap(e.data)
		return record, err
	case tagEntry:
		if record.Entry, err = DecodeEntry(e.data); err != nil {
			return record, err
		}
		if e.fold.Rows > 0 || e.fold.Repeats > 0 {
			record.Entry.Fold = new(e.fold)
		}
		if e.fold.Rows < record.Entry.Seq {
			return record, nil
		}
	}
	return record, ErrDamaged
}

// recordParser splits a decompressed block into records. If the data ends early, it returns zeros and sets truncated.
type recordParser struct {
	rest      []byte
	truncated bool
}

func (r *recordParser) next() (record packedRecord) {
	record.tag = r.readVarint()
	switch record.tag {
	case tagGap:
	case tagEntry:
		record.fold.Rows = r.readVarint()
		record.fold.Repeats = r.readVarint()
		if record.fold.Rows > 0 {
			copy(record.fold.Before[:], r.readBytes(sha256.Size))
		}
	default:
		r.rest = nil
	}
	record.data = r.readBytes(r.readVarint())
	return record
}

func (r *recordParser) readVarint() uint64 {
	n, size := protowire.ConsumeVarint(r.rest)
	if size < 0 {
		r.rest = nil
		r.truncated = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *recordParser) readBytes(n uint64) (b []byte) {
	if n > uint64(len(r.rest)) {
		r.rest = nil
		r.truncated = true
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}
