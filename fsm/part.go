package fsm

import "cmp"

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

type rowsOf[K cmp.Ordered, R row] table[K, R]

func rows[K cmp.Ordered, R row](t *table[K, R]) stored { return (*rowsOf[K, R])(t) }

func (x *rowsOf[K, R]) clear() { x.rows = newOrdered[K, R]() }

func (x *rowsOf[K, R]) detach() { x.rows = copyOrdered(x.rows) }

func (x *rowsOf[K, R]) len() int { return x.rows.Len() }

func (x *rowsOf[K, R]) write(out *frameWriter) {
	x.rows.Scan(func(_ K, r R) bool {
		out.row(r)
		return out.err == nil
	})
}

type keysOf[T any] index[T]

func keys[T any](x *index[T], less func(a, b T) bool) part {
	x.less = less
	return (*keysOf[T])(x)
}

func (x *keysOf[T]) clear() { x.keys = newSorted(x.less) }

func (x *keysOf[T]) detach() { x.keys = copySorted(x.keys) }

type valuesOf[K cmp.Ordered, V any] struct{ of *ordered[K, V] }

func values[K cmp.Ordered, V any](of *ordered[K, V]) part { return valuesOf[K, V]{of} }

func (x valuesOf[K, V]) clear() { *x.of = newOrdered[K, V]() }

func (x valuesOf[K, V]) detach() { *x.of = copyOrdered(*x.of) }
