package people

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"html"
	"mime/multipart"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/sheet"
)

// listedPeople are those whom each good file lists.
var listedPeople = []string{"ann@acme.example", "chloé@acme.example"}

// peopleFiles are lists as people come by them. Those with a refusal must change nothing, anywhere.
var peopleFiles = []struct {
	name, text, refusal string
	// table: the text is CSV, and a spreadsheet may save it in other ways.
	table bool
}{
	{name: "addresses", text: "ann@acme.example\nchloé@acme.example\n", table: true},
	{name: "Entra ID", table: true, text: "id,userPrincipalName,displayName,objectType\n" +
		"3f2b8c1e-0000-4000-8000-000000000001,ann@acme.example,\"Adler, Ann\",user\n" +
		"3f2b8c1e-0000-4000-8000-000000000002,,Design,group\n" +
		"3f2b8c1e-0000-4000-8000-000000000003,chloé_acme.example#EXT#@tenant.example,Chloé Roux,user\n"},
	{
		name: "a title and states", table: true,
		text: "Staff in Lyon,,\nName,Email,Leaving date\nAnn Adler,ann@acme.example,\nChloé Roux,Chloé Roux <chloé@acme.example>,2099-12-31\n",
	},
	{name: "Outlook", text: "To: Adler, Ann <ann@acme.example>; Roux, Chloé <chloé@acme.example>\n"},
	{name: "Gmail", text: "\"Adler, Ann\" <ann@acme.example>,\nChloé Roux <chloé@acme.example>\n"},
	{name: "rows without a header", text: "1,ann@acme.example,user\n2,chloé@acme.example,user\n", table: true, refusal: "header"},
	{
		name: "a recipient without an address",
		text: "Ann Adler <ann@acme.example>\nBob Baker; Chloé Roux <chloé@acme.example>\n", refusal: "has no address",
	},
}

// savedForms are the files that programs make of a text.
func savedForms(t *testing.T, text string, table bool) map[string]string {
	t.Helper()
	must := func(file string, err error) string {
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	forms := map[string]string{
		"text": text, "text of Notepad": "\ufeff" + windows,
		"UTF-16":       must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(windows)),
		"Windows-1252": must(charmap.Windows1252.NewEncoder().String(windows)),
	}
	if !table {
		return forms
	}
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	for name, separator := range map[string]rune{"text with semicolons": ';', "text with tabs": '\t'} {
		var file strings.Builder
		w := csv.NewWriter(&file)
		w.Comma = separator
		must("", w.WriteAll(rows))
		forms[name] = must(file.String(), err)
	}
	book, err := sheet.Workbook(nil, sheet.TextTable("Users", rows))
	forms["workbook"] = must(string(book), err)
	return forms
}

// listTaker is a command, a route or a form that takes people.
type listTaker struct {
	name string
	// takes is how the forms begin that it takes; empty for all.
	takes string
	// give hands over a file, and returns what was said. people returns those who are listed now, and lists nobody afterwards.
	give   func(file string) string
	people func() []string
}

var confirmation = regexp.MustCompile(`name="_confirms" value="([0-9a-f]+)"|<textarea [^>]*name="(\w+)"[^>]*>([^<]*)|name="_kept" value="([^"]*)"`)

// submits sends a form with a file in one field, and confirms what comes back, as a browser would.
func submits(v *Visitor, path, fields, field, file string) string {
	v.T.Helper()
	sent, _ := url.ParseQuery(fields)
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	for name := range sent {
		_ = w.WriteField(name, sent.Get(name))
	}
	if strings.HasSuffix(field, "file") {
		part, _ := w.CreateFormFile(field, "list")
		_, _ = part.Write([]byte(file))
	} else {
		_ = w.WriteField(field, file)
	}
	w.Close()
	page := v.Send(path, body.String(), "Content-Type", w.FormDataContentType()).Body
	if strings.Contains(page, "Nothing has changed yet") {
		for _, m := range confirmation.FindAllStringSubmatch(page, -1) {
			switch {
			case m[1] != "":
				sent.Set("_confirms", m[1])
			case m[2] != "":
				sent.Set(m[2], html.UnescapeString(m[3]))
			default:
				sent.Set("_kept", m[4])
			}
		}
		page = v.Send(path, sent.Encode()).Body
	}
	return html.UnescapeString(page)
}

func listTakers(t *testing.T, c *Cluster) []listTaker {
	ctx, n := t.Context(), c.Nodes[0]
	v := SignedIn(n, Token)
	must := func(_ any, err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	command := func(args ...string) func(string) string {
		return func(file string) string {
			_, out, errs := RunHere([]string{"LICET_ENDPOINTS=" + n.URL(), "LICET_TOKEN=" + Token},
				append(args, c.Write("list", file))...)
			return out + errs
		}
	}
	route := func(method, path, kind string) func(string) string {
		return func(file string) string {
			return MustAsk(t, method, n.URL()+path, file, "Content-Type: "+kind).Body
		}
	}
	inGroup := func() []string {
		a, err := c.Client.Group(ctx, "team")
		must(a, err)
		must(c.Client.PutGroup(ctx, "team", apiv1.GroupMembers{}))
		return a.Value.Members.Users
	}
	withAccounts := func() (people []string) {
		for a, err := range c.Client.AllAccounts(ctx, 1) {
			must(a, err)
			people = append(people, a.Name)
			must(c.Client.DeleteAccount(ctx, 1, a.Name))
		}
		return people
	}
	plain, err := c.Client.Pool(ctx, "design")
	must(plain, err)
	inPool := func() (people []string) {
		a, err := c.Client.Pool(ctx, "design")
		must(a, err)
		must(c.Client.ReplacePool(ctx, plain.Value.Definition))
		d := a.Value.Definition
		if r := d.Restriction; r != nil {
			people = slices.Concat(r.IncludeEmails, r.ExcludeEmails, r.IncludeUsers, r.ExcludeUsers)
		}
		for _, r := range d.Products["cad"].Reservations {
			people = append(people, r.Users...)
		}
		for _, limit := range d.Limits {
			people = append(people, limit.Users...)
		}
		return people
	}
	form := func(path, fields, field string) func(string) string {
		return func(file string) string { return submits(v, path, fields, field, file) }
	}
	takers := []listTaker{
		{"group create --replace", "", command("group", "create", "--replace", "team", "--users-from"), inGroup},
		{"group add", "", command("group", "add", "team", "--users-from"), inGroup},
		{"group remove", "", func(file string) string {
			must(c.Client.PutGroup(ctx, "team", apiv1.GroupMembers{Users: listedPeople}))
			return command("group", "remove", "team", "--users-from")(file)
		}, func() []string {
			left := inGroup()
			return slices.DeleteFunc(slices.Clone(listedPeople), func(name string) bool { return slices.Contains(left, name) })
		}},
		{"account import", "", command("account", "import", "1"), withAccounts},
		{"account sync", "", command("account", "sync", "1"), withAccounts},
		{"the route for imports", "text", route("POST", "/v1/instances/1/imports", "text/csv"), withAccounts},
		{"the form for imports", "", form("/instances/1/import", "list_area=primary", "file"), withAccounts},
	}
	for _, x := range []struct {
		path, fields, lists string
		people              func() []string
	}{
		{"/groups/team/change", "", "users", inGroup},
		{"/pools/design/access/change", "", "include_emails exclude_emails include_users exclude_users", inPool},
		{"/pools/design/reserve", "product=cad&name=some&seats=1", "users", inPool},
		{"/pools/design/limit", "product=cad&name=some&seats=1&each=person", "users", inPool},
	} {
		for list := range strings.FieldsSeq(x.lists) {
			takers = append(takers, listTaker{x.path + ", pasted into " + list, "text", form(x.path, x.fields, list), x.people},
				listTaker{x.path + ", a file for " + list, "", form(x.path, x.fields, list+"_file"), x.people})
		}
	}
	// In JSON and YAML, each line of the file is an entry.
	entries := func(give func(string) string, around string) func(string) string {
		return func(file string) string {
			var quoted []string
			for line := range strings.Lines(file) {
				quoted = append(quoted, fmt.Sprintf("%q", strings.TrimSpace(line)))
			}
			return give(fmt.Sprintf(around, strings.Join(quoted, ", ")))
		}
	}
	return append(takers,
		listTaker{
			"the route for groups", "entries",
			entries(route("PUT", "/v1/groups/team", "application/json"), `{"users": [%s]}`), inGroup,
		},
		listTaker{"group import", "entries", entries(command("group", "import"), "groups: {team: {users: [%s]}}"), inGroup},
		listTaker{"pool apply", "entries", entries(command("pool", "apply"),
			"{name: design, contract: acme, size: 5, products: {cad: {reservations: [{name: some, seats: 1, users: [%s]}]}}}"), inPool})
}

// N1, W1, A2: every list, however it was saved, has the same effect wherever licet takes people, or is refused with its cause.
func TestListsOfPeople(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	n := c.Nodes[0]
	c.On(n, "contract", "apply",
		c.Write("acme.contract",
			c.Sign(ContractYAML("acme", 1, 500)+"products:\n  cad: {model: floating, quantity: 9}\n")))
	c.On(n, "instance", "create", "acme", "wiki", "--allocate", "primary=200")
	c.On(n, "pool", "create", "design", "--contract", "acme", "--size", "5", "--product", "cad")
	c.On(n, "group", "create", "--replace", "team", "--users-from", c.Write("empty", ""))
	takers := listTakers(t, c)
	for _, file := range peopleFiles {
		forms := savedForms(t, file.text, file.table)
		for _, taker := range takers {
			refusal, want, forms := file.refusal, listedPeople, forms
			if taker.takes == "entries" {
				forms = map[string]string{"entries": file.text}
				if file.refusal != "" || file.table && strings.Contains(file.text, ",") {
					refusal = "is not a valid user name"
				}
			}
			if refusal != "" {
				want = nil
			}
			for form, saved := range forms {
				if !strings.HasPrefix(form, taker.takes) {
					continue
				}
				said, got := taker.give(saved), taker.people()
				if !slices.EqualFunc(got, want, func(a, b string) bool { return names.Key(a) == b }) || !strings.Contains(said, refusal) {
					t.Fatalf("%s as %s, given to %s: %q instead of %q with %q: %s", file.name, form, taker.name, got, want, refusal, said)
				}
			}
		}
	}
}
