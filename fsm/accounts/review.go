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

// A review is deferred work on an instance, which an Expire command carries out. It gives free licenses to waiting
// users (rule A11). It also drops the outdated user counts of senders, which are copies of the application, if they
// have stopped reporting (rule I13). Other commands only schedule a review, so that their own work stays bounded.
//
// A group is a list of contracts whose named-user licenses add up (rule I8).

func (i *Instance) reviewDeadline() base.Deadline { return base.Deadline{Ms: i.reviewMs, ID: i.Serial} }

func (t *Tables) indexReview(i *Instance) {
	store.UpdateIndex(&t.reviewsDue, store.AddIf(i.reviewMs != 0), i.reviewDeadline())
	t.indexReviewCandidate(i)
}

// indexReviewCandidate updates the index of the instances that may need a review: those with a scheduled review, with
// senders that disagree, or with waiting users.
func (t *Tables) indexReviewCandidate(i *Instance) {
	counts, _ := t.AccountCounts.Get(i.Serial)
	pending := i.reviewMs != 0 || i.sendersDiffer()
	if !pending && len(counts.Blocked) > 0 { // waiting users count as blocked
		pending = t.hasAccountsWith(i.Serial, QueuedIn)
	}
	store.UpdateIndex(&t.reviewCandidates, store.AddIf(pending), store.OwnedID{Owner: i.Contract, ID: i.Serial})
}

// NextReview returns the wall time at which ReviewInstances next has work to do, or false if it has none.
func (t *Tables) NextReview() (ms int64, ok bool) {
	due, ok := t.reviewsDue.Keys.Min()
	return due.Ms, ok
}

// ReviewGroup makes ScheduleReviews consider a contract's group. Call it if the group's limits may change although
// its users and contracts don't.
func (s *State) ReviewGroup(contract string) {
	if s.reviewCandidates.Keys.Len() > 0 {
		s.rememberActiveAccounts(contract) // adds the group to RecountedContracts
	}
}

// ScheduleReviews runs at the end of a command, for the groups whose users, limits or contracts it has changed.
func (s *State) ScheduleReviews() {
	if s.reviewCandidates.Keys.Len() == 0 || !s.Follows(rules.ProvidersAssignAreas) {
		return
	}
	for _, changed := range s.RecountedContracts {
		instances := store.RowsOwned(s.InstanceTable, s.reviewCandidates, []string{changed.Contract}, 0, math.MaxInt)
		for _, i := range instances {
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
	if ms == i.reviewMs {
		return
	}
	next := store.Edit(i)
	next.reviewMs = ms
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	s.reviewsDue.Keys.Delete(i.reviewDeadline())
	s.indexReview(next)
}

// reviewTimes returns the wall times at which a review may have work to do, even if no other command comes first.
func (t *Tables) reviewTimes(i *Instance) (times []int64) {
	for _, report := range i.Senders {
		if report.ExpiresMs != 0 {
			times = append(times, report.ExpiresMs+t.Now.PauseMs) // converts the lease clock to wall time
		}
	}
	if !t.hasAccountsWith(i.Serial, QueuedIn) {
		return times
	}
	group := t.GroupOf(i.Contract)
	// Waiting users can get licenses when the contract starts, or now if some are free.
	startMs := group.Leading(t.Now).StartMs()
	startsLater := startMs > t.Now.WallMs
	if startsLater || len(t.nextInQueue(i, 1)) > 0 {
		times = append(times, max(startMs, t.Now.WallMs))
	}
	// An instance that got permission to add a user was promised a license. If it doesn't add the user, that license
	// becomes free after promiseMs.
	for _, other := range store.RowsOwned(t.InstanceTable, t.withPromises, group.Keys(), 0, math.MaxInt) {
		if len(t.promisedCounts(other)) > 0 {
			times = append(times, other.PromisedMs+promiseMs)
		}
	}
	return times
}

// nextInQueue returns up to limit waiting accounts for which licenses are free, the longest-waiting of each area first.
func (t *Tables) nextInQueue(i *Instance, limit int) (list []*Account) {
	if !t.GroupOf(i.Contract).Leading(t.Now).InForce(t.Now) {
		return nil
	}
	ceilings := t.ceilings(i)
	for _, area := range ceilings {
		free := int(t.freeWithin(ceilings, i, area.Name)) //nolint:gosec // G115: at most MaxQuantity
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
		i, _ := s.InstanceTable.Get(due.ID)
		i = s.dropSilentSenders(i)
		activated := &fsmpb.DormantAccounts{Serial: i.Serial}
		for _, a := range s.nextInQueue(i, budget) {
			s.changeAccount(i, a, a.Area, NotBlocked)
			activated.Names = append(activated.Names, a.Name)
		}
		if len(activated.Names) > 0 {
			done.Activated = append(done.Activated, activated)
		}
		s.scheduleReview(i)
		budget -= max(len(activated.Names), 1)
	}
}
