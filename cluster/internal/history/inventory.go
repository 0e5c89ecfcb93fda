package history

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/report"
)

const (
	day    = 24 * time.Hour
	hourMs = 3_600_000
	// toleranceMs is the difference between two nodes' statistics that doesn't count. After a restore, each node
	// takes its seat snapshot at a slightly different time.
	toleranceMs = 60_000
)

// Inventory says which history a node has. It is immutable.
type Inventory struct {
	entries, gaps auditfile.Ranges
	// statistics has the times that the node's files cover. From countsFrom on, the node counts them itself.
	statistics auditfile.Ranges
	countsFrom time.Time
	// inheritedEntry and erasedEntry are as in clusterpb.History.
	inheritedEntry, erasedEntry uint64
}

// InventoryFromProto returns nil for nil.
func InventoryFromProto(p *clusterpb.History) *Inventory {
	if p == nil {
		return nil
	}
	ranges := func(list []*clusterpb.Range) auditfile.Ranges {
		var all []auditfile.Gap
		for _, r := range list {
			all = append(all, auditfile.Gap{From: r.From, To: r.To})
		}
		return auditfile.Union(all...)
	}
	return &Inventory{
		entries: ranges(p.Entries), gaps: ranges(p.Gaps), statistics: ranges(p.Statistics),
		countsFrom: timeOf(p.CountsFromMs), inheritedEntry: p.InheritedEntry, erasedEntry: p.ErasedEntry,
	}
}

// Proto returns nil for nil.
func (x *Inventory) Proto() *clusterpb.History {
	if x == nil {
		return nil
	}
	ranges := func(set auditfile.Ranges) (list []*clusterpb.Range) {
		for _, r := range set {
			list = append(list, &clusterpb.Range{From: r.From, To: r.To})
		}
		return list
	}
	return &clusterpb.History{
		Entries: ranges(x.entries), Gaps: ranges(x.gaps), Statistics: ranges(x.statistics),
		CountsFromMs: uint64(max(x.countsFrom.UnixMilli(), 0)), InheritedEntry: x.inheritedEntry,
		ErasedEntry: x.erasedEntry,
	}
}

func timeOf(ms uint64) time.Time { return time.UnixMilli(int64(min(ms, math.MaxInt64))).UTC() }

// gain returns how many more milliseconds of a day another node's statistics cover, or 0 if that isn't worth having.
// It leaves out the time that the node has yet to count itself.
func (x *Inventory) gain(date time.Time, other auditfile.Ranges) uint64 {
	counted := report.Millis(date, date.Add(day)).Within(report.Millis(date, x.countsFrom))
	own, theirs := counted.Within(x.statistics).Count(), counted.Within(other).Count()
	if theirs <= own+toleranceMs {
		return 0
	}
	return theirs - own
}

// wantedDays lists the days for which another node has better statistics. The newest comes first, because the node
// counts on from the newest day that it has.
func (x *Inventory) wantedDays(other auditfile.Ranges) (days []time.Time) {
	oldest := x.countsFrom.Add(-time.Duration(report.MaxDays-1) * day)
	for _, r := range other.Within(report.Millis(oldest, x.countsFrom)).Without(x.statistics) {
		for date := timeOf(r.From).Truncate(day); !date.After(timeOf(r.To)); date = date.Add(day) {
			if x.gain(date, other) > 0 {
				days = append(days, date)
			}
		}
	}
	slices.Reverse(days)
	return slices.CompactFunc(days, time.Time.Equal)
}

// Amount is some history.
type Amount struct{ Entries, Hours uint64 }

// Compare returns what none of the other nodes has of this node's history, and what it can still get from them. An
// inventory that is nil, or of another trail, says nothing.
func (x *Inventory) Compare(others []*Inventory) (onlyHere, fetching Amount) {
	others = slices.DeleteFunc(slices.Clone(others), func(other *Inventory) bool { return !x.hasSameTrail(other) })
	if len(others) == 0 {
		return onlyHere, fetching
	}
	var entries, gaps, statistics []auditfile.Gap
	countsFrom := others[0].countsFrom
	for _, other := range others {
		entries = append(entries, other.entries...)
		gaps = append(gaps, other.gaps...)
		statistics = append(statistics, other.statistics...)
		countsFrom = slices.MinFunc([]time.Time{countsFrom, other.countsFrom}, time.Time.Compare)
	}
	rest := &Inventory{
		entries: auditfile.Union(entries...), gaps: auditfile.Union(gaps...),
		statistics: auditfile.Union(statistics...), countsFrom: countsFrom,
	}
	return rest.canGetFrom(x), x.canGetFrom(rest)
}

func (x *Inventory) hasSameTrail(other *Inventory) bool {
	return x != nil && other != nil && x.inheritedEntry == other.inheritedEntry
}

func (x *Inventory) canGetFrom(other *Inventory) Amount {
	var ms uint64
	for _, date := range x.wantedDays(other.statistics) {
		ms += x.gain(date, other.statistics)
	}
	return Amount{Entries: x.gaps.Without(x.entries).Within(other.entries).Count(), Hours: (ms + hourMs - 1) / hourMs}
}
