package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
)

// Queueing is the reason of a request that was not refused, but had to wait in the queue.
const Queueing fsm.Code = "queued"

// scarce reports whether more seats would do away with a reason.
func scarce(reason fsm.Code) bool { return reason == Queueing || reason.Is(fsm.Scarce) }

// DenialCount counts requests that got no seat at once, of one group and for one reason.
type DenialCount struct {
	// Of is the group: a user, a pool, a product, a site, an hour or a day; empty if all are one group.
	Of     string   `json:"of,omitempty"`
	Reason fsm.Code `json:"reason"`
	// Scarce tells whether more seats would have helped.
	Scarce   bool   `json:"scarce"`
	Requests uint64 `json:"requests"`
	// True are the needs that were not met: whoever asks again in time asks for the same need, which belongs to its first request. Later
	// are those that were met in time, Open those of which it is too early to tell.
	True  uint64 `json:"true"`
	Later uint64 `json:"later"`
	Open  uint64 `json:"open"`
	// Users is how many different ones asked.
	Users int `json:"users"`
	users map[string]struct{}
}

// Denials finds out who got no seat, and who got one soon after.
type Denials struct {
	Span
	// Within is how soon a user must have got the product in the pool, or have asked again, for the need not to be unmet.
	Within time.Duration
	// By says which group an event belongs to; nil puts all into one.
	By func(*Event) string

	counts map[denialOf]*DenialCount
	open   map[userKey]*denial
}

type denialOf struct {
	of     string
	reason fsm.Code
}

// denial is a need that is not met yet. It was asked for last at that time.
type denial struct {
	last  time.Time
	count *DenialCount
}

// Take goes on by an event.
func (d *Denials) Take(e *Event) {
	if d.counts == nil {
		d.counts, d.open = map[denialOf]*DenialCount{}, map[userKey]*denial{}
	}
	if !d.has(e) {
		return
	}
	switch e.Kind {
	case Granted:
		key := userKey{e.Pool, e.Product, e.User}
		if need := d.open[key]; need != nil && !d.late(need, e.At) {
			need.count.Later++
			delete(d.open, key)
		}
	case Moved:
		// The need stays counted where it began, and the new pool meets it.
		if was := (userKey{e.from, e.Product, e.User}); d.open[was] != nil && d.open[userKey{e.Pool, e.Product, e.User}] == nil {
			d.open[userKey{e.Pool, e.Product, e.User}] = d.open[was]
			delete(d.open, was)
		}
	case Denied:
		d.note(e, e.Code)
	case Queued:
		d.note(e, Queueing)
	}
}

// late reports whether a need is over at a moment, unmet.
func (d *Denials) late(need *denial, now time.Time) bool { return now.Sub(need.last) > d.Within }

func (d *Denials) note(e *Event, reason fsm.Code) {
	if !d.covers(e.At) {
		return
	}
	of := denialOf{reason: reason}
	if d.By != nil {
		of.of = d.By(e)
	}
	c := d.counts[of]
	if c == nil {
		c = &DenialCount{Of: of.of, Reason: reason, Scarce: scarce(reason), users: map[string]struct{}{}}
		d.counts[of] = c
	}
	c.Requests += 1 + e.Repeats
	c.users[e.User] = struct{}{}
	key := userKey{e.Pool, e.Product, e.User}
	need := d.open[key]
	switch {
	case need == nil:
		need = &denial{count: c}
		d.open[key] = need
	// Folded repeats lie between the last request and this one.
	case d.late(need, need.last.Add(e.interval(need.last))):
		need.count.True++
		need.count = c
	}
	need.last = e.At
}

// Counts are what was found out up to a moment: by group, the most frequent reason first.
func (d *Denials) Counts(until time.Time) []*DenialCount {
	for _, need := range d.open {
		if d.late(need, until) {
			need.count.True++
		} else {
			need.count.Open++
		}
	}
	clear(d.open)
	list := slices.AppendSeq([]*DenialCount{}, maps.Values(d.counts))
	for _, c := range list {
		c.Users = len(c.users)
	}
	slices.SortFunc(list, func(a, b *DenialCount) int {
		return cmp.Or(cmp.Compare(a.Of, b.Of), cmp.Compare(b.Requests, a.Requests), cmp.Compare(a.Reason, b.Reason))
	})
	return list
}
