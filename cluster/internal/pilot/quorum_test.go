package pilot

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/links"
)

// The leader reaches the candidate, but not the member apart.
func TestBacking(t *testing.T) {
	for name, c := range map[string]struct {
		change func(apart *member, rows links.Rows)
		want   backing
	}{
		"both are well":      {func(*member, links.Rows) {}, quorumWithoutLeader},
		"slow, or not known": {func(_ *member, r links.Rows) { r["apart"].Quick = false }, quorumWithLeader},
		"its reply is newer than its row": {func(m *member, _ links.Rows) {
			m.responds, m.reply = true, &clusterpb.ProbeReply{Delays: new(clusterpb.Delays)}
		}, quorumWithLeader},
		"a reply of 0.9.0": {func(m *member, r links.Rows) {
			m.responds, m.reply, r["apart"].Quick = true, new(clusterpb.ProbeReply), false
		}, quorumWithoutLeader},
		"it has no vote": {func(m *member, _ links.Rows) { m.Suffrage = raft.Nonvoter }, quorumWithLeader},
		"only old connections work": {func(_ *member, r links.Rows) {
			r["candidate"].FailedTrials = map[string]string{"apart": "dial_fails"}
		}, quorumWithLeader},
		"the candidate reaches nobody": {func(_ *member, r links.Rows) { r["candidate"].Reaches = nil }, noQuorum},
	} {
		rows := links.Rows{"candidate": {Reaches: []string{"leader", "apart"}}, "apart": {Quick: true}}
		members := []member{
			{ID: "candidate", responds: true, reply: new(clusterpb.ProbeReply)},
			{ID: "apart"},
		}
		c.change(&members[1], rows)

		findBacking(members, "leader", rows)
		if got := members[0].backing; got != c.want {
			t.Errorf("%s: the backing is %d, want %d", name, got, c.want)
		}
	}
}
