package queue

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strconv"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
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
	LaneKey
	class
	counters []waitCounter // from the narrowest to the widest
	// These hashes stand for its lane, its class, and its counters of a user and of a host in the keys of lists.
	laneHash, classHash, userHash, hostHash uint64
}

// class is what the tickets of a class have in common, beside their lane.
type class struct {
	weighing
	wideCounters string // the keys of the counters that are neither a user's nor a host's
}

// weighing is what decides a ticket's weight, and the room that it keeps.
type weighing struct {
	inLane lane
	seats  uint64
	// These decide what a seat costs in a pool with several contracts.
	releasedMs  int64
	trustedKeys string
	// Turns follow the lease clock, and passing the wall clock. Within a class, both must give the same order.
	mayBePassed   bool
	clockOffsetMs int64
	limits        string // the level and size of each counter
}

// key returns a text that differs for different lanes.
func (x lane) key() string {
	return joinKey([]string{x.product, x.reservation, x.kind.trustedKeys, x.kind.selection},
		x.kind.Seats, x.kind.releasedMs)
}

// key returns a text that differs for different classes.
func (x class) key() string {
	return joinKey([]string{x.inLane.key(), x.trustedKeys, x.limits, strconv.FormatBool(x.mayBePassed), x.wideCounters},
		x.seats, x.releasedMs, x.clockOffsetMs)
}

func joinKey(texts []string, seats uint64, times ...int64) string {
	key := binary.AppendUvarint(make([]byte, 0, 128), seats)
	for _, ms := range times {
		key = binary.AppendVarint(key, ms)
	}
	for _, text := range texts {
		key = append(binary.AppendUvarint(key, uint64(len(text))), text...)
	}
	return string(key)
}

type waitCounter struct {
	key   string // in tallies
	hash  uint64 // of key
	seats uint64
	level level
}

// listKind says what a list has, as in the table above.
type listKind byte

const (
	waitersOfPool listKind = iota
	classesOfLane
	cohortsOfClass
	usersOfClass
	hostsOfClass
	cohortsOfUser
	cohortsOfHost
	ticketsOfCohort
	setsOfCounter
)

// waitList names one of a pool's lists.
type waitList struct {
	kind       listKind
	of         uint64 // the hash of its lane, class or counter
	user, host uint64
}

// list returns the list of the waiter's set at a level.
func (w *waiter) list(at level) waitList {
	switch at {
	case userLevel:
		return waitList{kind: cohortsOfUser, of: w.classHash, user: w.userHash}
	case hostLevel:
		return waitList{kind: cohortsOfHost, of: w.classHash, host: w.hostHash}
	case classLevel:
		return waitList{kind: cohortsOfClass, of: w.classHash}
	}
	return waitList{ticketsOfCohort, w.classHash, w.userHash, w.hostHash}
}

func (c waitCounter) list() waitList { return waitList{kind: setsOfCounter, of: c.hash} }

// listEntry puts a waiter on a list.
type listEntry struct {
	pool uint64
	list waitList
	Turn
	waiter *waiter
}

func (a listEntry) less(b listEntry) bool {
	switch x, y := &a.list, &b.list; {
	case a.pool != b.pool:
		return a.pool < b.pool
	case x.kind != y.kind:
		return x.kind < y.kind
	case x.of != y.of:
		return x.of < y.of
	case x.user != y.user:
		return x.user < y.user
	case x.host != y.host:
		return x.host < y.host
	}
	return a.Compare(b.Turn) < 0
}

// Equal compares the waiters by value.
func (a listEntry) Equal(b listEntry) bool {
	return a.pool == b.pool && a.list == b.list && a.Turn == b.Turn && a.waiter.equal(b.waiter)
}

func (w *waiter) equal(other *waiter) bool {
	return w == other || w != nil && other != nil && w.class == other.class && slices.Equal(w.counters, other.counters)
}

// waitCounters returns a requester's counters, from the narrowest to the widest.
func waitCounters(r *pools.Requester, product string) []waitCounter {
	counters := r.LimitCounters(product)
	slices.SortStableFunc(counters, func(a, b pools.LimitCounter) int { return cmp.Compare(widthOf(a), widthOf(b)) })
	return lists.Map(counters, func(c pools.LimitCounter) waitCounter { return newWaitCounter(r.Pool, c) })
}

func newWaitCounter(p *pools.Pool, c pools.LimitCounter) waitCounter {
	key := c.Key(p)
	return waitCounter{key, store.Hash64(key), c.Seats, min(widthOf(c), classLevel)}
}

func widthOf(c pools.LimitCounter) level {
	//nolint:gosec // G115: it is from 0 to 3
	return level(slices.Index([]string{pools.EachPerson, pools.EachMachine, pools.EachGroup, ""}, c.Each))
}

func (t *Tables) roomInCounter(c waitCounter) uint64 {
	used, _ := t.tallies.Get(c.key)
	return contracts.Excess(c.seats, used)
}

// newWaiter returns nil if the pool has no limits. key is the ticket's in the index of lanes.
func (t *Tables) newWaiter(p *pools.Pool, ticket *Ticket, key LaneKey) *waiter {
	if len(p.Limits) == 0 {
		return nil
	}

	ask := ticket.Ask
	w := &waiter{LaneKey: key, counters: waitCounters(t.RequesterOf(p, ask), ask.Product)}
	w.count = ask.Count
	w.weighing = weighing{inLane: key.lane(), seats: ask.Count}
	if len(p.MoreContracts) > 0 {
		w.releasedMs, w.trustedKeys = ask.ReleasedMs, trustedKeysOf(ask)
	}
	if p.PassFor > 0 && !ticket.WasMovedToFront() {
		w.mayBePassed, w.clockOffsetMs = true, ticket.SinceMs-int64(ask.HeadStart)*1000-ticket.TurnMs
	}

	var keys [cohortLevel]string
	for _, c := range w.counters {
		w.limits += strconv.Itoa(int(c.level)) + ":" + strconv.FormatUint(c.seats, 10) + " "
		keys[c.level] += c.key + "\n"
	}
	w.wideCounters = keys[classLevel]
	w.laneHash, w.classHash = store.Hash64(w.inLane.key()), store.Hash64(w.class.key())
	w.userHash, w.hostHash = store.Hash64(keys[userLevel]), store.Hash64(keys[hostLevel])
	return w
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
func (w *waiter) siblings(at level) waitList {
	switch at {
	case userLevel:
		return waitList{kind: usersOfClass, of: w.classHash}
	case hostLevel:
		return waitList{kind: hostsOfClass, of: w.classHash}
	}
	return waitList{kind: classesOfLane, of: w.laneHash}
}

func (t *Tables) waiterAt(pool uint64, at Turn) *waiter {
	entry, _ := t.limitLists.Keys.Get(listEntry{pool: pool, Turn: at})
	return entry.waiter
}

func (t *Tables) waitersOn(pool uint64, list waitList) iter.Seq[*waiter] {
	return t.waitersFrom(pool, list, Turn{})
}

func (t *Tables) waitersFrom(pool uint64, list waitList, first Turn) iter.Seq[*waiter] {
	return func(yield func(*waiter) bool) {
		from := listEntry{pool: pool, list: list, Turn: first}
		store.Ascend(t.limitLists, from, func(x listEntry) bool {
			return x.pool == pool && x.list == list && yield(x.waiter)
		})
	}
}

func (s *State) updateList(d store.Direction, list waitList, w *waiter) {
	s.UpdateIndex(&s.limitLists, d, listEntry{w.Pool, list, w.Turn, w})
}

// setWaiter replaces the waiter of a ticket. Either may be nil.
func (s *State) setWaiter(key LaneKey, next *waiter) {
	old := s.waiterAt(key.Pool, key.Turn)
	if old.equal(next) {
		return
	}
	if old != nil {
		s.updateList(store.Remove, waitList{kind: waitersOfPool}, old)
		s.updateSet(store.Remove, cohortLevel, old)
	}
	if next != nil {
		s.updateList(store.Add, waitList{kind: waitersOfPool}, next)
		s.updateSet(store.Add, cohortLevel, next)
	}
}

// updateSet puts a waiter on the list of its set, or takes it off. The lists above follow if the set's first changes.
func (s *State) updateSet(d store.Direction, at level, w *waiter) {
	s.updateList(d, w.list(at), w)
	var other *waiter
	for x := range s.waitersOn(w.Pool, w.list(at)) {
		if x != w {
			other = x
			break
		}
	}

	switch {
	case other == nil:
		s.updateFirst(d, at, w)
	case other.Compare(w.Turn) < 0:
	case d == store.Add:
		s.updateFirst(store.Add, at, w)
		s.updateFirst(store.Remove, at, other)
	default:
		s.updateFirst(store.Add, at, other)
		s.updateFirst(store.Remove, at, w)
	}
}

// updateFirst puts the first waiter of a set on the lists above that set, or takes it off.
func (s *State) updateFirst(d store.Direction, at level, w *waiter) {
	if at == cohortLevel {
		for _, above := range append(w.branches(), classLevel) {
			s.updateSet(d, above, w)
		}
		return
	}

	for _, c := range w.counters {
		if c.level == at {
			s.updateList(d, c.list(), w)
		}
	}
	s.updateList(store.AddIf(d == store.Add && s.isListed(at, w)), w.siblings(at), w)
}

func (t *Tables) isListed(at level, w *waiter) bool {
	isFull := func(c waitCounter) bool { return c.level == at && t.roomInCounter(c) < w.count }
	return at == classLevel || !slices.ContainsFunc(w.counters, isFull)
}

// relist updates the lists of users and hosts after the tally of a counter has changed.
func (s *State) relist(p *pools.Pool, counterKey string) {
	if s.limitLists.Keys == nil || s.limitLists.Keys.Len() == 0 { // scratch counts have no lists
		return
	}
	for _, w := range slices.Collect(s.waitersOn(p.ID, waitCounter{hash: store.Hash64(counterKey)}.list())) {
		for _, c := range w.counters {
			if c.key == counterKey {
				s.updateList(store.AddIf(s.isListed(c.level, w)), w.siblings(c.level), w)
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
			s.inList(first.Pool, first.siblings(by), classLevel, by, cohortLevel, ticketLevel)
			if s.steps >= 0 {
				return
			}
		}
	}
}

// inList searches a list of a set whose level is path[0]. The rest of the path has the levels to descend through.
func (s *waiterSearch) inList(pool uint64, list waitList, path ...level) {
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
			s.inList(pool, w.list(path[1]), path[1:]...)
		}
	}
}

func (s *waiterSearch) hasFoundBefore(w *waiter) bool {
	return s.found != nil && s.found.Compare(w.Turn) <= 0
}
