package pools

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A pool's new definition is first validated on its own (NormalisePool), and then checked against its contracts and its
// site's quota. stock.go has the latter checks for a pool with a stock.

// CheckAndCompletePool checks a pool's new definition, and fills in what depends on the state, except next.Stock.
func (s *State) CheckAndCompletePool(cmd *fsmpb.PutPool, old, next *Pool) *fsmpb.Refusal {
	spec := next.Pool
	_, ok := s.ContractTable.Get(spec.Contract)
	switch {
	case !ok:
		return refusals.New(refusals.ContractNotFound, "contract", spec.Contract)
	case old != nil && (cmd.Create || old.Deleting):
		return s.existsRefusal(old)
	case old == nil && !cmd.Create:
		return refusals.New(refusals.PoolNotFound, "pool", spec.Name)
	case old != nil && cmd.Expected != 0 && cmd.Expected != old.Revision:
		return refusals.New(refusals.PoolChanged, "pool", spec.Name, "revision", old.Revision, "expected", cmd.Expected)
	}
	// resolveFollow needs the definition as it was sent, to see whether that gives a size.
	return cmp.Or(s.resolveFollow(cmd.Pool, old, next), s.checkAndResolveOwnership(old, next), s.useLimitRefusal(next))
}

// existsRefusal is also for changing a pool that is being deleted. It reveals nothing about another customer's pool.
func (s *State) existsRefusal(p *Pool) *fsmpb.Refusal {
	switch customer := s.Command.GetCustomer(); {
	case customer != "" && customer != s.CustomerOf(p.Contract):
		return PoolNameTaken(p.Name)
	case p.Deleting && contracts.IsResourceContract(p.Contract) && s.HasRule(rules.ResourcesAwaitHolders):
		// A deleted resource pool remains until its jobs have stopped.
		return refusals.New(refusals.PoolExists, "pool", p.Name, "contract", p.Contract, "stopping", s.UseOf(p).Used)
	}
	return refusals.New(refusals.PoolExists, "pool", p.Name, "contract", p.Contract)
}

// PromiseRefusal checks that the contract covers the seats that a simple pool promises (rule P1). If other pools
// promise 6 of 10 seats, this one can grow to 4. A reduction always passes.
func (t *Tables) PromiseRefusal(c *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	for _, product := range next.Products {
		line, granted := c.ProductLine(product.Name)
		if !granted && (old == nil || old.Product(product.Name) == nil) {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", product.Name)
		}
		had := old.PromiseIn(c.Key(), product.Name)
		wants := next.PromiseIn(c.Key(), product.Name)
		promised := t.UseOfLine(c.Key(), product.Name).Promised
		byOthers := promised - had
		if wants > had && byOthers+wants > line.Quantity {
			free := contracts.Excess(line.Quantity, byOthers)
			return ExhaustedRefusal(c.Key(), product.Name, wants, free, promised, line.Quantity)
		}
	}
	return nil
}

// ExhaustedRefusal says that a contract's line has too little left for a pool.
func ExhaustedRefusal(contract, line string, asked, free, allocated, limit uint64) *fsmpb.Refusal {
	return refusals.New(refusals.ContractExhausted, "contract", contract, "of", "product", "line", line,
		"product", line, "asked", asked, "free", free, "allocated", allocated, "max", limit)
}

// NormalisePool validates a pool definition and returns a copy with the defaults filled in. The functions whose names
// begin with normalise do the same for its parts, in place.
func NormalisePool(definition *fsmpb.Pool) (*fsmpb.Pool, error) {
	if definition == nil {
		return nil, fmt.Errorf("pool: the value is missing")
	}
	p := store.Clone(withoutResources(definition))
	p.Seats = definition.Seats // NormaliseResources sees to them
	p.TtlMin = cmp.Or(p.TtlMin, DefaultTTLMin)
	p.TtlMax = cmp.Or(p.TtlMax, DefaultTTLMax)
	p.OfferTtl = cmp.Or(p.OfferTtl, DefaultOfferTTL)
	p.TicketTtl = cmp.Or(p.TicketTtl, DefaultTicketTTL)
	p.TtlDefault = cmp.Or(p.TtlDefault, min(max(DefaultTTL, p.TtlMin), p.TtlMax))
	if err := cmp.Or(
		signed.CheckName("name", p.Name),
		signed.CheckContractName("contract", p.Contract),
		plain.CheckRange("size", p.Size, 1, signed.MaxQuantity),
		plain.CheckRange("ttl_min", uint64(p.TtlMin), base.MinTTL, base.MaxTTL),
		plain.CheckRange("ttl_max", uint64(p.TtlMax), uint64(p.TtlMin), base.MaxTTL),
		plain.CheckRange("ttl_default", uint64(p.TtlDefault), uint64(p.TtlMin), uint64(p.TtlMax)),
		checkPoolFields(p),
		plain.ErrorIf(len(p.Products) == 0, "products: a pool needs at least one"),
		plain.CheckNote("note", p.Note),
		checkMoreContracts(p),
		checkSeatTerms(p),
		plain.ErrorIf(p.MailOffers && p.OfferTtl < MinMailedOffer,
			"mail_offers: an offer that lasts %d seconds would expire before the e-mail is read; "+
				"set offer_ttl to at least %d", p.OfferTtl, MinMailedOffer),
		roles.CheckSite(p.Site),
		plain.ErrorIf(p.ValidUntilMs < 0 || p.ValidUntilMs > base.MaxDateMs,
			"valid_until: it is not between 1970 and 9900"),
	); err != nil {
		return nil, err
	}
	p.LoginDomain = plain.Lower(p.LoginDomain)
	domainErr := CheckLoginDomain("login_domain", p.LoginDomain)
	var restrictionErr error
	p.Restriction, restrictionErr = normalRestriction("restriction", p.Restriction)
	return p, cmp.Or(restrictionErr, domainErr, normaliseProducts(p), normaliseLimits(p), normaliseGuests(p))
}

// poolField is a setting of a pool that is a number or a boolean. poolFields is generated from api/spec/pools.yaml.
type poolField struct {
	name        protoreflect.Name
	least, most uint64 // its bounds; a boolean counts as 0 or 1
	since       uint32 // the revision of the rules that a value other than 0 needs
}

func (f poolField) value(p *fsmpb.Pool) uint64 {
	m := p.ProtoReflect()
	field := m.Descriptor().Fields().ByName(f.name)
	switch {
	case !m.Has(field): // 0 and false count as not set
		return 0
	case field.Kind() == protoreflect.BoolKind:
		return 1
	}
	return m.Get(field).Uint()
}

func checkPoolFields(p *fsmpb.Pool) (err error) {
	for _, f := range poolFields {
		err = cmp.Or(err, plain.CheckRange(string(f.name), f.value(p), f.least, f.most))
	}
	return err
}

func normaliseProducts(p *fsmpb.Pool) error {
	sortProducts(p)
	reserved := uint64(0)
	for i, product := range p.Products {
		if i > 0 && p.Products[i-1].Name == product.Name {
			return fmt.Errorf("products: %s appears twice", product.Name)
		}
		seats, err := normaliseProduct("products."+product.GetName(), product)
		if err != nil {
			return err
		}
		reserved += seats
		if product.Cap != 0 && seats > product.Cap {
			return fmt.Errorf("products.%s.reservations: %d reserved seats exceed the cap of %d",
				product.Name, seats, product.Cap)
		}
	}
	return plain.ErrorIf(reserved > p.Size, "reservations: %d reserved seats exceed the pool's size of %d",
		reserved, p.Size)
}

func normaliseProduct(field string, product *fsmpb.PoolProduct) (reserved uint64, err error) {
	var usersErr, borrowersErr error
	product.Restriction, usersErr = normalRestriction(field+".restriction", product.Restriction)
	product.BorrowRestriction, borrowersErr = normalRestriction(field+".borrow_restriction", product.BorrowRestriction)
	if err := cmp.Or(
		signed.CheckName("products", product.Name),
		plain.CheckRange(field+".cap", product.Cap, 0, signed.MaxQuantity),
		plain.CheckRange(field+".low_water", product.LowWater, 0, signed.MaxQuantity),
		plain.CheckRange(field+".max_checkout_days", uint64(product.MaxCheckoutDays), 0, MaxCheckoutDays),
		plain.CheckRange(field+": number of reservations", uint64(len(product.Reservations)), 0, MaxReservations),
		normaliseStandby(field+".standby", product),
		usersErr,
		borrowersErr,
	); err != nil {
		return 0, err
	}
	for i, r := range product.Reservations {
		prefix := field + ".reservations." + r.GetName()
		who, whoErr := groups.WhoOf(r).Normalised(prefix + ".")
		r.Users = who.Users
		r.Domains = who.Domains
		r.Groups = who.Groups
		r.Machines = who.Machines
		r.Networks = who.Networks
		sameName := func(x *fsmpb.Reservation) bool { return x.Name == r.Name }
		twice := slices.ContainsFunc(product.Reservations[:i], sameName)
		if err := cmp.Or(
			signed.CheckName(prefix+".name", r.Name),
			plain.CheckRange(prefix+".seats", r.Seats, 1, signed.MaxQuantity),
			whoErr,
			plain.ErrorIf(who.Len() == 0,
				"%s: it must name at least one user, domain, group, machine or network", prefix),
			plain.ErrorIf(twice, "%s.reservations: %s appears twice", field, r.Name),
		); err != nil {
			return 0, err
		}
		reserved += r.Seats
	}
	return reserved, nil
}

// Unreserve takes users out of a definition's reservations, and drops the reservations that then name nobody.
func Unreserve(p *fsmpb.Pool, shouldRemove func(user string) bool) {
	for _, product := range p.Products {
		for _, r := range product.Reservations {
			r.Users = slices.DeleteFunc(r.Users, shouldRemove)
		}
		forNobody := func(r *fsmpb.Reservation) bool { return groups.WhoOf(r).Len() == 0 }
		product.Reservations = slices.DeleteFunc(product.Reservations, forNobody)
	}
}

// Reserved returns the users and groups that a definition's reservations name. p may be nil.
func Reserved(p *fsmpb.Pool) (w groups.Who) {
	for _, product := range p.GetProducts() {
		for _, r := range product.Reservations {
			w.Users = append(w.Users, r.Users...)
			w.Groups = append(w.Groups, r.Groups...)
		}
	}
	return w
}

// RulesForPool returns the oldest revision of the rules that supports all of a pool's definition. p may be nil.
func RulesForPool(p *fsmpb.Pool) (revision uint32) {
	if p == nil {
		return 0
	}
	for _, f := range poolFields {
		if f.since > revision && f.value(p) != 0 {
			revision = f.since
		}
	}
	setsSharingOrIdleLimit := func(product *fsmpb.PoolProduct) bool {
		return product.GetSeat() != "" || product.GetIdleAfter() != 0 || product.GetSessions() != 0
	}
	// Each case lists the other settings that a revision introduced. The newest revision comes first.
	switch {
	case hasUseLimits(p):
		return uint32(rules.UsesAreCounted)
	case slices.ContainsFunc(p.Seats, func(x *fsmpb.OwnSeat) bool { return x.GetId() != 0 }):
		return uint32(rules.ResourcesHaveIdentities)
	case len(p.Guests) > 0:
		return max(revision, uint32(rules.PoolsHaveGuests))
	case p.Follow != nil, slices.ContainsFunc(p.Products, hasStandby):
		return max(revision, rules.Revision7)
	case len(p.Seats) > 0, p.Fixed != nil:
		return max(revision, rules.Revision5)
	case hasRevision4AccessRules(p), p.GetIdleAfter() != 0, len(p.MoreContracts) > 0,
		slices.ContainsFunc(p.Products, setsSharingOrIdleLimit):
		return max(revision, rules.Revision4)
	}
	return revision
}

// UsedOfQuota returns how much of a site's quota is taken: named users by area, and seats by product. A pool counts
// with its allotment, or with its seats in use if those are more, and likewise an instance. Otherwise a site could fill
// a pool, shrink it while the seats stay in use, and open another pool with the freed quota.
func (t *Tables) UsedOfQuota(quota *contracts.SiteQuota) (areas, products base.Quantities) {
	for _, p := range t.ContractPools(quota.Contract) {
		products = products.Plus(t.usedOfQuotaByPool(quota, p))
	}
	return t.accounts.QuotaUsedByInstances(quota), products
}

// usedOfQuotaByPool returns the most seats that a pool could grant, or its current use if that is higher.
// This applies to shared pools too, although the contract sets no seats aside for them. p may be nil.
func (t *Tables) usedOfQuotaByPool(quota *contracts.SiteQuota, p *Pool) (total base.Quantities) {
	if !p.DrawsOn(quota.Contract) || p.Site != quota.Site {
		return nil
	}
	total = p.AllottedByLine(quota.Contract)
	stored, exists := t.poolTable.Get(p.Name)
	if !exists {
		return total // a new pool has no seats in use
	}
	t.UseOf(stored).EachUsedLine(func(contract, line string, used uint64) {
		// If p has no stock, and switches the stored pool to the quota's contract, all seats in use would switch too.
		if (contract == quota.Contract || p.Stock == nil) && used > total.Get(line) {
			total = total.Plus(base.Quantities{{Name: line, N: used}}.ExcessOver(total))
		}
	})
	return total
}

// PoolQuotaRefusal refuses a change that would take a pool's site beyond its quota (rule P8).
func (t *Tables) PoolQuotaRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, key := range next.Contracts() {
		if quota, ok := t.SiteQuotaTable.Get(store.NameKey(key, next.Site)); ok {
			_, taken := t.UsedOfQuota(quota)
			growth := t.usedOfQuotaByPool(quota, next).ExcessOver(t.usedOfQuotaByPool(quota, old))
			if refusal := quota.ExceededRefusal(quota.Products, taken, growth); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}
