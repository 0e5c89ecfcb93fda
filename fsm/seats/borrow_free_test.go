package seats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// buyer has the contracts a, b and so on in one pool, and the newest borrow that each of her computers has got.
type buyer struct {
	*Purchases
	moves   uint32
	borrows map[string]*fsmpb.LeaseStatus
}

// newBuyer sells a contract for each quantity. If trial is set, the first one is a trial.
func newBuyer(m *Purchases, moves uint32, trial bool, quantities ...uint64) *buyer {
	b := &buyer{m, moves, map[string]*fsmpb.LeaseStatus{}}
	var ids []string
	var size uint64
	for i, n := range quantities {
		ids = append(ids, string(rune('a'+i)))
		size += n
		b.sell(ids[i], n, trial && i == 0)
	}
	m.CreatePool("both", size, false, ids, "cad")
	return b
}

// sell loads a contract's next revision. With 0 seats, it is a refund that ends the contract.
func (b *buyer) sell(id string, quantity uint64, trial bool) {
	doc := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: quantity}})
	doc.Terms = map[string]signed.Terms{
		"cad": {Seat: signed.SeatMachine, Borrow: &signed.BorrowTerms{Days: 30, Moves: &b.moves}},
	}
	doc.Start, doc.GraceDays = Epoch.AddDate(0, 0, -2), 0
	if old := b.Docs[id]; old != nil {
		doc.Revision = old.Revision + 1
	}
	if trial {
		doc.TrialDays = 14
	}
	if quantity == 0 {
		doc.Expiry = Epoch.AddDate(0, 0, -1)
	}
	b.Load(doc)
	b.Expire()
}

func (b *buyer) ask(host, from string, days uint32) *fsmpb.Checkout {
	return &fsmpb.Checkout{
		Pool: "both", Product: "cad", User: "ann", Client: host, Holder: Holder(1), BorrowDays: days,
		Fingerprint: signed.Sum([]byte(host)), Move: from != "", MoveFrom: strings.TrimSuffix(from, "*"),
	}
}

// borrow activates a host. from names the host whose seat moves, or is "*" for any, or "" for none.
func (b *buyer) borrow(host, from string, days uint32) *fsmpb.Refusal {
	b.Now = b.Now.Add(time.Second)
	o := b.Do(CheckoutBody(b.ask(host, from, days)))
	if o.Refusal == nil {
		b.borrows[host] = o.GetLease()
	}
	return o.Refusal
}

func (b *buyer) giveUp(host string, revoke bool) *fsmpb.Refusal {
	if revoke {
		return b.Do(fsm.BodyOf(&fsmpb.Revoke{Lease: b.borrows[host].Lease.Id})).Refusal
	}
	token, err := leases.BorrowToken(ClusterID, b.borrows[host]).Sign(ClusterKey)
	if err != nil {
		b.T.Fatal(err)
	}
	return b.Do(fsm.BodyOf(&fsmpb.ReturnBorrow{Token: token})).Refusal
}

// play runs steps that are separated by commas. Those that begin with "!" must be denied.
func (b *buyer) play(steps string) {
	b.T.Helper()
	for step := range strings.SplitSeq(steps, ", ") {
		var verb, x, y string
		var refusal *fsmpb.Refusal
		_, _ = fmt.Sscan(strings.TrimPrefix(step, "!"), &verb, &x, &y) // y is optional
		switch verb {
		case "start", "move":
			refusal = b.borrow(x, y, 30)
		case "brief":
			refusal = b.borrow(x, y, 1)
		case "return", "revoke":
			refusal = b.giveUp(x, verb == "revoke")
		case "sell":
			b.sell(x, uint64(y[0]-'0'), false)
		case "shorten":
			b.shorten(x, uint64(y[0]-'0'))
		case "wait":
			b.Advance(31 * 24 * time.Hour)
		}
		if (refusal != nil) != (step[0] == '!') {
			b.T.Fatalf("%s: the refusal is %v", step, refusal)
		}
		b.Restart()
	}
}

// spent returns the moves that count against all contracts together.
func (b *buyer) spent() (n uint64) {
	for _, row := range b.State.MeterTable.Values() {
		n += row.EarlyReturns - row.FreeReturns
	}
	return n
}

// C4, C8, K13: only passing a paid seat on spends a move.
func TestWhatSpendsAMove(t *testing.T) {
	const three = "start A, start B, start C, sell a 1, "
	one, trio, pair := []uint64{1}, []uint64{3}, []uint64{1, 1}
	for name, x := range map[string]struct {
		seats []uint64
		trial bool
		steps string
		spent uint64
	}{
		"a move":                 {one, false, "start A, move B A, move A B, !move B A, !return A", 2},
		"the same machine":       {one, false, "start A, return A, start A, revoke A, start A, return A, start A", 0},
		"in the next month":      {one, false, "start A, return A, wait, start A", 0},
		"another machine":        {one, false, "start A, return A, start B, return B, start A", 2},
		"back too briefly":       {one, false, "start A, return A, brief A", 1},
		"returning the excess":   {trio, false, three + "return A, revoke B, return C", 1},
		"a trial's moves":        {one, true, "start A, move B A, move C B, !move D C, sell a 1, move D C", 1},
		"a renewal keeps them":   {one, false, "start A, move B A, sell a 1", 1},
		"choosing by starting":   {trio, true, three + "start B, !start A, !start C, !start D", 0},
		"choosing again":         {trio, true, three + "start A, move B *, !start A, move C B, start C", 0},
		"choosing without end":   {trio, true, three + "start A, move B A, move C B, move A C, move B A, !move C B", 2},
		"choosing a new machine": {trio, true, three + "move D B, start D, !start A", 0},
		"a new one, later":       {trio, true, three + "start C, !move D A, move D *, !start A", 1},
		"a refund":               {one, false, "start A, sell a 0, return A", 0},
		"one of two refunded":    {pair, false, "start A, start B, sell b 0, !start B, move B A, !start A", 0},
		"return, then start":     {pair, false, "start A, start B, sell b 0, return A, start B", 0},
		"the paid one of two":    {pair, false, "start A, start B, sell b 0, return B, move C A", 1},
		"one of two reduced":     {[]uint64{2, 1}, false, three + "start A, !start B, move B A, start C", 0},
		"a trial beside a sale":  {pair, true, "start A, start B, return B, start C", 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBuyer(NewPurchases(t), 2, x.trial, x.seats...)
			b.play(x.steps)
			Equal(t, "the moves spent", b.spent(), x.spent)
		})
	}
}

// K13: a seat that replaces an unpaid one doesn't become free while that one's token works.
func TestMovedSeatCoversTheUnpaidOne(t *testing.T) {
	b := newBuyer(NewPurchases(t), 2, false, 2)
	b.play("start A, start B, sell a 1, start A")
	unpaidEndsMs := b.borrows["B"].Lease.EndsMs
	b.play("brief B A")
	Equal(t, "the end", b.borrows["B"].Lease.EndsMs, unpaidEndsMs)
}

// D1: revision 9 counts what later rules don't.
func TestMovesUnderEarlierRules(t *testing.T) {
	m := NewPurchases(t)
	m.SetRules(rules.Revision9)
	b := newBuyer(m, 3, true, 3)
	b.play("start A, return A, start A, start B, start C, sell a 1, start A, !move B A, !move D A, return C")
	Equal(t, "the moves spent", b.spent(), 2)
}

// K13: after a reduction, a denial names the one machine whose seat can move, also to a machine with an unpaid seat.
func TestDenialNamesThePaidSeat(t *testing.T) {
	b := newBuyer(NewPurchases(t), 2, true, 3)
	b.play("start A, start B, start C, sell a 1, start B")
	paid := b.borrows["B"].Lease.Id
	for _, host := range []string{"A", "D"} {
		suggested := refusals.Fact(b.borrow(host, "", 30), "movable").GetNumber()
		Equal(t, "the move that is suggested to "+host, fmt.Sprint(suggested), fmt.Sprint(paid))
		for _, from := range []string{"", "*"} {
			listed := b.State.MovableBorrows(b.ask(host, from, 30), false)
			Expect(t, "the list of "+host, Pluck(listed, func(l *leases.Lease) uint64 { return l.ID }), []uint64{paid})
		}
	}
}

// K13: a denial says whether the user could free their seat on the other machine.
func TestDenialSaysThatMovesAreSpent(t *testing.T) {
	b := newBuyer(NewPurchases(t), 1, false, 1)
	isFixed := func() bool { return refusals.Fact(b.borrow("C", "", 30), "own_fixed") != nil }
	b.play("start A")
	Equal(t, "fixed with a move left", isFixed(), false)
	b.play("move B A")
	Equal(t, "fixed without one", isFixed(), true)
}

// strays counts the computers whose tokens work although the cluster no longer counts them.
func (b *buyer) strays(worksUntil map[string]int64) (n uint64) {
	for host, ms := range worksUntil {
		covers := func(l *leases.Lease) bool { return l.Client == host && l.EndsMs >= ms }
		if ms > b.Now.UnixMilli() && !slices.ContainsFunc(b.State.LeaseTable().Values(), covers) {
			n++
		}
	}
	return n
}

// C8: a buyer who keeps every token gets one further computer for each move, and at most two for each seat that the
// vendor has taken away, whatever she tries.
func TestNoSeatIsPassedAroundWithoutLimit(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		quantities := rapid.SliceOfN(rapid.Uint64Range(1, 3), 1, 2).Draw(rt, "seats")
		moves, trial := rapid.Uint32Range(0, 2).Draw(rt, "moves"), rapid.Bool().Draw(rt, "trial")
		m := &Purchases{Replica: NewReplica(rt), Docs: map[string]*signed.Contract{}}
		b := newBuyer(m, moves, trial, quantities...)
		bound := uint64(moves) * uint64(len(quantities))
		worksUntil := map[string]int64{}
		hosts := rapid.SampledFrom(strings.Split("ABCDEFGHIJKL", ""))

		for range 60 {
			host := hosts.Draw(rt, "host")
			switch action := rapid.IntRange(0, 19).Draw(rt, "action"); {
			case action == 19:
				i := rapid.IntRange(0, len(quantities)-1).Draw(rt, "contract")
				left := rapid.Uint64Range(0, quantities[i]).Draw(rt, "left")
				bound += 2 * (quantities[i] - left)
				if trial && i == 0 {
					bound, trial = bound+uint64(moves), false
				}
				quantities[i] = left
				b.sell(string(rune('a'+i)), left, false)
			case action%3 == 1 && b.borrows[host] != nil:
				b.giveUp(host, action > 9)
			default:
				from := rapid.SampledFrom([]string{"", "", "*", hosts.Draw(rt, "from")}).Draw(rt, "move")
				if b.borrow(host, from, rapid.SampledFrom([]uint32{30, 30, 1}).Draw(rt, "days")) == nil {
					worksUntil[host] = max(worksUntil[host], b.borrows[host].Lease.EndsMs)
				}
			}
			if n := b.strays(worksUntil); n > bound {
				rt.Fatalf("%d computers work without being counted, want at most %d", n, bound)
			}
		}
	})
}
