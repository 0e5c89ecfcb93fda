package fitness

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/links"
)

func TestFailedDialsOnlyExplainSilence(t *testing.T) {
	deaf := &clusterpb.ProbeReply{ContactMs: 9000}
	for _, c := range []struct {
		reply   *clusterpb.ProbeReply
		stalled bool
		want    Health
	}{
		{new(clusterpb.ProbeReply), true, Health{Healthy: true}},
		{deaf, true, Health{Cause: HandshakeStalls}},
		{deaf, false, Health{Cause: DialFails}},
		{nil, false, Health{}},
	} {
		rows := links.Rows{"lyon": {Reaches: []string{"paris"}, FailedDials: map[string]bool{"paris": c.stalled}}}
		if got := (Observer{Dialler: "lyon", Links: rows}).Judge("paris", c.reply); got != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestUnfinishedWriteCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for waited, want := range map[time.Duration]Cause{3 * time.Second: "", 8 * time.Second: SlowDisk} {
			m := Meter{writingSince: time.Now().Add(-waited)}
			if got := OfDelays(m.Delays()).Cause; got != want {
				t.Errorf("after %s, the cause is %q instead of %q", waited, got, want)
			}
		}
	})
}
