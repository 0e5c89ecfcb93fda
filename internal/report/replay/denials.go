package replay

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Queueing is the reason shown for a request that was not denied, but had to wait in the queue.
const Queueing refusals.Code = "queued"

// DenialCount counts requests that got no seat at once, of one group and for one reason.
type DenialCount struct {
	// Of is the group: a user, a pool, a product, a site, an hour or a day; empty if all are one group.
	Of     string        `json:"of,omitempty"`
	Reason refusals.Code `json:"reason"`
	// Scarce is true if the cause was a lack of seats. Setting is the pool's setting that was the cause, if
	// any.
	Scarce   bool   `json:"scarce"`
	Setting  string `json:"setting,omitempty"`
	Requests uint64 `json:"requests"`
	// True counts the true denials: people's unserved requests, each under its first attempt. Later counts
	// the requests that were served in time, and Open those whose result is not known yet. Jobs counts the
	// requests of batch jobs, which are meant to wait.
	True  uint64 `json:"true"`
	Later uint64 `json:"later"`
	Open  uint64 `json:"open"`
	Jobs  uint64 `json:"jobs"`
	// Users counts the distinct users.
	Users int `json:"users"`
	users map[string]struct{}
}

// DenialCounter counts the requests that got no seat at once, by group and reason, and whether they were served
// later.
type DenialCounter struct {
	// By says which group a request belongs to; nil puts all into one.
	By func(*events.Event) string

	counts map[denialKey]*DenialCount
}

type denialKey struct {
	group, setting string
	reason         refusals.Code
	scarce         bool
}

// Add counts the requests of a pool up to a moment.
func (c *DenialCounter) Add(demand *Demand, until time.Time) error {
	if err := demand.finalise(); err != nil {
		return err
	}
	for _, request := range demand.Requests {
		for i := range len(request.laterAttempts) + 1 {
			attempt := request.attemptAt(i)
			if attempt.code == "" || !demand.includes(attempt) {
				continue
			}
			switch count := c.countAttempt(demand, request, attempt); {
			case i > 0 || !demand.ShouldCount(request):
				// A request's outcome is counted only once, under its first attempt.
			case request.isJob:
				count.Jobs++
			default:
				count.addOutcome(demand.outcomeOf(request, request.servedMs, until.UnixMilli()))
			}
		}
	}
	return nil
}

func (c *DenialCount) addOutcome(outcome outcome) {
	switch outcome {
	case served:
		c.Later++
	case unserved:
		c.True++
	case undecided:
		c.Open++
	}
}

// countAttempt adds an attempt to the count for its group and reason, and returns that count.
func (c *DenialCounter) countAttempt(demand *Demand, request *Request, attempt *attempt) *DenialCount {
	key := denialKey{
		reason:  attempt.code,
		setting: events.SettingByDenial[attempt.code],
		scarce:  events.IsShortage(attempt.code),
	}
	user := events.LowerUser(attempt.checkout.User)
	if attempt.gotTicket {
		key.reason = Queueing
	}
	if c.By != nil {
		key.group = c.By(&events.Event{
			At:      calc.TimeFromMs(attempt.AtMs),
			Pool:    demand.Pool,
			Product: attempt.checkout.Product,
			Site:    request.site,
			User:    user,
		})
	}
	if c.counts == nil {
		c.counts = map[denialKey]*DenialCount{}
	}
	count := c.counts[key]
	if count == nil {
		count = &DenialCount{
			Of:      key.group,
			Reason:  key.reason,
			Scarce:  key.scarce,
			Setting: key.setting,
			users:   map[string]struct{}{},
		}
		c.counts[key] = count
	}
	count.users[user] = struct{}{}
	count.Requests += 1 + uint64(max(attempt.repeats, 0))
	count.Users = len(count.users)
	return count
}

// Counts returns the counts sorted by group, with the most frequent reason first.
func (c *DenialCounter) Counts() []*DenialCount {
	list := slices.AppendSeq([]*DenialCount{}, maps.Values(c.counts))
	slices.SortFunc(list, func(a, b *DenialCount) int {
		return cmp.Or(
			cmp.Compare(a.Of, b.Of),
			cmp.Compare(b.Requests, a.Requests),
			cmp.Compare(a.Reason, b.Reason),
			cmp.Compare(a.Setting, b.Setting),
			cmp.Compare(calc.OneIf(b.Scarce), calc.OneIf(a.Scarce)),
		)
	})
	return list
}
