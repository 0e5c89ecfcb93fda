//go:build suites && linux

package faults

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// Some faults do little harm until a second fault hits another node, so they are always drawn with one.

const (
	// pairLasts is longer than the jobs' leases, so that a seat can pass to a waiting job during the faults.
	pairLasts = 15 * time.Second
	// progressWithin is how soon after the second fault a quorum must commit a write.
	progressWithin = time.Minute
)

// secondFault hits the leader, or else a follower while the node with the first fault leads.
type secondFault struct {
	name       string
	hitsLeader bool
	do         func(*faultRun, *Node) (heal func())
}

var secondFaults = []secondFault{
	{"dead-leader", true, func(r *faultRun, n *Node) func() {
		n.Kill()
		return func() { r.start(n) }
	}},
	{"isolated-leader", true, func(r *faultRun, n *Node) func() { return r.cut(r.isolated(n, allTraffic)...) }},
	{"restart", false, func(r *faultRun, n *Node) func() {
		r.stop(n)
		r.lasts(2 * time.Second) // long enough for the leader to log it
		r.start(n)
		return func() {}
	}},
}

// Each pair of faults happens once. Random runs also draw these pairs.
func TestFaultPairs(t *testing.T) {
	with, err := failing()
	if err != nil {
		t.Fatal(err)
	}

	for _, kind := range faultTable {
		if !kind.paired {
			continue
		}
		for i, second := range secondFaults {
			t.Run(kind.name+"/"+second.name, func(t *testing.T) {
				draw := rand.New(rand.NewPCG(*faultSeed, uint64(i)))
				plan := &faultPlan{founders: 3, disks: make([]string, 3)}
				plan.fits(&kind, draw)
				plan.faults = []plannedFault{{kind: &kind, second: &second, draw: draw}}
				newFaultTally().run(t, with, *faultSeed, plan)
			})
		}
	}
}

// withSecondFault adds the plan's second fault to a first one. While both last, the jobs that reach their home nodes
// must keep running, and the cluster must make progress if it can.
func withSecondFault(first func(*faultRun, *Node) func()) func(*faultRun, *plannedFault) func() {
	return func(r *faultRun, f *plannedFault) func() {
		n := r.target(f.kind.disk)
		if n == nil {
			return nil
		}
		victim := r.another(n)
		leader := n
		if f.second.hitsLeader {
			leader = victim
		}
		r.makeLeader(leader)
		r.programs.refill(n.Host, victim.Host)
		atHome := r.startJobsAtHome()

		r.say("%s: %s", f.kind.name, n.ID)
		healFirst := first(r, n)
		r.say("%s: %s", f.second.name, victim.ID)
		healSecond := f.second.do(r, victim)

		r.lasts(pairLasts)
		if !f.kind.stallsWrites {
			r.quorumCommits(progressWithin - pairLasts)
		}

		return func() {
			healSecond()
			healFirst()
			r.finishJobsAtHome(atHome)
		}
	}
}

func (r *faultRun) makeLeader(n *Node) {
	Eventually(r.t, n.ID+" leads", func() error {
		if r.leader() == n {
			return nil
		}
		r.lead(n)
		return errors.New("another node leads, or none")
	})
	r.ready(r.in...)
}

// connectedQuorum returns a quorum of running nodes, one of which can connect to all the others. It returns nil if
// there is none.
func (r *faultRun) connectedQuorum() []*Node {
	losses := slices.Concat(slices.Collect(maps.Values(r.cuts))...)
	for _, hub := range r.in {
		reached := slices.DeleteFunc(slices.Clone(r.in), func(n *Node) bool {
			return !n.Running() || slices.ContainsFunc(losses, func(x loss) bool {
				return x.from == hub && x.to == n || x.from == n && x.to == hub
			})
		})
		if hub.Running() && len(reached) > len(r.in)/2 {
			return reached
		}
	}
	return nil
}

// quorumCommits fails if a quorum could make progress, but commits no write in time.
func (r *faultRun) quorumCommits(within time.Duration) {
	var endpoints []string
	for _, n := range r.connectedQuorum() {
		endpoints = append(endpoints, n.URL())
	}
	if endpoints == nil {
		r.say("no quorum is connected")
		return
	}

	patient := r.c.NewClient(client.Options{Endpoints: endpoints, Timeout: within})
	name := fmt.Sprint("pair-", r.draw.Uint32())
	if _, err := patient.CreateInstance(r.t.Context(), "probe", name, apiv1.Quantities{"primary": 1}); err != nil {
		r.t.Fatalf("a quorum is connected, but commits nothing within %s: %v", within, err)
	}
	r.say("the quorum commits")
}

func (r *faultRun) slowFlushes(n *Node) func() {
	r.fuse[n].set(func(d *fuseDisk) { d.slowFlush = time.Second })
	return r.fuse[n].asUsual
}

// shiftClock makes a node's clock a minute fast or slow. Once a second node is gone, neither of the others trusts its
// own clock.
func (r *faultRun) shiftClock(n *Node) func() { return r.setClock(n, 60_000) }

// shortQueue is the limits.queue of a cluster that is to be overloaded.
const shortQueue = 16

// overload sends each node more writes than its queue holds, and slows all disks so that the queues stay full.
func (r *faultRun) overload(*Node) func() {
	ctx, cancel := context.WithCancel(r.t.Context())
	var writers sync.WaitGroup
	var rejected atomic.Int64
	for _, n := range r.in {
		if disk := r.fuse[n]; disk != nil {
			disk.set(func(d *fuseDisk) { d.slowFlush = 150 * time.Millisecond })
		}
		// A second is too short for a retry.
		hasty := r.c.NewClient(client.Options{Endpoints: []string{n.URL()}, Timeout: time.Second})
		for range 5 * shortQueue {
			rest := time.Duration(100+r.draw.IntN(200)) * time.Millisecond
			writers.Go(func() {
				for ctx.Err() == nil {
					_, err := hasty.Renew(ctx, 1, "nobody's", 0)
					if client.CodeOf(err) == apiv1.CodeOverloaded {
						rejected.Add(1)
					}
					pause(ctx, rest)
				}
			})
		}
	}
	Eventually(r.t, "the nodes are overloaded", func() error {
		if count := rejected.Load(); count < 100 {
			return fmt.Errorf("they have rejected only %d writes", count)
		}
		return nil
	})

	return func() {
		cancel()
		writers.Wait()
		for _, disk := range r.fuse {
			disk.asUsual()
		}
	}
}

// blockNewConnections puts a firewall that spares open connections between a node and a follower. If the next election
// needs that link, the doctor must warn of it.
func (r *faultRun) blockNewConnections(n *Node) func() {
	leader := r.c.Leader()
	peers := slices.DeleteFunc(slices.Clone(r.in), func(m *Node) bool { return m == n || m == leader })
	peer := peers[r.draw.IntN(len(peers))]
	heal := r.cut(both(n, peer, newConnections)...)
	if n == leader {
		return heal
	}

	env := []string{"LICET_ENDPOINTS=" + leader.URL(), "LICET_TOKEN_FILE=" + r.c.Path("token")}
	warning := fmt.Sprintf("%s reaches node %s only on an old connection", n.ID, peer.ID)
	for _, command := range []string{"status", "doctor"} { // as in survives
		Eventually(r.t, command+" says that "+warning, func() error {
			if _, out, _ := RunLicet(r.t, env, command); !Contains(out, warning) {
				return fmt.Errorf("it says:\n%s", out)
			}
			return nil
		})
	}
	r.say("the doctor names the link to %s", peer.ID)

	return heal
}

// blockLog restarts a node with a pipe as its output, and fills the pipe. The leader stays the same.
func (r *faultRun) blockLog(n *Node) func() {
	leader := r.c.Leader()
	logPath, pipePath := n.LogPath, n.LogPath+".pipe"
	r.must(syscall.Mkfifo(pipePath, 0o600))
	pipe, err := os.OpenFile(pipePath, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	r.must(err)

	r.stop(n)
	n.LogPath = pipePath
	n.Start()
	n.LogPath = logPath

	var reader sync.WaitGroup
	unblock := sync.OnceFunc(func() { reader.Go(func() { drainPipe(pipe, logPath) }) })
	r.t.Cleanup(unblock) // a failed run needs the log
	r.ready(n)
	r.makeLeader(leader)
	r.must(fillPipe(pipePath))

	return func() {
		unblock()
		r.serves()

		// Later faults read the node's last words as soon as it has ended, so it needs its file back.
		n.Stop()
		reader.Wait()
		r.start(n)
	}
}

// fillPipe writes empty lines until a named pipe takes no more, and removes its name.
func fillPipe(path string) error {
	fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	for err == nil {
		_, err = syscall.Write(fd, []byte("\n"))
	}
	if errors.Is(err, syscall.EAGAIN) {
		err = nil
	}
	return errors.Join(err, syscall.Close(fd), os.Remove(path))
}

// drainPipe appends all but the empty lines to a log, until the node has ended.
func drainPipe(pipe *os.File, logPath string) {
	defer pipe.Close()
	log, err := os.OpenFile(logPath, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return // the test is over
	}
	defer log.Close()

	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		if lines.Text() != "" {
			fmt.Fprintln(log, lines.Text())
		}
	}
}
