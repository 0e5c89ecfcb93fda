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
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Suppose that all licenses of an instance are taken, and Ann waits for one. The command that deletes Bob doesn't
// activate Ann, because its work must stay bounded. It only schedules a review of the instance (ScheduleReviews). A
// later Expire command carries the review out (ReviewInstances), and gives Ann the license (rule A11).
//
// A review also drops the reports of senders that were contradicted, and haven't reported again (rule I13).
//
// Two indexes save a scan of all instances:
//
//	reviewCandidates  by contract: the instances whose review a command may have to schedule, move or cancel
//	reviewsDue        by time: the instances whose review is scheduled

func (i *Instance) reviewDeadline() base.Deadline {
	return base.Deadline{Ms: i.nextReviewMs, ID: i.Serial}
}

// indexReview updates the indexes for an instance's next review.
func (s *State) indexReview(i *Instance) {
	s.UpdateIndex(&s.reviewsDue, store.AddIf(i.nextReviewMs != 0), i.reviewDeadline())
	s.indexReviewCandidate(i)
}

// indexReviewCandidate updates the index of the instances that may need a review: those with a scheduled review, with
// senders that disagree, or with waiting users.
func (s *State) indexReviewCandidate(i *Instance) {
	pending := i.nextReviewMs != 0 || i.sendersDiffer() ||
		len(s.instanceCounts(i).Blocked) > 0 && s.hasAccountsWith(i.Serial, QueuedIn) // the counts save a search
	s.UpdateIndex(&s.reviewCandidates, store.AddIf(pending), i.ownedID())
}

// instancesInIndex returns all instances that an index lists for some contracts.
func (t *Tables) instancesInIndex(index store.Index[store.OwnedID], contracts ...string) []*Instance {
	return store.RowsOwned(t.InstanceTable, index, contracts, 0, math.MaxInt)
}

// NextReviewMs returns the wall time at which ReviewInstances next has work to do, or false if it has none.
func (t *Tables) NextReviewMs() (ms int64, ok bool) {
	due, ok := t.reviewsDue.Keys.Min()
	return due.Ms, ok
}

// MarkGroupForReview makes ScheduleReviews consider a contract's group. Call it if the group's limits may change
// although its users and contracts don't.
func (s *State) MarkGroupForReview(contract string) {
	if s.reviewCandidates.Keys.Len() > 0 {
		// AccountCountsBefore doubles as the list of changed contracts.
		s.rememberActiveAccounts(contract)
	}
}

// ScheduleReviews runs at the end of a command. It reschedules the reviews in the groups whose users, limits or
// contracts the command has changed, which AccountCountsBefore lists.
func (s *State) ScheduleReviews() {
	if s.reviewCandidates.Keys.Len() == 0 || !s.HasRule(rules.ProvidersAssignAreas) {
		return
	}
	for _, changed := range s.AccountCountsBefore {
		for _, i := range s.instancesInIndex(s.reviewCandidates, changed.Contract) {
			s.scheduleReview(i)
		}
	}
}

// scheduleReview sets an instance's next review to the earliest of its reviewTimes, or cancels it if there are none.
func (s *State) scheduleReview(i *Instance) {
	var ms int64
	if times := s.reviewTimes(i); len(times) > 0 {
		ms = slices.Min(times)
	}
	if ms == i.nextReviewMs {
		return
	}
	next := store.Edit(i)
	next.nextReviewMs = ms
	s.setInstance(next)
	s.RemoveKey(&s.reviewsDue, i.reviewDeadline())
	s.indexReview(next)
}

// reviewTimes returns the wall times at which a review may have work to do, even if no other command comes first.
func (t *Tables) reviewTimes(i *Instance) (times []int64) {
	for _, report := range i.Senders {
		if report.ExpiresMs != 0 {
			// ExpiresMs is on the lease clock, which stops while there is no leader, and so is PauseMs behind.
			times = append(times, report.ExpiresMs+t.Now.PauseMs)
		}
	}
	if !t.hasAccountsWith(i.Serial, QueuedIn) {
		return times
	}
	group := t.GroupOf(i.Contract)
	// Waiting users can get licenses when the contract starts, or now if some are free.
	startMs := group.Leading(t.Now).StartMs()
	if startMs > t.Now.WallMs {
		times = append(times, startMs)
	} else if len(t.activatableAccounts(i, 1)) > 0 {
		times = append(times, t.Now.WallMs)
	}
	// An instance that got permission to add a user was promised a license. If it doesn't add the user, that license
	// becomes free after promiseLifetimeMs.
	for _, other := range t.instancesInIndex(t.withPromises, group.Keys()...) {
		if len(t.unexpiredPromises(other)) > 0 {
			times = append(times, other.PromisedMs+promiseLifetimeMs)
		}
	}
	return times
}

// activatableAccounts returns up to limit waiting accounts for which licenses are free, the longest-waiting of each
// area first.
func (t *Tables) activatableAccounts(i *Instance, limit int) (list []*Account) {
	if !t.GroupOf(i.Contract).Leading(t.Now).InForce(t.Now) {
		return nil
	}
	ceilings := t.ceilings(i)
	for _, area := range ceilings {
		free := int(t.freeBelowCeiling(ceilings, i, area.Name)) //nolint:gosec // G115: at most MaxQuantity
		queue := t.FindAccounts(i.Serial, QueuedIn, area.Name, 0)
		list = append(list, lists.UpTo(min(free, limit-len(list)), queue)...)
	}
	return list
}

// ReviewInstances carries out the reviews that are due. It activates up to base.ExpireLimit accounts, and lists them.
func (s *State) ReviewInstances(done *fsmpb.Expired) {
	for budget := base.ExpireLimit; budget > 0; {
		due, ok := s.reviewsDue.Keys.Min()
		if !ok || due.Ms > s.Now.WallMs {
			return
		}
		i := s.InstanceTable.Row(due.ID)
		i = s.dropSilentSenders(i)
		activated := &fsmpb.DormantAccounts{Serial: i.Serial} // this type serves here as a plain list of names
		for _, a := range s.activatableAccounts(i, budget) {
			s.changeAccount(i, a, a.Area, NotBlocked)
			activated.Names = append(activated.Names, a.Name)
		}
		if len(activated.Names) > 0 {
			done.Activated = append(done.Activated, activated)
		}
		s.scheduleReview(i)
		budget -= max(len(activated.Names), 1) // a review that activates nobody is work too
	}
}

// sweepLimit is the maximum number of orphaned accounts that one command deletes.
const sweepLimit = 1000

// orphanAccounts marks the accounts of a removed instance for later deletion. They immediately stop counting
// and become unreachable (rule I3). There can be a million rows, so the leader's next Expire commands delete
// them in batches, and other writes don't have to wait.
func (s *State) orphanAccounts(i *Instance) {
	counts := s.instanceCounts(i)
	if !i.KeepsOwnAccounts && !counts.empty() {
		s.SetEntry(&s.Orphans, i.Serial, true)
	}
	s.SubtractAccountCounts(i, counts)
}

// DeleteOrphanedAccounts deletes up to sweepLimit accounts of removed instances.
func (s *State) DeleteOrphanedAccounts() {
	for range sweepLimit {
		serial, _, ok := s.Orphans.Min()
		if !ok {
			return
		}
		if a := lists.First(s.InstanceAccounts(serial)); a != nil {
			s.DropAccount(a)
		}
		if lists.First(s.InstanceAccounts(serial)) == nil {
			s.DeleteEntry(&s.Orphans, serial)
		}
	}
}

// A customer may buy fewer named users than their trial had. For example, 25 users are active in an area during the
// trial, and the customer buys 10. When the trial ends, the 10 who got their licenses first keep them. Users 11 to 25
// are blocked, and wait for a free license. A contract's UserGrant.TrialAreas lists the areas that may still have users
// from its trial.
//
// Only an Expire command blocks users, one batch at a time, and lists them in its result, expired. Other commands pass
// nil, and only find out whether anybody has to be blocked.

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
		} else if finished := s.blockBeyondGrant(g, area, expired); !finished {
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
		trialIsRunning := !trialIsOver(c) && len(c.UserGrant.GetOwn()) > 0
		if trialIsRunning || len(c.UserGrant.GetTrialAreas()) == 0 {
			continue
		}
		for _, excess := range active.ExcessOver(appliedTotal(c)) {
			if slices.Contains(c.UserGrant.TrialAreas, excess.Name) {
				active = active.Minus(base.Quantities{excess})
			}
		}
	}
	return active
}
