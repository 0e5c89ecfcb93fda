// Package report answers who has seats, why somebody got none and whether more are needed, from the rows of the audit trail alone.
//
// A Ledger goes through the rows in their order and tells reports what happened to seats. The package asks no cluster and reads no
// clock: time is that of the rows. What it keeps in memory grows with the seats that are out and with the length of the answer, not with
// the trail. Nothing in it is safe for concurrent use.
package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/trail"
)

// Numbers of the commands of which the trail may not have the body.
const (
	kindCheckout   = 43
	kindClaimOffer = 50
	kindRestore    = 10000
)

// latest is the end of the year 9900, milliseconds since 1970-01-01 UTC: no row is younger.
const latest = 250_271_596_800_000

// silence is how long after its end a lease that nobody ended is taken to be over, where rows are missing.
const silence = time.Hour

// applied is how long the end of a lease waits at most until the leader has it applied.
const applied = 10 * time.Second

// Event is something that happened to seats.
type Event struct {
	Kind Kind
	At   time.Time
	// Pool, Product and Site are where; Site is the pool's.
	Pool, Product, Site string
	User, Client        string
	// Seats is by how many the seats in use changed, for Taken.
	Seats int64
	// Code is why, for Denied.
	Code fsm.Code
	// Lease and Ticket are the numbers of what it is about, 0 if there is none.
	Lease, Ticket uint64
	// ask is what was asked for, as far as the row tells.
	ask *fsmpb.Checkout
	// definition is a pool as it is from now on; a deleted one goes with its last lease.
	definition *fsmpb.PoolRecord
	deleted    bool
}

// Kind says what happened.
type Kind int

// The kinds of events.
const (
	// Taken: the number of seats in use changed.
	Taken Kind = iota
	// Granted: a lease began.
	Granted
	// Denied: a checkout was refused.
	Denied
	// Queued: a checkout waits for a seat.
	Queued
	// Dropped: a ticket came to nothing.
	Dropped
	// Returned: a lease ended, or lingers from now on.
	Returned
	// Defined: a pool was created, changed, switched on or off.
	Defined
)

// Lease is a lease that is out, as far as the rows tell.
type Lease struct {
	ID                                uint64
	Pool, Product, Site, User, Client string
	Project                           string
	// Seats is 0 for a connection to a project, whose token is one seat.
	Seats uint64
	// Since is when it was taken, Renewed when its holder gave the last sign, Ends when it ends without another one.
	Since, Renewed, Ends time.Time
	Renewals             uint64
	Borrowed, Lingering  bool
}

// poolState is a pool as the newest row that tells of it has it.
type poolState struct {
	*fsmpb.PoolRecord
	used     uint64
	products map[string]uint64
	// tickets are in the order of the queue.
	tickets []*ticket
	// waiting counts those without an offer, by product.
	waiting map[string]int
}

// project is one that is open: it has one seat.
type project struct {
	product, site string
	connections   int
}

type projectKey struct{ pool, project string }

// userKey finds the leases of a user that linger.
type userKey struct{ pool, product, user string }

// Ledger knows who has which seats. Seats that were taken before its first row are not in it.
type Ledger struct {
	tell     func(*Event)
	pools    map[string]*poolState
	leases   map[uint64]*Lease
	projects map[projectKey]*project
	// lingering are the leases that linger, the oldest first.
	lingering map[userKey][]*Lease
	// tickets are those that wait or have an offer, with their pools; changed are the pools in which an offer may be due.
	tickets map[uint64]*poolState
	changed map[*poolState]bool

	// First and Last are the numbers of the first and the last row, Begin and End their times. Missing is how many rows between them
	// were not there.
	First, Last, Missing uint64
	Begin, End           time.Time
	swept                time.Time
	// looked counts the tickets that offers were considered for.
	looked uint64
}

// NewLedger returns a ledger that tells of each event as it goes through the rows.
func NewLedger(tell func(*Event)) *Ledger {
	return &Ledger{
		tell: tell, pools: map[string]*poolState{}, leases: map[uint64]*Lease{}, projects: map[projectKey]*project{},
		lingering: map[userKey][]*Lease{}, tickets: map[uint64]*poolState{}, changed: map[*poolState]bool{},
	}
}

// Open has the ledger go on from a save: it ends what the save lacks, and begins what only the save has.
func (l *Ledger) Open(save trail.Save, yield func() error) error {
	l.End, l.Last = time.UnixMilli(save.WallMs).UTC(), save.Row
	if l.First == 0 {
		l.First, l.Begin, l.swept = save.Row+1, l.End, l.End
	}
	if err := l.keepOnly(save, yield); err != nil {
		return err
	}
	var lingering []*fsmpb.LeaseStatus
	err := save.Read(func(o *fsmpb.Outcome) error {
		switch x := o.GetLease(); {
		case o.GetPool().GetPool().GetPool() != nil:
			l.defined(nil, o.GetPool())
		case o.GetTicket().GetTicket() != nil:
			l.ticket(o.GetTicket())
		case x.GetLease().GetPool() == "" || l.leases[x.Lease.Id] != nil:
		default:
			l.leased(nil, x)
			if x.Lease.Lingering {
				lingering = append(lingering, x)
			} else if lease := l.leases[x.Lease.Id]; lease.Renewals > 0 {
				lease.Renewed = lease.Ends.Add(-time.Duration(x.Lease.Ttl) * time.Second)
			}
		}
		return yield()
	})
	// Only now, or a later lease of the same user would take them over.
	for _, x := range lingering {
		l.linger(l.leases[x.Lease.Id], time.UnixMilli(x.EndsMs).UTC())
	}
	return err
}

// keepOnly ends the leases and tickets that a save lacks.
func (l *Ledger) keepOnly(save trail.Save, yield func() error) error {
	if len(l.leases)+len(l.tickets) == 0 {
		return nil
	}
	leases, tickets := maps.Clone(l.leases), maps.Clone(l.tickets)
	err := save.Read(func(o *fsmpb.Outcome) error {
		if !o.GetLease().GetLease().GetLingering() {
			delete(leases, o.GetLease().GetLease().GetId())
		}
		delete(tickets, o.GetTicket().GetTicket().GetId())
		return yield()
	})
	for id := range leases {
		l.end(id)
	}
	for id := range tickets {
		l.drop(id)
	}
	return err
}

// Take goes on by a row. Rows come in their order; some may be missing. An error says that the row can't be read.
func (l *Ledger) Take(w *fsm.Write) error {
	o, err := w.Decided()
	if err != nil {
		return err
	}
	if w.WallMs < 0 || w.WallMs > latest {
		return fmt.Errorf("row %d: its time is outside the years 1970 to 9900", w.Seq)
	}
	l.End = time.UnixMilli(w.WallMs).UTC()
	if l.First == 0 {
		l.First, l.Begin, l.swept = w.Seq, l.End, l.End
	} else {
		l.Missing += w.Seq - l.Last - 1
	}
	l.Last = w.Seq
	if l.Missing > 0 && l.End.Sub(l.swept) >= silence {
		l.sweep()
	}
	// What this build does not know, and what the trail leaves out, is told by the outcome as far as it goes.
	body, err := fsm.DecodeBody(w.Body())
	if err != nil {
		body = new(fsmpb.Body)
	}
	if w.Kind == kindRestore {
		l.forget()
		return nil
	}
	bulk := o.GetBulk()
	if bulk == nil {
		l.decided(w.Kind, body, o)
		return nil
	}
	items := body.GetBulk().GetItems()
	for i, x := range bulk.Outcomes {
		item := new(fsmpb.Body)
		if i < len(items) {
			item = items[i]
		}
		l.decided(kindOfItem(item, x), item, x)
	}
	return nil
}

// kindOfItem is 0 for a renewal or a return.
func kindOfItem(item *fsmpb.Body, o *fsmpb.Outcome) uint32 {
	if item.GetCheckout() != nil {
		return kindCheckout
	}
	if item.GetKind() == nil && o.GetRefusal() != nil {
		for _, f := range o.Refusal.Facts {
			if f.Name == "lease" {
				return 0
			}
		}
		return kindCheckout
	}
	return 0
}

// decided follows what one command came to.
func (l *Ledger) decided(kind uint32, body *fsmpb.Body, o *fsmpb.Outcome) {
	switch {
	case o.Refusal != nil:
		l.refused(kind, body, o.Refusal)
		return
	case o.GetLease().GetLease() != nil:
		l.leased(body, o.GetLease())
	case o.GetLeaseEnded().GetAlready():
		return
	case o.GetLeaseEnded() != nil:
		l.returned(o.GetLeaseEnded().Lease, body.GetCheckIn() != nil || kind == 0)
	case o.GetTicket().GetTicket() != nil:
		l.ticket(o.GetTicket())
	case o.GetProject().GetProject() != nil:
		l.converted(o.GetProject().Project)
	case o.GetExpired() != nil:
		l.expired(o.GetExpired())
	case o.GetPool().GetPool().GetPool() != nil:
		l.defined(body, o.GetPool())
	default:
		return
	}
	l.offer()
}

// uncounted are refusals of a checkout, or of an offer's claim, that no seat was denied by.
var uncounted = []fsm.Code{
	fsm.Invalid, fsm.NotInitialised, fsm.IdempotencyMismatch, fsm.PoolNotFound,
	fsm.TicketGone, fsm.TicketNotFound, fsm.NotTicketHolder, fsm.NotOffered,
}

func (l *Ledger) refused(kind uint32, body *fsmpb.Body, r *fsmpb.Refusal) {
	if kind != kindCheckout && kind != kindClaimOffer || slices.Contains(uncounted, fsm.Code(r.Code)) {
		return
	}
	ask, id := body.GetCheckout(), body.GetClaimOffer().GetTicket()
	if t := l.ticketNumbered(id); t != nil {
		ask = t.ask
	}
	if ask == nil {
		// The body was too long for the trail.
		ask = &fsmpb.Checkout{Pool: text(r, "pool"), Product: text(r, "product")}
	}
	l.say(Denied, ask, &Event{Code: fsm.Code(r.Code), Ticket: id})
}

func text(r *fsmpb.Refusal, fact string) string {
	for _, f := range r.Facts {
		if f.Name == fact {
			return f.GetText()
		}
	}
	return ""
}

// say tells of something that happened to a request.
func (l *Ledger) say(kind Kind, ask *fsmpb.Checkout, e *Event) {
	e.Kind, e.Pool, e.Product, e.Client, e.ask = kind, ask.Pool, ask.Product, ask.Client, ask
	if e.At.IsZero() {
		e.At = l.End
	}
	e.User = lower(ask.User)
	if p := l.pools[ask.Pool]; p != nil {
		e.Site = p.Pool.Site
	}
	l.tell(e)
}

// lower is how the state machine writes a user: in lower case, as far as that is ASCII.
func lower(user string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, user)
}

// take changes the number of seats that are in use.
func (l *Ledger) take(pool, product, site string, by int64) {
	if by == 0 {
		return
	}
	if p := l.pools[pool]; p != nil {
		l.touch(p)
		p.used = uint64(int64(p.used) + by)                           //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
		p.products[product] = uint64(int64(p.products[product]) + by) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
	}
	l.tell(&Event{Kind: Taken, At: l.End, Pool: pool, Product: product, Site: site, Seats: by})
}

// leased is a new lease, or one that was renewed.
func (l *Ledger) leased(body *fsmpb.Body, x *fsmpb.LeaseStatus) {
	r, ends := x.Lease, time.UnixMilli(x.EndsMs).UTC()
	if r.Pool == "" {
		if known := l.leases[r.Id]; known != nil {
			known.Renewed, known.Renewals, known.Ends = l.End, r.Renewals, ends
		}
		return
	}
	p := l.pool(r.Pool)
	ask := body.GetCheckout()
	if claim := body.GetClaimOffer(); claim != nil {
		if t := l.ticketNumbered(claim.Ticket); t != nil {
			ask = t.ask
		}
		l.drop(claim.Ticket)
	}
	if ask == nil {
		ask = &fsmpb.Checkout{Pool: r.Pool, Product: r.Product, User: r.User, Client: r.Client, Count: r.Count, Project: r.Project}
	}
	if r.Project == "" && p.Pool.Linger > 0 {
		l.takeOver(r)
	}
	since := time.UnixMilli(r.SinceMs).UTC()
	lease := &Lease{
		ID: r.Id, Pool: r.Pool, Product: r.Product, Site: p.Pool.Site, User: r.User, Client: r.Client, Project: r.Project, Seats: r.Count,
		Since: since, Renewed: since, Ends: ends, Renewals: r.Renewals, Borrowed: r.Borrow,
	}
	l.leases[r.Id] = lease
	l.take(r.Pool, r.Product, lease.Site, int64(r.Count)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
	if r.Project != "" {
		l.connect(lease)
	}
	l.say(Granted, ask, &Event{At: since, Lease: r.Id, Ticket: body.GetClaimOffer().GetTicket()})
}

// takeOver ends the lease of the same user that lingers, whose seats the new one has.
func (l *Ledger) takeOver(by *fsmpb.LeaseRecord) {
	for _, x := range l.lingering[userKey{by.Pool, by.Product, by.User}] {
		if !l.over(x.Ends) {
			l.end(x.ID)
			return
		}
	}
}

// over reports whether an end has come and is not applied yet. One that nobody applied for long was moved by an outage (rule D2).
func (l *Ledger) over(end time.Time) bool {
	return !l.End.Before(end) && l.End.Sub(end) <= applied
}

// connect has a project's first connection take its token.
func (l *Ledger) connect(x *Lease) {
	key := projectKey{x.Pool, x.Project}
	open := l.projects[key]
	if open == nil {
		open = &project{product: x.Product, site: x.Site}
		l.projects[key] = open
		l.take(x.Pool, x.Product, x.Site, 1)
	} else if i := slices.IndexFunc(l.pool(x.Pool).tickets, func(t *ticket) bool {
		return t.ask.Project == x.Project && t.ask.User == x.User && t.ask.Product == x.Product
	}); i >= 0 {
		// Who waited for a token needs none any more.
		l.drop(l.pool(x.Pool).tickets[i].id)
	}
	open.connections++
}

// returned ends a lease for its holder; its seat may linger.
func (l *Ledger) returned(id uint64, checkedIn bool) {
	x := l.leases[id]
	if x == nil {
		return
	}
	linger := time.Duration(l.pool(x.Pool).Pool.Linger) * time.Second
	if !checkedIn || linger == 0 || x.Project != "" {
		l.end(id)
		return
	}
	l.linger(x, l.End.Add(linger))
}

func (l *Ledger) linger(x *Lease, until time.Time) {
	x.Lingering, x.Ends = true, until
	key := x.userKey()
	i, _ := slices.BinarySearchFunc(l.lingering[key], x.ID, func(x *Lease, id uint64) int { return cmp.Compare(x.ID, id) })
	l.lingering[key] = slices.Insert(l.lingering[key], i, x)
	l.tellReturn(x)
}

func (l *Ledger) tellReturn(x *Lease) {
	l.tell(&Event{Kind: Returned, At: l.End, Pool: x.Pool, Product: x.Product, Site: x.Site, User: x.User, Client: x.Client, Lease: x.ID})
}

// end frees what a lease has.
func (l *Ledger) end(id uint64) {
	x := l.leases[id]
	if x == nil {
		return
	}
	delete(l.leases, id)
	l.take(x.Pool, x.Product, x.Site, -int64(x.Seats)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
	if key := (projectKey{x.Pool, x.Project}); x.Project != "" {
		if open := l.projects[key]; open.connections > 1 {
			open.connections--
		} else {
			delete(l.projects, key)
			l.take(x.Pool, open.product, open.site, -1)
		}
	}
	if !x.Lingering {
		l.tellReturn(x)
		return
	}
	key := x.userKey()
	if l.lingering[key] = slices.DeleteFunc(l.lingering[key], func(y *Lease) bool { return x == y }); len(l.lingering[key]) == 0 {
		delete(l.lingering, key)
	}
}

func (x *Lease) userKey() userKey { return userKey{x.Pool, x.Product, x.User} }

// converted follows a project to the product whose token it has now.
func (l *Ledger) converted(r *fsmpb.ProjectRecord) {
	open := l.projects[projectKey{r.Pool, r.Project}]
	if open == nil || open.product == r.Product {
		return
	}
	l.take(r.Pool, open.product, open.site, -1)
	l.take(r.Pool, r.Product, open.site, 1)
	open.product = r.Product
	for _, x := range l.leases {
		if x.Pool == r.Pool && x.Project == r.Project {
			x.Product = r.Product
		}
	}
}

// expired ends what ended by itself, in the order in which the state machine did: what one frees is offered before the next one ends.
func (l *Ledger) expired(x *fsmpb.Expired) {
	type end struct {
		lease, ticket uint64
		at            time.Time
	}
	var ends []end
	for _, id := range x.Leases {
		if known := l.leases[id]; known != nil && !known.Borrowed {
			ends = append(ends, end{lease: id, at: known.Ends})
			continue
		}
		// Borrows end by the wall clock, before all others.
		l.end(id)
		l.offer()
	}
	for _, id := range slices.Concat(x.Offers, x.Tickets) {
		if t := l.ticketNumbered(id); t != nil {
			ends = append(ends, end{ticket: id, at: t.ends})
		}
	}
	slices.SortFunc(ends, func(a, b end) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.lease+a.ticket, b.lease+b.ticket)) })
	for _, e := range ends {
		l.end(e.lease)
		l.give(e.ticket)
		l.offer()
	}
}

// defined takes a pool's new definition, and what ended with the old one.
func (l *Ledger) defined(body *fsmpb.Body, x *fsmpb.PoolChanged) {
	p := l.pool(x.Pool.Pool.Name)
	p.PoolRecord = x.Pool
	l.touch(p)
	for _, id := range x.Leases {
		l.end(id)
	}
	for _, id := range x.Tickets {
		l.give(id)
	}
	if body.GetActivatePool() != nil && !x.Pool.Active {
		for _, t := range p.tickets {
			l.setOffered(p, t, false)
		}
	}
	l.tell(&Event{Kind: Defined, At: l.End, Pool: x.Pool.Pool.Name, Site: x.Pool.Pool.Site, definition: x.Pool, deleted: x.Deleted || x.Pool.Deleting})
}

// pool finds a pool, or notes one of which the rows did not tell yet.
func (l *Ledger) pool(name string) *poolState {
	p := l.pools[name]
	if p == nil {
		p = &poolState{PoolRecord: &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}}, products: map[string]uint64{}, waiting: map[string]int{}}
		l.pools[name] = p
	}
	return p
}

// sweep ends leases whose end may be in a row that is missing.
func (l *Ledger) sweep() {
	l.swept = l.End
	for _, x := range l.Leases() {
		if l.End.Sub(x.Ends) > silence {
			l.end(x.ID)
		}
	}
}

// forget is for a backup that was restored: who has seats in it is in no row.
func (l *Ledger) forget() {
	for _, x := range l.Leases() {
		l.end(x.ID)
	}
	for id := range l.tickets {
		l.drop(id)
	}
	l.Missing++
}

// Leases are those that are out, the oldest first.
func (l *Ledger) Leases() []*Lease {
	list := make([]*Lease, 0, len(l.leases))
	for _, x := range l.leases {
		list = append(list, x)
	}
	slices.SortFunc(list, func(a, b *Lease) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID)) })
	return list
}
