package sim

import (
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/signed"
)

// The pool "cae" counts units, and has two of three purchases at a time (rules U1, U2).
const unitsBought = 5

var (
	purchases = []string{"u0", "u1", "u2"}
	costs     = map[string]uint64{"modeller": 2, "solver": 3}
)

// stockBodies loads the purchases and makes their pool.
func stockBodies() (bodies []*fsmpb.Body, err error) {
	for _, id := range purchases {
		c := &signed.Contract{
			ID: id, Revision: 1, Customer: "ACME", Email: "licenses@acme.example",
			Start: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
			Products: map[string]signed.Product{"units": {Model: signed.Floating, Quantity: unitsBought}}, Terms: map[string]signed.Terms{},
		}
		for product, cost := range costs {
			c.Products[product], c.Terms[product] = signed.Product{Model: signed.Floating}, signed.Terms{Uses: "units", Cost: cost}
		}
		document, err := c.Sign(vendor)
		if err != nil {
			return nil, err
		}
		bodies = append(bodies, &fsmpb.Body{
			Kind: &fsmpb.Body_PutContract{
				PutContract: &fsmpb.PutContract{Document: document, Rules: contracts.RulesForContract(document)},
			},
		})
	}
	return append(bodies, stockPoolBody(0, true), &fsmpb.Body{
		Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: "cae", Active: true}},
	}), nil
}

// stockPoolBody gives the pool one purchase and the next. Seats of the third have to move.
func stockPoolBody(first int, create bool) *fsmpb.Body {
	body := poolBody("cae", 2*unitsBought, create)
	p := body.GetPutPool().Pool
	p.Contract, p.MoreContracts = purchases[first], []string{purchases[(first+1)%len(purchases)]}
	return body
}

// checkCharges sees that each purchase counts the units that leases and offers are charged with, and
// that those are no more than it has.
func (x *witness) checkCharges() {
	charged := map[string]uint64{}
	add := func(product string, count uint64, charge *fsmpb.Charge) {
		sum := uint64(0)
		for _, part := range charge.GetContracts() {
			charged[part.Name], sum = charged[part.Name]+part.N, sum+part.N
		}
		if sum != count*costs[product] {
			x.world.violate("%d seats of %s are charged with %d units", count, product, sum)
		}
		if len(charge.GetContracts()) > 1 {
			x.world.count("entries with a seat of two purchases")
		}
	}
	for _, l := range x.view.Leases(leases.LeaseFilter{Pool: "cae", Limit: 1000}) {
		add(l.Lease.Product, l.Lease.Count, l.Lease.Charge)
	}
	for _, t := range x.view.Tickets("cae", 0, 1000) {
		if t.Ticket.Offered {
			add(t.Ticket.Ask.Product, t.Ticket.Ask.Count, t.Ticket.Charge)
		}
	}
	for _, id := range purchases {
		c, loaded := x.view.Contract(id)
		if !loaded {
			continue
		}
		for _, line := range x.view.Products(c.Contract) {
			if line.Name == "units" && (line.Used != charged[id] || line.Used > unitsBought) {
				x.world.violate("contract %s counts %d of its %d units, and %d are charged to it", id, line.Used, unitsBought, charged[id])
			}
		}
	}
}
