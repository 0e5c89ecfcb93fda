package console

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

func addCustomer(v *visit) (*form, error) {
	var x apiv1.CustomerOrder
	f := &form{
		Title: "Add a customer", Verb: "Add the customer", Back: customersPath,
		Lead: "Choose the contract that you signed, or its renewal. A new customer gets a pool, a sign-in and a " +
			"connection file. A further order adds its seats to the customer's pool.",
	}
	document := f.document(signed.ContractKinds(),
		apiv1.CodeRevisionStale, apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere, apiv1.CodeCustomerDiffers)
	f.tick("existing", "This is an additional purchase by an existing customer", &x.Existing)
	f.line("person", "Company account of the customer's administrator", &x.Person).about(apiv1.CodePersonHasRole).
		hint("If you leave this empty, the administrator signs in with a token.")
	f.fold("Pool settings")
	f.line("pool", "Name", &x.Pool).about(apiv1.CodePoolExists, apiv1.CodePoolNameTaken).
		hint("Leave empty to use the customer's pool, or to name a new one after the contract.")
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
		return noun.DescribeSetup(setup, x, v.now), err
	}
	f.do = func(ctx context.Context) (string, error) {
		setup, err := add(ctx)
		if err != nil {
			return "", err
		}
		shown := secret{
			Title:    setup.Name + " was added",
			Label:    "Sign-in token for the customer's administrator",
			Value:    secretOf(setup.Administrator),
			Desktops: secretOf(setup.Desktops),
		}
		if shown.Value+shown.Desktops == "" {
			return noun.DescribeSetup(setup, x, v.now)[0], nil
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
