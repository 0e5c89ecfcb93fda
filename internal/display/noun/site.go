package noun

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
)

// UsualRideOut is how long the seats of a new pool ride out a cut, in seconds (rule S1).
const UsualRideOut = 4 * 3600

// CanRideOut is false during an upgrade from a version that doesn't know ride_out. A pool with it would
// close the way back.
func CanRideOut(status apiv1.NodeStatus) bool {
	return status.History == nil || !status.History.KeepsRenewals
}

// Sites returns the members' sites, sorted. A member that doesn't answer counts as a site of its own name.
func Sites(members []apiv1.Member) (list []string) {
	for _, m := range members {
		list = append(list, cmp.Or(m.Site, m.ID))
	}
	slices.Sort(list)
	return slices.Compact(list)
}
