package pooling

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// When a vendor's shop sells a contract, it sends an order, and this file puts the contract's products into pools (rule
// M11). For example, a customer with a pool for "cad" buys a second contract, for "cad" and "cam". The contract joins
// that pool, which then also draws on its seats. If "cam" fits into no existing pool, it gets a new one.
//
// Independently of Fixed, a pool's Follow says where its size comes from:
//
//	true    the size follows the pool's contracts automatically
//	nil     the size was set explicitly, by an order or when the pool was created
//	false   the size is explicit because somebody has stopped the pool from following

// deliverOrder delivers the order for the contract that mark names. It first updates the pools that the contract
// already has, then lets the contract join other pools, and finally creates pools for the products that are left.
//
// An order can also repeat or revise a contract. Only the products that are new in it (added) then get a pool, so that
// a product which somebody has taken out of its pool stays out.
func (u *poolUpdate) deliverOrder(mark seats.FollowMark, added []string) *fsmpb.Refusal {
	c := u.ContractNamed(mark.Contract)
	if !u.needsPools(c) {
		return nil
	}
	pl := &placement{poolUpdate: u, contract: c, order: mark.Order, isDeliveringOrder: true}
	if refusal := pl.applyOrderToCurrentPools(mark.EndsTrial); refusal != nil {
		return refusal
	}
	if len(UnpooledProducts(u.Tables, c)) == len(Products(c.Doc)) {
		added = Products(c.Doc) // every product needs a pool, and not only the new ones
	}
	// From here on, the order includes the expiry and Fixed of the current pools, so that a pool for "cam" gets the
	// same terms as the contract's pool for "cad".
	inherited := u.newPlacement(c).order
	pl.order = store.Clone(mark.Order)
	pl.order.ValidUntilMs = cmp.Or(pl.order.ValidUntilMs, inherited.ValidUntilMs)
	pl.order.Fixed = pl.order.Fixed || inherited.Fixed
	if pl.order.Pool == "" {
		pl.joinPools()
	} else if refusal := pl.joinNamedPool(pl.productsNeedingPool(added)); refusal != nil {
		return refusal
	}
	return pl.createPools(pl.productsNeedingPool(added))
}

// applyOrderToCurrentPools applies an order's size and expiry to the pools that already have the contract's products.
func (pl *placement) applyOrderToCurrentPools(endsTrial bool) *fsmpb.Refusal {
	setsLimits := pl.order.Size != 0 || pl.order.ValidUntilMs != 0
	if !setsLimits && !pl.order.Fixed && !endsTrial {
		return nil
	}
	for _, p := range pl.currentPools() {
		isOther := func(c *contracts.Contract) bool { return c.Key() != pl.contract.Key() }
		isOnlyPurchase := !slices.ContainsFunc(purchasesOf(pl.Tables, p), isOther)
		if setsLimits && !isOnlyPurchase {
			return refusals.BadInput(fmt.Errorf("size: pool %s also has seats from other contracts; "+
				"leave out the size and the expiry, and change the pool afterwards with `licet pool update`", p.Name))
		}
		next := editableCopy(p)
		if endsTrial && isOnlyPurchase {
			pl.liftSizeAndExpiry(p, next)
		}
		applyOrder(next, pl.order)
		if _, err := pl.ValidPool(next.Pool); err != nil {
			return refusals.BadInput(err)
		}
		pl.replacePool(p, next)
	}
	return nil
}

// currentPools returns, for each product of the contract, one of the pools that already take it from the contract: the
// pool that the order names, or else the first in the ranking of candidatePools.
func (pl *placement) currentPools() (own []*pools.Pool) {
	all := pl.CustomerPools(pl.contract.Customer())
	for _, product := range Products(pl.contract.Doc) {
		lacksContract := func(p *pools.Pool) bool { return !pl.TakesProductFrom(p, pl.contract, product) }
		poolList := slices.DeleteFunc(pl.candidatesAmong(all, product), lacksContract)
		if len(poolList) > 0 {
			named := slices.IndexFunc(poolList, func(p *pools.Pool) bool { return p.Name == pl.order.Pool })
			lists.AddOnce(&own, poolList[max(named, 0)])
		}
	}
	return own
}

// isSizedByVendor reports whether a pool's size says what was sold, and not how the customer divides their seats.
// Unless the pool is Fixed, that has to be inferred.
func (pl *placement) isSizedByVendor(p *pools.Pool) bool {
	// An order with a size leaves Follow nil, whereas false shows that somebody chose the size later. And if the
	// contract has several pools, their sizes divide its seats.
	return p.GetFixed() || p.Follow == nil && len(pl.ContractPools(p.Contract)) == 1
}

// liftSizeAndExpiry removes the expiry and the vendor's size from a pool, so that a purchase doesn't inherit them from
// a trial or from a contract that has ended. For example, a trial's pool that was fixed at 2 seats starts to follow,
// and so grows to the 10 seats that were bought. A size that the customer has chosen stays.
func (pl *placement) liftSizeAndExpiry(old, next *pools.Pool) {
	next.ValidUntilMs = 0
	if pl.isSizedByVendor(old) {
		next.Follow = new(true)
	}
}

// applyOrderToJoinedPool sets the size and expiry of a pool that an ordered contract joins. next is a copy of old, to
// which poolWithContract has just added the contract. For a pool with 10 purchased seats, and a contract for 5:
//
//	the order        the pool               its new size
//	has the size 3   is of either kind      13, explicit
//	has no size      follows                15, automatically
//	only names it    has an explicit size   15, explicit
//	says nothing     has an explicit size   still 10
//
// In the last case, licet has chosen the pool because the contract takes over from its purchases, as a renewal does.
func (pl *placement) applyOrderToJoinedPool(old, next *pools.Pool) {
	if !pl.isDeliveringOrder {
		return
	}
	order := store.Clone(pl.order)
	namesPoolWithOwnSize := order.Pool != "" && !old.GetFollow()
	switch purchases := purchasesOf(pl.Tables, old); {
	case len(purchases) == 0:
		// The pool has only trials and contracts that have ended.
		pl.liftSizeAndExpiry(old, next)
	case order.Size != 0 || namesPoolWithOwnSize:
		// The pool won't grow by itself, and must keep its earlier purchases. So turn the order's size into a total.
		// An explicit size won't shrink when a trial ends, so the total leaves out the seats of trials.
		bought := lists.Sum(purchases, func(c *contracts.Contract) uint64 { return Peak(c.Doc, productNames(old)) })
		ordered := cmp.Or(order.Size, Peak(pl.contract.Doc, Products(pl.contract.Doc)))
		order.Size = min(min(old.Size, bought)+ordered, signed.MaxQuantity)
	}
	applyOrder(next, order)
}

// applyOrder copies the settings that an order specifies to an edited pool.
func applyOrder(p *pools.Pool, order *fsmpb.Order) {
	if order.Size != 0 {
		p.Size = order.Size
		p.Follow = nil
		p.Oversized = false // only a following pool can be waiting to shrink
	}
	p.ValidUntilMs = cmp.Or(order.ValidUntilMs, p.ValidUntilMs)
	if order.Fixed {
		p.Fixed = new(true)
	}
}

// joinNamedPool puts products into the pool that the order names, and creates it if the customer has none. It refuses
// the order if that pool can take nothing of the contract.
func (pl *placement) joinNamedPool(products []string) *fsmpb.Refusal {
	if len(products) == 0 {
		return nil
	}
	p, exists := pl.PoolTable().Get(pl.order.Pool)
	if !exists || p.Deleting || pl.CustomerOf(p.Contract) != pl.contract.Customer() {
		// Each group has products that can share a pool. The first group gets the named pool, and the caller creates
		// pools for the others. If the name is taken, createPool returns the refusal for that.
		return pl.createPool(pl.order.Pool, GroupProducts(pl.Tables, pl.contract.Doc, products)[0])
	}
	if contracts.VendorOf(p.Contract) != pl.contract.Vendor {
		return refusals.New(refusals.VendorDiffers, "pool", p.Name, "contract", pl.contract.Key())
	}
	var lastRefusal *fsmpb.Refusal
	for _, group := range pl.groupAlike(products) {
		next, refusal := pl.poolWithContract(p, group...)
		lastRefusal = refusal
		if refusal == nil {
			pl.replacePool(p, next)
			p = next
		}
	}
	if p.DrawsOn(pl.contract.Key()) {
		return nil // the pool has at least one of the contract's products
	}
	return lastRefusal
}

// Contract.Order keeps the latest order, whose Revision is the contract revision that came with it. A command from the
// shop runs these steps:
//
//	MarkRevision  if the revision comes into force now; the contract still has its previous order
//	MarkOrder     stores the new order, and schedules its delivery
//	Settle        changes the pools
//
// MarkRevision also runs without MarkOrder, for example when a renewal reaches its start date.

// MarkRevision tells Settle that a new revision of a contract has come into force, and which products the revision
// adds. old is the previous revision, or nil for a new contract.
func MarkRevision(s *seats.State, old, next *contracts.Contract) {
	mark := seats.FollowMark{Contract: next.Key(), AddedProducts: Products(next.Doc), Order: next.Order}
	if old != nil {
		wasOrdered := next.Order.GetRevision() >= next.Doc.Revision // the shop has sent this revision or a later one
		mark.EndsTrial = isTrial(old) && !isTrial(next) && wasOrdered
		// A revision normally inherits the order of the previous one; only a restored backup brings a different order.
		// An inherited order is delivered again only if a purchase now replaces a trial, to lift the trial's limits.
		alreadyDelivered := old.Order.GetRevision() == next.Order.GetRevision()
		if alreadyDelivered && !mark.EndsTrial {
			mark.Order = nil
		}
	}
	// If the previous revision had ended, all products count as added.
	if old != nil && !old.HasEnded(s.Now) {
		mark.AddedProducts = lists.Difference(mark.AddedProducts, Products(old.Doc))
	}
	s.SchedulePoolUpdate(mark)
}

// MarkOrder stores the given order in its contract, and schedules its delivery. If the order for revision 2 is delayed,
// and arrives after the one for revision 3, the three contracts are:
//
//	old      3  the contract before the command, or nil if it is new
//	loaded   2  the revision that came with the order
//	current  3  the contract as it is stored now
func MarkOrder(s *seats.State, old, loaded *contracts.Contract, given *fsmpb.Order) {
	current := store.Edit(s.ContractNamed(loaded.Key()))
	order := store.Clone(given)
	order.Revision = loaded.Doc.Revision
	order.References, order.Purchases = current.Order.GetReferences(), current.Order.GetPurchases() // see RecordOrder
	order.PreparedFrom = 0
	if later := current.Order; later.GetRevision() > order.Revision {
		if isTrial(loaded) && !isTrial(current) {
			// The limits of a late trial must not apply to the purchase that has replaced it.
			order.Size = 0
			order.ValidUntilMs = 0
		}
		// The size and expiry of order 2 apply only if order 3 has left them unset.
		order.Revision = later.Revision
		order.Size = cmp.Or(later.Size, order.Size)
		order.ValidUntilMs = cmp.Or(later.ValidUntilMs, order.ValidUntilMs)
	}
	// The stored order remembers the last pool that any order named, in case a backup without that pool is restored.
	lastNamedPool := cmp.Or(order.Pool, current.Order.GetPool())
	current.Order = store.Clone(order)
	current.Order.Pool = lastNamedPool
	contracts.NewState(s.ContractTables(), s.Current).SetContract(current)
	endsTrial := old != nil && isTrial(old) && !isTrial(current)
	s.SchedulePoolUpdate(seats.FollowMark{Contract: current.Key(), Order: order, EndsTrial: endsTrial})
}

// CheckOrder validates the fields of an order.
func CheckOrder(order *fsmpb.Order) error {
	return cmp.Or(
		plain.CheckOptional(signed.CheckName, "pool", order.Pool),
		plain.CheckRange("size", order.Size, 0, signed.MaxQuantity),
		plain.ErrorIf(len(order.References) > 1, "reference: an order can have only one"),
		plain.CheckOptional(plain.CheckLine, "reference", cmp.Or(order.References...)),
		checkPurchases(order),
		plain.ErrorIf(order.ValidUntilMs < 0 || order.ValidUntilMs > base.MaxDateMs,
			"valid_until: it is not between 1970 and 9900"),
	)
}

// MaxFormerTerms is how many terms a purchase can list: a product's values, as they were and are, and a few others.
// MaxFormerTerm is the length of each, in characters.
const MaxFormerTerms, MaxFormerTerm = 2*signed.MaxValues + 8, 300

// CheckFormerTerm validates one of a purchase's former terms.
func CheckFormerTerm(field, term string) error { return signed.CheckText(field, term, MaxFormerTerm) }

func checkPurchases(order *fsmpb.Order) error {
	if len(order.Purchases) == 0 {
		return nil
	}
	x := order.Purchases[0]
	return cmp.Or(
		plain.ErrorIf(len(order.Purchases) > 1 || x.GetReference() != cmp.Or(order.References...),
			"purchase: an order can have only one, which has the order's reference"),
		plain.CheckRange("purchase.seats", x.GetSeats(), 0, signed.MaxQuantity),
		plain.CheckRange("purchase.total_seats", x.GetTotalSeats(), 0, signed.MaxQuantity),
		plain.CheckRange("purchase.seconds", x.GetSeconds(), 0, base.MaxDateMs/1000),
		plain.CheckRange("number of former terms", uint64(len(x.GetFormerTerms())), 0, MaxFormerTerms),
		plain.CheckEach("purchase.former_terms", x.GetFormerTerms(), CheckFormerTerm),
	)
}

const (
	// firstQueueLimit is how many requests may wait in a customer's first pool.
	firstQueueLimit = 100
	// maxNameAttempts is the highest number that is appended to a new pool's name to make it unique.
	maxNameAttempts = 999
	// maxNameStem leaves room for ".999" in a name of 64 characters.
	maxNameStem = 60
)

// createPools creates pools for the products of a contract that fit into no existing pool. A new pool copies its
// access rules from an existing pool, its template. Products with different templates get separate pools.
func (pl *placement) createPools(products []string) *fsmpb.Refusal {
	byTemplate := map[string][]string{}
	for _, product := range products {
		template := pl.templateFor(product).Name
		byTemplate[template] = append(byTemplate[template], product)
	}
	for _, template := range slices.Sorted(maps.Keys(byTemplate)) {
		// Split the products further if they are too many for one pool, or are paid for with different units.
		for _, group := range GroupProducts(pl.Tables, pl.contract.Doc, byTemplate[template]) {
			if refusal := pl.createNumberedPool(group); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}

// createNumberedPool creates a pool with the name from the order, or else with the contract's id. If that name is
// taken, it tries NAME.2, NAME.3 and so on, and shortens NAME to leave room for the number.
func (pl *placement) createNumberedPool(products []string) *fsmpb.Refusal {
	name := cmp.Or(pl.order.Pool, pl.contract.Doc.ID)
	refusal := pl.createPool(name, products)
	nameTaken := []refusals.Code{refusals.PoolExists, refusals.PoolNameTaken}
	for n := 2; n <= maxNameAttempts && slices.Contains(nameTaken, refusals.Code(refusal.GetCode())); n++ {
		refusal = pl.createPool(fmt.Sprintf("%.*s.%d", maxNameStem, name, n), products)
	}
	return refusal
}

// templateFor returns the pool from which a new pool for a product copies its access rules. A purchase thus gives no
// access to users whom the customer has excluded. If the customer has no pool of this vendor yet, the template is a
// nameless pool with default settings.
func (pl *placement) templateFor(product string) *pools.Pool {
	if list := pl.candidatePools(product); len(list) > 0 {
		return list[0] // the best match
	}
	return &pools.Pool{Pool: &fsmpb.Pool{QueueLimit: firstQueueLimit}}
}

// createPool creates an active pool. The pool is shared, which means that it sets none of the contract's seats aside,
// so the customer can still allocate them to other pools.
func (pl *placement) createPool(name string, products []string) *fsmpb.Refusal {
	p := poolFromTemplate(pl.templateFor(products[0]), products) // all the products have the same template
	p.Name = name
	p.Contract = pl.contract.Key()
	p.Shared = true
	p.Follow = new(true) // its size and products follow what the customer buys (rule P11)
	applyOrder(p, pl.order)
	created := new(fsmpb.Outcome)
	pl.PutAnyPool(created, &fsmpb.PutPool{Pool: p.Pool, Create: true})
	if created.Refusal != nil {
		return created.Refusal
	}
	pl.noteChange(name, nil) // nil, because the pool has no previous definition
	_, refusal := pl.ActivatePool(&fsmpb.ActivatePool{Pool: name, Active: true})
	return refusal
}

// poolFromTemplate returns a pool for some products with the access rules and settings of a template. It doesn't copy
// reservations, because their users would then have reserved seats in both pools.
func poolFromTemplate(template *pools.Pool, products []string) *pools.Pool {
	p := editableCopy(template)
	wanted := lists.Set(products)
	p.Products = slices.DeleteFunc(p.Products, func(x *fsmpb.PoolProduct) bool { return !wanted[x.Name] })
	p.Limits = slices.DeleteFunc(p.Limits, func(l *fsmpb.Limit) bool {
		return l.Product != "" && !wanted[l.Product]
	})
	// Clear what describes or divides the template's own seats. Also clear the settings for sharing seats and for
	// reclaiming idle ones, because the new contract may have stricter terms.
	p.Size = 0
	p.MoreContracts = nil
	p.ValidUntilMs = 0
	p.Fixed = nil
	p.Note = ""
	p.IdleAfter = 0
	p.IdleAlways = false
	for _, product := range p.Products {
		product.Cap = 0
		product.LowWater = 0
		product.Reservations = nil
		product.Seat = ""
		product.Sessions = 0
		product.IdleAfter = 0
	}
	// Add the products that the template lacks, with the longest possible borrowing period.
	for _, name := range products {
		p.AddProduct(&fsmpb.PoolProduct{Name: name, MaxCheckoutDays: pools.MaxCheckoutDays})
	}
	return p
}
