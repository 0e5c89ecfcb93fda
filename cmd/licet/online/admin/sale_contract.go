package admin

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// This file writes a sale's contract, from what the customer has and from the flags.

const (
	defaultOfflineDays = 30
	movesPerSeat       = 3
	maxAddedDays       = 36500
	oneDay             = 24 * time.Hour
)

// newDraft reads the customer's id, e-mail address and contracts. A new customer's address is in lower case.
func (s *sale) newDraft(c *client.Client) (d draft, err error) {
	found := &d.customer
	name, address := strings.TrimSpace(s.Args[0]), ""
	if err := signed.CheckText("CUSTOMER", name, signed.MaxCustomer); err != nil {
		return d, s.Usagef("%v", err)
	}
	if signed.CheckEmail("", name) == nil {
		address = strings.ToLower(name)
	}

	answer, err := c.CustomerContracts(s.Ctx(), name)
	if err != nil {
		return d, err
	}
	*found = answer.Value

	d.isKnownCustomer = found.ContactAddress != "" || len(found.Contracts) > 0
	found.Customer = cmp.Or(found.Customer, address, name)
	given := s.String("email")
	found.ContactAddress = cmp.Or(found.ContactAddress, address, given)
	if given != "" && !strings.EqualFold(given, found.ContactAddress) {
		return d, command.Failf(command.ExitRefused,
			"If this is another buyer, choose another name. Otherwise, leave out --email.",
			"customer %q has the address %s", found.Customer, found.ContactAddress)
	}
	return d, nil
}

// writeContract sets the contract to sign. For a known order, that is the one which the cluster has.
func (s *sale) writeContract() (err error) {
	for _, c := range s.customer.Contracts {
		if _, sellsProduct := c.Products[s.product]; sellsProduct && c.Vendor == s.vendor {
			s.held = append(s.held, c)
		}
	}
	if err := s.chooseContract(); err != nil {
		return err
	}

	if s.stored == nil {
		borrow := &signed.BorrowTerms{Days: defaultOfflineDays, Moves: new(uint32(movesPerSeat))}
		s.contract = &signed.Contract{
			Products: map[string]signed.Product{s.product: {Model: signed.Floating, Quantity: 1}},
			Terms:    map[string]signed.Terms{s.product: {Seat: signed.SeatMachine, Borrow: borrow}},
		}
	} else if s.previous, err = signed.ReadContract(s.stored.Document); err == nil {
		s.contract, err = signed.ReadContract(s.stored.Document)
	}
	if err != nil || s.isKnownOrder {
		return err
	}

	if s.Bool("refund") {
		return s.refund()
	}
	return s.sell()
}

// sell applies the flags to the contract. If the order's refund has overtaken it, that follows at once, so that the
// result doesn't depend on which came first.
func (s *sale) sell() error {
	if err := s.checkHasLicense(); err != nil {
		return err
	}
	if s.startsAfresh() {
		s.resetTerms()
	}
	err := cmp.Or(s.setPeriod(), s.setUpdates(), s.setSeats(), s.setValues(), s.checkTrial(), s.checkChange())
	if err == nil && (s.stored == nil || s.isFurtherTrial()) {
		err = s.startContract()
	}
	if err != nil {
		return err
	}

	s.purchase = s.describePurchase()
	s.isRefundedOrder = s.hasRefund(s.purchase.Reference)
	if s.isRefundedOrder {
		s.takeBack()
	}
	return nil
}

// chooseContract finds the contract that the sale changes, whoever has signed it.
func (s *sale) chooseContract() error {
	if known := s.contractWithOrder(s.reference()); known != nil && !s.retriesEmptyOrder(*known) {
		s.stored, s.isKnownOrder = known, true
		return nil
	}
	if s.Bool("refund") {
		s.stored = s.contractWithOrder(s.String("order"))
		i := slices.IndexFunc(s.held, func(c apiv1.Contract) bool { return !c.ReadOnly })
		if s.stored == nil && i >= 0 {
			s.stored = &s.held[i] // any of the seller's contracts can keep an early refund
		}
		return nil
	}

	named := s.String("contract")
	if c := s.contractWithOrder(named); c != nil {
		named = c.ID
	}
	candidates := slices.DeleteFunc(slices.Clone(s.held), func(c apiv1.Contract) bool {
		if named != "" {
			return named != c.ID && named != bareID(c)
		}
		if !wasBought(c) {
			return c.ReadOnly // a shop's sale follows somebody else's trial with a contract of its own
		}
		return s.IsSet("add-seats") && s.paysForLicense() // seats with their own period need their own contract
	})
	if len(candidates) == 0 && named != "" && !s.paysForLicense() {
		return command.Failf(command.ExitRefused, "If its first order is still on its way, send this one again "+
			"afterwards. Otherwise, leave out --contract, or take the id from `licet contract list`.",
			"%s has no contract or order %s for %s", s.Args[0], named, s.product)
	}
	return s.chooseAmong(candidates)
}

// chooseAmong prefers running contracts to ended ones, and purchases to trials.
func (s *sale) chooseAmong(candidates []apiv1.Contract) error {
	for _, over := range []bool{false, true} {
		for _, trial := range []bool{false, true} {
			isOther := func(c apiv1.Contract) bool { return s.isOver(c) != over || (c.TrialDays > 0) != trial }
			alike := slices.DeleteFunc(slices.Clone(candidates), isOther)
			if len(alike) > 1 && !over {
				return s.severalContractsError(alike)
			}
			if len(alike) > 0 {
				s.stored = new(slices.MaxFunc(alike, func(a, b apiv1.Contract) int { return a.Ends.Compare(b.Ends) }))
				return nil
			}
		}
	}
	return nil
}

func (s *sale) severalContractsError(list []apiv1.Contract) error {
	var described []string
	for _, c := range list {
		described = append(described, c.ID+" ("+s.describe(c)+")")
	}
	return command.Failf(command.ExitRefused,
		"Name the one to change with --contract. The flags then apply to it alone.",
		"%s has several contracts for %s: %s", s.Args[0], s.product, humanize.AbbreviateList(described))
}

// bareID returns a contract's id without its vendor.
func bareID(c apiv1.Contract) string { return c.ID[strings.Index(c.ID, ":")+1:] }

func (s *sale) isOver(c apiv1.Contract) bool { return c.Ended || s.isRefunded(c) }

// isRefunded reports whether a contract has no seats left, which tells a refund from an expiry.
func (s *sale) isRefunded(c apiv1.Contract) bool {
	product := c.Products[s.product]
	return product.Quantity == 0 && (product.Terms == nil || product.Terms.Uses == "")
}

// endsLicense reports whether the sale has a last day in the past, which refunds the whole license.
func (s *sale) endsLicense() bool {
	end, err := s.lastDay("expires")
	return s.IsSet("expires") && err == nil && !end.After(time.Now())
}

// startsAfresh reports whether the sale follows a refund or replaces a trial, whose terms nobody has paid for.
func (s *sale) startsAfresh() bool {
	switch c := s.stored; {
	case c == nil || s.isKnownOrder || s.endsLicense():
		return false
	case s.addsUp():
		return s.paysForLicense() && (s.isRefunded(*c) || c.TrialDays > 0)
	default:
		wasNeverPaid := c.TrialDays > 0 || c.Ended && s.hasRefund(s.opener().Reference)
		return s.isRefunded(*c) || s.IsSet("expires") && wasNeverPaid
	}
}

// resetTerms gives the product the quantity and the periods of a first sale. It keeps what a seat means.
func (s *sale) resetTerms() {
	c, terms := s.contract, s.contract.Terms[s.product]
	if terms.Uses == "" {
		c.Products[s.product] = signed.Product{Model: c.Products[s.product].Model, Quantity: 1}
	}
	c.Extra = slices.DeleteFunc(c.Extra, func(x signed.Extra) bool { return x.Product == s.product })
	c.GraceDays = 0
	c.Updates = withEntry(c.Updates, s.product, signed.Never, false)
	if borrow := terms.Borrow; borrow != nil && borrow.Moves != nil {
		borrow.Days, *borrow.Moves = defaultOfflineDays, movesPerSeat
	}
	for name := range terms.Values {
		s.setValue(name, "")
	}
}

func (s *sale) changesContract() bool { return !reflect.DeepEqual(s.previous, s.contract) }

// isFurtherTrial reports whether the sale's trial needs a contract of its own, because no revision restarts a trial.
func (s *sale) isFurtherTrial() bool {
	if !s.IsSet("trial-days") || !s.stored.Ended {
		return false
	}
	added := time.Duration(int64(s.contract.TrialDays)-int64(s.stored.TrialDays)) * oneDay
	return s.stored.TrialDays == 0 || s.stored.Expiry.Add(added).Before(time.Now())
}

// startContract makes the sale a new contract. Its id is the same for every seller, so that only one of them succeeds.
func (s *sale) startContract() error {
	c := s.contract
	c.Customer, c.Email = s.customer.Customer, s.customer.ContactAddress
	if c.Email == "" {
		return command.Usagef("For a new customer, add --email. `licet customer list` shows the others.",
			"%q is neither a customer nor an e-mail address", c.Customer)
	}
	// Starting yesterday allows for a wrong clock.
	c.Start = time.Now().UTC().Truncate(oneDay).Add(-oneDay)

	if s.IsSet("contract") && s.paysForLicense() {
		c.ID = s.String("contract")
		if slices.ContainsFunc(s.customer.Contracts, func(x apiv1.Contract) bool { return bareID(x) == c.ID }) {
			return command.Failf(command.ExitRefused, "Give each product an id of its own in --contract.",
				"contract %s doesn't have %s", c.ID, s.product)
		}
		return s.CheckFlag("contract", signed.CheckName)
	}
	first := fmt.Sprintf("%.16s-%.6x", s.product, sha256.Sum256([]byte(s.product+" "+c.Customer)))
	c.ID = first
	for n := 2; slices.ContainsFunc(s.held, func(x apiv1.Contract) bool { return bareID(x) == c.ID }); n++ {
		c.ID = fmt.Sprint(first, "-", n)
	}
	return nil
}

// number returns the value of a flag, or current without the flag.
func (s *sale) number(flag string, current, minimum, maximum uint32) (uint32, error) {
	if !s.IsSet(flag) {
		return current, nil
	}
	n, err := s.Number(flag, uint64(minimum), uint64(maximum))
	return uint32(n), err //nolint:gosec // G115: it is within its bounds
}

// lastDay returns the end of the day in a flag, or signed.Never.
func (s *sale) lastDay(flag string) (time.Time, error) {
	if s.String(flag) == humanize.Never {
		return signed.Never, nil
	}
	return s.TimeFlag(flag, humanize.Reading{End: true, Ahead: true, Dates: true})
}

func (s *sale) setPeriod() error {
	c := s.contract
	var err, graceErr error
	switch isPurchase, isTrial := s.IsSet("expires"), s.IsSet("trial-days"); {
	case s.IsSet("add-days"):
		var days uint32
		days, err = s.number("add-days", 0, 1, maxAddedDays)
		c.Expiry, c.TrialDays = addSeconds(s.paidUntil(), int64(days)*int64(oneDay/time.Second)), 0
	case isPurchase && !isTrial:
		err = s.setExpiry()
	case isTrial && !isPurchase:
		c.Expiry = signed.Never
		c.TrialDays, err = s.number("trial-days", 0, 1, signed.MaxTrialDays)
	case isPurchase || s.stored == nil:
		err = s.Usagef("give either --expires, with a date or never, or --trial-days")
	case s.IsSet("add-seats"):
		if s.isRefunded(*s.stored) {
			c.Expiry = signed.Never // checkHasLicense accepts only a perpetual license without seats
		}
	case s.isOver(*s.stored) && s.stored.Next == nil:
		err = command.Failf(command.ExitRefused, "To sell it again, add --expires, with a date or never.",
			"the license of %s for %s has ended", s.Args[0], s.product)
	}
	c.GraceDays, graceErr = s.number("grace-days", c.GraceDays, 0, signed.MaxGraceDays)
	if s.endsLicense() {
		c.GraceDays = 0 // a refund may repeat the sale's flags
	}
	return cmp.Or(err, graceErr)
}

func (s *sale) setExpiry() (err error) {
	c := s.contract
	if c.Expiry, err = s.lastDay("expires"); err != nil {
		return err
	}
	switch {
	case c.Expiry.After(time.Now()):
		c.TrialDays = 0
		return nil
	case s.addsUp():
		return s.Usagef("--expires: %s is in the past", s.String("expires"))
	case !s.Bool("reduce"):
		return s.Usagef("--expires: %s is in the past; to end a license, add --reduce", s.String("expires"))
	case s.stored == nil:
		return command.Failf(command.ExitRefused, "Check the customer and the product with `licet contract list`.",
			"%s has no license for %s that could end", s.Args[0], s.product)
	}

	s.endLicense()
	return nil
}

// endLicense ends the contract now, or at its expiry if that has passed. It must still start before it expires.
func (s *sale) endLicense() {
	c := s.contract
	c.GraceDays = 0
	if latest := time.Now().UTC().Truncate(time.Second).Add(-time.Minute); c.Expiry.After(latest) {
		c.Expiry = latest // the cluster's clock may be behind
	}
	if earliest := c.Start.Add(time.Second); earliest.After(time.Now()) {
		c.Start = c.Expiry.Add(-oneDay)
	} else if earliest.After(c.Expiry) {
		c.Expiry = earliest
	}
}

func (s *sale) setUpdates() error {
	if !s.IsSet("updates-until") {
		return nil
	}
	until, err := s.lastDay("updates-until")
	s.contract.Updates = withEntry(s.contract.Updates, s.product, until, until.Before(signed.Never))
	return err
}

// withEntry sets or deletes an entry. An empty result is nil, as in a contract that was read from its document.
func withEntry[V any](entries map[string]V, name string, value V, wanted bool) map[string]V {
	if entries == nil {
		entries = map[string]V{}
	}
	entries[name] = value
	if !wanted {
		delete(entries, name)
	}
	if len(entries) == 0 {
		return nil
	}
	return entries
}

func (s *sale) setSeats() error {
	terms := s.contract.Terms[s.product]
	before := s.quantity()
	seats, seatsErr := s.number("seats", before, 1, signed.MaxQuantity)
	switch isNew := s.stored == nil || s.startsAfresh(); {
	case s.IsSet("add-seats"):
		seats, seatsErr = s.number("add-seats", 0, 1, signed.MaxQuantity)
		if !isNew {
			seats += before
		}
	case s.IsSet("add-days") && !isNew && !s.stored.Ended:
		seats = max(seats, before) // a late renewal must not undo a later upgrade
	case s.endsLicense() && terms.Uses == "":
		seats = 0
	}
	s.setQuantity(seats)

	borrow := terms.Borrow
	if borrow == nil || borrow.Moves == nil {
		if s.IsSet("offline-days") || s.IsSet("moves") {
			return s.needsFileError("has no terms for activated computers")
		}
		return seatsErr
	}
	var daysErr, movesErr error
	borrow.Days, daysErr = s.number("offline-days", borrow.Days, 1, client.Longest)
	*borrow.Moves, movesErr = s.number("moves", *borrow.Moves, 0, math.MaxUint32)
	return cmp.Or(seatsErr, daysErr, movesErr)
}

// setQuantity sets the number of seats. The number of moves follows it, unless the vendor has chosen one.
func (s *sale) setQuantity(seats uint32) {
	product, terms := s.contract.Products[s.product], s.contract.Terms[s.product]
	if hasDefaultMoves(s.contract, s.product) {
		*terms.Borrow.Moves = max(seats, 1) * movesPerSeat
	}
	product.Quantity = uint64(seats)
	if seats == 0 && terms.Uses == "" {
		product.Overdraft = 0
	}
	s.contract.Products[s.product] = product
}

func hasDefaultMoves(c *signed.Contract, product string) bool {
	borrow := c.Terms[product].Borrow
	return borrow != nil && borrow.Moves != nil &&
		uint64(*borrow.Moves) == max(c.Products[product].Quantity, 1)*movesPerSeat
}

func (s *sale) setValues() error {
	for _, pair := range s.StringSlice("value") {
		name, value, isPair := strings.Cut(pair, "=")
		if !isPair {
			return s.Usagef("--value: %.80q is not NAME=VALUE, such as edition=pro", pair)
		}
		s.setValue(name, value) // signing checks both
	}
	return nil
}

// setValue sets a custom value, or removes it if it is empty.
func (s *sale) setValue(name, value string) {
	terms := s.contract.Terms[s.product]
	terms.Values = withEntry(terms.Values, name, value, value != "")
	s.contract.Terms = withEntry(s.contract.Terms, s.product, terms, !terms.IsZero())
}

func (s *sale) needsFileError(reason string) error {
	return command.Failf(command.ExitRefused, "Sign its next revision with `licet vendor sign`, and add that file.",
		"contract %s %s", s.stored.ID, reason)
}

// checkTrial denies a trial, or more days of one, to a customer who has bought the product under any contract.
func (s *sale) checkTrial() error {
	hasBought := slices.ContainsFunc(s.held, wasBought)
	if !hasBought || !s.IsSet("trial-days") || !s.changesContract() && !s.isFurtherTrial() {
		return nil
	}
	return command.Failf(command.ExitRefused, "To give them more time, use --expires.",
		"%s has already bought %s, and gets no further trial", s.Args[0], s.product)
}

// checkChange rejects what the flags can't say clearly, and keeps a late repeat of an earlier sale from taking away
// what the customer has paid for.
func (s *sale) checkChange() error {
	old, c := s.previous, s.contract
	if old == nil || !s.changesContract() {
		return nil
	}
	endsNow := !s.stored.Ended && c.Expiry.Before(old.Expiry) && c.Expiry.Before(time.Now())
	reducedBy := s.reducingFlag()
	switch {
	case s.stored.Next != nil && !endsNow: // a refund cancels the pending revisions too (rule C3)
		return s.needsFileError("has a revision that starts on " + humanize.FirstDay(s.stored.Next.Start))
	case len(c.Products)+len(c.Users) > 1 && !s.IsSet("contract"):
		return command.Failf(command.ExitRefused, "To change it anyway, add --contract "+s.stored.ID+".",
			"contract %s has more than %s, and its dates apply to all of it", s.stored.ID, s.product)
	case old.TrialDays > 0:
		return nil
	case reducedBy != "" && !s.Bool("reduce") && !s.Bool("refund"):
		return command.Failf(command.ExitRefused,
			"Give --"+reducedBy+" what they should have in all, or leave it out. If you mean to sell less, add --reduce.",
			"%s has %s, and --%s %s would leave them with less",
			s.Args[0], s.describe(*s.stored), reducedBy, s.String(reducedBy))
	}
	return nil
}

// reducingFlag returns the flag that takes something from a running license, or "".
func (s *sale) reducingFlag() string {
	old, c := s.previous, s.contract
	updates := func(x *signed.Contract) time.Time { return cmp.Or(x.Updates[s.product], signed.Never) }
	switch {
	case s.isOver(*s.stored):
		return ""
	case c.Products[s.product].Quantity < old.Products[s.product].Quantity:
		return "seats"
	case c.Expiry.Before(old.Expiry):
		return "expires"
	case c.Ends().Before(old.Ends()):
		return "grace-days"
	case updates(c).Before(updates(old)):
		return "updates-until"
	}
	return ""
}
