//go:build suites && linux

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// Each fault that leaves a node half working hits the leader once. Random runs also draw these faults.
func TestFaultHalfBroken(t *testing.T) {
	with, err := failing()
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range faultTable {
		if kind.diagnosis == "" {
			continue
		}
		t.Run(kind.name, func(t *testing.T) {
			draw := rand.New(rand.NewPCG(*faultSeed, 0))
			plan := &faultPlan{founders: 3, disks: make([]string, 3)}
			plan.fits(&kind, draw)
			plan.faults = []plannedFault{{kind: &kind, draw: draw, hitsLeader: true}}
			newFaultTally().run(t, with, *faultSeed, plan)
		})
	}
}

// survives checks that the doctor blames only this node, and that another one leads and serves during the fault.
func (r *faultRun) survives(n *Node, diagnosis string) {
	other := r.another(n)
	env := []string{"LICET_ENDPOINTS=" + other.URL(), "LICET_TOKEN_FILE=" + r.c.Path("token")}
	blame := regexp.MustCompile(`(\w+) ` + diagnosis)
	// The doctor reads each of the load's instances, so the quicker status does the waiting.
	for _, command := range []string{"status", "doctor"} {
		Eventually(r.t, command+" names "+n.ID, func() error {
			_, out, _ := RunLicet(r.t, env, command)
			if found := blame.FindAllStringSubmatch(out, -1); len(found) != 1 || found[0][1] != n.ID {
				return fmt.Errorf("it says:\n%s", out)
			}
			return nil
		})
	}
	r.say("the doctor names %s", n.ID)

	hasty := r.c.NewClient(client.Options{Endpoints: []string{other.URL()}, Timeout: 2 * time.Second})
	Eventually(r.t, "the healthy quorum serves", func() error {
		if status, err := other.Status(); err != nil || status.Leader == n.ID {
			return fmt.Errorf("%s may still lead (%v)", n.ID, err) //nolint:errorlint // err may be nil
		}
		name := fmt.Sprint("half-", r.draw.Uint32())
		_, err := hasty.CreateInstance(r.t.Context(), "probe", name, map[string]uint64{"primary": 1})
		return err
	})
	r.say("the healthy quorum serves")
}

// overloadDisk delays only the flushes. With a delay for each page, a large batch would take so long that the node
// stops.
func (r *faultRun) overloadDisk(n *Node) func() {
	r.fuse[n].set(func(d *fuseDisk) { d.slowFlush = 600 * time.Millisecond })
	return r.fuse[n].asUsual
}

// starve lets a node run just often enough for its heartbeats.
func (r *faultRun) starve(n *Node) func() {
	ctx, cancel := context.WithCancel(r.t.Context())
	var throttle sync.WaitGroup
	throttle.Go(func() {
		for ctx.Err() == nil {
			suspend(n, true)
			pause(ctx, 390*time.Millisecond)
			suspend(n, false)
			pause(ctx, 10*time.Millisecond)
		}
	})
	return func() { cancel(); throttle.Wait() }
}

// dropLargePackets also makes a large write, because the other requests fit into small packets.
func (r *faultRun) dropLargePackets(n *Node) func() {
	contract := ContractYAML("large", 1, 1) + "products:\n"
	for i := range 50 {
		contract += fmt.Sprintf("  product-%d: {model: floating, quantity: 1}\n", i)
	}
	heal := r.cut(r.isolated(n, largePackets)...)
	_, err := r.c.Leader().Probe.PutContract(r.t.Context(), r.c.Sign(contract))
	r.say("a large write ends with %v", err)
	return heal
}

// loseDNS also restarts the node, so that it has to dial.
func (r *faultRun) loseDNS(n *Node) func() {
	r.c.Write(n.ID+".hosts", "")
	r.stop(n)
	r.start(n)
	r.ready(n)
	return func() { writeHosts(n) }
}

// useNames makes a node known by a name, and gives it a hosts file of its own that stands in for DNS.
func useNames(n *Node) {
	const script = `mount --bind "$0" /etc/hosts && mount --bind /dev/null /etc/resolv.conf && exec "$@"`
	n.HostName = n.ID + ".test"
	writeHosts(n)
	private := []string{"unshare", "--mount", "sh", "-c", script, n.Cluster.Path(n.ID + ".hosts")}
	n.Host.Enter = slices.Concat(n.Host.Enter, private)
}

func writeHosts(n *Node) {
	var hosts []byte
	for _, m := range n.Cluster.Nodes {
		hosts = fmt.Appendf(hosts, "%s %s.test\n", m.Host.Address, m.ID)
	}
	n.Cluster.Write(n.ID+".hosts", string(hosts))
}
