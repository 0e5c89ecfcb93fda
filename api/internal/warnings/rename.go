package warnings

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

func hasSpentUses(v *fsm.View, company, user string) bool {
	for day := range v.Uses.Days(company, time.UnixMilli(0), v.Clock().Wall().Add(time.Millisecond)) {
		if day.Customer == company && day.User == user {
			return true
		}
	}
	return false
}

// AfterRename says what a rename leaves to do (rule R9). v must include the change.
func AfterRename(v *fsm.View, caller roles.Principal, x *fsmpb.PersonRenamed) (list Sentences) {
	oldName, newName := x.GetUser(), x.GetNewName()
	domain, company := v.LoginDomainOf(v.Customer()), v.CompanyOf(v.Customer())
	old := domain.Parse(oldName)
	unchanged := !fsm.HasRenamed(x) && !hasSpentUses(v, company, newName)
	list.addIf(unchanged,
		"There is nothing to rename for %s. Unless they are renamed already, check the spelling.", oldName)
	isThis := func(r *accounts.Rename) bool { return r.NewName == newName }
	list.addIf(unchanged && slices.ContainsFunc(v.RenamesFrom(v.Customer(), oldName), isThis),
		"In configuration files and backups, licet reads %s as %s from now on.", oldName, newName)
	list.addIf(unchanged && v.Customer() == "" && v.HostsCustomers(),
		"A hosted customer's user is renamed only for that customer. "+
			"Use `licet person rename` with --customer.")

	var seats, rest []string
	for _, l := range fsm.LeftBehind(slices.Concat(v.Listings(), v.UsesOfLogin(oldName)), company, oldName, newName) {
		if l.Kind == fsm.InSeat {
			seats = append(seats, l.Name)
		} else {
			matches := func(name string) bool { return l.Domain.Parse(name).Matches(l.Domain.Parse(oldName)) }
			rest = append(rest, entriesWhere([]fsm.Listing{l}, matches)...)
		}
	}
	list.addIfAny(rest, "These names may be somebody else's, so they stay: %s. Change any that are this person's.")
	list.addIfAny(seats, "Their seats and queued requests in pool %s count under the old name until they end.")
	lacksOld := func(name string) bool { return !old.In(v.FindGroup(v.Customer(), name).Who().Users) }
	list.addIfAny(slices.DeleteFunc(slices.Clone(x.GetGroups()), lacksOld), "Group %s has both names now. "+
		"A group keeps the old one if a pool excludes the group, or if the login may be somebody else's.")
	isOwnBlock := func(b *accounts.Block) bool { return b.Customer == v.Customer() && b.InForce(v.Now.WallMs) }
	list.addIf(!x.GetBlocked() && slices.ContainsFunc(v.BlocksOnUser(v.Customer(), newName), isOwnBlock),
		"%s is blocked, so the renamed tokens and reservations end.", newName)
	list.addIf(len(x.GetTokens()) > 0 && old.Is(domain.Parse(names.Key(caller.Person))),
		"This is your own account. You have your role only when you sign in under the new name.")
	return list
}

// FormerNames returns those of a pool's or group's new names that were a renamed or erased person's, and that nobody
// else has yet (rule R10). v must include the change.
func FormerNames(v *fsm.View, customer, kind, object string, added []string) (list []string) {
	if len(added) == 0 {
		return nil
	}

	company := v.CompanyOf(customer)
	updater := v.NameUpdaterSince(0)
	v = v.ForCustomer(company)
	others := sync.OnceValue(func() []fsm.Listing {
		return slices.DeleteFunc(v.Listings(), func(l fsm.Listing) bool { return l.Kind == kind && l.Name == object })
	})
	for _, name := range added {
		x, ok := updater.Follow(customer, name)
		switch {
		case !ok, slices.ContainsFunc(v.LoginDomainOf(customer).Spellings(name), v.HasAccount):
		case base.IsErased(x.NewName) && fsm.LeftBehind(others(), company, name, "") == nil:
			list = append(list, name+" (erased)")
		case !base.IsErased(x.NewName) && fsm.LeftBehind(others(), company, name, x.NewName) == nil:
			list = append(list, name+" (now "+x.NewName+")")
		}
	}
	return list
}

func formerNamesAdded(v *fsm.View, customer, kind, object string, added []string) (list Sentences) {
	list.addIfAny(FormerNames(v, customer, kind, object, added),
		"These were other people's names: %s. Take them out again, unless they are newcomers'.")
	return list
}

// formerNamesInPool leaves out the exclusions, which are meant to keep former names.
func formerNamesInPool(v *fsm.View, before, after *fsmpb.Pool) Sentences {
	peopleOf := func(p *fsmpb.Pool) groups.Who {
		return groups.Who{Users: groups.NormaliseList((&pools.Pool{Pool: cmp.Or(p, new(fsmpb.Pool))}).People())}
	}
	added := peopleOf(after).Without(peopleOf(before)).Without(pools.Excluded(cmp.Or(after, new(fsmpb.Pool))))
	return formerNamesAdded(v, v.CustomerOf(after.GetContract()), fsm.InPool, after.GetName(), added.Users)
}

// maxRenamesNamed is how many of a sync's renamed users get a warning of their own.
const maxRenamesNamed = 50

// AfterSync says what still has the old names of the users whom a sync has renamed. A sync doesn't change those
// objects, and names them only to a caller who could.
func AfterSync(v *fsm.View, caller roles.Principal, serial uint64, renames []*fsmpb.RenameAccount) (list Sentences) {
	instance, refusal := v.Instance(serial)
	if refusal != nil {
		return nil
	}
	company := v.CompanyOf(v.CustomerOf(instance.Contract))
	v = v.ForCustomer(company)
	listings := v.Listings()

	affected := 0
	for _, r := range renames {
		oldName, newName := names.Key(r.Name), names.Key(r.NewName)
		places := convert.List(fsm.LeftBehind(listings, company, oldName, newName), fsm.Listing.String)
		if len(v.BlocksOnUser(company, oldName)) > len(v.BlocksOnUser(company, newName)) {
			places = append(places, "a block")
		}
		if len(places) == 0 {
			continue
		}
		if caller.DenialReason(roles.MayBlockPeople) != "" || caller.Scoped() && company == "" {
			places = []string{"rules, groups, tokens or blocks that an administrator manages"}
		}
		advice := "Use `" + renameCommand(company, oldName, newName) + "`."
		if len(spelling.AccountsOf(v, serial, oldName)) > 0 && len(spelling.AccountsOf(v, serial, newName)) > 0 {
			advice = "Another user is called " + oldName + " now, so check whom each of these should name."
		}
		affected++
		list.addIf(affected <= maxRenamesNamed, "The old name of %s is still in %s. %s",
			newName, humanize.AbbreviateList(places), advice)
	}
	list.addIf(affected > maxRenamesNamed, "The old names of %d more users are still in use too. "+
		"The sync's audit entry lists the renamed users.", affected-maxRenamesNamed)
	return list
}

// formerNames says what a block misses, because it is still under an earlier name of the person.
func formerNames(v *fsm.View, name string) (list Sentences) {
	company := v.CompanyOf(v.Customer())
	spellings := v.LoginDomainOf(company).Spellings(names.Spellings(name)...)
	for _, former := range convert.SortedSet(v.FormerNames(spellings)) {
		if v.HasAccount(former) || len(v.BlocksOnUser(v.Customer(), former)) > 0 {
			continue
		}
		found := fsm.LeftBehind(slices.Concat(v.Listings(), v.UsesOfLogin(former)), company, former, name)
		where := ""
		if len(found) > 0 {
			places := convert.SortedSet(convert.List(found, fsm.Listing.String))
			where = ", which is still in " + humanize.AbbreviateList(places)
		}
		list.addIf(true, "The block doesn't reach their former name %s%s. Block that name too, unless it is somebody "+
			"else's now.", former, where)
	}
	return list
}

func renameCommand(company, oldName, newName string) string {
	command := "licet person rename " + humanize.ShellQuote(oldName) + " " + humanize.ShellQuote(newName)
	if company != "" {
		command += " --customer " + humanize.ShellQuote(company)
	}
	return command
}
