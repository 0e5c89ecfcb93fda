package console

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

func changeCustomer(v *visit) (*form, error) {
	was, err := v.customer()
	if err != nil {
		return nil, err
	}
	x := was
	f := &form{Title: "Edit customer " + x.Name, Verb: "Save", Back: address("customers", x.ID), revision: x.Revision}
	f.line("name", "Name", &x.Name).required().about(apiv1.CodeCustomerNameTaken).
		hint("Further contracts can have this name, or the customer's id: " + x.ID)
	f.line("contact_address", "Contact address", &x.ContactAddress).
		hint("It receives the customer's notifications. Leave it empty to use the addresses in the contracts.")
	f.tick("recommend_fewer_seats", "Recommendations may suggest giving up seats", &x.RecommendFewerSeats)
	f.do = func(ctx context.Context) (string, error) {
		change := apiv1.CustomerUpdate{Name: &x.Name, RecommendFewerSeats: &x.RecommendFewerSeats}
		// Send the address only if it was edited, so that one taken from the contracts keeps following them.
		if x.ContactAddress != was.ContactAddress {
			change.ContactAddress = &x.ContactAddress
		}
		_, err := v.api.UpdateCustomer(ctx, x.ID, change)
		return "The customer was saved.", err
	}
	return f, nil
}

func suspendCustomer(v *visit) (*form, error) {
	x, err := v.customer()
	if err != nil {
		return nil, err
	}
	var suspension apiv1.CustomerSuspension
	f := &form{
		Title: "Suspend " + x.Name + "?", Verb: "Suspend the customer", Back: address("customers", x.ID),
		Lead: "Checkouts and logins are denied until you resume the customer. " + noun.SuspensionNote,
	}
	f.line("contact", "Whom should the users contact?", &suspension.Contact).
		hint("For example, an e-mail address. If you leave this empty, they see the operators' address, if there is one.")
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.SuspendCustomer(ctx, x.ID, suspension)
		return x.Name + " was suspended.", err
	}
	return f, nil
}

func resumeCustomer(v *visit) (*form, error) {
	x, err := v.customer()
	if err != nil {
		return nil, err
	}
	f := &form{Title: "Resume " + x.Name + "?", Verb: "Resume the customer", Back: address("customers", x.ID)}
	f.Lead = "The customer's users can check out seats and log in again at once."
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.ResumeCustomer(ctx, x.ID)
		return x.Name + " was resumed.", err
	}
	return f, nil
}

func removeCustomer(v *visit) (*form, error) {
	x, err := v.customer()
	if err != nil {
		return nil, err
	}
	f := &form{
		Title: "Remove " + x.Name + "?", Verb: "Remove the customer", Back: address("customers", x.ID), atOnce: true,
		Lead: "You can't undo this, so export the customer's data first.",
	}
	f.try = func(dry context.Context) ([]string, error) {
		a, err := v.api.RemoveCustomer(dry, x.ID)
		if err != nil {
			return nil, err
		}
		lines := []string{"licet deletes " + noun.DescribeRemoval(a.Value) + "."}
		for _, r := range a.Value.Remains {
			lines = append(lines, "What remains: "+r.What+". "+r.Why)
		}
		return lines, nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.RemoveCustomer(ctx, x.ID)
		return x.Name + " was removed.", err
	}
	return f, nil
}
