package recommend_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/logreport"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/stats"
)

// These tests know what users wanted. A simulation that shares no code with the reports finds the seats that they
// need, and writes what a server with some other number of seats would have recorded.

const (
	oneDay    = 24 * time.Hour
	knownDays = 28
)

// task is a program that somebody wants to run. Its times count from epoch.
type task struct {
	at, runs   time.Duration
	user, host string
	habit
}

// habit is what somebody does after a denial.
type habit struct {
	pause   time.Duration
	retries int
	// hops is true if each retry comes from another host.
	hops bool
}

// step is a line of the server's record.
type step struct {
	at      time.Duration
	verb    string
	task    *task
	attempt int
}

func (s step) host() string {
	if s.task.hops {
		return fmt.Sprint(s.task.host, "-", s.attempt)
	}
	return s.task.host
}

// serve plays the tasks. It counts each user and host once a day, and returns the share for whom a task had no seat
// after ten minutes.
func serve(tasks []task, seatsAt func(time.Duration) int) (record []step, unserved float64) {
	var due []step
	for i := range tasks {
		due = append(due, step{at: tasks[i].at, task: &tasks[i]})
	}
	slices.SortStableFunc(due, func(a, b step) int { return cmp.Compare(b.at, a.at) })
	plan := func(s step) {
		due = slices.Insert(due, sort.Search(len(due), func(i int) bool { return due[i].at <= s.at }), s)
	}
	userDay := func(x *task) string { return fmt.Sprint(x.user, "@", x.host, " ", x.at/oneDay) }
	used, waiting := 0, map[string]int{}
	for i := range tasks {
		waiting[userDay(&tasks[i])]++
	}
	for len(due) > 0 {
		s := due[len(due)-1]
		due = due[:len(due)-1]
		switch {
		case s.verb == "IN":
			used--
		case used < seatsAt(s.at):
			s.verb = "OUT"
			used++
			plan(step{s.at + s.task.runs, "IN", s.task, s.attempt})
			if s.at-s.task.at <= 10*time.Minute {
				waiting[userDay(s.task)]--
			}
		default:
			s.verb = "DENIED"
			if s.attempt < s.task.retries {
				plan(step{s.at + s.task.pause, "", s.task, s.attempt + 1})
			}
		}
		record = append(record, s)
	}
	for _, n := range waiting {
		unserved += float64(min(n, 1))
	}
	return record, unserved / float64(len(waiting))
}

func always(seats int) func(time.Duration) int { return func(time.Duration) int { return seats } }

func trueNeed(tasks []task) int {
	return 1 + sort.Search(64, func(n int) bool {
		_, unserved := serve(tasks, always(n+1))
		return unserved <= 0.01
	})
}

func minutes(random *rand.Rand, least, most int) time.Duration {
	return time.Duration(60*least+random.IntN(60*(most-least))) * time.Second
}

// staff is 24 people who each run one program at a time, for up to so many minutes.
func staff(longest int, habits ...habit) (tasks []task) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range knownDays * 24 {
		start, who := time.Duration(i/24)*oneDay, i%24
		for at := minutes(random, 0, 2*longest); at < time.Duration(2*longest)*time.Minute; {
			runs := minutes(random, longest/4, longest)
			tasks = append(tasks, task{start + at, runs, fmt.Sprint("user", who), "desk", habits[who%len(habits)]})
			at += runs + minutes(random, 1, 2*longest)
		}
	}
	return tasks
}

// batch is twelve jobs of one user each day, which start a second apart on so many hosts.
func batch(hosts int, h habit) (tasks []task) {
	for i := range knownDays * 12 {
		at := time.Duration(i/12)*oneDay + time.Duration(i%12)*time.Second
		tasks = append(tasks, task{at, time.Duration(40+i%7) * time.Minute, "ci", fmt.Sprint("node", i%hosts), h})
	}
	return tasks
}

// script is 100 short runs in a row each night.
func script(host func(run int) string) (tasks []task) {
	for i := range knownDays * 100 {
		at := time.Duration(i/100)*oneDay + 14*time.Hour + time.Duration(i%100)*time.Minute
		tasks = append(tasks, task{at, 20 * time.Second, "nightly", host(i), givesUp})
	}
	return tasks
}

type recommendation struct {
	recommend.Caveats
	seats      int
	sure, text string
}

func fromLog(t *testing.T, record []step, owned int) recommendation {
	t.Helper()
	var text strings.Builder
	var stamp time.Duration
	for _, s := range record {
		for ; stamp <= s.at; stamp += 6 * time.Hour {
			text.WriteString(reporttest.Epoch.Add(stamp).Format("15:04:05 (lmgrd) TIMESTAMP 1/2/2006\n"))
		}
		fmt.Fprintf(&text, `%s (loom) %s: "cad" %s@%s`,
			reporttest.Epoch.Add(s.at).Format(time.TimeOnly), s.verb, s.task.user, s.host())
		if s.verb == "DENIED" {
			text.WriteString(" (No seat. (-4,342))")
		}
		text.WriteString("\n")
	}
	var reader serverlog.Reader
	unread := reader.Read("log", strings.NewReader(text.String()), reporttest.Epoch.AddDate(1, 0, 0))
	log, err := reader.Log()
	if unread != nil || err != nil {
		t.Fatalf("reading the log: %v; finishing it: %v", unread, err)
	}
	a, err := logreport.Analyse(t.Context(), log, logreport.Options{
		Wanted: func(string) bool { return true }, Progress: func(int) {},
		Owned: []logreport.OwnedFeature{{Name: "cad", Seats: uint64(owned)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	f := a.Features[0]
	return recommendation{f.Caveats, int(*cmp.Or(f.SeatsNeeded, new(uint64))), f.Certainty, f.Sentence + " " + f.Why}
}

// fromPool sends the recorded requests to the state machine, which must decide them as the simulation did.
func fromPool(t *testing.T, record []step, seatsAt func(time.Duration) int) recommendation {
	t.Helper()
	r, leases, size := reporttest.NewCompany(t), map[*task]uint64{}, 0
	for _, s := range record {
		r.Now = reporttest.Epoch.Add(s.at)
		if size != seatsAt(s.at) {
			size = seatsAt(s.at)
			r.AddSite("lyon", uint64(size))
		}
		if s.verb == "IN" {
			r.Do(reporttest.CheckIn(leases[s.task]))
			continue
		}
		body := reporttest.Checkout(&fsmpb.Checkout{Pool: "lyon", Product: "cad", User: s.task.user})
		body.GetCheckout().Client = s.host()
		leases[s.task] = r.Do(body).GetLease().GetLease().GetId()
		if (leases[s.task] != 0) != (s.verb == "OUT") {
			t.Fatalf("the pool decided otherwise than %+v", s)
		}
	}
	v := r.Answer(report.Question{Kind: "verdict"}, r.Files.LastSeq()).Recommendations[0]
	if v.Pools[0].FullDays > v.Days {
		t.Errorf("the pool was full on %d of %d days", v.Pools[0].FullDays, v.Days)
	}
	return recommendation{v.Caveats, int(v.SeatsNeeded()), v.Certainty, v.Sentence + " " + v.Why}
}

func fromBoth(t *testing.T, tasks []task, seatsAt func(time.Duration) int) map[string]recommendation {
	t.Helper()
	record, _ := serve(tasks, seatsAt)
	return map[string]recommendation{
		"log": fromLog(t, record, seatsAt(knownDays*oneDay)), "pool": fromPool(t, record, seatsAt),
	}
}

func (x recommendation) isAbout(need int) bool { return need-1 <= x.seats && x.seats <= need+1 }

// reachesDownTo reports whether the range is due to brief peaks, and begins at what the tasks need if everybody retries
// each minute. A log without denials would look the same for such people.
func (x recommendation) reachesDownTo(tasks []task) bool {
	tasks = slices.Clone(tasks)
	for i := range tasks {
		tasks[i].habit = habit{pause: time.Minute, retries: 30}
	}
	return x.Range != nil && strings.Contains(x.Reason, "peaks last only minutes") &&
		recommendation{seats: int(x.Range.Lowest)}.isAbout(trueNeed(tasks))
}

func (x recommendation) spans(lowest, highest int) bool {
	want := fmt.Sprint(lowest, " to ", highest)
	return x.Range != nil && x.Range.String() == want && x.sure == "low" &&
		strings.Contains(x.text, want) && strings.Contains(x.text, x.Range.Why)
}

var (
	givesUp     = habit{}
	retriesSoon = habit{pause: 4 * time.Minute, retries: 5}
	retriesLate = habit{pause: 25 * time.Minute, retries: 9}
	afterLunch  = habit{pause: 100 * time.Minute, retries: 3}
	polls       = habit{pause: 5 * time.Minute, retries: 500}
)

func TestKnownDemand(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays months of demand")
	}
	t.Parallel()
	for name, tt := range map[string]struct {
		tasks     []task
		ambiguous bool
	}{
		"people give up":             {tasks: staff(240, givesUp)},
		"people give up short tasks": {tasks: staff(30, givesUp)},
		"people retry soon":          {tasks: staff(240, retriesSoon)},
		"people retry late":          {tasks: staff(240, retriesLate)},
		"people retry after lunch":   {tasks: staff(240, afterLunch)},
		"people differ":              {tasks: staff(240, givesUp, retriesSoon, retriesLate, afterLunch)},
		"a script runs all night": {
			tasks: slices.Concat(staff(240, givesUp), script(func(int) string { return "build" })),
		},
		"scripts poll":                {tasks: batch(12, polls)},
		"jobs fail on many hosts":     {tasks: batch(12, givesUp), ambiguous: true},
		"jobs restart on other hosts": {tasks: staff(240, habit{15 * time.Minute, 20, true}), ambiguous: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			need := trueNeed(tt.tasks)
			all := fromBoth(t, tt.tasks, always(need*2/3))
			for _, owned := range []int{need / 2, need, 2 * need} {
				record, _ := serve(tt.tasks, always(owned))
				all[fmt.Sprint("log with ", owned)] = fromLog(t, record, owned)
			}
			for source, got := range all {
				if !got.isAbout(need) || got.Range != nil && !tt.ambiguous && !got.reachesDownTo(tt.tasks) {
					t.Errorf("%s: the true need is %d, but got %+v", source, need, got)
				}
			}
		})
	}
}

// With seven seats, the denials of twelve jobs on one host also fit eight jobs of which the last one retries.
func TestParallelJobsGiveARange(t *testing.T) {
	t.Parallel()
	for _, h := range []habit{givesUp, polls} {
		for source, got := range fromBoth(t, batch(1, h), always(7)) {
			if !got.spans(8, 12) {
				t.Errorf("%s, %+v: the recommendation is %+v, want a range that spans 8 to 12", source, h, got)
			}
		}
	}
}

// The same host loses every hour. Its attempts look like retries, but must not count as one request in a month.
func TestHourlyJobThatNeverRuns(t *testing.T) {
	t.Parallel()
	var tasks []task
	for i := range 2 * 24 * knownDays {
		at := time.Duration(i/2)*time.Hour + time.Duration(i%2)*time.Second
		tasks = append(tasks, task{at, 30 * time.Minute, fmt.Sprint("ci", i%2), "node", givesUp})
	}
	record, _ := serve(tasks, always(1))
	if got := fromLog(t, record, 1); got.seats != 2 {
		t.Errorf("the recommendation is %+v, want 2 seats", got)
	}
}

func TestOneDayDecides(t *testing.T) {
	t.Parallel()
	tasks := batch(12, givesUp)
	for i := range 30 {
		tasks = append(tasks, task{9*oneDay + 10*time.Minute, time.Hour, fmt.Sprint("guest", i), "room", givesUp})
	}
	// The course shows in the usage with 50 seats, and only in the denials with 12.
	for _, owned := range []int{12, 50} {
		for source, got := range fromBoth(t, tasks, always(owned)) {
			// The target allows three of the 366 user-days to go unserved.
			if !got.spans(12, 39) || !strings.Contains(got.text, "happened on 2026-03-11") ||
				fmt.Sprint(got.BusyDays[0].Days, got.BusyDays[0].SeatsForOtherDays) != "[2026-03-11] 12" {
				t.Errorf("%s with %d seats: %+v", source, owned, got)
			}
		}
	}
}

func TestSeatsChange(t *testing.T) {
	t.Parallel()
	tasks := batch(12, retriesLate)
	for _, seats := range [][2]int{{20, 8}, {8, 20}, {6, 9}} {
		seatsAt := func(at time.Duration) int { return seats[min(at/(14*oneDay), 1)] }
		for source, got := range fromBoth(t, tasks, seatsAt) {
			if got.seats != 12 {
				t.Errorf("%s with %v seats: %+v", source, seats, got)
			}
		}
	}
}

// Seats went so late that users were denied on only one day, but the replay is short of them every day.
func TestSeatsHaveJustGone(t *testing.T) {
	t.Parallel()
	seatsAt := func(at time.Duration) int { return []int{20, 8}[at/(27*oneDay)] }
	record, _ := serve(batch(12, retriesLate), seatsAt)
	if got := fromPool(t, record, seatsAt); got.seats != 12 {
		t.Errorf("the recommendation is %+v, want 12 seats", got)
	}
}

func guests(count, day int) (tasks []task) {
	at := time.Duration(day)*oneDay + 10*time.Minute
	for i := range count {
		tasks = append(tasks, task{at, time.Hour, fmt.Sprint("guest", i), "room", givesUp})
	}
	return tasks
}

// Without the course, the target allows two guests on another day to wait, although their peak is 14.
func TestOtherDaysMeetTheTarget(t *testing.T) {
	t.Parallel()
	for source, got := range fromBoth(t, slices.Concat(batch(12, givesUp), guests(30, 9), guests(2, 3)), always(50)) {
		if !got.spans(12, 39) {
			t.Errorf("%s: the recommendation is %+v, want a range that spans 12 to 39", source, got)
		}
	}
}

// Five of 677 user-days may go unserved, but the reader must hear of the day that no longer fits.
func TestBusyDayWithinTheTarget(t *testing.T) {
	t.Parallel()
	tasks := slices.Concat(batch(12, givesUp), guests(5, 9))
	for _, x := range batch(12, givesUp) {
		x.at += 3 * time.Hour
		x.user = "late"
		tasks = append(tasks, x)
	}
	const want = "on 2026-03-11. To serve everybody on such a day, you would need 17."
	for source, got := range fromBoth(t, tasks, always(50)) {
		if got.seats != 12 || !strings.Contains(got.text, want) {
			t.Errorf("%s: the recommendation is %+v, want 12 seats and the text %q", source, got, want)
		}
	}
}

func TestHighCertaintyTakes48Weeks(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays a year of demand")
	}
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 1)
	r.RunWorkdays(334, 1, 0)
	for _, want := range []string{"medium", "high"} {
		r.RunWorkdays(1, 1, 0)
		if v := r.Answer(report.Question{Kind: "verdict"}, r.Files.LastSeq()).Recommendations[0]; v.Certainty != want {
			t.Errorf("the recommendation is %+v, want the certainty %s", v, want)
		}
	}
}

// Six of 16 seats are reserved for people who never come, which a log doesn't show.
func TestUnknownReservation(t *testing.T) {
	t.Parallel()
	record, _ := serve(batch(12, retriesLate), always(10))
	if got := fromLog(t, record, 16); got.seats != 16 || !got.spans(12, 18) {
		t.Errorf("the recommendation is %+v, want 16 seats and a range that spans 12 to 18", got)
	}
}

// The target would allow for fewer seats, but not once somebody was denied on three days.
func TestDenialsKeepSeats(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it replays months of demand")
	}
	t.Parallel()
	for days, want := range map[int]int{2: 12, 3: 13} {
		var tasks []task
		for shift := range 3 {
			for _, x := range batch(12, givesUp) {
				x.at += time.Duration(shift*2) * time.Hour
				x.user += fmt.Sprint(shift)
				tasks = append(tasks, x)
			}
		}
		for i := range 2 * days {
			at := time.Duration(i/2)*oneDay + time.Minute
			tasks = append(tasks, task{at, time.Hour, fmt.Sprint(i), "desk", givesUp})
		}
		for source, got := range fromBoth(t, tasks, always(13)) {
			if got.seats != want {
				t.Errorf("%s with denials on %d days: %+v", source, days, got)
			}
		}
	}
}

// daily is some people who work for seven hours on each day from first to before end.
func daily(team string, people, first, end int) (tasks []task) {
	for i := first * people; i < end*people; i++ {
		at := time.Duration(i/people)*oneDay + time.Duration(i%people)*time.Minute
		tasks = append(tasks, task{at, 7 * time.Hour, fmt.Sprint(team, i%people), "desk", givesUp})
	}
	return tasks
}

func TestScriptsDoNotOutvotePeople(t *testing.T) {
	t.Parallel()
	instant := script(func(int) string { return "build" })
	for i := range instant {
		instant[i].at = instant[i].at.Truncate(time.Hour) + time.Duration(i%100)*time.Millisecond
		instant[i].runs = time.Microsecond
	}
	for name, runs := range map[string][]task{
		"in a new container each time": script(func(run int) string { return fmt.Sprint("container", run) }),
		"within one second":            instant,
	} {
		record, _ := serve(slices.Concat(daily("a", 6, 0, knownDays), runs), always(12))
		if got := fromLog(t, record, 12); got.seats != 6 {
			t.Errorf("with a script that runs %s: %+v, want 6 seats", name, got)
		}
	}
}

// One of 121 users on each day would be within the target, but 5 jobs count as 5.
func TestPeopleDoNotOutvoteParallelJobs(t *testing.T) {
	t.Parallel()
	var tasks []task
	for i := range knownDays * 125 {
		day, n := time.Duration(i/125)*oneDay, i%125
		x := task{day + time.Duration(n)*5*time.Minute, time.Minute, fmt.Sprint("user", n), "desk", givesUp}
		if n < 5 {
			x = task{day + time.Duration(n)*time.Second, 20 * time.Minute, "ci", "build", givesUp}
		}
		tasks = append(tasks, x)
	}
	record, _ := serve(tasks, always(9))
	if got := fromLog(t, record, 9); got.seats != 4 {
		t.Errorf("got %+v, want 4 seats, which lose 1 of a day's 125 user-days", got)
	}
}

// Four of fourteen people leave. A shortage is no reason to buy once it has been over for half a year.
func TestTeamHasLeft(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ leaves, owned, want int }{{80, 10, 10}, {130, 10, 14}, {80, 20, 14}} {
		record, _ := serve(slices.Concat(daily("a", 10, 0, 270), daily("b", 4, 0, tt.leaves)), always(tt.owned))
		got := fromLog(t, record, tt.owned)
		if got.seats != tt.want || !got.spans(10, 14) || !strings.Contains(got.Reason, "needed only 10") {
			t.Errorf("%+v: got %+v, want a range from 10 to 14", tt, got)
		}
	}
}

func TestUseEndsOrBegins(t *testing.T) {
	t.Parallel()
	for want, tasks := range map[string][]task{
		"unused since 31 Mar 2026":             daily("a", 5, 0, 30),
		"is new: its use began on 20 Jun 2026": slices.Concat(daily("a", 4, 110, 120), daily("b", 6, 113, 115)),
	} {
		record, _ := serve(tasks, always(10))
		// A line at each end makes the log cover 120 days.
		other := &task{user: "x", host: "y"}
		record = slices.Concat([]step{{verb: "UNSUPPORTED", task: other}}, record,
			[]step{{at: 120 * oneDay, verb: "UNSUPPORTED", task: other}})
		got := fromLog(t, record, 10)
		isGone := strings.HasPrefix(want, "unused")
		if !strings.Contains(got.Reason, want) || got.BusyDays != nil || got.spans(0, 5) != isGone {
			t.Errorf("got %+v, want the reason %q", got, want)
		}
	}
}

// Nine people worked for two months, and may return next year. They keep their seats, but after half a year no more are
// bought for them.
func TestIdleProductMayBeSeasonal(t *testing.T) {
	t.Parallel()
	for _, owned := range []int{6, 9, 12} {
		for end, want := range map[time.Duration]int{210 * oneDay: 9, 270 * oneDay: min(9, owned)} {
			record, _ := serve(daily("a", 9, 0, 60), always(owned))
			record = append(record, step{at: end, verb: "UNSUPPORTED", task: &task{user: "x", host: "y"}})
			got := fromLog(t, record, owned)
			if got.seats != want || fmt.Sprint(got.Range) != "0 to 9" || !strings.Contains(got.Reason, "unused since") {
				t.Errorf("%d owned, %v: got %+v, want %d seats, and a range from 0 to 9", owned, end, got, want)
			}
		}
	}
}

// Three shifts of ten people overlap by two minutes. Nobody was denied, so the log doesn't show who would try again.
func TestBriefPeaksGiveARange(t *testing.T) {
	t.Parallel()
	var tasks []task
	for i := range knownDays * 30 {
		at := time.Duration(i/10)*8*time.Hour + time.Duration(i%10)*5*time.Second
		tasks = append(tasks, task{at, 8*time.Hour + 2*time.Minute, fmt.Sprint("user", i%30), "desk", givesUp})
	}
	record, _ := serve(tasks, always(20))
	if got := fromLog(t, record, 20); !got.isAbout(trueNeed(tasks)) || !got.reachesDownTo(tasks) {
		t.Errorf("got %+v, want a range from the need of people who retry to that of people who give up", got)
	}
}

// Each day, three people leave their programs open, and stay away on the next day.
func TestSessionsLeftOpen(t *testing.T) {
	t.Parallel()
	tasks := daily("a", 7, 0, knownDays)
	for _, x := range daily("b", 3, 0, knownDays-1) {
		x.user += fmt.Sprint(x.at / oneDay % 2)
		x.runs += oneDay
		tasks = append(tasks, x)
	}
	for source, got := range fromBoth(t, tasks, always(20)) {
		if got.seats != 13 || got.IdleSeats != 3 || !strings.Contains(got.Reason, "save up to 3 of the needed") {
			t.Errorf("%s: got %+v, want 13 seats, of which 3 are idle", source, got)
		}
	}
}

func TestIdleProduct(t *testing.T) {
	t.Parallel()
	for days, drop := range map[int]uint64{181: 0, 182: 4} {
		r := reporttest.NewCompany(t)
		r.AddSite("lyon", 4)
		r.Wait(time.Duration(days) * oneDay)
		v := r.Answer(report.Question{Kind: "verdict"}, r.Files.LastSeq()).Recommendations[0]
		if v.SeatsToDrop != drop || v.Certainty == "high" || !strings.HasPrefix(v.Sentence, "Nobody has used") {
			t.Errorf("after %d days: %+v", days, v)
		}
	}
}

// One more person comes each week, so the last three weeks have three more than the first three.
func TestForecastAgreesWithRecommendation(t *testing.T) {
	t.Parallel()
	r := reporttest.NewCompany(t)
	r.AddSite("lyon", 12)
	r.RunWorkdays(1, 3, 0)
	for week := range 6 {
		r.RunWorkdays(7, 3+week, 0)
	}
	f := r.Answer(report.Question{Kind: "forecast"}, r.Files.LastSeq()).Forecasts[0]
	if f.Outlook != stats.Grows || f.GrowthPerWeek != 1 || f.GrowthPercent != 75 {
		t.Errorf("the forecast is %+v, want growth of 1 seat a week and of 75 percent in all", f)
	}
	v := r.Answer(report.Question{Kind: "verdict"}, r.Files.LastSeq()).Recommendations[0]
	for _, want := range []string{"75 % higher", "12 more seats in 12 weeks", "only if you can buy them back"} {
		if !strings.Contains(v.Why, want) {
			t.Errorf("no %q in %s", want, v.Why)
		}
	}
}
