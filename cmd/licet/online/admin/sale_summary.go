package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file puts the outcome of a sale into words, for a vendor who knows nothing of contracts and pools.

const newKeyAdvice = "For a new one, run `licet token create key --license-key --customer CUSTOMER`."

// warnings reports what the seller may not have meant.
func (s *sale) warnings(setup apiv1.CustomerSetup) []string {
	if s.isKnownOrder {
		return nil
	}
	list := s.orderWarning()
	if setup.InForce == nil || s.isOver(*setup.InForce) {
		return list
	}
	if slices.Contains(setup.NewProducts, s.product) {
		list = append(list, "Nobody has bought "+s.product+" before. Check that your program asks for this name.")
	}
	return slices.Concat(list, s.keptSeatsWarning(*setup.InForce), s.keptMovesWarning(), s.lostValuesWarning(),
		s.fewerMovesWarning(*setup.InForce), s.revivalWarning(*setup.InForce), s.carryOverWarning(*setup.InForce),
		s.poolWarnings(setup))
}

// orderWarning is for a new reference that has no effect, because somebody has probably paid for it.
func (s *sale) orderWarning() []string {
	order := "Order " + s.String("order")
	switch {
	case !s.IsSet("order") || s.isRefundedOrder:
		return nil
	case s.isEarlyRefund():
		return []string{order + " for " + s.product + " hasn't arrived. If it does, it will add nothing. " +
			"If you meant another order, check the customer, the product and the reference."}
	case s.IsSet("add-seats") && !s.contract.Ends().After(time.Now()):
		return []string{order + " adds seats to a license that has ended. They work once it is renewed."}
	case s.changesContract():
		return nil
	case s.Bool("refund") || s.Bool("reduce"):
		return []string{order + " leaves nothing to take back."}
	}
	return []string{order + " has bought nothing, because the customer had this already. " +
		"For a further copy, run the command again with --add-seats 1."}
}

// keptSeatsWarning is for a renewal of fewer seats than the license has.
func (s *sale) keptSeatsWarning(after apiv1.Contract) []string {
	seats := after.Products[s.product].Quantity
	if given, _ := s.Number("seats", 1, signed.MaxQuantity); given == 0 || given >= seats {
		return nil
	}
	return []string{fmt.Sprintf("This sale renews all %d seats. If they should have fewer, use --seats with --reduce.",
		seats)}
}

// keptMovesWarning is for added seats that bring no moves, because the vendor has once chosen their number.
func (s *sale) keptMovesWarning() []string {
	x, borrow := s.purchase, s.contract.Terms[s.product].Borrow
	if x == nil || x.Opens || x.Seats == 0 || s.IsSet("moves") || borrow == nil || borrow.Moves == nil {
		return nil
	}
	usual := s.quantity() * movesPerSeat
	if *borrow.Moves >= usual {
		return nil
	}
	return []string{fmt.Sprintf("The added seats bring no moves, because the license has a number of its own. "+
		"For %d a seat, use --moves %d.", movesPerSeat, usual)}
}

// fewerMovesWarning is for a --moves that was meant to add some, but is lower than the license's number.
func (s *sale) fewerMovesWarning(after apiv1.Contract) []string {
	if s.stored == nil || !s.IsSet("moves") {
		return nil
	}
	old, now := s.stored.Products[s.product].Terms, after.Products[s.product].Terms
	if old == nil || now == nil || old.Moves == nil || now.Moves == nil || *now.Moves >= *old.Moves {
		return nil
	}
	return []string{fmt.Sprintf("This lowers the moves from %d to %d a year. To allow one more than before, "+
		"use --moves %d.", *old.Moves, *now.Moves, uint64(*old.Moves)+1)}
}

// lostValuesWarning is for a purchase that doesn't name the edition of the trial or the license that it replaces.
func (s *sale) lostValuesWarning() []string {
	if !s.startsAfresh() || s.IsSet("value") || len(s.previous.Terms[s.product].Values) == 0 {
		return nil
	}
	return []string{"The license no longer has " + describeValues(s.previous.Terms[s.product].Values) +
		". To sell that too, use --value."}
}

func describeValues(values map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, name+"="+values[name])
	}
	return strings.Join(pairs, ", ")
}

// revivalWarning is for a repeated payment without a reference, which looks like a new purchase after a refund.
func (s *sale) revivalWarning(after apiv1.Contract) []string {
	if s.stored == nil || s.IsSet("order") || holdsOnlyRefunds(*s.stored) {
		return nil
	}
	hasEnded := func(c apiv1.Contract) bool { return s.isOver(c) && (c.TrialDays > 0) == (after.TrialDays > 0) }
	if !slices.ContainsFunc(s.held, hasEnded) || !s.isOver(*s.stored) && s.stored.TrialDays == after.TrialDays {
		return nil
	}
	if after.TrialDays > 0 {
		return []string{"An earlier trial of " + s.product + " had ended, and the customer now gets more time."}
	}
	return []string{"This sale brings back a license that had ended, perhaps by a refund. " +
		"With --order, a repeated payment changes nothing."}
}

// carryOverWarning is for a late renewal, because a shop's refund can look like an expiry.
func (s *sale) carryOverWarning(after apiv1.Contract) []string {
	if s.stored == nil || !s.stored.Ended || s.startsAfresh() {
		return nil
	}
	var kept []string
	product := after.Products[s.product]
	if product.Quantity > 1 && !s.IsSet("seats") {
		kept = append(kept, fmt.Sprint("--seats ", product.Quantity))
	}
	if after.GraceDays > 0 && !s.IsSet("grace-days") {
		kept = append(kept, fmt.Sprint("--grace-days ", after.GraceDays))
	}
	if product.UpdatesUntil != nil && !s.IsSet("updates-until") {
		kept = append(kept, "updates until "+humanize.LastDay(*product.UpdatesUntil))
	}
	if kept == nil {
		return nil
	}
	return []string{"This sale keeps the terms of the license that had ended: " + strings.Join(kept, ", ") + "."}
}

// poolWarnings reports the limits from --size and --valid-until. The cluster takes them as intended, but the summary
// describes the contract alone.
func (s *sale) poolWarnings(setup apiv1.CustomerSetup) (list []string) {
	for _, pool := range setup.Pools {
		d, seats := pool.Definition, setup.InForce.Products[s.product].Quantity
		if s.IsSet("size") && d.Size < seats {
			list = append(list, fmt.Sprintf("Pool %s grants only %d of the %d seats.", d.Name, d.Size, seats))
		}
		if s.IsSet("valid-until") && d.ValidUntil != nil && d.ValidUntil.Before(setup.InForce.Expiry) {
			list = append(list, fmt.Sprintf("Pool %s expires on %s, before the contract does.",
				d.Name, humanize.LastDay(*d.ValidUntil)))
		}
	}
	return list
}

// describe says what a contract grants of the product.
func (s *sale) describe(c apiv1.Contract) string {
	product := c.Products[s.product]
	text := humanize.Plural(product.Quantity, "seat") + " of " + s.product
	if product.Terms != nil && len(product.Terms.Values) > 0 {
		text += " (" + describeValues(product.Terms.Values) + ")"
	}
	if c.Waits {
		text += " from " + humanize.FirstDay(c.Start)
	}
	if c.TrialDays > 0 {
		text += " for a trial of " + humanize.Plural(c.TrialDays, "day") + ","
	}
	if c.Expiry.Equal(signed.Never) {
		text += " without an expiry"
	} else {
		text += " until " + humanize.LastDayWithGrace(c.Expiry, c.Ends)
	}
	if product.UpdatesUntil != nil {
		text += ", with updates until " + humanize.LastDay(*product.UpdatesUntil)
	}
	return text
}

// noLicenseNote is all that there is to say if the sale concerns no license that the customer could use, or else "".
func (s *sale) noLicenseNote(setup apiv1.CustomerSetup) string {
	switch order := s.String("order"); {
	case s.Bool("refund") && s.isEarlyRefund():
		return "The refund is recorded, and waits for order " + order + "."
	case s.isRefundedOrder && (s.stored == nil || s.isOver(*s.stored)):
		return "Order " + order + " was already refunded, so it adds nothing."
	case setup.State != apiv1.CustomerRemoved:
		return ""
	case s.Bool("refund"):
		return "Order " + order + " is refunded. " + setup.Name + " stays removed."
	}
	return setup.Name + " was removed, so nothing changes. To bring them back, sell them more time."
}

// summary says what the customer has after the sale.
func (s *sale) summary(setup apiv1.CustomerSetup) []string {
	if note := s.noLicenseNote(setup); note != "" {
		return []string{note}
	}
	c := *setup.InForce
	seats := c.Products[s.product].Quantity
	lines := s.changeNote(setup)

	if c.Next != nil {
		lines = append(lines, "A further revision of their contract starts on "+humanize.FirstDay(c.Next.Start)+".")
	}
	verb := "also"
	if s.isOver(c) {
		verb = "still"
	}
	for _, other := range s.held {
		if other.ID != c.ID && !s.isOver(other) {
			lines = append(lines, fmt.Sprintf("They %s have %s, from contract %s.", verb, s.describe(other), other.ID))
			seats += other.Products[s.product].Quantity
		}
	}
	if s.isOver(c) {
		return append(lines, "An activated computer can keep working until its offline days are over.")
	}

	lines = append(lines, s.termsNote(c)...)
	for _, pool := range setup.Pools {
		if _, hasProduct := pool.Use.Products[s.product]; hasProduct && s.held != nil { // a first sale stays simple
			lines = append(lines, "Their seats are in pool "+pool.Definition.Name+".")
		}
	}
	if setup.State == apiv1.CustomerSuspended {
		lines = append(lines, noun.StillSuspendedNote)
	}
	return slices.Concat(lines, s.excessNote(setup, seats), s.keyNote(setup))
}

// changeNote says what the customer has now, and what they had before.
func (s *sale) changeNote(setup apiv1.CustomerSetup) []string {
	c := *setup.InForce
	lines := []string{s.stateNote(setup.Name, c)}
	switch {
	case s.isKnownOrder:
		lines[0] += " " + s.repeatNote()
		if s.isOver(c) && !s.endsLicense() && !s.Bool("refund") {
			lines = append(lines, "To bring the license back, use another reference in --order.")
		}
	case s.isRefundedOrder:
		lines[0] += " Order " + s.String("order") + " was already refunded, so it adds nothing."
		if s.stored.TrialDays > 0 {
			lines = append(lines, "Like any purchase, it has ended their trial.")
		}
	case setup.Repeated:
		lines[0] += " They had this already, so nothing changes."
	case s.stored != nil && !s.isOver(*s.stored) && s.describe(*s.stored) != s.describe(c):
		lines = append(lines, "Before, they had "+s.describe(*s.stored)+".")
		if s.isOver(c) && c.TrialDays == 0 {
			lines = append(lines, s.refundNote()...)
		}
	}
	return lines
}

func (s *sale) stateNote(customer string, c apiv1.Contract) string {
	if !s.isOver(c) {
		return customer + " has " + s.describe(c) + "."
	}
	which := "The"
	if slices.ContainsFunc(s.held, func(x apiv1.Contract) bool { return x.ID != c.ID && !s.isOver(x) }) {
		which = "One"
	}
	return fmt.Sprintf("%s license of %s for %s has ended.", which, customer, s.product)
}

func (s *sale) repeatNote() string {
	order := "Order " + s.String("order")
	switch {
	case s.Bool("refund"):
		return order + " was already refunded, so nothing changes."
	case s.hasRefund(s.reference()):
		return order + " was already added, so nothing changes. It was refunded too."
	}
	return order + " was already added, so nothing changes."
}

// refundNote names the other orders that a refund ends, and says how to correct it.
func (s *sale) refundNote() (lines []string) {
	known, own := s.stored.References, s.String("order")
	if own != "" && !slices.Contains(known, own) {
		lines = append(lines, "No sale of this license had the reference "+own+".")
	}
	others := slices.DeleteFunc(slices.Clone(known), func(reference string) bool {
		return reference == own || strings.HasSuffix(reference, reducedSuffix) ||
			slices.Contains(known, reference+reducedSuffix)
	})
	if len(others) == 0 && s.Bool("refund") {
		return nil
	}
	if len(others) > 0 {
		slices.Reverse(others) // a long list loses its end, so the latest come first
		lines = append(lines, "This also ends what they bought with other orders: "+humanize.AbbreviateList(others)+".")
	}
	return append(lines,
		"If they should keep any of it, sell that again with all its flags, and with another reference in --order.")
}

// termsNote describes the terms for activated computers, which a shop's contract may lack.
func (s *sale) termsNote(c apiv1.Contract) (lines []string) {
	terms := c.Products[s.product].Terms
	if terms == nil {
		return nil
	}
	if terms.BorrowDays != nil && terms.Moves != nil {
		offlineDays := min(*terms.BorrowDays, cmp.Or(c.TrialDays, *terms.BorrowDays))
		lines = append(lines,
			fmt.Sprintf("A computer works offline for up to %s. The license allows %s to another computer a year.",
				humanize.Plural(offlineDays, "day"), humanize.Plural(*terms.Moves, "move")))
	}
	if terms.Sessions > 0 {
		lines = append(lines, "Each seat allows "+humanize.Plural(terms.Sessions, "running program")+" at once.")
	}
	return lines
}

// excessNote says what happens if a reduction leaves more activated computers than seats.
func (s *sale) excessNote(setup apiv1.CustomerSetup, seats uint64) []string {
	var used uint64
	for _, pool := range setup.Pools {
		used += pool.Use.Products[s.product].Used
	}
	if used <= seats || !s.Bool("reduce") && !s.Bool("refund") && !s.startsAfresh() {
		return nil
	}
	return []string{
		fmt.Sprintf("%d computers are activated, and can keep working until their offline days are over.", used),
		"The first ones that reach the server keep the seats, and the customer can move a seat to another for free.",
	}
}

// keyNote says what has become of an existing customer's license key.
func (s *sale) keyNote(setup apiv1.CustomerSetup) []string {
	if setup.Desktops != nil {
		isLicense := func(c apiv1.Contract) bool { return !holdsOnlyRefunds(c) }
		if setup.Repeated || !slices.ContainsFunc(s.customer.Contracts, isLicense) {
			return nil
		}
		return []string{"The customer had no valid license key, so this change issues a new one."}
	}
	s.Context.Context = client.WithCustomer(s.Ctx(), setup.Customer)
	isKey := func(t apiv1.Token) bool {
		return roles.Role(t.Role) == roles.Client && (t.Expires == nil || t.Expires.After(time.Now()))
	}
	note := "The customer's license key stays the same. "
	if tokens, err := queryTokens(s.Session).Send(); err != nil { // a shop may sell, but not list tokens
		note = "This sale issues no license key. "
	} else if !slices.ContainsFunc(tokens.Value.Tokens, isKey) {
		note = "The customer's license key was revoked or has expired. "
	}
	return []string{note + newKeyAdvice}
}
