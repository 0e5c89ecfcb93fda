package trail

import (
	"crypto/ed25519"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A person can ask to be forgotten, and licet then erases their name from the audit trail (rule R4). The trail's rows
// (type Write) form a hash chain, which a changed row would break. So an erased row keeps its original hash, and the
// cluster signs the new content.

// erasedRow holds the extra fields of a row from which names were erased.
type erasedRow struct {
	// originalHash is the row's hash before the erasure.
	originalHash []byte
	// seal is the cluster's signature of the row after the erasure.
	seal []byte
}

// Erased reports whether names were erased from the row. The chain then proves only the row's
// position; its seal proves the content.
func (w *Write) Erased() bool { return w.erased != nil }

// sealText returns the bytes that the seal signs.
func (w *Write) sealText() []byte {
	p := w.Proto()
	p.Seal = nil
	return store.AppendSized([]byte("licet-erased-row-v1\n"), p, p.SizeVT())
}

// Sealed returns a copy of an erased row, signed with key. It returns w itself if the row is not
// erased or already sealed, or if key is nil.
func (w *Write) Sealed(key ed25519.PrivateKey) *Write {
	if w.erased == nil || len(w.erased.seal) > 0 || key == nil {
		return w
	}
	next := store.Edit(w)
	next.erased = &erasedRow{w.erased.originalHash, ed25519.Sign(key, w.sealText())}
	return next
}

// SealedBy reports whether the row is erased and one of the keys signed it.
func (w *Write) SealedBy(keys []ed25519.PublicKey) bool {
	return w.erased != nil && slices.ContainsFunc(keys, func(key ed25519.PublicKey) bool {
		return ed25519.Verify(key, w.sealText(), w.erased.seal)
	})
}

// EraseRow returns a copy of w without the names of people who were forgotten after w was written. It returns w
// itself if there is nothing to erase.
func (e *Eraser) EraseRow(w *Write) *Write {
	if w.Seq >= e.LastForgettingRow {
		return w // nobody was forgotten after this row
	}
	record := w.Proto()
	if changed := e.eraseRowRecord(w, record); !changed {
		return w
	}
	original := w.originalHash(new(store.Encoder))
	record.Original = original[:]
	record.Seal = nil                 // the seal of an earlier erasure no longer matches
	next, _ := WriteFromProto(record) // cannot fail: the hashes have the right lengths
	return next
}

// eraseRowRecord erases the forgotten names in record, a copy of w, and reports whether there were any. Names occur in
// the command (the body), in its outcome, and as the actor. A part that can't be decoded stays as it is.
func (e *Eraser) eraseRowRecord(w *Write, record *fsmpb.WriteRecord) bool {
	body := new(fsmpb.Body)
	outcome := new(fsmpb.Outcome)
	bodyReadable := body.UnmarshalVT(record.Body) == nil
	outcomeReadable := outcome.UnmarshalVT(record.Outcome) == nil
	// A location says to which customer a name belongs, because a customer can erase only its own people.
	location := e.locationOf(w.Seq, body, outcome)
	// The actor, who sent the request, may belong elsewhere: the vendor's staff also change a customer's pools.
	actorLocation := location.actorLocation(w, outcome)

	bodyChanged := bodyReadable && e.EraseMessage(body, location)
	if bodyChanged {
		record.Body = store.AppendSized(nil, body, body.SizeVT())
	}

	// The outcome names the actor too. That name is erased separately, because its location is different.
	actorNameForgotten := outcome.ActorName != "" && e.RowThatForgot(outcome.ActorName, actorLocation) != 0
	if actorNameForgotten {
		outcome.ActorName = e.eraseText(personField, outcome.ActorName, actorLocation)
	}
	othersErased := outcomeReadable && e.eraseOutcomeExceptActor(outcome, location)
	outcomeChanged := outcomeReadable && (actorNameForgotten || othersErased)
	if outcomeChanged {
		record.Outcome = store.AppendSized(nil, outcome, outcome.SizeVT())
	}

	actorChanged := actorNameForgotten || e.isForgottenActor(record.Actor, actorLocation)
	if actorChanged {
		record.Actor = base.ErasedName
		// A retried request finds its row by the actor, who is now gone. Stray marks a row that answers no retries.
		record.Stray = true
	}
	return bodyChanged || outcomeChanged || actorChanged
}

// eraseOutcomeExceptActor erases the forgotten names in an outcome, apart from the actor's name. It reports whether
// the outcome has changed.
func (e *Eraser) eraseOutcomeExceptActor(outcome *fsmpb.Outcome, location *Location) bool {
	actorName := outcome.ActorName
	outcome.ActorName = ""
	changed := e.EraseMessage(outcome, location)
	outcome.ActorName = actorName
	return changed
}
