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

// A customer may buy fewer named users than their trial had. For example, 25 users are active in an area (a category of
// named users) during the trial, and the customer buys 10. When the trial ends, the 10 who got their licenses first
// keep them. Users 11 to 25 are blocked, and wait for a free license.
//
// A contracts.Group is a list of contracts whose named users add up, and their sum is the grant. A contract's
// UserGrant.TrialAreas lists the areas that may still have users from its trial.
//
// Only the Expire command, which applies deadlines, blocks users. So the parameter expired is one of:
//
//	the result of an Expire command  block one batch of users, and list them in that result
//	nil, for any other command       only find out whether anybody has to be blocked

// trialIsOver reports whether a contract that has been a trial has ended, or has become a purchase.
func trialIsOver(c *contracts.Contract) bool { return c.Doc.TrialDays == 0 || c.Ended }

// blockExcessTrialUsers blocks the users beyond the purchase once c's trial is over (rule I10). It returns the areas
// that may still have users of the trial, and whether an Expire command has more of them to block now.
func (s *State) blockExcessTrialUsers(
	g contracts.Group, c *contracts.Contract, expired *fsmpb.Expired,
) (areas []string, moreToBlock bool) {
	if !trialIsOver(c) {
		return s.areasDuringTrial(g, c), false
	}
	for _, area := range c.UserGrant.TrialAreas {
		if !s.isGrantKnown(g, area) {
			areas = append(areas, area) // decide later
			continue
		}
		finished := s.blockBeyondGrant(g, area, expired)
		if !finished {
			areas = append(areas, area)
			moreToBlock = true
		}
	}
	return areas, moreToBlock
}

// areasDuringTrial returns the areas that may have users of a trial that is not over.
func (s *State) areasDuringTrial(g contracts.Group, trial *contracts.Contract) []string {
	recorded := trial.UserGrant.TrialAreas
	if !trial.InForce(s.Now) {
		return recorded
	}
	// An area that a revision of the trial has dropped stays for as long as it has users.
	active := s.groupCounts(g).Active
	stillUsed := slices.Collect(lists.Where(slices.Values(recorded), active.Has))
	return lists.SortedSet(append(stillUsed, areaNames(trial.Users)...))
}

// isGrantKnown reports whether it is known how many users can stay in an area. That needs a contract in force for the
// area, and no renewal that is about to be applied.
func (s *State) isGrantKnown(g contracts.Group, area string) bool {
	renewalDue := func(c *contracts.Contract) bool { return c.Next != nil && c.Next.StartMs() <= s.Now.WallMs }
	// Leading is the current contract that ends last.
	return g.Leading(s.Now).InForce(s.Now) && !g.AreaHasEnded(area, s.Now) && !slices.ContainsFunc(g, renewalDue)
}

// blockBeyondGrant blocks an area's newest users until the rest fit into what the group of contracts grants, and
// reports whether they fit. Only an Expire command blocks users, and at most base.ExpireLimit of them. Instances that
// keep their own users are skipped, because the cluster can't block those.
func (s *State) blockBeyondGrant(g contracts.Group, area string, expired *fsmpb.Expired) (finished bool) {
	keepsOwnUsers := func(i *Instance) bool { return i.KeepsOwnAccounts }
	instances := slices.DeleteFunc(s.InstancesOf(g, math.MaxInt), keepsOwnUsers)
	granted := g.MaxUsers(area, s.Now)
	if lists.Sum(instances, func(i *Instance) uint64 { return s.activeCount(i, area) }) <= granted {
		return true
	}
	if expired == nil {
		return false // leave the blocking to an Expire command
	}
	budget := base.ExpireLimit
	for _, alreadyBlocked := range expired.Waiting {
		budget -= len(alreadyBlocked.Names)
	}
	if budget == 0 {
		return false
	}
	// Users get a license again in the order in which they were blocked (rule A11), so start with user 11, not 25.
	excess := s.activeByAge(instances, area)[granted:]
	batch := excess[:min(len(excess), budget)]
	for _, i := range instances {
		s.blockTrialUsers(i, area, batch, expired)
	}
	return len(batch) == len(excess)
}

// blockTrialUsers blocks those users of a batch who belong to one instance, lists them in expired, and sends a
// notification.
func (s *State) blockTrialUsers(instance *Instance, area string, batch []*Account, expired *fsmpb.Expired) {
	listed := &fsmpb.DormantAccounts{Serial: instance.Serial} // despite its name, the type lists any users
	for _, account := range batch {
		if account.Serial != instance.Serial {
			continue
		}
		blocked := store.Edit(s.changeAccount(instance, account, area, BlockedByLimit))
		blocked.waitsAfterTrial = true // puts the user in line for a free license
		s.SetAccount(blocked)
		listed.Names = append(listed.Names, account.Name)
	}
	if len(listed.Names) == 0 {
		return
	}
	expired.Waiting = append(expired.Waiting, listed)
	notice := s.AreaNotice(notices.AreaLimit, instance, area)
	notice.Size = uint64(len(listed.Names))
	s.notifyAndStoreEpisode(notice)
}

// activeByAge returns the active accounts of an area in the order in which they got their licenses. It reads the
// instances in full, because an index would cost memory for every user, and few trials exceed one batch.
func (t *Tables) activeByAge(instances []*Instance, area string) (list []*Account) {
	active := func(a *Account) bool { return a.Active() && a.Area == area }
	for _, i := range instances {
		list = slices.AppendSeq(list, lists.Where(t.InstanceAccounts(i.Serial), active))
	}
	licensedMs := func(a *Account) int64 { return max(a.CreatedMs, a.ActivatedMs) }
	slices.SortStableFunc(list, func(a, b *Account) int { return cmp.Compare(licensedMs(a), licensedMs(b)) })
	return list
}

// withoutTrialUsers takes a group's active users by area, and subtracts the trial users who are about to be blocked. In
// the example it returns 10, even while all 25 are active. A usage report would otherwise show 15 users as an overdraft
// of the purchase.
func withoutTrialUsers(g contracts.Group, active base.Quantities) base.Quantities {
	for _, c := range g {
		// Own is the contract's part of the grant. It is empty if the contract was not among the group's current ones
		// at the last update. Such a trial covers no users, even if it is not marked as ended.
		contributesUsers := len(c.UserGrant.GetOwn()) > 0
		trialIsRunning := !trialIsOver(c) && contributesUsers
		if trialIsRunning || len(c.UserGrant.GetTrialAreas()) == 0 {
			continue
		}
		grantedByGroup := appliedTotal(c) // the grant as of the last update
		for _, excess := range active.ExcessOver(grantedByGroup) {
			if slices.Contains(c.UserGrant.TrialAreas, excess.Name) {
				active = active.Minus(base.Quantities{excess})
			}
		}
	}
	return active
}
