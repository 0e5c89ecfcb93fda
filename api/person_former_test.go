package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

func (f *fixture) backUp() []byte { return fsmtest.SnapshotBytes(f.t, f.node.view()) }

func (f *fixture) restore(backup []byte, usersAsInBackup bool) {
	f.t.Helper()
	for _, body := range fsmtest.RestoreCommands(f.t, fsmtest.MustRestore(f.t, backup)) {
		if last := body.GetCompleteRestoration(); last != nil {
			last.UsersAsInBackup = usersAsInBackup
		}
		f.node.propose(f.t, body)
	}
	fsmtest.CheckState(f.t, f.node.view().Fork())
}

func (f *fixture) tokenOwners() (list []string) {
	for _, x := range f.node.view().TokensOpenTo("") {
		list = append(list, x.Name+":"+x.Person+x.Scope.User)
	}
	return list
}

// R10.
func TestOldFilesKeepARename(t *testing.T) {
	r, root := companyRepository(t)
	root.setsDomain("acme.example").want(200)
	root.ask("PUT", "groups/designers", `{"users":["ann","cid"]}`).want(200)
	root.open("design", `,"restriction":{"include_groups":["designers"]}`)
	root.open("open", `,"restriction":{"exclude_users":["bob"]}`)
	root.makes(`"role":"client","pools":["design"],"user":"ann@acme.example"`)
	root.ask("POST", "tokens", `{"name":"bob","role":"auditor"}`).want(201)
	r.run(0, "export")
	r.write("groups/designers.yaml", "groups:", "  designers:", "    users:", "      - cid", "      - Ann")

	root.renames("ann", "ann.roy").want(200)
	root.renames("bob", "bob.fox").want(200)
	root.renames("bob.fox", "bob.lee").want(200)
	wantParts(t, r.run(command.ExitDiffers, "diff", "--prune"),
		"No changes, but the files name somebody who was renamed or erased.",
		"groups/designers.yaml:5: In group designers, ann was renamed to ann.roy, so licet reads the name as `ann.roy`.",
		"pools/open.yaml:7: In pool open, bob was renamed to bob.lee@acme.example, and a list needs both names, "+
			"so licet reads the name there as `bob, bob.fox@acme.example, bob.lee@acme.example`.",
		"tokens.yaml:7: In token made, ", "tokens.yaml:2: In token bob, ")

	r.write("visitors.yaml", "groups: {visitors: {users: [dan]}}")
	wantParts(t, r.apply("--prune"), "1 object created.")
	wantNames(t, root.admitted("design", "ann", "ann.roy", "cid"), "ann.roy", "cid")
	wantNames(t, root.admitted("open", "bob", "bob.fox", "bob.lee", "cid"), "cid")
	wantNames(t, r.tokenOwners(), "made:ann.roy@acme.example", "bob.lee:")

	r.run(0, "export", "--replace")
	wantText(t, r.run(0, "diff"), equal)
	if text := contentsOf(t, r.dir); strings.Contains(text, "reused_names") {
		t.Errorf("nobody has a former name, but the export says so:\n%s", text)
	}

	// licet 0.8.0 sends only a group's differences.
	change := `{"define":{"groups":{"designers":{"users":["ann","eve"],"remove":{"users":["ann.roy"]}}}}}`
	root.ask("POST", "configuration", change).warns(t, "renamed to ann.roy")
	wantNames(t, root.admitted("design", "ann", "ann.roy", "eve"), "ann.roy", "eve")
}

// R4, R10.
func TestOldFilesKeepAnErasure(t *testing.T) {
	r, root := companyRepository(t)
	root.ask("PUT", "groups/designers", `{"users":["zoe","cid"]}`).want(200)
	root.ask("PATCH", "settings", `{"operator_address":"zoe@acme.example"}`).want(200)
	root.ask("POST", "instances",
		`{"contract":"acme","name":"hq","allocation":{"primary":1},"note":"ask zoe"}`).want(201)
	root.ask("POST", "pools", `{"name":"hers","contract":"acme","size":2,"restriction":{"include_users":["zoe"]},
		"limits":[{"name":"cad-zoe","seats":1,"users":["zoe"]}],
		"note":"ask zoe","products":{"cad":{"reservations":[{"name":"r","seats":1,"users":["zoe"]}]}}}`).want(201)
	root.ask("POST", "pools/hers/activate", "").want(200)
	root.makes(`"role":"operator"`)
	root.ask("POST", "tokens", `{"name":"zoe","role":"operator"}`).want(201)
	root.ask("POST", "tokens", `{"name":"role","role":"auditor","person":"zoe"}`).want(201)
	r.run(0, "export")

	root.person("block", "zoe").want(200)
	root.person("forget", "zoe").want(200)
	root.person("forget", "zoe@acme.example").want(200)
	root.ask("PATCH", "instances/1", `{"note":"another note"}`).want(200)
	erasedAt := r.lastRow()
	r.write("visitors.yaml", "groups: {visitors: {users: [dan]}}")
	wantParts(t, r.apply("--prune"), "1 object created, 1 object updated.", `reads it as "ask *"`,
		"licet doesn't create token zoe, because zoe was erased.",
		"settings.yaml:2: ", "instances.yaml:", "groups/designers.yaml:3: ", "pools/hers.yaml:")

	wantNames(t, r.tokenOwners(), "made:")
	wantNames(t, root.admitted("hers", "cid"))
	v := r.node.view()
	fsmtest.Equal(t, "records", len(v.RecordsAbout(trail.EraserOf([]string{"zoe", "zoe@acme.example"}, nil))), 0)
	for _, entry := range v.WritesAfter(erasedAt, 100) {
		if strings.Contains(string(entry.Body())+string(entry.Outcome()), "zoe") {
			t.Errorf("audit entry %d has the erased name again", entry.Seq)
		}
	}
}

// R10.
func TestNewcomerGetsAFormerName(t *testing.T) {
	r, root := companyRepository(t)
	for _, name := range []string{"a", "b"} {
		root.ask("PUT", "groups/"+name, `{"users":["cid"]}`).want(200)
		root.open(name, `,"restriction":{"include_groups":["`+name+`"]}`)
	}
	root.renames("ann", "roy").warns(t, "nothing to rename", "reads ann as roy")
	renamedAt := r.lastRow()
	r.run(0, "export")

	// By hand, and then in the file.
	root.ask("PATCH", "groups/a", `{"add":{"users":["ann"]}}`).warns(t, "other people's names: ann (now roy)")
	r.write("groups/a.yaml", "groups: {a: {users: [ann, cid]}}")
	wantText(t, r.apply(), equal)

	// Only in the files.
	r.write("groups/b.yaml", "groups: {b: {users: [ann]}}")
	line := fmt.Sprintf(`reused_names: {"ann": %d}`, renamedAt)
	wantParts(t, r.run(command.ExitDiffers, "diff"), "added roy", line)
	r.write("newcomers.yaml", line)
	r.apply()
	wantNames(t, root.admitted("b", "ann", "roy"), "ann")

	// An overlooked line doesn't give the newcomer what their predecessor has.
	root.ask("PUT", "groups/c", `{"users":["roy"]}`).want(200)
	root.ask("POST", "tokens", `{"name":"admin","role":"auditor","person":"roy"}`).want(201)
	r.write("overlooked.yaml", "groups: {c: {users: [ann]}}", "tokens: [{name: admin, role: auditor, person: ann}]")
	wantParts(t, r.apply(), "No changes, but", "overlooked.yaml:1: ", "overlooked.yaml:2: ", "make that change by hand")

	// Neither that line nor an invented number covers the newcomer's own rename.
	r.write("invented.yaml", "reused_names: {cid: 99999}")
	root.renames("cid", "dan").want(200)
	root.renames("ann", "lee").want(200)
	r.apply()
	wantNames(t, root.admitted("b", "ann", "roy", "lee"), "lee")
	wantNames(t, root.admitted("a", "cid", "dan"), "dan")
}

// R9, R10.
func TestRenamingBack(t *testing.T) {
	r, root := companyRepository(t)
	root.ask("PUT", "groups/team", `{"users":["vic"]}`).want(200)
	root.open("open", `,"restriction":{"exclude_users":["vic"]}`)
	r.run(0, "export")
	root.renames("vic", "val").want(200)

	change := into[apiv1.GroupChange](root.ask("PUT", "groups/team?dry_run=true", `{"users":["vic"]}`).want(200))
	wantNames(t, change.FormerNames, "vic (now val)")
	root.renames("val", "vic").want(200)
	if text := r.apply(); strings.Contains(text, "renamed") {
		t.Errorf("vic is right again, but apply says:\n%s", text)
	}
}

// R10.
func TestUndoUsesThePresentName(t *testing.T) {
	root := ownCompany(t, "")
	root.open("open", `,"restriction":{"exclude_users":["bob"]}`)
	root.define("PUT", "open", 2, "").want(200)
	root.renames("bob", "fox").want(200)

	undo := into[apiv1.PoolUndo](root.ask("GET", "pools/open/undo", "").want(200))
	wantNames(t, undo.Pools[0].Definition.Restriction.ExcludeUsers, "fox")

	root.open("lab", `,"restriction":{"include_users":["ivy","kim"]}`)
	root.define("PUT", "lab", 2, `,"restriction":{"include_users":["kim"],"exclude_users":["ivy"]}`).want(200)
	change := root.f.lastRow()
	root.renames("ivy", "lou").want(200)
	undo = into[apiv1.PoolUndo](root.ask("GET", fmt.Sprint("pools/lab/undo?entry=", change), "").want(200))
	wantNames(t, undo.Pools[0].Definition.Restriction.IncludeUsers, "kim", "lou")
	wantNames(t, undo.Pools[0].Definition.Restriction.ExcludeUsers)
}

// R4, R9.
func TestErasureSparesTheHeirOfAName(t *testing.T) {
	root := ownCompany(t, "acme.example")
	root.f.create("acme", "hq", 5).want(201)
	root.ask("POST", "instances/1/accounts", `{"name":"sia@acme.example","area":"primary"}`).want(201)
	root.renames("sia", "sia.b").want(200)
	root.open("open", `,"restriction":{"exclude_users":["sia"]}`)

	root.person("forget", "sia.b").want(200)
	wantNames(t, root.admitted("open", "sia", "bob"), "bob")
}

// M7, R10: a hosted customer doesn't learn that somebody else's namesake was erased.
func TestErasureElsewhereLeavesPoolFilesAlone(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	admin.operator().person("forget", "zoe").want(200)
	const change = `{"define":{"pools":[{"definition":{"name":"bolt","contract":%q,"size":3,"products":{"cad":{}},
		"restriction":{"include_users":["zoe","ann"]}}}]}}`
	applies := func() *reply { return admin.ask("POST", "configuration", fmt.Sprintf(change, admin.contract)) }
	got := into[apiv1.ConfigurationResult](applies().want(200))
	fsmtest.Equal(t, "former names", len(got.FormerNames), 0)

	admin.person("forget", "zoe").want(200)
	admin.renames("ann", "roy").want(200)
	applies().want(200)
	wantNames(t, admin.admitted("bolt", "zoe", "ann", "roy"), "roy")
}

// R10.
func TestRestoreKeepsRenamesAndNewcomers(t *testing.T) {
	root := ownCompany(t, "")
	f := root.f
	f.create("acme", "hq", 5).want(201)
	for _, name := range []string{"ann", "bob", "zoe"} {
		root.open(name, `,"restriction":{"include_users":["`+name+`"]}`)
		root.ask("POST", "instances/1/accounts", `{"name":"`+name+`","area":"primary"}`).want(201)
	}
	root.makes(`"role":"operator"`)
	ann := root.makes(`"role":"client","pools":["ann"],"user":"ann"`)
	backup := f.backUp()

	// Bob takes Ann's name, and she takes that of Zoe, who was erased.
	root.person("forget", "zoe").want(200)
	root.renames("ann", "zoe").want(200)
	root.renames("bob", "ann").want(200)
	f.restore(backup, true)

	ann.seat("ann", "zoe").want(201)
	wantNames(t, root.admitted("ann", "ann", "bob", "zoe"), "zoe")
	wantNames(t, root.admitted("bob", "ann", "bob", "zoe"), "ann")
	wantNames(t, root.admitted("zoe", "ann", "bob", "zoe"))
	wantNames(t, f.node.view().ActiveAccountNames(1), "ann", "zoe")
}

// R9: the oldest renames of a customer are forgotten.
func TestRenamesAreBounded(t *testing.T) {
	if testing.Short() {
		t.Skip("long: fills the list of renames")
	}
	_, admin, _ := hostedWithUsers(t)
	for i := range fsm.MaxCustomerBlocks + 1 {
		admin.f.node.propose(t, fsmtest.RenamePersonBody(&fsmpb.RenamePerson{
			User: fmt.Sprint("old", i), NewName: fmt.Sprint("new", i), Customer: "Bolt",
		}))
	}
	kept := admin.f.node.view().RenamesOf("Bolt")
	fsmtest.Equal(t, "renames", []any{len(kept), kept[0].NewName}, []any{2000, "new1"})
}

// R7, R9.
func TestRenameKeepsWhoMayLiftABlock(t *testing.T) {
	_, admin, _ := hostedWithUsers(t)
	root := admin.operator()
	blocks := func(query, name string) {
		root.ask("POST", "people/block?customer=Bolt"+query, `{"name":"`+name+`"}`).want(200)
	}

	blocks("", "a")
	admin.person("block", "b").want(200)
	admin.renames("a", "b", samePerson).want(200)
	admin.person("unblock", "b").refused(apiv1.CodeBlockNotFound)

	admin.person("block", "c").want(200)
	root.ask("POST", "people/rename?customer=Bolt", `{"name":"c","new_name":"d"}`).want(200)
	admin.person("unblock", "d").want(200)
	wantNames(t, admin.admitted("bolt", "a", "b", "c", "d"), "c", "d")

	// One block can't have two dates.
	blocks("&starts="+admin.f.node.now.Add(time.Hour).UTC().Format(time.RFC3339), "e")
	admin.person("block", "f").want(200)
	admin.renames("e", "f", samePerson).refused(apiv1.CodeInvalid)
	admin.renames("f", "e", samePerson).refused(apiv1.CodeInvalid)
}
