package contracts_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// calendarDays is beyond the end of every revision that drawCalendar signs.
const calendarDays = 32

func dayMs(day int) int64 { return Epoch.AddDate(0, 0, day).UnixMilli() }

func waitingBody(t TB, c *signed.Contract) *fsmpb.Body {
	body := ContractBody(MustSign(t, c, VendorKey))
	body.GetPutContract().Waits = true
	return body
}

// granted is what a contract grants on one day. It is zero while no revision is valid.
type granted struct {
	valid                    bool
	seats, overdraft, bought uint64
}

type calendar [calendarDays]granted

// drawCalendar loads revisions that start one after another, and writes down each day without licet's help.
func drawCalendar(t *rapid.T, r *Replica, id string) (days calendar) {
	between := func(low, high int, what string) int { return rapid.IntRange(low, high).Draw(t, what) }
	start, trialStart := between(0, 2, "start"), -1
	for revision := range uint64(between(1, 4, "revisions")) {
		expiry, grace := start+between(1, 5, "days"), between(0, 2, "grace")
		line := signed.Product{
			Model: signed.Floating, Quantity: uint64(between(1, 5, "seats")), Overdraft: uint64(between(0, 1, "more")),
		}
		c := NewContract(id, revision+1, nil)
		c.Start, c.Expiry, c.GraceDays = Epoch.AddDate(0, 0, start), Epoch.AddDate(0, 0, expiry), uint32(grace)
		c.Products = map[string]signed.Product{"f": line}
		var extra [calendarDays]uint64
		for range between(0, 2, "extras") {
			from := between(start, expiry-1, "from")
			until := between(from+1, expiry, "until")
			c.Extra = append(c.Extra, signed.Extra{
				Product: "f", Quantity: 10, Start: Epoch.AddDate(0, 0, from), Expiry: Epoch.AddDate(0, 0, until),
			})
			for day := from; day < until; day++ {
				extra[day] += 10
			}
		}
		if OneIn(t, 4, "trial") {
			if trialStart < 0 {
				trialStart = start
			}
			c.TrialDays = uint32(start - trialStart + between(1, 4, "trial days"))
			expiry = min(expiry, trialStart+int(c.TrialDays))
		} else {
			trialStart = -1
		}
		r.Must(waitingBody(t, c))

		clear(days[start:])
		for day := start; day < expiry+grace; day++ {
			days[day] = granted{valid: true, seats: line.Quantity + extra[day], overdraft: line.Overdraft}
			if c.TrialDays == 0 && day < expiry {
				days[day].bought = days[day].seats
			}
		}
		start += between(1, 6, "days to the next")
	}
	return days
}

// next returns the first day, from a day on, that is valid or is not. It returns calendarDays if there is none.
func (c *calendar) next(day int, valid bool) int {
	for day < calendarDays && c[day].valid != valid {
		day++
	}
	return day
}

// C5, C11: on every day, the timeline of two contracts and the denials of their pool agree with a calendar.
func TestTimelineEqualsCalendar(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := NewReplica(t)
		ids := []string{"a", "b"}
		calendars := []calendar{drawCalendar(t, r, "a"), drawCalendar(t, r, "b")}
		pool := SeatPool("p", 1, &fsmpb.PoolProduct{Name: "f"})
		pool.Contract, pool.MoreContracts = "a", []string{"b"}
		r.Must(PoolBody(pool, true))
		r.Must(ActivatePoolBody("p", true))
		var sum calendar
		for day := range sum {
			a, b := calendars[0][day], calendars[1][day]
			sum[day] = granted{a.valid || b.valid, a.seats + b.seats, a.overdraft + b.overdraft, a.bought + b.bought}
		}

		for today := range calendarDays {
			goToDay(r, today)
			for i, id := range ids {
				checkContractOn(t, r.State.ContractNamed(id), &calendars[i], today)
			}
			timeline := contracts.SeatTimeline("f", r.State.ContractNamed("a"), r.State.ContractNamed("b"))
			checkTimelineOn(t, timeline, &sum, today)

			refusal := r.Do(SeatOrTicket("p", "ann")).Refusal
			Equal(t, fmt.Sprint("is granted on day ", today), refusal == nil, sum[today].valid)
			if refusal == nil {
				continue
			}
			want := ""
			if day := sum.next(today, true); day < calendarDays {
				want = Epoch.AddDate(0, 0, day).Format(time.RFC3339)
			}
			Equal(t, fmt.Sprint("the next start on day ", today), refusals.Fact(refusal, "start").GetText(), want)
		}
	})
}

func checkContractOn(t *rapid.T, c *contracts.Contract, days *calendar, today int) {
	for day := today; day < calendarDays; day++ {
		if limit, _ := c.LimitAt("f", dayMs(day)); days[day].valid {
			Equal(t, fmt.Sprint("the limit on day ", day), limit, days[day].seats+days[day].overdraft)
		}
	}
	if !days[today].valid {
		return
	}

	line, _ := c.ProductLine("f")
	Equal(t, "today's seats", line.Quantity, days[today].seats)
	endMs := dayMs(days.next(today, false))
	Equal(t, "the end of the term", []int64{c.Term().UntilMs, c.LastMs()}, []int64{endMs, endMs})
	// The deadline learns of a trial's end only when the trial starts.
	if !slices.ContainsFunc(c.PendingRevisions(), func(x *contracts.Contract) bool { return x.Doc.TrialDays > 0 }) {
		Equal(t, "the deadline", c.EndsMs(), endMs)
	}
}

func checkTimelineOn(t *rapid.T, timeline contracts.Timeline, days *calendar, today int) {
	var got, want [][3]uint64
	for day := today; day < calendarDays; day++ {
		x := days[day]
		seats, overdraft := timeline.At(dayMs(day))
		Equal(t, fmt.Sprint("day ", day), granted{x.valid, seats, overdraft, timeline.BoughtAt(dayMs(day))}, x)
		before := days[max(today, day-1)]
		if x.seats < before.seats || x.seats+x.overdraft < before.seats+before.overdraft {
			want = append(want, [3]uint64{uint64(dayMs(day)), before.seats, x.seats})
		}
	}
	for drop := range timeline.Drops(dayMs(today)) {
		got = append(got, [3]uint64{uint64(drop.UntilMs), drop.From, drop.To})
	}
	Equal(t, "the drops", got, want)
}
