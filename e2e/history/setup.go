// Package history records the requests of clients and the responses that they got, and checks with porcupine whether
// that history is linearizable. It is not a stable API.
//
// The state machine of package fsm defines the correct responses; its own tests show that it keeps the rules. Nothing
// expires in the model, so the pool's times must be far longer than the history, and nobody else may use its contract.
// Ids are shared with whatever else the cluster does, so they only have to increase in the order found (rule K6).
package history

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Setup describes the objects that a history uses: a contract with instances, and its one active pool.
type Setup struct {
	// Contract and Pool are names. Each is a part of the history that is linearizable by itself.
	Contract, Pool string
	// Users is the number of named users that the instances share.
	Users uint64
	// Size and QueueLimit are the pool's; no product's Quantity is less than Size.
	Size       uint64
	QueueLimit uint32
	Products   []Product
}

// Product is a floating product of the pool.
type Product struct {
	Name          string
	Quantity, Cap uint64
	// Days is the longest borrow period.
	Days uint32
}

const (
	// Area is the contract's only area.
	Area = "primary"
	// TTL is the lifetime of leases, offers and tickets in seconds. It is longer than any history.
	TTL = 24 * 3600
)

// Default returns a setup that is small enough for clients to compete for seats.
func Default() Setup {
	return Setup{
		Contract: "history", Pool: "history", Users: 12, Size: 4, QueueLimit: 4,
		Products: []Product{{Name: "cad", Quantity: 8, Days: 2}, {Name: "sim", Quantity: 8, Cap: 2}},
	}
}

// Document returns the unsigned contract.
func (s *Setup) Document() *signed.Contract {
	c := &signed.Contract{
		ID: s.Contract, Revision: 1, Customer: "ACME", Email: "licenses@acme.example",
		Start: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		Users: map[string]uint64{Area: s.Users}, Products: map[string]signed.Product{},
	}
	for _, p := range s.Products {
		c.Products[p.Name] = signed.Product{Model: signed.Floating, Quantity: p.Quantity}
	}
	return c
}

// PutPool returns the command that creates or resizes the pool.
func (s *Setup) PutPool(size uint64, create bool) *fsmpb.Body {
	p := &fsmpb.Pool{
		Name: s.Pool, Contract: s.Contract, Size: size, QueueLimit: s.QueueLimit,
		TtlMin: TTL, TtlMax: TTL, TtlDefault: TTL, OfferTtl: TTL, TicketTtl: TTL,
	}
	for _, x := range s.Products {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: x.Name, Cap: x.Cap, MaxCheckoutDays: x.Days})
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Create: create}}}
}

// ActivatePool returns the command that activates the pool.
func (s *Setup) ActivatePool() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: s.Pool, Active: true}}}
}
