package fsm_test

import (
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenSeats covers a second vendor's contracts with terms, a pool of both that counts units, shared
// and idle seats, a limit for a group, and a ticket without a pool. The entries are part of goldenLog;
// never change them.
func goldenSeats(t TB) []goldenEntry {
	key := NewKey(43)
	contract := func(id string, revision uint64, startYears int) *fsmpb.Body {
		c := NewContract(id, revision, nil)
		c.Start, c.Expiry = Epoch.AddDate(startYears, 0, 0), Epoch.AddDate(startYears+20, 0, 0)
		c.Products = map[string]signed.Product{
			"units": {Model: signed.Floating, Quantity: 5}, "solver": {Model: signed.Floating}, "atlas": {Model: signed.Mono, Quantity: 1},
		}
		c.Terms = map[string]signed.Terms{"solver": {
			Seat: signed.SeatPerson, Sessions: 2, Uses: "units", Cost: 3, IdleMinutes: 1,
			Borrow: &signed.BorrowTerms{Days: 7, EarlyReturn: true}, Values: map[string]string{"edition": "pro"},
		}}
		body := ContractBody(MustSign(t, c, key))
		body.GetPutContract().Rules, body.GetPutContract().Waits = rules.Revision4, true
		return body
	}
	pool := &fsmpb.Pool{
		Name: "cae", Contract: "south:may", MoreContracts: []string{"south:october"}, Size: 10, QueueLimit: 5, PassFor: 60, IdleAfter: 60,
		Products: []*fsmpb.PoolProduct{{Name: "solver", MaxCheckoutDays: 7}},
		Limits:   []*fsmpb.Limit{{Name: "heads", Seats: 6, Groups: []string{"heads"}}},
	}
	ask := func(user string, change func(*fsmpb.Checkout)) *fsmpb.Body {
		x := &fsmpb.Checkout{
			Pool: "cae", Product: "solver", User: user, Client: "WS.example.org", Holder: Holder(1), Ttl: 600,
		}
		change(x)
		return CheckoutBody(x)
	}
	plainly := func(*fsmpb.Checkout) {}
	return []goldenEntry{
		{"admit_vendor", 0, AddVendorBody("south", key)},
		{"change_vendor_keys", 0, RotationBody(t, KeyRotation(Epoch.AddDate(2, 0, 0), NewKey(44), nil), key)},
		{"put_contract", 0, contract("may", 1, 0)},
		{"put_contract", 0, contract("october", 1, 0)},
		{"put_contract", 0, contract("may", 2, 20)},
		{"put_contract", 0, contract("may", 3, 40)},
		{"put_pool", 0, PoolBody(pool, true)},
		{"activate_pool", 0, ActivatePoolBody("cae", true)},
		{"checkout", 0, ask("ann@example.org", plainly)},
		{"checkout", 0, ask("ann@example.org", plainly)},
		{"checkout", 0, ask("cid", plainly)},
		{"checkout", 0, ask("dan", func(x *fsmpb.Checkout) { x.BorrowDays, x.Ttl = 7, 0 })},
		{"checkout", 0, ask("eve", func(x *fsmpb.Checkout) { x.Pool, x.Choice, x.Queue = "", new(fsmpb.Choice), true })},
		{"renew", time.Minute, IdleBody(goldenLeases+3, 60)},
		{
			"put_pool", 0, PoolBody(&fsmpb.Pool{
				Name: "maps", Contract: "south:may", Size: 1, Products: []*fsmpb.PoolProduct{{Name: "atlas"}},
			}, true),
		},
		{"activate_pool", 0, ActivatePoolBody("maps", true)},
		{"checkout", 0, ask("ann@example.org", func(x *fsmpb.Checkout) {
			x.Pool, x.Product, x.Project, x.ReleasedMs = "maps", "atlas", "alps", Epoch.UnixMilli()
		})},
		{"checkout", 0, ask("fay", func(x *fsmpb.Checkout) { x.Queue = true })},
		{"checkout", 0, ask("fay", func(x *fsmpb.Checkout) { x.Queue = true })},
		{"expire", time.Second, ExpireBody()},
	}
}

// goldenLeases is the number of the last lease before goldenSeats.
const goldenLeases = 7

// The entries of goldenSeats leave the state that they are meant to pin.
func TestGoldenSeatsAreTaken(t *testing.T) {
	s, now, log := fsm.New(), Epoch, goldenLog(t)[:197]
	for n, g := range log {
		now = now.Add(g.after)
		if n == 177 {
			Equal(t, "the last lease before", s.Counters.LastLease, goldenLeases)
		}
		outcomes, err := s.Apply(uint64(n+1), 1, MustEntry(t, 1, now, g.command(t, n)))
		if err != nil || n >= 177 && outcomes[0].Refusal != nil {
			t.Fatalf("%s: got %v, %v, want success", g.name(n), err, outcomes)
		}
	}
	idle := s.LeaseTable().Row(goldenLeases + 3)
	Equal(t, "the idle lease is warned", idle.Idleness().Warned, true)
	Equal(t, "holdings, tickets and endorsements", []int{
		s.HoldingTable().Len(), s.TicketTable().Len(), len(s.VendorKeysOf("south")[1].Endorsements),
	}, []int{3, 3, 1})
}

// goldenMoves covers moving units between pools. The entries are part of goldenLog; never change them.
func goldenMoves() []goldenEntry {
	move := func(moves ...*fsmpb.SeatMove) *fsmpb.Body {
		return &fsmpb.Body{Kind: &fsmpb.Body_MoveSeats{MoveSeats: &fsmpb.MoveSeats{Product: "units", Moves: moves}}}
	}
	spare := &fsmpb.Pool{Name: "spare", Contract: "south:may", Size: 1, Shared: true, Products: []*fsmpb.PoolProduct{{Name: "solver"}}}
	return []goldenEntry{
		{"put_pool", 0, PoolBody(spare, true)},
		{"move_seats", 0, move(&fsmpb.SeatMove{From: "cae", To: "spare", Seats: 1, ToRevision: 1})},
		{"move_seats", 0, move(&fsmpb.SeatMove{From: "cae", To: "spare", Seats: 2})},
	}
}

// goldenConfirmations is part of goldenLog; never change it.
func goldenConfirmations(token string) []goldenEntry {
	return []goldenEntry{{"confirm_borrow", 0, ConfirmBorrowBody(token, "")}}
}

// goldenOwnSeats covers named seats. The entries are part of goldenLog; never change them. They leave an offer for a
// named seat, and a lease that waits for its holder.
func goldenOwnSeats() []goldenEntry {
	a := &fsmpb.OwnSeat{Name: "a", Values: SeatValues("port")}
	return []goldenEntry{
		{"put_pool", 0, LabPoolBody(2, true, a, &fsmpb.OwnSeat{Name: "b", Number: 7, OutOfService: new("broken")})},
		{"checkout", 0, LabCheckout("b", "nightly")},
		{"checkout", 0, LabCheckout("", "smoke")},
		{"put_pool", 0, LabPoolBody(2, false, a, &fsmpb.OwnSeat{Name: "b", OutOfService: new("")})},
		{"revoke", 0, &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: 15}}}},
	}
}

// goldenBatches covers a refused and an accepted PutPools. The entries are part of goldenLog; never change them.
func goldenBatches() []goldenEntry {
	put := func(name, contract string) *fsmpb.PutPool {
		return &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
			Name: name, Contract: contract, Size: 1, Shared: true, Products: []*fsmpb.PoolProduct{{Name: "solver"}},
		}}
	}
	return []goldenEntry{
		{"put_pools", 0, PoolsBody(put("east", "own:east"), put("west", "missing"))},
		{"put_pools", 0, PoolsBody(put("east", "own:east"), put("west", "south:may"))},
	}
}

// goldenAnchors is part of goldenLog; never change it.
func goldenAnchors() []goldenEntry {
	pool := &fsmpb.Pool{
		Name: "remote", Contract: "south:may", Size: 1, Shared: true, RideOut: 14400,
		Products: []*fsmpb.PoolProduct{{Name: "solver"}},
	}
	return []goldenEntry{
		{"put_pool", 0, PoolBody(pool, true)},
		{"expire", 0, ConfirmBody(AtLyon, Epoch.UnixMilli(), 1)},
		{
			"check_in", 0, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{
				Lease: 1, Holder: Holder(1), ByPerson: true,
			}}},
		},
		{"declare_dark", 0, SiteDownBody("lyon")},
	}
}

// goldenSecondMonth has a head start, a replaced lease, a token for all pools and an exempt account.
func goldenSecondMonth() []goldenEntry {
	pool := PoolBody(&fsmpb.Pool{
		Name: "phones", Contract: "own:phones", Size: 1, QueueLimit: 5, MaxHeadStart: 600,
		Products: []*fsmpb.PoolProduct{{Name: "phone", MaxCheckoutDays: 7}},
	}, true)
	ask := func(user string, x *fsmpb.Checkout) *fsmpb.Body {
		x.Pool, x.Product, x.User, x.Client, x.Holder = "phones", "phone", user, "laptop", Holder(1)
		return CheckoutBody(x)
	}
	return []goldenEntry{
		{"put_pool", 0, pool},
		{"checkout", 0, ask("ann", &fsmpb.Checkout{})},
		{"checkout", 0, ask("bob", &fsmpb.Checkout{Queue: true})},
		{"checkout", 0, ask("cid", &fsmpb.Checkout{Queue: true, HeadStart: 60})},
		{
			"checkout", 0, ask("ann", &fsmpb.Checkout{
				BorrowDays: 2, Replaces: &fsmpb.Replaced{Lease: 16, Holder: Holder(1)},
			}),
		},
		{"create_token", 0, urgentToken()},
		{
			"exempt_account", 0, &fsmpb.Body{
				Kind: &fsmpb.Body_ExemptAccount{
					ExemptAccount: &fsmpb.ExemptAccount{Serial: 5, Name: "bob", Exempt: true},
				},
			},
		},
	}
}

func urgentToken() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
		Name: "releases", Role: string(roles.Client), Scope: &fsmpb.TokenScope{Pools: []string{roles.AllPools}},
		Hash: make([]byte, 32), MaxHeadStart: 900,
	}}}
}

// goldenStandby is part of goldenLog; never change it.
func goldenStandby() []goldenEntry {
	ask := &fsmpb.Checkout{Pool: "remote", Product: "solver", User: "ann", Client: "h", Holder: Holder(1)}
	return []goldenEntry{
		{"keep_standby", 0, KeepStandbyBody(&fsmpb.KeepStandby{Release: [][]byte{Holder(1)}})},
		{"report_outage", 0, OutageBody(&fsmpb.OutageRequest{Ask: ask}, &fsmpb.OutageRequest{Ask: ask, Lease: 1})},
	}
}

// goldenFront moves a ticket to the front, and cancels another. It is part of goldenLog; never change it.
func goldenFront() []goldenEntry {
	ask := CheckoutBody(&fsmpb.Checkout{
		Pool: "benches", Product: "bench", User: "kai", Client: "ci", Holder: Holder(1), Queue: true,
	})
	pool := &fsmpb.Pool{
		Name: "benches", Contract: "own:benches", Size: 1, QueueLimit: 5,
		Products: []*fsmpb.PoolProduct{{Name: "bench"}},
	}
	leave := &fsmpb.LeaveQueue{Ticket: 12, Holder: Holder(1)}
	return []goldenEntry{
		{"put_pool", 0, PoolBody(pool, true)},
		{"checkout", 0, ask},
		{"checkout", 0, ask},
		{"checkout", 0, ask},
		{"move_to_front", 0, FrontBody(13)},
		{"leave_queue", 0, &fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}}},
	}
}

// goldenRevokedTicket removes a waiting request. It is part of goldenLog; never change it.
func goldenRevokedTicket() []goldenEntry {
	revoke := &fsmpb.RevokeTicket{Ticket: 13, Reason: "on holiday"}
	return []goldenEntry{{"revoke_ticket", 0, &fsmpb.Body{Kind: &fsmpb.Body_RevokeTicket{RevokeTicket: revoke}}}}
}

// goldenWatching covers watched pools. The entries are part of goldenLog; never change them.
func goldenWatching() []goldenEntry {
	fem := func(inUse uint64, lines ...*fsmpb.ObservedLine) *fsmpb.ObservedFeature {
		return &fsmpb.ObservedFeature{Name: "fem", Issued: 9, InUse: inUse, Reserved: 1, Lines: lines}
	}
	ann := &fsmpb.ObservedLine{Key: 1, Seats: 1, User: "Ann", Client: "ws-1"}
	job := &fsmpb.ObservedLine{Key: 2, Seats: 3, User: "the", Client: "farm", Words: "farm n1"}
	part := ObserveBody("flex", fem(5, ann, job))
	part.GetObserve().From, part.GetObserve().Before = "a", "z"
	return []goldenEntry{
		{"observe", 0, ObserveBody("flex", fem(1, ann), &fsmpb.ObservedFeature{Name: "mesh", Issued: 1})},
		{
			"checkout", 0, CheckoutBody(&fsmpb.Checkout{
				Pool: "flex.fem", Product: "fem", User: "the farm", Client: "n1", Count: 2, Holder: Holder(1),
			}),
		},
		{"observe", 0, part},
	}
}

// goldenOutages is part of goldenLog; never change it.
func goldenOutages() []goldenEntry {
	window := &fsmpb.Maintenance{UntilMs: 4_000_000_000_000, Reason: "move", Where: "port=1"}
	return []goldenEntry{
		{"plan_maintenance", 0, fsm.BodyOf(&fsmpb.PlanMaintenance{Pool: "lab", Window: window})},
		{"report_fault", 0, fsm.BodyOf(&fsmpb.ReportFault{Pool: "lab", Seat: "a", Reason: "no answer"})},
	}
}

// goldenUses is part of goldenLog; never change it. The log's rules are too old for uses, so both are refused.
func goldenUses() []goldenEntry {
	ask := &fsmpb.Checkout{Pool: "hall", Product: "export", User: "ann", Client: "desk", Count: 3, Holder: Holder(1)}
	return []goldenEntry{
		{"use", 0, fsm.BodyOf(&fsmpb.Use{Ask: ask, Reserve: true})},
		{"settle_uses", 0, fsm.BodyOf(&fsmpb.SettleUses{Holder: Holder(1), Count: 2})},
	}
}
