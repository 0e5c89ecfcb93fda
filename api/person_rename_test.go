package api_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
)

func (x visitor) renames(name, newName string, more ...string) *reply {
	x.f.t.Helper()
	return x.ask("POST", "people/rename",
		fmt.Sprintf(`{"name":%q,"new_name":%q%s}`, name, newName, strings.Join(more, "")))
}

const samePerson = `,"same_person":true`

// R9: under random rules, the new name gets the old one's answers, and nobody else's change.
func TestRenameKeepsEverybodysAccess(t *testing.T) {
	old, renamed := []string{"lee", "lee@acme.example"}, []string{"roy", "roy@acme.example"}
	others := []string{"lee@other.example", "roy@other.example", "bob"}
	everybody := slices.Concat(old, others)
	seeds := uint64(40)
	if testing.Short() {
		seeds = 4
	}
	for seed := range seeds {
		dice := rand.New(rand.NewPCG(seed, 0))
		anybody := func() string { return everybody[dice.IntN(len(everybody))] }
		root := ownCompany(t, "acme.example")
		pools := []string{"a", "b", "c"}
		for _, pool := range pools {
			users, _ := json.Marshal([]string{anybody(), anybody()})
			root.ask("PUT", "groups/"+pool, `{"users":`+string(users)+`}`).want(200)
			who := []string{`users":` + string(users), `groups":["` + pool + `"]`}[dice.IntN(2)]
			rule := []string{
				`}},"restriction":{"include_%s}`, `}},"restriction":{"exclude_%s}`, `"restriction":{"exclude_%s}}}`,
				`"reservations":[{"name":"r","seats":1,"%s}]}}`,
			}[dice.IntN(4)]
			root.ask("POST", "pools",
				fmt.Sprintf(`{"name":%q,"contract":"acme","size":1,"products":{"cad":{`+rule+`}`, pool, who)).want(201)
			root.ask("POST", "pools/"+pool+"/activate", "").want(200)
		}
		root.person("block", anybody()).want(200)
		before := map[string][]string{}
		for _, pool := range pools {
			before[pool] = root.admitted(pool, everybody...)
		}

		for range 2 {
			root.renames(old[dice.IntN(2)], renamed[dice.IntN(2)]).want(200)
		}
		for _, pool := range pools {
			want := before[pool]
			if slices.Contains(want, "lee") {
				want = slices.Concat(renamed, want[2:])
			} else {
				wantNames(t, root.admitted(pool, old...))
			}
			wantNames(t, root.admitted(pool, slices.Concat(renamed, others)...), want...)
		}
	}
}

// R9.
func TestRenamedUserKeepsWorking(t *testing.T) {
	_, admin, desktops := hostedWithUsers(t)
	admin.define("PUT", "bolt", 3, `,"limits":[{"name":"hers","seats":1,"users":["ann"]}]`).want(200)
	own := admin.makes(`"role":"client","pools":["bolt"],"user":"ann"`)
	running := leaseIn(own.seat("", "ann"))
	admin.operator().renames("ann", "roy").warns(t, "nothing to rename", "reads ann as roy", "--customer")
	admin.renames("ann", "ANN").refused(apiv1.CodeInvalid)

	got := into[apiv1.PersonRenamed](admin.renames("Ann", "roy").want(200))
	wantNames(t, slices.Concat(got.Pools, got.Tokens, got.Instances), "bolt", "made", "portal")
	own.renews(running).want(200)
	own.seat("", "ann").refused(apiv1.CodeForbidden)
	own.seat("", "roy").want(201)
	desktops.seat("", "roy").refused(apiv1.CodeLimitReached)
	admin.ask("GET", "instances/1/accounts/roy", "").want(200)
}

// R8, R9.
func TestLastDayFollowsRenames(t *testing.T) {
	root := ownCompany(t, "")
	root.open("design", "")
	start := root.f.node.now
	root.schedules("", "a", start.Add(time.Hour)).want(200)
	root.renames("a", "b").want(200)
	root.renames("b", "c").want(200)
	root.schedules("", "c", start.Add(3*time.Hour)).want(200)
	root.f.node.now = start.Add(2 * time.Hour)
	wantNames(t, root.admitted("design", "a", "b", "c"), "a", "b", "c")
	root.person("block", "c").want(200)
	wantNames(t, root.admitted("design", "a", "b", "c"))
	root.person("unblock", "a").want(200)
	wantNames(t, root.admitted("design", "a", "b", "c"), "a")
	root.person("unblock", "c").want(200)
	wantNames(t, root.admitted("design", "a", "b", "c"), "a", "b", "c")
}

// A3, R9.
func TestSyncSaysWhatHasTheOldName(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	application := admin.makes(`"role":"instance","instance":1`)
	sync := func(x visitor, query, name string) *reply {
		return x.ask("POST", "instances/1/syncs"+query,
			`{"accounts":[{"name":"`+name+`","area":"primary","external_id":"1"}]}`)
	}
	sync(admin, "", "lee").warns(t)
	admin.define("PUT", "bolt", 3, `,"restriction":{"include_users":["lee"]}`).want(200)
	admin.operator().ask("PUT", "groups/secret", `{"users":["lee"]}`).want(200)
	own := admin.makes(`"role":"client","pools":["bolt"],"user":"lee"`)
	sync(application, "?dry_run=true", "o'roy").warns(t, "that an administrator manages")
	sync(admin, "", "o'roy").warns(t, "still in pool bolt, token made. Use `licet person rename lee 'o'\\''roy'")
	wantNames(t, admin.admitted("bolt", "lee", "o'roy"), "lee")

	admin.person("block", "o'roy").
		warns(t, "former name lee, which is still in pool bolt, token made", "offline permit")
	admin.renames("lee", "o'roy").warns(t, "is blocked")
	own.seat("", "lee").want(401)
}

// R9: a refused rename changes nothing.
func TestRenameIsRefused(t *testing.T) {
	_, admin, desktops := hostedWithUsers(t)
	root := admin.operator()
	admin.define("PUT", "bolt", 3, `,"restriction":{"include_users":["ann","bob"]}`).want(200)
	admin.renames("ann", "bob").refused(apiv1.CodePersonExists)
	admin.ask("POST", "instances/1/accounts", `{"name":"leo","area":"primary"}`).want(201)
	admin.renames("leo", "ann").refused(apiv1.CodePersonExists)
	admin.person("block", "left").want(200)
	admin.renames("ann", "left").refused(apiv1.CodePersonExists)
	admin.renames("ann", "left", samePerson).refused(apiv1.CodePersonBlocked)
	root.schedules("", "bob", admin.f.node.now.Add(time.Hour)).want(200)
	admin.renames("bob", "rob").refused(apiv1.CodeRenameNeedsOperator)
	root.ask("PATCH", "customers/Bolt", `{"login_domain":"bolt.example"}`).want(200)
	root.makes(`"role":"site-operator","customer":"Bolt","person":"ann"`)
	admin.renames("ann", "roy").refused(apiv1.CodeForbidden)
	wantNames(t, desktops.admitted("bolt", "ann", "bob", "left", "rob", "roy"), "ann", "bob")

	root.makes(`"role":"operator","person":"eve"`)
	root.makes(`"role":"auditor","person":"max"`)
	root.renames("eve", "max", samePerson).refused(apiv1.CodePersonHasRole)
	expires := admin.f.node.now.Add(time.Hour).UTC().Format(time.RFC3339)
	root.makes(`"role":"operator","expires":"`+expires+`"`).renames("eve", "me").refused(apiv1.CodeForbidden)
}

// R9: keeping both names needs room, and must leave an administrator.
func TestRenameWithinLimits(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	root := admin.operator()
	root.person("block", "left").want(200)
	root.makes(`"role":"operator"`).renames("made", "left", samePerson).refused(apiv1.CodeBlockOfSelf)
	root.renames("made", "left", samePerson).refused(apiv1.CodeLastOperatorToken)

	numbered := func(from, n int) (list []string) {
		for i := range n {
			list = append(list, fmt.Sprint(from+i))
		}
		return list
	}
	fill := func(from, n int) {
		cmd := &fsmpb.ChangeGroup{Group: "out", Customer: "Bolt", Add: &fsmpb.Members{Users: numbered(from, n)}}
		admin.f.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: cmd}})
	}
	admin.ask("PUT", "groups/out", `{}`).want(200)
	admin.define("PUT", "bolt", 3, `,"restriction":{"exclude_groups":["out"]}`).want(200)
	fill(0, contracts.MaxCustomerMembers)
	admin.renames("1", "one").refused(apiv1.CodeCustomerLimitReached)
	fill(0, groups.MaxMembers)
	admin.renames("1", "one").refused(apiv1.CodeGroupLimitReached)

	for users := range slices.Chunk(numbered(-fsm.MaxCustomerBlocks, fsm.MaxCustomerBlocks), 10) {
		cmd := &fsmpb.BlockPerson{User: users[0], Users: users[1:], Customer: "Bolt"}
		admin.f.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: cmd}})
	}
	admin.renames("-10", "ten").refused(apiv1.CodeBlockLimitReached)
}

// R4, R9.
func TestRenameSparesNamesakes(t *testing.T) {
	root := ownCompany(t, "acme.example")
	root.ask("PUT", "groups/team", `{"users":["ann"]}`).want(200)
	root.open("branch", `,"login_domain":"branch.example","restriction":{"include_groups":["team"]}`)
	root.renames("ann", "roy").warns(t, "both names")
	wantNames(t, root.admitted("branch", "ann", "roy"), "ann")

	root.makes(`"role":"client","pools":["branch"],"user":"sam"`)
	root.renames("sam", "sue").want(200)
	newcomer := root.makes(`"role":"client","pools":["branch"],"user":"sam@acme.example"`)
	root.person("forget", "sue").want(200)
	newcomer.ask("GET", "tokens/self", "").want(200)
}
