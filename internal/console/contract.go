package console

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func (v *visit) loadLink() []link {
	return v.offer(roles.MayLoadContracts, link{Text: "Load a contract", To: "/new/contract"})
}

func contractsPage(v *visit) (*page, error) {
	p := &page{
		Title: "Contracts",
		Lead:  "A contract specifies how many users and seats you have bought, and when they expire.",
	}
	p.Actions = append(v.loadLink(), v.offer(roles.MayReadVendorKeys, link{Text: "Vendor keys", To: "/cluster/keys"})...)
	p.Actions = append(p.Actions, v.offer(roles.MayAdminister, link{Text: "Host a customer", To: "/new/customer"})...)
	s := p.table("All contracts", "No contract is loaded yet.", slices.Insert(noun.ContractColumns.Titles(), 1, stateHead)...)
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Contracts(v.ctx, client.ContractPage{After: after, Limit: limit}, local)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Contracts {
			row := slices.Insert(noun.ContractColumns.Values(x), 1, any(v.contractState(x)))
			v.add(s, row).To = address("contracts", x.ID)
		}
		return a.Value.Next, nil
	})
	return p, nil
}

// contractState is the most urgent thing to know about a contract.
func (v *visit) contractState(x apiv1.Contract) cell {
	state := "active"
	left := x.Expiry.Sub(v.now)
	renewed := x.Replaced || x.Next != nil && !x.Next.Start.After(x.Ends)
	switch {
	case x.Ended:
		state = "expired"
	case x.OverAllocated:
		state = "over-allocated"
	case x.VendorKeyRevoked || x.Unproven:
		return badged("Needs a new copy", "warn")
	case x.Waits:
		state = "not started"
	case left < 0 && !renewed:
		state = "grace period"
	case left < endsSoon && !renewed:
		state = "expires soon"
	}
	return cell{Text: state}.asState()
}

// noteContracts says what is wrong with contracts. Those that expire on the same day without a renewal share a note.
func (v *visit) noteContracts(p *page, contracts ...apiv1.Contract) {
	var expiring []apiv1.Contract
	for _, x := range contracts {
		if left := x.Expiry.Sub(v.now); !x.Ended && !x.Replaced && x.Next == nil && left >= 0 && left < endsSoon {
			expiring = append(expiring, x)
		}
		v.noteContract(p, x)
	}
	slices.SortStableFunc(expiring, func(a, b apiv1.Contract) int { return a.Expiry.Compare(b.Expiry) })
	lastDay := func(x apiv1.Contract) string { return humanize.LastDayWithGrace(x.Expiry, x.Ends) }
	for _, same := range grouped(expiring, lastDay) {
		v.noteExpiry(p, same)
	}
}

func graceOf(x apiv1.Contract) string {
	if x.Ends.After(x.Expiry) {
		return ", with a grace period until " + humanize.LastDay(x.Ends)
	}
	return ""
}

func (v *visit) noteExpiry(p *page, same []apiv1.Contract) {
	var ids []string
	for _, x := range same {
		ids = append(ids, x.ID)
	}
	x := same[0]
	to := renewalLink.To
	if len(same) == 1 {
		to += asking("contract", x.ID)
	}
	order := v.offer(roles.MayReport, link{Text: "What to order", To: to, Of: humanize.AbbreviateList(ids)})
	p.note("warn", append(order, v.loadLink()...),
		humanize.PluralWord(len(same), "Contract %s expires", "Contracts %s expire")+" in %s, on %s%s. No renewal has been loaded.",
		humanize.AbbreviateList(ids), humanize.FormatElapsed(x.Expiry.Sub(v.now)), humanize.LastDay(x.Expiry), graceOf(x))
}

func (v *visit) noteEnd(p *page, level string, x apiv1.Contract) {
	p.note(level, v.loadLink(), "Contract %s has expired. It ran until %s%s.", x.ID, humanize.LastDay(x.Expiry), graceOf(x))
}

func (v *visit) noteContract(p *page, x apiv1.Contract) {
	switch left := x.Expiry.Sub(v.now); {
	case x.Replaced:
	case x.Ended:
		v.noteEnd(p, "fail", x)
	case x.Next != nil && !x.Next.Start.After(x.Ends), left >= endsSoon:
	case x.Next != nil:
		p.note("warn", v.loadLink(), "Contract %s runs until %s%s. Its renewal doesn't start until %s.",
			x.ID, humanize.LastDay(x.Expiry), graceOf(x), humanize.FirstDay(x.Next.Start))
	case left < 0:
		p.note("fail", v.loadLink(), "Contract %s expired on %s. It keeps working until its grace period ends on %s.",
			x.ID, humanize.LastDay(x.Expiry), humanize.LastDay(x.Ends))
	}
	if x.OverAllocated {
		p.note("fail", []link{{Text: "View totals", To: address("contracts", x.ID), Of: x.ID}}, "More is allocated "+
			"than contract %s allows. Reduce the allocations of its instances or the sizes of its pools.", x.ID)
	}
	if x.VendorKeyRevoked || x.Unproven {
		fault := "is signed with a revoked key"
		if x.Unproven {
			fault = "was issued for another license server"
		}
		p.note("warn", v.loadLink(), "Contract %s %s. Ask the vendor for a new copy.",
			x.ID, fault)
	}
}

func contractPage(v *visit) (*page, error) {
	a, err := v.api.Contract(v.ctx, v.r.PathValue("contract"), local)
	if err != nil {
		return nil, err
	}
	x := a.Value
	of := asking("contract", a.Value.ID)
	p := &page{Title: "Contract " + x.ID, Badges: v.contractState(x).Badges, Lead: term(x), Live: true}
	p.Lead = humanize.JoinNonEmpty(" ", append([]string{p.Lead}, noun.SharedUserNotes(x)...)...)
	v.noteContracts(p, x)
	v.noteUsers(p, &x)
	p.Actions = slices.Concat(v.loadLink(),
		v.offer(roles.MayOpenRequests, link{Text: "Request more", To: "/new/request" + of}), v.contractLinks(x.ID))
	if len(x.Areas) > 0 {
		s := p.table("Users", "", noun.ContractAreaColumns.Titles()...)
		if totals, err := v.api.ContractTotals(v.ctx, x.ID, local); !s.failed(err) {
			for _, area := range noun.ContractAreasOf(x, totals.Value.Areas) {
				if x.Ended {
					area.Free = 0
				}
				v.add(s, noun.ContractAreaColumns.Values(area))
			}
		}
		s.Actions = v.offer(roles.MayList, link{Text: "View instances", To: "/instances" + of})
		if !x.Ended {
			create := link{Text: "Create an instance", To: "/new/instance" + of}
			s.Actions = append(s.Actions, v.offer(roles.MayManageInstances, create)...)
		}
	}
	if len(x.Products) > 0 {
		s := p.table("Products", "", noun.ContractProductColumns.Titles()...)
		for _, product := range noun.ContractProductsOf(x) {
			v.add(s, noun.ContractProductColumns.Values(product)).To = address("products", product.Name)
		}
		s.Actions = slices.Concat(v.offer(roles.MayList, link{Text: "View pools", To: "/pools" + of}),
			v.offer(roles.MayManagePools, link{Text: "Create a pool", To: "/new/pool" + of}))
	}
	if lines := noun.ContractTerms(x); len(lines) > 0 {
		s := p.table("Terms", "", "Signed by the vendor")
		for _, line := range lines {
			v.add(s, []any{line})
		}
	}
	s := p.table("Contact address", "")
	if who, err := v.api.Responsible(v.ctx, x.ID, local); !s.failed(err) {
		s.fact("Notifications go to", who.Value.Address)
	}
	s.Actions = v.offer(roles.MayAdminister, link{Text: "Edit the address", To: address("contracts", x.ID, "responsible")})
	v.requestTable(p, x.ID)
	return p, nil
}

// term says the days that a contract names, whatever the reader's time zone.
func term(x apiv1.Contract) string {
	words := fmt.Sprintf("Revision %d for %s runs from %s until %s.",
		x.Revision, x.Customer, humanize.FirstDay(x.Start), humanize.LastDayWithGrace(x.Expiry, x.Ends))
	for _, n := range noun.FutureRevisions(x) {
		words += fmt.Sprintf(" Revision %d follows from %s until %s.", n.Revision, humanize.FirstDay(n.Start), humanize.LastDayWithGrace(n.Expiry, n.Ends))
	}
	return words
}

// noteUsers names the instances of a contract in which people wait, so that new users reach them.
func (v *visit) noteUsers(p *page, c *apiv1.Contract) {
	if len(c.Areas) == 0 || !v.may(roles.MayList) {
		return
	}
	a, err := v.api.Instances(v.ctx, client.InstancePage{Contract: c.ID, Limit: mostListed}, local)
	if err != nil {
		return
	}
	var found page
	for _, x := range a.Value.Instances {
		v.noteShortages(&found, x, map[string]*apiv1.Contract{c.ID: c})
	}
	p.few(&found, false, "instances", "/instances"+asking("contract", c.ID))
}

func loadContract(v *visit) (*form, error) {
	f := &form{
		Title: "Load a contract",
		Lead:  "You can review the changes before they take effect.",
		Verb:  "Load the contract",
		Back:  "/contracts",
	}
	document := f.document(signed.ContractKinds(), apiv1.CodeRevisionStale, apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere)
	put := func(ctx context.Context) (*client.Answer[apiv1.Contract], error) {
		content, err := document()
		if err != nil {
			return nil, err
		}
		return v.api.PutContract(ctx, content)
	}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := put(dry)
		if err != nil {
			return nil, err
		}
		var before apiv1.Contract
		if old, err := v.api.Contract(v.ctx, a.Value.ID, local); err == nil {
			before = old.Value
		}
		heading := "Contract " + a.Value.ID + ": " + term(a.Value)
		lines := slices.Concat([]string{heading},
			noun.ReplacedRevisionNotes(a.Value), changes(before, a.Value), noun.DescribeLosses(a.Value.Losses), noun.UsersToRemove(a.Value))
		for _, line := range noun.ContractTerms(a.Value) {
			lines = append(lines, "Terms: "+line+".")
		}
		return lines, nil
	}
	f.do = func(ctx context.Context) (string, error) {
		a, err := put(ctx)
		if err != nil {
			return "", err
		}
		f.next = address("contracts", a.Value.ID)
		return "The contract was loaded.", nil
	}
	return f, nil
}

// changes compares the quantities of two revisions.
func changes(before, after apiv1.Contract) (list []string) {
	describe := func(what, unit string, old, now, over uint64) {
		previous := ""
		if before.ID != "" && old != now {
			previous = fmt.Sprint(" instead of ", old)
		}
		excess := ""
		if over > 0 {
			excess = fmt.Sprintf(" You have allocated %d too many.", over)
		}
		list = append(list, fmt.Sprintf("%s has %s%s.%s", what, humanize.Plural(now, unit), previous, excess))
	}
	both := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	for _, name := range both(sorted(before.Areas), sorted(after.Areas)) {
		describe("Area "+name, "user", before.Areas[name].Max, after.Areas[name].Max, after.Areas[name].Over)
	}
	for _, name := range both(sorted(before.Products), sorted(after.Products)) {
		now := after.Products[name]
		describe("Product "+name, "seat", before.Products[name].Quantity, now.Quantity, now.Over)
	}
	return list
}

func changeResponsible(v *visit) (*form, error) {
	a, err := v.api.Responsible(v.ctx, v.r.PathValue("contract"), local)
	if err != nil {
		return nil, err
	}
	x := a.Value
	f := &form{
		Title:    "Contact address for " + x.Contract,
		Verb:     "Save",
		Back:     address("contracts", x.Contract),
		revision: x.Revision,
	}
	f.line("address", "E-mail address", &x.Address).hint("Leave empty to use the address in the contract.")
	f.do = func(ctx context.Context) (confirmation string, err error) {
		if x.Address == "" {
			_, err = v.api.ResetResponsible(ctx, x.Contract)
		} else {
			_, err = v.api.SetResponsible(ctx, x.Contract, x.Address)
		}
		return "The address was saved.", err
	}
	return f, nil
}

// contractNamed is a contract as far as the visitor may know it: at least its id.
func (v *visit) contractNamed(id string) (*apiv1.Contract, error) {
	if !v.may(roles.MayReadContracts) {
		return &apiv1.Contract{ID: id}, nil
	}
	a, err := v.api.Contract(v.ctx, id, local)
	if err != nil {
		return nil, err
	}
	return &a.Value, nil
}

// chosenContract is the contract that something new is for. If that is not clear, it asks the visitor and returns nil.
func (v *visit) chosenContract() (*apiv1.Contract, error) {
	if id := strings.TrimSpace(v.query.Get("contract")); id != "" {
		return v.contractNamed(id)
	}
	p := &page{Title: "Choose a contract"}
	if !v.may(roles.MayReadContracts) {
		p.Filter = &form{Verb: "Continue"}
		p.Filter.line("contract", "Contract ID", new(string))
		v.draw(p)
		return nil, nil
	}
	a, err := v.api.Contracts(v.ctx, client.ContractPage{After: v.query.Get("after"), Limit: pageRows}, local)
	if err != nil {
		return nil, err
	}
	if all := a.Value.Contracts; len(all) == 1 && !v.query.Has("after") {
		_, err = v.redirect(v.with("contract", all[0].ID))
		return nil, err
	}
	s := p.table("Contracts", "No contract is loaded yet.", "Contract", "Customer")
	for _, x := range a.Value.Contracts {
		s.add(cell{Text: x.ID, To: v.with("contract", x.ID)}, x.Customer)
	}
	s.Actions = slices.Concat(paging(v, "after", a.Value.Next), v.loadLink())
	v.draw(p)
	return nil, nil
}
