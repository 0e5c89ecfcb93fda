// Package verify detects altered, missing and forged audit entries. It checks the hash chain and the signed checkpoints
// of each directory or exported file, and compares several of them with each other.
package verify

import (
	"cmp"
	"fmt"
	"os"
	"slices"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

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
// they must have the same entries, and where one ends, the next must continue its hash chain.
//
// A checkpoint is a node's signature of the chain up to an entry. anchors has what the user trusts: the keys that
// verify checkpoints, and checkpoints that were stored elsewhere. It may be nil.
func All(dirs []string, anchors *TrustAnchors) (*Summary, error) {
	summary := new(Summary)
	for _, dir := range dirs {
		report, err := checkWithCheckpoints(dir, anchors)
		if err != nil {
			return nil, err
		}
		summary.Reports = append(summary.Reports, report)
		startsEarlier := summary.FirstSeq == 0 || report.FirstSeq < summary.FirstSeq
		if hasEntries := report.FirstSeq != 0; hasEntries && startsEarlier {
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
	sorted := slices.SortedStableFunc(slices.Values(s.Reports), byFirstEntry)
	for _, report := range sorted {
		if report.FirstSeq == 0 {
			continue // the directory has no entries
		}
		if previous == nil {
			previous = report
			continue
		}
		switch {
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
	// An entry's hash (Chain) is computed from the previous entry's hash and its own content.
	first := entries[0]
	if first.Seq == later.FirstSeq && trail.NextChain(lastHash, first.Proto()) != first.Chain {
		s.Conflicts = append(s.Conflicts, Fault{Seq: later.FirstSeq, Text: fmt.Sprintf(
			"entry %d of %s does not follow from entry %d of %s",
			later.FirstSeq,
			later.Dir,
			earlier.LastSeq,
			earlier.Dir,
		)})
	}
	return nil
}

// checkWithCheckpoints checks a directory, and compares its entries with checkpoints. It reads the checkpoints first,
// because a running node may meanwhile sign entries that the check has not seen.
func checkWithCheckpoints(dir string, anchors *TrustAnchors) (*Report, error) {
	if anchors == nil {
		anchors = new(TrustAnchors)
	}
	info, err := os.Stat(dir)
	isExportedFile := err == nil && !info.IsDir()
	var own []string // only a directory has checkpoints of its own
	if !isExportedFile {
		if own, err = auditdir.ReadCheckpoints(dir); err != nil {
			return nil, err
		}
	}
	report, err := Check(dir, anchors.Keys)
	if err != nil {
		return nil, err
	}
	return report, report.checkCheckpoints(own, anchors)
}

// collectGaps sets Gaps to the entries that no directory has. It starts with the gaps between and within the
// directories, and subtracts what any of them has.
func (s *Summary) collectGaps(between []auditfile.Gap) {
	missing := between
	for _, r := range s.Reports {
		for _, g := range r.Gaps {
			missing = append(missing, auditfile.Gap{From: g.From, To: g.To})
		}
	}
	for _, r := range s.Reports {
		for _, verified := range r.verifiedRanges {
			var rest []auditfile.Gap
			for _, g := range missing {
				rest = append(rest, subtractRange(g, verified)...)
			}
			missing = rest
		}
	}
	s.Gaps = mergeAdjacentGaps(missing)
}

// mergeAdjacentGaps sorts gaps, and merges those that overlap or touch. For example, 3-5 and 6-9 become 3-9.
func mergeAdjacentGaps(gaps []auditfile.Gap) (merged []auditfile.Gap) {
	slices.SortFunc(gaps, func(a, b auditfile.Gap) int { return cmp.Compare(a.From, b.From) })
	for _, gap := range gaps {
		last := len(merged) - 1
		if last >= 0 && merged[last].To >= gap.From-1 {
			merged[last].To = max(merged[last].To, gap.To)
		} else {
			merged = append(merged, gap)
		}
	}
	return merged
}
