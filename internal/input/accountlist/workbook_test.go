package accountlist

import (
	"fmt"
	"strings"
	"testing"
)

func textCell(text string) string {
	return `<c t="inlineStr"><is><t>` + escaped(text) + `</t></is></c>`
}

func textRow(cells ...string) string {
	row := "<row>"
	for _, text := range cells {
		row += textCell(text)
	}
	return row + "</row>"
}

// workbookOf packs one sheet. Its style 1 has the format: a code, or the number of a built-in one.
func workbookOf(t *testing.T, rows, format string) []byte {
	id := "164"
	if number, ok := strings.CutPrefix(format, "built-in "); ok {
		id = number
	}
	return packed(t, map[string]string{
		"xl/workbook.xml":          "<workbook/>",
		"xl/worksheets/sheet1.xml": "<worksheet><sheetData>" + rows + "</sheetData></worksheet>",
		"xl/styles.xml": `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="` + escaped(format) + `"/></numFmts>` +
			`<cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs><xf numFmtId="0"/><xf numFmtId="` + id + `"/></cellXfs></styleSheet>`,
	})
}

// A name is what the sheet shows, or its row is refused.
func TestShownNames(t *testing.T) {
	const formatted = "line 2: name: the cell is formatted as a date…"
	for _, test := range []struct{ cell, format, want string }{
		{`<c><v>100234.0</v></c>`, "", "100234"},
		{`<c><v>1.0023456E7</v></c>`, "", "10023456"},
		{`<c><v>123456789012345</v></c>`, "", "123456789012345"},
		{`<c><v>1.23456789012345E14</v></c>`, "", "123456789012345"},
		{`<c><v>1.1000000000000001</v></c>`, "", "1.1"},
		{`<c><v>1.23456789012345E+18</v></c>`, "", "line 2: name: a spreadsheet has rounded…"},
		{`<c s="1"><v>4711</v></c>`, "000000", "004711"},
		{`<c s="1"><v>12345678.0</v></c>`, "000000", "12345678"},
		{`<c s="1"><v>47</v></c>`, `"E-"0000`, "E-0047"},
		{`<c s="1"><v>47</v></c>`, `[Blue][$-409]\u#00_);\(0\)`, "u47"},
		{`<c s="1"><v>1234567</v></c>`, `00\-0000`, "123-4567"},
		{`<c s="1"><v>47</v></c>`, `"u"General`, "u47"},
		{`<c s="1"><v>47.0</v></c>`, "built-in 49", "47"},
		{`<c s="1"><v>46.6</v></c>`, "built-in 1", "47"},
		{`<c s="1"><v>46082</v></c>`, "built-in 14", formatted},
		{`<c s="1"><v>46082</v></c>`, "mmm-yy", formatted},
		{`<c s="1"><v>100234</v></c>`, "#,##0", formatted},
		{`<c s="1"><v>100234</v></c>`, "[<99]00;0", formatted},
		{`<c s="1" t="str"><v>ann</v></c>`, `@"@x"`, "ann@x"},
		{`<c s="1" t="str"><v>007.0</v></c>`, "000000", "007.0"},
		{textCell("ann_x000D_"), "", "ann"},
		{textCell("a_x005F_x0041_b"), "", "a_x0041_b"},
		{textCell("zo_x00EB__xD840__xDC00_"), "", "zoë\U00020000"},
		{`<c t="str"><f>LOWER(B2)</f><v>ann</v></c>`, "", "ann"},
		{`<c><f>LOWER(B2)</f><v/></c>`, "", "line 2: name: the cell has a formula without a result…"},
		{`<c t="e"><f>X()</f><v>#N/A</v></c>`, "", `line 2: name: the cell shows the error "#N/A"…`},
		// Columns that are not used may have anything.
		{textCell("ann") + `<c s="1"><v>46082</v></c><c t="e"><v>#REF!</v></c>`, "built-in 14", "ann"},
	} {
		file := workbookOf(t, textRow("name")+"<row>"+test.cell+"</row>", test.format)
		if got := brief(ReadAny(file, Options{Area: "primary"})); !matches(got, test.want) {
			t.Errorf("%s as %s: %s", test.cell, test.format, got)
		}
	}
}

func TestShownStates(t *testing.T) {
	for _, test := range []struct{ title, on, off, format string }{
		{"active", `<c><v>1.0</v></c>`, `<c><v>0.0</v></c>`, ""},
		{"active", `<c t="b"><v>1</v></c>`, `<c t="b"><v>0</v></c>`, ""},
		{"active", `<c s="1"><v>1</v></c>`, `<c s="1"><v>0</v></c>`, "0.00"},
		{"Employee status", `<c s="1"><v>1</v></c>`, `<c s="1"><v>0</v></c>`, `"active";;"blocked"`},
		{"userAccountControl", `<c s="1"><v>66048.0</v></c>`, `<c><v>514.0</v></c>`, "#,##0"},
	} {
		rows := textRow("name", test.title) + "<row>" + textCell("ann") + test.on + "</row><row>" + textCell("bob") + test.off + "</row>"
		if got := brief(ReadAny(workbookOf(t, rows, test.format), Options{Area: "primary"})); got != "ann !bob" {
			t.Errorf("%+v: got %s, want ann active and bob blocked", test, got)
		}
	}
}

func TestSheets(t *testing.T) {
	book := func(sheets ...string) []byte {
		parts := map[string]string{}
		var names, links string
		for n := 0; n < len(sheets); n += 2 {
			names += fmt.Sprintf(`<sheet %s r:id="r%d"/>`, sheets[n], n)
			links += fmt.Sprintf(`<Relationship Id="r%d" Target="/xl/worksheets/sheet%d.xml"/>`, n, n)
			parts[fmt.Sprintf("xl/worksheets/sheet%d.xml", n)] = "<worksheet>" + sheets[n+1] + "</worksheet>"
		}
		parts["xl/workbook.xml"], parts["xl/_rels/workbook.xml.rels"] = "<workbook>"+names+
			"</workbook>", "<Relationships>"+links+"</Relationships>"
		return packed(t, parts)
	}
	ann, bob := textRow("login")+textRow("ann"), textRow("login")+textRow("bob")
	for name, test := range map[string]struct {
		file        []byte
		sheet, want string
	}{
		"two lists": {
			book(`name="Now"`, ann, `name="Old"`, bob), "",
			`the sheets "Now" and "Old" each have a list: choose one with sheet`,
		},
		"one chosen":     {book(`name="Now"`, ann, `name="Old"`, bob), "old", "bob"},
		"no such sheet":  {book(`name="Now"`, ann), "New", `sheet is "New", but the workbook has the sheets "Now"`},
		"one hidden":     {book(`name="Old" state="hidden"`, bob, `name="Now"`, ann), "", "ann"},
		"one with areas": {book(`name="Old"`, bob, `name="Now"`, textRow("name", "area")+textRow("ann", "primary")), "", "ann"},
		"no list":        {book(`name="Notes"`, textRow("Notes")), "", "in its first 50 rows, no sheet of the workbook has a header…"},
		"no shared text": {
			book(`name="A"`, `<row><c r="B7" t="s"><v>0</v></c></row>`), "",
			`the workbook is damaged (the cell "B7" has no text)…`,
		},
		"a far column": {
			book(`name="A"`, `<row><c r="ZZZ1"><v>1</v></c></row>`), "",
			`line 1: the cell "ZZZ1" is beyond the maximum of 1000 columns…`,
		},
		"a far row": {
			book(`name="A"`, ann+`<row r="2000000000"/>`), "",
			"the workbook is damaged (the row after row 2 is out of place)…",
		},
		"cut off": {book(`name="A"`, ann+`<row>`), "", "the workbook is damaged…"},
	} {
		if got := brief(ReadAny(test.file, Options{Sheet: test.sheet, Area: "primary"})); !matches(got, test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
	list, err := ReadAny(book(`name="Now"`, ann+`<row hidden="1">`+textCell("bob")+"</row>"), Options{Area: "primary"})
	got := brief(list, err)
	if got != "ann bob" || !strings.HasPrefix(list.ColumnSummary, `sheet "Now"`) ||
		fmt.Sprint(list.Notes) != "[hidden rows were read too: 1]" {
		t.Errorf("got %s, %+v; want ann and bob from the sheet Now, and a note about one hidden row", got, list)
	}
}
