package accountlist

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/accounts"
)

// latin is a text as Windows-1252 and its relatives have it: each letter here is one byte there.
func latin(text string) string {
	var file []byte
	for _, r := range text {
		file = append(file, byte(r))
	}
	return string(file)
}

// TestRefusals: what has two readings, or none, is refused by its line, and with the cause.
func TestRefusals(t *testing.T) {
	for name, test := range map[string]struct {
		file string
		line int
		says string
	}{
		"nothing":              {"", 0, "empty"},
		"no header":            {"ann,primary\nbob,primary\n", 0, "header"},
		"no area":              {"name,state\nann,Yes\n", 0, "area"},
		"no accounts":          {"\n\nname,area\n,\n", 0, "line 3"},
		"two names":            {"name,Name,area\nann,Ann,primary\n", 1, `"Name"`},
		"two logins":           {"uid,mail,area\nann,ann@acme.example,primary\n", 1, `"mail"`},
		"full names":           {"Name;Type;Description\nAnn Adler;User;\nBob Example;User;\n", 1, "full names"},
		"rounded by Excel":     {"name,area\n1.23457E+11,primary\n", 2, "rounded"},
		"two states":           {"name,area,Status,status\nann,primary,Yes,No\n", 1, "status"},
		"a header sorted in":   {"ann,primary\nbob,primary\nname,area\nzoe,primary\n", 1, "line 3"},
		"unknown word":         {"name,area,Status\nann,primary,active\nbob,primary,on leave\n", 3, "Status"},
		"nothing said":         {"name,area,active\nann,primary,\n", 2, "active"},
		"yes to what":          {"name,area,Employee status\nann,primary,Yes\n", 2, "Employee status"},
		"said elsewhere":       {"name,area,Remarks\nann,primary,\nbob,primary,Inactive\n", 3, "Remarks"},
		"columns out of place": {"name,area,state\nDoe, Jane,primary,Yes\n", 2, "quotes"},
		"no area in a row":     {"name,area\nann,primary\n\nbob\n", 4, "area"},
		"half a quote":         {"title\nname,area\nann,primary\n\"bob,primary\ncid,primary\n", 4, "quotation"},
		"no name":              {"name,area\n=cmd(),primary\n", 2, "cmd"},
		"two encodings":        {"name,area\nchlo\u00e9,primary\n" + latin("zo\u00e9,primary\n"), 3, "CSV UTF-8"},
		"Cyrillic":             {latin("name,area\nann,primary\n\u00c8\u00e2\u00e0\u00ed,primary\n"), 3, "CSV UTF-8"},
		"of a Mac":             {latin("name,area\nchlo\u008e,primary\n"), 2, "CSV UTF-8"},
		"of DOS":               {latin("name,area\nchlo\u0082,primary\n"), 2, "CSV UTF-8"},
		"unmarked UTF-16":      {"a\x00n\x00n\x00\n\x00", 1, "without a byte-order mark"},
		"no text":              {"name,area\nann,primary\n\x00\xff", 3, "binary data"},
		"a workbook":           {string(packed(t, map[string]string{"xl/workbook.xml": "<workbook/>"})), 0, "Excel workbook (.xlsx)"},
		"an old workbook":      {"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", 0, "(.xls)"},
		// These formats store their type at the start of the archive, without compression.
		"a LibreOffice sheet":    {"PK\x03\x04mimetypeapplication/vnd.oasis.opendocument.spreadsheet", 0, "(.ods)"},
		"a LibreOffice text":     {"PK\x03\x04mimetypeapplication/vnd.oasis.opendocument.text", 0, "ZIP"},
		"a web page called .xls": {"\ufeff <html><table>", 0, "HTML"},
		"more than a list may be": {
			"name,area\n" + strings.Repeat("ann,primary\n", accounts.MaxListed+1), 0,
			"more than the maximum of 250000 users",
		},
	} {
		list, err := Read([]byte(test.file), Options{})
		var faults Faults
		if !errors.As(err, &faults) || list != nil {
			t.Errorf("%s: got %v, %v; want Faults and no list", name, list, err)
			continue
		}
		if faults[0].Line != test.line || !strings.Contains(faults[0].Text, test.says) {
			t.Errorf("%s: %q instead of line %d with %q", name, faults[0], test.line, test.says)
		}
	}
}

// TestWrite: what is written is read again, from the same lines.
func TestWrite(t *testing.T) {
	list := []Account{
		{"ann", "primary", "7, a", false, false, 3},
		{"Chloé, 2", "extranet", "", true, false, 4},
		{"dan", "primary", "", true, true, 1000},
	}
	got, err := Read(Write(list), Options{})
	if err != nil || fmt.Sprint(got.Accounts) != fmt.Sprint(list) {
		t.Fatalf("reading a written list: got %v, %v; want %v", got, err, list)
	}
}

// TestAssumed: whoever sends a list that is not UTF-8 is told what was made of it.
func TestAssumed(t *testing.T) {
	list, err := Read([]byte(latin("name,area\nann,primary\nchlo\u00e9,primary\n")), Options{})
	if err != nil || list.Accounts[1].Name != "chloé" || !strings.Contains(list.Notes[0], `line 3 has "chloé"`) {
		t.Fatalf("Windows-1252: got %+v, %v; want chloé and a note about line 3", list, err)
	}
}

// TestMixedEncodings: a list that was put together of two files is refused by its lines; one line may look like UTF-8 in part.
func TestMixedEncodings(t *testing.T) {
	_, err := Read([]byte("name,area\nchloé,primary\n"+latin("jörg,primary\n")), Options{})
	if err == nil || !strings.Contains(err.Error(), "line 3: this line is not UTF-8, but line 2 is") {
		t.Errorf("mixed encodings: got %v, want an error that line 3 is not UTF-8", err)
	}
	list, err := Read([]byte(latin("name,area,state\naß\u00a0,primary,Yes\u00a0\n")), Options{})
	if err != nil || list.Accounts[0].Name != "aß" {
		t.Errorf("no-break spaces: got %+v, %v; want the name aß", list, err)
	}
}

// TestCost: a list ten times as long takes ten times the memory, whether it is right or all wrong.
func TestCost(t *testing.T) {
	for name, row := range map[string]string{"right": "somebody-%05d,primary,Yes\n", "wrong": "somebody-%05d,primary,perhaps\n"} {
		cost := func(rows int) float64 {
			var file strings.Builder
			file.WriteString("name,area,account state\n")
			for n := range rows {
				fmt.Fprintf(&file, row, n)
			}
			text := []byte(file.String())
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			if _, err := Read(text, Options{}); (err != nil) != (name == "wrong") {
				t.Fatal(err)
			}
			runtime.ReadMemStats(&after)
			return float64(after.TotalAlloc - before.TotalAlloc)
		}
		cost(10)
		if short, long := cost(accounts.MaxInline/10), cost(accounts.MaxInline); long > 15*short { // slices grow in steps
			t.Errorf("%s: %d accounts take %.1f times the memory of a tenth of them", name, accounts.MaxInline, long/short)
		}
	}
}

// Earlier releases don't remove escapes, and every release takes the address out of a recipient.
func TestWriteLeavesOutWhatANodeCouldMisread(t *testing.T) {
	for _, a := range []Account{{Name: "a;=1"}, {Name: "ann@acme.example (admin)"}, {Name: "ann", ExternalID: "-x"}} {
		a.Line = 2
		if text := Write([]Account{a}); text != nil {
			t.Errorf("%+v was written as %s", a, text)
		}
	}
}

func TestNamelessRowNamesTheOption(t *testing.T) {
	_, err := Read([]byte("mail,externalId\nann@x,1\n,2\n"), Options{Area: "primary", DisplayName: Option.Flag})
	if !strings.Contains(fmt.Sprint(err), `select the column "mail" with --name-column`) {
		t.Errorf("got %v", err)
	}
}
