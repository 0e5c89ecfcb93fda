package noun

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type delivery = apiv1.Delivery

// DeliveryColumns defines how the delivery of a notification to one e-mail address or webhook is displayed. Each
// [Column] has a name for the command line, its visibility there, a title for the console, and a value. If a name has
// a "|", scripts see its left side and people its right.
var DeliveryColumns = Table[delivery]{
	{"delivery", inList, "", func(x delivery) any { return x.ID }},
	{"notice|notification", inList, "", func(x delivery) any { return x.Notice }},
	{"kind", inList, "About", func(x delivery) any {
		return Code{x.Kind, cmp.Or(x.Subject, humanize.CodeToWords(x.Kind))}
	}},
	{"to", inList, "To", func(x delivery) any {
		return Code{cmp.Or(labelled("webhook", x.Webhook), x.Address), cmp.Or(x.Address, x.Webhook)}
	}},
	{"state", inList, "", func(x delivery) any { return x.State }},
	{"", inConsole, "Since", func(x delivery) any { return x.Since }},
	{"failed|failed attempts", inList, "", func(x delivery) any { return x.Attempts }},
	{"reason", inList, "What went wrong", func(x delivery) any { return x.Reason }},
}
