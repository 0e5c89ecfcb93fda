// Package clusterpb has the messages and services with which nodes talk to each other. It is not a stable API.
package clusterpb

// These accessors give clear names to released protobuf fields. Like the generated getters, they accept nil.

// HasClusterData reports whether the replying node has a Raft log or a snapshot.
func (r *ProbeReply) HasClusterData() bool { return r.GetFormed() }

// IsLeader reports whether the replying node serves as the leader, with a committed list of members.
func (r *ProbeReply) IsLeader() bool { return r.GetLeads() }

// ReportsDivergence reports whether the replying node knows that its state differs from the cluster's.
func (r *ProbeReply) ReportsDivergence() bool { return r.GetDiffers() }

// CallerIsMember reports whether the replying node lists the sender of the probe as a member.
func (r *ProbeReply) CallerIsMember() bool { return r.GetMember() }

// CallerIsOrWasMember is like CallerIsMember, but includes former members.
func (r *ProbeReply) CallerIsOrWasMember() bool { return r.GetMember() || r.GetFormer() }

// CallerWasRemoved reports whether the sender of the probe was removed normally, and not by a recovery.
func (r *ProbeReply) CallerWasRemoved() bool { return r.GetRemoved() }

// KnowsLeader reports whether the replying node knows a leader.
func (r *CompareLogsReply) KnowsLeader() bool { return r.GetLed() }

// ResumedCopyIDs identifies the nodes that run on copied data directories, and may keep their data.
func (r *CompareLogsReply) ResumedCopyIDs() []uint64 { return r.GetResumed() }

// LongestLogNode returns the node that the resumed copies should elect.
func (r *CompareLogsReply) LongestLogNode() string { return r.GetFirst() }
