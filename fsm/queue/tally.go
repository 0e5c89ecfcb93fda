package queue

import (
	"math"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

// A limit caps the weight that a user, a host or a group has in a pool (rule W3). It has a counter for each of its
// subjects. If the vendor allows three sessions per seat, and Ann runs four programs, Tables.tallies has two numbers
// for her counter:
//
//	counter.Key              2 seats, which is what the limit restricts
//	sessionCountKey          4 sessions, which shows that a fifth needs no new seat

// RoomFor returns the most weight of a product that a requester's limits have room for.
func (t *Tables) RoomFor(r *pools.Requester, product string) uint64 {
	room := uint64(pools.NoLimit)
	for _, counter := range r.LimitCounters(product) {
		used, _ := store.LookUp(t.tallies, counter.Key(r.Pool))
		room = min(room, contracts.Excess(counter.Seats, used))
	}
	return room
}

// DetachTallies lets the tallies change in a shallow copy of the tables without any effect on the original.
func (s *State) DetachTallies() {
	s.tallies = store.Overlay(s.tallies)
	s.limitLists.Keys = nil // they must not follow these tallies
}

// FullCounter returns the first counter that lacks room for a weight, or for a session that joins toJoin.
func (t *Tables) FullCounter(
	p *pools.Pool, counters []pools.LimitCounter, weight uint64, toJoin leases.HoldingRef,
) (_ pools.LimitCounter, used uint64, full bool) {
	for _, counter := range counters {
		if toJoin.Key != "" {
			// If Ann joins Bob's seat, it is new to her own counter, but not to that of their group.
			otherSessions, _ := t.tallies.Get(sessionCountKey(counter.Key(p), toJoin))
			if !toJoin.NeedsNewSeat(otherSessions) {
				continue
			}
		}
		used, _ = store.LookUp(t.tallies, counter.Key(p))
		if used+weight > counter.Seats {
			return counter, used, true
		}
	}
	return pools.LimitCounter{}, 0, false
}

// TallyLease adds a lease to the limits of its pool, or removes it. A standby lease doesn't count.
func (s *State) TallyLease(d store.Direction, l *leases.Lease) {
	p := s.PoolByID(l.PoolID)
	if len(p.Limits) == 0 || l.Standby() != nil {
		return
	}
	weight := l.Held.Count
	ref := l.HoldingRef()
	if ref.Key != "" {
		// All holdings of a key weigh the same. While a snapshot is being loaded, they are still missing.
		if holding := s.FirstHoldingOf(l); holding != nil {
			weight = holding.Held.Count
		}
	}
	s.tally(s.HolderOf(p, l), d, l.Product, weight, ref)
}

// TallyOffer is TallyLease for a ticket's offer. The ticket may be nil.
func (s *State) TallyOffer(d store.Direction, ticket *Ticket) {
	if ticket == nil || !ticket.Offered {
		return
	}
	if p := s.PoolByID(ticket.PoolID); len(p.Limits) > 0 {
		s.tally(s.RequesterOf(p, ticket.Ask), d, ticket.Ask.Product, ticket.Held.Count, leases.HoldingRef{})
	}
}

// tally adds a weight to the requester's counters, or removes it. A session counts only if it needs a new seat.
func (s *State) tally(r *pools.Requester, d store.Direction, product string, weight uint64, ref leases.HoldingRef) {
	for _, counter := range r.LimitCounters(product) {
		if ref.Key != "" {
			otherSessions := s.UpdateCount(&s.tallies, d, sessionCountKey(counter.Key(r.Pool), ref), 1)
			if d == store.Add {
				otherSessions--
			}
			if !ref.NeedsNewSeat(otherSessions) {
				continue
			}
		}
		key := counter.Key(r.Pool)
		used := s.UpdateCount(&s.tallies, d, key, weight)
		isListed := counter.Each == pools.EachPerson || counter.Each == pools.EachMachine
		if isListed && used+weight+s.largestTicket(r.Pool) > counter.Seats {
			s.relist(r.Pool, key)
		}
	}
}

// sessionCountKey returns the key under which tallies stores how many sessions of a holding a counter has. Sessions
// that were granted with different values of SessionsPerSeat are counted apart.
func sessionCountKey(counterKey string, ref leases.HoldingRef) string {
	return counterKey + "\x00" + ref.Key + strconv.FormatUint(uint64(ref.SessionsPerSeat), 10)
}

// RecountLimits counts a pool's leases and offers afresh, after its limits or their groups have changed.
func (s *State) RecountLimits(p *pools.Pool) {
	prefix := p.Name + "\x00"
	for _, rest := range store.KeysAfter(s.tallies, prefix) {
		s.DeleteEntry(&s.tallies, prefix+rest)
		s.relist(p, prefix+rest)
	}
	if len(p.Limits) == 0 {
		return
	}
	for _, l := range s.PoolLeases(p, math.MaxInt) {
		s.TallyLease(store.Add, l)
	}
	for _, ticket := range s.Offers(p) {
		s.TallyOffer(store.Add, ticket)
	}
}

// LimitUse is the use of a limit's fullest counter, whose subject is Fullest. Full counts those that have no room.
type LimitUse struct {
	Used, Full uint64
	Fullest    string
}

// UseOfLimit reads all counters of one of a pool's limits.
func (t *Tables) UseOfLimit(p *pools.Pool, limit *fsmpb.Limit) (use LimitUse) {
	prefix := pools.LimitCounter{Limit: limit}.Key(p)
	for _, subject := range store.KeysAfter(t.tallies, prefix) {
		if strings.Contains(subject, "\x00") {
			continue // a sessionCountKey
		}
		used, _ := t.tallies.Get(prefix + subject)
		if used > use.Used {
			use.Used, use.Fullest = used, subject
		}
		if used >= limit.Seats {
			use.Full++
		}
	}
	return use
}
