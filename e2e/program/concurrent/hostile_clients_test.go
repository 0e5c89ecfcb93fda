package concurrent

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
	"github.com/licet/licet/e2e/seed"
)

const (
	// hostileRounds are phases undisturbed, disturbed, undisturbed, each with so many checkouts and check-ins, or as
	// many as the machine does in the time of a phase.
	hostileRounds, hostileOps, hostilePhase = 3, 100, 1500 * time.Millisecond
	// hostilePace is between two attempts of one hostile client. The load is bounded, because on two cores whoever
	// takes all of the processor slows everybody, whatever the nodes do.
	hostilePace = 100 * time.Millisecond
	// undisturbedFactor is what hostile clients may make of a p99, unless it is below latencyFloor.
	undisturbedFactor, latencyFloor = 3, 50 * time.Millisecond
)

// TestHostileClients: while others send garbage, half handshakes, replayed frames, wrong tokens and floods to all ports
// of all nodes, each request of a well-behaved client succeeds; nothing of the others is left in state or nodes.
func TestHostileClients(t *testing.T) {
	// Limits that so few hostile clients reach, and the well-behaved one does not.
	c := SeatsClusterOf(t, Setup{Set: map[string]string{
		"limits.rate_principal": "500", "limits.rate_principal_burst": "500", "limits.rate_unknown": "5",
		"limits.rate_unknown_burst": "5",
	}})
	c.PutContract("load", 30)
	MustRun(t, "cluster", "tls", "client", "desk", "--dir", c.Dir)
	hostileToken := c.ClientToken("hostile", apiv1.TokenCreation{Pools: []string{"busy"}})
	recorded := record(c)
	// From the same address: whoever guesses there does not lock out who has an API token.
	well, err := c.As(c.ClientToken("well", apiv1.TokenCreation{Pools: []string{"busy"}})).At(c.Follower().URL())
	if err != nil {
		t.Fatal(err)
	}
	before, contents := readVitals(c), c.Contents()

	calm, disturbed := new(latencies), new(latencies)
	for range hostileRounds {
		calm.run(t, well)
		stop := disturb(c, hostileToken, recorded)
		disturbed.run(t, well)
		stop()
		calm.run(t, well)
	}
	t.Logf("p99 of a well-behaved client, median of rounds: %s undisturbed, %s beside hostile clients", calm.p99(), disturbed.p99())
	if limit := max(undisturbedFactor*calm.p99(), latencyFloor); *Timed && disturbed.p99() > limit {
		t.Errorf("%s beside hostile clients is more than %s", disturbed.p99(), limit)
	}
	recovered(c, before)
	if after := c.Contents(); after != contents {
		t.Errorf("the state has changed to\n%s\nfrom\n%s", after, contents)
	}
	if left := c.Open("busy"); len(left.Leases)+len(left.Tickets) > 0 {
		t.Errorf("left in the pool: %s", left)
	}
	for _, n := range c.Nodes {
		_, text := n.Scrape(Token)
		if !strings.Contains(text, `licet_refused_total{kind="rate_principal"}`) ||
			!strings.Contains(text, `licet_refused_total{kind="rate_unknown"}`) {
			t.Errorf("%s has refused nobody for asking too often", n.ID)
		}
	}
}

// latencies are the times of each round's requests.
type latencies struct{ rounds [][]time.Duration }

// run has a client check out and in; none of its requests fails.
func (l *latencies) run(t *testing.T, well *client.Client) {
	t.Helper()
	var took []time.Duration
	for i, end := 0, time.Now().Add(hostilePhase); i < hostileOps && (i < 5 || time.Now().Before(end)); i++ {
		began := time.Now()
		a, err := well.Checkout(t.Context(),
			apiv1.Checkout{Pool: "busy", Product: "cad", User: fmt.Sprint("well-", i), Client: "ws"})
		if err == nil {
			_, err = well.Return(t.Context(), a.Value.Lease.ID, a.Value.Lease.Handle)
		}
		if err != nil {
			t.Fatalf("a well-behaved request: %v", err)
		}
		took = append(took, time.Since(began)/2)
	}
	slices.Sort(took)
	l.rounds = append(l.rounds, took)
}

func (l *latencies) p99() time.Duration {
	var all []time.Duration
	for _, r := range l.rounds {
		all = append(all, r[len(r)*99/100])
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// vitals are what a node has open, by its own account.
type vitals struct{ goroutines, files, memory float64 }

func readVitals(c *Cluster) map[*Node]vitals {
	c.T.Helper()
	all := make(map[*Node]vitals)
	for _, n := range c.Nodes {
		var text string
		Eventually(c.T, n.ID+" tells its figures", func() error {
			var status int
			status, text = n.Scrape(Token)
			if status != http.StatusOK {
				return fmt.Errorf("%d %s", status, text)
			}
			return nil
		})
		figure := func(name string) float64 {
			for line := range strings.Lines(text) {
				if value, ok := strings.CutPrefix(line, name+" "); ok {
					x, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
					if err != nil {
						c.T.Fatal(err)
					}
					return x
				}
			}
			return 0
		}
		// The resident memory would include the race detector's own, which grows with the heap and never shrinks.
		memory := figure("go_memstats_sys_bytes") - figure("go_memstats_heap_released_bytes")
		if memory <= 0 {
			c.T.Fatalf("%s doesn't report its memory", n.ID)
		}
		all[n] = vitals{figure("go_goroutines"), figure("process_open_fds"), memory}
	}
	return all
}

// lateGarbage is what a node may have more in memory than before without keeping any of it: its heap grows up to 128
// MiB before it is collected.
const lateGarbage = 160 << 20

// recovered waits until the nodes have no more open than before, but for what comes and goes.
func recovered(c *Cluster, before map[*Node]vitals) {
	c.T.Helper()
	Eventually(c.T, "goroutines, files and memory are as before", func() error {
		for n, now := range readVitals(c) {
			was := before[n]
			if now.goroutines > was.goroutines+20 || now.files > was.files+20 || now.memory > was.memory+lateGarbage {
				return fmt.Errorf("%s: %+v, before %+v", n.ID, now, was)
			}
		}
		return nil
	})
}

// recording is what others have sent before.
type recording struct {
	// packets and streams are of gossip, which is encrypted; node are the bytes of a node's TLS connection, with what
	// it sent in it.
	packets, streams [][]byte
	node             [][]byte
}

// record stands in for a node that is down and keeps what the others send to it, and what a node's own certificate
// sends.
func record(c *Cluster) *recording {
	t := c.T
	t.Helper()
	r := new(recording)
	for _, protocol := range []string{"h2", "licet-raft/1"} {
		r.node = append(r.node, c.RecordNode(protocol))
	}
	down := c.Follower()
	// Not Stop: who leaves is not asked for any more.
	down.Kill()
	packets, err := net.ListenPacket("udp", down.At(down.GossipPort))
	if err != nil {
		t.Fatal(err)
	}
	defer packets.Close()
	streams, err := net.Listen("tcp", down.At(down.GossipPort))
	if err != nil {
		t.Fatal(err)
	}
	defer streams.Close()
	got := make(chan []byte, 1000)
	go func() {
		for {
			c, err := streams.Accept()
			if err != nil {
				return
			}
			_ = c.SetReadDeadline(time.Now().Add(2 * time.Second))
			text, _ := io.ReadAll(c)
			_ = c.Close()
			select {
			case got <- text:
			default:
			}
		}
	}()
	buffer := make([]byte, 64<<10)
	for len(r.packets) < 3 {
		if err := packets.SetReadDeadline(time.Now().Add(Patience)); err != nil {
			t.Fatal(err)
		}
		n, _, err := packets.ReadFrom(buffer)
		if err != nil {
			t.Fatalf("nobody gossips with a node that was stopped: %v", err)
		}
		r.packets = append(r.packets, slices.Clone(buffer[:n]))
	}
	// The others try TCP when UDP is not answered; if they do not in time, there is less to replay.
	select {
	case text := <-got:
		r.streams = append(r.streams, text)
	case <-time.After(2 * time.Second):
	}
	_ = streams.Close()
	_ = packets.Close()
	down.Start()
	c.WaitReady(down)
	return r
}

// disturb has hostile clients at all ports of all nodes until it is stopped.
func disturb(c *Cluster, bearer string, r *recording) (stop func()) {
	done := make(chan struct{})
	var all sync.WaitGroup
	var attempts atomic.Int64
	for _, n := range c.Nodes {
		for _, attack := range attacks(c, n, bearer, r) {
			all.Go(func() {
				tick := time.NewTicker(hostilePace)
				defer tick.Stop()
				for {
					select {
					case <-done:
						return
					case <-tick.C:
						attack()
						attempts.Add(1)
					}
				}
			})
		}
	}
	return func() {
		close(done)
		all.Wait()
		c.T.Logf("%d hostile attempts", attempts.Load())
	}
}

// attacks are what hostile clients do to one node, each once. How it answers is not looked at here.
func attacks(c *Cluster, n *Node, bearer string, r *recording) []func() {
	var noise [][]byte
	for _, bytes := range HostileBytes() {
		noise = append(noise, bytes[:min(len(bytes), 64<<10)])
	}
	draw := seed.Rand(n.ID)
	ports := []int{n.HTTPPort, n.Port, n.GossipPort}
	any := func(list [][]byte) []byte {
		if len(list) == 0 {
			return nil
		}
		return list[draw.IntN(len(list))]
	}
	desk, err := tls.LoadX509KeyPair(c.Path("client-desk.pem"), c.Path("client-desk-key.pem"))
	if err != nil {
		c.T.Fatal(err)
	}
	request := func(method, path, body, token string) {
		if q, err := http.NewRequest(method, n.URL()+path, strings.NewReader(body)); err == nil {
			q.Header.Set("Authorization", "Bearer "+token)
			q.Header.Set("Content-Type", "application/json")
			if a, err := RawClient.Do(q); err == nil {
				_, _ = io.Copy(io.Discard, a.Body)
				_ = a.Body.Close()
			}
		}
	}
	item := `{"check_in":{"lease":1,"handle":"stolen"}}`
	bulk := `{"items":[` + strings.Repeat(item+",", 499) + item + `]}`
	return []func(){
		func() { throw("tcp", Loopback(ports[draw.IntN(len(ports))]), any(noise)) },
		// Half a handshake, a body that never comes, a length beyond everything, a frame of gossip of 4 GiB.
		func() { throw("tcp", Loopback(n.Port), []byte{0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00}) },
		func() {
			throw("tcp", Loopback(n.HTTPPort),
				[]byte("POST /v1/bulk HTTP/1.1\r\nHost: x\r\nContent-Length: 9223372036854775807\r\n\r\n{"))
		},
		func() {
			throw("tcp", Loopback(n.GossipPort), append([]byte{10, 0xff, 0xff, 0xff, 0xff}, any(noise)...))
		},
		func() { throw("udp", Loopback(n.GossipPort), any(noise)) },
		func() { throw("udp", Loopback(n.GossipPort), any(r.packets)) },
		func() { throw("tcp", Loopback(n.GossipPort), any(r.streams)) },
		func() { throw("tcp", Loopback(n.Port), any(r.node)) },
		func() {
			conn, err := tls.DialWithDialer(&net.Dialer{Timeout: time.Second}, "tcp", Loopback(n.Port), &tls.Config{
				InsecureSkipVerify: true, Certificates: []tls.Certificate{desk}, NextProtos: []string{"h2"},
			})
			if err == nil {
				_ = conn.Close()
			}
		},
		func() { request("GET", "/v1/status", "", "guess-"+strconv.Itoa(draw.Int())) },
		func() { request("POST", "/v1/bulk", bulk, bearer) },
		func() { request("POST", "/v1/leases/1/renew", `{"handle":"stolen"}`, bearer) },
		func() { flood(Loopback(n.HTTPPort), 20) },
	}
}

// throw writes and waits a moment for an answer.
func throw(network, address string, data []byte) {
	c, err := net.DialTimeout(network, address, time.Second)
	if err != nil {
		return
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(100 * time.Millisecond))
	if _, err := c.Write(data[:min(len(data), 64<<10)]); err == nil && network == "tcp" {
		_, _ = c.Read(make([]byte, 256))
	}
}

// flood opens connections and says nothing.
func flood(address string, n int) {
	var open []net.Conn
	for range n {
		if c, err := net.DialTimeout("tcp", address, time.Second); err == nil {
			open = append(open, c)
		}
	}
	for _, c := range open {
		_ = c.Close()
	}
}
