package noun

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// TermsOf converts a product's terms for the API. It returns nil if there are none.
func TermsOf(t signed.Terms) *apiv1.Terms {
	if t.IsZero() {
		return nil
	}
	out := &apiv1.Terms{
		Seat:        string(t.Seat),
		Sessions:    t.Sessions,
		Uses:        t.Uses,
		Cost:        t.Cost,
		IdleMinutes: t.IdleMinutes,
		Values:      t.Values,
	}
	if b := t.Borrow; b != nil {
		out.BorrowDays = new(b.Days)
		out.EarlyReturn = b.EarlyReturn
		out.Moves = b.Moves
	}
	return out
}

var seatKinds = map[signed.SeatKind]string{
	signed.SeatPersonMachine: "user on a host", signed.SeatPerson: "user", signed.SeatMachine: "host",
}

// DescribeTerms describes the license terms of a product, with one line for each. t may be nil.
func DescribeTerms(product string, terms *apiv1.Terms) (lines []string) {
	if terms == nil {
		return nil
	}
	addLine := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if terms.Seat != "" {
		sessions := "any number of sessions"
		if terms.Sessions > 0 {
			sessions = "at most " + humanize.Plural(terms.Sessions, "session")
		}
		addLine("each %s takes one seat of %s, with %s", seatKinds[signed.SeatKind(terms.Seat)], product, sessions)
	}
	if terms.Uses != "" {
		addLine("a seat of %s costs %s of product %s", product, humanize.Plural(terms.Cost, "unit"), terms.Uses)
	}
	if terms.IdleMinutes > 0 {
		addLine("an idle seat of %s can be released after %s at the earliest",
			product, humanize.Plural(terms.IdleMinutes, "minute"))
	}
	switch {
	case terms.BorrowDays == nil:
	case *terms.BorrowDays == 0:
		addLine("%s can't be borrowed", product)
	case terms.Moves != nil:
		addLine("%s can be borrowed for at most %s, locked to a host, with up to %s in 12 months",
			product, humanize.Plural(*terms.BorrowDays, "day"), humanize.Plural(*terms.Moves, "move"))
	case terms.EarlyReturn:
		addLine("%s can be borrowed for at most %s, and can be returned early",
			product, humanize.Plural(*terms.BorrowDays, "day"))
	default:
		addLine("%s can be borrowed for at most %s, and can't be returned early",
			product, humanize.Plural(*terms.BorrowDays, "day"))
	}
	if len(terms.Values) > 0 {
		addLine("%s has the custom values %s", product, FormatCustomValues(terms.Values))
	}
	return lines
}

// FormatCustomValues formats a vendor's custom values as name="value" pairs, sorted by name.
func FormatCustomValues(values map[string]string) string {
	var pairs []string
	for _, name := range sortedKeys(values) {
		pairs = append(pairs, fmt.Sprintf("%s=%q", name, values[name]))
	}
	return strings.Join(pairs, ", ")
}

// ContractTerms describes the extra seats, update periods and license terms of a contract's products.
func ContractTerms(c apiv1.Contract) (lines []string) {
	for _, x := range ContractProductsOf(c) {
		if x.Extra != nil {
			for _, extra := range *x.Extra {
				lines = append(lines, DescribeExtraSeats(x.Name, extra.Quantity, extra.Start, extra.Expiry))
			}
		}
		if x.UpdatesUntil != nil {
			lines = append(lines, DescribeUpdates(x.Name, *x.UpdatesUntil))
		}
		lines = append(lines, DescribeTerms(x.Name, x.Terms)...)
	}
	return lines
}

// ReplacedRevisionNotes warns about each future revision that a newly loaded revision replaces (rule C3).
func ReplacedRevisionNotes(c apiv1.Contract) (lines []string) {
	reason := "had not started yet"
	if c.Ended {
		reason = "was for a later period"
	}
	for _, revision := range c.Dropped {
		lines = append(lines, fmt.Sprintf("Revision %d replaces revision %d, which %s. "+
			"If you bought both, ask the vendor to sign the replaced one again with a higher revision number.",
			c.Revision, revision, reason))
	}
	return lines
}

// RevokedRevisionNotes says which future revisions were dropped because their key was revoked.
func RevokedRevisionNotes(x apiv1.VendorKeyChange) (lines []string) {
	if x.Dropped == nil {
		return nil
	}
	for _, d := range *x.Dropped {
		lines = append(lines, fmt.Sprintf("Contract %s loses revision %d, which was signed with that key and "+
			"had not started yet. If the revision is genuine, ask the vendor to sign it again with a higher number.",
			d.Contract, d.Revision))
	}
	return lines
}
