package seats_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// Each setting of a pool is valid at its bound, and invalid just beyond.
func TestBoundsOfAPool(t *testing.T) {
	reserving := func(n uint64) []*fsmpb.Reservation {
		return []*fsmpb.Reservation{{Name: "r", Seats: n, Users: []string{"ann"}}}
	}
	for name, x := range map[string]struct {
		valid, invalid int64
		set            func(p *fsmpb.Pool, n int64)
	}{
		"the smallest size": {1, 0, func(p *fsmpb.Pool, n int64) { p.Size = uint64(n) }},
		"the earliest end":  {0, -1, func(p *fsmpb.Pool, n int64) { p.ValidUntilMs = n }},
		"the latest end":    {base.MaxDateMs, base.MaxDateMs + 1, func(p *fsmpb.Pool, n int64) { p.ValidUntilMs = n }},
		"a mailed offer": {pools.MinMailedOffer, pools.MinMailedOffer - 1, func(p *fsmpb.Pool, n int64) {
			p.MailOffers, p.OfferTtl = true, uint32(n)
		}},
		"a domain's length": {253, 254, func(p *fsmpb.Pool, n int64) { p.LoginDomain = strings.Repeat("a", int(n)) }},
		"a reservation":     {1, 0, func(p *fsmpb.Pool, n int64) { p.Products[0].Reservations = reserving(uint64(n)) }},
		"reserved in the cap": {2, 3, func(p *fsmpb.Pool, n int64) {
			p.Products[0].Cap, p.Products[0].Reservations = 2, reserving(uint64(n))
		}},
		"reserved in the size": {2, 3, func(p *fsmpb.Pool, n int64) {
			p.Products[0].Reservations, p.Products[1].Reservations = reserving(3), reserving(uint64(n))
		}},
		"sessions of a session": {0, 1, func(p *fsmpb.Pool, n int64) {
			p.Products[0].Seat, p.Products[0].Sessions = "session", uint32(n)
		}},
		"always reclaiming": {60, 0, func(p *fsmpb.Pool, n int64) {
			p.IdleAlways, p.Products[0].IdleAfter = true, uint32(n)
		}},
		"standby seats": {1000, 1001, func(p *fsmpb.Pool, n int64) {
			p.Products[0].Standby = []*fsmpb.Quantity{{Name: "lyon", N: uint64(n)}}
		}},
		"a repeated site": {0, 1, func(p *fsmpb.Pool, n int64) {
			p.Products[0].Standby = []*fsmpb.Quantity{{Name: "b", N: 1}, {Name: "a", N: 1}, {Name: "b", N: uint64(n)}}
		}},
	} {
		for _, n := range []int64{x.valid, x.invalid} {
			p := SeatPool("p", 5, &fsmpb.PoolProduct{Name: "f"}, &fsmpb.PoolProduct{Name: "g"})
			x.set(p, n)
			_, err := pools.NormalisePool(p)
			Expect(t, fmt.Sprint(name, " is valid with ", n, ": ", err), err == nil, n == x.valid)
		}
	}

	for domain, valid := range map[string]bool{
		"": true, "AZ-09.org": true, "*.x.org": false, ".org": false, "org.": false, "x..org": false, "x/": false,
		"x:": false, "x`": false, "x{": false,
	} {
		Expect(t, domain+" is a login domain", pools.CheckLoginDomain("domain", domain) == nil, valid)
	}
}

// K1: a checkout's fields must suit each other.
func TestFieldsOfACheckout(t *testing.T) {
	r, fingerprint := NewReplica(t), signed.Sum(nil)
	for valid, requests := range map[bool][]*fsmpb.Checkout{
		true: {
			{ReleasedMs: base.MaxDateMs},
			{Seat: "rig", Count: 1},
			{CostCentre: strings.Repeat("é", 64)},
			{BorrowDays: 1, Fingerprint: fingerprint, Move: true, Portable: true},
		},
		false: {
			{ReleasedMs: base.MaxDateMs + 1},
			{ReleasedMs: -1},
			{Seat: "rig", Count: 2},
			{Fingerprint: fingerprint},
			{CostCentre: strings.Repeat("é", 65)},
			{BorrowDays: 1, Move: true},
			{BorrowDays: 1, Portable: true},
		},
	} {
		for _, x := range requests {
			x.Choice = new(fsmpb.Choice)
			_, refusal := r.Seats().ExplainPoolChoice(ask("ann", x).GetCheckout(), "", r.Now.UnixMilli())
			Expect(t, fmt.Sprint(x, " is valid"), refusal.GetCode() != string(refusals.Invalid), valid)
		}
	}
}

// P5, W1: a denial names the rule that excludes the user, and its hint adds what the user can't know.
func TestHintsOfRestrictions(t *testing.T) {
	type only = fsmpb.Restriction
	one := func(entry string) []string { return []string{entry} }
	const limited = "access is limited to certain "
	for _, x := range []struct {
		restriction    *only
		ip, rule, hint string
	}{
		{&only{ExcludeUsers: one("ann")}, "", "exclude_users", ""},
		{&only{ExcludeMachines: one("h")}, "", "exclude_machines", "machine h is excluded"},
		{&only{ExcludeGroups: []string{"eng", "ops"}}, "", "exclude_groups", "group ops is excluded"},
		{
			&only{ExcludeNetworks: one("10.0.0.0/8")}, "10.0.0.1", "exclude_networks",
			"the address 10.0.0.1 is in an excluded network",
		},
		{
			&only{ExcludeNetworks: one("10.0.0.0/8")}, "", "exclude_networks",
			"some networks are excluded, and this machine's address is unknown",
		},
		{&only{IncludeUsers: one("bob")}, "", "not_included", ""},
		{&only{IncludeGroups: one("eng")}, "", "not_included", limited + "groups"},
		{
			&only{IncludeEmails: one("bob@x.org"), IncludeGroups: one("eng")}, "", "not_included",
			limited + "users or groups",
		},
		{
			&only{IncludeDomains: one("x.org")}, "", "not_included",
			limited + "domains, and ann is not an e-mail address",
		},
		{
			&only{IncludeNetworks: one("10.0.0.0/8")}, "", "not_included",
			limited + "networks, and this machine's address is unknown",
		},
		{
			&only{IncludeUsers: one("bob"), IncludeMachines: one("ws")}, "", "not_included",
			limited + "users or machines, and this machine is h",
		},
	} {
		r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, Restriction: x.restriction})
		refusal := r.DoFrom(&fsmpb.Command{Ip: x.ip, Groups: one("ops")}, SeatOrTicket("p", "ann")).Refusal
		ExpectRefusal(t, fmt.Sprint(x.restriction), refusal, refusals.UserBarred, "rule", x.rule, "of", "pool")
		Expect(t, "the hint", refusal.GetHint(), x.hint)
	}

	p := &fsmpb.Pool{
		Guests: []*fsmpb.Guests{{Users: one("cy")}},
		Restriction: &only{
			ExcludeUsers: one("bob"), ExcludeEmails: one("ann@x.org"), ExcludeGroups: one("ops"),
			IncludeDomains: one("x.org"),
		},
	}
	Expect(t, "excluded", pools.Excluded(p), groups.Who{Users: []string{"ann@x.org", "bob", "cy"}, Groups: one("ops")})
	pool := &pools.Pool{Pool: p}
	Expect(t, "tells apart", []bool{pool.TellsApart("x.org", "y.org"), pool.TellsApart("y.org", "z.org")},
		[]bool{true, false})
}

// M6: a customer's hourly statistics stay within a twentieth of the table, and say from when they are complete.
func TestUsageOfACustomerIsBounded(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	meta := *r.State.Meta
	meta.Settings.UsageLimit = 60
	r.State.SetMetaAndRules(&meta)
	first := Epoch.UnixMilli() / base.HourMs
	for hour := range 5 {
		r.Now = Epoch.Add(time.Duration(hour) * time.Hour)
		r.Must(CheckInBody(r.Must(SeatOrTicket("acme", "ann")).GetLease().Lease.Id, Holder(1)))
	}

	hours := func(to int64) []int64 {
		return Pluck(r.State.Usage("acme", "f", 0, to, 9), func(x *usage.Usage) int64 { return x.Hour - first })
	}
	Expect(t, "the hours", hours(first+5), []int64{2, 3, 4})
	Expect(t, "those before an hour", hours(first+4), []int64{2, 3})
	Expect(t, "complete from", []int64{r.State.UsageFrom("acme"), r.State.UsageFrom("bolt")}, []int64{first + 2, 0})
	Expect(t, "products", r.State.ProductsWithUsage("acme"), []string{"f"})

	// M2: of 201 deleted pools, the oldest loses its name and its statistics.
	removePool(r, "acme")
	for i := range 200 {
		Equal(t, "the owner of the name", r.State.CustomerOfPool("acme"), "acme")
		r.OpenPoolOfOne("acme", fmt.Sprint("a", i))
		removePool(r, fmt.Sprint("a", i))
	}
	Expect(t, "the owner at last", r.State.CustomerOfPool("acme"), "")
	Expect(t, "the hours at last", hours(first+5), nil)
	Expect(t, "the rows at last", r.State.UsageTable.Len(), 0)
}
