package company

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// setUpCustomers simulates a vendor who hosts licet. Each customer gets a contract, a pool and a token, and all have
// the same user names. A tenth of the people work each day. In the last hours, all of them check out a seat, and one
// more person is denied.
func (c *company) setUpCustomers() {
	for i := range c.Customers {
		name := fmt.Sprintf("customer-%03d", i)
		c.createHostedCustomer(name)
		c.scheduleCustomerCheckouts(name)
	}
}

// createHostedCustomer creates a customer's contract and pool, which both get the customer's name, and a token.
func (c *company) createHostedCustomer(name string) {
	document, err := (&signed.Contract{
		ID:       name,
		Revision: 1,
		Customer: name,
		Email:    "it@example.com",
		Start:    c.From.UTC().Truncate(day),
		Expiry:   c.Until.UTC().Truncate(day).AddDate(1, 0, 0),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: uint64(c.People)}},
	}).Sign(c.Vendor)
	c.fail(err)
	c.sendAsOperator(
		&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}},
	)
	c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
		Name:     name,
		Contract: name,
		Size:     uint64(c.People),
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		TtlMax:   base.MaxTTL,
	}}}})
	c.sendAsOperator(
		&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: name, Active: true}}},
	)
	c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
		Name:  "admin",
		Role:  string(roles.SiteOperator),
		Hash:  c.randomBytes(32),
		Scope: &fsmpb.TokenScope{Customer: name},
	}}})
}

// scheduleCustomerCheckouts schedules the checkouts in a customer's pool, for one more person than it has seats.
func (c *company) scheduleCustomerCheckouts(pool string) {
	for person := range c.People + 1 {
		// Spread the final checkouts over three hours, which end an hour before the history does.
		offset := 3 * time.Hour * time.Duration(person) / time.Duration(c.People)
		finalCheckout := c.Until.Add(-4*time.Hour + offset)
		c.scheduleAt(finalCheckout, func() { c.holdSeatForDay(pool, person) })
		if worksDaily := person%10 == 0; !worksDaily {
			continue
		}
		for at := finalCheckout.Add(-day); at.After(c.From); at = at.Add(-day) {
			c.scheduleAt(at, func() { c.holdSeatForDay(pool, person) })
		}
	}
}

// holdSeatForDay has somebody keep a seat for eight hours.
func (c *company) holdSeatForDay(pool string, person int) {
	checkout := &fsmpb.Checkout{
		Pool:    pool,
		Product: "cad",
		User:    fmt.Sprint("user-", person),
		Client:  fmt.Sprint("ws-", person),
		Ttl:     base.MaxTTL,
		Holder:  c.randomBytes(leases.HandleHashSize),
	}
	outcome := c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	checkIn := &fsmpb.CheckIn{Lease: outcome.GetLease().GetLease().GetId(), Holder: checkout.Holder}
	c.scheduleAfter(
		8*time.Hour,
		func() { c.must(c.sendAsProgram(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: checkIn}})) },
	)
}
