package pooling

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// Users can check out a product only from a pool. Say that a customer's contract for "cad" gains the product "solver".
// licet first tries to add solver to an existing pool (joinPools). If none fits, and the customer is hosted, which
// means that the vendor runs the cluster for them, licet creates a pool (createPools).

// placement finds pools for the products of one contract. It prefers the customer's existing pools, so that their
// access rules also apply to the new seats, and creates a pool only if none fits.
type placement struct {
	*poolUpdate
	contract *contracts.Contract
	// order has the settings for the pools: the shop's, or else those that newPlacement copies from an existing pool.
	// It is never nil.
	order *fsmpb.Order
	// isDeliveringOrder is true while a shop's new order is placed. Pools that don't follow may then change too.
	isDeliveringOrder bool
}

// newPlacement returns a placement for a contract. If the vendor has restricted one of the contract's pools, by making
// it Fixed or by ordering an expiry, new pools get the same restrictions. For example, a product that is added to a
// monthly subscription expires with the other products. If there are several such pools, the last one counts.
func (u *poolUpdate) newPlacement(c *contracts.Contract) *placement {
	pl := &placement{poolUpdate: u, contract: c, order: new(fsmpb.Order)}
	for _, sale := range c.Sales {
		pl.order = &fsmpb.Order{ValidUntilMs: sale.ValidUntilMs, Fixed: true}
	}
	for _, p := range u.ContractPools(c.Key()) {
		expiresByOrder := p.ValidUntilMs != 0 && c.Order.GetValidUntilMs() != 0
		if p.GetFixed() || expiresByOrder {
			pl.order = &fsmpb.Order{ValidUntilMs: p.ValidUntilMs, Fixed: p.GetFixed()}
		}
	}
	return pl
}

// placeContracts finds pools for those products of a customer that have none. It creates new pools only for a hosted
// customer. added lists the new products of each contract.
func (u *poolUpdate) placeContracts(customer string, added map[string][]string) {
	// For a customer who isn't hosted, products can only join a pool that follows.
	if !u.IsHosted(customer) && !slices.ContainsFunc(u.CustomerPools(customer), isFollowing) {
		return
	}
	for _, c := range u.CustomerContracts(customer) {
		if !u.needsPools(c) || u.hasLostSale(c) || len(UnpooledProducts(u.Tables, c)) == 0 {
			continue
		}
		pl := u.newPlacement(c)
		pl.joinPools()
		// Loading a contract doesn't by itself create its first pool. That takes an order or an administrator.
		wasPooledOrOrdered := c.UsedByPool || c.Order != nil
		if u.IsHosted(customer) && wasPooledOrOrdered {
			// There is no caller to return an error to. The function Shortfalls reports seats that got no pool.
			_ = pl.createPools(pl.productsNeedingPool(added[c.Key()]))
		}
	}
}

func (u *poolUpdate) needsPools(c *contracts.Contract) bool {
	return c.SharedResources == nil && !c.HasEnded(u.Now) && !customerIsRemoved(u.Tables, c)
}

func customerIsRemoved(t *seats.Tables, c *contracts.Contract) bool {
	stopped := t.InactiveCustomer(c.Key())
	return stopped != nil && stopped.State == contracts.Removed
}

// productsNeedingPool chooses, among the products that no pool takes from this contract, those that get a new pool:
//
//	why no pool takes solver from the contract                            new pool
//	solver was just added to the contract                                 yes
//	a pool lists solver, but counts its seats in another way (rule U1)    yes
//	an administrator has removed solver from its pool                     no
func (pl *placement) productsNeedingPool(added []string) []string {
	pools := pl.ContractPools(pl.contract.Key())
	isAdded := lists.Set(added)
	return slices.DeleteFunc(UnpooledProducts(pl.Tables, pl.contract), func(product string) bool {
		return !isAdded[product] && len(poolsWithProduct(pools, product)) == 0
	})
}

func poolsWithProduct(list []*pools.Pool, product string) []*pools.Pool {
	lacks := func(p *pools.Pool) bool { return p.Deleting || p.Product(product) == nil }
	return slices.DeleteFunc(slices.Clone(list), lacks)
}

// Suppose that a customer has a pool with 10 seats of cad, and buys a second contract for 5 more. The contract "joins"
// the pool, which then takes seats from both. A pool that follows its contracts grows to 15 automatically.

// joinPools puts the contract's products into existing pools where it can. The first pass places the products that some
// pool already lists, such as cad. The second pass places those that none lists, such as a new add-on. By then cad's
// pool has the contract, so the add-on prefers that pool.
func (pl *placement) joinPools() {
	for _, listed := range []bool{true, false} {
		for _, products := range pl.groupAlike(UnpooledProducts(pl.Tables, pl.contract)) {
			if pools := pl.candidatePools(products[0]); listed == (len(poolsWithProduct(pools, products[0])) > 0) {
				pl.joinBestPool(pools, products)
			}
		}
	}
}

// groupAlike groups the products that fit into the same pools, so that a thousand new ones change their pool only once.
// They cost the same units, are listed by the same pools, and conflict with the same contracts.
func (pl *placement) groupAlike(products []string) (groups [][]string) {
	if len(products) < 2 || !pl.HasRule(rules.PoolsChangeOnce) {
		return slices.Collect(slices.Chunk(products, 1))
	}

	poolList, others := pl.CustomerPools(pl.contract.Customer()), pl.CustomerContracts(pl.contract.Customer())
	positions := map[string]int{}
	for _, product := range products {
		traits := lists.Map(poolsWithProduct(poolList, product), (*pools.Pool).GetName)
		traits = append(traits, "/"+pl.contract.Doc.Terms[product].Uses)
		for _, c := range others {
			_, granted := c.Doc.Products[product]
			if c.HasSaleOf(product) || granted && !contracts.SameSeatDefinition(c, pl.contract, product) {
				traits = append(traits, c.Key())
			}
		}
		key := strings.Join(traits, " ")
		if _, known := positions[key]; !known {
			positions[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[positions[key]] = append(groups[positions[key]], product)
	}
	return groups
}

// candidatePools returns the customer's pools of the contract's vendor, the best one for a product first. If any
// have the product, it returns only those, because the others may have other access rules.
func (pl *placement) candidatePools(product string) []*pools.Pool {
	return pl.candidatesAmong(pl.CustomerPools(pl.contract.Customer()), product)
}

func (pl *placement) candidatesAmong(customerPools []*pools.Pool, product string) []*pools.Pool {
	list := slices.DeleteFunc(slices.Clone(customerPools), func(p *pools.Pool) bool {
		return p.Deleting || contracts.VendorOf(p.Contract) != pl.contract.Vendor
	})
	if withProduct := poolsWithProduct(list, product); len(withProduct) > 0 {
		list = withProduct
	}
	slices.SortFunc(list, pl.compareCandidates)
	return list
}

// compareCandidates sorts the better pool for the contract first. The criteria are in order of importance (rule P11).
func (pl *placement) compareCandidates(a, b *pools.Pool) int {
	trueFirst := func(x, y bool) int {
		switch {
		case x == y:
			return 0
		case x:
			return -1
		}
		return 1
	}
	return cmp.Or(
		trueFirst(a.Active, b.Active),
		trueFirst(a.DrawsOn(pl.contract.Key()), b.DrawsOn(pl.contract.Key())),
		trueFirst(a.GetFollow(), b.GetFollow()),
		trueFirst(a.Site == "", b.Site == ""),
		trueFirst(a.Shared, b.Shared),
		cmp.Compare(a.ID, b.ID),
	)
}

// pooledFrom returns a test of whether any pool takes seats of a product from c, or a sale keeps them from all.
func pooledFrom(t *seats.Tables, c *contracts.Contract) func(product string) bool {
	list := t.ContractPools(c.Key())
	return func(product string) bool {
		return c.HasSaleOf(product) ||
			slices.ContainsFunc(list, func(p *pools.Pool) bool { return t.TakesProductFrom(p, c, product) })
	}
}

// joinBestPool adds the contract to the first pool that can take the product. It also adds the contract to that pool's
// siblings, which take the product from the same contracts and would otherwise end with them.
func (pl *placement) joinBestPool(list []*pools.Pool, products []string) {
	product := products[0] // the others are alike
	if pooledFrom(pl.Tables, pl.contract)(product) {
		return // placing an earlier product has given this one a pool too
	}
	// Store the edited pools only at the end, so that each pool is judged against the unchanged others.
	var chosen, edited []*pools.Pool
	for _, p := range list {
		if len(chosen) > 0 && !pl.joinsAsSibling(p, chosen[0], product) || !pl.mayJoin(p, product) {
			continue
		}
		next, refusal := pl.poolWithContract(p, products...)
		if refusal == nil && !pl.overlapsOtherPools(p, next) {
			chosen = append(chosen, p)
			edited = append(edited, next)
		}
	}
	for i, p := range chosen {
		pl.replacePool(p, edited[i])
	}
}

// joinsAsSibling reports whether p has the product from the same contracts as the first chosen pool. An order with
// an explicit size goes to one pool only, so it has no siblings.
func (pl *placement) joinsAsSibling(p, first *pools.Pool, product string) bool {
	return pl.order.Size == 0 && p.Product(product) != nil && p.HasContractsOf(first)
}

// mayJoin reports whether the contract may join a pool for a product. The customer must get exactly what was sold, but
// a pool has one size and one expiry for all its contracts. If the pool stayed at 10, the 5 new seats would be
// unusable. If it expired at another time than the order, they would end too early or too late. So the pool must grow
// and have the order's expiry, unless the new contract takes over from the old ones. An active pool of 10 with the
// right expiry thus accepts a new contract in three ways:
//
//	the pool        the order being delivered  the new size
//	follows         none, or without a size    15, from its contracts
//	lists cad       has the size 5             15, from the order
//	is fixed at 10  has no size                10, so only a successor may join
func (pl *placement) mayJoin(p *pools.Pool, product string) bool {
	orderHasSize := pl.order.Size != 0
	sameExpiry := pl.order.ValidUntilMs == p.ValidUntilMs
	switch {
	case p.DrawsOn(pl.contract.Key()):
		// The pool has the contract already. It gains the product if its contracts or the order set its size.
		return p.GetFollow() || orderHasSize
	case !p.Active && pl.contract.Order != nil:
		// Nobody could check out the ordered seats.
		return false
	case p.GetFollow() && !orderHasSize && sameExpiry:
		// The pool grows by the contract's seats automatically.
		return true
	case !pl.isDeliveringOrder || p.Product(product) == nil:
		// The remaining cases are only for delivering an order to a pool that lists the product.
		return false
	case orderHasSize && sameExpiry:
		// The pool grows by the order's size.
		return true
	}
	return pl.mayJoinAsSuccessor(p)
}

// mayJoinAsSuccessor reports whether the contract may join a pool that won't grow. The contract must then take over
// from the pool's purchased contracts, as next year's renewal does, rather than add seats to them.
func (pl *placement) mayJoinAsSuccessor(p *pools.Pool) bool {
	purchases := purchasesOf(pl.Tables, p)
	if len(purchases) == 0 {
		return true // the pool has only trials and contracts that have ended
	}
	startMs := max(pl.contract.StartMs(), pl.Now.WallMs)
	overlaps := func(c *contracts.Contract) bool { return pl.TermOf(c).Expiry().UnixMilli() > startMs }
	keepsSizeAndExpiry := pl.order.Size == 0 && pl.order.ValidUntilMs == p.ValidUntilMs
	// A size that the customer chose can stay. A size that the vendor set says what was sold with the old contracts, so
	// it doesn't apply to the new one.
	return keepsSizeAndExpiry && !pl.isSizedByVendor(p) && !slices.ContainsFunc(purchases, overlaps)
}

// poolWithContract returns a copy of p to which the contract and products are added, or a refusal if they don't fit.
func (pl *placement) poolWithContract(p *pools.Pool, products ...string) (*pools.Pool, *fsmpb.Refusal) {
	next := editableCopy(p)
	days := pl.borrowingDays(p)
	for _, product := range products {
		next.AddProduct(&fsmpb.PoolProduct{Name: product, MaxCheckoutDays: days})
	}
	if !p.DrawsOn(pl.contract.Key()) {
		next.MoreContracts = append(next.MoreContracts, pl.contract.Key())
		pl.applyOrderToJoinedPool(p, next)
	}
	// One size counts all of the pool's products and contracts, so they must agree on what a seat is.
	if refusal := pl.CountingRefusal(p, next); refusal != nil {
		return nil, refusal
	}
	pl.pruneContracts(next)
	if _, err := pl.ValidPool(next.Pool); err != nil {
		return nil, refusals.BadInput(err)
	}
	if product := products[0]; !pl.TakesProductFrom(next, pl.contract, product) {
		return nil, refusals.BadInput(fmt.Errorf("pool: %s counts the seats of %s differently", p.Name, product))
	}
	return next, nil
}

// borrowingDays returns for how long a pool's new product can be borrowed. For an order the pool allows the maximum, so
// that the vendor decides. Otherwise the product gets no more than the administrator has allowed for the others.
func (pl *placement) borrowingDays(p *pools.Pool) uint32 {
	if pl.contract.Order != nil {
		return pools.MaxCheckoutDays
	}
	return slices.Min(lists.Map(p.Products, (*fsmpb.PoolProduct).GetMaxCheckoutDays))
}

// overlapsOtherPools reports whether next would gain seats that another pool has. A pool draws all its products from
// all its contracts, so it would bypass the other pool's size or access rules.
func (pl *placement) overlapsOtherPools(old, next *pools.Pool) bool {
	all := productNames(next)
	added := slices.DeleteFunc(slices.Clone(all), func(product string) bool { return old.Product(product) != nil })
	return slices.ContainsFunc(pl.ContractsOfPool(next), func(c *contracts.Contract) bool {
		gained := all
		if old.DrawsOn(c.Key()) {
			gained = added
		}
		return !c.HasEnded(pl.Now) && slices.ContainsFunc(gained, pooledFrom(pl.Tables, c))
	})
}

// Obstacle is the most likely reason why a customer can't use all the seats that they have bought (see Shortfall).
type Obstacle struct {
	// Cause is one of causesByLikelihood.
	Cause    string
	Contract string
	// Pool is nil if no pool takes the product from the contract.
	Pool *pools.Pool
	// Alike counts the pools that have this cause. If there are several, none is to blame, and Pool is the fullest.
	Alike uint64
}

// causesByLikelihood lists the values of Obstacle.Cause, with the most likely oversight first.
var causesByLikelihood = []string{
	"no_pool",  // no pool takes the product from the contract
	"inactive", // the pool is not active
	"cap",      // the product's cap is below the pool's size
	"size",     // the pool is too small
	"expired",  // the pool has expired
	"supply",   // the pool is sized automatically, but gets too few seats from its contracts
	"fixed",    // the vendor has limited the pool deliberately (rule M5)
}

// ObstacleOf returns the most likely reason for a shortfall, in which a customer has bought more of a product than
// their pools can grant.
//
// Every pool that takes the product from one of the contracts is a candidate. ObstacleOf prefers the pools that are
// certain to be part of the problem: those whose contract has a shortfall by itself, and those that are too small for
// their contracts together.
func ObstacleOf(t *seats.Tables, shortfall Shortfall) Obstacle {
	var candidates, certain []Obstacle
	bought := map[*pools.Pool]uint64{}
	for _, key := range shortfall.Contracts {
		only := []purchase{{t.ContractNamed(key), t.ContractPools(key)}}
		alone := shortfallOf(t, only, shortfall.Product, t.Now.WallMs)
		if len(alone.Pools) == 0 {
			return Obstacle{Cause: "no_pool", Contract: key}
		}
		// One fixed pool keeps the customer from enlarging any pool of the contract (rule M5).
		fixed := len(t.SalesOf(key)) > 0
		for _, p := range alone.Pools {
			found := Obstacle{Cause: causeIn(t, p, shortfall.Product, fixed), Contract: key, Pool: p}
			candidates = append(candidates, found)
			// A pool of 10 is big enough for either of two contracts of 10 seats, but not for both.
			if _, known := bought[p]; !known && len(p.MoreContracts) > 0 {
				bought[p] = boughtFor(t, p, shortfall.Product)
			}
			tooSmallForAll := capacityOf(p, shortfall.Product, false) < bought[p]
			if tooSmallForAll || alone.Usable < alone.Bought {
				certain = append(certain, found)
			}
		}
	}
	if len(certain) > 0 {
		candidates = certain
	}

	free := func(p *pools.Pool) uint64 { return contracts.Excess(p.Size, t.UseOf(p).InUse()) }
	likeliest := slices.MinFunc(candidates, func(a, b Obstacle) int {
		return cmp.Or(slices.Index(causesByLikelihood, a.Cause)-slices.Index(causesByLikelihood, b.Cause),
			cmp.Compare(free(a.Pool), free(b.Pool)))
	})
	for _, x := range candidates {
		if x.Cause == likeliest.Cause && x.Contract == likeliest.Contract {
			likeliest.Alike++
		}
	}
	return likeliest
}

// causeIn says why a pool grants no more of a product. fixed says that only operators may enlarge or extend it.
func causeIn(t *seats.Tables, p *pools.Pool, product string, fixed bool) string {
	switch expired := t.PoolHasEnded(p); {
	case !expired && !p.Active:
		return "inactive"
	case !expired && capacityOf(p, product, false) < p.Size:
		return "cap"
	case fixed:
		return "fixed"
	case expired:
		return "expired"
	case p.GetFollow():
		return "supply"
	}
	return "size"
}

// boughtFor returns how much of a product has been bought with a pool's contracts.
func boughtFor(t *seats.Tables, p *pools.Pool, product string) (n uint64) {
	for _, c := range t.ContractsOfPool(p) {
		if t.TakesProductFrom(p, c, product) {
			n += boughtAt(c, product, t.Now.WallMs)
		}
	}
	return n
}

// A contract has a line in doc.Products for each product. Some lines serve only as a currency: for example, each seat
// of "solver" may cost three units of the line "credits". doc.Terms["solver"].Uses is then "credits". For a product
// with seats of its own, Uses is empty (rule U2).

// Products returns the products of a contract that programs can check out, sorted. It leaves out the currencies.
func Products(doc *signed.Contract) []string {
	return withoutCurrencies(doc, slices.Sorted(maps.Keys(doc.Products)))
}

func withoutCurrencies(doc *signed.Contract, names []string) []string {
	if len(doc.Terms) == 0 {
		return names
	}
	currencies := lists.SortedSet(lists.Map(names, func(name string) string { return doc.Terms[name].Uses }))
	return lists.Difference(names, currencies)
}

// UnpooledProducts returns the products of a contract that no pool takes from it, and that no sale limits.
func UnpooledProducts(t *seats.Tables, c *contracts.Contract) []string {
	return slices.DeleteFunc(Products(c.Doc), pooledFrom(t, c))
}

// GroupProducts divides products of a contract into groups that fit into one pool each. The products of a pool must
// all be paid for with the same currency, or with none (rule U2).
func GroupProducts(t *seats.Tables, doc *signed.Contract, products []string) (groups [][]string) {
	byCurrency := map[string][]string{}
	for _, name := range products {
		currency := doc.Terms[name].Uses
		byCurrency[currency] = append(byCurrency[currency], name)
	}
	for _, currency := range slices.Sorted(maps.Keys(byCurrency)) {
		groups = slices.AppendSeq(groups, slices.Chunk(byCurrency[currency], t.PoolProductLimit()))
	}
	return groups
}

// chargedLines returns the lines to which the seats of some products are charged, without duplicates: each product's
// currency, or else its own line.
func chargedLines(doc *signed.Contract, products []string) []string {
	chargedLine := func(name string) string { return cmp.Or(doc.Terms[name].Uses, name) }
	return lists.SortedSet(lists.Map(products, chargedLine))
}

// Peak returns an upper bound for the seats or units of some products that one revision of a contract grants. It
// includes the overdrafts and all temporary extra seats, whatever their dates.
func Peak(doc *signed.Contract, products []string) (n uint64) {
	lines := chargedLines(doc, products)
	for _, name := range lines {
		n += doc.Products[name].Quantity + doc.Products[name].Overdraft
	}
	for _, extra := range doc.Extra {
		if slices.Contains(lines, extra.Product) {
			n += extra.Quantity
		}
	}
	return n
}
