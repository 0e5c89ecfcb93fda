package contractpages

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// AddCustomerForm sets up a hosted customer from a signed contract, and shows their new tokens once.
func AddCustomerForm(req *web.Request) (*ui.Form, error) {
	var order apiv1.CustomerOrder

	form := &ui.Form{
		Title: "Add a customer", Button: "Add the customer", Back: web.CustomersPath,
		Lead: "Choose the contract that you signed, or its renewal. A new customer gets a pool, a sign-in and a " +
			"connection file. A further order adds its seats to the customer's pool.",
	}
	readDocument := form.AddDocument(signed.ContractKinds(),
		apiv1.CodeRevisionStale, apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere, apiv1.CodeCustomerDiffers)
	form.AddCheckbox("existing", "This is an additional purchase by an existing customer", &order.Existing)
	form.AddText("person", "Company account of the customer's administrator", &order.Person).
		ShowErrors(apiv1.CodePersonHasRole).
		SetHint("If you leave this empty, the administrator signs in with a token.")
	form.BeginCollapsedGroup("Pool settings")
	form.AddText("pool", "Name", &order.Pool).ShowErrors(apiv1.CodePoolExists, apiv1.CodePoolNameTaken).
		SetHint("Leave empty to use the customer's pool, or to name a new one after the contract.")
	ui.AddNumber(form, "size", "Seats", &order.Size).LimitRange(1, signed.MaxQuantity).
		SetHint("Leave empty to use all of the contract's seats.")
	form.AddLastDay("valid_until", "Valid until", req.Zone, &order.ValidUntil).
		SetHint("If you leave this empty, a new pool expires with the contract.")
	form.AddCheckbox("fixed", "The customer can't change the pool's size or expiry date", &order.Fixed)
	add := func(ctx context.Context) (setup apiv1.CustomerSetup, err error) {
		if order.Document, err = readDocument(); err != nil {
			return setup, err
		}
		resp, err := req.Client.AddCustomer(ctx, order)
		if client.CodeOf(err) == apiv1.CodeCustomerExists {
			err = ui.FieldError("existing", "%s Tick this if they are the same company. "+
				"If not, sign the contract with a different customer name.", ui.AsAPIError(err).Detail)
		}
		if err != nil {
			return setup, err
		}
		return resp.Value, nil
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		setup, err := add(ctx)
		return noun.DescribeSetup(setup, order, req.Now), err
	}

	form.Apply = func(ctx context.Context) (string, error) {
		setup, err := add(ctx)
		if err != nil {
			return "", err
		}
		secret := web.Secret{
			Title:    setup.Name + " was added",
			Label:    "Sign-in token for the customer's administrator",
			Value:    secretOf(setup.Administrator),
			Desktops: secretOf(setup.Desktops),
		}
		if secret.Value == "" && secret.Desktops == "" {
			// No token was created, so the first sentence of the preview is enough.
			return noun.DescribeSetup(setup, order, req.Now)[0], nil
		}
		secret.Lead = "Send this to the customer. If you lose it, add the same contract again."
		return "", req.ShowSecretOnce(form, secret)
	}
	return form, nil
}

func secretOf(token *apiv1.Token) string {
	if token == nil {
		return ""
	}
	return token.Token
}
