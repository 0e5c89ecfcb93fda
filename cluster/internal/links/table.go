// Package links keeps the table of which members reach which. A node fills in its own row from its probes. The
// replies carry all the rows that the other node knows, so a row also finds its way around a broken link.
package links

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

const (
	// BrokenAfter is how long all probes must fail before a link counts as broken. Until then, its state is unknown.
	BrokenAfter = 4 * time.Second
	// rowLifetime is how long a row stays valid. A follower probes every five seconds, so this is enough for a row to
	// arrive through two other nodes.
	rowLifetime = 15 * time.Second
)

// Table is one node's copy of the table. It is safe for concurrent use.
type Table struct {
	ownID, site, url string
	steady           func() time.Time

	mu sync.Mutex
	// failuresByMember has an entry for each member that was probed. The entry is zero if the last probe succeeded.
	failuresByMember map[string]failureStreak
	rows             map[string]datedRow
}

// failureStreak is an unbroken series of failed probes.
type failureStreak struct{ first, last time.Time }

func (f failureStreak) duration() time.Duration { return f.last.Sub(f.first) }

// datedRow is a member's row, with the time at which that member wrote it.
type datedRow struct {
	*clusterpb.LinkRow
	writtenAt time.Time
}

// New returns an empty table for the node with this id, site and API URL. steady reads the monotonic clock.
func New(id, site, url string, steady func() time.Time) *Table {
	return &Table{
		ownID:            id,
		site:             site,
		url:              url,
		steady:           steady,
		failuresByMember: map[string]failureStreak{},
		rows:             map[string]datedRow{},
	}
}

// Merge copies the rows of a probe reply that are newer than the table's. The replying node's own row is always copied.
//
// A row comes with its age, which Merge counts back from when the probe was sent. That errs on the old side, so passing
// a row back and forth never makes it look newer.
func (t *Table) Merge(reply *clusterpb.ProbeReply, sent time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	// Releases before 0.6.0 send no rows, so record at least the replying node's site and address.
	t.rows[reply.Node] = datedRow{&clusterpb.LinkRow{Site: reply.Site, HttpAddress: reply.HttpAddress}, sent}
	for id, row := range reply.Links {
		written := sent.Add(-time.Duration(row.GetAgeMs()) * time.Millisecond)
		if id == reply.Node || written.After(t.rows[id].writtenAt) {
			t.rows[id] = datedRow{row, written}
		}
	}
}

// RecordProbe notes whether a probe has reached a member.
func (t *Table) RecordProbe(id string, reached bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.steady()
	if reached {
		t.failuresByMember[id] = failureStreak{}
		return
	}
	series := t.failuresByMember[id]
	if series.first.IsZero() {
		series.first = now
	}
	series.last = now
	t.failuresByMember[id] = series
}

// KeepOnly forgets all nodes except these.
func (t *Table) KeepOnly(ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.failuresByMember, func(id string, _ failureStreak) bool { return !slices.Contains(ids, id) })
	maps.DeleteFunc(t.rows, func(id string, _ datedRow) bool { return !slices.Contains(ids, id) })
}

// FailingFor returns for how long all probes of a member have failed.
func (t *Table) FailingFor(id string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failuresByMember[id].duration()
}

// Rows returns a copy of the table. It omits the links of a member that may have stopped since it wrote its row.
func (t *Table) Rows() Rows {
	t.mu.Lock()
	defer t.mu.Unlock()
	rows := Rows{}
	for id, stored := range t.rows {
		age := t.steady().Sub(stored.writtenAt)
		row := &clusterpb.LinkRow{Site: stored.GetSite(), HttpAddress: stored.GetHttpAddress()}
		row.AgeMs = age.Milliseconds() + 1 // rounded up, so that a copy never replaces its original
		if age < rowLifetime && !t.mayHaveStoppedSince(id, stored.writtenAt) {
			row.Reaches = stored.GetReaches()
			row.Unreachable = stored.GetUnreachable()
			row.Healthy = stored.GetHealthy()
		}
		rows[id] = row
	}
	rows[t.ownID] = t.rowFromProbes()
	return rows
}

// mayHaveStoppedSince reports whether a member's probes are failing, and began to fail after it wrote its row. A row
// from a later time shows that the member is still running behind a broken link. The caller holds t.mu.
func (t *Table) mayHaveStoppedSince(id string, writtenAt time.Time) bool {
	firstFailure := t.failuresByMember[id].first // the zero time if the last probe succeeded
	return !writtenAt.After(firstFailure)
}

// rowFromProbes builds this node's own row. The caller holds t.mu.
func (t *Table) rowFromProbes() *clusterpb.LinkRow {
	ownRow := &clusterpb.LinkRow{Site: t.site, HttpAddress: t.url}
	for _, id := range slices.Sorted(maps.Keys(t.failuresByMember)) {
		switch f := t.failuresByMember[id]; {
		case f.first.IsZero(): // the last probe succeeded
			ownRow.Reaches = append(ownRow.Reaches, id)
		case f.duration() >= BrokenAfter:
			ownRow.Unreachable = append(ownRow.Unreachable, id)
		}
	}
	return ownRow
}

// Rows has the row of each member, by its id.
type Rows map[string]*clusterpb.LinkRow

// Reaches reports whether one member is known to reach another.
func (r Rows) Reaches(from, to string) bool {
	return from == to || slices.Contains(r[from].GetReaches(), to)
}

// IsBroken reports whether one member is known not to reach another.
func (r Rows) IsBroken(from, to string) bool { return slices.Contains(r[from].GetUnreachable(), to) }

// HasReported says whether a member has recently reported its links, which shows that it is running.
func (r Rows) HasReported(id string) bool {
	return len(r[id].GetReaches())+len(r[id].GetUnreachable()) > 0
}
