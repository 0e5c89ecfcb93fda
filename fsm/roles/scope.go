package roles

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// MaxTokenPools is the maximum number of pools in a client token's scope.
const MaxTokenPools = 64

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
	// Vendor names the vendor that the role Vendor acts for. Empty means the cluster's first vendor.
	Vendor string
}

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
	}
}

func (s Scope) isEmpty() bool {
	return s.Site == "" && s.Customer == "" && s.Only == "" && s.User == "" && s.Vendor == "" &&
		s.Instance == 0 && len(s.Pools) == 0 && len(s.Groups) == 0 &&
		!s.Names && !s.ReadOnly
}

// ScopeFromProto is the reverse of Proto. It sorts the pools.
func ScopeFromProto(p *fsmpb.TokenScope) Scope {
	pools := slices.Clone(p.GetPools())
	slices.Sort(pools)
	return Scope{
		Site:     p.GetSite(),
		Customer: p.GetCustomer(),
		Only:     p.GetOnly(),
		Names:    p.GetNames(),
		Instance: p.GetInstance(),
		Pools:    pools,
		User:     p.GetUser(),
		Groups:   p.GetGroups(),
		ReadOnly: p.GetReadOnly(),
		Vendor:   p.GetVendor(),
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
		plain.ErrorIf(len(s.Pools) > MaxTokenPools, "pools: %d exceed the limit of %d", len(s.Pools), MaxTokenPools),
	}
	for i, name := range s.Pools {
		repeated := i > 0 && s.Pools[i-1] == name
		errs = append(errs,
			CheckPoolEntry("pools", name),
			plain.ErrorIf(repeated, "pools: %.80q appears twice", name),
		)
	}
	errs = append(errs,
		plain.CheckRange("number of groups", uint64(len(s.Groups)), 0, MaxRequestGroups),
		plain.CheckList("groups", s.Groups, plain.CheckGroup),
		plain.CheckOptional(plain.CheckLine, "user", s.User),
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
