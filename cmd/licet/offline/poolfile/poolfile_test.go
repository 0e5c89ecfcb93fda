package poolfile

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// The example names every field, and is right.
func TestPoolExample(t *testing.T) {
	// A comment has a space after its #; a field that is commented out has none.
	text := regexp.MustCompile(`(?m)^#(\S|  )`).ReplaceAllString(Example, "$1")
	d, err := Format.Read("pool.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	cad := d.Products["cad"]
	if d.Name != "design" || d.Size != 10 || !d.Shared || d.ValidUntil.Format("2006-01-02") != "2027-01-01" ||
		cad.Cap != 3 || cad.MaxCheckoutDays != 7 ||
		cad.LowWater != 1 || cad.Reservations[0].Seats != 1 || cad.Reservations[0].Groups[0] != "managers" ||
		d.Restriction.IncludeDomains[1] != "*.acme.example" ||
		d.TTLMin != 30 || d.TTLMax != 86400 || d.TTLDefault != 300 || d.QueueLimit != 100 || d.OfferTTL != 60 || d.TicketTTL != 120 {
		t.Errorf("the example was read as %+v, want the values that it shows", d)
	}
	for _, f := range noun.PoolDefinitionFields {
		if !strings.Contains(text, "\n"+f.Name+":") {
			t.Errorf("api/spec/pool_example.txt lacks %s", f.Name)
		}
	}
}

// All that is wrong is said, with its line.
func TestPoolFileFaults(t *testing.T) {
	for text, want := range map[string]string{
		"name: a\ncontract: b\nsize: -1\nproducts: {cad: {}}\n":  "p.yaml:3: size: -1 is not a whole number from 1 to 1000000000",
		"name: a\ncontract: b\nsize: ten\nproducts: {cad: {}}\n": "p.yaml:3: size: expected a whole number, but found text",
		"name: a\nname: b\n": "p.yaml:2: name: the field is set twice, first in line 1",
		"name: a\ncontract: b\nsize: 1\nproducts: [cad]\n":                                          "p.yaml:4: products: expected names with values, but found a list",
		"name: a\ncontract: b\nsize: 1\nproducts:\n  cad: {colour: red}\n":                          "p.yaml:5: products.cad.colour: there is no such field",
		"name: a\ncontract: b\nsize: 1\nproducts: {cad: {}}\nshared: 1\n":                           "p.yaml:5: shared: expected true or false, but found a number",
		"name: a\ncontract: b\nsize: 1\nproducts: {cad: {}}\nlinger: 99999999999\n":                 "p.yaml:5: linger: 99999999999 is too large",
		"name: a\ncontract: b\nsize: 1\nproducts: {cad: {}}\nrestriction: {include_domains: a.b}\n": "p.yaml:5: restriction.include_domains: expected a list, but found text",
		"name: a b\ncontract: b\nsize: 0\nproducts: {cad: {}}\n":                                    "p.yaml:1: name: \"a b\" is not a valid name",
		"name: a\ncontract: b\nsize: 1\nproducts:\n  cad: {max_checkout_days: 3651}\n":              "p.yaml:5: products.cad.max_checkout_days: \"3651\" is not a whole number from 0 to 3650",
		"name: a\ncontract: b\nsize: 1\nproducts:\n  cad:\n    reservations: [{name: x}]\n":         "p.yaml:6: products.cad.reservations[0].seats: the value is missing",
		"name: a\n":  "p.yaml: size: the value is missing",
		"x: &a {}\n": "p.yaml:1: x: there is no such field",
		"restriction:\n  include_emails: [" + strings.Repeat("a@b.c, ", 1001) +
			"]\n": "p.yaml:2: restriction.include_emails: 1001 entries exceed the limit of 1000",
		"restriction:\n  include_emails: ['']\n": "p.yaml:2: restriction.include_emails[0]: the value is missing",
		"- a\n":                                  "p.yaml:1: expected a pool's fields, but found a list",
		"name: a\nproducts: {cad: }\n":           "p.yaml: contract: the value is missing",
	} {
		if _, err := Format.Read("p.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	d, err := Format.Read("p.yaml", []byte("name: a\ncontract: b\nsize: 1\nproducts: {cad: , cam: {cap: 1}}\n"))
	if err != nil || d.Products["cad"].Cap != (apiv1.PoolProduct{}).Cap || len(d.Products) != 2 {
		t.Errorf("got %+v, %v; want two products, and no cap for cad", d, err)
	}
}

func TestNoteOverSeveralLines(t *testing.T) {
	d, err := Format.Read("p.yaml",
		[]byte("name: a\ncontract: b\nsize: 1\nproducts: {cad: }\nvalid_until: ''\nnote: >\n  for the\n  lab\n"))
	if err != nil || d.Note != "for the lab" || d.ValidUntil != nil {
		t.Errorf("got %+v, %v; want the note on one line, and no expiry", d, err)
	}
}

const smallPool = "name: a\ncontract: b\nsize: 1\nproducts: {cad: }\n"

func TestPoolAsPeopleTypeIt(t *testing.T) {
	for typed, meant := range map[string]string{
		"note:\nsite: ~\nlinger:\nshared:\nvalid_until:\nrestriction:\n#  include_domains: [a.b]\n": "",
		"restriction:\n  include_emails:\n  exclude_emails: [a@b.c]\n":                              "restriction: {exclude_emails: [a@b.c]}",
		"note: cost\u00a0centre\u202f47\u00ad11\tof\u200b IT\n":                                     "note: cost centre 4711 of IT",
		"linger:\u20035\u00a0\nshared: true\u200b\nsite: lyon\u00a0\nnote: \u00a0\n":                "linger: 5\nshared: true\nsite: lyon",
		"restriction:\n\u2002\u00a0exclude_emails:\n\u00a0 -\u00a0a@b.c\u00a0\n":                    "restriction: {exclude_emails: [a@b.c]}",
		"valid_until: 9999-12-31\n": "valid_until: " + signed.Never.Format("2006-01-02T15:04:05Z"),
	} {
		got, err := Format.Read("p.yaml", []byte(smallPool+typed))
		want, _ := Format.Read("p.yaml", []byte(smallPool+meant))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q was read as %+v, %v; want %+v", typed, got, err, want)
		}
	}
	for typed, cause := range map[string]string{
		"site: orléans\n":                                        "without accents",
		"site: le\u00a0mans\n":                                   "U+00A0",
		"linger: 5\u00a0# seconds\n":                             "U+00A0",
		"lin\u00adger: 1\n":                                      "U+00AD",
		"note: cost centre: 4711\n":                              "put quotes around a value that contains a colon",
		"note: |\n  one\n  two\n":                                "write one line",
		"restriction:\n  include_domains:\n  - *.acme.example\n": "put the text in quotes",
	} {
		if _, err := Format.Read("p.yaml", []byte(smallPool+typed)); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: %v, want %s", typed, err, cause)
		}
	}
}

// A file has room for full lists, and for the most products with reservations.
func TestLargePools(t *testing.T) {
	var text strings.Builder
	text.WriteString("name: a\ncontract: b\nsize: 1\nproducts:\n")
	for product := range 256 {
		fmt.Fprintf(&text, "  p%d:\n    reservations:\n", product)
		for n := range 8 {
			fmt.Fprintf(&text, "    - {name: r%d, seats: 1, groups: [g]}\n", n)
		}
		if product < 8 {
			text.WriteString("    restriction:\n      include_emails:\n")
			for n := range 1000 {
				fmt.Fprintf(&text, "        - first.last-%d@example.com\n", n)
			}
		}
	}
	d, err := Format.Read("p.yaml", []byte(text.String()))
	if err != nil || text.Len() > command.MaxYAMLSize || len(d.Products) != 256 ||
		len(d.Products["p7"].Restriction.IncludeEmails) != 1000 {
		t.Errorf("%d bytes: %v", text.Len(), err)
	}
}

// A printed file has the pool's definition, whatever its texts mean to YAML.
func TestPrintedFilesAreReadAgain(t *testing.T) {
	example, err := Format.Read("pool.yaml", []byte(regexp.MustCompile(`(?m)^#(\S|  )`).ReplaceAllString(Example, "$1")))
	if err != nil {
		t.Fatal(err)
	}
	example.Seats[1].OutOfService = nil
	for _, text := range []string{
		"plain", "no", "True", "null", "~", "010", "1.0", "1e3", "0x1f", "2026-01-01", "*.example", "&a", "!a", "a: b",
		"a #b", "- a", "[a]", "{a}",
		"a,b", "'", `"`, `a\nb`, "|", ">", "@a", "%a", "<<", "---", "é", "日本", "a😀", strings.Repeat("long-", 40),
	} {
		d := *example
		d.Note = text
		d.Restriction = &apiv1.Restriction{IncludeUsers: []string{text, "ann"}}
		d.Seats = []apiv1.OwnSeat{{Name: "rig-a", Values: map[string]string{"address": text}}}
		if signed.CheckName("", text) == nil {
			d.Products = map[string]apiv1.PoolProduct{text: {Reservations: []apiv1.Reservation{{Name: text, Seats: 1}}}}
		}
		file := Print(d)
		got, err := Format.Read("pool.yaml", file)
		if err != nil {
			t.Errorf("%q: the printed file can't be read: %v\n%s", text, err, file)
		} else if changes := noun.Changes(d, got); changes != nil {
			t.Errorf("%q: printing and reading changed the pool: %v\n%s", text, changes, file)
		}
	}
}
