package fsm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// RulesForContract returns the revision of the rules that a contract document needs (rule C1).
func RulesForContract(document string) uint32 {
	switch signed.Kind(document) {
	case signed.MovesContractKind:
		return RulesOfActivation
	case signed.TermsContractKind:
		return RulesOfYears
	case signed.FullContractKind:
		return RulesOfTerms
	}
	return 0
}

// Grant returns the end of updates and the vendor's values for a lease (rules C7, C8), without the
// hash of a token. Seats from several contracts get the earliest end, and the values that all have.
func (v *View) Grant(l *fsmpb.LeaseRecord) *signed.Grant {
	g := new(signed.Grant)
	for i, c := range v.bearers(l.GetPool(), l.GetCharge()) {
		if until, limited := c.Doc.Updates[l.Product]; limited && g.Covers(until) {
			g.UpdatesUntil = &until
		}
		values := c.Doc.Terms[l.Product].Values
		if i == 0 {
			g.Values = maps.Clone(values)
		}
		maps.DeleteFunc(g.Values, func(name, value string) bool { return values[name] != value })
	}
	return g
}

// Validity says whether any of a lease's seats is a trial's, and when the first of their contracts or their pool ends
// (rule C10). It lacks the hash of a token. It is nil if the view doesn't know the seats.
func (v *View) Validity(l *fsmpb.LeaseRecord) *signed.Validity {
	pool, charge := l.GetPool(), l.GetCharge()
	if now, ok := v.leases.get(l.GetId()); ok && pool == "" {
		// The outcome of a renewal has little but the id.
		pool, charge = now.Pool, v.chargeOf(v.poolNumbered(now.pool), now)
	}
	contracts := v.bearers(pool, charge)
	if contracts == nil {
		return nil
	}
	p, _ := v.pools.get(pool)
	x, ends := new(signed.Validity), cmp.Or(p.ValidUntilMs, signed.Never.UnixMilli())
	for _, c := range contracts {
		trial, ms := c.outlook()
		x.Trial, ends = x.Trial || trial, min(ends, ms)
	}
	if ends < signed.Never.UnixMilli() {
		x.Ends = new(time.Unix(ends/1000, 0).UTC())
	}
	return x
}

// outlook follows a contract through the revisions that wait without a gap. It says whether the last is a trial, and
// when that ends. Unlike Ends, it counts the days of a trial that has yet to begin.
func (c *Contract) outlook() (trial bool, endsMs int64) {
	for c.continues(c.Doc.Ends()) {
		next := edit(c.Next)
		next.beginTrial(cmp.Or(c.trialMs, next.startMs()))
		c = next
	}
	return c.Doc.TrialDays > 0, max(c.Doc.Ends().UnixMilli(), c.startMs())
}

// changesValues reports whether seats that are in use in a pool would have other values in another contract.
// They then need charges, which say that they have moved.
func (t *tables) changesValues(p *Pool, to *Contract) bool {
	from, _ := t.contracts.get(p.Contract)
	return t.follows(seatsMoveAsRequests) && slices.ContainsFunc(t.use(p).products, func(u *productUse) bool {
		return u.used > 0 && !maps.Equal(from.Doc.Terms[u.product].Values, to.Doc.Terms[u.product].Values)
	})
}
