package fsmtest

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// This file has test fixtures with pools. A function named ...Body returns a command for the state machine. A function
// named ...Replica returns a state machine that already has a contract, and usually pools of that contract's seats.

// asNewPool makes PoolBody create the pool.
const asNewPool = true

// PoolBody creates or changes a pool.
func PoolBody(p *fsmpb.Pool, create bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Create: create}}}
}

// PoolsBody creates or changes several pools at once.
func PoolsBody(puts ...*fsmpb.PutPool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPools{PutPools: &fsmpb.PutPools{Pools: puts}}}
}

// ActivatePoolBody activates or deactivates a pool.
func ActivatePoolBody(pool string, active bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: pool, Active: active}}}
}

// SeatPool returns a pool for the tests that compare the state machine with a simple model. It sets the optional
// fields, because the model has no defaults. Those tests have two contracts: by convention, the pool named p3 belongs
// to c1, and any other pool to c0.
func SeatPool(name string, size uint64, products ...*fsmpb.PoolProduct) *fsmpb.Pool {
	contract := "c0"
	if name == "p3" {
		contract = "c1"
	}
	return &fsmpb.Pool{
		Name: name, Contract: contract, Size: size, Products: products, TtlMin: 10, TtlMax: 600, TtlDefault: 30,
		QueueLimit: 5, OfferTtl: 20, TicketTtl: 40, TrustCallerGroups: new(true),
	}
}

// SeatReplica returns a replica with contract acme and two active pools. The pool design has 10 floating seats for the
// products a and b. The pool reven has project tokens: two for projects of one user (mono), and one for a team.
func SeatReplica(t TB) *Replica {
	r := NewReplica(t)
	c := NewContract("acme", 1, nil)
	c.Products = map[string]signed.Product{
		"a": {Model: signed.Floating, Quantity: 10}, "b": {Model: signed.Floating, Quantity: 10},
		"mono": {Model: signed.Mono, Quantity: 2}, "team": {Model: signed.Team, Quantity: 1},
	}
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "design", Contract: "acme", Size: 10, QueueLimit: 100,
		Products: []*fsmpb.PoolProduct{
			{Name: "a", Cap: 3, MaxCheckoutDays: 7, LowWater: 1}, {Name: "b"},
		},
	}, asNewPool))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "reven", Contract: "acme", Size: 3, QueueLimit: 100,
		Products: []*fsmpb.PoolProduct{
			{Name: "mono", Cap: 2}, {Name: "team", Cap: 1},
		},
	}, asNewPool))
	r.Must(ActivatePoolBody("design", true))
	r.Must(ActivatePoolBody("reven", true))
	return r
}

// SmallReplica returns a replica with five seats of product f in contract acme, and the given pools
// activated.
func SmallReplica(t TB, pools ...*fsmpb.Pool) *Replica {
	r := replicaAfterOutage(t)
	const revision, quantity = 1, 5
	r.Revise(revision, quantity, Epoch.AddDate(1, 0, 0))
	for _, p := range pools {
		p.Contract = "acme"
		p.QueueLimit = 10
		p.Products = []*fsmpb.PoolProduct{{Name: "f"}}
		r.Must(PoolBody(p, asNewPool))
		r.Must(ActivatePoolBody(p.Name, true))
	}
	return r
}

// Revise loads a revision of the contract acme, with the given quantity of product f.
func (r *Replica) Revise(revision, quantity uint64, expiry time.Time) {
	r.T.Helper()
	c := NewContract("acme", revision, nil)
	c.Expiry = expiry
	c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: quantity}}
	r.Must(ContractBody(MustSign(r.T, c, VendorKey)))
}

// Take requests seats of product f in a SmallReplica. User 0 is called "a", user 1 "b", and so on.
func (r *Replica) Take(pool string, user byte, count uint64) *fsmpb.Outcome {
	r.T.Helper()
	return r.Must(CheckoutBody(&fsmpb.Checkout{
		Pool: pool, Product: "f", User: string('a' + rune(user)), Client: "h", Count: count, Queue: true,
		Holder: Holder(user),
	}))
}

// ChoiceReplica returns a replica for tests in which the state machine chooses a checkout's pool. Its contract acme has
// 1,000 seats each of the products a and b. The test adds the pools with OpenPool.
func ChoiceReplica(t *testing.T) *Replica {
	t.Helper()
	r := NewReplica(t)
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest}}})
	c := NewContract("acme", 1, nil)
	c.Products = map[string]signed.Product{
		"a": {Model: signed.Floating, Quantity: 1000}, "b": {Model: signed.Floating, Quantity: 1000},
	}
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	return r
}

// OpenPool creates and activates a pool with one product of the contract acme.
func (r *Replica) OpenPool(p *fsmpb.Pool, product string) {
	p.Contract = "acme"
	p.Products = []*fsmpb.PoolProduct{{Name: product}}
	p.QueueLimit = pools.MaxQueue
	r.Must(PoolBody(p, asNewPool))
	r.Must(ActivatePoolBody(p.Name, true))
}

// ChoiceCheckout requests seats of product a. If pool is empty, the state machine chooses one.
func ChoiceCheckout(pool string, count uint64) *fsmpb.Body {
	request := &fsmpb.Checkout{
		Pool: pool, Product: "a", User: "ann", Client: "host", Count: count, Queue: true, Holder: Holder(1),
	}
	if pool == "" {
		request.Choice = new(fsmpb.Choice)
	}
	return CheckoutBody(request)
}

// DeskReplica returns a replica with a contract for ten seats of cad and a pool of one seat. terms can
// change the contract before it is signed.
func DeskReplica(t TB, terms func(*signed.Contract)) *Replica {
	t.Helper()
	r := NewReplica(t)
	c := NewContract("acme", 1, nil)
	c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 10}}
	terms(c)
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "desk", Contract: "acme", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}, asNewPool))
	r.Must(ActivatePoolBody("desk", true))
	return r
}

// DeskCheckout returns a request for the seat of a DeskReplica.
func DeskCheckout() *fsmpb.Checkout {
	return &fsmpb.Checkout{Pool: "desk", Product: "cad", User: "ann", Client: "ws", Holder: Holder(1)}
}
