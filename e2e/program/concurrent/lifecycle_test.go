package concurrent

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// longPolls are requests that wait for tickets at one node.
type longPolls struct {
	waiting sync.WaitGroup
	// asked counts the requests that were sent.
	asked atomic.Int64
	mu    sync.Mutex
	// answers are statuses, and what went wrong without one.
	answers map[int]int
	broken  []error
}

// startLongPolls has n requests wait at a node until a ticket moves. It returns when all have been sent.
func startLongPolls(at *Node, ticket uint64, n int) *longPolls {
	p := &longPolls{answers: map[int]int{}}
	sent := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { p.asked.Add(1) }}
	for range n {
		p.waiting.Go(func() {
			status, err := p.wait(httptrace.WithClientTrace(context.Background(), sent),
				fmt.Sprintf("%s/v1/tickets/%d?wait=60", at.URL(), ticket))
			p.mu.Lock()
			defer p.mu.Unlock()
			if err != nil {
				p.broken = append(p.broken, err)
				return
			}
			p.answers[status]++
		})
	}
	Eventually(at.Cluster.T, "all requests are sent", func() error {
		if sent := p.asked.Load(); sent < int64(n) {
			return fmt.Errorf("%d of %d are", sent, n)
		}
		return nil
	})
	return p
}

func (p *longPolls) wait(ctx context.Context, url string) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, "GET", url, http.NoBody)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Authorization", "Bearer "+Token)
	answer, err := RawClient.Do(request)
	if err != nil {
		return 0, err
	}
	return answer.StatusCode, answer.Body.Close()
}

// TestGracefulStop: the leader is told to stop while requests wait for tickets and others write. It ends soon, answers
// who waits, hands leadership over, and no write is lost.
func TestGracefulStop(t *testing.T) {
	t.Parallel()
	c := SeatsCluster(t)
	c.PutContract("load", 1_000_000)
	var ticket uint64
	for i := range 5 {
		a, err := c.Client.Checkout(t.Context(), apiv1.Checkout{
			Pool: "desk", Product: "cad", User: fmt.Sprint("u", i), Client: "ws", Queue: true,
		})
		if err != nil {
			t.Fatal(err)
		}
		if a.Value.Ticket != nil {
			ticket = a.Value.Ticket.ID
		}
	}
	leader := c.Leader()
	polls := startLongPolls(leader, ticket, 50)
	l := c.StartLoad("load", 6, true)
	l.WaitAcknowledged(50)
	// Browsers and Go's client open connections that they then don't need.
	spare, err := net.Dial("tcp", strings.TrimPrefix(leader.URL(), "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer spare.Close()
	began := time.Now()
	leader.Stop()
	took := time.Since(began)
	polls.waiting.Wait()
	// Waiting requests alone would have kept it for a minute, had they not been ended.
	if took > 15*time.Second {
		t.Errorf("the stop took %s", took)
	}
	for status, n := range polls.answers {
		if status != http.StatusOK && status != http.StatusServiceUnavailable {
			t.Errorf("%d of those who waited were answered %d", n, status)
		}
	}
	if len(polls.broken) > 0 || polls.answers[http.StatusOK] == 0 {
		t.Errorf("of 50 who waited, these were answered: %v; not answered: %v", polls.answers, polls.broken)
	}
	next := c.Leader()
	if Contains(leader.Log(), "without transferring leadership") {
		t.Error("the leader kept its office to the end")
	}
	if Contains(leader.Log(), "requests in progress were aborted") {
		t.Error("requests were cut off")
	}
	l.WaitAcknowledged(20)
	t.Logf("the stop took %s; after it %s leads; who waited was answered %v",
		took.Round(time.Millisecond), next.ID, polls.answers)
	leader.Start()
	c.WaitReady()
	l.Check(l.Stop())
}

// TestReload: SIGHUP takes over what can change, names what needs a restart, and keeps everything if
// the new configuration has a fault. The node serves all the while.
func TestReload(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{})
	c.PutContract("load", 1_000_000)
	n := c.Follower()
	l := c.StartLoad("load", 2, true)
	reload := func(config string, says ...string) {
		t.Helper()
		c.Write(n.ID+".yaml", config)
		from := len(n.Log())
		n.MustSignal(syscall.SIGHUP)
		for _, text := range says {
			n.WaitLog(from, text)
		}
	}
	small := map[string]string{"limits.body_bytes": "1KiB", "log.level": "debug", "raft.heartbeat_timeout": "900ms"}
	reload(n.Config(small), "configuration changed", "limits.body_bytes, log.level",
		"need a restart to take effect", "keys=raft.heartbeat_timeout")
	large := `{"contract": "load", "name": "` + strings.Repeat("x", 1200) + `", "allocation": {}}`
	if r := MustAsk(t, "POST", n.URL()+"/v1/instances", large); r.Status != http.StatusRequestEntityTooLarge {
		t.Errorf("a body above the new limit is answered %s", r)
	}
	// The request of before stands in the log now.
	n.WaitLog(0, "[DEBUG]")
	from := len(n.Log())
	reload("node:\n  id: Paris!\n", "reload failed; the previous version stays in use", "what=configuration")
	if Contains(n.Log()[from:], "configuration changed") {
		t.Error("a faulty configuration was taken over")
	}
	if r := MustAsk(t, "POST", n.URL()+"/v1/instances", large); r.Status != http.StatusRequestEntityTooLarge {
		t.Errorf("after a faulty configuration, a body above the limit is answered %s", r)
	}
	reload(n.Config(nil), "configuration changed", "limits.body_bytes, log.level")
	if r := MustAsk(t, "POST", n.URL()+"/v1/instances", large); r.Status == http.StatusRequestEntityTooLarge {
		t.Errorf("a body below the old limit is answered %s", r)
	}
	for _, other := range c.Nodes {
		c.Write(other.ID+".yaml",
			other.Config(map[string]string{
				"cluster.preferred_sites": "[" + n.ID + "]", "autopilot.preferred_after": "1s",
			}))
		other.MustSignal(syscall.SIGHUP)
	}
	Eventually(t, n.ID+", which is preferred now, leads", func() error {
		leader, err := c.LeaderNow()
		if err == nil && leader != n {
			err = fmt.Errorf("%s leads", leader.ID)
		}
		return err
	})
	l.WaitAcknowledged(20)
	l.Check(l.Stop())
}

// TestReplace: a node is killed for good, and one command puts another in its place, which needs a join token. The old one,
// which was down while it was removed, comes back and finds out. A repeat changes nothing.
func TestReplace(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, Setup{
		Nodes: []string{"bordeaux", "lyon", "paris", "quimper"}, Expect: 3,
		Set: map[string]string{"cluster.require_join_token": "true"},
	})
	c.PutContract("load", 1_000_000)
	l := c.StartLoad("load", 3, true)
	old, fresh, asked := c.Leader(), c.Node("quimper"), c.Follower()
	old.Kill()
	Eventually(t, "another node leads", func() error {
		s, err := asked.Status()
		if err == nil && (s.Leader == old.ID || s.Leader == "") {
			err = fmt.Errorf("the leader is %q", s.Leader)
		}
		return err
	})

	fresh.Start()
	fresh.WaitLog(0, "has no join token, and this cluster requires one")
	fresh.Kill()
	out := c.On(asked, "cluster", "join-token", fresh.ID, "--ttl", "5m", "--out", c.Path("join"))
	if !Contains(out, "lets quimper join until") {
		t.Errorf("join-token said %q", out)
	}
	c.Write(fresh.ID+".yaml", fresh.Config(map[string]string{"cluster.join_token_file": "join"}))
	replaced := make(chan string, 1)
	go func() {
		code, out, errs := RunLicet(t,
			[]string{"LICET_ENDPOINTS=" + asked.URL(), "LICET_TOKEN_FILE=" + c.Path("token")}, "cluster", "replace",
			old.ID, fresh.ID)
		replaced <- fmt.Sprintf("%d %s%s", code, out, errs)
	}()
	fresh.Start()
	ctx, cancel := context.WithTimeout(t.Context(), Patience)
	defer cancel()
	select {
	case said := <-replaced:
		if !strings.HasPrefix(said, "0 quimper has replaced "+old.ID) {
			t.Fatalf("replace said %s", said)
		}
	case <-ctx.Done():
		t.Fatal("replace does not end")
	}
	if m, err := c.Member(fresh.ID); err != nil || !m.Voter {
		t.Errorf("the new member is %+v (%v)", m, err)
	}
	if out := c.On(asked, "cluster", "replace", old.ID, fresh.ID); !Contains(out, "nothing was removed") {
		t.Errorf("a repeat said %q", out)
	}

	from := len(old.Log())
	old.Start()
	Eventually(t, old.ID+" has ended by itself", old.EndedOrNot)
	if code := old.ExitCode(); code != 8 {
		t.Errorf("the removed node ended with exit code %d instead of 8", code)
	}
	if !Contains(old.Log()[from:], "was removed from the cluster, according to leader") {
		t.Error("the log does not say why the node ended")
	}
	code, _, errs := RunLicet(t, nil, "server", "--config", c.Path(old.ID+".yaml"))
	if code != 8 || !Contains(errs, "next: Don't restart the node with this data.") {
		t.Errorf("started once more, it ended with exit code %d:\n%s", code, errs)
	}
	l.WaitAcknowledged(20)
	l.Check(l.Stop())
	if Contains(fresh.Log(), "licet-join-v1.") {
		t.Error("the log has a join token")
	}
}
