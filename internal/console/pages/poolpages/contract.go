package poolpages

import (
	"cmp"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// AddContractForm lets a pool use the seats of another contract.
func AddContractForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	name := pool.Definition.Name
	id := ""
	size := uint64(0)
	form := &ui.Form{
		Title: "Add a contract to pool " + name,
		Lead: "The pool will also use the seats of this contract, such as an additional purchase. " +
			"Load the contract first.",
		Back: ui.Path("pools", name, "settings"),
	}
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
		addContractToPool(pool, *contract, size)
		return nil
	}), nil
}

// addContractToPool adds a contract to a pool's definition. If newSize is 0, the pool's size and its products' caps
// grow by the contract's unallocated seats. Otherwise the pool gets that size, and the caps stay.
func addContractToPool(pool *apiv1.Pool, contract apiv1.Contract, newSize uint64) {
	if newSize == 0 {
		pool.Definition = noun.WithContract(*pool, contract)
		return
	}
	pool.Definition.Size = newSize
	contract.Products = nil // without products, WithContract finds no seats to add
	pool.Definition = noun.WithContract(*pool, contract)
	// Set the size again, because WithContract clears it for a pool that takes its size from its contracts.
	pool.Definition.Size = newSize
}

// RemoveContractForm removes one of a pool's contracts.
func RemoveContractForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	name := pool.Definition.Name
	id := ""
	size := uint64(0)
	form := &ui.Form{
		Title: "Remove a contract from pool " + name,
		Lead:  "Seats in use move to the pool's other contracts.",
		Back:  ui.Path("pools", name, "settings"),
	}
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
	return ui.AddNumber(form, "size", "New pool size in "+unit, size).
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
	table.Actions = req.LinksIf(right,
		ui.Link{Text: "Add a contract", URL: base + "/add-contract"})
	if pool.Supply == nil { // the pool has only one contract
		table.HalfWidth = true
		return
	}
	for _, contract := range pool.Supply.Contracts {
		nameCell := req.AddRow(table, noun.PoolContractColumns.Values(contract))
		*nameCell = req.LinkCellIf(roles.MayReadContracts, contract.Contract, ui.Path("contracts", contract.Contract))
	}
	table.Actions = append(table.Actions,
		req.LinksIf(roles.MayManagePools, ui.Link{Text: "Remove a contract", URL: base + "/remove-contract"})...)
}

// NoteExpiringPools warns of pools that will soon shrink or end.
func NoteExpiringPools(req *web.Request, page *ui.Page, pools []apiv1.Pool) {
	var notes ui.Page // collects all warnings, of which the page shows only the first few
	for _, warning := range noun.LicenseExpiryWarnings(pools, req.Now) {
		notes.AddNote("warn", []ui.Link{{Text: "View pools", URL: "/pools"}}, "%s %s",
			ui.Sentence(warning.What), warning.Next)
	}
	for _, pool := range pools {
		definition := pool.Definition
		nearExpiry := definition.ValidUntil != nil && definition.ValidUntil.Sub(req.Now).Abs() < web.RecentExpiryPeriod
		// A customer on a vendor's cluster can't change the end of a fixed pool.
		onlyVendorCanExtend := req.User.Customer != "" && noun.IsFixed(definition)
		if onlyVendorCanExtend && nearExpiry {
			notes.AddNote("warn", nil, "The last day of pool %s is %s. Ask the vendor to extend it.",
				definition.Name, humanize.LastDay(*definition.ValidUntil))
		}
		for _, warning := range noun.PoolWarnings(pool, time.Now()) {
			link := ui.Link{Text: "View the pool", URL: ui.Path("pools", definition.Name), Subject: definition.Name}
			notes.AddNote("warn", []ui.Link{link}, "%s %s", ui.Sentence(warning.What), warning.Next)
		}
	}
	const notTruncated = false // all the pools were checked
	web.AddFirstNotes(page, &notes, notTruncated, "pools", "/pools")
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
	allLink := ui.Link{Text: "All pools", URL: "/pools"}
	page := &ui.Page{
		Title: "Which pool serves a product?", Actions: req.LinksIf(roles.MayList, allLink),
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
	form.AddText("groups", "Group, if any", &groups)
	page.Filter = form
	if !form.ParseQuery(req.Query) || checkout.Product == "" {
		return page, nil
	}
	checkout.User = cmp.Or(checkout.User, "anybody")
	checkout.Groups = splitGroups(groups)
	resp, err := req.Client.Explain(req.Ctx, checkout, web.LocalRead)
	if err != nil {
		form.ShowError(err)
		return page, nil
	}
	if resp.Value.Granted {
		page.AddNote("ok", nil, "Yes, %s would get a seat of %s from pool %s.",
			checkout.User, checkout.Product, resp.Value.Pool)
	} else {
		page.AddNote("fail", nil, "No, %s wouldn't get a seat of %s. %s",
			checkout.User, checkout.Product, firstFailure(req, resp.Value.Conditions))
	}

	table := page.AddTable("Pools, in the order that licet tries them", "", "Pool", "Answer")
	for _, candidate := range resp.Value.Pools {
		answer := firstFailure(req, candidate.Conditions)
		if candidate.Granted {
			answer = "A seat is free."
		}
		req.AddRow(table, []any{candidate.Pool, answer}).URL = req.PoolPath(candidate.Pool)
	}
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
