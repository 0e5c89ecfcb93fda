package verify

import (
	"errors"
	"fmt"
	"iter"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

// findConflict finds the first entry in which two directories differ. The chain at an entry shows whether all earlier
// entries are the same, so it uses a binary search.
func (s *Summary) findConflict(a, b *Report) error {
	low := max(a.First, b.First)
	high := min(a.Last, b.Last)
	if low == 0 || low > high {
		return nil
	}
	if a.Folded+b.Folded > 0 {
		return s.findConflictInFolded(a, b, low, high)
	}
	same, known, err := sameChainAt(a.Dir, b.Dir, high)
	if err != nil || !known || same {
		return err
	}
	for low < high {
		middle := low + (high-low)/2
		same, known, err := sameChainAt(a.Dir, b.Dir, middle)
		if err != nil {
			return err
		}
		if same || !known {
			low = middle + 1
		} else {
			high = middle
		}
	}
	s.Conflicts = append(s.Conflicts, Fault{Row: high, Text: fmt.Sprintf("%s and %s differ from entry %d onwards",
		a.Dir, b.Dir, high)})
	return nil
}

// findConflictInFolded compares entry by entry, because the hash chain can't be followed across entries that packing
// dropped ("folded"). Nodes may drop different entries, but only heartbeats and denials.
func (s *Summary) findConflictInFolded(a, b *Report, low, high uint64) error {
	var errA, errB error
	nextA, stopA := iter.Pull(iterateEntries(a.Dir, low-1, &errA))
	defer stopA()
	nextB, stopB := iter.Pull(iterateEntries(b.Dir, low-1, &errB))
	defer stopB()
	entryA, _ := nextA()
	entryB, _ := nextB()
	for entryA != nil && entryB != nil && min(entryA.Seq, entryB.Seq) <= high {
		seq := min(entryA.Seq, entryB.Seq)
		if !areConsistent(entryA, entryB) {
			s.Conflicts = append(s.Conflicts, Fault{Row: seq, Text: fmt.Sprintf(
				"%s and %s differ from entry %d onwards", a.Dir, b.Dir, seq)})
			break
		}
		if entryA.Seq == seq {
			entryA, _ = nextA()
		}
		if entryB.Seq == seq {
			entryB, _ = nextB()
		}
	}
	return errors.Join(errA, errB)
}

func iterateEntries(dir string, after uint64, err *error) iter.Seq[*trail.Write] {
	return func(yield func(*trail.Write) bool) {
		*err = auditdir.Walk(dir, after, func(entry *trail.Write, _ *auditfile.Hash) bool { return yield(entry) })
	}
}

// areConsistent reports whether the next entries of two directories can belong to the same trail.
func areConsistent(early, late *trail.Write) bool {
	if early.Seq > late.Seq {
		early, late = late, early
	}
	switch {
	case early.Seq == late.Seq:
		return early.Chain == late.Chain
	case early.Seq < late.FirstSeq():
		return true // the other directory lacks the entry
	}
	return fold.IsFoldable(early) && (early.Seq+1 < late.Seq || early.Chain == late.Fold.Before)
}

func sameChainAt(a, b string, seq uint64) (same, known bool, err error) {
	chainA, known, err := ChainAt(a, seq)
	if err != nil || !known {
		return false, false, err
	}
	chainB, known, err := ChainAt(b, seq)
	return chainA == chainB, known, err
}

// ChainAt returns the hash chain after an entry of a directory. known is false if the directory lacks the entry.
func ChainAt(dir string, seq uint64) (chain auditfile.Hash, known bool, err error) {
	if seq == 0 {
		return auditfile.Hash{}, true, nil
	}
	entries, err := auditdir.ReadEntries(dir, seq-1, 1)
	switch {
	case err != nil || len(entries) == 0:
		return auditfile.Hash{}, false, err
	case entries[0].Seq == seq:
		return entries[0].Chain, true, nil
	case entries[0].Seq == seq+1 && entries[0].FirstSeq() == seq:
		return entries[0].Fold.Before, true, nil
	}
	return auditfile.Hash{}, false, nil
}
