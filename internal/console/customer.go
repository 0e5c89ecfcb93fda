package console

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

const (
	customersPath = "/customers"
	// fewCustomers is how many customers the overview lists.
	fewCustomers = 10
)

func (v *visit) addCustomerLink() []link {
	return v.offer(fsm.MayAdminister, link{Text: "Add a customer", To: "/new/customer"})
}

func customersPage(v *visit) (*page, error) {
	p := &page{
		Title:   "Customers",
		Lead:    "Customers who are due for renewal are listed first.",
		Actions: v.addCustomerLink(),
		Filter:  v.finder("Find a customer"),
	}
	s := p.table("All customers", either(v.query.Get("find") == "",
		"You don't host any customers yet.", "No customer matches your search."), noun.Customers().Titles()...)
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Customers(v.ctx, after, limit, v.search(), local)
		if err != nil {
			return "", err
		}
		v.customerRows(s, a.Value.Customers)
		return a.Value.Next, nil
	})
	return p, nil
}

func (v *visit) customerRows(s *section, customers []apiv1.Customer) {
	columns := noun.Customers()
	for _, x := range customers {
		v.add(s, columns.Values(x)).To = either(x.Pool == "", address("contracts", x.Contract), address("pools", x.Pool))
		if left := x.Due.Sub(v.now); !x.Ended && left < endsSoon {
			s.Rows[len(s.Rows)-1][1].Level = either(left < 0, "fail", "warn")
		}
	}
}

// dueCustomers is the part of the overview for a vendor who hosts customers.
func (v *visit) dueCustomers(p *page) error {
	a, err := v.api.Customers(v.ctx, "", fewCustomers, local)
	if err != nil || len(a.Value.Customers) == 0 {
		return err
	}
	s := p.table("Upcoming customer renewals", "", noun.Customers().Titles()...)
	s.Ordered, s.Actions = true, append([]link{{Text: "All customers", To: customersPath}}, v.addCustomerLink()...)
	v.customerRows(s, a.Value.Customers)
	return nil
}

// needless reports whether a tab is that of customers, in a company that hosts nobody.
func (v *visit) needless(tab link) bool {
	if tab.To != customersPath || tab.Current {
		return false
	}
	a, err := v.api.Customers(v.ctx, "", 1, local)
	return err != nil || len(a.Value.Customers) == 0
}

func addCustomer(v *visit) (*form, error) {
	var x apiv1.CustomerOrder
	f := &form{
		Title: "Add a customer", Verb: "Add the customer", Back: customersPath,
		Lead: "Choose the contract that you signed, or its renewal. A new customer gets a pool, a sign-in and a connection file.",
	}
	document := f.document(signed.ContractKinds(), apiv1.CodeRevisionStale, apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere, apiv1.CodeCustomerDiffers)
	f.tick("existing", "This is an additional purchase by an existing customer", &x.Existing)
	f.line("person", "Company account of the customer's administrator", &x.Person).about(apiv1.CodePersonHasRole).
		hint("If you leave this empty, the administrator signs in with a token.")
	f.fold("Pool settings")
	f.line("pool", "Name", &x.Pool).about(apiv1.CodePoolExists, apiv1.CodePoolNameTaken).
		hint("Leave empty to name the pool after the contract.")
	number(f, "size", "Seats", &x.Size).within(1, signed.MaxQuantity).
		hint("Leave empty to use all of the contract's seats.")
	f.lastDay("valid_until", "Valid until", v.zone, &x.ValidUntil).
		hint("If you leave this empty, a new pool expires with the contract.")
	f.tick("fixed", "The customer can't change the pool's size or expiry date", &x.Fixed)
	add := func(ctx context.Context) (setup apiv1.CustomerSetup, err error) {
		if x.Document, err = document(); err != nil {
			return setup, err
		}
		a, err := v.api.AddCustomer(ctx, x)
		if client.CodeOf(err) == apiv1.CodeCustomerExists {
			err = wrong("existing", "%s Tick this if they are the same company. "+
				"If not, sign the contract with a different customer name.", problemOf(err).Detail)
		}
		if err != nil {
			return setup, err
		}
		return a.Value, nil
	}
	f.try = func(dry context.Context) ([]string, error) {
		setup, err := add(dry)
		return noun.Setup(setup), err
	}
	f.do = func(ctx context.Context) (string, error) {
		setup, err := add(ctx)
		if err != nil {
			return "", err
		}
		shown := secret{
			Title:    setup.Customer + " was added",
			Label:    "Sign-in token for the customer's administrator",
			Value:    secretOf(setup.Administrator),
			Desktops: secretOf(setup.Desktops),
		}
		if shown.Value+shown.Desktops == "" {
			return noun.Setup(setup)[0], nil
		}
		shown.Lead = "Send this to the customer. If you lose it, add the same contract again."
		return "", v.showOnce(f, shown)
	}
	return f, nil
}

func secretOf(x *apiv1.Token) string {
	if x == nil {
		return ""
	}
	return x.Token
}
