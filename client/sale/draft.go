package sale

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// firstEndedRevision is the first revision of a contract that has already ended. The cluster takes a revision 1 that
// has ended for a mistake.
const firstEndedRevision = 2

// clockSlack is how far the clocks of the sellers and the cluster may differ.
const clockSlack = time.Minute

// Vendor describes the key that will sign a contract.
type Vendor struct {
	// Name is the vendor's name in the cluster, and KeyID the id of the key.
	Name, KeyID string
	// Until and Sessions are the limits of a reseller's key for the product, if they are known. A trial then ends by
	// Until, and the seats share the Sessions.
	Until    time.Time
	Sessions uint64
}

// Draft is the outcome of an order.
type Draft struct {
	// Contract is the one to sign. If the order changes nothing, it equals the stored one.
	Contract *signed.Contract
	// Request places the order, once it has the signed Contract as its Document.
	Request apiv1.CustomerOrder
	// Warnings say what the seller may not have meant.
	Warnings []string

	// Held has the customer's licenses for the product before the order. The order changes Stored, unless that is nil.
	Held   []*License
	Stored *License
	// IsRepeat is set if the cluster already has the order, and Ends if the order refunds the whole license.
	IsRepeat, Ends bool
	// Opens is set if the license starts from the defaults, because nothing was paid for before.
	Opens bool

	order    Order
	customer apiv1.CustomerContracts
	vendor   Vendor
	now      time.Time
	// line has the product's terms, of which orders set only some.
	line signed.Terms
	// before and after are the periods that remain.
	before, after []signed.Period
}

// Next returns the contract that follows from an order, given the customer's contracts as the cluster has them.
func Next(order Order, customer apiv1.CustomerContracts, vendor Vendor, now time.Time) (*Draft, error) {
	if err := order.Validate(); err != nil {
		return nil, err
	}
	d := &Draft{order: order.inWholeSeconds(), customer: customer, vendor: vendor, now: now.UTC().Truncate(time.Second)}
	d.Request.Reference = order.Reference
	if order.Action >= Withhold {
		d.Request.Reference = ""
	} else if order.Action != Sell && order.Reference != "" {
		d.Request.Reference += signed.RefundSuffix
	}
	for _, step := range []func() error{d.readCustomer, d.checkModel, d.chooseLicense, d.writeContract} {
		if err := step(); err != nil {
			return nil, err
		}
	}

	isKnown := customer.ContactAddress != "" || len(customer.Contracts) > 0
	d.Request.Existing = len(d.Held) > 0 || isKnown && (order.isPayment() || order.changesState())
	d.Request.Refund, d.Request.PreparedFrom = order.changesState(), customer.Revision
	d.Warnings = d.warnings()
	return d, nil
}

// readCustomer finds the customer's id, e-mail address and licenses. A new customer's address is in lower case.
func (d *Draft) readCustomer() error {
	found, given := &d.customer, d.order.Email
	name, address := strings.TrimSpace(d.order.Customer), ""
	if signed.CheckEmail("", name) == nil {
		address = strings.ToLower(name)
	}
	found.Customer = cmp.Or(found.Customer, address, name)
	found.ContactAddress = cmp.Or(found.ContactAddress, address, given)
	hasAddress := func(c apiv1.Contract) bool { return strings.EqualFold(given, c.Email) } // from before a rename
	isOther := !strings.EqualFold(given, found.ContactAddress) && !slices.ContainsFunc(found.Contracts, hasAddress)
	if given != "" && isOther {
		return refusedf("If this is another buyer, choose another name. Otherwise, leave out --email.",
			"customer %q has the address %s", found.Customer, found.ContactAddress)
	}

	for _, c := range found.Contracts {
		if _, hasProduct := c.Products[d.order.Product]; hasProduct && c.Vendor == d.vendor.Name {
			l, err := readLicense(c, d.order.Product, d.now)
			if err != nil {
				return err
			}
			d.Held = append(d.Held, l)
		}
	}
	return nil
}

func (d *Draft) writeContract() error {
	o := d.order
	if d.IsRepeat {
		d.Contract = d.Stored.doc
		return nil
	}
	if d.hasPacks() {
		next, err := d.writePacks()
		if err != nil {
			return err
		}
		return d.finish(next)
	}
	old, orders := d.startingPoint()
	d.line = old.Terms[o.Product]
	d.before = remaining(orders.periods(d.line), d.now)

	var next *signed.Contract
	var err error
	if o.TrialDays > 0 || d.Stored != nil && d.Stored.isTrial() && (!o.isPayment() && !o.Expires.After(d.now)) {
		next, err = d.writeTrial(old, orders)
	} else {
		next, err = d.writePurchase(old, orders)
	}
	if err != nil {
		return err
	}
	return d.finish(next)
}

// startingPoint returns the stored contract and its orders, or what a first sale starts from.
func (d *Draft) startingPoint() (*signed.Contract, ledger) {
	if d.Stored == nil {
		borrow := &signed.BorrowTerms{Days: defaultOfflineDays, Moves: new(uint32(MovesPerSeat))}
		return &signed.Contract{
			Products: map[string]signed.Product{d.order.Product: {Model: signed.Floating}},
			Terms:    map[string]signed.Terms{d.order.Product: {Seat: signed.SeatMachine, Borrow: borrow}},
		}, nil
	}
	// Another seller's clock may be ahead.
	limit := d.now.Add(clockSlack)
	for _, o := range d.Stored.orders {
		if !o.Placed.After(limit) {
			d.now = latest(d.now, o.Placed)
		}
	}
	// An order that had bought nothing may have been sent again, for this license or for another.
	isCorrected := func(o signed.Order) bool {
		return d.Stored.boughtNothing(o.Reference) &&
			(o.Reference == d.order.Reference && d.order.isPayment() || d.withOrder(o.Reference) != d.Stored)
	}
	return d.Stored.doc, slices.DeleteFunc(slices.Clone(d.Stored.orders), func(o signed.Order) bool {
		return o.Reference != "" && hasPeriod(o) && isCorrected(o)
	})
}

// writePurchase returns the contract with the order, or nil if it stays as it is.
func (d *Draft) writePurchase(old *signed.Contract, before ledger) (*signed.Contract, error) {
	o := d.order
	orders, err := d.apply(before, o)
	if err != nil {
		return nil, err
	}
	if d.WasRefunded() && o.Action == Sell { // the result doesn't depend on which came first
		orders = orders.withState(signed.Refunded, d.now, d.isOwn)
	}
	d.Opens = o.hasPeriod() && !d.Ends && !slices.ContainsFunc(before, isPaidBase)
	d.after = remaining(orders.periods(d.line), d.now)
	isRecorded := o.Reference != "" && o.Action != Reduce || d.Ends
	if d.Stored != nil && (reflect.DeepEqual(orders, before) || !isRecorded && !d.changesLicense()) {
		return nil, nil
	}

	next := d.withOrders(old, orders.shortened(d.now))
	if d.trialGoesOn(old, orders) {
		next.Sale.Later = d.after
		d.shareSessions(next)
		return next, nil
	}
	return d.withPeriods(next, orders), nil
}

// trialGoesOn reports whether a contract is a running trial whose purchase has yet to start.
func (d *Draft) trialGoesOn(old *signed.Contract, orders ledger) bool {
	hasStarted := func(x signed.Order) bool { return hasPeriod(x) && !x.Start.After(d.now) }
	return old.TrialDays > 0 && !d.Stored.Ended && !d.Ends && !slices.ContainsFunc(orders, hasStarted)
}

func (d *Draft) changesLicense() bool { return !reflect.DeepEqual(d.before, d.after) }

func (d *Draft) apply(orders ledger, o Order) (_ ledger, err error) {
	if o.changesState() {
		orders, err = d.changeState(orders)
	} else {
		orders, err = d.enter(slices.Clone(orders), o)
	}
	orders, _ = orders.placed()
	return orders, err
}

// withOrders returns a copy of a contract with a new sale.
func (d *Draft) withOrders(old *signed.Contract, orders ledger) *signed.Contract {
	next := *old
	next.Sale = &signed.Sale{Product: d.order.Product, Orders: orders, SessionLimit: d.vendor.Sessions}
	if old.Sale != nil && old.Sale.Product == d.order.Product && d.Stored.VendorKey == d.vendor.KeyID {
		next.Sale.SessionLimit = cmp.Or(d.vendor.Sessions, old.Sale.SessionLimit)
	}
	return &next
}

// withPeriods returns a contract that grants d.after, which comes from the orders.
func (d *Draft) withPeriods(c *signed.Contract, orders ledger) *signed.Contract {
	product := d.order.Product
	first := signed.Period{Expiry: d.now, Borrow: d.line.Borrow}
	if len(d.after) > 0 {
		first, c.Sale.Later = d.after[0], d.after[1:]
	} else if all := orders.periods(d.line); len(all) > 0 {
		first = all[len(all)-1]
	}
	if len(d.after) == 0 && first.Ends().After(d.now.Add(-clockSlack)) {
		first.Expiry, first.GraceDays = earliest(first.Expiry, d.now.Add(-clockSlack)), 0
	}
	if !first.Start.After(d.now) {
		// A new start would count as a renewal. A first one is yesterday, to allow for a wrong clock.
		first.Start = earliest(d.now, first.Expiry).Truncate(oneDay).Add(-oneDay)
		if d.Stored != nil && d.Stored.Start.Before(earliest(d.now, first.Expiry)) {
			first.Start = d.Stored.Start
		}
	}

	c = c.During(first)
	if d.Opens || first.Seats == 0 && d.line.Uses == "" {
		c.Products[product] = signed.Product{Model: c.Products[product].Model, Quantity: first.Seats}
		c.Extra = slices.DeleteFunc(slices.Clone(c.Extra), func(x signed.Extra) bool { return x.Product == product })
	}
	d.shareSessions(c)
	return c
}

// shareSessions divides a reseller's limit, which counts running programs, among the seats (rule C2).
func (d *Draft) shareSessions(c *signed.Contract) {
	line, seats := c.Terms[d.order.Product], max(c.Products[d.order.Product].Quantity, 1)
	for _, p := range d.after {
		seats = max(seats, p.Seats)
	}
	if limit := c.Sale.SessionLimit; limit > 0 && line.Seat != signed.SeatSession {
		line.Sessions = uint32(min(max(limit/seats, 1), signed.MaxSessions))
		c.Terms = maps.Clone(c.Terms)
		c.Terms[d.order.Product] = line
	}
}

// finish checks that the seller may change the contract, and numbers it. next is nil if it stays as it is.
func (d *Draft) finish(next *signed.Contract) error {
	switch {
	case next == nil:
		d.Contract = d.Stored.doc
		return nil
	case d.Stored == nil || next.ID == "":
		d.Contract = next
		return d.startContract()
	}

	stored := d.Stored
	pending := slices.Clone(stored.Later)
	if stored.Next != nil {
		pending = slices.Insert(pending, 0, *stored.Next)
	}
	i := slices.IndexFunc(pending, func(x apiv1.NextRevision) bool { return x.Revision != stored.Revision })
	if i >= 0 && len(d.after) > 0 { // an order that ends the license cancels the pending revisions too (rule C3)
		return d.needsFileError("has a revision that starts on " + humanize.FirstDay(pending[i].Start))
	}
	if len(next.Products)+len(next.Users) > 1 && d.order.Contract == "" {
		return refusedf("To change it anyway, add --contract "+stored.ID+".",
			"contract %s has more than %s, and its dates apply to all of it", stored.ID, d.order.Product)
	}
	next.Revision, next.Answers = max(next.Revision, stored.HighestRevision)+1, nil
	d.Contract = next
	return nil
}

func (d *Draft) needsFileError(reason string) error {
	return refusedf("Sign its next revision with `licet vendor sign`, and add that file.",
		"contract %s %s", d.Stored.ID, reason)
}

// startContract names a new contract. Its id is the same for every seller, so that only one of them succeeds.
func (d *Draft) startContract() error {
	c, o := d.Contract, d.order
	c.Customer, c.Email, c.Revision = d.customer.Customer, d.customer.ContactAddress, 1
	if len(d.after) == 0 {
		c.Revision = firstEndedRevision
	}
	if c.Email == "" {
		return &Error{
			Kind: ErrInvalid, Detail: fmt.Sprintf("%q is neither a customer nor an e-mail address", c.Customer),
			Next: "For a new customer, add --email. `licet customer list` shows the others.",
		}
	}

	isTaken := func() bool {
		return slices.ContainsFunc(d.customer.Contracts, func(x apiv1.Contract) bool {
			return bareID(x) == c.ID && x.Vendor == d.vendor.Name
		})
	}
	if o.Contract != "" && d.Stored == nil && !o.changesState() {
		c.ID = o.Contract
		if err := signed.CheckName("--contract", c.ID); err != nil {
			return invalidf("%v", err)
		}
		if isTaken() {
			return refusedf("Give each product an id of its own in --contract.",
				"contract %s doesn't have %s", c.ID, o.Product)
		}
		return nil
	}
	first := fmt.Sprintf("%.16s-%.6x", o.Product, sha256.Sum256([]byte(o.Product+" "+c.Customer)))
	c.ID = first
	for n := 2; isTaken(); n++ {
		c.ID = fmt.Sprint(first, "-", n)
	}
	return nil
}
