package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// FollowsContracts reports whether a pool takes its size and products from its contracts automatically (rule P11).
func FollowsContracts(d apiv1.PoolDefinition) bool { return d.Follow != nil && *d.Follow }

// ShortfallWarning warns about purchased seats that no pool can grant, and names the command that fixes this.
func ShortfallWarning(c apiv1.Contract, x apiv1.Shortfall) Warning {
	var why, next string
	update := "licet pool update " + x.Pool
	switch x.Cause {
	case "no_pool":
		why = "no pool takes " + x.Product + " from contract " + c.ID
		next = "Add the contract and the product to a pool with `licet pool edit POOL`, or run " +
			"`licet pool create NAME --contract " + c.ID + " --product " + x.Product + " --follow`."
	case "inactive":
		why = "pool " + x.Pool + " is inactive"
		next = "Run `licet pool activate " + x.Pool + "`."
	case "expired":
		why = "pool " + x.Pool + " has expired"
		next = "Extend it with `" + update + " --valid-until DATE`."
	case "cap":
		why = "pool " + x.Pool + " has a cap for " + x.Product
		next = fmt.Sprintf("Unless that is deliberate, raise the cap by %d, or give the pool all that you buy with "+
			"`%s --follow --product %s=0`.", x.Bought-x.Usable, update, x.Product)
	case "size":
		why = "pool " + x.Pool + " is too small"
		next = "Unless its size is deliberate, run `" + update + " --follow`."
	default:
		why = "a quota or another pool limits pool " + x.Pool
		next = "Raise the quota of the pool's site, or reduce the other pools of contract " + c.ID + ". " +
			"Then run `" + update + " --follow`."
	}
	bought := humanize.Plural(x.Bought, "purchased "+seatOrUnit(x.Units))
	usable := "0"
	if x.Usable > 0 {
		usable = "only " + humanize.FormatUint(x.Usable)
	}
	return Warning{fmt.Sprintf("pools can grant %s of %s of %s, because %s", usable, bought, x.Product, why), next}
}

// IsDeliberateShortfall reports whether a shortfall is deliberate, because the vendor has fixed a pool's size or
// expiry (rule M5).
func IsDeliberateShortfall(x apiv1.Shortfall) bool { return x.Cause == "fixed" }
