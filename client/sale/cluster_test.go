package sale_test

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/fsm/signed"
)

var vendorKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func day(n int) time.Time { return time.Date(2030, 1, 1+n, 0, 0, 0, 0, time.UTC) }

func noon(n int) time.Time { return day(n).Add(12 * time.Hour) }

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// stored is a contract as a cluster keeps it.
type stored struct {
	document   string
	periods    []*signed.Contract
	references []string
	purchases  []apiv1.Purchase
}

// cluster keeps Ann's contracts for cad.
type cluster struct {
	t         failer
	contracts []*stored
}

// load signs a contract and reads it back, so that only what the document has counts.
func (c *cluster) load(contract *signed.Contract, reference string) *stored {
	c.t.Helper()
	document, signErr := contract.Sign(vendorKey)
	doc, readErr := signed.ReadContract(document)
	if err := errors.Join(signErr, readErr); err != nil {
		c.t.Fatalf("signing %+v: %v", contract, err)
	}
	i := slices.IndexFunc(c.contracts, func(x *stored) bool { return x.periods[0].ID == doc.ID })
	if i < 0 {
		i, c.contracts = len(c.contracts), append(c.contracts, new(stored))
	} else if old := c.contracts[i]; old.document != document && doc.Revision <= old.periods[0].Revision {
		c.t.Fatalf("revision %d has changed", doc.Revision)
	}
	x := c.contracts[i]
	x.document, x.periods = document, append([]*signed.Contract{doc}, doc.LaterPeriods()...)
	if reference != "" && !slices.Contains(x.references, reference) {
		x.references = append(x.references, reference)
	}
	return x
}

func (x *stored) from(now time.Time) []*signed.Contract {
	periods := x.periods
	for len(periods) > 1 && !periods[1].Start.After(now) {
		periods = periods[1:]
	}
	return periods
}

func (c *cluster) held(now time.Time) (out apiv1.CustomerContracts) {
	for _, x := range c.contracts {
		periods := x.from(now)
		doc := periods[0]
		contract := apiv1.Contract{
			ID: doc.ID, Revision: doc.Revision, HighestRevision: doc.Revision, Document: x.document,
			Start: doc.Start, Expiry: doc.Expiry, Ends: doc.Ends(),
			Ended: !doc.Ends().After(now), TrialDays: doc.TrialDays,
			Products:   map[string]apiv1.Product{"cad": {Quantity: doc.Products["cad"].Quantity}},
			References: x.references, Purchases: x.purchases,
		}
		if doc.Counts("cad") {
			contract.Products["cad"] = apiv1.Product{Uses: new(apiv1.Allowance)}
		}
		if len(periods) > 1 {
			contract.Next = &apiv1.NextRevision{Revision: doc.Revision, Start: periods[1].Start}
		}
		if doc.Sale != nil {
			contract.Orders = make([]apiv1.SignedOrder, len(doc.Sale.Orders))
		}
		out.Contracts = append(out.Contracts, contract)
	}
	return out
}

func (c *cluster) try(now time.Time, order sale.Order) error {
	c.t.Helper()
	order.Customer, order.Product = "ann@example.com", "cad"
	d, err := sale.Next(order, c.held(now), sale.Vendor{}, now)
	if err == nil {
		c.load(d.Contract, d.Request.Reference)
	}
	return err
}

func (c *cluster) sell(now time.Time, order sale.Order) {
	c.t.Helper()
	if err := c.try(now, order); err != nil {
		c.t.Fatalf("%+v: %v", order, err)
	}
}

// grant is what Ann can run at some time.
type grant struct {
	seats   uint64
	edition string
	updates time.Time
	isTrial bool
}

func (c *cluster) at(t time.Time) (g grant) {
	for _, x := range c.contracts {
		if doc := x.from(t)[0]; !doc.Start.After(t) && doc.Ends().After(t) {
			g.seats += doc.Products["cad"].Quantity
			g.edition, g.updates, g.isTrial = doc.Terms["cad"].Values["edition"], doc.Updates["cad"], doc.TrialDays > 0
		}
	}
	return g
}

// expect checks the seats and the edition, such as "2pro", at noon of some days.
func (c *cluster) expect(want map[int]string) {
	c.t.Helper()
	for n, text := range want {
		if g := c.at(noon(n)); fmt.Sprint(g.seats)+g.edition != text {
			c.t.Fatalf("on day %d, Ann has %+v, want %s", n, g, text)
		}
	}
}

func edition(name string) map[string]string { return map[string]string{"edition": name} }

func refund(reference string) sale.Order {
	return sale.Order{Reference: reference, Action: sale.Refund}
}
