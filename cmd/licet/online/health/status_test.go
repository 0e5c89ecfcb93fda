package health

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func statusOf(id, role, leader string, index uint64, digest string) apiv1.NodeStatus {
	s := apiv1.NodeStatus{ID: id, Site: id, Cluster: "C", Role: apiv1.Role(role), Leader: leader, Ready: true, Version: "0.1.0"}
	s.Consensus.Term, s.State.Index, s.State.Digest = 3, index, strings.Repeat(digest, 64)
	return s
}

func TestStatus(t *testing.T) {
	leader := statusOf("lyon", "leader", "lyon", 5000, "a")
	for _, tt := range []struct {
		name  string
		other func(*apiv1.NodeStatus)
		code  int
		want  []string
	}{
		{"all is well", func(*apiv1.NodeStatus) {}, command.ExitOK, []string{"2 of 2 nodes responded; lyon is the leader.\n"}},
		{"not ready", func(s *apiv1.NodeStatus) {
			s.Ready, s.NotReady = false, "It restores a snapshot."
		}, command.ExitOK, []string{"paris is not ready: It restores a snapshot."}},
		{"cut off", func(s *apiv1.NodeStatus) {
			s.AloneSeconds, s.Riding = 130, &[]apiv1.RidingSite{{Site: "paris", Seats: 1, Here: true, Until: time.Unix(7200, 0)}}
		}, command.ExitOK, []string{
			"paris has been isolated for 2 min",
			"site paris is unreachable: 1 seat stays in use for the partition grace period, until 1970-01-01T02:00:00Z at the latest\n", "keep their programs open",
		}},
		{"waiting for a site", func(s *apiv1.NodeStatus) {
			s.Riding = &[]apiv1.RidingSite{{Site: "nice", Seats: 12, Revoked: 1}}
		}, command.ExitOK, []string{
			"site nice is unreachable: 12 seats stay in use", "1 revoked lease will end when the site reconnects",
			"`licet cluster mark-down nice`",
		}},
		{"a replaced node has left seats", func(s *apiv1.NodeStatus) {
			s.Riding = &[]apiv1.RidingSite{{Site: "nice", Seats: 2, Gone: true}}
		}, command.ExitOK, []string{"site nice was removed or replaced: its leases block 2 seats", "mark-down nice"}},
		{"behind", func(s *apiv1.NodeStatus) { s.State.Index = 100 }, command.ExitOK, []string{"paris is 4900 entries behind lyon"}},
		{"behind with applying", func(s *apiv1.NodeStatus) {
			s.Consensus.CommitIndex, s.Consensus.AppliedIndex = 7000, 5000
		}, command.ExitOK, []string{"paris has 2000 committed entries still to apply"}},
		{"late", func(s *apiv1.NodeStatus) {
			s.Consensus.LastContactMs = new(int64(4200))
		}, command.ExitOK, []string{"paris last heard from the leader 4.2 s ago"}},
		{"busy", func(s *apiv1.NodeStatus) {
			s.Queue = apiv1.Queue{Waiting: 3000, Limit: 4096}
		}, command.ExitOK, []string{"paris has 3000 writes waiting (the limit is 4096)"}},
		{"nearly full", func(s *apiv1.NodeStatus) {
			s.Disk = &apiv1.DiskSpace{FreeBytes: 5 << 30, SizeBytes: 100 << 30}
		}, command.ExitOK, []string{"paris has only 5.0 GiB of disk space left (5 %)"}},
		{"full in bytes", func(s *apiv1.NodeStatus) {
			s.Disk = &apiv1.DiskSpace{FreeBytes: 1 << 20, SizeBytes: 2 << 20}
		}, command.ExitOK, []string{"paris has only 1.0 MiB of disk space left (50 %)"}},
		{"about to lose its certificate", func(s *apiv1.NodeStatus) {
			s.CertificateEnds = new(time.Now().Add(73 * time.Hour))
		}, command.ExitOK, []string{"paris's node certificate expires in 3 days", "replace the CA", "SIGHUP"}},
		{"without one for the API", func(s *apiv1.NodeStatus) {
			s.HTTPCertificateEnds = new(time.Now().Add(-73 * time.Hour))
		}, command.ExitOK, []string{"paris's API or console certificate expired 3 days ago"}},
		{"well in all that", func(s *apiv1.NodeStatus) {
			s.Consensus.LastContactMs, s.CertificateEnds = new(int64(12)), new(time.Now().Add(1000*time.Hour))
			s.Disk, s.Clock = &apiv1.DiskSpace{FreeBytes: 50 << 30, SizeBytes: 100 << 30}, &apiv1.ClockStatus{Believed: true, LimitMs: 5000}
		}, command.ExitOK, nil},
		{
			"led by another", func(s *apiv1.NodeStatus) { s.Leader = "nice" }, command.ExitOK,
			[]string{"lyon follows lyon (term 3), paris follows nice (term 3)"},
		},
		{
			"another version", func(s *apiv1.NodeStatus) { s.Version = "0.2.0" }, command.ExitOK,
			[]string{"paris runs version 0.2.0, but lyon runs 0.1.0", "Finish the upgrade"},
		},
		{
			"another digest", func(s *apiv1.NodeStatus) { s.State.Digest = strings.Repeat("b", 64) }, command.ExitInternal,
			[]string{
				"lyon and paris differ at index 5000 (aaaaaaaaaaaa, bbbbbbbbbbbb)",
				"licet: The nodes are inconsistent with each other.",
			},
		},
		{
			"wrong clock", func(s *apiv1.NodeStatus) { s.Clock = &apiv1.ClockStatus{Reason: "This node's clock differs."} }, command.ExitOK,
			[]string{
				"paris can't process writes: This node's clock differs.", "next: Correct its clock", "chronyc tracking",
				"not believed",
			},
		},
		{
			"a time that is ahead", func(s *apiv1.NodeStatus) { s.TimeAheadMs = 7_199_000 }, command.ExitOK,
			[]string{"the cluster's time is 2 hours ahead", "`licet cluster set-clock`"},
		},
		{"right clock", func(s *apiv1.NodeStatus) { s.Clock = &apiv1.ClockStatus{Believed: true} }, command.ExitOK, nil},
		{"another digest at another index", func(s *apiv1.NodeStatus) { s.State.Digest, s.State.Index = "b", 4999 }, command.ExitOK, nil},
		{
			"another cluster", func(s *apiv1.NodeStatus) { s.Cluster = "D" }, command.ExitInternal,
			[]string{"paris belongs to cluster D, but lyon belongs to C"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			other := statusOf("paris", "follower", "lyon", 5000, "a")
			tt.other(&other)
			got := runStatus(t, nil, leader, other)
			if got.Code != tt.code {
				t.Errorf("exit %d, want %d: %s%s", got.Code, tt.code, got.Out, got.Err)
			}
			for _, part := range tt.want {
				if !strings.Contains(got.Out+got.Err, part) {
					t.Errorf("%q is not in\n%s%s", part, got.Out, got.Err)
				}
			}
			if tt.want == nil && strings.Contains(got.Out, "next:") {
				t.Errorf("something is wrong: %s", got.Out)
			}
		})
	}
}

func TestStatusWithoutALeader(t *testing.T) {
	got := runStatus(t, []string{"-o", "json"}, statusOf("paris", "candidate", "", 7, "a"), statusOf("nice", "candidate", "", 7, "a"))
	var out struct {
		Nodes []struct {
			Endpoint string
			Status   apiv1.NodeStatus
		}
	}
	err := json.Unmarshal([]byte(got.Out), &out)
	if err != nil || got.Code != command.ExitUnreachable || len(out.Nodes) != 2 || out.Nodes[1].Status.ID != "nice" {
		t.Errorf("got %+v (%v), want exit code 6 and both nodes as JSON", got, err)
	}
	if !strings.HasPrefix(got.Err, `{"code":"no_leader",`) {
		t.Errorf("the error is %s, want the code no_leader", got.Err)
	}
}

// --all asks the members that no endpoint stands for, and each node once.
func TestStatusOfAll(t *testing.T) {
	third := commandtest.NewFake(t, 200, encoded(t, statusOf("nice", "follower", "lyon", 5000, "a")))
	members := fmt.Sprintf(`{"members":[{"id":"lyon","http":"http://elsewhere:1","healthy":true},{"id":"nice","http":%q,"healthy":true},{"id":"gone","healthy":false}]}`,
		third.URL)
	leader := commandtest.NewFake(t, 200, encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")))
	leader.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/status":          leader.Body,
		"/v1/cluster/members": members,
	})
	for _, all := range []bool{false, true} {
		args := []string{"status"}
		if all {
			args = append(args, "--all")
		}
		got := run(t, commandtest.EnvironFor(leader.Server), args...)
		if strings.Contains(got.Out, third.URL) != all || strings.Contains(got.Out, "elsewhere") ||
			got.Code != command.ExitOK || !strings.Contains(got.Out, "licet cluster remove gone") {
			t.Errorf("%v: got %+v, want success, advice on the missing member, and nice only with --all", args, got)
		}
	}
}

func TestStatusCountsAllWithoutALeader(t *testing.T) {
	for members, want := range map[string]string{`[{"id":"lyon"},{"id":"nice"}]`: "1 of 2", "[]": "may have more"} {
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status":          encoded(t, statusOf("lyon", "candidate", "", 7, "a")),
			"/v1/cluster/members": `{"members":` + members + "}",
		})
		if got := run(t, commandtest.EnvironFor(f.Server), "status", "--all"); !strings.Contains(got.Out, want) {
			t.Errorf("got %s, want %q", got.Out, want)
		}
	}
}

// The members tell who is missed, how many more may fail, and whose clock is off.
func TestStatusOfMembers(t *testing.T) {
	members := `{"leader":"lyon","members":[{"id":"lyon","address":"a:1","voter":true,"leader":true,"healthy":true,"version":"1","clock_offset_ms":0},` +
		`{"id":"paris","address":"b:1","voter":true,"leader":false,"healthy":true,"version":"2","clock_offset_ms":-1200},` +
		`{"id":"nice","address":"c:1","voter":true,"leader":false,"healthy":false}]}`
	leader := commandtest.NewFake(t, 200, encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")))
	leader.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/status":          leader.Body,
		"/v1/cluster/members": members,
	})
	for _, args := range [][]string{{"status"}, {"cluster", "members"}} {
		got := run(t, commandtest.EnvironFor(leader.Server), args...)
		for _, want := range []string{
			"licet cluster remove nice", "2 of 3 voters are healthy: if one more fails",
			"paris's clock differs by -1.2 s from", "the limit is 5.0 s",
		} {
			if !strings.Contains(got.Out, want) || got.Code != command.ExitOK {
				t.Errorf("%v: %q is not in\n%+v", args, want, got)
			}
		}
	}
	got := run(t, commandtest.EnvironFor(leader.Server), "cluster", "members")
	if !strings.Contains(got.Out, "the members run 2 different versions") {
		t.Errorf("got %+v, want a warning about two versions", got)
	}
}

// A node that takes connections and is silent hides nothing of what the others say, not even if it is the first one.
func TestStatusBesideASilentNode(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	members := `{"members":[{"id":"nice","voter":true,"healthy":false},{"id":"lyon","voter":true,"healthy":true},{"id":"paris","voter":true,"healthy":true}]}`
	leader := commandtest.NewFake(t, 200, "")
	leader.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/status": encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a")), "/v1/cluster/members": members, "/healthz": "{}",
	})
	endpoints := []string{"LICET_ENDPOINTS=http://" + silent.Addr().String() + "," + leader.URL}
	got := run(t, endpoints, "status")
	for _, want := range []string{
		"2 of 3 voters are healthy: if one more fails", silent.Addr().String() + " is not responding (timed out)",
	} {
		if !strings.Contains(got.Out, want) || got.Code != command.ExitOK {
			t.Errorf("%q is not in\n%+v", want, got)
		}
	}
	if got := run(t, endpoints, "cluster", "members"); got.Code != command.ExitOK || strings.Contains(got.Err, "is not responding") {
		t.Errorf("a command waits for the silent node so long that it says so: %+v", got)
	}
}

func encoded(t *testing.T, s any) string {
	t.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func runStatus(t *testing.T, args []string, nodes ...apiv1.NodeStatus) commandtest.Result {
	t.Helper()
	var endpoints []string
	for _, s := range nodes {
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status":          encoded(t, s),
			"/v1/cluster/members": `{"members":[]}`,
		})
		endpoints = append(endpoints, f.URL)
	}
	return run(t, []string{"LICET_ENDPOINTS=" + strings.Join(endpoints, ",")}, append([]string{"status"}, args...)...)
}

// Nodes that do not take the token are not called silent.
func TestStatusWithAnotherToken(t *testing.T) {
	f := commandtest.NewFake(t, 401, `{"code":"unauthorized","detail":"The bearer token is not one that this node knows."}`)
	got := run(t, []string{"LICET_ENDPOINTS=" + f.URL}, "status", "--all")
	if said := got.Out + got.Err; got.Code != command.ExitUsage || !strings.Contains(said, "All nodes rejected the request.") ||
		!strings.Contains(said, "--token-file") || strings.Contains(said, "No node responded") ||
		strings.Contains(said, "Start the nodes") {
		t.Errorf("got %+v, want a usage error with advice on the token only", got)
	}
}
