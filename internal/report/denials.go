package report

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/refusals"
)

// Queueing is the reason of a request that was not refused, but had to wait in the queue.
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
	// requests that wait by design.
	True  uint64 `json:"true"`
	Later uint64 `json:"later"`
	Open  uint64 `json:"open"`
	Jobs  uint64 `json:"jobs"`
	// Users is how many different ones asked.
	Users int `json:"users"`
	users map[string]struct{}
}

// Denials counts who got no seat at once, and what became of their needs.
type Denials struct {
	// By says which group a request belongs to; nil puts all into one.
	By func(*Event) string

	counts map[denialOf]*DenialCount
}

type denialOf struct {
	of, setting string
	reason      refusals.Code
	scarce      bool
}

// Add counts the needs of a pool up to a moment.
func (x *Denials) Add(d *Demand, until time.Time) error {
	if err := d.settle(); err != nil {
		return err
	}
	for _, n := range d.needs {
		for i := range len(n.again) + 1 {
			a := n.nth(i)
			if a.code == "" || !d.about(a) {
				continue
			}
			switch c := x.count(d, n, a); {
			case i > 0 || !d.counts(n):
				// A request's outcome is counted only once, under its first attempt.
			case n.job:
				c.Jobs++
			default:
				c.addOutcome(d.fateOf(n, n.met, until.UnixMilli()))
			}
		}
	}
	return nil
}

func (c *DenialCount) addOutcome(outcome fate) {
	switch outcome {
	case served:
		c.Later++
	case missed:
		c.True++
	case undecided:
		c.Open++
	}
}

func (x *Denials) count(d *Demand, n *need, a *attempt) *DenialCount {
	of := denialOf{reason: a.code, setting: settings[a.code], scarce: scarce(a.code)}
	user := lower(a.ask.User)
	if a.ticket {
		of.reason = Queueing
	}
	if x.By != nil {
		of.of = x.By(&Event{At: timeOf(a.at), Pool: d.Pool, Product: a.ask.Product, Site: n.site, User: user})
	}
	if x.counts == nil {
		x.counts = map[denialOf]*DenialCount{}
	}
	c := x.counts[of]
	if c == nil {
		c = &DenialCount{Of: of.of, Reason: of.reason, Scarce: of.scarce, Setting: of.setting, users: map[string]struct{}{}}
		x.counts[of] = c
	}
	c.users[user] = struct{}{}
	c.Requests = c.Requests + 1 + uint64(max(a.repeats, 0))
	c.Users = len(c.users)
	return c
}

// Counts are by group, the most frequent reason first.
func (x *Denials) Counts() []*DenialCount {
	list := slices.AppendSeq([]*DenialCount{}, maps.Values(x.counts))
	slices.SortFunc(list, func(a, b *DenialCount) int {
		return cmp.Or(
			cmp.Compare(a.Of, b.Of),
			cmp.Compare(b.Requests, a.Requests),
			cmp.Compare(a.Reason, b.Reason),
			cmp.Compare(a.Setting, b.Setting),
			cmp.Compare(one(b.Scarce), one(a.Scarce)),
		)
	})
	return list
}
