package trail

import (
	"crypto/sha256"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// Each row of the audit trail (a Write; messages call it an entry) has a chain value: a hash over the row and the
// previous row's chain value. Changing or removing a row therefore breaks the chain.
//
// The state keeps only the recent rows. Counters.ChainBase is the chain value before the oldest of them, and
// Counters.ChainHead is the value after the newest.

// Chain returns the number of the last audit row and the chain value after it. base is the chain
// value before the oldest row in the state.
func (t *Tables) Chain() (last uint64, head, base [sha256.Size]byte) {
	return t.Counters.LastAuditRow, t.Counters.ChainHead, t.Counters.ChainBase
}

// NextChain returns the chain value after row p. That is the SHA-256 over the previous value and
// the row's own SHA-256, which leaves out the chain field.
func NextChain(previous [sha256.Size]byte, p *fsmpb.WriteRecord) [sha256.Size]byte {
	if wasErased := len(p.Original) == sha256.Size; wasErased {
		// Names were erased from the row, so the chain uses the hash that the row had before.
		return chainOverHash(previous, [sha256.Size]byte(p.Original))
	}
	row := store.Clone(p)
	row.Chain = nil
	encoded := store.AppendSized(nil, row, row.SizeVT())
	return chainOverBytes(previous, encoded)
}

// chainOverBytes returns the next chain value. row must be encoded without its chain field.
func chainOverBytes(previous [sha256.Size]byte, row []byte) [sha256.Size]byte {
	return chainOverHash(previous, sha256.Sum256(row))
}

// chainOverHash returns the chain value after a row with the given hash.
func chainOverHash(previous, hash [sha256.Size]byte) [sha256.Size]byte {
	var both [2 * sha256.Size]byte
	copy(both[:sha256.Size], previous[:])
	copy(both[sha256.Size:], hash[:])
	return sha256.Sum256(both[:])
}

// originalHash returns the hash of the row as it was first written, before any erasure.
func (w *Write) originalHash(e *store.Encoder) [sha256.Size]byte {
	if w.erased != nil {
		return [sha256.Size]byte(w.erased.originalHash)
	}
	return sha256.Sum256(w.encodeForChain(e))
}

// encodeForChain encodes an audit row for hashing into the chain. The result is valid until e is used again.
func (w *Write) encodeForChain(e *store.Encoder) []byte {
	return e.Marshal(w.fillRecord(&e.WriteRecord))
}

// LoadWrite loads an audit row from a snapshot and verifies its chain value. Rows must arrive in order.
func (s *State) LoadWrite(p *fsmpb.WriteRecord) error {
	w, err := WriteFromProto(p)
	if err != nil {
		return store.Damaged(err)
	}
	previous := s.Counters.ChainBase
	if _, last, ok := s.WriteTable.Rows.Max(); ok {
		previous = last.Chain
		if w.Seq != last.Seq+1 {
			return store.Damaged(fmt.Errorf("audit entry %d follows entry %d", w.Seq, last.Seq))
		}
	}
	if chainOverHash(previous, w.originalHash(s.Checksum.Encoder())) != w.Chain {
		return store.Damaged(fmt.Errorf("audit entry %d does not match the hash chain", w.Seq))
	}
	s.AddWrite(w)
	return nil
}

// CheckTrail verifies that no audit rows are missing at the end of a snapshot: the last loaded row must have the number
// and the chain value that the counters expect.
func (s *State) CheckTrail() error {
	// Without rows, there is no number to check, and the chain ends where it begins.
	lastSeq := s.Counters.LastAuditRow
	head := s.Counters.ChainBase
	if _, last, ok := s.WriteTable.Rows.Max(); ok {
		lastSeq = last.Seq
		head = last.Chain
	}
	if lastSeq != s.Counters.LastAuditRow || head != s.Counters.ChainHead {
		return store.Damaged(fmt.Errorf("the audit trail ends with entry %d (expected: %d), or its hash chain differs",
			lastSeq, s.Counters.LastAuditRow))
	}
	return nil
}
