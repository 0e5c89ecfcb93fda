package store

import (
	"cmp"
	"crypto/sha256"

	"github.com/tidwall/btree"
)

// Writer changes tables and indexes, which have no methods of their own for that. A command has a Writer, and a view
// has none. The zero value can change indexes and maps, but no table.
type Writer struct {
	// checksum is the sum of the SHA-256 hashes of all rows, in four lanes modulo 2^64. The sum does not depend on
	// order, so each change only adds or subtracts one row's hash (AdHash: Bellare and Micciancio 1997). It detects
	// replicas that diverged; it is no defence against a forger.
	checksum *Lanes
	encoder  *Encoder
	// LoadedRecord is nil except while a snapshot is loaded. It then holds the encoding of the row that is about to be
	// added, as read from the snapshot, so that the row needn't be encoded again.
	LoadedRecord []byte
	// RowsAreHashed is set while rows are taken over from another state, whose hashes are still right.
	RowsAreHashed bool
}

// NewWriter returns a Writer for the tables of one state, whose checksum it keeps up to date.
func NewWriter(checksum *Lanes) Writer { return Writer{checksum: checksum} }

// Encoder returns a reusable encoder.
func (w *Writer) Encoder() *Encoder {
	if w.encoder == nil {
		w.encoder = new(Encoder)
	}
	return w.encoder
}

// AddToChecksum hashes a row, stores the hash in the row, and adds it to the checksum.
func (w *Writer) AddToChecksum(kind RecordKind, r Row) {
	if !w.RowsAreHashed {
		record := w.LoadedRecord
		if record == nil {
			record = w.Encoder().Record(kind, r)
		}
		r.SetRowHash(LanesOf(new(sha256.Sum256(record))))
	}
	w.addHash(r)
}

func (w *Writer) addHash(r Row) {
	for i, lane := range r.RowHash() {
		w.checksum[i] += lane
	}
}

// SubtractFromChecksum undoes AddToChecksum.
func (w *Writer) SubtractFromChecksum(r Row) {
	for i, lane := range r.RowHash() {
		w.checksum[i] -= lane
	}
}

// SetRow stores a row, which must not change afterwards. It returns the row that it replaced, or the zero value.
func (w *Writer) SetRow[K cmp.Ordered, R Row](t *Table[K, R], k K, r R) (old R) {
	old, ok := w.SetEntry(&t.Rows, k, r)
	if ok {
		w.SubtractFromChecksum(old)
	}
	w.AddToChecksum(t.kind, r)
	return old
}

// SetHashedRow is SetRow for a row that has its hash already.
func (w *Writer) SetHashedRow[K cmp.Ordered, R Row](t *Table[K, R], k K, r R) {
	if old, ok := w.SetEntry(&t.Rows, k, r); ok {
		w.SubtractFromChecksum(old)
	}
	w.addHash(r)
}

// DeleteRow removes the row with the given key, if there is one.
func (w *Writer) DeleteRow[K cmp.Ordered, R Row](t *Table[K, R], k K) {
	if old, ok := w.DeleteEntry(&t.Rows, k); ok {
		w.SubtractFromChecksum(old)
	}
}

// DeleteRows deletes the rows for which matches is true. It reads the whole table.
func (w *Writer) DeleteRows[K cmp.Ordered, R Row](t *Table[K, R], matches func(R) bool) {
	for _, k := range t.Rows.Keys() {
		if r, _ := t.Get(k); matches(r) {
			w.DeleteRow(t, k)
		}
	}
}

// DeleteWithPrefix deletes the rows whose keys begin with a prefix.
func (w *Writer) DeleteWithPrefix[R Row](t *Table[string, R], prefix string) {
	for _, rest := range KeysAfter(t.Rows, prefix) {
		w.DeleteRow(t, prefix+rest)
	}
}

// ReplaceRows replaces all rows of t with the rows of from.
func (w *Writer) ReplaceRows[K cmp.Ordered, R Row](t *Table[K, R], from Table[K, R]) {
	w.DeleteRows(t, func(R) bool { return true })
	for k, r := range from.Rows.Scan {
		w.SetHashedRow(t, k, r)
	}
}

// AddKey adds a key to an index.
func (*Writer) AddKey[T any](x *Index[T], key T) { x.Keys.(*btree.BTreeG[T]).SetHint(key, &x.hint) }

// RemoveKey removes a key from an index.
func (*Writer) RemoveKey[T any](x *Index[T], key T) {
	x.Keys.(*btree.BTreeG[T]).DeleteHint(key, &x.hint)
}

// UpdateIndex adds a key to an index or removes it.
func (w *Writer) UpdateIndex[T any](x *Index[T], d Direction, key T) {
	if d == Add {
		w.AddKey(x, key)
	} else {
		w.RemoveKey(x, key)
	}
}

// SetEntry stores an entry of a map, and returns the one that it has replaced, if any.
func (*Writer) SetEntry[K cmp.Ordered, V any](x *Ordered[K, V], key K, value V) (_ V, existed bool) {
	if tree, ok := (*x).(*btree.Map[K, V]); ok { // much cheaper than the conversion below
		return tree.Set(key, value)
	}
	return (*x).(Map[K, V]).Set(key, value)
}

// DeleteEntry deletes an entry of a map, and returns it if it existed.
func (*Writer) DeleteEntry[K cmp.Ordered, V any](x *Ordered[K, V], key K) (_ V, existed bool) {
	return (*x).(Map[K, V]).Delete(key)
}

// SetOrDelete stores an entry if it is wanted, and otherwise deletes it.
func (w *Writer) SetOrDelete[K cmp.Ordered, V any](wanted bool, x *Ordered[K, V], key K, value V) {
	if wanted {
		w.SetEntry(x, key, value)
	} else {
		w.DeleteEntry(x, key)
	}
}

// UpdateCount raises or lowers the count of a key, and returns the new count. It deletes the entry at zero.
func (w *Writer) UpdateCount[K cmp.Ordered](counts *Ordered[K, uint64], d Direction, key K, by uint64) uint64 {
	n, _ := (*counts).Get(key)
	AddSigned(&n, int64(d)*int64(by)) //nolint:gosec // G115: a quantity is far below 2^63
	w.SetOrDelete(n != 0, counts, key, n)
	return n
}
