// Code generated from api/spec by `make generate`. DO NOT EDIT.

package replay

import "github.com/licet/licet/fsm/fsmpb"

// overrideSettings replaces the plain settings that would disturb a replay.
func overrideSettings(p *fsmpb.Pool) {
	p.Shared = false
	p.MaxHeadStart = 2592000
	p.TicketTtl = 2592000
}

// needsStateMachine reports whether a pool has a plain setting that only the state machine can replay.
func needsStateMachine(p *fsmpb.Pool) bool {
	return p.QueueLimitEach != 0 ||
		p.PassFor != 0 ||
		p.Linger != 0
}
