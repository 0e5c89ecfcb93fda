package health

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// A node that gets no UDP packets can't hear the others' replies either. Only its own port is to blame.
func TestDoctorOfABlockedGossipPort(t *testing.T) {
	member := func(id, address string, noUDP ...string) apiv1.Member {
		return apiv1.Member{ID: id, Address: id + ":7101", Gossip: &apiv1.MemberGossip{Address: address, NoUDP: noUDP}}
	}
	r := new(Report)
	r.checkGossip([]apiv1.Member{
		member("bordeaux", "10.0.0.1:7201", "lyon"), member("lyon", "10.0.0.2:7201", "bordeaux", "paris"),
		member("paris", "10.0.0.3:7201", "lyon"), member("nice", "127.0.0.1:7201"),
	})
	const want = "the gossip port of lyon, 10.0.0.2:7201, is unreachable from bordeaux (UDP), paris (UDP)"
	got := r.Findings
	if len(got) != 2 || got[0].Result != Passed || got[1].Result != Warning || got[1].Detail != want {
		t.Errorf("got %+v, want an ok and the warning %q", got, want)
	}
}
