package web

import (
	"strconv"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// ContractOrShowChooser returns the contract in the query, for a form that creates something. If there is none, it
// responds with a choice of contracts or a redirect, and returns nil.
func (req *Request) ContractOrShowChooser() (*apiv1.Contract, error) {
	if id := strings.TrimSpace(req.Query.Get("contract")); id != "" {
		return req.ReadContract(id)
	}
	page := &ui.Page{Title: "Choose a contract"}
	if !req.HasRight(roles.MayReadContracts) {
		page.Filter = &ui.Form{Button: "Continue"}
		page.Filter.AddText("contract", "Contract ID", new(string))
		req.Render(page)
		return nil, nil
	}
	list, err := req.ContractsAfter(req.Query.Get("after"), RowsPerPage)
	if err != nil {
		return nil, err
	}
	if all := list.Contracts; len(all) == 1 && !req.Query.Has("after") {
		_, err = req.Redirect(req.URLWith("contract", all[0].ID))
		return nil, err
	}

	table := page.AddTable("Contracts", "No contract is loaded yet.", "Contract", "Customer")
	for _, contract := range list.Contracts {
		table.AddRow(ui.Cell{Text: contract.ID, URL: req.URLWith("contract", contract.ID)}, noun.CustomerOf(contract))
	}
	table.Actions = req.LoadContractLink()
	addPaging(req, table, "after", list.Next)
	req.Render(page)
	return nil, nil
}

// ContractsAfter returns one page of the list of contracts.
func (req *Request) ContractsAfter(after string, limit int) (apiv1.ContractList, error) {
	return req.Read(req.Client.Contracts, client.ContractPage{After: after, Limit: limit})
}

// CurrentName returns an object's current name, or "" if the user can't read the object.
func (req *Request) CurrentName(kind, key string) string {
	var err error
	switch kind {
	case "pool":
		_, err = req.Read(req.Client.Pool, key)
	case "group":
		_, err = req.Read(req.Client.Group, key)
	case "contract":
		_, err = req.Read(req.Client.Contract, key)
	case "instance":
		serial, _ := strconv.ParseUint(key, 10, 64) // there is no instance 0
		if instance, err := req.Read(req.Client.Instance, serial); err == nil {
			return instance.Name
		}
		return ""
	}
	if err == nil {
		return key
	}
	return ""
}
