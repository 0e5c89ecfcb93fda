package replay

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Queueing is the reason shown for a request that was not denied, but had to wait in the queue.
const Queueing refusals.Code = "queued"

// DenialCount is one row of the denials report: the denied or queued attempts of one group, for one reason. A denial is
// a true denial if the user got no seat within Demand.AllowedWait of the first attempt.
type DenialCount struct {
	// Group is a user, a pool, a product, a site, an hour or a day. It is empty if the report isn't grouped.
	Group  string        `json:"of,omitempty"`
	Reason refusals.Code `json:"reason"`
	// IsShortage is true if the cause was a lack of seats.
	IsShortage bool `json:"scarce"`
	// Setting names the pool's setting that caused the denials, if any.
	Setting string `json:"setting,omitempty"`
	// Attempts counts every denied or queued attempt, including retries.
	Attempts uint64 `json:"requests"`

	// The next four fields count each request only once, in the row of its first attempt.

	// TrueDenials counts people's requests that got no seat in time.
	TrueDenials uint64 `json:"true"`
	// ServedLater counts people's requests that got a seat in time after all.
	ServedLater uint64 `json:"later"`
	// Undecided counts people's requests that could still be served in time when the report ends.
	Undecided uint64 `json:"open"`
	// Jobs counts the requests of batch jobs, which are meant to wait.
	Jobs uint64 `json:"jobs"`

	// Users counts the people, so a login counts once for each of its hosts.
	Users  int `json:"users"`
	people map[events.Person]bool
}

// DenialCounter counts the requests that got no seat at once, and whether they were served later.
type DenialCounter struct {
	// GroupOf says which group a request belongs to; nil puts all into one.
	GroupOf func(*events.Event) string

	counts map[denialKey]*DenialCount
}

type denialKey struct {
	group, setting string
	reason         refusals.Code
	isShortage     bool
}

// Add counts the requests of a pool up to a moment.
func (c *DenialCounter) Add(demand *Demand, until time.Time) error {
	if err := demand.finalise(); err != nil {
		return err
	}
	for _, request := range demand.Requests {
		for i := range len(request.laterAttempts) + 1 {
			attempt := request.attemptAt(i)
			if attempt.denialCode == "" || !demand.includesAttempt(attempt) {
				continue
			}
			count := c.countAttempt(demand, request, attempt)
			switch outcome := demand.outcomeOf(request, request.servedMs, until.UnixMilli()); {
			case i > 0 || !demand.ShouldCount(request): // an outcome counts only once, under the first attempt
			case request.isJob:
				count.Jobs++
			case outcome == served:
				count.ServedLater++
			case outcome == unserved:
				count.TrueDenials++
			default:
				count.Undecided++
			}
		}
	}
	return nil
}

func (c *DenialCounter) countAttempt(demand *Demand, request *Request, attempt *attempt) *DenialCount {
	key := denialKey{
		reason:     attempt.denialCode,
		setting:    events.SettingByDenial[attempt.denialCode],
		isShortage: events.IsShortage(attempt.denialCode),
	}
	person := events.PersonOf(attempt.checkout)
	if attempt.wasQueued {
		key.reason = Queueing
	}
	if c.GroupOf != nil {
		key.group = c.GroupOf(&events.Event{
			At:      calc.TimeFromMs(attempt.AtMs),
			Pool:    demand.Pool,
			Product: attempt.checkout.Product,
			Site:    request.site,
			User:    person.User,
		})
	}
	count := calc.Entry(&c.counts, key)
	if count.people == nil {
		*count = DenialCount{
			Group:      key.group,
			Reason:     key.reason,
			IsShortage: key.isShortage,
			Setting:    key.setting,
			people:     map[events.Person]bool{},
		}
	}
	count.people[person] = true
	count.Attempts += 1 + uint64(max(attempt.repeats, 0))
	count.Users = len(count.people)
	return count
}

// Counts returns the counts sorted by group, with the most frequent reason first.
func (c *DenialCounter) Counts() []*DenialCount {
	list := slices.AppendSeq([]*DenialCount{}, maps.Values(c.counts))
	slices.SortFunc(list, func(a, b *DenialCount) int {
		return cmp.Or(
			cmp.Compare(a.Group, b.Group),
			cmp.Compare(b.Attempts, a.Attempts),
			cmp.Compare(a.Reason, b.Reason),
			cmp.Compare(a.Setting, b.Setting),
			cmp.Compare(calc.OneIf(b.IsShortage), calc.OneIf(a.IsShortage)), // shortages first
		)
	})
	return list
}

// distinctSeats adapts a pool of shared resources, such as test rigs, for a replay. Such seats are not interchangeable:
// some are requested by name, or are out of service (rules V6, V7).
//
// The replay uses the seats' numbers instead of their names. Otherwise repeating a recorded rename could fail, because
// a seat can't be renamed while it is in use, and the replay uses the seats at other times than the real pool did.
type distinctSeats struct {
	// requested holds the names and numbers that requests have named.
	requested    map[string]bool
	numberByName map[string]string
}

// distinctSeats returns nil if the pool's seats are interchangeable.
func (d *Demand) distinctSeats() *distinctSeats {
	if !contracts.IsResourceContract(d.Definition.Pool.Contract) {
		return nil
	}
	distinct := &distinctSeats{requested: map[string]bool{}}
	for _, request := range d.Requests {
		if request.checkout.Seat != "" {
			distinct.requested[request.checkout.Seat] = true
		}
	}
	if len(d.Definition.Pool.Seats) == 0 && len(distinct.requested) == 0 {
		return nil
	}
	return distinct
}

// rewriteSeatList rewrites the list of seats for a resized pool. If the pool has grown, the new seats have no names. If
// it has shrunk, it keeps the seats that were requested by name first. realSize is the size before the resizing. If s
// is nil, the seats are interchangeable, and the pool gets no list.
func (s *distinctSeats) rewriteSeatList(pool *fsmpb.Pool, realSize uint64) {
	realSeats := pool.Seats
	pool.Seats = nil
	if s == nil {
		return
	}
	pool.Contract = contracts.ResourceContractKey(pool.Name) // makes it a pool of shared resources
	if len(realSeats) == 0 {
		// The real pool has no list, so its seats are simply numbered from 1.
		if pool.Size > seats.MaxListedSeats {
			return // there are too many to list
		}
		for n := uint32(1); uint64(n) <= realSize; n++ {
			realSeats = append(realSeats, &fsmpb.OwnSeat{Number: n})
		}
	}
	// Copy the seats without their names. Those that somebody has requested come first.
	s.numberByName = map[string]string{}
	var requested, others []*fsmpb.OwnSeat
	for _, original := range realSeats {
		number := fmt.Sprint(original.Number)
		seat := &fsmpb.OwnSeat{Number: original.Number, OutOfService: new(original.GetOutOfService())}
		s.numberByName[original.Name] = number
		if s.requested[original.Name] || s.requested[number] {
			requested = append(requested, seat)
		} else {
			others = append(others, seat)
		}
	}
	list := slices.Concat(requested, others)
	// New seats get the highest free numbers.
	for number := uint32(seats.MaxSharedResources); uint64(len(list)) < min(pool.Size, seats.MaxListedSeats); number-- {
		if !slices.ContainsFunc(realSeats, func(seat *fsmpb.OwnSeat) bool { return seat.Number == number }) {
			list = append(list, &fsmpb.OwnSeat{Number: number})
		}
	}
	pool.Seats = list[:min(pool.Size, uint64(len(list)))]
}

// seatOf returns the seat that a request asks for in the replay, or "". A lease from before the replay keeps its seat.
func (s *distinctSeats) seatOf(request *Request) string {
	switch {
	case s == nil:
		return ""
	case request.predatesStart && len(request.seatNumbers) == 1:
		return fmt.Sprint(request.seatNumbers[0])
	case request.checkout.Seat == "":
		return ""
	}
	return cmp.Or(s.numberByName[request.checkout.Seat], request.checkout.Seat)
}
