package accounts

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An instance is one installation of an application with named users (accounts). Suppose that all its 10 licenses are
// taken, and Ann waits for one. The command that deletes Bob doesn't activate Ann, because its work must stay bounded.
// It only schedules a review of the instance (ScheduleReviews). A later Expire command carries the review out
// (ReviewInstances), and gives Ann the license (rule A11).
//
// A review also drops outdated user counts. Several copies of an application (senders) can report counts for one
// instance. If one reports 8 users and another 9, the count of a sender that doesn't report again expires (rule I13).
//
// Two indexes save a scan of all instances:
//
//	reviewCandidates  by contract: the instances whose review a command may have to schedule, move or cancel
//	reviewsDue        by time: the instances whose review is scheduled
//
// A group is a list of contracts whose named-user licenses add up (rule I8). Its leading contract is the current one
// that ends last.

func (i *Instance) reviewDeadline() base.Deadline {
	return base.Deadline{Ms: i.nextReviewMs, ID: i.Serial}
}

// indexReview updates the indexes for an instance's next review. nextReviewMs is its time, or 0 if none is scheduled.
func (t *Tables) indexReview(i *Instance) {
	store.UpdateIndex(&t.reviewsDue, store.AddIf(i.nextReviewMs != 0), i.reviewDeadline())
	t.indexReviewCandidate(i)
}

// indexReviewCandidate updates the index of the instances that may need a review: those with a scheduled review, with
// senders that disagree, or with waiting users.
func (t *Tables) indexReviewCandidate(i *Instance) {
	counts, _ := t.AccountCounts.Get(i.Serial)
	pending := i.nextReviewMs != 0 || i.sendersDiffer()
	if !pending && len(counts.Blocked) > 0 { // waiting users are blocked, so there are none otherwise
		pending = t.hasUsersAwaitingLicense(i)
	}
	store.UpdateIndex(&t.reviewCandidates, store.AddIf(pending), store.OwnedID{Owner: i.Contract, ID: i.Serial})
}

// hasUsersAwaitingLicense reports whether an instance has users like Ann. The search term QueuedIn finds the waiting
// users who get a free license automatically, and not only at the next directory sync.
func (t *Tables) hasUsersAwaitingLicense(i *Instance) bool {
	return t.hasAccountsWith(i.Serial, QueuedIn)
}

// instancesInIndex returns all instances that an index lists for some contracts.
func (t *Tables) instancesInIndex(index store.Index[store.OwnedID], contracts ...string) []*Instance {
	const fromStart, noLimit = 0, math.MaxInt
	return store.RowsOwned(t.InstanceTable, index, contracts, fromStart, noLimit)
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
		// Before a command changes a group, it saves the counts of each of the group's contracts in
		// AccountCountsBefore, for the usage statistics. That list therefore doubles as the list of changed contracts.
		s.rememberActiveAccounts(contract)
	}
}

// ScheduleReviews runs at the end of a command. It reschedules the reviews in the groups whose users, limits or
// contracts the command has changed, which AccountCountsBefore lists.
func (s *State) ScheduleReviews() {
	// Reviews came with the rules change ProvidersAssignAreas. It applies today, but not when old log entries are
	// replayed.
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
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	s.reviewsDue.Keys.Delete(i.reviewDeadline())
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
	if !t.hasUsersAwaitingLicense(i) {
		return times
	}
	group := t.GroupOf(i.Contract)
	// Waiting users can get licenses when the contract starts, or now if some are free.
	startMs := group.Leading(t.Now).StartMs()
	if startMs > t.Now.WallMs {
		times = append(times, startMs)
	} else if canActivateUser := len(t.activatableAccounts(i, 1)) > 0; canActivateUser {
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
	ceilings := t.ceilings(i) // how many active users each area (class of users) may have
	for _, area := range ceilings {
		free := int(t.freeBelowCeiling(ceilings, i, area.Name))   //nolint:gosec // G115: at most MaxQuantity
		queue := t.FindAccounts(i.Serial, QueuedIn, area.Name, 0) // 0 skips none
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
		i, _ := s.InstanceTable.Get(due.ID)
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
