package warnings

import (
	"fmt"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
)

// twinResources warns of a resource that has just got the name and the values of one in another pool. licet can't know
// whether they are one thing (rule V12). before may be nil.
func twinResources(v *fsm.View, caller roles.Principal, before, after *fsmpb.Pool) (list []string) {
	if len(after.GetSeats()) == 0 {
		return nil
	}
	var old *pools.Pool
	for _, other := range v.ListingPools() {
		if other.Name == after.Name || other.Deleting || !v.CoversPool(caller, other.Name) {
			continue
		}
		for _, x := range after.Seats {
			if len(x.Values) == 0 || other.Twin(x) == nil {
				continue
			}
			if old == nil && before != nil {
				old = pools.WithResources(before)
			}
			if old == nil || old.Twin(x) == nil {
				list = append(list, fmt.Sprintf("Pool %s also has a seat %s with these values. If that is the same "+
					"resource, two jobs can get it, so delete it from one pool.", other.Name, x.Name))
				break
			}
		}
	}
	return list
}
