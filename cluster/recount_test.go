package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/metrics"
)

// underRevisionFour starts three nodes, and gives them the data of a release with revision 4 of the rules: a pool of
// two purchases, in which Ann has two seats. The leader's term stays open, but no node serves.
func underRevisionFour(t *testing.T) []*site {
	t.Helper()
	list := sites(t, 3)
	for _, s := range list {
		s.options.Metrics = metrics.New()
		s.start()
	}
	for _, s := range list {
		s.ready()
	}
	leader := leaderOf(t, list)
	if err := leader.node.StartOverWithRules(rules.Revision4); err != nil {
		t.Fatal(err)
	}

	for _, id := range []string{"may", "october"} {
		document, err := (&signed.Contract{
			ID: id, Revision: 1, Customer: "ACME", Email: "licenses@acme.example",
			Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}},
			Start:    time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		}).Sign(vendor)
		if err != nil {
			t.Fatal(err)
		}
		leader.commit(fsm.BodyOf(&fsmpb.PutContract{Document: document}))
	}
	leader.commit(poolOfPurchases(), fsm.BodyOf(&fsmpb.ActivatePool{Pool: "both", Active: true}))
	leader.commit(seatForAnn(), seatForAnn())
	sameDigests(t, list)
	return list
}

// commit writes commands as the leader of an older release would.
func (s *site) commit(bodies ...*fsmpb.Body) {
	s.t.Helper()
	for _, body := range bodies {
		if o, err := s.node.CommitUnchecked(body); err != nil || o.Refusal != nil {
			s.t.Fatalf("%v came to %v, %v", body, o, err)
		}
	}
}

func adoptRules(revision uint32) *fsmpb.Body { return fsm.BodyOf(&fsmpb.AdoptRules{Rules: revision}) }

// poolOfPurchases creates the pool, or changes it to have limits.
func poolOfPurchases(limits ...*fsmpb.Limit) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: len(limits) == 0, Pool: &fsmpb.Pool{
		Name: "both", Contract: "may", MoreContracts: []string{"october"}, Size: 6, TtlDefault: 3600,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}}, Limits: limits,
	}}}}
}

func limitOfTwo() *fsmpb.Body {
	return poolOfPurchases(&fsmpb.Limit{Name: "each", Seats: 2, Each: pools.EachPerson})
}

func seatForAnn() *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Checkout{
			Checkout: &fsmpb.Checkout{
				Pool: "both", Product: "cad", User: "ann", Client: "ws", Holder: make([]byte, leases.HandleHashSize),
			},
		},
	}
}

func wantAnnAtHerLimit(t *testing.T, s *site) {
	t.Helper()
	if o := s.propose(seatForAnn()); o.Refusal.GetCode() != string(refusals.LimitReached) {
		t.Errorf("a seat beyond the limit came to %v", o)
	}
}

func awaitRecount(t *testing.T, list []*site) {
	t.Helper()
	eventually(t, "recount completed", func() error {
		for _, s := range list {
			if v := s.node.View(); v.Rules() < rules.Revision5 {
				return errors.New(s.options.ID + " has not")
			}
		}
		return nil
	})
	for _, s := range list {
		if wrong, err := s.node.View().Miscounted(nil); len(wrong) > 0 || err != nil {
			t.Errorf("%s still has wrong counts: %v, %v", s.options.ID, wrong, err)
		}
	}
}

// D6: a node takes no snapshot of wrong counts, and the leader fixes what only a follower has wrong.
func TestFollowerAloneHasWrongCounts(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := underRevisionFour(t)
		leader := leaderOf(t, list)
		follower := followersOf(list, leader)[0]
		leader.commit(limitOfTwo()) // revision 4 doesn't count Ann's seats against it
		sameDigests(t, list)
		if err := leader.node.StartFromOwnSnapshot(); err != nil {
			t.Fatal(err)
		}

		if err := follower.node.Raft().Snapshot().Error(); err == nil || !strings.Contains(err.Error(), "tallies") {
			t.Fatalf("a snapshot of wrong counts came to %v", err)
		}
		if n := value(t, follower.options.Metrics, "licet_miscounts_total"); n != 1 {
			t.Errorf("the metric counts %v findings, want 1", n)
		}
		awaitRecount(t, list)
		sameDigests(t, list)
		if err := follower.node.Raft().Snapshot().Error(); err != nil {
			t.Error(err)
		}
	})
}
