package noun

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// FollowsContracts reports whether a pool takes its size and products from its contracts automatically (rule P11).
func FollowsContracts(d apiv1.PoolDefinition) bool { return d.Follow != nil && *d.Follow }

// ShortfallWarning warns about purchased seats that no pool can grant, and names the command that fixes this.
func ShortfallWarning(c apiv1.Contract, shortfall apiv1.Shortfall) Warning {
	var why, next string
	update := "licet pool update " + shortfall.Pool
	switch shortfall.Cause {
	case "no_pool":
		why = "no pool takes " + shortfall.Product + " from contract " + c.ID
		next = "Add the contract and the product to a pool with `licet pool edit POOL`, or run " +
			"`licet pool create NAME --contract " + c.ID + " --product " + shortfall.Product + " --follow`."
	case "inactive":
		why = "pool " + shortfall.Pool + " is inactive"
		next = "Run `licet pool activate " + shortfall.Pool + "`."
	case "expired":
		why = "pool " + shortfall.Pool + " has expired"
		next = "Extend it with `" + update + " --valid-until DATE`."
	case "cap":
		why = "pool " + shortfall.Pool + " has a cap for " + shortfall.Product
		next = fmt.Sprintf("Unless that is deliberate, raise the cap by %d, or give the pool all that you buy with "+
			"`%s --follow --product %s=0`.", shortfall.Bought-shortfall.Usable, update, shortfall.Product)
	case "size":
		why = "pool " + shortfall.Pool + " is too small"
		next = "Unless its size is deliberate, run `" + update + " --follow`."
	default:
		why = "a quota or another pool limits pool " + shortfall.Pool
		next = "Raise the quota of the pool's site, or reduce the other pools of contract " + c.ID + ". " +
			"Then run `" + update + " --follow`."
	}
	bought := humanize.Plural(shortfall.Bought, "purchased "+seatOrUnit(shortfall.Units))
	usable := "0"
	if shortfall.Usable > 0 {
		usable = "only " + humanize.FormatUint(shortfall.Usable)
	}
	problem := fmt.Sprintf("pools can grant %s of %s of %s, because %s", usable, bought, shortfall.Product, why)
	return Warning{problem, next}
}

// IsDeliberateShortfall reports whether a shortfall is deliberate, because the vendor has fixed a pool's size or
// expiry (rule M5).
func IsDeliberateShortfall(x apiv1.Shortfall) bool { return x.Cause == "fixed" }
