package seats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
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
func Included(r *fsmpb.Restriction) Who {
	return Who{
		r.GetIncludeUsers(), r.GetIncludeDomains(), r.GetIncludeGroups(),
		r.GetIncludeMachines(), r.GetIncludeNetworks(),
	}
}

func excluded(r *fsmpb.Restriction) Who {
	return Who{
		r.GetExcludeUsers(), r.GetExcludeDomains(), r.GetExcludeGroups(),
		r.GetExcludeMachines(), r.GetExcludeNetworks(),
	}
}

// Excluded returns the users and groups that any of a pool's restrictions excludes, and its guests.
func Excluded(p *fsmpb.Pool) (w Who) {
	w.Users = GuestsOf(p)
	for _, r := range RestrictionsOf(p) {
		w.Users = append(append(w.Users, r.GetExcludeUsers()...), r.GetExcludeEmails()...)
		w.Groups = append(w.Groups, r.GetExcludeGroups()...)
	}
	return Who{Users: lists.SortedSet(w.Users), Groups: lists.SortedSet(w.Groups)}
}

// normalRestriction validates a restriction, and returns a normalised copy, or nil if it is empty (rule P5).
func normalRestriction(field string, r *fsmpb.Restriction) (*fsmpb.Restriction, error) {
	if r == nil {
		return nil, nil
	}
	in, includeErr := Included(r).normalised(field + ".include_")
	out, excludeErr := excluded(r).normalised(field + ".exclude_")
	next := &fsmpb.Restriction{
		IncludeEmails: NormaliseList(r.IncludeEmails), ExcludeEmails: NormaliseList(r.ExcludeEmails),
		IncludeUsers: in.Users, ExcludeUsers: out.Users,
		IncludeDomains: in.domains, ExcludeDomains: out.domains,
		IncludeGroups: in.Groups, ExcludeGroups: out.Groups,
		IncludeMachines: in.Machines, ExcludeMachines: out.Machines,
		IncludeNetworks: in.networks, ExcludeNetworks: out.networks,
	}
	if err := cmp.Or(includeErr, excludeErr,
		plain.CheckList(field+".include_emails", next.IncludeEmails, signed.CheckEmail),
		plain.CheckList(field+".exclude_emails", next.ExcludeEmails, signed.CheckEmail)); err != nil {
		return nil, err
	}
	for _, pair := range []struct{ includes, excludes []string }{
		{in.domains, out.domains},
		{slices.Concat(next.IncludeEmails, in.Users), NormaliseList(slices.Concat(next.ExcludeEmails, out.Users))},
		{in.Groups, out.Groups},
		{in.Machines, out.Machines},
		{in.networks, out.networks},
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

// NormaliseList returns a list in lower case, sorted and without duplicates.
func NormaliseList(list []string) []string { return lists.SortedSet(lists.Map(list, plain.Lower)) }

func sortedContains(sorted []string, entry string) bool {
	_, found := slices.BinarySearch(sorted, entry)
	return found
}

// checkDomain validates a domain. A leading "*." stands for its subdomains.
func checkDomain(field, domain string) error {
	const maxDomainLength = 253
	rest := strings.TrimPrefix(domain, "*.")
	isInvalid := func(c rune) bool {
		return !('a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '-' || c == '.')
	}
	emptyLabel := rest == "" || strings.HasPrefix(rest, ".") || strings.HasSuffix(rest, ".") ||
		strings.Contains(rest, "..")
	if emptyLabel || len(domain) > maxDomainLength || strings.ContainsFunc(rest, isInvalid) {
		return fmt.Errorf("%s: %.80q is not a domain (example.org, or *.example.org for its subdomains)", field, domain)
	}
	return nil
}

// CheckLoginDomain accepts a domain in any case, or "" for none.
func CheckLoginDomain(field, domain string) error {
	isDomain := checkDomain(field, plain.Lower(domain)) == nil && !strings.HasPrefix(domain, "*")
	return plain.ErrorIf(domain != "" && !isDomain, "%s: %.80q is not a domain, such as example.org", field, domain)
}

// TellsApart reports whether one of the pool's rules names only one of two domains.
func (p *Pool) TellsApart(a, b person.Domain) bool {
	return slices.ContainsFunc(WhosOf(p.Pool), func(w Who) bool {
		return matchDomain(w.domains, string(a)) != matchDomain(w.domains, string(b))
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

// checkRestriction denies a user who is blocked, or whom the pool or the product excludes (rules P5, R7).
func (c *Claim) checkRestriction() *fsmpb.Refusal {
	if c.tables.BlocksOnSeat(c.pool.Pool, c.Ask.User, c.Ask.SignIn).InForce(c.tables.Now.WallMs) {
		if c.tables.IsBlockedInPool(c.pool.Pool, c.Ask.User) {
			return refusals.New(refusals.PersonBlocked, "user", c.Ask.User)
		}
		return refusals.New(refusals.PersonBlocked, "user", c.Ask.SignIn)
	}
	if c.pool.Restriction == nil && c.product.Restriction == nil && len(c.pool.Guests) == 0 {
		return nil
	}
	requester := c.tables.RequesterOf(c.pool, c.Ask)
	if requester.MayUse(c.product) {
		return nil // this saves allocating the facts
	}
	if !requester.isInvited && requester.IsOneOf(c.pool.lookup.guests) {
		return refusals.New(refusals.UserBarred,
			"user", c.Ask.User, "of", "product", "name", c.product.Name, "rule", "guest")
	}
	refusal := requester.exclusionRefusal(c.pool.Restriction, refusals.UserBarred,
		"user", c.Ask.User, "of", "pool", "name", c.pool.Name)
	if refusal != nil {
		return refusal
	}
	return requester.exclusionRefusal(c.product.Restriction, refusals.UserBarred,
		"user", c.Ask.User, "of", "product", "name", c.product.Name)
}

// MayUse reports whether the pool's guests and restrictions allow the requester a product (rules P5, P13). ExcludedBy
// then answers for that product.
func (r *Requester) MayUse(product *fsmpb.PoolProduct) bool {
	r.isInvited = r.isGuestOf(product.Name)
	return (r.isInvited || !r.IsOneOf(r.Pool.lookup.guests)) &&
		r.ExcludedBy(r.Pool.Restriction) == "" && r.ExcludedBy(product.Restriction) == ""
}

// exclusionRefusal is nil unless the requester is excluded. Hint is not replicated, so its wording may change.
func (r *Requester) exclusionRefusal(restriction *fsmpb.Restriction, code refusals.Code, facts ...any) *fsmpb.Refusal {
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
	case rule == "exclude_machines":
		refusal.Hint = "machine " + r.machine + " is excluded"
	case rule == "exclude_networks" && r.ip == "":
		refusal.Hint = "some networks are excluded, and this machine's address is unknown"
	case rule == "exclude_networks":
		refusal.Hint = "the address " + r.ip + " is in an excluded network"
	case rule == "exclude_groups":
		i := slices.IndexFunc(restriction.ExcludeGroups, r.InGroup)
		refusal.Hint = "group " + restriction.ExcludeGroups[i] + " is excluded"
	case rule == "not_included":
		refusal.Hint = r.whyNotIncluded(restriction)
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
	case r.inNetwork(restriction.ExcludeNetworks), r.ip == "" && len(restriction.ExcludeNetworks) > 0:
		return "exclude_networks" // an unknown address might be in one
	case r.isInvited, r.IsOneOf(restriction.IncludeEmails), r.IsOneOf(restriction.IncludeUsers):
		return "" // a user who is included by name is allowed even if their domain is excluded
	case matchDomain(restriction.ExcludeDomains, r.domain()):
		return "exclude_domains"
	case len(restriction.IncludeEmails)+Included(restriction).Len() > 0 && !r.Matches(Included(restriction)):
		return "not_included" // once a restriction includes anybody, it denies everybody else
	}
	return ""
}

// lacksEmail reports whether a restriction includes domains, and the requester has none.
func (r *Requester) lacksEmail(restriction *fsmpb.Restriction) bool {
	return len(Included(restriction).domains) > 0 && r.domain() == ""
}

// whyNotIncluded returns a hint such as "access is limited to certain groups or machines, and this machine is ws-17".
// It never names the entries of the lists, which a client must not see. It returns "" if the reason is simply the
// user's name or domain.
func (r *Requester) whyNotIncluded(restriction *fsmpb.Restriction) string {
	included := Included(restriction)
	lacksEmail := r.lacksEmail(restriction)
	if len(included.Groups)+len(included.Machines)+len(included.networks) == 0 && !lacksEmail {
		return ""
	}
	var kinds, facts []string
	if len(included.Users)+len(restriction.IncludeEmails) > 0 {
		kinds = append(kinds, "users")
	}
	if len(included.domains) > 0 {
		kinds = append(kinds, "domains")
	}
	if len(included.Groups) > 0 {
		kinds = append(kinds, "groups")
	}
	if len(included.Machines) > 0 {
		kinds = append(kinds, "machines")
		facts = append(facts, "this machine is "+r.machine)
	}
	if len(included.networks) > 0 {
		kinds = append(kinds, "networks")
		facts = append(facts, "this machine's address is "+cmp.Or(r.ip, "unknown"))
	}
	if lacksEmail {
		facts = append(facts, r.User+" is not an e-mail address")
	}
	summary := "access is limited to certain " + strings.Join(kinds, " or ")
	return strings.Join(slices.Insert(facts, 0, summary), ", and ")
}

// Ann may sign in as ann@example.com and run her job as asmith. So a seat has up to two names, and a block on either
// ends it (rule R7).

// SignIn returns the company account behind a lease, or "" if there is none or it is the lease's user.
func (l *Lease) SignIn() string { return l.details().signIn }

// SetSignIn replaces a lease's sign-in. The lease must be new, or a copy.
func (l *Lease) SetSignIn(name string) { l.EditDetails(func(x *LeaseDetails) { x.signIn = name }) }

// signInBeside returns the company account that has sent the current command, or "" if there is none or it is the user.
func (s *State) signInBeside(user string) string {
	name := plain.Lower(s.Command.GetActorName())
	if name == "" || name == user || !s.HasRule(rules.BlocksHoldAtRenewals) || plain.CheckLine("name", name) != nil {
		return ""
	}
	return strings.Clone(name) // a command's strings point into its whole log entry
}

// adoptSignIn gives a lease without a sign-in that of its renewal, and returns the lease as stored. Such a lease may be
// older than the upgrade, or a standby seat whose node has lost its disk.
func (s *State) adoptSignIn(l *Lease) *Lease {
	if l.SignIn() != "" || l.Standby() != nil {
		return l
	}
	name := s.signInBeside(l.User)
	if name == "" {
		return l
	}
	next := store.Edit(l)
	next.SetSignIn(name)
	s.ReplaceLease(l, next)
	return next
}

// blocksOnLease returns the blocks on the person who has a lease of pool p. A standby lease has no person yet.
func (t *Tables) blocksOnLease(p *Pool, l *Lease) accounts.Blocks {
	if l.Standby() != nil {
		return nil
	}
	return t.BlocksOnSeat(p.Pool, l.User, l.SignIn())
}

// mustEndForBlock reports whether a lease has escaped the command that blocked its person, or that command is due.
func (t *Tables) mustEndForBlock(p *Pool, l *Lease, wallMs int64) bool {
	return t.blocksOnLease(p, l).InForce(wallMs) && t.HasRule(rules.BlocksHoldAtRenewals) && !l.OutlastsBlock()
}

// usableUntilMs returns the wall time beyond which no renewal can take a lease: the end of its pool, of its contracts,
// or of its person's access (rules C5, R8).
func (t *Tables) usableUntilMs(p *Pool, l *Lease) int64 {
	ms := t.heldUntilMs(p, t.chargeOf(p, l))
	if l.OutlastsBlock() || l.Standby() != nil {
		return ms
	}
	return min(ms, t.AccessEndsMs(p.Pool, l.User, l.SignIn()))
}

// accessEndsMs returns when the requester's access ends (rule R8).
func (c *Claim) accessEndsMs() int64 {
	return c.tables.AccessEndsMs(c.pool.Pool, c.Ask.User, c.Ask.SignIn)
}

// OutlastsBlock reports whether a block leaves a lease alone, because its program would keep working anyway.
func (l *Lease) OutlastsBlock() bool { return l.Borrow || l.IsExternal() }

// EndBlockedLease revokes a lease for a block, unless it is withdrawn already (rule S4), and tells its holder why.
func (s *State) EndBlockedLease(l *Lease) {
	if !l.Withdrawn() {
		s.endForCaller(l, CauseRevoked, ByOthers)
		s.rememberEnding(l, CauseRevoked, "")
	}
	if x, ok := s.EndingTable.Get(l.ID); ok {
		ending := store.Clone(x.EndingRecord)
		ending.Blocked = true
		ending.Reason = ""
		s.SetEnding(ending)
	}
}

func (s *State) keepLoginsBlocked(old, next *Pool) {
	if old.LoginDomain != next.LoginDomain && s.HasRule(rules.CompaniesHaveLoginDomains) {
		s.AccountState(s.Current).KeepLoginsBlocked(&s.Tables.Tables, old.Pool, next.Pool)
	}
}

// endLeasesOfNewlyBlocked ends the leases that a block covers only under a pool's new definition. old may be nil.
func (s *State) endLeasesOfNewlyBlocked(old, next *Pool, changed *fsmpb.PoolChanged) {
	if old == nil || s.BlockTable.Len() == 0 {
		return
	}
	if old.LoginDomain == next.LoginDomain && s.CustomerOf(old.Contract) == s.CustomerOf(next.Contract) {
		return
	}
	for _, before := range s.LeasesByAge(next) {
		// Look the lease up again, because ending one session can change the others on its seat.
		if l, ok := s.LeaseTable.Get(before.ID); ok && !l.Withdrawn() && s.mustEndForBlock(next, l, s.Now.WallMs) {
			s.EndBlockedLease(l)
			countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		}
	}
}

// BlockedLeaseRefusal tells a holder that a block has ended their lease. Released clients know no such cause, so it
// reports a revocation, whose note they show.
func BlockedLeaseRefusal(id uint64) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked",
		"note", blockedNote, "user_blocked", uint64(1))
}

const blockedNote = "an administrator has blocked this user"
