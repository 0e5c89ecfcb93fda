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

// recordFirstConflict compares the audit directories of two reports, and adds the first entry in which they differ to
// s.Conflicts.
//
// Each entry has a chain hash, which covers that entry and all earlier ones. Once two directories differ, all their
// later hashes differ too, so a binary search finds the first difference.
func (s *Summary) recordFirstConflict(left, right *Report) error {
	// low and high bound the entry numbers that both directories cover.
	low := max(left.FirstSeq, right.FirstSeq)
	high := min(left.LastSeq, right.LastSeq)
	if low == 0 || low > high {
		return nil
	}
	if left.FoldedEntries > 0 || right.FoldedEntries > 0 {
		return s.recordFirstConflictInFolded(left, right, low, high)
	}
	differ, err := hashesDifferAt(left.Dir, right.Dir, high)
	if err != nil || !differ {
		return err
	}
	for low < high {
		middle := low + (high-low)/2
		differ, err := hashesDifferAt(left.Dir, right.Dir, middle)
		if err != nil {
			return err
		}
		if differ {
			high = middle
		} else {
			low = middle + 1
		}
	}
	s.addConflict(left, right, high)
	return nil
}

func (s *Summary) addConflict(left, right *Report, seq uint64) {
	text := fmt.Sprintf("%s and %s differ from entry %d onwards", left.Dir, right.Dir, seq)
	s.Conflicts = append(s.Conflicts, Fault{Seq: seq, Text: text})
}

// recordFirstConflictInFolded is like recordFirstConflict, for directories with folded entries.
//
// Folding removes heartbeats and repeated denials to save space. For example, if entries 5 to 7 are folded, entry 8 has
// Seq 8 and FirstSeq 5, and its Fold.PreviousChain is the chain hash of entry 7. The hashes of entries 5 and 6 are
// lost, which rules out a binary search, so the two directories are read side by side.
func (s *Summary) recordFirstConflictInFolded(left, right *Report, low, high uint64) error {
	var leftErr, rightErr error
	nextLeft, stopLeft := iter.Pull(iterateEntries(left.Dir, low-1, &leftErr))
	defer stopLeft()
	nextRight, stopRight := iter.Pull(iterateEntries(right.Dir, low-1, &rightErr))
	defer stopRight()

	leftEntry, _ := nextLeft()
	rightEntry, _ := nextRight()
	for leftEntry != nil && rightEntry != nil {
		seq := min(leftEntry.Seq, rightEntry.Seq)
		if seq > high {
			break
		}
		if !areConsistent(leftEntry, rightEntry) {
			s.addConflict(left, right, seq)
			break
		}
		// Advance the directory that is behind, or both if they are at the same entry.
		if leftEntry.Seq == seq {
			leftEntry, _ = nextLeft()
		}
		if rightEntry.Seq == seq {
			rightEntry, _ = nextRight()
		}
	}
	return errors.Join(leftErr, rightErr)
}

// iterateEntries yields a directory's entries, which have the type trail.Write, from number after+1 onwards. When the
// iteration ends, it stores any read error in *err.
func iterateEntries(dir string, after uint64, err *error) iter.Seq[*trail.Write] {
	return func(yield func(*trail.Write) bool) {
		*err = auditdir.Walk(dir, after, func(entry *trail.Write, _ *auditfile.Hash) bool { return yield(entry) })
	}
}

// areConsistent reports whether the current entries of two directories can belong to the same trail. Their numbers may
// differ, because nodes may fold different entries.
func areConsistent(left, right *trail.Write) bool {
	if left.Seq == right.Seq {
		return left.Chain == right.Chain
	}
	if left.Seq < right.Seq {
		return mayBeAbsent(left, right)
	}
	return mayBeAbsent(right, left)
}

// mayBeAbsent reports whether an entry of one directory may be absent from the other directory, which continues with
// the later entry nextInOther.
func mayBeAbsent(entry, nextInOther *trail.Write) bool {
	foldedInOther := entry.Seq >= nextInOther.FirstSeq()
	if !foldedInOther {
		return true // the other directory has a gap here, which is not a conflict
	}
	if !fold.IsFoldable(entry) {
		return false
	}
	// Only the last of the folded entries has left a hash to compare with.
	isLastFolded := entry.Seq+1 == nextInOther.Seq
	return !isLastFolded || entry.Chain == nextInOther.Fold.PreviousChain
}

// hashesDifferAt reports whether both directories know the chain hash of an entry, and disagree about it.
func hashesDifferAt(leftDir, rightDir string, seq uint64) (bool, error) {
	leftHash, known, err := ChainHashAt(leftDir, seq)
	if err != nil || !known {
		return false, err
	}
	rightHash, known, err := ChainHashAt(rightDir, seq)
	return known && leftHash != rightHash, err
}

// ChainHashAt returns the chain hash of entry seq in a directory. known is false if the directory lacks that hash.
func ChainHashAt(dir string, seq uint64) (chain auditfile.Hash, known bool, err error) {
	if seq == 0 {
		return auditfile.Hash{}, true, nil // every chain starts with the zero hash
	}
	// Read the first stored entry whose number is at least seq.
	entries, err := auditdir.ReadEntries(dir, seq-1, 1)
	if err != nil || len(entries) == 0 {
		return auditfile.Hash{}, false, err
	}
	entry := entries[0]
	if entry.Seq == seq {
		return entry.Chain, true, nil
	}
	// If entry seq was the last in a run of folded entries, the entry after it has its hash. ReadEntries has
	// cut the run, so that it begins at seq.
	isLastFolded := entry.Seq == seq+1 && entry.FirstSeq() == seq
	if isLastFolded {
		return entry.Fold.PreviousChain, true, nil
	}
	return auditfile.Hash{}, false, nil
}
