package logs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/report/logreport"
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

func byTime(lines []string) []string {
	return slices.SortedStableFunc(slices.Values(lines), func(a, b string) int { return strings.Compare(a[:5], b[:5]) })
}

// needs returns each feature's seats and recommendation, as in "a 9>4(4-7)" or "a in suite".
func needs(t *testing.T, args ...string) string {
	t.Helper()
	got := licet(t, nil, append([]string{"report", "logs", "-o", "json"}, args...)...)
	var a logreport.Report
	if err := json.Unmarshal([]byte(got.Out), &a); err != nil {
		t.Fatalf("the report is not JSON (%v): %+v", err, got)
	}
	var list []string
	for _, x := range a.Features {
		text := x.Feature
		if x.Package != "" {
			text += " in " + x.Package
		}
		if x.SeatsNeeded != nil {
			text += fmt.Sprintf(" %d>%d", x.Seats, *x.SeatsNeeded)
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
		log := month(t, byTime(c.lines)...)
		commandtest.WriteFile(t, log+".lic", c.license)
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
	commandtest.WriteFile(t, log, string(text[:cut])+denied.Replace(string(text[cut:])))
	if got := needs(t, log, "--seats", "a=1"); got != "a 1>2" {
		t.Errorf("owned and needed seats are %q, want a 1>2", got)
	}
}

// Four people use the feature a each morning. A bar separates license files.
func TestSeatsAndDoubts(t *testing.T) {
	const four, a, next = "ann@x bob@x cy@x di@x", "INCREMENT a loom 1 permanent ", "INCREMENT a loom 2 permanent "
	const rented = "INCREMENT a loom 1 31-dec-2026 "
	const pack = "PACKAGE p loom 1 COMPONENTS=a:1:2\nINCREMENT p loom 1 permanent "
	const reserve, started = "09:00 RESERVING 3 a/1F licenses for USER_GROUP board", "11:00 Server started on x for: a"
	denied := []string{`11:00 DENIED: "a" ed@x` + noSeat, `11:00 DENIED: "a" flo@x` + noSeat}
	late := []string{`11:30 OUT: "a" ed@x`, `13:00 IN: "a" ed@x`}
	for name, c := range map[string]struct {
		lines                       []string
		licenses, flags, want, says string
	}{
		"fewer seats next year": {nil, a + "2 START=1-jan-2027", "", "a 2>4", "buy 2 more"},
		"unknown reservations":  {nil, a + "9", "", "a 9>4", "add --status"},
		"reservations": {
			[]string{reserve, reserve, "09:00 RESERVE a for USER zoe"},
			a + "8", "", "a 8>8(4-8)", "If the reserved seats are in use",
		},
		"reservations in use":     {[]string{reserve}, a + "4", "", "a 4>4", "3 reserved seats"},
		"reservations removed":    {[]string{reserve, "09:30 FLEXlm version 9"}, a + "9", "", "a 9>4", "add --status"},
		"two files":               {nil, a + "4|" + next + "4", "", "a 8>4", "sum of 2 license files"},
		"denials refute the sum":  {denied, a + "4|" + next + "5", "", "a 4>6", "only the file with 4"},
		"the peak proves the sum": {denied, a + "3|" + next + "1", "", "a 4>6", "buy 2 more"},
		"the user knows the sum":  {denied, a + "4|" + next + "1", "--seats a=5", "a 5>6", "buy 1 more"},
		"a package in two files":  {denied, pack + "2|" + pack + "3", "", "a in p, p 2>3", "only the file"},
		"a package's seats":       {nil, pack + "9", "--seats p=1", "a in p, p 1>2", "You need 4 seats, so buy 2"},
		"a typo":                  {nil, a + "9\n" + a + "1O", "", "a 9>4", "unreadable: "},
		"permanent":               {nil, a + "9", "", "a 9>4", "9 seats is permanent"},
		"a restart":               {append(late, started), "", "", "a 0>4", ""},
		"a reread":                {append(late, "11:00 Rereading license file...", started), "", "", "a 0>5", ""},
		"used together": {
			append(morning("b", four), denied...), a + "4", "--seats b=9 --features b", "b 9>4(4-6)", "together with a",
		},
		"used by others": {append(morning("b", "v@x w@x y@x z@x"), denied...), a + "4", "--features b", "b 0>4", ""},

		"permanent and rented":          {nil, a + "3\n" + rented + "6", "", "a 9>4 2026-12-31", "renew 1, drop 5"},
		"permanent and too few":         {denied, a + "3\n" + rented + "1", "", "a 4>6 2026-12-31", "order 3: renew 1"},
		"permanent is the reason":       {nil, a + "9", "", "a 9>4", "You own 9 permanent seats. Its usage"},
		"permanent is enough":           {nil, a + "4\n" + rented + "6", "", "a 10>4 2026-12-31", "don't renew"},
		"a file is missing":             {nil, a + "3", "", "a", "other license files"},
		"a file with a rule is missing": {nil, a + "3 DUP_GROUP=UH", "", "a", "other license files"},
		"the user knows the file":       {nil, a + "3", "--seats a=3", "a 3>4", "buy 1 more"},
		"seats have just expired": {
			nil, a + "3\nINCREMENT a loom 1 29-mar-2026 1", "--to 2026-03-30T09:00:00Z", "a 3>4", "buy 1",
		},
		"an overdraft":  {nil, a + "3 OVERDRAFT=1", "", "a 3>4", "buy 1 more"},
		"an empty file": {nil, " \n", "", "a 0>4", "files are empty"},
		"an older daemon": {
			nil, "VENDOR loom\nINCREMENT a old 1 permanent 5\n" + a + "2", "", "a 7>4", "",
		},
		"its unused feature": {
			nil, "VENDOR loom\nINCREMENT b old 1 permanent 5", "--features b", "b", "Nobody has used",
		},
		"another vendor's daemon": {
			nil, "VENDOR kiln\nINCREMENT a kiln 1 permanent 5", "", "a 0>4", "no lines about a",
		},
		"substituted": {
			[]string{denied[0], `11:00 OUT: "b" ed@x`, `11:01 IN: "b" ed@x`},
			a + "4", "--features a", "a 4>4", "left out 30 denials",
		},
	} {
		log := month(t, byTime(append(morning("a", four), c.lines...))...)
		args := append(strings.Fields(c.flags), log)
		for i, text := range strings.Split(c.licenses, "|") {
			commandtest.WriteFile(t, fmt.Sprint(log, i), text)
			args = append(args, fmt.Sprint(log, i))
		}
		shown := licet(t, nil, append([]string{"report", "logs", "--details"}, args...)...)
		if got := needs(t, args...); got != c.want || !strings.Contains(shown.Out+shown.Err, c.says) {
			t.Errorf("%s: got %q, want %q and %q in %+v", name, got, c.want, c.says, shown)
		}
	}
}

// Six people on three hosts take turns, so that only one of them works at a time.
func TestNamedLicenses(t *testing.T) {
	var turns []string
	for i := range 6 {
		who := fmt.Sprintf(`"a" user%d@host%d`, i, i%3)
		turns = append(turns, fmt.Sprintf("1%d:00 OUT: %s", i, who), fmt.Sprintf("1%d:30 IN: %s", i, who))
	}
	const a = "INCREMENT a loom 1 permanent "
	const unlisted = ` (User/host not on INCLUDE list for feature. (-39,349))`
	others := []string{`18:00 DENIED: "a" ann@x` + unlisted, `18:00 DENIED: "a" bob@x` + unlisted}
	classroom := byTime(morning("a", "student@1 student@2 student@3 student@4 student@5 student@6 student@7 student@8"))
	for i, line := range classroom {
		classroom[i] = "2" + line[1:] // in the evening
	}
	const expired = "INCREMENT a loom 1 15-mar-2026 "
	const expiredPackage = "INCREMENT p loom 1 15-mar-2026 9 USER_BASED\nPACKAGE p loom 1 COMPONENTS=a"
	for _, c := range []struct {
		license, want string
		more          []string
	}{
		{a + "6", "a 6>1", nil},
		{a + "6 USER_BASED", "a 6>6", nil},
		{a + "9 USER_BASED", "a 9>6", nil},
		{a + "6 USER_BASED", "a 6>6(6-8)", others},
		{a + "9 USER_BASED", "a 9>8", classroom},
		{a + "9 USER_BASED DUP_GROUP=U", "a 9>7", classroom},
		{"LICENSE loom a 1 permanent 9 named_user", "a 9>8", classroom},
		{a + "4 USER_BASED", "a 4>6", nil},
		{expired + "9 USER_BASED", "a 0>6 2026-03-15", nil},
		{expired + "4 USER_BASED\n" + expired + "5", "a 0>5 2026-03-15", nil},
		{expired + "9 USER_BASED\n" + a + "5", "a 5>1", nil},
		{"INCREMENT a loom 1 1-mar-2025 9 USER_BASED\n" + expired + "5", "a 0>1 2026-03-15", nil},
		{a + "18 USER_BASED=9", "a 18>12", nil},
		{a + "3 USER_BASED=6", "a 3>3", nil},
		{a + "6 HOST_BASED", "a 6>3", nil},
		{a + "4 USER_BASED\n" + a + "5", "a 9>5", nil},
		{`LICENSE loom a 1 permanent 9 named_user="9 24"`, "a 9>6", nil},
		{"LICENSE loom a 1 permanent 9 named_user", "a 9>6", nil},
		{"PACKAGE p loom 1 COMPONENTS=a:1:2\nINCREMENT p loom 1 permanent 9 USER_BASED", "a in p, p 9>6", nil},
		{expiredPackage + ":1:2", "a in p, p 0>6 2026-03-15", nil},
		{expiredPackage + " OPTIONS=SUITE", "a in p, p 0>6 2026-03-15", nil},
		{expiredPackage + "\n" + a + "5", "a 5>1", nil},
		{expiredPackage + "\nPACKAGE q loom 1 COMPONENTS=a\nINCREMENT q loom 1 permanent 5", "a in q, q 5>1", nil},
	} {
		log := month(t, append(turns, c.more...)...)
		commandtest.WriteFile(t, log+".lic", c.license)
		if got := needs(t, log, log+".lic"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.license, got, c.want)
		}
	}
}

// Twelve people work in shifts of three. Only RLM's report log says that they are named users.
func TestNamedUsersOfAReportLog(t *testing.T) {
	product := func(pool, seats, reserved, names int) string {
		return fmt.Sprintf(`PRODUCT a 1.0 %d %d %d 7 "" "c 1" "Acme SA" "" "" "x y" 3 5 0 %d 0 0 0 0 0`+"\n",
			pool, seats, reserved, names)
	}
	var days strings.Builder
	for day := 1; day <= 30; day++ {
		for shift := range 4 {
			for _, format := range []string{
				`OUT a 1.0 1 u%[1]d ws%[1]d "" 1 0 0 %[1]d %[1]d 7 "" "" "" 03/%02[2]d 1%[3]d:00:00`,
				`IN 1 a 1.0 u%[1]d ws%[1]d "" 1 0 0 %[1]d 03/%02[2]d 1%[3]d:50:00`,
			} {
				for i := range 3 {
					fmt.Fprintf(&days, format+"\n", 3*shift+i+1, day, shift)
				}
			}
		}
	}

	const head = "RLM Report Log Format 0, version 15.1\nISV: loom, RLM version 15.1\nSTART elm 03/01/2026 00:00\n"
	const reread = "REREAD root elm 03/01 01:00:00\n"
	for products, want := range map[string]string{
		product(1, 12, 0, 0):                                  "a 12>3",
		product(1, 12, 0, 12):                                 "a 12>12",
		product(1, 20, 0, 20):                                 "a 20>12",
		product(1, 4, 1, 5) + product(2, 7, 0, 7):             "a 12>12",
		product(1, 30, 0, 15):                                 "a 30>24",
		product(1, 12, 0, 12) + reread + product(1, 12, 0, 0): "a 12>3",
	} {
		log := filepath.Join(t.TempDir(), "loom.rlog")
		commandtest.WriteFile(t, log, head+products+days.String())
		if got := needs(t, log); got != want {
			t.Errorf("%s: got %q, want %q", products, got, want)
		}
	}
}

// Cy takes over Bob's seat in the middle of the month, so three people need two seats.
func TestNamedSeatIsPassedOn(t *testing.T) {
	log := month(t, byTime(morning("a", "ann@x bob@y"))...)
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	commandtest.WriteFile(t, log, strings.Replace(string(text), "bob@", "cy@", 30))
	commandtest.WriteFile(t, log+".lic", "INCREMENT a loom 1 permanent 2 USER_BASED")
	if got := needs(t, log, log+".lic"); got != "a 2>2" {
		t.Errorf("owned and needed seats are %q, want a 2>2", got)
	}
}

// Three named users took turns for a month, and have stayed away for five months since.
func TestNamedUsersHaveLeft(t *testing.T) {
	var text strings.Builder
	for day := range 180 {
		date := time.Date(2026, 1, 5+day, 0, 0, 0, 0, time.UTC)
		fmt.Fprintln(&text, "0:00:00 (loom) TIMESTAMP", date.Format("1/2/2006"))
		if day < 30 {
			fmt.Fprintf(&text, "9:00:00 (loom) OUT: \"a\" u%d@x\n11:00:00 (loom) IN: \"a\" u%[1]d@x\n", day%3)
		}
	}
	log := t.TempDir() + "/lmgrd.log"
	commandtest.WriteFile(t, log, text.String())
	commandtest.WriteFile(t, log+".lic", "INCREMENT a loom 1 permanent 5 USER_BASED")
	if got := needs(t, log, log+".lic"); got != "a 5>3(0-3)" {
		t.Errorf("owned and needed seats are %q, want a 5>3(0-3)", got)
	}
}

func TestWording(t *testing.T) {
	log := month(t, byTime(morning("a b", "ann@x bob@x"))...)
	for _, c := range []struct{ license, once, never string }{
		{
			"INCREMENT a loom 1 15-mar-2026 9 USER_BASED",
			"Its license expired on 15 Mar 2026. 2 named users used it", "with the vendor's license file",
		},
		{"INCREMENT a loom 1 permanent 9\nINCREMENT b loom 1 permanent 9", "only 29 days", "Drop"},
		{"INCREMENT a loom 1 permanent 9\nINCREMENT b loom 1 permanent 9", "add --status", "Drop"},
		{"VENDOR loom", "Use the license file that lists your features", "debug log"},
	} {
		commandtest.WriteFile(t, log+".lic", c.license)
		got := licet(t, nil, "report", "logs", "--details", log, log+".lic")
		if text := got.Out + got.Err; strings.Count(text, c.once) != 1 || strings.Contains(text, c.never) {
			t.Errorf("%s: want %q once, and no %q, in %+v", c.license, c.once, c.never, got)
		}
	}
}

func TestExpiryIsNoFallInDemand(t *testing.T) {
	log := month(t, byTime(morning("a", "ann@x bob@x cy@x di@x"))...)
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	cut := strings.Index(string(text), "3/16/")
	denied := strings.NewReplacer("OUT:", "DENIED:", "IN:", "DENIED:")
	commandtest.WriteFile(t, log, string(text[:cut])+denied.Replace(string(text[cut:])))
	got := licet.Want(t, 0, "after 2026-03-15 were denied", "report", "logs", "--details", log)
	if strings.Contains(got.Out, "falling") || !strings.Contains(got.Out, "an expired license") {
		t.Errorf("got %+v, want a mention of an expired license, and none of falling use", got)
	}
}

func TestSharedLoginCountsForEachHost(t *testing.T) {
	log := month(t, byTime(morning("a", "teacher@pc1 student@pc1 student@pc2 student@PC2 student@pc3"))...)
	got := licet(t, nil, "report", "logs", "-o", "json", log)
	var a logreport.Report
	if err := json.Unmarshal([]byte(got.Out), &a); err != nil || len(a.Features) != 1 || a.Features[0].Users != 4 {
		t.Errorf("want 4 users: %+v, %v", got, err)
	}
}
