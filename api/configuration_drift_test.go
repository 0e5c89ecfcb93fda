package api_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

func poolFile(name string, size int, more ...string) string {
	return fmt.Sprintf("{name: %s, contract: acme, size: %d, products: {cad: {}}, %s}",
		name, size, strings.Join(more, ", "))
}

// G2
func TestPruningNeedsCompleteInput(t *testing.T) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	for want, lose := range map[string]func(*repository){
		"the directory lyon is empty, so --prune would delete pool b": func(r *repository) {
			r.remove("lyon/b.yaml")
			r.write("lyon/.git", "gitdir: ../.git/modules/lyon")
		},
		"lyon is a broken link": func(r *repository) {
			r.remove("lyon")
			must(os.Symlink("nowhere", filepath.Join(r.dir, "lyon")))
		},
		"b.yaml defines nothing": func(r *repository) { r.write("lyon/b.yaml", "{}") },
		"no file has any pools": func(r *repository) {
			r.remove("lyon")
			r.remove("a.yaml")
		},
		"no file has any groups":   func(r *repository) { r.remove("groups.yaml") },
		"no file has any settings": func(r *repository) { r.remove("settings.yaml") },
	} {
		r, _ := companyRepository(t)
		r.write("a.yaml", poolFile("a", 1))
		r.write("lyon/b.yaml", poolFile("b", 1))
		r.write("docs/README.md", "A directory with other files is no gap.")
		r.write("groups.yaml", "groups: {x: {users: [ann]}, y: {users: [bob]}}")
		r.write("settings.yaml", "settings: {warn_percent: 50}")
		r.apply("--prune")

		lose(r)
		wantText(t, r.apply()[:1], "?")
		wantParts(t, r.run(command.ExitRefused, "apply", "--prune"), want, "--allow-empty")
		r.apply("--prune", "--allow-empty")
		wantText(t, r.apply("--prune"), equal)
	}
}

// G2
func TestPlanSaysWhenPoolsWereLastUsed(t *testing.T) {
	r, operator := companyRepository(t)
	r.write("kept.yaml", poolFile("kept", 1))
	operator.open("used", "")
	operator.open("idle", "")
	r.daysPass(2)
	r.returned(operator.seat("used", "ann").want(201)).want(200)
	r.daysPass(3)

	hour := epoch.AddDate(0, 0, 2).Truncate(time.Hour).Format("2006-01-02T15:04")
	wantParts(t, r.run(command.ExitDiffers, "diff", "--prune"),
		"- pool used\n    # last used in the hour from "+hour, "- pool idle\n    # never used")
}

func wantUndone(t *testing.T, x *reply, kind string) {
	t.Helper()
	got := x.header.Get("Licet-Warning")
	if (got == "") != (kind == "") || !strings.Contains(got, kind) {
		t.Errorf("got the warning %q, want one about %q", got, kind)
	}
}

// G4
func TestChangesByHandAndFilesLearnOfEachOther(t *testing.T) {
	r, root := companyRepository(t)
	dana := root.makes(`"role":"operator"`)
	root.open("manual", "")
	wantUndone(t, dana.define("PUT", "manual", 1, "").want(200), "")
	r.write("a.yaml", poolFile("a", 1))
	r.write("all.yaml", "settings: {}", "groups: {Team: {users: [ann]}, staff: {synced: true}}",
		"prices: [{product: cad, vendor: first, price: 4200.5}]", "webhooks: [{name: ops}]",
		"quotas: [{contract: acme, site: lyon, products: {cad: 1}}]",
		"instances: [{name: wiki, contract: acme, allocation: {primary: 1}}]",
		"tokens: [{name: farm, role: client, pools: [a]}, {name: made, role: operator}]")
	r.with("LICET_WEBHOOK_OPS", "https://hooks.example/a").apply()
	r.run(0, "export", "--replace")
	wantParts(t, contentsOf(t, r.dir), "cents: 420050")
	wantText(t, r.apply(), equal) // it records the pool that already matches

	r.daysPass(1)
	wantUndone(t, dana.ask("PATCH", "groups/team?dry_run=true", `{"add":{"users":["eve"]}}`).want(200), "group")
	for _, x := range [][4]string{
		{"group", "PATCH", "groups/team", `{"add":{"users":["eve"]}}`},
		{"", "PATCH", "groups/team", `{"add":{"users":["eve"]}}`},
		{"", "PATCH", "groups/staff", `{"add":{"users":["eve"]}}`},
		{"settings", "PATCH", "settings", `{"warn_percent":50}`},
		{"pool", "POST", "pools/a/deactivate", ""},
		{"", "POST", "pools/a/activate", ""}, // as the files say again
		{"pool", "DELETE", "pools/manual", ""},
		{"quota", "DELETE", "contracts/acme/shares/lyon", ""},
		{"instance", "PATCH", "instances/1", `{"allocation":{"primary":2}}`},
		{"token", "PATCH", "tokens/2", `{"max_leases":1}`},
		{"webhook", "PUT", "webhooks/ops", `{"url":"https://hooks.example/a","kinds":["node_lost"]}`},
	} {
		wantUndone(t, dana.ask(x[1], x[2], x[3]).want(200), x[0])
	}

	byHand := "\n    # changed by hand at " + epoch.AddDate(0, 0, 1).Format(time.RFC3339) + " by made (token-1)\n"
	wantParts(t, r.run(command.ExitDiffers, "diff"), "~ group Team"+byHand+"    users: removed eve",
		"? settings"+byHand, "+ pool manual"+byHand, "+ quota lyon of contract acme"+byHand, "~ token farm"+byHand,
		"~ instance wiki of contract acme"+byHand, "~ webhook ops"+byHand)
	r.apply()
	r.write("settings.yaml", "settings: {warn_percent: 60}")
	wantText(t, r.apply(), "~ settings", "    warn_percent: 50 → 60", "1 object updated.")

	// If a change by hand has stood for a month, nobody applies the files any more.
	wantUndone(t, dana.ask("PATCH", "settings", `{"warn_percent":51}`).want(200), "settings")
	r.daysPass(31)
	wantUndone(t, dana.ask("PATCH", "settings", `{"warn_percent":52}`).want(200), "")
}

// G5
func TestOlderPipelineIsRejected(t *testing.T) {
	r, operator := companyRepository(t)
	lyon := newRepository(r.fixture).with("LICET_TOKEN", operator.makes(`"role":"site-operator","site":"lyon"`).token)
	lyon.write("b.yaml", poolFile("b", 1, "site: lyon"))
	r.write("a.yaml", poolFile("a", 1))
	r.apply("--sequence", "5")
	r.apply("--sequence", "7") // it changes nothing, and still counts
	r.apply("--sequence", "7")

	r.write("a.yaml", poolFile("a", 2))
	wantParts(t, r.run(command.ExitRefused, "apply", "--sequence", "6"), "number 7", "--reset-sequence default")
	wantParts(t, r.run(command.ExitDiffers, "diff"), "size: 1 → 2")
	r.apply("--sequence", "1", "--source", "other")

	lyon.apply("--sequence", "3")
	wantParts(t, lyon.run(command.ExitRefused, "apply", "--sequence", "2"), "--reset-sequence lyon/default")
	lyon.run(command.ExitRefused, "apply", "--reset-sequence", "lyon/default")
	operator.ask("POST", "configuration", `{"define":{},"reset_source":"lyon/default"}`).want(200)
	lyon.apply("--sequence", "2")

	operator.ask("POST", "configuration", `{"define":{},"sequence":6}`).refused(apiv1.CodeSequenceOutdated)
	r.run(command.ExitUsage, "apply", "--reset-sequence", "mistyped")
	r.apply("--reset-sequence", "default", "--sequence", "2")
	r.run(command.ExitRefused, "apply", "--sequence", "1")
}

// E4, G1: whatever somebody changes between the plan and the write, the cluster matches the files afterwards.
func TestConcurrentChangeDoesNotSurviveApply(t *testing.T) {
	r, operator := companyRepository(t)
	r.write("a.yaml", poolFile("a", 1))
	r.write("groups.yaml", "groups: {team: {users: [ann]}}")
	r.apply()

	r.write("a.yaml", poolFile("a", 2))
	r.beforeWrite.Store(new(func() {
		r.node.propose(t, fsm.BodyOf(&fsmpb.ChangeGroup{Group: "team", Add: &fsmpb.Members{Users: []string{"eve"}}}))
		r.node.propose(t, fsm.BodyOf(&fsmpb.ChangeGroup{Group: "extra", Replace: true}))
	}))
	printed := r.apply("--prune")
	wantParts(t, printed, "users: removed eve", "- group extra")
	if strings.Contains(printed, "interrupted") {
		t.Error(printed)
	}
	wantText(t, r.run(0, "diff"), equal)

	stale := request{method: "POST", path: "/v1/configuration", body: `{"define":{}}`}.
		with("If-Match", r.get("/v1/configuration").header.Get("ETag"))
	operator.seat("a", "ann").want(201)
	r.do(stale).want(200)
	operator.open("b", "")
	r.do(stale).refused(apiv1.CodeChangedMeanwhile)
}

// G3, R1
func TestExpiryOfClientTokens(t *testing.T) {
	r, operator := companyRepository(t)
	day := func(n int) string { return epoch.AddDate(0, 0, n).Format(time.RFC3339) }
	define := func(more string) { r.write("t.yaml", "tokens: [{name: farm, role: client, pools: ['*'], "+more+"}]") }
	operator.open("a", "")
	define("expires: " + day(10))
	r.apply()
	farm := visitor{r.fixture, r.onlySecret("farm.token"), "acme"}

	// Anybody may shorten a token, but nobody extends it beyond their own token or role.
	brief := r.colleague(asOperator, 20)
	r.token(`"name":"dana","role":"operator","person":"dana@acme.example","expires":"` + day(20) + `"`)
	dana := visitor{r.fixture, r.signedIn("dana@acme.example", roles.Client, roles.Scope{Pools: []string{"a"}}), "acme"}
	for _, caller := range []visitor{brief, dana} {
		operator.ask("PATCH", "tokens/1", `{"never_expires":true}`).want(200)
		caller.ask("PATCH", "tokens/1", `{"expires":"`+day(30)+`"}`).want(200)
		caller.ask("PATCH", "tokens/1", `{"expires":"`+day(31)+`"}`).refused(apiv1.CodeForbidden)
		caller.ask("PATCH", "tokens/1", `{"never_expires":true}`).refused(apiv1.CodeForbidden)
		for _, id := range []string{`,"id":1`, ""} {
			body := `{"define":{"tokens":[{"name":"farm","role":"client","pools":["*"]` + id + `}]}}`
			caller.ask("POST", "configuration", body).refused(apiv1.CodeInvalid)
		}
	}
	operator.ask("PATCH", "tokens/2", `{"expires":"`+day(5)+`"}`).refused(apiv1.CodeInvalid) // not a client's
	operator.ask("PATCH", "tokens/1", `{"expires":"`+day(-1)+`"}`).refused(apiv1.CodeInvalid)

	// The files' date passes while the token has a later one.
	r.daysPass(11)
	wantParts(t, r.run(command.ExitDiffers, "diff"), "! token farm (number 1) has expired", "still works")
	define("")
	wantParts(t, r.apply(), "~ token farm", "1 object updated")
	r.daysPass(30)
	farm.seat("a", "ann").want(201)

	// A token that somebody has let expire stays so.
	operator.ask("PATCH", "tokens/1", `{"expires":"`+day(42)+`"}`).want(200)
	r.daysPass(2)
	wantParts(t, r.apply(), "! token farm", "No changes")
	operator.ask("POST", "configuration",
		`{"define":{"tokens":[{"name":"farm","role":"client","pools":["*"],"id":1}]}}`).want(200)
	farm.seat("a", "bob").want(401)

	key := operator.order(purchase(t, "bolt", 1, "Bolt", 5)).Desktops
	operator.ask("PATCH", fmt.Sprint("tokens/", key.ID), `{"expires":"`+day(99)+`"}`).refused(apiv1.CodeInvalid)
}

// G3: a definition stands for both tokens of a rotation, and for no other namesake.
func TestDefinitionsFindTheirTokens(t *testing.T) {
	r, _ := companyRepository(t)
	for _, limit := range []int{1, 1, 2, 3} {
		r.token(fmt.Sprintf(`"name":"farm","role":"client","pools":["*"],"max_leases":%d`, limit))
	}
	r.write("t.yaml", "tokens: [{name: farm, role: client, pools: ['*'], max_leases: 9},",
		"{name: farm, role: client, pools: ['*'], max_leases: 1}]")
	wantText(t, r.apply(), "? token farm (number 3) is only in the cluster", "~ token farm (number 4)",
		"    max_leases: 3 → 9",
		"1 object updated. With --prune, licet would delete 1 object that the files lack, unless in use.")
}

func TestPricesAndMissingCommas(t *testing.T) {
	r, _ := companyRepository(t)
	for _, price := range []string{"", "price: 1, cents: 100", "price: 1.005", "price: '4,200'"} {
		r.write("x.yaml", "prices: [{product: cad, vendor: first, "+price+"}]")
		wantParts(t, r.run(command.ExitUsage, "diff"), "x.yaml:1: prices[0].price")
	}

	r.write("x.yaml", "groups:", "  team:", `    users: [ann bob, "Cy Young"]`)
	r.write("a.yaml", poolFile("a", 1, "note: two words", "restriction: {exclude_users: [eve mal]}"))
	printed := r.run(command.ExitDiffers, "diff")
	wantParts(t, printed, `x.yaml:3: "ann bob" counts as one name`, `a.yaml:1: "eve mal"`)
	wantText(t, fmt.Sprint(strings.Count(printed, "comma missing")), "2")
}
