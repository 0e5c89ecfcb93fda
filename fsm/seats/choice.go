package seats

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A checkout that names no pool has a Choice, which describes the pools that the caller may use. licet tries the
// request in each of those pools, rates the answers, and takes the best pool.

// Limits for requests that name no pool (rule K8).
const (
	// MaxChoices is the number of pools that licet tries for one request.
	MaxChoices = 256
	// MaxOrder is the highest value of a pool's order setting.
	MaxOrder = 1_000_000
)

// checkoutInAnyPool decides a checkout that names no pool, as if it had named the chosen one. The
// outcome records that request, so that audit rows and reports know the pool.
func (s *State) checkoutInAnyPool(o *fsmpb.Outcome, original *fsmpb.Checkout) {
	// Until the cluster has adopted these two features, answer as older nodes do: they see an invalid pool name.
	if !s.HasRule(rules.LicetChoosesPools) {
		o.Refusal = refusals.BadInput(signed.CheckName("pool", ""))
		return
	}
	if roles.HasWildcard(original.Choice.Pools) && !s.HasRule(rules.ScopesHaveWildcards) {
		o.Refusal = refusals.BadInput(signed.CheckName("pools", roles.AllPools))
		return
	}
	ask, tried, refusal := s.choosePool(original, s.Actor)
	if refusal != nil {
		o.Refusal = refusal
		// If the request is too long for its audit entry, the outcome must say what was asked for, and by whom.
		const notGranted = false
		s.recordLongRequest(original, notGranted)
		s.recordCustomer(o, original.Choice)
		s.noteDenial(nil, original, refusal, s.Now.WallMs)
		return
	}
	s.Checkout(o, ask)
	s.recordRequest(ask)
	if o.Refusal != nil && len(tried) > 1 {
		// Tell the user how many pools were tried. The refusal without a code serves only to build that fact.
		poolCountFacts := refusals.New("", "pools", uint64(len(tried))).Facts
		o.Refusal.Facts = append(o.Refusal.Facts, poolCountFacts...)
	}
	if status := o.GetTicket(); status != nil {
		// The request was queued in the chosen pool. Let it wait in the other pools too.
		ticket, _ := s.TicketTable.Get(status.Ticket.Id)
		o.Result = s.ticketResult(s.waitInAllPools(ticket, original.Choice))
	}
}

// choosePool picks the pool for a request that names none (rule K8). It returns the request with that
// pool in place of the choice, and all pools that it tried.
func (s *State) choosePool(original *fsmpb.Checkout, actor string) (*fsmpb.Checkout, []*Pool, *fsmpb.Refusal) {
	pools := s.candidatePools(original.Choice, original)
	if len(pools) == 0 {
		return nil, nil, s.noPoolRefusal(original)
	}
	ask := store.Clone(original)
	ask.Choice = nil
	best := poolRating{merit: unrated}
	token := s.TokenWithLimits(actor)
	var vendors []string // the vendors of the pools that the person can use
	for _, p := range pools {
		ask.Pool = p.Name
		ask.BorrowDays = original.BorrowDays // chooseBorrowDays may have changed it for the previous pool
		s.chooseBorrowDays(ask, actor)
		r := &Request{Tables: s.Tables, Ask: ask, apiToken: token}
		rating := r.ratePool()
		if rating.isBetterThan(best) {
			best = rating
		}
		vendor := s.VendorName(contracts.VendorOf(p.Contract))
		if rating.merit > personExcluded && !slices.Contains(vendors, vendor) {
			vendors = append(vendors, vendor)
		}
	}
	if len(vendors) > 1 {
		// Several vendors have a product of this name, and licet can't tell which one is meant.
		slices.Sort(vendors)
		names := strings.Join(vendors, ", ")
		return nil, nil, refusals.New(refusals.ProductAmbiguous, "product", ask.Product, "vendors", names)
	}
	ask.Pool = best.pool.Name
	ask.BorrowDays = original.BorrowDays
	return ask, pools, nil
}

func (t *Tables) noPoolRefusal(ask *fsmpb.Checkout) *fsmpb.Refusal {
	switch c := ask.Choice; {
	case c.Vendor != nil:
		return refusals.New(refusals.NoPool, "product", ask.Product, "vendor", t.VendorName(*c.Vendor))
	case len(c.VendorKeys) > 0:
		return refusals.New(refusals.NoPool, "product", ask.Product, "vendor_keys", strings.Join(c.VendorKeys, ", "))
	}
	return refusals.New(refusals.NoPool, "product", ask.Product)
}

// checkPoolOrChoice checks that a checkout has a pool or leaves the choice to licet, but not both.
func checkPoolOrChoice(ask *fsmpb.Checkout) error {
	c := ask.Choice
	switch {
	case c == nil:
		return signed.CheckName("pool", ask.Pool)
	case ask.Pool != "":
		return errors.New("pool: a request can't both name a pool and ask licet to choose one")
	case len(c.VendorKeys) > base.MaxVendorKeys:
		return fmt.Errorf("vendor_keys: %d exceed the limit of %d", len(c.VendorKeys), base.MaxVendorKeys)
	}
	scope := roles.ScopeFromProto(&fsmpb.TokenScope{Pools: c.Pools, Site: c.Site, Customer: c.Customer})
	errs := []error{scope.CheckTexts(), plain.CheckOptional(signed.CheckName, "vendor", c.GetVendor())}
	for _, id := range c.VendorKeys {
		errs = append(errs, signed.CheckKeyID("vendor_keys", id))
	}
	return errors.Join(errs...)
}

// ChoiceOf returns the choice of all pools in a principal's scope.
func ChoiceOf(p roles.Principal) *fsmpb.Choice {
	return &fsmpb.Choice{Pools: p.Scope.Pools, Site: p.Scope.Site, Customer: p.Scope.Customer}
}

// PoolAnswer holds the conditions of a checkout in one pool.
type PoolAnswer struct {
	Pool       string
	Conditions []Condition
	// Chosen marks the pool that would serve the request, or whose denial it would get.
	Chosen bool
}

// ExplainPoolChoice returns what each candidate pool would answer to a checkout that names no pool. It changes the
// state, so call it on a copy.
func (s *State) ExplainPoolChoice(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]PoolAnswer, *fsmpb.Refusal) {
	original, err := normaliseCheckout(cmd)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	s.prepareExplain(original, cmd, nowMs)
	ask, tried, refusal := s.choosePool(original, actor)
	if refusal != nil {
		return nil, refusal
	}
	chosen := ask.Pool
	list := make([]PoolAnswer, len(tried))
	for i, p := range tried {
		ask.Pool = p.Name
		ask.BorrowDays = original.BorrowDays
		list[i] = PoolAnswer{Pool: p.Name, Conditions: s.explain(ask, actor), Chosen: p.Name == chosen}
	}
	return list, nil
}
