package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// This file wraps decide, which applies one command, to add details for the audit trail to the command's outcome.
// Suppose that an administrator enlarges a pool from 5 to 6 seats, and a queued request is offered the new seat:
//
//	Before, After  the sizes 5 and 6, found by reading the pool's settings (editableValues) before and after decide
//	seat changes   the offer, which package seats adds by itself while a Recorder is set
//	Rules          the revision of the state machine's rules under which these details were recorded
//
// Both calls of HasRule are true today. The other cases only replay old log entries.

// decideWithAuditDetails calls decide, and adds to the outcome the details that the audit trail keeps of such a
// command. Earlier rules keep none.
func (s *State) decideWithAuditDetails(o *fsmpb.Outcome, c *fsmpb.Command, body *fsmpb.Body) {
	switch {
	case !s.HasRule(rules.OutcomesTellMore):
		s.decide(o, body)
	case isHeartbeat(body):
		s.decideHeartbeat(o, body)
	default:
		bodyLost := len(c.Body) > trail.MaxKeptBody
		s.decideAndRecordChanges(o, body, bodyLost)
	}
}

// decideAndRecordChanges decides a command, and adds what it changed to its outcome. It refuses the command if somebody
// has edited the object since the caller read it (rule E4). bodyLost says that the body is too long for the audit
// trail.
func (s *State) decideAndRecordChanges(o *fsmpb.Outcome, body *fsmpb.Body, bodyLost bool) {
	o.Rules = s.Meta.Rules
	s.seats().Recorder = seats.ChangeRecorder{Outcome: o, CommandTooLong: bodyLost}
	before := s.editableValues(body, beforeCommand)
	// expected is the object's revision as the caller read it, or 0 if they want no check.
	if expected := s.Command.GetExpected(); expected != 0 {
		o.Refusal = s.OutdatedRefusal(body, expected) // nil if the object is unchanged
	}
	if o.Refusal == nil {
		s.decide(o, body)
	}
	s.seats().Recorder = seats.ChangeRecorder{}
	if before != nil && o.Refusal == nil {
		o.Before, o.After = store.Difference(before, s.editableValues(body, afterCommand))
	}
}

// isHeartbeat reports whether a command only keeps leases or tickets alive.
func isHeartbeat(body *fsmpb.Body) bool {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_Renew, *fsmpb.Body_KeepTicket:
		return true
	case *fsmpb.Body_Bulk:
		isOtherKind := func(item *fsmpb.Body) bool { return item.GetRenew() == nil }
		return !slices.ContainsFunc(k.Bulk.GetItems(), isOtherKind)
	}
	return false
}

// decideHeartbeat decides a heartbeat. Normally it changes no seats, so its outcome gets no details, not even Rules.
// But a renewal can move seats to another contract, and the Recorder then notes any new cost or resulting offer.
func (s *State) decideHeartbeat(o *fsmpb.Outcome, body *fsmpb.Body) {
	// The flag stands for revision 5 of the rules, before which heartbeats recorded nothing.
	if s.HasRule(rules.QueuesAreServedLast) {
		s.seats().Recorder = seats.ChangeRecorder{Outcome: o}
	}
	s.decide(o, body)
	hasRecordedChanges := s.seats().Recorder.Bytes > 0
	if hasRecordedChanges {
		o.Rules = s.Meta.Rules
	}
	s.seats().Recorder = seats.ChangeRecorder{}
}
