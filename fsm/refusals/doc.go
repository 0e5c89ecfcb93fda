// Package refusals defines the error codes with which the state machine refuses a command, and their messages.
// It is not a stable API.
//
// A refusal is an fsmpb.Refusal, which has a [Code] and named facts, such as the pool and the number of seats in
// use. The state machine builds one with [New], or with [BadInput] if validation fails:
//
//	return refusals.New(refusals.PoolNotFound, "pool", name)
//
// Codes and facts are replicated and audited, so they must not change. The sentences are added only when a
// refusal is shown, so they may. [Detail] returns the message, [Next] the next step, and [Status] the HTTP status.
//
// The refusal of a checkout is called a denial. Its [Class] says how licet treats it, for example whether the
// request may wait in the queue.
//
// Start with codes.go, which lists every code with its templates, and explains their syntax. refusal.go has the texts
// that replace a code's own for certain facts.
package refusals
