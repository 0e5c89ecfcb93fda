package rights_test

import (
	"testing"

	"github.com/licet/licet/cluster/internal/coretest"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm/roles"
)

// Only the leader judges, and it refuses for good only once it has applied all earlier entries.
func TestWhoMayAdminister(t *testing.T) {
	leader, follower := coretest.New(t), coretest.New(t, coretest.Voter("lyon"))
	operator := roles.Principal{Kind: roles.ByFile, ID: "operator", Role: roles.Root}
	onFollower := rights.New(follower, nil)
	if fault := onFollower.CheckMayAdminister(operator); fault == nil || fault.Kind != failure.NotLeader {
		t.Errorf("a follower says: %v", fault)
	}
	checker := rights.New(leader, timekeeper.New(leader, nil))
	if fault := checker.CheckMayAdminister(operator); fault != nil {
		t.Errorf("the operator: %v", fault)
	}
	for name, who := range map[string]roles.Principal{
		"a token that the state lacks":    {Kind: roles.ByToken, ID: "1", Role: roles.Operator},
		"a license key that claims a lot": {Kind: roles.ByLicenseKey, ID: "1", Role: roles.Root},
		"a request without a principal":   rights.PrincipalFromProto(nil),
	} {
		leader.LeaderTerm.Store(0)
		if fault := checker.CheckMayAdminister(who); fault == nil || fault.Kind != failure.NotLeader {
			t.Errorf("%s, before the term is open: %v", name, fault)
		}
		leader.LeaderTerm.Store(leader.Raft.CurrentTerm())
		if fault := checker.CheckMayAdminister(who); fault == nil || fault.Kind != failure.Forbidden {
			t.Errorf("%s: MayAdminister returned %v, want code forbidden", name, fault)
		}
	}
}
