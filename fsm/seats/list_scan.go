package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/store"
)

// This file visits leases and tickets (places in a queue) in the order of their ids. Tables can be a view that is
// limited to one customer (OnlyCustomer). PoolDefinitions then returns only that customer's pools.

// ascendLeases visits in id order the view's leases that match the filter, until visit returns false.
func (t *Tables) ascendLeases(f *LeaseFilter, visit func(*Lease) bool) {
	ids, indexed := t.indexedLeaseIDs(f.Pool)
	if !indexed {
		t.LeaseTable.Rows.Ascend(f.After+1, func(_ uint64, l *Lease) bool {
			if !f.matches(l) {
				return true
			}
			return visit(l)
		})
		return
	}
	slices.Sort(ids)
	for _, id := range ids {
		if l, ok := t.LeaseTable.Get(id); ok && f.matches(l) && !visit(l) {
			return
		}
	}
}

// MaxSortedLeases is the maximum number of a pool's leases that a listing collects and sorts. For a bigger pool, a scan
// of all leases fills a page quickly.
const MaxSortedLeases = 10_000

// indexedLeaseIDs uses the index of leases by pool to find the unsorted ids of the leases that a listing must read.
// pool may be empty. ok is false if the caller should scan all leases instead.
func (t *Tables) indexedLeaseIDs(pool string) (ids []uint64, ok bool) {
	if pool == "" && t.OnlyCustomer == "" {
		return nil, false
	}
	if p, found := t.PoolTable.Get(pool); found {
		ids = t.appendPoolLeaseIDs(nil, p, MaxSortedLeases+1) // one more shows that there are too many
		return ids, len(ids) <= MaxSortedLeases
	}
	if t.OnlyCustomer == "" {
		return nil, true // an unknown pool has no leases
	}
	// A scan would include other customers' leases, so use the index however many leases there are.
	for _, p := range t.PoolDefinitions() {
		ids = t.appendPoolLeaseIDs(ids, p, math.MaxInt)
	}
	return ids, true
}

// appendPoolLeaseIDs appends the ids of a pool's leases, until the list has maxLen ids.
func (t *Tables) appendPoolLeaseIDs(ids []uint64, p *Pool, maxLen int) []uint64 {
	more := func(k PoolKey) bool { return k.Pool == p.ID && len(ids) < maxLen }
	for k := range store.KeysWhile(t.leasesByPool, PoolKey{Pool: p.ID}, more) {
		ids = append(ids, k.ID)
	}
	return ids
}

// ascendTickets visits the view's tickets in id order.
func (t *Tables) ascendTickets(visit func(*Ticket) bool) {
	if t.OnlyCustomer == "" {
		t.TicketTable.Rows.Scan(func(_ uint64, ticket *Ticket) bool { return visit(ticket) })
		return
	}
	var list []*Ticket
	for _, p := range t.PoolDefinitions() {
		// A ticket can wait in several pools. To list it only once, take it from the pool that its PoolID names.
		ofOtherPool := func(ticket *Ticket) bool { return ticket.PoolID != p.ID }
		list = append(list, slices.DeleteFunc(t.PoolTickets(p, math.MaxInt), ofOtherPool)...)
	}
	slices.SortFunc(list, func(a, b *Ticket) int { return cmp.Compare(a.ID, b.ID) })
	for _, ticket := range list {
		if !visit(ticket) {
			return
		}
	}
}
