package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/roles"
)

// route is a page or a form for people who have signed in.
type route struct {
	path string
	// right spares people the links and forms that the API would refuse them. Empty: everybody may try.
	right roles.Right
	page  func(*visit) (*page, error)
	form  func(*visit) (*form, error)
}

// routes are all pages. Those that create something are below /new, because "new" is a name that a pool may have.
var routes = []route{
	{path: "/{$}", page: overview},
	{path: "/live", page: live},
	{path: "/secret", page: secretPage},
	{path: "/time-zone", form: chooseZone},
	{path: "/manual", page: manualPage},
	{path: "/manual/{guide...}", page: guidePage},

	{path: "/contracts", right: roles.MayReadContracts, page: contractsPage},
	{path: "/contracts/{contract}", right: roles.MayReadContracts, page: contractPage},
	{path: "/contracts/{contract}/responsible", right: roles.MayAdminister, form: changeResponsible},
	{path: "/contracts/{contract}/usage", right: roles.MayReadContracts, page: usagePage},
	{path: "/contracts/{contract}/shares", right: roles.MayReadShares, page: sharesPage},
	{path: "/contracts/{contract}/shares/change", right: roles.MayAdminister, form: changeShare},
	{path: "/contracts/{contract}/shares/remove", right: roles.MayAdminister, form: removeShare},
	{path: "/new/contract", right: roles.MayLoadContracts, form: loadContract},
	{path: "/customers", right: roles.MayRead, page: customersPage},
	{path: "/customers/{customer}", right: roles.MayReadContracts, page: customerPage},
	{path: "/customers/{customer}/change", right: roles.MayAdminister, form: changeCustomer},
	{path: "/customers/{customer}/suspend", right: roles.MaySell, form: suspendCustomer},
	{path: "/customers/{customer}/resume", right: roles.MaySell, form: resumeCustomer},
	{path: "/customers/{customer}/export", right: roles.MayReadPeople, page: downloadCustomer},
	{path: "/customers/{customer}/remove", right: roles.MayAdminister, form: removeCustomer},
	{path: "/new/customer", right: roles.MayAdminister, form: addCustomer},
	{path: "/vendors", right: roles.MayReadVendorKeys, page: vendorsPage},
	{path: "/vendors/{vendor}", right: roles.MayReadVendorKeys, page: vendorPage},
	{path: "/vendors/{vendor}/rename", right: roles.MayAdminister, form: renameVendor},
	{path: "/vendors/{vendor}/remove", right: roles.MayAdminister, form: removeVendor},
	{path: "/new/vendor", right: roles.MayAdminister, form: admitVendor},
	{path: "/requests", right: roles.MayReadRequests, page: requestsPage},
	{path: "/requests/{id}/close", right: roles.MayCloseRequests, form: closeRequest},
	{path: "/new/request", right: roles.MayOpenRequests, form: openRequest},

	{path: "/instances", right: roles.MayList, page: instancesPage},
	{path: "/instances/{id}", right: roles.MayReadInstance, page: instancePage},
	{path: "/instances/{id}/key", right: roles.MayReadKey, page: keyPage},
	{path: "/instances/{id}/replace-key", right: roles.MayManageInstances, form: replaceLicenseKey},
	{path: "/instances/{id}/change", right: roles.MayManageInstances, form: changeInstance},
	{path: "/instances/{id}/admit", right: roles.MayManageInstances, form: admit},
	{path: "/instances/{id}/remove", right: roles.MayManageInstances, form: removeInstance},
	{path: "/new/instance", right: roles.MayManageInstances, form: createInstance},
	{path: "/instances/{id}/accounts.xlsx", right: roles.MayReadInstance, page: downloadAccounts},
	{path: "/instances/{id}/add", right: roles.MayKeepAccounts, form: addAccount},
	{path: "/instances/{id}/import", right: roles.MayKeepAccounts, form: importAccounts},
	{path: "/instances/{id}/block", right: roles.MayKeepAccounts, form: blockAccount},
	{path: "/instances/{id}/unblock", right: roles.MayKeepAccounts, form: unblockAccount},
	{path: "/instances/{id}/delete", right: roles.MayKeepAccounts, form: deleteAccount},
	{path: "/instances/{id}/dormant", right: roles.MayReadInstance, page: dormantPage},
	{path: "/instances/{id}/dormant/block", right: roles.MayKeepAccounts, form: blockDormant},
	{path: "/instances/{id}/dormant/exempt", right: roles.MayKeepAccounts, form: exemptAccount},
	{path: "/instances/{id}/dormant/remove-rule", right: roles.MayKeepAccounts, form: removeDormancyRule},

	{path: "/pools", right: roles.MayList, page: poolsPage},
	{path: "/choice", right: roles.MayReadSeats, page: choicePage},
	{path: "/pools/{pool}", right: roles.MayReadPool, page: poolView((*visit).poolSeats)},
	{path: "/pools/{pool}/usage", right: roles.MayReport, page: poolView((*visit).poolUsage)},
	{path: "/pools/{pool}/settings", right: roles.MayReadPool, page: poolView((*visit).poolSettings)},
	{path: "/pools/{pool}/access", right: roles.MayReadPool, page: poolView((*visit).poolAccess)},
	{path: "/pools/{pool}/access/change", right: roles.MayManagePools, form: changeAccess},
	{path: "/pools/{pool}/reserve", right: roles.MayManagePools, form: reserve},
	{path: "/pools/{pool}/limit", right: roles.MayManagePools, form: changeLimit},
	{path: "/pools/{pool}/trust", right: roles.MayManagePools, form: changeTrust},
	{path: "/pools/{pool}/change", right: roles.MayManagePools, form: changePool},
	{path: "/pools/{pool}/add-contract", right: roles.MayManagePools, form: addContract},
	{path: "/pools/{pool}/remove-contract", right: roles.MayManagePools, form: removeContract},
	{path: "/pools/{pool}/disable-seat", right: roles.MayManagePools, form: disableSeat},
	{path: "/pools/{pool}/enable-seat", right: roles.MayManagePools, form: enableSeat},
	{path: "/pools/{pool}/start", right: roles.MayManagePools, form: startPool},
	{path: "/pools/{pool}/stop", right: roles.MayManagePools, form: stopPool},
	{path: "/pools/{pool}/delete", right: roles.MayManagePools, form: deletePool},
	{path: "/pools/{pool}/convert", right: roles.MayManagePools, form: convertProject},
	{path: "/new/pool", right: roles.MayManagePools, form: createPool},
	{path: "/new/own-pool", right: roles.MayManagePools, form: createOwnPool},
	{path: "/groups", right: roles.MayReadGroups, page: groupsPage},
	{path: "/groups/{group}", right: roles.MayReadGroups, page: groupPage},
	{path: "/groups/{group}/change", right: roles.MayKeepGroups, form: changeGroup},
	{path: "/groups/{group}/delete", right: roles.MayKeepGroups, form: deleteGroup},
	{path: "/new/group", right: roles.MayKeepGroups, form: createGroup},
	{path: "/search", page: searchPage},
	{path: "/people", right: roles.MayListSeats, page: peoplePage},
	{path: "/people/{name}", page: personPage},
	{path: "/people/{name}/stored", right: roles.MayReadPeople, page: downloadPerson},
	{path: "/seats", right: roles.MayListSeats, page: seatsPage},
	{path: "/seats/{id}/end", right: roles.MayEndSeats, form: endSeat},

	{path: "/products", right: roles.MayReport, page: productsPage},
	{path: "/products/{product}", page: productPage},
	{path: "/products/{product}/move", right: roles.MayManagePools, form: moveSeats},
	{path: "/products/{product}/price", right: roles.MayAdminister, form: setPrice},
	{path: "/reports/renewal", right: roles.MayReport, page: renewalPage},
	{path: "/reports", right: roles.MayReport, page: reportsPage},
	{path: "/reports/{report}", right: roles.MayReport, page: reportPage},
	{path: "/audit", right: roles.MayRead, page: auditPage},
	{path: "/audit.xlsx", right: roles.MayRead, page: downloadAudit},
	{path: "/audit/{id}", right: roles.MayRead, page: rowPage},

	{path: "/cluster", right: roles.MayRead, page: clusterPage},
	{path: "/cluster/sites/{site}/dark", right: roles.MayAdminister, form: declareDark},
	{path: "/cluster/checks", right: roles.MayRead, page: checksPage},
	{path: "/cluster/tokens", right: roles.MayReadTokens, page: tokensPage},
	{path: "/cluster/tokens/{id}/revoke", right: roles.MayMakeTokens, form: revokeToken},
	{path: "/cluster/tokens/{id}/pools", right: roles.MayMakeTokens, form: changeTokenPools},
	{path: "/new/token", right: roles.MayMakeTokens, form: createToken},
	{path: "/cluster/roles", right: roles.MayRead, page: rolesPage},
	{path: "/cluster/roles/{id}/remove", right: roles.MayAdminister, form: removeRole},
	{path: "/new/role", right: roles.MayAdminister, form: giveRole},
	{path: "/people/{name}/block", right: roles.MayBlockPeople, form: blockPerson},
	{path: "/people/{name}/unblock", right: roles.MayBlockPeople, form: unblockPerson},
	{path: "/people/{name}/forget", right: roles.MayForget, form: forgetPerson},
	{path: "/cluster/webhooks", right: roles.MayRead, page: webhooksPage},
	{path: "/cluster/webhooks/{webhook}/change", right: roles.MayAdminister, form: changeWebhook},
	{path: "/cluster/webhooks/{webhook}/test", right: roles.MayAdminister, form: testWebhook},
	{path: "/cluster/webhooks/{webhook}/remove", right: roles.MayAdminister, form: removeWebhook},
	{path: "/new/webhook", right: roles.MayAdminister, form: addWebhook},
	{path: "/cluster/keys", right: roles.MayReadVendorKeys, page: keysPage},
	{path: "/cluster/keys/vendor", right: roles.MayChangeVendorKeys, form: changeVendorKeys},
	{path: "/cluster/keys/rotate", right: roles.MayAdminister, form: rotateKey},
	{path: "/cluster/keys/retire", right: roles.MayAdminister, form: retireKey},
	{path: "/cluster/settings", right: roles.MayAdminister, form: changeSettings},
	{path: "/cluster/deliveries", right: roles.MayRead, page: deliveriesPage},
	{path: "/cluster/deliveries/{id}/resend", right: roles.MayAdminister, form: resend},
	{path: "/cluster/backup", right: roles.MayRead, page: downloadBackup},
	{path: "/cluster/restore", right: roles.MayAdminister, form: restore},

	{path: "/mine", page: minePage},
	{path: "/mine/seats/{id}", form: giveBack},
	{path: "/mine/tickets/{id}", form: stopWaiting},
	{path: "/free", page: freePage},
}

// address joins the parts of a path.
func address(parts ...any) string {
	var path strings.Builder
	for _, part := range parts {
		path.WriteString("/" + url.PathEscape(fmt.Sprint(part)))
	}
	return path.String()
}

// asking is a query of names and values, to put behind an address.
func asking(pairs ...string) string {
	q := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		q.Set(pair[0], pair[1])
	}
	return "?" + q.Encode()
}
