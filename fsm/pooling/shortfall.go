package pooling

import (
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// Shortfall says that a customer has bought more of a product than all their pools together can grant.
type Shortfall struct {
	Product string
	// Bought and Usable count seats, or units if the product is priced in units. They leave out trials and overdrafts.
	Bought, Usable uint64
	// Contracts lists the purchased contracts with the product. Unpooled lists those that supply it to no pool.
	Contracts, Unpooled []string
	// Pools lists the pools that take the product from these contracts, including inactive and expired ones.
	Pools []*pools.Pool
}

// ShortfallsAt returns by vendor and product the purchased seats of some products that no pool of a customer can grant
// at wall time ms. It looks only at the products that the contracts have today, but uses their quantities then.
func ShortfallsAt(t *seats.Tables, customer string, ms int64, products []string) (list []Shortfall) {
	wanted := lists.Set(products)
	isUnwanted := func(product string) bool { return !wanted[product] }

	// purchases lists the contracts by "VENDOR PRODUCT". The company's shared resources are not purchases.
	purchases := map[string][]purchase{}
	for _, c := range t.CustomerContracts(customer) {
		if c.SharedResources != nil || customerIsRemoved(t, c) || c.HasEnded(t.Now) {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(withoutCurrencies(c.Doc, c.ProductNames())), isUnwanted)
		poolsWith := poolsByProduct(t.ContractPools(c.Key()), own)
		for _, product := range own {
			if boughtAt(c, product, ms) > 0 && !c.HasSaleOf(product) {
				key := c.Vendor + " " + product
				purchases[key] = append(purchases[key], purchase{c, poolsWith[product]})
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(purchases)) {
		_, product, _ := strings.Cut(key, " ")
		if x := shortfallOf(t, purchases[key], product, ms); x.Usable < x.Bought {
			list = append(list, x)
		}
	}
	return list
}

// FullPool returns a following pool that leaves out products of a contract because it would exceed a limit, and which
// limit. The pool is nil if there is none.
func FullPool(t *seats.Tables, c *contracts.Contract) (_ *pools.Pool, leftOut []string, limit error) {
	leftOut = UnpooledProducts(t, c)
	if len(leftOut) == 0 || c.HasEnded(t.Now) {
		return nil, nil, nil
	}

	for _, p := range t.CustomerPools(c.Customer()) {
		if !isFollowing(p) || contracts.VendorOf(p.Contract) != c.Vendor {
			continue
		}
		next := editableCopy(p)
		for _, product := range leftOut {
			next.AddProduct(&fsmpb.PoolProduct{Name: product})
		}
		if !p.DrawsOn(c.Key()) {
			next.MoreContracts = append(next.MoreContracts, c.Key())
		}
		if err := t.CheckPoolLimits(next.Pool, nil); err != nil {
			return p, leftOut, err
		}
	}
	return nil, nil, nil
}

// poolsByProduct lists each pool under those of some products that it has, and maybe under others.
func poolsByProduct(list []*pools.Pool, products []string) map[string][]*pools.Pool {
	poolsWith := map[string][]*pools.Pool{}
	for _, p := range list {
		names := products
		if len(p.Products) < len(products) {
			names = productNames(p)
		}
		for _, name := range names {
			poolsWith[name] = append(poolsWith[name], p)
		}
	}
	return poolsWith
}

// purchase is a contract, with at least those of its pools that have some product.
type purchase struct {
	*contracts.Contract
	pools []*pools.Pool
}

func boughtAt(c *contracts.Contract, product string, ms int64) uint64 {
	return contracts.SeatTimeline(product, c).BoughtAt(ms)
}

// shortfallOf compares the bought and the usable seats of a product. Contracts and pools can overlap in any way, so it
// estimates the usable seats as the lower of two upper bounds. The estimate is never too low, so there are no false
// alarms.
//
//   - By contract: each contract supplies at most the capacity of its pools.
//   - By pool: each pool grants at most what its contracts supply.
//
// For example, two contracts for 10 seats each supply one pool of 15. The bounds are 10 + 10 and 15, so 15 are usable.
func shortfallOf(t *seats.Tables, purchases []purchase, product string, ms int64) Shortfall {
	shortfall := Shortfall{Product: product}
	isOpen := func(p *pools.Pool) bool { return p.Active && (p.ValidUntilMs == 0 || ms < p.ValidUntilMs) }
	capacityIn := func(p *pools.Pool) uint64 { return capacityOf(p, product, ms > t.Now.WallMs) }
	var usableByContract uint64
	supply := map[*pools.Pool]uint64{} // the bought seats of all contracts of each open pool
	for _, c := range purchases {
		bought := boughtAt(c.Contract, product, ms)
		shortfall.Bought += bought
		shortfall.Contracts = append(shortfall.Contracts, c.Key())
		unrelated := func(p *pools.Pool) bool { return !t.TakesProductFrom(p, c.Contract, product) }
		poolList := slices.DeleteFunc(c.pools, unrelated)
		if len(poolList) == 0 {
			shortfall.Unpooled = append(shortfall.Unpooled, c.Key())
		}
		var capacity uint64
		for _, p := range poolList {
			lists.AddOnce(&shortfall.Pools, p)
			if isOpen(p) {
				supply[p] += bought
				capacity += capacityIn(p)
			}
		}
		usableByContract += min(bought, capacity)
	}
	usableIn := func(p *pools.Pool) uint64 { return min(supply[p], capacityIn(p)) }
	shortfall.Usable = min(usableByContract, lists.Sum(shortfall.Pools, usableIn))
	return shortfall
}

// capacityOf returns how much of a product a pool's size and cap allow. For a future time, the size of a pool that
// grows with its contracts (Follow) is no limit.
func capacityOf(p *pools.Pool, product string, isFuture bool) uint64 {
	capacity := p.Size
	if isFuture && p.GetFollow() {
		capacity = signed.MaxQuantity
	}
	// In a pool of units, a cap wastes nothing, because the other products can use the remaining units.
	if limit := p.Product(product).Cap; limit != 0 && p.Stock.GetUnits() == "" {
		return min(capacity, limit)
	}
	return capacity
}
