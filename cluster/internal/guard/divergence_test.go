package guard

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/coretest"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// D1: without a leader, a node stops serving while most voters have another state at the same index.
func TestMostVotersDecideWhoIsOdd(t *testing.T) {
	c := coretest.New(t, coretest.Voter("lyon"), coretest.Voter("paris"), coretest.Nonvoter("replica"))
	entry, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: 1})
	if err != nil {
		t.Fatal(err)
	}
	c.Replica.Apply(&raft.Log{Index: 2, Term: 1, Data: entry})
	g, own := New(c, nil), c.View().Digest().String()
	for i, step := range []struct {
		reply *clusterpb.ProbeReply
		odd   bool
	}{
		{&clusterpb.ProbeReply{Node: "lyon", AppliedIndex: 2, Digest: "other"}, false},
		{&clusterpb.ProbeReply{Node: "replica", AppliedIndex: 2, Digest: "other"}, false},
		{&clusterpb.ProbeReply{Node: "paris", AppliedIndex: 3, Digest: "of a later entry"}, false},
		{&clusterpb.ProbeReply{Node: "paris", AppliedIndex: 2, Digest: "of another disk", Admission: 7}, false},
		{&clusterpb.ProbeReply{Node: "paris", AppliedIndex: 3, EarlierIndex: 2, EarlierDigest: "other"}, true},
		{&clusterpb.ProbeReply{Node: "lyon", AppliedIndex: 2, Digest: own}, false},
	} {
		g.compareState(step.reply)
		if (g.CheckCanServe() != nil) != step.odd {
			t.Errorf("after reply %d (%v) the node says: %v", i, step.reply, g.CheckCanServe())
		}
	}
	if disputed, successor := g.FindDivergence(); !disputed || successor != "paris" {
		t.Errorf("paris still differs, but the dispute is %v with %q", disputed, successor)
	}
}
