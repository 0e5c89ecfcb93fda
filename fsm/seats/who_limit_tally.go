package seats

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file counts seats towards a pool's limits for users, hosts and groups (rule W3). A limit such as "two seats for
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
