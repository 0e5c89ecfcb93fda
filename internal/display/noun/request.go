package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type request = apiv1.LicenseRequest

// RequestColumns defines how a customer's requests to the vendor for more licenses are displayed. Each [Column]
// has a name for the command line, its visibility there, a title for the console, and a value. inBoth means both
// the list and the details. "product" appears twice, because its position differs between the two.
var RequestColumns = Table[request]{
	{"request", inBoth, "Number", func(x request) any { return humanize.FormatUint(x.ID) }},
	{"", inConsole, "Requested", func(x request) any { return DescribeRequest(x) }},
	{"contract", inBoth, "Contract", func(x request) any { return x.Contract }},
	{"area", inBoth, "", func(x request) any { return showIf(x.Product == "", x.Area) }},
	{"product", inDetails, "", func(x request) any { return x.Product }},
	{"seats", inBoth, "", func(x request) any { return x.Seats }},
	{"from", inBoth, "", func(x request) any { return x.From }},
	{"state", inBoth, "State", func(x request) any { return x.State }},
	{"note", inDetails, "Note", func(x request) any { return x.Note }},
	{"opened", inBoth, "Sent", func(x request) any { return x.Opened }},
	{"product", inList, "", func(x request) any { return x.Product }},
	{"closed", inDetails, "", func(x request) any { return valueOr(x.Closed, nil) }},
	{"answered by revision", inDetails, "", func(x request) any { return showIf(x.Revision != 0, x.Revision) }},
	{"answer", inDetails, "Answer", func(x request) any {
		// The command line shows Code. The console shows Words, which also name the contract's new revision.
		if x.Revision == 0 {
			return Code{Code: x.Answer, Words: x.Answer}
		}
		words := humanize.JoinNonEmpty(": ", fmt.Sprint("by revision ", x.Revision), x.Answer)
		return Code{Code: x.Answer, Words: words}
	}},
}

// DescribeRequest says what a request asks for.
func DescribeRequest(x apiv1.LicenseRequest) string {
	switch {
	case x.From != "":
		return fmt.Sprintf("%s moved from %s to %s", humanize.Plural(x.Seats, "user"), x.From, x.Area)
	case x.Product != "":
		return humanize.Plural(x.Seats, "more seat") + " of " + x.Product
	}
	return humanize.Plural(x.Seats, "more user") + " in " + x.Area
}
