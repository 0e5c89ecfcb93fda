// Package verify detects altered, missing and forged audit entries. Start with [All] in compare.go, which checks each
// directory or exported file, and compares them with each other. verifier.go checks the hash chain and the signed
// checkpoints of one of them. Package auditfile defines the terms.
package verify

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"os"
	"slices"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

// recordFirstConflict adds the first entry in which two directories differ to s.Conflicts. All later chain hashes
// differ too, so a binary search finds that entry.
func (s *Summary) recordFirstConflict(left, right *Report) error {
	// low and high bound the entry numbers that both directories cover.
	low := max(left.FirstSeq, right.FirstSeq)
	high := min(left.LastSeq, right.LastSeq)
	if low == 0 || low > high {
		return nil
	}
	if left.lacksHashes() || right.lacksHashes() {
		return s.compareSideBySide(left, right, low, high)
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

// lacksHashes reports whether some entries between the first and the last have no hash, which rules out a binary
// search. Of a run of folded entries, only the last one's hash is left.
func (r *Report) lacksHashes() bool { return r.FoldedEntries > 0 || len(r.Gaps) > 0 }

// compareSideBySide is recordFirstConflict without a binary search.
func (s *Summary) compareSideBySide(left, right *Report, low, high uint64) error {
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

// iterateEntries yields a directory's entries from number after+1 onwards, and then stores any read error in *err.
func iterateEntries(dir string, after uint64, err *error) iter.Seq[*trail.Write] {
	return func(yield func(*trail.Write) bool) {
		*err = auditdir.Walk(dir, after, func(entry *trail.Write, _ *auditfile.Hash) bool { return yield(entry) })
	}
}

// areConsistent reports whether the current entries of two directories can belong to the same trail. Their numbers may
// differ, because nodes may fold different entries.
func areConsistent(entry, other *trail.Write) bool {
	switch {
	case entry.Seq > other.Seq:
		return areConsistent(other, entry)
	case entry.Seq == other.Seq:
		return entry.Chain == other.Chain
	case entry.Seq < other.FirstSeq():
		return true // the other directory has a gap here, which is not a conflict
	}
	// The other directory has folded the entry. Only the last of the folded entries has left a hash to compare with.
	return fold.IsFoldable(entry) && (entry.Seq+1 != other.Seq || entry.Chain == other.Fold.PreviousChain)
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
	if entry.Seq == seq+1 && entry.FirstSeq() == seq {
		return entry.Fold.PreviousChain, true, nil
	}
	return auditfile.Hash{}, false, nil
}

// Summary is the combined result of verifying the audit directories of several nodes of one cluster.
type Summary struct {
	Reports []*Report `json:"directories"`
	// FirstSeq and LastSeq are the first and last entry that any directory has.
	FirstSeq uint64 `json:"first"`
	LastSeq  uint64 `json:"last"`
	// Gaps are the entries between FirstSeq and LastSeq that no directory has.
	Gaps []auditfile.Gap `json:"gaps,omitempty"`
	// Conflicts tell where directories hold different entries.
	Conflicts []Fault `json:"conflicts,omitempty"`
}

// Damaged reports whether an entry is altered, missing, out of order, or not the same everywhere.
func (s *Summary) Damaged() bool {
	return len(s.Conflicts) > 0 || slices.ContainsFunc(s.Reports, func(r *Report) bool { return len(r.Faults) > 0 })
}

// Incomplete reports whether entries are absent, which need not mean that anything is damaged.
func (s *Summary) Incomplete() bool {
	// A partly written last entry is absent unless another directory has it.
	unfinished := func(r *Report) bool { return r.UnfinishedSeq != 0 && r.UnfinishedSeq > s.LastSeq }
	return len(s.Gaps) > 0 || slices.ContainsFunc(s.Reports, unfinished)
}

// All verifies each of dirs, which are audit directories or exported files, and then compares them. Where two overlap,
// they must have the same entries, and where one ends, the next must continue its hash chain. anchors may be nil.
func All(dirs []string, anchors *TrustAnchors) (*Summary, error) {
	summary := new(Summary)
	for _, dir := range dirs {
		report, err := checkWithCheckpoints(dir, anchors)
		if err != nil {
			return nil, err
		}
		summary.Reports = append(summary.Reports, report)
		if report.FirstSeq != 0 && (summary.FirstSeq == 0 || report.FirstSeq < summary.FirstSeq) {
			summary.FirstSeq = report.FirstSeq
		}
		summary.LastSeq = max(summary.LastSeq, report.LastSeq)
	}
	for i, report := range summary.Reports {
		for _, other := range summary.Reports[:i] {
			if err := summary.recordFirstConflict(other, report); err != nil {
				return nil, err
			}
		}
	}
	between, err := summary.checkContinuity()
	summary.collectGaps(between)
	return summary, err
}

// checkContinuity checks that each directory continues the one before it, where they have no entries in common. It
// returns the entries between them that neither has.
func (s *Summary) checkContinuity() (between []auditfile.Gap, err error) {
	var previous *Report // of the directories so far, the one that reaches furthest
	byFirstEntry := func(a, b *Report) int { return cmp.Compare(a.FirstSeq, b.FirstSeq) }
	for _, report := range slices.SortedStableFunc(slices.Values(s.Reports), byFirstEntry) {
		if report.FirstSeq == 0 {
			continue // the directory has no entries
		}
		switch {
		case previous == nil:
			previous = report
		case report.FirstSeq <= previous.LastSeq:
			// The directories overlap, so recordFirstConflict has compared them.
		case report.FirstSeq > previous.LastSeq+1:
			between = append(between, auditfile.Gap{From: previous.LastSeq + 1, To: report.FirstSeq - 1})
		default: // this directory begins exactly where the previous one ends
			if err := s.checkContinues(previous, report); err != nil {
				return between, err
			}
		}
		if report.LastSeq > previous.LastSeq {
			previous = report
		}
	}
	return between, nil
}

// checkContinues records a conflict unless the later directory continues the hash chain of the earlier one.
func (s *Summary) checkContinues(earlier, later *Report) error {
	lastHash, known, err := ChainHashAt(earlier.Dir, earlier.LastSeq)
	if err != nil || !known {
		return err
	}
	entries, err := auditdir.ReadEntries(later.Dir, earlier.LastSeq, 1)
	if err != nil || len(entries) == 0 {
		return err
	}
	first := entries[0]
	if first.Seq == later.FirstSeq && trail.NextChain(lastHash, first.Proto()) != first.Chain {
		s.Conflicts = append(s.Conflicts, Fault{Seq: later.FirstSeq, Text: fmt.Sprintf(
			"entry %d of %s does not follow from entry %d of %s",
			later.FirstSeq, later.Dir, earlier.LastSeq, earlier.Dir)})
	}
	return nil
}

// checkWithCheckpoints checks a directory, and compares its entries with checkpoints. It reads the checkpoints first,
// because a running node may meanwhile sign entries that the check has not seen.
func checkWithCheckpoints(dir string, anchors *TrustAnchors) (*Report, error) {
	if anchors == nil {
		anchors = new(TrustAnchors)
	}
	var own []string
	if info, err := os.Stat(dir); err != nil || info.IsDir() { // an exported file has no checkpoints of its own
		if own, err = auditdir.ReadCheckpoints(dir); err != nil {
			return nil, err
		}
	}
	report, err := Check(dir, anchors.Keys)
	if err != nil {
		return nil, err
	}
	for i, document := range slices.Concat(own, anchors.ExternalCheckpoints) {
		if err := report.checkCheckpoint(document, i < len(own), anchors.Keys); err != nil {
			return nil, err
		}
	}
	return report, nil
}

// collectGaps sets Gaps to the entries that no directory has. It starts with the gaps between and within the
// directories, and subtracts what any of them has.
func (s *Summary) collectGaps(between []auditfile.Gap) {
	missing := between
	var verified []auditfile.Gap
	for _, r := range s.Reports {
		missing = append(missing, r.Gaps...)
		verified = append(verified, r.verifiedRanges...)
	}
	s.Gaps = auditfile.Union(missing...).Without(auditfile.Union(verified...))
}
