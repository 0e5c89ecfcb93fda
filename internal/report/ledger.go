package report

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
)

// kindRestore is the number of the row that a restored backup leaves.
const kindRestore = 10000

// latest is the end of the year 9900, milliseconds since 1970-01-01 UTC: no row is younger.
const latest = 250_271_596_800_000

// silence is how long after its end a lease that nobody ended is taken to be over, where rows are missing.
const silence = time.Hour

// holding is seats that one lease, offer or project has, and who they count for.
type holding struct {
	pool, product    string
	user, costCentre string
	groups           []string
	seats            int64
}

// Lease is a lease that is active according to the rows.
type Lease struct {
	ID                          uint64
	Pool, Product, User, Client string
	Project                     string
	// Seats is 0 for a connection to a project, whose token is one seat.
	Seats uint64
	// Since is when it was taken, Renewed when its holder gave the last sign, Ends when it ends without another one.
	Since, Renewed, Ends time.Time
	Borrowed, Lingering  bool
	held                 holding
	// unused is true if its program reported that nobody has used it for longer than the pool allows.
	unused bool
	// outside is true if another server has granted it.
	outside bool
	// shares names the holding that has its seats. It is zero if the lease has its own.
	shares projectKey
}

// poolState is a pool as described by the newest row about it.
type poolState struct {
	*fsmpb.PoolRecord
	deleted  bool
	used     int64
	products map[string]int64
	// tickets are in the order of the queue.
	tickets []*ticket
	// waiting counts those without an offer, by product.
	waiting map[string]int
	// sums has the seats of all leases and projects by product, if the ledger is summed.
	sums map[string]*holding
}

// project is an open project, or the seat of a person or machine. It counts for the user who opened it.
type project struct {
	held        holding
	connections int
	// weight is what one session's seats take of the pool, which may be units.
	weight int64
}

type projectKey struct{ pool, project string }

// sharesOf names the holding of a lease. No project has a name like a key of the state.
func sharesOf(r *fsmpb.LeaseRecord) projectKey {
	if r.Project == "" && r.Seat == "" {
		return projectKey{}
	}
	return projectKey{r.Pool, cmp.Or(r.Project, seats.HoldingKey(r))}
}

type userKey struct{ pool, product, user string }

// Ledger knows who has which seats. Seats that were taken before its first row are not in it.
type Ledger struct {
	emit     func(*Event)
	pools    map[string]*poolState
	leases   map[uint64]*Lease
	projects map[projectKey]*project
	// tickets are those that wait or have an offer, with their pools.
	tickets map[uint64]*poolState
	inference
	// summed is true after sumUp. Changes of seats then name no user, and flush emits them.
	summed   bool
	gathered gathered
	// outcomes may be nil.
	outcomes *audit.Outcomes

	// First and Last are the numbers of the first and the last row, Begin and End their times. Missing is how many rows between them
	// were not there.
	First, Last, Missing uint64
	Begin, End           time.Time
	// broken is the end of the last gap that no save has made up for.
	broken, swept time.Time
	// incomplete is true if the last row changed more seats than it lists.
	incomplete bool
	// repeats is how many refusals were folded into the current row.
	repeats uint64
}

// NewLedger returns a ledger that calls emit for each event as it goes through the rows.
func NewLedger(emit func(*Event)) *Ledger {
	return &Ledger{
		emit:      emit,
		pools:     map[string]*poolState{},
		leases:    map[uint64]*Lease{},
		projects:  map[projectKey]*project{},
		tickets:   map[uint64]*poolState{},
		inference: inference{lingering: map[userKey][]*Lease{}, changed: map[*poolState]bool{}},
	}
}

// Take processes a row. Rows must come in order, but some may be missing. It returns an error if the row
// can't be read.
func (l *Ledger) Take(w *trail.Write) error {
	o, err := l.outcomes.Of(w)
	if err != nil {
		return err
	}
	if w.WallMs < 0 || w.WallMs > latest {
		return fmt.Errorf("audit entry %d: its time is outside the years 1970 to 9900", w.Seq)
	}
	l.goTo(w)
	if w.Kind == kindRestore {
		l.forget()
		return nil
	}
	l.changesListed = l.changesListed || rules.OutcomesTellMore.In(o.Rules)
	bulk := o.GetBulk()
	var body *fsmpb.Body
	if !l.summed || isRefusal(o) || slices.ContainsFunc(bulk.GetOutcomes(), isRefusal) {
		// If this build doesn't know the command, or the trail omits its body, the outcome has to suffice.
		body, _ = fsm.DecodeBody(w.Body())
	}
	if bulk == nil {
		l.decided(w.Kind, body, o)
		return nil
	}
	items := body.GetBulk().GetItems()
	for i, x := range bulk.Outcomes {
		var item *fsmpb.Body
		if i < len(items) {
			item = items[i]
		}
		l.decided(kindOfItem(item, x), item, x)
	}
	l.follow(o)
	return nil
}

func isRefusal(o *fsmpb.Outcome) bool { return o.Refusal != nil }

// goTo moves the ledger to a row's number and time.
func (l *Ledger) goTo(w *trail.Write) {
	if w.WallMs != l.End.UnixMilli() {
		l.flush()
	}
	l.End = timeOf(w.WallMs)
	if l.First == 0 {
		l.First = w.Seq
		l.Begin = l.End
		l.swept = l.End
	} else if w.FirstSeq() > l.Last+1 || l.incomplete {
		l.Missing = l.Missing + max(w.FirstSeq(), l.Last+1) - l.Last - 1
		l.broken = l.End
	}
	l.Last = w.Seq
	l.incomplete = false
	l.repeats = w.Occurrences() - 1
	if !l.broken.IsZero() && l.End.Sub(l.swept) >= silence {
		l.sweep()
	}
}

// decided follows what one command came to.
func (l *Ledger) decided(kind uint32, body *fsmpb.Body, o *fsmpb.Outcome) {
	if x := o.GetLease(); x.GetLease() != nil && x.Lease.Pool == "" {
		if known := l.leases[x.Lease.Id]; known != nil {
			known.Renewed = l.End
			known.Ends = timeOf(x.EndsMs)
		}
	}
	if !l.changesListed {
		l.infer(kind, body, o)
		return
	}
	changes := o.SeatChanges
	var ask *fsmpb.Checkout
	if !l.summed || isRefusal(o) {
		changes = seats.SeatChanges(o)
		ask = l.askOf(body, o)
	}
	l.watch(o, true)
	l.follow(o)
	for _, c := range changes {
		if !l.addUp(c, o) {
			l.flush()
			l.change(c, ask, o)
		}
		l.addEarlierUse(c)
	}
	l.watch(o, false)
	l.incomplete = l.incomplete || o.SeatChangesOmitted > 0
	if x := o.GetPool(); x.GetPool().GetPool() != nil {
		l.define(x.Pool, x.Deleted)
	}
	if o.Refusal != nil && ask != nil {
		l.refuse(ask, body, o.Refusal)
	}
}

// addEarlierUse books the time for which a standby seat was used at an isolated site.
func (l *Ledger) addEarlierUse(c *fsmpb.SeatChange) {
	if c.EarlierSeatMs > 0 {
		e := l.taken(&holding{pool: c.Pool, product: c.Product, user: c.User, costCentre: c.CostCentre}, 0)
		e.earlierMs = c.EarlierSeatMs
		l.emit(e)
	}
}

// askOf returns the request that a command decided, or nil. A claim decides its ticket's request.
func (l *Ledger) askOf(body *fsmpb.Body, o *fsmpb.Outcome) *fsmpb.Checkout {
	if t := l.ticketNumbered(body.GetClaimOffer().GetTicket()); t != nil {
		return t.ask
	}
	return seats.AskOf(body, o)
}

// change follows one thing that the state machine did. It ignores leases and tickets that began
// before the ledger's first row.
func (l *Ledger) change(c *fsmpb.SeatChange, ask *fsmpb.Checkout, o *fsmpb.Outcome) {
	lease := l.leases[c.Lease]
	if lease != nil {
		l.changeSeats(lease, c)
	}
	switch c.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN:
		if x := o.GetLease(); x.GetLease() != nil && ask != nil {
			l.begin(x, c.Seats, ask, c.Ticket)
		}
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN, seats.StandbyGranted:
		l.beginOutside(c)
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS:
		if lease != nil {
			lease.Renewed = l.End
			l.linger(lease, l.lingersUntil(lease))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_LEASE_ENDED:
		l.endAt(c.Lease, l.endOf(lease, c))
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN,
		fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		l.requestSeen(c)
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_BEGAN:
		l.enqueue(o.GetTicket(), refusals.Code(c.Lacks))
	case fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED:
		if c.Seats > 0 {
			l.convert(projectKey{c.Pool, c.Project}, c.Product, c.Seats)
		}
	default:
		l.changeTicket(c)
	}
}

func (l *Ledger) changeSeats(lease *Lease, c *fsmpb.SeatChange) {
	h := l.holdingOf(lease)
	l.hold(h, max(h.seats+c.Seats, 0))
	if x := l.projects[lease.shares]; x != nil && c.Event == fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED {
		x.weight += c.Seats
	}
}

func (l *Ledger) changeTicket(c *fsmpb.SeatChange) {
	t := l.ticketNumbered(c.Ticket)
	switch c.Event {
	case fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE, fsmpb.SeatEvent_SEAT_EVENT_OFFER_WITHDRAWN:
		if t != nil {
			l.setOffer(t, max(c.Seats, 0))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED:
		if t != nil {
			l.setOffer(t, max(t.held.seats+c.Seats, 0))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_MOVED:
		if t != nil {
			l.move(t, c.Pool, l.past(c.SinceMs))
		}
	case fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED:
		l.drop(c.Ticket)
	default:
	}
}

// uncounted are refusals of a checkout, or of an offer's claim, that no seat was denied by.
var uncounted = []refusals.Code{
	refusals.Invalid, refusals.NotInitialised, refusals.IdempotencyMismatch, refusals.PoolNotFound,
	refusals.NoPool, refusals.ProductAmbiguous,
	refusals.TicketGone, refusals.TicketNotFound, refusals.NotTicketHolder, refusals.NotOffered,
}

func (l *Ledger) refuse(ask *fsmpb.Checkout, body *fsmpb.Body, r *fsmpb.Refusal) {
	if !slices.Contains(uncounted, refusals.Code(r.Code)) {
		l.say(Denied, ask, &Event{
			Code: refusals.Code(r.Code), Ticket: body.GetClaimOffer().GetTicket(), Repeats: l.repeats, cost: costOf(r),
		})
	}
}

// say emits an event about a request.
func (l *Ledger) say(kind Kind, ask *fsmpb.Checkout, e *Event) {
	e.Kind = kind
	e.Pool = ask.Pool
	e.Product = ask.Product
	e.Client = ask.Client
	e.ask = ask
	if e.At.IsZero() {
		e.At = l.End
	}
	e.User = lower(ask.User)
	if p := l.pools[ask.Pool]; p != nil {
		e.Site = p.Pool.Site
	}
	l.emit(e)
}

// lower converts the ASCII letters of a user name to lower case, as the state machine does.
func lower(user string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, user)
}

// hold sets how many seats a holding has.
func (l *Ledger) hold(h *holding, seats int64) {
	by := seats - h.seats
	if by == 0 {
		return
	}
	p := l.pool(h.pool)
	l.touch(p)
	h.seats = seats
	p.used += by
	p.products[h.product] += by
	l.emit(l.taken(h, by))
}

func (l *Ledger) taken(h *holding, seats int64) *Event {
	p := l.pool(h.pool)
	if p.Watch.GetStale() {
		// The usage is unknown, so nobody is charged (rule O7).
		seats = 0
	}
	return &Event{
		Kind: Taken, At: l.End, Pool: h.pool, Product: h.product, Site: p.Pool.Site,
		User: h.user, CostCentre: h.costCentre, Groups: h.groups, Seats: seats,
	}
}

// holdings yields the holdings of a pool that have seats.
func (l *Ledger) holdings(pool string) iter.Seq[*holding] {
	return func(yield func(*holding) bool) {
		more := l.pool(pool).used != 0
		give := func(h *holding) { more = more && (h.pool != pool || h.seats == 0 || yield(h)) }
		if !more {
			return
		}
		for _, x := range l.leases {
			give(&x.held)
		}
		for _, x := range l.projects {
			give(&x.held)
		}
		for _, h := range l.pool(pool).sums {
			give(h)
		}
		for _, x := range l.pool(pool).tickets {
			give(&x.held)
		}
	}
}

// begin adds a lease that takes so many seats. Those of a connection belong to its project.
func (l *Ledger) begin(x *fsmpb.LeaseStatus, count int64, ask *fsmpb.Checkout, ticket uint64) *Lease {
	r := x.Lease
	since := l.past(x.Lease.SinceMs)
	lease := &Lease{
		ID: r.Id, Pool: r.Pool, Product: r.Product, User: r.User, Client: r.Client, Project: r.Project, Seats: r.Count,
		Since: since, Renewed: since, Ends: timeOf(x.EndsMs), Borrowed: r.Borrow, outside: r.Outside, shares: sharesOf(r),
		held: holding{pool: r.Pool, product: r.Product, user: r.User, costCentre: r.CostCentre, groups: r.Groups},
	}
	if lease.held.groups == nil {
		// Leases of earlier rules don't keep their groups.
		lease.held.groups = ask.Groups
	}
	l.end(r.Id)
	l.leases[r.Id] = lease
	if key := lease.shares; key.pool != "" {
		if l.projects[key] == nil {
			l.projects[key] = &project{held: lease.held}
		}
		l.projects[key].connections++
		//nolint:gosec // G115: a quantity is far below 2^63
		l.projects[key].weight = int64(seats.Weight(r))
	}
	h := l.holdingOf(lease)
	l.hold(h, h.seats+count)
	l.say(Granted, ask, &Event{At: since, cost: r.Charge.GetCost(), Lease: r.Id, Ticket: ticket, lease: r})
	return lease
}

func (l *Ledger) holdingOf(x *Lease) *holding {
	if x.shares.pool != "" {
		return &l.projects[x.shares].held
	}
	return &x.held
}

// past converts a time from a row, and limits it to the row's corrected time. A wrong clock may have put it
// later.
func (l *Ledger) past(ms int64) time.Time { return timeOf(min(ms, l.End.UnixMilli())) }

func (l *Ledger) lingersUntil(x *Lease) time.Time {
	return l.End.Add(time.Duration(l.pool(x.Pool).Pool.Linger) * time.Second)
}

func (l *Ledger) linger(x *Lease, until time.Time) {
	x.Lingering = true
	x.Ends = until
	l.noteLingering(x)
	l.tellReturn(x, l.End)
}

func (l *Ledger) tellReturn(x *Lease, at time.Time) {
	l.emit(&Event{
		Kind: Returned, At: at, Pool: x.Pool, Product: x.Product, Site: l.pool(x.Pool).Pool.Site,
		User: x.User, Client: x.Client, Lease: x.ID,
	})
}

// end removes a lease, and frees the seats that it still has.
func (l *Ledger) end(id uint64) { l.endAt(id, l.End) }

// endAt is like end, for a lease whose holder was done at an earlier time.
func (l *Ledger) endAt(id uint64, at time.Time) {
	x := l.leases[id]
	if x == nil {
		return
	}
	delete(l.leases, id)
	l.hold(&x.held, 0)
	if key := x.shares; key.pool != "" {
		open := l.projects[key]
		open.connections--
		if open.connections == 0 {
			delete(l.projects, key)
			l.hold(&open.held, 0)
		}
	}
	if x.Lingering {
		l.forgetLingering(x)
	} else {
		l.tellReturn(x, at)
	}
}

func (x *Lease) userKey() userKey { return userKey{x.Pool, x.Product, x.User} }

// convert moves a project and its connections to another product.
func (l *Ledger) convert(key projectKey, product string, seats int64) {
	open := l.projects[key]
	if open == nil || open.held.product == product {
		return
	}
	l.hold(&open.held, 0)
	open.held.product = product
	l.hold(&open.held, seats)
	for _, x := range l.leases {
		if x.Pool == key.pool && x.Project == key.project {
			x.Product = product
		}
	}
}

// define takes a pool's new definition. Its seats move with it to another site, or out of sight.
func (l *Ledger) define(x *fsmpb.PoolRecord, deleted bool) {
	l.flush()
	p := l.pool(x.Pool.Name)
	moved := map[*holding]int64{}
	if p.Pool.Site != x.Pool.Site || p.Watch.GetStale() != x.Watch.GetStale() {
		for h := range l.holdings(x.Pool.Name) {
			moved[h] = h.seats
		}
	}
	for h := range moved {
		l.hold(h, 0)
	}
	p.PoolRecord = x
	p.deleted = deleted || x.Deleting || x.Watch.GetIgnored()
	l.touch(p)
	l.emit(&Event{Kind: Defined, At: l.End, Pool: x.Pool.Name, Site: x.Pool.Site, definition: x, deleted: p.deleted})
	for h, seats := range moved {
		l.hold(h, seats)
	}
}

// pool finds a pool, or adds one that no row has mentioned yet.
func (l *Ledger) pool(name string) *poolState {
	p := l.pools[name]
	if p == nil {
		p = &poolState{
			PoolRecord: &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}},
			products:   map[string]int64{},
			waiting:    map[string]int{},
			sums:       map[string]*holding{},
		}
		l.pools[name] = p
	}
	return p
}

// sweep ends leases whose end may be in a row that is missing. Later leases stay, because their
// renewals may be folded.
func (l *Ledger) sweep() {
	l.swept = l.End
	for _, x := range l.Leases() {
		if x.Since.Before(l.broken) && l.End.Sub(x.Ends) > silence {
			l.end(x.ID)
		}
	}
}

// forget is for a backup that was restored: who has seats in it is in no row, and it may have
// earlier rules.
func (l *Ledger) forget() {
	l.dropSums()
	for _, x := range l.Leases() {
		l.end(x.ID)
	}
	for id := range l.tickets {
		l.drop(id)
	}
	l.Missing++
	l.changesListed = false
}

// Leases returns the active leases, the oldest first.
func (l *Ledger) Leases() []*Lease {
	return slices.SortedFunc(maps.Values(l.leases), func(a, b *Lease) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID))
	})
}
