package auditfile

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
	"sort"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/trail"
)

// A packed file holds its blocks, then the Bloom filter of each block, then its Contents as JSON, and finally the
// length and the CRC-32 of that JSON. A block is one Zstandard frame of records, each of which begins with one of these
// tags.
const (
	// tagEntry is followed by the number of preceding entries that packing dropped, the number of repeats of a denial,
	// the hash chain after the dropped entries if there are any, and the length-prefixed entry.
	tagEntry = iota + 1
	// tagGap is followed by the length-prefixed JSON line of a gap.
	tagGap
)

const (
	// A block ends at maxBlockRecords or maxBlockBytes. A search reads whole blocks, and larger ones would compress
	// only a little better.
	maxBlockRecords = 256
	maxBlockBytes   = 256 << 10
	// footerBytes is the size of the length and the checksum at the end of the file.
	footerBytes = 8
)

// ErrDamaged means that a part of a file has changed since it was written.
var ErrDamaged = errors.New("it is damaged")

// Contents describes a packed file.
type Contents struct {
	// Header is the header of the original plain file.
	Header
	LastSeq  uint64  `json:"last"`
	LastHash HexHash `json:"chain"`
	// KeptHashBefore and KeptHash are the hash of kept entries before and after the file; see NextKeptHash.
	KeptHashBefore HexHash `json:"kept_before"`
	KeptHash       HexHash `json:"kept"`
	// SignedCheckpoint is the node's signature of LastSeq, LastHash and KeptHash.
	SignedCheckpoint string `json:"seal"`
	FirstEntryMs     int64  `json:"from_ms"`
	// Spliced marks a file that a node has cut from another file, to fill a gap. Its hash of kept entries starts anew.
	Spliced bool `json:"spliced,omitempty"`
	// LastDiscontinuitySeq is the entry number of the last gap or restored backup, in this file or an earlier one.
	LastDiscontinuitySeq uint64      `json:"broken,omitempty"`
	FiltersCRC           uint32      `json:"filters_crc"`
	Blocks               []blockInfo `json:"blocks"`
}

type blockInfo struct {
	LastSeq     uint64 `json:"last"`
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
	const uint64Bytes = 8
	b := make([]byte, 0, 2*sha256.Size+2*uint64Bytes)
	b = append(b, kept[:]...)
	b = append(b, record.Entry.Chain[:]...)
	b = binary.BigEndian.AppendUint64(b, record.Entry.FirstSeq())
	b = binary.BigEndian.AppendUint64(b, record.Entry.Occurrences())
	return sha256.Sum256(b)
}

// PackReader reads a packed file. It is not safe for concurrent use.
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

// packedRecord is an entry or gap that is not decoded yet.
type packedRecord struct {
	tag  uint64 // tagEntry or tagGap
	fold trail.Fold
	data []byte
}

func (e packedRecord) decode() (record Record, err error) {
	if e.tag == tagGap {
		record.Gap, err = decodeGap(e.data)
		return record, err
	}
	if record.Entry, err = DecodeEntry(e.data); err != nil {
		return record, err
	}
	if e.fold.OmittedRows > 0 || e.fold.Repeats > 0 {
		record.Entry.Fold = new(e.fold)
	}
	// Entries are numbered from 1, so fewer than Seq entries can have been dropped before this one.
	if e.fold.OmittedRows >= record.Entry.Seq {
		return record, ErrDamaged
	}
	return record, nil
}

// recordParser splits a decompressed block into records. If the data ends early, it returns zeros and sets truncated.
type recordParser struct {
	rest      []byte
	truncated bool
}

// next reads one record: its tag, the fold if it is an entry, and then the size and the bytes of its data.
func (r *recordParser) next() (record packedRecord) {
	record.tag = r.readVarint()
	switch record.tag {
	case tagGap: // a gap has only its data
	case tagEntry:
		record.fold.OmittedRows = r.readVarint()
		record.fold.Repeats = r.readVarint()
		if record.fold.OmittedRows > 0 {
			copy(record.fold.PreviousChain[:], r.readBytes(sha256.Size))
		}
	default:
		r.rest = nil // an unknown tag: the next read sets truncated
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

// PackWriter writes a packed file.
type PackWriter struct {
	Contents
	out          io.Writer
	compressor   *zstd.Encoder
	entryEncoder trail.RowEncoder
	// These fields describe the block that is being filled.
	blockData        []byte
	blockRecordCount int
	blockTerms       map[string]struct{}
	blockLastSeq     uint64
	blockHasGap      bool
	// filters has the Bloom filters of the finished blocks.
	filters []byte
}

// NewPackWriter starts a packed file. The caller may change the writer's Contents until it calls Close.
func NewPackWriter(out io.Writer, c Contents) (*PackWriter, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(maxBlockBytes))
	c.Blocks = nil
	return &PackWriter{Contents: c, out: out, compressor: encoder, blockTerms: map[string]struct{}{}}, err
}

// Add appends an entry or a gap, and writes the current block if it is full.
func (p *PackWriter) Add(record Record) error {
	if record.Entry != nil {
		p.appendEntry(record.Entry)
	} else {
		text := AppendGap(nil, *record.Gap)
		p.blockHasGap = true
		p.blockData = append(p.blockData, tagGap)
		p.blockData = protowire.AppendBytes(p.blockData, text[:len(text)-1])
	}
	p.blockLastSeq = record.LastSeq()
	p.blockRecordCount++
	if p.blockRecordCount < maxBlockRecords && len(p.blockData) < maxBlockBytes {
		return nil
	}
	return p.endBlock()
}

func (p *PackWriter) appendEntry(entry *trail.Write) {
	p.blockData = append(p.blockData, tagEntry)
	p.blockData = protowire.AppendVarint(p.blockData, entry.Seq-entry.FirstSeq())
	p.blockData = protowire.AppendVarint(p.blockData, entry.Occurrences()-1)
	if entry.FirstSeq() < entry.Seq {
		p.blockData = append(p.blockData, entry.Fold.PreviousChain[:]...)
	}
	p.blockData = protowire.AppendBytes(p.blockData, p.entryEncoder.Encode(entry))
	VisitTerms(entry, func(term []byte) {
		// Most terms are already in the set, and a lookup doesn't allocate a string as an assignment does.
		if _, known := p.blockTerms[string(term)]; !known {
			p.blockTerms[string(term)] = struct{}{}
		}
	})
}

// endBlock compresses and writes the current block, and keeps its Bloom filter for Close.
func (p *PackWriter) endBlock() error {
	if p.blockRecordCount == 0 {
		return nil
	}
	frame := p.compressor.EncodeAll(p.blockData, nil)
	var bloom Filter
	if !p.blockHasGap { // a search must read a block with a gap, to report the missing entries
		bloom = NewFilter(len(p.blockTerms))
		for term := range p.blockTerms {
			bloom.Add(ProbeOf(term))
		}
	}
	//nolint:gosec // G115: a block has some megabytes at most
	p.Blocks = append(p.Blocks, blockInfo{
		LastSeq: p.blockLastSeq, Bytes: uint32(len(frame)), FilterBytes: uint32(len(bloom)),
	})
	p.filters = append(p.filters, bloom...)
	p.blockData = p.blockData[:0]
	p.blockRecordCount = 0
	p.blockHasGap = false
	clear(p.blockTerms)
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
