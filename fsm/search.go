package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// searchedAtOnce is how many rows of each table one look goes through.
const searchedAtOnce = 1000

// Search looks through a state for what people are to be told, a part at a time and round after round, so that changes cost nothing
// and a large state holds nobody up. The zero value begins. Not safe for concurrent use.
type Search struct {
	contract, pool, told string
	serial, token        uint64
}

// Next looks at the next part of a view at a wall time, and names what it finds there; nil if that is nothing.
func (x *Search) Next(v *View, nowMs int64) *fsmpb.PostNotices {
	// Only to read: nothing of it is copied.
	t := v.tables
	t.clock = t.clock.tick(nowMs, 0)
	found := new(fsmpb.PostNotices)
	x.contract = walk(t.contracts, x.contract, func(id string, _ *Contract) {
		if t.contractEnd(id).news() || t.contractPast(id, GraceBegun).news() || t.contractPast(id, ContractOver).news() {
			found.Contracts = append(found.Contracts, id)
		}
	})
	x.pool = walk(t.pools, x.pool, func(name string, p *Pool) {
		if t.poolEnd(name).news() || t.poolFilling(name).news() {
			found.Pools = append(found.Pools, name)
		}
		if p.MailOffers {
			t.findOffers(found, p)
		}
	})
	x.serial = walk(t.instances, x.serial, func(serial uint64, i *Instance) {
		for _, area := range i.Allocation {
			if t.areaFilling(serial, area.Name).news() || t.areaOver(serial, area.Name).news() {
				found.Areas = append(found.Areas, &fsmpb.AreaSubject{Serial: serial, Area: area.Name})
			}
		}
	})
	x.token = walk(t.tokens, x.token, func(id uint64, _ *Token) {
		if t.tokenEnd(id).news() {
			found.Tokens = append(found.Tokens, id)
		}
	})
	x.told = walk(t.told, x.told, func(_ string, told *Told) { t.findGone(found, told) })
	t.untold.Scan(func(id uint64, _ struct{}) bool {
		found.Requests = append(found.Requests, id)
		return len(found.Requests) < searchedAtOnce
	})
	return bounded(found)
}

// findOffers names the tickets of a pool with offers that nobody was told of.
func (t *tables) findOffers(found *fsmpb.PostNotices, p *Pool) {
	t.byPool.keys.Ascend(ticketKey{pool: p.ID}, func(k ticketKey) bool {
		if k.pool == p.ID && t.seatsOffered(k.id).news() {
			found.Tickets = append(found.Tickets, k.id)
		}
		return k.pool == p.ID && len(found.Tickets) < searchedAtOnce
	})
}

// findGone names what was told of and is not there any more.
func (t *tables) findGone(found *fsmpb.PostNotices, told *Told) {
	switch told.Kind {
	case PoolExpires, PoolFilling:
		if _, ok := t.pools.get(told.Name); !ok {
			found.Pools = append(found.Pools, told.Name)
		}
	case TokenExpires:
		if _, ok := t.tokens.get(told.Serial); !ok {
			found.Tokens = append(found.Tokens, told.Serial)
		}
	case SeatsOffered:
		if _, ok := t.tickets.get(told.Serial); !ok {
			found.Tickets = append(found.Tickets, told.Serial)
		}
	case AreaFilling, AreaOver:
		if i, ok := t.instances.get(told.Serial); !ok || !i.Allocation.has(told.Area) {
			found.Areas = append(found.Areas, &fsmpb.AreaSubject{Serial: told.Serial, Area: told.Area})
		}
	}
}

// bounded cuts what was found to what one command may name; the next round finds the rest.
func bounded(found *fsmpb.PostNotices) *fsmpb.PostNotices {
	left := MaxSubjects
	found.Contracts = cut(found.Contracts, &left)
	found.Requests = cut(found.Requests, &left)
	found.Tickets = cut(found.Tickets, &left)
	found.Tokens = cut(found.Tokens, &left)
	found.Pools = cut(found.Pools, &left)
	found.Areas = cut(found.Areas, &left)
	if left == MaxSubjects {
		return nil
	}
	return found
}

func cut[T any](list []T, left *int) []T {
	list = list[:min(len(list), *left)]
	*left -= len(list)
	return list
}

// walk looks at the next rows after a key, and returns the last one's; after the end it begins anew.
func walk[K cmp.Ordered, R row](t table[K, R], after K, look func(K, R)) K {
	var begin K
	last, n := after, 0
	t.rows.Ascend(after, func(k K, r R) bool {
		if k == after && after != begin {
			return true
		}
		look(k, r)
		last = k
		n++
		return n < searchedAtOnce
	})
	if n < searchedAtOnce {
		return begin
	}
	return last
}

// LostNodes are the nodes whose loss was told of and not ended, in order.
func (v *View) LostNodes() (list []string) {
	first := (&Told{Kind: NodeLost}).key()
	v.told.rows.Ascend(first, func(_ string, x *Told) bool {
		if x.Kind == NodeLost {
			list = append(list, x.Name)
		}
		return x.Kind == NodeLost
	})
	return list
}
