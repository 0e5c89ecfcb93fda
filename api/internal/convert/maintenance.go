package convert

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
)

// Maintenance converts the maintenance windows of a pool for the API.
func Maintenance(definition *fsmpb.Pool, windows []*fsmpb.Maintenance) (list []apiv1.Maintenance) {
	var pool *pools.Pool
	for _, x := range windows {
		window := publicWindow(x)
		window.Where = x.Where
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

// publicWindow converts what any user of a pool may know about a window.
func publicWindow(x *fsmpb.Maintenance) apiv1.Maintenance {
	return apiv1.Maintenance{
		ID: x.Id, From: Time(x.FromMs), Until: Time(x.UntilMs), Reason: x.Reason, InProgress: x.Begun,
		WholePool: x.Where == "" && x.Resource == 0,
	}
}

// maintenanceWarningTime is how long before a window the holders of leases are warned.
const maintenanceWarningTime = 24 * time.Hour

// NextMaintenance returns the window of which to warn the holder of a lease with some resources, or nil. p may be nil.
// It reads the clock only if the pool has windows.
func NextMaintenance(p *pools.Pool, resources []uint32, nowMs func() int64) *apiv1.Maintenance {
	if p == nil {
		return nil
	}
	for _, x := range p.Maintenance {
		now := nowMs()
		if x.UntilMs <= now || x.FromMs > now+maintenanceWarningTime.Milliseconds() {
			continue
		}
		if window := publicWindow(x); window.WholePool || slices.ContainsFunc(resources, p.CoveredBy(x).Has) {
			return &window
		}
	}
	return nil
}

// resourceWithID returns the name or number of a pool's resource that has an id, or else the id. 0 is none.
func resourceWithID(definition *fsmpb.Pool, id string) string {
	if id == "0" {
		return ""
	}
	if definition != nil {
		for _, x := range pools.WithResources(definition).ListResources() {
			if fmt.Sprint(pools.ResourceID(x)) == id {
				return pools.ResourceTitle(x)
			}
		}
	}
	return id
}
