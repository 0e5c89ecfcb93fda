package health

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestCausesAreNamedWithAndWithoutALeader(t *testing.T) {
	for cause, want := range map[string]string{
		"stalled":          "lyon is running, but has finished no write for 6",
		"slow_disk":        "lyon has a slow disk: a write takes 6",
		"starved":          "lyon is starved",
		"dial_fails":       "lyon responds on old connections",
		"handshake_stalls": "drops large packets",
	} {
		members := []apiv1.Member{{ID: "lyon", Cause: cause, DelayMs: 6000, Index: new(uint64(9))}}
		nodes := []Node{{Status: &apiv1.NodeStatus{ID: "lyon", AloneSeconds: 60}}}
		led, leaderless := &Snapshot{Nodes: nodes, Members: members}, &Snapshot{Nodes: nodes, leaderless: members}
		var console Report
		console.checkOutage(members)

		for _, result := range []any{led.Diagnose(), leaderless.Diagnose(), console} {
			if got := fmt.Sprint(result); !strings.Contains(got, want) || strings.Contains(got, "cluster recover") {
				t.Errorf("got %s; want %q, and no advice to recover", got, want)
			}
		}
	}
}

func TestOneMissingNodeIsOneProblem(t *testing.T) {
	var r Report
	r.OK("versions", "the same")
	r.Fail("node", adviseOnAbsent("paris"), "no answer")
	r.Warn("backups", "Copy them.", "not copied")
	r.Warn("members", adviseOnAbsent("paris"), "paris is silent")
	r.Warn("members", adviseOnAbsent("nice"), "nice is silent")
	r.Warn("quorum", lastVoterAdvice, "one more")
	r.Warn("backups", "Do something else.", "not copied")

	var got []string
	for _, cause := range r.ByCause() {
		for _, finding := range cause {
			got = append(got, finding.Detail)
		}
		got = append(got, "|")
	}
	if want := "not copied | nice is silent | no answer paris is silent one more |"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOverviewHasEachMemberOnce(t *testing.T) {
	s := Snapshot{
		Members: []apiv1.Member{{ID: "a", Healthy: true}, {ID: "b", Healthy: true}, {ID: "c"}},
		Nodes: []Node{
			{Endpoint: "http://proxy", Status: &apiv1.NodeStatus{ID: "a", Ready: true}},
			{Endpoint: "http://a", Status: &apiv1.NodeStatus{ID: "a", Ready: true}},
			{Endpoint: "http://c"},
		},
	}
	got := ""
	for _, x := range s.Overview() {
		got += x.ID + ": " + x.State + "; "
	}
	if want := "a: healthy; b: healthy; c: no response; "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
