package accounts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func transferBody(cmd *fsmpb.TransferAccounts, users ...string) *fsmpb.Body {
	cmd.Users = users
	return &fsmpb.Body{Kind: &fsmpb.Body_TransferAccounts{TransferAccounts: cmd}}
}

// twoSites has a contract that is fully allocated. Instance 1 has 3 licenses for Ann, Bob and Cy, and the blocked Eve.
// Instance 2 has 2, one of which Dan uses, and an extranet license.
func twoSites(t *testing.T) *Replica {
	r := NewReplica(t)
	r.Must(ContractBody(MustSign(t, NewContract("acme", 1, map[string]uint64{"primary": 5, "extranet": 1}), VendorKey)))
	r.Must(InstanceBody("acme", "lyon", Primary(3)))
	r.Must(InstanceBody("acme", "paris", Areas(map[string]uint64{"primary": 2, "extranet": 1})))
	r.Must(SyncBody(1, ListedIn("primary", "ann:1", "bob:2")))
	r.Must(ProvisionBody(1, "cy"))
	r.Must(BlockedPrimaryAccountBody(1, "eve"))
	r.Must(SyncBody(2, ListedIn("primary", "dan:4")))
	return r
}

func describeInstance(r *Replica, serial uint64) string {
	i := r.State.InstanceTable.Row(serial)
	text := fmt.Sprint(i.Allocation.Get("primary"))
	for a := range r.Accounts().InstanceAccounts(serial) {
		text += " " + a.Name + map[bool]string{false: "!"}[a.Active()] + map[string]string{"extranet": "*"}[a.Area]
	}
	return text
}

// A13: users move all or none, into free licenses or with their own. A blocked user has a !, and an extranet user a *.
func TestTransfers(t *testing.T) {
	type move = fsmpb.TransferAccounts
	for _, x := range []struct {
		body     *fsmpb.Body
		from, to string
	}{
		{transferBody(&move{Serial: 1, To: 2}, "Ann", "ann", "eve"), "3 bob cy", "2 ann dan eve!"},
		{transferBody(&move{Serial: 1, To: 2, Area: "extranet"}, "cy"), "3 ann bob eve!", "2 cy* dan"},
		{transferBody(&move{Serial: 1, To: 2, WithLicenses: true}, "ann", "bob", "eve"), "1 cy", "4 ann bob dan eve!"},
		{transferBody(&move{Serial: 1, To: 2, WithLicenses: true}, "eve"), "3 ann bob cy", "2 dan eve!"},
	} {
		r := twoSites(t)
		r.Must(x.body)
		Expect(t, fmt.Sprint(x.body), []string{describeInstance(r, 1), describeInstance(r, 2)}, []string{x.from, x.to})
		CheckRestored(t, r.State)
	}

	r := twoSites(t)
	r.Must(BlockedPrimaryAccountBody(2, "EVE"))
	before := LicensingDigest(r.State)
	ExpectRefusal(t, "too many", r.Do(transferBody(&move{Serial: 1, To: 2}, "ann", "bob")).Refusal,
		refusals.SeatLimitReached, "serial", 2, "active", 1, "allocation", 2, "asked", 2)
	for code, bodies := range map[refusals.Code][]*fsmpb.Body{
		refusals.Invalid: {
			transferBody(&move{Serial: 1, To: 2}), transferBody(&move{Serial: 1, To: 1}, "ann"),
			transferBody(&move{Serial: 1, To: 2, Area: "extranet", WithLicenses: true}, "ann"),
		},
		refusals.AccountNotFound: {transferBody(&move{Serial: 1, To: 2}, "ann", "zoe")},
		refusals.AccountExists:   {transferBody(&move{Serial: 1, To: 2, WithLicenses: true}, "ann", "eve")},
		refusals.InstanceNotFound: {
			transferBody(&move{Serial: 1, To: 9}, "ann"),
			transferBody(&move{Serial: 9, To: 1}, "a"),
		},
	} {
		for _, body := range bodies {
			ExpectRefusal(t, fmt.Sprint(body), r.Do(body).Refusal, code)
		}
	}
	Expect(t, "the state after refusals", LicensingDigest(r.State), before)

	r.Must(SyncBody(2, ListedIn("extranet", "robert:2")))
	ExpectRefusal(t, "the same permanent id", r.Do(transferBody(&move{Serial: 1, To: 2}, "bob")).Refusal,
		refusals.AccountExists, "account", "robert")
}

// A13, A10: a user keeps their data, and their SCIM address becomes that of their new area.
func TestTransferredUserKeepsTheirData(t *testing.T) {
	r := twoSites(t)
	r.Must(ActivateBody(r.LicenseKey(1), false, nil))
	r.Must(LoginBody(1, "cy"))
	r.Now = r.Now.Add(time.Hour)
	done := r.Must(transferBody(&fsmpb.TransferAccounts{Serial: 1, To: 2, Area: "extranet"}, "cy", "eve")).GetImported()
	SameMessage(t, "the result", done, &fsmpb.ImportDone{Serial: 2, Active: 1, Blocked: 1})

	a, _ := r.State.Account(2, "cy")
	Expect(t, "created, changed and last login", []int64{a.CreatedMs, a.ChangedMs, a.LastLoginDayMs},
		[]int64{Epoch.UnixMilli(), r.Now.UnixMilli(), Epoch.UnixMilli()})
	Expect(t, "listed in each area", []uint64{
		r.State.CountAccounts(2, accounts.ListedIn, "primary"), r.State.CountAccounts(2, accounts.ListedIn, "extranet"),
	}, []uint64{1, 2})
}

// A13: nobody moves to or from a hosted customer, or out of the reach of their customer's block.
func TestTransfersBetweenCustomers(t *testing.T) {
	r := CustomersReplica(t, "acme", "plain")
	r.Must(ContractBody(MustSign(t, NewContract("other", 1, PrimaryUsers(1)), VendorKey)))
	r.Must(InstanceBody("other", "main", Primary(1)))
	r.Must(InstanceBody("acme", "second", Primary(0)))
	for _, x := range []struct {
		from, to uint64
		code     refusals.Code
	}{{1, 2, refusals.Invalid}, {2, 1, refusals.Invalid}, {2, 3, ""}, {1, 4, ""}} {
		name := fmt.Sprint("u", x.from, x.to)
		r.Must(BlockedPrimaryAccountBody(x.from, name))
		r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: name}))
		body := transferBody(&fsmpb.TransferAccounts{Serial: x.from, To: x.to}, name)
		ExpectRefusal(t, name, r.Do(body).Refusal, x.code)
	}

	r.Must(BlockedPrimaryAccountBody(2, "ann"))
	r.Must(BlockPersonBody(&fsmpb.BlockPerson{User: "ann", Customer: "plain"}))
	r.MustFail(refusals.Invalid, transferBody(&fsmpb.TransferAccounts{Serial: 2, To: 3}, "ann"))
}

// A13, A6, A9, A10: a transfer ends the first instance's shortage, and brings the user's logins and provider along.
func TestWhatATransferSetsOff(t *testing.T) {
	r := twoSites(t)
	r.Must(fsm.BodyOf(&fsmpb.PutDormancyRule{Serial: 2, Days: accounts.MaxDormantDays}))
	r.MustFail(refusals.Invalid, fsm.BodyOf(&fsmpb.PutDormancyRule{Serial: 2, Days: accounts.MaxDormantDays + 1}))
	r.MustFail(refusals.SeatLimitReached, AccountBody(1, "zoe", "primary"))
	firstLoginMs := func() int64 {
		i := r.State.InstanceTable.Row(2)
		return i.FirstLoginMs
	}

	r.Must(transferBody(&fsmpb.TransferAccounts{Serial: 1, To: 2, WithLicenses: true}, "bob"))
	Expect(t, "short without the license", r.State.Shortage(1, "primary").SinceMs != 0, true)
	Expect(t, "the rule's start without a login", firstLoginMs(), 0)

	r.Must(LoginBody(1, "cy"))
	r.Must(transferBody(&fsmpb.TransferAccounts{Serial: 1, To: 2, Area: "extranet"}, "cy"))
	Expect(t, "short with the license", r.State.Shortage(1, "primary").SinceMs != 0, false)
	Expect(t, "the rule's start with a login", firstLoginMs(), Epoch.UnixMilli())
	for name, want := range map[string]string{"cy": "true false false", "bob": "false false true"} {
		a, _ := r.State.Account(2, name)
		Expect(t, name+" at the provider",
			fmt.Sprint(a.AssignedTo("extranet"), a.AssignedTo("primary"), a.KnownAt("primary")), want)
	}
}
