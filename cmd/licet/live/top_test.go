package live

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestTop(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	usage := `{"pool":"design","hours":[{"hour":"2026-09-01T08:00:00Z","high_water":9,"denials":{}},{"hour":"2026-09-01T09:00:00Z","high_water":7,"denials":{"pool_full":4,"cap_reached":1}}]}`
	pages := map[string]string{
		"/v1/pools?consistency=stale&limit=1000": `{"pools":[{"definition":{"name":"spare","size":2},"state":"inactive","use":{}},{"definition":{"name":"tokens","size":4},"state":"active","use":{"used":1}},` +
			commandtest.PoolAnswer + `]}`,
		"/v1/cluster/members":                      commandtest.MembersAnswer,
		"/v1/pools/design/usage?consistency=stale": usage,
		"/v1/pools/tokens/usage?consistency=stale": `{"pool":"tokens"}`,
		"/v1/pools/spare/usage?consistency=stale":  `{"pool":"spare"}`,
		"/v1/pools/design/tickets?consistency=stale&front=true&limit=12": `{"tickets":[` +
			commandtest.TicketAnswer + `]}`,
	}
	f.Config.Handler = commandtest.JSONHandler(pages)
	got := run(t, commandtest.EnvironFor(f.Server), "top")
	want := `3 pools, 2 waiting; 3 of 4 nodes are healthy, lyon is the leader; index 0

NODE      ROLE       HEALTHY  BEHIND  LAST CONTACT
bordeaux  voter      yes      0       12 ms
lyon      leader     yes      0       0 ms
nice      non-voter  no       -       -
quimper   replica    yes      0       9 ms

POOL    FULL  USED  SIZE  PEAK  WAITING  DENIED  STATE     FREE  WHY NONE
design  40 %  4     10    9     2        5       active    6     -
tokens  25 %  1     4     -     0        -       active    -     -
spare   0 %   0     2     -     0        -       inactive  -     -

WHO WAITS         CLIENT  POOL    PRODUCT  COUNT  POSITION  ESTIMATED WAIT  SINCE
bob@acme.example  ws-18   design  cad      1      2         about 1m20s     2026-09-01T08:00:00Z
`
	if got.Out != want || got.Err != "" || got.Code != command.ExitOK {
		t.Errorf("%+v, want\n%s", got, want)
	}
	got = run(t, commandtest.EnvironFor(f.Server), "top", "-o", "json")
	if !strings.HasPrefix(got.Out, `{"members":[{`) || strings.Count(got.Out, "\n") != 1 || got.Code != command.ExitOK {
		t.Errorf("top -o json: got %+v, want one line of JSON that starts with the members", got)
	}
	// Who may not see the nodes sees the pools.
	delete(pages, "/v1/cluster/members")
	got = run(t, commandtest.EnvironFor(f.Server), "top")
	if !strings.HasPrefix(got.Out, "3 pools, 2 waiting; index 0\n\nPOOL") || got.Code != command.ExitOK {
		t.Errorf("top without access to the members: got %+v, want the headline and then the pools", got)
	}
}
