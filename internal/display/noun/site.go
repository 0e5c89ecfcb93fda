package noun

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
)

// DefaultPartitionGrace is the partition grace period (`ride_out`) of a new pool, in seconds: how long programs at
// an isolated site keep their seats (rule S1).
const DefaultPartitionGrace = 4 * 3600

// SupportsPartitionGrace reports whether a new pool can have a partition grace period. It is false during an upgrade
// from a version without that setting, because using the setting would prevent a rollback.
func SupportsPartitionGrace(status apiv1.NodeStatus) bool {
	// A node keeps lease renewals in its audit trail only until that upgrade is finalised.
	return status.History == nil || !status.History.KeepsRenewals
}

// Sites returns the sorted sites of a cluster's nodes. An unreachable node reports no site, so its id is
// used instead.
func Sites(members []apiv1.Member) (list []string) {
	for _, m := range members {
		list = append(list, cmp.Or(m.Site, m.ID))
	}
	slices.Sort(list)
	return slices.Compact(list)
}
