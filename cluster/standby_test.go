package cluster_test

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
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
		site, _, _ := seats.SplitHomeNodeName(lyon.node.HomeNodeName())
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
