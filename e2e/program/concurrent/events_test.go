package concurrent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// follower follows the events of a cluster in a goroutine.
type follower struct {
	mu   sync.Mutex
	rows []apiv1.AuditRow
	// ended has a value once nothing comes any more, and why.
	ended chan error
}

func follow(ctx context.Context, c *Cluster, cl *client.Client, f client.EventFilter) *follower {
	x := &follower{ended: make(chan error, 1)}
	go func() {
		for row, err := range cl.Events(ctx, f) {
			if err != nil {
				x.ended <- err
				return
			}
			x.mu.Lock()
			x.rows = append(x.rows, row)
			x.mu.Unlock()
		}
		x.ended <- nil
	}()
	return x
}

// reached returns the events once there is one of a number.
func (x *follower) reached(t *testing.T, last uint64) []apiv1.AuditRow {
	t.Helper()
	Eventually(t, fmt.Sprintf("event %d comes", last), func() error {
		x.mu.Lock()
		defer x.mu.Unlock()
		if n := len(x.rows); n == 0 || x.rows[n-1].Seq < last {
			return fmt.Errorf("there are %d events", n)
		}
		return nil
	})
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.rows)
}

// TestEventsSurviveTheLeader: the node whose events are followed leads, and is killed under writes; so is the next one.
// The events are the rows of the audit trail, each once and in their order, for the client and for the command line,
// which ends well when it is interrupted.
func TestEventsSurviveTheLeader(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 1_000_000)
	l := c.StartLoad("load", 4, true)
	lines, p := followByCommand(t, c)
	first := uint64(0)
	leader := c.Leader()
	at := slices.Index(c.Endpoints(), leader.URL())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	x := follow(ctx, c, c.NewClient(client.Options{Endpoints: Rotate(c.Endpoints(), at)}),
		client.EventFilter{After: &first})
	x.reached(t, 10)
	for range 2 {
		leader := c.Leader()
		l.WaitAcknowledged(50)
		leader.Kill()
		l.WaitAcknowledged(50)
		leader.Start()
		c.WaitReady(leader)
	}
	l.Stop()
	want := trail(c)
	last := want[len(want)-1].Seq
	same(t, "the client's", x.reached(t, last), want)
	cancel()
	if err := <-x.ended; err != nil {
		t.Errorf("the events ended with %v", err)
	}
	var printed []apiv1.AuditRow
	Eventually(t, "all events are printed", func() error {
		var err error
		if printed, err = readEvents(lines); err == nil && (len(printed) == 0 || printed[len(printed)-1].Seq < last) {
			err = errors.New("the last is missing")
		}
		return err
	})
	same(t, "the command's", printed, want)
	if err := p.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if code := p.ExitCode(); code != 0 {
		t.Errorf("after SIGINT: exit code %d", code)
	}
}

// followByCommand has `licet audit events` write into a file.
func followByCommand(t *testing.T, c *Cluster) (file string, p *Process) {
	t.Helper()
	out, err := os.Create(c.Path("events"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd := exec.Command(Program, "audit", "events", "--since", "0", "-o", "json")
	cmd.Stdout, cmd.Stderr = out, out
	p, err = StartProcess("licet audit events", cmd, "LICET_ENDPOINTS="+strings.Join(c.Endpoints(), ","),
		"LICET_TOKEN_FILE="+c.Path("token"))
	if err != nil {
		t.Fatal(err)
	}
	return out.Name(), p
}

func readEvents(file string) (rows []apiv1.AuditRow, err error) {
	text, err := os.ReadFile(file)
	for line := range strings.Lines(string(text)) {
		var row apiv1.AuditRow
		if err := json.Unmarshal([]byte(line), &row); err != nil {
			return nil, fmt.Errorf("%.300s: %w", line, err)
		}
		rows = append(rows, row)
	}
	return rows, err
}

// trail is the whole audit trail.
func trail(c *Cluster) (rows []apiv1.AuditRow) {
	c.T.Helper()
	for row, err := range c.Client.AllAuditRows(c.T.Context(), client.AuditPage{Limit: 1000}) {
		if err != nil {
			c.T.Fatal(err)
		}
		rows = append(rows, row)
	}
	return rows
}

// same holds events against the rows that they are, each once and in their order.
func same(t *testing.T, whose string, events, rows []apiv1.AuditRow) {
	t.Helper()
	// What the cluster does on its own may come after the rows were read.
	events = events[:min(len(events), len(rows))]
	if len(events) != len(rows) {
		t.Errorf("%s events are %d instead of %d", whose, len(events), len(rows))
	}
	for i, e := range events {
		// Of a row its place is told, which depends on when it is asked for.
		row := rows[i]
		e.Event, e.Result, e.Source, row.Source = "", nil, "", ""
		if got, want := fmt.Sprintf("%+v", e), fmt.Sprintf("%+v", row); got != want {
			t.Fatalf("%s event %d is\n%s\ninstead of\n%s", whose, i+1, got, want)
		}
	}
}
