package trail

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file erases the names of forgotten people from protobuf messages. A person is forgotten for the whole cluster or
// for one customer, and only in the audit rows before the request to forget them. So each message comes with a
// Location, which gives its audit row and shows to which customer it belongs. An actor is the sender of a command.

// EraseMessage erases from m the people who were forgotten at a location. It reports whether m changed.
func (e *Eraser) EraseMessage(m proto.Message, at *Location) bool {
	return rewriteFields(m.ProtoReflect(), at, e.eraseText)
}

// eraseText returns the value that a personal field has after the erasure. kind says what the field holds, and thus
// which test applies. If Ann was forgotten:
//
//	RowThatForgot     matches her name, and returns the number of the audit row that forgot her, or else 0
//	IsForgottenWord   matches other words that identify her, such as her host or token
//	isForgottenText   matches both her name and those words
//	isForgottenActor  matches her sign-in ("oidc-...") or certificate ("cert-...")
func (e *Eraser) eraseText(kind personalKind, text string, at *Location) string {
	if kind == actorField {
		// Ann may be forgotten for one customer only, while another Ann, of the vendor's staff, has sent commands for
		// that customer. With requiredActor set, such an erasure matches only the customer's own actors. Edit makes a
		// copy, so that the other fields are not affected.
		at = store.Edit(at)
		at.requiredActor = text
	}
	switch {
	case kind == personField && e.RowThatForgot(text, at) != 0:
		// Use a distinct address for each person, so that reports still count people and address lists stay valid.
		return fmt.Sprintf("%s-%d@%[1]s.invalid", base.ErasedName, e.RowThatForgot(text, at))
	case kind == groupNameField && e.IsForgottenWord(text, at),
		kind == labelField && e.isForgottenText(text, at),
		kind == actorField && e.isForgottenActor(text, at),
		kind == directoryIDField && e.RowThatForgot(base.NameInDirectoryID(text), at) != 0:
		return base.ErasedName
	case kind == proseField:
		return e.EraseProse(text, at)
	}
	return text
}

// EraseOutcome erases from o the people who were forgotten after the given row. It reports whether o changed.
func (e *Eraser) EraseOutcome(o *fsmpb.Outcome, row uint64) bool {
	return e.EraseMessage(o, e.locationOf(row, nil, o))
}

// locationOf returns the Location of an audit row. The row's number is normally enough. The plain function of the same
// name also finds the row's owner, which matters only if somebody was forgotten for one customer, or if the callback
// OnMatch is to be told where each name was found.
func (e *Eraser) locationOf(row uint64, body *fsmpb.Body, o *fsmpb.Outcome) *Location {
	if len(e.names.byCustomer) == 0 && e.OnMatch == nil {
		return &Location{Row: row}
	}
	return new(locationOf(row, body, o))
}

// ForPool returns a function that erases names from a summary of a pool's audit rows after the given row. A summary
// doesn't say from which row a name came, so only the pool's owner shows to which customer the name belongs.
//
// exact is false if the pool has changed owners since that row, or if pool is "" although somebody was forgotten for
// one customer only. The function then erases the forgotten people of every customer. That may be too many, so if it
// changes a summary, the caller must rebuild that summary from the audit rows.
func (e *Eraser) ForPool(pool string, after uint64) (erase func(proto.Message) bool, exact bool) {
	noPool := pool == "" && len(e.names.byCustomer) > 0
	changedOwner := e.poolTransfers[pool] > after
	ownerUnknown := noPool || changedOwner
	at := &Location{Row: after, Pools: []string{pool}, matchesAnyCustomer: ownerUnknown}
	erase = func(m proto.Message) bool { return e.EraseMessage(m, at) }
	return erase, !ownerUnknown
}

// HideOthers prepares a message for the export of one person's data. It uses the Eraser the other way round: the names
// that the Eraser matches are that person's and stay, and all other people's names are replaced.
func (e *Eraser) HideOthers(m proto.Message) {
	anywhere := &Location{matchesAnyCustomer: true}
	rewriteFields(m.ProtoReflect(), anywhere, func(kind personalKind, text string, _ *Location) string {
		if kind == personField && e.RowThatForgot(text, anywhere) == 0 {
			return "somebody else"
		}
		return text
	})
}
