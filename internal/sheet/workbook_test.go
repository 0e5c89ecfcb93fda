package sheet

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func partOf(t *testing.T, workbook []byte, name string) []byte {
	t.Helper()
	archive, err := zip.NewReader(bytes.NewReader(workbook), int64(len(workbook)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := fs.ReadFile(archive, "xl/"+name+".xml")
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func mustWrite(t *testing.T, notes []string, tables ...Table) []byte {
	t.Helper()
	workbook, err := Workbook(notes, tables...)
	if err != nil {
		t.Fatal(err)
	}
	return workbook
}

func textsOf(t *testing.T, workbook []byte, sheet int) []string {
	t.Helper()
	var parsed struct {
		Texts []string `xml:"sheetData>row>c>is>t"`
	}
	if err := xml.Unmarshal(partOf(t, workbook, fmt.Sprint("worksheets/sheet", sheet)), &parsed); err != nil {
		t.Fatal(err)
	}
	return parsed.Texts
}

func TestWorkbookForFinance(t *testing.T) {
	rows := [][]Cell{{{Text: "Research and development"}, {}, {"1234.50", "EUR"}}}
	workbook := mustWrite(t, []string{"a gap"}, Table{"Charges", []string{"OF", "RATE", "AMOUNT"}, slices.Values(rows)})
	for part, wanted := range map[string][]string{
		"workbook": {`name="Charges"`, `name="Notes"`},
		"worksheets/sheet1": {
			`ySplit="1"`, `state="frozen"`, `<col min="1" max="1" width="30"`,
			`</c><c r="C2" s="3"><v>1234.50</v></c></row></sheetData>`,
		},
		"worksheets/sheet2": {">a gap<"},
		"styles":            {`numFmtId="164" formatCode="#,##0.00 &#34;EUR&#34;"`, `</xf><xf numFmtId="164"`},
	} {
		text := string(partOf(t, workbook, part))
		for _, want := range wanted {
			if !strings.Contains(text, want) || strings.Contains(text, "B2") {
				t.Errorf("%s is %s; want %s, and no cell B2", part, text, want)
			}
		}
	}
}

func TestLongCellLosesNothing(t *testing.T) {
	fits := strings.Repeat("x", 32_767)
	if got := textsOf(t, mustWrite(t, nil, TextTable("A", [][]string{{"H"}, {fits}})), 1); got[1] != fits {
		t.Errorf("a cell at the limit has %d characters left", len(got[1]))
	}

	for _, text := range []string{fits + "x", strings.Repeat("😀", 16_384), strings.Repeat("feature, ", 9000)} {
		workbook := mustWrite(t, nil, TextTable("A", [][]string{{"H"}, {text}}))
		first, rest := textsOf(t, workbook, 1)[1], textsOf(t, workbook, 2)[3:]
		joined, isMarked := strings.CutSuffix(first, "[continued in the sheet Long cells]")
		for row := range slices.Chunk(rest, 3) {
			isMarked = isMarked && row[0] == "A" && row[1] == "A2"
			joined += row[2]
		}
		isTooLong := func(cell string) bool { return len(utf16.Encode([]rune(cell))) > 32_767 }
		if !isMarked || joined != text || slices.ContainsFunc(append(rest, first), isTooLong) {
			t.Errorf("%.9s…: marked: %t, with %d of %d bytes, or a cell is too long",
				text, isMarked, len(joined), len(text))
		}
	}
}

func TestLongTableContinues(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it writes a million rows")
	}
	rows := make([][]string, 1_048_577)
	rows[0], rows[1_048_575], rows[1_048_576] = []string{"H"}, []string{"fits"}, []string{"further"}
	workbook := mustWrite(t, nil, TextTable("A", rows))
	got := fmt.Sprint(textsOf(t, workbook, 1), textsOf(t, workbook, 2), textsOf(t, workbook, 3))
	if want := "[H fits] [H further] [NOTE The sheet A continues in the sheet A 2.]"; got != want {
		t.Errorf("the sheets have %s, want %s", got, want)
	}
}

func TestColumnNames(t *testing.T) {
	for i, want := range map[int]string{0: "A", 25: "Z", 26: "AA", 701: "ZZ", 702: "AAA"} {
		if got := columnName(i); got != want {
			t.Errorf("column %d is %s, want %s", i, got, want)
		}
	}
}
