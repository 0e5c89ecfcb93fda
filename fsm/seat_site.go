package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// overdueMs is how long after a lease's end its anchor has surely confirmed it, unless it is cut
// off.
const overdueMs = 2000

// RidingSite counts the seats that are kept for a site that is cut off (rule S2).
type RidingSite struct {
	Site string
	// Revoked counts the leases that were withdrawn.
	Seats, Leases, Revoked uint64
	// UntilMs is the wall time at which the last of them ends if the site stays cut off.
	UntilMs int64
}

// Riding returns the sites that are cut off at a time on the lease clock, sorted by name. cut says
// whether an anchor is; overdue tells it that the anchor has failed to confirm an end. Only the
// leases of those anchors are read.
func (v *View) Riding(leaseMs int64, cut func(node string, overdue bool) bool) (list []RidingSite) {
	seen := seatCounter{}
	for first := range v.firstOfAnchors {
		if !cut(first.node, v.overdue(first.node, leaseMs)) {
			continue
		}
		site, _, _ := SplitAnchor(first.node)
		if len(list) == 0 || list[len(list)-1].Site != site {
			list = append(list, RidingSite{Site: site})
		}
		x := &list[len(list)-1]
		for _, l := range v.anchoredAt(first.node) {
			// The holder may have moved on to another node.
			if l.anchorage.Anchors[0].Node != first.node || l.boundMs() <= leaseMs {
				continue
			}
			x.Leases++
			x.Seats += seen.add(&v.tables, l).number()
			x.UntilMs = max(x.UntilMs, v.anchorStatus(v.poolNumbered(l.pool), l).UntilMs)
			if l.withdrawn() {
				x.Revoked++
			}
		}
	}
	return slices.DeleteFunc(list, func(x RidingSite) bool { return x.Leases == 0 })
}

// FirstLossMs returns the wall time at which the first program that renews at an anchor loses its seat if the
// anchor stays isolated, or 0 if there is no such program.
func (v *View) FirstLossMs(node string, leaseMs int64) (first int64) {
	for _, l := range v.anchoredAt(node) {
		if l.anchorage.Anchors[0].Node != node || l.boundMs() <= leaseMs || l.withdrawn() {
			continue
		}
		until := v.anchorStatus(v.poolNumbered(l.pool), l).UntilMs
		if first == 0 || until < first {
			first = until
		}
	}
	return first
}

func (t *tables) overdue(node string, leaseMs int64) bool {
	return t.endsBetween(node, 0, leaseMs-overdueMs)
}

func (t *tables) anchoredAt(node string) []*Lease {
	return slices.Collect(rowsBy(t.leases, t.anchored, anchorKey{node: node}, func(k anchorKey) (uint64, bool) { return k.id, k.node == node }))
}

// seatCounter counts the sessions of each holding, so that those which share seats count once.
type seatCounter map[string]uint32

// add returns the seats that a lease adds to those of the leases before it.
func (c seatCounter) add(t *tables, l *Lease) seats {
	if key := l.holdingKey(); key != "" {
		n := c[key]
		c[key]++
		if n > 0 && (l.session == nil || l.session.sessions == 0 || n%l.session.sessions != 0) {
			return seats{}
		}
	}
	return t.occupantOf(l).held
}

// declareDark takes the anchors of a site off their leases, as if they had confirmed (rule S5).
func (s *State) declareDark(cmd *fsmpb.DeclareDark) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("site", cmd.Site); err != nil {
		return nil, invalid(err)
	}
	nodes := s.DarkAnchors(cmd.Site)
	if len(nodes) == 0 {
		return nil, refuse(NothingAnchored, "site", cmd.Site)
	}
	done, seen := &fsmpb.DarkSite{Site: cmd.Site}, seatCounter{}
	var due []uint64
	for _, node := range nodes {
		for _, l := range s.anchoredAt(node) {
			if l = s.dropAnchors(l, func(a *fsmpb.Anchor) bool { return a.Node == node }); len(l.anchorage.GetAnchors()) > 0 {
				continue
			}
			held := seen.add(&s.tables, l)
			done.Leases, done.Seats = done.Leases+1, done.Seats+held.number()
			if held.count > 0 && !IsOwn(s.poolNumbered(l.pool).Contract) {
				s.meterSeats(l, held, func(row *Meter, n uint64) { row.FreedDark += n })
			}
			if l.keptMs() <= s.clock.LeaseMs() && len(due) < expireLimit {
				due = append(due, l.ID)
			}
		}
	}
	// Expire ends the others.
	for _, id := range due {
		if l, ok := s.leases.get(id); ok && !s.story.long() {
			s.endLeased(l.deadline(), new(fsmpb.Expired))
		}
	}
	return &fsmpb.Outcome_Dark{Dark: done}, nil
}

// DarkAnchors returns the anchors of a site or node. If seats wait for only some of them, the
// others are alive: a second node of the site, or one that has replaced the lost one.
func (t *tables) DarkAnchors(name string) []string {
	var all, awaited []string
	for k := range t.firstOfAnchors {
		if site, node, _ := SplitAnchor(k.node); site != name && node != name {
			continue
		}
		if all = append(all, k.node); !k.running || t.overdue(k.node, t.clock.LeaseMs()) {
			awaited = append(awaited, k.node)
		}
	}
	if len(awaited) > 0 {
		return awaited
	}
	return all
}
