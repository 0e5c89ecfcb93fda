package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// MaxRequests bounds the requests that a report keeps for one pool.
const MaxRequests = 1_000_000

// maxRepeats bounds the checkouts that one compacted audit entry stands for.
const maxRepeats = 1 << 32

// maxReplaced bounds Demand.justEnded.
const maxReplaced = 100

// Demand is the history of one pool's requests: who wanted seats, when and for how long. Feed it the pool's events
// with Add. Then count its denials, or replay it with another number of seats.
type Demand struct {
	Span
	// Within is how soon a request must get a seat to count as served.
	Within time.Duration
	// Yield, if it is set, is called between the steps of a replay. Its error ends the replay.
	Yield func() error

	// startMs is where the events begin. Earlier events only describe the leases and tickets that were active then.
	startMs int64
	// onlyDenied leaves out the requests that got a seat at once. That is enough for counting denials, but not for a
	// replay.
	onlyDenied bool
	gaps       gaps

	// definition is the pool's latest definition.
	definition      *fsmpb.PoolRecord
	requests        []*Request
	attemptCount    int
	requesters      map[requesterKey]*requester
	leases, tickets map[uint64]*Request
	// serverQueue has each user's requests in a monitored server's queue, the oldest first.
	serverQueue map[requesterKey][]*Request
	// justEnded has the leases that ended in the latest millisecond, because a new lease may be replacing one of
	// them.
	justEnded  []endedLease
	queueHosts map[string]*queueHosts
	products   map[string]*productTerms
	// exhaustedMs is when a checkout last found the pool's contracts used up, or 0 if the pool's size or contracts
	// have changed since. contractLimit is how many seats they supplied then.
	exhaustedMs   int64
	contractLimit uint64
	// hasSpecialRequests is true if a request has asked for a specific seat or for priority.
	hasSpecialRequests bool
	finalised          bool
	// inUse counts the seats of the active leases, and largestLease is the most seats that one lease has had.
	inUse, largestLease uint64
	// retriesAcrossHosts is true if a user's attempt on another host can count as a retry.
	retriesAcrossHosts bool
}

type endedLease struct {
	id uint64
	*Request
}

// productTerms is what a product's events have shown about its license terms.
type productTerms struct {
	model signed.Model
	terms signed.Terms
	// cost is the number of units per seat that the audit trail last recorded.
	cost uint64
}

// queueHosts has the hosts from which one user has asked to queue on one day.
type queueHosts struct {
	day   int64
	hosts []string
}

func (q *queueHosts) isFarm() bool { return q != nil && len(q.hosts) >= farmHosts }

// Add processes an event. It ignores a lease or a ticket that it already knows.
func (d *Demand) Add(event *Event) {
	if d.requesters == nil {
		d.requesters = map[requesterKey]*requester{}
		d.leases = map[uint64]*Request{}
		d.tickets = map[uint64]*Request{}
		d.queueHosts = map[string]*queueHosts{}
		d.products = map[string]*productTerms{}
	}
	if event.Pool != d.Pool || d.attemptCount > MaxRequests {
		return
	}
	d.finalised = false
	switch event.Kind {
	case Defined:
		d.setDefinition(event.definition)
	case Granted:
		d.addLease(event)
	case Returned:
		d.endLease(event)
	case Queued, Moved:
		d.addTicket(event.asQueued())
	case Dequeued:
		if request := d.tickets[event.Ticket]; request != nil {
			request.dequeuedMs = event.At.UnixMilli()
			request.moved = event.Code == codeMoved
		}
	case Denied:
		d.addDenial(event)
	case serverQueued:
		d.joinServerQueue(event)
	case serverDequeued:
		d.leaveServerQueue(event)
	default:
	}
}

func (d *Demand) setDefinition(next *fsmpb.PoolRecord) {
	previous := d.definition.GetPool()
	if d.exhaustedMs != 0 && !next.Pool.Shared &&
		(previous.GetSize() != next.Pool.Size || !slices.Equal(contractsOf(previous), contractsOf(next.Pool))) {
		d.exhaustedMs = 0
	}
	d.definition = next
}

func contractsOf(pool *fsmpb.Pool) []string {
	return append([]string{pool.GetContract()}, pool.GetMoreContracts()...)
}

func (d *Demand) addTicket(event *Event) {
	if known := d.tickets[event.Ticket]; known == nil || known.dequeuedMs != 0 {
		request := d.addAttempt(event)
		request.queuedMs = request.lastAttempt().atMs
		d.tickets[event.Ticket] = request
	}
}

// addLease records that a request got its seats, either at once or from a queue.
func (d *Demand) addLease(event *Event) {
	if d.leases[event.Lease] != nil || event.carriedOver && d.onlyDenied {
		return
	}
	// Borrows share no seat under any terms (rule H1).
	if lease := event.leaseRecord; !lease.GetBorrow() {
		d.learnTerms(event).terms = signed.Terms{Seat: signed.SeatKind(lease.GetSeat()), Sessions: lease.GetSessions()}
	}
	for _, ended := range d.justEnded {
		if ended.id == event.checkout.GetReplaces().GetLease() {
			// The new lease kept the seat, so the request goes on.
			ended.endedMs = 0
			d.leases[event.Lease] = ended.Request
			d.inUse += ended.lastAttempt().checkout.Count
			return
		}
	}
	request := d.tickets[event.Ticket]
	if len(d.serverQueue) > 0 && request == nil {
		request = d.takeFromServerQueue(event)
	}
	if request == nil {
		request = d.addAttempt(event)
		if request == nil {
			return
		}
	}
	request.grantedMs = max(event.At.UnixMilli(), d.startMs)
	request.seatNumbers = event.leaseRecord.GetSeatNumbers()
	d.leases[event.Lease] = request
	d.inUse += request.lastAttempt().checkout.Count
	d.largestLease = max(d.largestLease, request.lastAttempt().checkout.Count)
	primary := cmp.Or(request.primary, request)
	primary.servedMs = cmp.Or(primary.servedMs, request.grantedMs)
}

func (d *Demand) endLease(event *Event) {
	request := d.leases[event.Lease]
	if request == nil {
		return
	}
	request.endedMs = event.At.UnixMilli()
	d.inUse = subOrZero(d.inUse, request.lastAttempt().checkout.Count)
	if len(d.justEnded) > 0 && d.justEnded[0].endedMs != request.endedMs || len(d.justEnded) > maxReplaced {
		d.justEnded = d.justEnded[:0]
	}
	d.justEnded = append(d.justEnded, endedLease{event.Lease, request})
	delete(d.leases, event.Lease)
}

// keyOf returns who made an event's request.
func (d *Demand) keyOf(event *Event) requesterKey {
	key := requesterKey{event.Product, event.User, event.checkout.Project, event.checkout.Seat, event.checkout.Job}
	if key.job == "" && !d.onlyDenied {
		// Not all jobs have names. A replay that took a farm's jobs for one user's retries would lose demand.
		key.job = event.Client
	}
	return key
}

// addAttempt adds a checkout to the request that its user still has open, or else starts a new request. It returns
// nil if the request is left out.
func (d *Demand) addAttempt(event *Event) *Request {
	current := attempt{
		checkout: event.checkout, atMs: event.At.UnixMilli(), repeats: int64(min(event.Repeats, maxRepeats)), code: event.Code,
		gotTicket: event.Kind == Queued || event.Kind == serverQueued,
	}
	d.learnTerms(event)
	if current.atMs < d.startMs {
		atStart := attempt{checkout: asInSnapshot(event), atMs: d.startMs, gotTicket: current.gotTicket}
		return d.appendRequest(&Request{attempt: atStart, predatesStart: true})
	}
	d.noteQueueHost(event)
	history := d.requesterOf(event)
	if history.open != nil && (history.open.moved || !history.open.isContinuedBy(event, max(d.Within, promptRetry))) {
		history.open = nil
	}
	if request := history.open; request != nil && request.queuedMs == 0 {
		current.intervalMs = max(0, current.atMs-request.lastAttempt().atMs) / (1 + current.repeats)
		request.laterAttempts = append(request.laterAttempts, current)
		d.attemptCount++
		history.lastAttemptMs = current.atMs
		return request
	}
	failed, pause := history.notePause(event)
	history.latest = nil
	history.lastAttemptMs = current.atMs
	if d.onlyDenied && current.code == "" && history.open == nil {
		return nil
	}
	history.latest = &Request{attempt: current, primary: history.open, site: event.Site, requester: history, previousFailed: failed, pause: pause, inUse: d.inUse}
	if history.open == nil && current.code != "" {
		history.open = history.latest
	}
	return d.appendRequest(history.latest)
}

func (d *Demand) appendRequest(request *Request) *Request {
	if request.code != "" || !d.onlyDenied {
		d.requests = append(d.requests, request)
		d.attemptCount++
	}
	return request
}

// asInSnapshot keeps only the fields of a checkout that a seat snapshot also has, so that a replay gives the same
// result wherever reading started.
func asInSnapshot(event *Event) *fsmpb.Checkout {
	checkout := event.checkout
	if event.Kind == Queued || event.Kind == serverQueued {
		return checkout
	}
	return &fsmpb.Checkout{
		Product: checkout.Product,
		User:    event.User,
		Client:  checkout.Client,
		Machine: checkout.Machine,
		Project: checkout.Project,
		Count:   max(checkout.Count, 1),
	}
}

// learnTerms updates what is known about the license terms of an event's product.
func (d *Demand) learnTerms(event *Event) *productTerms {
	product := d.products[event.Product]
	if product == nil {
		product = &productTerms{model: signed.Floating}
		d.products[event.Product] = product
	}
	d.hasSpecialRequests = d.hasSpecialRequests || event.checkout.Seat != "" || event.checkout.HeadStart > 0
	if event.Code == refusals.QuantityReached && d.includesProduct(event.Product) {
		d.exhaustedMs = event.At.UnixMilli()
	}
	product.cost = cmp.Or(event.cost, product.cost)
	switch {
	case event.Code == refusals.ProjectBusy:
		product.model = signed.Mono
	case event.checkout.Project != "" && product.model == signed.Floating && dependsOnUsage(event.Code):
		product.model = signed.Team
	}
	return product
}

// noteQueueHost counts the hosts from which a user queues on one day, to recognise compute farms.
func (d *Demand) noteQueueHost(event *Event) {
	if !event.checkout.Queue || event.checkout.Job != "" || d.queueHosts[event.checkout.User].isFarm() {
		return
	}
	user := d.queueHosts[event.checkout.User]
	today := event.At.UnixMilli() / day.Milliseconds()
	if user == nil || user.day != today {
		user = &queueHosts{day: today}
		d.queueHosts[event.checkout.User] = user
	}
	if !slices.Contains(user.hosts, event.Client) {
		user.hosts = append(user.hosts, event.Client)
	}
}

// includes reports whether an attempt is in the report's period, and for its product.
func (d *Demand) includes(attempted *attempt) bool {
	at := timeFromMs(attempted.atMs)
	return d.containsTime(at) && !d.gaps.overlap(at, at) && d.includesProduct(attempted.checkout.Product)
}

// finalise works out what can only be known after the last event, such as which requests are jobs and which are
// retries.
func (d *Demand) finalise() error {
	if d.attemptCount > MaxRequests {
		return faultf(TooLong, "pool %s has more than %d requests in this period", d.Pool, MaxRequests)
	}
	if !d.finalised {
		d.requests = slices.DeleteFunc(d.requests, func(r *Request) bool { return r.moved })
		slices.SortStableFunc(d.requests, func(a, b *Request) int { return cmp.Compare(a.atMs, b.atMs) })
		d.markJobs()
		d.linkRetries()
		if !d.onlyDenied {
			d.retriesAcrossHosts = d.retriesChangeHosts() && d.linkRetriesAcrossHosts() > 0
			d.fillInAssumptions()
			d.contractLimit = d.findContractLimit()
		}
		d.finalised = true
	}
	return nil
}

// readDemand collects the requests of a pool.
func (r *dayReader) readDemand(pool, product string, onlyDenied bool) (*Demand, error) {
	demand := &Demand{
		Span: Span{Pool: pool, Product: product, From: r.From, To: r.question.To}, Within: r.question.Within, Yield: r.yield,
		startMs: r.start.UnixMilli(), onlyDenied: onlyDenied, gaps: r.gaps,
	}
	return demand, r.visitEvents(pool, demand.Add)
}
