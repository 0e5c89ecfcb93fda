package accounts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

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
// A report has one count for each area, which is a category of named users. Its ExpiresMs is 0 until it is
// contradicted, and its DiffersMs is when its dispute timer started. Both are readings of Now.LeaseMs, a clock that
// stands still while the cluster has no leader. Instance.Senders holds the reports from oldest to newest.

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
	ownReport, others := splitSenderReports(next.Senders, sender)
	// The senders whom this report contradicts must now confirm their counts.
	for _, other := range others {
		if other.ExpiresMs == 0 && contradicts(other, active) {
			other.ExpiresMs = s.Now.LeaseMs() + confirmWithinMs
		}
	}
	// Restart the dispute timer whenever the sender's own counts change. Healthy replicas differ for a few minutes
	// after each change, which must not count as a dispute.
	if ownReport.DiffersMs == 0 || contradicts(ownReport, active) {
		ownReport.DiffersMs = s.Now.LeaseMs()
	}
	ownReport.Active = next.updatedCounts(reportedCounts(ownReport), active).Proto()
	ownReport.ReportedMs = s.Now.WallMs
	ownReport.ExpiresMs = 0
	next.Senders = limitSenders(append(others, ownReport))
}

func reportedCounts(r *fsmpb.SenderReport) base.Quantities {
	return base.QuantitiesFromProto(r.GetActive())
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

// splitSenderReports returns copies of one sender's report and of all the others. A new sender gets an empty report.
func splitSenderReports(reports []*fsmpb.SenderReport, sender string) (
	own *fsmpb.SenderReport, others []*fsmpb.SenderReport,
) {
	own = &fsmpb.SenderReport{Sender: sender}
	for _, report := range reports {
		if report.Sender == sender {
			own = store.Clone(report)
		} else {
			others = append(others, store.Clone(report))
		}
	}
	return own, others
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
		next.Senders = reportsWithoutTimers(next.Senders)
		return
	}
	latest := next.Senders[len(next.Senders)-1]
	if !next.Disputed && s.Now.LeaseMs()-latest.DiffersMs >= disputeAfterMs {
		next.Disputed = true
		const noArea = "" // the notification is about the whole instance
		s.notices().AddNotice(s.AreaNotice(notices.SendersDisagree, next, noArea))
	}
}

// reportsWithoutTimers returns copies of the reports in which ExpiresMs and DiffersMs are 0.
func reportsWithoutTimers(reports []*fsmpb.SenderReport) []*fsmpb.SenderReport {
	copies := slices.Clone(reports)
	for index, r := range reports {
		copies[index] = &fsmpb.SenderReport{Sender: r.Sender, Active: r.Active, ReportedMs: r.ReportedMs}
	}
	return copies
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
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return next
}
