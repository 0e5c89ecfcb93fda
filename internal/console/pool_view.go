package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// poolView makes a page out of a function that fills one tab of the pool in the path.
func poolView(fill func(*visit, *page, *apiv1.Pool) error) func(*visit) (*page, error) {
	return func(v *visit) (*page, error) {
		x, err := v.pool()
		if err != nil {
			return nil, err
		}
		p := &page{Title: "Pool " + x.Definition.Name, Badges: poolState(*x).Badges, Lead: v.poolLead(x)}
		for _, tab := range []link{
			{Text: "Seats and queue"},
			{Text: "Usage", To: "/usage"},
			{Text: "Access rules", To: "/access"},
			{Text: "Settings", To: "/settings"},
		} {
			if route := "/pools/{pool}" + tab.To; v.opens(route) {
				tab.To = address("pools", x.Definition.Name) + tab.To
				tab.Current = v.route == route
				p.Views = append(p.Views, tab)
			}
		}
		return p, fill(v, p, x)
	}
}

func (v *visit) poolLead(x *apiv1.Pool) string {
	d := x.Definition
	from := "from contract " + strings.Join(noun.ContractsOf(d), " and ") + ", until " + v.poolTerm(x)
	if contracts.IsOwn(d.Contract) {
		from = "as a shared resource"
	}
	if x.Watch != nil {
		from = v.watched(x.Watch)
	}
	return fmt.Sprintf("%d of %s in use, %s. %s", x.Use.Used, humanize.Plural(noun.PoolCapacity(*x), noun.UnitName(*x)), from, d.Note)
}

func (v *visit) poolSeats(p *page, x *apiv1.Pool) error {
	name := x.Definition.Name
	p.Live = true
	switch x.State {
	case apiv1.PoolStateActive:
	case apiv1.PoolStateInactive:
		p.note("warn", v.offer(roles.MayManagePools, link{Text: "Activate", To: address("pools", name, "start")}),
			"This pool is inactive and grants no seats.")
	default:
		p.note("fail", nil, "This pool %s.", noun.PoolState(*x).Words)
	}
	if state := noun.StandbyState(*x); state != "" {
		p.Lead += " Standby seats of " + state + "."
	}
	v.noteLimits(p, x)
	for _, w := range noun.PoolWarnings(*x, v.now) {
		p.note("warn", nil, "%s %s", sentence(w.What), w.Next)
	}
	if v.may(roles.MayReadUse) {
		v.useTables(p, *x)
	}
	s := p.table("Products", "", noun.PoolProductColumns.Titles()...)
	for _, product := range noun.ProductsOf(*x) {
		v.add(s, noun.PoolProductColumns.Values(product)).To = v.productLink(product.Name).To
	}
	return nil
}

func (v *visit) useTables(p *page, x apiv1.Pool) {
	p.Filter = v.finder("Find a user or host")
	v.holderTable(p, x.Definition.Name)
	v.queueTable(p, x)
	// A long list of seats must not hide who is waiting.
	if x.Use.Waiting > 0 {
		slices.Reverse(p.Sections)
	}
	v.projectTable(p, x.Definition.Name)
	v.ownSeatTable(p, x)
}

func (v *visit) poolUsage(p *page, x *apiv1.Pool) error {
	name := x.Definition.Name
	of := asking("pool", x.Definition.Name)
	r := &reading{visit: v, Span: core.Span{Pool: name, From: v.chartBegins()}}
	s := p.table(fmt.Sprintf("Usage in the last %d days", chartDays), "No usage was recorded in this period.")
	s.Actions = append([]link{
		{Text: "Choose another period", To: "/reports/usage" + of},
		{Text: "Forecast", To: "/reports/forecast" + of},
		{Text: "Try another size", To: "/reports/what-if" + of},
	}, v.offer(roles.MayRead, link{Text: "Denials", To: "/audit" + asking("pool", name, "show", onlyRefusals)})...)
	a, err := r.ask(report.Question{Kind: "usage", By: "hour"})
	if s.failed(err) || len(a.Points) == 0 {
		return nil
	}
	var peak, denials uint64
	for _, hour := range a.Points {
		peak = max(peak, hour.Peak)
		denials += hour.Denials
	}
	s.Footnote = noted(r.notes)
	s.Figure = chart.Timeline(a.Points, v.zone, noun.UnitName(*x))
	s.Figures = []keyFigure{counted(peak, noun.UnitName(*x), "at peak", ""), counted(denials, "denial", "", "")}
	s = p.table("Weekly pattern", "No usage was recorded in this period.")
	if a, err := r.ask(report.Question{Kind: "week", Zone: v.zone}); !s.failed(err) {
		s.Figure = chart.Week(a.Week, noun.UnitName(*x))
	}
	return nil
}

// poolSettings shows the fields of the pool's form, so the two can't differ.
func (v *visit) poolSettings(p *page, x *apiv1.Pool) error {
	c, err := v.contractsOf(x)
	if err != nil {
		return err
	}
	maps.DeleteFunc(c.Products, func(name string, _ apiv1.Product) bool {
		_, has := x.Definition.Products[name]
		return !has
	})
	f := new(form)
	here := address("pools", x.Definition.Name)
	v.poolFields(f, c, &x.Definition)
	p.Actions = v.offer(roles.MayManagePools, link{Text: "Edit the settings", To: here + "/change", Main: true})
	for _, set := range f.Sets() {
		s := &section{Title: cmp.Or(set.Label, "Size and products"), Half: true, Empty: "Nothing is set."}
		for _, field := range set.Fields {
			// A pool can have hundreds of products, so only what is set for them is worth a row.
			ofProduct := field.Name == "others" || strings.HasPrefix(field.Name, "products.")
			if field.set != nil && (field.Value != "" || !ofProduct) {
				s.fact(field.Label, field.shows(field.Value))
			}
		}
		if len(set.Fields) > 0 {
			p.Sections = append(p.Sections, s)
		}
	}
	if noun.IsFixed(x.Definition) {
		p.Sections[0].fact("Only operators may change the size and expiry date", "yes")
	}
	v.supply(p, x)
	v.closingTable(p, x)
	return nil
}

// closingTable keeps what takes seats away at the end of the settings, far from the tabs.
func (v *visit) closingTable(p *page, x *apiv1.Pool) {
	if !v.may(roles.MayManagePools) {
		return
	}
	here := address("pools", x.Definition.Name)
	s := p.table("Close the pool", "")
	offer := func(right roles.Right, verb, path, effect string) {
		if v.may(right) {
			s.add(effect, []link{{Text: verb, To: here + path}})
		}
	}
	switch x.State {
	case apiv1.PoolStateActive:
		offer(roles.MayManagePools, "Deactivate", "/stop", "Deny new checkouts, and keep the settings.")
	case apiv1.PoolStateInactive:
		offer(roles.MayManagePools, "Activate", "/start", "Grant seats again.")
	}
	deleteRight := roles.MayManagePools
	if noun.IsFixed(x.Definition) {
		deleteRight = roles.MayAdminister
	}
	offer(deleteRight,
		"Delete", "/delete", "End all leases, and delete the pool permanently.")
	if len(s.Rows) == 0 {
		s.Empty = "Only an operator can delete this pool."
	}
}
