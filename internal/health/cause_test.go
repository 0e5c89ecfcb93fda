package health

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestCausesAreNamedWithAndWithoutALeader(t *testing.T) {
	for cause, want := range map[string]string{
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
