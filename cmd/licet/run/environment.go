package run

import (
	"slices"
	"strings"

	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/humanize"
)

// variablePrefix returns the prefix of the environment variables for one of a job's products.
func variablePrefix(product string) string {
	return "LICET_OF_" + strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToUpper(product)) + "_"
}

// environ returns the program's environment: the inherited one, plus the variables that describe the job's seats.
// Each product gets LICET_OF_PRODUCT_*, and the main product also gets LICET_*. LICET_HELD is for nested jobs.
func (set *seatSet) environ(inherited []string) []string {
	environ := slices.Clone(inherited)
	held := set.session.Getenv(heldVariable)
	for _, req := range set.requests {
		lease := req.initialLease
		prefix := variablePrefix(req.checkout.Product)
		environ = seatrequest.WithLease(environ, prefix, lease)
		environ = seatrequest.WithoutVariables(environ, prefix+"POOL=")
		environ = append(environ, prefix+"POOL="+lease.Pool)
		if req.checkout.Product == set.mainProduct {
			environ = seatrequest.WithLease(environ, "LICET_", lease)
		}
		// Of the borrowed seats, only shared resources (which have seat numbers) can block a nested job.
		if !lease.Borrow || lease.SeatNumbers != nil {
			held = humanize.JoinNonEmpty(",", held, newOuterSeat(lease).String())
		}
	}
	return append(seatrequest.WithoutVariables(environ, heldVariable+"="), heldVariable+"="+held)
}
