package convert

import (
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// Lease converts a lease for the API, without its handle or borrow token.
func Lease(x *fsmpb.LeaseStatus) apiv1.Lease {
	l := x.GetLease()
	var numbers *[]uint32
	if len(l.GetSeatNumbers()) > 0 {
		numbers = &l.SeatNumbers
	}
	return apiv1.Lease{
		SeatNumbers: numbers,
		OwnSeats:    namedSeats(x),
		Job:         l.GetJob(),
		Watched:     x.GetWatched(),
		Outside:     l.GetOutside(),
		ID:          l.GetId(),
		Pool:        l.GetPool(),
		Product:     l.GetProduct(),
		User:        l.GetUser(),
		Client:      l.GetClient(),
		Count:       l.GetCount(),
		Project:     l.GetProject(),
		Reservation: l.GetReservation(),
		Reserved:    l.GetReserved(),
		TTL:         l.GetTtl(),
		Since:       time.UnixMilli(l.GetSinceMs()).UTC(),
		Ends:        time.UnixMilli(x.GetEndsMs()).UTC(),
		Borrow:      l.GetBorrow(),
		Lingering:   l.GetLingering(),
		Renewals:    l.GetRenewals(),
		CostCentre:  l.GetCostCentre(),
		Units:       max(l.GetCount(), 1) * l.GetCharge().GetCost(),
		Contracts:   contractsOfCharge(l.GetCharge()),
		Locked:      l.GetLocked(),
		Replaced:    x.GetReplaced(),
		Moved:       x.GetMoved(),
		Seat:        l.GetSeat(),
		Idle:        l.GetIdle(),
		IdleAfter:   x.GetIdleAfter(),
		Warned:      l.GetWarned(),
		Anchor:      HomeSite(x.GetAnchor()),
		RideUntil:   PartitionGraceEnd(x.GetAnchor()),
		Riding:      x.GetAnchor().GetRiding(),
		Revoked:     x.GetAnchor() != nil && l.GetAnchorage() != nil || l.GetAnchorage().GetAwaitsHolder(),
	}
}

// namedSeats returns a lease's shared resources with their names, or nil if the pool doesn't list any.
func namedSeats(x *fsmpb.LeaseStatus) *[]apiv1.LentSeat {
	if len(x.GetSeatNames()) == 0 {
		return nil
	}
	list := make([]apiv1.LentSeat, len(x.SeatNames))
	for i, name := range x.SeatNames {
		list[i] = apiv1.LentSeat{Number: x.Lease.SeatNumbers[i], Name: name}
	}
	return &list
}

// contractsOfCharge names the contracts that a lease's seats are charged to.
func contractsOfCharge(charge *fsmpb.Charge) string {
	var keys []string
	for _, x := range charge.GetContracts() {
		keys = append(keys, x.Name)
	}
	return strings.Join(keys, ", ")
}

// Renewal converts a renewed lease for the API. The TTL is at least 1, as earlier releases promised.
// Only a repeated warning has less than a second left, and its holder knows the end from the first
// warning.
func Renewal(x *fsmpb.LeaseStatus) apiv1.Renewed {
	out := apiv1.Renewed{
		Lease:     x.GetLease().GetId(),
		TTL:       max(x.GetLease().GetTtl(), 1),
		Renewals:  x.GetLease().GetRenewals(),
		Ends:      time.UnixMilli(x.GetEndsMs()).UTC(),
		IdleAfter: x.GetIdleAfter(),
		Warned:    x.GetLease().GetWarned(),
		Anchor:    HomeSite(x.GetAnchor()),
	}
	if a := x.GetAnchor(); a.GetRideFor() != 0 {
		out.CutOff = out.Anchor
		out.RideFor = a.RideFor
		out.RideUntil = PartitionGraceEnd(a)
	}
	return out
}

// HomeSite returns the site of a lease's home node, or "" if it has none.
func HomeSite(a *fsmpb.AnchorStatus) string {
	site, _, _ := seats.SplitAnchor(a.GetNode())
	return site
}

func PartitionGraceEnd(a *fsmpb.AnchorStatus) *time.Time {
	if a == nil {
		return nil
	}
	return new(time.UnixMilli(a.UntilMs).UTC())
}

// Ticket converts a ticket for the API, without its handle.
func Ticket(x *fsmpb.TicketStatus) apiv1.Ticket {
	t := x.GetTicket()
	ask := x.GetTicket().GetAsk()
	out := apiv1.Ticket{
		ID:           t.GetId(),
		Pool:         ask.GetPool(),
		Product:      ask.GetProduct(),
		User:         ask.GetUser(),
		Client:       ask.GetClient(),
		Count:        ask.GetCount(),
		Units:        x.GetUnits(),
		Project:      ask.GetProject(),
		State:        apiv1.TicketStateWaiting,
		Ahead:        x.GetAhead(),
		Position:     x.GetAhead() + 1,
		Seat:         ask.GetSeat(),
		Job:          ask.GetJob(),
		OutOfService: x.GetOutOfService(),
		HeadStart:    ask.GetHeadStart(),
		AnyPool:      t.GetChoice() != nil,
		Since:        time.UnixMilli(t.GetSinceMs()).UTC(),
		Ends:         time.UnixMilli(x.GetEndsMs()).UTC(),
	}
	if ms := uint64(x.GetWaitMs()); ms > 0 { //nolint:gosec // G115: a wait is not negative
		out.EstimatedWait = (ms + 999) / 1000
	}
	if t.GetOffered() {
		out.State = apiv1.TicketStateOffered
		out.Ahead = 0
		out.Position = 0
	}
	return out
}

func Project(x *fsmpb.ProjectRecord) apiv1.Project {
	return apiv1.Project{
		Pool: x.GetPool(), Project: x.GetProject(), Product: x.GetProduct(), Connections: x.GetConnections(),
		Since: time.UnixMilli(x.GetSinceMs()).UTC(), Reservation: x.GetReservation(),
	}
}
