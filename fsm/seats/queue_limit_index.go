package seats

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// In a pool with limits, thousands of tickets may wait for their users' own jobs to end. To pass over them without
// reading them, the tickets of a lane are sorted into nested sets by their counters. Tables.limitLists has a list for
// each set, with the first ticket of each of its subsets, in the order of their turns:
//
//	the list of        has the first ticket of each
//	a lane             class: the tickets that ask for the same, under the same limits and in the same groups
//	a class            cohort: the tickets of a class that have all their counters in common
//	a class's users    user in the class, unless their counters have no room for the class's number of seats
//	a class's hosts    host, likewise
//	a user or a host   cohort
//	a counter          class, user or host whose tickets count towards it
//
// A cohort's list has all its tickets.

// level is a kind of set. A counter's level is that of the largest sets whose tickets all count towards it.
type level byte

const (
	userLevel level = iota
	hostLevel
	classLevel
	cohortLevel
	ticketLevel // a single ticket, which has no list
)

// waiter is a waiting ticket, as the limits of one pool see it. It is immutable.
type waiter struct {
	waiterKey
	counters []waitCounter // from the narrowest to the widest
	lane     uint64
	ask      uint64              // a hash of what decides the ticket's weight, which is its class without its groups
	sets     [ticketLevel]uint64 // by level; like lane, each is the hash that names a list
}

type waitCounter struct {
	key   string // in Tallies
	list  uint64 // the hash of key
	seats uint64
	level level
}

// listEntry puts a waiter on the list that nameHash names. List 0 has all waiters of the pool.
type listEntry struct {
	ticketKey
	waiter *waiter
}

func (a listEntry) less(b listEntry) bool { return a.ticketKey.less(b.ticketKey) }

// Equal compares the waiters by value.
func (a listEntry) Equal(b listEntry) bool {
	return a.ticketKey == b.ticketKey && a.waiter.equal(b.waiter)
}

func (w *waiter) equal(other *waiter) bool {
	return w == other || w != nil && other != nil && w.sets == other.sets // the hashes cover all other fields
}

// waitCounters returns the requester's counters, from the narrowest to the widest.
func (r *Requester) waitCounters(product string) []waitCounter {
	counters := r.LimitCounters(product)
	slices.SortStableFunc(counters, func(a, b LimitCounter) int { return cmp.Compare(a.width(), b.width()) })
	return lists.Map(counters, func(c LimitCounter) waitCounter { return c.forWaiting(r.Pool) })
}

func (c LimitCounter) forWaiting(p *Pool) waitCounter {
	key := c.Key(p)
	return waitCounter{key, store.Hash64(key), c.Seats, min(c.width(), classLevel)}
}

func (c LimitCounter) width() level {
	//nolint:gosec // G115: it is from 0 to 3
	return level(slices.Index([]string{EachPerson, EachMachine, EachGroup, ""}, c.Each))
}

func (t *Tables) roomInCounter(c waitCounter) uint64 {
	used, _ := t.Tallies.Get(c.key)
	return contracts.Excess(c.seats, used)
}

// newWaiter returns nil if the pool has no limits. key is the ticket's in the index of lanes.
func (t *Tables) newWaiter(p *Pool, ticket *Ticket, key waiterKey) *waiter {
	if len(p.Limits) == 0 {
		return nil
	}
	ask := ticket.Ask
	w := &waiter{waiterKey: key, counters: t.RequesterOf(p, ask).waitCounters(ask.Product)}
	w.count = ask.Count
	lane := key.product + " " + key.reservation + " " + key.kind.resourceName + " " + key.kind.trustedKeys
	w.lane = store.Hash64(lane+" "+strconv.FormatInt(key.kind.releasedMs, 10)) + key.kind.seats

	class := appendNumbers(make([]byte, 0, 128), w.lane, ask.Count)
	if len(p.MoreContracts) > 0 && (ask.ReleasedMs != 0 || ask.Proof) {
		class = fmt.Appendln(class, ask.ReleasedMs, ask.Proof, ask.TrustedKeys) // they decide what a seat costs
	}
	if p.PassFor > 0 && !ticket.WasMovedToFront() {
		// Turns follow the lease clock, and passing the wall clock. Within a class, both must give the same order.
		class = fmt.Appendln(class, ticket.SinceMs-int64(ask.HeadStart)*1000-ticket.TurnMs)
	}
	var keys [cohortLevel]string
	for _, c := range w.counters {
		class = appendNumbers(append(class, byte(c.level)), c.seats)
		keys[c.level] += c.key + "\n"
	}

	w.ask = store.Hash64(string(class))
	name := string(class) + keys[classLevel]
	w.sets[classLevel] = store.Hash64(name)
	w.sets[userLevel] = store.Hash64("user " + name + keys[userLevel])
	w.sets[hostLevel] = store.Hash64("host " + name + keys[hostLevel])
	w.sets[cohortLevel] = w.sets[userLevel] ^ w.sets[hostLevel]
	return w
}

func appendNumbers(text []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		text = binary.LittleEndian.AppendUint64(text, n)
	}
	return text
}

// branches returns the levels by which the waiter's class is divided.
func (w *waiter) branches() []level {
	switch {
	case !slices.ContainsFunc(w.counters, func(c waitCounter) bool { return c.level == hostLevel }):
		return []level{userLevel}
	case w.counters[0].level == hostLevel:
		return []level{hostLevel}
	}
	return []level{userLevel, hostLevel}
}

// siblings names the list of the classes in the waiter's lane, or of the users or hosts in its class.
func (w *waiter) siblings(at level) uint64 {
	if at == classLevel {
		return w.lane
	}
	return w.sets[classLevel] + 1 + uint64(at)
}

func (t *Tables) waiterAt(pool uint64, at turn) *waiter {
	entry, _ := t.limitLists.Keys.Get(listEntry{ticketKey: ticketKey{pool: pool, turn: at}})
	return entry.waiter
}

func (t *Tables) waitersOn(pool, list uint64) iter.Seq[*waiter] {
	return t.waitersFrom(pool, list, turn{})
}

func (t *Tables) waitersFrom(pool, list uint64, first turn) iter.Seq[*waiter] {
	return func(yield func(*waiter) bool) {
		from := listEntry{ticketKey: ticketKey{pool, list, first}}
		store.Ascend(t.limitLists, from, func(x listEntry) bool {
			return x.pool == pool && x.nameHash == list && yield(x.waiter)
		})
	}
}

func (t *Tables) updateList(d store.Direction, list uint64, w *waiter) {
	store.UpdateIndex(&t.limitLists, d, listEntry{ticketKey{w.pool, list, w.turn}, w})
}

// setWaiter replaces the waiter of a ticket. Either may be nil.
func (t *Tables) setWaiter(key waiterKey, next *waiter) {
	old := t.waiterAt(key.pool, key.turn)
	if old.equal(next) {
		return
	}
	if old != nil {
		t.updateList(store.Remove, 0, old)
		t.updateSet(store.Remove, cohortLevel, old)
	}
	if next != nil {
		t.updateList(store.Add, 0, next)
		t.updateSet(store.Add, cohortLevel, next)
	}
}

// updateSet puts a waiter on the list of its set, or takes it off. The lists above follow if the set's first changes.
func (t *Tables) updateSet(d store.Direction, at level, w *waiter) {
	t.updateList(d, w.sets[at], w)
	var other *waiter
	for x := range t.waitersOn(w.pool, w.sets[at]) {
		if x != w {
			other = x
			break
		}
	}

	switch {
	case other == nil:
		t.updateFirst(d, at, w)
	case other.compare(w.turn) < 0:
	case d == store.Add:
		t.updateFirst(store.Add, at, w)
		t.updateFirst(store.Remove, at, other)
	default:
		t.updateFirst(store.Add, at, other)
		t.updateFirst(store.Remove, at, w)
	}
}

// updateFirst puts the first waiter of a set on the lists above that set, or takes it off.
func (t *Tables) updateFirst(d store.Direction, at level, w *waiter) {
	if at == cohortLevel {
		for _, above := range append(w.branches(), classLevel) {
			t.updateSet(d, above, w)
		}
		return
	}

	for _, c := range w.counters {
		if c.level == at {
			t.updateList(d, c.list, w)
		}
	}
	t.updateList(store.AddIf(d == store.Add && t.isListed(at, w)), w.siblings(at), w)
}

func (t *Tables) isListed(at level, w *waiter) bool {
	isFull := func(c waitCounter) bool { return c.level == at && t.roomInCounter(c) < w.count }
	return at == classLevel || !slices.ContainsFunc(w.counters, isFull)
}

// relist updates the lists of users and hosts after the tally of a counter has changed.
func (t *Tables) relist(p *Pool, counterKey string) {
	if t.limitLists.Keys == nil || t.limitLists.Keys.Len() == 0 { // scratch counts have no lists
		return
	}
	for _, w := range slices.Collect(t.waitersOn(p.ID, store.Hash64(counterKey))) {
		for _, c := range w.counters {
			if c.key == counterKey {
				t.updateList(store.AddIf(t.isListed(c.level, w)), w.siblings(c.level), w)
			}
		}
	}
}

// levels says which of a waiter's sets fail a test, from that waiter's turn on.
type levels [ticketLevel + 1]bool

func (x *levels) add(at level) {
	x[at], x[ticketLevel] = true, true
	x[cohortLevel] = x[cohortLevel] || at != ticketLevel
}

// waiterSearch finds the first waiter that passes a test.
type waiterSearch struct {
	tables *Tables
	test   func(*waiter) (failed levels)
	found  *waiter
	steps  int // the tests that are left
}

// inClass searches the class whose first waiter is given. Going by users is quick if it is mostly users who are at
// their limits, and likewise for hosts. So the two ways take turns, with more and more steps, until one has finished.
func (s *waiterSearch) inClass(first *waiter) {
	steps := 8
	if len(first.branches()) == 1 {
		steps = math.MaxInt
	}
	for ; ; steps *= 4 {
		for _, by := range first.branches() {
			s.steps = steps
			s.inList(first.pool, first.siblings(by), classLevel, by, cohortLevel, ticketLevel)
			if s.steps >= 0 {
				return
			}
		}
	}
}

// inList searches a list of a set whose level is path[0]. The rest of the path has the levels to descend through.
func (s *waiterSearch) inList(pool, list uint64, path ...level) {
	for w := range s.tables.waitersOn(pool, list) {
		s.steps--
		if s.steps < 0 || s.hasFoundBefore(w) {
			return
		}
		switch failed := s.test(w); {
		case !failed[ticketLevel]:
			s.found = w
			return
		case failed[classLevel], failed[path[0]]:
			return
		case !failed[path[1]]:
			s.inList(pool, w.sets[path[1]], path[1:]...)
		}
	}
}

func (s *waiterSearch) hasFoundBefore(w *waiter) bool {
	return s.found != nil && s.found.compare(w.turn) <= 0
}
