package api_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/online/configuration"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// repository runs `licet export`, `licet diff` and `licet apply` on a directory, against a fixture.
type repository struct {
	*fixture
	dir, secrets string
	environ      []string
	// dropsAnswers makes the connection fail after a write has been applied.
	dropsAnswers *atomic.Bool
	// beforeWrite runs once, when the next write arrives.
	beforeWrite *atomic.Pointer[func()]
}

func newRepository(f *fixture) *repository {
	r := &repository{fixture: f, dir: filepath.Join(f.t.TempDir(), "config"), secrets: f.t.TempDir()}
	r.dropsAnswers, r.beforeWrite = new(atomic.Bool), new(atomic.Pointer[func()])
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.Header.Get("Authorization") == "Bearer root" { // the client rejects the spaces in the real token
			request.Header.Set("Authorization", "Bearer "+token)
		}
		isWrite := request.Method == http.MethodPost && request.URL.RawQuery == ""
		if isWrite && r.beforeWrite.Load() != nil {
			(*r.beforeWrite.Swap(nil))()
		}
		if r.dropsAnswers.Load() && isWrite {
			f.handler.ServeHTTP(httptest.NewRecorder(), request)
			panic(http.ErrAbortHandler)
		}
		f.handler.ServeHTTP(w, request)
	}))
	f.t.Cleanup(server.Close)
	r.environ = []string{"LICET_ENDPOINTS=" + server.URL, "LICET_TOKEN=root"}
	return r
}

// with returns the repository with another value of an environment variable.
func (r *repository) with(name, value string) *repository {
	other := *r
	other.environ = append(slices.DeleteFunc(slices.Clone(r.environ), func(x string) bool {
		return strings.HasPrefix(x, name+"=")
	}), name+"="+value)
	return &other
}

// run runs a verb on the directory, checks its exit status, and returns all that it has printed.
func (r *repository) run(want int, verb string, flags ...string) string {
	r.t.Helper()
	var out strings.Builder
	program := command.Program{Commands: command.HelpSection("", configuration.Export, configuration.Diff,
		configuration.Apply)}
	status := program.Run(r.t.Context(), append([]string{"licet", verb, r.dir}, flags...),
		command.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Environ: r.environ})
	text := strings.NewReplacer(r.dir+string(filepath.Separator), "", r.secrets, "SECRETS").Replace(out.String())
	if status != want {
		r.t.Fatalf("licet %s %v: exit status %d instead of %d:\n%s", verb, flags, status, want, text)
	}
	return strings.TrimSpace(text)
}

func (r *repository) apply(flags ...string) string {
	r.t.Helper()
	return r.run(0, "apply", append(flags, "--secrets", r.secrets)...)
}

func (r *repository) write(name string, lines ...string) {
	r.t.Helper()
	file := filepath.Join(r.dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func (r *repository) remove(name string) {
	r.t.Helper()
	if err := os.RemoveAll(filepath.Join(r.dir, name)); err != nil {
		r.t.Fatal(err)
	}
}

// onlySecret returns a saved secret. With any other file than that and .gitignore, the result is no valid secret.
func (r *repository) onlySecret(file string) string {
	return strings.TrimSpace(strings.TrimPrefix(contentsOf(r.t, r.secrets), "# .gitignore\n*\n# "+file))
}

// contentsOf returns all files of a directory as one text.
func contentsOf(t testing.TB, dir string) (text string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			content, err := os.ReadFile(filepath.Join(dir, name))
			text += "# " + name + "\n" + string(content)
			return err
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

// companyRepository has a contract acme with 10 seats of cad and 30 named users, and no other object.
func companyRepository(t *testing.T) (*repository, visitor) {
	t.Helper()
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts)
	return newRepository(f), visitor{f, token, "acme"}
}

const equal = "No changes. The cluster matches the files."

// G1, R2
func TestDriftAndRevert(t *testing.T) {
	r, operator := companyRepository(t)
	operator.ask("PUT", "groups/Sales%20team", `{"users":["ann","bob"]}`).want(200)
	operator.open("design", `,"restriction":{"include_groups":["Sales team"]}`)
	operator.ask("PUT", "webhooks/ops", `{"url":"https://hooks.example/hidden"}`).want(200)
	operator.ask("PATCH", "settings", `{"pseudonym_days":0}`).want(200)
	r.run(0, "export")
	wantText(t, contentsOf(t, r.dir),
		"# groups/Sales-team.yaml", "groups:", `  "Sales team":`, "    users: [ann, bob]",
		"# pools/design.yaml", "name: design", "contract: acme", "size: 2", "products:", "  cad: {}",
		"restriction:", `  include_groups: ["Sales team"]`, "queue_limit: 0", "ride_out: 0",
		"# settings.yaml", "settings:", "  pseudonym_days: 0",
		"# webhooks.yaml", "webhooks:", "  - name: ops", "")
	wantText(t, r.run(0, "diff"), equal)

	operator.ask("PATCH", "groups/Sales%20team", `{"add":{"users":["eve"]},"remove":{"users":["bob"]}}`).want(200)
	operator.define("PUT", "design", 5, `,"trust_caller_groups":true,"restriction":{"include_groups":["Sales team"]}`)
	operator.ask("POST", "pools/design/deactivate", "").want(200)
	operator.ask("PATCH", "settings", `{"warn_percent":50}`).want(200)
	operator.open("extra", "")
	changes := []string{
		"? pool extra is only in the cluster",
		"? settings", "    warn_percent: 50 stays, because the files don't mention it",
		"~ group Sales team", "    users: added bob, and removed eve",
		"~ pool design", "    size: 5 → 2", "    trust_caller_groups: true → false",
		"    inactive: true stays, because the files don't mention it",
	}
	const pruneHint = " With --prune, licet would delete 1 object that the files lack, unless in use." +
		" An apply with --prune would reset 2 fields that the files don't mention."
	auditor := r.with("LICET_TOKEN", operator.makes(`"role":"auditor"`).token)
	r.write("tokens.yaml", "tokens: [{name: made, role: auditor}]")
	wantText(t, auditor.run(command.ExitDiffers, "diff"), append(changes, "2 objects to update."+pruneHint)...)
	auditor.run(command.ExitRefused, "apply")
	r.run(command.ExitUsage, "export")

	wantText(t, r.apply(), append(changes, "2 objects updated."+pruneHint)...)
	entries := r.audit("?pool=design&kind=put_pools").Rows
	wantText(t, fmt.Sprint(entries[0].Changes[0]), fmt.Sprint(apiv1.AuditChange{
		Field: "pools.design.size", Before: "5", After: "2",
	}))
	wantText(t, r.apply("--prune"), "- pool extra", "    # never used, as far as the usage history goes back",
		"    contract: acme", "    size: 2", "    products:",
		"      cad: {}", "    queue_limit: 0", "    ride_out: 0",
		"~ settings", "    warn_percent: 50 → 80", "~ pool design", "    active: false → true",
		"2 objects updated, 1 object deleted.")
	writes := len(r.audit("?kind=configure").Rows)
	wantText(t, r.with("LICET_WEBHOOK_OPS", "https://hooks.example/hidden").apply("--prune"), equal)
	wantText(t, fmt.Sprint(len(r.audit("?kind=configure").Rows)), fmt.Sprint(writes))
	wantText(t, r.with("LICET_WEBHOOK_OPS", "https://hooks.example/other").apply(),
		"~ webhook ops", "    url: https://hooks.example (secret #c8d82b) → https://hooks.example (secret #c362dc)",
		"1 object updated.")
	wantParts(t, fmt.Sprint(r.audit("?kind=put_webhook").Rows[1].Changes), "secret #c362dc")
}

// G1, I9, P11
func TestWhatOthersMaintainIsNoDrift(t *testing.T) {
	r, operator := companyRepository(t)
	sync := func(members string) {
		r.do(request{method: "PUT", path: "/v1/groups/staff", body: members}.with("Licet-Synced", "true")).want(200)
	}
	sync(`{"users":["ann"]}`)
	r.create("acme", "wiki", 30).want(201)
	operator.ask("POST", "pools", `{"name":"all","contract":"acme","follow":true,"products":{"cad":{}}}`).want(201)
	r.run(0, "export")

	sync(`{"users":["bob"]}`)
	r.putContract("acme", 2, map[string]uint64{"primary": 40, "extranet": 5}, sampleProducts, func(c *signed.Contract) {
		c.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: 20}
		c.Products["cam"] = signed.Product{Model: signed.Floating, Quantity: 3}
	})
	r.putContract("more", 1, nil, sampleProducts)
	r.sellTo("alder").makes(`"role":"site-operator","customer":"alder"`).open("of-alder", "")
	wantParts(t, string(r.get("/v1/pools/all").body), `"cam"`, `"more_contracts":["more"]`)
	wantText(t, r.run(0, "diff", "--prune"), equal)

	r.node.setNow(epoch.AddDate(2, 0, 0)) // the contracts have ended, and the pool could no longer be stored
	r.node.expire(t)
	wantText(t, r.run(0, "diff", "--prune"), equal)

	r.write("groups/staff.yaml", "groups: {staff: {}}")
	wantParts(t, r.run(command.ExitRefused, "apply"), "groups/staff.yaml:1", "--allow-empty")
	r.write("groups/staff.yaml", "groups: {staff: {users: [cy]}}")
	wantParts(t, r.apply(), "users: added cy, and removed bob", "synced: true → false", "warning: A directory sync")
	entries := r.audit("?kind=change_group").Rows
	wantParts(t, fmt.Sprint(entries[len(entries)-1].Changes), "synced")
	r.write("groups/staff.yaml", "groups: {staff: {users: []}}")
	r.run(command.ExitRefused, "apply")
	wantParts(t, r.apply("--allow-empty"), "users: removed cy")
}

// G2
func TestPruning(t *testing.T) {
	r, operator := companyRepository(t)
	operator.open("busy", "")
	seat := operator.seat("busy", "ann").want(201)
	r.create("acme", "wiki", 5).want(201)
	operator.ask("POST", "instances/1/accounts", `{"name":"ann","area":"primary"}`).want(201)
	own := operator.makes(`"role":"operator"`)
	r.token(`"name":"spare","role":"operator"`)
	r.run(0, "export")
	refused := func(r *repository, file string, parts ...string) {
		t.Helper()
		r.remove(file)
		wantParts(t, r.run(command.ExitRefused, "apply", "--prune", "--allow-empty"),
			append(parts, "Nothing was changed")...)
		r.run(0, "export", "--replace")
	}

	refused(r, "pools", "pool busy", "1 seat")
	refused(r, "instances.yaml", "instance wiki", "licet instance delete 1")
	refused(r.with("LICET_TOKEN", own.token), "tokens.yaml", "token made", "the one that you are using",
		"another token")
	r.node.propose(t, fsm.BodyOf(&fsmpb.NoteTokenUses{Tokens: []uint64{1}}))
	refused(r, "tokens.yaml", "token made", "last 8 days")
	for _, file := range []string{"pools", "instances.yaml", "tokens.yaml"} {
		r.remove(file)
	}
	wantParts(t, r.run(command.ExitUsage, "apply", "--prune"), "would delete everything")

	// A file may spell a contract or a group in another way, and still means the same object.
	operator.ask("PUT", "groups/Staff", `{"users":["ann"]}`).want(200)
	r.write("all.yaml", "instances: [{name: wiki, contract: 'first:acme', allocation: {PRIMARY: 5}}]",
		"groups: {staff: {users: [Ann]}}", "tokens: [{name: spare, role: operator}]")
	r.returned(seat).want(200)
	r.node.setNow(r.node.Wall().Add(9 * 24 * time.Hour))
	wantParts(t, r.apply("--prune", "--allow-empty"), "- pool busy",
		"- token made (number 1)\n    role: operator", "2 objects deleted.")
}

// G2: after pruning, the files still apply, and no token has lost its purpose unnoticed.
func TestPruningWhatTokensName(t *testing.T) {
	r, operator := companyRepository(t)
	operator.open("desk", "")
	operator.open("other", "")
	r.create("acme", "wiki", 5).want(201)
	r.token(`"name":"desktops","role":"client","pools":["desk"]`)
	r.token(`"name":"app","role":"instance","instance":1`)
	r.run(0, "export")

	r.remove("pools/desk.yaml")
	wantParts(t, r.run(command.ExitDiffers, "diff", "--prune"), "name a deleted pool", "desktops (pool desk)")
	r.remove("instances.yaml")
	wantParts(t, r.run(command.ExitRefused, "diff", "--prune"), "wiki still has the token app", "remove that token")
	r.write("tokens.yaml", "tokens: [{name: desktops, role: client, pools: ['*']}]")
	if text := r.apply("--prune"); strings.Contains(text, "warning") || !strings.Contains(text, "3 objects deleted") {
		t.Error(text)
	}
}

// A template whose source has failed leaves the line of a list or section, without anything below it.
func TestEmptySectionsNeedTheFlag(t *testing.T) {
	const pool = "name: design\ncontract: acme\nsize: 2\n"
	const rigs = "name: rigs\ncontract: own:rigs\nsize: 1\nproducts: {rig: {}}\n"
	const cad = pool + "products: {cad: {}}\n"
	for _, x := range []struct{ before, line, entries, want string }{
		{cad, "restriction:", "{exclude_users: [eve]}", "exclude_users"},
		{cad, "guests:", "[{product: cad, users: [lee]}]", "cad"},
		{cad, "limits:", "[{name: each, each: person, seats: 1}]", "each"},
		{pool + "products:\n  cad:\n", "    reservations:", "[{name: boss, seats: 1, users: [ann]}]", "boss"},
		{rigs, "seats:", "[{number: 1, name: bench}]", "bench"},
		{"", "quotas:", "[{contract: acme, site: lyon, products: {cad: 1}}]", "quota lyon"},
		{"quotas:\n- contract: acme\n  site: lyon\n  areas: {primary: 1}\n", "  products:", "{cad: 1}", "entries: cad"},
		{"", "groups:", "{staff: {users: [ann]}}", "group staff"},
	} {
		t.Run(x.line, func(t *testing.T) {
			r, _ := companyRepository(t)
			r.write("other.yaml", "tokens: [{name: check, role: auditor}]")
			r.write("x.yaml", x.before+x.line+" "+x.entries)
			r.apply()

			r.write("x.yaml", x.before+x.line)
			wantParts(t, r.run(command.ExitRefused, "apply", "--prune"), "x.yaml:", x.want, "--allow-empty")
			r.apply("--prune", "--allow-empty")
			wantText(t, r.apply("--prune"), equal)
		})
	}
}

// R2: a site without a quota is unlimited, so the audit trail must not say 0.
func TestAuditOfRemovedQuota(t *testing.T) {
	r, operator := companyRepository(t)
	operator.ask("PUT", "contracts/acme/shares/lyon", `{"areas":{},"products":{"cad":2}}`).want(200)
	operator.ask("DELETE", "contracts/acme/shares/lyon", "").want(200)
	wantText(t, fmt.Sprint(r.audit("?kind=put_share").Rows[1].Changes),
		fmt.Sprint([]apiv1.AuditChange{{Field: "products.cad", Before: "2"}}))
}

// G3, R1
func TestTokensInFiles(t *testing.T) {
	r, operator := companyRepository(t)
	operator.open("design", "")
	r.run(0, "export")
	r.write("tokens.yaml", "tokens:", "  - {name: farm, role: client, pools: [design]}",
		"  - {name: dana, role: auditor, person: dana@acme.example}")
	wantParts(t, r.run(command.ExitUsage, "apply"), "--secrets")
	wantParts(t, r.run(command.ExitUsage, "apply", "--secrets", filepath.Join(r.dir, "s")), "version control")
	wantParts(t, r.run(command.ExitUsage, "apply", "--secrets", os.DevNull), "is not a directory")

	// The answer is lost, and the next run still saves the secret.
	r.dropsAnswers.Store(true)
	wantParts(t, r.run(command.ExitOutcomeUnknown, "apply", "--secrets", r.secrets, "--timeout", "1s"), "again")
	r.dropsAnswers.Store(false)
	wantText(t, r.apply(), "note: an earlier run was interrupted before it had saved SECRETS/farm.token", equal)
	secret := r.onlySecret("farm.token")
	wantText(t, commandtest.FileMode(t, filepath.Join(r.secrets, "farm.token")).String(), "-rw-------")
	farm := visitor{r.fixture, secret, "acme"}
	farm.seat("design", "ann").want(201)

	r.write("tokens.yaml", "tokens:", "  - {name: farm, role: client, pools: [design], max_leases: 1}",
		"  - {name: dana, role: operator, person: dana@acme.example}")
	wantParts(t, r.apply(), "~ token farm", "max_leases: 250000 → 1", "~ token dana")
	farm.seat("design", "bob").refused(apiv1.CodeClientLimitReached)
	r.write("tokens.yaml", "tokens:", "  - {name: farm, role: auditor}")
	wantParts(t, r.run(command.ExitUsage, "diff"), "tokens.yaml:2", "another name")

	r.write("tokens.yaml", "tokens:", "  - {name: farm, role: client, pools: [design]}",
		"  - {name: dana, role: operator, person: dana@acme.example}",
		"  - {name: old, role: auditor, expires: 2020-01-01}")
	operator.ask("DELETE", "tokens/1", "").want(200)
	wantParts(t, r.run(command.ExitDiffers, "diff"), "! token farm was revoked", "! token old has expired")
	wantParts(t, r.apply(), "No changes, but")
	printed := r.apply("--recreate-token", "farm", "-o", "json")
	wantParts(t, printed, "farm.2.token")
	if strings.Contains(printed, "licet_") {
		t.Errorf("the output has a secret: %s", printed)
	}
	r.run(0, "diff")

	brief := operator.makes(`"role":"operator","expires":"` + r.node.Wall().Add(time.Hour).Format(time.RFC3339) + `"`)
	r.write("more.yaml", "tokens: [{name: lasting, role: auditor}]")
	wantParts(t, r.with("LICET_TOKEN", brief.token).run(command.ExitUsage, "diff"), "more.yaml:1", "outlive")
}

func TestMistakesNameTheirLines(t *testing.T) {
	r, _ := companyRepository(t)
	for _, x := range []struct {
		status     int
		text, want string
	}{
		{2, "name: a\ncontract: acme\nsise: 1\nproducts: {cad: {}}", "x.yaml:3: sise"},
		{2, "name: a\ncontract: acme\nsize: 1\nproducts: {cad: {}}\nttl_min: 1h\nttl_max: 1m", "x.yaml:6: "},
		{3, "name: a\ncontract: acme\nsize: 11\nproducts: {cad: {}}", "x.yaml:3: Contract acme has 10"},
		{4, "name: a\ncontract: nobody\nsize: 1\nproducts: {cad: {}}", "x.yaml:2: Contract nobody does not exist"},
		{4, "instances:\n  - name: a\n    contract: nobody\n    follow: [primary]", "x.yaml:3: Contract nobody"},
		{2, "instances:\n  - name: a\n    contract: acme\n    follow: [primery]", "x.yaml:4: "},
		{2, "tokens:\n  - {name: a, role: auditor}\n  - name: b\n    role: king", "x.yaml:4: "},
		{2, "webhooks:\n  - name: a\n    url: https://hooks.example/a", "x.yaml:3: webhooks[0].url: it is a secret"},
		{2, "webhooks:\n  - name: a\n  - name: a", "x.yaml:3: the definition of webhook a repeats that in x.yaml:2"},
		{2, "groups:\n  a: {users: [ann]}\n  b:\n    networks: [nowhere]", "x.yaml:4: "},
		{2, "tokns: []", "x.yaml:1: tokns: there is no such field"},
		{2, "", "x.yaml: the file is empty"},
	} {
		r.write("x.yaml", x.text)
		wantParts(t, r.run(x.status, "diff"), x.want)
	}
}

// R1
func TestSiteOperatorsApplyTheirOwn(t *testing.T) {
	r, operator := companyRepository(t)
	operator.open("paris", `,"site":"paris"`)
	operator.open("lyon", `,"site":"lyon"`)
	operator.ask("POST", "instances", `{"name":"wiki","contract":"acme","site":"paris","allocation":{"primary":1}}`)
	lyon := r.with("LICET_TOKEN", operator.makes(`"role":"site-operator","site":"lyon"`).token)
	r.run(0, "export")
	wantParts(t, lyon.run(command.ExitUsage, "export", "--replace"), "instances.yaml has objects")
	r.remove("instances.yaml")
	wantParts(t, lyon.run(command.ExitUsage, "export", "--replace"), "paris.yaml has objects")
	wantParts(t, lyon.run(command.ExitRefused, "diff"), "Pass only their files")
	r.remove("")
	wantParts(t, lyon.run(0, "export"), "1 file", "that your role covers")

	lyon.write("x.yaml", "instances: [{name: own, contract: acme, site: lyon, allocation: {primary: 2}}]")
	wantParts(t, lyon.apply("--prune"), "+ instance own of contract acme", "saved in SECRETS/own.key")
	lyon.write("instances.yaml", "instances: [{name: own, contract: acme}, {name: wiki, contract: acme}]")
	wantParts(t, lyon.run(command.ExitUsage, "export", "--replace"), "instances.yaml has objects")
	lyon.remove("instances.yaml")
	for _, text := range []string{
		"{name: paris, contract: acme, site: lyon, size: 1, products: {cad: {}}}",
		"instances: [{name: wiki, contract: acme, site: lyon, allocation: {primary: 2}}]",
		"instances: [{name: new, contract: acme, allocation: {primary: 2}}]",
		"groups: {staff: {users: [ann]}}", "settings: {}", "tokens: [{name: mine, role: operator}]",
	} {
		lyon.write("x.yaml", text)
		wantParts(t, lyon.run(command.ExitRefused, "diff"), "may not")
	}
	for _, name := range []string{
		`"pool","name":"paris"`, `"instance","name":"wiki","contract":"acme"`, `"token","id":1`,
	} {
		site := visitor{r.fixture, strings.TrimPrefix(lyon.environ[1], "LICET_TOKEN="), "acme"}
		site.ask("POST", "configuration", `{"define":{},"prune":true,"unlisted":[{"kind":`+name+`}]}`).
			refused(apiv1.CodeForbidden)
	}
}

func TestConfigureHasTheErrorsOfSingleRequests(t *testing.T) {
	_, operator := companyRepository(t)
	f := operator.f
	f.putContract("old", 1, nil, sampleProducts, func(c *signed.Contract) {
		c.Expiry, c.GraceDays = epoch.Add(time.Hour), 0
	})
	f.putContract("twice", 1, nil, sampleProducts)
	f.admit("north", northKey).want(200)
	f.do(f.northContract("twice")).want(200)
	operator.ask("PUT", "groups/staff", `{"users":["ann"]}`).want(200)
	operator.open("design", `,"site":"lyon","restriction":{"include_groups":["staff"]}`)
	operator.seat("design", "ann").want(201)
	operator.ask("PUT", "contracts/acme/shares/lyon", `{"areas":{},"products":{"cad":2}}`).want(200)
	operator.makes(`"role":"operator"`)
	f.create("acme", "wiki", 1).want(201)
	operator.ask("POST", "instances/1/accounts", `{"name":"ann","area":"primary"}`).want(201)
	f.node.setNow(epoch.Add(2 * time.Hour))

	pool := func(name, contract string, size int, product string) string {
		return fmt.Sprintf(`"define":{"pools":[{"definition":{"name":%q,"contract":%q,"size":%d,"site":"lyon",`+
			`"products":{%q:{}}}}]}`, name, contract, size, product)
	}
	prune := func(name string) string { return `"define":{},"prune":true,"unlisted":[{"kind":` + name + `}]` }
	for code, body := range map[apiv1.Code]string{
		apiv1.CodeContractAmbiguous: pool("a", "twice", 1, "cad"),
		apiv1.CodeContractNotFound:  pool("a", "nobody", 1, "cad"),
		apiv1.CodeContractExhausted: pool("a", "acme", 11, "team"),
		apiv1.CodeContractEnded:     pool("a", "old", 1, "cad"),
		apiv1.CodeProductNotGranted: pool("a", "acme", 1, "cam"),
		apiv1.CodeShareExceeded:     pool("design", "acme", 3, "cad"),
		apiv1.CodePoolNotFound:      `"define":{"tokens":[{"name":"a","role":"client","pools":["none"]}]}`,
		apiv1.CodeVendorNotFound:    `"define":{"prices":[{"product":"cad","vendor":"none","cents":1}]}`,
		apiv1.CodeInvalid:           `"define":{"webhooks":[{"name":"new"}]}`,
		apiv1.CodePoolInUse:         prune(`"pool","name":"design"`),
		apiv1.CodeGroupInUse:        prune(`"group","name":"staff"`),
		apiv1.CodeNotPrunable:       prune(`"instance","name":"wiki","contract":"acme"`),
		apiv1.CodeLastOperatorToken: prune(`"token","id":1`),
	} {
		problem := operator.ask("POST", "configuration", "{"+body+"}").refused(code)
		wantText(t, problem.Facts["position"].String(), "1")
	}
}

// BenchmarkDiff runs `licet diff` on 2,000 pools, of which none, one or all differ.
func BenchmarkDiff(b *testing.B) {
	const pools = 2000
	f := newFixture(b)
	f.putContract("acme", 1, nil, func(c *signed.Contract) {
		c.Products = map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 100 * pools}}
	})
	r := newRepository(f)
	write := func(count, size int) {
		for i := range count {
			text, _ := json.Marshal(map[string]any{
				"name": fmt.Sprint("p", i), "contract": "acme", "size": size, "products": map[string]any{"cad": nil},
				"restriction": map[string]any{"include_users": []string{"ann", "bob", fmt.Sprint("user", i)}},
			})
			r.write(fmt.Sprint("pools/p", i, ".yaml"), string(text))
		}
	}
	write(pools, 10)
	r.apply()

	for _, changed := range []int{0, 1, pools} {
		write(changed, 11)
		b.Run(fmt.Sprint(changed, "-changed"), func(b *testing.B) {
			for b.Loop() {
				r.run(min(changed, 1)*command.ExitDiffers, "diff")
			}
		})
	}
}

// A reviewer must see what a new object grants, and whom a change locks out or admits.
func TestDiffShowsWhatMatters(t *testing.T) {
	r, operator := companyRepository(t)
	operator.ask("PUT", "groups/team", `{"users":["ann","bob"]}`).want(200)
	operator.setsDomain("acme.example").want(200)
	operator.open("design", `,"restriction":{"include_groups":["team"],"exclude_users":["eve"]}`)
	r.take("design", "cad", "bob", "").want(201)
	r.run(0, "export")

	r.write("groups/team.yaml", "groups: {team: {users: [ann]}, staff: {synced: true}}")
	r.write("more.yaml", "tokens: [{name: dash, role: operator}]", "webhooks: [{name: ops}]")
	wantText(t, r.with("LICET_WEBHOOK_OPS", "https://hooks.example/hidden").run(command.ExitDiffers, "diff"),
		"+ group staff", "    synced: false → true", "~ group team", "    users: removed bob",
		"+ token dash", "    role: operator", "+ webhook ops", "3 objects to create, 1 object to update.",
		"warning: Group staff has no members until you sync it.",
		"warning: In pool design, 1 user could not check out again what they hold now: bob@acme.example.")

	r.remove("more.yaml")
	r.write("pools/design.yaml", "{name: design, contract: acme, size: 2, products: {cad: {}},",
		"guests: [{product: cad, users: [lee]}], restriction: {include_groups: [team], exclude_users: []}}")
	const refusal = "pools/design.yaml:2: restriction.exclude_users is empty, which would remove its entries: eve"
	if got := r.run(command.ExitRefused, "apply"); !strings.Contains(got, refusal) {
		t.Errorf("got %s, want %s", got, refusal)
	}
	if got := r.apply("--allow-empty"); !strings.Contains(got, "guests.cad.users: added lee") {
		t.Errorf("the new guest is missing in:\n%s", got)
	}
}

func TestDiffTellsTokensApart(t *testing.T) {
	r, _ := companyRepository(t)
	r.write("all.yaml", "groups: {team: {users: [ann], machines: [ws-1]}}",
		"tokens: [{name: boss, role: auditor, person: boss@acme.example}]")
	r.apply()

	r.write("all.yaml", "groups: {team: {users: [ann]}}", "tokens: [{name: twin, role: auditor},",
		"{name: twin, role: operator}, {name: boss, role: operator, person: boss@acme.example}]")
	wantParts(t, r.run(command.ExitDiffers, "diff"), "machines: removed ws-1", "several tokens with the name twin",
		"+ token twin\n    role: auditor\n+ token twin\n    role: operator\n~ token boss\n    role: auditor → operator\n")
}
