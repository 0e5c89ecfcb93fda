package contractpages

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// EditCustomerForm edits a hosted customer's name, contact address and options.
func EditCustomerForm(req *web.Request) (*ui.Form, error) {
	initial, err := customerInPath(req)
	if err != nil {
		return nil, err
	}
	customer := initial
	form := &ui.Form{
		Title:    "Edit customer " + customer.Name,
		Button:   "Save",
		Back:     ui.Path("customers", customer.ID),
		Revision: customer.Revision,
	}
	form.AddText("name", "Name", &customer.Name).Require().ShowErrors(apiv1.CodeCustomerNameTaken).
		SetHint("Further contracts can have this name, or the customer's id: " + customer.ID)
	form.AddText("contact_address", "Contact address", &customer.ContactAddress).
		SetHint("It receives the customer's notifications. Leave it empty to use the addresses in the contracts.")
	form.AddCheckbox("recommend_fewer_seats", "Recommendations may suggest giving up seats",
		&customer.RecommendFewerSeats)
	form.Apply = func(ctx context.Context) (string, error) {
		change := apiv1.CustomerUpdate{Name: &customer.Name, RecommendFewerSeats: &customer.RecommendFewerSeats}
		// Send the address only if it was edited, because a saved address overrides the contracts' addresses.
		if customer.ContactAddress != initial.ContactAddress {
			change.ContactAddress = &customer.ContactAddress
		}
		_, err := req.Client.UpdateCustomer(ctx, customer.ID, change)
		return "The customer was saved.", err
	}
	return form, nil
}

// SuspendCustomerForm denies a customer's checkouts and logins until further notice.
func SuspendCustomerForm(req *web.Request) (*ui.Form, error) {
	customer, err := customerInPath(req)
	if err != nil {
		return nil, err
	}
	var suspension apiv1.CustomerSuspension
	form := &ui.Form{
		Title: "Suspend " + customer.Name + "?", Button: "Suspend the customer",
		Back: ui.Path("customers", customer.ID),
		Lead: "Checkouts and logins are denied until you resume the customer. " + noun.SuspensionNote,
	}
	form.AddText("contact", "Whom should the users contact?", &suspension.Contact).
		SetHint("For example, an e-mail address. If you leave this empty, they see the operators' address, " +
			"if there is one.")
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.SuspendCustomer(ctx, customer.ID, suspension)
		return customer.Name + " was suspended.", err
	}
	return form, nil
}

// ResumeCustomerForm ends a suspension.
func ResumeCustomerForm(req *web.Request) (*ui.Form, error) {
	customer, err := customerInPath(req)
	if err != nil {
		return nil, err
	}
	form := &ui.Form{
		Title:  "Resume " + customer.Name + "?",
		Button: "Resume the customer",
		Back:   ui.Path("customers", customer.ID),
	}
	form.Lead = "The customer's users can check out seats and log in again at once."
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.ResumeCustomer(ctx, customer.ID)
		return customer.Name + " was resumed.", err
	}
	return form, nil
}

// RemoveCustomerForm deletes a customer and their data.
func RemoveCustomerForm(req *web.Request) (*ui.Form, error) {
	customer, err := customerInPath(req)
	if err != nil {
		return nil, err
	}

	form := &ui.Form{
		Title: "Remove " + customer.Name + "?", Button: "Remove the customer",
		Back: ui.Path("customers", customer.ID), DryRunOnOpen: true,
		Lead: "You can't undo this, so export the customer's data first.",
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.RemoveCustomer(ctx, customer.ID)
		if err != nil {
			return nil, err
		}
		lines := []string{"licet deletes " + noun.DescribeRemoval(resp.Value) + "."}
		for _, remainder := range resp.Value.Remains {
			lines = append(lines, "What remains: "+remainder.What+". "+remainder.Why)
		}
		return lines, nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.RemoveCustomer(ctx, customer.ID)
		return customer.Name + " was removed.", err
	}
	return form, nil
}
