package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/remote"
)

const (
	// maxAdvised limits the recommendations that a node caches. Each customer has separate ones.
	maxAdvised = 10 * contracts.MaxCustomers
	// adviceRest is how many times as long as verdicts took they are kept, unless what they rest on changes.
	adviceRest = 200
	// quickVerdict is up to which time a product's own page has its verdict made anew each time.
	quickVerdict = 200 * time.Millisecond
	// adviceTime limits one computation.
	adviceTime = 30 * time.Minute
	// firstWait is how long the overview waits for a computation that may be that quick.
	firstWait = time.Second
)

// advice has the verdicts on one product or all, for one kind of visitor. They can take seconds, which the
// overview doesn't have.
type advice struct {
	mu sync.Mutex
	// basis is that of the options when they were made.
	basis    uint64
	verdicts []recommend.Recommendation
	err      error
	until    time.Time
	took     time.Duration
	// done is closed when they have been made. It is nil while nobody makes them.
	done chan struct{}
}

// keptVerdicts returns the verdicts on the products of a name, or on all.
// Unless the visitor is patient, they may be a little old, or not ready.
func (v *visit) keptVerdicts(p *page, name string, patient bool) []recommend.Recommendation {
	key := fmt.Sprintln(v.who.Role, v.who.Site, "/", v.who.Customer, "/", v.who.Only, "/", v.who.Vendor, "/", name)
	basis := v.Basis(v.who.Customer)
	fresh := new(advice)
	kept, _, _ := v.advised.PeekOrAdd(key, fresh)
	x := cmp.Or(kept, fresh)
	x.mu.Lock()
	defer x.mu.Unlock()
	if patient {
		// The recommendations that are being computed may already be out of date.
		v.allow(3 * reportTime)
		x.await(v.ctx, reportTime)
	}
	if x.done == nil && (x.basis != basis || !time.Now().Before(x.until)) {
		x.done = make(chan struct{})
		go x.renew(v, name, basis)
		if patient || x.basis != basis && x.took < firstWait {
			timeout := firstWait
			if patient {
				timeout = reportTime
			}
			x.await(v.ctx, timeout)
		}
	}
	switch {
	case x.basis != basis:
		p.Verdict = &verdict{Title: "licet is calculating its recommendations.", Text: "Check again in a moment."}
	case x.err != nil:
		p.Verdict = &verdict{Title: "No recommendation is available at the moment.", Text: say(x.err)}
	default:
		return x.verdicts
	}
	return nil
}

// await gives up the lock while verdicts are being made.
func (x *advice) await(ctx context.Context, most time.Duration) {
	if done := x.done; done != nil {
		x.mu.Unlock()
		defer x.mu.Lock()
		select {
		case <-done:
		case <-ctx.Done():
		case <-time.After(most):
		}
	}
}

// renew continues after the visitor has left. A node makes one report on all products at a time. Customers
// bypass that queue, because a customer whose quota of reports is in use would block it.
func (x *advice) renew(v *visit, name string, basis uint64) {
	if name == "" && v.who.Customer == "" {
		v.advising.Lock()
		defer v.advising.Unlock()
	}
	ctx, cancel := v.untilStop(context.WithoutCancel(v.ctx), adviceTime)
	defer cancel()
	began := time.Now()
	a, err := remote.Ask(ctx, v.api, report.Question{Kind: "verdict", Span: core.Span{Product: name}}, func(int) {}, local)
	x.mu.Lock()
	defer x.mu.Unlock()
	close(x.done)
	x.verdicts = cmp.Or(a, new(report.Answer)).Recommendations
	x.basis = basis
	x.err = err
	x.done = nil
	x.took = time.Since(began)
	x.until = time.Now()
	if err == nil && (name == "" || x.took > quickVerdict) {
		x.until = x.until.Add(min(adviceRest*x.took, day))
	}
}

// noteAdvice says what following the recommendations saves or costs, and has one note for each kind of them.
func (v *visit) noteAdvice(p *page) {
	if !v.may(roles.MayReport) {
		return
	}
	all := slices.Clone(v.keptVerdicts(p, "", false))
	slices.SortStableFunc(all, func(a, b recommend.Recommendation) int { return recommend.ByUrgency(&a, &b) })
	where := func(is func(recommend.Recommendation) bool) []recommend.Recommendation {
		return slices.DeleteFunc(slices.Clone(all), func(x recommend.Recommendation) bool { return !is(x) })
	}
	buy := where(func(x recommend.Recommendation) bool { return x.Buy > 0 })
	move := where(func(x recommend.Recommendation) bool { return len(x.Moves) > 0 })
	check := where(func(x recommend.Recommendation) bool { return x.Advice == recommend.Check })
	drop := where(func(x recommend.Recommendation) bool { return x.Drop > 0 })

	noteProducts(p, "fail", "Buy more: ", buy, yearly(buy), func(x *product) string {
		return humanize.Plural(x.verdict.Buy, x.measure())
	})
	noteProducts(p, "warn", "Move between pools: ", move, "", func(x *product) string {
		return strings.TrimPrefix(x.moving(), "Move ")
	})
	noteProducts(p, "warn", "Look into: ", check, "", func(x *product) string {
		_, words := x.action()
		return strings.ToLower(words[:1]) + words[1:]
	})
	tradeOff := humanize.JoinNonEmpty(" ", yearly(drop), recommend.TradeOff(drop...))
	noteProducts(p, "ok", "You could drop: ", drop, tradeOff, func(x *product) string {
		return humanize.Plural(x.verdict.Drop, x.measure())
	})
	if len(buy)+len(drop) > 0 {
		p.Verdict = totalVerdict(reportnoun.TotalOf(all...), len(buy), len(drop))
	}
}

func yearly(list []recommend.Recommendation) string {
	if effect := reportnoun.TotalOf(list...).Effect(); effect != "" {
		return "This " + effect + " a year."
	}
	return ""
}

// noteProducts adds one note that links to the first few products, each with its detail in parentheses.
func noteProducts(p *page, level, lead string, list []recommend.Recommendation, end string, detail func(*product) string) {
	if len(list) == 0 {
		return
	}
	var parts []link
	for i, j := range list[:min(len(list), fewNotes)] {
		x := &product{name: j.Product, vendor: j.Vendor, shared: j.Vendor != "", verdict: &j}
		if j.Units {
			x.units = j.Product
		}
		separator := ""
		if i+1 < len(list) {
			separator = ", "
		}
		parts = append(parts,
			link{Text: reportnoun.ProductName(j), To: x.address()},
			link{Text: " (" + detail(x) + x.uncertainty() + ")" + separator})
	}
	if more := len(list) - fewNotes; more > 0 {
		parts = append(parts, link{Text: "and "}, link{Text: humanize.Plural(more, "more product"), To: "/products"})
	}
	parts = append(parts, link{Text: humanize.JoinNonEmpty(" ", ".", end)})
	p.Notes = append(p.Notes, note{Level: level, Text: lead, Parts: parts})
}

// totalVerdict names the net amount, which is also the one on the renewal page.
func totalVerdict(total reportnoun.Total, tooFew, tooMany int) *verdict {
	shortage := ""
	if tooFew > 0 {
		shortage = "too few seats of " + humanize.Plural(tooFew, "product")
	}
	surplus := ""
	if tooMany > 0 {
		surplus = "too many seats of " + humanize.Plural(tooMany, "product")
	}
	counts := "You have " + humanize.JoinNonEmpty(", and ",
		shortage,
		surplus) + "."
	out := &verdict{Title: counts, Text: total.Parts(), Actions: []link{renewalLink}}
	switch {
	case total.Saving > total.Cost:
		out.Title = "You could save " + total.Net() + " a year."
	case total.Saving < total.Cost:
		out.Title = "You need to spend " + total.Net() + " more a year."
	default:
		return out
	}
	unpriced := ""
	if total.Unpriced {
		unpriced = "Some products have no price yet, so these amounts leave them out."
	}
	out.Text = humanize.JoinNonEmpty(" ", cmp.Or(out.Text, counts),
		unpriced)
	return out
}
