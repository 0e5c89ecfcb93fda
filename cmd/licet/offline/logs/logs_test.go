package logs

import (
	"bufio"
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/logreport"
)

func group() *cli.Command { return command.Group("report", "", Command()) }

var licet = commandtest.CommandRunner(group)

// month writes 30 days with the same lines, such as `9:00 OUT: "a" ann@ws`.
func month(t *testing.T, lines ...string) string {
	t.Helper()
	var text strings.Builder
	for day := range 30 {
		fmt.Fprintf(&text, "0:00:01 (lmgrd) TIMESTAMP 3/%d/2026\n", day+1)
		for _, line := range lines {
			clock, rest, _ := strings.Cut(line, " ")
			fmt.Fprintf(&text, "%s:00 (loom) %s\n", clock, rest)
		}
	}
	name := filepath.Join(t.TempDir(), "lmgrd.log")
	commandtest.WriteFile(t, name, text.String())
	return name
}

const noSeat = " (Licensed number of users already reached. (-4,342))"

func TestFigures(t *testing.T) {
	const ann, annIn = `9:00 OUT: "a" ann@ws`, `12:00 IN: "a" ann@ws`
	for name, c := range map[string]struct {
		lines []string
		flags string
		// want has the first row's CHECKOUTS, DENIALS, TRUE, PEAK, SEATS, NEEDED and RECOMMENDATION.
		want string
	}{
		"unknown seats": {[]string{ann, annIn}, "", "30,0,0,1,,1,renew 1"},
		"too many":      {[]string{ann, annIn}, "--seats A=5", "30,0,0,1,5,1,drop 4"},
		"a part":        {[]string{ann, annIn}, "--from 2026-03-11 --to 2026-03-20", "10,0,0,1,,,too little history"},
		"dates in the server's zone": {
			[]string{`20:00 OUT: "a" ann@ws`, `21:00 IN: "a" ann@ws`},
			"--from 2026-03-01 --to 2026-03-10 --zone America/Los_Angeles", "10,0,0,1,,,too little history",
		},
		"a time that is midnight in UTC": {
			[]string{`20:00 OUT: "a" ann@ws`, `21:00 IN: "a" ann@ws`},
			"--to 2026-03-10T17:00:00-07:00 --zone America/Los_Angeles", "9,0,0,1,,,too little history",
		},
		"check-ins are missing": {[]string{ann, ann, annIn}, "", "60,0,0,31,,,can't tell"},
		"retries": {
			[]string{ann, `9:10 DENIED: "a" bob@ws` + noSeat, `9:15 DENIED: "a" bob@ws` + noSeat, annIn},
			"--seats a=1", "30,60,30,1,1,2,buy 1 more",
		},
		"served in time": {
			[]string{ann, `11:55 DENIED: "a" bob@ws` + noSeat, annIn, `12:01 OUT: "a" bob@ws`, `13:00 IN: "a" bob@ws`},
			"--seats a=1", "60,30,0,1,1,1,renew 1",
		},
		"excluded": {[]string{ann, `9:10 DENIED: "a" bob@ws (No. (-38,349))`, annIn}, "--seats a=1", "30,30,30,1,1,1,renew 1"},
		"another feature": {
			[]string{ann, `9:10 DENIED: "a" bob@ws` + noSeat, `9:10 OUT: "b" bob@ws`, `10:00 IN: "b" bob@ws`, annIn},
			"--seats a=1 --features a", "30,30,0,1,1,1,renew 1",
		},
		"queue": {
			[]string{
				ann, `9:10 QUEUED: "a" bob@ws`, annIn, `12:00 DEQUEUED: "a" bob@ws`, `12:00 OUT: "a" bob@ws`, `20:00 IN: "a" bob@ws`,
			},
			"--seats a=1", "60,0,30,1,1,2,buy 1 more",
		},
		"tokens": {
			[]string{ann + " (12 licenses)", `9:10 DENIED: "a" bob@ws` + noSeat, annIn + " (12 licenses)"},
			"--seats a=20", "30,30,30,12,20,24,buy 4 more",
		},
		"a restart loses check-ins": {
			[]string{ann, "10:00 FlexNet Licensing version v11", `11:00 IN: "b" x@y`},
			"--features a",
			"30,0,0,1,,1,renew 1",
		},
		"no check-ins": {[]string{ann}, "", "30,0,0,30,,,can't tell"},
		"shared seats": {[]string{ann, ann, annIn, annIn}, "--seats a=1", "60,0,0,1,1,1,renew 1"},
	} {
		got := licet(t, nil, append([]string{"report", "logs", month(t, c.lines...), "-o", "csv"}, strings.Fields(c.flags)...)...)
		rows, err := csv.NewReader(strings.NewReader(got.Out)).ReadAll()
		if err != nil || len(rows) != 2 || strings.Join(rows[1][1:8], ",") != c.want {
			t.Errorf("%s: got %+v, want %s", name, got, c.want)
		}
	}
}

// A missing day's file is a gap, and the seats that were checked in during that day don't stay in use.
func TestMissingFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for day, request := range map[int]string{1: `OUT: "a" ann@ws`, 3: `OUT: "a" bob@ws`} {
		commandtest.WriteFile(t, fmt.Sprint("log.", day), fmt.Sprintf("0:00:01 (lmgrd) TIMESTAMP 3/%d/2026\n"+
			"9:00:00 (loom) %s\n18:00:01 (lmgrd) TIMESTAMP 3/%[1]d/2026\n", day, request))
	}
	got := licet(t, nil, "report", "logs", "log.*", "--features", "a,typo", "-o", "json")
	for _, want := range []string{`"peak":1,`, "gap from 2026-03-01 to 2026-03-03", `matches \"typo\"`} {
		if !strings.Contains(got.Out, want) {
			t.Errorf("no %s in %+v", want, got)
		}
	}
}

func TestStatusAndPage(t *testing.T) {
	log := month(t, `9:00 OUT: "<b>" ann@ws`, `9:30 OUT: "<b>" ann`, `12:00 IN: "<b>" ann@ws`)
	status, page := log+".status", log+".html"
	users := func(name string) string {
		return "Users of " + name + ":  (Total of 3 licenses issued;  Total of 0 licenses in use)\n\n"
	}
	commandtest.WriteFile(t, status, "loom: UP v11\n"+users("<b>")+users("idle")+"kiln: UP v11\n"+users("elsewhere"))
	got := licet.Want(t, 0, "Nobody has used it in 29 days", "report", "logs", log, "--status", status, "--html", page)
	for _, note := range []string{"30 of 120 lines could not be read", "lmgrd.log, line 3:", "no lines about elsewhere"} {
		if !strings.Contains(got.Err, note) {
			t.Errorf("no note says %q: %s", note, got.Err)
		}
	}
	html, err := os.ReadFile(page)
	if text := string(html); err != nil || !strings.Contains(text, "&lt;b&gt;: drop 2") || !strings.Contains(text, "<svg") ||
		strings.Contains(text, "<b>") || strings.Contains(text, "src=") || strings.Contains(text, "OUT:") {
		t.Errorf("want an escaped page with a chart, and no external source or log line; got %v\n%s", err, html)
	}
	commandtest.WriteFile(t, status, "lmutil - Copyright\n")
	licet.Want(t, command.ExitRefused, "put --status before it", "report", "logs", log, status)
	licet.Want(t, command.ExitNotFound, "no feature in the log matches", "report", "logs", log, "--features", "x")
	licet.Want(t, command.ExitNotFound, "it covers 2026-03-01 to 2026-03-30", "report", "logs", log, "--from", "2026-05-01")
}

// Each feature takes one line, which has its range where the number is uncertain.
func TestOrderComesFirst(t *testing.T) {
	log := month(t, byTime(morning("a b", "ann@x ann@x bob@x bob@x cy@y cy@y"))...)
	got := licet(t, []string{"LICET_OUTPUT=short"}, "report", "logs", log).Out
	row := regexp.MustCompile(`(?m)^[ab] +3 +3 to 6 +check sharing first +low +If each session [^.]*\.$`)
	rows := row.FindAllString(got, -1)
	if len(rows) != 2 || strings.Count(got, "only 29 days") != 1 || strings.Count(got, "\n") > 10 {
		t.Errorf("want a row for each feature and each caveat once, got:\n%s", got)
	}
}

// A report keeps no history of days for a feature.
func TestMemoryGrowsWithTheData(t *testing.T) {
	const features = 200
	var text strings.Builder
	for day := range 364 {
		date := time.Date(2026, 1, 1+day, 0, 0, 1, 0, time.UTC)
		text.WriteString(date.Format("15:04:05 (lmgrd) TIMESTAMP 1/2/2006\n"))
		fmt.Fprintf(&text, "9:00:00 (loom) OUT: \"f%d\" a@b\n9:30:00 (loom) IN: \"f%[1]d\" a@b\n", day%features)
	}
	var reader serverlog.Reader
	unread := reader.Read("log", strings.NewReader(text.String()), time.Now())
	log, err := reader.Log()
	if err := errors.Join(unread, err); err != nil {
		t.Fatal(err)
	}
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before := heap()
	options := logreport.Options{Wanted: func(string) bool { return true }, Progress: func(int) {}}
	result, err := logreport.Analyse(t.Context(), log, options)
	if each := (heap() - before) / features; err != nil || len(result.Features) != features || each > 10_000 {
		t.Errorf("got %d bytes for each feature, and the error %v", each, err)
	}
}

var (
	benchLines    = flag.Int("lines", 1_000_000, "the length of BenchmarkYear's log")
	benchFeatures = flag.Int("features", 200, "how many features it has")
)

// writeYear writes a year in which a few features have most of the checkouts, and are often full.
func writeYear(w *bufio.Writer, lines, features int) {
	const seats = 40
	random, held := rand.New(rand.NewPCG(1, 2)), make([][]int, features)
	start, step := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC), 365*24*time.Hour/time.Duration(lines)
	for i := range lines {
		at := start.Add(time.Duration(i) * step)
		f, user := int(float64(features)*random.Float64()*random.Float64()*random.Float64()), random.IntN(500)
		fmt.Fprint(w, at.Format(time.TimeOnly), " (loom) ")
		switch {
		case at.Sub(start)%(6*time.Hour) < step:
			fmt.Fprintln(w, "TIMESTAMP", at.Format("1/2/2006"))
		case len(held[f]) > 0 && random.IntN(2) == 0:
			fmt.Fprintf(w, "IN: \"feature%d\" user%d@host%[2]d\n", f, held[f][0])
			held[f] = held[f][1:]
		case len(held[f]) == seats:
			fmt.Fprintf(w, "DENIED: \"feature%d\" user%d@host%[2]d %s\n", f, user, noSeat)
		default:
			fmt.Fprintf(w, "OUT: \"feature%d\" user%d@host%[2]d\n", f, user)
			held[f] = append(held[f], user)
		}
	}
}

// BenchmarkYear also reports the peak memory of the process, where the system tells it.
func BenchmarkYear(b *testing.B) {
	name := filepath.Join(b.TempDir(), "lmgrd.log")
	file, err := os.Create(name)
	if err != nil {
		b.Fatal(err)
	}
	w := bufio.NewWriter(file)
	writeYear(w, *benchLines, *benchFeatures)
	if err := errors.Join(w.Flush(), file.Close()); err != nil {
		b.Fatal(err)
	}
	program := command.Program{Commands: []func() *cli.Command{group}}
	for b.Loop() {
		var out strings.Builder
		args := []string{"licet", "report", "logs", name, "--html", name + ".html"}
		code := program.Run(b.Context(), args, command.Streams{Out: &out, Err: &out})
		if code != 0 || !strings.Contains(out.String(), "renew") {
			b.Fatal(out.String())
		}
	}
	status, _ := os.ReadFile("/proc/self/status")
	var kibibytes float64
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	if _, err := fmt.Sscan(peak, &kibibytes); err == nil {
		b.ReportMetric(kibibytes*1024/1e6, "peak-MB")
	}
}
