package accounts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Some instances keep their own accounts, and only report how many are active (rule I5). Such an instance asks for
// permission before it adds a user. licet counts the user at once, and also remembers the new total as a promise, so
// that an outdated report can't free the license:
//
//	event                          Active  promisedTotals  licenses taken
//	the instance reports 7         7       none            7
//	it may add a user              8       8               8
//	an outdated report says 7      7       8               8, or 7 once the promise has expired
//	a report confirms 8            8       none            8
//
// An expiring promise never lowers Active. If no report follows the permission, Active stays at 8.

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
	next.promisedTotals = slices.DeleteFunc(slices.Clone(s.unexpiredPromises(next)), confirmed)
	s.updateReportedCounts(next, before)
	return nil
}

// updateReportedCounts updates the totals after an instance has reported new counts (rule A5). The caller stores i.
func (s *State) updateReportedCounts(i *Instance, before base.Quantities) {
	s.SubtractAccountCounts(i, Counts{Active: before})
	s.addAccountCounts(i, Counts{Active: i.Active})
	s.indexPromises(i)
	s.indexReviewCandidate(i)
	s.trackDispute(i)
	s.endEpisodesIn(i, before.ExcessOver(i.Active))
}

// indexPromises updates the index of the instances whose promises take licenses beyond Active, as after the outdated
// report in the example. A promise that Active includes is counted already.
func (s *State) indexPromises(i *Instance) {
	unconfirmed := len(i.promisedTotals.ExcessOver(i.Active)) > 0
	s.UpdateIndex(&s.withPromises, store.AddIf(unconfirmed), i.ownedID())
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
	if refusal := cmp.Or(s.checkInForce(i), checkArea(i, cmd.Area)); refusal != nil {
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
	s.setInstance(next)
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
	s.setInstance(next)
	return s.instanceResult(next), nil
}

// A sender is one running copy of an application that reports its numbers of active users.
//
// Replicas, replaced containers and staging copies all report with the same license key, and the highest count applies
// (rule I13). Applications report only when their counts change, so an old report may still be right. A report
// therefore expires only if another sender contradicts it, and its own sender doesn't repeat it in time.
//
// For example, a container reports 12 users and is replaced by one that reports 10. The count stays at 12 until the
// first report expires. If the first container is in fact still running and keeps reporting 12, that is a dispute, of
// which the administrator is notified.
//
// A report's ExpiresMs is 0 until it is contradicted, and its DiffersMs is when its dispute timer started. Both are
// readings of Now.LeaseMs, a clock that stands still while the cluster has no leader.

const (
	// maxSenders is the number of senders whose reports an instance keeps.
	maxSenders = 16
	// confirmWithinMs is how long a contradicted sender has to report again. Applications check every five minutes
	// whether they must report (see MustActivate).
	confirmWithinMs = 10 * 60_000
	// disputeAfterMs is how long a sender must keep reporting the same contradicted counts before the administrator is
	// notified.
	disputeAfterMs = 30 * 60_000
)

// recordSender stores a sender's report in next, a copy of an instance. Reports without a name count as one sender's.
func (s *State) recordSender(next *Instance, sender string, active base.Quantities) {
	// If the instance has counts but no reports yet, keep those counts as the report of a sender without a name.
	if len(next.Senders) == 0 && len(next.Active) > 0 {
		next.Senders = []*fsmpb.SenderReport{{Active: next.Active.Proto(), ReportedMs: next.ActivatedMs}}
	}
	ownReport := &fsmpb.SenderReport{Sender: sender}
	var others []*fsmpb.SenderReport
	for _, report := range next.Senders {
		report = store.Clone(report)
		if report.Sender == sender {
			ownReport = report
			continue
		}
		if report.ExpiresMs == 0 && contradicts(report, active) {
			report.ExpiresMs = s.Now.LeaseMs() + confirmWithinMs
		}
		others = append(others, report)
	}
	// Restart the dispute timer whenever the sender's own counts change. Healthy replicas differ for a few minutes
	// after each change, which must not count as a dispute.
	if ownReport.DiffersMs == 0 || contradicts(ownReport, active) {
		ownReport.DiffersMs = s.Now.LeaseMs()
	}
	ownReport.Active = next.updatedCounts(base.QuantitiesFromProto(ownReport.Active), active).Proto()
	ownReport.ReportedMs = s.Now.WallMs
	ownReport.ExpiresMs = 0
	next.Senders = limitSenders(append(others, ownReport))
}

// highestCounts returns the highest count of each area that a sender has reported, even if it is 0.
func highestCounts(reports []*fsmpb.SenderReport) base.Quantities {
	if len(reports) == 0 {
		return nil
	}
	highest := map[string]uint64{}
	for _, r := range reports {
		for _, area := range r.Active {
			highest[area.Name] = max(highest[area.Name], area.N)
		}
	}
	return base.QuantitiesOf(highest)
}

// contradicts reports whether r has another number for one of the areas in counts.
func contradicts(r *fsmpb.SenderReport, counts base.Quantities) bool {
	return slices.ContainsFunc(r.Active, func(area *fsmpb.Quantity) bool {
		return counts.Has(area.Name) && counts.Get(area.Name) != area.N
	})
}

// sendersDiffer reports whether two senders have different counts for the same area.
func (i *Instance) sendersDiffer() bool {
	highest := highestCounts(i.Senders)
	return slices.ContainsFunc(i.Senders, func(r *fsmpb.SenderReport) bool { return contradicts(r, highest) })
}

// MustActivate reports whether the application should activate again: with a new key, or to confirm its counts.
func (x InstanceStatus) MustActivate() bool {
	return x.ActivatedRevision != x.KeyRevision || x.sendersDiffer()
}

// updatedCounts returns the counts in before, overwritten by those in changes. It keeps a count of 0 only for an area
// in which the instance has an allocation or active users.
func (i *Instance) updatedCounts(before, changes base.Quantities) base.Quantities {
	counts := before.Map()
	for _, area := range changes {
		counts[area.Name] = area.N
	}
	return slices.DeleteFunc(base.QuantitiesOf(counts), func(area base.Quantity) bool {
		return area.N == 0 && !i.Allocation.Has(area.Name) && !i.Active.Has(area.Name)
	})
}

// limitSenders drops one report if there are too many: the oldest without which the highest counts stay the same, or
// else the oldest of all. It never drops the newest.
func limitSenders(reports []*fsmpb.SenderReport) []*fsmpb.SenderReport {
	if len(reports) <= maxSenders {
		return reports
	}
	for index := range maxSenders {
		rest := slices.Concat(reports[:index], reports[index+1:])
		if highestCounts(rest).Equal(highestCounts(reports)) {
			return rest
		}
	}
	return reports[1:]
}

// trackDispute notifies the contact address once if the senders keep disagreeing, and stops their timers if they agree.
// next is a copy of an instance.
func (s *State) trackDispute(next *Instance) {
	if !next.sendersDiffer() {
		next.Disputed = false
		next.Senders = lists.Map(next.Senders, func(r *fsmpb.SenderReport) *fsmpb.SenderReport {
			return &fsmpb.SenderReport{Sender: r.Sender, Active: r.Active, ReportedMs: r.ReportedMs}
		})
		return
	}
	latest := next.Senders[len(next.Senders)-1]
	if !next.Disputed && s.Now.LeaseMs()-latest.DiffersMs >= disputeAfterMs {
		next.Disputed = true
		s.notices().AddNotice(s.AreaNotice(notices.SendersDisagree, next, "")) // about the whole instance
	}
}

// dropSilentSenders drops the reports that were contradicted and not repeated in time, and returns the stored instance.
func (s *State) dropSilentSenders(i *Instance) *Instance {
	next := store.Edit(i)
	next.Senders = slices.DeleteFunc(slices.Clone(i.Senders), func(r *fsmpb.SenderReport) bool {
		return r.ExpiresMs != 0 && r.ExpiresMs <= s.Now.LeaseMs()
	})
	if len(next.Senders) == len(i.Senders) {
		return i
	}
	next.Active = i.Active.With(highestCounts(next.Senders))
	s.updateReportedCounts(next, i.Active)
	s.setInstance(next)
	return next
}
