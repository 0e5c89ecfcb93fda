package trail

import (
	"crypto/sha256"
	"slices"

	"github.com/klauspost/compress/s2"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

const (
	// blockRows is how many rows are compressed together. A row's block has the number Seq / blockRows.
	blockRows = 32
	// maxBlockBytes limits what a retry has to decompress. Rows that are larger together stay as they are.
	maxBlockBytes = 256 << 10
	// recentRows is how many of the newest rows stay as they are, because the node has yet to write and index them.
	recentRows = 4096
)

// packedRows is the map of a large WriteTable. Few rows are ever read again, so it keeps them in compressed blocks,
// which take a fraction of the memory and have no pointers for the garbage collector to follow. No reader can tell
// which rows are compressed, so nodes may differ in that.
type packedRows struct {
	// Map has the rows that are in no block. They always include the oldest and the newest.
	store.Map[uint64, *Write]
	blocks store.Map[uint64, []byte]
}

// packOlderRows compresses the block that is no longer recent once row newest has been added, if there is one.
func (s *State) packOlderRows(newest uint64) {
	if newest%blockRows != 0 || s.WriteTable.Len() <= recentRows+blockRows+1 {
		return
	}
	x, ok := s.WriteTable.Rows.(*packedRows)
	if !ok {
		x = &packedRows{s.WriteTable.Rows.(store.Map[uint64, *Write]), store.NewMap[uint64, []byte]()}
		s.WriteTable.Rows = x
	}

	first := newest - recentRows - blockRows
	rows := make([]*Write, blockRows)
	for i := range uint64(blockRows) {
		rows[i], _ = x.Map.Get(first + i)
	}
	if lists.Sum(rows, (*Write).MemoryBytes) > maxBlockBytes {
		return
	}

	e := s.Encoder()
	records := e.Bytes[:0]
	for _, w := range rows {
		p := w.fillRecord(&e.WriteRecord)
		p.Chain = w.Chain[:]
		if w.Fingerprint == sha256.Sum256(p.Body) {
			p.Fingerprint = nil // it would be a quarter of the block
		}
		records = store.AppendRecord(records, 1, p)
		x.Map.Delete(w.Seq)
		if w.Seq%store.LeafKeys == 0 {
			s.shrinkLeaf(w.Key)
		}
	}
	e.Bytes = slices.Grow(records, s2.MaxEncodedLen(len(records)))
	block := s2.EncodeSnappy(e.Bytes[len(records):cap(e.Bytes)], records)
	x.blocks.Set(first/blockRows, slices.Clone(block))
}

// shrinkLeaf only saves memory in RequestIndex; see store.LeafKeys.
func (s *State) shrinkLeaf(key string) {
	if seq, ok := s.RequestIndex.Get(key); ok {
		s.SetEntry(&s.RequestIndex, key, seq)
	}
}

// rowsAround decodes the block that has row seq. It returns nil if that row is not compressed.
func (x *packedRows) rowsAround(seq uint64) []*Write {
	block, ok := x.blocks.Get(seq / blockRows)
	if !ok {
		return nil
	}

	// Nothing here can fail, because this process has encoded the block.
	records, _ := s2.Decode(nil, block)
	rows := make([]*Write, blockRows)
	var p fsmpb.WriteRecord
	for i := range rows {
		record, size := protowire.ConsumeBytes(records[1:]) // after the tag
		records = records[1+size:]
		// WriteFromProto copies these fields, so their buffers can be used again.
		p = fsmpb.WriteRecord{Chain: p.Chain, Body: p.Body[:0], Outcome: p.Outcome[:0]}
		_ = p.UnmarshalVT(record)
		if p.Fingerprint == nil {
			p.Fingerprint = new(sha256.Sum256(p.Body))[:]
		}
		rows[i], _ = WriteFromProto(&p)
	}
	return rows
}

// unpack dissolves the block that has row seq, if there is one.
func (x *packedRows) unpack(seq uint64) {
	for _, w := range x.rowsAround(seq) {
		x.Map.Set(w.Seq, w)
		x.blocks.Delete(seq / blockRows)
	}
}

func (x *packedRows) Set(seq uint64, w *Write) (*Write, bool) {
	x.unpack(seq)
	return x.Map.Set(seq, w)
}

// Delete is only for the oldest row.
func (x *packedRows) Delete(seq uint64) (*Write, bool) {
	x.unpack(seq + 1)
	return x.Map.Delete(seq)
}

func (x *packedRows) Get(seq uint64) (*Write, bool) {
	if rows := x.rowsAround(seq); rows != nil {
		return rows[seq%blockRows], true
	}
	return x.Map.Get(seq)
}

func (x *packedRows) Len() int { return x.Map.Len() + blockRows*x.blocks.Len() }

func (x *packedRows) Ascend(from uint64, visit func(uint64, *Write) bool) {
	oldest, _, _ := x.Min()
	next := max(from, oldest)
	x.Map.Ascend(next, func(seq uint64, w *Write) bool {
		for next < seq { // the rows between two of Map are in blocks
			for _, packed := range x.rowsAround(next)[next%blockRows:] {
				if !visit(next, packed) {
					return false
				}
				next++
			}
		}
		next++
		return visit(seq, w)
	})
}

func (x *packedRows) Scan(visit func(uint64, *Write) bool) { x.Ascend(0, visit) }

func (x *packedRows) Keys() []uint64 {
	return lists.Map(x.Values(), func(w *Write) uint64 { return w.Seq })
}

func (x *packedRows) Values() (rows []*Write) {
	for _, w := range x.Scan {
		rows = append(rows, w)
	}
	return rows
}

// Copy implements store.Wrapper.
func (x *packedRows) Copy() store.Map[uint64, *Write] {
	return &packedRows{store.CopyOf(x.Map), store.CopyOf(x.blocks)}
}
