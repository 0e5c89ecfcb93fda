package leases

import (
	"cmp"
	"iter"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
)

type lingerKey struct {
	pool, loginHash uint64
	product         string
	id              uint64
}

func (a lingerKey) less(b lingerKey) bool {
	return cmp.Or(cmp.Compare(a.pool, b.pool), cmp.Compare(a.loginHash, b.loginHash),
		cmp.Compare(a.product, b.product), cmp.Compare(a.id, b.id)) < 0
}

// LingeringLeasesFor yields by age the lingering leases of the request's user that the request can use. It skips
// expired ones, because their seats belong to the queue.
func (t *Tables) LingeringLeasesFor(p *pools.Pool, ask *fsmpb.Checkout) iter.Seq[*Lease] {
	from := lingerKey{p.ID, pools.LoginHash(ask.User), ask.Product, 0}
	matchingID := func(k lingerKey) (id uint64, matches bool) {
		return k.id, k.pool == from.pool && k.loginHash == from.loginHash && k.product == from.product
	}
	return lists.Where(store.RowsBy(t.leaseTable, t.lingeringLeases, from, matchingID), func(l *Lease) bool {
		// Different people can have the same hash, so compare the users too.
		return t.Now.LeaseMs() < l.EndsMs && t.PersonIn(p, l.User) == t.PersonIn(p, ask.User) && l.Suits(p, ask)
	})
}

// LingeringByProduct yields the oldest lease of each product that lingers in a pool for the hash of a login.
func (t *Tables) LingeringByProduct(pool, login uint64) iter.Seq[*Lease] {
	return func(yield func(*Lease) bool) {
		key, _ := store.FirstFrom(t.lingeringLeases, lingerKey{pool: pool, loginHash: login})
		for key.pool == pool && key.loginHash == login {
			if l := t.leaseTable.Row(key.id); !yield(l) {
				return
			}
			key.id = math.MaxUint64
			key, _ = store.FirstFrom(t.lingeringLeases, key)
		}
	}
}

// AnyLeaseLingers reports whether a lease lingers in any pool.
func (t *Tables) AnyLeaseLingers() bool { return t.lingeringLeases.Keys.Len() > 0 }

// LingeringSeats returns how many seats of a product linger in a pool, or of all products if product is empty.
func (t *Tables) LingeringSeats(p *pools.Pool, product string) uint64 {
	n, _ := store.LookUp(t.lingeringSeats, store.NameKey(p.Name, product))
	return n
}
