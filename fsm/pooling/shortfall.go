package pooling

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// Shortfall says that a customer has bought more of a product than all their pools together can grant.
type Shortfall struct {
	Vendor, Product string
	// Bought and Usable count seats, or units if the product is priced in units. They leave out trials and overdrafts.
	Bought, Usable uint64
	// Contracts lists the purchased contracts with the product. Unpooled lists those that supply it to no pool.
	Contracts, Unpooled []string
	// Pools lists the pools that take the product from these contracts, including inactive and expired ones.
	Pools []*seats.Pool
}

// Shortfalls returns the purchased seats of a customer that no pool can grant now, by vendor and product.
func Shortfalls(t *seats.Tables, customer string) []Shortfall {
	return ShortfallsAt(t, customer, t.Now.WallMs)
}

// ShortfallsAt is like Shortfalls, but for wall time ms, which may be in the future. It looks only at the products
// that the contracts have today, but uses the quantities that they will have then.
func ShortfallsAt(t *seats.Tables, customer string, ms int64) (list []Shortfall) {
	// purchases lists the contracts by "VENDOR PRODUCT". The company's shared resources are not purchases.
	purchases := map[string][]*contracts.Contract{}
	for _, c := range t.CustomerContracts(customer) {
		if c.SharedResources != nil || customerIsRemoved(t, c) || c.HasEnded(t.Now) {
			continue
		}
		for _, product := range Products(c.Doc) {
			if boughtAt(c, product, ms) > 0 {
				key := c.Vendor + " " + product
				purchases[key] = append(purchases[key], c)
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

// boughtAt returns how many purchased seats of a product, or units, a contract grants at wall time ms.
func boughtAt(c *contracts.Contract, product string, ms int64) uint64 {
	for c.Next != nil && c.Next.StartMs() <= ms {
		c = c.Next // this pending revision will be in force by then
	}
	if isTrial(c) || ms < c.StartMs() || ms >= c.Doc.Expiry.UnixMilli() {
		return 0
	}
	// If the product is priced in units, count the product that provides them.
	line := cmp.Or(c.Doc.Terms[product].Uses, product)
	temporarySeats := c.Doc.ExtraAt(time.UnixMilli(ms))[line]
	return c.Doc.Products[line].Quantity + temporarySeats
}

// shortfallOf compares the bought and the usable seats of a product. Contracts and pools can overlap in any way, so it
// estimates the usable seats as the lower of two upper bounds. The estimate is never too low, so there are no false
// alarms.
//
//   - By contract: each contract supplies at most the capacity of its pools.
//   - By pool: each pool grants at most what its contracts supply.
//
// For example, two contracts for 10 seats each supply one pool of 15. The bounds are 10 + 10 and 15, so 15 are usable.
func shortfallOf(t *seats.Tables, purchases []*contracts.Contract, product string, ms int64) Shortfall {
	shortfall := Shortfall{Vendor: purchases[0].Vendor, Product: product}
	isOpen := func(p *seats.Pool) bool { return p.Active && (p.ValidUntilMs == 0 || ms < p.ValidUntilMs) }
	isFuture := ms > t.Now.WallMs
	var usableByContract uint64
	supply := map[*seats.Pool]uint64{} // the bought seats of all contracts of each open pool
	for _, c := range purchases {
		bought := boughtAt(c, product, ms)
		shortfall.Bought += bought
		shortfall.Contracts = append(shortfall.Contracts, c.Key())
		unrelated := func(p *seats.Pool) bool { return !t.TakesProductFrom(p, c, product) }
		pools := slices.DeleteFunc(t.ContractPools(c.Key()), unrelated)
		if len(pools) == 0 {
			shortfall.Unpooled = append(shortfall.Unpooled, c.Key())
		}
		var capacity uint64
		for _, p := range pools {
			lists.AddOnce(&shortfall.Pools, p)
			if isOpen(p) {
				supply[p] += bought
				capacity += capacityOf(p, product, isFuture)
			}
		}
		usableByContract += min(bought, capacity)
	}
	usableIn := func(p *seats.Pool) uint64 { return min(supply[p], capacityOf(p, product, isFuture)) }
	usableByPool := lists.Sum(shortfall.Pools, usableIn)
	shortfall.Usable = min(usableByContract, usableByPool)
	return shortfall
}

// capacityOf returns how much of a product a pool's size and cap allow. For a future time, the size of a pool that
// grows with its contracts (Follow) is no limit.
func capacityOf(p *seats.Pool, product string, isFuture bool) uint64 {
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
