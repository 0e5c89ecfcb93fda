package fsmtest

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Purchases is a state machine for tests in which a pool gets its seats from several contracts. By convention, the
// contracts are called "a", "b" and so on, the pool "both", and the product "cad".
type Purchases struct {
	*Replica
	// Docs has the latest revision of each contract, by id.
	Docs map[string]*signed.Contract
}

// PurchaseContract returns a contract with quantity seats of the product cad, and three times as many units. Two more
// products are paid for with the units: a seat of modeller takes cost units, and a seat of solver twice as many.
func PurchaseContract(id string, quantity, cost uint64) *signed.Contract {
	c := SeatContract(id, map[string]signed.Product{
		"cad": {Model: signed.Floating, Quantity: quantity}, "units": {Model: signed.Floating, Quantity: 3 * quantity},
		"modeller": {Model: signed.Floating}, "solver": {Model: signed.Floating},
	})
	c.GraceDays = 0
	c.Terms = map[string]signed.Terms{
		"modeller": {Uses: "units", Cost: cost}, "solver": {Uses: "units", Cost: 2 * cost},
	}
	return c
}

// TwoPurchases returns a replica with three seats of cad until the tenth day, two more for a year, and a
// pool "both" of all five. change can alter each contract before it is signed.
func TwoPurchases(t *testing.T, change func(*signed.Contract)) *Purchases {
	t.Helper()
	m := &Purchases{replicaAfterOutage(t), map[string]*signed.Contract{}}
	const unitsPerSeat = 2
	a := PurchaseContract("a", 3, unitsPerSeat)
	b := PurchaseContract("b", 2, unitsPerSeat)
	a.Expiry = Epoch.AddDate(0, 0, 10)
	for _, c := range []*signed.Contract{a, b} {
		change(c)
		m.Load(c)
	}
	const shared = false
	size := a.Products["cad"].Quantity + b.Products["cad"].Quantity
	m.CreatePool("both", size, shared, []string{"a", "b"}, "cad")
	return m
}

// Unchanged is the argument of TwoPurchases that leaves the contracts as they are.
func Unchanged(*signed.Contract) {}

// BriefCheckout asks for seats with a lease that ends before any contract does.
func BriefCheckout(user string, count uint64) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: "both", Product: "cad", User: user, Client: "ws", Holder: Holder(1), Count: count, Ttl: 60,
	})
}

// Load signs and loads a contract.
func (m *Purchases) Load(doc *signed.Contract) {
	m.Docs[doc.ID] = doc
	m.Must(ContractBody(MustSign(m.T, doc, VendorKey)))
}

// CreatePool creates and activates a pool whose leases, offers and tickets last as long as possible.
func (m *Purchases) CreatePool(name string, size uint64, shared bool, contracts []string, products ...string) {
	p := &fsmpb.Pool{
		Name: name, Contract: contracts[0], MoreContracts: contracts[1:], Size: size, Shared: shared,
		QueueLimit: 4, TtlMax: base.MaxTTL, TtlDefault: base.MaxTTL, OfferTtl: base.MaxTTL, TicketTtl: base.MaxTTL,
	}
	for _, x := range products {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: x, MaxCheckoutDays: 30})
	}
	m.createAndActivatePool(p)
}

func (m *Purchases) createAndActivatePool(p *fsmpb.Pool) {
	const create, active = true, true
	m.Must(PoolBody(p, create))
	m.Must(ActivatePoolBody(p.Name, active))
}

// Redefine returns a command that changes the pool "both".
func (m *Purchases) Redefine(change func(*fsmpb.Pool)) *fsmpb.Body {
	p := m.State.PoolDefinition("both")
	spec := store.Clone(p.Pool)
	change(spec)
	const create = false
	return PoolBody(spec, create)
}

// Expire applies Expire commands until nothing is due.
func (m *Purchases) Expire() {
	for {
		dueMs, ok := m.State.View().NextDue()
		if !ok || dueMs > m.Now.UnixMilli() {
			return
		}
		m.Must(ExpireBody())
	}
}

// Advance moves the clock forward, and checks that one Expire command ends all that is due.
func (m *Purchases) Advance(d time.Duration) {
	m.Now = m.Now.Add(d)
	if m.Must(ExpireBody()).GetExpired().More {
		m.T.Fatal("more is due after one Expire command, want nothing")
	}
}

// Sale describes a contract for Quantity seats of cad. If Cost is set, the contract grants Quantity units instead, and
// each seat takes Cost of them.
type Sale struct {
	Quantity, Overdraft, Cost uint64
	Terms                     signed.Terms
	// OldVersionsOnly limits the contract to versions of cad that were released by Epoch, when the test's clock starts.
	OldVersionsOnly bool
	// EndsSoon makes the contract end 30 seconds after Epoch.
	EndsSoon bool
	// BoundBy, if set, is the vendor key that binds the contract to this cluster.
	BoundBy ed25519.PrivateKey
}

// NewPurchases returns a replica with a contract for each sale, called a, b and so on. It marks the test as
// parallel, and checks at its end that the state can be restored from a snapshot.
func NewPurchases(t *testing.T, sales ...Sale) *Purchases {
	t.Helper()
	t.Parallel()
	m := &Purchases{replicaAfterOutage(t), map[string]*signed.Contract{}}
	for i, x := range sales {
		m.Sell(contractID(i), x)
	}
	t.Cleanup(func() { CheckRestored(t, m.State) })
	return m
}

// Sell loads a sale as the next revision of a contract.
func (m *Purchases) Sell(id string, sale Sale) {
	product := signed.Product{Model: signed.Floating, Quantity: sale.Quantity, Overdraft: sale.Overdraft}
	doc := SeatContract(id, map[string]signed.Product{"cad": product})
	if sale.Cost > 0 {
		doc.Products["units"] = product
		doc.Products["cad"] = signed.Product{Model: signed.Floating}
		sale.Terms.Uses = "units"
		sale.Terms.Cost = sale.Cost
	}
	if !sale.Terms.IsZero() {
		doc.Terms = map[string]signed.Terms{"cad": sale.Terms}
	}
	if sale.OldVersionsOnly {
		doc.Updates = map[string]time.Time{"cad": Epoch}
	}
	if sale.EndsSoon {
		doc.Expiry = Epoch.Add(30 * time.Second)
		doc.GraceDays = 0
	}
	if old := m.Docs[id]; old != nil {
		doc.Revision = old.Revision + 1
	}
	m.Docs[id] = doc
	if sale.BoundBy == nil {
		m.Load(doc)
	} else {
		m.Must(BoundContractBody(m.T, doc, sale.BoundBy, ClusterKey))
	}
}

// Open creates and activates a pool of cad. It is called "both" unless p says otherwise.
func (m *Purchases) Open(p *fsmpb.Pool, contracts ...string) {
	if p.Name == "" {
		p.Name = "both"
	}
	p.Contract = contracts[0]
	p.MoreContracts = contracts[1:]
	p.QueueLimit = 10
	p.Products = []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 7}}
	m.createAndActivatePool(p)
}

// Checkout requests cad, by default one seat in the pool "both". Like a node, it copies the request's proof and
// trusted keys to the command.
func (m *Purchases) Checkout(user string, request *fsmpb.Checkout) *fsmpb.Outcome {
	m.T.Helper()
	if request == nil {
		request = new(fsmpb.Checkout)
	}
	request.Product = "cad"
	request.User = user
	request.Client = "ws"
	request.Holder = Holder(1)
	if request.Pool == "" {
		request.Pool = "both"
	}
	m.Requests++
	c := MustCommand(m.T, fmt.Sprint("ask", m.Requests), CheckoutBody(request))
	c.Proof = request.Proof
	c.TrustedKeys = request.TrustedKeys
	c.Anchor = DefaultHomeNode // the node that received the checkout
	const term = 1
	outcomes, err := m.State.Apply(m.State.LastIndex+1, term, MustEntry(m.T, term, m.Now, c))
	if err != nil {
		m.T.Fatal(err)
	}
	return outcomes[0]
}

// WantLease is like Checkout, but fails the test unless the user gets a lease.
func (m *Purchases) WantLease(user string, request *fsmpb.Checkout) *fsmpb.Outcome {
	m.T.Helper()
	o := m.Checkout(user, request)
	if o.GetLease() == nil {
		m.T.Fatalf("%s gets no seat: %v", user, o)
	}
	return o
}

// WantUse checks how many seats or units of a product are in use in the contracts a, b and so on.
func (m *Purchases) WantUse(product string, want ...uint64) {
	m.T.Helper()
	for i, n := range want {
		id := contractID(i)
		Equal(m.T, "the use of contract "+id, m.State.UseOfLine(id, product).Used, n)
	}
}

// contractID returns "a" for 0, "b" for 1, and so on.
func contractID(i int) string { return string(rune('a' + i)) }
