package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestRelativeExpiryIsRetriedWithItsTime(t *testing.T) {
	node := commandtest.NewFake(t, http.StatusGatewayTimeout, `{"code":"outcome_unknown","detail":"Unknown."}`)
	create := strings.Fields("token create farm --role auditor --timeout 200ms --expires")
	earliest := time.Now().Add(7*24*time.Hour - time.Second)

	got := run(t, commandtest.EnvironFor(node.Server), append(create, "7d")...)
	advice := regexp.MustCompile(`--request-id \S+ --expires (\S+) \(instead of 7d\)`).FindStringSubmatch(got.Err)
	if got.Code != command.ExitOutcomeUnknown || advice == nil {
		t.Fatalf("%+v", got)
	}
	at, err := time.Parse(time.RFC3339, advice[1])
	if err != nil || at.Before(earliest) || at.After(time.Now().Add(7*24*time.Hour)) {
		t.Errorf("7d is %s, %v", advice[1], err)
	}
	if !strings.Contains(node.Bodies[0], `"expires":"`+advice[1]+`"`) {
		t.Errorf("the advice has %s, but the request was %s", advice[1], node.Bodies[0])
	}

	run.Want(t, command.ExitUsage, "can't be used with --request-id", append(create, "7d", "--request-id", "abc")...)
	run.Want(t, command.ExitUsage, "yesterday is in the past", append(create, "yesterday")...)
	run.Want(t, command.ExitUsage, "7d ago is in the past", append(create, "7d ago")...)
}

func TestAuditListEndsWithItsPeriod(t *testing.T) {
	node := httptest.NewServer(commandtest.JSONHandler(map[string]string{
		"/v1/audit?consistency=stale&from=2027-01-01T00%3A00%3A00Z&limit=1": `{"rows":[{"seq":9}]}`,
		"/v1/audit?before=9&consistency=stale":                              `{"rows":[{"seq":8}]}`,
		"/v1/audit?consistency=stale&from=2026-12-01T00%3A00%3A00Z&limit=2": `{"rows":[{"seq":8},{"seq":9}],"next":9}`,
	}))
	defer node.Close()

	for _, flags := range []string{"--to 2026-12", "--from 2026-12 --to 2026-12 --limit 2"} {
		got := run(t, commandtest.EnvironFor(node), strings.Fields("audit list --stale -o json "+flags)...)
		var list apiv1.AuditList
		err := json.Unmarshal([]byte(got.Out), &list)
		if err != nil || len(list.Rows) != 1 || list.Rows[0].Seq != 8 || list.Next != 0 {
			t.Errorf("%s: %+v", flags, got)
		}
	}
}
