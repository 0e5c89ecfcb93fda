package signing

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// C1: everything that is wrong with a contract is said, with its line.
func TestContractFaults(t *testing.T) {
	for _, tt := range []struct{ name, old, new, want string }{
		{"nothing", commandtest.ContractYAML, "", "c.yaml: the file is empty"},
		{"no mapping", commandtest.ContractYAML, "- id: x", "c.yaml:1: expected a contract's fields, but found a list"},
		{"no YAML", commandtest.ContractYAML, "id: [x", "c.yaml:1: invalid YAML: "},
		{"bytes", commandtest.ContractYAML, "id: \xff", "c.yaml:1: the file is not UTF-8 text; save it as UTF-8"},
		{"two documents", "id: themis", "id: a\n---\nid: themis", "c.yaml:3: a second YAML document begins here"},
		{
			"an unknown field", "revision: 2", "revison: 2",
			"c.yaml:2: revison: there is no such field\nc.yaml: revision: the value is missing",
		},
		{"a field twice", "revision: 2", "revision: 2\nrevision: 3", "c.yaml:3: revision: the field is set twice, first in line 2"},
		{"an area twice", "{primary: 30}", "{primary: 30, primary: 3}", "c.yaml:8: users.primary: the field is set twice, first in line 8"},
		{"a text for a number", "revision: 2", "revision: two", "c.yaml:2: revision: expected a whole number, but found text"},
		{
			"a fraction", "primary: 30", "primary: 30.5",
			"c.yaml:8: users.primary: 30.5 is not a whole number; write only digits, such as 1000",
		},
		{"a negative number", "primary: 30", "primary: -30", "c.yaml:8: users.primary: -30 is not a whole number"},
		{"an octal number", "primary: 30", "primary: 030", "c.yaml:8: users.primary: 030 has a leading zero"},
		{"a hexadecimal number", "primary: 30", "primary: 0x30", "c.yaml:8: users.primary: 0x30 is not a whole number"},
		{"a huge number", "primary: 30", "primary: 1000000001", "c.yaml:8: users.primary: 1000000001 is more than 1000000000"},
		{
			"a number that YAML reads otherwise", "{primary: 30}", "{primary: 1.000}",
			"c.yaml:8: users.primary: 1.000 is not a whole number; write only digits",
		},
		{"a comma between braces", "{primary: 30}", "{primary: 1,000}", "c.yaml:8: users: the number 1,000 has a comma; leave it out"},
		{"a tab", "  editor:", "\teditor:", "c.yaml:10: invalid YAML: the line is indented with a tab; use spaces"},
		{"a number beyond all", "primary: 30", "primary: 99999999999999999999", "c.yaml:8: users.primary: "},
		{"grace beyond 32 bits", "grace_days: 14", "grace_days: 4294967297", "c.yaml:7: grace_days: 4294967297 is too large"},
		{"no customer", "customer: ACME SARL\n", "", "c.yaml: customer: the value is missing"},
		{"an empty customer", "customer: ACME SARL", "customer:", "c.yaml:3: customer: expected text, but found nothing"},
		{"a list for a text", "customer: ACME SARL", "customer: [ACME]", "c.yaml:3: customer: expected text, but found a list"},
		{"true for a text", "id: themis", "id: true", "c.yaml:1: id: expected text, but found true or false"},
		{"a bad id", "id: themis", "id: ../themis", `c.yaml:1: id: "../themis" is not a valid name`},
		{"a bad area", "{primary: 30}", `{"a b": 30}`, `c.yaml:8: users: "a b" is not a valid name`},
		{"a bad address", "licenses@acme.example", "nobody", `c.yaml:4: email: "nobody" is not an e-mail address`},
		{"a bad date", "2026-12-31", "03/12/2027", "day or the month may come first; write 2027-12-03 or 2027-03-12"},
		{"a day that is none", "2026-12-31", "2026-02-30", `c.yaml:6: expiry: "2026-02-30": the month has no such day`},
		{"a day that November lacks", "2026-12-31", "31 Nov 2027", "the month has no such day"},
		{"a short year", "2026-12-31", "31/12/27", "write the year with four digits"},
		{"no time zone", "2026-12-31", "2027-12-03 18:00", "add a time zone"},
		{"another weekday", "2026-12-31", "Monday, 3 December 2027", "that day is a Friday"},
		{"a word for never", "2026-12-31", "permanent", "if there is no end, write never"},
		{
			"a fraction of a second", "2026-12-31", "2026-12-31T00:00:00.5Z",
			"c.yaml:6: expiry: 2026-12-31T00:00:00.5Z is not in UTC and whole seconds",
		},
		{
			"an end before the start", "2026-12-31", "2025-12-31",
			"c.yaml:6: expiry: 2026-01-01T00:00:00Z is not after start 2026-01-01T00:00:00Z",
		},
		{
			"a cluster's key that is none", "{primary: 30}", "{primary: 30}\ncluster_key: MCow",
			`c.yaml:9: cluster_key: "MCow" is not a key in the format`,
		},
		{"no users", "{primary: 30}", "30", "c.yaml:8: users: expected names with values, but found a number"},
		{
			"an unknown model", "model: floating", "model: sinking",
			`c.yaml:10: products.editor.model: "sinking" is not one of floating, mono, team, counted`,
		},
		{"no quantity", "quantity: 10, ", "", "c.yaml:10: products.editor.quantity: the value is missing"},
		{"an unknown field of a product", "overdraft: 2", "overdrive: 2", "c.yaml:10: products.editor.overdrive: there is no such field"},
		{
			"an unknown field of an extra line", "users:", "extra:\n  - {product: editor, seats: 3}\nusers:",
			"c.yaml:9: extra[0].seats: there is no such field",
		},
		{
			"an extra line of what is not sold", "users:",
			"extra:\n  - {product: viewer, quantity: 3, start: 2026-02-01, expiry: 2026-02-02}\nusers:",
			`c.yaml:9: extra[0].product: "viewer" is not listed under products`,
		},
		{
			"an extra line that ends first", "users:",
			"extra:\n  - {product: editor, quantity: 3, start: 2026-02-03, expiry: 2026-02-01}\nusers:",
			"c.yaml:9: extra[0].expiry: 2026-02-02T00:00:00Z is not after start",
		},
		{
			"updates of what is not sold", "users:", "updates: {viewer: 2026-02-01}\nusers:",
			`c.yaml:8: updates: "viewer" is not listed under products`,
		},
		{"a trial without end", "users:", "trial_days: 5000\nusers:", "c.yaml:8: trial_days: 5000 is more than 3650"},
		{
			"an alias", "users: {primary: 30}", "users: &u {primary: 30}\nx: *u",
			"c.yaml:8: users: expected names with values, but found an anchor, alias or tag",
		},
		{"a merge", "{primary: 30}", "{<<: {primary: 30}}", "merging (<<) is not supported"},
		{"a tag", "revision: 2", "revision: !!str 2", "c.yaml:2: revision: expected a whole number, but found an anchor, alias or tag"},
		{"many brackets", commandtest.ContractYAML, strings.Repeat("[", 3000), "nested more than 32 deep"},
		{
			"many keys", commandtest.ContractYAML, strings.Repeat("a:\n", 7000),
			"c.yaml:5001: a mapping has more than 5000 keys",
		},
		{"many lists", commandtest.ContractYAML, strings.Repeat("- ", 3000), "nested more than 32 deep"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			text := strings.Replace(commandtest.ContractYAML, tt.old, tt.new, 1)
			c, _, err := parseContract("c.yaml", []byte(text))
			if err == nil || c != nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%v, want %q", err, tt.want)
			}
		})
	}
	many := strings.NewReplacer("revision: 2", "revision: 0", "licenses@", "licenses", "floating", "sinking").
		Replace(commandtest.ContractYAML)
	if _, _, err := parseContract("c.yaml", []byte(many)); strings.Count(err.Error(), "\n") != 2 {
		t.Errorf("not everything is said: %v", err)
	}
}

// A value that has only one meaning gives the same contract as its plain form.
func TestContractAsTyped(t *testing.T) {
	text := commandtest.ContractYAML + "  cad: {model: mono, quantity: 5, seat: session, borrow: {days: 3, early_return: true}}\n" +
		"updates: {cad: 2027-03-03, editor: 2027-09-03}\n"
	for plain, forms := range map[string][]string{
		"floating":    {"FLOATING", "Floating"},
		"session":     {"Session"},
		"2027-09-03":  {"3 Sept 2027", "September 3rd 2027"},
		"quantity: 5": {`quantity: "5"`, "quantity: '5'", `quantity: "5 "`},
		"true":        {`"true"`, "Yes", "on"},
		"2027-03-03":  {"3/3/2027", "2027-3-3", "2027-03-04 01:00:00+01:00"},
		"2026-12-31": {
			"31 Dec 2026", "31-DEC-2026", "31 december 2026", "Dec 31, 2026", "2026/12/31", "31.12.2026", "12/31/2026",
			"31st December 2026", "20261231", "thursday, 31 December 2026",
		},
	} {
		want, _, err := parseContract("c.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		for _, form := range forms {
			got, _, err := parseContract("c.yaml", []byte(strings.Replace(text, plain, form, 1)))
			if !strings.Contains(text, plain) || !reflect.DeepEqual(got, want) {
				t.Errorf("%s for %s: got %+v, %v; want %+v", form, plain, got, err, want)
			}
		}
	}
}

// The contract and the limits that the help shows are read, and say what stands beside them.
func TestExamplesOfTheHelp(t *testing.T) {
	_, text, _ := strings.Cut(contractFileHelp, "\n\n")
	text, _, _ = strings.Cut(text, "\n\n")
	text = strings.ReplaceAll("\n"+text, "\n  ", "\n")
	text, _, _ = strings.Cut(text, "\ncluster_key:")
	c, _, err := parseContract("c.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	at := func(day string) time.Time {
		x, _ := time.Parse(time.DateOnly, day)
		return x
	}
	if len(c.Extra) != 1 ||
		c.Extra[0] != (signed.Extra{
			Product: "editor", Quantity: 10, Start: at("2026-07-01"), Expiry: at("2026-07-15"),
		}) || c.TrialDays != 30 || !c.Updates["editor"].Equal(at("2027-01-01")) {
		t.Errorf("got %+v, want 10 extra seats in July, a 30-day trial and updates through 2026", c)
	}
	c, _, err = parseContract("c.yaml", []byte(strings.Replace(text, "expiry: 2026-12-31", "expiry: never", 1)))
	if err != nil || humanize.FormatTime(c.Expiry) != "never" || humanize.FormatTime(c.Ends()) != "never" {
		t.Errorf("got %+v, %v; want a contract that never expires", c, err)
	}
}

// C1: the largest contract that a document can be fits into a file.
func TestLargestContract(t *testing.T) {
	var text strings.Builder
	text.WriteString(strings.Split(commandtest.ContractYAML, "users:")[0] + "users:\n")
	for i := range signed.MaxAreas {
		fmt.Fprintf(&text, "  area-%058d: 1000000000\n", i)
	}
	text.WriteString("products:\n")
	for i := range signed.MaxLargeProducts {
		fmt.Fprintf(&text, "  product-%055d: {model: floating, quantity: 10, overdraft: 1}\n", i)
	}
	c, _, err := parseContract("c.yaml", []byte(text.String()))
	if err != nil || text.Len() > command.MaxYAMLSize ||
		len(c.Products) != signed.MaxLargeProducts || len(c.Users) != signed.MaxAreas {
		t.Errorf("%d bytes: %v", text.Len(), err)
	}
}

// Plain dates hold whole days: from the first moment to the last one (C5).
func TestContractDates(t *testing.T) {
	for _, tt := range []struct{ start, expiry, wantStart, wantExpiry string }{
		{"2026-01-01", "2026-12-31", "2026-01-01T00:00:00Z", "2027-01-01T00:00:00Z"},
		{"2026-02-28", "2028-02-29", "2026-02-28T00:00:00Z", "2028-03-01T00:00:00Z"},
		{"2026-01-01", "2026-01-01", "2026-01-01T00:00:00Z", "2026-01-02T00:00:00Z"},
		{`"2026-01-01T08:00:00+02:00"`, "2026-12-31T18:00:00Z", "2026-01-01T06:00:00Z", "2026-12-31T18:00:00Z"},
	} {
		text := strings.NewReplacer("start: 2026-01-01", "start: "+tt.start, "expiry: 2026-12-31",
			"expiry: "+tt.expiry).
			Replace(commandtest.ContractYAML)
		c, _, err := parseContract("c.yaml", []byte(text))
		if err != nil || c.Start.Format(time.RFC3339) != tt.wantStart || c.Expiry.Format(time.RFC3339) != tt.wantExpiry {
			t.Errorf("%s to %s: %+v, %v", tt.start, tt.expiry, c, err)
		}
	}
}

func FuzzContractFile(f *testing.F) {
	f.Add(commandtest.ContractYAML)
	f.Add("")
	f.Add("id: {<<: *a}")
	f.Add("? [a]\n: b")
	f.Add("users: {1: 2, 1.0: 3, true: 4, null: 5}")
	f.Fuzz(func(t *testing.T, text string) {
		c, _, err := parseContract("c.yaml", []byte(text))
		if (c == nil) == (err == nil) {
			t.Fatal("neither a contract nor an error, or both")
		}
		if c != nil && c.Validate() != nil {
			t.Fatalf("accepted: %v", c.Validate())
		}
	})
}

func TestContractAsPeopleTypeIt(t *testing.T) {
	for _, expiry := range []string{"9999-12-31", "9999-12-31T23:59:59Z", "9900-01-01", "never\u00a0"} {
		var text strings.Builder
		text.WriteString(strings.NewReplacer("2026-12-31", expiry, "grace_days: 14", "grace_days:\nanswers:").
			Replace(strings.Split(commandtest.ContractYAML, "users:")[0]))
		text.WriteString("users:\nproducts:\n")
		for i := range signed.MaxLargeProducts {
			fmt.Fprintf(&text, "  product-%055d:\n    model: floating  # note: [a] - b\n    quantity: 10\n    overdraft: 1\n", i)
		}
		c, _, err := parseContract("c.yaml", []byte(text.String()+"updates:\n  product-"+strings.Repeat("0", 55)+": 9999-12-31\n"))
		if err != nil || !c.Expiry.Equal(signed.Never) || len(c.Products) != signed.MaxLargeProducts {
			t.Errorf("expiry %s: want a perpetual contract with the maximum of products; got error %v", expiry, err)
		}
	}
}
