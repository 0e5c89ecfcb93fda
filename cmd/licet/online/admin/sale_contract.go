package admin

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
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
	oneDay             = 24 * time.Hour
)

// findCustomer returns the customer's id, e-mail address and contracts. A new customer's address is in lower case.
func (s *sale) findCustomer(c *client.Client) (found apiv1.CustomerContracts, err error) {
	name, address := strings.TrimSpace(s.Args[0]), ""
	if err := signed.CheckText("CUSTOMER", name, signed.MaxCustomer); err != nil {
		return found, s.Usagef("%v", err)
	}
	if signed.CheckEmail("", name) == nil {
		address = strings.ToLower(name)
	}

	answer, err := c.CustomerContracts(s.Ctx(), name)
	if err == nil {
		found = answer.Value
	} else if isNotFound(err) {
		found, err = s.findCustomerOnEarlierNode(c, cmp.Or(address, name))
	}
	if err != nil {
		return found, err
	}

	found.Customer = cmp.Or(found.Customer, address, name)
	given := s.String("email")
	found.ContactAddress = cmp.Or(found.ContactAddress, address, given)
	if given != "" && !strings.EqualFold(given, found.ContactAddress) {
		return found, command.Failf(command.ExitRefused,
			"If this is another buyer, choose another name. Otherwise, leave out --email.",
			"customer %q has the address %s", found.Customer, found.ContactAddress)
	}
	return found, nil
}

// writeContract sets the contract to sign. For a known order, that is the one which the cluster has.
func (s *sale) writeContract(customer apiv1.CustomerContracts, vendor, reference string) (err error) {
	for _, c := range customer.Contracts {
		if _, sellsProduct := c.Products[s.product]; sellsProduct && c.Vendor == vendor {
			s.held = append(s.held, c)
		}
	}
	if err := s.chooseContract(reference); err != nil {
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

	if s.startsAfresh() {
		s.resetTerms()
	}
	if err := cmp.Or(s.setPeriod(), s.setUpdates(), s.setSeats(), s.checkTrial(), s.checkChange()); err != nil {
		return err
	}
	if s.stored == nil || s.isFurtherTrial() {
		return s.startContract(customer)
	}
	return nil
}

// chooseContract finds the contract that the sale changes, whoever has signed it.
func (s *sale) chooseContract(reference string) error {
	var candidates []apiv1.Contract
	named := s.String("contract")
	for _, c := range s.held {
		if slices.Contains(c.References, reference) {
			s.stored, s.isKnownOrder = &c, true
			return nil
		}
		if named == "" || named == c.ID || named == bareID(c) {
			candidates = append(candidates, c)
		}
	}
	if len(candidates) == 0 && named != "" {
		return command.Failf(command.ExitRefused, "Leave out --contract, or take the id from `licet contract list`.",
			"%s has no contract %s for %s", s.Args[0], named, s.product)
	}

	// Running contracts come before ended ones, and purchases before trials.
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

// isRefund reports whether the sale ends the license.
func (s *sale) isRefund() bool {
	end, err := s.lastDay("expires")
	return s.IsSet("expires") && err == nil && !end.After(time.Now())
}

// startsAfresh reports whether the sale follows a refund or replaces a trial, whose terms nobody has paid for.
func (s *sale) startsAfresh() bool {
	return s.stored != nil && !s.isRefund() && (s.isRefunded(*s.stored) || s.stored.TrialDays > 0 && s.IsSet("expires"))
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
}

func (s *sale) changesContract() bool { return !reflect.DeepEqual(s.previous, s.contract) }

// isFurtherTrial reports whether the sale's trial needs a contract of its own, because no revision restarts a trial.
func (s *sale) isFurtherTrial() bool {
	if !s.IsSet("trial-days") || !s.stored.Ended {
		return false
	}
	added := time.Duration(int64(s.contract.TrialDays)-int64(s.stored.TrialDays)) * oneDay
	return s.stored.Expiry.Add(added).Before(time.Now())
}

// startContract makes the sale a new contract. Its id is the same for every seller, so that only one of them succeeds.
func (s *sale) startContract(customer apiv1.CustomerContracts) error {
	c := s.contract
	c.Customer, c.Email = customer.Customer, customer.ContactAddress
	if c.Email == "" {
		return command.Usagef("For a new customer, add --email. `licet customer list` shows the others.",
			"%q is neither a customer nor an e-mail address", c.Customer)
	}
	// Starting yesterday allows for a wrong clock.
	c.Start = time.Now().UTC().Truncate(oneDay).Add(-oneDay)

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
	return s.EndTime(flag)
}

func (s *sale) setPeriod() error {
	c := s.contract
	var err, graceErr error
	switch isPurchase, isTrial := s.IsSet("expires"), s.IsSet("trial-days"); {
	case isPurchase && !isTrial:
		err = s.setExpiry()
	case isTrial && !isPurchase:
		c.Expiry = signed.Never
		c.TrialDays, err = s.number("trial-days", 0, 1, signed.MaxTrialDays)
	case isPurchase || s.stored == nil:
		err = s.Usagef("give either --expires, with a date or never, or --trial-days")
	case s.isOver(*s.stored) && s.stored.Next == nil:
		err = command.Failf(command.ExitRefused, "To sell it again, add --expires, with a date or never.",
			"the license of %s for %s has ended", s.Args[0], s.product)
	}
	c.GraceDays, graceErr = s.number("grace-days", c.GraceDays, 0, signed.MaxGraceDays)
	if s.isRefund() {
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
	case !s.Bool("reduce"):
		return s.Usagef("--expires: %s is in the past; to end a license, add --reduce", s.String("expires"))
	case s.stored == nil:
		return command.Failf(command.ExitRefused, "Check the customer and the product with `licet contract list`.",
			"%s has no license for %s that could end", s.Args[0], s.product)
	}

	// A refund ends the license now. Its contract must still start before it expires.
	if earliest := c.Start.Add(time.Second); earliest.After(time.Now()) {
		c.Start = c.Expiry.Add(-oneDay)
	} else if earliest.After(c.Expiry) {
		c.Expiry = earliest
	}
	return nil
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
	c := s.contract
	product, terms := c.Products[s.product], c.Terms[s.product]
	before := uint32(product.Quantity) //nolint:gosec // G115: it is at most MaxQuantity
	seats, seatsErr := s.number("seats", before, 1, signed.MaxQuantity)
	if s.isRefund() && terms.Uses == "" {
		seats, product.Overdraft = 0, 0
	}
	product.Quantity = uint64(seats)
	c.Products[s.product] = product

	borrow := terms.Borrow
	if borrow == nil || borrow.Moves == nil {
		if s.IsSet("offline-days") || s.IsSet("moves") {
			return s.needsFileError("has no terms for activated computers")
		}
		return seatsErr
	}
	if *borrow.Moves == before*movesPerSeat && seats > 0 {
		*borrow.Moves = seats * movesPerSeat
	}
	var daysErr, movesErr error
	borrow.Days, daysErr = s.number("offline-days", borrow.Days, 1, client.Longest)
	*borrow.Moves, movesErr = s.number("moves", *borrow.Moves, 0, math.MaxUint32)
	return cmp.Or(seatsErr, daysErr, movesErr)
}

func (s *sale) needsFileError(reason string) error {
	return command.Failf(command.ExitRefused, "Sign its next revision with `licet vendor sign`, and add that file.",
		"contract %s %s", s.stored.ID, reason)
}

// checkTrial denies a trial, or more days of one, to a customer who has bought the product under any contract.
func (s *sale) checkTrial() error {
	hasBought := slices.ContainsFunc(s.held, func(c apiv1.Contract) bool { return c.TrialDays == 0 })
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
	case reducedBy != "" && !s.Bool("reduce"):
		return command.Failf(command.ExitRefused,
			"Give the new total of seats and the new last day. If you mean to sell less, add --reduce.",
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

// fitKeyLimit bounds what a sale normally leaves open, after a reseller's key has exceeded a limit (rule C2). It
// reports whether it has changed the contract. It never lowers what the flags ask for.
func (s *sale) fitKeyLimit(what, allowed string) bool {
	c := s.contract
	if s.isKnownOrder {
		return false
	}
	if until, err := time.Parse(time.RFC3339, allowed); err == nil && what == "end" {
		// A trial ends after its days, so any later expiry will do.
		expiry := until.UTC().AddDate(0, 0, -int(c.GraceDays))
		fits := c.TrialDays > 0 && expiry.Before(c.Expiry) && time.Now().AddDate(0, 0, int(c.TrialDays)).Before(expiry)
		c.Expiry = expiry
		return fits
	}

	terms, sessions := c.Terms[s.product], s.sessionsWithin(c, what, allowed)
	if terms.Seat == signed.SeatSession || sessions == 0 || sessions == terms.Sessions {
		return false
	}
	s.setSessions(sessions)
	return true
}

// sessionsWithin shares a key's limit, which counts running programs, among the seats. It is 0 for any other limit.
func (s *sale) sessionsWithin(c *signed.Contract, what, allowed string) uint32 {
	limit, err := strconv.ParseUint(allowed, 10, 64)
	if err != nil || what != "products."+s.product {
		return 0
	}
	return uint32(min(limit/max(c.Products[s.product].Quantity, 1), signed.MaxSessions))
}

func (s *sale) setSessions(sessions uint32) {
	terms := s.contract.Terms[s.product]
	terms.Sessions = sessions
	s.contract.Terms[s.product] = terms
}

// reshareKeyLimit gives fewer seats a larger share of a reseller's limit. A dry run without a limit of sessions reveals
// the key's, and so whether the contract's limit came from it or is a term of the sale.
func (s *sale) reshareKeyLimit(c *client.Client, order apiv1.CustomerOrder) {
	old, seats := s.contract.Terms[s.product].Sessions, s.contract.Products[s.product].Quantity
	if old == 0 || seats >= s.previous.Products[s.product].Quantity {
		return
	}

	s.setSessions(0)
	err := s.sign(&order)
	if err == nil {
		_, err = c.AddCustomer(client.WithDryRun(s.Ctx()), order)
	}
	s.setSessions(old)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeVendorKeyLimited {
		what, allowed := e.Facts["what"].String(), e.Facts["allowed"].String()
		if s.sessionsWithin(s.previous, what, allowed) == old {
			s.setSessions(s.sessionsWithin(s.contract, what, allowed))
		}
	}
}
