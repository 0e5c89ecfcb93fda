// Code generated from api/spec by `make generate`. DO NOT EDIT.

package client

import (
	"cmp"
	"context"
	"iter"

	"github.com/licet/licet/api/apiv1"
)

const (
	routeListAccounts         route = "GET /v1/instances/{serial}/accounts"
	routeCreateAccount        route = "POST /v1/instances/{serial}/accounts"
	routeGetAccount           route = "GET /v1/instances/{serial}/accounts/{account}"
	routeChangeAccount        route = "PATCH /v1/instances/{serial}/accounts/{account}"
	routeDeleteAccount        route = "DELETE /v1/instances/{serial}/accounts/{account}"
	routeMoveAccounts         route = "POST /v1/instances/{serial}/moves"
	routeBlockDormant         route = "POST /v1/instances/{serial}/dormant/block"
	routeSetDormancyRule      route = "PUT /v1/instances/{serial}/dormant/rule"
	routeRemoveDormancyRule   route = "DELETE /v1/instances/{serial}/dormant/rule"
	routeGetInstanceTotals    route = "GET /v1/instances/{serial}/totals"
	routeExportAccounts       route = "GET /v1/instances/{serial}/export"
	routeImportAccounts       route = "POST /v1/instances/{serial}/imports"
	routeImportStaged         route = "POST /v1/instances/{serial}/imports/staged"
	routeDropStaged           route = "DELETE /v1/instances/{serial}/stagings/{staging}"
	routeStageAccounts        route = "PUT /v1/instances/{serial}/stagings/{staging}/{part}"
	routeSyncAccounts         route = "POST /v1/instances/{serial}/syncs"
	routeSyncStaged           route = "POST /v1/instances/{serial}/syncs/staged"
	routeGetContractTotals    route = "GET /v1/contracts/{id}/totals"
	routeLogIn                route = "POST /v1/instances/{serial}/logins"
	routeGetPermit            route = "GET /v1/instances/{serial}/permit"
	routeActivate             route = "POST /v1/activations"
	routeAddReported          route = "POST /v1/instances/{serial}/additions"
	routeForgetReport         route = "DELETE /v1/instances/{serial}/report"
	routeListAudit            route = "GET /v1/audit"
	routeGetAuditRow          route = "GET /v1/audit/{seq}"
	routeFollowEvents         route = "GET /v1/events"
	routeShowPerson           route = "POST /v1/people/search"
	routeForgetPerson         route = "POST /v1/people/forget"
	routeGetReport            route = "GET /v1/reports/{report}"
	routeCheckout             route = "POST /v1/checkouts"
	routeExplainCheckout      route = "POST /v1/checkouts/explain"
	routeBulk                 route = "POST /v1/bulk"
	routeListMembers          route = "GET /v1/cluster/members"
	routeListEndpoints        route = "GET /v1/cluster/endpoints"
	routeRemoveMember         route = "DELETE /v1/cluster/members/{id}"
	routeReplaceMember        route = "POST /v1/cluster/members/{id}/replace"
	routeTransferLeadership   route = "POST /v1/cluster/transfer"
	routeSetClock             route = "POST /v1/cluster/clock"
	routeFinaliseUpgrade      route = "POST /v1/cluster/finalise"
	routeListGossipKeys       route = "GET /v1/cluster/gossip-key"
	routeRotateGossipKey      route = "POST /v1/cluster/gossip-key/rotate"
	routeListSigningKeys      route = "GET /v1/cluster/signing-key"
	routeRotateSigningKey     route = "POST /v1/cluster/signing-key/rotate"
	routeRetireSigningKey     route = "DELETE /v1/cluster/signing-key/{key}"
	routeCreateJoinToken      route = "POST /v1/cluster/join-tokens"
	routeLeaveCluster         route = "POST /v1/cluster/leave"
	routeGetBackup            route = "GET /v1/backup"
	routeRestoreBackup        route = "POST /v1/restore"
	routeGetConfiguration     route = "GET /v1/configuration"
	routeConfigure            route = "POST /v1/configuration"
	routeListContracts        route = "GET /v1/contracts"
	routeListEndings          route = "GET /v1/endings"
	routePutContract          route = "POST /v1/contracts"
	routeGetContract          route = "GET /v1/contracts/{id}"
	routeGetContractUsage     route = "GET /v1/contracts/{id}/usage"
	routeListShares           route = "GET /v1/contracts/{id}/shares"
	routePutShare             route = "PUT /v1/contracts/{id}/shares/{site}"
	routeRemoveShare          route = "DELETE /v1/contracts/{id}/shares/{site}"
	routeListCustomers        route = "GET /v1/customers"
	routeAddCustomer          route = "POST /v1/customers"
	routeGetCustomer          route = "GET /v1/customers/{customer}"
	routeGetCustomerContracts route = "GET /v1/customers/{customer}/contracts"
	routeUpdateCustomer       route = "PATCH /v1/customers/{customer}"
	routeSuspendCustomer      route = "POST /v1/customers/{customer}/suspend"
	routeResumeCustomer       route = "POST /v1/customers/{customer}/resume"
	routeExportCustomer       route = "GET /v1/customers/{customer}/export"
	routeRemoveCustomer       route = "DELETE /v1/customers/{customer}"
	routeListGroups           route = "GET /v1/groups"
	routeGetGroup             route = "GET /v1/groups/{group}"
	routePutGroup             route = "PUT /v1/groups/{group}"
	routeEditGroup            route = "PATCH /v1/groups/{group}"
	routeDeleteGroup          route = "DELETE /v1/groups/{group}"
	routeListInstances        route = "GET /v1/instances"
	routeCreateInstance       route = "POST /v1/instances"
	routeGetInstance          route = "GET /v1/instances/{serial}"
	routeResizeInstance       route = "PATCH /v1/instances/{serial}"
	routeRemoveInstance       route = "DELETE /v1/instances/{serial}"
	routeGetInstanceKey       route = "GET /v1/instances/{serial}/key"
	routeReplaceInstanceKey   route = "POST /v1/instances/{serial}/key"
	routeGetKeys              route = "GET /v1/keys"
	routeListVendorKeys       route = "GET /v1/vendor-keys"
	routeChangeVendorKeys     route = "POST /v1/vendor-keys"
	routeGetMySeats           route = "GET /v1/me/seats"
	routeListMyPools          route = "GET /v1/me/pools"
	routeReturnMyLease        route = "DELETE /v1/me/leases/{lease}"
	routeListLeases           route = "GET /v1/leases"
	routeGetLease             route = "GET /v1/leases/{lease}"
	routeRevokeLease          route = "DELETE /v1/leases/{lease}"
	routeRenewLease           route = "POST /v1/leases/{lease}/renew"
	routeReturnLease          route = "POST /v1/leases/{lease}/return"
	routeReturnBorrow         route = "POST /v1/borrows/return"
	routeConfirmBorrow        route = "POST /v1/borrows/confirm"
	routeGetHealth            route = "GET /healthz"
	routeGetReadiness         route = "GET /readyz"
	routeGetDocument          route = "GET /v1/openapi.yaml"
	routeGetLoginProvider     route = "GET /v1/login"
	routeCompleteLogin        route = "POST /v1/login/token"
	routeRelayLogin           route = "POST /v1/login/relay"
	routeGetMetrics           route = "GET /metrics"
	routeGetProfile           route = "GET /debug/pprof/{profile}"
	routeGetStatus            route = "GET /v1/status"
	routeGetResponsible       route = "GET /v1/contracts/{id}/responsible"
	routeSetResponsible       route = "PUT /v1/contracts/{id}/responsible"
	routeResetResponsible     route = "DELETE /v1/contracts/{id}/responsible"
	routeListNotices          route = "GET /v1/notices"
	routeTestNotice           route = "POST /v1/notices/test"
	routeListDeliveries       route = "GET /v1/deliveries"
	routeResendDelivery       route = "POST /v1/deliveries/{delivery}/resend"
	routeListWebhooks         route = "GET /v1/webhooks"
	routePutWebhook           route = "PUT /v1/webhooks/{webhook}"
	routeDeleteWebhook        route = "DELETE /v1/webhooks/{webhook}"
	routeObserveServer        route = "POST /v1/observations"
	routeGetLogCursor         route = "GET /v1/observations/{name}/cursor"
	routeFind                 route = "GET /v1/search"
	routeFindPrivately        route = "POST /v1/search"
	routeListDenials          route = "GET /v1/denials"
	routeGetPerson            route = "GET /v1/person"
	routeBlockPerson          route = "POST /v1/people/block"
	routeUnblockPerson        route = "POST /v1/people/unblock"
	routeRenamePerson         route = "POST /v1/people/rename"
	routeListBlocks           route = "GET /v1/people/blocked"
	routeListPools            route = "GET /v1/pools"
	routeCreatePool           route = "POST /v1/pools"
	routeGetPool              route = "GET /v1/pools/{pool}"
	routeGetLimitUse          route = "GET /v1/pools/{pool}/limits"
	routeGetPoolHistory       route = "GET /v1/pools/{pool}/history"
	routeGetPoolUndo          route = "GET /v1/pools/{pool}/undo"
	routeReplacePool          route = "PUT /v1/pools/{pool}"
	routeDeletePool           route = "DELETE /v1/pools/{pool}"
	routeActivatePool         route = "POST /v1/pools/{pool}/activate"
	routeDeactivatePool       route = "POST /v1/pools/{pool}/deactivate"
	routePlanMaintenance      route = "POST /v1/pools/{pool}/maintenance"
	routeCancelMaintenance    route = "DELETE /v1/pools/{pool}/maintenance/{window}"
	routeReportFault          route = "POST /v1/pools/{pool}/faults"
	routeApplyPools           route = "POST /v1/pool-changes"
	routeMoveSeats            route = "POST /v1/seat-moves"
	routeGetUsage             route = "GET /v1/pools/{pool}/usage"
	routeListProjects         route = "GET /v1/pools/{pool}/projects"
	routeConvertProject       route = "POST /v1/pools/{pool}/projects/convert"
	routeLeaveMyTicket        route = "DELETE /v1/me/tickets/{ticket}"
	routeListTickets          route = "GET /v1/pools/{pool}/tickets"
	routeListClusterTickets   route = "GET /v1/tickets"
	routeGetTicket            route = "GET /v1/tickets/{ticket}"
	routeKeepTicket           route = "POST /v1/tickets/{ticket}/keep"
	routeClaimOffer           route = "POST /v1/tickets/{ticket}/claim"
	routeLeaveQueue           route = "POST /v1/tickets/{ticket}/leave"
	routeRevokeTicket         route = "DELETE /v1/tickets/{ticket}"
	routeMoveToFront          route = "POST /v1/tickets/{ticket}/front"
	routeListRequests         route = "GET /v1/requests"
	routeOpenRequest          route = "POST /v1/requests"
	routeGetRequest           route = "GET /v1/requests/{request}"
	routeCloseRequest         route = "POST /v1/requests/{request}/close"
	routeGetSettings          route = "GET /v1/settings"
	routeGetClusterLimits     route = "GET /v1/cluster/limits"
	routeUpdateSettings       route = "PATCH /v1/settings"
	routeListPrices           route = "GET /v1/prices"
	routePutPrice             route = "PUT /v1/prices/{product}"
	routeDeclareDark          route = "POST /v1/sites/{site}/dark"
	routeGetExposure          route = "GET /v1/cluster/exposure"
	routeListTokens           route = "GET /v1/tokens"
	routeCreateToken          route = "POST /v1/tokens"
	routeBootstrapTokens      route = "POST /v1/tokens/bootstrap"
	routeGetPrincipal         route = "GET /v1/tokens/self"
	routeGetToken             route = "GET /v1/tokens/{token}"
	routeRevokeToken          route = "DELETE /v1/tokens/{token}"
	routeLimitToken           route = "PATCH /v1/tokens/{token}"
	routeUse                  route = "POST /v1/uses"
	routeSettleUses           route = "POST /v1/uses/settle"
	routeReportUses           route = "GET /v1/uses"
	routeListVendors          route = "GET /v1/vendors"
	routeAdmitVendor          route = "POST /v1/vendors"
	routeRenameVendor         route = "PATCH /v1/vendors/{vendor}"
	routeRemoveVendor         route = "DELETE /v1/vendors/{vendor}"
)

// Accounts lists one page of an instance's named users.
func (c *Client) Accounts(ctx context.Context, serial uint64, page AccountPage, options ...ReadOption) (*Answer[apiv1.AccountList], error) {
	return call[apiv1.AccountList](ctx, c, routeListAccounts.list(page.Limit, options, serial).set("after", page.After))
}

// CreateAccount creates a named user. The user is active unless State says otherwise (rules A1, A2).
func (c *Client) CreateAccount(ctx context.Context, serial uint64, account apiv1.AccountCreation) (*Answer[apiv1.AccountChanged], error) {
	return call[apiv1.AccountChanged](ctx, c, routeCreateAccount.write(ctx, serial).with(account))
}

// Account returns a named user.
func (c *Client) Account(ctx context.Context, serial uint64, name string, options ...ReadOption) (*Answer[apiv1.Account], error) {
	return call[apiv1.Account](ctx, c, routeGetAccount.read(options, serial, name))
}

// ChangeAccount blocks, unblocks, moves or renames a named user, or exempts them from being blocked as dormant.
func (c *Client) ChangeAccount(ctx context.Context, serial uint64, name string, change apiv1.AccountChange) (*Answer[apiv1.AccountChanged], error) {
	return call[apiv1.AccountChanged](ctx, c, routeChangeAccount.write(ctx, serial, name).with(change))
}

// DeleteAccount deletes a named user (rule A4).
func (c *Client) DeleteAccount(ctx context.Context, serial uint64, name string) (*Answer[apiv1.AccountChanged], error) {
	return call[apiv1.AccountChanged](ctx, c, routeDeleteAccount.write(ctx, serial, name))
}

// MoveAccounts moves named users to another instance, all or none (rule A13).
func (c *Client) MoveAccounts(ctx context.Context, serial uint64, move apiv1.AccountMove) (*Answer[apiv1.Imported], error) {
	return call[apiv1.Imported](ctx, c, routeMoveAccounts.write(ctx, serial).with(move))
}

// BlockDormant blocks the named users that DormantFor lists. Each becomes active again at their next
// login if a license is free (rule A9).
func (c *Client) BlockDormant(ctx context.Context, serial uint64, days uint32) (*Answer[apiv1.DormantAccounts], error) {
	return call[apiv1.DormantAccounts](ctx, c, routeBlockDormant.write(ctx, serial).with(apiv1.Dormancy{Days: days}))
}

// SetDormancyRule blocks dormant users as BlockDormant does, and from then on blocks each user who
// becomes dormant (rule A9).
func (c *Client) SetDormancyRule(ctx context.Context, serial uint64, days uint32) (*Answer[apiv1.DormantAccounts], error) {
	return call[apiv1.DormantAccounts](ctx, c, routeSetDormancyRule.write(ctx, serial).with(apiv1.Dormancy{Days: days}))
}

// RemoveDormancyRule undoes SetDormancyRule. Dormant users stay blocked until their next login.
func (c *Client) RemoveDormancyRule(ctx context.Context, serial uint64) (*Answer[struct{}], error) {
	return call[struct{}](ctx, c, routeRemoveDormancyRule.write(ctx, serial))
}

// InstanceTotals returns the maximum, active and blocked named users in each area of an instance (rule A5).
func (c *Client) InstanceTotals(ctx context.Context, serial uint64, options ...ReadOption) (*Answer[apiv1.Totals], error) {
	return call[apiv1.Totals](ctx, c, routeGetInstanceTotals.read(options, serial))
}

// ImportStaged is like ImportAccounts, but imports a list that was uploaded with Stage.
func (c *Client) ImportStaged(ctx context.Context, serial uint64, list apiv1.StagedList) (*Answer[apiv1.Imported], error) {
	return call[apiv1.Imported](ctx, c, routeImportStaged.write(ctx, serial).with(list))
}

// StageAccounts uploads one part of a list for a later import or sync. Parts are numbered from 1.
func (c *Client) StageAccounts(ctx context.Context, serial uint64, staging string, part int, accounts []apiv1.StagedAccount) (*Answer[apiv1.Staged], error) {
	return call[apiv1.Staged](ctx, c, routeStageAccounts.write(ctx, serial, staging, part).with(apiv1.AccountPart{Accounts: accounts}))
}

// ContractTotals returns the maximum, active and blocked named users in each area, across all instances of a contract (rule A5).
func (c *Client) ContractTotals(ctx context.Context, contract string, options ...ReadOption) (*Answer[apiv1.Totals], error) {
	return call[apiv1.Totals](ctx, c, routeGetContractTotals.read(options, contract))
}

// LogIn checks whether a named user may log in, and records the day of the login (rule A8). A denial
// is returned in the answer, not as an error. Applications should use a Roster instead.
func (c *Client) LogIn(ctx context.Context, serial uint64, name string, options ...ReadOption) (*Answer[apiv1.Login], error) {
	return call[apiv1.Login](ctx, c, routeLogIn.read(options, serial).with(apiv1.LoginQuestion{Name: name}))
}

// Permit returns an instance's offline permit without verifying it (rule I7). A Roster or Headcount
// verifies, stores and renews the permit for you.
func (c *Client) Permit(ctx context.Context, serial uint64, options ...ReadOption) (*Answer[apiv1.Permit], error) {
	return call[apiv1.Permit](ctx, c, routeGetPermit.read(options, serial))
}

// AddReported counts one more user for an instance that manages its own, if a license is free (rule I6).
// Applications should use a Headcount instead.
func (c *Client) AddReported(ctx context.Context, serial uint64, area string) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeAddReported.write(ctx, serial).with(apiv1.Addition{Area: area}))
}

// ForgetReport clears the user counts that an instance has reported, so that licet can store its
// named users instead (rule I5).
func (c *Client) ForgetReport(ctx context.Context, serial uint64) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeForgetReport.write(ctx, serial))
}

// AuditRow returns one audit entry, including the reason if the write was rejected.
func (c *Client) AuditRow(ctx context.Context, seq uint64, options ...ReadOption) (*Answer[apiv1.AuditRow], error) {
	return call[apiv1.AuditRow](ctx, c, routeGetAuditRow.read(options, seq))
}

// Members lists the members of the cluster.
func (c *Client) Members(ctx context.Context) (*Answer[apiv1.MemberList], error) {
	return call[apiv1.MemberList](ctx, c, routeListMembers.read(nil))
}

// MemberEndpoints lists where the members serve the API. Unlike Members, it also serves a customer's administrator.
func (c *Client) MemberEndpoints(ctx context.Context) (*Answer[apiv1.EndpointList], error) {
	return call[apiv1.EndpointList](ctx, c, routeListEndpoints.read(nil))
}

// RemoveMember removes a member from the cluster. The node can come back only through ReplaceMember
// or a join token. If an attempt breaks off and the retry finds no such member, the call succeeds.
func (c *Client) RemoveMember(ctx context.Context, id string) (*Answer[struct{}], error) {
	return call[struct{}](ctx, c, routeRemoveMember.change(ctx, id))
}

// RemoveMemberByForce is like RemoveMember, but the remaining voters need not be healthy, as long
// as they can commit.
func (c *Client) RemoveMemberByForce(ctx context.Context, id string) (*Answer[struct{}], error) {
	return call[struct{}](ctx, c, routeRemoveMember.change(ctx, id).set("force", true))
}

// ReplaceMember lets an empty node take the place of a current or former member. The node must
// present a certificate for this id within half a minute. Members shows when it has joined. Until
// then, you can repeat the call.
func (c *Client) ReplaceMember(ctx context.Context, id string) (*Answer[struct{}], error) {
	return call[struct{}](ctx, c, routeReplaceMember.change(ctx, id))
}

// SetClusterTime sets the cluster's time back to match the clocks of its nodes (rule D5). With
// Forward, it accepts a clock jump that the cluster has been holding back. It needs the operator role.
func (c *Client) SetClusterTime(ctx context.Context, change apiv1.ClockChange) (*Answer[apiv1.ClockSet], error) {
	return call[apiv1.ClockSet](ctx, c, routeSetClock.write(ctx).with(change))
}

// FinaliseUpgrade lets the new release's features and rules take effect, which rules out a rollback.
// It needs the operator role.
func (c *Client) FinaliseUpgrade(ctx context.Context) (*Answer[struct{}], error) {
	return call[struct{}](ctx, c, routeFinaliseUpgrade.write(ctx))
}

// GossipKeys lists the gossip keys of each member. It identifies a key by a prefix of its hash.
func (c *Client) GossipKeys(ctx context.Context) (*Answer[apiv1.GossipKeyList], error) {
	return call[apiv1.GossipKeyList](ctx, c, routeListGossipKeys.read(nil))
}

// SigningKeys lists the cluster's signing keys, and which members can sign with the current one.
func (c *Client) SigningKeys(ctx context.Context) (*Answer[apiv1.SigningKeyList], error) {
	return call[apiv1.SigningKeyList](ctx, c, routeListSigningKeys.read(nil))
}

// RetireSigningKey invalidates a former signing key of the cluster and everything that it signed.
// It fails while contracts are bound to the key.
func (c *Client) RetireSigningKey(ctx context.Context, id string) (*Answer[apiv1.SigningKey], error) {
	return call[apiv1.SigningKey](ctx, c, routeRetireSigningKey.write(ctx, id))
}

// RetireSigningKeyByForce is like RetireSigningKey, but doesn't wait until no contract is bound to the key.
func (c *Client) RetireSigningKeyByForce(ctx context.Context, id string) (*Answer[apiv1.SigningKey], error) {
	return call[apiv1.SigningKey](ctx, c, routeRetireSigningKey.write(ctx, id).set("force", true))
}

// Configuration returns what administrators have set, without any secret (rule G1).
func (c *Client) Configuration(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Configuration], error) {
	return call[apiv1.Configuration](ctx, c, routeGetConfiguration.read(options))
}

// Configure applies all of a change, or none of it (rule G1). Only its answer has the new secrets.
func (c *Client) Configure(ctx context.Context, change apiv1.ConfigurationChange) (*Answer[apiv1.ConfigurationResult], error) {
	return call[apiv1.ConfigurationResult](ctx, c, routeConfigure.write(ctx).with(change))
}

// Contracts lists one page of contracts, without their documents.
func (c *Client) Contracts(ctx context.Context, page ContractPage, options ...ReadOption) (*Answer[apiv1.ContractList], error) {
	return call[apiv1.ContractList](ctx, c, routeListContracts.list(page.Limit, options).set("after", page.After))
}

// AllContracts iterates over all contracts.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllContracts(ctx context.Context, options ...ReadOption) iter.Seq2[apiv1.Contract, error] {
	fetch := func(after string) (*Answer[apiv1.ContractList], error) {
		return call[apiv1.ContractList](ctx, c, routeListContracts.read(options).set("after", after))
	}
	split := func(l *apiv1.ContractList) ([]apiv1.Contract, string) { return l.Contracts, l.Next }
	return paginate("", fetch, split, cmp.Compare)
}

// Endings lists what expires within some days, and whom that affects. 0 means 90 days.
func (c *Client) Endings(ctx context.Context, days int, options ...ReadOption) (*Answer[apiv1.EndingList], error) {
	return call[apiv1.EndingList](ctx, c, routeListEndings.read(options).set("days", days))
}

// PutContract imports a signed contract or its next revision (rules C2, C3).
func (c *Client) PutContract(ctx context.Context, document string) (*Answer[apiv1.Contract], error) {
	return call[apiv1.Contract](ctx, c, routePutContract.write(ctx).with(apiv1.ContractImport{Document: document}))
}

// Contract returns a contract with its document.
func (c *Client) Contract(ctx context.Context, id string, options ...ReadOption) (*Answer[apiv1.Contract], error) {
	return call[apiv1.Contract](ctx, c, routeGetContract.read(options, id))
}

// Shares lists the site quotas of a contract, and how much of each is used.
func (c *Client) Shares(ctx context.Context, contract string, options ...ReadOption) (*Answer[apiv1.ShareList], error) {
	return call[apiv1.ShareList](ctx, c, routeListShares.read(options, contract))
}

// RemoveShare removes a site's quota, so that the site has no limit.
func (c *Client) RemoveShare(ctx context.Context, contract, site string) (*Answer[apiv1.Share], error) {
	return call[apiv1.Share](ctx, c, routeRemoveShare.write(ctx, contract, site))
}

// Customers lists up to n hosted customers, ordered by renewal date. after is the Next field of the
// previous page, or empty for the first page. If n is 0, the node uses its default page size.
func (c *Client) Customers(ctx context.Context, after string, n int, options ...ReadOption) (*Answer[apiv1.CustomerList], error) {
	return call[apiv1.CustomerList](ctx, c, routeListCustomers.list(n, options).set("after", after))
}

// AddCustomer imports a contract, and creates a pool, a sign-in and a token for desktops for its
// customer. You can repeat it at any time: it completes an interrupted setup, and returns the same
// secrets to the same caller.
func (c *Client) AddCustomer(ctx context.Context, order apiv1.CustomerOrder) (*Answer[apiv1.CustomerSetup], error) {
	return call[apiv1.CustomerSetup](ctx, c, routeAddCustomer.write(ctx).with(order))
}

// Customer returns a hosted customer, and whether they can work now (rule M15).
func (c *Client) Customer(ctx context.Context, name string, options ...ReadOption) (*Answer[apiv1.Customer], error) {
	return call[apiv1.Customer](ctx, c, routeGetCustomer.read(options, name))
}

// CustomerContracts returns a customer's contracts, from which a seller prepares the next order (rule M10).
func (c *Client) CustomerContracts(ctx context.Context, name string, options ...ReadOption) (*Answer[apiv1.CustomerContracts], error) {
	return call[apiv1.CustomerContracts](ctx, c, routeGetCustomerContracts.read(options, name))
}

// UpdateCustomer changes a hosted customer's name or settings (rule M1).
func (c *Client) UpdateCustomer(ctx context.Context, name string, change apiv1.CustomerUpdate) (*Answer[apiv1.Customer], error) {
	return call[apiv1.Customer](ctx, c, routeUpdateCustomer.write(ctx, name).with(change))
}

// SuspendCustomer suspends a hosted customer (rule M8).
func (c *Client) SuspendCustomer(ctx context.Context, name string, suspension apiv1.CustomerSuspension) (*Answer[apiv1.Customer], error) {
	return call[apiv1.Customer](ctx, c, routeSuspendCustomer.write(ctx, name).with(suspension))
}

// ResumeCustomer resumes a suspended customer (rule M8).
func (c *Client) ResumeCustomer(ctx context.Context, name string) (*Answer[apiv1.Customer], error) {
	return call[apiv1.Customer](ctx, c, routeResumeCustomer.write(ctx, name))
}

// RemoveCustomer removes a hosted customer (rule M9).
func (c *Client) RemoveCustomer(ctx context.Context, name string) (*Answer[apiv1.CustomerRemoval], error) {
	return call[apiv1.CustomerRemoval](ctx, c, routeRemoveCustomer.write(ctx, name))
}

// Groups lists one page of the groups that are stored in the cluster, without their members.
func (c *Client) Groups(ctx context.Context, page GroupPage, options ...ReadOption) (*Answer[apiv1.GroupList], error) {
	return call[apiv1.GroupList](ctx, c, routeListGroups.list(page.Limit, options).set("after", page.After).ofCustomer(ctx))
}

// Group returns a group with its members.
func (c *Client) Group(ctx context.Context, name string, options ...ReadOption) (*Answer[apiv1.Group], error) {
	return call[apiv1.Group](ctx, c, routeGetGroup.read(options, name).ofCustomer(ctx))
}

// PutGroup creates a group, or replaces its members (rule W2).
func (c *Client) PutGroup(ctx context.Context, name string, members apiv1.GroupMembers) (*Answer[apiv1.GroupChange], error) {
	return call[apiv1.GroupChange](ctx, c, routePutGroup.write(ctx, name).with(members).ofCustomer(ctx))
}

// EditGroup removes members from a group, and then adds others.
func (c *Client) EditGroup(ctx context.Context, name string, edit apiv1.GroupEdit) (*Answer[apiv1.GroupChange], error) {
	return call[apiv1.GroupChange](ctx, c, routeEditGroup.write(ctx, name).with(edit).ofCustomer(ctx))
}

// DeleteGroup deletes a group that no pool refers to.
func (c *Client) DeleteGroup(ctx context.Context, name string) (*Answer[apiv1.GroupChange], error) {
	return call[apiv1.GroupChange](ctx, c, routeDeleteGroup.write(ctx, name).ofCustomer(ctx))
}

// Instances lists one page of instances, without their keys.
func (c *Client) Instances(ctx context.Context, page InstancePage, options ...ReadOption) (*Answer[apiv1.InstanceList], error) {
	return call[apiv1.InstanceList](ctx, c, routeListInstances.list(page.Limit, options).set("after", page.After).ofContract(page.Contract))
}

// AllInstances iterates over a contract's instances, or over all instances if contract is empty.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllInstances(ctx context.Context, contract string, options ...ReadOption) iter.Seq2[apiv1.Instance, error] {
	fetch := func(after uint64) (*Answer[apiv1.InstanceList], error) {
		return call[apiv1.InstanceList](ctx, c, routeListInstances.read(options).set("after", after).ofContract(contract))
	}
	split := func(l *apiv1.InstanceList) ([]apiv1.Instance, uint64) { return l.Instances, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// CreateInstanceFor is like CreateInstance, but can set all fields, such as the site.
func (c *Client) CreateInstanceFor(ctx context.Context, creation apiv1.InstanceCreation) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeCreateInstance.write(ctx).with(creation))
}

// Instance returns an instance.
func (c *Client) Instance(ctx context.Context, serial uint64, options ...ReadOption) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeGetInstance.read(options, serial))
}

// ChangeInstance changes the fields that are set in change. The allocation works as in
// ResizeInstance. An empty site removes the site.
func (c *Client) ChangeInstance(ctx context.Context, serial uint64, change apiv1.InstanceChange) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeResizeInstance.write(ctx, serial).with(change))
}

// RemoveInstance removes an instance (rule I3). The answer holds the instance as it was before.
func (c *Client) RemoveInstance(ctx context.Context, serial uint64) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeRemoveInstance.write(ctx, serial))
}

// ReplaceInstanceKey gives an instance a new license key, and revokes all earlier ones (rule I14).
func (c *Client) ReplaceInstanceKey(ctx context.Context, serial uint64) (*Answer[apiv1.Instance], error) {
	return call[apiv1.Instance](ctx, c, routeReplaceInstanceKey.write(ctx, serial))
}

// Keys returns the public keys of the accepted vendors and of the cluster.
func (c *Client) Keys(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Keys], error) {
	return call[apiv1.Keys](ctx, c, routeGetKeys.read(options))
}

// VendorKeys lists the active and revoked keys of vendors, highest rank first.
func (c *Client) VendorKeys(ctx context.Context, options ...ReadOption) (*Answer[apiv1.VendorKeyList], error) {
	return call[apiv1.VendorKeyList](ctx, c, routeListVendorKeys.read(options))
}

// ChangeVendorKeys applies a vendor's signed key rotation record (rule C2).
func (c *Client) ChangeVendorKeys(ctx context.Context, statement string) (*Answer[apiv1.VendorKeyChange], error) {
	return call[apiv1.VendorKeyChange](ctx, c, routeChangeVendorKeys.write(ctx).with(apiv1.VendorStatement{Statement: statement}))
}

// MySeats lists the caller's own leases and tickets. It needs an OpenID Connect token, or a client
// token for one user.
func (c *Client) MySeats(ctx context.Context, options ...ReadOption) (*Answer[apiv1.MySeats], error) {
	return call[apiv1.MySeats](ctx, c, routeGetMySeats.read(options))
}

// MyPools lists one page of the pools that the caller may use, and whether each has a free seat.
// The page starts after the given name. A pageSize of 0 means the node's default.
func (c *Client) MyPools(ctx context.Context, after string, pageSize int, options ...ReadOption) (*Answer[apiv1.MyPoolList], error) {
	return call[apiv1.MyPoolList](ctx, c, routeListMyPools.list(pageSize, options).set("after", after))
}

// ReturnMine checks in one of your own leases without its handle.
func (c *Client) ReturnMine(ctx context.Context, lease uint64) (*Answer[apiv1.LeaseEnded], error) {
	return call[apiv1.LeaseEnded](ctx, c, routeReturnMyLease.write(ctx, lease))
}

// Leases lists one page of leases, without their handles.
func (c *Client) Leases(ctx context.Context, page LeasePage, options ...ReadOption) (*Answer[apiv1.LeaseList], error) {
	return call[apiv1.LeaseList](ctx, c, routeListLeases.list(page.Limit, options).set("after", page.After).set("pool", page.Pool).set("project", page.Project).set("user", page.User))
}

// AllLeases iterates over the leases that match page, starting after page.After. A page has page.Limit leases.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllLeases(ctx context.Context, page LeasePage, options ...ReadOption) iter.Seq2[apiv1.Lease, error] {
	fetch := func(after uint64) (*Answer[apiv1.LeaseList], error) {
		return call[apiv1.LeaseList](ctx, c, routeListLeases.list(page.Limit, options).set("after", after).set("pool", page.Pool).set("project", page.Project).set("user", page.User))
	}
	split := func(l *apiv1.LeaseList) ([]apiv1.Lease, uint64) { return l.Leases, l.Next }
	return paginate(page.After, fetch, split, cmp.Compare)
}

// Lease returns a lease, without its handle.
func (c *Client) Lease(ctx context.Context, id uint64, options ...ReadOption) (*Answer[apiv1.Lease], error) {
	return call[apiv1.Lease](ctx, c, routeGetLease.read(options, id))
}

// Revoke ends a lease without its handle (rule K6). The holder is shown the reason, which may be
// empty. A shared resource stays in use until its holder releases it or the lease expires
// (rule V8).
func (c *Client) Revoke(ctx context.Context, id uint64, reason string) (*Answer[apiv1.LeaseEnded], error) {
	return call[apiv1.LeaseEnded](ctx, c, routeRevokeLease.write(ctx, id).set("reason", reason))
}

// RevokeByForce is like Revoke, but frees a shared resource immediately, even though its job may
// still be running, and even if a network partition has isolated the lease's home node (rule S4).
// A vendor's seat still waits for its home node; the response then has WaitsFor set.
func (c *Client) RevokeByForce(ctx context.Context, id uint64, reason string) (*Answer[apiv1.LeaseEnded], error) {
	return call[apiv1.LeaseEnded](ctx, c, routeRevokeLease.write(ctx, id).set("force", true).set("reason", reason))
}

// ReturnBorrow returns a borrowed seat early, using its token (rule K4).
func (c *Client) ReturnBorrow(ctx context.Context, token string) (*Answer[apiv1.LeaseEnded], error) {
	return call[apiv1.LeaseEnded](ctx, c, routeReturnBorrow.write(ctx).with(apiv1.BorrowReturn{Token: token}))
}

// ConfirmBorrow reports the state of a borrowed seat, and counts the seat again if a restore has lost it (rule K15).
func (c *Client) ConfirmBorrow(ctx context.Context, borrow apiv1.BorrowConfirmation) (*Answer[apiv1.BorrowStatus], error) {
	return call[apiv1.BorrowStatus](ctx, c, routeConfirmBorrow.write(ctx).with(borrow))
}

// LoginProvider names the OpenID Connect provider whose tokens the node accepts. It needs no token.
func (c *Client) LoginProvider(ctx context.Context) (*Answer[apiv1.LoginProvider], error) {
	return call[apiv1.LoginProvider](ctx, c, routeGetLoginProvider.read(nil))
}

// Responsible returns a contract's contact address, which is notified when a limit is reached (rule A6).
func (c *Client) Responsible(ctx context.Context, contract string, options ...ReadOption) (*Answer[apiv1.Responsible], error) {
	return call[apiv1.Responsible](ctx, c, routeGetResponsible.read(options, contract))
}

// SetResponsible sets the address that receives a contract's notifications (rule A6).
func (c *Client) SetResponsible(ctx context.Context, contract, address string) (*Answer[apiv1.Responsible], error) {
	return call[apiv1.Responsible](ctx, c, routeSetResponsible.write(ctx, contract).with(apiv1.ResponsibleChange{Address: address}))
}

// ResetResponsible resets the contact address to the one in the signed contract (rule A6).
func (c *Client) ResetResponsible(ctx context.Context, contract string) (*Answer[apiv1.Responsible], error) {
	return call[apiv1.Responsible](ctx, c, routeResetResponsible.write(ctx, contract))
}

// Notices lists one page of notifications, oldest first (rule A6).
func (c *Client) Notices(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.NoticeList], error) {
	return call[apiv1.NoticeList](ctx, c, routeListNotices.list(page.Limit, options).set("after", page.After))
}

// AllNotices iterates over all notifications, oldest first.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllNotices(ctx context.Context, options ...ReadOption) iter.Seq2[apiv1.Notice, error] {
	fetch := func(after uint64) (*Answer[apiv1.NoticeList], error) {
		return call[apiv1.NoticeList](ctx, c, routeListNotices.read(options).set("after", after))
	}
	split := func(l *apiv1.NoticeList) ([]apiv1.Notice, uint64) { return l.Notices, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// TestNotice sends a test notification to an address or a webhook. Use Deliveries to see whether it
// arrived.
func (c *Client) TestNotice(ctx context.Context, test apiv1.NoticeTest) (*Answer[apiv1.Notice], error) {
	return call[apiv1.Notice](ctx, c, routeTestNotice.write(ctx).with(test))
}

// Deliveries lists one page of notification deliveries, in id order.
func (c *Client) Deliveries(ctx context.Context, page DeliveryPage, options ...ReadOption) (*Answer[apiv1.DeliveryList], error) {
	return call[apiv1.DeliveryList](ctx, c, routeListDeliveries.list(page.Limit, options).set("after", page.After).set("notice", page.Notice).set("state", page.State))
}

// AllDeliveries iterates over the deliveries that match page, in id order.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllDeliveries(ctx context.Context, page DeliveryPage, options ...ReadOption) iter.Seq2[apiv1.Delivery, error] {
	fetch := func(after uint64) (*Answer[apiv1.DeliveryList], error) {
		return call[apiv1.DeliveryList](ctx, c, routeListDeliveries.list(page.Limit, options).set("after", after).set("notice", page.Notice).set("state", page.State))
	}
	split := func(l *apiv1.DeliveryList) ([]apiv1.Delivery, uint64) { return l.Deliveries, l.Next }
	return paginate(page.After, fetch, split, cmp.Compare)
}

// ResendDelivery retries a delivery now, even if licet had stopped retrying it.
func (c *Client) ResendDelivery(ctx context.Context, id uint64) (*Answer[apiv1.Delivery], error) {
	return call[apiv1.Delivery](ctx, c, routeResendDelivery.write(ctx, id))
}

// Webhooks lists all webhooks. A receiver checks their requests with VerifyWebhook.
func (c *Client) Webhooks(ctx context.Context, options ...ReadOption) (*Answer[apiv1.WebhookList], error) {
	return call[apiv1.WebhookList](ctx, c, routeListWebhooks.read(options))
}

// PutWebhook creates or replaces a webhook.
func (c *Client) PutWebhook(ctx context.Context, name string, definition apiv1.WebhookDefinition) (*Answer[apiv1.Webhook], error) {
	return call[apiv1.Webhook](ctx, c, routePutWebhook.write(ctx, name).with(definition))
}

// DeleteWebhook removes a webhook.
func (c *Client) DeleteWebhook(ctx context.Context, name string) (*Answer[apiv1.Webhook], error) {
	return call[apiv1.Webhook](ctx, c, routeDeleteWebhook.write(ctx, name))
}

// Observe reports the state of another license server, which updates its monitored pools (rule O1).
func (c *Client) Observe(ctx context.Context, x apiv1.Observation) (*Answer[apiv1.Observed], error) {
	return call[apiv1.Observed](ctx, c, routeObserveServer.write(ctx).with(x))
}

// LogCursor returns how far the log of a monitored server has been read (rule O8).
func (c *Client) LogCursor(ctx context.Context, server string, options ...ReadOption) (*Answer[apiv1.LogCursor], error) {
	return call[apiv1.LogCursor](ctx, c, routeGetLogCursor.read(options, server))
}

// UnblockPerson lifts or cancels a person's block, but doesn't give back their tokens, reservations or named-user licenses.
func (c *Client) UnblockPerson(ctx context.Context, name string) (*Answer[apiv1.BlockChange], error) {
	return call[apiv1.BlockChange](ctx, c, routeUnblockPerson.write(ctx).with(apiv1.PersonName{Name: name}).ofCustomer(ctx))
}

// RenamePerson gives a person a new name in access rules, groups, tokens, instances and blocks (rule R9).
func (c *Client) RenamePerson(ctx context.Context, rename apiv1.PersonRename) (*Answer[apiv1.PersonRenamed], error) {
	return call[apiv1.PersonRenamed](ctx, c, routeRenamePerson.write(ctx).with(rename).ofCustomer(ctx))
}

// Blocks lists one page of the people who are or will be blocked (rule R7). after is the previous page's Next,
// or "".
func (c *Client) Blocks(ctx context.Context, after string, options ...ReadOption) (*Answer[apiv1.BlockList], error) {
	return call[apiv1.BlockList](ctx, c, routeListBlocks.read(options).set("after", after).ofCustomer(ctx))
}

// Pools lists one page of pools.
func (c *Client) Pools(ctx context.Context, page PoolPage, options ...ReadOption) (*Answer[apiv1.PoolList], error) {
	return call[apiv1.PoolList](ctx, c, routeListPools.list(page.Limit, options).set("after", page.After).set("contract", page.Contract))
}

// AllPools iterates over a contract's pools, or over all pools if contract is empty.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllPools(ctx context.Context, contract string, options ...ReadOption) iter.Seq2[apiv1.Pool, error] {
	fetch := func(after string) (*Answer[apiv1.PoolList], error) {
		return call[apiv1.PoolList](ctx, c, routeListPools.read(options).set("after", after).set("contract", contract))
	}
	split := func(l *apiv1.PoolList) ([]apiv1.Pool, string) { return l.Pools, l.Next }
	return paginate("", fetch, split, cmp.Compare)
}

// CreatePool creates a pool, which is inactive until it is activated (rules P1 to P7).
func (c *Client) CreatePool(ctx context.Context, definition apiv1.PoolRequest) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routeCreatePool.write(ctx).with(definition))
}

// CreateInactivePool is like CreatePool, but also leaves a resource pool inactive.
func (c *Client) CreateInactivePool(ctx context.Context, definition apiv1.PoolRequest) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routeCreatePool.write(ctx).with(definition).set("inactive", true))
}

// Pool returns a pool and its current usage.
func (c *Client) Pool(ctx context.Context, pool string, options ...ReadOption) (*Answer[apiv1.Pool], error) {
	return call[apiv1.Pool](ctx, c, routeGetPool.read(options, pool))
}

// PoolLimitUse returns how much of each of a pool's limits is in use (rule W3).
func (c *Client) PoolLimitUse(ctx context.Context, pool string, options ...ReadOption) (*Answer[apiv1.PoolLimitUse], error) {
	return call[apiv1.PoolLimitUse](ctx, c, routeGetLimitUse.read(options, pool))
}

// PoolHistory lists one page of a pool's changes before an audit entry, or the latest ones if before is 0.
func (c *Client) PoolHistory(ctx context.Context, pool string, before uint64, limit int, options ...ReadOption) (*Answer[apiv1.PoolHistory], error) {
	return call[apiv1.PoolHistory](ctx, c, routeGetPoolHistory.list(limit, options, pool).set("before", before))
}

// PoolUndo returns what ApplyPools needs to undo an entry of a pool's history, or the latest change if entry is 0.
func (c *Client) PoolUndo(ctx context.Context, pool string, entry uint64, options ...ReadOption) (*Answer[apiv1.PoolUndo], error) {
	return call[apiv1.PoolUndo](ctx, c, routeGetPoolUndo.read(options, pool).set("entry", entry))
}

// DeletePool deletes a pool. With force, it also ends the pool's leases and tickets.
func (c *Client) DeletePool(ctx context.Context, pool string, force bool) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routeDeletePool.write(ctx, pool).set("force", force))
}

// ActivatePool lets a pool start granting seats (rule P6).
func (c *Client) ActivatePool(ctx context.Context, pool string) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routeActivatePool.write(ctx, pool))
}

// DeactivatePool stops new checkouts and offers in a pool. Existing leases continue (rule P6).
func (c *Client) DeactivatePool(ctx context.Context, pool string) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routeDeactivatePool.write(ctx, pool))
}

// PlanMaintenance plans a time in which a pool, or some of its shared resources, are out of service (rule V14).
func (c *Client) PlanMaintenance(ctx context.Context, pool string, plan apiv1.MaintenancePlan) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routePlanMaintenance.write(ctx, pool).with(plan))
}

// CancelMaintenance cancels a maintenance window, or ends it early (rule V14).
func (c *Client) CancelMaintenance(ctx context.Context, pool string, window uint64) (*Answer[apiv1.PoolChange], error) {
	return call[apiv1.PoolChange](ctx, c, routeCancelMaintenance.write(ctx, pool, window))
}

// ReportFault takes a shared resource out of service for the job that is using it (rule V15).
func (c *Client) ReportFault(ctx context.Context, pool string, seat string, reason string) (*Answer[apiv1.FaultReport], error) {
	return call[apiv1.FaultReport](ctx, c, routeReportFault.write(ctx, pool).with(apiv1.FaultReport{Seat: seat, Reason: reason}))
}

// ApplyPools creates or replaces all the pools or none, and activates the new ones (rule P12).
func (c *Client) ApplyPools(ctx context.Context, pools ...apiv1.PoolBatchItem) (*Answer[apiv1.PoolBatchResult], error) {
	return call[apiv1.PoolBatchResult](ctx, c, routeApplyPools.write(ctx).with(apiv1.PoolBatch{Pools: pools}))
}

// MoveSeats moves seats of a product between pools of a contract, and returns those pools. It makes
// all the moves or none (rule P10).
func (c *Client) MoveSeats(ctx context.Context, product string, moves ...apiv1.SeatMove) (*Answer[apiv1.PoolList], error) {
	return call[apiv1.PoolList](ctx, c, routeMoveSeats.write(ctx).with(apiv1.SeatMoves{Product: product, Moves: moves}))
}

// Projects lists one page of a pool's open projects, in name order. An empty after selects the
// first page. A pageSize of 0 means the node's default.
func (c *Client) Projects(ctx context.Context, pool, after string, pageSize int, options ...ReadOption) (*Answer[apiv1.ProjectList], error) {
	return call[apiv1.ProjectList](ctx, c, routeListProjects.list(pageSize, options, pool).set("after", after))
}

// AllProjects iterates over a pool's open projects.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllProjects(ctx context.Context, pool string, options ...ReadOption) iter.Seq2[apiv1.Project, error] {
	fetch := func(after string) (*Answer[apiv1.ProjectList], error) {
		return call[apiv1.ProjectList](ctx, c, routeListProjects.read(options, pool).set("after", after))
	}
	split := func(l *apiv1.ProjectList) ([]apiv1.Project, string) { return l.Projects, l.Next }
	return paginate("", fetch, split, cmp.Compare)
}

// LeaveMine cancels one of your own queued requests without its handle.
func (c *Client) LeaveMine(ctx context.Context, ticket uint64) (*Answer[apiv1.TicketLeft], error) {
	return call[apiv1.TicketLeft](ctx, c, routeLeaveMyTicket.write(ctx, ticket))
}

// Tickets lists one page of a pool's tickets, in queue order. An after of 0 selects the first page.
// A pageSize of 0 means the node's default.
func (c *Client) Tickets(ctx context.Context, pool string, after uint64, pageSize int, options ...ReadOption) (*Answer[apiv1.TicketList], error) {
	return call[apiv1.TicketList](ctx, c, routeListTickets.list(pageSize, options, pool).set("after", after))
}

// AllTickets iterates over a pool's tickets in queue order.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllTickets(ctx context.Context, pool string, options ...ReadOption) iter.Seq2[apiv1.Ticket, error] {
	fetch := func(after uint64) (*Answer[apiv1.TicketList], error) {
		return call[apiv1.TicketList](ctx, c, routeListTickets.read(options, pool).set("after", after))
	}
	split := func(l *apiv1.TicketList) ([]apiv1.Ticket, uint64) { return l.Tickets, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// ClusterTickets lists one page of the tickets of all pools. An after of 0 selects the first page.
// A pageSize of 0 means the node's default.
func (c *Client) ClusterTickets(ctx context.Context, after uint64, pageSize int, options ...ReadOption) (*Answer[apiv1.TicketList], error) {
	return call[apiv1.TicketList](ctx, c, routeListClusterTickets.list(pageSize, options).set("after", after))
}

// Ticket returns a ticket, without its handle.
func (c *Client) Ticket(ctx context.Context, id uint64, options ...ReadOption) (*Answer[apiv1.Ticket], error) {
	return call[apiv1.Ticket](ctx, c, routeGetTicket.read(options, id))
}

// KeepTicket keeps a ticket alive, so that it stays in the queue (rule Q3).
func (c *Client) KeepTicket(ctx context.Context, id uint64, handle string) (*Answer[apiv1.Ticket], error) {
	return call[apiv1.Ticket](ctx, c, routeKeepTicket.write(ctx, id).with(apiv1.Held{Handle: handle}))
}

// LeaveQueue cancels a queued request or declines its offer (rule Q2). It also succeeds if the
// ticket is already gone.
func (c *Client) LeaveQueue(ctx context.Context, id uint64, handle string) (*Answer[apiv1.TicketLeft], error) {
	return call[apiv1.TicketLeft](ctx, c, routeLeaveQueue.write(ctx, id).with(apiv1.Held{Handle: handle}))
}

// RevokeTicket removes a request from the queue without its handle (rule Q13). The reason may be empty.
func (c *Client) RevokeTicket(ctx context.Context, id uint64, reason string) (*Answer[apiv1.TicketLeft], error) {
	return call[apiv1.TicketLeft](ctx, c, routeRevokeTicket.write(ctx, id).set("reason", reason))
}

// MoveToFront puts a waiting ticket ahead of all others in its queues (rule Q11).
func (c *Client) MoveToFront(ctx context.Context, ticket uint64) (*Answer[apiv1.Ticket], error) {
	return call[apiv1.Ticket](ctx, c, routeMoveToFront.write(ctx, ticket))
}

// LicenseRequests lists one page of a contract's license requests, with which administrators ask the
// vendor for more licenses. An empty contract selects all contracts.
func (c *Client) LicenseRequests(ctx context.Context, contract string, page NumberPage, options ...ReadOption) (*Answer[apiv1.LicenseRequestList], error) {
	return call[apiv1.LicenseRequestList](ctx, c, routeListRequests.list(page.Limit, options).set("after", page.After).ofContract(contract))
}

// AllLicenseRequests iterates over a contract's license requests, or over all requests if contract is empty.
// It fetches a page at a time, so later pages may show a newer state. It stops after the first error.
func (c *Client) AllLicenseRequests(ctx context.Context, contract string, options ...ReadOption) iter.Seq2[apiv1.LicenseRequest, error] {
	fetch := func(after uint64) (*Answer[apiv1.LicenseRequestList], error) {
		return call[apiv1.LicenseRequestList](ctx, c, routeListRequests.read(options).set("after", after).ofContract(contract))
	}
	split := func(l *apiv1.LicenseRequestList) ([]apiv1.LicenseRequest, uint64) { return l.Requests, l.Next }
	return paginate(0, fetch, split, cmp.Compare)
}

// OpenRequest opens a license request, which asks the vendor for more licenses or to move licenses between areas.
func (c *Client) OpenRequest(ctx context.Context, opening apiv1.LicenseRequestOpening) (*Answer[apiv1.LicenseRequest], error) {
	return call[apiv1.LicenseRequest](ctx, c, routeOpenRequest.write(ctx).with(opening))
}

// LicenseRequest returns a license request.
func (c *Client) LicenseRequest(ctx context.Context, id uint64, options ...ReadOption) (*Answer[apiv1.LicenseRequest], error) {
	return call[apiv1.LicenseRequest](ctx, c, routeGetRequest.read(options, id))
}

// CloseRequest rejects or withdraws an open license request (rule A7).
func (c *Client) CloseRequest(ctx context.Context, id uint64, closing apiv1.LicenseRequestClosing) (*Answer[apiv1.LicenseRequest], error) {
	return call[apiv1.LicenseRequest](ctx, c, routeCloseRequest.write(ctx, id).with(closing))
}

// Settings returns the cluster-wide settings.
func (c *Client) Settings(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Settings], error) {
	return call[apiv1.Settings](ctx, c, routeGetSettings.read(options))
}

// ClusterLimits returns how close the cluster is to each limit on what it stores.
func (c *Client) ClusterLimits(ctx context.Context, options ...ReadOption) (*Answer[apiv1.ClusterLimits], error) {
	return call[apiv1.ClusterLimits](ctx, c, routeGetClusterLimits.read(options))
}

// UpdateSettings changes some settings. It fails with apiv1.CodeHistoryAtRisk if they would delete history.
func (c *Client) UpdateSettings(ctx context.Context, change apiv1.SettingsChange) (*Answer[apiv1.Settings], error) {
	return call[apiv1.Settings](ctx, c, routeUpdateSettings.write(ctx).with(change))
}

// UpdateSettingsAndDeleteHistory is like UpdateSettings, but accepts settings that delete history (rule R3).
func (c *Client) UpdateSettingsAndDeleteHistory(ctx context.Context, change apiv1.SettingsChange) (*Answer[apiv1.Settings], error) {
	return call[apiv1.Settings](ctx, c, routeUpdateSettings.write(ctx).with(change).set("delete_history", true))
}

// Prices lists the annual price per seat of each product, and the history of the prices and departments.
func (c *Client) Prices(ctx context.Context, options ...ReadOption) (*Answer[apiv1.PriceList], error) {
	return call[apiv1.PriceList](ctx, c, routeListPrices.read(options))
}

// PutPrice sets the annual price per seat of a product, which reports use to calculate costs.
func (c *Client) PutPrice(ctx context.Context, product string, change apiv1.PriceChange) (*Answer[apiv1.Price], error) {
	return call[apiv1.Price](ctx, c, routePutPrice.write(ctx, product).with(change))
}

// DeclareDark marks a site as down, which frees the seats that are held for it (rule S5). It needs
// the operator role. If programs are still running at the site, their seats are then in use twice.
func (c *Client) DeclareDark(ctx context.Context, site string) (*Answer[apiv1.DarkSite], error) {
	return call[apiv1.DarkSite](ctx, c, routeDeclareDark.write(ctx, site))
}

// Exposure counts the seats that would be lost if a network partition isolated their holder's site (rule S6).
func (c *Client) Exposure(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Exposure], error) {
	return call[apiv1.Exposure](ctx, c, routeGetExposure.read(options))
}

// Tokens lists one page of tokens, in id order.
func (c *Client) Tokens(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.TokenList], error) {
	return call[apiv1.TokenList](ctx, c, routeListTokens.list(page.Limit, options).set("after", page.After).ofCustomer(ctx))
}

// RevokedTokens lists one page of revoked tokens, in id order.
func (c *Client) RevokedTokens(ctx context.Context, page NumberPage, options ...ReadOption) (*Answer[apiv1.TokenList], error) {
	return call[apiv1.TokenList](ctx, c, routeListTokens.list(page.Limit, options).set("after", page.After).set("revoked", true).ofCustomer(ctx))
}

// CreateToken creates an API token. Only this answer contains its secret.
func (c *Client) CreateToken(ctx context.Context, token apiv1.TokenCreation) (*Answer[apiv1.Token], error) {
	return call[apiv1.Token](ctx, c, routeCreateToken.write(ctx).with(token))
}

// Principal returns the caller's identity, role and scope.
func (c *Client) Principal(ctx context.Context, options ...ReadOption) (*Answer[apiv1.Principal], error) {
	return call[apiv1.Principal](ctx, c, routeGetPrincipal.read(options))
}

// Token returns a token, without its secret.
func (c *Client) Token(ctx context.Context, id uint64, options ...ReadOption) (*Answer[apiv1.Token], error) {
	return call[apiv1.Token](ctx, c, routeGetToken.read(options, id))
}

// RevokeToken revokes a token and returns it as it was before. Each node rejects the token as soon
// as it has applied the revocation.
func (c *Client) RevokeToken(ctx context.Context, id uint64) (*Answer[apiv1.Token], error) {
	return call[apiv1.Token](ctx, c, routeRevokeToken.write(ctx, id))
}

// LimitToken changes the pools, limits or expiry of a client token, without changing its secret.
func (c *Client) LimitToken(ctx context.Context, id uint64, limits apiv1.TokenLimits) (*Answer[apiv1.Token], error) {
	return call[apiv1.Token](ctx, c, routeLimitToken.write(ctx, id).with(limits))
}

// Vendors lists the vendors, including removed ones.
func (c *Client) Vendors(ctx context.Context, options ...ReadOption) (*Answer[apiv1.VendorList], error) {
	return call[apiv1.VendorList](ctx, c, routeListVendors.read(options))
}

// RemoveVendor removes a vendor that has no pools or instances (rule V3).
func (c *Client) RemoveVendor(ctx context.Context, name string) (*Answer[apiv1.Vendor], error) {
	return call[apiv1.Vendor](ctx, c, routeRemoveVendor.write(ctx, name))
}
