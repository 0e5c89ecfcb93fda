package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

var (
	byOperator = &fsmpb.Command{}
	byAcme     = &fsmpb.Command{Customer: "acme"}
)

// tryChange returns the refusal of a changed definition, and leaves the replica as it is.
func tryChange(r *Replica, sender *fsmpb.Command, pool string, edit func(*fsmpb.Pool)) *fsmpb.Refusal {
	p := store.Clone(r.State.PoolDefinition(pool).Pool)
	edit(p)
	return forkOf(r).DoFrom(sender, PoolBody(p, p.Name != pool)).Refusal
}

func forkOf(r *Replica) *Replica {
	return &Replica{T: r.T, State: r.State.View().Fork(), Now: r.Now, Requests: r.Requests}
}

func changePool(r *Replica, sender *fsmpb.Command, pool string, edit func(*fsmpb.Pool)) {
	r.T.Helper()
	p := store.Clone(r.State.PoolDefinition(pool).Pool)
	edit(p)
	if refusal := r.DoFrom(sender, PoolBody(p, p.Name != pool)).Refusal; refusal != nil {
		r.T.Fatal(refusal)
	}
}

func removePool(r *Replica, name string) {
	r.T.Helper()
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: name}}})
}

func sellTo(r *Replica, customer, id string) {
	c := SeatContract(id, map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}})
	c.Customer, c.Terms = customer, map[string]signed.Terms{"f": {Seat: signed.SeatPerson}}
	r.Must(ContractBody(MustSign(r.T, c, VendorKey)))
}

// M5: only operators change what a fixed pool has, and the customer gets no seats of its contract beside it.
func TestWhoMayChangeAFixedPool(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	sellTo(r, "acme", "more")
	end := Epoch.AddDate(0, 6, 0).UnixMilli()
	ExpectRefusal(t, "fixing", tryChange(r, byAcme, "acme", func(p *fsmpb.Pool) { p.Fixed = new(true) }),
		refusals.PoolFixed)
	changePool(r, byAcme, "acme", func(p *fsmpb.Pool) { p.Name, p.Size, p.ValidUntilMs = "side", 2, end })
	changePool(r, byOperator, "acme", func(p *fsmpb.Pool) { p.Size, p.ValidUntilMs, p.Fixed = 2, end, new(true) })

	for name, edit := range map[string]func(*fsmpb.Pool){
		"larger":           func(p *fsmpb.Pool) { p.Size = 3 },
		"later":            func(p *fsmpb.Pool) { p.ValidUntilMs += 1000 },
		"without an end":   func(p *fsmpb.Pool) { p.ValidUntilMs = 0 },
		"another contract": func(p *fsmpb.Pool) { p.MoreContracts = []string{"more"} },
		"following":        func(p *fsmpb.Pool) { p.Size, p.Follow = 0, new(true) },
		"a further pool":   func(p *fsmpb.Pool) { p.Name, p.Size, p.Fixed = "new", 1, nil },
	} {
		for _, pool := range []string{"acme", "side"} {
			ExpectRefusal(t, pool+", "+name, tryChange(r, byAcme, pool, edit), refusals.PoolFixed, "pool", "acme")
			ExpectRefusal(t, pool+", "+name+", by an operator", tryChange(r, byOperator, pool, edit), "")
		}
	}
	for name, edit := range map[string]func(*fsmpb.Pool){
		"smaller":  func(p *fsmpb.Pool) { p.Size = 1 },
		"earlier":  func(p *fsmpb.Pool) { p.ValidUntilMs -= 1000 },
		"no fixed": func(p *fsmpb.Pool) { p.Fixed = new(false) },
	} {
		ExpectRefusal(t, name, tryChange(r, byAcme, "acme", edit), refusals.PoolFixed, "pool", "acme")
		ExpectRefusal(t, name+" beside it", tryChange(r, byAcme, "side", edit), "")
	}

	changePool(r, byAcme, "acme", func(p *fsmpb.Pool) { p.Fixed, p.Linger = nil, 60 })
	want := &fsmpb.Sale{Pool: "acme", Size: 2, ValidUntilMs: end, Lines: []string{"f"}}
	for _, when := range []string{"with its pool", "without it"} {
		sales := r.State.SalesOf("acme")
		Equal(t, "sales "+when, len(sales), 1)
		SameMessage(t, "the sale "+when, sales[0], want)
		if r.State.PoolDefinition("acme") != nil {
			removePool(r, "acme")
		}
	}
}

// M2: a pool has one customer's contracts, and a deleted pool's name passes to nobody whom it could expose.
func TestWhoMayTakeAPoolsName(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt", "plain")
	sellTo(r, "other", "other")
	ExpectRefusal(t, "a second contract", tryChange(r, byOperator, "acme", func(p *fsmpb.Pool) {
		p.MoreContracts = []string{"bolt"}
	}), refusals.CustomerDiffers)
	ExpectRefusal(t, "a move", tryChange(r, byOperator, "plain", func(p *fsmpb.Pool) { p.Contract = "bolt" }),
		refusals.CustomerDiffers)

	for _, x := range []struct {
		contract, site, nextContract, nextSite, callerSite string
		listed, taken                                      bool
	}{
		{contract: "acme", nextContract: "acme", listed: true},
		{contract: "acme", nextContract: "bolt", taken: true},
		{contract: "acme", nextContract: "plain", taken: true},
		{contract: "plain", nextContract: "acme", taken: true},
		{contract: "plain", nextContract: "other"},
		{contract: "plain", nextContract: "other", listed: true, taken: true},
		{contract: "plain", site: "lyon", nextContract: "plain", nextSite: "paris"},
		{contract: "plain", site: "lyon", nextContract: "plain", nextSite: "paris", listed: true, taken: true},
		{contract: "plain", site: "lyon", nextContract: "plain", nextSite: "paris", callerSite: "paris", taken: true},
		{contract: "plain", site: "lyon", nextContract: "plain", nextSite: "lyon", callerSite: "lyon", listed: true},
		{contract: "plain", site: "lyon", nextContract: "plain", listed: true},
		{contract: "plain", nextContract: "plain", nextSite: "lyon", listed: true},
	} {
		f := forkOf(r)
		changePool(f, byOperator, x.contract, func(p *fsmpb.Pool) { p.Name, p.Site = "old", x.site })
		if x.listed {
			f.Must(TokenBody("jobs", roles.Client, &fsmpb.TokenScope{Pools: []string{"old"}}))
		}
		removePool(f, "old")
		Expect(t, "the last owner", f.State.CustomerOfPool("old"), x.contract)

		refusal := tryChange(f, &fsmpb.Command{Site: x.callerSite}, "plain", func(p *fsmpb.Pool) {
			p.Name, p.Contract, p.Site = "old", x.nextContract, x.nextSite
		})
		ExpectRefusal(t, fmt.Sprintf("%+v", x), refusal, map[bool]refusals.Code{true: refusals.PoolNameTaken}[x.taken])
	}
}

// M3: a group name that a customer has added never means the cluster's group.
func TestCustomersDontReachTheClustersGroups(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	ann := &fsmpb.Members{Users: []string{"ann"}}
	include := func(groups ...string) func(*fsmpb.Pool) {
		return func(p *fsmpb.Pool) { p.Restriction = &fsmpb.Restriction{IncludeGroups: groups} }
	}
	admitsAnn := func() bool { return forkOf(r).Do(SeatOrTicket("acme", "ann")).Refusal == nil }
	setGroup(r, "staff", ann)
	ExpectRefusal(t, "naming it", tryChange(r, byAcme, "acme", include("staff")), refusals.GroupNotFound)

	changePool(r, byAcme, "acme", include("later"))
	setGroup(r, "later", ann)
	changePool(r, byOperator, "acme", func(p *fsmpb.Pool) { p.Linger = 60 })
	Expect(t, "a later group of the cluster counts", admitsAnn(), false)

	changePool(r, byOperator, "acme", include("later", "staff"))
	changePool(r, byAcme, "acme", func(p *fsmpb.Pool) { p.Linger = 30 })
	Expect(t, "a group that the operator added counts", admitsAnn(), true)

	r.Must(ChangeGroupBody(&fsmpb.ChangeGroup{Customer: "acme", Group: "staff", Replace: true}))
	Expect(t, "it counts behind the customer's own", admitsAnn(), false)
	v := r.State.View()
	Expect(t, "pools that name each", [][]string{
		v.PoolsNaming(v.FindGroup("", "staff")), v.PoolsNaming(v.FindGroup("acme", "staff")),
	}, [][]string{nil, {"acme"}})
	Expect(t, "named", []bool{v.GroupIsNamed("STAFF"), v.GroupIsNamed("nobody")}, []bool{true, false})
	Expect(t, "Ann's groups", v.GroupsOf([]string{"ann"}), []string{"later", "staff"})
	Expect(t, "Ann's groups at Acme", v.ForCustomer("acme").GroupsOf([]string{"ann"}), nil)
}

// M6: a customer's own commands stop at each quota, and an operator's go beyond it.
func TestQuotasOfPoolsAndGroups(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt")
	group := func(name string, members int) *fsmpb.Body {
		add := new(fsmpb.Members)
		for i := range members {
			add.Users = append(add.Users, fmt.Sprint("u", i))
		}
		return ChangeGroupBody(&fsmpb.ChangeGroup{Customer: "acme", Group: name, Replace: true, Add: add})
	}
	pool := func(name string) *fsmpb.Body {
		p := store.Clone(r.State.PoolDefinition("acme").Pool)
		p.Name, p.Shared = name, true
		return PoolBody(p, true)
	}
	for i := range 98 {
		r.Must(group(fmt.Sprint("g", i), 0))
		r.Must(pool(fmt.Sprint("p", i)))
	}
	r.Must(group("some", 10))

	for _, x := range []struct {
		last, beyond *fsmpb.Body
		quota        int
	}{
		{pool("last"), pool("beyond"), 100},
		{group("last", 0), group("beyond", 0), 100},
		{group("last", 4990), group("some", 11), 5000},
	} {
		ExpectRefusal(t, "up to the quota", r.DoFrom(byAcme, x.last).Refusal, "")
		ExpectRefusal(t, "beyond it", r.DoFrom(byAcme, x.beyond).Refusal, refusals.CustomerLimitReached,
			"asked", x.quota+1, "max", x.quota)
		ExpectRefusal(t, "by an operator", forkOf(r).Do(x.beyond).Refusal, "")
	}

	standby := func(n uint64) func(*fsmpb.Pool) {
		return func(p *fsmpb.Pool) {
			p.RideOut, p.Products[0].Standby = 3600, []*fsmpb.Quantity{{Name: "lyon", N: n}}
		}
	}
	changePool(r, byOperator, "acme", standby(2))
	ExpectRefusal(t, "the same standby seats", tryChange(r, byAcme, "acme", standby(2)), "")
	ExpectRefusal(t, "more standby seats", tryChange(r, byAcme, "acme", standby(3)), refusals.Invalid)
}

// M6: one shared seat of a hosted customer has at most 250 sessions, unless its contract says how many.
func TestQuotaOfSessions(t *testing.T) {
	r := CustomersReplica(t, "acme", "generous")
	for range 250 {
		r.Must(SeatOrTicket("acme", "ann"))
		r.Must(SeatOrTicket("generous", "ann"))
	}
	r.Must(SeatOrTicket("generous", "ann"))
	ExpectRefusal(t, "one more", r.Do(SeatOrTicket("acme", "ann")).Refusal, refusals.CustomerLimitReached,
		"asked", 251, "max", 250)
	replacing := ask("ann", &fsmpb.Checkout{Pool: "acme", Replaces: &fsmpb.Replaced{Lease: 1, Holder: Holder(1)}})
	ExpectRefusal(t, "a replacement", r.Do(replacing).Refusal, "")
}

// R1, M4: which pools a token's list covers, and whose token that makes it.
func TestScopesOfPools(t *testing.T) {
	r := CustomersReplica(t, "acme", "bolt", "plain")
	r.Must(AddVendorBody("north", NorthKey))
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_RenameVendor{RenameVendor: &fsmpb.RenameVendor{
		Name: contracts.FirstVendor, To: "south",
	}}})
	r.Must(ResourcePoolBody("rigs", 1, true))
	v := r.State.View()

	for _, x := range []struct {
		scope   roles.Scope
		covered []string
		owner   string
	}{
		{roles.Scope{Pools: []string{"acme", "none"}}, []string{"acme", "none"}, "acme"},
		{roles.Scope{Pools: []string{"acme", "bolt"}}, []string{"acme", "bolt"}, ""},
		{roles.Scope{Pools: []string{"*"}}, []string{"acme", "bolt", "rigs", "none"}, ""},
		{roles.Scope{Pools: []string{"*"}, Customer: "bolt"}, []string{"bolt"}, ""},
		{roles.Scope{Pools: []string{"acme", "south:*"}}, []string{"acme", "bolt"}, ""},
		{roles.Scope{Pools: []string{"north:*"}}, nil, ""},
		{roles.Scope{Pools: []string{"own:*"}}, []string{"rigs"}, ""},
		{roles.Scope{Instance: 2}, nil, "bolt"},
	} {
		var covered []string
		for _, pool := range []string{"acme", "bolt", "rigs", "none"} {
			if v.ScopeCoversPool(x.scope, pool) {
				covered = append(covered, pool)
			}
		}
		Expect(t, fmt.Sprint("covered by ", x.scope.Pools), covered, x.covered)
		Expect(t, fmt.Sprint("the owner of ", x.scope.Pools), v.CustomerOfScope(x.scope), x.owner)
		if x.scope.Customer == "" {
			Expect(t, "whose quota", v.CallerQuotaCustomer(x.scope), x.owner)
		}
	}
	Expect(t, "the quota of a company", v.CallerQuotaCustomer(roles.Scope{Pools: []string{"plain"}}), "")
	Expect(t, "expanded", v.ExpandTokenPools([]string{"own:*", "bolt"}), []string{"bolt", "rigs"})
	Expect(t, "not expanded", v.ExpandTokenPools([]string{"none"}), []string{"none"})

	stored, refusal := v.ResolveTokenPools([]string{"own:*", "south:*", "north:*", "bolt", "*"})
	ExpectRefusal(t, "a valid list", refusal, "")
	Expect(t, "stored", stored, []string{"*", "bolt", "first:*", "north:*", "own:*"})
	Expect(t, "shown", v.TokenPoolsForDisplay(stored), []string{"*", "bolt", "north:*", "own:*", "south:*"})
	Expect(t, "shown alone", v.TokenPoolsForDisplay(stored[2:3]), []string{"south:*"})
	Expect(t, "still stored", stored[2], "first:*")
	_, refusal = v.ResolveTokenPools([]string{"none"})
	ExpectRefusal(t, "an unknown pool", refusal, refusals.PoolNotFound)
	_, refusal = v.ResolveTokenPools([]string{"west:*"})
	ExpectRefusal(t, "an unknown vendor", refusal, refusals.VendorNotFound)

	token := TokenBody("jobs", roles.Client, &fsmpb.TokenScope{Pools: []string{"acme"}})
	token.GetCreateToken().ExpiryMs = Epoch.Add(time.Hour).UnixMilli()
	r.Must(token)
	v = r.State.View()
	acme, bolt := v.PoolDefinition("acme").Pool, v.PoolDefinition("bolt").Pool
	Expect(t, "has a token", []bool{
		v.HasClientToken(acme), v.HasClientToken(bolt), v.At(token.GetCreateToken().ExpiryMs).HasClientToken(acme),
	}, []bool{true, false, false})
	Expect(t, "customers' tokens", []int{len(v.TokensForCustomer("acme")), len(v.TokensForCustomer("bolt"))},
		[]int{2, 1})
}

// K1: a token's leases and tickets count for it, until another cluster's backup makes its number meaningless.
func TestTokensOfAForeignBackupHoldNothing(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2})
	token := TokenBody("jobs", roles.Client, &fsmpb.TokenScope{Pools: []string{"p"}})
	token.GetCreateToken().MaxLeases, token.GetCreateToken().MaxTickets = 5, 5
	r.Must(token)
	actor := roles.TokenActorPrefix + "1"
	for i := range 3 {
		c := MustCommand(t, fmt.Sprint("job", i), SeatOrTicket("p", "ann"))
		c.Actor = actor
		if _, err := r.State.Apply(r.State.LastIndex+1, 1, MustEntry(t, 1, r.Now, c)); err != nil {
			t.Fatal(err)
		}
	}
	r.Take("p", 1, 1)
	Expect(t, "held", fmt.Sprint(r.State.LeasesOfToken(1), r.State.TicketsOfToken(1)), "2 1")

	r.Seats().ClearTokens()
	Expect(t, "held afterwards", fmt.Sprint(r.State.LeasesOfToken(1), r.State.TicketsOfToken(1)), "0 0")
	CheckRestored(t, r.State)
}

// The warnings about limits name the fullest pool and group.
func TestFullestPoolAndGroup(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.CreatePool("units", 3, true, []string{"a"}, "modeller", "solver")
	m.CreatePool("wide", 3, true, []string{"b", "a"}, "modeller", "solver")
	setGroup(m.Replica, "large", &fsmpb.Members{Users: []string{"ann", "bob"}, Machines: []string{"ws"}})
	setGroup(m.Replica, "small", &fsmpb.Members{Networks: []string{"10.0.0.0/8"}})

	var uses []string
	m.State.EachLimitUse(func(what, fullest string, used, limit int, _ string) {
		uses = append(uses, fmt.Sprint(what, ": ", fullest, " ", used))
		if what == "contracts in a pool" {
			Expect(t, "the limit of contracts", limit, pools.MaxMoreContracts+1)
		}
	})
	Expect(t, "the uses", uses, []string{
		"standby seats:  0", "groups:  2", "members of all groups:  4", "groups of customers:  0",
		"members of all groups of customers:  0", "members in a group: large 3", "contracts in a pool: both 2",
		"products in a pool: units 2", "contract lines in a pool: wide 4",
	})
}

// M7, W2: when a contract goes to a hosted customer, its pools' group names stand for that customer's groups.
func TestGroupsFollowAContractsCustomer(t *testing.T) {
	r := CustomersReplica(t, "plain", "b")
	for customer, user := range map[string]string{"": "ann", "b": "bob"} {
		members := &fsmpb.Members{Users: []string{user}}
		r.Must(ChangeGroupBody(&fsmpb.ChangeGroup{Customer: customer, Group: "eng", Add: members, Replace: true}))
	}
	changePool(r, byOperator, "plain", func(p *fsmpb.Pool) {
		p.Size, p.Limits = 5, []*fsmpb.Limit{{Name: "eng", Seats: 1, Groups: []string{"eng"}}}
	})
	r.Must(askFor("plain", "ann"))
	p := r.State.PoolDefinition("plain")
	Equal(t, "the limit's use", r.State.UseOfLimit(p, p.Limits[0]), queue.LimitUse{Used: 1, Full: 1})

	r.SetRules(rules.Revision4) // later rules refuse such a revision
	moved := *r.State.ContractNamed("plain").Doc
	moved.Revision, moved.Customer = 2, "b"
	r.Must(ContractBody(MustSign(t, &moved, VendorKey)))
	CheckDerived(t, r.State)
	Equal(t, "its use at the other customer", r.State.UseOfLimit(p, p.Limits[0]), queue.LimitUse{})
}

// M2: a pool with a former pool's name starts without that one's statistics, unless it has the same owner and site.
func TestStatisticsOfAFormerPool(t *testing.T) {
	for site, want := range map[string]int{"": 1, "paris": 0} {
		r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
		r.Take("p", 0, 1)
		p := store.Clone(r.State.PoolDefinition("p").Pool)
		r.Must(deletePool("p"))

		p.Site = site
		r.Must(PoolBody(p, true))
		Expect(t, "the hours at the site "+site, len(r.State.View().Usage("p", "f", 0, 1<<40, 9)), want)
	}
}
