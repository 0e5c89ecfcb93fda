package rules_test

import (
	"bytes"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// timekeeper is who writes something where a script has time noted, and nothing else.
const timekeeper = "timekeeper"

// nodes is a real cluster as a target. Its leader does by itself what the machine has to be told.
type nodes struct {
	*sites
	// random says which node is asked; it is the same each time that the script is played.
	random *rand.Rand
	// paused is how long there was no leader so far, noted the state's clock when it was last looked at.
	paused time.Duration
	noted  time.Time
	// audited is the last row of the audit trail that was looked at, expired what the leader has ended since the last expire.
	audited uint64
	expired []*end
}

func newNodes(t testing.TB, script string) target {
	seed := fnv.New64a()
	_, _ = seed.Write([]byte(script))
	n := &nodes{
		sites: startSites(t, strings.Contains(script, "\ntell\n")), random: rand.New(rand.NewPCG(seed.Sum64(), 0)), noted: rules.Epoch,
	}
	n.awaitVersions()
	return n
}

// awaitVersions waits until each node has heard of the others' versions. Until then, a follower refuses dry runs of
// commands that the first version did not have.
func (n *nodes) awaitVersions() {
	c, err := fsm.NewCommand(timekeeper, "versions", &fsmpb.Body{
		Kind: &fsmpb.Body_ChangeVendorKeys{ChangeVendorKeys: new(fsmpb.ChangeVendorKeys)},
	})
	check(n.t, err)
	for _, x := range n.list {
		n.eventually(x.options.ID+" knows the others' versions", func() error {
			// By itself it would ask them once time has passed, which it does not here.
			_, asked := x.node.Members(n.t.Context())
			_, tried := x.node.DryRun(n.t.Context(), c)
			return errors.Join(asked, tried)
		})
	}
}

// client asks another node each time, and those after it if that one does not answer.
func (n *nodes) client(ts *testscript.TestScript, token string) *client.Client {
	first := n.random.IntN(len(n.list))
	o := client.Options{Token: token, Timeout: patience, Attempt: patience / 4, HTTPClient: &http.Client{Transport: viaProxy{n.transport}}}
	for i := range n.list {
		o.Endpoints = append(o.Endpoints, n.list[(first+i)%len(n.list)].url())
	}
	c, err := client.New(o)
	ts.Check(err)
	return c
}

func (n *nodes) now() time.Time { return n.clock.now() }

func (n *nodes) view(ts *testscript.TestScript) *fsm.View { return n.settled(n.serves(ts)) }

// serves returns an index that was acknowledged, once there is a leader that has opened its term.
func (n *nodes) serves(ts *testscript.TestScript) uint64 {
	a, err := n.client(ts, tokenOf(timekeeper)).Settings(n.t.Context())
	ts.Check(err)
	return a.Index
}

// setClock waits for a leader that serves: time that passed before it had opened its term would count as an outage.
func (n *nodes) setClock(ts *testscript.TestScript, to time.Time) {
	n.serves(ts)
	n.clock.set(to)
}

// advance returns when nothing is due any more.
func (n *nodes) advance(ts *testscript.TestScript, to time.Time, outage time.Duration) {
	if outage > 0 {
		n.withoutLeader(ts, to, outage)
	}
	n.setClock(ts, to)
	// D3: the cluster holds back an outage that ends a contract, until an operator confirms it.
	if n.leader().node.Wall().Before(to) {
		_, err := n.client(ts, tokenOf("operator")).SetClusterTime(n.t.Context(), apiv1.ClockChange{Forward: true})
		ts.Check(err)
	}
	// A write that changes nothing moves the state's clock.
	_, err := n.client(ts, tokenOf(timekeeper)).RemoveInstance(n.t.Context(), nowhere)
	var e *client.Error
	if !errors.As(err, &e) || e.Status != http.StatusNotFound {
		ts.Fatalf("the timekeeper's write: %v", err)
	}
	clock := n.settled(e.Meta.Index).Clock()
	n.noted = clock.Wall()
	// D2: however often leaders change, leases get the time that there was none, and no more.
	rules.Expect(ts, "time without a leader so far", time.Duration(clock.PauseMs)*time.Millisecond, n.paused)
}

// withoutLeader lets the last part of the time until then pass while all nodes are down.
func (n *nodes) withoutLeader(ts *testscript.TestScript, to time.Time, outage time.Duration) {
	now := n.now()
	down := max(0, min(outage, to.Sub(now)))
	if to.After(now) {
		n.advance(ts, to.Add(-down), 0)
	}
	n.shutDown()
	if down > 0 {
		n.clock.set(to)
		// Where the clocks were put back before, the state's stood still meanwhile, and has less to make good.
		n.paused += max(0, min(down, to.Sub(n.noted)))
	}
	n.start()
}

// shutDown stops all nodes once they agree. The leader goes first: after a jump of the clock, it would report a
// follower that stops before it as lost.
func (n *nodes) shutDown() {
	n.agree()
	check(n.t, n.leader().stop())
	n.stop()
}

// elect hands leadership to another node. After an outage somebody is elected anyway.
func (n *nodes) elect(ts *testscript.TestScript, _ uint64, afterOutage bool) {
	if afterOutage {
		return
	}
	before := n.leader().node.Status()
	n.eventually("another leader", func() error {
		if now := n.leader().node.Status(); now.Term > before.Term {
			return nil
		}
		others := []string{}
		for _, x := range n.list {
			if x.options.ID != before.ID {
				others = append(others, x.options.ID)
			}
		}
		_, err := n.client(ts, tokenOf("operator")).TransferLeadership(n.t.Context(), others[n.random.IntN(len(others))])
		return errors.Join(errors.New("the same node leads"), err)
	})
	n.ready()
}

func (n *nodes) restart(*testscript.TestScript) {
	n.shutDown()
	n.start()
}

// restore goes through the leader. The lease clock stood still since the backup was taken.
func (n *nodes) restore(ts *testscript.TestScript, taken []byte) {
	cluster := n.leader().node.Status().View.ClusterID()
	n.eventually("the restoration", func() error {
		leader, err := n.client(ts, tokenOf("operator")).At(n.leader().url())
		if err == nil {
			_, err = leader.Restore(n.t.Context(), client.RestoreOf{
				Into: cluster, Backup: bytes.NewReader(taken), Bytes: int64(len(taken)),
			})
		}
		return err
	})
	n.paused = time.Duration(n.leader().node.Status().View.Clock().PauseMs) * time.Millisecond
}

// expire waits until the leader has ended what is due, and takes what it did since the last expire, up to the first
// command that left something for the next.
func (n *nodes) expire(ts *testscript.TestScript, dry bool) (reply, error) {
	if dry {
		return reply{}, errStateOnly
	}
	view := n.view(ts)
	for rows := view.WritesAfter(n.audited, 1000); len(rows) > 0; rows = view.WritesAfter(n.audited, 1000) {
		for _, row := range rows {
			n.audited = row.Seq
			if row.KindName() == "expire" {
				o, err := row.DecodeOutcome()
				ts.Check(err)
				n.expired = append(n.expired, endOf(o.GetExpired()))
			}
		}
	}
	sum := new(end)
	for len(n.expired) > 0 && !sum.more {
		x := n.expired[0]
		n.expired = n.expired[1:]
		sum.leases, sum.offers, sum.tickets = append(sum.leases, x.leases...), append(sum.offers, x.offers...),
			append(sum.tickets, x.tickets...)
		sum.contracts, sum.pools, sum.more = sum.contracts+x.contracts, sum.pools+x.pools, x.more
	}
	return reply{value: sum}, nil
}

// postNotices waits until the leader has done so.
func (n *nodes) postNotices(ts *testscript.TestScript) {
	n.serves(ts)
	n.eventually("the notices are posted", func() error {
		view := n.leader().node.Status().View
		found := new(fsm.NoticeScan).Next(view, max(n.now().UnixMilli(), view.Clock().WallMs))
		if found != nil || view.HasUnpostedNotices() {
			return fmt.Errorf("the leader has still to post %v", found)
		}
		return nil
	})
}

// verify runs after the script, which can't be failed any more.
func (n *nodes) verify() {
	n.fatalf = n.t.Fatalf
	n.agree()
}
