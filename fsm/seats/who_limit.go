package seats

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A pool's limits cap the seats of a user, a host or a group (rule W3). A limit has one counter for each of its
// subjects: "two seats for each person" has a counter for each user. Tables.Tallies stores the counters' values. This
// file validates limits, and finds the counters that apply to a request.

// MaxLimits is the maximum number of limits in a pool.
const MaxLimits = 1000

// The values of a limit's Each, which says what the limit counts separately (rule W3). Without one, the limit
// counts everybody whom it names together.
const (
	EachPerson  = "person"
	EachMachine = "machine"
	EachGroup   = "group"
)

// normaliseLimits validates a pool's limits, and normalises them in place.
func normaliseLimits(p *fsmpb.Pool) error {
	if err := plain.CheckRange("number of limits", uint64(len(p.Limits)), 0, MaxLimits); err != nil {
		return err
	}
	for i, limit := range p.Limits {
		if err := signed.CheckName("limits.name", limit.GetName()); err != nil {
			return err
		}
		if slices.ContainsFunc(p.Limits[:i], func(y *fsmpb.Limit) bool { return y.Name == limit.Name }) {
			return fmt.Errorf("limits: %s appears twice", limit.Name)
		}
		if err := normaliseLimit("limits."+limit.Name, limit, &Pool{Pool: p}); err != nil {
			return err
		}
	}
	return nil
}

// normaliseLimit validates one limit, and normalises its lists of names in place. Errors begin with field.
func normaliseLimit(field string, limit *fsmpb.Limit, p *Pool) error {
	who, err := WhoOf(limit).normalised(field + ".")
	who.Groups = slices.Compact(who.Groups)
	limit.Users = who.Users
	limit.Domains = who.domains
	limit.Groups = who.Groups
	limit.Machines = who.Machines
	limit.Networks = who.networks
	if err != nil {
		return err
	}
	namesOnlyGroups := len(who.Groups) > 0 && len(who.Groups) == who.Len()
	switch {
	case limit.Product != "" && p.Product(limit.Product) == nil:
		return fmt.Errorf("%s.product: the pool has no product %.80q", field, limit.Product)
	case !slices.Contains([]string{"", EachPerson, EachMachine, EachGroup}, limit.Each):
		return fmt.Errorf("%s.each: %.80q is not person, machine or group", field, limit.Each)
	case limit.Each == EachGroup && !namesOnlyGroups:
		return fmt.Errorf("%s: a limit with each: group must name groups, and nothing else", field)
	case limit.Each == "" && who.Len() == 0:
		return fmt.Errorf("%s: it applies to nobody; name the users who share the limit, or add each: person", field)
	}
	return plain.CheckRange(field+".seats", limit.Seats, 1, signed.MaxQuantity)
}

// LimitCounter is one count of a limit: that of a user, a host or a group, or the only one.
type LimitCounter struct {
	*fsmpb.Limit
	// subject is the user, host or group that is counted, or "" if the limit has only one counter.
	subject string
}

// Key returns the counter's key in Tallies.
func (c LimitCounter) Key(p *Pool) string { return p.Name + "\x00" + c.Name + "\x00" + c.subject }

// countsSame reports whether the counter counts the same seats as another limit would count for a subject.
func (c LimitCounter) countsSame(x *fsmpb.Limit, subject string) bool {
	return c.Each == x.Each && c.Product == x.Product && c.subject == subject
}

// LimitCounters returns the counters that the requester's seats of a product go into. If several limits would count
// the same user, host or group for the same product, only the first applies. So "five seats for each administrator"
// makes an exception from a later "two seats for each person".
func (r *Requester) LimitCounters(product string) (list []LimitCounter) {
	add := func(limit *fsmpb.Limit, subject string) {
		same := func(earlier LimitCounter) bool { return earlier.countsSame(limit, subject) }
		overridden := limit.Each != "" && slices.ContainsFunc(list, same)
		if !overridden {
			list = append(list, LimitCounter{limit, subject})
		}
	}
	for _, limit := range r.Pool.Limits {
		switch who := WhoOf(limit); {
		case limit.Product != "" && limit.Product != product:
			// The limit is for another product.
		case limit.Each == EachGroup:
			for _, name := range who.Groups {
				if r.InGroup(name) {
					add(limit, name)
				}
			}
		case who.Len() > 0 && !r.Matches(who):
			// The limit is for other users.
		case limit.Each == EachPerson:
			add(limit, r.emailAddress())
		case limit.Each == EachMachine:
			add(limit, ShortHostName(r.machine))
		default:
			add(limit, "")
		}
	}
	return list
}

// This part checks a request against a pool's limits for users, hosts and groups (rule W3). A limit such as "12 for
// each person" has a counter for each user. counter.Seats is the 12, and Tables.Tallies has how much of it is in use.
//
// A request's weight is what it adds to a counter, normally its number of seats. But some vendors sell units, and a
// seat may cost 5 units in one contract and 8 in another. Weights and limits are then in units. If Ann already uses 5
// of her 12, she can have the cheap seat, but not the expensive one.
//
// For Ann's checkout (a Request, whose Ask is what her program sent), all of these numbers are in units:
//
//	counter.Seats   12      her limit
//	used            5       what she already has
//	claimant.count  5       the request's weight at the lowest cost
//	weight          5 or 8  its weight with the seat that it would really get
//	Held.Count      5 or 8  the weight of a seat that is already chosen, for an offer or a holding
//
// A ticket is a queued request, and its offer is the seats that are ready for it. A holding is a seat that several
// leases (sessions) share. toJoin names the holding that a request would join, and is empty if there is none.

// checkLimits denies a request that would take a user, a host or a group beyond a limit (rule
// W3). While a ticket waits, it only checks that the request could ever fit.
func (r *Request) checkLimits() *fsmpb.Refusal {
	// Limits never stop a job from regaining the seats that a monitored server still counts for it (rule O4).
	if len(r.pool.Limits) == 0 || r.regainsMonitoredSeats {
		return nil
	}
	claimant := r.claimant()
	counters := r.Tables.RequesterOf(r.pool, r.Ask).LimitCounters(r.Ask.Product)
	for _, counter := range counters {
		if claimant.count > counter.Seats {
			return r.refuseLimit(refusals.LimitTooSmall, counter, 0, claimant.count)
		}
	}
	if r.phase == phaseQueue {
		return nil
	}
	return r.checkRoomInCounters(claimant, counters)
}

// checkRoomInCounters denies a request if its seats, added to those in use, would exceed the limit of a counter.
func (r *Request) checkRoomInCounters(claimant Claimant, counters []LimitCounter) *fsmpb.Refusal {
	// The new lease may take over seats that the counters already include: those of a lease that it replaces, of one
	// that lingers (is kept for the user after a check-in), or of the ticket's offer. They must not count twice, so
	// subtract them now. The deferred calls add them back, which leaves the tables unchanged. adoptLingeringLease only
	// notes the lingering lease in r.
	r.adoptLingeringLease()
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
	ticket, ok := r.Tables.TicketTable.Get(r.TicketID)
	if ok {
		r.Tables.tallyOffer(store.Remove, ticket)
		defer r.Tables.tallyOffer(store.Add, ticket)
	}
	var toJoin holdingRef
	if r.joinedHolding != nil {
		toJoin = r.holdingRef
	}
	weight := r.Tables.limitWeight(r.pool, claimant, toJoin, ticket)
	if counter, used, full := r.Tables.fullCounter(r.pool, counters, weight, toJoin); full {
		return r.refuseLimit(refusals.LimitReached, counter, used, weight)
	}
	return nil
}

// limitWeight returns a request's weight, which depends on the seats that it gets: those of the holding that it joins,
// else those offered to its ticket (which may be nil), else free ones.
func (t *Tables) limitWeight(p *Pool, claimant Claimant, toJoin holdingRef, ticket *Ticket) uint64 {
	if !t.HasRule(rules.AllCostsAreWeighed) {
		return claimant.count // only to replay old log entries, which ignored differences in cost
	}
	switch {
	case toJoin.namesHolding():
		return t.Holding(toJoin.key).Held.Count
	case ticket != nil && ticket.Held.Count > 0:
		return ticket.Held.Count
	case t.costsMayDiffer(p):
		// FitSeats looks for free seats within the user's limits, without taking them. If only the seat for 8 is free,
		// it fails for Ann with unitsOverLimit 8. The caller then finds that 5 + 8 exceeds 12. If FitSeats succeeds, no
		// limit is in the way, and the lowest weight will pass as well.
		if _, shortage := t.FitSeats(p, claimant); shortage != nil && shortage.unitsOverLimit != 0 {
			return shortage.unitsOverLimit
		}
	}
	return claimant.count
}

// wouldExceedLimit reports whether further seats would exceed one of the requester's limits.
func (r *Requester) wouldExceedLimit(product string, weight uint64) bool {
	_, _, full := r.Tables.fullCounter(r.Pool, r.LimitCounters(product), weight, holdingRef{})
	return full
}

// fullCounter returns the first counter that has no room for weight, and that counter's value.
func (t *Tables) fullCounter(
	p *Pool, counters []LimitCounter, weight uint64, toJoin holdingRef,
) (_ LimitCounter, used uint64, full bool) {
	for _, counter := range counters {
		if toJoin.namesHolding() {
			// A shared seat counts once in each counter. If Ann joins Bob's seat, it is new to her own counter, but not
			// to that of their group. With three sessions per seat, a counter's first, fourth and so on need room.
			otherSessions, _ := t.Tallies.Get(counter.sessionCountKey(p, toJoin))
			if !toJoin.needsNewSeat(otherSessions) {
				continue
			}
		}
		used, _ = t.Tallies.Get(counter.Key(p))
		if used+weight > counter.Seats {
			return counter, used, true
		}
	}
	return LimitCounter{}, 0, false
}

// ticketExceedsLimit reports whether serving a ticket would exceed a limit. Such a ticket gets no offer, and holds back
// only requests that count towards the same limits (rule W3).
func (t *Tables) ticketExceedsLimit(p *Pool, ticket *Ticket, toJoin holdingRef) bool {
	if len(p.Limits) == 0 {
		return false
	}
	counters := t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product)
	_, _, full := t.fullCounter(p, counters, t.limitWeightOfAsk(p, ticket.Ask, toJoin), toJoin)
	return full
}

// limitWeightOfAsk is limitWeight for a request without an offer.
func (t *Tables) limitWeightOfAsk(p *Pool, ask *fsmpb.Checkout, toJoin holdingRef) uint64 {
	reservation := t.ReservationFor(p, p.Product(ask.Product), ask)
	claimant := t.ClaimantOf(p, ask, reservation)
	claimant.inQueue = true
	return t.limitWeight(p, claimant, toJoin, nil)
}

// refuseLimit returns the denial for a request that exceeds a counter. It also turns limits off for the request's
// remaining checks, and sets the cost per seat that the denial reports.
func (r *Request) refuseLimit(code refusals.Code, counter LimitCounter, used, weight uint64) *fsmpb.Refusal {
	// When licet explains a checkout, it goes on after a denial. Later checks should not report the same limit again.
	r.ignoreLimits = true
	if r.pool.Stock.GetUnits() != "" && r.Tables.HasRule(rules.AllCostsAreWeighed) {
		r.unitsPerSeat = weight / r.Ask.Count
	}
	// The person and the machine are the request's own, so the denial need not name them.
	whose := "all whom it names"
	switch counter.Each {
	case EachPerson, EachMachine:
		whose = "this " + counter.Each
	case EachGroup:
		whose = "group " + counter.subject
	}
	return refusals.New(code, "pool", r.pool.Name, "product", r.product.Name, "name", counter.Name, "whose", whose,
		"asked", r.Ask.Count, "used", used, "max", counter.Seats)
}

// This part counts seats towards a pool's limits for users, hosts and groups (rule W3). A limit such as "two seats for
// each person" has a counter for each user. A Requester is the user, host and groups behind a lease (HolderOf) or a
// request (RequesterOf), and determines which counters apply.
//
// Leases that share seats are called sessions, and together form a holding. They belong to one user, machine or
// project. Say that the vendor allows three sessions per seat, and Ann runs four programs. Tables.Tallies then has two
// numbers for her counter:
//
//	counter.Key              2 seats, which is what the limit restricts
//	counter.sessionCountKey  4 sessions, which shows that a fifth needs no new seat
//
// A holdingRef has a holding's key. It also embeds the vendor's terms for sharing, which include sessionsPerSeat.

// tallyLease adds a lease to the limits of its pool, or removes it. A standby lease, which a node keeps in
// reserve for a network partition, doesn't count.
func (t *Tables) tallyLease(d store.Direction, l *Lease) {
	p := t.PoolByID(l.PoolID)
	if len(p.Limits) == 0 || l.Standby() != nil {
		return
	}
	count, ref := t.talliedSeatsOf(l)
	t.HolderOf(p, l).tally(d, l.Product, count, ref)
}

// talliedSeatsOf returns how many seats a lease uses, and its holding, if any. A session's own Held.Count is 0, because
// its seats are recorded in HoldingTable.
func (t *Tables) talliedSeatsOf(l *Lease) (uint64, holdingRef) {
	ref := holdingRef{key: l.HoldingKey()}
	if !ref.namesHolding() {
		return l.Held.Count, ref
	}
	rowKey := ref.key // a project has a single row, for any number of sessions
	if l.Project == "" {
		// A user's or machine's holding has numbered rows with equal counts: Ann's fourth session has opened row 1.
		// Read row 0, which is the last to be deleted.
		rowKey = holdingRowKey(ref.key, 0)
		ref.sharing = l.session.sharing // sets ref.sessionsPerSeat
	}
	if holding, ok := t.HoldingTable.Get(rowKey); ok {
		return holding.Held.Count, ref
	}
	// While a snapshot is being loaded, the holding is still missing. RecountLimits corrects the count later.
	return l.Held.Count, ref
}

// tallyOffer adds a ticket's offer, if it has one, to the limits of its pool, or removes it. A ticket is a queued
// request, and its offer is the seats that are ready for it to claim.
func (t *Tables) tallyOffer(d store.Direction, ticket *Ticket) {
	if ticket == nil || !ticket.Offered {
		return
	}
	if p := t.PoolByID(ticket.PoolID); len(p.Limits) > 0 {
		t.RequesterOf(p, ticket.Ask).tally(d, ticket.Ask.Product, ticket.Held.Count, holdingRef{})
	}
}

// tally adds seats to the requester's counters, or removes them. A session changes the number of seats only if it needs
// a new seat: Ann's count rises when a fourth program starts, and falls when three are left.
func (r *Requester) tally(d store.Direction, product string, count uint64, ref holdingRef) {
	for _, counter := range r.LimitCounters(product) {
		if ref.namesHolding() {
			otherSessions := r.tallySession(d, counter, ref)
			if !ref.needsNewSeat(otherSessions) {
				continue
			}
		}
		store.UpdateCount(r.Tables.Tallies, d, counter.Key(r.Pool), count)
	}
}

// tallySession adds one session of a holding to a counter, or removes it. It returns how many other sessions of that
// holding the counter has.
func (r *Requester) tallySession(d store.Direction, counter LimitCounter, ref holdingRef) uint64 {
	sessions := store.UpdateCount(r.Tables.Tallies, d, counter.sessionCountKey(r.Pool, ref), 1)
	if d == store.Add {
		return sessions - 1
	}
	return sessions
}

// sessionCountKey returns the key under which Tallies stores how many sessions of a holding this counter has. Sessions
// that were granted with different values of sessionsPerSeat are counted apart.
func (c LimitCounter) sessionCountKey(p *Pool, ref holdingRef) string {
	return c.Key(p) + "\x00" + ref.key + strconv.FormatUint(uint64(ref.sessionsPerSeat), 10)
}

// namesHolding is false for the empty holdingRef, which belongs to a lease or request that shares no seat.
func (ref holdingRef) namesHolding() bool { return ref.key != "" }

// needsNewSeat reports whether one more session of the holding adds a seat to a counter, given how many other sessions
// of the holding are in that counter. With three sessions per seat, the first, fourth and seventh do.
func (ref holdingRef) needsNewSeat(otherSessions uint64) bool {
	sessionsPerSeat := uint64(ref.sessionsPerSeat) // 0 means any number
	seatsAreFull := sessionsPerSeat != 0 && otherSessions%sessionsPerSeat == 0
	return otherSessions == 0 || seatsAreFull
}

// RecountLimits counts a pool's leases and offers afresh, after its limits or their groups have changed.
func (t *Tables) RecountLimits(p *Pool) {
	prefix := p.Name + "\x00"
	poolKeys := func(yield func(string) bool) {
		t.Tallies.Ascend(prefix, func(key string, _ uint64) bool {
			return strings.HasPrefix(key, prefix) && yield(key)
		})
	}
	for _, key := range slices.Collect(poolKeys) {
		t.Tallies.Delete(key)
	}
	if len(p.Limits) == 0 {
		return
	}
	for _, l := range t.PoolLeases(p, math.MaxInt) {
		t.tallyLease(store.Add, l)
	}
	for _, ticket := range t.PoolTickets(p, math.MaxInt) {
		t.tallyOffer(store.Add, ticket)
	}
}

// CountsAlike reports whether two definitions of a pool put every seat into the same counters. Besides the limits, that
// depends on how the pool identifies users (LoginDomain), and on whether it accepts the groups that clients send
// (TrustsCaller).
func CountsAlike(old, next *Pool) bool {
	if len(old.Limits)+len(next.Limits) == 0 {
		return true
	}
	return old.LoginDomain == next.LoginDomain && old.TrustsCaller() == next.TrustsCaller() &&
		slices.EqualFunc(old.Limits, next.Limits, func(a, b *fsmpb.Limit) bool { return proto.Equal(a, b) })
}
