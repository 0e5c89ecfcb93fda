package report

import (
	"maps"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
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
	Lingers   Idleness = "lingers"   // it was checked in, and is kept for its user for a while
	Unused    Idleness = "unused"    // its program reports no use for longer than the pool allows (rule L1)
	Elsewhere Idleness = "elsewhere" // its user has since checked out the same product on another host
	Unbroken  Idleness = "unbroken"  // it has been held for longer than anybody works without a break
)

// HolderList builds the report on who has seats, and which of these seats seem idle.
type HolderList struct {
	core.Span
	// IdleAfter is how long a lease may be held before it is presumed idle. Borrows are exempt.
	IdleAfter time.Duration

	lastCheckout map[events.UserKey]*events.Event
	pools        map[string]*fsmpb.PoolRecord
}

func (h *HolderList) keyOf(key events.UserKey) events.UserKey {
	if record := h.pools[key.Pool]; record != nil {
		key.User = addressOf(rulesOf(record).Domain(), key.User)
	}
	return key
}

// Add processes an event. It remembers each user's latest checkout of each product.
func (h *HolderList) Add(event *events.Event) {
	if event.Kind != events.Granted || !h.Matches(event.Pool, event.Product) {
		return
	}
	key := events.UserKey{Pool: event.Pool, Product: event.Product, User: event.User}
	if last := core.Entry(&h.lastCheckout, key); !event.At.Before(last.At) {
		last.At = event.At
		last.Host = event.Host
	}
}

// List returns the holders at a moment, in the order of their checkouts.
func (h *HolderList) List(ledger *events.Ledger, at time.Time) []Holder {
	list := []Holder{}
	// Without a node, the login domains are known only now.
	for key, event := range maps.Clone(h.lastCheckout) {
		if last := core.Entry(&h.lastCheckout, h.keyOf(key)); event.At.After(last.At) {
			*last = *event
		}
	}

	leases := ledger.SortedLeases()
	newest := map[events.UserKey]*events.Lease{}
	for _, lease := range leases {
		newest[h.keyOf(lease.UserKey())] = lease
	}
	// If three sessions share one seat, the list shows 1 for the first and 0 for the other two, so that it adds up to
	// the seats in use.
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
		h.setIdleness(&holder, lease, newest[h.keyOf(lease.UserKey())], at)
		list = append(list, holder)
	}
	return list
}

// setIdleness notes why a seat seems idle, if it does. newest is the same user's latest lease.
func (h *HolderList) setIdleness(holder *Holder, lease, newest *events.Lease, at time.Time) {
	sharesWithNewest := lease.IsSession() && newest.SharedKey == lease.SharedKey
	latestAt, latestHost := newest.GrantedAt, newest.Host
	// A recent checkout counts even if its lease has ended. The report may not have read older ones.
	if last := h.lastCheckout[h.keyOf(newest.UserKey())]; last != nil && at.Sub(last.At) <= h.IdleAfter {
		latestAt, latestHost = last.At, last.Host
	}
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

// readCustomerSeats fills the ledger for the customerPools without the audit trail, which covers all customers. It
// takes the active leases from the state, and the recent checkouts from the day records, which are stored by pool.
func (r *reportRun) readCustomerSeats(visit func(*events.Event)) error {
	r.Until = core.Later(r.source.Now, r.source.State.Clock().Wall()).UTC()
	r.ledger = events.NewLedger(visit)
	r.ledger.Now = r.Until
	for _, id := range r.source.purchases.view.OwnCustomers() {
		for outcome := range r.source.State.ForCustomer(id).Seats {
			r.ledger.AddSnapshotItem(outcome)
		}
	}
	r.poolFound = r.ledger.Pools[r.question.Pool] != nil
	// The state lacks a checkout on another host whose lease has ended. Older checkouts than these are not needed,
	// because a lease that has been held for longer than IdleAfter is presumed idle anyway.
	span := core.Span{Pool: r.question.Pool, Product: r.question.Product, From: r.Until.Add(-r.question.IdleAfter)}
	return r.runSubreport(span, 100, func(part *reportRun) error {
		return part.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
			return reader.eachPool(func(pool string) error { return reader.visitEvents(pool, visit) })
		})
	})
}

func (r *reportRun) seesLedgerPool(name string) bool {
	pool := r.ledger.Pools[name]
	return pool != nil && r.source.maySee(pool.Pool, r.ledger.Now)
}

// updateRenewals takes the leases' latest renewals from the state, because compaction drops renewals from the audit
// trail. If a lease has ended, or was renewed after the report's period, the right time is unknown and the report gets
// a note. It also sets ReportedIdle, which the state calls Overdue.
func (r *reportRun) updateRenewals() {
	for _, lease := range r.ledger.Leases {
		var status *fsmpb.LeaseStatus
		if r.source.State != nil {
			status, _ = r.source.State.Lease(lease.ID)
		}
		record := status.GetLease()
		renewed := core.TimeFromMs(record.GetHeardMs())
		known := record != nil && !renewed.After(r.Until)
		// A renewal after the report's period doesn't say whether the program was unused in that period.
		lease.ReportedIdle = record.GetOverdue() && (known || r.question.To.IsZero())
		renews := !lease.Borrowed && !lease.Lingering && !lease.AtMonitoredServer
		mayLackRenewals := renews && lease.RenewedAt.Before(r.lastCompactedAt)
		if !mayLackRenewals || !r.question.Matches(lease.Pool, lease.Product) || !r.seesLedgerPool(lease.Pool) {
			continue
		}
		if known {
			lease.RenewedAt = core.Later(lease.RenewedAt, renewed)
		} else {
			r.notef("the renewals of this period were compacted, " +
				"so leases may have been renewed later than the report shows")
		}
	}
}
