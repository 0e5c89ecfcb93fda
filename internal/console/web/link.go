package web

import (
	"slices"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
)

// LinksIf returns the links if the user has the right, and otherwise nil.
func (req *Request) LinksIf(right roles.Right, links ...ui.Link) []ui.Link {
	if req.HasRight(right) {
		return links
	}
	return nil
}

// LinkCellIf returns a cell with a name, which is a link if the user has the right.
func (req *Request) LinkCellIf(right roles.Right, name, target string) ui.Cell {
	if req.HasRight(right) {
		return ui.Cell{Text: name, URL: target}
	}
	return ui.Cell{Text: name}
}

// PersonLink returns a person's name, linked to their page if the user may open it.
func (req *Request) PersonLink(name string) ui.Link {
	mayOpen := req.HasRight(roles.MayListSeats) || req.IsSelf(name)
	if name == "" || !mayOpen {
		return ui.Link{Text: name}
	}
	return ui.Link{Text: name, URL: ui.PersonPath(name)}
}

// PersonCell is PersonLink as a cell.
func (req *Request) PersonCell(name string) ui.Cell {
	link := req.PersonLink(name)
	return ui.Cell{Text: link.Text, URL: link.URL}
}

// ProductLink returns a product's name, linked to its page if the user may see products.
func (req *Request) ProductLink(name string) ui.Link {
	target := ""
	if req.CanSeeProducts() {
		target = ui.Path("products", name)
	}
	return ui.Link{Text: name, URL: target}
}

// PoolPath is the most detailed page about a pool that the user's scope allows.
func (req *Request) PoolPath(name string) string {
	switch {
	case req.HasRight(roles.MayReadPool):
		return ui.Path("pools", name)
	case req.HasRight(roles.MayListSeats):
		return "/seats" + ui.QueryString("pool", name)
	case req.HasRight(roles.MayReport):
		return "/reports/usage" + ui.QueryString("pool", name)
	}
	return "/free"
}

// LoadContractLink returns the button that loads a contract, if the user may do so.
func (req *Request) LoadContractLink() []ui.Link {
	return req.LinksIf(roles.MayLoadContracts, ui.Link{Text: "Load a contract", URL: "/new/contract"})
}

// RenewalLink leads to the renewal report.
var RenewalLink = ui.Link{Text: "Prepare the renewal", URL: "/reports/renewal"}

// CustomersPath is the path of the list of hosted customers.
const CustomersPath = "/customers"

// LinkProduct links the product in a table's newest row to the product's page.
func (req *Request) LinkProduct(table *ui.Section, product string) {
	namesProduct := func(head string) bool { return head == "Product" || head == "Program" || head == "Token" }
	if i := slices.IndexFunc(table.Head, namesProduct); i >= 0 {
		table.Rows[len(table.Rows)-1][i].URL = req.ProductLink(product).URL
	}
}
