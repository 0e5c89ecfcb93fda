package accounts_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func instanceOne(r *Replica) accounts.InstanceStatus {
	status, _ := r.State.Instance(1)
	return status
}

// I7, I11, R8: a permit lasts for the offline time, and no longer than its contract or a user's access.
func TestEndsOfAPermit(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(ActivateBody(r.LicenseKey(1), false, nil))
	r.Must(SyncBody(1, append(ListedIn("primary", "ann", "bob", "cy"), ListedIn("extranet", "dan")...)))
	r.Must(BlockedPrimaryAccountBody(1, "eve"))
	offline, end := time.Duration(r.State.Meta.Settings.OfflineHours)*time.Hour, Epoch.AddDate(1, 0, 0)
	soon := Epoch.Add(offline - time.Second)
	r.Must(BlockFromBody("ann", soon))
	r.Must(BlockFromBody("bob", Epoch.Add(offline)))
	v, now := r.State.View(), Epoch.UnixMilli()

	names := v.ActiveAccountNames(1)
	Expect(t, "active", names, []string{"ann", "bob", "cy", "dan"})
	terms, ordered := v.PermitTerms(instanceOne(r), names, now)
	Expect(t, "the order", ordered, []string{"dan", "bob", "cy", "ann"})
	Expect(t, "the users", terms.Users, []signed.PermitUsers{
		{Area: "extranet", Count: 1, Ends: end},
		{Area: "primary", Count: 2, Ends: end},
		{Area: "primary", Count: 1, Ends: soon},
	})
	Expect(t, "without terms", v.NamesThatOutlastPermit(1, names, now), []string{"bob", "cy", "dan"})

	permit := v.Permit(instanceOne(r), nil, now)
	Expect(t, "the times", []time.Time{permit.Issued, permit.Until, permit.Ends},
		[]time.Time{Epoch, Epoch.Add(offline), end})
	Expect(t, "the areas", permit.Areas, map[string]signed.PermitArea{
		"primary": {Allocation: 10, Active: 3}, "extranet": {Allocation: 5, Active: 1},
	})
	Expect(t, "on the last day", v.Permit(instanceOne(r), nil, end.Add(-time.Hour).UnixMilli()).Until, end)

	ann, _ := v.Account(1, "ann")
	Expect(t, "Ann's logins", []signed.Denial{
		v.LoginDenial(1, ann, soon.UnixMilli()-1), v.LoginDenial(1, ann, soon.UnixMilli()),
	}, []signed.Denial{"", signed.DeniedBlocked})
}

// A8, A9: a login counts for its whole day, and idle days count from its start.
func TestDaysOfALogin(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(ActivateBody(r.LicenseKey(1), false, nil))
	r.Must(AccountBody(1, "ann", "primary"))
	day := Epoch.AddDate(0, 0, 10).UnixMilli()
	r.Now = time.UnixMilli(day).Add(15 * time.Hour)
	r.Must(LoginBody(1, "ann"))

	a, _ := r.State.Account(1, "ann")
	Expect(t, "has a login", Pluck([]int64{day + base.DayMs - 1, day + base.DayMs}, a.HasLoginOnDay),
		[]bool{true, false})
	Expect(t, "is idle for three whole days", []bool{a.IdleFor(3, day+4*base.DayMs-1), a.IdleFor(3, day+4*base.DayMs)},
		[]bool{false, true})

	exempt := func(untilMs int64) *fsmpb.Refusal {
		cmd := &fsmpb.ExemptAccount{Serial: 1, Name: "ann", Exempt: true, UntilMs: untilMs}
		return r.Do(&fsmpb.Body{Kind: &fsmpb.Body_ExemptAccount{ExemptAccount: cmd}}).Refusal
	}
	ExpectRefusal(t, "exempt until now", exempt(r.Now.UnixMilli()), refusals.Invalid)
	ExpectRefusal(t, "until the last date", exempt(base.MaxDateMs), "")
	ExpectRefusal(t, "the most days", r.Do(DormantBody(1, accounts.MaxDormantDays)).Refusal, "")
	ExpectRefusal(t, "more days", r.Do(DormantBody(1, accounts.MaxDormantDays+1)).Refusal, refusals.Invalid)
}

// A10: what an identity provider sees of a user at the SCIM addresses of two areas.
func TestUserAtEachAddress(t *testing.T) {
	r := ClaroReplica(t)
	r.Must(ProvisionBody(1, "ann"))
	r.Must(AccountBody(1, "bob", "primary"))
	describe := func(name string) string {
		a, _ := r.State.Account(1, name)
		return fmt.Sprint(a.KnownAt("primary"), a.KnownAt("extranet"), a.EnabledAt("primary"), a.EnabledAt("extranet"),
			a.Deactivated())
	}
	Expect(t, "provisioned", describe("ann"), "true false true false false")
	Expect(t, "created by hand", describe("bob"), "true true true true false")

	disable := BlockBody(1, "ann")
	disable.GetBlockAccount().ScimArea = "primary"
	r.Must(disable)
	r.Must(BlockBody(1, "bob"))
	Expect(t, "disabled", describe("ann"), "true false false false true")
	Expect(t, "blocked by hand", describe("bob"), "true true false false false")
}

// C4, I8, I9: the lists of contracts and instances, and the licenses that nobody has.
func TestListsOfContractsAndInstances(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.Must(ResourcePoolBody("rigs", 1, true))
	w.buy("a", 1, 10)
	Expect(t, "undelivered without an instance", w.State.UndeliveredUsers("a", w.Now.UnixMilli()).Sum(), 0)
	w.buy("b", 1, 5)
	w.buy("z", 1, 4, wikiDays(10, 20))
	w.install("a", 15, 0)
	undelivered := func(day int) uint64 {
		return w.State.UndeliveredUsers("a", Epoch.AddDate(0, 0, day).UnixMilli()).Sum()
	}
	Expect(t, "undelivered to one that follows", Pluck([]int{0, 10}, undelivered), []uint64{0, 0})
	w.Must(ResizeBody(1, Primary(9)))
	w.install("b", 4, 0)
	Expect(t, "undelivered to two", Pluck([]int{0, 10}, undelivered), []uint64{2, 6})

	describe := func(x accounts.ContractStatus) string {
		return fmt.Sprint(x.Key(), x.Allocated.Sum(), x.NotStarted, x.BindingUnproven)
	}
	Expect(t, "contracts", Pluck(w.State.Contracts("", 9), describe),
		[]string{"a10 false false", "b3 false false", "z0 true false"})
	Expect(t, "a page", Pluck(w.State.Contracts("a", 1), describe), []string{"b3 false false"})

	serials := func(contract string, after uint64) []uint64 {
		list := w.State.InstancesInGroupOf(contract, after, 9)
		return Pluck(list, func(x accounts.InstanceStatus) uint64 { return x.Serial })
	}
	Expect(t, "instances", [][]uint64{serials("", 0), serials("z", 0), serials("a", 1), serials("a", 2)},
		[][]uint64{{1, 2}, {1, 2}, {2}, nil})
}

// A3: a list that fits the licenses is applied completely, however its users move among three areas.
func TestEveryListThatFitsIsApplied(t *testing.T) {
	t.Parallel()
	areas := []string{"a", "b", "c"}
	licenses := map[string]uint64{"a": 2, "b": 1, "c": 2}
	start := NewReplica(t)
	start.Must(ContractBody(MustSign(t, NewContract("acme", 1, licenses), VendorKey)))
	start.Must(InstanceBody("acme", "main", Areas(licenses)))
	start.Must(SyncBody(1, append(ListedIn("a", "u0", "u1"), append(ListedIn("b", "u2"), ListedIn("c", "u3")...)...)))

	for choice := range 81 {
		var list []*fsmpb.ListedAccount
		wanted := map[string]uint64{}
		for user, digits := 0, choice; user < 4; user, digits = user+1, digits/3 {
			list = append(list, ListedIn(areas[digits%3], fmt.Sprint("u", user))...)
			wanted[areas[digits%3]]++
		}
		r := &Replica{T: t, State: start.State.View().Fork(), Now: Epoch, Requests: start.Requests}
		active := base.QuantitiesFromProto(r.Must(SyncBody(1, list)).GetSynced().Active)

		Expect(t, "nobody is blocked", active.Sum(), 4)
		Expect(t, "beyond the licenses", active.ExcessOver(base.QuantitiesOf(licenses)).Sum(), 0)
		if base.QuantitiesOf(wanted).ExcessOver(base.QuantitiesOf(licenses)).Sum() == 0 {
			for _, entry := range list {
				a, _ := r.State.Account(1, entry.Name)
				Expect(t, fmt.Sprint(a.Name, " in ", list), a.Area, entry.Area)
			}
		}
	}
}

// A3: a sync of only the waiting users leaves all others alone.
func TestSyncOfWaitingUsers(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 5)
	w.install("a", 1, 3)
	w.Must(ResizeBody(1, Primary(5)))
	w.Must(BlockedPrimaryAccountBody(1, "blocked"))
	body := SyncBody(1, ListedIn("primary", "u0000", "u0002", "new", "blocked"))
	body.GetSyncAccounts().OnlyWaiting = true
	Expect(t, "results", len(w.Must(body).GetSynced().Results), 1)
	Expect(t, "active", activeNames(w.Replica), []string{"u0000", "u0002"})
}

// A9: only a dormant user's login needs a command, and only while it can get a license or a first notification.
func TestWhichLoginsNeedACommand(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 1, wikiDays(0, 100))
	w.install("a", 1, 1)
	needs := func() bool {
		a, _ := w.State.Account(1, "u0000")
		return w.State.LoginNeedsCommand(a, w.Now.UnixMilli())
	}
	Expect(t, "an active user", needs(), false)
	Expect(t, "an unknown user", w.State.LoginNeedsCommand(nil, w.Now.UnixMilli()), false)

	w.onDay(40)
	w.Must(DormantBody(1, 30))
	Expect(t, "with a free license", needs(), true)
	w.Must(AccountBody(1, "zoe", "primary"))
	Expect(t, "before the notification", needs(), true)
	w.Must(LoginBody(1, "u0000"))
	Expect(t, "after the notification", needs(), false)
	w.Must(DeleteBody(1, "zoe"))
	Expect(t, "with a free license again", needs(), true)
	w.onDay(100)
	Expect(t, "after the contract's end", needs(), false)
}

// I7, C4: a permit says that the license has ended once a refund has begun.
func TestPermitAfterARefund(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 5)
	w.install("a", 5, 1)
	w.onDay(10)
	w.buy("a", 2, 0)
	permit := w.State.Permit(w.status(1), nil, w.Now.UnixMilli())
	Equal(t, "the denial", permit.Denial, signed.DeniedEnded)
	Equal(t, "it lasts beyond now", permit.Until.After(w.Now) || permit.Ends.After(w.Now), false)
}

// A staged list's checksum is part of the API, so its format is fixed.
func TestChecksumOfAList(t *testing.T) {
	list := []*fsmpb.ListedAccount{{Name: "ann", Area: "primary"}, {Name: "bob", Area: "extranet", Blocked: true}}
	want := sha256.Sum256([]byte("ann\tprimary\tYes\nbob\textranet\tNo\n"))
	Equal(t, "the checksum", accounts.AccountListChecksum(list), want)
}

// I11, M8: a permit has the end of each area, and says whom a suspended customer can ask.
func TestTermsOfAPermit(t *testing.T) {
	w := wiki{NewReplica(t)}
	w.buy("a", 1, 5, wikiDays(0, 100))
	w.buy("b", 1, 0, wikiDays(0, 30), func(c *signed.Contract) { c.Users = map[string]uint64{"extranet": 1} })
	w.Must(InstanceBody("a", "wiki", Areas(map[string]uint64{"primary": 5, "extranet": 1})))
	w.Must(AccountBody(1, "ann", "primary"))
	w.Must(AccountBody(1, "guest", "extranet"))

	terms, names := w.State.PermitTerms(w.status(1), []string{"ann", "guest"}, w.Now.UnixMilli())
	Expect(t, "the names", names, []string{"guest", "ann"})
	Expect(t, "the ends", Pluck(terms.Users, func(x signed.PermitUsers) time.Time { return x.Ends }),
		[]time.Time{Epoch.AddDate(0, 0, 30), Epoch.AddDate(0, 0, 100)})

	w.Must(TokenBody("admin", roles.SiteOperator, &fsmpb.TokenScope{Customer: w.State.CustomerOf("a")}))
	address := "ops@example.com"
	w.Must(fsm.BodyOf(&fsmpb.PutSettings{Settings: &fsmpb.Settings{OperatorAddress: &address}}))
	w.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: w.State.CustomerOf("a"), State: uint32(contracts.Suspended)}))
	terms, _ = w.State.PermitTerms(w.status(1), nil, w.Now.UnixMilli())
	Expect(t, "the contact", terms.Contact, address)
}
