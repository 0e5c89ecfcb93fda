package convert

import (
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// This file converts leases, tickets and projects. In field names, Anchor is a lease's home node, which may extend
// the lease during a network partition. Ride refers to such an extension, and Watched means monitored.

// Lease converts a lease for the API, without its handle or borrow token.
func Lease(status *fsmpb.LeaseStatus) apiv1.Lease {
	lease := status.GetLease()
	var numbers *[]uint32
	if len(lease.GetSeatNumbers()) > 0 {
		numbers = &lease.SeatNumbers
	}
	return apiv1.Lease{
		SeatNumbers: numbers,
		OwnSeats:    namedSeats(status),
		Job:         lease.GetJob(),
		Watched:     status.GetWatched(),
		Outside:     lease.GetOutside(),
		ID:          lease.GetId(),
		Pool:        lease.GetPool(),
		Product:     lease.GetProduct(),
		User:        lease.GetUser(),
		Client:      lease.GetClient(),
		Count:       lease.GetCount(),
		Project:     lease.GetProject(),
		Reservation: lease.GetReservation(),
		Reserved:    lease.GetReserved(),
		TTL:         lease.GetTtl(),
		Since:       time.UnixMilli(lease.GetSinceMs()).UTC(),
		Ends:        time.UnixMilli(status.GetEndsMs()).UTC(),
		Borrow:      lease.GetBorrow(),
		Lingering:   lease.GetLingering(),
		Renewals:    lease.GetRenewals(),
		CostCentre:  lease.GetCostCentre(),
		Units:       unitsOfLease(lease),
		Contracts:   contractsOfCharge(lease.GetCharge()),
		Locked:      lease.GetLocked(),
		Replaced:    status.GetReplaced(),
		Moved:       status.GetMoved(),
		Seat:        lease.GetSeat(),
		Idle:        lease.GetIdle(),
		IdleAfter:   status.GetIdleAfter(),
		Warned:      lease.GetWarned(),
		Anchor:      HomeSite(status.GetAnchor()),
		RideUntil:   PartitionGraceEnd(status.GetAnchor()),
		Riding:      status.GetAnchor().GetRiding(),
		Revoked:     isRevoked(status),
	}
}

// unitsOfLease returns what a lease costs in units, for a product whose seats are paid for in units.
func unitsOfLease(lease *fsmpb.LeaseRecord) uint64 {
	seatCount := max(lease.GetCount(), 1) // a connection to a project has a count of 0
	return seatCount * lease.GetCharge().GetCost()
}

// isRevoked reports whether a lease was revoked, but keeps its seats until its holder or its home node confirms.
func isRevoked(status *fsmpb.LeaseStatus) bool {
	// In a LeaseStatus, the field Anchorage is set only for a revoked lease, and describes the revocation.
	revocation := status.GetLease().GetAnchorage()
	if revocation == nil {
		return false
	}
	awaitsHomeNode := status.GetAnchor() != nil
	return awaitsHomeNode || revocation.AwaitsHolder
}

// namedSeats returns the shared resources, such as test rigs, that a lease holds. It returns nil if the pool has none.
func namedSeats(status *fsmpb.LeaseStatus) *[]apiv1.LentSeat {
	if len(status.GetSeatNames()) == 0 {
		return nil
	}
	list := make([]apiv1.LentSeat, len(status.SeatNames))
	for i, name := range status.SeatNames {
		list[i] = apiv1.LentSeat{Number: status.Lease.SeatNumbers[i], Name: name}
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

// Renewal converts a renewed lease for the API. It raises a TTL of 0 to 1 second, the minimum that earlier releases
// promised. That does no harm: the TTL is 0 only after a warning that has told the holder when the lease will end.
func Renewal(status *fsmpb.LeaseStatus) apiv1.Renewed {
	out := apiv1.Renewed{
		Lease:     status.GetLease().GetId(),
		TTL:       max(status.GetLease().GetTtl(), 1),
		Renewals:  status.GetLease().GetRenewals(),
		Ends:      time.UnixMilli(status.GetEndsMs()).UTC(),
		IdleAfter: status.GetIdleAfter(),
		Warned:    status.GetLease().GetWarned(),
		Anchor:    HomeSite(status.GetAnchor()),
	}
	if home := status.GetAnchor(); home.GetRideFor() != 0 {
		// The home node is isolated, and has extended the lease by itself. Name its site, and say how much of the
		// partition grace period is left.
		out.CutOff = out.Anchor
		out.RideFor = home.RideFor
		out.RideUntil = PartitionGraceEnd(home)
	}
	return out
}

// HomeSite returns the site of a lease's home node, or "" if it has none.
func HomeSite(a *fsmpb.AnchorStatus) string {
	site, _, _ := seats.SplitHomeNodeName(a.GetNode())
	return site
}

// PartitionGraceEnd returns until when a lease's home node may extend it, or nil if the lease has no home node.
func PartitionGraceEnd(a *fsmpb.AnchorStatus) *time.Time {
	if a == nil {
		return nil
	}
	return new(time.UnixMilli(a.UntilMs).UTC())
}

// Ticket converts a ticket for the API, without its handle.
func Ticket(status *fsmpb.TicketStatus) apiv1.Ticket {
	ticket := status.GetTicket()
	checkout := status.GetTicket().GetAsk()
	out := apiv1.Ticket{
		ID:           ticket.GetId(),
		Pool:         checkout.GetPool(),
		Product:      checkout.GetProduct(),
		User:         checkout.GetUser(),
		Client:       checkout.GetClient(),
		Count:        checkout.GetCount(),
		Units:        status.GetUnits(),
		Project:      checkout.GetProject(),
		State:        apiv1.TicketStateWaiting,
		Ahead:        status.GetAhead(),
		Position:     status.GetAhead() + 1,
		Seat:         checkout.GetSeat(),
		Job:          checkout.GetJob(),
		OutOfService: status.GetOutOfService(),
		HeadStart:    checkout.GetHeadStart(),
		AnyPool:      ticket.GetChoice() != nil,
		Since:        time.UnixMilli(ticket.GetSinceMs()).UTC(),
		Ends:         time.UnixMilli(status.GetEndsMs()).UTC(),
	}
	if ms := uint64(status.GetWaitMs()); ms > 0 { //nolint:gosec // G115: a wait is not negative
		out.EstimatedWait = (ms + 999) / 1000 // in seconds, rounded up
	}
	if ticket.GetOffered() {
		out.State = apiv1.TicketStateOffered
		out.Ahead = 0
		out.Position = 0
	}
	return out
}

// Project converts an open project, which holds a project token.
func Project(project *fsmpb.ProjectRecord) apiv1.Project {
	return apiv1.Project{
		Pool:        project.GetPool(),
		Project:     project.GetProject(),
		Product:     project.GetProduct(),
		Connections: project.GetConnections(),
		Since:       time.UnixMilli(project.GetSinceMs()).UTC(),
		Reservation: project.GetReservation(),
	}
}
