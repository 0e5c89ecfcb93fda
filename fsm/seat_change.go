package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

const (
	leaseBegan       = fsmpb.SeatEvent_SEAT_EVENT_LEASE_BEGAN
	leaseSeen        = fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN
	leaseLingers     = fsmpb.SeatEvent_SEAT_EVENT_LEASE_LINGERS
	leaseEnded       = fsmpb.SeatEvent_SEAT_EVENT_LEASE_ENDED
	leaseWithdrawn   = fsmpb.SeatEvent_SEAT_EVENT_LEASE_WITHDRAWN
	ticketBegan      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_BEGAN
	offerMade        = fsmpb.SeatEvent_SEAT_EVENT_OFFER_MADE
	offerWithdrawn   = fsmpb.SeatEvent_SEAT_EVENT_OFFER_WITHDRAWN
	ticketEnded      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_ENDED
	ticketMoved      = fsmpb.SeatEvent_SEAT_EVENT_TICKET_MOVED
	costChanged      = fsmpb.SeatEvent_SEAT_EVENT_COST_CHANGED
	projectConverted = fsmpb.SeatEvent_SEAT_EVENT_PROJECT_CONVERTED

	noCause         = fsmpb.SeatCause_SEAT_CAUSE_UNSPECIFIED
	causeReturned   = fsmpb.SeatCause_SEAT_CAUSE_RETURNED
	causeRevoked    = fsmpb.SeatCause_SEAT_CAUSE_REVOKED
	causeRanOut     = fsmpb.SeatCause_SEAT_CAUSE_RAN_OUT
	causeLingered   = fsmpb.SeatCause_SEAT_CAUSE_LINGERED
	causePoolEnded  = fsmpb.SeatCause_SEAT_CAUSE_POOL_ENDED
	causeImpossible = fsmpb.SeatCause_SEAT_CAUSE_IMPOSSIBLE
	causeClaimed    = fsmpb.SeatCause_SEAT_CAUSE_CLAIMED
	causeIdle       = fsmpb.SeatCause_SEAT_CAUSE_IDLE
	causeReplaced   = fsmpb.SeatCause_SEAT_CAUSE_REPLACED
)

const (
	// maxStory bounds the seat changes of one row in bytes, so that the row fits into a record of a
	// snapshot. Further changes are only counted.
	maxStory = 2 << 20
	// longStory is the size at which an expiry leaves the rest to the next one. That leaves room
	// for expireLimit ends with the longest names.
	longStory = maxStory / 4
)

// story is where a command tells what it does to seats. The zero value records nothing.
type story struct {
	// out is the outcome of the command, or of the current item of a bulk.
	out   *fsmpb.Outcome
	bytes int
	// bodyLost is true if the command is too long for its row.
	bodyLost bool
	// lacks is why the request that is about to get a ticket found no seat.
	lacks string
	// checkedInMs is when a monitored server's log says that the lease which is about to end was checked in.
	checkedInMs int64
}

func (x *story) turnTo(item *fsmpb.Outcome) {
	if x.out != nil {
		x.out = item
	}
}

func (x *story) long() bool { return x.bytes >= longStory }

// add appends a change that is still empty. Its caller fills it in, and calls count if a command
// can have many of its kind.
func (x *story) add() *fsmpb.SeatChange {
	// Most commands have one change, so it shares an allocation with the list.
	first := new(struct {
		change fsmpb.SeatChange
		list   [1]*fsmpb.SeatChange
	})
	switch {
	case x.bytes >= maxStory:
		x.out.SeatChangesOmitted++
	case x.out.SeatChanges == nil:
		x.out.SeatChanges = append(first.list[:0], &first.change)
	default:
		x.out.SeatChanges = append(x.out.SeatChanges, &first.change)
	}
	return &first.change
}

// count adds up the texts of a change and a fixed rest, which is cheaper than its encoded size.
func (x *story) count(c *fsmpb.SeatChange) {
	x.bytes += 64 + len(c.Pool) + len(c.Product) + len(c.User) + len(c.Client) + len(c.Project) + len(c.CostCentre)
}

// isHeartbeat reports whether a command only keeps leases or tickets alive.
func isHeartbeat(body *fsmpb.Body) bool {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_Renew, *fsmpb.Body_KeepTicket:
		return true
	case *fsmpb.Body_Bulk:
		return !slices.ContainsFunc(k.Bulk.GetItems(), func(item *fsmpb.Body) bool { return item.GetRenew() == nil })
	}
	return false
}

// decideQuietly decides a heartbeat. Its outcome tells of seats only if a renewal has moved some, and that has
// changed their cost or led to offers.
func (s *State) decideQuietly(o *fsmpb.Outcome, body *fsmpb.Body) {
	if s.follows(queuesAreServedLast) {
		s.story = story{out: o}
	}
	if s.decide(o, body); s.story.bytes > 0 {
		o.Rules = s.meta.Rules
	}
	s.story = story{}
}

// decideAndTell decides a command, and adds to its outcome what it changed.
func (s *State) decideAndTell(o *fsmpb.Outcome, body *fsmpb.Body, bodyLost bool) {
	o.Rules, s.story = s.meta.Rules, story{out: o, bodyLost: bodyLost}
	before := s.version(body, false)
	if expected := s.command.GetExpected(); expected != 0 {
		o.Refusal = s.Outdated(body, expected)
	}
	if o.Refusal == nil {
		s.decide(o, body)
	}
	if s.story = (story{}); before != nil && o.Refusal == nil {
		o.Before, o.After = difference(before, s.version(body, true))
	}
}

// tellGrant records a new lease. The result has its names.
func (s *State) tellGrant(r *request, l *Lease) {
	if s.story.out == nil {
		return
	}
	c := s.story.add()
	c.Event, c.Seats, c.Ticket = leaseBegan, l.shift().used, r.claims
	if r.share.key != "" && r.holding == nil {
		c.Seats = s.occupantOf(l).shift().used
	}
}

// tellLease records what happens to a lease after its grant.
func (s *State) tellLease(event fsmpb.SeatEvent, cause fsmpb.SeatCause, l *Lease, taken int64) {
	if s.story.out == nil {
		return
	}
	c := s.story.add()
	*c = fsmpb.SeatChange{
		Event: event, Cause: cause, Seats: taken,
		Lease: l.ID, Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Project: l.Project,
		SinceMs: l.SinceMs, HeardMs: cmp.Or(s.story.checkedInMs, s.clock.WallMs),
	}
	if cause != causeReturned && cause != causeReplaced {
		c.HeardMs = s.lastHeard(l)
	}
	if l.payer != nil {
		c.CostCentre = l.payer.costCentre
	}
	s.story.count(c)
}

// tellTicketChange records a new ticket, or an offer that was made or withdrawn.
func (s *State) tellTicketChange(old, next *Ticket, taken int64) {
	switch {
	case s.story.out == nil:
	case old == nil:
		// The result has its names.
		*s.story.add() = fsmpb.SeatChange{Event: ticketBegan, Lacks: s.story.lacks}
	case next.Offered && !old.Offered:
		s.tellTicket(offerMade, noCause, next, taken)
	case old.Offered && !next.Offered:
		s.tellTicket(offerWithdrawn, noCause, next, taken)
	}
}

func (s *State) tellTicket(event fsmpb.SeatEvent, cause fsmpb.SeatCause, t *Ticket, taken int64) {
	if s.story.out != nil {
		c := s.story.add()
		c.Event, c.Cause, c.Seats = event, cause, taken
		describeTicket(c, t.ID, t.Ask, t.SinceMs)
		s.story.count(c)
	}
}

// tellMove records that a ticket belongs to another pool from now on.
func (s *State) tellMove(t *Ticket) {
	if o := s.story.out; o.GetTicket() != nil && s.follows(queuesAreServedLast) {
		// If the ticket is new, the result will no longer say where it began.
		o.SeatChanges = SeatChanges(o)
	}
	s.tellTicket(ticketMoved, noCause, t, 0)
}

func (s *State) tellConversion(r *request, from *Holding) {
	if s.story.out == nil {
		return
	}
	seats := []int64{-1, 1}
	if s.follows(conversionsTellUnits) {
		seats = []int64{from.held.freed().used, r.seats.taken().used}
	}
	for i, product := range []string{from.Product, r.product.Name} {
		*s.story.add() = fsmpb.SeatChange{
			Event: projectConverted, Seats: seats[i],
			Pool: r.pool.Name, Product: product, User: r.ask.User, Client: r.ask.Client, Project: r.ask.Project,
		}
	}
}

// tellAsk records a request that the row's body lacks.
func (s *State) tellAsk(ask *fsmpb.Checkout) {
	if s.story.out != nil && s.story.out.Ask == nil {
		s.story.out.Ask = publicAsk(ask)
	}
}

// SeatChanges returns what one command, or one item of a bulk, did to leases, offers and tickets,
// in order. Rules before RulesOfYears recorded nothing of this. The changes must not be modified.
func SeatChanges(o *fsmpb.Outcome) []*fsmpb.SeatChange {
	for i, c := range o.GetSeatChanges() {
		if c.Pool != "" {
			continue
		}
		// To keep the row small, a change leaves out what the result says.
		full := &fsmpb.SeatChange{Event: c.Event, Seats: c.Seats, Ticket: c.Ticket, Lacks: c.Lacks}
		if l := o.GetLease().GetLease(); l != nil {
			full.Lease, full.Pool, full.Product, full.User, full.Client = l.Id, l.Pool, l.Product, l.User, l.Client
			full.Project, full.CostCentre, full.SinceMs = l.Project, l.CostCentre, l.SinceMs
		} else if t := o.GetTicket().GetTicket(); t.GetAsk() != nil {
			describeTicket(full, t.Id, t.Ask, t.SinceMs)
		}
		list := slices.Clone(o.SeatChanges)
		list[i] = full
		return list
	}
	return o.GetSeatChanges()
}

// SeatNames says whose seat a change is about.
type SeatNames interface {
	GetPool() string
	GetProduct() string
	GetUser() string
	GetClient() string
}

// NamesOf returns the names of one of o.SeatChanges. Unlike SeatChanges, it copies nothing.
func NamesOf(c *fsmpb.SeatChange, o *fsmpb.Outcome) SeatNames {
	switch l := o.GetLease().GetLease(); {
	case c.Pool != "":
		return c
	case l != nil:
		return l
	}
	return o.GetTicket().GetTicket().GetAsk()
}

func describeTicket(c *fsmpb.SeatChange, id uint64, ask *fsmpb.Checkout, sinceMs int64) {
	c.Ticket, c.Pool, c.Product, c.User, c.Client = id, ask.Pool, ask.Product, ask.User, ask.Client
	c.Project, c.CostCentre, c.SinceMs = ask.Project, ask.CostCentre, sinceMs
}

// AskOf returns the request for seats that a checkout, a claim or an item of a bulk decided, or nil
// if the row doesn't tell. Body is nil if the row lacks it. The user's name may have capitals, and
// a count of 0 means 1. The result must not be modified.
func AskOf(body *fsmpb.Body, o *fsmpb.Outcome) *fsmpb.Checkout {
	l := o.GetLease().GetLease()
	switch {
	case o.GetAsk() != nil:
		// This one has the pool that licet chose.
		return o.Ask
	case body.GetCheckout() != nil:
		return body.GetCheckout()
	case l.GetPool() != "":
		return &fsmpb.Checkout{
			Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count, Ttl: l.Ttl,
			Project: l.Project, Groups: l.Groups, CostCentre: l.CostCentre, Machine: l.Machine,
		}
	case body.GetKind() == nil:
		return o.GetTicket().GetTicket().GetAsk()
	}
	return nil
}

// tellLostAsk records a checkout whose body is too long for the row. A granted one is left out if
// its lease says all that it asked for.
func (s *State) tellLostAsk(ask *fsmpb.Checkout, granted bool) {
	if s.story.bodyLost && (!granted || ask.Queue || ask.BorrowDays > 0) {
		s.tellAsk(ask)
	}
}
