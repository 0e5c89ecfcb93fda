package contractpages

import (
	"context"
	"fmt"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// LoadContractForm loads a signed contract, after showing what it changes.
func LoadContractForm(req *web.Request) (*ui.Form, error) {
	form := &ui.Form{
		Title:  "Load a contract",
		Lead:   "You can review the changes before they take effect.",
		Button: "Load the contract",
		Back:   "/contracts",
	}
	readDocument := form.AddDocument(signed.ContractKinds(), apiv1.CodeRevisionStale,
		apiv1.CodeRevisionConflict, apiv1.CodeContractElsewhere)
	put := func(ctx context.Context) (*client.Answer[apiv1.Contract], error) {
		content, err := readDocument()
		if err != nil {
			return nil, err
		}
		return req.Client.PutContract(ctx, content)
	}

	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := put(ctx)
		if err != nil {
			return nil, err
		}
		var before apiv1.Contract
		if old, err := req.Client.Contract(req.Ctx, resp.Value.ID, web.LocalRead); err == nil {
			before = old.Value
		}
		heading := "Contract " + resp.Value.ID + ": " + describeTerm(resp.Value)
		lines := slices.Concat([]string{heading},
			noun.ReplacedRevisionNotes(resp.Value), compareQuantities(before, resp.Value),
			noun.DescribeLosses(resp.Value.Losses), noun.UsersToRemove(resp.Value))
		for _, line := range noun.ContractTerms(resp.Value) {
			lines = append(lines, "Terms: "+line+".")
		}
		return lines, nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := put(ctx)
		if err != nil {
			return "", err
		}
		form.SuccessURL = ui.Path("contracts", resp.Value.ID)
		return "The contract was loaded.", nil
	}
	return form, nil
}

// compareQuantities returns a sentence for each area and product, with its quantity in the new and the old revision.
// before is empty if the contract is new.
func compareQuantities(before, after apiv1.Contract) (list []string) {
	describe := func(what, unit string, old, current, overAllocated uint64) {
		previous := ""
		if before.ID != "" && old != current {
			previous = fmt.Sprint(" instead of ", old)
		}
		excess := ""
		if overAllocated > 0 {
			excess = fmt.Sprintf(" You have allocated %d too many.", overAllocated)
		}
		list = append(list, fmt.Sprintf("%s has %s%s.%s", what, humanize.Plural(current, unit), previous, excess))
	}
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	for _, name := range union(ui.SortedKeys(before.Areas), ui.SortedKeys(after.Areas)) {
		describe("Area "+name, "user", before.Areas[name].Max, after.Areas[name].Max, after.Areas[name].Over)
	}
	for _, name := range union(ui.SortedKeys(before.Products), ui.SortedKeys(after.Products)) {
		current := after.Products[name]
		describe("Product "+name, "seat", before.Products[name].Quantity, current.Quantity, current.Over)
	}
	return list
}

// ContactAddressForm edits the address that receives a contract's notifications.
func ContactAddressForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.Responsible(req.Ctx, req.HTTP.PathValue("contract"), web.LocalRead)
	if err != nil {
		return nil, err
	}
	contact := resp.Value
	form := &ui.Form{
		Title:    "Contact address for " + contact.Contract,
		Button:   "Save",
		Back:     ui.Path("contracts", contact.Contract),
		Revision: contact.Revision,
	}
	form.AddText("address", "E-mail address", &contact.Address).
		SetHint("Leave empty to use the address in the contract.")
	form.Apply = func(ctx context.Context) (confirmation string, err error) {
		if contact.Address == "" {
			_, err = req.Client.ResetResponsible(ctx, contact.Contract)
		} else {
			_, err = req.Client.SetResponsible(ctx, contact.Contract, contact.Address)
		}
		return "The address was saved.", err
	}
	return form, nil
}
