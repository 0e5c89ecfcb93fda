package reports

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/company"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/replay"
)

// unserved returns how many requests to the simulated server got no seat in time, and the share of user-days that had
// such a request. A user's denials in quick succession are one request, and parallel checkouts are separate user-days.
func unserved(f *company.Feature) (missed int, share float64) {
	grants, lastDenial, userDays := map[string][]*company.Seat{}, map[string]time.Time{}, map[string]float64{}
	userDay := func(user string, at time.Time, earlier []*company.Seat) string {
		ended := func(x *company.Seat) bool { return !x.Until.IsZero() && !x.Until.After(at) }
		running := slices.DeleteFunc(slices.Clone(earlier[max(0, len(earlier)-50):]), ended)
		return fmt.Sprint(user, at.Format(time.DateOnly), " ", len(running))
	}
	for _, x := range f.Seats {
		userDays[userDay(x.User, x.From, grants[x.User])] = 0
		grants[x.User] = append(grants[x.User], x)
	}
	for _, x := range f.Denials {
		own, before := grants[x.User], lastDenial[x.User]
		next := sort.Search(len(own), func(i int) bool { return !own[i].From.Before(x.At) })
		isRetry := x.At.Sub(before) <= replay.DefaultAllowedWait && (next == 0 || own[next-1].From.Before(before))
		if !isRetry && (next == len(own) || own[next].From.Sub(x.At) > replay.DefaultAllowedWait) {
			missed++
			userDays[userDay(x.User, x.At, own[:next])] = 1
		}
		lastDenial[x.User] = x.At
	}
	for _, n := range userDays {
		share += n / float64(len(userDays))
	}
	return missed, share
}

// loggedFigures are what a report says about a feature.
type loggedFigures struct{ peak, denials, missed, needed uint64 }

func reportedFromFiles(c *Cluster, log string, features []*company.Feature) map[string]loggedFigures {
	t := c.T
	t.Helper()
	args := []string{"report", "logs", log + "*", "--status", c.StatusOf(features), "-o", "json"}
	var a logreport.Report
	if err := json.Unmarshal([]byte(MustRun(t, args...)), &a); err != nil || len(a.Notes) > 0 {
		t.Fatalf("got error %v and the notes %v, want valid JSON without notes", err, a.Notes)
	}
	all := map[string]loggedFigures{}
	for _, x := range a.Features {
		if x.SeatsNeeded == nil {
			t.Fatalf("feature %s has no number of needed seats: %s", x.Feature, x.Sentence)
		}
		all[x.Feature] = loggedFigures{x.Peak, x.Denials, x.TrueDenials, *x.SeatsNeeded}
	}
	return all
}

func askReport(c *Cluster, q report.Question) *report.Answer {
	c.T.Helper()
	a, err := remote.Ask(c.T.Context(), c.Client, q, func(int) {})
	if err != nil {
		c.T.Fatalf("requesting the report %+v: %v", q, err)
	}
	return a
}

func reportedFromHistory(c *Cluster, span core.Span) map[string]loggedFigures {
	c.T.Helper()
	all := map[string]loggedFigures{}
	question := report.Question{Kind: "verdict", Span: span, Server: company.Server}
	for _, v := range askReport(c, question).Recommendations {
		all[v.Product] = loggedFigures{peak: v.Peak, needed: v.Seats + v.SeatsToBuy - v.SeatsToDrop}
	}
	for _, x := range askReport(c, report.Question{Kind: "denials", GroupBy: "product", Span: span}).Denials {
		sum := all[x.Group]
		sum.denials, sum.missed = sum.denials+x.Attempts, sum.missed+x.TrueDenials
		all[x.Group] = sum
	}
	return all
}

// O8: a year's log gives the server's own peaks and denials, whether it is read afterwards or followed, and the
// year would have gone well with the recommended seats.
func TestYearOfLog(t *testing.T) {
	t.Parallel()
	from := time.Date(2025, 3, 10, 0, 0, 0, 0, time.UTC)
	span, c := core.Span{From: from, To: from.AddDate(1, 0, 0)}, StartCluster(t, Setup{Nodes: Sites[:1]})
	log := c.Path("lmgrd.log")
	// The play ends right after its last observation.
	year := c.Fill(company.Options{From: from, Until: span.To.Add(time.Millisecond), Direct: true, Log: log})
	c.StartAll()
	span.To = span.To.Add(time.Hour)
	reports := map[string]map[string]loggedFigures{
		"report logs": reportedFromFiles(c, log, year.Features), "observe --log": reportedFromHistory(c, span),
	}
	for command, reported := range reports {
		for _, f := range year.Features {
			got := reported[f.Name]
			missed, _ := unserved(f)
			t.Logf("%s, %s: %+v; the server had %d true denials", command, f.Name, got, missed)
			// The log has whole seconds, so a retry after about ten minutes can fall on either side.
			if got.peak != f.Peak || got.denials != uint64(len(f.Denials)) || abs(int(got.missed)-missed) > missed/200 {
				t.Errorf("%s: %s had a peak of %d and %d denials", command, f.Name, f.Peak, len(f.Denials))
			}
		}
		checkRecommendedSeats(t, command, year, reported)
	}
}

func abs(n int) int { return max(n, -n) }

// checkRecommendedSeats plays the year again. The recommended seats must meet the target, and an eighth fewer must not.
func checkRecommendedSeats(t *testing.T, command string, year *company.History, reported map[string]loggedFigures) {
	t.Helper()
	for _, fewer := range []bool{false, true} {
		sizes := map[string]uint64{}
		for name, x := range reported {
			if fewer {
				x.needed = x.needed * 7 / 8
			}
			sizes[pools.MonitoredPoolName(company.Server, name)] = x.needed
		}
		again, err := year.Replay(sizes)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range again.Features {
			_, share := unserved(f)
			t.Logf("%s, %s with %d seats: %.2f %% of user-days unserved", command, f.Name, f.Issued, 100*share)
			if met := 1000*share <= float64(base.DefaultSettings.MissedPerThousand); met == fewer {
				t.Errorf("%s: %s needs %d seats, but with %d the target is met: %t",
					command, f.Name, reported[f.Name].needed, f.Issued, met)
			}
		}
	}
}

// O8: the command sends each line of a live log once, and the status in any case.
func TestObserveFollowsTheLog(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	env := []string{"LICET_ENDPOINTS=" + c.Nodes[0].URL(), "LICET_TOKEN_FILE=" + c.Path("observer")}
	c.On(c.Nodes[0], "token", "create", "observer", "--only", "observe", "--out", c.Path("observer"))
	status := c.Write("status", "Users of solver:  (Total of 4 licenses issued;  Total of 0 licenses in use)\n\n"+
		"Users of viewer:  (Total of 9 licenses issued;  Total of 0 licenses in use)\n\n")
	observe := func(want int, says string, more ...string) {
		t.Helper()
		code, out, errs := RunHere(env,
			append([]string{"observe", "cae", status, "--log", c.Path("lmgrd.log")}, more...)...)
		if code != want || !strings.Contains(out+errs, says) {
			t.Fatalf("exit status %d\n%s%s", code, out, errs)
		}
	}
	denials := func(from, n int) (lines string) {
		for i := range n {
			lines += fmt.Sprintf("9:05:00 (acmelm) DENIED: \"SOLVER\" user%d@ws  (No seat. (-4,342))\n", from+i)
		}
		return lines
	}
	const short = "9:05:00 (acmelm) OUT: \"solver\" ann@ws  (3 licenses)\n9:05:00 (acmelm) IN: \"solver\" ann@ws  (3 licenses)\n"

	observe(3, "no file matches")
	if _, err := c.Client.Pool(t.Context(), "cae.solver"); err != nil {
		t.Fatal("the status did not arrive without the log:", err)
	}
	old := denials(0, 5)
	c.Write("lmgrd.log", old)
	observe(0, "followed from now on")
	c.Write("lmgrd.log", old+short+denials(5, 2))
	observe(0, "1 new checkout, 2 new denials", "--dry-run")
	observe(0, "1 new checkout, 2 new denials")
	observe(0, "0 new checkouts, 0 new denials")

	// More than one request holds, on both sides of a rotation.
	c.Write("lmgrd.log", old+short+denials(5, 2500))
	if err := os.Rename(c.Path("lmgrd.log"), c.Path("lmgrd.log.1")); err != nil {
		t.Fatal(err)
	}
	c.Write("lmgrd.log", denials(2505, 500))
	c.Nodes[0].Stop()
	c.StartAll()
	observe(0, "2998 new denials", "--features", "solv*")
	observe(3, "matches none", "--features", "slover")

	counts := askReport(c, report.Question{Kind: "denials"}).Denials
	if len(counts) != 1 || counts[0].Attempts != 3000 || counts[0].Users != 3000 || !counts[0].IsShortage {
		t.Errorf("denials: %+v", counts[0])
	}
	usage := askReport(c, report.Question{Kind: "usage", GroupBy: "all", Span: core.Span{Pool: "cae.solver"}})
	if usage.Points[0].Peak != 3 {
		t.Errorf("usage: %+v", usage.Points)
	}
	pools, err := c.Client.Pools(t.Context(), client.PoolPage{})
	if err != nil || !pools.Value.Pools[0].Watch.Logged || !pools.Value.Pools[1].Watch.Ignored {
		t.Errorf("pools: %+v, %v", pools, err)
	}
	if verdicts := askReport(c, report.Question{Kind: "verdict"}).Recommendations; len(verdicts) != 1 {
		t.Errorf("the ignored feature has a recommendation: %+v", verdicts)
	}
}

// A renewal report on one server has nothing of another, even if they share a feature.
func TestRenewalOfOneServer(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{Nodes: Sites[:1]})
	for server, year := range map[string]string{"cae": "2081", "eda": "2082"} {
		status := ""
		for _, feature := range []string{"solver", server + "_only"} {
			status += fmt.Sprintf("Users of %s:  (Total of 4 licenses issued;  Total of 1 license in use)\n\n"+
				"  %[1]q v1, vendor: acmelm, expiry: 15-jun-%s\n  floating license\n\n"+
				"    ann ws (v1) (flex/27000 1), start Mon 3/2 9:05\n\n", feature, year)
		}
		c.On(c.Nodes[0], "observe", server, c.Write(server+".txt", status))
	}
	c.On(c.Nodes[0], "report", "recommend", "--html", c.Path("cae.html"), "--server", "cae")
	page, err := os.ReadFile(c.Path("cae.html"))
	if err != nil {
		t.Fatal(err)
	}
	for part, wanted := range map[string]bool{"cae_only": true, "Jun 2081": true, "eda_only": false, "Jun 2082": false} {
		if strings.Contains(string(page), part) != wanted {
			t.Errorf("the page should have %q: %t", part, wanted)
		}
	}
}
