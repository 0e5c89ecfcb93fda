package replica

import "github.com/hashicorp/raft"

// ApplyAhead applies the log up to an entry that is known to be committed, if the log has that entry. Raft only
// applies what a leader tells it to, but an isolated node needs its latest leases to extend them (rule S2). Apply
// later skips these entries.
func (r *Replica) ApplyAhead(logs raft.LogStore, term, index uint64) {
	if r.view.Load().Index() >= index {
		return
	}
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	// If the local log has this entry with the same term, Raft guarantees that all earlier entries match the leader's
	// too.
	last := new(raft.Log)
	if err := logs.GetLog(index, last); err != nil || last.Term != term {
		return
	}
	for next := r.view.Load().Index() + 1; next <= index && r.fatalErr == nil; next++ {
		entry := new(raft.Log)
		switch err := logs.GetLog(next, entry); {
		case err != nil && next <= r.StartSnapshotIndex:
			// The snapshot that the node started from covers this entry. The state's index is lower only because it
			// doesn't count Raft's internal entries.
		case err != nil:
			return
		case entry.Type == raft.LogCommand:
			r.apply(entry)
			r.appliedAheadIndex = next
		}
	}
}

// Stop makes ApplyAhead do nothing from now on, so that the audit trail can be closed.
func (r *Replica) Stop() {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	r.fatalErr = raft.ErrRaftShutdown
}

// BlockApply keeps the replica from finishing an entry until release is called. Tests of whole nodes use it.
func (r *Replica) BlockApply() (release func()) {
	r.mu.Lock()
	return r.mu.Unlock
}

// Diverge changes an idle replica's state, as a bug or faulty memory would. Tests of whole nodes use it.
func (r *Replica) Diverge() { r.state.PrepareRecovery(0) }
