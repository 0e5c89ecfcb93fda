// Package console serves web pages for people who manage licenses, and for people who hold seats.
// It is not a stable API.
//
// The console is a client of the node's API, with the signed-in user's token, so it can do nothing that the API
// rejects. This package only has the routes. Each of its subpackages imports only those listed before it:
//
//   - guide renders the manual.
//   - web handles a browser's request: its session, its rights, form submission and the response.
//   - pages has one package for each group of pages.
package console

import (
	"net/http"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/pages/auditpages"
	"github.com/licet/licet/console/internal/pages/clusterpages"
	"github.com/licet/licet/console/internal/pages/contractpages"
	"github.com/licet/licet/console/internal/pages/instancepages"
	"github.com/licet/licet/console/internal/pages/overview"
	"github.com/licet/licet/console/internal/pages/peoplepages"
	"github.com/licet/licet/console/internal/pages/poolpages"
	"github.com/licet/licet/console/internal/pages/reportpages"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
)

const contentSecurityPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; " +
	"img-src data:; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Options are the console's dependencies.
type Options = web.Options

// New returns a handler that serves the pages, and passes everything else to the API.
func New(options Options) http.Handler {
	server := web.NewServer(options)
	mux := http.NewServeMux()
	for _, route := range routes {
		handler := server.Handle(route.serve)
		server.RouteRights[route.path] = route.right
		mux.Handle("GET "+route.path, handler)
		if route.form != nil || route.path == "/search" {
			mux.Handle("POST "+route.path, handler)
		}
	}
	mux.Handle("GET /sign-in", server.Handle(web.SignIn))
	mux.Handle("POST /sign-in", server.Handle(web.SignIn))
	mux.Handle("GET /sign-in/issuer", server.Handle(web.StartIssuerSignIn))
	mux.Handle("GET "+web.SignInReturnPath, server.Handle(web.FinishIssuerSignIn))
	mux.Handle("POST /sign-out", server.Handle(web.SignOut))
	for _, name := range []string{"console.css", "chart.css", "console.js"} {
		mux.Handle("GET /"+name, http.FileServerFS(ui.Files))
	}
	return &router{server: server, mux: mux}
}

// router sends each request either to a page or to the API.
type router struct {
	server *web.Server
	mux    *http.ServeMux
}

func (c *router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	firstSegment, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch firstSegment {
	case "v1", "scim", "debug", "metrics", "healthz", "readyz":
		c.server.API.ServeHTTP(w, r)
		return
	}
	var handler http.Handler = c.mux
	if _, pattern := c.mux.Handler(r); pattern == "" {
		// No page has this path. A browser gets the console's error page, and a program gets the API's error.
		if !strings.Contains(r.Header.Get("Accept"), "text/html") {
			c.server.API.ServeHTTP(w, r)
			return
		}
		handler = c.server.Handle(func(*web.Request) (*ui.Page, error) { return nil, ui.ErrNoPage })
	}
	h := w.Header()
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	handler.ServeHTTP(w, r)
}

// route is a page or a form for people who have signed in.
type route struct {
	path string
	// right hides the route from users whom the API would reject anyway. If it is empty, everybody may try.
	right roles.Right
	page  func(*web.Request) (*ui.Page, error)
	form  func(*web.Request) (*ui.Form, error)
}

// routes lists all pages. Forms that create something are below /new, because a pool may be called "new".
// Tests find the paths in this source, so keep each route on one line.
var routes = []route{
	{path: "/{$}", page: overview.Page},
	{path: "/live", page: web.AwaitChange},
	{path: "/secret", page: web.SecretPage},
	{path: "/time-zone", form: web.TimeZoneForm},
	{path: "/manual", page: web.ManualPage},
	{path: "/manual/{guide...}", page: web.GuidePage},

	{path: "/contracts", right: roles.MayReadContracts, page: contractpages.ContractsPage},
	{path: "/contracts/{contract}", right: roles.MayReadContracts, page: contractpages.ContractPage},
	{path: "/contracts/{contract}/responsible", right: roles.MayAdminister, form: contractpages.ContactAddressForm},
	{path: "/contracts/{contract}/usage", right: roles.MayReadContracts, page: contractpages.UsageReportPage},
	{path: "/contracts/{contract}/shares", right: roles.MayReadSiteQuotas, page: contractpages.QuotasPage},
	{path: "/contracts/{contract}/shares/change", right: roles.MayAdminister, form: contractpages.EditQuotaForm},
	{path: "/contracts/{contract}/shares/remove", right: roles.MayAdminister, form: contractpages.RemoveQuotaForm},
	{path: "/new/contract", right: roles.MayLoadContracts, form: contractpages.LoadContractForm},
	{path: "/customers", right: roles.MayRead, page: contractpages.CustomersPage},
	{path: "/customers/{customer}", right: roles.MayReadContracts, page: load(contractpages.CustomerPage)},
	{path: "/customers/{customer}/change", right: roles.MayAdminister, form: load(contractpages.EditCustomerForm)},
	{path: "/customers/{customer}/key", right: roles.MayManageTokens, form: load(contractpages.NewKeyForm)},
	{path: "/customers/{customer}/suspend", right: roles.MaySell, form: load(contractpages.SuspendCustomerForm)},
	{path: "/customers/{customer}/resume", right: roles.MaySell, form: load(contractpages.ResumeCustomerForm)},
	{path: "/customers/{customer}/export", right: roles.MayReadPeople, page: contractpages.DownloadCustomer},
	{path: "/customers/{customer}/remove", right: roles.MayAdminister, form: load(contractpages.RemoveCustomerForm)},
	{path: "/new/customer", right: roles.MayAdminister, form: contractpages.AddCustomerForm},
	{path: "/vendors", right: roles.MayReadVendorKeys, page: contractpages.VendorsPage},
	{path: "/vendors/{vendor}", right: roles.MayReadVendorKeys, page: contractpages.VendorPage},
	{path: "/vendors/{vendor}/rename", right: roles.MayAdminister, form: contractpages.RenameVendorForm},
	{path: "/vendors/{vendor}/remove", right: roles.MayAdminister, form: contractpages.RemoveVendorForm},
	{path: "/new/vendor", right: roles.MayAdminister, form: contractpages.AddVendorForm},
	{path: "/requests", right: roles.MayReadRequests, page: contractpages.RequestsPage},
	{path: "/requests/{id}/close", right: roles.MayCloseRequests, form: contractpages.CloseRequestForm},
	{path: "/new/request", right: roles.MayOpenRequests, form: contractpages.OpenRequestForm},

	{path: "/instances", right: roles.MayList, page: instancepages.InstancesPage},
	{path: "/instances/{id}", right: roles.MayReadInstance, page: load(instancepages.InstancePage)},
	{path: "/instances/{id}/key", right: roles.MayReadKey, page: instancepages.KeyPage},
	{path: "/instances/{id}/replace-key", right: roles.MayManageInstances, form: load(instancepages.ReplaceKeyForm)},
	{path: "/instances/{id}/change", right: roles.MayManageInstances, form: load(instancepages.EditForm)},
	{path: "/instances/{id}/admit", right: roles.MayManageInstances, form: load(instancepages.AllocateMoreForm)},
	{path: "/instances/{id}/remove", right: roles.MayManageInstances, form: load(instancepages.RemoveForm)},
	{path: "/new/instance", right: roles.MayManageInstances, form: instancepages.CreateForm},
	{path: "/instances/{id}/accounts.xlsx", right: roles.MayReadInstance, page: instancepages.DownloadAccounts},
	{path: "/instances/{id}/move", right: roles.MayManageInstances, form: load(instancepages.MoveAccountsForm)},
	{path: "/instances/{id}/add", right: roles.MayManageAccounts, form: load(instancepages.AddAccountForm)},
	{path: "/instances/{id}/import", right: roles.MayManageAccounts, form: load(instancepages.ImportAccountsForm)},
	{path: "/instances/{id}/block", right: roles.MayManageAccounts, form: instancepages.BlockAccountForm},
	{path: "/instances/{id}/unblock", right: roles.MayManageAccounts, form: instancepages.UnblockAccountForm},
	{path: "/instances/{id}/delete", right: roles.MayManageAccounts, form: instancepages.DeleteAccountForm},
	{path: "/instances/{id}/dormant", right: roles.MayReadInstance, page: load(instancepages.DormantPage)},
	{path: "/instances/{id}/dormant/block", right: roles.MayManageAccounts, form: load(instancepages.BlockDormantForm)},
	{path: "/instances/{id}/dormant/exempt", right: roles.MayManageAccounts, form: instancepages.ExemptAccountForm},
	{path: "/instances/{id}/dormant/remove-rule", right: roles.MayManageAccounts, form: instancepages.RemoveRuleForm},

	{path: "/pools", right: roles.MayList, page: poolpages.ListPage},
	{path: "/choice", right: roles.MayReadSeats, page: poolpages.ChoicePage},
	{path: "/pools/{pool}", right: roles.MayReadPool, page: load(poolpages.TabPage(poolpages.SeatsTab))},
	{path: "/pools/{pool}/usage", right: roles.MayReport, page: load(poolpages.TabPage(reportpages.PoolUsageTab))},
	{path: "/pools/{pool}/settings", right: roles.MayReadPool, page: load(poolpages.TabPage(poolpages.SettingsTab))},
	{path: "/pools/{pool}/history", right: roles.MayReadUse, page: load(poolpages.TabPage(poolpages.HistoryTab))},
	{path: "/pools/{pool}/undo/{id}", right: roles.MayManagePools, form: poolpages.UndoForm},
	{path: "/pools/{pool}/access", right: roles.MayReadPool, page: load(poolpages.TabPage(poolpages.AccessTab))},
	{path: "/pools/{pool}/access/change", right: roles.MayManagePools, form: load(poolpages.AccessForm)},
	{path: "/pools/{pool}/guest", right: roles.MayManagePools, form: load(poolpages.GuestForm)},
	{path: "/pools/{pool}/guest/remove", right: roles.MayManagePools, form: load(poolpages.RemoveGuestForm)},
	{path: "/pools/{pool}/reserve", right: roles.MayManagePools, form: load(poolpages.ReservationForm)},
	{path: "/pools/{pool}/limit", right: roles.MayManagePools, form: load(poolpages.LimitForm)},
	{path: "/pools/{pool}/trust", right: roles.MayManagePools, form: load(poolpages.TrustForm)},
	{path: "/pools/{pool}/change", right: roles.MayManagePools, form: load(poolpages.EditForm)},
	{path: "/pools/{pool}/add-contract", right: roles.MayManagePools, form: load(poolpages.AddContractForm)},
	{path: "/pools/{pool}/remove-contract", right: roles.MayManagePools, form: load(poolpages.RemoveContractForm)},
	{path: "/pools/{pool}/resources/{seat}", right: roles.MayReadPool, page: load(poolpages.ResourcePage)},
	{path: "/pools/{pool}/add-seat", right: roles.MayManagePools, form: load(poolpages.AddResourceForm)},
	{path: "/pools/{pool}/change-seat", right: roles.MayManagePools, form: load(poolpages.EditResourceForm)},
	{path: "/pools/{pool}/remove-seat", right: roles.MayManagePools, form: load(poolpages.RemoveResourceForm)},
	{path: "/pools/{pool}/maintenance", right: roles.MayManagePools, form: load(poolpages.PlanMaintenanceForm)},
	{path: "/pools/{pool}/maintenance/{id}", right: roles.MayManagePools, form: load(poolpages.CancelMaintenanceForm)},
	{path: "/pools/{pool}/disable-seat", right: roles.MayManagePools, form: load(poolpages.DisableSeatForm)},
	{path: "/pools/{pool}/enable-seat", right: roles.MayManagePools, form: load(poolpages.EnableSeatForm)},
	{path: "/pools/{pool}/start", right: roles.MayManagePools, form: load(poolpages.ActivateForm)},
	{path: "/pools/{pool}/stop", right: roles.MayManagePools, form: poolpages.DeactivateForm},
	{path: "/pools/{pool}/delete", right: roles.MayManagePools, form: poolpages.DeleteForm},
	{path: "/pools/{pool}/convert", right: roles.MayManagePools, form: load(poolpages.ConvertProjectForm)},
	{path: "/new/pool", right: roles.MayManagePools, form: poolpages.CreateForm},
	{path: "/new/own-pool", right: roles.MayManagePools, form: poolpages.CreateResourcePoolForm},
	{path: "/groups", right: roles.MayReadGroups, page: peoplepages.GroupsPage},
	{path: "/groups/{group}", right: roles.MayReadGroups, page: peoplepages.GroupPage},
	{path: "/groups/{group}/change", right: roles.MayManageGroups, form: peoplepages.EditGroupForm},
	{path: "/groups/{group}/delete", right: roles.MayManageGroups, form: peoplepages.DeleteGroupForm},
	{path: "/new/group", right: roles.MayManageGroups, form: peoplepages.CreateGroupForm},
	{path: "/search", page: peoplepages.SearchPage(reportpages.IndexPage)},
	{path: "/people", right: roles.MayListSeats, page: peoplepages.PeoplePage},
	{path: "/people/{name}", page: peoplepages.PersonPage},
	{path: "/people/{name}/stored", right: roles.MayReadPeople, page: peoplepages.DownloadPerson},
	{path: "/seats", right: roles.MayListSeats, page: poolpages.SeatsPage},
	{path: "/seats/{id}/end", right: roles.MayEndSeats, form: poolpages.RevokeSeatForm},
	{path: "/tickets/{id}/front", right: roles.MayManagePools, form: poolpages.MoveToFrontForm},
	{path: "/tickets/{id}/remove", right: roles.MayEndSeats, form: poolpages.RemoveTicketForm},

	{path: "/products", right: roles.MayReport, page: reportpages.ProductsPage},
	{path: "/products/{product}", page: reportpages.ProductPage},
	{path: "/products/{product}/move", right: roles.MayManagePools, form: reportpages.MoveSeatsForm},
	{path: "/products/{product}/price", right: roles.MayAdminister, form: reportpages.PriceForm},
	{path: "/reports/charges", right: roles.MayReport, page: reportpages.ChargesPage},
	{path: "/reports/renewal", right: roles.MayReport, page: reportpages.RenewalPage},
	{path: "/reports/named-users", right: roles.MayReport, page: reportpages.NamedUsersPage},
	{path: "/reports/sessions", right: roles.MayReport, page: reportpages.VendorAuditPage},
	{path: "/reports", right: roles.MayReport, page: reportpages.IndexPage},
	{path: "/reports/{report}", right: roles.MayReport, page: reportpages.ReportPage},
	{path: "/audit", right: roles.MayRead, page: auditpages.ListPage},
	{path: "/audit.xlsx", right: roles.MayRead, page: auditpages.Download},
	{path: "/audit/{id}", right: roles.MayRead, page: auditpages.EntryPage},

	{path: "/cluster", right: roles.MayRead, page: clusterpages.ClusterPage},
	{path: "/cluster/sites/{site}/dark", right: roles.MayAdminister, form: clusterpages.MarkSiteDownForm},
	{path: "/cluster/checks", right: roles.MayRead, page: clusterpages.HealthPage},
	{path: "/cluster/tokens", right: roles.MayReadTokens, page: clusterpages.TokensPage},
	{path: "/cluster/tokens/{id}/revoke", right: roles.MayManageTokens, form: clusterpages.RevokeTokenForm},
	{path: "/cluster/tokens/{id}/pools", right: roles.MayManageTokens, form: clusterpages.TokenPoolsForm},
	{path: "/new/token", right: roles.MayManageTokens, form: clusterpages.CreateTokenForm},
	{path: "/cluster/roles", right: roles.MayRead, page: clusterpages.RolesPage},
	{path: "/cluster/roles/{id}/remove", right: roles.MayAdminister, form: clusterpages.RemoveRoleForm},
	{path: "/new/role", right: roles.MayAdminister, form: clusterpages.AssignRoleForm},
	{path: "/people/{name}/block", right: roles.MayBlockPeople, form: atCustomer(peoplepages.BlockForm)},
	{path: "/people/{name}/end", right: roles.MayBlockPeople, form: atCustomer(peoplepages.EndAccessForm)},
	{path: "/people/{name}/rename", right: roles.MayBlockPeople, form: atCustomer(peoplepages.RenameForm)},
	{path: "/people/{name}/unblock", right: roles.MayBlockPeople, form: atCustomer(peoplepages.UnblockForm)},
	{path: "/people/{name}/forget", right: roles.MayForget, form: atCustomer(peoplepages.EraseForm)},
	{path: "/cluster/webhooks", right: roles.MayRead, page: clusterpages.WebhooksPage},
	{path: "/cluster/webhooks/{webhook}/change", right: roles.MayAdminister, form: clusterpages.EditWebhookForm},
	{path: "/cluster/webhooks/{webhook}/test", right: roles.MayAdminister, form: clusterpages.WebhookTestForm},
	{path: "/cluster/webhooks/{webhook}/remove", right: roles.MayAdminister, form: clusterpages.RemoveWebhookForm},
	{path: "/new/webhook", right: roles.MayAdminister, form: clusterpages.AddWebhookForm},
	{path: "/cluster/keys", right: roles.MayReadVendorKeys, page: clusterpages.KeysPage},
	{path: "/cluster/keys/vendor", right: roles.MayChangeVendorKeys, form: clusterpages.VendorKeysForm},
	{path: "/cluster/keys/rotate", right: roles.MayAdminister, form: clusterpages.RotateKeyForm},
	{path: "/cluster/keys/retire", right: roles.MayAdminister, form: clusterpages.RetireKeyForm},
	{path: "/cluster/settings", right: roles.MayAdminister, form: clusterpages.SettingsForm},
	{path: "/cluster/deliveries", right: roles.MayRead, page: clusterpages.DeliveriesPage},
	{path: "/cluster/deliveries/{id}/resend", right: roles.MayAdminister, form: clusterpages.ResendForm},
	{path: "/cluster/backup", right: roles.MayRead, page: clusterpages.DownloadBackup},
	{path: "/cluster/restore", right: roles.MayAdminister, form: clusterpages.RestoreForm},

	{path: "/mine", page: peoplepages.MySeatsPage},
	{path: "/mine/seats/{id}", form: peoplepages.ReleaseSeatForm},
	{path: "/mine/tickets/{id}", form: peoplepages.LeaveQueueForm},
	{path: "/free", page: peoplepages.AvailableSeatsPage},
}

// atCustomer is short, so that each route fits on its line.
var atCustomer = peoplepages.AtCustomer

// load reads the pool, instance or customer that the path names, and passes it to a page or a form.
func load[Object *apiv1.Pool | apiv1.Instance | apiv1.Customer, Result ui.Page | ui.Form](
	serve func(*web.Request, Object) (*Result, error),
) func(*web.Request) (*Result, error) {
	return func(req *web.Request) (_ *Result, err error) {
		var object Object
		switch into := any(&object).(type) {
		case **apiv1.Pool:
			*into = new(apiv1.Pool)
			**into, err = req.Read(req.Client.Pool, req.HTTP.PathValue("pool"))
		case *apiv1.Instance:
			*into, err = req.Read(req.Client.Instance, req.PathID())
		case *apiv1.Customer:
			*into, err = req.Read(req.Client.Customer, req.HTTP.PathValue("customer"))
		}
		if err != nil {
			return nil, err
		}
		return serve(req, object)
	}
}

// serve shows the route's page, or shows or submits its form, if the user may open the route.
func (r route) serve(req *web.Request) (*ui.Page, error) {
	return req.ServeSignedIn(r.path, r.right, func() (*ui.Page, error) {
		if r.page != nil {
			return r.page(req)
		}
		form, err := r.form(req)
		// A handler returns no form if it has already written the response itself.
		if err != nil || form == nil {
			return nil, err
		}
		return req.ServeForm(form)
	})
}
