package pools

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A restriction says who may use a pool or a product. It includes one Who and excludes another, and has two lists of
// e-mail addresses, which are matched like its lists of users.

// Included returns whom a restriction includes, apart from its e-mail addresses.
func Included(r *fsmpb.Restriction) groups.Who {
	return groups.Who{
		Users: r.GetIncludeUsers(), Domains: r.GetIncludeDomains(), Groups: r.GetIncludeGroups(),
		Machines: r.GetIncludeMachines(), Networks: r.GetIncludeNetworks(),
	}
}

func excluded(r *fsmpb.Restriction) groups.Who {
	return groups.Who{
		Users: r.GetExcludeUsers(), Domains: r.GetExcludeDomains(), Groups: r.GetExcludeGroups(),
		Machines: r.GetExcludeMachines(), Networks: r.GetExcludeNetworks(),
	}
}

// Excluded returns the users and groups that any of a pool's restrictions excludes, and its guests.
func Excluded(p *fsmpb.Pool) (w groups.Who) {
	w.Users = GuestsOf(p)
	for _, r := range RestrictionsOf(p) {
		w.Users = append(append(w.Users, r.GetExcludeUsers()...), r.GetExcludeEmails()...)
		w.Groups = append(w.Groups, r.GetExcludeGroups()...)
	}
	return groups.Who{Users: lists.SortedSet(w.Users), Groups: lists.SortedSet(w.Groups)}
}

// normalRestriction validates a restriction, and returns a normalised copy, or nil if it is empty (rule P5).
func normalRestriction(field string, r *fsmpb.Restriction) (*fsmpb.Restriction, error) {
	if r == nil {
		return nil, nil
	}
	in, includeErr := Included(r).Normalised(field + ".include_")
	out, excludeErr := excluded(r).Normalised(field + ".exclude_")
	next := &fsmpb.Restriction{
		IncludeEmails: groups.NormaliseList(r.IncludeEmails), ExcludeEmails: groups.NormaliseList(r.ExcludeEmails),
		IncludeUsers: in.Users, ExcludeUsers: out.Users,
		IncludeDomains: in.Domains, ExcludeDomains: out.Domains,
		IncludeGroups: in.Groups, ExcludeGroups: out.Groups,
		IncludeMachines: in.Machines, ExcludeMachines: out.Machines,
		IncludeNetworks: in.Networks, ExcludeNetworks: out.Networks,
	}
	if err := cmp.Or(includeErr, excludeErr,
		plain.CheckList(field+".include_emails", next.IncludeEmails, signed.CheckEmail),
		plain.CheckList(field+".exclude_emails", next.ExcludeEmails, signed.CheckEmail)); err != nil {
		return nil, err
	}
	for _, pair := range []struct{ includes, excludes []string }{
		{in.Domains, out.Domains},
		{
			slices.Concat(next.IncludeEmails, in.Users),
			groups.NormaliseList(slices.Concat(next.ExcludeEmails, out.Users)),
		},
		{in.Groups, out.Groups},
		{in.Machines, out.Machines},
		{in.Networks, out.Networks},
	} {
		for _, entry := range pair.includes {
			if sortedContains(pair.excludes, entry) {
				return nil, fmt.Errorf("%s: %s is both included and excluded", field, entry)
			}
		}
	}
	if in.Len()+out.Len()+len(next.IncludeEmails)+len(next.ExcludeEmails) == 0 {
		return nil, nil
	}
	return next, nil
}

// KeepExclusions returns a copy of a pool that also excludes the users whom a later definition excludes by name (rule
// B1).
func (p *Pool) KeepExclusions(later *Pool) *Pool {
	next := store.Edit(p)
	next.Pool = store.Clone(p.Pool)
	next.Restriction = withExclusions(next.Restriction, later.Restriction)
	for _, x := range next.Products {
		x.Restriction = withExclusions(x.Restriction, later.Product(x.Name).GetRestriction())
		x.BorrowRestriction = withExclusions(x.BorrowRestriction, later.Product(x.Name).GetBorrowRestriction())
	}
	return next
}

// withExclusions changes a restriction, which may be nil, so that it excludes the users that another one does.
func withExclusions(r, later *fsmpb.Restriction) *fsmpb.Restriction {
	users := slices.DeleteFunc(slices.Clone(later.GetExcludeUsers()), base.IsErased)
	emails := slices.DeleteFunc(slices.Clone(later.GetExcludeEmails()), base.IsErased)
	names := lists.Union(users, emails)
	if len(names) == 0 {
		return r
	}

	r = cmp.Or(r, new(fsmpb.Restriction))
	r.ExcludeUsers, r.ExcludeEmails = lists.Union(r.ExcludeUsers, users), lists.Union(r.ExcludeEmails, emails)
	// The names leave the allow list, unless that would empty it, and so admit everybody.
	allowed := Included(r)
	allowed.Users = lists.Difference(r.IncludeUsers, names)
	allowedEmails := lists.Difference(r.IncludeEmails, names)
	if allowed.Len()+len(allowedEmails) > 0 {
		r.IncludeUsers, r.IncludeEmails = allowed.Users, allowedEmails
	}
	return r
}

func sortedContains(sorted []string, entry string) bool {
	_, found := slices.BinarySearch(sorted, entry)
	return found
}

// CheckLoginDomain accepts a domain in any case, or "" for none.
func CheckLoginDomain(field, domain string) error {
	isDomain := groups.CheckDomain(field, plain.Lower(domain)) == nil && !strings.HasPrefix(domain, "*")
	return plain.ErrorIf(domain != "" && !isDomain, "%s: %.80q is not a domain, such as example.org", field, domain)
}

// TellsApart reports whether one of the pool's rules names only one of two domains.
func (p *Pool) TellsApart(a, b person.Domain) bool {
	return slices.ContainsFunc(WhosOf(p.Pool), func(w groups.Who) bool {
		return matchDomain(w.Domains, string(a)) != matchDomain(w.Domains, string(b))
	})
}

func matchDomain(list []string, domain string) bool {
	if domain == "" || len(list) == 0 {
		return false
	}
	found := sortedContains(list, domain)
	for !found && strings.Contains(domain, ".") {
		_, domain, _ = strings.Cut(domain, ".")
		found = sortedContains(list, "*."+domain)
	}
	return found
}

// MayUse reports whether the pool's guests and restrictions allow the requester a product (rules P5, P13). ExcludedBy
// then answers for that product.
func (r *Requester) MayUse(product *fsmpb.PoolProduct) bool {
	r.IsInvited = r.isGuestOf(product.Name)
	return (r.IsInvited || !r.IsOneOf(r.Pool.Lookup.Guests)) &&
		r.ExcludedBy(r.Pool.Restriction) == "" && r.ExcludedBy(product.Restriction) == ""
}

// ExclusionRefusal is nil unless the requester is excluded. Hint is not replicated, so its wording may change.
func (r *Requester) ExclusionRefusal(restriction *fsmpb.Restriction, code refusals.Code, facts ...any) *fsmpb.Refusal {
	rule := r.ExcludedBy(restriction)
	if rule == "" {
		return nil
	}
	facts = append(facts, "rule", rule)
	if rule == "not_included" && r.lacksEmail(restriction) && r.Tables.HasRule(rules.DenialsMentionMissingAddresses) {
		facts = append(facts, "lacks", "email")
	}

	refusal := refusals.New(code, facts...)
	switch { // a name or a domain needs no hint
	case r.isInDoubt(restriction, rule):
		refusal.Hint = doubtHint
	case rule == "exclude_machines":
		refusal.Hint = "machine " + r.Machine + " is excluded"
	case rule == "exclude_networks" && r.IP == "":
		refusal.Hint = "some networks are excluded, and this machine's address is unknown"
	case rule == "exclude_networks":
		refusal.Hint = "the address " + r.IP + " is in an excluded network"
	case rule == "exclude_groups":
		i := slices.IndexFunc(restriction.ExcludeGroups, r.InGroup)
		refusal.Hint = "group " + restriction.ExcludeGroups[i] + " is excluded"
	case rule == "not_included":
		refusal.Hint = r.whyNotIncluded(restriction)
	}
	return refusal
}

// doubtHint explains a denial that a login domain would settle. It names no entry, which a client must not see.
const doubtHint = "a rule names a login or an address that may be somebody else's, because login_domain isn't set"

// isInDoubt reports whether a rule of a restriction denies the requester only for lack of a login domain.
func (r *Requester) isInDoubt(restriction *fsmpb.Restriction, rule string) bool {
	if r.Pool.Domain() != "" {
		return false
	}
	if rule == "not_included" {
		return r.IsOneOf(restriction.IncludeEmails) || r.Matches(Included(restriction))
	}
	literal := *r
	literal.LoginsMatchEmails = false
	return literal.ExcludedBy(restriction) != rule
}

// GuestRefusal is nil unless the requester may be a guest, and isn't one of the product that MayUse has last checked.
func (r *Requester) GuestRefusal(product string) *fsmpb.Refusal {
	if r.IsInvited || !r.IsOneOf(r.Pool.Lookup.Guests) {
		return nil
	}
	refusal := refusals.New(refusals.UserBarred, "user", r.User, "of", "product", "name", product, "rule", "guest")
	if r.Pool.Domain() == "" && !sortedContains(r.Pool.Lookup.Guests, r.User) {
		refusal.Hint = doubtHint
	}
	return refusal
}

// ExcludedBy returns the rule of a restriction that excludes the requester, or "" (rule P5).
func (r *Requester) ExcludedBy(restriction *fsmpb.Restriction) string {
	switch {
	case restriction == nil:
		return ""
	case r.IsOneOf(restriction.ExcludeEmails):
		return "exclude_emails"
	case r.IsOneOf(restriction.ExcludeUsers):
		return "exclude_users"
	case slices.ContainsFunc(restriction.ExcludeGroups, r.InGroup):
		return "exclude_groups"
	case r.onMachine(restriction.ExcludeMachines):
		return "exclude_machines"
	case r.inNetwork(restriction.ExcludeNetworks), r.IP == "" && len(restriction.ExcludeNetworks) > 0:
		return "exclude_networks" // an unknown address might be in one
	case r.IsInvited, r.isAdmittedAs(restriction.IncludeEmails, r.Pool.Wide),
		r.isAdmittedAs(restriction.IncludeUsers, r.Pool.Wide):
		return "" // a user who is included by name is allowed even if their domain is excluded
	case matchDomain(restriction.ExcludeDomains, r.domain()):
		return "exclude_domains"
	case len(restriction.IncludeEmails)+Included(restriction).Len() > 0 && !r.IsAdmittedBy(Included(restriction)):
		return "not_included" // once a restriction includes anybody, it denies everybody else
	}
	return ""
}

// lacksEmail reports whether a restriction includes domains, and the requester has none.
func (r *Requester) lacksEmail(restriction *fsmpb.Restriction) bool {
	return len(Included(restriction).Domains) > 0 && r.domain() == ""
}

// whyNotIncluded returns a hint such as "access is limited to certain groups or machines, and this machine is ws-17".
// It never names the entries of the lists, which a client must not see. It returns "" if the reason is simply the
// user's name or domain.
func (r *Requester) whyNotIncluded(restriction *fsmpb.Restriction) string {
	included := Included(restriction)
	lacksEmail := r.lacksEmail(restriction)
	if len(included.Groups)+len(included.Machines)+len(included.Networks) == 0 && !lacksEmail {
		return ""
	}
	var kinds, facts []string
	if len(included.Users)+len(restriction.IncludeEmails) > 0 {
		kinds = append(kinds, "users")
	}
	if len(included.Domains) > 0 {
		kinds = append(kinds, "domains")
	}
	if len(included.Groups) > 0 {
		kinds = append(kinds, "groups")
	}
	if len(included.Machines) > 0 {
		kinds = append(kinds, "machines")
		facts = append(facts, "this machine is "+r.Machine)
	}
	if len(included.Networks) > 0 {
		kinds = append(kinds, "networks")
		facts = append(facts, "this machine's address is "+cmp.Or(r.IP, "unknown"))
	}
	if lacksEmail {
		facts = append(facts, r.User+" is not an e-mail address")
	}
	summary := "access is limited to certain " + strings.Join(kinds, " or ")
	return strings.Join(slices.Insert(facts, 0, summary), ", and ")
}

// SignInBeside returns the company account that has sent the current command, or "" if there is none or it is the user.
func (s *State) SignInBeside(user string) string {
	name := plain.Lower(s.Command.GetActorName())
	if name == "" || name == user || !s.HasRule(rules.BlocksHoldAtRenewals) || plain.CheckLine("name", name) != nil {
		return ""
	}
	return strings.Clone(name) // a command's strings point into its whole log entry
}

// KeepLoginsBlocked lets no blocked login in when a pool's login domain changes (rule R7).
func (s *State) KeepLoginsBlocked(old, next *Pool) {
	if old.LoginDomain != next.LoginDomain && s.HasRule(rules.CompaniesHaveLoginDomains) {
		accounts.NewState(s.accounts, s.Current).KeepLoginsBlocked(s.accounts, old.Pool, next.Pool)
	}
}
