package store

import "google.golang.org/protobuf/proto"

// Row is an entry of a primary table. A stored row is immutable, so a change replaces it.
type Row interface {
	// Message returns the row's protobuf message and its field number in Record.
	Message(e *Encoder) (RecordKind, Message)
	// RowHash returns the row's hash, as SetRowHash has stored it.
	RowHash() Lanes
	// SetRowHash stores the row's hash. Embed Hashed to get both methods.
	SetRowHash(hash Lanes)
}

// Hashed is embedded in rows to cache their hash, so that removing a row from the digest needs no
// hashing.
type Hashed struct{ lanes Lanes }

// RowHash implements Row.
func (h *Hashed) RowHash() Lanes { return h.lanes }

// SetRowHash implements Row. It doesn't write to an unchanged row that is stored again, because other goroutines may
// be reading that row through a view.
func (h *Hashed) SetRowHash(hash Lanes) {
	if h.lanes != hash {
		h.lanes = hash
	}
}

// Edit returns a shallow copy of a row for changing. Stored rows must not change, because views
// share them.
func Edit[T any](row *T) *T {
	next := *row
	return &next
}

// Clone returns a deep copy of a message, so that later changes can't reach a stored one.
func Clone[M proto.Message](m M) M { return proto.Clone(m).(M) }
