package topology

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// triangle returns the sites a, b and c with these round trips. a is the leader.
func triangle(ab, ac, bc int64) (c Cluster) {
	for i, roundTrips := range []map[string]int64{{"b": ab, "c": ac}, {"a": ab + 900, "c": bc}, nil} {
		id := "abc"[i : i+1]
		c = append(c, apiv1.Member{
			ID: id, Site: id, Voter: true, Healthy: true, Leader: i == 0, HeartbeatTimeoutMs: 1000,
			Links: &apiv1.MemberLinks{RoundTripsMs: roundTrips},
		})
	}
	return c
}

func TestSpeedFindings(t *testing.T) {
	behind := func(seconds, receivedKbits, writtenKbits int64) Cluster {
		c := triangle(1, 1, 1)
		c[1].Backlog = &apiv1.MemberBacklog{
			Entries: 45, MeasuredMs: 1000 * seconds,
			ReceivedBytes: 125 * seconds * receivedKbits, WrittenBytes: 125 * seconds * writtenKbits,
		}
		return c
	}
	chosen, strict, unknown := triangle(300, 160, 20), triangle(300, 300, 300), triangle(300, 300, 300)
	chosen[0].PreferredSites = &[]string{"a"}
	strict[2].HeartbeatTimeoutMs = 500
	unknown[2].HeartbeatTimeoutMs = 0
	for name, test := range map[string]struct {
		cluster Cluster
		want    string
	}{
		"far sites":        {triangle(300, 300, 300), "[]"},
		"close sites":      {triangle(20, 20, 1), "[]"},
		"not measured yet": {triangle(300, 160, 0), "[]"},
		"a chosen leader":  {chosen, "[]"},
		"no known timeout": {unknown, "[]"},
		"a far leader":     {triangle(300, 160, 20), "at c instead of a, a write would take 80 ms instead of 313 ms"},
		"near the limit":   {triangle(20, 540, 550), "between b and c is 550 ms"},
		"beyond the limit": {triangle(20, 1100, 1100), "to 3s on all nodes"},
		"a short timeout":  {strict, "(500ms on c) allows at most 300 ms"},
		"gaining":          {behind(40, 900, 12), "is gaining: in the last 40 s, it received 900 kbit/s"},
		"starting":         {behind(5, 10, 0), "45 entries behind the leader, and is not gaining yet"},
		"a slow link":      {behind(40, 200, 12), "gaining slowly"},
		"too many writes":  {behind(40, 900, 1200), "not gaining:"},
	} {
		if got := fmt.Sprint(test.cluster.SpeedFindings()); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
