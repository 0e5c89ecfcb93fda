package replica

import (
	"fmt"
	"runtime/debug"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// BrokenEntryError is the error for a panic in the state machine. That is a bug, and every node of the
// same version hits it at the same entry, also after a restart.
type BrokenEntryError struct {
	index uint64
	cause any
	stack []byte
}

func (e *BrokenEntryError) Error() string {
	return fmt.Sprintf("entry %d of the log hits a bug in this version: %v; if the other nodes stop too, "+
		"`licet cluster recover` skips the entry (docs/troubleshooting.md); please report this:\n%s",
		e.index, e.cause, e.stack)
}

// ApplyEntry applies an entry and turns a panic into a *BrokenEntryError. The state is then partly
// changed and must be discarded.
//
// A running node must not skip the entry and continue. A fixed version would apply it, and the
// replicas would differ.
func ApplyEntry(state *fsm.State, l *raft.Log) (outcomes []*fsmpb.Outcome, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &BrokenEntryError{l.Index, p, debug.Stack()}
		}
	}()
	return state.Apply(l.Index, l.Term, l.Data)
}
