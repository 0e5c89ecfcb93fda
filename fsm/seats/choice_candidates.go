package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A checkout that names no pool has a Choice, which describes the pools that the caller may use. This file lists these
// pools in the order in which licet tries them.

// candidatePools returns the pools of a choice that have the product of a request, in the order of trying.
func (t *Tables) candidatePools(c *fsmpb.Choice, ask *fsmpb.Checkout) (list []*Pool) {
	switch {
	case len(c.Pools) > 0 && !roles.HasWildcard(c.Pools):
		list = lists.Map(c.Pools, t.PoolDefinition)
	case c.Customer != "":
		list = t.CustomerPools(c.Customer)
	default:
		list = t.poolsIn(t.byProduct, ask.Product)
	}
	unsuitable := func(p *Pool) bool { return p == nil || p.Product(ask.Product) == nil || !t.choiceIncludes(c, p) }
	list = slices.DeleteFunc(list, unsuitable)
	list = t.dropLastResortPools(list, c, ask)
	slices.SortFunc(list, t.comparePools)
	return list[:min(len(list), MaxChoices)]
}

// CandidatePoolNames returns the names of the pools that licet would try for a checkout without a pool.
func (t *Tables) CandidatePoolNames(ask *fsmpb.Checkout) []string {
	return namesOfPools(t.candidatePools(ask.Choice, ask))
}

// choiceIncludes reports whether a pool is among those of a choice.
func (t *Tables) choiceIncludes(c *fsmpb.Choice, p *Pool) bool {
	vendor := contracts.VendorOf(p.Contract)
	ofVendor := func(id string) bool {
		owner, known := t.VendorOfKey(id)
		return known && owner == vendor
	}
	return !p.Deleting &&
		(len(c.Pools) == 0 || t.coversPool(c.Pools, p.Pool)) &&
		(c.Site == "" || c.Site == p.Site) &&
		(c.Customer == "" || c.Customer == t.ContractNamed(p.Contract).Customer()) &&
		(c.Vendor == nil || *c.Vendor == vendor) &&
		(len(c.VendorKeys) == 0 || slices.ContainsFunc(c.VendorKeys, ofVendor))
}

// dropLastResortPools removes two kinds of pools from list, each only if a better kind is there: pools that can't give
// the proof that the request needs, and pools that mirror another license server.
func (t *Tables) dropLastResortPools(list []*Pool, c *fsmpb.Choice, ask *fsmpb.Checkout) []*Pool {
	needsProof := ask.Proof || len(c.VendorKeys) > 0
	if needsProof && slices.ContainsFunc(list, t.hasBoundContract) {
		// Only a bound contract can prove that a seat is genuine. The program would reject any other seat, and fail.
		list = slices.DeleteFunc(list, func(p *Pool) bool { return !t.hasBoundContract(p) })
	}
	notMonitored := func(p *Pool) bool { return p.Monitoring == nil }
	if t.HasRule(rules.ObservationsSayMore) && slices.ContainsFunc(list, notMonitored) {
		// Starting to monitor a server must not redirect anybody, unless the operator gives its pool an order.
		list = slices.DeleteFunc(list, func(p *Pool) bool { return p.Monitoring != nil && p.Order == 0 })
	}
	return list
}

// hasBoundContract reports whether a pool has a contract that is signed for this cluster (rule C6).
func (t *Tables) hasBoundContract(p *Pool) bool {
	return slices.ContainsFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool { return c.Binding != "" })
}

// comparePools orders pools as licet tries them: by their order setting, then purchases before trials, then those
// that have seats set aside before shared ones, then by name.
func (t *Tables) comparePools(a, b *Pool) int {
	const unordered = MaxOrder + 1 // pools without an order setting come last
	order := func(p *Pool) uint32 { return cmp.Or(p.Order, unordered) }
	isTrial := func(p *Pool) bool { return t.Trials.Len() > 0 && t.hasOnlyTrials(p) }
	return cmp.Or(
		cmp.Compare(order(a), order(b)),
		comparePoolFlags(isTrial(a), isTrial(b)),
		comparePoolFlags(a.Shared, b.Shared),
		strings.Compare(a.Name, b.Name),
	)
}

// comparePoolFlags orders false before true.
func comparePoolFlags(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

func (t *Tables) hasOnlyTrials(p *Pool) bool {
	purchased := func(c *contracts.Contract) bool { return !t.yieldsToPurchases(c) }
	return !slices.ContainsFunc(t.ContractsOfPool(p), purchased)
}

// yieldsToPurchases reports whether a contract's seats are used only while no purchased seat is free (rule U3).
func (t *Tables) yieldsToPurchases(c *contracts.Contract) bool {
	return c.Doc.TrialDays > 0 && t.HasRule(rules.PurchasesTakeOver)
}

// indexProducts adds a pool to the indexes by product and by site with standby seats, or removes it.
func (t *Tables) indexProducts(d store.Direction, p *Pool) {
	for _, product := range p.Products {
		store.UpdateIndex(&t.byProduct, d, store.OwnedName{Owner: product.Name, Name: p.Name})
		for _, site := range product.Standby {
			store.UpdateIndex(&t.standbyPools, d, store.OwnedName{Owner: site.Name, Name: p.Name})
		}
	}
}
