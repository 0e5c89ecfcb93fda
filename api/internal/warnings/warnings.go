// Package warnings writes the sentences that tell an administrator about unexpected effects of a successful change.
// A response has them in its field "warnings", which the command line and the console show as it is.
//
// A warning must be true of a dry run too, and name only what the caller may see. If it names a command, that
// belongs in a last sentence of its own, which the console leaves out.
package warnings

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// Sentences collects warnings.
type Sentences []string

func (s *Sentences) addIf(applies bool, format string, args ...any) {
	if applies {
		*s = append(*s, fmt.Sprintf(format, args...))
	}
}

// OrNil returns the sentences for a type of the API that has to stay comparable, and so can't have a slice.
func (s Sentences) OrNil() *[]string {
	if len(s) == 0 {
		return nil
	}
	return new([]string(s))
}

// addIfAny adds a sentence in which %s stands for the items of a list, if there are any.
func (s *Sentences) addIfAny(items []string, format string) {
	s.addIf(len(items) > 0, format, strings.Join(convert.SortedSet(items), ", "))
}

// Unbound warns if a contract has no binding to the cluster (rule C6).
func Unbound(c *contracts.Contract) (list Sentences) {
	list.addIf(c.Binding == "", "This contract isn't bound to a cluster, so applications with a vendor key will "+
		"reject it. To bind it, the vendor signs it again with the id of this cluster's key. "+
		"`licet cluster keys` prints the cluster_key line to add.")
	return list
}

// OtherSigner warns if programs that work today may reject a contract because of the key that has signed it (rule C9).
// before is the view from before the contract was loaded.
func OtherSigner(before *fsm.View, c *contracts.Contract, forVendor bool) (list Sentences) {
	key := before.KeyLeftBehind(c)
	get := "Ask the vendor for"
	if forVendor {
		get = "Find"
	}
	list.addIf(key != "", "Key %s has signed this contract, so applications that have only the vendor's key %s "+
		"will reject its seats. %s the key rotation record that links the two keys, such as "+
		"vendor-spare.record. Load it with `licet contract vendor key apply FILE`.", c.Signer, key, get)
	return list
}

// Shortfalls warns of a contract's seats that nobody can use because of a pool's settings. A product in no pool is
// normal for a contract that has just been loaded.
func Shortfalls(contract string, shortfalls []apiv1.Shortfall) []string {
	var list []noun.Warning
	for _, shortfall := range shortfalls {
		if shortfall.Pool != "" && !noun.IsDeliberateShortfall(shortfall) {
			list = append(list, noun.ShortfallWarning(apiv1.Contract{ID: contract}, shortfall))
		}
	}
	return noun.Sentences(list)
}

// FullPool warns if a following pool has no room for a contract's products. name is the caller's for the contract.
func FullPool(v *fsm.View, caller roles.Principal, c *contracts.Contract, name string) []string {
	p, leftOut, limit := pooling.FullPool(&v.Tables, c)
	if p == nil || !v.CoversPool(caller, p.Name) {
		return nil
	}

	create := "`licet pool create NAME --follow --contract " + name + "`"
	if c.UsedByPool {
		create += " and a `--product` flag for each"
	}
	return []string{fmt.Sprintf("Pool %s follows its contracts, but leaves out this one's seats of %s, because %v. "+
		"Create another pool for them with %s.", p.Name, humanize.AbbreviateList(leftOut), limit, create)}
}

// AfterPutQuota warns if a site has more than its new quota, or if the quota grants nothing (rule P8).
func AfterPutQuota(quota apiv1.Share) (list Sentences) {
	list = noun.QuotaExcess(quota)
	grants := func(line apiv1.ShareLine) bool { return line.Share > 0 }
	list.addIf(!slices.ContainsFunc(quota.Lines, grants),
		"Site %s won't be able to use anything from this contract.", quota.Site)
	return list
}

// AfterCreateToken warns if a new token is of less use than the caller may expect. shortened says that it expires
// earlier than they asked for (rule R1).
func AfterCreateToken(v *fsm.View, caller roles.Principal, token apiv1.Token, shortened bool) (list Sentences) {
	if shortened && token.Expires != nil {
		list = append(list, fmt.Sprintf("The token expires at %s, because it can't outlive the token that created it.",
			token.Expires.UTC().Format(time.RFC3339)))
	}
	// That is no error, because the contract may be loaded later.
	list.addIf(token.Customer != "" && len(v.CustomerContracts(token.Customer)) == 0,
		"Customer %q has no contract, so its tokens can't access anything yet. Check the spelling. "+
			"`licet contract list` shows the customers.", token.Customer)
	return append(list, ownRole(caller, token)...)
}

// AfterRevokeToken warns a caller who revokes their own token or role. actor is their name in the audit trail.
func AfterRevokeToken(caller roles.Principal, actor string, token apiv1.Token) (list Sentences) {
	list.addIf(actor == fmt.Sprint(roles.TokenActorPrefix, token.ID), "You are signed in with this token yourself.")
	return append(list, ownRole(caller, token)...)
}

// ownRole warns if a token assigns a role to the caller.
func ownRole(caller roles.Principal, token apiv1.Token) (list Sentences) {
	list.addIf(token.Person != "" && names.Key(token.Person) == names.Key(caller.Person),
		"This is your own account. You may not be able to undo this change yourself.")
	return list
}

// This part has the warnings about blocking, unblocking and erasing a person, whose name may have several spellings.

func poolsWhere(all []*pools.Pool, passes func(*pools.Pool) bool) (list []string) {
	for _, p := range all {
		if passes(p) {
			list = append(list, p.Name)
		}
	}
	return list
}

const timeLayout = "2006-01-02 15:04 MST"

// AfterScheduling says what will keep working beyond the start of a scheduled block, because licet has granted it
// already (rule R8).
func AfterScheduling(v *fsm.View, change *fsmpb.BlockChanged, out apiv1.BlockChange, now time.Time) (list Sentences) {
	list.addIf(hasOtherBlock(v, change, out.Name),
		"Another block ends the access of %s earlier: an operator's, or that of "+
			"their login or address.", out.Name)
	// A mistyped name would go unnoticed until after the date.
	list.addIf(len(out.Instances)+len(out.Tokens) == 0 && !v.KnowsPerson(out.Name),
		"Nobody with this name has a seat, a named-user license or a token at present, and no pool or group lists "+
			"them. If you expected otherwise, check the spelling.")
	list.addKeptLeases(out.KeptLeases)
	list.addIf(len(out.Instances) > 0 && permitsEnd(v, now).After(*out.Starts), "An application that can't reach "+
		"licet from now on accepts their login until %s.", permitsEnd(v, now).Format(timeLayout))
	list.addIfAny(unmanagedSystems(v), "licet doesn't decide who can use %s. End the person's access there too.")
	list.addIf(v.Customer() == "" && !v.IsOnePerson(v.LoginDomainOf("").Address(out.Name)), ambiguousLogin)
	return list
}

const ambiguousLogin = "This login may be a different person's at each hosted customer. " +
	"To block it for only one, use `licet person block` with --customer."

// addKeptLeases describes the leases that a block can't end: borrowed seats, and those of a monitored server.
func (s *Sentences) addKeptLeases(leases []apiv1.Lease) {
	for _, l := range leases {
		s.addIf(l.Borrow, "The borrowed seat of %s on %s keeps working offline until %s, and stays counted (lease %d).",
			l.Product, l.Client, l.Ends.UTC().Format(timeLayout), l.ID)
		s.addIf(!l.Borrow, "Only the monitored server can end their seat of %s on %s.", l.Product, l.Client)
	}
}

// permitsEnd returns when the offline permits that are issued until now have expired. It rounds up, because the console
// asks for a new confirmation whenever a warning changes.
func permitsEnd(v *fsm.View, now time.Time) time.Time {
	offline := time.Duration(v.Settings().OfflineHours) * time.Hour //nolint:gosec // G115: the setting is bounded
	return now.Add(offline + time.Hour).Truncate(time.Hour).UTC()
}

// OfflineAccess says what keeps working in spite of a block. out is the API's response so far.
func OfflineAccess(v *fsm.View, change *fsmpb.BlockChanged, out apiv1.BlockChange, now time.Time) (list Sentences) {
	list.addKeptLeases(out.KeptLeases)
	kept := change.GetWithdrawn()
	if out.AtRisk != nil { // those leases wait only for a home node that is about to confirm
		kept = min(kept, contracts.Excess(change.GetLeases(), out.AtRisk.LeasesTotal))
	}
	list.addIf(kept > 0, "The seats of %s stay in use until the program has stopped. At an isolated site, "+
		"that can take until the end of the partition grace period.", humanize.Plural(kept, "lease"))
	list.addIfAny(unnamedLeases(v), "licet doesn't know who has these leases, which an isolated site granted: %s. "+
		"If the person may have one, end it with `licet lease revoke`.")
	list.addIf(len(out.Instances) > 0, "An application accepts their login until it renews its offline permit: "+
		"normally within five minutes, and by %s if it can't reach licet.", permitsEnd(v, now).Format(timeLayout))
	list.addIfAny(unmanagedSystems(v), "licet doesn't decide who can use %s. Block the person there too.")
	return list
}

// unnamedLeases returns the ids of the standby seats that are in use, and in which no block can find a person.
func unnamedLeases(v *fsm.View) (ids []string) {
	isUnknown := func(l *leases.Lease) bool { return !l.IsExternal() && !l.Withdrawn() && l.SignIn() == "" }
	filter := leases.LeaseFilter{Users: []string{pools.UnnamedUser}, Selects: isUnknown, Limit: math.MaxInt}
	for _, x := range v.Leases(filter) {
		ids = append(ids, fmt.Sprint(x.Lease.Id))
	}
	return ids
}

// unmanagedSystems names the monitored servers and the instances that decide for themselves who may use them.
func unmanagedSystems(v *fsm.View) (unmanaged []string) {
	for _, p := range v.PoolsAboutPeople() {
		if p.Monitoring != nil {
			unmanaged = append(unmanaged, "monitored server "+p.Monitoring.Server)
		}
	}
	for _, instance := range v.ListedInstances() {
		if instance.KeepsOwnAccounts {
			unmanaged = append(unmanaged, "instance "+instance.Name)
		}
	}
	return unmanaged
}

// AfterBlock says what an administrator should check after a block.
func AfterBlock(v *fsm.View, change *fsmpb.BlockChanged, name string) (list Sentences) {
	spellings := names.Spellings(name)
	list.addIf(change.GetAlready(), "%s was already blocked, so the block keeps its earlier date.", name)
	related := relatedTokens(v, change.GetTokens(), name)
	changedNothing := change.SizeVT() == 0 // an empty message has an encoded size of 0
	list.addIf(changedNothing && len(related) == 0,
		"Nobody with this name has a seat, a named-user license, a token or a "+
			"reservation at present. If you expected one, check the spelling.")
	coversAllCustomers := v.Customer() == ""
	list.addIf(changedNothing && coversAllCustomers && v.StandbyCount() > 0,
		"If an isolated site has given them a standby seat, the block ends it when the link is back.")
	list.addIf(coversAllCustomers && !v.IsOnePerson(v.LoginDomainOf("").Address(name)), ambiguousLogin)
	list.addIfAny(related, "These tokens keep working, but are named after the person or "+
		"were created by them: %s. Revoke any whose secret they know.")
	return append(list, groupWarnings(v, spellings)...)
}

// AddReach adds to a block's response whom it reaches under other names, and warns where that may be too many or too
// few. before and after are the states without and with the block.
func AddReach(out *apiv1.BlockChange, before, after *fsm.View) {
	name, customer := out.Name, after.Customer()
	domain := after.LoginDomainOf(customer)
	for _, a := range after.BlockedAccounts(names.Spellings(name)) {
		out.NamedUsers = append(out.NamedUsers, a.Name)
	}
	slices.Sort(out.NamedUsers)
	out.NamedUsers = slices.Compact(out.NamedUsers)

	hashes := convert.List(domain.Spellings(name), person.Hash)
	isThisBlock := func(b *accounts.Block) bool { return b.Customer == customer && slices.Contains(hashes, b.Hash) }
	implied := fsm.Listing{Company: customer, People: []string{person.Login(name), domain.Address(name)}}
	var missed []string
	for _, l := range slices.Concat(before.Listings(), before.UsesOfLogin(name), []fsm.Listing{implied}) {
		company := cmp.Or(customer, l.Company)
		for _, user := range l.People {
			switch {
			case person.Login(user) != person.Login(name):
			case slices.ContainsFunc(after.BlocksOn(company, l.Domain, person.Hash(user)), isThisBlock):
				out.OtherNames = append(out.OtherNames, user)
			case user == name:
				missed = append(missed, fmt.Sprintf("%s (%s)", l, l.Domain.Address(user)))
			}
		}
	}
	out.OtherNames = slices.DeleteFunc(convert.SortedSet(out.OtherNames), func(x string) bool { return x == name })

	var list Sentences
	list.addIf(domain == "" && len(out.OtherNames) > 1, "The login %s can stand for each of %s. If these are "+
		"different people, block only the leaver's address instead.", name, humanize.AbbreviateList(out.OtherNames))
	list.addIfAny(missed, "This login is somebody else's in %s, so the block doesn't apply there.")
	isBlocked := func(other string) bool { return len(after.BlocksOnUser(customer, other)) > 0 }
	list.addIfAny(slices.DeleteFunc(after.OtherNames(names.Spellings(name)), isBlocked),
		"Their user records also have these names, which you may want to block too: %s.")
	out.Warnings = slices.Concat(list, formerNames(after, name))
}

// hasOtherBlock reports whether the caller may learn that a block besides the changed one applies to a name.
func hasOtherBlock(v *fsm.View, change *fsmpb.BlockChanged, name string) bool {
	return change.GetStillBlocked() && len(v.VisibleBlocks(name)) == len(v.BlocksOnUser(v.Customer(), name))
}

// relatedTokens names the tokens that a block doesn't revoke, although the person may know their secrets.
func relatedTokens(v *fsm.View, revoked []uint64, name string) (list []string) {
	search := &traces.Search{View: v, Spellings: []string{person.Login(name)}}
	namedAfterPerson := search.TokenNames()
	for _, token := range v.Tokens(0, math.MaxInt) {
		// The block has revoked the person's own tokens, so whatever one of those created is the person's work.
		creator := v.TokenOfActor(token.CreatedBy)
		createdByPerson := creator != nil && slices.Contains(revoked, creator.ID)
		related := slices.Contains(namedAfterPerson, plain.Lower(token.Name)) || createdByPerson
		if related && !slices.Contains(revoked, token.ID) {
			list = append(list, token.Name)
		}
	}
	return list
}

// AfterUnblock says what lifting a block doesn't restore.
func AfterUnblock(v *fsm.View, change *fsmpb.BlockChanged, out apiv1.BlockChange) (list Sentences) {
	list.addIf(hasOtherBlock(v, change, out.Name),
		"Another block still applies to %s: an operator's, or that of their login or address.",
		out.Name)
	list.addIfAny(out.Instances, "They stay blocked as a named user on %s until a sync lists them, or you "+
		"unblock them there. Use `licet account unblock`.")
	if out.FormerStart != nil {
		// The block was only scheduled, so it has ended nothing.
		hashes := convert.List(v.LoginDomainOf(v.Customer()).Spellings(out.Name), person.Hash)
		isOther := func(b *accounts.Block) bool {
			return b.Customer != v.Customer() || !slices.Contains(hashes, b.Hash)
		}
		list.addIf(!slices.ContainsFunc(v.VisibleBlocks(out.Name), isOther),
			"%s is no longer due to be blocked, so any access that they have now has no end.", out.Name)
		return list
	}
	return append(list, "Any tokens and reservations that the block has ended don't come back.")
}

// blockedReservations names the blocked people in the reservations of a definition, which may be nil.
func blockedReservations(v *fsm.View, pool *fsmpb.Pool) (list Sentences) {
	isNotBlocked := func(user string) bool { return !v.IsBlockedInPool(pool, user) }
	blocked := slices.DeleteFunc(pools.Reserved(pool).Users, isNotBlocked)
	list.addIfAny(blocked, "No seats are reserved for blocked people, so licet leaves out the reservation for %s.")
	return list
}

func usersIncludePerson(users, spellings []string) bool {
	return slices.ContainsFunc(users, func(user string) bool { return slices.Contains(spellings, user) })
}

func groupsIncludePerson(v *fsm.View, p *pools.Pool, groups, spellings []string) bool {
	return slices.ContainsFunc(groups, func(name string) bool {
		group := v.GroupIn(p, name)
		isVisible := group != nil && (v.Customer() == "" || group.Customer == v.Customer())
		return isVisible && usersIncludePerson(group.Who().Users, spellings)
	})
}

// groupWarnings names the pools that reserve seats for a group of somebody who leaves.
func groupWarnings(v *fsm.View, spellings []string) (list Sentences) {
	reserves := func(p *pools.Pool) bool { return groupsIncludePerson(v, p, pools.Reserved(p.Pool).Groups, spellings) }
	list.addIfAny(poolsWhere(v.PoolsAboutPeople(), reserves),
		"Seats stay reserved for their group in pool %s. Check that it still needs them.")
	return list
}

// AfterErasure says how erasing a name changes who gets a seat or a license (rule R4).
func AfterErasure(v *fsm.View, spellings []string) (list Sentences) {
	name := names.Key(spellings[0])
	list.addIf(v.VisibleBlocks(name).InForce(v.Now.WallMs),
		"The person stays blocked, because licet keeps a hash of the name.")
	endsMs := v.VisibleBlocks(name).AccessEndsMs()
	list.addIf(endsMs != accounts.NoEnd,
		"The person's access still ends at %s, because licet keeps a hash of the name.",
		convert.Time(endsMs).Format(timeLayout))
	reserves := func(p *pools.Pool) bool { return usersIncludePerson(pools.Reserved(p.Pool).Users, spellings) }
	list.addIfAny(poolsWhere(v.PoolsAboutPeople(), reserves), "Erasing the name ends their reservation in pool %s.")
	return append(list, groupWarnings(v, spellings)...)
}

// ExclusionsByName names the pools and instances that keep a person out only as long as they have their name (rule R4).
func ExclusionsByName(v *fsm.View, spellings []string) (places []string) {
	for _, p := range v.PoolDefinitions() {
		excludes := func(user string) bool {
			who, one := pools.Excluded(p.Pool), []string{user}
			isListed := usersIncludePerson(who.Users, one) || groupsIncludePerson(v, p, who.Groups, one)
			// Without a login domain, only a block on this very name takes over all that the exclusion keeps out.
			replacesExclusion := func(b *accounts.Block) bool {
				return b.InForce(v.Now.WallMs) && (p.Domain() != "" || b.Hash == person.Hash(names.Key(user)))
			}
			return isListed && !slices.ContainsFunc(v.BlocksOnSeat(p.Pool, names.Key(user), ""), replacesExclusion)
		}
		if slices.ContainsFunc(spellings, excludes) {
			places = append(places, "pool "+p.Name)
		}
	}
	for _, user := range spellings {
		for _, instance := range instancesUnblockedByErasure(v, user) {
			places = append(places, "instance "+instance)
		}
	}
	return convert.SortedSet(places)
}

// instancesUnblockedByErasure names the instances on which only a blocked account keeps the person out. An erasure
// deletes that account, whereas a block of the person as a whole would remain.
func instancesUnblockedByErasure(v *fsm.View, name string) (instances []string) {
	for _, instance := range v.ListedInstances() {
		for _, account := range spelling.AccountsOf(v, instance.Serial, name) {
			if account.HasOwnBlock() && !v.IsBlockedAtCustomer(v.CustomerOf(instance.Contract), name) {
				instances = append(instances, instance.Name)
			}
		}
	}
	return instances
}
