package report

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Holder is an active lease, with any signs that it is idle.
type Holder struct {
	Lease   uint64    `json:"lease"`
	Pool    string    `json:"pool"`
	Product string    `json:"product"`
	User    string    `json:"user"`
	Client  string    `json:"client"`
	Project string    `json:"project,omitempty"`
	Seats   uint64    `json:"seats"`
	Since   time.Time `json:"since"`
	// LastRenewal is the lease's last renewal. Borrowed seats and those of monitored servers are never renewed.
	LastRenewal time.Time `json:"sign"`
	// Idle is the sign that the seat is idle, or empty if there is none.
	Idle Idleness `json:"idle,omitempty"`
	// OtherHost is the host on which the user has since checked out the same product.
	OtherHost string `json:"elsewhere,omitempty"`
}

// Idleness is a sign that a seat is idle.
type Idleness string

// The signs that a seat is idle. The audit trail shows that a program renews its lease, but not whether anybody
// is using the program.
const (
	// Lingers: the seat was checked in, and is kept for its user for a while.
	Lingers Idleness = "lingers"
	// Unused: its program reports that nobody has used it for longer than the pool allows (rule L1).
	Unused Idleness = "unused"
	// Elsewhere: its user has since checked out the same product on another host.
	Elsewhere Idleness = "elsewhere"
	// Unbroken: it has been held for longer than anybody works without a break.
	Unbroken Idleness = "unbroken"
)

// HolderList builds the report on who has seats, and which of these seats seem idle.
type HolderList struct {
	core.Span
	// IdleAfter is how long a lease may be held before it is presumed idle. Borrows are exempt.
	IdleAfter time.Duration

	lastCheckout map[events.UserKey]*events.Event
}

// Add processes an event. It remembers each user's latest checkout of each product.
func (h *HolderList) Add(event *events.Event) {
	if h.lastCheckout == nil {
		h.lastCheckout = map[events.UserKey]*events.Event{}
	}
	if event.Kind != events.Granted || !h.Matches(event.Pool, event.Product) {
		return
	}
	key := events.UserKey{Pool: event.Pool, Product: event.Product, User: event.User}
	if last := h.lastCheckout[key]; last == nil || !event.At.Before(last.At) {
		h.lastCheckout[key] = &events.Event{At: event.At, Host: event.Host}
	}
}

// List returns the holders at a moment, in the order of their checkouts.
func (h *HolderList) List(ledger *events.Ledger, at time.Time) []Holder {
	list := []Holder{}
	leases := ledger.SortedLeases()
	newest := map[events.UserKey]*events.Lease{}
	for _, lease := range leases {
		newest[lease.UserKey()] = lease
	}
	// A session is a lease that shares its seats with others. If three sessions share one seat, the list shows 1 for
	// the first and 0 for the other two, so that it adds up to the seats in use.
	seatsShown := map[events.SharedKey]int64{}
	for _, lease := range leases {
		if !h.Matches(lease.Pool, lease.Product) {
			continue
		}
		holder := Holder{
			Lease:       lease.ID,
			Pool:        lease.Pool,
			Product:     lease.Product,
			User:        lease.User,
			Client:      lease.Host,
			Project:     lease.Project,
			Seats:       lease.Seats,
			Since:       lease.GrantedAt,
			LastRenewal: lease.RenewedAt,
		}
		if lease.IsSession() {
			perSession, total := ledger.SharedSeats(lease)
			seatsShown[lease.SharedKey] += perSession
			if seatsShown[lease.SharedKey] > total {
				holder.Seats = 0
			}
		}
		h.setIdleness(&holder, lease, newest[lease.UserKey()], at)
		list = append(list, holder)
	}
	return slices.Clip(list)
}

// latestCheckout returns when and on which host a user last checked out a product. newest is their latest active lease
// of it. A recent checkout counts even if its lease has ended. One that is older than h.IdleAfter doesn't, because the
// report may not have read the events that far back.
func (h *HolderList) latestCheckout(newest *events.Lease, at time.Time) (checkedOutAt time.Time, host string) {
	if last := h.lastCheckout[newest.UserKey()]; last != nil && at.Sub(last.At) <= h.IdleAfter {
		return last.At, last.Host
	}
	return newest.GrantedAt, newest.Host
}

// setIdleness notes why a seat seems idle, if it does. newest is the same user's latest lease.
func (h *HolderList) setIdleness(holder *Holder, lease, newest *events.Lease, at time.Time) {
	sharesWithNewest := lease.IsSession() && newest.SharedKey == lease.SharedKey
	latestAt, latestHost := h.latestCheckout(newest, at)
	movedToOtherHost := latestHost != lease.Host && latestAt.After(lease.GrantedAt)
	switch {
	case lease.Lingering:
		holder.Idle = Lingers
	case lease.ReportedIdle:
		holder.Idle = Unused
	case movedToOtherHost && !sharesWithNewest:
		holder.Idle = Elsewhere
		holder.OtherHost = latestHost
	case !lease.Borrowed && at.Sub(lease.GrantedAt) >= h.IdleAfter:
		holder.Idle = Unbroken
	}
}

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
	return r.runSubreport(span, 100, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.eachPool(false, func(pool string) error { return reader.visitEvents(pool, visit) })
		})
	})
}

// seesLedgerPool reports whether the user may see a pool as the ledger has it now.
func (r *reportRun) seesLedgerPool(name string) bool {
	pool := r.ledger.Pools[name]
	return pool != nil && r.source.maySee(pool.Pool, r.ledger.Now)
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
		if !mayLackRenewals || otherPool || !r.seesLedgerPool(lease.Pool) {
			continue
		}
		record := r.leaseInState(lease.ID)
		if renewed := calc.TimeFromMs(record.GetHeardMs()); record != nil && !renewed.After(r.Until) {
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
	for _, lease := range r.ledger.Leases {
		record := r.leaseInState(lease.ID)
		renewedLater := !r.question.To.IsZero() && calc.TimeFromMs(record.GetHeardMs()).After(r.question.To)
		lease.ReportedIdle = record.GetOverdue() && !renewedLater
	}
}

// leaseInState returns a lease as a running node has it now, or nil.
func (r *reportRun) leaseInState(id uint64) *fsmpb.LeaseRecord {
	if r.source.State == nil {
		return nil
	}
	status, _ := r.source.State.Lease(id)
	return status.GetLease()
}
