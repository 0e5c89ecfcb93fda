package contractpages

import (
	"context"
	"strings"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// RequestsPage lists license requests, in which a customer asks the vendor for more seats or named users.
func RequestsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Requests to the vendor",
		Lead: "Give your vendor the request's number. " +
			"The request is marked as answered when you load a contract that refers to that number.",
		Live: true,
	}
	if isVendor(req) {
		page.Title = "Requests from customers"
		page.Lead = "To grant a request, sign a revision of its contract that lists the request's number under answers."
	} else {
		page.Actions = req.LinkIf(roles.MayOpenRequests, "Request more", "/new/request")
	}
	contract, err := instanceContract(req)
	if err != nil {
		return nil, err
	}
	addRequestTable(req, page, contract.ID)
	return page, nil
}

// instanceContract returns the contract of a user who signed in with an instance's token, with only its ID and the
// names of its areas. For other users, the contract is empty.
func instanceContract(req *web.Request) (*apiv1.Contract, error) {
	contract := &apiv1.Contract{Areas: map[string]apiv1.ContractArea{}}
	if req.User.Instance == 0 {
		return contract, nil
	}
	instance, err := req.Read(req.Client.Instance, req.User.Instance)
	if err != nil {
		return nil, err
	}
	contract.ID = instance.Contract
	for name := range instance.Areas {
		contract.Areas[name] = apiv1.ContractArea{}
	}
	return contract, nil
}

func addRequestTable(req *web.Request, page *ui.Page, contract string) {
	table := page.AddTable("Requests", "There are no requests.", noun.RequestColumns.Titles("")...)
	closeText := closeLabel(req)
	req.FillTable(table, "requests", func(after uint64, limit int) (uint64, error) {
		query := client.NumberPage{After: after, Limit: limit}
		list, err := remote.Value(req.Client.LicenseRequests(req.Ctx, contract, query, remote.LocalRead))
		for _, request := range list.Requests {
			var actions []ui.Link
			if request.State == "open" {
				actions = closeLink(req, request, closeText)
			}
			req.AddRow(table, noun.RequestColumns.Values(request, actions))
		}
		return list.Next, err
	})
}

func closeLink(req *web.Request, request apiv1.LicenseRequest, text string) []ui.Link {
	link := ui.Link{Text: text, URL: ui.Path("requests", request.ID, "close"), Subject: noun.DescribeRequest(request)}
	return req.LinksIf(roles.MayCloseRequests, link)
}

// isVendor reports whether the user receives license requests, rather than sending them.
func isVendor(req *web.Request) bool {
	return req.User.Role == string(roles.Vendor) || req.HostsCustomers()
}

func closeLabel(req *web.Request) string {
	if isVendor(req) {
		return "Reject"
	}
	return "Withdraw"
}

// The form offers named users in areas and seats of products in one list. An option's prefix says which it is.
const (
	areaOptionPrefix    = "users in "
	productOptionPrefix = "seats of "
)

// OpenRequestForm records a license request.
func OpenRequestForm(req *web.Request) (*ui.Form, error) {
	contract, err := instanceContract(req)
	if err == nil && contract.ID == "" {
		contract, err = req.ContractOrShowChooser()
	}
	if contract == nil {
		return nil, err
	}
	var options []string
	for _, name := range ui.SortedKeys(contract.Areas) {
		options = append(options, areaOptionPrefix+name)
	}
	for _, name := range ui.SortedKeys(contract.Products) {
		options = append(options, productOptionPrefix+name)
	}
	newRequest := apiv1.LicenseRequestOpening{Contract: contract.ID}
	// A link to this form can preselect an area or a product.
	selected := areaOptionPrefix + req.Query.Get("area")
	if req.Query.Has("product") {
		selected = productOptionPrefix + req.Query.Get("product")
		newRequest.Seats = req.QueryNumber("seats")
	}
	deliveryNote := "licet doesn't send it anywhere, so order from your vendor as usual, " +
		"and give them the request's number."
	button := "Record the request"
	if req.IsHostedCustomer() {
		deliveryNote = "It goes to your vendor, whose answer will appear under Requests."
		button = "Send the request"
	}

	form := ui.NewForm("Request more from the vendor", button, "/requests")
	form.Lead = "The request is for contract " + contract.ID + ". " + deliveryNote
	form.AddSelect("area", "What do you need?", &selected, options...).Require()
	form.AddNumber("seats", "How many?", &newRequest.Seats).Require().
		ShowErrors(apiv1.CodeRequestTooSmall, apiv1.CodeRequestTooLarge).
		SetHint("At least 5 users, unless you move them from another area.")
	const buyMoreOption = "no, buy more"
	if len(contract.Areas) > 1 {
		form.AddSelect("from", "Move them from another area?", &newRequest.From,
			append([]string{buyMoreOption}, ui.SortedKeys(contract.Areas)...)...)
	}
	form.AddText("note", "Note for the vendor", &newRequest.Note)

	form.Apply = func(ctx context.Context) (string, error) {
		if area, ok := strings.CutPrefix(selected, areaOptionPrefix); ok {
			newRequest.Area = area
		} else {
			newRequest.Product = strings.TrimPrefix(selected, productOptionPrefix)
		}
		newRequest.From = strings.TrimPrefix(newRequest.From, buyMoreOption) // the API expects "" for a purchase
		request, err := remote.Value(req.Client.OpenRequest(ctx, newRequest))
		return "Request " + humanize.FormatUint(request.ID) + " is recorded. " + deliveryNote, err
	}
	return form, nil
}

// CloseRequestForm rejects or withdraws a license request.
func CloseRequestForm(req *web.Request) (*ui.Form, error) {
	request, err := req.Read(req.Client.LicenseRequest, req.PathID())
	if err != nil {
		return nil, err
	}
	closing := apiv1.LicenseRequestClosing{As: "withdrawn"}
	if isVendor(req) {
		closing.As = "rejected"
	}
	form := ui.NewForm(closeLabel(req)+" the request for "+noun.DescribeRequest(request)+"?", closeLabel(req),
		"/requests")
	form.AddText("note", "Reason", &closing.Note)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.CloseRequest(ctx, req.PathID(), closing)
		return "The request was " + closing.As + ".", err
	}
	return form, nil
}
