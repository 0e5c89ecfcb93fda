package cluster

import (
	"fmt"
	"runtime/debug"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// brokenEntry is the error for a panic in the state machine. That is a bug, and every node of the
// same version hits it at the same entry, also after a restart.
type brokenEntry struct {
	index uint64
	cause any
	stack []byte
}

func (e *brokenEntry) Error() string {
	return fmt.Sprintf("entry %d of the log hits a bug in this version: %v; if the other nodes end too, "+
		"`licet cluster recover` leaves the entry out (docs/recovery.md); please report this:\n%s", e.index, e.cause, e.stack)
}

// applyEntry applies an entry and turns a panic into a *brokenEntry. The state is then partly
// changed and must be discarded.
//
// A running node must not skip the entry and continue. A fixed version would apply it, and the
// replicas would differ.
func applyEntry(state *fsm.State, l *raft.Log) (outcomes []*fsmpb.Outcome, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &brokenEntry{l.Index, p, debug.Stack()}
		}
	}()
	return state.Apply(l.Index, l.Term, l.Data)
}

// trials keeps a leader from writing another broken entry. For example, if ending a lease hit a
// bug, that lease is still due after a recovery. So in each term, the leader first tries each kind
// of its own commands on a copy of the state, until one completes all its work. It is safe for
// concurrent use.
type trials struct {
	// passed maps a command kind to the last term in which its trial succeeded.
	passed sync.Map
}

func (t *trials) try(term uint64, v *fsm.View, c *fsmpb.Command, nowMs int64) (fault *failure.Error) {
	name := fsm.CommandName(c)
	if last, _ := t.passed.Load(name); last == term {
		return nil
	}
	defer func() {
		if p := recover(); p != nil {
			fault = failure.Errorf(failure.Unsupported, "The leader's command %s hits a bug in this version and is held back: %v. See docs/recovery.md.", name, p)
		}
	}()
	if o, err := v.DryRun(c, nowMs); err == nil && !o.GetExpired().GetMore() {
		t.passed.Store(name, term)
	}
	return nil
}
