package accounts

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Some instances (installations of an application) keep their own accounts, and only report how many are active (rule
// I5). Such an instance asks for permission before it adds a user. licet counts the user at once, and also remembers
// the new total as a promise, so that an outdated report can't free the license:
//
//	event                          Active  promisedTotals  licenses taken
//	the instance reports 7         7       none            7
//	it may add a user              8       8               8
//	an outdated report says 7      7       8               8, or 7 once the promise has expired
//	a report confirms 8            8       none            8
//
// An expiring promise never lowers Active. If no report follows the permission, Active stays at 8.
//
// Counts are base.Quantities, with a number for each area of the application. a.With(b) overwrites a's numbers with
// those in b, and a.ExcessOver(b) has the areas in which a is greater.

// promiseLifetimeMs is how long an application has to create an account after it got permission. During this time the
// license stays taken, even if another copy of the application reports an older count (rule I6).
const promiseLifetimeMs = 60_000

// applyReport applies a report to next, a copy of an instance that the caller then stores (rule I5). sender identifies
// the reporting copy of the application, and may be empty.
func (s *State) applyReport(next *Instance, sender string, reported base.Quantities) *fsmpb.Refusal {
	before := next.Active
	if sender != "" || len(next.Senders) > 0 {
		s.recordSender(next, sender, reported)
	}
	next.KeepsOwnAccounts = true
	// An area that the report omits keeps its count. If several senders report an area, the highest count applies.
	next.Active = before.With(reported).With(highestCounts(next.Senders))
	if s.Meta.Rules >= rules.Revision2 {
		// Drop empty areas without an allocation: callers could invent any number of them.
		unused := func(x base.Quantity) bool { return x.N == 0 && !next.Allocation.Has(x.Name) }
		next.Active = slices.DeleteFunc(next.Active, unused)
		if n := len(next.Active); n > signed.MaxAreas {
			return refusals.BadInput(fmt.Errorf("active: including earlier reports, %d areas exceed the limit of %d; "+
				"report 0 for areas that no longer exist", n, signed.MaxAreas))
		}
	}
	// Keep only the promises that have neither expired nor been confirmed by this report.
	confirmed := func(x base.Quantity) bool { return reported.Get(x.Name) >= x.N }
	promised := slices.Clone(s.unexpiredPromises(next))
	next.promisedTotals = slices.DeleteFunc(promised, confirmed)
	s.updateReportedCounts(next, before)
	return nil
}

// updateReportedCounts updates the totals after an instance has reported new counts (rule A5). Where a license has
// become free, it ends the area's period of denials (see Episode). The caller then stores i.
func (s *State) updateReportedCounts(i *Instance, before base.Quantities) {
	s.SubtractAccountCounts(i, Counts{Active: before})
	s.addAccountCounts(i, Counts{Active: i.Active})
	s.indexPromises(i)
	s.indexReviewCandidate(i)
	s.trackDispute(i) // notifies the contact address if the senders keep disagreeing
	for _, shrunkArea := range before.ExcessOver(i.Active) {
		s.EndEpisodeIfLicenseFree(i, shrunkArea.Name)
	}
}

// indexPromises updates the index of the instances whose promises take licenses beyond Active, as after the outdated
// report in the example. A promise that Active includes is counted already.
func (t *Tables) indexPromises(i *Instance) {
	unconfirmed := len(i.promisedTotals.ExcessOver(i.Active)) > 0
	store.UpdateIndex(&t.withPromises, store.AddIf(unconfirmed), store.OwnedID{Owner: i.Contract, ID: i.Serial})
}

// checkNoManagedAccounts refuses a report if the cluster already manages accounts of the instance (rule A1).
func (s *State) checkNoManagedAccounts(i *Instance) *fsmpb.Refusal {
	counts, _ := s.AccountCounts.Get(i.Serial)
	if i.KeepsOwnAccounts || counts.empty() {
		return nil
	}
	total := counts.Active.Sum() + counts.Blocked.Sum()
	return refusals.New(refusals.InstanceKeepsAccounts, "serial", i.Serial, "accounts", total)
}

// unexpiredPromises returns the totals that were promised to an instance, or nil if the promises have expired.
func (t *Tables) unexpiredPromises(i *Instance) base.Quantities {
	if t.Now.WallMs-i.PromisedMs >= promiseLifetimeMs {
		return nil
	}
	return i.promisedTotals
}

// reportingInstance finds an instance that keeps its own accounts.
func (t *Tables) reportingInstance(serial uint64) (*Instance, *fsmpb.Refusal) {
	i, refusal := t.FindInstance(serial)
	if refusal == nil && !i.KeepsOwnAccounts {
		return nil, refusals.New(refusals.ReportMissing, "serial", serial)
	}
	return i, refusal
}

// AddReportedUser lets a reporting instance add one account. It counts the account at once, so that two callers
// can't both get the last license (rule I6).
func (s *State) AddReportedUser(cmd *fsmpb.AddReported) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("area", cmd.Area); err != nil {
		return nil, refusals.BadInput(err)
	}
	i, refusal := s.reportingInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	if _, refusal = s.contracts().StartedContract(s.leadingContractKey(i.Contract)); refusal != nil {
		return nil, refusal
	}
	if refusal := checkArea(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	promised := s.unexpiredPromises(i)
	taken := max(i.Active.Get(cmd.Area), promised.Get(cmd.Area))
	if taken >= s.ceilings(i).Get(cmd.Area) { // the area is full, including any overdraft
		return nil, s.denyAddition(i, cmd.Area, taken)
	}
	raised := base.Quantities{{Name: cmd.Area, N: taken + 1}}
	next := store.Edit(i)
	next.Active = i.Active.With(raised)
	next.promisedTotals = promised.With(raised)
	next.PromisedMs = s.Now.WallMs
	s.updateReportedCounts(next, i.Active)
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return s.instanceResult(next), nil
}

// ForgetReport undoes all reports of an instance, so that the cluster can manage its accounts (rule I5).
func (s *State) ForgetReport(cmd *fsmpb.ForgetReport) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.reportingInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	next.KeepsOwnAccounts = false
	next.Active = nil
	next.Senders = nil
	next.promisedTotals = nil
	next.PromisedMs = 0
	s.updateReportedCounts(next, i.Active)
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return s.instanceResult(next), nil
}
