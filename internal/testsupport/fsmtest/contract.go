package fsmtest

import (
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
)

// NewContract returns a contract that is valid for a year from Epoch. Callers may change it.
func NewContract(id string, revision uint64, users map[string]uint64) *signed.Contract {
	return &signed.Contract{
		ID: id, Revision: revision, Customer: "ProMyze customer", Email: "it@example.com",
		Start: Epoch, Expiry: Epoch.AddDate(1, 0, 0), Users: users,
	}
}

// SeatContract returns a contract for the products, which started a day before Epoch.
func SeatContract(id string, products map[string]signed.Product) *signed.Contract {
	c := NewContract(id, 1, nil)
	c.Start = Epoch.AddDate(0, 0, -1)
	c.Products = products
	return c
}

// MustSign returns the signed document of a contract.
func MustSign(t TB, c *signed.Contract, key ed25519.PrivateKey) string {
	t.Helper()
	document, err := c.Sign(key)
	if err != nil {
		t.Fatalf("sign contract: %v", err)
	}
	return document
}

// ContractBody returns a command that loads a signed contract.
func ContractBody(document string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}}
}

// BoundContractBody returns a command that imports a contract bound to the given cluster key.
func BoundContractBody(t TB, c *signed.Contract, vendor, cluster ed25519.PrivateKey) *fsmpb.Body {
	t.Helper()
	binding, err := c.Bind(PublicKey(cluster)).Sign(vendor)
	if err != nil {
		t.Fatal(err)
	}
	body := ContractBody(MustSign(t, c, vendor))
	body.GetPutContract().Binding = binding
	return body
}

// Term is a revision of the contract acme. Start and Expiry count days from Epoch.
type Term struct {
	Revision      uint64
	Start, Expiry int
}

// Body returns a command that loads the revision. The revision takes effect at its start date.
func (x Term) Body(t TB) *fsmpb.Body {
	t.Helper()
	c := NewContract("acme", x.Revision, map[string]uint64{"primary": x.Revision})
	c.Start = Epoch.AddDate(0, 0, x.Start)
	c.Expiry = Epoch.AddDate(0, 0, x.Expiry)
	body := ContractBody(MustSign(t, c, VendorKey))
	body.GetPutContract().Waits = true
	return body
}

// CustomerBody wraps a ChangeCustomer command.
func CustomerBody(cmd *fsmpb.ChangeCustomer) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ChangeCustomer{ChangeCustomer: cmd}}
}

// CustomersReplica returns a replica in which each customer has a contract, an instance and a pool. The contract and
// the pool have the customer's name. Two names are special: "plain" gets no administrator's token, and so is not a
// hosted customer, and the contract of "generous" allows 1,000 sessions on a seat.
func CustomersReplica(t TB, customers ...string) *Replica {
	r := NewReplica(t)
	for _, name := range customers {
		c := NewContract(name, 1, map[string]uint64{"primary": 1})
		c.Customer = name
		c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}}
		c.Terms = map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
		if name == "generous" {
			c.Terms["f"] = signed.Terms{Seat: signed.SeatPerson, Sessions: 1000}
		}
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
		r.Must(InstanceBody(name, "main", Primary(1)))
		r.OpenPoolOfOne(name, name)
		if name != "plain" {
			r.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: name}))
		}
	}
	// A replica checks its counts after every command until its log has checkedSteps entries. That is slow, and the
	// callers apply many commands, so make the log that long now.
	r.Log = make([][]byte, checkedSteps)
	return r
}

// OpenPoolOfOne creates and activates a pool with one seat of product f.
func (r *Replica) OpenPoolOfOne(contract, name string) {
	p := SeatPool(name, 1, &fsmpb.PoolProduct{Name: "f"})
	p.Contract = contract
	p.QueueLimit = pools.MaxQueue
	r.Must(PoolBody(p, true))
	r.Must(ActivatePoolBody(name, true))
}

// SeatOrTicket requests a seat of product f, and joins the queue if none is free.
func SeatOrTicket(pool, user string) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: pool, Product: "f", User: user, Client: "h", Count: 1, Queue: true, Holder: Holder(1),
	})
}

// MeterOf returns the use of a product or area in the month of a time, up to the state's clock.
func MeterOf(v *fsm.View, c *contracts.Contract, name string, month time.Time) *usage.Meter {
	lines := v.Metered(c, base.MonthOf(month), v.Clock().Wall())
	return lines[slices.IndexFunc(lines, func(m *usage.Meter) bool { return m.Product == name })]
}
