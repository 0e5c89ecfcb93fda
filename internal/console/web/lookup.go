package web

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
)

// ReadContract returns a contract. If the user may not read contracts, the result has only the ID, and its revision
// is 0.
func (req *Request) ReadContract(id string) (*apiv1.Contract, error) {
	if !req.HasRight(roles.MayReadContracts) {
		return &apiv1.Contract{ID: id}, nil
	}
	resp, err := req.Client.Contract(req.Ctx, id, LocalRead)
	if err != nil {
		return nil, err
	}
	return &resp.Value, nil
}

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
	query := client.ContractPage{After: req.Query.Get("after"), Limit: RowsPerPage}
	resp, err := req.Client.Contracts(req.Ctx, query, LocalRead)
	if err != nil {
		return nil, err
	}
	if all := resp.Value.Contracts; len(all) == 1 && !req.Query.Has("after") {
		_, err = req.Redirect(req.URLWith("contract", all[0].ID))
		return nil, err
	}

	table := page.AddTable("Contracts", "No contract is loaded yet.", "Contract", "Customer")
	for _, contract := range resp.Value.Contracts {
		table.AddRow(ui.Cell{Text: contract.ID, URL: req.URLWith("contract", contract.ID)}, contract.Customer)
	}
	table.Actions = slices.Concat(pagingLinks(req, "after", resp.Value.Next), req.LoadContractLink())
	req.Render(page)
	return nil, nil
}

// AllContracts returns the contracts that the user may read.
func (req *Request) AllContracts() (all []apiv1.Contract, err error) {
	if !req.HasRight(roles.MayReadContracts) {
		return nil, nil
	}
	page := client.ContractPage{Limit: MaxListLimit}
	for {
		resp, err := req.Client.Contracts(req.Ctx, page, LocalRead)
		if err != nil {
			return nil, err
		}
		all = append(all, resp.Value.Contracts...)
		page.After = resp.Value.Next
		if page.After == "" {
			return all, nil
		}
	}
}

// AllPools returns the pools that the user may list.
func (req *Request) AllPools() (all []apiv1.Pool, err error) {
	if !req.HasRight(roles.MayList) {
		return nil, nil
	}
	page := client.PoolPage{Limit: MaxListLimit}
	for {
		resp, err := req.Client.Pools(req.Ctx, page, LocalRead)
		if err != nil {
			return nil, err
		}
		all = append(all, resp.Value.Pools...)
		page.After = resp.Value.Next
		if page.After == "" {
			return all, nil
		}
	}
}

// MaxListLimit is the largest number of items that the API returns at once.
const MaxListLimit = 1000
