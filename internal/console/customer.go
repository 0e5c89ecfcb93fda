package console

import (
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const customersPath = "/customers"

// fewCustomers is how many customers a section of the overview lists.
const fewCustomers = 5

func (v *visit) addCustomerLink() []link {
	return v.offer(roles.MayAdminister, link{Text: "Add a customer", To: "/new/customer"})
}

func customersPage(v *visit) (*page, error) {
	p := &page{
		Title:   "Customers",
		Lead:    "Customers who are due for renewal are listed first.",
		Actions: v.addCustomerLink(),
		Filter:  v.finder("Find a customer"),
	}
	// A search also finds the customers that were removed.
	options := []client.ReadOption{local}
	empty := "You don't host any customers yet."
	if v.query.Get("find") != "" {
		options = append(options, v.search(), client.WithRemoved())
		empty = "No customer matches your search."
	}
	s := p.table("All customers", empty, noun.CustomerColumns().Titles()...)
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Customers(v.ctx, after, limit, options...)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Customers {
			v.add(s, noun.CustomerColumns().Values(x)).To = address("customers", x.ID)
		}
		return a.Value.Next, nil
	})
	return p, nil
}

// customerDuties are the sections of a hosting vendor's overview. Each has the customers of one of the API's filters.
var customerDuties = []struct {
	only, title, head string
	value             func(*visit, apiv1.Customer) any
}{
	{"renewals", "Next renewals", "Valid until", (*visit).dueDate},
	{"trials", "Trials that expire", "Valid until", (*visit).dueDate},
	{"requests", "Requests for more seats", "Open requests", func(_ *visit, x apiv1.Customer) any { return x.OpenRequests }},
	{"suspended", "Suspended customers", "Since", func(v *visit, x apiv1.Customer) any { return v.momentOr(x.StateSince, "") }},
}

// dueCustomers is the part of the overview for a vendor who hosts customers.
func (v *visit) dueCustomers(p *page) error {
	for _, duty := range customerDuties {
		a, err := v.api.Customers(v.ctx, "", fewCustomers, client.OnlyCustomers(duty.only), local)
		if err != nil {
			return err
		}
		first := duty.only == customerDuties[0].only
		if len(a.Value.Customers) == 0 && !first {
			continue
		}
		s := p.table(duty.title, "No customer has a paid contract to renew.", "Customer", duty.head, "Seats in use")
		s.Ordered, s.Half = true, true
		for _, x := range a.Value.Customers {
			name := cell{Text: x.Name, To: address("customers", x.ID)}
			s.add(name, duty.value(v, x), noun.Usage{Used: x.Used + x.Active, Size: x.Seats + x.Accounts})
		}
		if first || a.Value.Next != "" {
			s.Actions = []link{{Text: "All customers", To: customersPath, Of: duty.title}}
		}
		if first {
			s.Actions = append(s.Actions, v.addCustomerLink()...)
		}
	}
	return nil
}

func (v *visit) dueDate(x apiv1.Customer) any {
	c := cell{Text: humanize.LastDay(x.Due)}
	if left := x.Due.Sub(v.now); left < endsSoon {
		c.Level = "warn"
		if left < 0 {
			c.Level = "fail"
		}
	}
	return c
}

// needless reports whether a tab is the customers' tab in a cluster that hosts no customers.
func (v *visit) needless(tab link) bool {
	return tab.To == customersPath && !tab.Current && !v.hostsCustomers()
}

func (v *visit) hostsCustomers() bool {
	if !v.may(roles.MayRead) {
		return false
	}
	a, err := v.api.Customers(v.ctx, "", 1, client.WithRemoved(), local)
	return err == nil && len(a.Value.Customers) > 0
}

func (v *visit) customer() (apiv1.Customer, error) {
	a, err := v.api.Customer(v.ctx, v.r.PathValue("customer"), local)
	if err != nil {
		return apiv1.Customer{}, err
	}
	return a.Value, nil
}

func customerPage(v *visit) (*page, error) {
	x, err := v.customer()
	if err != nil {
		return nil, err
	}
	p := &page{Title: x.Name, Badges: cell{Text: x.State}.asState().Badges, Actions: v.customerActions(x), Live: true}
	if x.State == apiv1.CustomerSuspended {
		p.note("warn", nil, "Suspended since %s. %s", v.momentOr(x.StateSince, ""), noun.ContactNote(x))
	}
	p.figure(noun.FormatValue(x.Used)+" of "+noun.FormatValue(x.Seats), "seats in use")
	if x.Accounts > 0 {
		p.figure(noun.FormatValue(x.Active)+" of "+noun.FormatValue(x.Accounts), "named users active")
	}
	p.figure(noun.FormatValue(x.Refusals), "denials in 30 days")
	facts := p.table("Details", "")
	facts.fact("Id", x.ID)
	facts.fact("Contact address", x.ContactAddress)
	fewerSeats := "hidden"
	if x.RecommendFewerSeats {
		fewerSeats = "allowed"
	}
	facts.fact("Recommendations to give up seats", fewerSeats)
	return p, v.customerBusiness(p, x)
}

func (v *visit) customerActions(x apiv1.Customer) []link {
	offer := func(right roles.Right, text, verb string) []link {
		return v.offer(right, link{Text: text, To: address("customers", x.ID, verb)})
	}
	actions := offer(roles.MayAdminister, "Edit", "change")
	actions = append(actions, offer(roles.MayReadPeople, "Export the data", "export")...)
	switch x.State {
	case apiv1.CustomerActive:
		actions = append(actions, offer(roles.MaySell, "Suspend", "suspend")...)
	case apiv1.CustomerSuspended:
		actions = append(actions, offer(roles.MaySell, "Resume", "resume")...)
	}
	return append(actions, offer(roles.MayAdminister, "Remove", "remove")...)
}

// customerBusiness lists a customer's contracts with their pools, and its open requests.
func (v *visit) customerBusiness(p *page, x apiv1.Customer) error {
	pools, err := v.allPools()
	if err != nil {
		return err
	}
	s := p.table("Contracts", "The customer has no contract.", "Contract", "Valid until", "Pools")
	var contracts []string
	for after, more := "", true; more; more = after != "" {
		a, err := v.api.Contracts(v.ctx, client.ContractPage{After: after, Limit: mostListed}, local)
		if err != nil {
			return err
		}
		for _, c := range a.Value.Contracts {
			if c.CustomerID != x.ID {
				continue
			}
			contracts = append(contracts, c.ID)
			suffix := ""
			if c.TrialDays > 0 {
				suffix = " (trial)"
			}
			name := cell{Text: c.ID + suffix, To: address("contracts", c.ID)}
			s.add(name, humanize.LastDay(c.Expiry), poolLinks(pools, c.ID))
		}
		after = a.Value.Next
	}
	return v.openRequests(p, contracts)
}

func poolLinks(pools []apiv1.Pool, contract string) (c cell) {
	for _, x := range pools {
		if d := x.Definition; d.Contract == contract || slices.Contains(d.MoreContracts, contract) {
			separator := ""
			if c.Parts != nil {
				separator = ", "
			}
			comma := link{Text: separator}
			c.Parts = append(c.Parts, comma, link{Text: d.Name, To: address("pools", d.Name)})
		}
	}
	return c
}

func (v *visit) openRequests(p *page, contracts []string) error {
	var s *section
	closing := v.closing()
	for _, contract := range contracts {
		page := client.NumberPage{Limit: accounts.MaxOpenRequests + accounts.MaxClosedRequests}
		a, err := v.api.LicenseRequests(v.ctx, contract, page, local)
		if err != nil {
			return err
		}
		for _, x := range a.Value.Requests {
			if x.State != "open" {
				continue
			}
			if s == nil {
				s = p.table("Open requests", "", noun.RequestColumns.Titles("")...)
			}
			v.add(s, noun.RequestColumns.Values(x, v.closeLink(x, closing)))
		}
	}
	return nil
}

// downloadCustomer gives what `licet customer export` writes.
func downloadCustomer(v *visit) (*page, error) {
	v.allow(reportTime)
	out := &attachment{visit: v, name: "customer.json"}
	_, err := v.api.ExportCustomer(v.ctx, v.r.PathValue("customer"), out, local)
	if err != nil && out.begun {
		// Abort the connection, so that the browser doesn't save a truncated file as complete.
		panic(http.ErrAbortHandler)
	}
	return nil, err
}
