package replay

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// MaxRequests bounds the attempts, and so also the requests, that a report keeps for one pool.
const MaxRequests = 1_000_000

// maxRepeats bounds an event's Repeats.
const maxRepeats = 1 << 32

// Demand is the history of one pool's requests: who wanted seats, when and for how long. Feed it the pool's events
// with Add. Then count its denials, or replay it with another number of seats.
type Demand struct {
	core.Span
	// AllowedWait is how soon a request must get a seat to count as served.
	AllowedWait time.Duration
	// PauseOrStop, if it is set, is called between the steps of a replay. Its error ends the replay.
	PauseOrStop func() error

	// StartMs is where the recorded history begins. A lease or ticket that was already active counts as requested then.
	StartMs int64
	// OnlyDenied leaves out the requests that got a seat at once. That is enough to count denials, but not to replay.
	OnlyDenied bool
	// Gaps are the periods that the audit trail lacks. Attempts in them are not counted.
	Gaps core.Gaps
	// GrantedSeats is the most that the pool's contracts grant of the product, or 0 if that is unknown.
	GrantedSeats uint64
	// MembersOf, if it is set, returns a group's present members, or nil. A checkout records only the groups that its
	// pool named at the time, so a replay needs the members of those in newGroups.
	MembersOf func(group string) *fsmpb.Members
	// newGroups are the groups that reservations and limits have named only since the history began.
	newGroups []string

	// Definition is the pool's latest definition.
	Definition                        *fsmpb.PoolRecord
	Requests                          []*Request
	AttemptCount                      int
	userDayCount                      int
	requesters                        map[requesterKey]*requester
	requestsByLease, requestsByTicket map[uint64]*Request
	// serverQueue has each user's requests in a monitored server's queue, the oldest first.
	serverQueue map[requesterKey][]*Request
	// justEndedLeases has the leases that ended in the latest millisecond. A checkout can name a lease whose place it
	// takes (rule K9). That appears as a release and a grant at the same time, but continues one request.
	justEndedLeases []endedLease
	queueHosts      map[string]*queueHosts
	termsByProduct  map[string]*productTerms
	// contractsExhaustedMs is the time of the last denial because the pool's contracts had no seat left, or 0 if the
	// pool's size or contracts have changed since. Such a denial shows that the pool has fewer seats than its size
	// says. If a pool of size 20 then peaks at 15, contractLimit is 15, and counts as its real size. 0 means no limit.
	contractsExhaustedMs     int64
	contractLimit            uint64
	usesNamedSeatsOrPriority bool
	// finalised is true if finalise has run since the last event.
	finalised bool
	// seatsInUse is the total after the latest event, and MaxSeatsPerLease is the size of the largest lease so far.
	seatsInUse, MaxSeatsPerLease uint64
	// RetriesAcrossHosts is true if a user's attempt on another host can count as a retry.
	RetriesAcrossHosts bool
}

type endedLease struct {
	id uint64
	*Request
}

// Add processes an event. It ignores a lease or a ticket that it already knows.
func (d *Demand) Add(event *events.Event) {
	if d.requestsByLease == nil {
		d.serverQueue = map[requesterKey][]*Request{}
		d.requestsByLease = map[uint64]*Request{}
		d.requestsByTicket = map[uint64]*Request{}
		d.termsByProduct = map[string]*productTerms{}
	}
	if event.Pool != d.Pool || d.AttemptCount > MaxRequests {
		return
	}
	d.finalised = false
	switch event.Kind {
	case events.PoolDefined:
		d.setDefinition(event.Definition)
	case events.Granted:
		d.addLease(event)
	case events.Released:
		d.endLease(event)
	case events.Queued, events.TicketMoved:
		d.addTicket(event.AsQueued())
	case events.Dequeued:
		if request := d.requestsByTicket[event.TicketID]; request != nil {
			request.dequeuedMs = event.At.UnixMilli()
			request.movedToOtherPool = event.Reason == events.CodeMoved
		}
	case events.Denied:
		d.addDenial(event)
	case events.ServerQueued:
		request := d.addQueuedAttempt(event)
		d.serverQueue[requesterKeyOf(event)] = append(d.stillInServerQueue(event), request)
	case events.ServerDequeued:
		d.leaveServerQueue(event)
	default:
	}
}

func (d *Demand) setDefinition(next *fsmpb.PoolRecord) {
	old, pool := d.Definition.GetPool(), next.Pool
	sameSeats := old.GetSize() == pool.Size && old.GetContract() == pool.Contract &&
		slices.Equal(old.GetMoreContracts(), pool.MoreContracts)
	if !sameSeats && !pool.Shared { // a shared pool only uses the seats that other pools leave
		d.contractsExhaustedMs = 0
	}
	if known := groupsOf(old); old != nil {
		for _, group := range groupsOf(pool) {
			if !slices.Contains(known, group) && !slices.Contains(d.newGroups, group) {
				d.newGroups = append(d.newGroups, group)
			}
		}
	}
	d.Definition = next
}

func groupsOf(pool *fsmpb.Pool) (groups []string) {
	for _, limit := range pool.GetLimits() {
		groups = append(groups, limit.Groups...)
	}
	for _, product := range pool.GetProducts() {
		for _, reservation := range product.Reservations {
			groups = append(groups, reservation.Groups...)
		}
	}
	return groups
}

func (d *Demand) addTicket(event *events.Event) {
	if known := d.requestsByTicket[event.TicketID]; known == nil || known.dequeuedMs != 0 {
		d.requestsByTicket[event.TicketID] = d.addQueuedAttempt(event)
	}
}

func (d *Demand) addQueuedAttempt(event *events.Event) *Request {
	request := d.addAttempt(event)
	request.queuedMs = request.lastAttempt().AtMs
	return request
}

func (d *Demand) addLease(event *events.Event) {
	// A lease from an earlier day matters only to a replay.
	if d.requestsByLease[event.LeaseID] != nil || event.CarriedOver && d.OnlyDenied {
		return
	}
	// Learn from the lease how the product's seats are counted, for example one for all programs of a user. A borrowed
	// seat is never shared, so its lease doesn't show that (rule H1).
	if lease := event.LeaseRecord; !lease.GetBorrow() {
		product := d.learnFromCheckout(event)
		product.terms = signed.Terms{Seat: signed.SeatKind(lease.GetSeat()), Sessions: lease.GetSessions()}
	}
	if replaced := d.replacedRequest(event); replaced != nil {
		// The new lease kept the seat, so the request goes on.
		replaced.releasedMs = 0
		replaced.borrowed = event.LeaseRecord.GetBorrow()
		d.requestsByLease[event.LeaseID] = replaced
		d.seatsInUse += replaced.lastAttempt().checkout.Count
		return
	}
	request := d.requestsByTicket[event.TicketID]
	if request == nil && len(d.serverQueue) > 0 {
		request = d.takeFromServerQueue(event)
	}
	if request == nil {
		request = d.addAttempt(event)
	}
	if request == nil {
		return // OnlyDenied leaves it out
	}
	request.grantedMs = max(event.At.UnixMilli(), d.StartMs)
	request.borrowed = event.LeaseRecord.GetBorrow()
	request.seatNumbers = event.LeaseRecord.GetSeatNumbers()
	d.requestsByLease[event.LeaseID] = request
	seats := request.lastAttempt().checkout.Count
	d.seatsInUse += seats
	d.MaxSeatsPerLease = max(d.MaxSeatsPerLease, seats)
	request.noteServed(request.grantedMs)
}

// noteServed ends the user's wait, unless another of their requests has already got a seat.
func (r *Request) noteServed(atMs int64) {
	if primary := cmp.Or(r.primary, r); primary.servedMs == 0 {
		primary.servedMs = atMs
	}
}

// replacedRequest returns the request whose lease has just ended because the event's lease takes its seats, or nil. A
// borrow that is extended (rule K11) names no lease. Its request must go on too, because it may have begun as a session
// whose seat others still share (rule H4).
func (d *Demand) replacedRequest(event *events.Event) *Request {
	next := event.Checkout
	for _, ended := range d.justEndedLeases {
		old := ended.lastAttempt().checkout
		extended := ended.borrowed && next.BorrowDays > 0 && ended.releasedMs == event.At.UnixMilli() &&
			old.Client == next.Client && old.Product == next.Product
		if (extended || ended.id == next.GetReplaces().GetLease()) && old.Count >= next.Count {
			return ended.Request
		}
	}
	return nil
}

func (d *Demand) endLease(event *events.Event) {
	request := d.requestsByLease[event.LeaseID]
	if request == nil {
		return
	}
	request.releasedMs = event.At.UnixMilli()
	d.seatsInUse = core.SubOrZero(d.seatsInUse, request.lastAttempt().checkout.Count)
	const maxJustEnded = 100
	isNewMillisecond := len(d.justEndedLeases) > 0 && d.justEndedLeases[0].releasedMs != request.releasedMs
	if isNewMillisecond || len(d.justEndedLeases) > maxJustEnded {
		d.justEndedLeases = d.justEndedLeases[:0]
	}
	d.justEndedLeases = append(d.justEndedLeases, endedLease{event.LeaseID, request})
	delete(d.requestsByLease, event.LeaseID)
}

// includesAttempt reports whether an attempt is in the report's period, and for its product.
func (d *Demand) includesAttempt(attempted *attempt) bool {
	at := core.TimeFromMs(attempted.AtMs)
	inPeriod := !at.Before(d.From) && (d.To.IsZero() || at.Before(d.To))
	return inPeriod && !d.Gaps.Overlap(at, at) && d.includesProduct(attempted.checkout.Product)
}

// finalise works out what can only be known after the last event, such as whether a request is a retry.
func (d *Demand) finalise() error {
	if d.AttemptCount > MaxRequests {
		return core.Faultf(core.TooLong, "pool %s has more than %d requests in this period", d.Pool, MaxRequests)
	}
	if d.finalised {
		return nil
	}
	d.Requests = slices.DeleteFunc(d.Requests, func(r *Request) bool { return r.movedToOtherPool })
	slices.SortStableFunc(d.Requests, func(a, b *Request) int { return cmp.Compare(a.AtMs, b.AtMs) })
	for _, request := range d.Requests {
		// A batch job asks to queue, and either has a name or comes from a compute farm.
		if checkout := request.lastAttempt().checkout; checkout.Queue {
			request.isJob = checkout.Job != "" || d.queueHosts[checkout.User].isFarm()
		}
	}
	d.LinkRetries()
	if !d.OnlyDenied {
		// Only a replay needs the rest. A scheduler may restart a denied job on another host, so link those retries
		// too, if the history shows that pattern.
		d.RetriesAcrossHosts = d.retriesChangeHosts() && d.LinkRetriesAcrossHosts()
		d.FillInAssumptions() // with another number of seats, other requests are denied
		d.contractLimit = d.findContractLimit()
	}
	d.finalised = true
	return nil
}

// DefaultAllowedWait is the default for Demand.AllowedWait.
const DefaultAllowedWait = 10 * time.Minute

// addAttempt adds a checkout to its user's open request, or else starts a new request, and returns that request. A
// request that gets no seat stays open for as long as its user keeps trying or waiting:
//
//	   Ann at 9:00  Ann at 9:02   the checkout at 9:02 is                       with OnlyDenied, its request is
//	1  is denied    gets a seat   another attempt of the open request           already stored
//	2  queues       queues again  a new request, whose primary is the open one  stored
//	3  queues       gets a seat   a new request, whose primary is the open one  returned, but not stored
//	4  -            gets a seat   a new request                                 nil
//
// OnlyDenied still needs the request of case 3, to end the wait of the primary.
func (d *Demand) addAttempt(event *events.Event) *Request {
	current := attempt{
		checkout:   event.Checkout,
		AtMs:       event.At.UnixMilli(),
		repeats:    int64(min(event.Repeats, maxRepeats)),
		denialCode: event.Reason,
		wasQueued:  event.Kind == events.Queued || event.Kind == events.ServerQueued,
	}
	d.learnFromCheckout(event)
	if current.AtMs < d.StartMs {
		// The lease or ticket was already active when the events began, so treat it as requested at that moment.
		atStart := attempt{checkout: event.Checkout, AtMs: d.StartMs, wasQueued: current.wasQueued}
		if !current.wasQueued {
			// A seat snapshot has fewer details of a lease than its audit entry. Both must give the same replay.
			checkout := event.Checkout
			atStart.checkout = &fsmpb.Checkout{
				Product: checkout.Product,
				User:    event.User,
				Client:  checkout.Client,
				Machine: checkout.Machine,
				Project: checkout.Project,
				Count:   max(checkout.Count, 1),
			}
		}
		return d.appendRequest(&Request{attempt: atStart, predatesStart: true})
	}
	d.noteQueueHost(event)
	user := d.requesters[requesterKeyOf(event)]
	if user == nil {
		if len(d.requesters) > 2*len(d.Requests)+spareRequesters {
			// Limit the memory by forgetting everybody who has no open request.
			maps.DeleteFunc(d.requesters, func(_ requesterKey, h *requester) bool { return h.openRequest == nil })
		}
		user = core.Entry(&d.requesters, requesterKeyOf(event))
	}
	if user.openRequest != nil && !user.openRequest.isContinuedBy(event, max(d.AllowedWait, promptRetryWindow)) {
		user.openRequest = nil
	}
	if request := user.openRequest; request != nil && request.queuedMs == 0 {
		// The open request was denied and never queued, so this checkout is a retry of it. If the event stands for
		// several checkouts, assume that they were evenly spaced.
		current.intervalMs = max(0, current.AtMs-request.lastAttempt().AtMs) / (1 + current.repeats)
		request.laterAttempts = append(request.laterAttempts, current)
		d.AttemptCount++
		user.lastAttemptMs = current.AtMs
		return request
	}
	return d.startRequest(event, user, current)
}

// startRequest creates a request with its first attempt (cases 2 to 4).
func (d *Demand) startRequest(event *events.Event, user *requester, first attempt) *Request {
	denied := first.denialCode != "" // a queued attempt has a code too
	previousDenied, pause := user.notePause(event)
	user.lastAttemptMs = first.AtMs
	// While the user has an open request, even a successful checkout matters, because it ends their wait.
	if d.OnlyDenied && !denied && user.openRequest == nil {
		user.latestRequest = nil
		return nil
	}
	user.latestRequest = &Request{
		attempt:          first,
		primary:          user.openRequest,
		site:             event.Site,
		requester:        user,
		previousDenied:   previousDenied,
		pauseAfterDenial: pause,
		SeatsInUseBefore: d.seatsInUse,
	}
	if user.openRequest == nil && denied {
		user.openRequest = user.latestRequest
	}
	return d.appendRequest(user.latestRequest)
}

// appendRequest stores a request, except in case 3, and returns it.
func (d *Demand) appendRequest(request *Request) *Request {
	if !request.gotSeatAtOnce() || !d.OnlyDenied {
		d.Requests = append(d.Requests, request)
		d.AttemptCount++
	}
	return request
}

func requesterKeyOf(event *events.Event) requesterKey {
	ask := event.Checkout
	key := requesterKey{event.Product, event.User, ask.Project, ask.Seat, ask.Where, ask.Job}
	if key.job == "" {
		key.job = events.PersonOf(event.Checkout).Host // a classroom's PCs and a farm's hosts are not retries
	}
	return key
}

type productTerms struct {
	model signed.Model
	terms signed.Terms
	// unitsPerSeat is the value that the audit trail last recorded.
	unitsPerSeat uint64
}

// learnFromCheckout infers facts that a replay needs and that no event states, such as the product's license model. It
// returns what is now known about the product.
func (d *Demand) learnFromCheckout(event *events.Event) *productTerms {
	product := d.termsByProduct[event.Product]
	if product == nil {
		product = &productTerms{model: signed.Floating}
		d.termsByProduct[event.Product] = product
	}
	if pools.Selects(event.Checkout) || event.Checkout.HeadStart > 0 {
		d.usesNamedSeatsOrPriority = true
	}
	if event.Reason == refusals.QuantityReached && d.includesProduct(event.Product) {
		d.contractsExhaustedMs = event.At.UnixMilli()
	}
	product.unitsPerSeat = cmp.Or(event.UnitsPerSeat, product.unitsPerSeat)
	// Floating seats are the first guess. The other models license projects: Mono allows one connection, Team several.
	if event.Reason == refusals.ProjectBusy {
		product.model = signed.Mono // no other model causes this denial
	} else if event.Checkout.Project != "" && dependsOnUsage(event.Reason) && product.model == signed.Floating {
		product.model = signed.Team // the checkout succeeded, or failed only because of the seats in use
	}
	return product
}

// minFarmHosts is the number of hosts from which a user must queue on one day to count as a compute farm.
const minFarmHosts = 5

// queueHosts has the hosts from which one user has asked to queue on one day.
type queueHosts struct {
	day   int64
	hosts []string
}

// isFarm reports whether the user is probably a compute farm. q may be nil.
func (q *queueHosts) isFarm() bool { return q != nil && len(q.hosts) >= minFarmHosts }

func (d *Demand) noteQueueHost(event *events.Event) {
	if !event.Checkout.Queue || event.Checkout.Job != "" || d.queueHosts[event.Checkout.User].isFarm() {
		return
	}
	user := core.Entry(&d.queueHosts, event.Checkout.User)
	today := event.At.UnixMilli() / core.Day.Milliseconds()
	if user.day != today {
		*user = queueHosts{day: today}
	}
	if !slices.Contains(user.hosts, event.Host) {
		user.hosts = append(user.hosts, event.Host)
	}
}
