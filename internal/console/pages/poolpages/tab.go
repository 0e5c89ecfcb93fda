package poolpages

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// TabPage returns the page function for one tab of a pool. It adds the title and the tabs, and fill adds the content.
func TabPage(fill func(*web.Request, *ui.Page, *apiv1.Pool) error) func(*web.Request) (*ui.Page, error) {
	return func(req *web.Request) (*ui.Page, error) {
		pool, err := poolInPath(req)
		if err != nil {
			return nil, err
		}
		page := &ui.Page{
			Title:  "Pool " + pool.Definition.Name,
			Badges: StateCell(*pool).Badges,
			Lead:   describePool(req, pool),
		}
		addPoolTabLinks(req, page, pool.Definition.Name)
		return page, fill(req, page, pool)
	}
}

// addPoolTabLinks adds a link for each tab that the user may open.
func addPoolTabLinks(req *web.Request, page *ui.Page, pool string) {
	tabs := []struct{ title, pathSuffix string }{
		{"Seats and queue", ""},
		{"Usage", "/usage"},
		{"Access rules", "/access"},
		{"Settings", "/settings"},
	}
	for _, tab := range tabs {
		if route := "/pools/{pool}" + tab.pathSuffix; req.CanOpen(route) {
			url := ui.Path("pools", pool) + tab.pathSuffix
			page.Views = append(page.Views, ui.Link{Text: tab.title, URL: url, Current: req.Route == route})
		}
	}
}

// describePool says how full a pool is, and where its seats come from: a vendor's contract, the company's own
// resources, or another license server that licet monitors.
func describePool(req *web.Request, pool *apiv1.Pool) string {
	definition := pool.Definition
	source := "from contract " + strings.Join(noun.ContractsOf(definition), " and ") +
		", until " + describeExpiry(req, pool)
	if contracts.IsResourceContract(definition.Contract) {
		source = "as a shared resource"
	}
	if pool.Watch != nil {
		source = DescribeMonitoring(req, pool.Watch)
	}
	return fmt.Sprintf("%d of %s in use, %s. %s", pool.Use.Used,
		humanize.Plural(noun.PoolCapacity(*pool), noun.UnitName(*pool)), source, definition.Note)
}

// SeatsTab shows who holds and who waits for a pool's seats.
func SeatsTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	name := pool.Definition.Name
	page.Live = true
	switch pool.State {
	case apiv1.PoolStateActive:
	case apiv1.PoolStateInactive:
		activateLink := ui.Link{Text: "Activate", URL: ui.Path("pools", name, "start")}
		page.AddNote("warn", req.LinksIf(roles.MayManagePools, activateLink),
			"This pool is inactive and grants no seats.")
	default:
		page.AddNote("fail", nil, "This pool %s.", noun.PoolState(*pool).Words)
	}
	if state := noun.StandbyState(*pool); state != "" {
		page.Lead += " Standby seats of " + state + "."
	}
	noteDenialCauses(req, page, pool)
	for _, warning := range noun.PoolWarnings(*pool, req.Now) {
		page.AddNote("warn", nil, "%s %s", ui.Sentence(warning.What), warning.Next)
	}
	if req.HasRight(roles.MayReadUse) {
		addSeatTables(req, page, *pool)
	}

	table := page.AddTable("Products", "", noun.PoolProductColumns.Titles()...)
	for _, product := range noun.ProductsOf(*pool) {
		nameCell := req.AddRow(table, noun.PoolProductColumns.Values(product))
		nameCell.URL = req.ProductLink(product.Name).URL
	}
	return nil
}

func addSeatTables(req *web.Request, page *ui.Page, pool apiv1.Pool) {
	page.Filter = req.SearchFilter("Find a user or host")
	addLeaseTable(req, page, pool.Definition.Name)
	addQueueTable(req, page, pool)
	// A long list of seats must not hide who is waiting.
	if pool.Use.Waiting > 0 {
		slices.Reverse(page.Sections) // puts the queue above the seats
	}
	addProjectTable(req, page, pool.Definition.Name)
	addResourceTable(req, page, pool)
}

// SettingsTab shows a pool's settings. It takes them from the edit form, so the two can't differ.
func SettingsTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	contract, err := mergedContract(req, pool)
	if err != nil {
		return err
	}
	// The form has fields for every product of the contract, so drop the products that the pool doesn't have.
	maps.DeleteFunc(contract.Products, func(name string, _ apiv1.Product) bool {
		_, ok := pool.Definition.Products[name]
		return !ok
	})
	form := new(ui.Form)
	base := ui.Path("pools", pool.Definition.Name)
	addPoolFields(req, form, contract, &pool.Definition)
	editLink := ui.Link{Text: "Edit the settings", URL: base + "/change", Primary: true}
	page.Actions = req.LinksIf(roles.MayManagePools, editLink)
	for _, set := range form.FieldSets() {
		if len(set.Fields) > 0 {
			page.Sections = append(page.Sections, settingsTableOf(set))
		}
	}
	if noun.IsFixed(pool.Definition) {
		sizeTable := page.Sections[0]
		sizeTable.AddFact("Only operators may change the size and expiry date", "yes")
	}
	addContractTable(req, page, pool)
	addClosingTable(req, page, pool)
	return nil
}

// settingsTableOf shows the values of one group of the form's fields. Only the first group has no label of its own.
func settingsTableOf(set *ui.FieldSet) *ui.Section {
	table := &ui.Section{Title: cmp.Or(set.Label, "Size and products"), HalfWidth: true, Empty: "Nothing is set."}
	for _, field := range set.Fields {
		takesInput := field.Parse != nil
		// A pool can have hundreds of products, so their empty fields are left out.
		if takesInput && !isEmptyProductField(field) {
			table.AddFact(field.Label, field.DisplayValue(field.Value))
		}
	}
	return table
}

func isEmptyProductField(field *ui.Field) bool {
	const productsToAddField = "others"
	isProductField := field.Name == productsToAddField || strings.HasPrefix(field.Name, "products.")
	return isProductField && field.Value == ""
}

// addClosingTable puts the buttons that deactivate and delete a pool at the end of its settings.
func addClosingTable(req *web.Request, page *ui.Page, pool *apiv1.Pool) {
	if !req.HasRight(roles.MayManagePools) {
		return
	}
	base := ui.Path("pools", pool.Definition.Name)
	table := page.AddTable("Close the pool", "")
	addButton := func(right roles.Right, verb, path, effect string) {
		if req.HasRight(right) {
			table.AddRow(effect, []ui.Link{{Text: verb, URL: base + path}})
		}
	}
	switch pool.State {
	case apiv1.PoolStateActive:
		addButton(roles.MayManagePools, "Deactivate", "/stop", "Deny new checkouts, and keep the settings.")
	case apiv1.PoolStateInactive:
		addButton(roles.MayManagePools, "Activate", "/start", "Grant seats again.")
	}
	deleteRight := roles.MayManagePools
	if noun.IsFixed(pool.Definition) {
		deleteRight = roles.MayAdminister
	}
	addButton(deleteRight, "Delete", "/delete", "End all leases, and delete the pool permanently.")
	if len(table.Rows) == 0 {
		table.Empty = "Only an operator can delete this pool."
	}
}
