package report_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/stats"
	"github.com/licet/licet/internal/testsupport/fsmtest"
)

// C12: 10 seats cost 100 euros in 10 hours. Lyon has 2 of them and Nice 6, so Nice pays more for fewer hours.
func TestStatementByDepartment(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 10)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 2}))
	f.PutPool(solverPool(&fsmpb.Pool{Name: "nice", Size: 6}))
	putGroup(f.Recorder, "", "CAD Users", "lyon", "nice", "guest")
	putGroup(f.Recorder, "", "Design", "lyon")
	putGroup(f.Recorder, "", "dept-7", "nice")
	f.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "solver", User: "guest"}))
	f.work("lyon", 6)
	f.work("nice", 4)

	question := report.Question{Kind: "seat-hours", GroupBy: "department"}
	if notes := fmt.Sprint(f.ask(question).Notes); !strings.Contains(notes, "no department is charged") {
		t.Errorf("without departments, the notes are %s", notes)
	}
	if got := f.bill("department", core.Span{}); got != "=80 unused=20" {
		t.Errorf("without departments, the bill is %s", got)
	}

	f.must(fsmtest.DepartmentsBody(" design,DEPT-*, Slaes,"))
	a := f.ask(question)
	header, rows := reportnoun.Statement(reporttest.Epoch, "department", a)
	got := []string{strings.Join(header, "|")}
	for _, row := range rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, noun.FormatValue(cell))
		}
		got = append(got, strings.Join(cells, "|"))
	}
	want := []string{
		"MONTH|DEPARTMENT|PRODUCT|SEAT HOURS|RATE|AMOUNT|TOTAL|CURRENCY",
		"2026-03|(none)|solver|10.00|1.25|12.50||EUR",
		"2026-03|Design|solver|6.00|1.25|7.50||EUR",
		"2026-03|dept-7|solver|4.00|15|60.00||EUR",
		"2026-03|(unused)|solver|0.00||20.00||EUR",
		"2026-03|(none)|(all)||||12.50|EUR",
		"2026-03|Design|(all)||||7.50|EUR",
		"2026-03|dept-7|(all)||||60.00|EUR",
		"2026-03|(unused)|(all)||||20.00|EUR",
		"2026-03|(total)|(all)||||100.00|EUR",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the statement, -want +got:\n%s", diff)
	}
	if fmt.Sprint(a.Totals) != "[{ 12.5} {Design 7.5} {dept-7 60}]" {
		t.Errorf("the totals are %v", a.Totals)
	}
	if len(a.Notes) != 1 || !strings.Contains(a.Notes[0], `"slaes"`) {
		t.Errorf("the notes are %q, want one about the mistyped name", a.Notes)
	}
}

func TestStatementCSV(t *testing.T) {
	t.Parallel()
	answer := &report.Answer{Charges: []report.Charge{{SeatHours: 2886.444, Amount: 8587.14, Rate: 2.974989}}}
	header, rows := reportnoun.StatementCSV(reporttest.Epoch, "cost-centre", answer)
	// 2,886.44 times this rate is 8,587.14.
	if got := noun.FormatValue(rows[0][4]); got != "2.974993417" {
		t.Errorf("the rate is %s", got)
	}

	notes := ""
	for _, row := range rows[1:] {
		if len(row) != len(header) || row[0] != nil {
			t.Fatalf("a note has the row %q", row)
		}
		notes += fmt.Sprint(row[len(row)-1])
	}
	if !strings.Contains(notes, "belong to no cost centre") {
		t.Errorf("the notes are %s", notes)
	}
}

// M1: a hosted customer learns nothing of the cluster's departments.
func TestDepartmentsAreTheClusters(t *testing.T) {
	t.Parallel()
	n := newOffice(t, rules.Newest)
	putGroup(n.Recorder, "Acme", "wings", "ann")
	n.must(fsmtest.DepartmentsBody("secret"))
	n.RequestSeats("lyon", "ann", 1)
	n.Wait(time.Hour)

	s := n.source()
	s.State = n.State.View().ForCustomer("Acme")
	if got, a := charged(t, s, "department", core.Span{}); got != "wings=1" || a.Notes != nil {
		t.Errorf("the charges are %s, with the notes %q", got, a.Notes)
	}
}

func TestDepartmentsAreChecked(t *testing.T) {
	t.Parallel()
	n := newOffice(t, rules.Revision9)
	longest := strings.Repeat("abc,", 1000)
	for list, valid := range map[string]bool{longest: true, longest + "d": false, "a; b": false, "a\nb": false} {
		if refusal := n.Do(fsmtest.DepartmentsBody(list)).Refusal; (refusal == nil) != valid {
			t.Errorf("%.20q, of %d bytes: %v", list, len(list), refusal)
		}
	}
}

// C12, P3: the statistics keep the hours in which an expired pool was not used, and nobody pays for them.
func TestUnusedHoursOfAnExpiredPool(t *testing.T) {
	t.Parallel()
	f := newFirm(t)
	f.buySolvers("a", 4)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 3, ValidUntilMs: hourAt(2).Add(30 * time.Minute).UnixMilli()}))
	f.work("lyon", 1)
	f.Wait(49 * time.Hour)
	f.PutPool(solverPool(&fsmpb.Pool{Name: "lyon", Size: 3}))
	f.upkeep()
	f.restart() // the hours now come from the files

	span := core.Span{From: hourAt(0), To: hourAt(40)}
	for _, source := range []report.Source{f.source(), f.rowsAlone()} {
		hours, err := source.Hours(span, stats.PerPoolProduct)
		var expired time.Duration
		for _, hour := range hours {
			expired += hour.ExpiredTime()
		}
		if err != nil || len(hours) != 40 || expired.Hours() != 37.5 {
			t.Errorf("got %d hours with %s expired, want 40 with 37.5 hours: %v", len(hours), expired, err)
		}
	}
	if got := f.bill("user", span); got != "lyon=7.5 unused=152.5" {
		t.Errorf("the bill is %s", got)
	}
}
