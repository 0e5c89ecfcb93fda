package accountlist

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"
)

// TestAnyForm: a list imports the same accounts in whatever form people, spreadsheets and directories save it.
func TestAnyForm(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := drawList(t)
		rows, head := drawRows(t, want)
		var file []byte
		if rapid.Bool().Draw(t, "workbook") {
			file = drawWorkbook(t, rows)
		} else {
			file = drawText(t, rows)
		}
		got, err := ReadAny(file, Options{})
		if err != nil {
			t.Fatalf("a valid list was rejected: %v\n%s", err, file)
		}
		if len(got.Accounts) != len(want) {
			t.Fatalf("%d accounts instead of %d:\n%s", len(got.Accounts), len(want), file)
		}
		line := head
		for i, a := range got.Accounts {
			if a.Line <= line {
				t.Fatalf("line %d follows line %d", a.Line, line)
			}
			line, a.Line = a.Line, 0
			a.Inactive = false // the heading decides this
			if a != want[i] {
				t.Fatalf("%+v instead of %+v:\n%s", a, want[i], file)
			}
		}
	})
}

func drawList(t *rapid.T) []Account {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Account {
		return Account{
			Name: rapid.StringMatching(`[a-zé][a-z0-9éüñß]{0,3}(@acme\.example|, [a-z]{3}|; x|-"q"|)`).
				Filter(func(name string) bool { return isPlausibleWindows1252(name) }).Draw(t, "name"),
			Area:    rapid.SampledFrom([]string{"primary", "extranet"}).Draw(t, "area"),
			Blocked: rapid.Bool().Draw(t, "blocked"),
		}
	}), 1, 8).Draw(t, "list")
}

// drawRows lays a list out as a sheet, and returns how many rows there are up to the header.
func drawRows(t *rapid.T, list []Account) (rows [][]string, head int) {
	pick := func(label string, words ...string) string { return rapid.SampledFrom(words).Draw(t, label) }
	state := rapid.SampledFrom([]struct {
		header, active, inactive []string
	}{
		{
			[]string{"account state", "Account State", "STATUS", "Enabled", "accountEnabled", "is_active", "Aktiv"},
			[]string{"Yes", "yes", "TRUE", "1", "active", "WAHR", "Oui"},
			[]string{"No", "NO", "False", "0", "Blocked", "FALSCH", "inactif"},
		},
		{[]string{"disabled", "Blocked", "Gesperrt", "account suspended"}, []string{"No", "false", "Nein"}, []string{"Yes", "True", "Ja"}},
		{[]string{"STATE", "Employee status"}, []string{"active", "Aktiv"}, []string{"blocked (limit)", "blocked (admin)", "inactive"}},
		{[]string{"userAccountControl"}, []string{"512", "66048"}, []string{"514", "66050"}},
	}).Draw(t, "state")
	columns := [][]string{
		{pick("name", "name", "Name", " NAME ", "userPrincipalName", "mail", "E-Mail", "Login")},
		{pick("area", "area", "Area ", "AREA")},
		{pick("state", state.header...)},
	}
	for _, a := range list {
		said := state.active
		if a.Blocked {
			said = state.inactive
		}
		for at, cell := range []string{a.Name, a.Area, pick("says", said...)} {
			columns[at] = append(columns[at], pick("space", "", "", " ")+cell+pick("space", "", "", " ", "\u00a0"))
		}
	}
	for range rapid.IntRange(0, 3).Draw(t, "more columns") {
		more := []string{pick("more", "Department", "Changed", "Phone", "Last active", "")}
		for range list {
			more = append(more, pick("value", "", "R&D", "a\nb", "1,5", "2026-12-31"))
		}
		columns = append(columns, more)
	}
	columns = rapid.Permutation(columns).Draw(t, "order")
	row := func(n int) (cells []string) {
		for _, column := range columns {
			cells = append(cells, column[n])
		}
		return cells
	}
	blank := func(label string) {
		for range rapid.SampledFrom([]int{0, 0, 1, 2}).Draw(t, label) {
			rows = append(rows, make([]string, len(columns)))
		}
	}
	if rapid.Bool().Draw(t, "title") {
		rows = append(rows, append([]string{"Users of the office in Lyon"}, make([]string, len(columns)-1)...))
	}
	blank("above")
	rows = append(rows, row(0))
	head = len(rows)
	for n := range list {
		blank("between")
		rows = append(rows, row(n+1))
	}
	blank("below")
	return rows, head
}

func drawText(t *rapid.T, rows [][]string) []byte {
	var out strings.Builder
	w := csv.NewWriter(&out)
	w.Comma = rapid.SampledFrom([]rune(separators)).Draw(t, "separator")
	if rapid.Bool().Draw(t, "hint") {
		fmt.Fprintf(&out, "sep=%c\n", w.Comma)
	}
	w.UseCRLF = rapid.Bool().Draw(t, "CR LF")
	if err := w.WriteAll(rows); err != nil {
		t.Fatal(err)
	}
	text := out.String()
	if rapid.Bool().Draw(t, "no last line end") {
		text = strings.TrimRight(text, "\r\n")
	}
	encoding := rapid.SampledFrom([]string{
		"UTF-8", "UTF-8 with a mark", "UTF-16", "UTF-16, big end first", "Windows-1252",
	}).Draw(t, "encoding")
	switch encoding {
	case "UTF-8 with a mark":
		return []byte("\ufeff" + text)
	case "UTF-16":
		return encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes, text)
	case "UTF-16, big end first":
		return encoded(t, unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().Bytes, text)
	case "Windows-1252":
		// An ß with a hard space after it is a letter of N'Ko in UTF-8: nobody can tell which one is meant.
		if file := encoded(t, charmap.Windows1252.NewEncoder().Bytes, text); !bytes.Contains(file, []byte("\xdf\xa0")) {
			return file
		}
	}
	return []byte(text)
}

func encoded(t *rapid.T, encode func([]byte) ([]byte, error), text string) []byte {
	file, err := encode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// drawWorkbook packs rows as Excel and other programs do: texts shared or in their cells, places left out or not.
func drawWorkbook(t *rapid.T, rows [][]string) []byte {
	var shared []string
	inline, placed := rapid.Bool().Draw(t, "inline"), rapid.Bool().Draw(t, "places")
	var sheet strings.Builder
	for n, cells := range rows {
		fmt.Fprintf(&sheet, `<row r="%d">`, n+1)
		for at, cell := range cells {
			place := ""
			if placed {
				if cell == "" {
					continue
				}
				place = fmt.Sprintf(` r="%c%d"`, 'A'+at, n+1)
			}
			if inline {
				fmt.Fprintf(&sheet, `<c%s t="inlineStr"><is><t xml:space="preserve">%s</t></is></c>`, place, escaped(cell))
				continue
			}
			if !slices.Contains(shared, cell) {
				shared = append(shared, cell)
			}
			fmt.Fprintf(&sheet, `<c%s t="s" s="1"><v>%d</v></c>`, place, slices.Index(shared, cell))
		}
		sheet.WriteString("</row>")
	}
	var texts strings.Builder
	for i, text := range shared {
		if i%2 == 0 || text == "" || text[0] >= utf8.RuneSelf {
			fmt.Fprintf(&texts, `<si><t xml:space="preserve">%s</t></si>`, escaped(text))
			continue
		}
		fmt.Fprintf(&texts,
			`<si><r><t xml:space="preserve">%s</t></r><r><rPr><b/></rPr><t xml:space="preserve">%s</t></r><rPh><t>aloud</t></rPh></si>`,
			escaped(text[:1]), escaped(text[1:]))
	}
	return packed(t, map[string]string{
		"xl/workbook.xml":      `<workbook/>`,
		"xl/sharedStrings.xml": `<sst xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main">` + texts.String() + `</sst>`,
		"xl/worksheets/sheet1.xml": `<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>` +
			sheet.String() + `</sheetData></worksheet>`,
		"xl/worksheets/sheet2.xml": `<worksheet><sheetData><row><c t="inlineStr"><is><t>Notes</t></is></c></row></sheetData></worksheet>`,
	})
}

func escaped(text string) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", `"`, "&quot;").Replace(text)
}

type fataler interface{ Fatal(args ...any) }

func packed(t fataler, parts map[string]string) []byte {
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, text := range parts {
		w, err := archive.Create(name)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}
