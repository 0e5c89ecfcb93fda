package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// MaxNeeds bounds the requests that a report keeps for one pool.
const MaxNeeds = 1_000_000

// maxRepeats bounds the requests that one row stands for.
const maxRepeats = 1 << 32

// maxReplaced bounds the leases of one moment among which a replaced one is looked for.
const maxReplaced = 100

// Demand collects who wanted seats of a pool, when and for how long. Denials, what-if and verdicts are made of it.
type Demand struct {
	Span
	// Within is how soon a need must get a seat.
	Within time.Duration
	// Yield, if it is set, is called between the steps of a replay. Its error ends the replay.
	Yield func() error

	// start is where the events begin. Earlier events only describe the leases and tickets that were active
	// then.
	start int64
	// onlyDenied leaves out the needs that got a seat at once.
	onlyDenied bool
	unknown    gaps

	// pool is the last definition.
	pool            *fsmpb.PoolRecord
	needs           []*need
	requests        int
	requesters      map[needOf]*requester
	leases, tickets map[uint64]*need
	// waitingThere has each user's requests in a monitored server's queue, the oldest first.
	waitingThere map[needOf][]*need
	// returned has the leases that ended at the last moment, which another may have replaced.
	returned []endedLease
	queuers  map[string]*queuer
	lines    map[string]*line
	// bare is when the contracts last had no seat left, since the pool has had them and its size. got is what they gave.
	bare int64
	got  uint64
	// particular is true if a request has asked for a specific seat or for priority.
	particular bool
	settled    bool
	// inUse is the seats of the active leases, and largest the most that one lease has had.
	inUse, largest uint64
	// acrossHosts is true if retries are taken to come from other hosts too.
	acrossHosts bool
}

type endedLease struct {
	id uint64
	*need
}

// line is what the use of a product has shown of its contract.
type line struct {
	model signed.Model
	terms signed.Terms
	// cost is the number of units per seat that the trail last recorded.
	cost uint64
}

// queuer has the machines from which a user has asked for the queue on a day.
type queuer struct {
	day      int64
	machines []string
}

func (q *queuer) isFarm() bool { return q != nil && len(q.machines) >= farmMachines }

// Take processes an event. It ignores a lease or a ticket that it already knows.
func (d *Demand) Take(e *Event) {
	if d.requesters == nil {
		d.requesters = map[needOf]*requester{}
		d.leases = map[uint64]*need{}
		d.tickets = map[uint64]*need{}
		d.queuers = map[string]*queuer{}
		d.lines = map[string]*line{}
	}
	if e.Pool != d.Pool || d.requests > MaxNeeds {
		return
	}
	d.settled = false
	switch e.Kind {
	case Defined:
		d.define(e.definition)
	case Granted:
		d.grant(e)
	case Returned:
		d.end(e)
	case Queued, Moved:
		d.queue(e.asQueued())
	case Dequeued:
		if n := d.tickets[e.Ticket]; n != nil {
			n.left = e.At.UnixMilli()
			n.moved = e.Code == movedOn
		}
	case Denied:
		d.deny(e)
	case queuedThere:
		d.queueThere(e)
	case dequeuedThere:
		d.dequeueThere(e)
	default:
	}
}

func (d *Demand) define(next *fsmpb.PoolRecord) {
	was := d.pool.GetPool()
	if d.bare != 0 && !next.Pool.Shared &&
		(was.GetSize() != next.Pool.Size || !slices.Equal(contractsOf(was), contractsOf(next.Pool))) {
		d.bare = 0
	}
	d.pool = next
}

func contractsOf(p *fsmpb.Pool) []string {
	return append([]string{p.GetContract()}, p.GetMoreContracts()...)
}

func (d *Demand) queue(e *Event) {
	if known := d.tickets[e.Ticket]; known == nil || known.left != 0 {
		n := d.ask(e)
		n.queued = n.last().at
		d.tickets[e.Ticket] = n
	}
}

func (d *Demand) grant(e *Event) {
	if d.leases[e.Lease] != nil || e.carried && d.onlyDenied {
		return
	}
	// Borrows share no seat under any terms (rule H1).
	if !e.lease.GetBorrow() {
		d.line(e).terms = signed.Terms{Seat: signed.SeatKind(e.lease.GetSeat()), Sessions: e.lease.GetSessions()}
	}
	for _, x := range d.returned {
		if x.id == e.ask.GetReplaces().GetLease() {
			// The new lease kept the seat, so the need goes on.
			x.ended = 0
			d.leases[e.Lease] = x.need
			d.inUse += x.last().ask.Count
			return
		}
	}
	n := d.tickets[e.Ticket]
	if len(d.waitingThere) > 0 && n == nil {
		n = d.servedThere(e)
	}
	if n == nil {
		n = d.ask(e)
		if n == nil {
			return
		}
	}
	n.began = max(e.At.UnixMilli(), d.start)
	n.numbers = e.lease.GetSeatNumbers()
	d.leases[e.Lease] = n
	d.inUse += n.last().ask.Count
	d.largest = max(d.largest, n.last().ask.Count)
	first := cmp.Or(n.first, n)
	first.met = cmp.Or(first.met, n.began)
}

func (d *Demand) end(e *Event) {
	n := d.leases[e.Lease]
	if n == nil {
		return
	}
	n.ended = e.At.UnixMilli()
	d.inUse = less(d.inUse, n.last().ask.Count)
	if len(d.returned) > 0 && d.returned[0].ended != n.ended || len(d.returned) > maxReplaced {
		d.returned = d.returned[:0]
	}
	d.returned = append(d.returned, endedLease{e.Lease, n})
	delete(d.leases, e.Lease)
}

func (d *Demand) of(e *Event) needOf {
	of := needOf{e.Product, e.User, e.ask.Project, e.ask.Seat, e.ask.Job}
	if of.job == "" && !d.onlyDenied {
		// Not all jobs have names. A replay that took a farm's jobs for one user's retries would lose demand.
		of.job = e.Client
	}
	return of
}

// ask adds a request to the need that somebody still has, or to a new one. It returns nil for one that is left out.
func (d *Demand) ask(e *Event) *need {
	a := attempt{
		ask: e.ask, at: e.At.UnixMilli(), repeats: int64(min(e.Repeats, maxRepeats)), code: e.Code,
		ticket: e.Kind == Queued || e.Kind == queuedThere,
	}
	d.line(e)
	if a.at < d.start {
		return d.add(&need{attempt: attempt{ask: asSaved(e), at: d.start, ticket: a.ticket}, older: true})
	}
	d.noteQueuer(e)
	r := d.requester(e)
	if r.open != nil && (r.open.moved || !r.open.goesOn(e, max(d.Within, promptRetry))) {
		r.open = nil
	}
	if n := r.open; n != nil && n.queued == 0 {
		a.step = max(0, a.at-n.last().at) / (1 + a.repeats)
		n.again = append(n.again, a)
		d.requests++
		r.lastAt = a.at
		return n
	}
	failed, pause := r.notePause(e)
	r.latest = nil
	r.lastAt = a.at
	if d.onlyDenied && a.code == "" && r.open == nil {
		return nil
	}
	r.latest = &need{attempt: a, first: r.open, site: e.Site, requester: r, after: failed, pause: pause, inUse: d.inUse}
	if r.open == nil && a.code != "" {
		r.open = r.latest
	}
	return d.add(r.latest)
}

func (d *Demand) add(n *need) *need {
	if n.code != "" || !d.onlyDenied {
		d.needs = append(d.needs, n)
		d.requests++
	}
	return n
}

// asSaved keeps only the fields of a request that a save of seats also has, so that a replay gives the same
// result wherever the reading began.
func asSaved(e *Event) *fsmpb.Checkout {
	x := e.ask
	if e.Kind == Queued || e.Kind == queuedThere {
		return x
	}
	return &fsmpb.Checkout{
		Product: x.Product,
		User:    e.User,
		Client:  x.Client,
		Machine: x.Machine,
		Project: x.Project,
		Count:   max(x.Count, 1),
	}
}

// line learns from an event about its product.
func (d *Demand) line(e *Event) *line {
	x := d.lines[e.Product]
	if x == nil {
		x = &line{model: signed.Floating}
		d.lines[e.Product] = x
	}
	d.particular = d.particular || e.ask.Seat != "" || e.ask.HeadStart > 0
	if e.Code == refusals.QuantityReached && d.isFor(e.Product) {
		d.bare = e.At.UnixMilli()
	}
	x.cost = cmp.Or(e.cost, x.cost)
	switch {
	case e.Code == refusals.ProjectBusy:
		x.model = signed.Mono
	case e.ask.Project != "" && x.model == signed.Floating && replayable(e.Code):
		x.model = signed.Team
	}
	return x
}

func (d *Demand) noteQueuer(e *Event) {
	if !e.ask.Queue || e.ask.Job != "" || d.queuers[e.ask.User].isFarm() {
		return
	}
	q := d.queuers[e.ask.User]
	today := e.At.UnixMilli() / day.Milliseconds()
	if q == nil || q.day != today {
		q = &queuer{day: today}
		d.queuers[e.ask.User] = q
	}
	if !slices.Contains(q.machines, e.Client) {
		q.machines = append(q.machines, e.Client)
	}
}

// about reports whether a request is in the report's time, and for its product.
func (d *Demand) about(a *attempt) bool {
	at := timeOf(a.at)
	return d.covers(at) && !d.unknown.touch(at, at) && d.isFor(a.ask.Product)
}

// settle works out what is only known after the last event.
func (d *Demand) settle() error {
	if d.requests > MaxNeeds {
		return faultf(TooLong, "pool %s has more than %d requests in this period", d.Pool, MaxNeeds)
	}
	if !d.settled {
		d.needs = slices.DeleteFunc(d.needs, func(n *need) bool { return n.moved })
		slices.SortStableFunc(d.needs, func(a, b *need) int { return cmp.Compare(a.at, b.at) })
		d.markJobs()
		d.linkRetries()
		if !d.onlyDenied {
			d.acrossHosts = d.retriesChangeHosts() && d.linkHosts() > 0
			d.assume()
			d.got = d.fromContracts()
		}
		d.settled = true
	}
	return nil
}

// demand reads the needs of a pool.
func (b *book) demand(pool, product string, onlyDenied bool) (*Demand, error) {
	d := &Demand{
		Span: Span{Pool: pool, Product: product, From: b.From, To: b.q.To}, Within: b.q.Within, Yield: b.yield,
		start: b.start.UnixMilli(), onlyDenied: onlyDenied, unknown: b.unknown,
	}
	return d, b.events(pool, d.Take)
}
