package admin

import (
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client/sale"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// usesOrderLines says what has become of an order for uses, unless it has simply added them.
func (s *saleSummary) usesOrderLines(l *sale.License) (lines []string) {
	switch {
	case s.Draft.IsRepeat:
		lines = append(lines, s.repeatNote())
		lines = append(lines, s.otherAmountNote(l.Orders)...)
	case s.wasOvertaken():
		lines = append(lines, "Order "+s.order.Reference+" was already refunded, so it adds nothing.")
	case s.order.Action >= sale.Withhold:
		lines = append(lines, s.stateOfOrder())
	case s.Setup.Repeated:
		lines = append(lines, "They had this already, so nothing changes.")
	}
	if s.order.Action == sale.Refund || s.order.Action == sale.Withhold {
		lines = append(lines, s.takenBackNote(l.Orders)...)
	}
	return lines
}

// usesLines says what a sale of uses has done, and what the customer has left in each of their contracts.
func (s *saleSummary) usesLines(l *sale.License) []string {
	lines := s.usesOrderLines(l)
	var others []string
	for _, other := range s.Draft.Held {
		if b := other.Products[l.Product].Balance; b != nil && other.ID != l.ID && !other.IsOver() {
			others = append(others, "From contract "+other.ID+", they also have "+noun.DescribeBalance(l.Product, *b))
		}
	}
	if b := l.Products[l.Product].Balance; b != nil {
		subject := s.Setup.Name
		if others != nil {
			subject = "From contract " + l.ID + ", " + subject
		}
		lines = append(lines, subject+" has "+noun.DescribeBalance(l.Product, *b))
	}
	lines = append(lines, others...)
	if l.IsOver() && others == nil {
		return append(lines, "Their uses expired after "+humanize.LastDay(l.Expiry)+".")
	}
	if s.Setup.State == apiv1.CustomerSuspended {
		lines = append(lines, noun.StillSuspendedNote)
	}
	return append(lines, s.keyNote()...)
}

func (s *saleSummary) otherAmountNote(orders []apiv1.SignedOrder) []string {
	i := slices.IndexFunc(orders, func(o apiv1.SignedOrder) bool { return o.Reference == s.order.Reference })
	if i < 0 || s.order.AddUses == 0 || orders[i].AddedUses == uint64(s.order.AddUses) {
		return nil
	}
	return []string{fmt.Sprintf("It was for %s, not %d. A further order needs a reference of its own.",
		humanize.Plural(orders[i].AddedUses, "use"), s.order.AddUses)}
}

// takenBackNote reports the uses that a refund came too late for.
func (s *saleSummary) takenBackNote(orders []apiv1.SignedOrder) []string {
	i := slices.IndexFunc(orders, func(o apiv1.SignedOrder) bool { return o.Reference == s.order.Reference })
	if i < 0 || orders[i].State == "paid" {
		return nil
	}

	o := orders[i]
	note := fmt.Sprintf("Order %s had %s: %d spent, and %d taken back.", o.Reference,
		humanize.Plural(o.AddedUses, "use"), o.SpentUses, o.AddedUses-min(o.AddedUses, o.SpentUses+o.ReservedUses))
	if o.ReservedUses > 0 {
		note += fmt.Sprintf(" A program has reserved the other %d, and can still spend them.", o.ReservedUses)
	}
	return []string{note}
}
