package console

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
)

// route is a page or a form for people who have signed in.
type route struct {
	path string
	// right spares people the links and forms that the API would refuse them. Empty: everybody may try.
	right fsm.Right
	page  func(*visit) (*page, error)
	form  func(*visit) (*form, error)
}

// routes are all pages. Those that create something are below /new, because "new" is a name that a pool may have.
var routes = []route{
	{path: "/{$}", page: overview},
	{path: "/live", page: live},
	{path: "/time-zone", form: chooseZone},

	{path: "/contracts", right: fsm.MayReadContracts, page: contractsPage},
	{path: "/contracts/{contract}", right: fsm.MayReadContracts, page: contractPage},
	{path: "/contracts/{contract}/responsible", right: fsm.MayAdminister, form: changeResponsible},
	{path: "/new/contract", right: fsm.MayLoadContracts, form: loadContract},
	{path: "/requests", right: fsm.MayReadRequests, page: requestsPage},
	{path: "/requests/{id}/close", right: fsm.MayCloseRequests, form: closeRequest},
	{path: "/new/request", right: fsm.MayOpenRequests, form: openRequest},

	{path: "/instances", right: fsm.MayList, page: instancesPage},
	{path: "/instances/{id}", right: fsm.MayReadInstance, page: instancePage},
	{path: "/instances/{id}/key", right: fsm.MayReadKey, page: keyPage},
	{path: "/instances/{id}/change", right: fsm.MayManageInstances, form: changeInstance},
	{path: "/instances/{id}/remove", right: fsm.MayManageInstances, form: removeInstance},
	{path: "/new/instance", right: fsm.MayManageInstances, form: createInstance},
	{path: "/instances/{id}/accounts.xlsx", right: fsm.MayReadInstance, page: downloadAccounts},
	{path: "/instances/{id}/add", right: fsm.MayKeepAccounts, form: addAccount},
	{path: "/instances/{id}/import", right: fsm.MayKeepAccounts, form: importAccounts},
	{path: "/instances/{id}/block", right: fsm.MayKeepAccounts, form: blockAccount},
	{path: "/instances/{id}/unblock", right: fsm.MayKeepAccounts, form: unblockAccount},
	{path: "/instances/{id}/delete", right: fsm.MayKeepAccounts, form: deleteAccount},

	{path: "/pools", right: fsm.MayList, page: poolsPage},
	{path: "/pools/{pool}", right: fsm.MayReadPool, page: poolPage},
	{path: "/pools/{pool}/access", right: fsm.MayReadPool, page: accessPage},
	{path: "/pools/{pool}/access/change", right: fsm.MayManagePools, form: changeAccess},
	{path: "/pools/{pool}/reserve", right: fsm.MayManagePools, form: reserve},
	{path: "/pools/{pool}/change", right: fsm.MayManagePools, form: changePool},
	{path: "/pools/{pool}/start", right: fsm.MayManagePools, form: startPool},
	{path: "/pools/{pool}/stop", right: fsm.MayManagePools, form: stopPool},
	{path: "/pools/{pool}/delete", right: fsm.MayManagePools, form: deletePool},
	{path: "/pools/{pool}/convert", right: fsm.MayManagePools, form: convertProject},
	{path: "/new/pool", right: fsm.MayManagePools, form: createPool},
	{path: "/seats", right: fsm.MayListSeats, page: seatsPage},
	{path: "/seats/{id}/end", right: fsm.MayEndSeats, form: endSeat},

	{path: "/reports", right: fsm.MayReport, page: reportsPage},
	{path: "/reports/{report}", right: fsm.MayReport, page: reportPage},
	{path: "/audit", right: fsm.MayRead, page: auditPage},
	{path: "/audit/{id}", right: fsm.MayRead, page: rowPage},

	{path: "/cluster", right: fsm.MayRead, page: clusterPage},
	{path: "/cluster/checks", right: fsm.MayRead, page: checksPage},
	{path: "/cluster/tokens", right: fsm.MayRead, page: tokensPage},
	{path: "/cluster/tokens/{id}/revoke", right: fsm.MayMakeTokens, form: revokeToken},
	{path: "/new/token", right: fsm.MayMakeTokens, form: createToken},
	{path: "/cluster/keys", right: fsm.MayReadVendorKeys, page: keysPage},
	{path: "/cluster/keys/vendor", right: fsm.MayChangeVendorKeys, form: changeVendorKeys},
	{path: "/cluster/keys/rotate", right: fsm.MayAdminister, form: rotateKey},
	{path: "/cluster/keys/retire", right: fsm.MayAdminister, form: retireKey},
	{path: "/cluster/settings", right: fsm.MayAdminister, form: changeSettings},
	{path: "/cluster/deliveries", right: fsm.MayRead, page: deliveriesPage},
	{path: "/cluster/deliveries/{id}/resend", right: fsm.MayAdminister, form: resend},
	{path: "/cluster/backup", right: fsm.MayRead, page: downloadBackup},
	{path: "/cluster/restore", right: fsm.MayAdminister, form: restore},

	{path: "/mine", page: minePage},
	{path: "/mine/seats/{id}", form: giveBack},
	{path: "/mine/tickets/{id}", form: stopWaiting},
	{path: "/free", page: freePage},
}

// menu has the parts of the console that the visitor may open.
func (v *visit) menu() []link {
	list := slices.Concat(
		v.offer(fsm.MayList, link{Text: "Overview", To: "/"}),
		v.offer(fsm.MayReadContracts, link{Text: "Contracts", To: "/contracts"}),
		v.offer(fsm.MayList, link{Text: "Instances", To: "/instances"}, link{Text: "Pools", To: "/pools"}),
	)
	if v.who.Only == fsm.OnlyHelpDesk {
		list = append(list, link{Text: "Seats", To: "/seats"})
	}
	if v.who.Instance != 0 {
		list = append(list, link{Text: "Accounts", To: address("instances", v.who.Instance)})
	}
	list = slices.Concat(list,
		v.offer(fsm.MayReadRequests, link{Text: "Requests", To: "/requests"}),
		v.offer(fsm.MayReport, link{Text: "Reports", To: "/reports"}),
		v.offer(fsm.MayRead, link{Text: "Audit", To: "/audit"}, link{Text: "Cluster", To: "/cluster"}),
	)
	if v.who.Person != "" {
		list = append(list, link{Text: "My seats", To: "/mine"}, link{Text: "What is free", To: "/free"})
	}
	for i, x := range list {
		list[i].Current = v.r.URL.Path == x.To || strings.HasPrefix(v.r.URL.Path, x.To+"/")
	}
	return list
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
