package roles

import "slices"

// Role is a named set of rights.
type Role string

// The roles.
const (
	// Operator may do everything except change vendor keys.
	Operator Role = "operator"
	// SiteOperator changes the instances and pools of its site.
	SiteOperator Role = "site-operator"
	// Auditor changes nothing. It reads everything but credentials, such as license keys.
	Auditor Role = "auditor"
	// Instance activates one instance and manages its named users.
	Instance Role = "instance"
	// Client checks out seats from the pools in its scope, for one user or for any.
	Client Role = "client"
	// Vendor loads the contracts of one vendor and answers its license requests.
	Vendor Role = "vendor"

	// Root may do everything. It is the role of the nodes and of the operator token in a node's
	// configuration. API tokens can't have it.
	Root Role = "root"
	// Scraper reads metrics. It is the role of the metrics token in a node's configuration.
	Scraper Role = "metrics"
	// Licensee is a caller who presents an instance's license key. Keys are sent by e-mail, so this
	// role can't read names.
	Licensee Role = "license-key"
)

// Roles returns the roles that can be given to API tokens, certificates and other identities.
func Roles() []Role { return []Role{Operator, SiteOperator, Auditor, Instance, Client, Vendor} }

// Right is a permission that a route or command requires.
type Right string

// The rights. A right marked "scoped" applies only within the caller's scope, such as one site, one customer or some
// pools.
const (
	// MaySelf covers the basics for an authenticated caller: the node's status, the public keys and
	// the caller's own token.
	MaySelf Right = "self"
	// MayReadMetrics reads metrics.
	MayReadMetrics Right = "measure"
	// MayRead reads cluster-wide data: members, settings, the audit trail, notifications and backups.
	MayRead Right = "read"
	// MayAdminister changes cluster-wide data: members, settings, gossip keys and contact
	// addresses. It also restores backups and profiles a node.
	MayAdminister Right = "administer"
	// MayReadGroups reads groups and the list of blocked people, and MayManageGroups changes groups (scoped).
	MayReadGroups   Right = "read-groups"
	MayManageGroups Right = "keep-groups"
	// MayReadTokens lists API tokens, and MayManageTokens creates and revokes them (scoped).
	MayReadTokens   Right = "read-tokens"
	MayManageTokens Right = "tokens"
	// MayReadPeople collects all that is stored about a person, and MayForget erases it (scoped).
	MayReadPeople Right = "read-people"
	MayForget     Right = "forget"
	// MayBlockPeople blocks a person everywhere, and lifts the block (scoped).
	MayBlockPeople Right = "block-people"
	// MayReadContracts reads contracts.
	MayReadContracts Right = "read-contracts"
	// MayLoadContracts loads contracts.
	MayLoadContracts Right = "load-contracts"
	// MayChangeVendorKeys adds and revokes vendor keys.
	MayChangeVendorKeys Right = "change-vendor-keys"
	// MayReadRequests reads license requests, MayOpenRequests opens them, and MayCloseRequests
	// rejects or withdraws them.
	MayReadRequests  Right = "read-requests"
	MayOpenRequests  Right = "open-requests"
	MayCloseRequests Right = "close-requests"
	// MayList lists instances and pools (scoped).
	MayList Right = "list"
	// MayReadInstance reads an instance and its named users (scoped).
	MayReadInstance Right = "read-instance"
	// MayReadKey reads an instance's license key, and MayReadPermit reads its offline permit (scoped).
	MayReadKey    Right = "read-key"
	MayReadPermit Right = "read-permit"
	// MayLogIn checks whether a named user may log in, and records the day (scoped).
	MayLogIn Right = "log-in"
	// MayManageInstances creates, resizes and removes instances (scoped).
	MayManageInstances Right = "manage-instances"
	// MayManageAccounts changes an instance's named users (scoped).
	MayManageAccounts Right = "keep-accounts"
	// MayActivate activates an instance and reports its counts (scoped).
	MayActivate Right = "activate"
	// MayReadPool reads a pool (scoped).
	MayReadPool Right = "read-pool"
	// MayReadUse reads a pool's usage, projects and tickets (scoped).
	MayReadUse Right = "read-use"
	// MayManagePools creates, changes, activates, deactivates and deletes pools (scoped).
	MayManagePools Right = "manage-pools"
	// MayObserve reports the status of another license server, which creates and changes its monitored pools.
	MayObserve Right = "observe"
	// MayReadSeats reads a lease or ticket, and explains a checkout (scoped).
	MayReadSeats Right = "read-seats"
	// MayHaveSeats checks out, renews, checks in and queues for seats (scoped).
	MayHaveSeats Right = "have-seats"
	// MayEndSeats revokes leases (scoped). A client token must name one user, and can revoke only that user's leases.
	MayEndSeats Right = "end-seats"
	// MayListSeats lists leases (scoped).
	MayListSeats Right = "list-seats"
	// MayReport reads reports (scoped). MaySeeNames shows real names in them instead of pseudonyms (rule R5).
	MayReport   Right = "report"
	MaySeeNames Right = "see-names"
	// MayReadVendorKeys lists the vendors and their keys (scoped).
	MayReadVendorKeys Right = "read-vendor-keys"
	// MayReadSiteQuotas reads the sites' quotas of a contract (scoped).
	MayReadSiteQuotas Right = "read-shares"
	// MaySell places the orders of hosted customers, and suspends and resumes them.
	MaySell Right = "sell"
)

// rights lists the rights of each role. Root has all rights.
var rights = map[Role][]Right{
	Operator: {
		MaySelf, MayReadMetrics, MayRead, MayAdminister, MayList,
		MayReadGroups, MayManageGroups, MayReadTokens, MayManageTokens, MayReadPeople, MayForget, MayBlockPeople,
		MayReadContracts, MayLoadContracts, MayReadVendorKeys, MayReadSiteQuotas, MaySell,
		MayReadRequests, MayOpenRequests, MayCloseRequests,
		MayReadInstance, MayReadKey, MayReadPermit, MayLogIn, MayManageInstances, MayManageAccounts, MayActivate,
		MayReadPool, MayReadUse, MayManagePools, MayObserve,
		MayListSeats, MayReadSeats, MayHaveSeats, MayEndSeats,
		MayReport, MaySeeNames,
	},
	SiteOperator: {
		MaySelf, MayList, MayReadSiteQuotas, MayReport,
		MayReadInstance, MayReadKey, MayReadPermit, MayLogIn, MayManageInstances, MayManageAccounts, MayActivate,
		MayReadPool, MayReadUse, MayManagePools,
		MayListSeats, MayReadSeats, MayHaveSeats, MayEndSeats,
	},
	Auditor: {
		MaySelf, MayReadMetrics, MayRead, MayList,
		MayReadGroups, MayReadTokens, MayReadPeople,
		MayReadContracts, MayReadVendorKeys, MayReadSiteQuotas, MayReadRequests,
		MayReadInstance, MayReadPermit,
		MayReadPool, MayReadUse, MayListSeats, MayReadSeats,
		MayReport, MaySeeNames,
	},
	Instance: append([]Right{MayReadKey, MayManageAccounts, MayActivate, MayOpenRequests}, readOnlyRights...),
	Licensee: {MayReadKey, MayReadPermit, MayActivate, MayOpenRequests, MayReadRequests},
	Client:   {MaySelf, MayReadPool, MayReadSeats, MayHaveSeats, MayEndSeats},
	Vendor: {
		MaySelf, MayReadVendorKeys, MayChangeVendorKeys, MayReadContracts, MayLoadContracts,
		MayReadRequests, MayCloseRequests,
	},
	Scraper: {MayReadMetrics},
}

// readOnlyRights lists the rights of a read-only instance token. It lacks MayReadKey, because the license
// key is itself a credential: as a Licensee, the caller could change the instance's reported counts.
var readOnlyRights = []Right{MaySelf, MayReadInstance, MayReadPermit, MayLogIn, MayReadRequests}

// The tasks that a role can be limited to. A caller who is limited to a task has only the few rights that the task
// needs. For example, a vendor's web shop gets an Operator token with OnlyShop, which can do little more than sell.
const (
	OnlyReports  = "reports"
	OnlyHelpDesk = "help-desk"
	OnlyObserve  = "observe"
	OnlyShop     = "shop"
	OnlySlurm    = "slurm"
)

// tasks gives, for each task, the role that can be limited to it and the rights that remain.
var tasks = map[string]struct {
	role   Role
	rights []Right
}{
	OnlyReports:  {Auditor, []Right{MaySelf, MayReport}},
	OnlySlurm:    {Auditor, []Right{MaySelf, MayReadPool, MayListSeats}},
	OnlyObserve:  {Operator, []Right{MaySelf, MayObserve}},
	OnlyShop:     {Operator, []Right{MaySelf, MaySell}},
	OnlyHelpDesk: {SiteOperator, []Right{MaySelf, MayListSeats, MayReadSeats, MayEndSeats}},
}

// RoleOfTask returns the role that can be limited to a task, or "" if there is no such task.
func RoleOfTask(task string) Role { return tasks[task].role }

// CustomerRights lists the extra rights of a site operator who is limited to a customer.
var CustomerRights = []Right{MayReadContracts, MayReadRequests, MayOpenRequests, MayCloseRequests}

// WholeCustomerRights lists the further rights of such a site operator, unless they are also limited to a site
// (rules M3, M4, R4).
var WholeCustomerRights = []Right{
	MayReadGroups, MayManageGroups, MayReadTokens, MayManageTokens, MayReadPeople, MayForget, MayBlockPeople,
}

// Has reports whether the role has a right, within its scope.
func (r Role) Has(x Right) bool { return r == Root || slices.Contains(rights[r], x) }
