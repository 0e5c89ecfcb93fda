package seats

import (
	"cmp"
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
// subjects: "two seats for each person" has a counter for each user. Tables.Tallies stores the counters' values.
// Leases that share a seat are called sessions, and their seat is a Holding, which counts only once in a counter.

// MaxLimits is the maximum number of limits in a pool.
const MaxLimits = 1000

// The values of a limit's Each, which says what the limit counts separately (rule W3). Without one, the limit
// counts everybody whom it names together.
const (
	EachPerson  = "person"
	EachMachine = "machine"
	EachGroup   = "group"
)

// normalLimits validates a pool's limits, and normalises them in place.
func normalLimits(p *fsmpb.Pool) error {
	if err := plain.CheckRange("number of limits", uint64(len(p.Limits)), 0, MaxLimits); err != nil {
		return err
	}
	for i, x := range p.Limits {
		if err := signed.CheckName("limits.name", x.GetName()); err != nil {
			return err
		}
		if slices.ContainsFunc(p.Limits[:i], func(y *fsmpb.Limit) bool { return y.Name == x.Name }) {
			return fmt.Errorf("limits: %s appears twice", x.Name)
		}
		if err := normalLimit("limits."+x.Name, x, &Pool{Pool: p}); err != nil {
			return err
		}
	}
	return nil
}

func normalLimit(field string, x *fsmpb.Limit, p *Pool) error {
	w, err := WhoOf(x).normalised(field + ".")
	w.Groups = slices.Compact(w.Groups)
	x.Users = w.Users
	x.Domains = w.domains
	x.Groups = w.Groups
	x.Machines = w.Machines
	x.Networks = w.networks
	namesOnlyGroups := len(w.Groups) > 0 && len(w.Groups) == w.Len()
	switch {
	case err != nil:
		return err
	case x.Product != "" && p.Product(x.Product) == nil:
		return fmt.Errorf("%s.product: the pool has no product %.80q", field, x.Product)
	case !slices.Contains([]string{"", EachPerson, EachMachine, EachGroup}, x.Each):
		return fmt.Errorf("%s.each: %.80q is not person, machine or group", field, x.Each)
	case x.Each == EachGroup && !namesOnlyGroups:
		return fmt.Errorf("%s: a limit with each: group must name groups, and nothing else", field)
	case x.Each == "" && w.Len() == 0:
		return fmt.Errorf("%s: it applies to nobody; name the users who share the limit, or add each: person", field)
	}
	return plain.CheckRange(field+".seats", x.Seats, 1, signed.MaxQuantity)
}

// LimitCounter is one count of a limit: that of a user, a host or a group, or the only one.
type LimitCounter struct {
	*fsmpb.Limit
	// subject is the user, host or group that is counted, or "" if the limit has only one counter.
	subject string
}

// Key returns the counter's key in Tallies.
func (q LimitCounter) Key(p *Pool) string { return p.Name + "\x00" + q.Name + "\x00" + q.subject }

// countsSame reports whether the counter counts the same seats as another limit would count for a subject.
func (q LimitCounter) countsSame(x *fsmpb.Limit, of string) bool {
	return q.Each == x.Each && q.Product == x.Product && q.subject == of
}

// LimitCounters returns the counters that the requester's seats of a product go into. If several limits would count
// the same user, host or group for the same product, only the first applies. So "five seats for each administrator"
// makes an exception from a later "two seats for each person".
func (a *Requester) LimitCounters(product string) (list []LimitCounter) {
	add := func(x *fsmpb.Limit, of string) {
		same := func(q LimitCounter) bool { return q.countsSame(x, of) }
		if x.Each == "" || !slices.ContainsFunc(list, same) {
			list = append(list, LimitCounter{x, of})
		}
	}
	for _, x := range a.Pool.Limits {
		switch w := WhoOf(x); {
		case x.Product != "" && x.Product != product:
			// The limit is for another product.
		case x.Each == EachGroup:
			for _, name := range w.Groups {
				if a.InGroup(name) {
					add(x, name)
				}
			}
		case w.Len() > 0 && !a.Matches(w):
			// The limit is for other users.
		case x.Each == EachPerson:
			add(x, a.person())
		case x.Each == EachMachine:
			add(x, ShortHostName(a.machine))
		default:
			add(x, "")
		}
	}
	return list
}

// holdingKey returns the key under which Tallies counts the leases of one holding that go into this counter.
func (q LimitCounter) holdingKey(p *Pool, of holdingRef) string {
	return q.Key(p) + "\x00" + of.key + strconv.FormatUint(uint64(of.sessions), 10)
}

// needsNewSeat reports whether one more session of the holding adds a seat to a counter, given how many other sessions
// of the holding are in that counter. With three sessions per seat, the first, fourth and seventh do.
func (of holdingRef) needsNewSeat(others uint64) bool {
	seatsAreFull := of.sessions != 0 && others%uint64(of.sessions) == 0
	return others == 0 || seatsAreFull
}

// tally adds seats to the requester's limits, or removes them. Seats that several leases share count once
// for each limit that has any of these leases.
func (a *Requester) tally(d store.Direction, product string, count uint64, of holdingRef) {
	for _, q := range a.LimitCounters(product) {
		if of.key != "" {
			others := store.UpdateCount(a.Tables.Tallies, d, q.holdingKey(a.Pool, of), 1)
			if d == store.Add {
				others-- // The updated count includes this lease.
			}
			if !of.needsNewSeat(others) {
				continue
			}
		}
		store.UpdateCount(a.Tables.Tallies, d, q.Key(a.Pool), count)
	}
}

// tallyLease adds a lease to the limits of its pool, or removes it. Its holding must exist.
func (t *Tables) tallyLease(d store.Direction, l *Lease) {
	p := t.PoolByID(l.PoolID)
	if len(p.Limits) == 0 || l.Standby() != nil {
		return
	}
	count := l.Held.Count
	of := holdingRef{key: l.HoldingKey()}
	if of.key != "" {
		// The holding has the seats. If the sessions fill several holdings, read the first, which stays open longest.
		// While a snapshot is being loaded, the holding is still missing, and RecountLimits corrects the count later.
		row := of.key
		if l.Project == "" {
			row = holdingRowKey(of.key, 0)
			of.sharing = l.session.sharing
		}
		if first, ok := t.HoldingTable.Get(row); ok {
			count = first.Held.Count
		}
	}
	t.HolderOf(p, l).tally(d, l.Product, count, of)
}

// tallyOffer adds a ticket's offer, if it has one, to the limits of its pool, or removes it.
func (t *Tables) tallyOffer(d store.Direction, x *Ticket) {
	if x == nil || !x.Offered {
		return
	}
	if p := t.PoolByID(x.PoolID); len(p.Limits) > 0 {
		t.RequesterOf(p, x.Ask).tally(d, x.Ask.Product, x.Held.Count, holdingRef{})
	}
}

// RecountLimits counts a pool's leases and offers afresh, after its limits or their groups have changed.
func (t *Tables) RecountLimits(p *Pool) {
	prefix := p.Name + "\x00"
	own := func(yield func(string) bool) {
		t.Tallies.Ascend(prefix, func(key string, _ uint64) bool {
			return strings.HasPrefix(key, prefix) && yield(key)
		})
	}
	for _, key := range slices.Collect(own) {
		t.Tallies.Delete(key)
	}
	if len(p.Limits) == 0 {
		return
	}
	for _, l := range t.PoolLeases(p, math.MaxInt) {
		t.tallyLease(store.Add, l)
	}
	for _, x := range t.PoolTickets(p, math.MaxInt) {
		t.tallyOffer(store.Add, x)
	}
}

// CountsAlike reports whether two definitions of a pool put every seat into the same counters.
func CountsAlike(old, next *Pool) bool {
	if len(old.Limits)+len(next.Limits) == 0 {
		return true
	}
	return old.LoginDomain == next.LoginDomain && old.TrustsCaller() == next.TrustsCaller() &&
		slices.EqualFunc(old.Limits, next.Limits, func(a, b *fsmpb.Limit) bool { return proto.Equal(a, b) })
}

// checkLimits denies a request that would take a user, a host or a group beyond a limit (rule
// W3). While a ticket waits, it only checks that the request could ever fit.
func (r *Request) checkLimits() *fsmpb.Refusal {
	if len(r.pool.Limits) == 0 || r.regains {
		return nil
	}
	who := r.claimant()
	counters := r.Tables.RequesterOf(r.pool, r.Ask).LimitCounters(r.Ask.Product)
	for _, q := range counters {
		if who.count > q.Seats {
			return r.refuseLimit(refusals.LimitTooSmall, q, 0, who.count)
		}
	}
	if r.phase == phaseQueue {
		return nil
	}
	// The new lease takes over the seats of the user's lingering or replaced lease, or of the ticket's offer.
	// Take those seats out of the counters until the check is done, so that they don't count twice.
	r.findLingering()
	r.countOwnSeats(store.Remove)
	defer r.countOwnSeats(store.Add)
	offer, ok := r.Tables.TicketTable.Get(r.TicketID)
	if ok {
		r.Tables.tallyOffer(store.Remove, offer)
		defer r.Tables.tallyOffer(store.Add, offer)
	}
	var joins holdingRef
	if r.holding != nil {
		joins = r.holdingRef
	}
	count := r.Tables.limitWeight(r.pool, who, joins, offer)
	if q, used, full := r.Tables.fullCounter(r.pool, counters, count, joins); full {
		return r.refuseLimit(refusals.LimitReached, q, used, count)
	}
	return nil
}

// limitWeight returns how many seats or units a request (the claimant) adds to a counter. Contracts can charge
// different numbers of units per seat, so the result depends on which seats the request gets: those of the holding
// that it joins, else those offered to its ticket, else free ones. The ticket may be nil.
func (t *Tables) limitWeight(p *Pool, who Claimant, joins holdingRef, x *Ticket) uint64 {
	switch {
	case !t.Follows(rules.AllCostsAreWeighed):
		// Earlier rules ignore differences in cost.
	case joins.key != "":
		return t.Holding(joins.key).Held.Count
	case x != nil && x.Held.Count > 0:
		return x.Held.Count
	case t.costsMayDiffer(p):
		if _, short := t.FitSeats(p, who); short != nil {
			return cmp.Or(short.unitsOverLimit, who.count)
		}
	}
	return who.count
}

// wouldExceedLimit reports whether further seats would exceed one of the requester's limits.
func (a *Requester) wouldExceedLimit(product string, count uint64) bool {
	_, _, full := a.Tables.fullCounter(a.Pool, a.LimitCounters(product), count, holdingRef{})
	return full
}

// fullCounter returns the first counter that has no room for count more seats, and that counter's value. A request
// that joins a holding needs no room in a counter that already includes the shared seat.
func (t *Tables) fullCounter(
	p *Pool, counters []LimitCounter, count uint64, joins holdingRef,
) (_ LimitCounter, used uint64, full bool) {
	for _, q := range counters {
		if joins.key != "" {
			if others, _ := t.Tallies.Get(q.holdingKey(p, joins)); !joins.needsNewSeat(others) {
				continue
			}
		}
		used, _ = t.Tallies.Get(q.Key(p))
		if used+count > q.Seats {
			return q, used, true
		}
	}
	return LimitCounter{}, 0, false
}

// atLimit reports whether serving a ticket would exceed a limit. Such a ticket gets no offer, and holds back only
// requests that count towards the same limits (rule W3). joinedHolding is empty unless the ticket would share a seat.
func (t *Tables) atLimit(p *Pool, x *Ticket, joins holdingRef) bool {
	if len(p.Limits) == 0 {
		return false
	}
	counters := t.RequesterOf(p, x.Ask).LimitCounters(x.Ask.Product)
	_, _, full := t.fullCounter(p, counters, t.limitWeightOfAsk(p, x.Ask, joins), joins)
	return full
}

// limitWeightOfAsk is limitWeight for a request without an offer.
func (t *Tables) limitWeightOfAsk(p *Pool, ask *fsmpb.Checkout, joins holdingRef) uint64 {
	who := t.ClaimantOf(p, ask, t.Lane(p, p.Product(ask.Product), ask))
	return t.limitWeight(p, who, joins, nil)
}

// refuseLimit returns the denial for a request that exceeds a counter. It also turns limits off for the request's
// remaining checks, and sets the cost per seat that the denial reports.
func (r *Request) refuseLimit(code refusals.Code, q LimitCounter, used, count uint64) *fsmpb.Refusal {
	// An explanation runs the remaining checks too, and they should not report the same limit again.
	r.unlimited = true
	if r.pool.Stock.GetUnits() != "" && r.Tables.Follows(rules.AllCostsAreWeighed) {
		r.cost = count / r.Ask.Count
	}
	// The person and the machine are the request's own, so the facts need not name them.
	whose := "all whom it names"
	switch q.Each {
	case EachPerson, EachMachine:
		whose = "this " + q.Each
	case EachGroup:
		whose = "group " + q.subject
	}
	return refusals.New(code, "pool", r.pool.Name, "product", r.product.Name, "name", q.Name, "whose", whose,
		"asked", r.Ask.Count, "used", used, "max", q.Seats)
}
