package pools

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// Limits for requests that name no pool (rule K8).
const (
	MaxChoices = 256       // the number of pools that licet tries
	MaxOrder   = 1_000_000 // the highest value of a pool's order setting
)

// CandidatePools returns the pools that licet tries for a request without a pool, in order (rule K8).
func (t *Tables) CandidatePools(c *fsmpb.Choice, ask *fsmpb.Checkout) (list []*Pool) {
	switch {
	case len(c.Pools) > 0 && !roles.HasWildcard(c.Pools):
		list = lists.Map(c.Pools, t.PoolDefinition)
	case c.Customer != "":
		list = t.CustomerPools(c.Customer)
	default:
		list = t.PoolsWithProduct(ask.Product)
	}
	unsuitable := func(p *Pool) bool { return p == nil || p.Product(ask.Product) == nil || !t.ChoiceIncludes(c, p) }
	list = slices.DeleteFunc(list, unsuitable)
	if (ask.Proof || len(c.VendorKeys) > 0) && slices.ContainsFunc(list, t.hasBoundContract) {
		// Only a bound contract can prove that a seat is genuine. The program would reject any other seat, and fail.
		list = slices.DeleteFunc(list, func(p *Pool) bool { return !t.hasBoundContract(p) })
	}
	notMonitored := func(p *Pool) bool { return p.Monitoring == nil }
	if t.HasRule(rules.ObservationsSayMore) && slices.ContainsFunc(list, notMonitored) {
		// Starting to monitor a server must not redirect anybody, unless the operator gives its pool an order.
		list = slices.DeleteFunc(list, func(p *Pool) bool { return p.Monitoring != nil && p.Order == 0 })
	}
	slices.SortFunc(list, t.ComparePools)
	return list[:min(len(list), MaxChoices)]
}

// CandidatePoolNames returns the names of the pools that licet would try for a checkout without a pool.
func (t *Tables) CandidatePoolNames(ask *fsmpb.Checkout) []string {
	return NamesOfPools(t.CandidatePools(ask.Choice, ask))
}

// ChoiceIncludes reports whether a choice covers a pool.
func (t *Tables) ChoiceIncludes(c *fsmpb.Choice, p *Pool) bool {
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

// hasBoundContract reports whether a pool has a contract that is signed for this cluster (rule C6).
func (t *Tables) hasBoundContract(p *Pool) bool {
	return slices.ContainsFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool { return c.Binding != "" })
}

// ComparePools gives the order in which licet tries pools (rule K8).
func (t *Tables) ComparePools(a, b *Pool) int {
	order := func(p *Pool) uint32 { return cmp.Or(p.Order, MaxOrder+1) }
	purchased := func(c *contracts.Contract) bool { return !t.YieldsToPurchases(c) }
	isTrial := func(p *Pool) bool { return t.Trials.Len() > 0 && !slices.ContainsFunc(t.ContractsOfPool(p), purchased) }
	return cmp.Or(
		cmp.Compare(order(a), order(b)),
		lists.CompareFlags(isTrial(a), isTrial(b)),
		lists.CompareFlags(a.Shared, b.Shared),
		strings.Compare(a.Name, b.Name))
}

// YieldsToPurchases reports whether a contract's seats are used only while no purchased seat is free (rule U3).
func (t *Tables) YieldsToPurchases(c *contracts.Contract) bool {
	return c.Doc.TrialDays > 0 && t.HasRule(rules.PurchasesTakeOver)
}
