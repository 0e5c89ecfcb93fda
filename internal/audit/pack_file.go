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

// A packed file holds its blocks, then the filter of each block, then its contents as JSON, and at
// last the length and the CRC-32 of that JSON. A block is one Zstandard frame of entries. An entry
// begins with one of these tags.
const (
	// tagRow is followed by the number of folded rows, the number of repeats, the chain before the
	// row if rows were folded, and the row after its length.
	tagRow = iota + 1
	// tagGap is followed by the line of a gap after its length.
	tagGap
)

const (
	// A block ends at blockRows or blockBytes. A search reads whole blocks, and larger ones would
	// compress only a little better.
	blockRows, blockBytes = 256, 256 << 10
	// footerBytes is the size of what follows the contents.
	footerBytes = 8
)

// errDamaged says that a part of a packed file is not what was written.
var errDamaged = errors.New("it is damaged")

// contents describes a packed file.
type contents struct {
	// header is that of the file from which it was made.
	header
	// Last is the last row, and Chain the chain after it.
	Last  uint64  `json:"last"`
	Chain hexHash `json:"chain"`
	// KeptBefore and Kept are the hash of kept rows before and after the file; see nextKept.
	KeptBefore hexHash `json:"kept_before"`
	Kept       hexHash `json:"kept"`
	// Seal is a checkpoint of Last, Chain and Kept.
	Seal string `json:"seal"`
	// FromMs is the time of the first row.
	FromMs int64 `json:"from_ms"`
	// Broken is the last gap or restored backup in this file or an earlier one.
	Broken     uint64  `json:"broken,omitempty"`
	FiltersCRC uint32  `json:"filters_crc"`
	Blocks     []block `json:"blocks"`
}

type block struct {
	Last        uint64 `json:"last"`
	Bytes       uint32 `json:"bytes"`
	FilterBytes uint32 `json:"filter_bytes"`
}

// nextKept extends the hash over the rows that a node kept. The chain cannot be followed across
// folded rows, so this second hash ties the kept ones together, from file to file. It takes a row
// by its chain, which erasing leaves as it is.
func nextKept(kept hexHash, x line) hexHash {
	if x.gap != nil {
		return sha256.Sum256(appendGap(kept[:], *x.gap))
	}
	b := make([]byte, 0, 80)
	b = append(b, kept[:]...)
	b = append(b, x.row.Chain[:]...)
	b = binary.BigEndian.AppendUint64(b, x.row.FirstSeq())
	b = binary.BigEndian.AppendUint64(b, x.row.Occurrences())
	return sha256.Sum256(b)
}

// packWriter writes a packed file.
type packWriter struct {
	contents
	out     io.Writer
	encoder *zstd.Encoder
	rows    trail.RowEncoder
	// entries, count and terms are those of the open block, and end is its last row.
	entries []byte
	count   int
	terms   terms
	end     uint64
	hasGap  bool
	filters []byte
}

func newPackWriter(out io.Writer, c contents) (*packWriter, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(blockBytes))
	c.Blocks = nil
	return &packWriter{contents: c, out: out, encoder: encoder, terms: terms{}}, err
}

func (p *packWriter) put(x line) error {
	if w := x.row; w != nil {
		p.entries = append(p.entries, tagRow)
		p.entries = protowire.AppendVarint(p.entries, w.Seq-w.FirstSeq())
		p.entries = protowire.AppendVarint(p.entries, w.Occurrences()-1)
		if w.FirstSeq() < w.Seq {
			p.entries = append(p.entries, w.Fold.Before[:]...)
		}
		p.entries = protowire.AppendBytes(p.entries, p.rows.Encode(w))
		p.terms.add(w)
	} else {
		text := appendGap(nil, *x.gap)
		p.hasGap = true
		p.entries = protowire.AppendBytes(append(p.entries, tagGap), text[:len(text)-1])
	}
	p.end = x.last()
	p.count++
	if p.count < blockRows && len(p.entries) < blockBytes {
		return nil
	}
	return p.endBlock()
}

func (p *packWriter) endBlock() error {
	if p.count == 0 {
		return nil
	}
	frame := p.encoder.EncodeAll(p.entries, nil)
	f := p.terms.filter()
	if p.hasGap {
		f = nil
		p.hasGap = false // a search must read the block, to say what is missing
	}
	p.Blocks = append(p.Blocks, block{p.end, uint32(len(frame)), uint32(len(f))}) //nolint:gosec // G115: a block has some megabytes at most
	p.filters = append(p.filters, f...)
	p.entries = p.entries[:0]
	p.count = 0
	clear(p.terms)
	_, err := p.out.Write(frame)
	return err
}

func (p *packWriter) close() error {
	if err := p.endBlock(); err != nil {
		return err
	}
	p.FiltersCRC = crc32.ChecksumIEEE(p.filters)
	text := appendJSON(nil, p.contents)
	footer := binary.BigEndian.AppendUint32(nil, uint32(len(text))) //nolint:gosec // G115: a file has some thousand blocks at most
	footer = binary.BigEndian.AppendUint32(footer, crc32.ChecksumIEEE(text))
	_, err := p.out.Write(slices.Concat(p.filters, text, footer))
	return err
}

// pack is a packed file that is open for reading. Not safe for concurrent use.
type pack struct {
	layout
	*unpacker
	source *os.File
}

// layout has the offsets of the parts of a packed file.
type layout struct {
	contents
	// starts has the offset of each block, and at last that of the filters.
	starts      []int64
	filterBytes int64
}

// unpacker holds the buffers for unpacking blocks. Several files can use it, one after the other.
type unpacker struct {
	decoder *zstd.Decoder
	buffer  []byte
	list    []packedEntry
}

// layouts caches the layouts of the files that were searched last. The busier a cluster is, the more blocks its
// files list, and a customer's page should not have to parse those of other customers each time. The key is a file's
// size and its footer, which has the checksum of its contents.
type layouts = lru.Cache[packMark, layout]

type packMark struct {
	size   int64
	footer [footerBytes]byte
}

// maxLayouts is more than the days that a person's page looks back.
const maxLayouts = 64

// readPack reads the contents of a packed file, which the caller closes. known may be nil.
func readPack(source *os.File, known *layouts) (*pack, error) {
	info, err := source.Stat()
	if err != nil {
		return nil, err
	}
	p := &pack{layout{starts: []int64{0}}, new(unpacker), source}
	footer, err := p.read(info.Size()-footerBytes, footerBytes)
	if err != nil {
		return nil, err
	}
	mark := packMark{info.Size(), [footerBytes]byte(footer)}
	if known != nil {
		if l, ok := known.Get(mark); ok {
			p.layout = l
			return p, nil
		}
	}
	size := int64(binary.BigEndian.Uint32(footer))
	start := info.Size() - footerBytes - size
	text, err := p.read(start, size)
	if err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(text) != binary.BigEndian.Uint32(footer[4:]) || json.Unmarshal(text, &p.contents) != nil {
		return nil, errDamaged
	}
	if p.Version > Version {
		return nil, errNewer
	}
	for i, b := range p.Blocks {
		p.starts = append(p.starts, p.starts[i]+int64(b.Bytes))
		p.filterBytes += int64(b.FilterBytes)
	}
	if p.First == 0 || p.starts[len(p.Blocks)]+p.filterBytes != start {
		return nil, errDamaged
	}
	if known != nil {
		known.Add(mark, p.layout)
	}
	return p, nil
}

// readContents reads the contents of the packed file at a path.
func readContents(path string) (contents, error) {
	source, err := os.Open(path)
	if err != nil {
		return contents{}, err
	}
	defer func() { _ = source.Close() }() // it was only read
	p, err := readPack(source, nil)
	if err != nil {
		return contents{}, err
	}
	return p.contents, nil
}

func (p *pack) read(offset, size int64) ([]byte, error) {
	if offset < 0 {
		return nil, errDamaged
	}
	b := make([]byte, size)
	_, err := p.source.ReadAt(b, offset)
	return b, err
}

// find returns the first block that ends at or after a row; the number of blocks if none does.
func (p *pack) find(row uint64) int {
	return sort.Search(len(p.Blocks), func(i int) bool { return p.Blocks[i].Last >= row })
}

// span returns the rows that a block accounts for.
func (p *pack) span(i int) Gap {
	if i == 0 {
		return Gap{From: p.First, To: p.Blocks[i].Last}
	}
	return Gap{From: p.Blocks[i-1].Last + 1, To: p.Blocks[i].Last}
}

func (p *pack) filters() (list []filter, err error) {
	b, err := p.read(p.starts[len(p.Blocks)], p.filterBytes)
	if err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(b) != p.FiltersCRC {
		return nil, errDamaged
	}
	for _, x := range p.Blocks {
		list = append(list, b[:x.FilterBytes])
		b = b[x.FilterBytes:]
	}
	return list, nil
}

// entries unpacks a block. They are valid until the next call.
func (p *pack) entries(i int) ([]packedEntry, error) {
	frame, err := p.read(p.starts[i], int64(p.Blocks[i].Bytes))
	if err == nil && p.decoder == nil {
		p.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*maxLine))
	}
	if err != nil {
		return nil, err
	}
	if p.buffer, err = p.decoder.DecodeAll(frame, p.buffer[:0]); err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	p.list = p.list[:0]
	in := entryReader{rest: p.buffer}
	for len(in.rest) > 0 && len(p.list) < blockRows {
		p.list = append(p.list, in.next())
	}
	if in.short || len(in.rest) > 0 {
		return nil, errDamaged
	}
	return p.list, nil
}

// block returns the rows and gaps of a block.
func (p *pack) block(i int) ([]line, error) { return p.within(i, 0, math.MaxUint64) }

// within returns those of a block that cover a range of rows, and decodes few others.
func (p *pack) within(i int, from, to uint64) ([]line, error) {
	entries, err := p.entries(i)
	if err != nil {
		return nil, err
	}
	if from > p.span(i).From {
		entries = entries[sort.Search(len(entries), func(j int) bool {
			x, err := entries[j].decode()
			return err != nil || x.last() >= from
		}):]
	}
	var list []line
	for _, entry := range entries {
		x, err := entry.decode()
		if errors.Is(err, errNewer) {
			return nil, err
		} else if err != nil {
			return nil, errDamaged
		}
		list = append(list, x)
		if x.last() >= to && to < p.Blocks[i].Last {
			return list, nil
		}
	}
	if len(list) == 0 || list[len(list)-1].last() != p.Blocks[i].Last {
		return nil, errDamaged
	}
	return list, nil
}

// packedEntry is a row or gap that is not decoded yet.
type packedEntry struct {
	tag  uint64
	fold trail.Fold
	data []byte
}

func (e packedEntry) decode() (x line, err error) {
	switch e.tag {
	case tagGap:
		x.gap, err = decodeGap(e.data)
		return x, err
	case tagRow:
		if x.row, err = DecodeRow(e.data); err != nil {
			return x, err
		}
		if e.fold.Rows > 0 || e.fold.Repeats > 0 {
			x.row.Fold = new(e.fold)
		}
		if e.fold.Rows < x.row.Seq {
			return x, nil
		}
	}
	return x, errDamaged
}

// entryReader reads the entries of a block. Beyond their end it reads zeros, and notes that.
type entryReader struct {
	rest  []byte
	short bool
}

func (r *entryReader) next() (e packedEntry) {
	e.tag = r.number()
	switch e.tag {
	case tagGap:
	case tagRow:
		e.fold = (trail.Fold{Rows: r.number(), Repeats: r.number()})
		if e.fold.Rows > 0 {
			copy(e.fold.Before[:], r.bytes(sha256.Size))
		}
	default:
		r.rest = nil
	}
	e.data = r.bytes(r.number())
	return e
}

func (r *entryReader) number() uint64 {
	n, size := protowire.ConsumeVarint(r.rest)
	if size < 0 {
		r.rest = nil
		r.short = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *entryReader) bytes(n uint64) (b []byte) {
	if n > uint64(len(r.rest)) {
		r.rest = nil
		r.short = true
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}
