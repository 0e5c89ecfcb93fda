package replay

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// fastAllocator replaces the state machine for pools in which only the number of seats matters. A recommendation
// replays a year dozens of times, which would take the state machine a minute. A test checks that both give the same
// results.
type fastAllocator struct {
	pool       *fsmpb.Pool
	seatsInUse uint64
	queue      []*Request
}

// AllowsFastReplay reports whether the pool has no rules but its size: a request gets seats exactly if enough are
// free and nobody waits.
func (d *Demand) AllowsFastReplay() bool {
	pool := d.Definition.GetPool()
	if pool == nil || d.usesNamedSeatsOrPriority || needsStateMachine(pool) || len(pool.Limits)+len(pool.Seats) > 0 {
		return false
	}
	if len(pool.Products) > 1 && d.resizedProduct() != nil {
		return false
	}
	return !slices.ContainsFunc(pool.Products, func(product *fsmpb.PoolProduct) bool {
		observed := d.termsByProduct[product.Name]
		reservesSeats := len(product.Reservations) > 0 || product.LowWater > 0
		capped := product.Cap != 0 && product.Cap < pool.Size
		sharesSeats := observed != nil && (observed.model != signed.Floating || observed.terms.Seat != "")
		return reservesSeats || capped || sharesSeats
	})
}

func (a *fastAllocator) checkOut(request *Request, checkout *fsmpb.Checkout) (refusals.Code, bool) {
	if len(a.queue) == 0 && a.seatsInUse+request.seatsWanted <= a.pool.Size {
		a.seatsInUse += request.seatsWanted
		return "", false
	}
	mayWait := checkout.Queue && checkout.BorrowDays == 0 && request.seatsWanted <= a.pool.Size
	if !mayWait || len(a.queue) >= int(a.pool.QueueLimit) {
		return refusals.PoolFull, false
	}
	a.queue = append(a.queue, request)
	return refusals.PoolFull, true
}

func (a *fastAllocator) release(request *Request) {
	if request != nil && request.replayGrantedMs != 0 {
		a.seatsInUse -= request.seatsWanted
	} else {
		a.queue = slices.DeleteFunc(a.queue, func(other *Request) bool { return other == request })
	}
}

func (a *fastAllocator) serveNext() *Request {
	if len(a.queue) == 0 || a.seatsInUse+a.queue[0].seatsWanted > a.pool.Size {
		return nil
	}
	request := a.queue[0]
	a.queue = a.queue[1:]
	a.seatsInUse += request.seatsWanted
	return request
}

// replayName is the name of the cluster, the contract and the actor in a replay.
const replayName = "replay"

// renewalIntervalMs is just below the longest possible lease time, which a replay's leases have.
const renewalIntervalMs = 29 * 24 * core.HourMs

// stateAllocator replays requests in a private instance of licet's state machine, so that all of the pool's rules
// apply. Its first error ends the replay.
type stateAllocator struct {
	run      *simulation
	state    *fsm.State
	logIndex uint64
	// handle is the same for all requests.
	handle []byte
	// distinct is nil if the seats are interchangeable.
	distinct                          *distinctSeats
	requestsByLease, requestsByTicket map[uint64]*Request
	lastRenewalMs                     int64
	mayHaveOffers                     bool
}

// execute applies a command at the replay's current time, and returns nil after an error. It first renews all leases
// and tickets once for each renewalIntervalMs that has passed, so that none of them expires.
func (a *stateAllocator) execute(body *fsmpb.Body) *fsmpb.Outcome {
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
	return a.applyAt(a.run.nowMs, body)
}

func (a *stateAllocator) applyAt(at int64, body *fsmpb.Body) *fsmpb.Outcome {
	a.logIndex++
	command, err := fsm.NewCommand(replayName, strconv.FormatUint(a.logIndex, 10), body)
	a.run.err = cmp.Or(a.run.err, err)
	if a.run.err != nil {
		return nil
	}
	// A recorded checkout lists the groups that its user was in, apart from Demand.newGroups.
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
	a.mayHaveOffers = a.mayHaveOffers || a.state.OfferWaitsMs() != nil
	return outcomes[0]
}

func (a *stateAllocator) checkOut(request *Request, recorded *fsmpb.Checkout) (refusals.Code, bool) {
	checkout := events.EssentialFields(recorded)
	checkout.Pool = a.run.Pool
	checkout.Holder = a.handle
	if a.distinct != nil && request.predatesStart && len(request.seatNumbers) == 1 {
		checkout.Seat, checkout.Where = fmt.Sprint(request.seatNumbers[0]), "" // an earlier lease keeps its seat
	}
	checkout.Replaces = nil
	checkout.User = cmp.Or(checkout.User, replayName)
	checkout.Client = cmp.Or(checkout.Client, replayName)
	if checkout.BorrowDays > 0 {
		checkout.BorrowDays = pools.MaxCheckoutDays // the borrow must last until the replay releases it
	}
	outcome := a.execute(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	for _, change := range outcome.GetSeatChanges() {
		if change.Lacks != "" { // the checkout was queued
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

func (a *stateAllocator) recordLease(request *Request, outcome *fsmpb.Outcome) bool {
	lease := outcome.GetLease().GetLease()
	if lease != nil {
		request.leaseOrTicketID = lease.Id
		a.requestsByLease[lease.Id] = request
	}
	return lease != nil
}

func (a *stateAllocator) release(request *Request) {
	switch {
	case request == nil:
		for more := true; more; {
			more = a.execute(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}).GetExpired().GetMore()
		}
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

func (a *stateAllocator) serveNext() *Request {
	if !a.mayHaveOffers {
		return nil
	}
	for _, status := range a.state.View().Tickets(a.run.Pool, 0, pools.MaxQueue) {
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

// newStateAllocator creates a state machine that has only the given pool and a contract for it.
func newStateAllocator(run *simulation, pool *fsmpb.Pool) *stateAllocator {
	a := &stateAllocator{
		run:              run,
		state:            fsm.New(),
		handle:           make([]byte, leases.HandleHashSize),
		distinct:         run.distinctSeats(),
		requestsByLease:  map[uint64]*Request{},
		requestsByTicket: map[uint64]*Request{},
		lastRenewalMs:    run.nowMs,
	}
	adaptPoolForReplay(pool)
	a.distinct.rewriteSeatList(pool, run.Definition.Pool.Size)
	vendor := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	document, err := run.replayContract(core.TimeFromMs(run.nowMs), core.TimeFromMs(run.untilMs)).Sign(vendor)
	run.err = err
	public := vendor.Public().(ed25519.PublicKey)
	initialise := &fsmpb.Initialise{
		ClusterId:  replayName,
		VendorKeys: [][]byte{public},
		SigningKey: public,
		Rules:      rules.Newest,
	}
	settings := &fsmpb.Settings{RequestLimit: base.MinRequestLimit}
	for _, body := range []*fsmpb.Body{
		{Kind: &fsmpb.Body_Initialise{Initialise: initialise}},
		{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}},
		{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}},
		{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool, Create: true}}},
		{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: pool.Name, Active: true}}},
	} {
		if refusal := a.execute(body).GetRefusal(); refusal != nil {
			run.err = fmt.Errorf("with %+d seats, the pool's definition would be invalid: %s",
				run.SeatChange, refusals.Detail(refusal))
		}
	}
	for _, name := range groupsOf(pool) {
		if run.MembersOf != nil && slices.Contains(run.newGroups, name) {
			a.execute(fsm.BodyOf(&fsmpb.ChangeGroup{Group: name, Add: run.MembersOf(name), Replace: true}))
		}
	}
	return a
}

// adaptPoolForReplay removes the settings of a pool that must not deny or end a replayed request.
func adaptPoolForReplay(pool *fsmpb.Pool) {
	// Nothing may expire during a replay. Access rules are dropped, because the requests passed them when they were
	// recorded.
	pool.Contract = replayName
	pool.MoreContracts = nil
	pool.ValidUntilMs = 0
	pool.Follow = nil
	pool.Restriction = nil
	pool.Guests = nil
	pool.TtlMax = base.MaxTTL
	pool.TtlDefault = base.MaxTTL
	overrideSettings(pool)
	// An unset TrustCallerGroups means true in a stored pool, but false in a new one, so set it explicitly.
	pool.TrustCallerGroups = new((&pools.Pool{Pool: pool}).TrustsCaller())
	for _, product := range pool.Products {
		// replayContract supplies the Seat and Sessions that were in effect.
		product.Seat = ""
		product.Sessions = 0
		product.Restriction = nil
		product.BorrowRestriction = nil
		product.MaxCheckoutDays = pools.MaxCheckoutDays
	}
}

// replayContract returns an unlimited contract for the pool's products, with the terms that their usage has shown.
func (d *Demand) replayContract(begin, end time.Time) *signed.Contract {
	contract := &signed.Contract{
		ID: replayName, Revision: 1, Customer: replayName, Email: "replay@localhost.invalid",
		Start: begin.AddDate(0, 0, -1).Truncate(time.Second), Expiry: end.AddDate(100, 0, 0).Truncate(time.Second),
		Products: map[string]signed.Product{}, Terms: map[string]signed.Terms{},
	}
	for _, listed := range d.Definition.Pool.Products {
		observed := cmp.Or(d.termsByProduct[listed.Name], &productTerms{model: signed.Floating})
		product := signed.Product{Model: observed.model, Quantity: signed.MaxQuantity}
		terms := observed.terms
		terms.Cost = d.unitsPerSeat(listed.Name)
		if terms.Cost != 0 {
			// The product has no seats of its own, and consumes units of a common product instead.
			terms.Uses = replayUnitsProduct
			product.Quantity = 0
			contract.Products[replayUnitsProduct] = signed.Product{Model: signed.Floating, Quantity: signed.MaxQuantity}
		}
		contract.Products[listed.Name] = product
		if terms.Seat != "" || terms.Cost != 0 {
			contract.Terms[listed.Name] = terms
		}
	}
	if len(contract.Terms) == 0 {
		contract.Terms = nil
	}
	return contract
}

// distinctSeats adapts a pool of shared resources, such as test rigs, for a replay. Such seats are not interchangeable:
// some are requested by name or by value, or are out of service (rules V6, V7).
type distinctSeats struct {
	// requested holds the names and numbers that requests have named.
	requested map[string]bool
}

// distinctSeats returns nil if the pool's seats are interchangeable.
func (d *Demand) distinctSeats() *distinctSeats {
	if !contracts.IsResourceContract(d.Definition.Pool.Contract) {
		return nil
	}
	distinct := &distinctSeats{requested: map[string]bool{}}
	for n := range d.indispensableSeats() {
		distinct.requested[fmt.Sprint(n)] = true
	}
	for _, request := range d.Requests {
		if pools.Selects(request.checkout) {
			distinct.requested[request.checkout.Seat] = true
		}
	}
	if len(d.Definition.Pool.Seats) == 0 && len(distinct.requested) == 0 {
		return nil
	}
	return distinct
}

// rewriteSeatList adapts the list of seats to a pool that was resized from realSize. New seats have no names or
// values, and a smaller pool first keeps the seats that were requested. If s is nil, the pool gets no list.
func (s *distinctSeats) rewriteSeatList(pool *fsmpb.Pool, realSize uint64) {
	realSeats := pool.Seats
	pool.Seats = nil
	if s == nil {
		return
	}
	pool.Contract = contracts.ResourceContractKey(pool.Name) // makes it a pool of shared resources
	if len(realSeats) == 0 {
		// The real pool has no list, so its seats are simply numbered from 1.
		if pool.Size > pools.MaxListedSeats {
			return // there are too many to list
		}
		for n := uint32(1); uint64(n) <= realSize; n++ {
			realSeats = append(realSeats, &fsmpb.OwnSeat{Number: n})
		}
	}
	var requested, others []*fsmpb.OwnSeat
	for _, seat := range realSeats {
		if s.requested[pools.ResourceTitle(seat)] || s.requested[fmt.Sprint(seat.Number)] {
			requested = append(requested, seat)
		} else {
			others = append(others, seat)
		}
	}
	list := slices.Concat(requested, others)
	// New seats get the highest free numbers.
	for number := uint32(pools.MaxSharedResources); uint64(len(list)) < min(pool.Size, pools.MaxListedSeats); number-- {
		if !slices.ContainsFunc(realSeats, func(seat *fsmpb.OwnSeat) bool { return seat.Number == number }) {
			list = append(list, &fsmpb.OwnSeat{Number: number})
		}
	}
	pool.Seats = list[:min(pool.Size, uint64(len(list)))]
}
