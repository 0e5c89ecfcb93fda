// Package customers keeps what a node has worked out about its hosted customers: the order of their renewals, and which
// of them need attention. A vendor can have 100,000, so only those that have changed are read again.
package customers

import (
	"math"
	"reflect"
	"sync"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/roles"
)

// List is ready to use as the zero value. It is safe for concurrent use.
type List struct {
	mu       sync.Mutex
	renewals fsm.RenewalList
	// routine has the keys of the contracts whose hosted customer needs no attention.
	routine map[string]bool
	// keys decide whether a contract is revoked or unproven.
	keys []any
}

// Current is a List that is up to date with a view.
type Current struct {
	*fsm.RenewalList
	View    *fsm.View
	routine map[string]bool
}

// Read brings the list up to date, and passes it to use, which must not keep it. It takes the node's view itself, so
// that the list never has to go back to an earlier one.
func (l *List) Read(latest func() *fsm.View, use func(Current)) {
	l.mu.Lock()
	defer l.mu.Unlock()

	v := latest()
	if keys := v.TrustedKeys(); !reflect.DeepEqual(keys, l.keys) {
		l.renewals, l.routine, l.keys = fsm.RenewalList{}, map[string]bool{}, keys
	}

	for _, id := range l.renewals.Update(v) {
		isRoutine := v.IsHosted(id) && !needsAttention(v.ForCustomer(id))
		for _, c := range v.CustomerContracts(id) {
			l.routine[c.Key()] = isRoutine
		}
	}
	use(Current{&l.renewals, v, l.routine})
}

// needsAttention runs the doctor's own checks on one customer's view.
func needsAttention(v *fsm.View) bool {
	all := v.Contracts("", math.MaxInt)
	vendor := roles.Principal{Role: roles.Root}
	contracts := convert.List(all, convert.ContractsIn(v, vendor, all))
	return health.NeedsAttention(contracts, convert.List(v.PoolDefinitions(), convert.PoolsFor(v, vendor)))
}

// IsRoutine reports whether a contract belongs to a hosted customer who needs no attention. The zero Current
// knows none.
func (c Current) IsRoutine(contract string) bool { return c.routine[contract] }

// maxNamedPools is how many pools without a partition grace period a summary names.
const maxNamedPools = 100

// RoutinePools sums up the pools of the customers who need no attention. It returns nil if there are none.
func (c Current) RoutinePools() *apiv1.RoutinePools {
	var sum apiv1.RoutinePools
	for _, p := range c.View.PoolDefinitions() {
		if !c.IsRoutine(p.Contract) {
			continue
		}

		use, isCurrent := c.View.UseOf(p), !p.Ended && !p.Deleting
		sum.Pools++
		sum.Used += use.Used
		if isCurrent && p.Active && use.InUse() >= p.Size {
			sum.Full++
		}
		if isCurrent && p.RideOut == 0 {
			sum.NoRideOut++
			if sum.NoRideOut <= maxNamedPools {
				sum.NoRideOutNames = append(sum.NoRideOutNames, p.Name)
			}
		}
	}
	if sum.Pools == 0 {
		return nil
	}
	return &sum
}
