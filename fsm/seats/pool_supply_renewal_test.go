package seats_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// U1: a three-year deal that was signed as one revision per year supplies each year's own quantity.
func TestShrinkingWithSeveralPendingRenewals(t *testing.T) {
	for revision, want := range map[uint32][2]uint64{
		rules.Newest:    {30, 25},
		rules.Revision6: {30, 20}, // wrong, but nodes of that release must still agree with this one
	} {
		r := NewReplica(t)
		r.SetRules(revision)
		load := func(id string, number, quantity uint64, fromMonth, toMonth int) {
			doc := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: quantity}})
			doc.Revision = number
			doc.Start = Epoch.AddDate(0, fromMonth, 0)
			doc.Expiry = Epoch.AddDate(0, toMonth, 0)
			body := ContractBody(MustSign(t, doc, VendorKey))
			body.GetPutContract().Waits = true
			r.Must(body)
		}
		load("deal", 1, 20, 0, 12)
		load("deal", 2, 20, 12, 24)
		load("deal", 3, 25, 24, 36)
		load("extra", 1, 10, 0, 30)
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "design", Contract: "deal", MoreContracts: []string{"extra"}, Size: 30,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true))

		pool := r.State.PoolDefinition("design")
		got := pooling.NewOutlook(&r.State.Tables).ShrinkingToAnnounce(pool)
		if got == nil || got.Contract != "extra" || got.From != want[0] || got.To != want[1] {
			t.Errorf("rules %d: shrinking = %+v, want from %d to %d when extra ends", revision, got, want[0], want[1])
		}
	}
}

// P11: a seat that is in use before a renewal starts doesn't make a following pool larger than the renewal.
func TestFollowingPoolAwaitsRenewal(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 3})
	m.SetRules(rules.Newest)
	m.Open(&fsmpb.Pool{Name: "all", Size: 3, Shared: true, Follow: new(true)}, "a")
	m.WantLease("ann", &fsmpb.Checkout{Pool: "all", Ttl: 600})
	renewal := *m.Docs["a"]
	renewal.Revision++
	renewal.Start = m.Now.Add(time.Minute)
	m.Must(ContractBody(MustSign(t, &renewal, VendorKey)))
	m.Advance(2 * time.Minute)
	Equal(t, "the pool's size", m.State.PoolDefinition("all").Size, 3)
}

// C11: what a pool's contracts supply follows their dates, whether or not a command has applied those yet.
func TestSupplyFollowsTheTimeline(t *testing.T) {
	for revision, want := range map[uint32][]uint64{
		rules.Newest:    {15, 18, 15, 5},
		rules.Revision8: {15, 15, 15, 5},
	} {
		r := NewReplica(t)
		r.SetRules(revision)
		for id, quantity := range map[string]uint64{"long": 5, "short": 10} {
			doc := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: quantity}})
			if id == "short" {
				doc.Expiry, doc.GraceDays = Epoch.AddDate(0, 0, 3), 0
				doc.Extra = []signed.Extra{
					{Product: "cad", Quantity: 3, Start: Epoch.AddDate(0, 0, 1), Expiry: Epoch.AddDate(0, 0, 2)},
				}
			}
			r.Must(ContractBody(MustSign(t, doc, VendorKey)))
		}
		r.Must(PoolBody(&fsmpb.Pool{
			Name: "design", Contract: "long", MoreContracts: []string{"short"}, Size: 18, Shared: true,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		}, true))

		var got []uint64
		for day := range want {
			r.State.Now = r.State.Now.Tick(Epoch.AddDate(0, 0, day).Add(time.Hour).UnixMilli(), 0)
			got = append(got, r.State.CurrentSupply(r.State.PoolDefinition("design")))
		}
		Equal(t, "the daily supply", got, want)
	}
}
