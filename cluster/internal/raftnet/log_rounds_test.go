package raftnet

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/logfilter"
)

// A node that is isolated for an hour logs each election message once, not thousands of times.
// Other messages are always logged.
func TestRoundLog(t *testing.T) {
	var out bytes.Buffer
	now := time.Now()
	l := newElectionLog(hclog.New(&hclog.LoggerOptions{Level: hclog.Info, Output: &out, DisableTime: true}))
	l.filter = logfilter.NewFilter(func() time.Time { return now })
	for range 3600 {
		l.Warn("Election timeout reached, restarting election")
		l.Info("entering candidate state", "term", 3)
		now = now.Add(time.Second)
	}
	l.Warn("heartbeat timeout reached, starting election")
	l.Warn("heartbeat timeout reached, starting election")
	l.Info("pipelining replication", "peer", "lyon")
	now = now.Add(2 * time.Minute)
	l.Warn("Election timeout reached, restarting election")
	got := strings.Count(out.String(), "\n")
	if got != 5 || strings.Count(out.String(), "[INFO]") != 1 {
		t.Errorf("%d lines:\n%s", got, out.String())
	}
}
