package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/recommend"
)

// product is what a visitor may know of one vendor's product. The API has no such thing: it is put
// together from contracts, pools and the verdict.
type product struct {
	name, vendor string
	// shared is true if another vendor has a product of this name (rule V2).
	shared bool
	// units is the product whose units it takes or grants, and cost how many a seat takes.
	units string
	cost  uint64
	// contracts are those that have not ended.
	contracts []apiv1.Contract
	pools     []apiv1.Pool
	verdict   *recommend.Recommendation
	// actions go below the table of its pools.
	actions []link
}

func (x *product) measure() string {
	if x.units == "" {
		return "seat"
	}
	return "unit"
}

// line is the line of the contracts that limits the product.
func (x *product) line() string { return cmp.Or(x.units, x.name) }

func (x *product) address() string {
	query := ""
	if x.shared {
		query = asking("vendor", x.vendor)
	}
	return address("products", x.name) + query
}

// maker names the vendor.
func (x *product) maker() string {
	if len(x.pools) > 0 && x.pools[0].Watch != nil {
		return humanize.PluralWord(len(x.pools), "server "+x.pools[0].Watch.Server, "several servers")
	}
	switch x.vendor {
	case contracts.OwnVendor:
		return "your company"
	case contracts.FirstVendor:
		return "your first vendor"
	}
	return x.vendor
}

// title returns the product's name, followed by its vendor if the name alone is ambiguous.
func (x *product) title() string {
	if x.shared {
		return humanize.JoinNonEmpty(" from ", x.name, x.maker())
	}
	return x.name
}

// bought returns what the contracts that have begun grant, and how much of it no pool has.
func (x *product) bought(v *visit) (all, unpooled uint64) {
	for _, c := range x.contracts {
		if line := c.Products[x.line()]; !c.Start.After(v.now) {
			all += line.Quantity
			unpooled += line.Quantity - min(line.Quantity, line.Promised)
		}
	}
	return all, unpooled
}

// use adds up the pools. Shared ones may together be larger than what was bought.
func (x *product) use(v *visit) (use noun.Usage, waiting uint64) {
	for _, pool := range x.pools {
		now := useIn(pool, x.name)
		use.Used += now.Used
		use.Size += now.Size
		waiting += now.waiting
	}
	bought, _ := x.bought(v)
	use.Size = min(use.Size, cmp.Or(bought, use.Size))
	return use, waiting
}

// poolUse is the present state of a product in a pool.
type poolUse struct {
	noun.Usage
	waiting    uint64
	free, none string
}

func useIn(x apiv1.Pool, product string) poolUse {
	for _, p := range noun.ProductsOf(x) {
		if p.Name == product {
			free := humanize.Plural(*cmp.Or(p.Free, new(uint64)), "seat")
			return poolUse{noun.Usage{Used: p.Used, Size: p.CurrentCapacity()}, p.Waiting, free, noun.NoneFreeReason(p.ProductUse)}
		}
	}
	return poolUse{noun.Usage{Used: x.Use.Used, Size: noun.PoolCapacity(x)}, x.Use.Waiting, noun.FormatFreeSeats(x), noun.PoolNoneFreeReason(x)}
}

// catalogue collects the products of one name, or all of them.
type catalogue struct {
	only string
	all  map[[2]string]*product
	// vendors has the vendor of each contract that the visitor may read.
	vendors map[string]string
}

// of returns a product. One that was not asked for is not kept.
func (c *catalogue) of(name, vendor string) *product {
	key := [2]string{name, vendor}
	x := cmp.Or(c.all[key], &product{name: name, vendor: vendor})
	if c.only == "" || c.only == name {
		c.all[key] = x
	}
	return x
}

func (c *catalogue) addContract(contract apiv1.Contract) {
	vendor := cmp.Or(contract.Vendor, contracts.FirstVendor)
	c.vendors[contract.ID] = vendor
	if contract.Ended {
		return
	}
	for name, line := range contract.Products {
		x := c.of(name, vendor)
		x.contracts = append(x.contracts, contract)
		if line.Terms != nil && line.Terms.Uses != "" {
			x.units = line.Terms.Uses
			x.cost = line.Terms.Cost
			c.of(line.Terms.Uses, vendor).units = line.Terms.Uses
		}
	}
}

// polled reports whether the product has a monitored pool whose server's log licet doesn't read.
func (x *product) polled() bool {
	return slices.ContainsFunc(x.pools, func(p apiv1.Pool) bool { return p.Watch != nil && !p.Watch.Logged })
}

func (x *product) needsDecision() bool { return x.verdict != nil && x.verdict.NeedsDecision() }

// decisionsFirst sorts products by urgency if they are too many to take in at once, as a monitored server's are.
func decisionsFirst(all []*product) {
	if len(all) <= shortListLength {
		return
	}
	undecided := &recommend.Recommendation{Advice: recommend.TooEarly}
	slices.SortStableFunc(all, func(a, b *product) int {
		return recommend.ByUrgency(cmp.Or(a.verdict, undecided), cmp.Or(b.verdict, undecided))
	})
}

func (c *catalogue) addPool(pool apiv1.Pool) {
	if pool.Watch != nil && pool.Watch.Ignored {
		return
	}
	contract := pool.Definition.Contract
	names := sorted(pool.Definition.Products)
	if pool.Units != "" && !slices.Contains(names, pool.Units) {
		names = append(names, pool.Units)
	}
	for _, name := range names {
		x := c.of(name, cmp.Or(c.vendors[contract], contracts.VendorOf(contract), contracts.FirstVendor))
		x.pools = append(x.pools, pool)
		x.units = cmp.Or(x.units, pool.Units)
		x.cost = cmp.Or(x.cost, pool.Use.Products[name].Cost)
	}
}

// addVerdict gives a verdict to the products of its pools. If the visitor may list no pools, it is
// all that they learn of a product.
func (c *catalogue) addVerdict(verdict *recommend.Recommendation, listed bool) {
	if !listed {
		x := c.of(cmp.Or(c.only, verdict.Product), cmp.Or(verdict.Vendor, contracts.FirstVendor))
		x.verdict = verdict
		x.units = ""
		if verdict.Units {
			x.units = verdict.Product
		}
		return
	}
	judged := func(pool apiv1.Pool) bool {
		return slices.ContainsFunc(verdict.Pools, func(p recommend.PoolResult) bool { return p.Pool == pool.Definition.Name })
	}
	for _, x := range c.all {
		if x.line() == verdict.Product && slices.ContainsFunc(x.pools, judged) {
			x.verdict = verdict
		}
	}
}

// catalogue returns the products of a name, or all if it is empty. judge gives their verdicts.
func (v *visit) catalogue(name string, judge func() []recommend.Recommendation) ([]*product, error) {
	c := &catalogue{only: name, all: map[[2]string]*product{}, vendors: map[string]string{}}
	readable, err := v.allContracts()
	if err != nil {
		return nil, err
	}
	for _, x := range readable {
		c.addContract(x)
	}
	// Read the pools first. If one changes while the recommendation is computed, its revision is then out of date,
	// and a move of seats is rejected.
	pools, err := v.allPools()
	if err != nil {
		return nil, err
	}
	for _, x := range pools {
		c.addPool(x)
	}
	if v.may(roles.MayReport) && (len(c.all) > 0 || !v.may(roles.MayList)) {
		for _, x := range judge() {
			c.addVerdict(&x, v.may(roles.MayList))
		}
	}
	var list []*product
	for _, x := range c.all {
		list = append(list, x)
	}
	slices.SortFunc(list, func(a, b *product) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.vendor, b.vendor)) })
	for i := 1; i < len(list); i++ {
		if list[i].name == list[i-1].name {
			list[i].shared, list[i-1].shared = true, true
		}
	}
	return list, nil
}

// allContracts returns the contracts that the visitor may read.
func (v *visit) allContracts() (all []apiv1.Contract, err error) {
	page := client.ContractPage{Limit: mostListed}
	for more := v.may(roles.MayReadContracts); more; more = page.After != "" {
		a, err := v.api.Contracts(v.ctx, page, local)
		if err != nil {
			return nil, err
		}
		all = append(all, a.Value.Contracts...)
		page.After = a.Value.Next
	}
	return all, nil
}

// allPools returns the pools that the visitor may list.
func (v *visit) allPools() (all []apiv1.Pool, err error) {
	page := client.PoolPage{Limit: mostListed}
	for more := v.may(roles.MayList); more; more = page.After != "" {
		a, err := v.api.Pools(v.ctx, page, local)
		if err != nil {
			return nil, err
		}
		all = append(all, a.Value.Pools...)
		page.After = a.Value.Next
	}
	return all, nil
}

func productsPage(v *visit) (*page, error) {
	p := &page{
		Title: "Products",
		Lead:  "The seats that you own, how many are in use, and whether they were enough over the last 12 months.",
	}
	all, err := v.catalogue("", func() []recommend.Recommendation { return v.keptVerdicts(p, "", true) })
	if err != nil {
		return nil, err
	}
	decisionsFirst(all)
	s := v.productTable(p, all)
	if len(all) == 0 {
		s.Actions = v.loadLink()
	} else {
		p.Actions = []link{renewalLink}
	}
	v.cut(p.Sections[0])
	return p, nil
}

func (v *visit) productTable(p *page, all []*product) *section {
	s := p.table("All products", "No contract or pool has a product yet.",
		"Product", "Recommendation", "Per year", "Peak")
	vendors := slices.ContainsFunc(all, func(x *product) bool { return x.vendor != contracts.FirstVendor })
	pools := v.may(roles.MayList)
	if pools {
		s.Head = append(s.Head, "In use now", "Requests waiting", "Pools")
	}
	if vendors {
		s.Head = append(s.Head, "Vendor")
	}
	for _, x := range all {
		level, advice := x.advice()
		highlight := ""
		if level != "ok" {
			highlight = level
		}
		row := []any{
			cell{Text: x.name, To: x.address()},
			cell{Text: humanize.JoinNonEmpty(". ", advice, x.tradeOff()), Level: highlight},
			cell{Text: x.amount(), Number: true},
			"",
		}
		if x.verdict != nil && x.verdict.Product == x.name {
			row[3] = x.verdict.Peak
		}
		if use, waiting := x.use(v); pools {
			suffix := ""
			if x.units != "" {
				suffix = " units"
			}
			inUse := fmt.Sprintf("%d of %d%s", use.Used, use.Size, suffix)
			now := cell{Text: inUse, Used: use.Used, Size: use.Size}
			row = append(row, now, waiting, len(x.pools))
		}
		if vendors {
			row = append(row, x.maker())
		}
		s.add(row...)
	}
	return s
}

func productPage(v *visit) (*page, error) {
	name := v.r.PathValue("product")
	vendor := v.query.Get("vendor")
	p := &page{Title: name}
	if !v.seesProducts() {
		p.Lead = "Your role doesn't allow you to see this product's usage."
		p.Actions = v.offer(roles.MayReadSeats, link{Text: "Would somebody get a seat?", To: "/choice" + asking("product", name)})
		if v.who.Person != "" {
			p.Actions = append(p.Actions, link{Text: "Available seats", To: "/free"})
		}
		return p, nil
	}
	all, err := v.catalogue(name, func() []recommend.Recommendation { return v.keptVerdicts(p, name, true) })
	if err != nil {
		return nil, err
	}
	if len(all) > 1 && vendor != "" {
		all = slices.DeleteFunc(all, func(x *product) bool { return x.vendor != vendor })
	}
	switch len(all) {
	case 0:
		return nil, refuse(errNoPage.Status, "No contract or pool that you have access to has the product %.64s.", name)
	case 1:
		return v.showProduct(p, all[0])
	}
	p.Lead = "Several vendors have a product with this name. Choose one."
	v.productTable(p, all).Title = "Products called " + name
	return p, nil
}

func (v *visit) showProduct(p *page, x *product) (*page, error) {
	p.Title = x.title()
	p.Lead = v.productTerms(x)
	v.judge(p, x)
	noteUnits(p, x)
	if use, _ := x.use(v); len(x.pools) > 0 {
		waiting, err := v.peopleWaiting(x.name, x.pools...)
		if err != nil {
			return nil, err
		}
		x.noteBusyNow(p, use.Used)
		p.figure(fmt.Sprintf("%d of %d", use.Used, use.Size), x.measure()+"s in use now")
		p.figure(fmt.Sprint(uint64(max(waiting, 0))+queuedAtServer(x.pools...)), "waiting now")
	}
	if !v.may(roles.MayReport) || len(x.pools) == 0 && x.verdict == nil {
		return p, nil
	}
	return v.productHistory(p, x)
}

// noteUnits leads from a product that takes units to the one that grants them, and back.
func noteUnits(p *page, x *product) {
	to := func(name string) link {
		return link{Text: name, To: address("products", name) + asking("vendor", x.vendor)}
	}
	if x.cost > 0 {
		text := fmt.Sprintf("A seat costs %s. The recommendation covers all products that share the units of ",
			humanize.Plural(x.cost, "unit"))
		p.Notes = append(p.Notes, note{Level: "ok", Text: text, Parts: []link{to(x.units), {Text: "."}}})
		return
	}
	costs := map[string]uint64{}
	parts := []link{}
	for _, pool := range x.pools {
		for name, use := range pool.Use.Products {
			if use.Cost > 0 {
				costs[name] = use.Cost
			}
		}
	}
	for i, name := range sorted(costs) {
		separator := "."
		if i+1 < len(costs) {
			separator = ", "
		}
		parts = append(parts,
			to(name), link{Text: fmt.Sprint(" costs ", costs[name], separator)})
	}
	if len(parts) > 0 {
		p.Notes = append(p.Notes, note{Level: "ok", Text: "This product is counted in units. Per seat, ", Parts: parts})
	}
}

// productTerms says what was bought, from whom and until when.
func (v *visit) productTerms(x *product) string {
	var words []string
	if bought, _ := x.bought(v); bought > 0 {
		vendor := ""
		if x.vendor != contracts.FirstVendor {
			vendor = x.maker()
		}
		words = append(words, humanize.JoinNonEmpty(" from ", "You have "+humanize.Plural(bought, x.measure()), vendor)+".")
	}
	if len(x.contracts) > 0 {
		first := slices.MinFunc(x.contracts, func(a, b apiv1.Contract) int { return a.Expiry.Compare(b.Expiry) })
		words = append(words, fmt.Sprintf("Contract %s runs until %s.", first.ID, humanize.LastDayWithGrace(first.Expiry, first.Ends)))
	}
	for _, pool := range x.pools {
		if pool.Watch != nil {
			words = append(words, "Pool "+pool.Definition.Name+" is "+v.watched(pool.Watch)+".")
		}
	}
	return strings.Join(words, " ")
}

// productPools lists the pools as they are now, with the days on which each was full.
func (v *visit) productPools(p *page, x *product, full map[string]int) {
	s := p.table("Pools", "", "Pool")
	if len(x.pools) > 0 {
		s.Head = append(s.Head, "In use now", "Free")
	}
	if len(full) > 0 {
		s.Head = append(s.Head, "Days full")
	}
	for _, pool := range x.pools {
		name := pool.Definition.Name
		now := useIn(pool, x.name)
		free := "none: " + now.none
		if now.none == "" {
			free = now.free
		}
		queued := ""
		if now.waiting > 0 {
			queued = humanize.Plural(now.waiting, "request") + " waiting"
		}
		gives := humanize.JoinNonEmpty("; ", free, queued)
		row := []any{cell{Text: name, To: address("pools", name)}, now.Usage, gives, full[name]}
		s.add(row[:len(s.Head)]...)
	}
	if len(x.pools) == 0 {
		for _, name := range sorted(full) {
			s.add(name, full[name])
		}
	}
	if _, unpooled := x.bought(v); unpooled > 0 {
		s.Lead = fmt.Sprintf("%s %s not allocated to any pool.",
			humanize.Plural(unpooled, x.measure()), humanize.PluralWord(unpooled, "is", "are"))
	}
	s.Half = true
	s.Actions = x.actions
	v.cutTo(s, fewRows)
}
