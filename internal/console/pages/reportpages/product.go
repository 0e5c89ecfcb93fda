package reportpages

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// productInfo has everything that the user may see about one vendor's product. The API has no product resource, so
// the console assembles it from contracts, pools and the recommendation.
type productInfo struct {
	name, vendor string
	// nameIsAmbiguous is true if another vendor has a product of this name (rule V2).
	nameIsAmbiguous bool
	// unitProduct is empty for most products. But a vendor may sell units instead of seats: for example, 100 "credits",
	// of which each seat of cad takes 5. The unitProduct of cad is then "credits".
	unitProduct  string
	unitsPerSeat uint64
	// contracts are those that have not ended.
	contracts        []apiv1.Contract
	pools            []apiv1.Pool
	recommendation   *recommend.Recommendation
	poolTableActions []ui.Link
}

func (p *productInfo) unitName() string {
	if p.unitProduct == "" {
		return "seat"
	}
	return "unit"
}

// purchasedProduct returns the key in a contract's Products that has the purchased quantity: the product's own name, or
// that of its units.
func (p *productInfo) purchasedProduct() string { return cmp.Or(p.unitProduct, p.name) }

func (p *productInfo) pageURL() string {
	query := ""
	if p.nameIsAmbiguous {
		query = ui.QueryString("vendor", p.vendor)
	}
	return ui.Path("products", p.name) + query
}

// vendorName returns the words for the product's source. For a product of another license server, which licet monitors
// (the pool has a Watch), that is the server.
func (p *productInfo) vendorName() string {
	if len(p.pools) > 0 && p.pools[0].Watch != nil {
		if len(p.pools) > 1 {
			return "several servers"
		}
		return "server " + p.pools[0].Watch.Server
	}
	switch p.vendor {
	case contracts.OwnVendor: // the product is a shared resource, such as a test rig
		return "your company"
	case contracts.FirstVendor: // the vendor with whose keys the cluster was created
		return "your first vendor"
	}
	return p.vendor
}

// title returns the product's name, followed by its vendor if the name alone is ambiguous.
func (p *productInfo) title() string {
	if p.nameIsAmbiguous {
		return humanize.JoinNonEmpty(" from ", p.name, p.vendorName())
	}
	return p.name
}

// purchasedSeats returns the seats of the contracts that have started, and how many of them are in no pool.
func (p *productInfo) purchasedSeats(req *web.Request) (total, unpooled uint64) {
	for _, contract := range p.contracts {
		if contract.Start.After(req.Now) {
			continue
		}
		line := contract.Products[p.purchasedProduct()]
		allocatedToPools := min(line.Quantity, line.Promised)
		total += line.Quantity
		unpooled += line.Quantity - allocatedToPools
	}
	return total, unpooled
}

// totalUsage adds up the product's pools. The size is capped at the purchased seats, because several pools can
// share the same seats of a contract.
func (p *productInfo) totalUsage(req *web.Request) (use noun.Usage, waiting uint64) {
	for _, pool := range p.pools {
		inPool := usageInPool(pool, p.name)
		use.Used += inPool.Used
		use.Size += inPool.Size
		waiting += inPool.waiting
	}
	if purchased, _ := p.purchasedSeats(req); purchased > 0 {
		use.Size = min(use.Size, purchased)
	}
	return use, waiting
}

// poolUse is the present state of a product in a pool.
type poolUse struct {
	noun.Usage
	waiting uint64
	// freeText is a text such as "3 seats". noneFreeReason says why no seat is free, if that is so.
	freeText, noneFreeReason string
}

// usageInPool returns a product's usage in a pool. If the pool doesn't list the product, as with the product that
// grants its units, it returns the usage of the whole pool.
func usageInPool(pool apiv1.Pool, product string) poolUse {
	for _, p := range noun.ProductsOf(pool) {
		if p.Name == product {
			var free uint64
			if p.Free != nil {
				free = *p.Free
			}
			return poolUse{
				Usage:          noun.Usage{Used: p.Used, Size: p.CurrentCapacity()},
				waiting:        p.Waiting,
				freeText:       humanize.Plural(free, "seat"),
				noneFreeReason: noun.NoneFreeReason(p.ProductUse),
			}
		}
	}
	return poolUse{
		Usage:          noun.Usage{Used: pool.Use.Used, Size: noun.PoolCapacity(pool)},
		waiting:        pool.Use.Waiting,
		freeText:       noun.FormatFreeSeats(pool),
		noneFreeReason: noun.PoolNoneFreeReason(pool),
	}
}

// isPolled reports whether licet knows some of the product's usage only from polling another license server's status,
// rather than from that server's log.
func (p *productInfo) isPolled() bool {
	return slices.ContainsFunc(p.pools, func(p apiv1.Pool) bool { return p.Watch != nil && !p.Watch.Logged })
}

func (p *productInfo) needsDecision() bool {
	return p.recommendation != nil && p.recommendation.NeedsDecision()
}

// sortByUrgency puts the urgent products first if the list is long, as a monitored server's often is.
func sortByUrgency(products []*productInfo) {
	if len(products) <= shortListLength {
		return
	}
	// A product without a recommendation sorts like one for which it is too early to tell.
	undecided := &recommend.Recommendation{Advice: recommend.TooEarly}
	slices.SortStableFunc(products, func(a, b *productInfo) int {
		return recommend.ByUrgency(cmp.Or(a.recommendation, undecided), cmp.Or(b.recommendation, undecided))
	})
}

// shortListLength is the largest number of products that a reader can take in at once.
const shortListLength = 15
