package replica

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// recoveryReplica replays the log for `licet cluster recover`, after the other members are lost. Before its snapshot,
// it advances the id counters past any ids that the lost nodes may have issued.
type recoveryReplica struct {
	*Replica
	wall     func() time.Time
	isBroken func(index uint64) bool
}

// Apply implements raft.FSM. It skips broken entries, on which the state machine panics. That is safe because no node
// of this version has acknowledged their commands.
func (r recoveryReplica) Apply(l *raft.Log) any {
	if r.isBroken(l.Index) {
		return nil
	}
	return r.Replica.Apply(l)
}

// Snapshot implements raft.FSM.
func (r recoveryReplica) Snapshot() (raft.FSMSnapshot, error) {
	if r.fatalErr != nil {
		return nil, r.fatalErr
	}
	if r.state.View().ClusterID() == "" {
		return nil, errors.New("the state has no identity: the cluster was never initialised")
	}
	r.state.PrepareRecovery(r.wall().UnixMilli())
	if err := r.publish(nil); err != nil {
		return nil, err
	}
	return r.Replica.Snapshot()
}

// ForRecovery returns the replica as a recovery needs it. broken says which entries to leave out.
func (r *Replica) ForRecovery(wall func() time.Time, broken func(index uint64) bool) raft.FSM {
	return recoveryReplica{r, wall, broken}
}
