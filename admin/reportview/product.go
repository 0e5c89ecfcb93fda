package reportview

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

// ProductInfo has everything that the user may see about one vendor's product. The API has no product resource, so
// [ListProducts] assembles it from contracts, pools and the recommendation.
type ProductInfo struct {
	Name, Vendor string
	// NameIsAmbiguous is true if another vendor has a product of this name (rule V2).
	NameIsAmbiguous bool
	// UnitProduct is empty for most products. But a vendor may sell units instead of seats: for example, 100 "credits",
	// of which each seat of cad takes 5. The UnitProduct of cad is then "credits".
	UnitProduct  string
	UnitsPerSeat uint64
	// Contracts are those that the user has bought, and Sales those of their hosted customers. None has ended.
	Contracts, Sales []apiv1.Contract
	Pools            []apiv1.Pool
	Recommendation   *recommend.Recommendation
	// Routine sums up what Sales and Pools leave out, for a vendor with many customers.
	Routine apiv1.RoutineProduct
}

// UnitName returns "seat" or "unit".
func (p *ProductInfo) UnitName() string {
	if p.UnitProduct == "" {
		return "seat"
	}
	return "unit"
}

// PurchasedProduct returns the key in a contract's Products that has the purchased quantity: the product's own name, or
// that of its units.
func (p *ProductInfo) PurchasedProduct() string { return cmp.Or(p.UnitProduct, p.Name) }

// VendorName returns the words for the product's source. For a product of another license server, which licet monitors
// (the pool has a Watch), that is the server.
func (p *ProductInfo) VendorName() string {
	if len(p.Pools) > 0 && p.Pools[0].Watch != nil {
		if len(p.Pools) > 1 {
			return "several servers"
		}
		return "server " + p.Pools[0].Watch.Server
	}
	switch p.Vendor {
	case contracts.OwnVendor: // the product is a shared resource, such as a test rig
		return "your company"
	case contracts.FirstVendor: // the vendor with whose keys the cluster was created
		return "your first vendor"
	}
	return p.Vendor
}

// Title returns the product's name, followed by its vendor if the name alone is ambiguous.
func (p *ProductInfo) Title() string {
	if p.NameIsAmbiguous {
		return humanize.JoinNonEmpty(" from ", p.Name, p.VendorName())
	}
	return p.Name
}

// PurchasedSeats returns the seats of the contracts that have started, and how many of them are in no pool.
func (p *ProductInfo) PurchasedSeats(now time.Time) (total, unpooled uint64) {
	for _, contract := range p.Contracts {
		if contract.Start.After(now) {
			continue
		}
		line := contract.Products[p.PurchasedProduct()]
		total += line.Quantity
		unpooled += line.Quantity - min(line.Quantity, line.Promised)
	}
	for _, pool := range p.Pools {
		// A shared pool has seats without an allocation.
		if pool.Definition.Shared && pool.SoldTo == "" && pool.State != apiv1.PoolStateEnded {
			_, size := noun.ProductUsage(pool, p.PurchasedProduct())
			unpooled -= min(unpooled, size)
		}
	}
	return total, unpooled
}

// IsCounted reports whether the product is sold by the number of uses, and has no seats (rule X1).
func (p *ProductInfo) IsCounted() bool {
	list := slices.Concat(p.Contracts, p.Sales)
	hasSeats := func(c apiv1.Contract) bool { return c.Products[p.Name].Model != apiv1.ModelCounted }
	return len(list) > 0 && !slices.ContainsFunc(list, hasSeats)
}

// PoolCount returns the number of pools that have the product.
func (p *ProductInfo) PoolCount() uint64 { return uint64(len(p.Pools)) + p.Routine.Pools }

// IsOnlySold reports whether the user is the product's vendor, and doesn't use it themselves.
func (p *ProductInfo) IsOnlySold() bool {
	isOwn := func(x apiv1.Pool) bool { return x.SoldTo == "" }
	exists := len(p.Sales)+len(p.Pools) > 0 || p.Routine.Name != ""
	return exists && len(p.Contracts) == 0 && !slices.ContainsFunc(p.Pools, isOwn)
}

// SortByUrgency puts the urgent products first if the list is long, as a monitored server's often is.
func SortByUrgency(products []*ProductInfo) {
	if len(products) <= shortListLength {
		return
	}
	// A product without a recommendation sorts like one for which it is too early to tell.
	undecided := &recommend.Recommendation{Advice: recommend.TooEarly}
	slices.SortStableFunc(products, func(a, b *ProductInfo) int {
		return recommend.ByUrgency(cmp.Or(a.Recommendation, undecided), cmp.Or(b.Recommendation, undecided))
	})
}

// shortListLength is the largest number of products that a reader can take in at once.
const shortListLength = 15

// Timeline charts the product's hourly usage in a pool, or in all pools if pool is empty. It may lower the sizes in
// points.
func (p *ProductInfo) Timeline(v *remote.Viewer, points []stats.Point, pool string) *chart.Figure {
	// Shared pools can grant the same seats, so the sum of their sizes is capped at the purchased seats.
	purchased, _ := p.PurchasedSeats(v.Now)
	isShared := func(x apiv1.Pool) bool { return x.Definition.Shared }
	if purchased > 0 && pool == "" && slices.ContainsFunc(p.Pools, isShared) {
		for i, point := range points {
			points[i].Size = min(point.Size, purchased)
		}
	}
	return chart.Timeline(points, v.Zone, p.UnitName())
}
