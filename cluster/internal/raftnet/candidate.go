package raftnet

import "github.com/hashicorp/raft"

// candidateID returns the id under which Raft should handle a vote request.
//
// hashicorp/raft refuses candidates that are not voters in its latest configuration. A voter that
// missed a member's promotion would never vote for that member. If no other node has the whole log,
// there would never be a leader again. The Raft algorithm only requires an up-to-date log (Raft
// dissertation, section 4.1), so such a candidate borrows the id of a known voter. Removed members
// are already rejected when they connect.
func (t Transport) candidateID(id []byte) []byte {
	var voter []byte
	for _, m := range t.servers() {
		if m.ID == raft.ServerID(id) && m.Suffrage == raft.Voter {
			return id
		}
		if m.Suffrage == raft.Voter {
			voter = []byte(m.ID)
		}
	}
	if voter == nil {
		return id
	}
	return voter
}
