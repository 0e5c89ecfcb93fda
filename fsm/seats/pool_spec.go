package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file validates and normalises the definition of a pool. It also works out which revision of the state machine's
// rules a definition needs, because a cluster with older rules doesn't know the newer settings.

// NormalisePool validates a pool definition and returns a copy with the defaults filled in.
func NormalisePool(definition *fsmpb.Pool) (*fsmpb.Pool, error) {
	if definition == nil {
		return nil, fmt.Errorf("pool: the value is missing")
	}
	p := store.Clone(definition)
	p.TtlMin = cmp.Or(p.TtlMin, DefaultTTLMin)
	p.TtlMax = cmp.Or(p.TtlMax, DefaultTTLMax)
	p.OfferTtl = cmp.Or(p.OfferTtl, DefaultOfferTTL)
	p.TicketTtl = cmp.Or(p.TicketTtl, DefaultTicketTTL)
	if p.TtlDefault == 0 {
		p.TtlDefault = min(max(DefaultTTL, p.TtlMin), p.TtlMax)
	}
	if err := cmp.Or(
		signed.CheckName("name", p.Name),
		signed.CheckContractName("contract", p.Contract),
		plain.CheckRange("size", p.Size, 1, signed.MaxQuantity),
		plain.CheckRange("ttl_min", uint64(p.TtlMin), base.MinTTL, base.MaxTTL),
		plain.CheckRange("ttl_max", uint64(p.TtlMax), uint64(p.TtlMin), base.MaxTTL),
		plain.CheckRange("ttl_default", uint64(p.TtlDefault), uint64(p.TtlMin), uint64(p.TtlMax)),
		checkPoolFields(p),
		plain.CheckRange("number of products", uint64(len(p.Products)), 1, MaxPoolProducts),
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
	var restrictionErr error
	p.Restriction, restrictionErr = normalRestriction("restriction", p.Restriction)
	return p, cmp.Or(restrictionErr, normaliseLoginDomain(p), normaliseProducts(p), normaliseLimits(p))
}

// poolField is a plain setting of a pool: a number or a boolean. The list of them, poolFields, is generated from
// api/spec/pools.yaml.
type poolField struct {
	name protoreflect.Name
	// least and most are its bounds. A boolean counts as 0 or 1.
	least, most uint64
	// since is the revision of the rules that a value other than 0 needs.
	since uint32
}

// value returns the setting's value in a pool, which may be nil.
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

// checkPoolFields returns an error for the first plain setting that is out of bounds.
func checkPoolFields(p *fsmpb.Pool) error {
	for _, f := range poolFields {
		if err := plain.CheckRange(string(f.name), f.value(p), f.least, f.most); err != nil {
			return err
		}
	}
	return nil
}

// rulesForPoolFields returns the revision of the rules that a pool's plain settings need.
func rulesForPoolFields(p *fsmpb.Pool) uint32 {
	var revision uint32
	for _, f := range poolFields {
		if f.since > revision && f.value(p) != 0 {
			revision = f.since
		}
	}
	return revision
}

// normaliseProducts sorts, normalises and validates a pool's products in place.
func normaliseProducts(p *fsmpb.Pool) error {
	slices.SortFunc(p.Products, func(a, b *fsmpb.PoolProduct) int { return strings.Compare(a.Name, b.Name) })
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

// normaliseProduct normalises and validates a product in place, and returns the number of its reserved seats.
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
	names := make([]string, 0, len(product.Reservations))
	for _, r := range product.Reservations {
		if err := normaliseReservation(field+".reservations."+r.GetName(), r); err != nil {
			return 0, err
		}
		if slices.Contains(names, r.Name) {
			return 0, fmt.Errorf("%s.reservations: %s appears twice", field, r.Name)
		}
		names = append(names, r.Name)
		reserved += r.Seats
	}
	return reserved, nil
}

// normaliseReservation normalises and validates a reservation in place, including the lists of who may use it.
func normaliseReservation(field string, r *fsmpb.Reservation) error {
	who, whoErr := WhoOf(r).normalised(field + ".")
	r.Users = who.Users
	r.Domains = who.domains
	r.Groups = who.Groups
	r.Machines = who.Machines
	r.Networks = who.networks
	return cmp.Or(
		signed.CheckName(field+".name", r.Name),
		plain.CheckRange(field+".seats", r.Seats, 1, signed.MaxQuantity),
		whoErr,
		plain.ErrorIf(who.Len() == 0, "%s: it must name at least one user, domain, group, machine or network", field),
	)
}

// Unreserve takes users out of a definition's reservations, and drops the reservations that then name nobody.
func Unreserve(p *fsmpb.Pool, shouldRemove func(user string) bool) {
	for _, product := range p.Products {
		for _, r := range product.Reservations {
			r.Users = slices.DeleteFunc(r.Users, shouldRemove)
		}
		forNobody := func(r *fsmpb.Reservation) bool { return WhoOf(r).Len() == 0 }
		product.Reservations = slices.DeleteFunc(product.Reservations, forNobody)
	}
}

// Reserved returns the users and groups that a definition's reservations name. p may be nil.
func Reserved(p *fsmpb.Pool) (w Who) {
	for _, product := range p.GetProducts() {
		for _, r := range product.Reservations {
			w.Users = append(w.Users, r.Users...)
			w.Groups = append(w.Groups, r.Groups...)
		}
	}
	return w
}

// normaliseLoginDomain converts a pool's optional login domain to lower case, and validates it.
func normaliseLoginDomain(p *fsmpb.Pool) error {
	p.LoginDomain = plain.Lower(p.LoginDomain)
	if p.LoginDomain == "" {
		return nil
	}
	isWildcard := strings.HasPrefix(p.LoginDomain, "*") // checkDomain would accept *.example.org
	if checkDomain("login_domain", p.LoginDomain) != nil || isWildcard {
		return fmt.Errorf("login_domain: %.80q is not a domain, such as example.org", p.LoginDomain)
	}
	return nil
}

// RulesForPool returns the oldest revision of the state machine's rules that supports all of a pool's definition. p may
// be nil.
func RulesForPool(p *fsmpb.Pool) uint32 {
	revision := rulesForPoolFields(p)
	if p == nil {
		return revision
	}
	// Each case lists the other settings that a revision introduced. The newest revision comes first.
	switch {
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

// setsSharingOrIdleLimit reports whether a product says how sessions share a seat, or when a seat counts as idle.
func setsSharingOrIdleLimit(product *fsmpb.PoolProduct) bool {
	return product.GetSeat() != "" || product.GetIdleAfter() != 0 || product.GetSessions() != 0
}
