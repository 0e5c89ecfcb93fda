package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// commandKind is all that the state machine knows about one kind of command. command_kinds.go registers them.
type commandKind struct {
	// matches reports whether a body is of this kind.
	matches func(*fsmpb.Body) bool
	// decide runs the command's handler. It is nil if the kind has none.
	decide func(*State, *fsmpb.Outcome, *fsmpb.Body)
	// leaderOnly marks a command that nodes propose themselves. It is safe to repeat and needs no request id.
	leaderOnly bool
	// inBulk lets the command be an item of a Bulk.
	inBulk bool
	// right is the right that the sender needs. Only root may send a kind that names none.
	right roles.Right

	// The remaining fields may be nil.

	// findTarget returns the objects that the sender's scope must cover.
	findTarget func(*View, *fsmpb.Body) target
	// requiredRules returns the revision of the state machine's rules that the command needs.
	requiredRules func(*fsmpb.Body) uint32
	// describeReplaced describes the object that the command replaces, and returns that object's current revision.
	describeReplaced func(*tables, *fsmpb.Body) (what string, revision uint64)
	// editableValues returns the values that the command can change, before it runs or, if done is true, afterwards.
	editableValues func(t *tables, body *fsmpb.Body, done bool) *fsmpb.Version
}

// rootOnlyRight is the right of a kind that names none.
const rootOnlyRight roles.Right = "none"

var commandKinds []*commandKind

// unknownKind is the kind of an empty body. No such body is ever applied, because DecodeBody rejects it.
var unknownKind = &commandKind{right: rootOnlyRight, decide: func(_ *State, o *fsmpb.Outcome, body *fsmpb.Body) {
	o.Refusal = refusals.BadInput(fmt.Errorf("kind %T", body.GetKind()))
}}

// kindFor returns a command's kind. The frequent kinds come first, so a search is faster than
// asking protobuf for the field's number.
func kindFor(body *fsmpb.Body) *commandKind {
	if kind := findKind(body); kind != unknownKind {
		return kind
	}
	// A body that was built in code may have a kind with a nil message, which matches no kind. Cloning the body
	// replaces nil with an empty message.
	return findKind(store.Clone(body))
}

// findKind returns the first kind that matches a body, or unknownKind.
func findKind(body *fsmpb.Body) *commandKind {
	for _, kind := range commandKinds {
		if kind.matches(body) {
			return kind
		}
	}
	return unknownKind
}

// kindBuilder builds a commandKind from functions that take the command's own message, whose type is C. register
// returns a kindBuilder, and its methods can be chained to set the kind's options.
type kindBuilder[C any] struct {
	*commandKind
	messageOf func(*fsmpb.Body) *C
}

// registerRaw adds a kind whose handler fills in the outcome itself. handler is nil if there is nothing to decide.
func registerRaw[S, C any](get func(*fsmpb.Body) *C, handler func(*S, *fsmpb.Outcome, *C)) kindBuilder[C] {
	k := &commandKind{matches: func(body *fsmpb.Body) bool { return get(body) != nil }, right: rootOnlyRight}
	if handler != nil {
		k.decide = func(s *State, o *fsmpb.Outcome, body *fsmpb.Body) { handler(handlerState[S](s), o, get(body)) }
	}
	commandKinds = append(commandKinds, k)
	return kindBuilder[C]{k, get}
}

// register adds a kind whose handler returns a result or a refusal, which is all that most outcomes have.
// get returns the command's message, or nil for a body of another kind. S is the State of the handler's package.
func register[S, C any](get func(*fsmpb.Body) *C, handler func(*S, *C) (fsmpb.Result, *fsmpb.Refusal)) kindBuilder[C] {
	r := registerRaw[S](get, nil) // the handler is set below
	r.decide = func(s *State, o *fsmpb.Outcome, body *fsmpb.Body) {
		o.Result, o.Refusal = handler(handlerState[S](s), get(body))
	}
	return r
}

// handlerState returns the receiver for a handler. Each package, such as seats or accounts, has its own
// State type, and S is one of those types. If S is this package's State, the result is s.
func handlerState[S any](s *State) *S {
	var subject any = s
	var wanted *S // only its type matters
	switch any(wanted).(type) {
	case *seats.State:
		subject = s.seats()
	case *monitoring.State:
		subject = &monitoring.State{State: s.seats()}
	case *accounts.State:
		subject = s.accounts()
	case *notices.State:
		subject = s.notices()
	case *tokens.State:
		subject = s.tokens()
	case *contracts.State:
		subject = s.contracts()
	case *trail.State:
		subject = s.trail()
	case *base.State:
		subject = s.base()
	}
	return subject.(*S)
}

// fromLeader marks a command that nodes propose themselves, and no caller sends.
func (r kindBuilder[C]) fromLeader() kindBuilder[C] {
	r.leaderOnly = true
	return r
}

// allowInBulk lets the command be an item of a Bulk.
func (r kindBuilder[C]) allowInBulk() { r.inBulk = true }

// requires names the right that the sender needs. find returns the objects that scopes are checked
// against, and may name another right. It is nil if the command touches none.
func (r kindBuilder[C]) requires(right roles.Right, find func(*View, *C) target) kindBuilder[C] {
	r.right = right
	if find != nil {
		r.findTarget = func(v *View, body *fsmpb.Body) target { return find(v, r.messageOf(body)) }
	}
	return r
}

// minRulesFunc names a function that returns the rules revision that a command needs.
func (r kindBuilder[C]) minRulesFunc(revision func(*C) uint32) kindBuilder[C] {
	r.requiredRules = func(body *fsmpb.Body) uint32 { return revision(r.messageOf(body)) }
	return r
}

// minRules names the rules revision that all commands of the kind need.
func (r kindBuilder[C]) minRules(revision uint32) kindBuilder[C] {
	return r.minRulesFunc(func(*C) uint32 { return revision })
}

// checksRevision lets the sender name the revision of the object that they expect to replace, to detect concurrent
// edits (rule E4). replaced returns a description of the object, which must name no person, and its revision or 0.
func (r kindBuilder[C]) checksRevision(replaced func(*tables, *C) (string, uint64)) kindBuilder[C] {
	r.describeReplaced = func(t *tables, body *fsmpb.Body) (string, uint64) { return replaced(t, r.messageOf(body)) }
	return r
}

// recordsDiff puts what the command changed into its outcome. version is called before the handler with done false,
// and after it with done true. It returns the values that the command can change, or nil if the object doesn't exist.
func (r kindBuilder[C]) recordsDiff(version func(t *tables, cmd *C, done bool) *fsmpb.Version) {
	r.editableValues = func(t *tables, body *fsmpb.Body, done bool) *fsmpb.Version {
		return version(t, r.messageOf(body), done)
	}
}
