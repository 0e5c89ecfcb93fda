package poolpages

import (
	"cmp"
	"strings"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// AddContractForm lets a pool use the seats of another contract.
func AddContractForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	name := pool.Definition.Name
	id := ""
	size := uint64(0)
	form := ui.NewForm("Add a contract to pool "+name, "Save", ui.Path("pools", name, "settings"))
	form.Lead = "The pool will also use the seats of this contract, such as an additional purchase. " +
		"Load the contract first."
	form.AddText("contract", "Contract", &id).Require().
		ShowErrors(apiv1.CodeContractNotFound, apiv1.CodeContractEnded, apiv1.CodeProductNotGranted).
		SetHint("The contract's ID, as shown in the list of contracts.")
	addSizeField(form, pool, &size).SetHint("Leave empty to add all of the contract's unallocated seats.")
	form.ListEdits = trackContractEdits(pool)
	return saveOnSubmit(req, form, pool, func() error {
		contract, err := req.ReadContract(noun.QualifyContract(pool.Definition.Contract, id))
		if err != nil {
			return err
		}
		if size != 0 {
			pool.Definition.Size = size
			contract.Products = nil // without products, WithContract finds no seats to add to the size and the caps
		}
		pool.Definition = noun.WithContract(*pool, *contract)
		// Set the size again, because WithContract clears it for a pool that takes its size from its contracts.
		pool.Definition.Size = cmp.Or(size, pool.Definition.Size)
		return nil
	}), nil
}

// RemoveContractForm removes one of a pool's contracts.
func RemoveContractForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	name := pool.Definition.Name
	id := ""
	size := uint64(0)
	form := ui.NewForm("Remove a contract from pool "+name, "Save", ui.Path("pools", name, "settings"))
	form.Lead = "Seats in use move to the pool's other contracts."
	form.AddText("contract", "Contract", &id).Require().ShowErrors(apiv1.CodeContractInUse).
		SetHint("The pool uses " + strings.Join(noun.ContractsOf(pool.Definition), ", ") + ".")
	addSizeField(form, pool, &size).SetHint("Leave empty to keep the current size.")
	form.ListEdits = trackContractEdits(pool)
	return saveOnSubmit(req, form, pool, func() error {
		definition, err := noun.WithoutContract(*pool, id, time.Now())
		if err != nil {
			return ui.FieldError("contract", "The contract can't be removed: %v.", err)
		}
		definition.Size = cmp.Or(size, definition.Size)
		pool.Definition = definition
		return nil
	}), nil
}

// trackContractEdits remembers a pool's contracts and size. The returned function shows how the form has changed
// them.
func trackContractEdits(pool *apiv1.Pool) func() []ui.Edit {
	contracts := func() string { return strings.Join(noun.ContractsOf(pool.Definition), ", ") }
	size := func() string {
		if pool.Definition.Size == 0 {
			return "follows the contracts"
		}
		return humanize.Plural(pool.Definition.Size, noun.UnitName(*pool))
	}
	oldContracts, oldSize := contracts(), size()
	return func() []ui.Edit {
		return []ui.Edit{
			{Label: "Contracts", Before: oldContracts, After: contracts()},
			{Label: "Size", Before: oldSize, After: size()},
		}
	}
}

func addSizeField(form *ui.Form, pool *apiv1.Pool, size *uint64) *ui.Field {
	unit := "units"
	if pool.Units == "" {
		unit = "seats"
	}
	return form.AddNumber("size", "New pool size in "+unit, size).
		ShowErrors(apiv1.CodeContractExhausted, apiv1.CodeShareExceeded)
}

// addContractTable shows how many seats a pool gets from each contract.
func addContractTable(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	base := ui.Path("pools", pool.Definition.Name)
	if contracts.IsResourceContract(pool.Definition.Contract) {
		return // a pool of shared resources has no vendor's contract
	}
	textIfEmpty := "All seats are charged to contract " + pool.Definition.Contract + "."
	table := page.AddTable("Contracts", textIfEmpty, noun.PoolContractColumns.Titles()...)
	right := roles.MayManagePools
	if noun.IsFixed(pool.Definition) {
		right = roles.MayAdminister // only operators may change this pool's size (rule M5)
	}
	table.Actions = req.LinkIf(right, "Add a contract", base+"/add-contract")
	if pool.Supply == nil { // the pool has only one contract
		table.HalfWidth = true
		return
	}
	for _, contract := range pool.Supply.Contracts {
		nameCell := req.AddRow(table, noun.PoolContractColumns.Values(contract))
		*nameCell = req.LinkCellIf(roles.MayReadContracts, contract.Contract, ui.Path("contracts", contract.Contract))
	}
	table.Actions = append(table.Actions,
		req.LinkIf(roles.MayManagePools, "Remove a contract", base+"/remove-contract")...)
}

// NoteExpiringPools warns of pools that will soon shrink or end.
func NoteExpiringPools(req *web.Request, page *ui.Page, pools []apiv1.Pool) {
	var notes ui.Page
	notes.AddWarnings("warn", ui.LinkTo("View pools", "/pools"), noun.LicenseExpiryWarnings(pools, req.Now))
	for _, pool := range pools {
		definition := pool.Definition
		nearExpiry := definition.ValidUntil != nil && definition.ValidUntil.Sub(req.Now).Abs() < web.RecentExpiryPeriod
		// A customer on a vendor's cluster can't change the end of a fixed pool.
		if req.User.Customer != "" && noun.IsFixed(definition) && nearExpiry {
			notes.AddNote("warn", nil, "The last day of pool %s is %s. Ask the vendor to extend it.",
				definition.Name, humanize.LastDay(*definition.ValidUntil))
		}
		link := ui.Link{Text: "View the pool", URL: ui.Path("pools", definition.Name), Subject: definition.Name}
		notes.AddWarnings("warn", []ui.Link{link}, noun.PoolWarnings(pool, time.Now()))
	}
	web.AddFirstNotes(page, &notes, "pools", "/pools")
}

// mergedContract returns a pool's first contract, with the products of its further contracts added.
func mergedContract(req *web.Request, pool *apiv1.Pool) (*apiv1.Contract, error) {
	contract, err := req.ReadContract(pool.Definition.Contract)
	if err != nil {
		return nil, err
	}
	for _, id := range pool.Definition.MoreContracts {
		other, err := req.ReadContract(id)
		if err != nil {
			return nil, err
		}
		for name, product := range other.Products {
			if contract.Products == nil {
				contract.Products = map[string]apiv1.Product{}
			}
			sum := contract.Products[name]
			sum.Terms = cmp.Or(sum.Terms, product.Terms)
			sum.Quantity += product.Quantity
			sum.Promised += product.Promised
			contract.Products[name] = sum
		}
	}
	return contract, nil
}

// ChoicePage shows which pool a program would get a seat from if it named only its product (rule
// K8). It takes no seat.
func ChoicePage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Which pool serves a product?", Actions: req.LinkIf(roles.MayList, "All pools", "/pools"),
		Lead: "A program that doesn't specify a pool gets its seat from the first pool with a free one. " +
			"To change the order, edit the pools.",
	}
	checkout := apiv1.Checkout{Client: "any-machine"}
	groups := ""
	form := &ui.Form{Button: "Show the pools"}
	form.AddText("product", "Product", &checkout.Product)
	form.AddText("user", "User", &checkout.User)
	form.AddText("vendor", "Vendor, if ambiguous", &checkout.Vendor)
	form.AddText("project", "Project, if any", &checkout.Project)
	form.AddText("groups", "Group, if any", &groups).Options = req.GroupNames()
	page.Filter = form
	if !form.ParseQuery(req.Query) || checkout.Product == "" {
		return page, nil
	}
	checkout.User = cmp.Or(checkout.User, "anybody")
	checkout.Groups = splitGroups(groups)
	answer, err := req.Read(req.Client.Explain, checkout)
	if err != nil {
		form.ShowError(err)
		return page, nil
	}
	if answer.Granted {
		page.AddNote("ok", nil, "Yes, %s would get a seat of %s from pool %s.",
			checkout.User, checkout.Product, answer.Pool)
	} else {
		page.AddNote("fail", nil, "No, %s wouldn't get a seat of %s. %s",
			checkout.User, checkout.Product, firstFailure(req, answer.Conditions))
	}

	table := page.AddTable("Pools, in the order that licet tries them", "", "Pool", "Answer")
	for _, candidate := range answer.Pools {
		answer := firstFailure(req, candidate.Conditions)
		if candidate.Granted {
			answer = "A seat is free."
		}
		req.AddRow(table, []any{candidate.Pool, answer}).URL = req.PoolPath(candidate.Pool)
	}
	req.NameCustomers(table)
	return page, nil
}

// firstFailure describes the first condition that a checkout fails, or returns "" if there is none.
func firstFailure(req *web.Request, conditions []apiv1.Condition) string {
	for _, c := range conditions {
		if c.Outcome == apiv1.ConditionOutcomeFails {
			return wording.RewordDetail(req, wording.Denial{Code: c.Code, Detail: c.Detail, Facts: c.Facts})
		}
	}
	return ""
}
