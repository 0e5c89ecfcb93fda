package convert

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
)

// Maintenance converts the maintenance windows of a pool for the API.
func Maintenance(definition *fsmpb.Pool, windows []*fsmpb.Maintenance) (list []apiv1.Maintenance) {
	var pool *pools.Pool
	for _, x := range windows {
		window := apiv1.Maintenance{
			ID: x.Id, From: Time(x.FromMs), Until: Time(x.UntilMs), Reason: x.Reason, InProgress: x.Begun,
			Where: x.Where, WholePool: x.Where == "" && x.Resource == 0,
		}
		if !window.WholePool {
			if pool == nil {
				pool = pools.WithResources(definition)
			}
			window.SeatNumbers = slices.Collect(pool.CoveredBy(x).Numbers)
		}
		list = append(list, window)
	}
	return list
}
