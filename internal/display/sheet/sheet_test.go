package sheet

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"regexp"
	"strings"
	"testing"
)

// What spreadsheets would compute is a text in CSV, also where they take semicolons for separators. Numbers stay
// numbers.
func TestHarmless(t *testing.T) {
	for cell, want := range map[string]string{
		"=1+1": "'=1+1", "@SUM(A1)": "'@SUM(A1)", "+cmd|' /C calc'!A0": "'+cmd|' /C calc'!A0", "-inf": "'-inf",
		"ann;=1+1": "ann;'=1+1", "＝1": "'＝1",
		"-5": "-5", "+2": "+2", "-0.25": "-0.25", "a=b": "a=b", "ann-marie": "ann-marie", "": "",
	} {
		if got := EscapeFormula(cell); got != want {
			t.Errorf("%q became %q instead of %q", cell, got, want)
		}
	}
}

func TestNamesStayTextInEachTable(t *testing.T) {
	book, err := Workbook(
		[][]string{{"COST CENTRE", "PRODUCT", "SEAT HOURS"}, {"4100.10", "360", "1.5"}},
		[][]string{{"Users", "Cost centre", "Person"}, {"2", "4100.1", "1007"}},
	)
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(book), int64(len(book)))
	if err != nil {
		t.Fatal(err)
	}
	cells, err := fs.ReadFile(archive, "xl/worksheets/sheet1.xml")
	numbers := strings.Join(regexp.MustCompile(`<v>[^<]*`).FindAllString(string(cells), -1), "")
	if err != nil || numbers != "<v>1.5<v>2" || !bytes.Contains(cells, []byte(">4100.10</t>")) {
		t.Errorf("the worksheet is %s, %v; want only 1.5 and 2 as numbers, and 4100.10 as text", cells, err)
	}
}
