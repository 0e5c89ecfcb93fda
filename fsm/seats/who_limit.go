package seats

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A limit caps the weight that a user, a host or a group has in a pool (rule W3). It has a counter for each of its
// subjects. If the vendor allows three sessions per seat, and Ann runs four programs, Tables.Tallies has two numbers
// for her counter:
//
//	counter.Key              2 seats, which is what the limit restricts
//	counter.sessionCountKey  4 sessions, which shows that a fifth needs no new seat

// MaxLimits is the maximum number of limits in a pool.
const MaxLimits = 1000

// The values of a limit's Each, which says what it counts separately (rule W3). Without one, all count together.
const (
	EachPerson  = "person"
	EachMachine = "machine"
	EachGroup   = "group"
)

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
	switch {
	case limit.Product != "" && p.Product(limit.Product) == nil:
		return fmt.Errorf("%s.product: the pool has no product %.80q", field, limit.Product)
	case !slices.Contains([]string{"", EachPerson, EachMachine, EachGroup}, limit.Each):
		return fmt.Errorf("%s.each: %.80q is not person, machine or group", field, limit.Each)
	case limit.Each == EachGroup && (len(who.Groups) == 0 || len(who.Groups) != who.Len()):
		return fmt.Errorf("%s: a limit with each: group must name groups, and nothing else", field)
	case limit.Each == "" && who.Len() == 0:
		return fmt.Errorf("%s: it applies to nobody; name the users who share the limit, or add each: person", field)
	}
	return plain.CheckRange(field+".seats", limit.Seats, 1, signed.MaxQuantity)
}

// LimitCounter is one count of a limit: that of a user, a host or a group, or the only one.
type LimitCounter struct {
	*fsmpb.Limit
	subject string // the user, host or group that is counted, or "" if the limit has only one counter
}

// Key returns the counter's key in Tallies.
func (c LimitCounter) Key(p *Pool) string { return p.Name + "\x00" + c.Name + "\x00" + c.subject }

// LimitCounters returns the counters that the requester's seats of a product go into. If several limits would count
// the same user, host or group for the same product, only the first applies. So "five seats for each administrator"
// makes an exception from a later "two seats for each person".
func (r *Requester) LimitCounters(product string) []LimitCounter {
	return r.appendCounters(make([]LimitCounter, 0, 4), product) // this is inlined, so the list can stay on the stack
}

func (r *Requester) appendCounters(list []LimitCounter, product string) []LimitCounter {
	add := func(limit *fsmpb.Limit, subject string) {
		if counter := (LimitCounter{limit, subject}); !slices.ContainsFunc(list, counter.isOverriddenBy) {
			list = append(list, counter)
		}
	}
	for _, limit := range r.Pool.Limits {
		if limit.Product != "" && limit.Product != product {
			continue
		}
		switch who := WhoOf(limit); {
		case limit.Each == EachGroup:
			for _, name := range who.Groups {
				if r.InGroup(name) {
					add(limit, name)
				}
			}
		case who.Len() > 0 && !r.Matches(who):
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

func (c LimitCounter) isOverriddenBy(earlier LimitCounter) bool {
	return c.Each != "" && c.Each == earlier.Each && c.Product == earlier.Product && c.subject == earlier.subject
}

// checkLimits denies a claim that would take a user, a host or a group beyond a limit. While a ticket waits, it only
// checks that the claim could ever fit.
func (d *Decision) checkLimits() *fsmpb.Refusal {
	// Limits never stop a job from regaining the seats that a monitored server still counts for it (rule O4).
	if len(d.pool.Limits) == 0 || d.regainsMonitoredSeats {
		return nil
	}
	counters := d.tables.RequesterOf(d.pool, d.Ask).LimitCounters(d.Ask.Product)
	for _, counter := range counters {
		if d.weight > counter.Seats {
			return d.limitRefusal(refusals.LimitTooSmall, counter, 0, d.weight)
		}
	}
	if d.purpose.is(forWaiting | forResuming) {
		return nil
	}
	t := d.counts()
	var toJoin holdingRef
	weight := d.weight
	switch {
	case d.joins != nil:
		toJoin = d.holdingRef
		weight = t.weightOfJoining(toJoin, weight)
	case d.Ticket != nil && d.Ticket.Held.Count > 0 && t.HasRule(rules.AllCostsAreWeighed):
		weight = d.Ticket.Held.Count
	default:
		weight = t.weightWithin(d.Claim, t.roomInLimits(d.Claim))
	}
	if counter, used, full := t.fullCounter(d.pool, counters, weight, toJoin); full {
		d.fullCounter = counter
		return d.limitRefusal(refusals.LimitReached, counter, used, weight)
	}
	return nil
}

// weightOfJoining returns the weight of a holding's seats, for a request that would otherwise have the given one.
func (t *Tables) weightOfJoining(ref holdingRef, weight uint64) uint64 {
	if !t.HasRule(rules.AllCostsAreWeighed) {
		return weight
	}
	return t.Holding(ref.key).Held.Count
}

// weightWithin returns a claim's lowest weight, unless only seats are free that weigh more than the room in its limits.
// If Ann uses 5 of her 12 units, and a seat for 8 is free but none for 5, the result is 8.
func (t *Tables) weightWithin(c *Claim, room uint64) uint64 {
	if c.mayWeighMoreThan(room) {
		_, shortage := t.findSeats(c, nil, room)
		if shortage != nil && shortage.unitsOverLimit != 0 {
			return shortage.unitsOverLimit
		}
	}
	return c.weight
}

// mayWeighMoreThan reports whether a claim has seats that weigh more than both its cheapest ones and some room.
func (c *Claim) mayWeighMoreThan(room uint64) bool {
	isHeavier := func(x source) bool { return c.Ask.Count*x.cost > max(c.weight, room) }
	return c.tables.costsMayDiffer(c.pool) && slices.ContainsFunc(c.sources(), isHeavier)
}

func (t *Tables) weightInQueue(p *Pool, ask *fsmpb.Checkout, maxWeight uint64) uint64 {
	if p.Stock == nil || t.countsSeats(p) {
		return ask.Count
	}
	c := t.claimInQueue(p, ask, t.ReservationFor(p, p.Product(ask.Product), ask))
	return t.weightWithin(c, min(maxWeight, t.roomInLimits(c)))
}

// roomInLimits returns the most weight that a claim's limits have room for, as a bound for findSeats.
func (t *Tables) roomInLimits(c *Claim) uint64 {
	if len(c.pool.Limits) == 0 || !t.costsMayDiffer(c.pool) {
		return noLimit
	}
	return t.RequesterOf(c.pool, c.Ask).roomFor(c.Ask.Product)
}

func (r *Requester) roomFor(product string) uint64 {
	room := uint64(noLimit)
	for _, counter := range r.LimitCounters(product) {
		used, _ := store.LookUp(r.Tables.Tallies, counter.Key(r.Pool))
		room = min(room, contracts.Excess(counter.Seats, used))
	}
	return room
}

func (t *Tables) fullCounter(
	p *Pool, counters []LimitCounter, weight uint64, toJoin holdingRef,
) (_ LimitCounter, used uint64, full bool) {
	for _, counter := range counters {
		if toJoin.key != "" {
			// If Ann joins Bob's seat, it is new to her own counter, but not to that of their group.
			otherSessions, _ := t.Tallies.Get(counter.sessionCountKey(p, toJoin))
			if !toJoin.needsNewSeat(otherSessions) {
				continue
			}
		}
		used, _ = store.LookUp(t.Tallies, counter.Key(p))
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
	weight := t.weightInQueue(p, ticket.Ask, noLimit)
	if toJoin.key != "" {
		weight = t.weightOfJoining(toJoin, weight)
	}
	_, _, full := t.fullCounter(p, t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product), weight, toJoin)
	return full
}

func (c *Claim) limitRefusal(code refusals.Code, counter LimitCounter, used, weight uint64) *fsmpb.Refusal {
	cost := uint64(0)
	if c.pool.Stock.GetUnits() != "" && c.tables.HasRule(rules.AllCostsAreWeighed) {
		cost = weight / c.Ask.Count
	}
	whose := "all whom it names" // a person or machine is the request's own, and needs no name
	switch counter.Each {
	case EachPerson, EachMachine:
		whose = "this " + counter.Each
	case EachGroup:
		whose = "group " + counter.subject
	}
	return c.inUnits(refusals.New(code, "pool", c.pool.Name, "product", c.product.Name, "name", counter.Name,
		"whose", whose, "asked", c.Ask.Count, "used", used, "max", counter.Seats), cost)
}

// tallyLease adds a lease to the limits of its pool, or removes it. A standby lease doesn't count.
func (t *Tables) tallyLease(d store.Direction, l *Lease) {
	p := t.PoolByID(l.PoolID)
	if len(p.Limits) == 0 || l.Standby() != nil {
		return
	}
	weight := l.Held.Count
	ref := l.holdingRef()
	if ref.key != "" {
		// All holdings of a key weigh the same. While a snapshot is being loaded, they are still missing, and
		// RecountLimits follows.
		if holding := t.firstHoldingOf(l); holding != nil {
			weight = holding.Held.Count
		}
	}
	t.HolderOf(p, l).tally(d, l.Product, weight, ref)
}

func (t *Tables) tallyOffer(d store.Direction, ticket *Ticket) {
	if ticket == nil || !ticket.Offered {
		return
	}
	if p := t.PoolByID(ticket.PoolID); len(p.Limits) > 0 {
		t.RequesterOf(p, ticket.Ask).tally(d, ticket.Ask.Product, ticket.Held.Count, holdingRef{})
	}
}

// tally adds a weight to the requester's counters, or removes it. A session counts only if it needs a new seat.
func (r *Requester) tally(d store.Direction, product string, weight uint64, ref holdingRef) {
	for _, counter := range r.LimitCounters(product) {
		if ref.key != "" {
			otherSessions := store.UpdateCount(r.Tables.Tallies, d, counter.sessionCountKey(r.Pool, ref), 1)
			if d == store.Add {
				otherSessions--
			}
			if !ref.needsNewSeat(otherSessions) {
				continue
			}
		}
		key := counter.Key(r.Pool)
		used := store.UpdateCount(r.Tables.Tallies, d, key, weight)
		isListed := counter.Each == EachPerson || counter.Each == EachMachine
		if isListed && used+weight+r.Tables.largestTicket(r.Pool) > counter.Seats {
			r.Tables.relist(r.Pool, key)
		}
	}
}

// sessionCountKey returns the key under which Tallies stores how many sessions of a holding this counter has. Sessions
// that were granted with different values of sessionsPerSeat are counted apart.
func (c LimitCounter) sessionCountKey(p *Pool, ref holdingRef) string {
	return c.Key(p) + "\x00" + ref.key + strconv.FormatUint(uint64(ref.sessionsPerSeat), 10)
}

// needsNewSeat reports whether one more session of the holding adds a seat to a counter, given how many other sessions
// of the holding are in that counter. With three sessions per seat, the first, fourth and seventh do.
func (ref holdingRef) needsNewSeat(otherSessions uint64) bool {
	return otherSessions == 0 || ref.sessionsPerSeat != 0 && otherSessions%uint64(ref.sessionsPerSeat) == 0
}

// RecountLimits counts a pool's leases and offers afresh, after its limits or their groups have changed.
func (t *Tables) RecountLimits(p *Pool) {
	prefix := p.Name + "\x00"
	for _, rest := range store.KeysAfter(t.Tallies, prefix) {
		t.Tallies.Delete(prefix + rest)
		t.relist(p, prefix+rest)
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

// CountsAlike reports whether two definitions of a pool put every seat into the same counters.
func CountsAlike(old, next *Pool) bool {
	if len(old.Limits)+len(next.Limits) == 0 {
		return true
	}
	return old.Domain() == next.Domain() && old.TrustsCaller() == next.TrustsCaller() &&
		slices.EqualFunc(old.Limits, next.Limits, func(a, b *fsmpb.Limit) bool { return proto.Equal(a, b) })
}

// LimitUse is the use of a limit's fullest counter, whose subject is Fullest. Full counts those that have no room.
type LimitUse struct {
	Used, Full uint64
	Fullest    string
}

// UseOfLimit reads all counters of one of a pool's limits.
func (t *Tables) UseOfLimit(p *Pool, limit *fsmpb.Limit) (use LimitUse) {
	prefix := LimitCounter{Limit: limit}.Key(p)
	for _, subject := range store.KeysAfter(t.Tallies, prefix) {
		if strings.Contains(subject, "\x00") {
			continue // a sessionCountKey
		}
		used, _ := t.Tallies.Get(prefix + subject)
		if used > use.Used {
			use.Used, use.Fullest = used, subject
		}
		if used >= limit.Seats {
			use.Full++
		}
	}
	return use
}

// Bounds of HostsInLimit: the hosts that it names, and the leases that it reads.
const (
	maxHostsInLimit = 3
	maxLeasesRead   = 1000
)

// HostsInLimit returns the first few hosts on which a user's seats count towards a limit, only for a denial's text.
func (t *Tables) HostsInLimit(pool, limit, user string) (hosts []string) {
	p := t.PoolDefinition(pool)
	if p == nil {
		return nil
	}
	person := t.personIn(p, plain.Lower(user))
	isLimit := func(c LimitCounter) bool { return c.Name == limit }
	for _, l := range lists.UpTo(maxLeasesRead, t.leasesByLogin(person, 0)) {
		counts := l.PoolID == p.ID && t.personIn(p, l.User) == person && l.Standby() == nil &&
			slices.ContainsFunc(t.HolderOf(p, l).LimitCounters(l.Product), isLimit)
		if counts && len(hosts) < maxHostsInLimit {
			lists.AddOnce(&hosts, l.Client)
		}
	}
	return hosts
}
