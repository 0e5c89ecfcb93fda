package admin

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// This file puts the outcome of a sale into words, for a vendor who knows nothing of contracts and pools.

const newKeyAdvice = "For a new one, run `licet token create key --license-key --customer CUSTOMER`."

type saleSummary struct {
	*command.Session
	*sale.Result
	order sale.Order
}

// license returns the contract that the sale has left in force.
func (s *saleSummary) license() *sale.License {
	return &sale.License{Contract: *s.Setup.InForce, Product: s.order.Product}
}

// calendarWarnings is for a vendor east of Greenwich, who has typed yesterday's date to end a license.
func (s *saleSummary) calendarWarnings() []string {
	now, end := s.Now(), s.order.Expires
	today := humanize.StartOfDay(now.Year(), now.Month(), now.Day(), time.UTC)
	if s.order.Action != sale.Reduce || !end.After(now) || !end.Equal(today) {
		return nil
	}
	return []string{"The days of a license are in UTC, where " + humanize.LastDay(end) + " is not over yet. " +
		"To end the license now, use --expires yesterday."}
}

// poolWarnings reports the limits from --size and --valid-until. The cluster takes them as intended, but the summary
// describes the contract alone.
func (s *saleSummary) poolWarnings() (list []string) {
	if s.Draft.IsRepeat || s.Setup.InForce == nil || s.license().IsOver() {
		return nil
	}
	for _, pool := range s.Setup.Pools {
		d, seats := pool.Definition, s.Setup.InForce.Products[s.order.Product].Quantity
		if s.IsSet("size") && d.Size < seats {
			list = append(list, fmt.Sprintf("Pool %s grants only %d of the %d seats.", d.Name, d.Size, seats))
		}
		if s.IsSet("valid-until") && d.ValidUntil != nil && d.ValidUntil.Before(s.Setup.InForce.Expiry) {
			list = append(list, fmt.Sprintf("Pool %s expires on %s, before the contract does.",
				d.Name, humanize.LastDay(*d.ValidUntil)))
		}
	}
	return list
}

// wasOvertaken reports whether the order's refund has arrived before it.
func (s *saleSummary) wasOvertaken() bool {
	return s.order.Action == sale.Sell && !s.Draft.IsRepeat && s.Draft.WasRefunded()
}

// noLicenseNote is all that there is to say if the sale concerns no license that the customer could use, or else "".
func (s *saleSummary) noLicenseNote() string {
	switch order, isRefund := s.order.Reference, s.order.Action == sale.Refund; {
	case isRefund && s.Draft.IsEarlyRefund():
		return "The refund is recorded, and waits for order " + order + "."
	case s.wasOvertaken() && (s.Draft.Stored == nil || s.Draft.Stored.IsOver()):
		return "Order " + order + " was already refunded, so it adds nothing."
	case s.Setup.State != apiv1.CustomerRemoved:
		return ""
	case order != "" && s.Setup.Repeated && !s.Draft.IsRepeat && s.order.Action < sale.Withhold:
		return "Order " + order + " was erased with its customer, so nothing changes."
	case isRefund:
		return "Order " + order + " is refunded. " + s.Setup.Name + " stays removed."
	}
	more := "more time"
	if s.order.AddUses > 0 {
		more = "uses with a new order"
	}
	return s.Setup.Name + " was removed, so nothing changes. To bring them back, sell them " + more + "."
}

// lines says what the customer has after the sale.
func (s *saleSummary) lines() []string {
	if note := s.noLicenseNote(); note != "" {
		return []string{note}
	}
	l, product := s.license(), s.order.Product
	if l.CountsUses() {
		return s.usesLines(l)
	}
	seats := l.Products[product].Quantity
	lines := s.changeNote(l)

	verb := "also"
	if l.IsOver() {
		verb = "still"
	}
	for _, other := range s.Draft.Held {
		if other.ID != l.ID && !other.IsOver() {
			lines = append(lines, fmt.Sprintf("They %s have %s, from contract %s.", verb, other, other.ID))
			seats += other.Products[product].Quantity
		}
	}
	if l.IsOver() {
		return append(lines, "An activated computer stops within a day, or offline when its offline days are over.")
	}

	lines = append(lines, s.termsNote(l.Contract)...)
	for _, pool := range s.Setup.Pools {
		if _, hasProduct := pool.Use.Products[product]; hasProduct && s.Draft.Held != nil { // a first sale stays simple
			lines = append(lines, "Their seats are in pool "+pool.Definition.Name+".")
		}
	}
	if s.Setup.State == apiv1.CustomerSuspended {
		lines = append(lines, noun.StillSuspendedNote)
	}
	return slices.Concat(lines, s.excessNote(seats), s.keyNote())
}

// changeNote says what the customer has now and later, and what they had before.
func (s *saleSummary) changeNote(l *sale.License) []string {
	lines, stored := append([]string{s.stateNote(l)}, s.laterNotes(l)...), s.Draft.Stored
	switch {
	case s.Draft.IsRepeat:
		lines[0] += " " + s.repeatNote()
		meansToEnd := s.order.Action == sale.Refund || !s.order.Expires.IsZero() && s.order.Expires.Before(time.Now())
		if l.IsOver() && !meansToEnd {
			lines = append(lines, "To bring the license back, use another reference in --order.")
		}
	case s.wasOvertaken():
		lines[0] += " Order " + s.order.Reference + " was already refunded, so it adds nothing."
		if stored.TrialDays > 0 {
			lines = append(lines, "Like any purchase, it has ended their trial.")
		}
	case s.order.Action >= sale.Withhold:
		lines = append(lines, s.stateOfOrder())
	case s.Setup.Repeated:
		lines[0] += " They had this already, so nothing changes."
	case stored != nil && !stored.IsOver() && stored.Outlook() != l.Outlook():
		lines = append(lines, "Before, they had "+stored.Outlook()+".")
		if s.Draft.Ends && l.TrialDays == 0 {
			lines = append(lines, s.endNote()...)
		}
	}
	return lines
}

func (s *saleSummary) stateNote(l *sale.License) string {
	if !l.IsOver() {
		return s.Setup.Name + " has " + l.String() + "."
	}
	which := "The"
	if slices.ContainsFunc(s.Draft.Held, func(x *sale.License) bool { return x.ID != l.ID && !x.IsOver() }) {
		which = "One"
	}
	return fmt.Sprintf("%s license of %s for %s has ended.", which, s.Setup.Name, s.order.Product)
}

// laterNotes describes the periods that have yet to start.
func (s *saleSummary) laterNotes(l *sale.License) (lines []string) {
	if l.Next == nil {
		return nil
	}
	if l.Next.Revision != l.Revision || s.Draft.Contract.Sale == nil {
		return []string{"A further revision of their contract starts on " + humanize.FirstDay(l.Next.Start) + "."}
	}
	later := s.Draft.Contract.Sale.Later
	for i, p := range later {
		if i+1 < len(later) && !later[i+1].Start.After(p.Expiry) {
			p.GraceDays = 0
		}
		if !p.Start.Before(l.Next.Start) {
			lines = append(lines, "Then they have "+sale.Describe(p, s.order.Product)+".")
		}
	}
	return lines
}

// stateOfOrder says what --withhold or --resume has done.
func (s *saleSummary) stateOfOrder() string {
	order, state := "Order "+s.order.Reference, s.Draft.OrderState()
	switch wantsWithheld := s.order.Action == sale.Withhold; {
	case state == signed.Refunded:
		return order + " was refunded, which is final."
	case state == signed.Withheld && wantsWithheld:
		return order + " is withheld."
	case state == signed.Withheld:
		return order + " stays withheld, because a later event has overtaken this one."
	case wantsWithheld:
		return order + " still counts, because a later event has overtaken this one."
	}
	return order + " counts."
}

func (s *saleSummary) repeatNote() string {
	order := "Order " + s.order.Reference
	switch {
	case s.order.Action == sale.Refund:
		return order + " was already refunded, so nothing changes."
	case s.order.Action == sale.Sell && s.Draft.WasRefunded():
		return order + " was already added, so nothing changes. It was refunded too."
	}
	return order + " was already added, so nothing changes."
}

// endNote names the other orders that go with the whole license, and says how to correct that.
func (s *saleSummary) endNote() (lines []string) {
	own := s.order.Reference
	if own != "" && !slices.Contains(s.Draft.Stored.References, own) {
		lines = append(lines, "No sale of this license had the reference "+own+".")
	}
	others := slices.DeleteFunc(s.Draft.Stored.PaidOrders(), func(reference string) bool { return reference == own })
	if len(others) > 0 {
		lines = append(lines, "This also ends what they bought with other orders: "+humanize.AbbreviateList(others)+".")
	}
	return append(lines,
		"If they should keep any of it, sell that again with all its flags, and with another reference in --order.")
}

// termsNote describes the terms for activated computers, which a shop's contract may lack.
func (s *saleSummary) termsNote(c apiv1.Contract) (lines []string) {
	terms := c.Products[s.order.Product].Terms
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
func (s *saleSummary) excessNote(seats uint64) []string {
	var used uint64
	for _, pool := range s.Setup.Pools {
		used += pool.Use.Products[s.order.Product].Used
	}
	if used <= seats || s.order.Action == sale.Sell && !s.Draft.Opens {
		return nil
	}
	return []string{
		fmt.Sprintf("%d computers are activated. Offline, they work until their offline days are over.", used),
		"The first ones that reach the server keep the seats, and the customer can move a seat to another for free.",
	}
}

// keyNote says what has become of an existing customer's license key.
func (s *saleSummary) keyNote() []string {
	if s.Setup.Desktops != nil {
		isLicense := func(c apiv1.Contract) bool { return !sale.HoldsOnlyRefunds(c) }
		if s.Setup.Repeated || !slices.ContainsFunc(s.Customer.Contracts, isLicense) {
			return nil
		}
		return []string{"The customer had no valid license key, so this change issues a new one."}
	}
	s.Context.Context = client.WithCustomer(s.Ctx(), s.Setup.Customer)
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
