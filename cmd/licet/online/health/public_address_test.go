package health

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// The public address leads to lyon. The caller can't reach paris, unless a case changes its address.
func TestThroughThePublicAddress(t *testing.T) {
	const closed = "http://127.0.0.1:1" // another fake could get the port of a closed one
	unconfigured := commandtest.NewFake(t, 200, encoded(t, statusOf("paris", "follower", "lyon", 5000, "a")))
	for _, tt := range []struct {
		command string
		change  func(paris *apiv1.Member)
		code    int
		want    string
	}{
		{command: "doctor", want: "0 warnings, 0 failed"},
		{command: "doctor", want: "ok    address       new connection files contain the public address https://lb"},
		{command: "doctor", want: "responded; the cluster reports 1 more as healthy; lyon is the leader."},
		{command: "status --all", want: "Healthy members behind the public address https://lb: 2 of 2."},
		{
			command: "doctor", change: func(m *apiv1.Member) { m.Site = "paris" },
			want: "warn  address       clients of the public address https://lb won't keep working through a network",
		},
		{
			command: "doctor", change: func(m *apiv1.Member) { m.HTTP = unconfigured.URL },
			want: "warn  address       the public address is https://lb, but node paris has none",
		},
		{
			command: "doctor", change: func(m *apiv1.Member) { m.CertificateEnds = new(time.Now().Add(time.Hour)) },
			want: "warn  certificates  a certificate of node paris expires in",
		},
		{
			command: "doctor", change: func(m *apiv1.Member) { m.Healthy = false },
			code: command.ExitInternal, want: "member paris is not responding to the leader",
		},
	} {
		status := statusOf("lyon", "leader", "lyon", 5000, "a")
		status.PublicURL = "https://lb"
		members := []apiv1.Member{
			{ID: "lyon", Site: "lyon", Voter: true, Healthy: true, Leader: true},
			{ID: "paris", Site: "lyon", Voter: true, Healthy: true, HTTP: closed},
		}
		if tt.change != nil {
			tt.change(&members[1])
		}
		f := commandtest.NewFake(t, 200, "")
		f.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status": encoded(t, status), "/v1/cluster/members": encoded(t, apiv1.MemberList{Members: members}),
		})
		got := run(t, commandtest.EnvironFor(f.Server), strings.Fields(tt.command)...)
		if got.Code != tt.code || !strings.Contains(got.Out, tt.want) {
			t.Errorf("%s: got %+v, want exit code %d and %q", tt.command, got, tt.code, tt.want)
		}
		if tt.change == nil && strings.Contains(got.Out, "next:") {
			t.Errorf("%s reports a problem in a healthy cluster:\n%s", tt.command, got.Out)
		}
	}
}

func TestDoctorWithATokenThatMayNotListMembers(t *testing.T) {
	status := encoded(t, statusOf("lyon", "leader", "lyon", 5000, "a"))
	f := commandtest.NewFake(t, 403, `{"status":403,"code":"forbidden","detail":"Not allowed."}`)
	routes := http.NewServeMux()
	routes.Handle("/", f.Config.Handler)
	routes.Handle("/v1/status", commandtest.JSONHandler(map[string]string{"/v1/status": status}))
	f.Config.Handler = routes
	got := run(t, commandtest.EnvironFor(f.Server), "doctor")
	if !strings.Contains(got.Out, "may not list them") || strings.Contains(got.Out, "no leader") {
		t.Errorf("got %+v, want the members skipped because of the token, not for lack of a leader", got)
	}
}
