package api

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/customers"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
)

// endingSearch finds what expires between two wall times, as far as the caller may see it (rule C11).
type endingSearch struct {
	*visibility
	fromMs, untilMs int64
	found           []apiv1.Ending
}

func (s *service) listEndings(c *call) (any, error) {
	days := int64(c.query.Number("days", 1, 3650, 90)) //nolint:gosec // G115: at most 3650
	attention := c.query.Bool("attention")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	search := &endingSearch{visibility: s.visibilityOf(c, v), fromMs: s.nowMs(), found: []apiv1.Ending{}}
	search.untilMs = search.fromMs + days*base.DayMs
	s.withRoutineCustomers(c, v, attention, func(known customers.Current) {
		known.AscendContracts(v, "", func(x *contracts.Contract) bool {
			if x.SharedResources == nil &&
				v.MayRead(c.principal, fsm.ReadTarget{Right: roles.MayReadContracts, Contract: x.Key()}) {
				search.addContract(x)
			}
			return true
		})
		for _, p := range search.listable(known.Pools(v)) {
			search.addPool(p)
		}
		search.addTokens(known.View != nil)
	})

	slices.SortStableFunc(search.found, func(a, b apiv1.Ending) int { return a.Expiry.Compare(b.Expiry) })
	return apiv1.EndingList{Endings: search.found}, nil
}

func (s *endingSearch) isDue(ms int64) bool { return s.fromMs < ms && ms <= s.untilMs }

func (s *endingSearch) listable(list []*pools.Pool) []*pools.Pool {
	return slices.DeleteFunc(list, func(p *pools.Pool) bool {
		return !s.hasRight(roles.MayList) || !s.coversPool(p.Name) || p.Deleting
	})
}

func (s *endingSearch) newEnding(kind, name, customer string, ms int64) apiv1.Ending {
	x := apiv1.Ending{Kind: kind, Name: name, Expiry: convert.Time(ms), Ends: convert.Time(ms)}
	if s.view.IsHosted(customer) && s.call.customer == "" {
		x.Customer = customer
	}
	return x
}

// addContract adds an entry for each time at which a contract grants less, or stops covering new releases.
func (s *endingSearch) addContract(c *contracts.Contract) {
	var list []apiv1.Ending
	add := func(kind string, expiryMs, endsMs int64, loss apiv1.EndingLoss) {
		i := slices.IndexFunc(list, func(x apiv1.Ending) bool { return x.Kind == kind && x.Ends.UnixMilli() == endsMs })
		if i < 0 {
			i, list = len(list), append(list, s.newEnding(kind, c.Key(), c.Customer(), expiryMs))
			list[i].Ends = convert.Time(endsMs)
		}
		list[i].Losses = append(list[i].Losses, loss)
	}
	addDrops := func(timeline contracts.Timeline, loss apiv1.EndingLoss) {
		for drop := range timeline.Drops(s.fromMs) {
			if expiryMs := drop.Expiry().UnixMilli(); expiryMs <= s.untilMs && drop.To < drop.From {
				loss.From, loss.Lost = drop.From, drop.From-drop.To
				add("contract", expiryMs, drop.UntilMs, loss)
			}
		}
	}

	term := c.Term()
	for _, product := range c.ProductNames() {
		if c.Doc.Terms[product].Uses == "" { // otherwise the product's units end, and have their own entry
			addDrops(contracts.SeatTimeline(product, c), apiv1.EndingLoss{Product: product})
		}
		if until := term.Revision.Doc.Updates[product]; s.isDue(until.UnixMilli()) && until.Before(term.Expiry()) {
			add("updates", until.UnixMilli(), until.UnixMilli(), apiv1.EndingLoss{Product: product})
		}
	}
	for _, area := range c.Users {
		addDrops(contracts.Group{c}.Timeline(area.Name), apiv1.EndingLoss{Area: area.Name})
	}

	for _, x := range list {
		x.Replaced = x.Kind == "contract" && x.Ends.Equal(term.Ends()) && pooling.IsReplaced(&s.view.Tables, c)
		if !x.Replaced {
			s.addHolders(&x, s.listable(s.view.ContractPools(c.Key())))
			s.addNamedUsers(&x, c)
		}
		s.found = append(s.found, x)
	}
}

// addHolders adds the pools that have the products of an ending's losses, and the users who have such seats now.
// Without losses, it adds them for all products.
func (s *endingSearch) addHolders(x *apiv1.Ending, list []*pools.Pool) {
	isLost := map[string]bool{}
	for _, loss := range x.Losses {
		isLost[loss.Product] = true
	}

	for _, p := range list {
		losesAll := len(x.Losses) == 0 || p.Stock.GetUnits() != "" && isLost[p.Stock.GetUnits()]
		isInPool := func(loss apiv1.EndingLoss) bool { return p.Product(loss.Product) != nil }
		if !losesAll && !slices.ContainsFunc(x.Losses, isInPool) {
			continue
		}
		x.Pools = append(x.Pools, p.Name)
		for _, l := range s.view.PoolLeases(p, math.MaxInt) {
			if s.seesOtherPeople && !l.Lingering && l.Standby() == nil && (losesAll || isLost[l.Product]) {
				x.Users = append(x.Users, p.Domain().Key(l.User))
			}
		}
	}
	x.Users = convert.SortedSet(x.Users)
}

func (s *endingSearch) addNamedUsers(x *apiv1.Ending, c *contracts.Contract) {
	for _, instance := range s.view.InstancesInGroupOf(c.Key(), 0, math.MaxInt) {
		var allocated, active uint64
		for _, loss := range x.Losses {
			allocated += instance.Allocation.Get(loss.Area)
			active += instance.Active.Get(loss.Area)
		}
		if allocated+active > 0 && s.seesInstance(instance.Serial) {
			x.Instances = append(x.Instances, instance.Name)
			x.NamedUsers += active
		}
	}
}

// addPool adds a pool's own expiry, and those of the licenses that it monitors.
func (s *endingSearch) addPool(p *pools.Pool) {
	customer := s.view.CustomerOf(p.Contract)
	var list []apiv1.Ending
	if s.isDue(p.ValidUntilMs) && !s.view.PoolHasEnded(p) {
		list = append(list, s.newEnding("pool", p.Name, customer, p.ValidUntilMs))
	}
	for _, expiry := range p.Monitoring.GetExpiries() {
		if s.isDue(expiry.EndsMs) && len(p.Products) > 0 {
			x := s.newEnding("server", p.Monitoring.Server, customer, expiry.EndsMs)
			x.Losses = []apiv1.EndingLoss{
				{Product: p.Products[0].Name, From: max(p.Size, expiry.Seats), Lost: expiry.Seats},
			}
			list = append(list, x)
		}
	}

	for _, x := range list {
		s.addHolders(&x, []*pools.Pool{p})
		s.found = append(s.found, x)
	}
}

// addTokens adds the API tokens that expire, except those that were meant to last only for hours.
func (s *endingSearch) addTokens(onlyAttention bool) {
	if !s.hasRight(roles.MayReadTokens) {
		return
	}
	for _, token := range s.view.NotableTokens(0, math.MaxInt) {
		_, warns := token.ExpiryWarningsFromMs()
		if warns && s.isDue(token.ExpiryMs) && (!onlyAttention || s.tokenNeedsAttention(token)) {
			x := s.newEnding("token", token.Name, token.Scope.Customer, token.ExpiryMs)
			x.Pools = s.view.TokenPoolsForDisplay(token.Scope.Pools)
			if user := cmp.Or(token.Person, token.Scope.User); user != "" {
				x.Users = []string{user}
			}
			s.found = append(s.found, x)
		}
	}
}
