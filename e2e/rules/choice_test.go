package rules_test

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/e2e/rules"
)

// cmdIn names the pool of a lease, or else of a ticket.
func (p *player) cmdIn(ts *testscript.TestScript, args []string) {
	if id := p.seat(ts, args[0]).lease; id != 0 {
		a, err := p.reader(ts).Lease(p.ctx, id)
		ts.Check(err)
		rules.Expect(ts, "pool of "+args[0], a.Value.Pool, args[1])
		return
	}
	t := p.ticketOf(ts, args[0])
	if t == nil {
		ts.Fatalf("%s has neither a lease nor a ticket", args[0])
	}
	rules.Expect(ts, "pool of "+args[0], t.Pool, args[1])
}

// cmdAnswers explains a checkout without a pool (K8).
func (p *player) cmdAnswers(ts *testscript.TestScript, args []string) {
	at := slices.Index(args, ":")
	if at < 2 {
		ts.Fatalf("a colon stands between the checkout and the answers")
	}
	ask := p.ask(rules.ParseCheckout(ts, slices.Concat([]string{args[0], "*"}, args[1:at])))
	p.asked = nil
	a, err := p.reader(ts).Explain(p.ctx, ask)
	ts.Check(err)
	var got []string
	for _, x := range a.Value.Pools {
		var code apiv1.Code
		for _, c := range x.Conditions {
			code = cmp.Or(code, c.Code)
		}
		got = append(got, x.Pool+"="+cmp.Or(string(code), "grants"))
	}
	rules.Expect(ts, "answers", strings.Join(got, " "), strings.Join(args[at+1:], " "))
}

// cmdFreeSeats checks all three figures of P9; those that are not named must be absent.
func (p *player) cmdFreeSeats(ts *testscript.TestScript, args []string) {
	pool, product, _ := strings.Cut(args[0], "/")
	a, err := p.reader(ts).Pool(p.ctx, pool)
	ts.Check(err)
	use, more := a.Value.Use.Products[product], rules.Pairs(ts, args[2:])
	rules.Expect(ts, "free seats of "+args[0], *use.Free, rules.Number(ts, args[1]))
	rules.Expect(ts, "reserved seats of "+args[0], use.Reserved, rules.Number(ts, cmp.Or(more["reserved"], "0")))
	rules.Expect(ts, "why "+args[0]+" has none", use.NoneFree, more["why"])
}
