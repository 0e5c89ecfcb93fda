package console

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// hosted reports whether the visitor is a hosted customer. How the vendor runs the cluster is not their business, so
// they see nothing about sites, nodes or partitions.
func (v *visit) hosted() bool { return v.who.Customer != "" && v.who.Site == "" }

// clusterFields are the fields that a hosted customer's forms lack. Saving a form keeps their values.
var clusterFields = []string{"site", "ride_out", "standby"}

// hostedWords replace the errors that explain the cluster.
var hostedWords = []string{
	unreached, "The license server can't save changes at the moment, so nothing was changed. Try again later.",
	plain[apiv1.CodeOutcomeUnknown], "The license server didn't respond in time, so the change may or may not " +
		"have been made. Submit the form again: the change won't be applied twice.",
	plain[apiv1.CodeShuttingDown], "The license server is restarting. Try again in a moment.",
	plain[apiv1.CodeUnsupported], "The license server is being upgraded, so nothing was changed. Try again later.",
}

// hideCluster takes out of a page what pages for everybody may have: a column or a choice of sites, and errors.
func (p *page) hideCluster() {
	reword := strings.NewReplacer(hostedWords...).Replace
	p.Lead = reword(p.Lead)
	for _, f := range []*form{p.Form, p.Filter} {
		if f == nil {
			continue
		}
		f.Error = reword(f.Error)
		for _, x := range f.Fields {
			if x.Words["site"] != "" {
				x.Options = slices.DeleteFunc(x.Options, func(option string) bool { return option == "site" })
			}
		}
	}
	for _, s := range p.Sections {
		s.Empty = reword(s.Empty)
		if i := slices.Index(s.Head, "Site"); i >= 0 && i < len(s.Columns) {
			s.Columns[i].Blank = true
		}
	}
}

// lease is a lease as the visitor may know it. For a hosted customer, one that a partition prolongs just ends later.
func (v *visit) lease(x apiv1.Lease) apiv1.Lease {
	if v.hosted() && x.RideUntil != nil {
		if x.Revoked && !x.Borrow {
			x.Ends = *x.RideUntil
		}
		x.RideUntil = nil
		x.Riding = false
	}
	return x
}

// roleName calls a hosted customer's site operator an administrator.
func (v *visit) roleName(role string) string {
	if v.hosted() && role == "site-operator" {
		return "administrator"
	}
	return role
}
