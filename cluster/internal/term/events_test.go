package term

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/internal/metrics"
)

// An unreachable member or a missing leader is logged once when it happens, and once when it is
// over.
func TestEventsAreToldOnce(t *testing.T) {
	var out bytes.Buffer
	ld := &Leader{core: &core.Core{Log: hclog.New(&hclog.LoggerOptions{Level: hclog.Info, Output: &out, DisableTime: true})}}
	lyon, back := []metrics.Peer{{ID: "lyon"}, {ID: "paris", Reachable: true}}, []metrics.Peer{
		{ID: "lyon", Reachable: true}, {ID: "paris", Reachable: true},
	}
	var before []metrics.Peer
	for _, seen := range [][]metrics.Peer{back, back, lyon, lyon, lyon, back, back} {
		ld.logPeerChanges(before, seen)
		before = seen
	}
	for _, id := range []string{"lyon", "", "paris"} {
		ld.core.LogLeaderChange(id, 1500*time.Millisecond)
	}
	want := []string{
		"[WARN]  a member is unreachable: member=lyon", "[INFO]  a member is reachable again: member=lyon",
		"[INFO]  leader elected: leader=lyon", "[WARN]  no leader is known; writes are unavailable", "[INFO]  leader elected: leader=paris",
	}
	got := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(got) != len(want) {
		t.Fatalf("logged %q, want %q", got, want)
	}
	for i := range want {
		if !strings.HasPrefix(got[i], want[i]) {
			t.Errorf("%q instead of %q", got[i], want[i])
		}
	}
}
