package report

import (
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// The report on who has seats lists the leases in a ledger, which is normally rebuilt from the audit trail. This file
// adds what only the cluster's current state knows. The report also points out signs that a seat is idle, and two of
// them need data from here:
//
//	Ann's program says that nobody is using it              markIdleLeases
//	Ann has since checked out the product on another host   visitRecentCheckouts
//
// r.question.To is the end of the period that the user asked for, or zero for now. r.Until is where the data ends.

// readCustomerSeats fills the ledger for one of the customers that a vendor hosts on its cluster. It avoids the audit
// trail, which covers all customers. Instead, it takes the active leases from the state, and passes the recent
// checkouts to visit from the day records, which are stored by pool.
func (r *reportRun) readCustomerSeats(visit func(*events.Event)) error {
	r.Until = calc.Later(r.source.Now, r.source.State.Clock().Wall()).UTC()
	r.ledger = events.NewLedger(visit)
	r.ledger.Now = r.Until
	for outcome := range r.source.State.Seats {
		r.ledger.AddSnapshotItem(outcome)
	}
	r.poolFound = r.ledger.Pools[r.question.Pool] != nil
	return r.visitRecentCheckouts(visit)
}

// visitRecentCheckouts visits the events of the last IdleAfter, such as 12 hours. The state would not show Ann's
// checkout on the other host if that lease has ended. Older checkouts are not needed: a lease that has been held for
// longer than IdleAfter is presumed idle anyway.
func (r *reportRun) visitRecentCheckouts(visit func(*events.Event)) error {
	span := core.Span{Pool: r.question.Pool, Product: r.question.Product, From: r.Until.Add(-r.question.IdleAfter)}
	const donePercent = 100    // the report's progress after this part
	const needsDenials = false // visit every pool
	return r.runSubreport(span, donePercent, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.eachPool(needsDenials, func(pool string) error { return reader.visitEvents(pool, visit) })
		})
	})
}

// updateRenewals corrects the leases' times of renewal. Compaction drops renewals from the audit trail, so the ledger's
// times may be too early. The state has the latest renewal of each active lease. If the lease has ended, or was renewed
// again after the report's period, the right time is unknown and the report gets a note.
func (r *reportRun) updateRenewals() {
	missing := false
	for _, lease := range r.ledger.Leases {
		renews := !lease.Borrowed && !lease.Lingering && !lease.AtMonitoredServer
		otherPool := r.question.Pool != "" && r.question.Pool != lease.Pool
		mayLackRenewals := renews && lease.RenewedAt.Before(r.lastCompactedAt)
		if !mayLackRenewals || otherPool || !r.isVisible(lease.Pool, lease.GrantedAt) {
			continue
		}
		if renewed, known := r.lastRenewal(lease.ID); known && !renewed.After(r.Until) {
			lease.RenewedAt = calc.Later(lease.RenewedAt, renewed)
		} else {
			missing = true
		}
	}
	if missing {
		r.notef("the renewals of this period were compacted, so leases may have been renewed later than the report shows")
	}
}

// markIdleLeases marks the leases whose program said, at its last renewal, that it has been unused for longer than the
// pool allows. The state calls that Overdue. A renewal after the report's period says nothing about that period.
func (r *reportRun) markIdleLeases() {
	if r.source.State == nil {
		return
	}
	for _, lease := range r.ledger.Leases {
		status, _ := r.source.State.Lease(lease.ID)
		idleTooLong := status.GetLease().GetOverdue()
		renewed := calc.TimeFromMs(status.GetLease().GetHeardMs())
		renewedAfterPeriod := !r.question.To.IsZero() && renewed.After(r.question.To)
		lease.ReportedIdle = idleTooLong && !renewedAfterPeriod
	}
}

// lastRenewal looks up in the state when a lease was last renewed.
func (r *reportRun) lastRenewal(lease uint64) (at time.Time, known bool) {
	if r.source.State == nil {
		return at, false
	}
	status, refusal := r.source.State.Lease(lease)
	return calc.TimeFromMs(status.GetLease().GetHeardMs()), refusal == nil
}
