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

// MaxGroupsAsked is the maximum number of groups in a request or in a token.
const MaxGroupsAsked = 64

// Scope limits what a role can access. Each role uses only some of the fields, and the others must
// be empty.
type Scope struct {
	// Site and Customer limit the instances and pools that a site-operator or report reader can
	// access. Empty means any. Clients and instances can have a customer, too.
	Site, Customer string
	// Only limits the role to one task, such as OnlyReports. It may be empty.
	Only string
	// Names adds the right MaySeeNames.
	Names bool
	// Instance is the serial number that an instance token is limited to.
	Instance uint64
	// Pools lists the pools that a client may use, sorted. It can have wildcards.
	Pools []string
	// User is the only user that a client may act for. Empty means any user.
	User string
	// Groups lists the groups that a client's requests are in (rule W2).
	Groups []string
	// ReadOnly makes an instance token read-only.
	ReadOnly bool
	// Vendor names the vendor that the role Vendor acts for. Empty means the first vendor.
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
	var errs []error
	allowOnlyIf := func(allowed bool, field string, isSet bool) {
		if isSet && !allowed {
			errs = append(errs, fmt.Errorf("%s: the role %s does not support it", field, r))
		}
	}
	requireIf := func(required bool, field string, isSet bool) {
		if required && !isSet {
			errs = append(errs, fmt.Errorf("%s: the role %s needs one", field, r))
		}
	}
	mayHaveSite := r == SiteOperator || s.Only == OnlyReports
	needsSite := r == SiteOperator && s.Customer == "" && s.Only == ""
	allowOnlyIf(mayHaveSite, "site", s.Site != "")
	requireIf(needsSite, "site", s.Site != "")
	allowOnlyIf(s.FitsCustomer(r), "customer", s.Customer != "")
	allowOnlyIf(mayHaveSite && s.Only != OnlyHelpDesk, "names", s.Names)
	allowOnlyIf(r == Instance, "instance", s.Instance != 0)
	requireIf(r == Instance, "instance", s.Instance != 0)
	allowOnlyIf(r == Client, "pools", len(s.Pools) > 0)
	requireIf(r == Client, "pools", len(s.Pools) > 0)
	allowOnlyIf(r == Client, "groups", len(s.Groups) > 0)
	allowOnlyIf(r == Vendor, "vendor", s.Vendor != "")
	allowOnlyIf(r == Client, "user", s.User != "")
	return errors.Join(
		errors.Join(errs...),
		plain.ErrorIf(s.ReadOnly && r != Instance, "read_only: only the role instance supports it"),
		plain.ErrorIf(s.Only != "" && tasks[s.Only].role != r,
			"only: it must be reports or slurm for the role auditor, "+
				"help-desk for the role site-operator, or observe or shop for the role operator"),
		s.CheckTexts(),
	)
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
		plain.CheckRange("number of groups", uint64(len(s.Groups)), 0, MaxGroupsAsked),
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
