package people

import (
	"encoding/csv"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// namePieces mean something to a spreadsheet, to CSV, to XML or to licet's reader of lists.
var namePieces = []string{
	"ann", "é", "名", "𝒜", "007", "1.10", "5", "_x0041", "_x005F", "_", "＝", "＋", "=", "+", "-", "@", "'", ";",
	";=", ";'", ",", `"`, " ", "|", "#", "&amp;", "<b>", "TRUE", "name", "mailto:", "@acme.example", " (admin)",
}

// drawNames returns sorted names that licet stores as they are, and that are valid.
func drawNames(t *testing.T, count int, isValid func(string) bool) []string {
	random, drawn := seed.Rand(t.Name()), map[string]string{}
	for len(drawn) < count {
		name := ""
		for range 1 + random.IntN(4) {
			name += drawOne(random, namePieces...)
		}
		if names.Person(name) == name && isValid(name) {
			drawn[names.Key(name)] = name
		}
	}
	return slices.Sorted(maps.Values(drawn))
}

// A5: any name comes back unchanged from each export through each import, and no CSV has a formula.
func TestNamesSurviveExports(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	ctx, n := t.Context(), c.Nodes[0]
	c.On(n, "contract", "apply", c.Write("acme.contract", c.Sign(ContractYAML("acme", 1, 100_000))))
	v := SignedIn(n, Token)
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	licet := func(args ...string) string {
		_, out, errs := RunHere([]string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN=" + Token}, args...)
		if slices.Contains(args, "csv") {
			return out
		}
		return out + errs
	}
	saved := func(file string, args ...string) string {
		licet(append(args, c.Path(file))...)
		content, err := os.ReadFile(c.Path(file))
		must(nil, err)
		return string(content)
	}
	serial := uint64(0)
	newInstance := func() string {
		serial++
		must(c.Client.CreateInstance(ctx, "acme", fmt.Sprint("wiki", serial), apiv1.Quantities{"primary": 1000}))
		return fmt.Sprint(serial)
	}
	formula := regexp.MustCompile(`(^|;)[-=+@＝＋－＠]`)
	check := func(path, file, said string, got, want []string) {
		t.Helper()
		lost := slices.DeleteFunc(slices.Clone(want), func(name string) bool { return slices.Contains(got, name) })
		if len(lost) > 0 || len(got) != len(want) {
			t.Errorf("%s: %d of %d names came back, without %q: %.500s",
				path, len(got), len(want), lost[:min(len(lost), 5)], said)
		}
		if strings.HasPrefix(file, "PK") {
			return // a workbook's cells have types
		}
		rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(file, "\ufeff"))).ReadAll()
		must(rows, err)
		for _, row := range rows {
			if _, err := strconv.ParseFloat(row[0], 64); err != nil && formula.MatchString(row[0]) {
				t.Errorf("%s: the cell %q is a formula", path, row[0])
			}
		}
	}

	users := drawNames(t, 400, func(name string) bool {
		return accounts.CheckAccountName("name", name) == nil && accountlist.CheckPasted(name) == nil
	})
	var listed []apiv1.ListedAccount
	for _, name := range users {
		listed = append(listed, apiv1.ListedAccount{Name: name, Area: "primary"})
	}
	newInstance()
	must(c.Client.SyncAccounts(ctx, 1, listed))
	exports := map[string]string{
		"the API's export":       MustAsk(t, "GET", n.URL()+"/v1/instances/1/export", "").Body,
		"the exported CSV":       saved("users.csv", "account", "export", "1", "--out"),
		"the exported workbook":  saved("users.xlsx", "account", "export", "1", "-o"),
		"the console's workbook": v.Send("/instances/1/accounts.xlsx", "").Body,
		"the list as CSV":        licet("account", "list", "1", "-o", "csv"),
		"the list as a workbook": saved("list.xlsx", "account", "list", "1", "-o"),
	}
	imports := map[string]func(id, file string) string{
		"account import": func(id, file string) string { return licet("account", "import", id, c.Write("in", file)) },
		"account sync":   func(id, file string) string { return licet("account", "sync", id, c.Write("in", file)) },
		"the console": func(id, file string) string {
			return submits(v, "/instances/"+id+"/import", "list_area=primary", "file", file)
		},
		"the API": func(id, file string) string {
			return MustAsk(t, "POST", n.URL()+"/v1/instances/"+id+"/imports", file, "Content-Type: text/csv").Body
		},
	}
	for from, file := range exports {
		for to, send := range imports {
			if to == "the API" && strings.HasPrefix(file, "PK") {
				continue // it takes no workbooks
			}
			said := send(newInstance(), file)
			var got []string
			for a, err := range c.Client.AllAccounts(ctx, serial) {
				must(nil, err)
				got = append(got, a.Name)
			}
			check(from+" into "+to, file, said, got, users)
		}
	}

	members := drawNames(t, 400, func(name string) bool {
		people, err := accountlist.ParseEntry(name)
		return err == nil && slices.Equal(people, []string{name}) && name == names.Key(name)
	})
	must(c.Client.PutGroup(ctx, "team", apiv1.GroupMembers{Users: members}))
	for from, file := range map[string]string{
		"a group as CSV":        licet("group", "show", "team", "-o", "csv"),
		"a group as a workbook": saved("team.xlsx", "group", "show", "team", "-o"),
	} {
		said := licet("group", "create", from, "--users-from", c.Write("in", file))
		group, err := c.Client.Group(ctx, from)
		if err != nil {
			t.Fatalf("%s: %v: %s", from, err, said)
		}
		check(from, file, said, group.Value.Members.Users, members)
	}
}
