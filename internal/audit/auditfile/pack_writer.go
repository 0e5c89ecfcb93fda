package auditfile

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/trail"
)

// PackWriter writes a packed audit file: compressed blocks of records, then a Bloom filter of each block's search
// terms, and a table of contents. A record is an entry, or a gap for entries that the node never had. pack.go has the
// details.
type PackWriter struct {
	Contents
	out          io.Writer
	compressor   *zstd.Encoder
	entryEncoder trail.RowEncoder
	// These fields describe the block that is being filled.
	blockData        []byte
	blockRecordCount int
	blockTerms       termSet
	blockLastSeq     uint64
	blockHasGap      bool
	// filters has the Bloom filters of the finished blocks.
	filters []byte
}

// NewPackWriter starts a packed file. The caller may change the writer's Contents until it calls Close.
func NewPackWriter(out io.Writer, c Contents) (*PackWriter, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(maxBlockBytes))
	c.Blocks = nil
	return &PackWriter{Contents: c, out: out, compressor: encoder, blockTerms: termSet{}}, err
}

// Add appends an entry or a gap, and writes the current block if it is full.
func (p *PackWriter) Add(record Record) error {
	if record.Entry != nil {
		p.appendEntry(record.Entry)
	} else {
		text := AppendGap(nil, *record.Gap)
		p.blockHasGap = true
		withoutNewline := text[:len(text)-1]
		p.blockData = append(p.blockData, tagGap)
		p.blockData = protowire.AppendBytes(p.blockData, withoutNewline)
	}
	p.blockLastSeq = record.LastSeq()
	p.blockRecordCount++
	if p.blockRecordCount < maxBlockRecords && len(p.blockData) < maxBlockBytes {
		return nil
	}
	return p.endBlock()
}

// appendEntry adds an entry to the current block. A node drops heartbeats and repeated denials from its files, so the
// record also says how many entries were dropped directly before this one, and how many repeats of it.
func (p *PackWriter) appendEntry(entry *trail.Write) {
	droppedBefore := entry.Seq - entry.FirstSeq()
	repeats := entry.Occurrences() - 1
	p.blockData = append(p.blockData, tagEntry)
	p.blockData = protowire.AppendVarint(p.blockData, droppedBefore)
	p.blockData = protowire.AppendVarint(p.blockData, repeats)
	if entry.FirstSeq() < entry.Seq {
		// Store the value of the hash chain after the last dropped entry.
		p.blockData = append(p.blockData, entry.Fold.PreviousChain[:]...)
	}
	p.blockData = protowire.AppendBytes(p.blockData, p.entryEncoder.Encode(entry))
	p.blockTerms.add(entry)
}

// endBlock compresses and writes the current block, and keeps its Bloom filter for Close.
func (p *PackWriter) endBlock() error {
	if p.blockRecordCount == 0 {
		return nil
	}
	frame := p.compressor.EncodeAll(p.blockData, nil)
	bloom := p.blockTerms.buildFilter()
	if p.blockHasGap {
		bloom = nil // a search must read the block to report the missing entries
		p.blockHasGap = false
	}
	//nolint:gosec // G115: a block has some megabytes at most
	p.Blocks = append(p.Blocks, blockInfo{
		LastSeq: p.blockLastSeq, Bytes: uint32(len(frame)), FilterBytes: uint32(len(bloom)),
	})
	p.filters = append(p.filters, bloom...)
	p.blockData = p.blockData[:0]
	p.blockRecordCount = 0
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
