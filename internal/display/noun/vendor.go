package noun

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

type vendor = apiv1.Vendor

// Vendors are the columns of a vendor.
var Vendors = Table[vendor]{
	{"name", inList, "Vendor", func(x vendor) any { return x.Name }},
	{"admitted|added", inList, "Added", func(x vendor) any { return valueOr(x.Admitted, "with the cluster") }},
	{"removed", inList, "Removed", func(x vendor) any { return valueOr(x.Removed, "") }},
	{"keys in force|active keys", inList, "Active keys", func(x vendor) any { return x.Keys }},
}

// SignedUsage is the file for the vendor, which `licet verify` checks.
func SignedUsage(u apiv1.ContractUsage) []byte {
	return []byte(strings.Join(strings.Fields(u.Document+" "+u.Proof+" "+u.FullDocument), "\n") + "\n")
}

// VendorChange says how a vendor stands after a change.
func VendorChange(x apiv1.Vendor) string {
	if x.Removed != nil {
		return fmt.Sprintf("Vendor %s is removed, along with %s and %s.",
			x.Name, Count(x.Contracts, "contract"), Count(x.Tokens, "token"))
	}
	return fmt.Sprintf("The cluster accepts contracts from vendor %s that are signed with key %s.",
		x.Name, strings.Join(x.Keys, " or ")) +
		either(x.Contracts == 0, "", " The vendor is restored with "+Count(x.Contracts, "contract")+".")
}
