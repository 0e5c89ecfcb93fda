package fsm

import (
	"cmp"

	"github.com/tidwall/btree"
)

// part is a table or an index of a state, with what all of them can do. The types that implement it are not those of the
// state's fields: packages that import fsm compile all methods of these, and would compile the trees with them.
type part interface {
	// clear makes it empty.
	clear()
	// detach lets it change without the one that it was copied from.
	detach()
}

// stored is a part that snapshots hold.
type stored interface {
	part
	len() int
	write(out *frameWriter)
}

// stored are the primary tables in the order of snapshots: rows come after those that they refer to.
func (t *tables) stored() []stored {
	return []stored{
		rows(&t.contracts), rows(&t.instances), rows(&t.pools), rows(&t.leases), rows(&t.projects), rows(&t.tickets),
		rows(&t.usage), rows(&t.meters), rows(&t.paces), rows(&t.accounts), rows(&t.stages), rows(&t.requests), rows(&t.responsibles),
		rows(&t.episodes), rows(&t.notices), rows(&t.tokens), rows(&t.webhooks), rows(&t.deliveries), rows(&t.told),
		rows(&t.shares), rows(&t.revoked), rows(&t.backups), rows(&t.forgotten),

		rows(&t.restoration), rows(&t.writes),
	}
}

// each visits all tables and indexes.
func (t *tables) each(visit func(part)) {
	for _, p := range t.stored() {
		visit(p)
	}
	for _, p := range []part{
		keys(&t.byContract, contractInstance.less), keys(&t.due, deadline.less), keys(&t.leaseDue, leaseDeadline.less), keys(&t.poolsOf, contractPool.less),
		keys(&t.draws, drawRow.less), keys(&t.byUser, leaseKey.less), keys(&t.lingering, lingerer.less), keys(&t.byProject, projectLease.less),
		keys(&t.byPool, ticketKey.less), keys(&t.waiting, ticketKey.less), keys(&t.ticketUsers, userTicket.less), keys(&t.waiters, waiter.less),
		keys(&t.queues, contractPool.less), keys(&t.usageAge, usageAge.less), keys(&t.byRequest, contractRequest.less), keys(&t.outbox, outboxRow.less),
		keys(&t.leaseTerms, leaseTerm.less), keys(&t.accountTerms, accountTerm.less),
		values(&t.allocated), values(&t.byName), values(&t.ending), values(&t.uses), values(&t.answers), values(&t.counted),
		values(&t.contractCounts), values(&t.orphans), values(&t.fixedIDs), values(&t.stagings), values(&t.operators), values(&t.holds),
		values(&t.untold),
	} {
		visit(p)
	}
}

func newTables() tables {
	t := tables{meta: &meta{Settings: DefaultSettings}}
	t.each(part.clear)
	return t
}

// detach is called on a copy: from then on it and the original change apart.
func (t *tables) detach() {
	t.digest.scratch = nil
	t.each(part.detach)
}

type rowsOf[K cmp.Ordered, R row] struct{ *table[K, R] }

func rows[K cmp.Ordered, R row](t *table[K, R]) stored { return rowsOf[K, R]{t} }

func (x rowsOf[K, R]) clear() { x.rows = newTree[K, R]() }

func (x rowsOf[K, R]) detach() { x.rows = x.rows.copy() }

func (x rowsOf[K, R]) write(out *frameWriter) {
	x.rows.Scan(func(_ K, r R) bool {
		out.row(r)
		return out.err == nil
	})
}

type keysOf[T any] struct{ *index[T] }

func keys[T any](x *index[T], less func(a, b T) bool) part {
	x.less = less
	return keysOf[T]{x}
}

func (x keysOf[T]) clear() {
	x.keys = treeG[T]{btree.NewBTreeGOptions(x.less, btree.Options{NoLocks: true})}
}

func (x keysOf[T]) detach() { x.keys = x.keys.copy() }

type valuesOf[K cmp.Ordered, V any] struct{ of *ordered[K, V] }

func values[K cmp.Ordered, V any](of *ordered[K, V]) part { return valuesOf[K, V]{of} }

func (x valuesOf[K, V]) clear() { *x.of = newTree[K, V]() }

func (x valuesOf[K, V]) detach() { *x.of = (*x.of).copy() }

// rowsAfter returns up to limit rows whose numbers come after the given one.
func rowsAfter[R row](t table[uint64, R], after uint64, limit int) (list []R) {
	if limit <= 0 {
		return nil
	}
	t.rows.Ascend(after+1, func(_ uint64, r R) bool {
		list = append(list, r)
		return len(list) < limit
	})
	return list
}

// makeRoom drops the first row of a table that is full.
func makeRoom[R row](d *digest, t table[uint64, R], most int) {
	if first, _, _ := t.rows.Min(); t.len() >= most {
		t.delete(d, first)
	}
}

// replaceRows gives a table the rows that another state has in it.
func replaceRows[R row](d *digest, t, from table[uint64, R]) {
	for _, k := range t.rows.Keys() {
		t.delete(d, k)
	}
	from.rows.Scan(func(k uint64, r R) bool {
		t.rows.Set(k, r)
		d.count(r)
		return true
	})
}
