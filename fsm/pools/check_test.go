package pools

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An invalid pool definition is refused, and the error names the field.
func TestRefusedPools(t *testing.T) {
	for want, change := range map[string]func(p *fsmpb.Pool){
		"name: the value is missing":                     func(p *fsmpb.Pool) { p.Name = "" },
		`name: "a b" is not a valid name`:                func(p *fsmpb.Pool) { p.Name = "a b" },
		"contract: the value is missing":                 func(p *fsmpb.Pool) { p.Contract = "" },
		"size: 0 is not between 1 and":                   func(p *fsmpb.Pool) { p.Size = 0 },
		"size: 1000000001 is not between 1 and":          func(p *fsmpb.Pool) { p.Size = signed.MaxQuantity + 1 },
		"valid_until: it is not between 1970":            func(p *fsmpb.Pool) { p.ValidUntilMs = -1 },
		"valid_until: it is not between 1970 and 9900":   func(p *fsmpb.Pool) { p.ValidUntilMs = base.MaxDateMs + 1 },
		"ttl_min: 9 is not between 10 and":               func(p *fsmpb.Pool) { p.TtlMin = 9 },
		"ttl_max: 20 is not between 30 and":              func(p *fsmpb.Pool) { p.TtlMax = 20 },
		"ttl_max: 2592001 is not between 30 and 2592000": func(p *fsmpb.Pool) { p.TtlMax = base.MaxTTL + 1 },
		"ttl_default: 29 is not between 30 and 86400":    func(p *fsmpb.Pool) { p.TtlDefault = 29 },
		"ttl_default: 61 is not between 30 and 60":       func(p *fsmpb.Pool) { p.TtlMax, p.TtlDefault = 60, 61 },
		"linger: 86401 is not between 0 and":             func(p *fsmpb.Pool) { p.Linger = MaxLinger + 1 },
		"queue_limit: 10001 is not between 0 and 10000":  func(p *fsmpb.Pool) { p.QueueLimit = MaxQueue + 1 },
		"offer_ttl: 2592001 is not between 1 and":        func(p *fsmpb.Pool) { p.OfferTtl = base.MaxTTL + 1 },
		"ticket_ttl: 9 is not between 10 and":            func(p *fsmpb.Pool) { p.TicketTtl = 9 },
		"products: a pool needs at least one":            func(p *fsmpb.Pool) { p.Products = nil },
		"products: a appears twice": func(p *fsmpb.Pool) {
			p.Products = append(p.Products, &fsmpb.PoolProduct{Name: "a"})
		},
		"products: the value is missing": func(p *fsmpb.Pool) { p.Products[0].Name = "" },
		"products.a.cap: 1000000001 is not between 0 and": func(p *fsmpb.Pool) {
			p.Products[0].Cap = signed.MaxQuantity + 1
		},
		"products.a.low_water: 1000000001": func(p *fsmpb.Pool) {
			p.Products[0].LowWater = signed.MaxQuantity + 1
		},
		"products.a.max_checkout_days: 3651": func(p *fsmpb.Pool) {
			p.Products[0].MaxCheckoutDays = MaxCheckoutDays + 1
		},
		"products.a.restriction.include_domains": func(p *fsmpb.Pool) {
			p.Products[0].Restriction = &fsmpb.Restriction{IncludeDomains: []string{"x@y.org"}}
		},
		"restriction: a.org is both": func(p *fsmpb.Pool) {
			p.Restriction = &fsmpb.Restriction{IncludeDomains: []string{"a.org"}, ExcludeDomains: []string{"a.org"}}
		},
		"products.a.reservations.lab: it must name at least one user": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Name: "lab", Seats: 1})
		},
		"products.a.reservations.lab.seats: 0 is not between 1": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Name: "lab", Users: []string{"u"}})
		},
		"products.a.reservations..name: the value is missing": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Seats: 1, Users: []string{"u"}})
		},
		"products.a.reservations.lab.domains:": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Name: "lab", Seats: 1, Domains: []string{"@"}})
		},
		"products.a.reservations.lab.groups:": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Name: "lab", Seats: 1, Groups: []string{"a,b"}})
		},
		"products.a.reservations: lab appears twice": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Name: "lab", Seats: 1, Users: []string{"u"}},
				&fsmpb.Reservation{Name: "lab", Seats: 1, Users: []string{"v"}})
		},
		"products.a.reservations: 3 reserved seats exceed the cap of 2": func(p *fsmpb.Pool) {
			p.Products[0].Cap = 2
			reserve(p, &fsmpb.Reservation{Name: "lab", Seats: 3, Users: []string{"u"}})
		},
		"reservations: 11 reserved seats exceed the pool's size of 10": func(p *fsmpb.Pool) {
			reserve(p, &fsmpb.Reservation{Name: "lab", Seats: 11, Users: []string{"u"}})
		},
	} {
		p := &fsmpb.Pool{Name: "design", Contract: "acme", Size: 10, Products: []*fsmpb.PoolProduct{{Name: "a"}}}
		change(p)
		if _, err := NormalisePool(p); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v is refused with %v instead of %s", p, err, want)
		}
	}
	if _, err := NormalisePool(nil); err == nil {
		t.Error("no pool at all passes")
	}
}

func reserve(p *fsmpb.Pool, list ...*fsmpb.Reservation) { p.Products[0].Reservations = list }

// NormalisePool fills in defaults and does not change its argument.
func TestPoolDefaults(t *testing.T) {
	unsorted := []*fsmpb.PoolProduct{{Name: "b"}, {Name: "a"}}
	given := &fsmpb.Pool{Name: "design", Contract: "acme", Size: 10, Products: unsorted}
	before := store.Clone(given)
	p, err := NormalisePool(given)
	if err != nil {
		t.Fatal(err)
	}
	if !proto.Equal(given, before) {
		t.Errorf("the argument changed to %v", given)
	}
	want := store.Clone(before)
	want.Products = []*fsmpb.PoolProduct{{Name: "a"}, {Name: "b"}}
	want.TtlMin, want.TtlDefault, want.TtlMax = DefaultTTLMin, DefaultTTL, DefaultTTLMax
	want.OfferTtl, want.TicketTtl = DefaultOfferTTL, DefaultTicketTTL
	if !proto.Equal(p, want) {
		t.Errorf("got %v, want %v", p, want)
	}
	for _, bounds := range [][3]uint32{{30, 60, 60}, {600, 0, 600}, {0, 0, 300}} {
		p, err := NormalisePool(&fsmpb.Pool{
			Name: "x", Contract: "acme", Size: 1, TtlMin: bounds[0], TtlMax: bounds[1],
			Products: []*fsmpb.PoolProduct{{Name: "a"}},
		})
		if err != nil || p.TtlDefault != bounds[2] {
			t.Errorf("TTLs of %d to %d have %v as their default, %v", bounds[0], bounds[1], p, err)
		}
	}
}
