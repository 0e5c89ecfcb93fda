// Package customers keeps what a node has worked out about its hosted customers: the order of their renewals, and which
// of them need attention. A vendor can have 100,000, so only those that have changed are read again.
package customers

import (
	"cmp"
	"maps"
	"math"
	"reflect"
	"slices"
	"sync"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/display/noun"
)

// List is ready to use as the zero value. It is safe for concurrent use.
type List struct {
	mu       sync.Mutex
	renewals fsm.RenewalList
	// listed has the customers who need attention or aren't hosted. routine has the sums of each of the others.
	listed  map[string]bool
	routine map[string]*apiv1.RoutinePools
	// total, products and noRideOut add up routine.
	total     apiv1.RoutinePools
	products  map[[2]string]*apiv1.RoutineProduct
	noRideOut store.Map[string, struct{}]
	// keys decide whether a contract is revoked or unproven.
	keys []any
}

// Current is a List that is up to date with a view.
type Current struct {
	*fsm.RenewalList
	View *fsm.View
	list *List
}

// Read brings the list up to date, and passes it to use, which must not keep it. It takes the node's view itself, so
// that the list never has to go back to an earlier one.
func (l *List) Read(latest func() *fsm.View, use func(Current)) {
	l.mu.Lock()
	defer l.mu.Unlock()

	v := latest()
	if keys := v.TrustedKeys(); !reflect.DeepEqual(keys, l.keys) {
		l.renewals, l.total, l.keys = fsm.RenewalList{}, apiv1.RoutinePools{}, keys
		l.listed, l.routine = map[string]bool{}, map[string]*apiv1.RoutinePools{}
		l.products, l.noRideOut = map[[2]string]*apiv1.RoutineProduct{}, store.NewMap[string, struct{}]()
	}

	changed := l.renewals.Update(v)
	for _, id := range changed { // first, because a pool may have passed from one customer to another
		if old := l.routine[id]; old != nil {
			l.count(store.Remove, old)
		}
		delete(l.routine, id)
		delete(l.listed, id)
	}
	for _, id := range changed {
		if sum := sumUp(v, id); sum != nil {
			l.routine[id] = sum
			l.count(store.Add, sum)
		} else {
			l.listed[id] = true
		}
	}
	use(Current{&l.renewals, v, l})
}

// sumUp returns nil unless a customer is hosted, and passes the doctor's own checks.
func sumUp(v *fsm.View, id string) *apiv1.RoutinePools {
	if !v.IsHosted(id) {
		return nil
	}
	v = v.ForCustomer(id)
	all, definitions := v.Contracts("", math.MaxInt), v.PoolDefinitions()
	vendor := roles.Principal{Role: roles.Root}
	sales := convert.List(all, convert.ContractsIn(v, vendor, all))
	converted := convert.List(definitions, convert.PoolsFor(v, vendor))
	if health.NeedsAttention(sales, converted) {
		return nil
	}

	sum := new(apiv1.RoutinePools)
	for _, c := range all {
		for name, line := range c.Doc.Products {
			if !c.Ended && !c.NotStarted && line.Quantity > 0 {
				x := productIn(sum, name, c.Key())
				x.Customers, x.Sold = 1, x.Sold+line.Quantity
			}
		}
	}
	for i, p := range definitions {
		addPool(sum, p, v.UseOf(p), noun.ProductsOf(converted[i]))
	}
	return sum
}

func addPool(sum *apiv1.RoutinePools, p *pools.Pool, use *pools.PoolUse, products []noun.PoolProduct) {
	isCurrent := !p.Ended && !p.Deleting
	sum.Pools++
	sum.Used += use.Used
	if isCurrent && p.Active && use.InUse() >= p.Size {
		sum.Full++
	}
	if isCurrent && p.RideOut == 0 {
		sum.NoRideOutNames = append(sum.NoRideOutNames, p.Name)
	}

	for _, x := range products {
		addProduct(productIn(sum, x.Name, p.Contract), store.Add, apiv1.RoutineProduct{
			Pools: 1, Capacity: x.CurrentCapacity(), Used: x.Used, Free: *cmp.Or(x.Free, new(uint64)),
			Reserved: x.Reserved, Offered: x.Offered, Borrowed: x.Borrowed,
		})
	}
}

// productIn finds or adds a product of a contract's vendor. Its Vendor is the id, because the name can change.
func productIn(sum *apiv1.RoutinePools, name, contract string) *apiv1.RoutineProduct {
	vendor := contracts.VendorOf(contract)
	isSame := func(x apiv1.RoutineProduct) bool { return x.Name == name && x.Vendor == vendor }
	if i := slices.IndexFunc(sum.Products, isSame); i >= 0 {
		return &sum.Products[i]
	}
	sum.Products = append(sum.Products, apiv1.RoutineProduct{Name: name, Vendor: vendor})
	return &sum.Products[len(sum.Products)-1]
}

// count adds a customer's sums to the totals, or removes them.
func (l *List) count(d store.Direction, x *apiv1.RoutinePools) {
	add(&l.total.Pools, d, x.Pools)
	add(&l.total.Full, d, x.Full)
	add(&l.total.Used, d, x.Used)
	for _, name := range x.NoRideOutNames {
		add(&l.total.NoRideOut, d, 1)
		if d == store.Add {
			l.noRideOut.Set(name, struct{}{})
		} else {
			l.noRideOut.Delete(name)
		}
	}
	for _, product := range x.Products {
		key := [2]string{product.Name, product.Vendor}
		l.products[key] = cmp.Or(l.products[key], &apiv1.RoutineProduct{Name: product.Name, Vendor: product.Vendor})
		addProduct(l.products[key], d, product)
		if l.products[key].Customers+l.products[key].Pools == 0 {
			delete(l.products, key)
		}
	}
}

func addProduct(sum *apiv1.RoutineProduct, d store.Direction, x apiv1.RoutineProduct) {
	add(&sum.Customers, d, x.Customers)
	add(&sum.Sold, d, x.Sold)
	add(&sum.Pools, d, x.Pools)
	add(&sum.Capacity, d, x.Capacity)
	add(&sum.Used, d, x.Used)
	add(&sum.Free, d, x.Free)
	add(&sum.Reserved, d, x.Reserved)
	add(&sum.Offered, d, x.Offered)
	add(&sum.Borrowed, d, x.Borrowed)
}

func add(sum *uint64, d store.Direction, n uint64) {
	*sum += uint64(d) * n //nolint:gosec // G115: -1 wraps around, and so subtracts
}

// Listed returns the customers who need attention or aren't hosted, in any order.
func (c Current) Listed() []string { return slices.Collect(maps.Keys(c.list.listed)) }

// AscendContracts is v.AscendContracts for the Listed customers. The zero Current visits all contracts.
func (c Current) AscendContracts(v *fsm.View, after string, visit func(*contracts.Contract) bool) {
	if c.View == nil {
		v.AscendContracts(after, visit)
		return
	}
	for _, x := range v.ContractsOfCustomers(c.Listed()) {
		if x.Key() > after && !visit(x) {
			return
		}
	}
}

// Pools is v.PoolDefinitions for the Listed customers. The zero Current returns all pools.
func (c Current) Pools(v *fsm.View) []*pools.Pool {
	if c.View == nil {
		return v.PoolDefinitions()
	}
	return v.PoolsOfCustomers(c.Listed())
}

// maxNamedPools is how many pools without a partition grace period a summary names.
const maxNamedPools = 100

// RoutinePools sums up the customers who need no attention. It returns nil if they have no pools.
func (c Current) RoutinePools() *apiv1.RoutinePools {
	sum := c.list.total
	if sum.Pools == 0 {
		return nil
	}

	c.list.noRideOut.Ascend("", func(name string, _ struct{}) bool {
		sum.NoRideOutNames = append(sum.NoRideOutNames, name)
		return len(sum.NoRideOutNames) < maxNamedPools
	})
	for _, x := range c.list.products {
		product := *x
		product.Vendor = cmp.Or(convert.VendorName(c.View, x.Vendor), contracts.FirstVendor)
		sum.Products = append(sum.Products, product)
	}
	slices.SortFunc(sum.Products, func(a, b apiv1.RoutineProduct) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Vendor, b.Vendor))
	})
	return &sum
}
