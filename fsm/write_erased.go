package fsm

import (
	"crypto/ed25519"
	"crypto/sha256"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// erasedRow is what keeps a row in the chain after names were taken out of it (rule R4).
type erasedRow struct{ original, seal []byte }

// Erased reports that names were taken out of the row. The chain then proves its place, and only its seal what it says.
func (w *Write) Erased() bool { return w.erased != nil }

// hash is that of the row as it was written.
func (w *Write) hash(e *encoder) [sha256.Size]byte {
	if w.erased != nil {
		return [sha256.Size]byte(w.erased.original)
	}
	return sha256.Sum256(e.link(w))
}

// sealText is what the seal signs.
func (w *Write) sealText() []byte {
	p := w.Proto()
	p.Seal = nil
	return appendSized([]byte("licet-erased-row-v1\n"), p, p.SizeVT())
}

// Sealed is an erased row with the key's signature. Rows that need none, or have one, stay as they are.
func (w *Write) Sealed(key ed25519.PrivateKey) *Write {
	if w.erased == nil || len(w.erased.seal) > 0 || key == nil {
		return w
	}
	next := edit(w)
	next.erased = &erasedRow{w.erased.original, ed25519.Sign(key, w.sealText())}
	return next
}

// SealedBy reports that one of the keys signed an erased row.
func (w *Write) SealedBy(keys []ed25519.PublicKey) bool {
	return w.erased != nil && slices.ContainsFunc(keys, func(key ed25519.PublicKey) bool { return ed25519.Verify(key, w.sealText(), w.erased.seal) })
}

// Row returns the row without the names of people who were forgotten after it; the same row if it has none.
func (e *Eraser) Row(w *Write) *Write {
	if w.Seq >= e.last {
		return w
	}
	p, body, outcome := w.Proto(), new(fsmpb.Body), new(fsmpb.Outcome)
	changed := false
	if body.UnmarshalVT(p.Body) == nil && e.Message(body, w.Seq) {
		p.Body, changed = appendSized(nil, body, body.SizeVT()), true
	}
	if outcome.UnmarshalVT(p.Outcome) == nil && e.Message(outcome, w.Seq) {
		p.Outcome, changed = appendSized(nil, outcome, outcome.SizeVT()), true
	}
	if e.isActor(p.Actor, w.Seq) {
		p.Actor, p.Stray, changed = nobody, true, true
	}
	if !changed {
		return w
	}
	original := w.hash(new(encoder))
	p.Original, p.Seal = original[:], nil
	next, _ := WriteFromProto(p) // its hashes have the right lengths
	return next
}
