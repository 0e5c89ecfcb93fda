package cluster

import (
	"sync"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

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
