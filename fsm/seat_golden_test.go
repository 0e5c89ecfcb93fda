package fsm

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// goldenSeats covers a second vendor's contracts with terms, a pool of both that counts units, shared
// and idle seats, a limit for a group, and a ticket without a pool. The entries are part of goldenLog;
// never change them.
func goldenSeats(t tb) []goldenEntry {
	key := testKey(43)
	contract := func(id string, revision uint64, startYears int) *fsmpb.Body {
		c := testContract(id, revision, nil)
		c.Start, c.Expiry = testEpoch.AddDate(startYears, 0, 0), testEpoch.AddDate(startYears+20, 0, 0)
		c.Products = map[string]signed.Product{
			"units": {Model: signed.Floating, Quantity: 5}, "solver": {Model: signed.Floating}, "atlas": {Model: signed.Mono, Quantity: 1},
		}
		c.Terms = map[string]signed.Terms{"solver": {
			Seat: signed.SeatPerson, Sessions: 2, Uses: "units", Cost: 3, IdleMinutes: 1,
			Borrow: &signed.BorrowTerms{Days: 7, EarlyReturn: true}, Values: map[string]string{"edition": "pro"},
		}}
		body := contractBody(mustSign(t, c, key))
		body.GetPutContract().Rules, body.GetPutContract().Waits = rules.OfYears, true
		return body
	}
	pool := &fsmpb.Pool{
		Name: "cae", Contract: "south:may", MoreContracts: []string{"south:october"}, Size: 10, QueueLimit: 5, PassFor: 60, IdleAfter: 60,
		Products: []*fsmpb.PoolProduct{{Name: "solver", MaxCheckoutDays: 7}},
		Limits:   []*fsmpb.Limit{{Name: "heads", Seats: 6, Groups: []string{"heads"}}},
	}
	ask := func(user string, change func(*fsmpb.Checkout)) *fsmpb.Body {
		x := &fsmpb.Checkout{Pool: "cae", Product: "solver", User: user, Client: "WS.example.org", Holder: holder(1), Ttl: 600}
		change(x)
		return checkoutBody(x)
	}
	plainly := func(*fsmpb.Checkout) {}
	return []goldenEntry{
		{"admit_vendor", 0, admitBody("south", key)},
		{"change_vendor_keys", 0, statementBody(t, stating(testEpoch.AddDate(2, 0, 0), testKey(44), nil), key)},
		{"put_contract", 0, contract("may", 1, 0)},
		{"put_contract", 0, contract("october", 1, 0)},
		{"put_contract", 0, contract("may", 2, 20)},
		{"put_contract", 0, contract("may", 3, 40)},
		{"put_pool", 0, poolBody(pool, true)},
		{"activate_pool", 0, activatePoolBody("cae", true)},
		{"checkout", 0, ask("ann@example.org", plainly)},
		{"checkout", 0, ask("ann@example.org", plainly)},
		{"checkout", 0, ask("cid", plainly)},
		{"checkout", 0, ask("dan", func(x *fsmpb.Checkout) { x.BorrowDays, x.Ttl = 7, 0 })},
		{"checkout", 0, ask("eve", func(x *fsmpb.Checkout) { x.Pool, x.Choice, x.Queue = "", new(fsmpb.Choice), true })},
		{"renew", time.Minute, idleBody(goldenLeases+3, 60)},
		{
			"put_pool", 0, poolBody(&fsmpb.Pool{
				Name: "maps", Contract: "south:may", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "atlas"}},
			}, true),
		},
		{"activate_pool", 0, activatePoolBody("maps", true)},
		{"checkout", 0, ask("ann@example.org", func(x *fsmpb.Checkout) {
			x.Pool, x.Product, x.Project, x.ReleasedMs = "maps", "atlas", "alps", testEpoch.UnixMilli()
		})},
		{"checkout", 0, ask("fay", func(x *fsmpb.Checkout) { x.Queue = true })},
		{"checkout", 0, ask("fay", func(x *fsmpb.Checkout) { x.Queue = true })},
		{"expire", time.Second, expireBody()},
	}
}

// goldenLeases is the number of the last lease before goldenSeats.
const goldenLeases = 7

// The entries of goldenSeats leave the state that they are meant to pin.
func TestGoldenSeatsAreTaken(t *testing.T) {
	s, now, log := New(), testEpoch, goldenLog(t)[:197]
	for n, g := range log {
		now = now.Add(g.after)
		if n == 177 {
			equal(t, "the last lease before", s.Counters.LastLease, goldenLeases)
		}
		outcomes, err := s.Apply(uint64(n+1), 1, mustEntry(t, 1, now, g.command(t, n)))
		if err != nil || n >= 177 && outcomes[0].Refusal != nil {
			t.Fatalf("%s: got %v, %v, want success", g.name(n), err, outcomes)
		}
	}
	idle, _ := s.LeaseTable.Get(goldenLeases + 3)
	equal(t, "the idle lease is warned", idle.Idleness().Warned, true)
	equal(t, "holdings, tickets and endorsements", []int{
		s.HoldingTable.Len(), s.TicketTable.Len(), len(s.VendorKeysOf("south")[1].Endorsements),
	}, []int{3, 3, 1})
}

// goldenMoves covers moving units between pools. The entries are part of goldenLog; never change them.
func goldenMoves() []goldenEntry {
	move := func(moves ...*fsmpb.SeatMove) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: &fsmpb.MoveSeats{Product: "units", Moves: moves}}}
	}
	spare := &fsmpb.Pool{Name: "spare", Contract: "south:may", Size: 1, Shared: true, Products: []*fsmpb.PoolProduct{{Name: "solver"}}}
	return []goldenEntry{
		{"put_pool", 0, poolBody(spare, true)},
		{"move_seats", 0, move(&fsmpb.SeatMove{From: "cae", To: "spare", Seats: 1, ToRevision: 1})},
		{"move_seats", 0, move(&fsmpb.SeatMove{From: "cae", To: "spare", Seats: 2})},
	}
}
