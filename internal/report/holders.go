package report

import (
	"slices"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// This file builds the report on who has seats. The leases come from an events.Ledger, which is normally rebuilt from
// the audit trail.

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
