package noun

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

type vendor = apiv1.Vendor

// VendorColumns defines how the software vendors whose contracts a cluster accepts are displayed. Each [Column] has a
// name for the command line, its visibility there, a title for the console, and a value. If a name has a "|", scripts
// see its left side and people its right.
var VendorColumns = Table[vendor]{
	{"name", inList, "Vendor", func(x vendor) any { return x.Name }},
	{"admitted|added", inList, "Added", func(x vendor) any { return valueOr(x.Admitted, "with the cluster") }},
	{"removed", inList, "Removed", func(x vendor) any { return valueOr(x.Removed, "") }},
	{"keys in force|active keys", inList, "Active keys", func(x vendor) any { return x.Keys }},
}

// SignedUsageFile returns a signed usage report as a file with one document on each line. The vendor checks
// it with `licet verify`.
func SignedUsageFile(u apiv1.ContractUsage) []byte {
	documents := strings.Fields(u.Document + " " + u.Proof + " " + u.FullDocument)
	return []byte(strings.Join(documents, "\n") + "\n")
}

// DescribeVendorChange returns the confirmation after a vendor was added, restored or removed.
func DescribeVendorChange(x apiv1.Vendor) string {
	if x.Removed != nil {
		return fmt.Sprintf("Vendor %s is removed, along with %s and %s.",
			x.Name, humanize.Plural(x.Contracts, "contract"), humanize.Plural(x.Tokens, "token"))
	}
	text := fmt.Sprintf("The cluster accepts contracts from vendor %s that are signed with key %s.",
		x.Name, strings.Join(x.Keys, " or "))
	if x.Contracts > 0 {
		text += " The vendor is restored with " + humanize.Plural(x.Contracts, "contract") + "."
	}
	return text
}
