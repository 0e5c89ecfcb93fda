package report

import (
	"slices"
	"time"
)

// Holder is a lease that is out, and what speaks for nobody using it.
type Holder struct {
	Lease   uint64    `json:"lease"`
	Pool    string    `json:"pool"`
	Product string    `json:"product"`
	User    string    `json:"user"`
	Client  string    `json:"client"`
	Project string    `json:"project,omitempty"`
	Seats   uint64    `json:"seats"`
	Since   time.Time `json:"since"`
	// Sign is when the holder's program gave the last sign of life. A borrow gives none.
	Sign time.Time `json:"sign"`
	// Idle says what speaks for the seat lying idle; empty if nothing does.
	Idle Idleness `json:"idle,omitempty"`
	// Elsewhere is the client on which the user has taken a seat of the product since.
	Elsewhere string `json:"elsewhere,omitempty"`
}

// Idleness is what speaks for a seat lying idle.
type Idleness string

// What may speak for a seat lying idle. Rows tell that a program renews its lease, not that somebody works with it.
const (
	// Lingers: it was returned, and is kept for its user for a while.
	Lingers Idleness = "lingers"
	// Elsewhere: its user has taken a seat of the same product on another client since.
	Elsewhere Idleness = "elsewhere"
	// Unbroken: it is held for longer than anybody works without a break.
	Unbroken Idleness = "unbroken"
)

// Holders finds out who has seats.
type Holders struct {
	Span
	// Idle is after how long without a break a lease is taken to lie idle. Borrows are meant to be long.
	Idle time.Duration

	last map[userKey]*Event
}

// Take goes on by an event.
func (h *Holders) Take(e *Event) {
	if h.last == nil {
		h.last = map[userKey]*Event{}
	}
	key := userKey{e.Pool, e.Product, e.User}
	if e.Kind == Granted && h.has(e) && (h.last[key] == nil || !e.At.Before(h.last[key].At)) {
		h.last[key] = &Event{At: e.At, Client: e.Client}
	}
}

// List is who has seats at a moment, in the order in which they took them.
func (h *Holders) List(l *Ledger, at time.Time) []Holder {
	list, leases, newest := []Holder{}, l.Leases(), map[userKey]*Lease{}
	for _, x := range leases {
		newest[x.userKey()] = x
	}
	for _, x := range leases {
		if !h.has(&Event{Pool: x.Pool, Product: x.Product}) {
			continue
		}
		o := Holder{
			Lease: x.ID, Pool: x.Pool, Product: x.Product, User: x.User, Client: x.Client, Project: x.Project, Seats: x.Seats,
			Since: x.Since, Sign: x.Renewed,
		}
		last := h.last[x.userKey()]
		if last == nil || at.Sub(last.At) > h.Idle {
			// Of older seats, a save tells only those that are still out.
			last = &Event{At: newest[x.userKey()].Since, Client: newest[x.userKey()].Client}
		}
		switch {
		case x.Lingering:
			o.Idle = Lingers
		case last.Client != x.Client && last.At.After(x.Since):
			o.Idle, o.Elsewhere = Elsewhere, last.Client
		case !x.Borrowed && at.Sub(x.Since) >= h.Idle:
			o.Idle = Unbroken
		}
		list = append(list, o)
	}
	return slices.Clip(list)
}
