//go:build suites && linux

package faults

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// Disks of nodes in fault runs.
const (
	machineDisk = "machine" // that of the machine
	smallDisk   = "small"   // a tmpfs
	ownDisk     = "own"     // ext4 in a file
	orderedDisk = "ordered" // served by this process, see fuseDisk
)

// faultKind is something that can go wrong.
type faultKind struct {
	name string
	// disk is the one that a node must have for it, everywhere whether all must.
	disk       string
	everywhere bool
	// proxied: it is done by a proxy before a node.
	proxied bool
	// named: nodes know each other by host names.
	named bool
	// diagnosis is what the doctor must say after the node's id, while the other nodes serve.
	diagnosis string
	// often: nodes take snapshots soon.
	often bool
	// alone: nothing else goes on meanwhile. replaces: it may take a fresh node, of which a run has two.
	alone, replaces bool
	// paired: the plan adds one of secondFaults.
	paired bool
	// stallsWrites: with its second fault, even a connected quorum may commit nothing.
	stallsWrites bool
	// settings are those that all nodes need for it.
	settings map[string]string
	// do makes it happen, and returns what ends it; nil if there is nothing that it could happen to.
	do func(*faultRun, *plannedFault) (heal func())
}

// faultTable has a row for each kind of fault.
var faultTable = []faultKind{
	// Processes.
	{name: "kill", do: onNode("", func(r *faultRun, n *Node) func() { n.Kill(); return func() { r.start(n) } })},
	{name: "kill-majority", do: func(r *faultRun, _ *plannedFault) func() { return r.killMany(len(r.in)/2 + 1) }},
	{name: "kill-all", do: func(r *faultRun, _ *plannedFault) func() { return r.killMany(len(r.in)) }},
	{name: "stop", do: onNode("", func(r *faultRun, n *Node) func() { r.stop(n); return func() { r.start(n) } })},
	{name: "rolling-restart", alone: true, do: (*faultRun).restartAll},
	{name: "pause", do: onNode("", func(_ *faultRun, n *Node) func() {
		suspend(n, true)
		return func() { suspend(n, false) }
	})},
	{name: "stutter", do: onNode("", (*faultRun).stutter)},
	// Links: packets are dropped.
	{name: "cut", do: onNode("", func(r *faultRun, n *Node) func() { return r.cut(r.isolated(n, allTraffic)...) })},
	{name: "cut-in", do: onNode("", func(r *faultRun, n *Node) func() { return r.cut(r.oneWay(n, true)...) })},
	{name: "cut-out", do: onNode("", func(r *faultRun, n *Node) func() { return r.cut(r.oneWay(n, false)...) })},
	{name: "cut-link", do: onNode("", func(r *faultRun, n *Node) func() { return r.cut(both(n, r.another(n), allTraffic)...) })},
	{name: "cut-all", do: (*faultRun).cutAll},
	{name: "split", do: (*faultRun).split},
	{name: "flap", do: onNode("", (*faultRun).flap)},
	{name: "cut-gossip", do: (*faultRun).cutGossip},
	{name: "cut-node-port", do: onNode("", func(r *faultRun, n *Node) func() { return r.cut(r.isolated(n, nodeTraffic)...) })},
	{name: "loss", do: onNode("", func(r *faultRun, n *Node) func() {
		return r.cut(r.some(r.isolated(n, allTraffic), 10+r.draw.IntN(40))...)
	})},
	{name: "loss-everywhere", do: func(r *faultRun, _ *plannedFault) func() {
		return r.cut(r.some(r.everywhere(allTraffic), 5+r.draw.IntN(20))...)
	}},
	// Connections: a proxy is between.
	{name: "delay", proxied: true, do: poisoned(func(r *faultRun) toxic {
		return toxic{"latency", map[string]int64{"latency": 5 + r.draw.Int64N(300), "jitter": r.draw.Int64N(100)}}
	})},
	{name: "slow-link", proxied: true, do: poisoned(func(r *faultRun) toxic {
		return toxic{"bandwidth", map[string]int64{"rate": 2 + r.draw.Int64N(124)}}
	})},
	{name: "reset", proxied: true, do: poisoned(func(r *faultRun) toxic {
		return toxic{"reset_peer", map[string]int64{"timeout": r.draw.Int64N(300)}}
	})},
	{name: "slices", proxied: true, do: poisoned(func(r *faultRun) toxic {
		return toxic{"slicer", map[string]int64{"average_size": 1 + r.draw.Int64N(100), "size_variation": 1, "delay": r.draw.Int64N(2000)}}
	})},
	{name: "stalled-link", proxied: true, do: poisoned(func(*faultRun) toxic { return toxic{"timeout", map[string]int64{"timeout": 0}} })},
	{name: "cut-in-the-middle", proxied: true, do: poisoned(func(r *faultRun) toxic {
		return toxic{"limit_data", map[string]int64{"bytes": 500 + r.draw.Int64N(60_000)}}
	})},
	// Disks.
	{name: "disk-full", disk: smallDisk, do: onNode(smallDisk, (*faultRun).fillDisk)},
	{name: "disk-frozen", disk: ownDisk, do: freezeDisk},
	{name: "disk-error", disk: ownDisk, alone: true, replaces: true, do: onNode(ownDisk, (*faultRun).breakDisk)},
	{name: "disk-gone", disk: ownDisk, alone: true, replaces: true, do: onNode(ownDisk, func(r *faultRun, n *Node) func() {
		shutDownDisk(n)
		return r.loses(n, "input/output error")
	})},
	{name: "write-fails", disk: orderedDisk, alone: true, replaces: true, do: onNode(orderedDisk, func(r *faultRun, n *Node) func() {
		torn := r.draw.IntN(2) == 0
		r.fuse[n].set(func(d *fuseDisk) { d.writes, d.torn = syscall.EIO, torn })
		return r.loses(n, "input/output error")
	})},
	{name: "fsync-fails", disk: orderedDisk, alone: true, replaces: true, do: onNode(orderedDisk, func(r *faultRun, n *Node) func() {
		r.fuse[n].set(func(d *fuseDisk) { d.flushes = syscall.EIO })
		return r.loses(n, "input/output error")
	})},
	{name: "read-only", disk: orderedDisk, do: onNode(orderedDisk, func(r *faultRun, n *Node) func() {
		r.fuse[n].set(func(d *fuseDisk) { d.writes = syscall.EROFS })
		return r.mends(n, "read-only file system")
	})},
	{name: "write-without-room", disk: orderedDisk, do: onNode(orderedDisk, func(r *faultRun, n *Node) func() {
		torn := r.draw.IntN(2) == 0
		r.fuse[n].set(func(d *fuseDisk) { d.writes, d.torn = syscall.ENOSPC, torn })
		return r.mends(n, "no space left on device")
	})},
	{name: "disk-hangs", disk: orderedDisk, do: hangDisk},
	{name: "slow-disk", disk: orderedDisk, do: onNode(orderedDisk, func(r *faultRun, n *Node) func() {
		slow := time.Duration(5+r.draw.IntN(150)) * time.Millisecond
		r.fuse[n].set(func(d *fuseDisk) { d.slow = slow })
		return r.fuse[n].asUsual
	})},
	{name: "power-loss", disk: orderedDisk, do: onNode(orderedDisk, func(r *faultRun, n *Node) func() { return r.losePower(n) })},
	{name: "power-loss-of-all", disk: orderedDisk, everywhere: true, alone: true, do: (*faultRun).loseAllPower},
	// Nodes that half work.
	{
		name: "overloaded-disk", disk: orderedDisk, alone: true, diagnosis: "has a slow disk",
		do: onNode(orderedDisk, (*faultRun).overloadDisk),
	},
	{name: "starved", alone: true, diagnosis: "is starved", do: onNode("", (*faultRun).starve)},
	{name: "small-mtu", alone: true, diagnosis: "accepts.*large packets", do: onNode("", (*faultRun).dropLargePackets)},
	{name: "lost-dns", named: true, alone: true, diagnosis: "can't look up", do: onNode("", (*faultRun).loseDNS)},
	// Pairs of faults.
	{name: "slow-voter", disk: orderedDisk, alone: true, paired: true, do: withSecondFault((*faultRun).slowFlushes)},
	{name: "blocked-log", alone: true, paired: true, do: withSecondFault((*faultRun).blockLog)},
	{name: "firewall", alone: true, paired: true, do: withSecondFault((*faultRun).blockNewConnections)},
	{name: "shifted-clock", alone: true, paired: true, stallsWrites: true, do: withSecondFault((*faultRun).shiftClock)},
	{
		name: "overload", disk: orderedDisk, everywhere: true, alone: true, paired: true, stallsWrites: true,
		settings: map[string]string{"limits.queue": fmt.Sprint(shortQueue)}, do: withSecondFault((*faultRun).overload),
	},
	// Files of a node that is stopped.
	{name: "damaged-log", alone: true, replaces: true, do: onNode("", func(r *faultRun, n *Node) func() { return r.damage(n, damageLog) })},
	{
		name: "damaged-snapshot", often: true, alone: true, replaces: true,
		do: onNode("", func(r *faultRun, n *Node) func() { return r.damage(n, damageSnapshots) }),
	},
	{name: "damaged-audit-trail", alone: true, replaces: true, do: onNode("", (*faultRun).damageTrail)},
	{name: "older-copy", disk: machineDisk, alone: true, replaces: true, do: onNode(machineDisk, (*faultRun).turnBack)},
	// Clocks, which failpoints set.
	{name: "clock-off", alone: true, do: onNode("", func(r *faultRun, n *Node) func() { return r.setClock(n, 500+r.draw.IntN(3500)) })},
	{name: "clock-wrong", alone: true, do: onNode("", func(r *faultRun, n *Node) func() {
		return r.setClock(n, 10_000+r.draw.IntN(36_000_000))
	})},
	// Erasing a name, for which all nodes write their files anew.
	{name: "forget", do: (*faultRun).forget},
	// Members.
	{name: "transfer", do: onNode("", func(r *faultRun, n *Node) func() { r.lead(n); return func() {} })},
	{name: "join-and-remove", alone: true, replaces: true, do: (*faultRun).joinAndRemove},
	{name: "replaced", alone: true, replaces: true, do: onNode("", func(r *faultRun, n *Node) func() {
		n.Kill()
		r.lost[n] = true
		return func() { r.cure(n) }
	})},
}

// forget may fail beside another fault.
func (r *faultRun) forget(*plannedFault) func() {
	brief := r.c.NewClient(client.Options{Endpoints: r.c.Endpoints(), Timeout: 3 * time.Second})
	_, err := brief.ForgetPerson(r.t.Context(), "somebody")
	r.say("somebody is to be forgotten (%v)", err)
	return func() {}
}

// onNode is a fault of one node with a disk, or any disk.
func onNode(disk string, do func(*faultRun, *Node) func()) func(*faultRun, *plannedFault) func() {
	return func(r *faultRun, f *plannedFault) func() {
		n := r.target(disk)
		if n == nil {
			return nil
		}
		if f.hitsLeader {
			r.lead(n)
			r.ready(r.in...)
		}
		r.say("%s: %s", f.kind.name, n.ID)
		over := r.harm(n)
		heal := do(r, n)
		if heal == nil {
			over()
			return nil
		}
		if f.kind.diagnosis != "" {
			r.survives(n, f.kind.diagnosis)
		}
		return func() {
			heal()
			over()
		}
	}
}

// must ends the test for an error of what makes faults.
func (r *faultRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// stop has a node stop in good order. One that has only just been started takes no signals until it has said something.
func (r *faultRun) stop(n *Node) {
	r.must(Poll(Patience, func() error {
		if n.Alive() && len(n.Log()) == r.from[n] {
			return fmt.Errorf("%s has not said anything since its start", n.ID)
		}
		return nil
	}))
	n.Stop()
}

func (r *faultRun) killMany(count int) func() {
	var list []*Node
	for _, i := range r.draw.Perm(len(r.in)) {
		if n := r.in[i]; n.Running() && len(list) < count && r.hurt[n] == 0 {
			list = append(list, n)
		}
	}
	if len(list) == 0 {
		return nil
	}
	r.c.Kill(list...)
	return func() {
		for _, n := range list {
			r.start(n)
		}
	}
}

// restartAll restarts one node after the other, the leader last, as operators do.
func (r *faultRun) restartAll(*plannedFault) func() {
	leader := r.leader()
	list := slices.DeleteFunc(slices.Clone(r.in), func(n *Node) bool { return n == leader })
	if leader != nil {
		list = append(list, leader)
	}
	for _, n := range list {
		n.Stop()
		r.start(n)
		r.ready(n)
	}
	return func() {}
}

// suspend has a process stand still, or go on, unless it has ended.
func suspend(n *Node, yes bool) {
	s := syscall.SIGCONT
	if yes {
		s = syscall.SIGSTOP
	}
	_ = n.Signal(s)
}

// stutter has a node stand still and go on again and again.
func (r *faultRun) stutter(n *Node) func() {
	for range 5 {
		suspend(n, true)
		r.lasts(time.Duration(100+r.draw.IntN(500)) * time.Millisecond)
		suspend(n, false)
		r.lasts(time.Duration(20+r.draw.IntN(200)) * time.Millisecond)
	}
	return func() {}
}

// oneWay is all that a node is sent, or all that it sends.
func (r *faultRun) oneWay(n *Node, in bool) (all []loss) {
	for _, m := range r.c.Nodes {
		switch {
		case m == n:
		case in:
			all = append(all, loss{from: m, to: n})
		default:
			all = append(all, loss{from: n, to: m})
		}
	}
	return all
}

// another is a member that is not this one.
func (r *faultRun) another(n *Node) *Node {
	list := slices.DeleteFunc(slices.Clone(r.in), func(m *Node) bool { return m == n })
	return list[r.draw.IntN(len(list))]
}

// everywhere is loss between all nodes.
func (r *faultRun) everywhere(what traffic) (all []loss) {
	for _, n := range r.c.Nodes {
		for _, m := range r.c.Nodes {
			if n != m {
				all = append(all, loss{from: n, to: m, what: what})
			}
		}
	}
	return all
}

// some has only a part of the packets be lost.
func (r *faultRun) some(all []loss, percent int) []loss {
	for i := range all {
		all[i].percent = percent
	}
	return all
}

func (r *faultRun) cutAll(*plannedFault) func() { return r.cut(r.everywhere(allTraffic)...) }

func (r *faultRun) cutGossip(*plannedFault) func() { return r.cut(r.everywhere(gossipTraffic)...) }

// split cuts the nodes in two halves of which one has a majority.
func (r *faultRun) split(*plannedFault) func() {
	draw := r.draw.Perm(len(r.in))
	minority := map[*Node]bool{}
	for _, i := range draw[:(len(r.in)-1)/2] {
		minority[r.in[i]] = true
	}
	var all []loss
	for _, x := range r.everywhere(allTraffic) {
		if minority[x.from] != minority[x.to] {
			all = append(all, x)
		}
	}
	return r.cut(all...)
}

// flap cuts a node off and heals it again and again.
func (r *faultRun) flap(n *Node) func() {
	for range 5 {
		over := r.cut(r.isolated(n, allTraffic)...)
		r.lasts(time.Duration(100+r.draw.IntN(1200)) * time.Millisecond)
		over()
		r.lasts(time.Duration(50+r.draw.IntN(500)) * time.Millisecond)
	}
	return func() {}
}

// poisoned has a toxic work on the connections to one node, or to all.
func poisoned(of func(*faultRun) toxic) func(*faultRun, *plannedFault) func() {
	return func(r *faultRun, f *plannedFault) func() {
		x, list := of(r), slices.Clone(r.in)
		if r.draw.IntN(3) > 0 {
			list = []*Node{list[r.draw.IntN(len(list))]}
		}
		r.say("%s: %+v to %d nodes, among them %s", f.kind.name, x, len(list), list[0].ID)
		for i, n := range list {
			if err := poison(n, x); err != nil {
				// The same is done already.
				r.say("%v", err)
				list = slices.Delete(slices.Clone(list), i, len(list))
				break
			}
		}
		return func() {
			for _, n := range list {
				r.must(cleanse(n, x))
			}
		}
	}
}

// setClock has a node's wall clock be off by so many milliseconds, in either direction.
func (r *faultRun) setClock(n *Node, ms int) func() {
	if r.draw.IntN(2) == 0 {
		ms = -ms
	}
	r.say("the clock of %s is off by %d ms", n.ID, ms)
	r.must(arm(n, clockFailpoint, fmt.Sprintf("return(%d)", ms)))
	r.all.passes.acted[clockFailpoint]++
	return func() {
		// Started anew it has the right time.
		if err := arm(n, clockFailpoint, "off"); err != nil && n.Alive() {
			r.t.Fatal(err)
		}
	}
}

// joinAndRemove has a node join, and then some node leave, or be removed.
func (r *faultRun) joinAndRemove(f *plannedFault) func() {
	fresh := r.spare()
	if fresh == nil {
		return nil
	}
	r.start(fresh)
	return func() {
		r.joined(fresh)
		gone := r.target("")
		r.say("%s has joined, %s goes", fresh.ID, gone.ID)
		if f.draw.IntN(2) == 0 {
			r.c.On(gone, "cluster", "leave")
		} else {
			if gone == r.c.Leader() {
				r.lead(fresh)
			}
			r.must(Poll(Patience, func() error {
				leader := r.c.Leader()
				if leader == gone {
					return errors.New("it leads")
				}
				code, out, errs := RunLicet(r.t,
					[]string{"LICET_ENDPOINTS=" + leader.URL(), "LICET_TOKEN_FILE=" + r.c.Path("token")}, "cluster",
					"remove", gone.ID)
				if code != 0 {
					return fmt.Errorf("exit code %d: %s%s", code, out, errs)
				}
				return nil
			}))
		}
		Eventually(r.t, gone.ID+" has ended", gone.EndedOrNot)
		r.leave(gone)
	}
}

// joined returns when a node is a voter.
func (r *faultRun) joined(n *Node) {
	r.t.Helper()
	Eventually(r.t, n.ID+" is a voter", func() error {
		m, err := r.c.Member(n.ID)
		if err == nil && !m.Voter {
			err = errors.New("it is none yet")
		}
		return err
	})
	r.ready(n)
}

// snapshotsOf are those on a node's disk.
func (r *faultRun) snapshotsOf(n *Node) int {
	dir := n.DataDir()
	if d := r.fuse[n]; d != nil {
		dir = d.below
	}
	list, err := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin"))
	r.must(err)
	return len(list)
}
