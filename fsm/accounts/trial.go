package accounts

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// A customer may buy fewer named users than their trial had. When the trial ends, the newest users beyond the
// purchase are blocked, and wait for a free license. Expire commands block them in batches, and list them in their
// result (done).

// trialIsOver reports whether a contract that has been a trial has ended, or has become a purchase.
func trialIsOver(c *contracts.Contract) bool { return c.Doc.TrialDays == 0 || c.Ended }

// followTrial blocks the users beyond the purchase once c's trial is over (rule I10). It returns the areas that may
// still have users of the trial, and whether an Expire command has more of them to block now.
func (s *State) followTrial(g contracts.Group, c *contracts.Contract, done *fsmpb.Expired) (areas []string, due bool) {
	if !trialIsOver(c) {
		areas = c.UserGrant.TrialAreas
		if c.InForce(s.Now) {
			// An area that a revision of the trial has dropped stays for as long as it has users.
			active := s.countsIn(g).Active
			areas = slices.Collect(lists.Where(slices.Values(areas), active.Has))
			areas = lists.SortedSet(append(areas, areaNames(c.Users)...))
		}
		return areas, false
	}
	renewalDue := func(x *contracts.Contract) bool { return x.Next != nil && x.Next.StartMs() <= s.Now.WallMs }
	for _, area := range c.UserGrant.TrialAreas {
		if !g.Leading(s.Now).InForce(s.Now) || g.AreaHasEnded(area, s.Now) || slices.ContainsFunc(g, renewalDue) {
			// It isn't known yet how many users can stay.
			areas = append(areas, area)
			continue
		}
		finished := s.blockBeyondGrant(g, area, done)
		if !finished {
			areas = append(areas, area)
			due = true
		}
	}
	return areas, due
}

// blockBeyondGrant blocks an area's newest users until the rest fit into what the group of contracts grants, and
// reports whether they fit. It stops when done lists base.ExpireLimit users, and blocks nobody if done is nil. It skips
// instances that keep their own users, because the cluster can't block those.
func (s *State) blockBeyondGrant(g contracts.Group, area string, done *fsmpb.Expired) bool {
	keepsOwnUsers := func(i *Instance) bool { return i.KeepsOwnAccounts }
	instances := slices.DeleteFunc(s.InstancesOf(g, math.MaxInt), keepsOwnUsers)
	granted := g.MaxUsers(area, s.Now)
	if lists.Sum(instances, func(i *Instance) uint64 { return s.activeIn(i, area) }) <= granted {
		return true
	}
	budget := base.ExpireLimit
	for _, listed := range done.GetWaiting() {
		budget -= len(listed.Names)
	}
	if done == nil || budget == 0 {
		return false
	}
	// Among the excess users, block the oldest first, so that they are the first to get a license again (rule A11).
	excess := s.activeByAge(instances, area)[granted:]
	batch := excess[:min(len(excess), budget)]
	for _, i := range instances {
		listed := &fsmpb.DormantAccounts{Serial: i.Serial}
		for _, a := range batch {
			if a.Serial == i.Serial {
				blocked := s.changeAccount(i, a, area, BlockedByLimit)
				next := store.Edit(blocked)
				next.afterTrial = true
				s.SetAccount(next)
				listed.Names = append(listed.Names, a.Name)
			}
		}
		if len(listed.Names) > 0 {
			done.Waiting = append(done.Waiting, listed)
			notice := s.AreaNotice(notices.AreaLimit, i, area)
			notice.Size = uint64(len(listed.Names))
			s.openEpisode(notice)
		}
	}
	return len(batch) == len(excess)
}

// activeByAge returns the active accounts of an area in the order in which they got their licenses. It reads the
// instances in full, because an index would cost memory for every user, and few trials exceed one batch.
func (t *Tables) activeByAge(instances []*Instance, area string) (list []*Account) {
	active := func(a *Account) bool { return a.Active() && a.Area == area }
	for _, i := range instances {
		list = slices.AppendSeq(list, lists.Where(t.InstanceAccounts(i.Serial), active))
	}
	slices.SortStableFunc(list, func(a, b *Account) int {
		return cmp.Compare(max(a.CreatedMs, a.ActivatedMs), max(b.CreatedMs, b.ActivatedMs))
	})
	return list
}

// withoutTrialUsers leaves out of a group's active users those who are about to be blocked, so that a usage report
// doesn't show them as an overdraft of the purchase.
func withoutTrialUsers(g contracts.Group, active base.Quantities) base.Quantities {
	for _, c := range g {
		running := !trialIsOver(c) && len(c.UserGrant.GetOwn()) > 0
		if running || len(c.UserGrant.GetTrialAreas()) == 0 {
			continue
		}
		for _, excess := range active.Above(appliedTotal(c)) {
			if slices.Contains(c.UserGrant.TrialAreas, excess.Name) {
				active = active.Minus(base.Quantities{excess})
			}
		}
	}
	return active
}
