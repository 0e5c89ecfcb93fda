package uses_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// account is a month or a pack in the ledger.
type account struct {
	contract            string
	quantity, overdraft int
	paid, overage, held int
	ends                time.Time
	isRefunded          bool
}

func (a *account) left() int { return max(0, a.quantity-a.paid-a.held) }

func (a *account) overdraftLeft() int {
	return max(0, a.overdraft-a.overage-max(0, a.held-max(0, a.quantity-a.paid)))
}

// hold is a reservation in the ledger. It has an account for each use.
type hold struct {
	user   string
	holder []byte
	uses   []*account
	ends   time.Time
}

type sentRequest struct {
	id      string
	body    *fsmpb.Body
	outcome *fsmpb.Outcome
}

// ledger books uses one by one, without any of licet's code.
type ledger struct {
	*shop
	plan, sale *signed.Contract
	// months has the plan's months so far, and packs the orders of the sale.
	months, packs []*account
	holds         []*hold
	// billed has the uses by calendar month and contract, and byUser by calendar month and user.
	billed, byUser map[string]int
	limitEach      int
	sent           []sentRequest
	saved          []byte
}

func (l *ledger) thisMonth(name string) string { return l.Now.Format("2006-01 ") + name }

// open returns the accounts that can be spent now, in that order.
func (l *ledger) open() []*account {
	for len(l.months) == 0 || !l.months[len(l.months)-1].ends.After(l.Now) {
		month := time.January + time.Month(len(l.months))
		lastDay := date(month+1, 0).Day()
		terms := l.plan.Uses[product]
		l.months = append(l.months, &account{
			contract: "plan", quantity: int(terms.Quantity), overdraft: int(terms.Overdraft),
			ends: date(month, min(l.plan.Start.Day(), lastDay)),
		})
	}

	list := slices.DeleteFunc(slices.Concat(l.months, l.packs), func(a *account) bool {
		return a.isRefunded || !a.ends.After(l.Now)
	})
	slices.SortStableFunc(list, func(a, b *account) int { return a.ends.Compare(b.ends) })
	return list
}

// take holds count uses for a user, or returns the code of the refusal.
func (l *ledger) take(user string, count int) (*hold, refusals.Code) {
	counted := l.byUser[l.thisMonth(user)]
	for _, h := range l.holds {
		if h.user == user {
			counted += len(h.uses)
		}
	}
	if l.limitEach > 0 && counted+count > l.limitEach {
		return nil, refusals.UseLimitReached
	}

	h, open := &hold{user: user}, l.open()
	for range count {
		i := slices.IndexFunc(open, func(a *account) bool { return a.left() > 0 })
		if i < 0 {
			i = slices.IndexFunc(open, func(a *account) bool { return a.overdraftLeft() > 0 })
		}
		if i < 0 {
			l.end(h, func(int, *account) bool { return false })
			return nil, refusals.UsesExhausted
		}
		open[i].held++
		h.uses = append(h.uses, open[i])
	}
	return h, granted
}

func (l *ledger) end(h *hold, isSpent func(i int, a *account) bool) {
	l.holds = slices.DeleteFunc(l.holds, func(other *hold) bool { return other == h })
	for i, a := range h.uses {
		a.held--
		switch {
		case !isSpent(i, a):
			continue
		case a.paid < a.quantity:
			a.paid++
		default:
			a.overage++
		}
		l.billed[l.thisMonth(a.contract)]++
		l.byUser[l.thisMonth(h.user)]++
	}
}

func (l *ledger) request(body *fsmpb.Body, code refusals.Code) {
	id := l.idAt(l.Now)
	o := l.Send(id, body)
	l.want(code, o)
	l.sent = append(l.sent, sentRequest{id, body, o})
}

func (l *ledger) spendOrReserve(t *rapid.T) {
	user, count := Pick(t, "user", "ann", "bob"), Pick(t, "count", 1, 2, 3, 5, 9)
	use := &fsmpb.Use{Ask: l.ask(user, uint64(count)), Reserve: OneIn(t, 3, "reserve")}
	h, code := l.take(user, count)
	if use.Reserve {
		use.Ask.Ttl = Pick[uint32](t, "ttl", 60, 86400)
	}
	l.request(fsm.BodyOf(use), code)

	switch {
	case h == nil:
	case use.Reserve:
		h.holder, h.ends = use.Ask.Holder, l.Now.Add(time.Duration(use.Ask.Ttl)*time.Second)
		l.holds = append(l.holds, h)
	default:
		l.end(h, func(int, *account) bool { return true })
	}
}

func (l *ledger) settleOne(t *rapid.T) {
	if len(l.holds) == 0 {
		t.Skip()
	}
	h := l.holds[rapid.IntRange(0, len(l.holds)-1).Draw(t, "reservation")]
	count := rapid.IntRange(0, len(h.uses)).Draw(t, "cost")
	l.request(fsm.BodyOf(&fsmpb.SettleUses{Holder: h.holder, Count: uint64(count)}), granted)
	l.end(h, func(i int, _ *account) bool { return i < count })
}

func (l *ledger) retry(t *rapid.T) {
	if len(l.sent) == 0 {
		t.Skip()
	}
	r := l.sent[len(l.sent)-1-rapid.IntRange(0, len(l.sent)-1).Draw(t, "request")]
	o := l.Send(r.id, r.body)
	if o.Refusal.GetCode() != string(refusals.RequestTooOld) {
		Equal(t, "repeated", o.Repeated, true)
		Equal(t, "the code", o.Refusal.GetCode(), r.outcome.Refusal.GetCode())
		SameMessage(t, "the result", o.GetUses(), r.outcome.GetUses())
	}
}

func (l *ledger) wait(t *rapid.T) {
	l.open()
	untilMonthEnd := l.months[len(l.months)-1].ends.Sub(l.Now)
	l.at(l.Now.Add(Pick(t, "wait", time.Millisecond, time.Minute, 2*time.Hour, 9*24*time.Hour,
		untilMonthEnd-time.Millisecond, untilMonthEnd)))

	isSpent := func(_ int, a *account) bool { return a.contract == "plan" && l.plan.Uses[product].Unsettled != "" }
	for _, h := range slices.Clone(l.holds) {
		if !h.ends.After(l.Now) {
			l.end(h, isSpent)
		}
	}
}

func (l *ledger) sell(t *rapid.T) {
	size, ends := Pick(t, "size", 4, 11), signed.Never
	if days := Pick(t, "days", 0, 3, 50); days > 0 {
		ends = l.Now.Truncate(24 * time.Hour).Add(time.Duration(24*days+12) * time.Hour)
	}
	l.packs = append(l.packs, &account{contract: "packs", quantity: size, ends: ends})
	l.sale.Sale.Orders = append(l.sale.Sale.Orders, pack(fmt.Sprint(len(l.packs)), uint64(size), ends))
	l.revise(l.sale)
}

func (l *ledger) refund(t *rapid.T) {
	i := rapid.IntRange(0, len(l.packs)-1).Draw(t, "pack")
	l.packs[i].isRefunded, l.sale.Sale.Orders[i].State = true, signed.Refunded
	l.revise(l.sale)
}

func (l *ledger) changePlan(t *rapid.T) {
	l.open()
	month, terms := l.months[len(l.months)-1], l.plan.Uses[product]
	if month.held > 0 {
		t.Skip() // a reservation keeps its terms, which this ledger doesn't model
	}
	month.quantity = Pick(t, "quantity", 0, 6, 15)
	terms.Quantity = uint64(month.quantity)
	l.plan.Uses[product] = terms
	l.revise(l.plan)
}

// restore goes back to the backup. The vendor then sends the contracts again.
func (l *ledger) restore(*rapid.T) {
	l.RestoreBackup(l.saved)
	l.revise(l.plan)
	l.revise(l.sale)
}

func (l *ledger) compare(t *rapid.T) {
	var left, overdraftLeft, used, overage, reserved uint64
	for _, a := range l.open() {
		left += uint64(a.left())
		overdraftLeft += uint64(a.overdraftLeft())
		used += uint64(a.paid + a.overage)
		overage += uint64(a.overage)
		reserved += uint64(a.held)
	}
	l.wantBalance(describe(left, overdraftLeft, used, overage, reserved))

	for _, contract := range []string{"plan", "packs"} {
		bill, mayBeLow := l.bill(contract, l.Now)
		Equal(t, "the bill of "+contract, fmt.Sprint(bill.Used, mayBeLow),
			fmt.Sprint(l.billed[l.thisMonth(contract)], false))
	}
}

// X1 to X6: through retries, restarts, month ends, refunds, revisions and restores.
func TestBalanceAgreesWithALedger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := &ledger{
			plan: plan(signed.Allowance{
				Quantity: 10, Overdraft: Pick[uint64](t, "overdraft", 0, 5), Every: signed.EveryMonth,
				Unsettled: Pick(t, "unsettled", "", signed.UnsettledSpent),
			}),
			sale:   packs(pack("1", 7, signed.Never)),
			packs:  []*account{{contract: "packs", quantity: 7, ends: signed.Never}},
			billed: map[string]int{}, byUser: map[string]int{}, limitEach: Pick(t, "limit", 0, 0, 12),
		}
		l.plan.Start = date(0, Pick(t, "first day", 31, 1, 15, 29)) // in December 2025
		l.shop = newShop(t, l.plan, l.sale)
		if l.limitEach > 0 {
			l.limit(&fsmpb.Limit{Name: "each", Product: product, Uses: uint64(l.limitEach), Each: "person"})
		}
		l.saved = l.backup()

		t.Repeat(map[string]func(*rapid.T){
			"": l.compare, "use": l.spendOrReserve, "use again": l.spendOrReserve, "use more": l.spendOrReserve,
			"settle": l.settleOne, "retry": l.retry, "wait": l.wait, "sell": l.sell, "refund": l.refund,
			"change the plan": l.changePlan, "restore": l.restore,
			"back up":          func(*rapid.T) { l.saved = l.backup() },
			"restart":          func(*rapid.T) { l.Restart() },
			"replace the pool": func(*rapid.T) { l.replacePool() },
		})
	})
}
