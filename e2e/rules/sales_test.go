package rules_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// This file draws a customer's contracts, and calculates what they grant. It uses only the fields of the documents,
// and none of licet's logic.

const (
	// salesGap is the time between two dates on which the customer buys something.
	salesGap = 60 * 24 * time.Hour
	// namedUsers is the area of the named users, and stands for them in place of a product.
	namedUsers = "primary"
)

var productsOnSale = []string{"cad", "cam", "fem"}

// ledger has the revisions of each contract, by number.
type ledger map[string][]*signed.Contract

func (l ledger) add(c *signed.Contract) {
	if slices.Contains(l[c.ID], c) {
		return
	}
	l[c.ID] = append(l[c.ID], c)
	slices.SortFunc(l[c.ID], func(a, b *signed.Contract) int { return cmp.Compare(a.Revision, b.Revision) })
}

// periods returns the last revision for each start of a contract, in order. Shortening a period cancels the later ones.
func (l ledger) periods(id string) (list []*signed.Contract) {
	for _, c := range l[id] {
		switch i := slices.IndexFunc(list, func(x *signed.Contract) bool { return x.Start.Equal(c.Start) }); {
		case i < 0:
			list = append(list, c)
		case c.Expiry.Before(list[i].Expiry):
			list = append(list[:i], c)
		default:
			list[i] = c
		}
		slices.SortFunc(list, func(a, b *signed.Contract) int { return a.Start.Compare(b.Start) })
	}
	return list
}

// current returns the revision of a contract that is valid at a time, or nil.
func (l ledger) current(id string, at time.Time) *signed.Contract {
	for _, c := range slices.Backward(l.periods(id)) {
		if c.Start.After(at) {
			continue
		}
		end := c.Expiry.AddDate(0, 0, int(c.GraceDays))
		if c.TrialDays > 0 {
			end = c.Start.AddDate(0, 0, int(c.TrialDays))
		}
		if at.Before(end) {
			return c
		}
		break
	}
	return nil
}

// valid returns the revisions that are valid at a time.
func (l ledger) valid(at time.Time) (list []*signed.Contract) {
	for _, id := range slices.Sorted(maps.Keys(l)) {
		if c := l.current(id, at); c != nil {
			list = append(list, c)
		}
	}
	return list
}

// quantityAt returns how many seats of a product, or how many named users, a revision has at a time.
func quantityAt(c *signed.Contract, line string, at time.Time) int {
	n := c.Products[line].Quantity + c.Users[line]
	for _, x := range c.Extra {
		if x.Product == line && !at.Before(x.Start) && at.Before(x.Expiry) {
			n += x.Quantity
		}
	}
	return int(n)
}

// sale is a contract or revision that the vendor has signed.
type sale struct {
	*signed.Contract
	kind string
	// arrives is the date on which the shop first sends it.
	arrives time.Time
}

func (s *sale) String() string {
	seats := map[string]string{}
	for name, p := range s.Products {
		seats[name] = fmt.Sprint(p.Quantity, s.Terms[name].Seat)
	}
	return fmt.Sprintf("%s.%d (%s, %s to %s, grace %d, trial %d, seats %v, %d extra, users %v)",
		s.ID, s.Revision, s.kind, s.Start.Format(time.DateOnly), s.Expiry.Format(time.DateOnly),
		s.GraceDays, s.TrialDays, seats, len(s.Extra), s.Users)
}

// seller draws the sales to one customer.
type seller struct {
	*rand.Rand
	signed ledger
	today  time.Time
	// delayed is the last sale if the shop sends it on a later date, and otherwise nil.
	delayed *sale
}

func (s *seller) oneIn(n int) bool { return s.IntN(n) == 0 }

func (s *seller) quantity() uint64 { return 1 + s.Uint64N(3) }

func (s *seller) term() time.Duration { return time.Duration(2+s.IntN(5)) * salesGap }

func (s *seller) product() string { return productsOnSale[s.IntN(len(productsOnSale))] }

// sell draws today's next sale.
func (s *seller) sell() *sale {
	x := &sale{arrives: s.today}
	first := len(s.signed) == 0
	overtaken := s.delayed
	s.delayed = nil
	switch {
	case overtaken != nil:
		x.Contract, x.kind = s.revise(overtaken.ID)
	case first || s.oneIn(5):
		x.Contract, x.kind = s.newContract()
	default:
		// Recent contracts get most of the revisions, so that those meet each other.
		x.Contract, x.kind = s.revise(fmt.Sprint("c", max(1, len(s.signed)-s.IntN(3))))
	}
	x.Revision = uint64(len(s.signed[x.ID])) + 1
	s.signed.add(x.Contract)
	// A trial's days count from its arrival, and an order that arrives after its own expiry is a refund (C3).
	late := s.today.Add(time.Duration(1+s.IntN(2)) * salesGap)
	mayBeLate := !first && overtaken == nil && x.TrialDays == 0 && late.Before(x.Expiry)
	if mayBeLate && (s.oneIn(3) || x.Start.After(s.today) && s.oneIn(2)) {
		x.arrives = late
		s.delayed = x
	}
	return x
}

func (s *seller) newID() string { return fmt.Sprint("c", len(s.signed)+1) }

func (s *seller) newContract() (c *signed.Contract, kind string) {
	c = &signed.Contract{
		ID: s.newID(), Customer: "Acme", Email: "it@acme.example", Start: s.today, Expiry: s.today.Add(s.term()),
		Users: map[string]uint64{}, Products: map[string]signed.Product{}, Terms: map[string]signed.Terms{},
	}
	for range 1 + s.IntN(3) {
		s.addLine(c)
	}
	if s.oneIn(3) {
		c.TrialDays = 45 + 30*s.Uint32N(2)
		return c, "trial"
	}
	c.GraceDays = 10 * s.Uint32N(2)
	return c, "purchase"
}

// addLine adds named users, or seats of a product. A new product may count its seats in another way.
func (s *seller) addLine(c *signed.Contract) {
	if s.oneIn(3) {
		c.Users[namedUsers] += s.quantity()
		return
	}
	name := s.product()
	old, listed := c.Products[name]
	c.Products[name] = signed.Product{Model: signed.Floating, Quantity: old.Quantity + s.quantity()}
	if !listed && s.oneIn(4) {
		c.Terms[name] = signed.Terms{Seat: signed.SeatMachine}
	}
}

// reduce lowers all quantities, and may drop a product.
func (s *seller) reduce(c *signed.Contract) {
	for name, p := range c.Products {
		p.Quantity /= 2
		c.Products[name] = p
	}
	for area, n := range c.Users {
		c.Users[area] = (n + 1) / 2
	}
	if name := s.product(); len(c.Products) > 1 {
		delete(c.Products, name)
		delete(c.Terms, name)
		c.Extra = nil
	}
}

func copyOf(old *signed.Contract) *signed.Contract {
	c := *old
	c.Users, c.Products, c.Terms = maps.Clone(c.Users), maps.Clone(c.Products), maps.Clone(c.Terms)
	c.Extra = slices.Clone(c.Extra)
	return &c
}

// revise draws a sale that changes or follows a contract.
func (s *seller) revise(id string) (c *signed.Contract, kind string) {
	periods := s.signed.periods(id)
	last := periods[len(periods)-1]
	now := s.today.Add(time.Minute)
	open := slices.DeleteFunc(periods, func(x *signed.Contract) bool { return x.TrialDays > 0 || x.Expiry.Before(now) })
	switch {
	case len(s.signed[id]) == 16:
		// Beyond this, licet may ask the vendor to sign a late revision again (C3).
		return s.newContract()
	case last.TrialDays > 0:
		return s.renew(last, s.today, "purchase after a trial")
	case len(open) == 0:
		return s.renew(last, s.today, "late renewal")
	case len(open) < 3 && s.oneIn(3):
		return s.renew(last, last.Expiry, "early renewal")
	}
	old := open[s.IntN(len(open))]
	c = copyOf(old)
	name := s.product()
	switch n := s.IntN(7); {
	case n == 0 && c.Start.Before(now):
		c.GraceDays = 0
		c.Expiry = []time.Time{c.Start, s.today}[s.IntN(2)].Add(time.Second)
		return c, "refund"
	case n <= 2:
		s.reduce(c)
		return c, "reduction"
	case n == 3 && old == last:
		c.Expiry = c.Expiry.Add(s.term())
		return c, "extension"
	case n <= 5 && c.Products[name].Model != "":
		start := s.today.Add(time.Duration(s.IntN(2)) * salesGap)
		extra := signed.Extra{Product: name, Quantity: s.quantity(), Start: start, Expiry: start.Add(salesGap)}
		c.Extra = append(c.Extra, extra)
		return c, "extra seats"
	}
	s.addLine(c)
	return c, "more"
}

// renew draws a further period, with the same or other quantities and terms.
func (s *seller) renew(old *signed.Contract, start time.Time, kind string) (*signed.Contract, string) {
	c := copyOf(old)
	c.TrialDays, c.Extra = 0, nil
	c.Start, c.Expiry = start, start.Add(s.term())
	switch name := s.product(); s.IntN(4) {
	case 0:
		s.reduce(c)
	case 1:
		s.addLine(c)
	case 2:
		delete(c.Terms, name)
	}
	if s.oneIn(3) {
		c.ID = s.newID()
		kind += " with a new id"
	}
	return c, kind
}
