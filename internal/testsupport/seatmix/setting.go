// Package seatmix generates random pools, contracts and requests for seats. It chooses ("draws") each setting
// independently, so that tests meet unusual combinations. The state machine's model tests and the cluster simulator
// use it, also to change pools that are in use. Only tests import it.
//
// A plain setting only picks a value from a list, and its code is generated from `draw` in api/spec/pools.yaml. Add any
// other setting of pools to orderedSettings, and any term of contracts to Terms. TestMixedSettings checks that the
// random pools cover every pair of settings.
package seatmix

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// Dice is a source of random choices. It returns a number below n. The label names the choice in a failing test's
// output. Callers list the simplest choice first, because a failing case is shrunk towards 0.
type Dice func(label string, n int) int

// Pick returns one of the values at random. Repeat a value to make it more likely.
func Pick[T any](d Dice, label string, values ...T) T { return values[d(label, len(values))] }

// OneIn returns true about once in n calls. For n > 1, a choice that has been shrunk to 0 gives false.
func (d Dice) OneIn(n int, label string) bool { return d(label, n) == n/2 }

// World generates random pools, contracts and requests. Its methods "draw" a value, which means that they choose it
// with the Dice.
type World struct {
	Dice
	Now time.Time
	// Contracts are the ids of the contracts that pools can use.
	Contracts []string
}

// Setting is one setting of a pool, or of one of its products. Draw gives it a random value, and Has reports whether
// the pool or the product uses it.
type Setting struct {
	Name string
	Draw func(w World, p *fsmpb.Pool, x *fsmpb.PoolProduct)
	Has  func(p *fsmpb.Pool, x *fsmpb.PoolProduct) bool
}

// Pool draws a pool with random values for the given settings. It often needs more seats than its contracts grant.
func (w World) Pool(name string, settings []Setting) *fsmpb.Pool {
	p := &fsmpb.Pool{Name: name, TtlMin: 10, TtlDefault: 600, OfferTtl: 60, TicketTtl: 600}
	w.Products(p)
	for _, setting := range settings {
		setting.Draw(w, p, p.Products[0])
	}
	return p
}

// Products draws the products of a pool.
func (w World) Products(p *fsmpb.Pool) {
	p.Products = nil
	// The products "m" and "t" are licensed by project, with mono and team tokens.
	lists := [][]string{{"cad"}, {"modeller", "solver"}, {"solver"}, {"cad", "m", "t"}}
	for _, name := range Pick(w.Dice, "products", lists...) {
		p.Products = append(p.Products, &fsmpb.PoolProduct{Name: name, MaxCheckoutDays: 3})
	}
}

// Change picks one of the given settings, and draws a new value for it.
func (w World) Change(p *fsmpb.Pool, settings []Setting) {
	setting := Pick(w.Dice, "setting", settings...)
	product := Pick(w.Dice, "product", p.Products...)
	setting.Draw(w, p, product)
}

// GroupChange draws a change of one of the groups that the settings name.
func (w World) GroupChange() *fsmpb.ChangeGroup {
	cmd := &fsmpb.ChangeGroup{Group: Pick(w.Dice, "group", "eng", "ops")}
	members := Pick(w.Dice, "members", Members...)
	switch Pick(w.Dice, "change", "replace", "add", "remove", "delete") {
	case "replace":
		cmd.Add, cmd.Replace = members, true
	case "add":
		cmd.Add = members
	case "remove":
		cmd.Remove = members
	default:
		cmd.Delete = true
	}
	return cmd
}

// Without returns the settings except the named ones.
func Without(names ...string) []Setting {
	return slices.DeleteFunc(slices.Clone(Settings), func(x Setting) bool { return slices.Contains(names, x.Name) })
}

// Limits, Restrictions and Members are the lists from which the settings about people are drawn.
var (
	Limits = [][]*fsmpb.Limit{
		nil,
		{{Name: "each", Seats: 1, Each: "person"}},
		{{Name: "eng", Seats: 1, Groups: []string{"eng"}}},
		{{Name: "ann", Seats: 2, Each: "person", Users: []string{"ann"}}, {Name: "each", Seats: 1, Each: "person"}},
		{{Name: "hosts", Seats: 1, Each: "machine"}, {Name: "lab", Seats: 2, Networks: []string{"10.0.0.0/8"}}},
		{{Name: "teams", Seats: 2, Each: "group", Groups: []string{"eng", "ops"}}},
	}
	Restrictions = []*fsmpb.Restriction{
		nil, nil, nil, nil,
		{ExcludeUsers: []string{"bob"}},
		{ExcludeEmails: []string{"dan@x.org"}},
		{ExcludeDomains: []string{"*.y.org"}},
		{IncludeDomains: []string{"x.org"}, IncludeEmails: []string{"cy@lab.y.org"}},
		{IncludeGroups: []string{"eng"}, IncludeMachines: []string{"h2"}},
		{ExcludeGroups: []string{"ops"}, IncludeDomains: []string{"x.org"}},
		{ExcludeMachines: []string{"h2*"}},
		{ExcludeNetworks: []string{"2001:db8::/32"}},
		{IncludeNetworks: []string{"10.0.0.0/8"}, IncludeUsers: []string{"ann"}, ExcludeDomains: []string{"x.org"}},
	}
	Members = []*fsmpb.Members{
		{Users: []string{"ann@x.org", "bob"}},
		{Users: []string{"dan@x.org"}},
		{Machines: []string{"h2"}},
		{Networks: []string{"10.0.0.0/8"}},
	}
)

// unitsPerSeat returns roughly how much of a pool's size one seat takes. Some products cost several units per seat, and
// their pools count units, so sizes and limits are scaled up for them.
func unitsPerSeat(p *fsmpb.Pool) uint64 {
	if slices.ContainsFunc(p.Products, func(x *fsmpb.PoolProduct) bool { return takesUnits(x.Name) }) {
		const typicalCost = 3
		return typicalCost
	}
	return 1
}

func always(*fsmpb.Pool, *fsmpb.PoolProduct) bool { return true }

// Settings holds all settings of a pool that affect who gets a seat.
var Settings = withPlainSettings(orderedSettings)

// plainSetting returns the generated setting with a name.
func plainSetting(name string) Setting {
	return plainSettings[slices.IndexFunc(plainSettings, hasName(name))]
}

func hasName(name string) func(Setting) bool {
	return func(x Setting) bool { return x.Name == name }
}

// withPlainSettings appends the generated settings that a list lacks.
func withPlainSettings(list []Setting) []Setting {
	list = slices.Clone(list)
	for _, x := range plainSettings {
		if !slices.ContainsFunc(list, hasName(x.Name)) {
			list = append(list, x)
		}
	}
	return list
}

// orderedSettings are the hand-written settings. Some generated ones stand between them, because moving those would
// change the values that a given random seed produces. A new generated setting needs no entry.
var orderedSettings = []Setting{
	{
		Name: "purchases", // up to three different contracts supply the pool
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			unused := slices.Clone(w.Contracts)
			var list []string
			for range min(Pick(w.Dice, "contracts", 2, 1, 3), len(unused)) {
				i := w.Dice("contract", len(unused))
				list = append(list, unused[i])
				unused = slices.Delete(unused, i, i+1)
			}
			p.Contract = list[0]
			p.MoreContracts = list[1:]
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return len(p.MoreContracts) > 0 },
	},
	{
		Name: "limits",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.Limits = nil
			for _, limit := range Pick(w.Dice, "limits", Limits...) {
				p.Limits = append(p.Limits, &fsmpb.Limit{
					Name: limit.Name, Each: limit.Each,
					Users: limit.Users, Groups: limit.Groups, Networks: limit.Networks,
					Seats: limit.Seats * unitsPerSeat(p) * Pick[uint64](w.Dice, "times", 1, 2, 1, 4),
				})
			}
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return len(p.Limits) > 0 },
	},
	plainSetting("shared"),
	{
		Name: "size",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.Size = Pick[uint64](w.Dice, "size", 4, 2, 3, 8, 1, 6) * unitsPerSeat(p)
		},
		Has: always,
	},
	{
		Name: "end",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.ValidUntilMs = 0
			if w.OneIn(4, "with an end") {
				terms := []time.Duration{
					1000 * time.Hour, 4 * time.Minute, 10 * time.Second, 30 * time.Hour, -time.Hour,
				}
				validFor := Pick(w.Dice, "valid for", terms...)
				p.ValidUntilMs = w.Now.Add(validFor).UnixMilli()
			}
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.ValidUntilMs != 0 },
	},
	{
		Name: "cap",
		Draw: func(w World, p *fsmpb.Pool, x *fsmpb.PoolProduct) {
			x.Cap = Pick[uint64](w.Dice, "cap", 0, 0, 2, 1, 3, 0) * unitsPerSeat(p)
		},
		Has: func(_ *fsmpb.Pool, x *fsmpb.PoolProduct) bool { return x.Cap > 0 },
	},
	{
		Name: "reservations",
		Draw: func(w World, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
			x.Reservations = Pick(w.Dice, "reservations", nil, nil, nil,
				[]*fsmpb.Reservation{{Name: "boss", Seats: 1, Users: []string{"ann@x.org"}}},
				[]*fsmpb.Reservation{{Name: "house", Seats: 1, Domains: []string{"*.y.org", "x.org"}}},
				[]*fsmpb.Reservation{
					{Name: "boss", Seats: 1, Users: []string{"dan"}}, {Name: "eng", Seats: 1, Groups: []string{"eng"}},
				},
				[]*fsmpb.Reservation{
					{Name: "house", Seats: 1, Domains: []string{"*.y.org", "x.org"}},
					{Name: "boss", Seats: 1, Users: []string{"ann@x.org"}, Groups: []string{"eng"}},
				},
				[]*fsmpb.Reservation{{
					Name: "lab", Seats: 1, Machines: []string{"h2.lab"}, Networks: []string{"10.0.0.0/8"},
				}})
		},
		Has: func(_ *fsmpb.Pool, x *fsmpb.PoolProduct) bool { return len(x.Reservations) > 0 },
	},
	{
		Name: "restriction",
		Draw: func(w World, p *fsmpb.Pool, x *fsmpb.PoolProduct) {
			// Restrict either the product or the whole pool.
			target := Pick(w.Dice, "of", &x.Restriction, &p.Restriction)
			i := w.Dice("restriction", len(Restrictions))
			*target = Restrictions[i]
			if withGuests := 3; i == withGuests { // no pool has Bob's product
				p.Guests = []*fsmpb.Guests{
					{Product: x.Name, Users: []string{"dan@x.org"}}, {Product: "withdrawn", Users: []string{"bob"}},
				}
			}
		},
		Has: func(p *fsmpb.Pool, x *fsmpb.PoolProduct) bool { return x.Restriction != nil || p.Restriction != nil },
	},
	{
		Name: "borrowing",
		Draw: func(w World, p *fsmpb.Pool, x *fsmpb.PoolProduct) {
			x.MaxCheckoutDays = Pick[uint32](w.Dice, "days", 3, 3, 0, 30)
			x.LowWater = Pick[uint64](w.Dice, "low water", 0, 1, 2) * unitsPerSeat(p) // seats that can't be borrowed
			x.BorrowRestriction = Pick(w.Dice, "borrowers", Restrictions...)
		},
		Has: func(_ *fsmpb.Pool, x *fsmpb.PoolProduct) bool { return x.MaxCheckoutDays > 0 },
	},
	{
		Name: "stricter seat", // fewer sessions share a seat than the contract allows
		Draw: func(w World, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
			x.Seat = ""
			x.Sessions = 0
			if w.OneIn(3, "stricter") {
				x.Seat = Pick(w.Dice, "seat", "person_machine", "session", "", "machine", "person")
				if x.Seat == "" {
					x.Sessions = Pick[uint32](w.Dice, "sessions", 2, 1, 3)
				}
			}
		},
		Has: func(_ *fsmpb.Pool, x *fsmpb.PoolProduct) bool { return x.Seat != "" || x.Sessions != 0 },
	},
	plainSetting("linger"),
	{
		Name: "queue limits",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.QueueLimit = Pick[uint32](w.Dice, "queue limit", 6, 6, 6, 1, 0)
			p.QueueLimitEach = Pick[uint32](w.Dice, "of each", 0, 0, 1, 2)
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.QueueLimitEach > 0 },
	},
	plainSetting("pass for"),       // for how long later requests may pass one in the queue
	plainSetting("max head start"), // the highest priority in the queue
	plainSetting("order"),
	{
		Name: "idle",
		Draw: func(w World, p *fsmpb.Pool, x *fsmpb.PoolProduct) {
			p.IdleAfter = Pick[uint32](w.Dice, "idle after", 0, 10, 60)
			x.IdleAfter = Pick[uint32](w.Dice, "of the product", 0, 0, 20)
			p.IdleAlways = p.IdleAfter > 0 && w.OneIn(2, "always")
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.IdleAfter > 0 },
	},
	plainSetting("ride out"), // the partition grace period
	{
		Name: "standby", // seats that a site can grant during a network partition
		Draw: func(w World, _ *fsmpb.Pool, x *fsmpb.PoolProduct) {
			x.Standby = Pick(w.Dice, "standby", nil, []*fsmpb.Quantity{{Name: "lyon", N: 2}})
		},
		Has: func(_ *fsmpb.Pool, x *fsmpb.PoolProduct) bool { return len(x.Standby) > 0 },
	},
	{
		Name: "login domain",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.LoginDomain = Pick(w.Dice, "login domain", "", "x.org", "x.org", "z.org")
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.LoginDomain != "" },
	},
	{
		Name: "trust",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.TrustCallerGroups = Pick(w.Dice, "trust", new(false), new(true), nil)
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.GetTrustCallerGroups() },
	},
	{
		Name: "fixed", // only operators may change the pool's size and end
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.Fixed = Pick(w.Dice, "fixed", nil, new(true), nil, new(false), nil)
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.GetFixed() },
	},
	{
		Name: "follow", // the size follows what the customer has bought
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.Follow = Pick(w.Dice, "follow", nil, nil, new(true), nil, new(false))
			if p.GetFollow() {
				p.Size = 0
			}
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.GetFollow() },
	},
}
