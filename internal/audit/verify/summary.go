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
	// First and Last are the first and last entry that any directory has.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	// Gaps are the entries between First and Last that no directory has.
	Gaps []auditfile.Gap `json:"gaps,omitempty"`
	// Conflicts tell where directories hold different entries.
	Conflicts []Fault `json:"conflicts,omitempty"`
}

// Damaged reports whether an entry is altered, missing, out of order, or not the same everywhere.
func (s *Summary) Damaged() bool {
	return len(s.Conflicts) > 0 || slices.ContainsFunc(s.Reports, func(r *Report) bool { return len(r.Damage) > 0 })
}

// Incomplete reports whether entries are absent, which need not mean that anything is damaged.
func (s *Summary) Incomplete() bool {
	// Unfinished is the number of a partly written last entry. That entry is absent unless another directory has it.
	unfinished := func(r *Report) bool { return r.Unfinished != 0 && r.Unfinished > s.Last }
	return len(s.Gaps) > 0 || slices.ContainsFunc(s.Reports, unfinished)
}

// All checks the hash chain of each directory or file of copied entries, and compares them with each other. It
// checks that one continues where another ends, and fills the gaps of one from the others. It also checks them
// against their checkpoints and, if anchors has trusted keys, verifies the checkpoints' signatures.
func All(dirs []string, anchors *Anchors) (*Summary, error) {
	summary := new(Summary)
	for _, dir := range dirs {
		report, err := checkWithCheckpoints(dir, anchors)
		if err != nil {
			return nil, err
		}
		summary.Reports = append(summary.Reports, report)
		startsEarlier := summary.First == 0 || report.First < summary.First
		if report.First != 0 && startsEarlier {
			summary.First = report.First
		}
		summary.Last = max(summary.Last, report.Last)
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
	byFirstEntry := func(a, b *Report) int { return cmp.Compare(a.First, b.First) }
	sorted := slices.SortedStableFunc(slices.Values(s.Reports), byFirstEntry)
	for _, report := range sorted {
		switch {
		case report.First == 0: // the directory has no entries
			continue
		case previous == nil || report.First <= previous.Last: // overlapping directories were already compared
		case report.First > previous.Last+1:
			between = append(between, auditfile.Gap{From: previous.Last + 1, To: report.First - 1})
		default:
			if err := s.checkContinues(previous, report); err != nil {
				return between, err
			}
		}
		if previous == nil || report.Last > previous.Last {
			previous = report
		}
	}
	return between, nil
}

// checkContinues records a conflict unless the later directory continues the hash chain of the earlier one.
func (s *Summary) checkContinues(earlier, later *Report) error {
	end, known, err := ChainAt(earlier.Dir, earlier.Last)
	if err != nil || !known {
		return err
	}
	entries, err := auditdir.ReadEntries(later.Dir, earlier.Last, 1)
	if err != nil || len(entries) == 0 {
		return err
	}
	if first := entries[0]; first.Seq == later.First && trail.NextChain(end, first.Proto()) != first.Chain {
		s.Conflicts = append(s.Conflicts, Fault{Row: later.First, Text: fmt.Sprintf(
			"entry %d of %s does not follow from entry %d of %s", later.First, later.Dir, earlier.Last, earlier.Dir)})
	}
	return nil
}

// checkWithCheckpoints checks a directory, and compares its entries with checkpoints. It reads the checkpoints first,
// because a running node may meanwhile sign entries that the check has not seen.
func checkWithCheckpoints(dir string, anchors *Anchors) (*Report, error) {
	if anchors == nil {
		anchors = new(Anchors)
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

// collectGaps sets Gaps to the entries that no directory has. The argument lists the gaps between directories.
func (s *Summary) collectGaps(missing []auditfile.Gap) {
	for _, r := range s.Reports {
		for _, g := range r.Gaps {
			missing = append(missing, auditfile.Gap{From: g.From, To: g.To})
		}
	}
	// Remove the ranges that some directory has.
	for _, r := range s.Reports {
		for _, verified := range r.verifiedRanges {
			var rest []auditfile.Gap
			for _, g := range missing {
				rest = append(rest, subtractRange(g, verified)...)
			}
			missing = rest
		}
	}
	// Merge the gaps that overlap or touch.
	slices.SortFunc(missing, func(a, b auditfile.Gap) int { return cmp.Compare(a.From, b.From) })
	for _, g := range missing {
		if end := len(s.Gaps) - 1; end >= 0 && s.Gaps[end].To >= g.From-1 {
			s.Gaps[end].To = max(s.Gaps[end].To, g.To)
			continue
		}
		s.Gaps = append(s.Gaps, g)
	}
}
