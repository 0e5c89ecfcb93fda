package seats_test

import (
	"testing"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

func longestBorrow(user string, count uint64) *fsmpb.Body {
	body := BriefCheckout(user, count)
	body.GetCheckout().BorrowDays, body.GetCheckout().Ttl = pools.MaxCheckoutDays, 0
	return body
}

func daysUntil(m *Purchases, ms int64) int64 {
	return (ms - m.Now.UnixMilli() + base.DayMs/2) / base.DayMs
}

// K4: the longest borrow takes the free seats that last longest. The pool allows 30 days, and contract a ends in 10.
func TestLongestBorrow(t *testing.T) {
	for name, tt := range map[string]struct {
		a, b  *signed.BorrowTerms
		bEnds int
		days  [2]int64
	}{
		"the pool's limit":       {nil, nil, 99, [2]int64{30, 10}},
		"both end earlier":       {nil, nil, 20, [2]int64{20, 10}},
		"the vendor's limits":    {&signed.BorrowTerms{Days: 3}, &signed.BorrowTerms{Days: 7}, 99, [2]int64{7, 3}},
		"more days, earlier end": {nil, &signed.BorrowTerms{Days: 14}, 99, [2]int64{14, 10}},
	} {
		m := TwoPurchases(t, func(c *signed.Contract) {
			c.Terms["cad"] = (signed.Terms{IdleMinutes: 1, Borrow: tt.a})
			if c.ID == "b" {
				c.Terms["cad"], c.Expiry = signed.Terms{IdleMinutes: 1, Borrow: tt.b}, Epoch.AddDate(0, 0, tt.bEnds)
			}
		})
		for _, days := range tt.days {
			Equal(t, name, daysUntil(m, m.Must(longestBorrow("ann", 2)).GetLease().EndsMs), days)
		}
		m.MustFail(refusals.BorrowLowWater, longestBorrow("bob", 2))
		m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Products[0].MaxCheckoutDays = 0 }))
		m.MustFail(refusals.BorrowNotAllowed, longestBorrow("bob", 1))
	}
}

// D1: the logs of earlier releases replay as they were decided.
func TestLongestBorrowUnderEarlierRules(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.SetRules(rules.Revision4)
	m.MustFail(refusals.BorrowTooLong, longestBorrow("ann", 1))
}

// K4, K7, K8: each pool is asked with its own limit.
func TestLongestBorrowChoosesItsPool(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Shared, p.Products[0].MaxCheckoutDays = true, 2 }))
	m.CreatePool("travel", 1, true, []string{"b"}, "cad")
	body := longestBorrow("ann", 1)
	body.GetCheckout().Pool, body.GetCheckout().Choice = "", new(fsmpb.Choice)
	answers, _ := m.State.View().ExplainChoice(body.GetCheckout(), "", m.Now.UnixMilli())
	for _, c := range append(answers[0].Conditions, answers[1].Conditions...) {
		Equal(t, c.Name, c.Refusal.GetCode(), "")
	}
	for _, days := range []int64{30, 2} {
		Equal(t, "days", daysUntil(m, m.Must(body).GetLease().EndsMs), days)
	}
}

// C10: a seat tells of the contracts that bear it, and of its pool.
func TestValidityOfPurchases(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) {
		c.Expiry = Epoch.AddDate(0, 0, 99)
		if c.ID == "a" {
			c.TrialDays = 9
		}
	})
	tells := func(lease uint64, trial bool, days int64) {
		t.Helper()
		x := m.State.View().Validity(&fsmpb.LeaseRecord{Id: lease})
		Equal(t, "trial", x.Trial, trial)
		Equal(t, "days", daysUntil(m, x.Ends.UnixMilli()), days)
	}
	m.Must(BriefCheckout("ann", 4))
	m.Must(BriefCheckout("bob", 1))
	tells(1, true, 9)
	tells(2, false, 99)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.ValidUntilMs = Epoch.AddDate(0, 0, 50).UnixMilli() }))
	tells(1, true, 9)
	tells(2, false, 50)
}
