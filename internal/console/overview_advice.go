package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/remote"
)

const (
	// maxAdvised bounds the advice that a node keeps. Each customer has her own.
	maxAdvised = 10 * fsm.MaxCustomers
	// adviceRest is how many times as long as verdicts took they are kept, unless what they rest on changes.
	adviceRest = 200
	// quickVerdict is up to which time a product's own page has its verdict made anew each time.
	quickVerdict = 200 * time.Millisecond
	// adviceTime bounds their making, and firstWait is how long the overview waits for them if they may be that quick.
	adviceTime, firstWait = 30 * time.Minute, time.Second
)

// advice has the verdicts on one product or all, for one kind of visitor. They can take seconds, which the
// overview doesn't have.
type advice struct {
	mu sync.Mutex
	// basis is that of the options when they were made.
	basis    uint64
	verdicts []report.Verdict
	err      error
	until    time.Time
	took     time.Duration
	// done is closed when they have been made. It is nil while nobody makes them.
	done chan struct{}
}

// keptVerdicts returns the verdicts on the products of a name, or on all.
// Unless the visitor is patient, they may be a little old, or not ready.
func (v *visit) keptVerdicts(p *page, name string, patient bool) []report.Verdict {
	key, basis := fmt.Sprintln(v.who.Role, v.who.Site, "/", v.who.Customer, "/", v.who.Only, "/", v.who.Vendor, "/", name), v.Basis(v.who.Customer)
	fresh := new(advice)
	kept, _, _ := v.advised.PeekOrAdd(key, fresh)
	x := cmp.Or(kept, fresh)
	x.mu.Lock()
	defer x.mu.Unlock()
	if patient {
		// Those that are being made may be out of date already.
		v.allow(3 * reportTime)
		x.await(v.ctx, reportTime)
	}
	if x.done == nil && (x.basis != basis || !time.Now().Before(x.until)) {
		x.done = make(chan struct{})
		go x.renew(v, name, basis)
		if patient || x.basis != basis && x.took < firstWait {
			x.await(v.ctx, either(patient, reportTime, firstWait))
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

// renew goes on when the visitor has left. A node makes one report on all products at a time. A customer
// keeps out of that line, which she would hold up while her share of reports is in use.
func (x *advice) renew(v *visit, name string, basis uint64) {
	if name == "" && v.who.Customer == "" {
		v.advising.Lock()
		defer v.advising.Unlock()
	}
	ctx, cancel := v.untilStop(context.WithoutCancel(v.ctx), adviceTime)
	defer cancel()
	began := time.Now()
	a, err := remote.Ask(ctx, v.api, report.Question{Kind: "verdict", Span: report.Span{Product: name}}, func(int) {}, local)
	x.mu.Lock()
	defer x.mu.Unlock()
	close(x.done)
	x.verdicts, x.basis, x.err, x.done = cmp.Or(a, new(report.Answer)).Verdicts, basis, err, nil
	x.took = time.Since(began)
	x.until = time.Now().Add(min(either(err == nil && (name == "" || x.took > quickVerdict), adviceRest*x.took, 0), day))
}

// noteAdvice names the products with too few or too many seats, and what could be saved.
func (v *visit) noteAdvice(p *page) error {
	if !v.may(fsm.MayReport) {
		return nil
	}
	list := slices.DeleteFunc(slices.Clone(v.keptVerdicts(p, "", false)), func(x report.Verdict) bool { return x.Advice == report.Keep || x.Advice == report.TooEarly })
	if len(list) == 0 {
		return nil
	}
	urgency := map[report.Advice]int{report.Buy: 2, report.Move: 1}
	slices.SortStableFunc(list, func(a, b report.Verdict) int {
		return cmp.Or(urgency[b.Advice]-urgency[a.Advice], cmp.Compare(b.Saving, a.Saving), cmp.Compare(b.Drop, a.Drop))
	})
	var found page
	var few, many uint64
	var cost, saving float64
	for _, j := range list {
		x := &product{name: j.Product, vendor: j.Vendor, shared: j.Vendor != "", units: either(j.Units, j.Product, ""), verdict: &j}
		level, words := x.advice()
		found.note(cmp.Or(level, "warn"), []link{{Text: "See why", To: x.address(), Of: x.name}},
			"%s: %s%s.%s", x.name, strings.ToLower(words[:1]),
			words[1:], either(x.amount() == "", "", " This "+x.amount()+" a year."))
		few, many, cost, saving = few+min(j.Buy, 1), many+min(j.Drop, 1), cost+j.Cost, saving+j.Saving
	}
	p.few(&found, false, "products", "/products")
	if few+many == 0 {
		return nil
	}
	counts := "You have " + noun.Joined(", and ", either(few > 0, "too few seats of "+noun.Count(few, "product"), ""), either(many > 0, "too many seats of "+noun.Count(many, "product"), "")) + "."
	p.Verdict = &verdict{Title: counts, Actions: []link{renewalLink}}
	if saving > 0 {
		p.Verdict.Title, p.Verdict.Text = "You could save "+report.Money(saving, list[0].Currency)+" a year.", counts
	}
	if cost > 0 {
		p.Verdict.Text += " The additional seats that you need cost " +
			report.Money(cost, list[0].Currency) + " a year."
	}
	if slices.ContainsFunc(list, func(x report.Verdict) bool { return x.Buy+x.Drop > 0 && x.Price == 0 }) {
		p.Verdict.Text += " Some products have no price yet, so they aren't included in these amounts."
	}
	return nil
}
