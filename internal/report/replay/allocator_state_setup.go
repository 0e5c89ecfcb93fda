package replay

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A replay sends a pool's recorded requests to a copy of the pool with another size, to see who would have got seats.
// This file sets up that copy, in a private instance of licet's state machine.

// newStateAllocator creates a state machine that has only the given pool and a contract for it.
func newStateAllocator(run *simulation, pool *fsmpb.Pool) *stateAllocator {
	a := &stateAllocator{
		run:              run,
		state:            fsm.New(),
		handle:           make([]byte, seats.HandleHashSize),
		distinct:         run.distinctSeats(),
		requestsByLease:  map[uint64]*Request{},
		requestsByTicket: map[uint64]*Request{},
		lastRenewalMs:    run.nowMs,
	}
	adaptPoolForReplay(pool)
	a.distinct.rewriteSeatList(pool, run.Definition.Pool.Size)
	a.installPool(pool)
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
	pool.TtlMax = base.MaxTTL
	pool.TtlDefault = base.MaxTTL
	overrideSettings(pool)
	// An unset TrustCallerGroups means true in a stored pool, but false in a new one, so set it explicitly.
	stored := &seats.Pool{Pool: pool}
	pool.TrustCallerGroups = new(stored.TrustsCaller())
	for _, product := range pool.Products {
		// Seat and Sessions say which sessions share a seat. replayContract supplies the values that were in effect.
		product.Seat = ""
		product.Sessions = 0
		product.Restriction = nil
		product.BorrowRestriction = nil
		product.MaxCheckoutDays = seats.MaxCheckoutDays
	}
}

// installPool initialises the state machine, loads a contract that a dummy vendor has signed, and creates and
// activates the pool. It records a failure in a.run.err.
func (a *stateAllocator) installPool(pool *fsmpb.Pool) {
	run := a.run
	vendor := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	document, err := run.replayContract(calc.TimeFromMs(run.nowMs), calc.TimeFromMs(run.untilMs)).Sign(vendor)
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
