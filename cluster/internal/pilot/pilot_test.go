package pilot

import (
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/fitness"
)

// A node that was removed since the last probes must not come back as a voter. This core has neither connections nor
// Raft, so any attempt would panic.
func TestPromotionOfWhoIsGone(t *testing.T) {
	p := New(core.New(core.Options{Log: hclog.NewNullLogger()}), Node{MembershipLock: new(sync.Mutex)})
	if err := p.promote(raft.Server{ID: "quimper", Suffrage: raft.Nonvoter}); err != nil {
		t.Error(err)
	}
}

// Leadership moves to a better site only when it will stay there.
func TestPreferredSite(t *testing.T) {
	order := []string{"paris", "bordeaux"}
	for obstacle, change := range map[string]func(*member){
		"":                 func(*member) {},
		"a worse site":     func(m *member) { m.reply.Site = "lyon" },
		"only just fit":    func(m *member) { m.fitSince = time.Now() },
		"not fit":          func(m *member) { m.fitSince = time.Time{} },
		"no vote":          func(m *member) { m.Suffrage = raft.Nonvoter },
		"no quorum":        func(m *member) { m.backing = noQuorum },
		"a wrong clock":    func(m *member) { m.ID = "late" },
		"a different list": func(m *member) { m.reply.PreferredSites = nil },
	} {
		c := core.New(core.Options{
			Site: "bordeaux", MaxClockSkew: time.Second, Log: hclog.NewNullLogger(),
			Policy: core.Policy{PreferredSites: order, PreferredAfter: time.Minute},
		})
		_, _ = c.Clock.RecordComparison(map[string]time.Duration{"paris": 0, "late": time.Hour})
		m := member{Server: raft.Server{ID: "paris"}, responds: true, fitSince: time.Now().Add(-time.Hour)}
		m.reply = &clusterpb.ProbeReply{Site: "paris", PreferredSites: order}
		m.backing = quorumWithLeader
		change(&m)

		p := Pilot{core: c, members: []member{m}}
		if got := p.preferredLeader(); (got != "") != (obstacle == "") {
			t.Errorf("with the obstacle %q, leadership goes to %q", obstacle, got)
		}
	}
}

func TestOverloadDoesNotPassLeadershipRound(t *testing.T) {
	for name, test := range map[string]struct {
		cause fitness.Cause
		// These are about the previous leader.
		starvedAgo time.Duration
		delays     *clusterpb.Delays
		stays      bool
	}{
		"the load has moved here":    {fitness.Starved, 10 * time.Second, nil, true},
		"that was long ago":          {fitness.Starved, overloadTime + time.Second, nil, false},
		"the other is still starved": {fitness.Starved, 0, &clusterpb.Delays{ProcessorMs: 400}, false},
		"this node has a slow disk":  {fitness.SlowDisk, 10 * time.Second, nil, false},
	} {
		c := core.New(core.Options{MaxClockSkew: time.Second, Log: hclog.NewNullLogger()})
		_, _ = c.Clock.RecordComparison(map[string]time.Duration{"paris": 0})
		now := c.Clock.Steady()
		p := Pilot{core: c, members: []member{
			{ID: "lyon", reply: &clusterpb.ProbeReply{Delays: test.delays}, starvedAt: now.Add(-test.starvedAgo)},
			{ID: "paris", reply: &clusterpb.ProbeReply{}, responds: true, fitSince: now, backing: quorumWithoutLeader},
		}}
		if _, found := p.relief(test.cause); found == test.stays {
			t.Errorf("%s: the leader steps aside: %t", name, found)
		}
	}
}
