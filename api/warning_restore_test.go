package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/queue"
)

// B5, B6
func TestWarningsOfARestore(t *testing.T) {
	users := func(n int) []string { return slices.Repeat([]string{"ann (hq)"}, n) }
	ticket := &queue.Ticket{ID: 7, Ask: &fsmpb.Checkout{Pool: "lab", Product: "rig", User: "bob", Client: "ws"}}
	for want, effects := range map[string]fsm.RestoreEffects{
		"ann (hq), ann (hq).":                 {Readmitted: users(base.NamedAtOnce)},
		"ann (hq) and 1 more.":                {Readmitted: users(base.NamedAtOnce + 1)},
		"(3) return blocked":                  {ReturnBlocked: 3},
		"stay removed: hq. To bring":          {RemovedInstances: []string{"hq"}},
		"license keys and tokens: hq.":        {RevivedInstances: []string{"hq"}},
		"instances: customer Acme.":           {RemovedOwners: []string{"customer Acme"}},
		"7 (bob on ws, for rig in pool lab).": {DroppedTickets: []*queue.Ticket{ticket}},
		"adds 2 tokens":                       {IsNews: true, AddedTokens: 2},
		"after 1970-01-01T00:00:00Z":          {IsNews: true},
	} {
		if got := strings.Join(warnings.OfRestore(&effects, time.Unix(0, 0)), "\n"); !strings.Contains(got, want) {
			t.Errorf("%.200q lacks %q", got, want)
		}
	}
	if got := warnings.OfRestore(new(fsm.RestoreEffects), time.Unix(0, 0)); got != nil {
		t.Errorf("a restore without effects has the warnings %q", got)
	}
}
