package api_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

func (f *fixture) move(from, to int, withLicenses bool, users ...string) *reply {
	f.t.Helper()
	move := apiv1.AccountMove{To: uint64(to), Users: users, WithLicenses: withLicenses}
	return f.send("POST", fmt.Sprintf("/v1/instances/%d/moves", from), move)
}

func newTwoInstances(t *testing.T) *fixture {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 9})
	f.create("acme", "oslo", 1).want(201)
	f.create("acme", "lyon", 8).want(201)
	return f
}

// A1: a sync lifts only what a directory has caused.
func TestWhichBlocksASyncLifts(t *testing.T) {
	f := newTwoInstances(t)
	file := "name,area,account state,End date\nann,primary,No,\nbob,primary,Yes,2001-01-01"
	list, _ := accountlist.Read([]byte(file), accountlist.Options{})
	f.csv(2, string(accountlist.Write(list.Accounts))).want(200) // as the command line does
	f.scim("PATCH", f.provision("cid", "3"), active("false")).want(200)

	sync := fsmtest.SyncBody(2, fsmtest.ListedIn("primary", "ann", "bob", "cid"))
	before := f.states()
	sync.GetSyncAccounts().OnlyWaiting = true
	f.node.propose(t, sync)
	f.wantStates(before)
	sync.GetSyncAccounts().OnlyWaiting = false
	f.node.propose(t, fsmtest.EmptySyncBody(2, 9, "primary"), sync)
	f.wantStates("ann admin, bob, cid")
}

// A1: a block that was stored without its cause may be an administrator's, so no sync lifts it.
func TestSyncKeepsBlocksWithoutACause(t *testing.T) {
	f := newFixtureWith(t, rules.Revision8)
	f.node.propose(t,
		fsmtest.ContractBody(contractDoc(t, "acme", 1, map[string]uint64{"primary": 9})),
		primaryInstance("acme", "oslo", 1), primaryInstance("acme", "lyon", 8),
		fsm.BodyOf(&fsmpb.CreateAccount{Serial: 2, Name: "cid", Area: "primary", ScimArea: "primary"}),
		fsm.BodyOf(&fsmpb.BlockAccount{Serial: 2, Name: "cid", ScimArea: "primary"}))
	f.node.adoptNewestRules(t)

	list := apiv1.SyncList{Accounts: []apiv1.ListedAccount{{Name: "cid", Area: "primary"}}}
	f.send("POST", "/v1/instances/2/syncs", list).want(200)
	f.wantStates("cid admin")
}

func primaryInstance(contract, name string, users uint64) *fsmpb.Body {
	return fsmtest.InstanceBody(contract, name, []*fsmpb.Quantity{{Name: "primary", N: users}})
}

// A3.
func TestIDsInMixedCaseStayApart(t *testing.T) {
	f := newTwoInstances(t)
	f.provision("ann", "00uXa")
	f.provision("bob", "00uXA")
	f.wantStates("ann, bob")
}

// A12.
func TestWhichAccountsABlockReaches(t *testing.T) {
	for _, x := range []struct{ blocked, name, address, state string }{
		{"kim@contractor.example", "kim", "k.lee@contractor.example", ""},
		{"kim@contractor.example", "kim", "kim@contractor.example", " admin"},
		{"kim", "kim", "kim@contractor.example", ""},
		{"kim", "kim", "k.lee@branch.example", " admin"},
		{"kim", "lee", "kim@acme.example", " admin"},
	} {
		f := newTwoInstances(t)
		f.send("PATCH", "/v1/settings", map[string]string{"login_domain": "acme.example"}).want(200)
		f.scim("POST", "/Users", fmt.Sprintf(`{"userName":%q,"emails":[{"value":%q}]}`, x.name, x.address)).want(201)
		f.send("POST", "/v1/people/block", map[string]string{"name": x.blocked}).want(200)
		f.wantStates(x.name + x.state)
	}
}

// A13, R4.
func TestMoveKeepsFormerNames(t *testing.T) {
	f := newTwoInstances(t)
	for n := range 7 {
		f.provision(fmt.Sprint("ann", n), "1")
	}
	f.move(2, 1, false, "ANN6").want(200)
	former := func() string { return fmt.Sprint(f.node.view().FormerNames([]string{"ann6"})) }
	fsmtest.Equal(t, "former names", former(), "[ann0 ann2 ann3 ann4 ann5]")
	f.send("POST", "/v1/people/forget", map[string]string{"name": "ann3"}).want(200)
	fsmtest.Equal(t, "after an erasure", former(), "[ann4 ann5]")
}

// A13.
func TestRejectedMoves(t *testing.T) {
	f := newTwoInstances(t)
	f.csv(2, "name,externalId\nann,1\nbob,2\ncid,3").want(200)
	f.csv(1, "name,externalId,status\ncyd,3,inactive").want(200)
	key := f.keyOf(2)
	f.move(2, 1, true, "ann", "zoe").refused(apiv1.CodeAccountNotFound)
	f.move(2, 1, true, "ann", "cid").refused(apiv1.CodeAccountExists)
	f.move(2, 1, false, "ann", "bob").refused(apiv1.CodeSeatLimitReached)
	r := request{method: "POST", path: "/v1/instances/2/moves", body: `{"to":1,"users":["ann"],"area":"none"}`}
	f.do(r).refused(apiv1.CodeAreaNotFound)
	f.send("PATCH", "/v1/instances/1", map[string]string{"site": "oslo"}).want(200)
	f.send("PATCH", "/v1/instances/2", map[string]string{"site": "lyon"}).want(200)
	r.usual = f.issue("eve", roles.SiteOperator, roles.Scope{Site: "lyon"})
	f.do(r).want(403)
	const quota = `{"areas":{"primary":1},"products":{}}`
	f.do(request{method: "PUT", path: "/v1/contracts/acme/shares/oslo", body: quota}).want(200)
	f.move(2, 1, true, "ann").refused(apiv1.CodeShareExceeded)
	fsmtest.Equal(t, "license key", f.keyOf(2), key)
	f.putContract("acme", 2, map[string]uint64{"primary": 8})
	f.move(2, 1, true, "ann").refused(apiv1.CodeContractExhausted)
	f.wantStates("ann, bob, cid")
}
