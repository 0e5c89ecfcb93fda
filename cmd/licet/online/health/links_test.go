package health

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// The caller reaches only Lyon, and so do Paris and Nice.
func TestBrokenLinkThroughOneAddress(t *testing.T) {
	closed := commandtest.NewFake(t, 200, "")
	closed.Close()
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/status": encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")),
		"/v1/cluster/members": `{"members":[{"id":"lyon","voter":true,"leader":true,"healthy":true},
			{"id":"nice","voter":true,"healthy":true,"links":{"unreachable":["paris"]},"http":"` + closed.URL + `"},
			{"id":"paris","voter":true,"healthy":true,"links":{"unreachable":["nice"]}}]}`,
	})
	for _, verb := range []string{"doctor", "status"} {
		got := run(t, commandtest.EnvironFor(f.Server), verb)
		for _, want := range []string{
			"would lose its quorum without lyon", "nodes nice and paris can't reach each other",
			"if site lyon is lost, the cluster loses its quorum",
		} {
			if got.Code != command.ExitOK || !strings.Contains(got.Out, want) || strings.Contains(got.Out, "tolerate") {
				t.Errorf("%s: want success, %q and no tolerated failure, got %+v", verb, want, got)
			}
		}
	}
}

func TestDoctorExplainsLongAndSlowLinks(t *testing.T) {
	for leader, wants := range map[string][]string{
		"":     {"between lyon and nice is 700 ms"},
		"lyon": {"lyon to nice 700 ms", "to 2s on all nodes", "because it is behind", "45 entries behind"},
	} {
		status := statusOf("nice", "follower", leader, 5000, "a")
		status.Ready = false
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status": encoded(t, status),
			"/v1/cluster/members": `{"members":[{"id":"lyon","voter":true,"heartbeat_timeout_ms":1000},
				{"id":"nice","voter":true,"links":{"round_trips_ms":{"lyon":700}},"backlog":{"entries":45}}]}`,
		})
		got := run(t, commandtest.EnvironFor(f.Server), "doctor")
		for _, want := range wants {
			if !strings.Contains(got.Out, want) {
				t.Errorf("with the leader %q: want %q, got %s", leader, want, got.Out)
			}
		}
	}
}

func TestOnlyOldConnectionsWork(t *testing.T) {
	for cause, explanation := range map[string]string{
		"dial_fails":       "Allow new TCP connections from nice to paris:7101",
		"handshake_stalls": "drops large packets",
		"own_certificate":  "paris rejects the certificate of nice",
		"peer_certificate": "nice rejects the certificate of paris",
	} {
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status": encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")),
			"/v1/cluster/members": `{"members":[{"id":"lyon","voter":true,"leader":true,"healthy":true},
				{"id":"nice","voter":true,"healthy":true,"links":{"failed_connections":{"paris":"` + cause + `"}}},
				{"id":"paris","address":"paris:7101","voter":true,"healthy":true,
					"links":{"failed_connections":{"nice":"dial_fails"}}}]}`,
		})
		for _, verb := range []string{"doctor", "status"} {
			got := run(t, commandtest.EnvironFor(f.Server), verb)
			for _, want := range []string{
				"nice reaches node paris only on an old connection", explanation,
				"if site lyon is lost, the cluster loses its quorum",
			} {
				if !strings.Contains(got.Out, want) {
					t.Errorf("%s with %s: want %q, got %s", verb, cause, want, got.Out)
				}
			}
		}
	}
}
