package keeper

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/internal/desktop/rig"
)

// An application may use its shared resources until it closes its seat, even after it has heard of a loss. So the
// keeper doesn't check them in before that (rule V8), and never hands the application other ones.

func (k *keeper) recordFirstLease(l apiv1.Lease) {
	if l.SeatNumbers != nil {
		k.firstResourceLease.Store(&l)
	}
}

// hasResources reports whether the application was given shared resources, even if it has lost them since.
func (k *keeper) hasResources() bool { return k.firstResourceLease.Load() != nil }

// withResources adds the application's shared resources to a line, unless it would become too long for the libraries.
func (k *keeper) withResources(message line) line {
	first := k.firstResourceLease.Load()
	if first == nil {
		return message
	}
	full := slices.Clone(message)
	for i, resource := range rig.ResourcesOf(*first) {
		prefix := fmt.Sprintf("resource.%d.", i)
		full = append(full, prefix+"number", fmt.Sprint(resource.Number), prefix+"name", rig.Name(resource))
		for _, name := range slices.Sorted(maps.Keys(resource.Values)) {
			full = append(full, prefix+"value."+name, resource.Values[name])
		}
	}
	if len(full.String()) > maxLineBytes {
		return message
	}
	return full
}

// nextRequest returns the request for the next seat. It asks for the shared resources that the application knows.
func (k *keeper) nextRequest() desktop.Request {
	r := k.Request
	// To the application, waiting for its user's other programs looks like being first in a queue.
	r.OnBorrowBusy = func() { k.reportTicket(apiv1.Ticket{State: apiv1.TicketStateWaiting, Position: 1}) }
	if first := k.firstResourceLease.Load(); first != nil {
		r.Checkout = rig.RequestSame(r.Checkout, *first)
	}
	return r
}

// replacesForSameResources returns the Replaces field that asks again for the resources of a lease that the cluster has
// lost, as in a restore. It returns nil for a single resource, which nextRequest asks for by name.
func replacesForSameResources(l apiv1.Lease) *apiv1.Replaced {
	if len(rig.ResourcesOf(l)) < 2 {
		return nil
	}
	return &apiv1.Replaced{Lease: l.ID, Handle: l.Handle, SeatNumbers: l.SeatNumbers}
}

// checkout gets a seat from the store or the cluster. If the application wants an activated seat, it tries that first.
func (k *keeper) checkout(ctx context.Context, c *client.Client, r desktop.Request) (*desktop.Seat, error) {
	if k.wantsActivation {
		seat, err := k.store.Activate(ctx, c, r)
		// A program that is running goes on with an ordinary seat if it may no longer borrow.
		if err == nil || !k.hadSeat.Load() || desktop.IsUnanswered(err) {
			return k.requireSameResources(seat, err)
		}
		// After a payment, the seat that it would wait for is its own borrow, which no queue ever offers.
		r.Checkout.Queue = r.Checkout.Queue && !k.store.HasUnpaidBorrow(r)
	}
	report := &waitReporter{keeper: k}
	ctx = client.WithOutageHandler(ctx, report.onOutage)
	return k.requireSameResources(k.store.Take(ctx, c, r, report.onTicket))
}

// requireSameResources passes on the result of getting a seat, unless the seat has other shared resources than
// the application knows. It releases such a seat.
func (k *keeper) requireSameResources(seat *desktop.Seat, err error) (*desktop.Seat, error) {
	first := k.firstResourceLease.Load()
	if seat == nil || first == nil {
		return seat, err
	}
	if err := rig.CheckSame(*first, seat.Lease()); err != nil {
		_ = seat.Close() // if this fails, the lease expires
		return nil, &client.Error{
			Code: apiv1.CodeLeaseEnded, Detail: "The seat can't be checked out again: " + err.Error() + ".",
			Next: "Close the seat, and check out a new one.",
		}
	}
	return seat, nil
}

// resourcesGone reports whether an error means that the application's shared resources are gone for good. A missing
// pool doesn't count, because after a restore an operator may be about to create the pool again.
func (k *keeper) resourcesGone(err error) bool {
	gone := []apiv1.Code{apiv1.CodeSeatNotFound, apiv1.CodePoolEnded}
	return k.hasResources() && (endedOnPurpose(err) || slices.Contains(gone, client.CodeOf(err)))
}
