package replay

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// Queueing is the reason shown for a request that was not denied, but had to wait in the queue.
const Queueing refusals.Code = "queued"

// DenialCount is one row of the denials report: the denied or queued attempts of one group, for one reason. "In time"
// means within Demand.AllowedWait of the first attempt.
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
	// User, if set, is the only person to count.
	User string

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
	domain := person.Domain(demand.Definition.GetPool().GetLoginDomain())
	for _, request := range demand.Requests {
		if c.User != "" && !domain.Parse(c.User).Finds(domain.Parse(request.checkout.User)) {
			continue
		}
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
	who := events.PersonOf(attempt.checkout)
	if attempt.wasQueued {
		key.reason = Queueing
	}
	if c.GroupOf != nil {
		key.group = c.GroupOf(&events.Event{
			At:      core.TimeFromMs(attempt.AtMs),
			Pool:    demand.Pool,
			Product: attempt.checkout.Product,
			Site:    request.site,
			User:    who.User,
		})
	}
	count := core.Entry(&c.counts, key)
	if count.people == nil {
		*count = DenialCount{
			Group:      key.group,
			Reason:     key.reason,
			IsShortage: key.isShortage,
			Setting:    key.setting,
			people:     map[events.Person]bool{},
		}
	}
	count.people[who] = true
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
			cmp.Compare(core.OneIf(b.IsShortage), core.OneIf(a.IsShortage)), // shortages first
		)
	})
	return list
}
