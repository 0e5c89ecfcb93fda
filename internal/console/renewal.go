package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
)

// ErrNoProducts says that a page for a renewal would be empty.
var ErrNoProducts = errors.New("your selection has nothing to renew, or you don't have access to it")

var renewalLink = link{Text: "Prepare the renewal", To: "/reports/renewal"}

// mostDetailed is how many features of monitored servers get charts on one page. The table has all of them.
const mostDetailed = 12

// RenewalOf chooses the products of a renewal. Any field may be empty.
type RenewalOf struct{ Vendor, Contract, Server string }

// Renewal returns the page for a renewal as one file of HTML.
func Renewal(ctx context.Context, c *client.Client, of RenewalOf) ([]byte, error) {
	who, err := c.Principal(ctx)
	if err != nil {
		return nil, err
	}
	v := &visit{ctx: ctx, api: c, who: who.Value, zone: time.UTC, now: time.Now().UTC()}
	p := new(page)
	if err := v.renewal(p, of); err != nil {
		return nil, err
	}
	return v.asFile(p)
}

func renewalPage(v *visit) (*page, error) {
	p := &page{Title: "Renewal", Filter: &form{Verb: "Show"}}
	all, err := v.catalogue("", func() []recommend.Recommendation { return nil })
	withUsers, usersErr := v.userContracts()
	if err := cmp.Or(err, usersErr); err != nil {
		return nil, err
	}
	vendors := map[string]bool{"": true}
	seenContracts := map[string]bool{"": true}
	servers := map[string]bool{"": true}
	for _, x := range all {
		vendors[x.vendor] = true
		for _, c := range x.contracts {
			seenContracts[c.ID] = true
		}
		for _, pool := range x.pools {
			servers[serverOf(pool)] = true
		}
	}
	for _, c := range withUsers {
		vendors[cmp.Or(c.Vendor, contracts.FirstVendor)] = true
		seenContracts[c.ID] = true
	}
	vendor := v.query.Get("vendor")
	contract := v.query.Get("contract")
	p.Filter.choice("vendor", "Vendor", &vendor, sorted(vendors)...).Words = map[string]string{
		"":                    "All vendors",
		contracts.FirstVendor: "Your first vendor",
		contracts.OwnVendor:   "Your company",
	}
	p.Filter.choice("contract", "Contract", &contract, sorted(seenContracts)...).Words = map[string]string{"": "All contracts"}
	server := v.query.Get("server")
	if len(servers) > 1 {
		choice := p.Filter.choice("server", "Monitored server", &server, sorted(servers)...)
		choice.Words = map[string]string{"": "All products"}
	}
	if err = v.renewal(p, RenewalOf{vendor, contract, server}); errors.Is(err, ErrNoProducts) {
		p.Lead = sentence(err.Error())
		err = nil
	}
	return p, err
}

// renewal fills the page. It has no links, because it is meant to be printed.
func (v *visit) renewal(p *page, of RenewalOf) error {
	vendor, contract := of.Vendor, of.Contract
	defaultVendor := ""
	if contract != "" {
		defaultVendor = contracts.FirstVendor
	}
	r := &reading{
		visit: v, ofServer: of.Server,
		ofVendor: cmp.Or(vendor, contracts.VendorOf(contract), defaultVendor),
	}
	a, err := r.ask(report.Question{Kind: "verdict"})
	if err != nil {
		return err
	}
	all, err := v.catalogue("", func() []recommend.Recommendation { return a.Recommendations })
	all = slices.DeleteFunc(all, func(x *product) bool { return !x.isRenewedWith(of) })
	areas, areasErr := v.renewedAreas(of)
	if err := cmp.Or(err, areasErr); err != nil || len(all)+len(areas) == 0 {
		return cmp.Or(err, ErrNoProducts)
	}
	if of.Server != "" {
		for _, x := range all {
			x.pools = slices.DeleteFunc(x.pools, func(pool apiv1.Pool) bool { return serverOf(pool) != of.Server })
			x.contracts = nil
		}
	}
	decisionsFirst(all)
	p.Title = humanize.JoinNonEmpty(" of server ", humanize.JoinNonEmpty(" of contract ", "Renewal", contract), of.Server)
	if len(all) == 0 {
		renewalUsers(p, areas)
		return nil
	}
	vendorName := ""
	if vendor != "" {
		vendorName = all[0].maker()
	}
	p.Title = humanize.JoinNonEmpty(" with ", p.Title, vendorName)
	if slices.ContainsFunc(a.Recommendations, lacksCurves) {
		p.Lead = "This report came from a node with an earlier version, which doesn't recommend seats to drop. " +
			"Generate it again after the upgrade."
	} else if len(a.Recommendations) > 0 {
		p.Lead = fmt.Sprintf("These recommendations are based on usage from %s to %s. %s",
			humanize.FirstDay(a.From.Truncate(day)),
			humanize.FirstDay(a.Until.Truncate(day)), reportnoun.DescribeTarget(a.Recommendations[0].Target))
	}
	v.renewalTable(p, all, a.Currency).Footnote = noted(r.notes)
	renewalUsers(p, areas)
	v.renewalDetails(p, all, a.From, of.Server)
	return nil
}

// renewalDetails adds each product's reasons and charts. Of many monitored features, only the most urgent get them.
func (v *visit) renewalDetails(p *page, all []*product, from time.Time, server string) {
	monitored := 0
	for _, x := range all {
		if x.verdict == nil {
			continue
		}
		if len(all) > shortListLength && !slices.ContainsFunc(x.pools, func(p apiv1.Pool) bool { return p.Watch == nil }) {
			monitored++
			if monitored > mostDetailed || !x.needsDecision() {
				continue
			}
		}
		r := reading{visit: v, Span: core.Span{Product: x.name, From: from}, ofServer: server}
		if x.shared {
			r.ofVendor = x.vendor
		}
		h := &history{product: x, page: new(page), reading: r}
		_, advice := x.advice()
		s := p.table(x.name+": "+strings.ToLower(advice[:1])+advice[1:], "No usage was recorded in this period.")
		s.Lead = x.reasons()
		s.Figure = h.timeline().Figure
		if len(x.verdict.Moves) > 0 {
			s.Lead += " Move " + reportnoun.Moves(x.verdict.Moves) + "."
		}
		x.curves(p, "")
	}
}

// serverOf returns the name of a monitored pool's server, or "".
func serverOf(x apiv1.Pool) string { return cmp.Or(x.Watch, new(apiv1.Watch)).Server }

// lacksCurves reports whether a verdict comes from a version that knew neither targets nor curves.
func lacksCurves(x recommend.Recommendation) bool {
	return x.Target == replay.Target{} && x.Advice != recommend.TooEarly && x.Advice != recommend.Check && len(reportnoun.PoolSentences(x)) == 0
}

// isRenewedWith leaves out the products that take another's units. Without contracts and pools, only the verdict's
// question has chosen the vendor.
func (x *product) isRenewedWith(of RenewalOf) bool {
	vendor, contract := of.Vendor, of.Contract
	onServer := func(pool apiv1.Pool) bool { return serverOf(pool) == of.Server }
	if of.Server != "" && x.verdict == nil && !slices.ContainsFunc(x.pools, onServer) {
		return false
	}
	vendorMatches := vendor == "" || vendor == x.vendor || len(x.pools)+len(x.contracts) == 0
	isSelected := func(c apiv1.Contract) bool { return c.ID == contract }
	contractMatches := contract == "" || slices.ContainsFunc(x.contracts, isSelected)
	return x.line() == x.name && vendorMatches && contractMatches
}

func (v *visit) renewalTable(p *page, all []*product, currency string) *section {
	s := p.table("What to order", "", "Product",
		"Expiry", "You have", "Peak", "You need", "Price", "Per year", "Trade-off", "Certainty")
	s.Ordered = true
	var today float64
	var verdicts []recommend.Recommendation
	var unpriced []string
	for _, x := range all {
		var ends []string
		for _, c := range x.contracts {
			ends = append(ends, c.ID+": "+humanize.LastDay(c.Expiry))
		}
		for _, pool := range x.pools {
			ends = append(ends, noun.LicenseExpiries(cmp.Or(pool.Watch, new(apiv1.Watch)))...)
		}
		name := x.title()
		j := x.verdict
		if j == nil {
			bought, _ := x.bought(v)
			price := v.priceOf(x.name, x.vendor)
			s.add(name, ends, bought, "", "not in any pool",
				priceCell(price, currency), "", "", "")
			today += price * float64(bought)
			continue
		}
		has := cmp.Or(j.Owned, j.Seats)
		undecided := "see below"
		if len(all) > shortListLength {
			undecided = "undecided"
		}
		needed := x.toOrder(undecided)
		s.add(name, ends, has, j.Peak, cell{Text: needed, Number: true},
			priceCell(j.Price, currency),
			cell{Text: x.amount(), Number: true}, x.tradeOff(), j.Certainty)
		today += j.Price * float64(has)
		verdicts = append(verdicts, *j)
		if j.Price == 0 {
			unpriced = append(unpriced, name)
		}
	}
	if today > 0 {
		total := reportnoun.TotalOf(verdicts...)
		total.Currency = currency
		p.figure(recommend.Money(today, currency), "per year now")
		p.figure(recommend.Money(max(0, today+total.Cost-total.Saving), currency), "per year as recommended")
		direction := "saved"
		if total.Cost > total.Saving {
			direction = "more"
		}
		p.figure(total.Net(), direction+" per year")
	}
	if len(unpriced) > 0 && v.who.Customer == "" {
		p.Lead += " No price is set for " + humanize.AbbreviateList(unpriced) + "."
	}
	return s
}

// priceCell shows a price, or nothing if none is set.
func priceCell(price float64, currency string) cell {
	if price > 0 {
		return cell{Text: recommend.Money(price, currency), Number: true}
	}
	return cell{Number: true}
}

// toOrder is the number of seats to order, or their range. It returns open if the reader has to decide.
func (x *product) toOrder(open string) string {
	switch j := x.verdict; {
	case j.Advice == recommend.TooEarly, j.Advice == recommend.Check && j.Drop == 0:
		return open
	case j.Advice == recommend.Keep && x.judgedByPolling():
		return "unknown"
	case j.Range != nil:
		return j.Range.String()
	}
	return fmt.Sprint(x.verdict.Needed())
}
