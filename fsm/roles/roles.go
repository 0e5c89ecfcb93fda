// Package roles defines who may do what. It has no data, and it doesn't authenticate anybody. It is not a stable API.
//
// A [Principal] is an authenticated caller, who has a [Role] and a [Scope]. The role is a named set of rights,
// and each route and each kind of command requires one [Right]. The scope narrows the role, for example to one
// site, one customer, some pools or one task.
//
// Authorisation takes two steps. [Principal.DenialReason] checks whether the caller has the right at all. Package fsm
// then checks whether the pool, instance or contract in question is within the scope, because that takes the
// state's data.
//
// [CheckRole] validates a role and a scope before they are given to a token, and [Principal.Actor] is the name
// under which the audit trail records a caller.
package roles

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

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
	// MayReadContracts reads contracts, and MayLoadContracts loads them.
	MayReadContracts Right = "read-contracts"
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
	// MaySell places a hosted customer's orders, reads their contracts, and suspends and resumes them.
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

// AuthMethod is the method by which a principal authenticated.
type AuthMethod string

// The authentication methods.
const (
	// ByProcess is a node itself. It authenticates to other nodes with its certificate.
	ByProcess AuthMethod = "process"
	// ByFile is a token from a node's configuration.
	ByFile AuthMethod = "file"
	// ByToken is an API token.
	ByToken AuthMethod = "token"
	// ByCertificate is a client certificate.
	ByCertificate AuthMethod = "certificate"
	// ByIssuer is a token signed by an OpenID Connect issuer.
	ByIssuer AuthMethod = "oidc"
	// ByLicenseKey is a license key that the cluster signed. Any revision of the key is accepted.
	ByLicenseKey AuthMethod = "license-key"
)

// Principal is an authenticated caller. The zero value has no rights.
type Principal struct {
	Kind AuthMethod
	// ID depends on Kind. It is a token's id, a certificate's name, an IssuedID, or a name from the
	// node's configuration.
	ID    string
	Role  Role
	Scope Scope
	// Users holds other spellings of Scope.User, in lower case (rule N1).
	Users []string
	// Person is the user name that an issuer vouches for. It gives access only to that user's own seats.
	Person string
	// Groups are those that an issuer vouches for (rule W2). Only the node that received the request has them.
	Groups []string
	// ExpiryMs is when the API token expires. It is 0 for a token without expiry and for other authentication methods.
	ExpiryMs int64
}

// LicenseeOf returns the principal for a caller who presents an instance's license key.
func LicenseeOf(serial uint64) Principal {
	return Principal{
		Kind:  ByLicenseKey,
		ID:    "instance-" + strconv.FormatUint(serial, 10),
		Role:  Licensee,
		Scope: Scope{Instance: serial},
	}
}

// DenialReason returns the reason why the principal lacks a right, or "" if it has the right. It doesn't check whether
// a particular object, such as a pool, is within the principal's scope.
func (p Principal) DenialReason(r Right) string {
	switch {
	case r == MaySeeNames && p.Scope.Names:
		return "" // --names adds this right, whatever the role
	case p.Scope.Only != "" && !slices.Contains(tasks[p.Scope.Only].rights, r):
		return "the caller is limited to " + p.Scope.Only
	case r == MayReadPeople && p.hasAsCustomerAdmin(r) && !p.Scope.Names:
		// This caller sees pseudonyms instead of names. A named person's history would reveal which pseudonyms are
		// theirs (rule R5).
		return "seeing people's names requires a token created with --names"
	case p.hasAsCustomerAdmin(r):
		return ""
	case !p.Role.Has(r):
		return `it lacks the permission "` + string(r) + `"`
	case p.Scope.ReadOnly && !slices.Contains(readOnlyRights, r):
		return "the token is read-only"
	}
	return ""
}

// hasAsCustomerAdmin reports whether the principal has a right as a customer's administrator, which is a site
// operator whose scope names a customer. Some rights also require that the scope covers all of the customer's sites.
func (p Principal) hasAsCustomerAdmin(r Right) bool {
	if p.Role != SiteOperator || p.Scope.Customer == "" {
		return false
	}
	return slices.Contains(CustomerRights, r) || p.Scope.Site == "" && slices.Contains(WholeCustomerRights, r)
}

// Scoped reports whether a scope limits what the principal can access.
func (p Principal) Scoped() bool {
	switch p.Role {
	case SiteOperator, Instance, Licensee, Client, Vendor:
		return true
	}
	return p.Scope.Site != "" || p.Scope.Customer != ""
}

// IsFullOperator reports whether the principal is an operator who is limited neither to a task nor in time.
func (p Principal) IsFullOperator() bool {
	return p.DenialReason(MayAdminister) == "" && p.ExpiryMs == 0
}

// MayRevoke reports whether a principal may revoke the leases of a user for whom it may check out.
func (p Principal) MayRevoke() bool {
	// A client token that isn't bound to one user can claim any user's name.
	isSharedClient := p.Role == Client && p.Scope.User == ""
	return p.DenialReason(MayEndSeats) == "" && !isSharedClient
}

// MayChoose reports whether a Choice is within the principal's scope. A checkout that names no pool has a Choice,
// which describes the pools from which licet may pick one.
func (p Principal) MayChoose(c *fsmpb.Choice) bool {
	if p.Role != Client {
		return c.Site == p.Scope.Site && c.Customer == p.Scope.Customer
	}
	// A client must list pools of its scope, because an empty list would allow all pools.
	outOfScope := func(pool string) bool { return !slices.Contains(p.Scope.Pools, pool) }
	return c.Customer == p.Scope.Customer && len(c.Pools) > 0 && !slices.ContainsFunc(c.Pools, outOfScope)
}

// Forbid builds the refusal for a principal who lacks permission.
func Forbid(p Principal, reason string) *fsmpb.Refusal {
	return refusals.New(refusals.Forbidden, "role", string(p.Role), "reason", reason)
}

// TokenActorPrefix is the prefix of an API token's actor name. The token's id follows it.
const TokenActorPrefix = "token-"

// Actor returns the name under which the principal's requests are remembered and audited (rule E1).
// No two principals have the same name.
func (p Principal) Actor() string {
	switch p.Kind {
	case ByToken:
		return TokenActorPrefix + p.ID
	case ByCertificate:
		return "cert-" + p.ID
	case ByIssuer:
		return IssuedActor(p.ID)
	}
	return p.ID
}

// Check validates the id, role and scope of a principal that comes from a certificate or an issuer.
func (p Principal) Check() error {
	if p.Kind == ByIssuer {
		issuer, subject, _ := strings.Cut(p.ID, "#")
		if _, err := IssuedID(issuer, subject); err != nil {
			return err
		}
	}
	return errors.Join(CheckRole(p.Role, p.Scope), signed.CheckName("actor", p.Actor()))
}

const (
	// MaxIssuer is the maximum length of an issuer's name, in bytes.
	MaxIssuer = 256
	// maxSubject is the maximum length of a subject, in bytes (OpenID Connect Core 1.0, section 2).
	maxSubject = 255
)

// IssuedID returns the Principal.ID for an OpenID Connect subject: issuer#subject. An issuer's URL
// has no fragment, so the id is unambiguous.
func IssuedID(issuer, subject string) (string, error) {
	if len(issuer) > MaxIssuer || strings.Contains(issuer, "#") {
		return "", fmt.Errorf("issuer: it has %d bytes; it must have at most %d, and no #", len(issuer), MaxIssuer)
	}
	if len(subject) > maxSubject {
		return "", fmt.Errorf("subject: %d bytes exceed the limit of %d", len(subject), maxSubject)
	}
	err := errors.Join(signed.CheckText("issuer", issuer, MaxIssuer), signed.CheckText("subject", subject, maxSubject))
	return issuer + "#" + subject, err
}

// shownSubjectBytes is how many bytes of a subject appear in its actor name.
const shownSubjectBytes = 38

// IssuedActor builds a valid actor name for an IssuedID. The name holds a readable part of the
// subject for the audit trail. An 80-bit hash of issuer and subject makes it unique.
func IssuedActor(id string) string {
	_, subject, _ := strings.Cut(id, "#")
	shown := []byte(subject[:min(len(subject), shownSubjectBytes)])
	for i, c := range shown {
		alphanumeric := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
		if !alphanumeric && c != '.' && c != '-' {
			shown[i] = '_'
		}
	}
	const hashBytes = 10
	sum := sha256.Sum256([]byte(id))
	return "oidc-" + string(shown) + "-" + hex.EncodeToString(sum[:hashBytes])
}

// MaxRequestGroups is the maximum number of groups in a request or in a token.
const MaxRequestGroups = 64

// Scope limits what a role can access. Each role uses only some of the fields, and the others must be empty.
type Scope struct {
	// Site and Customer limit the instances and pools that a site-operator or report reader can
	// access. Empty means any. Clients and instances can have a customer, too.
	Site, Customer string
	// Only limits the role to one task, such as OnlyReports. It may be empty.
	Only string
	// Names adds the right to see people's names (MaySeeNames).
	Names bool
	// Instance is the serial number that an instance token is limited to.
	Instance uint64
	// Pools lists the pools that a client may use, sorted. It can have wildcards.
	Pools []string
	// User is the only user that a client may act for. Empty means any user.
	User string
	// Groups lists the user groups to which all of a client's requests count as belonging (rule W2).
	Groups []string
	// ReadOnly makes an instance token read-only.
	ReadOnly bool
	// ReportsFaults lets a client's jobs take their own shared resources out of service (rule V15).
	ReportsFaults bool
	// Vendor names the vendor that the role Vendor acts for. Empty means the cluster's first vendor.
	Vendor string
	// SellsTo names the only customers that a shop may deal with. Empty means any customer (rule M10).
	SellsTo []string
}

// MaxSellsTo is the maximum number of customers in a scope. A vendor key's limits can name as many.
const MaxSellsTo = 50

// Proto converts the scope for a command or snapshot. It returns nil for an empty scope.
func (s Scope) Proto() *fsmpb.TokenScope {
	if s.isEmpty() {
		return nil
	}
	return &fsmpb.TokenScope{
		Site:     s.Site,
		Customer: s.Customer,
		Only:     s.Only,
		Names:    s.Names,
		Instance: s.Instance,
		Pools:    s.Pools,
		User:     s.User,
		Groups:   s.Groups,
		ReadOnly: s.ReadOnly,
		Vendor:   s.Vendor,
		SellsTo:  s.SellsTo,

		ReportsFaults: s.ReportsFaults,
	}
}

func (s Scope) isEmpty() bool {
	return s.Site == "" && s.Customer == "" && s.Only == "" && s.User == "" && s.Vendor == "" &&
		s.Instance == 0 && len(s.Pools) == 0 && len(s.Groups) == 0 && len(s.SellsTo) == 0 &&
		!s.Names && !s.ReadOnly && !s.ReportsFaults
}

// ScopeFromProto is the reverse of Proto. It sorts the pools and the customers.
func ScopeFromProto(p *fsmpb.TokenScope) Scope {
	pools := slices.Clone(p.GetPools())
	slices.Sort(pools)
	return Scope{
		Site:          p.GetSite(),
		Customer:      p.GetCustomer(),
		Only:          p.GetOnly(),
		Names:         p.GetNames(),
		Instance:      p.GetInstance(),
		Pools:         pools,
		User:          p.GetUser(),
		Groups:        p.GetGroups(),
		ReadOnly:      p.GetReadOnly(),
		ReportsFaults: p.GetReportsFaults(),
		Vendor:        p.GetVendor(),
		SellsTo:       slices.Sorted(slices.Values(p.GetSellsTo())),
	}
}

// FitsCustomer reports whether a role with this scope can be limited to a customer.
func (s Scope) FitsCustomer(r Role) bool {
	return r == SiteOperator || r == Client || r == Instance || s.Only == OnlyReports
}

// CheckRole checks that the role can be assigned and that the scope suits it.
func CheckRole(r Role, s Scope) error {
	if !slices.Contains(Roles(), r) {
		return fmt.Errorf("role: %.40q is not one of operator, site-operator, auditor, instance, client, vendor", r)
	}
	taskSuitsRole := s.Only == "" || tasks[s.Only].role == r // each task belongs to one role
	return errors.Join(
		s.checkFieldsForRole(r),
		plain.ErrorIf(s.ReadOnly && r != Instance, "read_only: only the role instance supports it"),
		plain.ErrorIf(s.ReportsFaults && r != Client, "reports_faults: only the role client supports it"),
		plain.ErrorIf(len(s.SellsTo) > 0 && s.Only != OnlyShop, "sells_to: only a shop's token supports it"),
		plain.ErrorIf(!taskSuitsRole,
			"only: it must be reports or slurm for the role auditor, "+
				"help-desk for the role site-operator, or observe or shop for the role operator"),
		s.CheckTexts(),
	)
}

// checkFieldsForRole reports the fields that are set although the role doesn't support them, and the fields that are
// empty although the role needs them.
func (s Scope) checkFieldsForRole(r Role) error {
	mayHaveSite := r == SiteOperator || s.Only == OnlyReports
	// A site-operator must be limited by something: if not by a customer or a task, then by a site.
	needsSite := r == SiteOperator && s.Customer == "" && s.Only == ""
	fields := [...]struct {
		name                     string
		isSet, allowed, required bool
	}{
		{name: "site", isSet: s.Site != "", allowed: mayHaveSite, required: needsSite},
		{name: "customer", isSet: s.Customer != "", allowed: s.FitsCustomer(r)},
		{name: "names", isSet: s.Names, allowed: mayHaveSite && s.Only != OnlyHelpDesk},
		{name: "instance", isSet: s.Instance != 0, allowed: r == Instance, required: r == Instance},
		{name: "pools", isSet: len(s.Pools) > 0, allowed: r == Client, required: r == Client},
		{name: "groups", isSet: len(s.Groups) > 0, allowed: r == Client},
		{name: "vendor", isSet: s.Vendor != "", allowed: r == Vendor},
		{name: "user", isSet: s.User != "", allowed: r == Client},
	}
	var errs []error
	for _, field := range fields {
		switch {
		case field.isSet && !field.allowed:
			errs = append(errs, fmt.Errorf("%s: the role %s does not support it", field.name, r))
		case !field.isSet && field.required:
			errs = append(errs, fmt.Errorf("%s: the role %s needs one", field.name, r))
		}
	}
	return errors.Join(errs...)
}

// CheckTexts validates the names and lists in the scope, whatever its role. The error lists every invalid field.
func (s Scope) CheckTexts() error {
	errs := []error{
		CheckSite(s.Site),
		plain.CheckOptional(signed.CheckName, "vendor", s.Vendor),
		plain.CheckOptional(plain.CheckLine, "customer", s.Customer),
		plain.ErrorIf(len(s.Pools) > plain.MaxTokenPools,
			"pools: %d exceed the limit of %d", len(s.Pools), plain.MaxTokenPools),
	}
	for i, name := range s.Pools {
		repeated := i > 0 && s.Pools[i-1] == name
		errs = append(errs, CheckPoolEntry("pools", name), plain.ErrorIf(repeated, "pools: %.80q appears twice", name))
	}
	errs = append(errs,
		plain.CheckRange("number of groups", uint64(len(s.Groups)), 0, MaxRequestGroups),
		plain.CheckList("groups", s.Groups, plain.CheckGroup),
		plain.CheckOptional(plain.CheckLine, "user", s.User),
		plain.CheckRange("number of customers in sells_to", uint64(len(s.SellsTo)), 0, MaxSellsTo),
		plain.CheckEach("sells_to", s.SellsTo, plain.CheckLine),
	)
	return errors.Join(errs...)
}

// CheckSite validates a site name. The name may be empty.
func CheckSite(site string) error { return plain.CheckOptional(signed.CheckName, "site", site) }

// A client's list of pools can have wildcards, which also cover pools that are created later: * for all pools,
// and VENDOR:* for those of one vendor (rule R1).

// AllPools is the wildcard for every pool.
const AllPools = "*"

// AllOfVendor follows a vendor's name, to form the wildcard for all pools of that vendor.
const AllOfVendor = ":" + AllPools

// IsWildcard reports whether an entry in a client's list of pools is a wildcard.
func IsWildcard(entry string) bool { return strings.HasSuffix(entry, AllPools) }

// HasWildcard reports whether a client's list of pools contains a wildcard.
func HasWildcard(pools []string) bool { return slices.ContainsFunc(pools, IsWildcard) }

// CheckPoolEntry accepts the name of a pool, or a wildcard. A wildcard must not be longer than a name, because
// programs of earlier releases read the list.
func CheckPoolEntry(field, entry string) error {
	if entry == AllPools {
		return nil
	}
	if IsWildcard(entry) && len(entry) > signed.MaxName {
		return fmt.Errorf("%s: a wildcard of %d bytes is longer than %d; name the pools, or use %s",
			field, len(entry), signed.MaxName, AllPools)
	}
	return signed.CheckName(field, strings.TrimSuffix(entry, AllOfVendor))
}
