package replay

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A replay sends a pool's recorded requests to a copy of the pool with another size, to see who would have got seats.

// replayName is the name of the cluster, the contract and the actor in a replay.
const replayName = "replay"

// renewalIntervalMs is just below the longest possible lease time, which a replay's leases have.
const renewalIntervalMs = 29 * 24 * calc.HourMs

// stateAllocator replays requests in a private instance of licet's state machine, so that all of the pool's rules
// apply. Its first error ends the replay.
type stateAllocator struct {
	run      *simulation
	state    *fsm.State
	logIndex uint64
	// handle is the secret that proves ownership of a lease or ticket. All requests use the same one.
	handle []byte
	// distinct tracks seats that are requested by name, such as test rigs. It is nil if the seats are interchangeable,
	// and its methods accept that.
	distinct                          *distinctSeats
	requestsByLease, requestsByTicket map[uint64]*Request
	lastRenewalMs                     int64
	mayHaveOffers                     bool
}

// execute applies a command at the replay's current time, after any renewals that are due. It returns nil after an
// error.
func (a *stateAllocator) execute(body *fsmpb.Body) *fsmpb.Outcome {
	a.renewUpToNow()
	return a.applyAt(a.run.nowMs, body)
}

// renewUpToNow renews all leases and tickets once for each renewalIntervalMs that has passed, so that none of them
// expires.
func (a *stateAllocator) renewUpToNow() {
	for a.lastRenewalMs+renewalIntervalMs <= a.run.nowMs {
		a.lastRenewalMs += renewalIntervalMs
		for _, id := range slices.Sorted(maps.Keys(a.requestsByLease)) {
			renew := &fsmpb.Renew{Lease: id, Holder: a.handle}
			a.applyAt(a.lastRenewalMs, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renew}})
		}
		for _, id := range slices.Sorted(maps.Keys(a.requestsByTicket)) {
			keep := &fsmpb.KeepTicket{Ticket: id, Holder: a.handle}
			a.applyAt(a.lastRenewalMs, &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: keep}})
		}
	}
}

// applyAt applies a command as the next log entry, at a time in Unix milliseconds. It returns nil after an error.
func (a *stateAllocator) applyAt(at int64, body *fsmpb.Body) *fsmpb.Outcome {
	a.logIndex++
	command, err := fsm.NewCommand(replayName, strconv.FormatUint(a.logIndex, 10), body)
	a.run.err = cmp.Or(a.run.err, err)
	if a.run.err != nil {
		return nil
	}
	// A recorded checkout lists the groups that its user was in, so a replay needn't define any groups.
	command.Ip = body.GetCheckout().GetIp()
	command.Groups = body.GetCheckout().GetVouchedGroups()
	const term = 1 // a replay has no elections
	data, encodeErr := fsm.EncodeEntry(&fsmpb.Entry{Term: term, WallMs: at, Commands: []*fsmpb.Command{command}})
	outcomes, applyErr := a.state.Apply(a.logIndex, term, data)
	a.run.err = cmp.Or(encodeErr, applyErr)
	if a.run.err != nil {
		return nil
	}
	// OfferWaitsMs has the waiting times of the tickets that got an offer in this entry.
	if madeOffers := a.state.OfferWaitsMs() != nil; madeOffers {
		a.mayHaveOffers = true
	}
	return outcomes[0]
}

// checkOut sends a recorded checkout to the state machine. It returns why the request got no seats, or "", and whether
// it was queued.
func (a *stateAllocator) checkOut(request *Request, recorded *fsmpb.Checkout) (refusals.Code, bool) {
	checkout := events.EssentialFields(recorded)
	checkout.Pool = a.run.Pool
	checkout.Holder = a.handle
	checkout.Seat = a.distinct.seatOf(request)
	checkout.Replaces = nil
	checkout.User = cmp.Or(checkout.User, replayName)
	checkout.Client = cmp.Or(checkout.Client, replayName)
	if checkout.BorrowDays > 0 {
		checkout.BorrowDays = seats.MaxCheckoutDays // the borrow must last until the replay releases it
	}
	outcome := a.execute(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	for _, change := range outcome.GetSeatChanges() {
		// Lacks is set if the checkout was queued, and gives the reason.
		if change.Lacks != "" {
			request.leaseOrTicketID = outcome.GetTicket().GetTicket().GetId()
			a.requestsByTicket[request.leaseOrTicketID] = request
			return refusals.Code(change.Lacks), true
		}
	}
	if a.recordLease(request, outcome) {
		return "", false
	}
	if code := refusals.Code(outcome.GetRefusal().GetCode()); code != refusals.CountAboveLimit {
		return code, false
	}
	// The request is larger than the whole resized pool. It fitted the real pool, so it counts as a lack of seats.
	return refusals.PoolFull, false
}

// recordLease reports whether an outcome grants a lease, and links that lease to its request.
func (a *stateAllocator) recordLease(request *Request, outcome *fsmpb.Outcome) bool {
	lease := outcome.GetLease().GetLease()
	if lease != nil {
		request.leaseOrTicketID = lease.Id
		a.requestsByLease[lease.Id] = request
	}
	return lease != nil
}

// release checks in a request's seats, or gives up its ticket. With nil, it frees the seats whose linger time is over.
func (a *stateAllocator) release(request *Request) {
	switch {
	case request == nil:
		a.expireLingeringSeats()
	case request.replayGrantedMs == 0: // it is still queued
		leave := &fsmpb.LeaveQueue{Ticket: request.leaseOrTicketID, Holder: a.handle}
		a.execute(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}})
		delete(a.requestsByTicket, request.leaseOrTicketID)
	default:
		checkIn := &fsmpb.CheckIn{Lease: request.leaseOrTicketID, Holder: a.handle}
		outcome := a.execute(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: checkIn}})
		if outcome.GetRefusal() != nil {
			// Checking in a borrowed seat takes its token, which a replay doesn't have.
			a.execute(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: request.leaseOrTicketID}}})
		}
		delete(a.requestsByLease, request.leaseOrTicketID)
	}
}

// expireLingeringSeats frees the seats that were kept for their last user after a check-in, if that time is over.
func (a *stateAllocator) expireLingeringSeats() {
	for more := true; more; {
		outcome := a.execute(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
		more = outcome.GetExpired().GetMore()
	}
}

// serveNext claims the seats that are offered to a queued request, and returns that request, or nil if there is no
// offer.
func (a *stateAllocator) serveNext() *Request {
	if !a.mayHaveOffers {
		return nil
	}
	for _, status := range a.state.View().Tickets(a.run.Pool, 0, seats.MaxQueue) {
		if request := a.requestsByTicket[status.Ticket.Id]; status.Ticket.Offered && request != nil {
			delete(a.requestsByTicket, request.leaseOrTicketID)
			claim := &fsmpb.ClaimOffer{Ticket: request.leaseOrTicketID, Holder: a.handle}
			outcome := a.execute(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}})
			if a.recordLease(request, outcome) {
				return request
			}
		}
	}
	a.mayHaveOffers = false
	return nil
}
