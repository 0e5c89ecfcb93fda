package fsm

import (
	"slices"
)

// Role is what somebody is to the cluster.
type Role string

// The roles.
const (
	// Operator does everything but change the keys of vendors.
	Operator Role = "operator"
	// SiteOperator changes the instances and pools of its site.
	SiteOperator Role = "site-operator"
	// Auditor reads everything and changes nothing.
	Auditor Role = "auditor"
	// OfInstance has the accounts and the activation of one instance.
	OfInstance Role = "instance"
	// OfClient has seats of the pools that are named, for one user or any.
	OfClient Role = "client"
	// Vendor loads contracts and answers license requests.
	Vendor Role = "vendor"

	// Root does everything: the token of a node's configuration, and the nodes themselves. No API token has it.
	Root Role = "root"
	// Scraper reads metrics: the other token of a node's configuration.
	Scraper Role = "metrics"
	// Licensee shows the license key of an instance. Keys travel by mail, so this role reaches no names.
	Licensee Role = "license-key"
)

// Roles are those that API tokens, certificates and other identities can have.
func Roles() []Role { return []Role{Operator, SiteOperator, Auditor, OfInstance, OfClient, Vendor} }

// Right is what a route or a command needs.
type Right string

// The rights. Those of which the comment says "scoped" reach as far as the scope of whoever has them.
const (
	// MaySelf is what anybody may whom the cluster knows: the node's status, the public keys, one's own token.
	MaySelf Right = "self"
	// MayMeasure reads metrics.
	MayMeasure Right = "measure"
	// MayRead reads what has no scope: members, settings, the audit trail, notices, tokens, backups.
	MayRead Right = "read"
	// MayAdminister changes what has no scope: members, settings, gossip keys, contents from a backup, the responsible address; and takes profiles of a node.
	MayAdminister Right = "administer"
	// MayMakeTokens makes and revokes tokens.
	MayMakeTokens Right = "tokens"
	// MayReadContracts reads contracts.
	MayReadContracts Right = "read-contracts"
	// MayLoadContracts loads contracts.
	MayLoadContracts Right = "load-contracts"
	// MayChangeVendorKeys adds and revokes the keys of vendors.
	MayChangeVendorKeys Right = "change-vendor-keys"
	// MayReadRequests reads license requests; MayOpenRequests opens them; MayCloseRequests rejects and withdraws them.
	MayReadRequests  Right = "read-requests"
	MayOpenRequests  Right = "open-requests"
	MayCloseRequests Right = "close-requests"
	// MayList lists instances and pools: scoped.
	MayList Right = "list"
	// MayReadInstance reads an instance and its accounts: scoped.
	MayReadInstance Right = "read-instance"
	// MayReadKey reads an instance's license key, MayReadPermit its permit: scoped.
	MayReadKey    Right = "read-key"
	MayReadPermit Right = "read-permit"
	// MayLogIn asks whether an account may log in, which notes the day: scoped.
	MayLogIn Right = "log-in"
	// MayManageInstances makes, resizes and removes instances: scoped.
	MayManageInstances Right = "manage-instances"
	// MayKeepAccounts changes an instance's accounts: scoped.
	MayKeepAccounts Right = "keep-accounts"
	// MayActivate presents an instance's key, and reports its counts: scoped.
	MayActivate Right = "activate"
	// MayReadPool reads a pool: scoped.
	MayReadPool Right = "read-pool"
	// MayReadUse reads a pool's usage, projects and tickets: scoped.
	MayReadUse Right = "read-use"
	// MayManagePools makes, changes, switches and deletes pools: scoped.
	MayManagePools Right = "manage-pools"
	// MayReadSeats reads a lease or ticket, and explains a checkout: scoped.
	MayReadSeats Right = "read-seats"
	// MayHaveSeats checks seats out, renews and returns them, and waits for them: scoped.
	MayHaveSeats Right = "have-seats"
	// MayEndSeats revokes leases: scoped. A client ends those of its one user alone.
	MayEndSeats Right = "end-seats"
	// MayListSeats lists leases: scoped.
	MayListSeats Right = "list-seats"
	// MayReport reads reports: scoped. MaySeeNames has people's names in them (rule R5).
	MayReport   Right = "report"
	MaySeeNames Right = "see-names"
	// MayReadVendorKeys lists the keys of vendors.
	MayReadVendorKeys Right = "read-vendor-keys"
	// MayReadShares reads what sites may have of a contract: scoped.
	MayReadShares Right = "read-shares"
)

// rights is the table of who may do what. Root has all of them.
var rights = map[Role][]Right{
	Operator: {
		MayListSeats, MayReport, MaySeeNames, MayReadVendorKeys, MayReadShares,
		MaySelf, MayMeasure, MayRead, MayAdminister, MayMakeTokens, MayReadContracts, MayLoadContracts, MayReadRequests, MayOpenRequests, MayCloseRequests, MayList,
		MayReadInstance, MayReadKey, MayReadPermit, MayLogIn, MayManageInstances, MayKeepAccounts, MayActivate, MayReadPool, MayReadUse, MayManagePools, MayReadSeats, MayHaveSeats, MayEndSeats,
	},
	SiteOperator: {
		MayListSeats, MayReport, MayReadShares,
		MaySelf, MayList, MayReadInstance, MayReadKey, MayReadPermit, MayLogIn, MayManageInstances, MayKeepAccounts, MayActivate,
		MayReadPool, MayReadUse, MayManagePools, MayReadSeats, MayHaveSeats, MayEndSeats,
	},
	Auditor: {
		MayListSeats, MayReport, MaySeeNames, MayReadVendorKeys, MayReadShares,
		MaySelf, MayMeasure, MayRead, MayReadContracts, MayReadRequests, MayList, MayReadInstance, MayReadKey, MayReadPermit, MayReadPool, MayReadUse, MayReadSeats,
	},
	OfInstance: append([]Right{MayReadKey, MayKeepAccounts, MayActivate, MayOpenRequests}, readOnly...),
	Licensee:   {MayReadKey, MayReadPermit, MayActivate, MayOpenRequests, MayReadRequests},
	OfClient:   {MaySelf, MayReadPool, MayReadSeats, MayHaveSeats, MayEndSeats},
	Vendor:     {MaySelf, MayReadVendorKeys, MayReadContracts, MayLoadContracts, MayChangeVendorKeys, MayReadRequests, MayCloseRequests},
	Scraper:    {MayMeasure},
}

// readOnly are the rights of an instance's token that changes nothing. It can't read the license key, which would let it report.
var readOnly = []Right{MaySelf, MayReadInstance, MayReadPermit, MayLogIn, MayReadRequests}

// The tasks to which a role can be cut down.
const (
	OnlyReports  = "reports"
	OnlyHelpDesk = "help-desk"
)

// tasks says which role can be cut down to each task, and what is left of its rights.
var tasks = map[string]struct {
	role   Role
	rights []Right
}{
	OnlyReports:  {Auditor, []Right{MaySelf, MayReport}},
	OnlyHelpDesk: {SiteOperator, []Right{MaySelf, MayListSeats, MayReadSeats, MayEndSeats}},
}

// ofCustomer are the further rights of a site-operator who is bound to a customer.
var ofCustomer = []Right{MayReadContracts, MayReadRequests, MayOpenRequests, MayCloseRequests}

// Has reports whether the role has a right, within its scope.
func (r Role) Has(x Right) bool { return r == Root || slices.Contains(rights[r], x) }
