package sheet

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// What spreadsheets would compute is a text in CSV, also where they take semicolons for separators. Numbers stay
// numbers.
func TestHarmless(t *testing.T) {
	for cell, want := range map[string]string{
		"=1+1": "'=1+1", "@SUM(A1)": "'@SUM(A1)", "+cmd|' /C calc'!A0": "'+cmd|' /C calc'!A0", "-inf": "'-inf",
		"ann;=1+1": "ann;'=1+1", "＝1": "'＝1", "ann;'=1": "ann;''=1", "'ann": "'ann",
		"-5": "-5", "+2": "+2", "-0.25": "-0.25", "a=b": "a=b", "ann-marie": "ann-marie", "": "",
	} {
		if got := EscapeFormula(cell); got != want {
			t.Errorf("%q became %q instead of %q", cell, got, want)
		}
	}
}

func TestCSVRow(t *testing.T) {
	cells := []string{"ann", "Doe, Jane", "a;=1+1", `"x"`, " y", "1\n2", "", "'-5"}
	row := CSVRow(cells)
	if want := `ann,"Doe, Jane","a;'=1+1","""x"""," y","1` + "\n" + `2",,''-5`; row != want {
		t.Errorf("%s instead of %s", row, want)
	}
	if got, err := ReadCSV([]byte(row)); err != nil || !slices.Equal(got[0], cells) {
		t.Errorf("reading the row back: got %q, %v; want %q", got, err, cells)
	}
}

// ECMA-376, ST_Xstring: text that looks like a character code has its first underscore escaped.
func TestCharacterCodesStayText(t *testing.T) {
	for cell, want := range map[string]string{
		"svc_x0041_b": "svc_x005F_x0041_b", "_x0041_x004a_": "_x005F_x0041_x005F_x004a_",
		"a_x41_b_x0041": "a_x41_b_x0041",
	} {
		if cells := worksheetOf(t, [][]string{{cell}}); !bytes.Contains(cells, []byte(">"+want+"<")) {
			t.Errorf("%s became %s, want %s", cell, cells, want)
		}
	}
}

func TestNamesStayTextInEachTable(t *testing.T) {
	cells := worksheetOf(t,
		[][]string{{"COST CENTRE", "PRODUCT", "SEAT HOURS"}, {"4100.10", "360", "1.5"}},
		[][]string{{"Users", "Cost centre", "Person"}, {"2", "4100.1", "1007"}},
	)
	numbers := strings.Join(regexp.MustCompile(`<v>[^<]*`).FindAllString(string(cells), -1), "")
	if numbers != "<v>1.5<v>2" || !bytes.Contains(cells, []byte(">4100.10</t>")) {
		t.Errorf("the worksheet is %s; want only 1.5 and 2 as numbers, and 4100.10 as text", cells)
	}
}

func worksheetOf(t *testing.T, tables ...[][]string) (cells []byte) {
	t.Helper()
	var sheets []Table
	for _, rows := range tables {
		sheets = append(sheets, TextTable("Users", rows))
	}
	workbook := mustWrite(t, nil, sheets...)
	for i := range tables {
		cells = append(cells, partOf(t, workbook, fmt.Sprint("worksheets/sheet", i+1))...)
	}
	return cells
}
