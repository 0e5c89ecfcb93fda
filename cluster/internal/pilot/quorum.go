package pilot

import (
	"slices"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/links"
)

// The next leader needs its own quorum, which may include voters that this node can't reach. So each member is judged
// by its own row in the table of links. Rows get around a broken link, with the replies of the other members.

// backing says who would elect a member, and then store its entries without delay.
type backing int

const (
	noQuorum backing = iota
	// quorumWithLeader is a quorum only if the present leader counts.
	quorumWithLeader
	// quorumWithoutLeader is a healthy quorum of the other voters.
	quorumWithoutLeader
)

// findBacking sets the backing of members, which are all but the leader.
func findBacking(members []member, leader string, rows links.Rows) {
	voters := slices.DeleteFunc(slices.Clone(members), func(m member) bool { return m.Suffrage != raft.Voter })
	quorum := (len(voters)+1)/2 + 1
	for i, candidate := range members {
		id, votes := string(candidate.ID), 0
		for _, voter := range voters {
			if voter.isQuick(rows) && rows.CanConnect(id, string(voter.ID)) {
				votes++
			}
		}

		switch {
		case votes >= quorum:
			members[i].backing = quorumWithoutLeader
		case votes+1 == quorum && rows.CanConnect(id, leader):
			members[i].backing = quorumWithLeader
		default:
			members[i].backing = noQuorum
		}
	}
}

// isQuick reports whether a member is known to work without delays.
func (m member) isQuick(rows links.Rows) bool {
	if m.responds {
		return m.reply.Delays == nil && !m.reply.Differs
	}
	return rows[string(m.ID)].GetQuick()
}
