package warnings

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// AfterPutPool returns the warnings about a pool's new definition. v must include the change. Most warnings are only
// about what has changed, so that a deliberate setting doesn't cause one at every later change.
func AfterPutPool(v *fsm.View, caller roles.Principal, put *fsmpb.PutPool, outcome *fsmpb.Outcome) []string {
	var before *fsmpb.Pool
	if !put.Create {
		before = poolDefinitionBefore(outcome)
	}
	after := poolDefinitionAfter(outcome)
	return slices.Concat(
		unknownGroups(v, before, after),
		allowLists(before, after),
		guestWarnings(v, caller, before, after),
		guestExclusions(before, after),
		poolDomainChange(v, caller, before, after),
		excludedLogins(v, before, after),
		formerNamesInPool(v, before, after),
		newlyExcludedNetworks(v, caller, before, after),
		FollowingEnded(put.Pool, outcome),
		misplacedUser(usersOf(put.Pool)),
		capsBelowSize(before, after),
		removedCaps(before, after),
		newPoolLacksSeats(v, before, after),
		gapsAround(v, caller, before, after),
		blockedReservations(v, put.Pool),
		twinResources(v, caller, before, after),
	)
}

// unknownGroups warns of groups that are new in a pool's rules, and that licet doesn't store. That is no error, because
// a sign-in or a token can bring groups of its own (rule W2).
func unknownGroups(v *fsm.View, before, after *fsmpb.Pool) (list Sentences) {
	pool := v.PoolDefinition(after.Name)
	if pool == nil {
		return nil
	}
	named := groupsOf(before)
	unknown := slices.DeleteFunc(groupsOf(after), func(name string) bool {
		_, wasNamed := slices.BinarySearch(named, name)
		return wasNamed || v.GroupIn(pool, name) != nil
	})
	sources := "sign-in or token"
	if pool.TrustsCaller() {
		sources = "sign-in, token or request"
	}
	groups := humanize.AbbreviateList(unknown)
	list.addIf(len(unknown) == 1, "There is no group %s yet, so in pool %s it matches only people whose %s has that "+
		"group. Check the spelling, or create the group. Use `licet group create`.", groups, after.Name, sources)
	list.addIf(len(unknown) > 1, "There are no groups %s yet, so in pool %s they match only people whose %s has one "+
		"of them. Check the spelling, or create the groups. Use `licet group create`.", groups, after.Name, sources)
	return list
}

// groupsOf returns the groups in a pool's rules, sorted. p may be nil.
func groupsOf(p *fsmpb.Pool) (groups []string) {
	if p == nil {
		return nil
	}
	for _, who := range pools.WhosOf(p) {
		groups = append(groups, who.Groups...)
	}
	return convert.SortedSet(groups)
}

// accessRule is one of a pool's restrictions, which may be nil.
type accessRule struct {
	*fsmpb.Restriction
	// subject says what the rule is for, such as "cad in pool design". It identifies the rule within the pool.
	subject string
	// outer are the restrictions that a request must pass as well.
	outer []*fsmpb.Restriction
	// guests count as if they were on the rule's allow list (rule P13).
	guests []string
}

// excludesByName reports whether the rule itself has a user on its deny list.
func (r accessRule) excludesByName(user string) bool {
	return slices.Contains(r.GetExcludeUsers(), user) || slices.Contains(r.GetExcludeEmails(), user)
}

// accessRulesOf returns the rules for using a pool, and for using and borrowing each product. p may be nil.
func accessRulesOf(p *fsmpb.Pool) []accessRule {
	pool := "pool " + p.GetName()
	list := []accessRule{{p.GetRestriction(), pool, nil, pools.GuestsOf(p)}}
	for _, product := range p.GetProducts() {
		subject := product.Name + " in " + pool
		outer := []*fsmpb.Restriction{p.Restriction, product.Restriction}
		list = append(list,
			accessRule{product.Restriction, subject, outer[:1], guestsOfProduct(p, product.Name)},
			accessRule{product.BorrowRestriction, "borrowing " + subject, outer, nil})
	}
	return list
}

func allowListLength(r *fsmpb.Restriction) int {
	return pools.Included(r).Len() + len(r.GetIncludeEmails())
}

// allowLists warns if a change creates or removes an allow list, because that affects all users (rule P5).
func allowLists(before, after *fsmpb.Pool) (list Sentences) {
	if before == nil {
		return nil // a new pool has no users who could lose access
	}
	hadList := map[string]bool{}
	for _, rule := range accessRulesOf(before) {
		hadList[rule.subject] = allowListLength(rule.Restriction) > 0
	}
	for _, rule := range accessRulesOf(after) {
		had, has := hadList[rule.subject], allowListLength(rule.Restriction) > 0
		except := ""
		if guests := slices.DeleteFunc(slices.Clone(rule.guests), rule.excludesByName); len(guests) > 0 {
			except = ", except its guests (" + humanize.AbbreviateList(guests) + "). Exclude them to deny them too"
		}
		list.addIf(has && !had, "With an allow list, %s is closed to everybody who is not on it%s.",
			rule.subject, except)
		list.addIf(had && !has, "Without an allow list, %s is open to everybody who is not excluded.", rule.subject)
	}
	return list
}

type ipVersions uint8

const (
	ipv4 ipVersions = 1 << iota
	ipv6
	bothVersions = ipv4 | ipv6
)

// versionsOf returns the versions of networks in canonical form.
func versionsOf(networks []string) (versions ipVersions) {
	for _, network := range networks {
		if strings.Contains(network, ":") {
			versions |= ipv6
		} else {
			versions |= ipv4
		}
	}
	return versions
}

// exclusions finds the networks that a pool's rules exclude, directly or through a group.
type exclusions struct {
	view   *fsm.View
	caller roles.Principal
	pool   *pools.Pool
}

// versionsOfGroup returns the versions of a group's networks. A hosted customer learns nothing about the members of the
// cluster's own groups.
func (e exclusions) versionsOfGroup(name string) ipVersions {
	group := e.view.GroupIn(e.pool, name)
	if customer := e.caller.Scope.Customer; group == nil || customer != "" && group.Customer != customer {
		return 0
	}
	return versionsOf(group.Members.GetNetworks())
}

// loophole returns the version of IP by which a desktop in an excluded network still passes a rule, or 0.
func (e exclusions) loophole(rule accessRule) ipVersions {
	var closed, excludedHere ipVersions
	for _, r := range append(slices.Clip(rule.outer), rule.Restriction) {
		excludedHere = versionsOf(r.GetExcludeNetworks())
		for _, name := range r.GetExcludeGroups() {
			excludedHere |= e.versionsOfGroup(name)
		}
		closed |= excludedHere
		if allowed := r.GetIncludeNetworks(); len(allowed) > 0 && len(allowed) == allowListLength(r) {
			closed |= bothVersions &^ versionsOf(allowed) // the allow list admits no address of the other version
		}
	}
	if excludedHere == 0 {
		return 0
	}
	return bothVersions &^ closed
}

// loopholeWarnings warns that the rules for some subjects let a desktop pass by one version of IP, the map's key.
func loopholeWarnings(subjects map[ipVersions][]string) (list Sentences) {
	const format = "Only %[1]s networks are excluded from %[3]s. A desktop in such a network still gets " +
		"a seat if it connects by %[2]s, so exclude its %[2]s network too, if it has one."
	list.addIf(len(subjects[ipv6]) > 0, format, "IPv4", "IPv6", humanize.AbbreviateList(subjects[ipv6]))
	list.addIf(len(subjects[ipv4]) > 0, format, "IPv6", "IPv4", humanize.AbbreviateList(subjects[ipv4]))
	return list
}

// newlyExcludedNetworks warns if a change leaves a rule with excluded networks of only one version of IP (rule W1).
func newlyExcludedNetworks(v *fsm.View, caller roles.Principal, before, after *fsmpb.Pool) Sentences {
	e := exclusions{v, caller, v.PoolDefinition(after.Name)}
	if e.pool == nil {
		return nil
	}
	earlier := map[string]accessRule{}
	for _, rule := range accessRulesOf(before) {
		earlier[rule.subject] = rule
	}
	subjects := map[ipVersions][]string{}
	for _, rule := range accessRulesOf(after) {
		old := earlier[rule.subject]
		isNewNetwork := func(network string) bool { return !slices.Contains(old.GetExcludeNetworks(), network) }
		isNewGroup := func(name string) bool {
			return !slices.Contains(old.GetExcludeGroups(), name) && e.versionsOfGroup(name) != 0
		}
		open := e.loophole(rule)
		if open != e.loophole(old) || slices.ContainsFunc(rule.GetExcludeNetworks(), isNewNetwork) ||
			slices.ContainsFunc(rule.GetExcludeGroups(), isNewGroup) {
			subjects[open] = append(subjects[open], rule.subject)
		}
	}
	return loopholeWarnings(subjects)
}

// AfterGroupChange warns of a new member who is no user, and if the pools that exclude the group now exclude networks
// of only one version of IP. v must include the change.
func AfterGroupChange(v *fsm.View, caller roles.Principal, change *fsmpb.GroupChanged) (list Sentences) {
	added := change.GetAdded().GetUsers()
	list = append(misplacedUser(added),
		formerNamesAdded(v, change.GetCustomer(), fsm.InGroup, change.GetGroup(), added)...)
	group := v.FindGroup(change.GetCustomer(), change.GetGroup())
	changedNetworks := len(change.GetAdded().GetNetworks()) + len(change.GetRemoved().GetNetworks())
	if group == nil || changedNetworks == 0 || len(group.Members.GetNetworks()) == 0 {
		return list
	}
	subjects := map[ipVersions][]string{}
	for _, name := range v.PoolsNaming(group) {
		if !v.CoversPool(caller, name) {
			continue
		}
		e := exclusions{v, caller, v.PoolDefinition(name)}
		isGroup := func(name string) bool { return v.GroupIn(e.pool, name) == group }
		for _, rule := range accessRulesOf(e.pool.Pool) {
			if slices.ContainsFunc(rule.GetExcludeGroups(), isGroup) {
				open := e.loophole(rule)
				subjects[open] = append(subjects[open], rule.subject)
			}
		}
	}
	return append(list, loopholeWarnings(subjects)...)
}

// Overfull warns if more seats are in use than a changed pool has.
func Overfull(change apiv1.PoolChange) (list Sentences) {
	pool := change.Pool
	list.addIf(pool.Use.Used > pool.Definition.Size && !change.Deleted,
		"Pool %s has %s in use, and grants no more until fewer than %d are.",
		pool.Definition.Name, humanize.Plural(pool.Use.Used, noun.UnitName(pool)), pool.Definition.Size)
	return list
}

// TokensOfDeletedPools warns of the tokens that name one of the deleted pools.
func TokensOfDeletedPools(after *fsm.View, deleted map[string]bool) (list Sentences) {
	var named []string
	for _, token := range after.TokensOpenTo("") {
		if i := slices.IndexFunc(token.Scope.Pools, func(pool string) bool { return deleted[pool] }); i >= 0 {
			named = append(named, token.Name+" (pool "+token.Scope.Pools[i]+")")
		}
	}
	list.addIf(named != nil, "These tokens name a deleted pool, so their programs get no seats there: %s.",
		humanize.AbbreviateList(named))
	return list
}

// FollowingEnded warns that a pool no longer grows with its contracts, unless given asked for that (rule P11).
func FollowingEnded(given *fsmpb.Pool, outcome *fsmpb.Outcome) []string {
	askedToStop := given != nil && given.Follow != nil && !given.GetFollow()
	p := poolDefinitionAfter(outcome)
	if askedToStop || p.GetFollow() || !poolDefinitionBefore(outcome).GetFollow() {
		return nil
	}
	return []string{fmt.Sprintf("With this change of its size, contracts or products, pool %[1]s no longer follows "+
		"its contracts, so purchases won't enlarge it. To undo that, run `licet pool update %[1]s --follow`.", p.Name)}
}

// poolDefinitionAfter returns the definition of the pool that a command has changed, or nil.
func poolDefinitionAfter(outcome *fsmpb.Outcome) *fsmpb.Pool {
	return outcome.GetPool().GetPool().GetPool()
}

// poolDefinitionBefore returns the definition that a command has replaced. The outcome records only the fields that
// differ, so it takes the others from the new definition.
func poolDefinitionBefore(outcome *fsmpb.Outcome) *fsmpb.Pool {
	oldFields := outcome.GetBefore().GetPool().GetPool()
	newFields := outcome.GetAfter().GetPool().GetPool()
	p := new(fsmpb.Pool)
	proto.Merge(p, poolDefinitionAfter(outcome))
	clearChanged(p.ProtoReflect(), oldFields.ProtoReflect(), newFields.ProtoReflect())
	proto.Merge(p, oldFields)
	return p
}

// clearChanged clears the fields of m that have a new value in a result of store.Difference.
func clearChanged(m, oldFields, newFields protoreflect.Message) {
	for field, value := range newFields.Range {
		if field.Message() != nil && !field.IsList() && oldFields.Has(field) {
			clearChanged(m.Mutable(field).Message(), oldFields.Get(field).Message(), value.Message())
		} else {
			m.Clear(field)
		}
	}
}

func usersOf(p *fsmpb.Pool) []string {
	users := restrictedUsers(p.GetRestriction())
	for _, product := range p.GetProducts() {
		users = append(users, restrictedUsers(product.Restriction)...)
		users = append(users, restrictedUsers(product.BorrowRestriction)...)
		for _, r := range product.Reservations {
			users = append(users, r.Users...)
		}
	}
	return users
}

// misplacedUser names the first user who looks like a domain or a network, and so would match nobody.
func misplacedUser(users []string) []string {
	const listed = "%s is listed as a user, so it matches only a login of exactly that name. "
	for _, user := range users {
		if domain, _ := names.Domain(user); domain != "" {
			return []string{fmt.Sprintf(listed+"If you mean everybody with an address at %s, list it as a domain "+
				"in the pool's rules. Use `licet pool update` with `--allow-domain` or `--deny-domain`.", user, domain)}
		}
		address, _, _ := strings.Cut(user, "/")
		if _, err := netip.ParseAddr(address); err == nil {
			return []string{fmt.Sprintf(listed+"If you mean the network, list it as one. "+
				"Use `licet group add` with `--network`.", user)}
		}
	}
	return nil
}

func restrictedUsers(r *fsmpb.Restriction) []string {
	return slices.Concat(r.GetIncludeUsers(), r.GetIncludeEmails(), r.GetExcludeUsers(), r.GetExcludeEmails())
}

// StandbyShortfall warns if the standby seats and the reservations of some products exceed their common limit.
func StandbyShortfall(limitName string, limit uint64, products ...*fsmpb.PoolProduct) (list Sentences) {
	var standby, reserved uint64
	for _, product := range products {
		for _, site := range product.Standby {
			standby += site.N
		}
		for _, r := range product.Reservations {
			reserved += r.Seats
		}
	}
	list.addIf(standby > 0 && standby+reserved > limit,
		"A site will lack standby seats: the pool asks for %d in total, but %s is %d, with %d reserved. "+
			"Ask for fewer standby seats, or make room for them.", standby, limitName, limit, reserved)
	return list
}
