package web

import (
	"context"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/remote"
)

// MaxListLimit is the largest number of items that the API returns at once.
const MaxListLimit = 1000

// ReadAll returns a whole list from the API. read returns the items after a cursor, and the next cursor.
func ReadAll[T any, K comparable](read func(after K, limit int) (items []T, next K, err error)) (all []T, err error) {
	var after, none K
	for {
		items, next, err := read(after, MaxListLimit)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
		if next == none {
			return all, nil
		}
		after = next
	}
}

// Read makes an API call with one argument on this node's state, as in Read(req, req.Client.Pool, "lab"). After an
// error, the value is empty.
func Read[A, T any](
	req *Request, call func(context.Context, A, ...client.ReadOption) (*client.Answer[T], error), arg A,
) (T, error) {
	return Value(call(req.Ctx, arg, LocalRead))
}

// Value unwraps the result of an API call. After an error, the value is empty.
func Value[T any](resp *client.Answer[T], err error) (value T, _ error) {
	if err != nil {
		return value, err
	}
	return resp.Value, nil
}

// Report runs a report on this node's state.
func (req *Request) Report(ctx context.Context, question report.Question) (*report.Answer, error) {
	return remote.Ask(ctx, req.Client, question, func(int) {}, LocalRead)
}

// ReadContract returns a contract. If the user may not read contracts, the result has only the ID, and its revision
// is 0.
func (req *Request) ReadContract(id string) (*apiv1.Contract, error) {
	if !req.HasRight(roles.MayReadContracts) {
		return &apiv1.Contract{ID: id}, nil
	}
	contract, err := Read(req, req.Client.Contract, id)
	if err != nil {
		return nil, err
	}
	return &contract, nil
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
	return Read(req, req.Client.Contracts, client.ContractPage{After: after, Limit: limit})
}

// AllContracts returns the contracts that the user may read.
func (req *Request) AllContracts(filters ...client.ReadOption) (all []apiv1.Contract, err error) {
	if !req.HasRight(roles.MayReadContracts) {
		return nil, nil
	}
	return ReadAll(func(after string, limit int) ([]apiv1.Contract, string, error) {
		page := client.ContractPage{After: after, Limit: limit}
		list, err := Value(req.Client.Contracts(req.Ctx, page, append(filters, LocalRead)...))
		return list.Contracts, list.Next, err
	})
}

// AllPools returns the pools that the user may list.
func (req *Request) AllPools(filters ...client.ReadOption) (all []apiv1.Pool, err error) {
	if !req.HasRight(roles.MayList) {
		return nil, nil
	}
	return ReadAll(func(after string, limit int) ([]apiv1.Pool, string, error) {
		page := client.PoolPage{After: after, Limit: limit}
		list, err := Value(req.Client.Pools(req.Ctx, page, append(filters, LocalRead)...))
		return list.Pools, list.Next, err
	})
}
