package company

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// This file plans and creates the pools and contracts of the simulated company. Some pools are deliberately too small
// or hardly used, so that the reports have something to recommend.

var (
	sites    = []string{"bordeaux", "lyon", "paris"}
	vendors  = []string{"alpha", "beta", "gamma"}
	products = []string{"solver", "cad", "render", "mesh", "viewer", "plotter"}
)

// The indexes of the products that have a special role. In addition, the last product is hardly used.
const (
	farmProduct     = iota // used by the batch jobs of the compute farm
	shortAtOneSite         // has too few seats in its first pool
	shortEverywhere        // has too few seats in all its pools
)

// area is the area of the named users, in the first vendor's contract.
const area = "staff"

// Pool is one of the company's pools.
type Pool struct {
	Name, Contract, Product, Site string
	Size                          uint64
	// Service covers the whole history, and LastQuarter the requests of its last 13 weeks.
	Service
	LastQuarter            Service
	undersized, rarelyUsed bool
	// users is the number of people who use the pool. A person with three pools counts as a third in each.
	users float64
	// used and queue are kept for the farm's pools only.
	used  uint64
	queue []*job
}

// Service says how well a pool's requests were served.
type Service struct {
	// Requests counts the programs that people started, and Unserved those that had no seat after ten minutes. Jobs
	// counts the batch jobs.
	Requests, Unserved, Jobs uint64
	// JobWait is the time that all jobs waited together.
	JobWait time.Duration
}

// updateStats adds to the statistics that cover a program's request.
func (c *company) updateStats(run *program, add func(*Service)) {
	add(&run.Pool.Service)
	const quarter = 13 * 7 * day
	if c.Until.Sub(run.firstRequest) < quarter {
		add(&run.Pool.LastQuarter)
	}
}

// nameOf returns the name for a number, and adds a suffix once the names are used up.
func nameOf(names []string, i int) string {
	if i < len(names) {
		return names[i]
	}
	return fmt.Sprint(names[i%len(names)], "-", i/len(names)+1)
}

// planPool adds the nth pool of a product, counted from 0. A product's pools go to the sites in turn.
func (c *company) planPool(product, nth int) *Pool {
	p := &Pool{
		Product:  nameOf(products, product),
		Contract: nameOf(vendors, product%c.Vendors),
		Site:     sites[(product+nth)%len(sites)],
	}
	p.Name = p.Product + "-" + p.Site
	if nth >= len(sites) {
		p.Name += fmt.Sprint("-", nth/len(sites)+1)
	}
	c.history.Pools = append(c.history.Pools, p)
	return p
}

// planPools spreads the products over the sites. The first pools are for the compute farm, which runs batch jobs, and
// the others are for people.
func (c *company) planPools() {
	const peoplePerFarmPool, peoplePerFarmSeat, largestJob = 1000, 25, 16
	for i := range max(1, c.People/peoplePerFarmPool) {
		p := c.planPool(farmProduct, i)
		p.Size = largestJob + uint64(min(c.People, peoplePerFarmPool)/peoplePerFarmSeat)
		c.farmPools = append(c.farmPools, p)
	}
	for i := range c.Size.Pools - len(c.farmPools) {
		// Cycle through all products but the farm's. nth counts the pools that the product already has.
		productsForPeople := c.Products - 1
		product := farmProduct + 1 + i%productsForPeople
		nth := i / productsForPeople
		p := c.planPool(product, nth)
		p.rarelyUsed = product == c.Products-1
		p.undersized = c.isPlannedTooSmall(product, nth, p.rarelyUsed)
		if p.rarelyUsed {
			c.rarePools = append(c.rarePools, p)
		} else {
			c.sitePools[p.Site] = append(c.sitePools[p.Site], p)
		}
	}
}

// isPlannedTooSmall reports whether the nth pool of a product should get too few seats.
func (c *company) isPlannedTooSmall(product, nth int, rarelyUsed bool) bool {
	isFirstPool := nth == 0
	switch product {
	case shortEverywhere:
		return true
	case shortAtOneSite:
		return isFirstPool
	}
	// In a large company, the next products each add a pool that is too small, until about one pool in five is.
	wantedSmallPools := c.Size.Pools / 5
	return isFirstPool && !rarelyUsed && product < wantedSmallPools-1
}

// sizePools gives each pool enough seats for its busiest hour, unless it is meant to be undersized.
func (c *company) sizePools() {
	poolsForPeople := c.history.Pools[len(c.farmPools):]
	for _, p := range poolsForPeople {
		busiest := p.users * 1.15 // the expected number of seats in use in the busiest hour
		switch {
		case p.rarelyUsed:
			p.Size = 10
		case p.undersized:
			p.Size = uint64(max(1, busiest*0.95))
		default:
			// Leave a margin of 30 %, three standard deviations and two seats.
			p.Size = uint64(busiest*1.3+3*math.Sqrt(busiest)) + 2
		}
	}
	for _, p := range c.history.Pools {
		p.Size = cmp.Or(c.Sizes[p.Name], p.Size) // the options can override a size
	}
}

// setUp loads the contracts and creates the groups, the pools, the instances and a token.
func (c *company) setUp() {
	c.loadContracts()
	c.createDepartments()
	c.createPools()
	c.createInstances()
	c.createAuditorToken()
}

// loadContracts loads a contract for each vendor, with exactly the seats that its pools need.
func (c *company) loadContracts() {
	// The contracts always end soon, so that the demo shows an upcoming renewal.
	expiry := time.Now().UTC().AddDate(0, 0, 45).Truncate(day)
	for i := range c.Vendors {
		contract := &signed.Contract{
			ID: nameOf(vendors, i), Revision: 1, Customer: "Acme SA", Email: "licenses@acme.example",
			Start: c.From.UTC().Truncate(day), Expiry: expiry, GraceDays: 14, Products: map[string]signed.Product{},
		}
		if i == 0 {
			// Named-user licenses for 125 % of the people, which covers the three instances of createInstances.
			contract.Users = map[string]uint64{area: uint64(c.People * 5 / 4)}
		}
		for _, p := range c.history.Pools {
			if p.Contract == contract.ID {
				contract.Products[p.Product] = signed.Product{
					Model:    signed.Floating,
					Quantity: contract.Products[p.Product].Quantity + p.Size,
				}
			}
		}
		document, err := contract.Sign(c.Vendor)
		c.fail(err)
		c.sendAsOperator(
			&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}},
		)
	}
}

func (c *company) createPools() {
	for _, p := range c.history.Pools {
		pool := &fsmpb.Pool{
			Name:       p.Name,
			Contract:   p.Contract,
			Site:       p.Site,
			Size:       p.Size,
			Products:   []*fsmpb.PoolProduct{{Name: p.Product, MaxCheckoutDays: 7}},
			TtlMax:     base.MaxTTL,
			TicketTtl:  base.MaxTTL,
			QueueLimit: 1000,
			// The programs name their groups, by which reports charge them.
			TrustCallerGroups: new(true),
		}
		if c.Model {
			makeModelPool(pool)
		}

		c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
		c.sendAsOperator(
			&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: p.Name, Active: true}}},
		)
	}
}

// createInstances creates an application for each site, with named-user licenses for 40 % of the company's people.
func (c *company) createInstances() {
	for _, site := range sites {
		c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: &fsmpb.CreateInstance{
			Contract:   vendors[0],
			Name:       "portal-" + site,
			Site:       site,
			Allocation: []*fsmpb.Quantity{{Name: area, N: uint64(c.People * 2 / 5)}},
		}}})
	}
}

func (c *company) createAuditorToken() {
	lifetime := 2 * day // short enough for a warning
	if c.Model {
		lifetime = 300 * day
	}

	c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
		Name:     "auditors",
		Role:     string(roles.Auditor),
		Hash:     c.randomBytes(32),
		ExpiryMs: time.Now().Add(lifetime).UnixMilli(),
	}}})
}

// setPrices has the administrator note what a seat costs.
func (c *company) setPrices() {
	prices := new(fsmpb.Settings)
	yearlyPrices := []uint64{6000, 4200, 1800, 2500, 400, 900}
	for i := range c.Products {
		cents := 100 * yearlyPrices[i%len(yearlyPrices)]
		prices.Prices = append(prices.Prices, &fsmpb.Quantity{Name: nameOf(products, i), N: cents})
	}
	c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: prices}}})
}

// requestMoreSeats has the administrator ask the vendor for seats of the product that is short everywhere.
func (c *company) requestMoreSeats() {
	c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_OpenLicenseRequest{OpenLicenseRequest: &fsmpb.OpenLicenseRequest{
		Contract: nameOf(vendors, shortEverywhere%c.Vendors),
		Product:  products[shortEverywhere],
		Seats:    5,
		Note:     "It is full on most afternoons.",
	}}})
}
