package history

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	reports "github.com/licet/licet/internal/report"
)

var terminal = []string{"LICET_FORCE_TTY=80", "TZ=UTC", "LANG=C"}

// trailNode has 400 entries. Every tenth is a change, and the others are runs of the scheduled tasks that did nothing.
func trailNode(t *testing.T) []string {
	t.Helper()
	const last = 400
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		number := func(name string) int { n, _ := strconv.Atoi(r.URL.Query().Get(name)); return n }
		to := last
		if number("before") > 0 {
			to = number("before") - 1
		}
		from := max(to-number("limit")+1, 1)
		if r.URL.Query().Has("after") {
			from, to = number("after")+1, min(number("after")+number("limit"), last)
		}

		var list apiv1.AuditList
		for seq := uint64(from); seq <= uint64(to); seq++ {
			row := apiv1.AuditRow{Seq: seq, Time: time.Now(), Kind: "expire", Outcome: "ok", Subject: []byte("{}")}
			if seq%10 == 0 {
				row.Kind, row.Actor, row.Subject = "delete_pool", "ann", []byte(`{"pool":"lab"}`)
			}
			list.Rows = append(list.Rows, row)
		}
		if from > 1 {
			list.Previous = uint64(from)
		}
		if to < last {
			list.Next = uint64(to)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(list)
	}))
	t.Cleanup(node.Close)
	return append(commandtest.EnvironFor(node), terminal...)
}

func TestAuditListSkipsBookkeepingAndLosesNoEntry(t *testing.T) {
	env := trailNode(t)
	for args, want := range map[string]string{
		"--limit 3":              "380 390 400 --before 380",
		"--limit 3 --before 380": "350 360 370 --before 350",
		"--limit 3 --before 25":  "10 20",
		"--limit 3 --after 10":   "20 30 40 --after 40",
		"--limit 3 --after 385":  "390 400",
		"--limit 3 --all":        "398 399 400 --before 398",
	} {
		got := run(t, env, strings.Fields("audit list "+args)...)
		found := regexp.MustCompile(`(?m)^\d+|--\w+ \d+`).FindAllString(got.Out+got.Err, -1)
		if strings.Join(found, " ") != want || !strings.Contains(got.Out, "ann deleted pool lab.") {
			t.Errorf("%s: got %+v, want %s", args, got, want)
		}
	}
}

// The row of a pool agrees with the days that a spreadsheet gets.
func TestSparklineSumsUpTheDays(t *testing.T) {
	usage := []string{"report", "usage", "--from", "2026-07-01", "--file", officeFile(t)}
	days, err := csv.NewReader(strings.NewReader(run(t, []string{"LICET_OUTPUT=csv"}, usage...).Out)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	pool := days[1][0]
	days = slices.DeleteFunc(days[1:], func(day []string) bool { return day[0] != pool })
	peak, denials, idle := 0, 0, ""
	for _, day := range days {
		dayPeak, _ := strconv.Atoi(day[2])
		dayDenials, _ := strconv.Atoi(day[5])
		peak, denials = max(peak, dayPeak), denials+dayDenials
		idle += map[bool]string{true: "_", false: "[^_]"}[dayPeak == 0]
	}

	got := run(t, append(terminal, "LICET_FORCE_TTY=200"), usage...).Out
	want := fmt.Sprintf(`(?m)^%s +%d +[\d.]+ +\d+ +%d  %s$`, pool, peak, denials, idle)
	if !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("no row matches %s:\n%s", want, got)
	}
}

func TestChargesHaveTotals(t *testing.T) {
	report := &reports.Answer{
		Currency: "EUR",
		Charges: []reports.Charge{
			{Payer: "lyon", Product: "cad", Amount: 1000.1},
			{Payer: "lyon", Product: "cam", Amount: 0.2},
			{Payer: "paris", Product: "cad", Amount: 20},
		},
		Costs: []reports.Cost{{Product: "cad", Unused: 300}},
	}
	show := func(s *command.Session) error {
		return s.PrintValue(nil, func(p *command.Page) { showCharges(p, "site", report) })
	}
	got := commandtest.CommandRunner(command.Verb{Name: "x", Run: show}.Command)(t, terminal, "x")
	want := "lyon 1,000.30 EUR paris 20.00 EUR (unused) 300.00 EUR Total 1,320.30 EUR"
	if !strings.HasSuffix(strings.Join(strings.Fields(got.Out), " "), want) {
		t.Errorf("got %+v, want the totals %s", got, want)
	}
}
