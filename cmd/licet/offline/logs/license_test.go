package logs

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/report"
)

// morning returns the lines of sessions that last from 10:00 to 12:00.
func morning(features, holders string) (lines []string) {
	for holder := range strings.FieldsSeq(holders) {
		for feature := range strings.FieldsSeq(features) {
			request := fmt.Sprintf("%q %s", feature, holder)
			lines = append(lines, "10:00 OUT: "+request, "12:00 IN: "+request)
		}
	}
	return lines
}

// needs returns each feature's seats and recommendation, as in "a 9>4(4-7)" or "a in suite".
func needs(t *testing.T, args ...string) string {
	t.Helper()
	got := licet(t, nil, append([]string{"report", "logs", "-o", "json"}, args...)...)
	var a report.LogReport
	if err := json.Unmarshal([]byte(got.Out), &a); err != nil {
		t.Fatal(got)
	}
	var list []string
	for _, x := range a.Features {
		text := x.Feature
		if x.Package != "" {
			text += " in " + x.Package
		}
		if x.Needed != nil {
			text += fmt.Sprintf(" %d>%d", x.Seats, *x.Needed)
		}
		if x.Range != nil {
			text += fmt.Sprintf("(%d-%d)", x.Range.Lowest, x.Range.Highest)
		}
		list = append(list, strings.TrimSpace(text+" "+x.Expires))
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

func TestSharingAndPackages(t *testing.T) {
	// There are eight sessions, four pairs of user and host, three users and two hosts.
	windows := morning("a", "ann@x ann@x ann@x ann@y bob@x bob@x cy@y cy@y")
	jobs := morning("a", "ci@x ci@x ci@x ci@x")
	suite := slices.Concat(morning("all a", "ann@x bob@x"), morning("all b", "cy@x"))
	parts := slices.Concat(morning("a", "ann@x bob@x cy@x di@x ed@x"), morning("b", "flo@x gus@x"))
	const nine = "INCREMENT a loom 1 permanent 9 "
	const all = "INCREMENT all loom 1 permanent 9\nPACKAGE all loom 1 COMPONENTS="
	for name, c := range map[string]struct {
		lines                []string
		license, flags, want string
	}{
		"no rule":            {windows, "", "", "a 0>4(4-8)"},
		"the sessions fit":   {windows, "", "--seats a=8", "a 8>8(4-8)"},
		"they don't fit":     {windows, "", "--seats a=7", "a 7>4"},
		"nothing fits":       {windows, "", "--seats a=3", "a"},
		"jobs":               {jobs, "", "", "a 0>4(1-4)"},
		"a holder is denied": {slices.Concat(jobs, []string{`11:00 DENIED: "a" ci@x` + noSeat}), "", "", "a 0>5"},
		"no sharing":         {windows, nine, "", "a 9>8"},
		"user and host":      {windows, nine + "DUP_GROUP=UH", "--seats a=6", "a 6>4"},
		"display":            {windows, nine + "DUP_GROUP=UHD", "", "a 9>4(4-8)"},
		"user":               {windows, nine + "DUP_GROUP=U", "", "a 9>3"},
		"host":               {windows, nine + "DUP_GROUP=H", "", "a 9>2"},
		"site":               {windows, nine + "DUP_GROUP=SITE", "", "a 9>1"},
		"two to a seat":      {windows, "LICENSE loom a 1 1-may-2026 9 share=uh:2", "", "a 9>5 2026-05-01"},
		"expired":            {windows, "LICENSE loom a 1 1-may-2025 9 share=u", "", "a 0>3 2025-05-01"},
		"a suite":            {suite, all + `"a b c" OPTIONS=SUITE`, "", "a in all, all 9>3, b in all"},
		"a suite in the log": {
			slices.Concat(suite, []string{"09:00 all (consisting of:\ta", "09:00 b) c"}),
			"", "", "a in all, all 0>3, b in all",
		},
		"a component is bought too": {
			slices.Concat(suite, morning("a", "di@x")),
			all + "\"a b\" OPTIONS=SUITE\n" + nine, "", "a 9>1, all 9>3, b in all",
		},
		"only components are logged": {parts, all + `"a b" OPTIONS=SUITE`, "", "a in all, all 9>7, b in all"},
		"separate seats":             {parts, all + `"a:1:2 b c"`, "--features b", "a in all, all 9>3, b in all"},
	} {
		log := month(t, slices.SortedStableFunc(slices.Values(c.lines), func(a, b string) int {
			return strings.Compare(a[:5], b[:5])
		})...)
		commandtest.Write(t, log+".lic", c.license)
		if got := needs(t, append(strings.Fields(c.flags), log, log+".lic")...); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// The server has lost its second seat after 20 days, and Bob has been denied since.
func TestFewerSeatsThanBefore(t *testing.T) {
	log := month(t, `9:00 OUT: "a" ann@x`, `9:30 OUT: "a" bob@y`, `12:00 IN: "a" ann@x`, `12:30 IN: "a" bob@y`)
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	cut := strings.Index(string(text), "3/21/")
	denied := strings.NewReplacer(`OUT: "a" bob@y`, `DENIED: "a" bob@y`+noSeat, `IN: "a" bob@y`, "")
	commandtest.Write(t, log, string(text[:cut])+denied.Replace(string(text[cut:])))
	if got := needs(t, log, "--seats", "a=1"); got != "a 1>2" {
		t.Error(got)
	}
}
