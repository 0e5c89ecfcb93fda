// Package links keeps the table of which members reach which, how fast, and which are behind. A node fills in its own
// row from its probes. A reply has all the rows that the other node knows, so a row also gets around a broken link.
package links

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

const (
	// BrokenAfter is how long all probes must fail before a link counts as broken. Until then, its state is unknown.
	BrokenAfter = 4 * time.Second
	// LongAfter is the round trip from which a link counts as long. A commit takes about that long on a local network.
	LongAfter = 5 * time.Millisecond
	// rowLifetime is how long a row stays valid. A follower probes every five seconds, so this is enough for a row to
	// arrive through two other nodes.
	rowLifetime = 15 * time.Second
	// A link's round trip is taken from so many probes.
	minRoundTrips, maxRoundTrips = 2, 5
)

// Table is one node's copy of the table. It is safe for concurrent use.
type Table struct {
	ownID, site, url string
	steady           func() time.Time
	receivedBytes    atomic.Int64

	mu sync.Mutex
	// links has an entry for each member that was probed.
	links map[string]link
	rows  map[string]datedRow
	// failedDials and unresolved go into this node's row.
	failedDials map[string]bool
	unresolved  []string
	// comparisons are those since this node last kept up with the leader, oldest first.
	comparisons []comparison
}

// link is what the probes of one member have shown.
type link struct {
	// firstFailure and lastFailure span an unbroken series of failed probes. They are zero after a success.
	firstFailure, lastFailure time.Time
	// connectedAt is the time of the first reply. A probe that was sent earlier has waited for the handshakes.
	connectedAt time.Time
	roundTrips  []time.Duration
	// floor follows a shorter round trip at once, and a longer one so slowly that a busy minute hardly raises it.
	floor  time.Duration
	trials trials
}

func (l link) failingFor() time.Duration { return l.lastFailure.Sub(l.firstFailure) }

// roundTripMs returns the shortest recent round trip, because a lost packet or a busy node only adds time.
func (l link) roundTripMs() int64 {
	if len(l.roundTrips) < minRoundTrips {
		return 0
	}
	return slices.Min(l.roundTrips).Milliseconds() + 1
}

// datedRow is a member's row, with the time at which that member wrote it.
type datedRow struct {
	*clusterpb.LinkRow
	writtenAt time.Time
}

// New returns an empty table for the node with this id, site and API URL. steady reads the monotonic clock.
func New(id, site, url string, steady func() time.Time) *Table {
	return &Table{
		ownID:       id,
		site:        site,
		url:         url,
		steady:      steady,
		links:       map[string]link{},
		rows:        map[string]datedRow{},
		failedDials: map[string]bool{},
	}
}

// Merge copies the rows of a probe reply that are newer than the table's. The replying node's own row is always copied.
//
// A row comes with its age, which Merge counts back from when the probe was sent. That errs on the old side, so passing
// a row back and forth never makes it look newer.
func (t *Table) Merge(reply *clusterpb.ProbeReply, sent time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	// A node whose state has diverged sends no rows, so record at least the replying node's site and address.
	t.rows[reply.Node] = datedRow{&clusterpb.LinkRow{Site: reply.Site, HttpAddress: reply.HttpAddress}, sent}
	for id, row := range reply.Links {
		written := sent.Add(-time.Duration(row.GetAgeMs()) * time.Millisecond)
		if id == reply.Node || written.After(t.rows[id].writtenAt) {
			t.rows[id] = datedRow{row, written}
		}
	}
}

// RecordProbe notes whether a probe that has just ended has reached a member.
func (t *Table) RecordProbe(id string, sent time.Time, reached bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.steady()
	l := t.links[id]
	if reached {
		l.firstFailure, l.lastFailure = time.Time{}, time.Time{}
		l.connectedAt = cmp.Or(l.connectedAt, now)
		took := now.Sub(sent)
		l.floor = min(took, cmp.Or(l.floor, took)+(took-l.floor)/100)
		if !sent.Before(l.connectedAt) {
			l.roundTrips = append(l.roundTrips, took)
			l.roundTrips = l.roundTrips[max(0, len(l.roundTrips)-maxRoundTrips):]
		}
	} else {
		l.firstFailure, l.lastFailure = cmp.Or(l.firstFailure, now), now
	}
	t.links[id] = l
}

// SetUnresolved notes the members whose host names don't resolve.
func (t *Table) SetUnresolved(ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unresolved = ids
}

// KeepOnly forgets all nodes except these.
func (t *Table) KeepOnly(ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.links, func(id string, _ link) bool { return !slices.Contains(ids, id) })
	maps.DeleteFunc(t.failedDials, func(id string, _ bool) bool { return !slices.Contains(ids, id) })
	maps.DeleteFunc(t.rows, func(id string, _ datedRow) bool { return !slices.Contains(ids, id) })
}

// AnyLong reports whether a link is so long that requests should not wait for each other's round trips.
func (t *Table) AnyLong() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.links {
		if l.floor > LongAfter {
			return true
		}
	}
	return false
}

// FailingFor returns for how long all probes of a member have failed.
func (t *Table) FailingFor(id string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.links[id].failingFor()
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
		// A row from after the first failure shows that the member is still running behind a broken link.
		if age < rowLifetime && stored.writtenAt.After(t.links[id].firstFailure) {
			row.Reaches = stored.GetReaches()
			row.Unreachable = stored.GetUnreachable()
			row.Healthy = stored.GetHealthy()
			row.Quick = stored.GetQuick()
			row.RoundTripsMs = stored.GetRoundTripsMs()
			row.Backlog = stored.GetBacklog()
			row.FailedDials = stored.GetFailedDials()
			row.FailedTrials = stored.GetFailedTrials()
			row.Unresolved = stored.GetUnresolved()
		}
		rows[id] = row
	}
	rows[t.ownID] = t.rowFromProbes()
	return rows
}

// rowFromProbes builds this node's own row. The caller holds t.mu.
func (t *Table) rowFromProbes() *clusterpb.LinkRow {
	ownRow := &clusterpb.LinkRow{Site: t.site, HttpAddress: t.url, Backlog: t.backlog()}
	ownRow.FailedDials, ownRow.Unresolved = maps.Clone(t.failedDials), t.unresolved
	ownRow.FailedTrials = t.failedTrials()
	for _, id := range slices.Sorted(maps.Keys(t.links)) {
		switch f := t.links[id]; {
		case f.firstFailure.IsZero(): // the last probe succeeded
			ownRow.Reaches = append(ownRow.Reaches, id)
			ownRow.RoundTripsMs = append(ownRow.RoundTripsMs, f.roundTripMs())
		case f.failingFor() >= BrokenAfter:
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

// CanConnect is like Reaches, but new connections must not be known to fail either. An election needs them.
func (r Rows) CanConnect(from, to string) bool {
	return r.Reaches(from, to) && r[from].GetFailedTrials()[to] == ""
}

// IsBroken reports whether one member is known not to reach another.
func (r Rows) IsBroken(from, to string) bool { return slices.Contains(r[from].GetUnreachable(), to) }

// HasReported says whether a member has recently reported its links, which shows that it is running.
func (r Rows) HasReported(id string) bool {
	return len(r[id].GetReaches())+len(r[id].GetUnreachable()) > 0
}
