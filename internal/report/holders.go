package report

import (
	"slices"
	"time"
)

// Holder is an active lease, with any signs that it is idle.
type Holder struct {
	Lease   uint64    `json:"lease"`
	Pool    string    `json:"pool"`
	Product string    `json:"product"`
	User    string    `json:"user"`
	Client  string    `json:"client"`
	Project string    `json:"project,omitempty"`
	Seats   uint64    `json:"seats"`
	Since   time.Time `json:"since"`
	// Sign is when the holder's program was last heard from. Borrows and outside leases are never heard from.
	Sign time.Time `json:"sign"`
	// Idle is the sign that the seat is idle, or empty if there is none.
	Idle Idleness `json:"idle,omitempty"`
	// Elsewhere is the host on which the user has since checked out the same product.
	Elsewhere string `json:"elsewhere,omitempty"`
}

// Idleness is a sign that a seat is idle.
type Idleness string

// The signs that a seat is idle. The trail shows that a program renews its lease, but not whether anybody
// is using the program.
const (
	// Lingers: the seat was checked in, and is kept for its user for a while.
	Lingers Idleness = "lingers"
	// Unused: its program reports that nobody has used it for longer than the pool allows (rule L1).
	Unused Idleness = "unused"
	// Elsewhere: its user has since checked out the same product on another host.
	Elsewhere Idleness = "elsewhere"
	// Unbroken: it has been held for longer than anybody works without a break.
	Unbroken Idleness = "unbroken"
)

// Holders builds the report on who has seats.
type Holders struct {
	Span
	// Idle is how long a lease may be held before it is presumed idle. Borrows are exempt.
	Idle time.Duration

	last map[userKey]*Event
}

// Take processes an event. It remembers each user's latest checkout of each product.
func (h *Holders) Take(e *Event) {
	if h.last == nil {
		h.last = map[userKey]*Event{}
	}
	key := userKey{e.Pool, e.Product, e.User}
	if e.Kind == Granted && h.has(e.Pool, e.Product) && (h.last[key] == nil || !e.At.Before(h.last[key].At)) {
		h.last[key] = &Event{At: e.At, Client: e.Client}
	}
}

// List returns the holders at a moment, in the order of their checkouts.
func (h *Holders) List(l *Ledger, at time.Time) []Holder {
	list := []Holder{}
	leases := l.Leases()
	newest := map[userKey]*Lease{}
	for _, x := range leases {
		newest[x.userKey()] = x
	}
	// Sessions can share seats. Only the first sessions show them, so that the list adds up to the seats in use.
	listed := map[projectKey]int64{}
	for _, x := range leases {
		if !h.has(x.Pool, x.Product) {
			continue
		}
		o := Holder{
			Lease: x.ID, Pool: x.Pool, Product: x.Product, User: x.User, Client: x.Client, Project: x.Project, Seats: x.Seats,
			Since: x.Since, Sign: x.Renewed,
		}
		if x.shares.pool != "" && x.Project == "" {
			listed[x.shares] += l.projects[x.shares].weight
			if listed[x.shares] > l.holdingOf(x).seats {
				o.Seats = 0
			}
		}
		h.judge(&o, x, newest[x.userKey()], at)
		list = append(list, o)
	}
	return slices.Clip(list)
}

// readOwnSeats reads a customer's seats from the state, and their recent checkouts from the sheets. It
// avoids saves and rows, which cover all customers.
func (r *reading) readOwnSeats(take func(*Event)) error {
	r.Until = later(r.source.Now, r.source.State.Clock().Wall()).UTC()
	r.ledger = NewLedger(take)
	r.ledger.End = r.Until
	for o := range r.source.State.Seats {
		r.ledger.takeSaved(o)
	}
	r.found = r.ledger.pools[r.q.Pool] != nil
	span := Span{Pool: r.q.Pool, Product: r.q.Product, From: r.Until.Add(-r.q.Idle)}
	return r.part(span, 100, func(part *reading) error {
		return part.withBook(requests, func(b *book) error {
			return b.eachPool(false, func(pool string) error { return b.events(pool, take) })
		})
	})
}

// hearHolders reads the last renewal from the state, for leases whose renewals were compacted in the
// trail. If the state no longer has it, the report gets a note.
func (r *reading) hearHolders() {
	unsure := false
	for _, x := range r.ledger.leases {
		renews := !x.Borrowed && !x.Lingering && !x.outside
		otherPool := r.q.Pool != "" && r.q.Pool != x.Pool
		if !renews || !x.Renewed.Before(r.folded) || otherPool || !r.covers(x.Pool, x.Since) {
			continue
		}
		if heard, known := r.heard(x.ID); known && !heard.After(r.Until) {
			x.Renewed = later(x.Renewed, heard)
		} else {
			unsure = true
		}
	}
	if unsure {
		r.note("the renewals of this period were compacted, so leases may have been renewed later than the report shows")
	}
}

// hearIdleness marks the leases whose last renewal said that they are idle. Only the state knows that.
func (r *reading) hearIdleness() {
	if r.source.State == nil {
		return
	}
	for _, x := range r.ledger.leases {
		now, _ := r.source.State.Lease(x.ID)
		x.unused = now.GetLease().GetOverdue() && (r.q.To.IsZero() || !timeOf(now.Lease.HeardMs).After(r.q.To))
	}
}

func (r *reading) heard(lease uint64) (at time.Time, known bool) {
	if r.source.State == nil {
		return at, false
	}
	x, refusal := r.source.State.Lease(lease)
	return timeOf(x.GetLease().GetHeardMs()), refusal == nil
}

// judge says why a seat seems idle, if it does. newest is the same user's latest lease.
func (h *Holders) judge(o *Holder, x, newest *Lease, at time.Time) {
	shared := x.shares.pool != "" && x.Project == ""
	last := h.last[x.userKey()]
	if last == nil || at.Sub(last.At) > h.Idle {
		// A save lists older leases only if they are still active.
		last = &Event{At: newest.Since, Client: newest.Client}
	}
	switch {
	case x.Lingering:
		o.Idle = Lingers
	case x.unused:
		o.Idle = Unused
	case last.Client != x.Client && last.At.After(x.Since) && (!shared || newest.shares != x.shares):
		o.Idle = Elsewhere
		o.Elsewhere = last.Client
	case !x.Borrowed && at.Sub(x.Since) >= h.Idle:
		o.Idle = Unbroken
	}
}
