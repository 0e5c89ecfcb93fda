package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/system/pace"
)

// hurriedClock is the machine's clock, which a test moves on.
type hurriedClock struct{ ahead atomic.Int64 }

func (c *hurriedClock) Now() (wall, steady time.Time) {
	now := time.Now().Add(time.Duration(c.ahead.Load()))
	return now.Round(0), now
}

// anchor sends a command as the API does for a caller who can ride out a cut.
func (s *site) anchor(body *fsmpb.Body) *fsmpb.LeaseStatus {
	s.t.Helper()
	c, err := fsm.NewCommand("operator", ulid.Make().String(), body)
	if err != nil {
		s.t.Fatal(err)
	}
	c.Anchor = s.node.HomeNodeName()
	var o *fsmpb.Outcome
	eventually(s.t, "an outcome", func() error {
		o, err = s.node.Propose(s.t.Context(), c)
		return err
	})
	if o.GetLease().GetAnchor().GetNode() != c.Anchor {
		s.t.Fatalf("the lease is not anchored: %v", o)
	}
	return o.GetLease()
}

// S2, S3: a node without a majority extends its leases, also after a restart, when Raft has applied
// nothing. It never extends one whose end it has confirmed.
func TestAnchorRidesOutTheLossOfTheMajority(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, clock := sites(t, 3), new(hurriedClock)
		for _, s := range list {
			s.options.Clock = clock
			s.start()
		}
		lyon := list[1]
		lyon.ready()
		lyon.putSeats()
		pool := &fsmpb.Pool{
			Name: "far", Contract: "seats", Size: 2, TtlDefault: 120, RideOut: 3600,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}
		lyon.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
		lyon.propose(
			&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: "far", Active: true}}},
		)
		renewal := func(user string) *fsmpb.Renew {
			return &fsmpb.Renew{
				Lease:  lyon.anchor(seat("far", user)).Lease.Id,
				Holder: make([]byte, leases.HandleHashSize),
			}
		}
		revoked := renewal("bob")
		lyon.propose(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: revoked.Lease}}})
		gone := func(id uint64) func() error {
			return func() error {
				// A follower answers before it has applied the entry, so its own view may lack the new lease.
				v, _, err := lyon.node.Read(t.Context(), cluster.Consistency{})
				if err != nil {
					return err
				}
				if v.HandleHash(id, 0) != nil || v.LeaseCount() > 1 {
					return errors.New("the lease is there")
				}
				return nil
			}
		}
		ann := renewal("ann")
		eventually(t, "Lyon confirms the revocation", gone(revoked.Lease))

		list[0].stop()
		list[2].stop()
		extend := func(when string) {
			t.Helper()
			if x := lyon.node.Extend(ann).GetLease(); x.GetLease().GetTtl() != 120 {
				t.Fatalf("%s, the extension is %v", when, x)
			}
			if o := lyon.node.Extend(revoked); o.GetLease() != nil {
				t.Fatalf("%s, a lease is extended whose end was confirmed", when)
			}
		}
		for minute := range 5 {
			clock.ahead.Add(int64(time.Minute))
			extend(fmt.Sprint("in minute ", minute))
		}
		lyon.stop()
		lyon.start()
		extend("after a restart")
		sites, here := lyon.node.PartitionGrace().SitesInGracePeriod()
		if len(sites) != 1 || sites[0].Site != "lyon" || sites[0].Seats != 1 || !here {
			t.Errorf("Lyon shows %+v, %t", sites, here)
		}

		list[0].start()
		list[2].start()
		lyon.anchor(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: ann}})
		sameDigests(t, list)
		clock.ahead.Add(int64(5 * time.Minute))
		eventually(t, "the seat of a crashed program comes back", gone(ann.Lease))
	})
}

// S2: the seats of a silent node count towards its site's grace period. Once the node is replaced, they stay taken,
// but no partition is to blame.
func TestSeatsOfAReplacedNode(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		order := followers(t, list)
		lost, leader := order[0], order[2]
		leader.putSeats()
		for name, seconds := range map[string]uint32{"short": 3600, "long": 14400} {
			pool := &fsmpb.Pool{Name: name, Contract: "seats", Size: 1, TtlMin: 10, TtlDefault: 10, RideOut: seconds}
			pool.Products = []*fsmpb.PoolProduct{{Name: "cad"}}
			leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
			activate := &fsmpb.ActivatePool{Pool: name, Active: true}
			leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: activate}})
			lost.anchor(seat(name, "ann"))
		}
		kept := func(gone bool) func() error {
			return func() error {
				sites, _ := leader.node.PartitionGrace().SitesInGracePeriod()
				if len(sites) != 1 || sites[0].Seats != 2 || sites[0].HomeNodesGone != gone {
					return fmt.Errorf("the leader shows %+v", sites)
				}
				return nil
			}
		}
		lost.stop()
		eventually(t, "the site is unreachable", kept(false))
		if left := leader.node.Sample().GraceLeft[lost.options.ID]; (left - time.Hour).Abs() > time.Minute {
			t.Errorf("the shorter grace period has %s left", left)
		}

		lost.wipe()
		lost.start()
		eventually(t, "it says what to do", lost.saysLost)
		if err := leader.node.ReplaceMember(t.Context(), lost.options.ID, byOperator); err != nil {
			t.Fatal(err)
		}
		eventually(t, "it votes again", lost.voter)
		eventually(t, "the seats belong to the old node", kept(true))
		if left := leader.node.Sample().GraceLeft; len(left) > 0 {
			t.Errorf("the metrics show a partition: %v", left)
		}
	})
}

// K14, S5: a restore keeps an unreachable node's leases, and frees those that have no pool only if the operator
// accepts that.
func TestRestoreRespectsAnUnreachableHomeNode(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		order := followers(t, list)
		away, leader := order[0], order[2]
		leader.putSeats()
		openPool := func(name string) {
			pool := &fsmpb.Pool{Name: name, Contract: "seats", Size: 1, TtlDefault: 120, RideOut: 3600}
			pool.Products = []*fsmpb.PoolProduct{{Name: "cad"}}
			leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
			activate := &fsmpb.ActivatePool{Pool: name, Active: true}
			leader.propose(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: activate}})
		}
		openPool("old")
		var backup bytes.Buffer
		if err := leader.node.Backup(&backup, leader.node.View(), false); err != nil {
			t.Fatal(err)
		}
		restore := func(r cluster.RestoreRequest) (*cluster.RestoreResult, error) {
			r.TargetCluster, r.Actor, r.RequestID = leader.node.View().ClusterID(), "operator", "restore"
			return leader.node.Restore(t.Context(), bytes.NewReader(backup.Bytes()), r)
		}
		openPool("new")
		kept, lost := away.anchor(seat("old", "ann")).Lease.Id, away.anchor(seat("new", "bob")).Lease.Id
		preview, err := restore(cluster.RestoreRequest{DryRun: true})
		if err != nil || len(preview.Risks) != 1 || preview.Risks[0].Site != "" {
			t.Fatalf("with all nodes up, the dry run gives %+v, %v; want one lease at no site", preview, err)
		}

		settings := &fsmpb.PutSettings{Settings: &fsmpb.Settings{LoginDomain: new("acme.example")}}
		leader.propose(fsm.BodyOf(settings))
		later, err := restore(cluster.RestoreRequest{DryRun: true})
		if err != nil || later.Effects.LostLoginDomain == nil || preview.Effects.LostLoginDomain != nil {
			t.Errorf("the dry run gives %+v, %v; want it to say that the new login domain stays", later, err)
		}

		away.stop()
		_, err = restore(cluster.RestoreRequest{})
		fault, _ := errors.AsType[*cluster.Error](err)
		if codeOf(err) != cluster.SeatsAtRisk || len(fault.Risks) != 1 || fault.Risks[0].Lease != lost {
			t.Fatalf("the restore gives %v; want lease %d to be at risk", err, lost)
		}
		if _, refusal := leader.node.View().Lease(lost); refusal != nil {
			t.Fatalf("the dry run or the rejected restore has ended a lease: %v", refusal)
		}
		result, err := restore(cluster.RestoreRequest{AcceptOverlap: true})
		if err != nil {
			t.Fatal(err)
		}
		if status, _ := result.View.Lease(kept); status.GetAnchor() == nil || result.View.LeaseCount() != 1 {
			t.Errorf("after the restore, lease %d is %v; want it alone, with its home node", kept, status)
		}
	})
}

// S3, S5: a home node with a slow disk is not isolated. It frees the seat of a crashed program, but not one that it is
// extending.
func TestSlowHomeNodeConfirms(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list, disks := startWithDisks(t)
		leader, slow := list[0], list[1]
		leader.putSeats()
		pool := &fsmpb.Pool{Name: "desk", Contract: "seats", Size: 2, TtlMin: 10, TtlDefault: 30, RideOut: 3600}
		pool.Products = []*fsmpb.PoolProduct{{Name: "cad"}}
		leader.propose(fsm.BodyOf(&fsmpb.PutPool{Create: true, Pool: pool}))
		leader.propose(fsm.BodyOf(&fsmpb.ActivatePool{Pool: "desk", Active: true}))
		crashed := slow.anchor(seat("desk", "dan")).Lease.Id
		pace.Sleep(t.Context(), time.Second)
		running := &fsmpb.Renew{
			Lease: slow.anchor(seat("desk", "eve")).Lease.Id, Holder: make([]byte, leases.HandleHashSize),
		}
		sameDigests(t, list)
		slow.slowDown(&disks[1], leader)

		// Other writes keep the slow node's log behind the leader's.
		for range 60 {
			leader.propose(fsm.BodyOf(&fsmpb.ActivatePool{Pool: "desk", Active: true}))
			if slow.node.Extend(running).GetLease() == nil {
				t.Fatal("the running program has lost its seat")
			}
			pace.Sleep(t.Context(), time.Second)
		}

		view := leader.node.View()
		if view.HandleHash(crashed, 0) != nil || view.LeaseCount() != 1 {
			t.Errorf("%d leases are left, want only the running program's", view.LeaseCount())
		}
		if !leader.node.PartitionGrace().IsReachable(t.Context(), slow.node.HomeNodeName()) {
			t.Error("the slow node counts as unreachable")
		}
	})
}
