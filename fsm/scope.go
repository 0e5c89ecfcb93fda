package fsm

import (
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Scope bounds what a role reaches. Each role has its own fields; the others are empty.
type Scope struct {
	// Site and Customer bound the instances and pools of a site-operator, or of who only reads reports; empty: any.
	Site, Customer string
	// Only is the task to which the role is cut down; empty: none.
	Only string
	// Names adds the right MaySeeNames.
	Names bool
	// Instance is the serial number of the one instance.
	Instance uint64
	// Pools are a client's, sorted.
	Pools []string
	// User is the only one that a client asks for; empty: any.
	User string
	// ReadOnly keeps an instance's token from changing anything.
	ReadOnly bool
}

// Proto is the scope as commands and snapshots have it; nil if it is empty.
func (x Scope) Proto() *fsmpb.TokenScope {
	if x.Site+x.Customer+x.Only == "" && !x.Names && x.Instance == 0 && len(x.Pools) == 0 && x.User == "" && !x.ReadOnly {
		return nil
	}
	return &fsmpb.TokenScope{Site: x.Site, Instance: x.Instance, Pools: x.Pools, User: x.User, ReadOnly: x.ReadOnly, Customer: x.Customer, Only: x.Only, Names: x.Names}
}

// ScopeFromProto is the reverse of Proto.
func ScopeFromProto(p *fsmpb.TokenScope) Scope {
	pools := slices.Clone(p.GetPools())
	slices.Sort(pools)
	return Scope{
		Customer: p.GetCustomer(), Only: p.GetOnly(), Names: p.GetNames(),
		Site: p.GetSite(), Instance: p.GetInstance(), Pools: pools, User: p.GetUser(), ReadOnly: p.GetReadOnly(),
	}
}

// CheckRole refuses a role that nobody can be given, and a scope that is not one of the role's.
func CheckRole(r Role, x Scope) error {
	if !slices.Contains(Roles(), r) {
		return fmt.Errorf("role: %.40q is none of operator, site-operator, auditor, instance, client, vendor", r)
	}
	var errs []error
	needs := func(field string, has, allowed, needed bool) {
		switch {
		case has && !allowed:
			errs = append(errs, fmt.Errorf("%s: the role %s has none", field, r))
		case !has && needed:
			errs = append(errs, fmt.Errorf("%s: the role %s needs one", field, r))
		}
	}
	placed := r == SiteOperator || x.Only == OnlyReports
	needs("site", x.Site != "", placed, r == SiteOperator && x.Customer+x.Only == "")
	needs("customer", x.Customer != "", placed, false)
	needs("names", x.Names, placed && x.Only != OnlyHelpDesk, false)
	needs("instance", x.Instance != 0, r == OfInstance, r == OfInstance)
	needs("pools", len(x.Pools) > 0, r == OfClient, r == OfClient)
	needs("user", x.User != "", r == OfClient, false)
	if x.ReadOnly && r != OfInstance {
		errs = append(errs, errors.New("read_only: it is for the role instance alone"))
	}
	if x.Only != "" && tasks[x.Only].role != r {
		errs = append(errs, errors.New("only: it is reports for the role auditor, or help-desk for the role site-operator"))
	}
	return errors.Join(append(errs, x.checkTexts())...)
}

func (x Scope) checkTexts() error {
	errs := []error{checkSite(x.Site)}
	if x.Customer != "" {
		errs = append(errs, CheckLine("customer", x.Customer))
	}
	if n := len(x.Pools); n > MaxTokenPools {
		errs = append(errs, fmt.Errorf("pools: %d are more than %d", n, MaxTokenPools))
	}
	for i, name := range x.Pools {
		errs = append(errs, signed.CheckName("pools", name))
		if i > 0 && x.Pools[i-1] == name {
			errs = append(errs, fmt.Errorf("pools: %.80q stands there twice", name))
		}
	}
	if x.User != "" {
		errs = append(errs, CheckLine("user", x.User))
	}
	return errors.Join(errs...)
}

// checkSite refuses what is no site; an empty one is none.
func checkSite(site string) error {
	if site == "" {
		return nil
	}
	return signed.CheckName("site", site)
}
