package cluster_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// S8, S10: a node grants each standby seat once, reports its users, and has no handles after a restart.
func TestStandbySeatsAreGrantedOnce(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		for _, s := range list {
			s.start()
		}
		lyon := list[1]
		lyon.ready()
		lyon.putSeats()
		site, _, _ := leases.SplitHomeNodeName(lyon.node.HomeNodeName())
		pool := &fsmpb.Pool{
			Name: "far", Contract: "seats", Size: 3, RideOut: 3600,
			Restriction: &fsmpb.Restriction{ExcludeUsers: []string{"eve"}},
			Limits:      []*fsmpb.Limit{{Name: "one", Seats: 1, Each: "person"}},
			Products:    []*fsmpb.PoolProduct{{Name: "cad", Standby: []*fsmpb.Quantity{{Name: site, N: 2}}}},
		}
		activate := &fsmpb.ActivatePool{Pool: "far", Active: true}
		lyon.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
		lyon.propose(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: activate}})
		await := func(standby, inUse int) {
			t.Helper()
			eventually(t, fmt.Sprint(standby, " standby seats and ", inUse, " in use"), func() error {
				if v := lyon.node.View(); v.StandbyCount() != standby || v.LeaseCount() != inUse {
					return fmt.Errorf("there are %d and %d", v.StandbyCount(), v.LeaseCount())
				}
				return nil
			})
		}
		want := func(request, user string, lease uint64, code string) {
			t.Helper()
			ask := seat("far", user).GetCheckout()
			ask.Queue = false
			o, _ := lyon.node.GrantStandby(&fsmpb.Command{RequestId: request}, ask)
			if o.GetLease().GetLease().GetId() != lease || o.GetRefusal().GetCode() != code {
				t.Fatalf("request %s of %s got %v, want lease %d or the denial %q", request, user, o, lease, code)
			}
		}
		await(2, 0)
		list[0].stop()
		list[2].stop()
		isolated := func() error {
			if lyon.node.Ready() == nil {
				return fmt.Errorf("%s is ready", site)
			}
			return nil
		}
		eventually(t, "Lyon loses its leader", isolated)
		want("a", "eve", 0, "user_barred")
		want("b", "ann", 1, "")
		want("b", "ann", 1, "")
		want("c", "ann", 0, "limit_reached")
		want("d", "bob", 2, "")
		want("e", "cid", 0, "site_isolated")
		want("e", "cid", 0, "site_isolated")

		list[0].start()
		await(1, 2)
		if denials := lyon.node.View().RecentDenials(0); len(denials) != 1 || denials[0].Times != 1 {
			t.Errorf("the denials are %v, want one of cid", denials)
		}
		list[0].stop()
		eventually(t, "Lyon loses its leader again", isolated)
		lyon.stop()
		lyon.start()
		want("f", "dan", 0, "site_isolated")

		// Ann's and Bob's extensions may still be running, so the node confirms no expiry. It has to release lease 3.
		list[0].start()
		eventually(t, "Lyon replaces its unused seat", func() error {
			if own := lyon.node.View().StandbyAt(lyon.node.HomeNodeName()); len(own) != 1 || own[0].ID == 3 {
				return fmt.Errorf("it has %v", own)
			}
			return nil
		})
		await(1, 2)
	})
}

// isolateWithStandby returns three sites, of which only Lyon still runs. It has three standby seats of the pool far.
func isolateWithStandby(t *testing.T, before ...*fsmpb.Body) (bordeaux, lyon *site) {
	t.Helper()
	list := startAll(t, 3)
	bordeaux, lyon = list[0], list[1]
	lyon.putSeats()
	site, _, _ := leases.SplitHomeNodeName(lyon.node.HomeNodeName())
	pool := &fsmpb.Pool{
		Name: "far", Contract: "seats", Size: 3, RideOut: 60,
		Products: []*fsmpb.PoolProduct{{Name: "cad", Standby: []*fsmpb.Quantity{{Name: site, N: 3}}}},
	}
	activate := &fsmpb.ActivatePool{Pool: "far", Active: true}
	lyon.propose(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: pool}}})
	lyon.propose(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: activate}})
	for _, body := range before {
		lyon.propose(body)
	}
	eventually(t, "three standby seats", func() error {
		if n := lyon.node.View().StandbyCount(); n != 3 {
			return fmt.Errorf("there are %d", n)
		}
		return nil
	})
	bordeaux.stop()
	list[2].stop()
	eventually(t, "Lyon loses its leader", func() error {
		if lyon.node.Ready() == nil {
			return errors.New("it is ready")
		}
		return nil
	})
	return bordeaux, lyon
}

func (s *site) wantSpent(want string) {
	s.t.Helper()
	if got := fmt.Sprint(s.node.SpentStandby()); got != want {
		s.t.Fatalf("the spent standby seats are %s, want %s", got, want)
	}
}

// R7, S10: a node that restarts while it is isolated still reports who has its seats, and calls none of them ready.
func TestStandbyUsersOutlastRestart(t *testing.T) {
	virtually(t, func(t *testing.T) {
		bordeaux, lyon := isolateWithStandby(t)
		lyon.wantSpent("[]")
		for _, user := range []string{"asmith", "bob"} {
			origin := &fsmpb.Command{RequestId: user, ActorName: user[:1] + "@example.com"}
			if o, _ := lyon.node.GrantStandby(origin, seat("far", user).GetCheckout()); o.GetLease() == nil {
				t.Fatalf("%s got %v, want a lease", user, o)
			}
		}
		lyon.wantSpent("[1 2]")
		lyon.stop()
		lyon.start()
		lyon.wantSpent("[1 2 3]")

		bordeaux.start()
		file := filepath.Join(lyon.options.DataDir, "standby.granted")
		eventually(t, "Lyon reports the users, and deletes their names", func() error {
			got := ""
			for _, x := range lyon.node.View().Leases(leases.LeaseFilter{Limit: 9}) {
				got += x.Lease.User + " on " + x.Lease.Client + ", "
			}
			if _, err := os.Stat(file); got != "asmith on ws, bob on ws, " || !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("the leases are %q; the file exists: %t", got, err == nil)
			}
			return nil
		})
		block := &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: &fsmpb.BlockPerson{User: "a@example.com"}}}
		if ended := lyon.propose(block).GetBlock().GetLeases(); ended != 1 {
			t.Errorf("the block of a sign-in has ended %d leases, want 1", ended)
		}
	})
}

// R8, S10: an isolated node grants and extends standby seats only until their user's access ends.
func TestStandbySeatsEndWithAccess(t *testing.T) {
	virtually(t, func(t *testing.T) {
		starts := time.Now().Add(45 * time.Second)
		block := &fsmpb.BlockPerson{User: "eve", StartsMs: starts.UnixMilli()}
		_, lyon := isolateWithStandby(t, &fsmpb.Body{Kind: &fsmpb.Body_BlockPerson{BlockPerson: block}})
		grant := func(request, user string) (*fsmpb.Outcome, string) {
			return lyon.node.GrantStandby(&fsmpb.Command{RequestId: request}, seat("far", user).GetCheckout())
		}
		granted, handle := grant("a", "eve")
		hash := sha256.Sum256([]byte(handle))
		renewal := &fsmpb.Renew{Lease: granted.GetLease().GetLease().GetId(), Holder: hash[:leases.HandleHashSize]}
		for _, o := range []*fsmpb.Outcome{granted, lyon.node.Extend(renewal)} {
			status := o.GetLease()
			lasts := time.Duration(max(status.GetLease().GetTtl(), status.GetAnchor().GetRideFor())) * time.Second
			if lasts == 0 || lasts > time.Until(starts) || status.EndsMs > block.StartsMs {
				t.Errorf("got %v, want a lease that ends by %d", o, block.StartsMs)
			}
		}
		<-time.After(time.Until(starts)) // in virtual time
		if o := lyon.node.Extend(renewal); o.GetRefusal().GetCode() != "lease_ended" {
			t.Errorf("her renewal got %v, want lease_ended", o)
		}
		if o, _ := grant("b", "eve"); o.GetRefusal().GetCode() != "person_blocked" {
			t.Errorf("her checkout got %v, want person_blocked", o)
		}
		if o, _ := grant("c", "bob"); o.GetLease() == nil {
			t.Errorf("bob got %v, want a lease", o)
		}
	})
}

// S10: no seat is ready after the partition grace period, when the node denies everybody.
func TestStandbySeatsAreSpentAfterGracePeriod(t *testing.T) {
	virtually(t, func(t *testing.T) {
		_, lyon := isolateWithStandby(t)
		<-time.After(90 * time.Second) // in virtual time
		o, _ := lyon.node.GrantStandby(&fsmpb.Command{RequestId: "a"}, seat("far", "ann").GetCheckout())
		if o.GetRefusal() == nil {
			t.Fatalf("got %v, want a denial", o)
		}
		lyon.wantSpent("[1 2 3]")
	})
}

// S10: a damaged list of grants costs only the names.
func TestDamagedListOfGrants(t *testing.T) {
	virtually(t, func(t *testing.T) {
		bordeaux, lyon := isolateWithStandby(t)
		withoutRequest, _ := proto.Marshal(&fsmpb.ReportOutage{Requests: []*fsmpb.OutageRequest{{Lease: 1}}})
		for _, content := range [][]byte{[]byte("\xff\xff"), withoutRequest} {
			lyon.stop()
			if err := os.WriteFile(filepath.Join(lyon.options.DataDir, "standby.granted"), content, 0o600); err != nil {
				t.Fatal(err)
			}
			lyon.start()
			lyon.node.GrantStandby(&fsmpb.Command{RequestId: "a"}, seat("far", "ann").GetCheckout())
		}
		bordeaux.start()
		lyon.ready()
	})
}
