package fsm

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A file or a backup names people as they were called when it was written. Before licet uses it, each name is replaced
// with the one that its owner has now, or with the placeholder of an erased person (rule R10).

// FormerName is a name whose owner has been renamed or erased.
type FormerName struct {
	// NewName is a placeholder if the person was erased. It is empty if Name is a note that names such a person.
	Name, NewName string
	// Row is the last audit row at which somebody gave up Name. Whoever has the name after that is a newcomer.
	Row uint64
	// Entries are what a list gets in place of Name. An exclusion can keep several names.
	Entries string
	// mayBeNamesake is set if only the login is the renamed person's, and no login domain says more.
	mayBeNamesake bool
}

// NameUpdater brings the names in a file or a backup up to date. It is not safe for concurrent use.
type NameUpdater struct {
	present *View
	eraser  *trail.Eraser
	// writtenAt returns the audit row at which the source wrote a name. Only later renames and erasures apply to it.
	writtenAt func(name string) uint64
	// backup and owners, which is about the present, are nil for files. Those may be newer than writtenAt says.
	backup, owners *nameOwners
	found          []FormerName
	// tokens has the results of ownersOf.
	tokens map[string][]string
}

// NameUpdaterForFiles returns a NameUpdater for configuration files. reused has the names that the files give to
// newcomers, each with the Row of its FormerName. Any other number is ignored, because it could cover later
// renames.
func (v *View) NameUpdaterForFiles(reused map[string]uint64) *NameUpdater {
	domain := v.LoginDomainOf("")
	writtenAt := func(name string) uint64 {
		row := max(reused[domain.Key(name)], reused[domain.Address(name)])
		erasure, isErasure := v.ForgottenTable.Get(row)
		isErasure = isErasure && trail.NewEraser(erasure).RowThatForgot(name, new(trail.Location)) != 0
		isRename := func(x *accounts.Rename) bool { return x.Row == row }
		if row == 0 || isErasure || slices.ContainsFunc(v.RenamesFrom("", name), isRename) {
			return row
		}
		return 0
	}
	return &NameUpdater{present: v, eraser: v.Eraser(0), writtenAt: writtenAt}
}

// NameUpdaterSince returns a NameUpdater for the names in an audit row, or in any old text if row is 0.
func (v *View) NameUpdaterSince(row uint64) *NameUpdater {
	return &NameUpdater{present: v, eraser: v.Eraser(row), writtenAt: func(string) uint64 { return row }}
}

// Follow says what has become of the owner of a name at a customer. ok is false if they still have it.
func (u *NameUpdater) Follow(customer, name string) (_ FormerName, ok bool) {
	return u.follow(peopleList{customer: customer}, name)
}

// TakeFound returns the names that were replaced since the last call, each once.
func (u *NameUpdater) TakeFound() []FormerName {
	found := lists.Distinct(u.found)
	u.found = nil
	return found
}

func (u *NameUpdater) hasNothingToDo() bool {
	return u.present.RenameTable.Len() == 0 && u.eraser.Last() == 0
}

// peopleList says how to read a list of people.
type peopleList struct {
	customer string
	// ownDomain is the login domain of the list's pool, if that overrides the company's.
	ownDomain person.Domain
	excludes  bool
	// stored has the sorted names that the cluster has in the list now.
	stored []string
}

func (u *NameUpdater) domainOf(list peopleList) person.Domain {
	return cmp.Or(list.ownDomain, u.present.LoginDomainOf(list.customer))
}

// follow says what has become of the owner of a name. ok is false if they still have it.
func (u *NameUpdater) follow(list peopleList, name string) (former FormerName, ok bool) {
	at := &trail.Location{Row: u.writtenAt(name), Customer: list.customer}
	former = u.followErasures(list, name, *at)
	isErased := former.NewName != ""

	// The first rename or erasure is that of the person who is meant, so it comes last here.
	for _, x := range slices.Backward(u.present.RenamesFrom(list.customer, name)) {
		newName, isCertain := u.newNameBy(x, list, name)
		if x.Row <= at.Row || newName == "" {
			continue
		}
		former.Row = max(former.Row, x.Row)
		if !isErased || !u.wasErasedBefore(x.Row, name, at) {
			former.NewName, former.mayBeNamesake = newName, !isCertain
		}
	}

	domain := u.domainOf(list)
	return former, former.NewName != "" && !domain.Parse(former.NewName).Is(domain.Parse(name))
}

// followErasures is follow without the renames. A customer and the whole cluster may both have erased a name.
func (u *NameUpdater) followErasures(list peopleList, name string, at trail.Location) FormerName {
	former := FormerName{Name: name}
	for {
		at.Row = u.eraser.RowThatForgot(name, &at)
		switch {
		case at.Row == 0:
			return former
		case !u.isOthersErasure(list, name, at.Row):
			former.NewName, former.Row = cmp.Or(former.NewName, u.eraser.Placeholder(name, at.Row)), at.Row
		}
	}
}

// isOthersErasure reports whether an erasure for the whole cluster has left no trace in a list of a hosted customer's
// file. The customer must not learn of it, and probably means a namesake (rule M7).
func (u *NameUpdater) isOthersErasure(list peopleList, name string, row uint64) bool {
	erasure, ok := u.present.ForgottenTable.Get(row)
	return ok && erasure.Within == nil && u.backup == nil && u.present.IsHosted(list.customer) &&
		!slices.Contains(list.stored, u.eraser.Placeholder(name, row))
}

// newNameBy returns what a rename makes of an entry, as rule R9 has it, or "" if the rename is somebody else's.
func (u *NameUpdater) newNameBy(x *accounts.Rename, list peopleList, name string) (newName string, isCertain bool) {
	// A login that the rename has replaced stays replaced if the company moves to another domain.
	domains := []person.Domain{u.present.LoginDomainOf(list.customer), person.Domain(x.LoginDomain)}
	for _, companyDomain := range domains {
		d := cmp.Or(list.ownDomain, companyDomain)
		old, entry := d.ParseHash(x.Hash), d.ParseHash(person.Hash(name))
		switch {
		case list.excludes && old.Matches(entry):
			return d.Address(x.NewName), old.Is(entry)
		case old.Is(entry):
			return spellLike(d, name, x.NewName), true
		}
	}
	return "", false
}

// wasErasedBefore is slow, because u.eraser knows only a name's last erasure. Few names are both renamed and erased.
func (u *NameUpdater) wasErasedBefore(row uint64, name string, at *trail.Location) bool {
	isEarlier := func(x *trail.Forgotten) bool { return x.Row < row }
	earlier := slices.Collect(store.RowsWhile(u.present.ForgottenTable, at.Row+1, isEarlier))
	return trail.NewEraser(earlier...).RowThatForgot(name, at) != 0
}

// update returns a list with the names that its people have now. It returns users itself if it is up to date.
func (u *NameUpdater) update(list peopleList, users []string) []string {
	if u.hasNothingToDo() {
		return users
	}

	given := lists.SortedSet(lists.Map(users, plain.Lower))
	var next []string
	foundBefore := len(u.found)
	kept := u.keptNames(list, given)
	for _, name := range given {
		former, ok := kept[name]
		if !ok {
			former, ok = u.follow(list, name)
		}
		if !ok {
			former, ok = u.predecessorOn(list, name, given)
		}
		if !ok {
			next = append(next, name)
			continue
		}
		names := u.replacements(list, former)
		if !slices.Contains(names, name) || len(lists.Difference(names, given)) > 0 {
			former.Entries = strings.Join(names, ", ")
			u.found = append(u.found, former)
		}
		next = append(next, names...)
	}

	if len(u.found) == foundBefore {
		return users
	}
	return lists.SortedSet(next)
}

// predecessorOn finds a line that was overlooked when the files gave a name to a newcomer: the newcomer would replace
// the name's previous owner in a list. Its result has no Row.
func (u *NameUpdater) predecessorOn(list peopleList, name string, users []string) (FormerName, bool) {
	domain := u.domainOf(list)
	if u.backup != nil || u.writtenAt(name) == 0 || domain.Parse(name).In(list.stored) {
		return FormerName{}, false
	}

	earlier := *u
	earlier.writtenAt = func(string) uint64 { return u.writtenAt(name) - 1 }
	former, ok := earlier.follow(list, name)
	former.Row = 0
	meansPredecessor := func(other string) bool {
		x, _ := u.follow(list, other)
		return domain.Parse(cmp.Or(x.NewName, other)).Is(domain.Parse(former.NewName))
	}
	return former, ok && domain.Parse(former.NewName).In(list.stored) && !slices.ContainsFunc(users, meansPredecessor)
}

// keptNames finds the names in a list that were former names already, which an exclusion keeps beside the new ones
// (rule R9). They mean the same person as those, even if others have had them before or since.
func (u *NameUpdater) keptNames(list peopleList, users []string) map[string]FormerName {
	if u.backup == nil && !list.excludes {
		return nil
	}

	// hadUntil says, by a person's present name, up to which audit row they had a name of the list.
	domain, hadUntil := u.domainOf(list), map[string]uint64{}
	for _, name := range users {
		former, ok := u.follow(list, name)
		if !ok {
			former = FormerName{NewName: name, Row: math.MaxUint64}
		}
		hadUntil[domain.Key(former.NewName)] = max(hadUntil[domain.Key(former.NewName)], former.Row)
	}

	kept := map[string]FormerName{}
	for _, name := range users {
		for _, x := range u.present.RenamesFrom(list.customer, name) {
			mayBeKept := x.Row > u.writtenAt(name)
			if u.backup != nil {
				mayBeKept = !mayBeKept && !u.backup.hasGivenOut(domain, name)
			}
			newName, isCertain := u.newNameBy(x, list, name)
			key := domain.Key(newName)
			if mayBeKept && isCertain && hadUntil[key] > x.Row && key != domain.Key(name) {
				kept[name] = FormerName{Name: name, NewName: newName, Row: x.Row}
			}
		}
	}
	return kept
}

// nameOwners knows which former names a state has given to somebody else.
type nameOwners struct {
	*View
	reused map[string]uint64
}

func (v *View) nameOwners() *nameOwners { return &nameOwners{v, v.ReusedNames()} }

func (o *nameOwners) hasGivenOut(domain person.Domain, name string) bool {
	return slices.ContainsFunc(domain.Spellings(name), func(spelling string) bool {
		return o.reused[spelling] != 0 || o.HasAccount(spelling)
	})
}

// replacements returns the sorted entries that stand for a former name.
func (u *NameUpdater) replacements(list peopleList, x FormerName) []string {
	domain := u.domainOf(list)
	isErased := base.IsErased(x.NewName)
	hasOld := domain.Parse(x.Name).In(list.stored)
	hasNew := !isErased && domain.Parse(x.NewName).In(list.stored)
	if u.backup == nil && hasOld && !hasNew {
		return []string{x.Name} // an administrator has given the name to a newcomer
	}

	names := []string{x.NewName}
	if list.excludes && hasNew {
		// An exclusion keeps all of a person's names, except those that an administrator has taken out.
		names = slices.DeleteFunc(slices.Clone(list.stored), func(name string) bool {
			other, _ := u.follow(list, name)
			return other.NewName != x.NewName && !domain.Parse(name).Matches(domain.Parse(x.NewName))
		})
	}
	if hasOld && hasNew || x.mayBeNamesake {
		names = append(names, x.Name)
	}
	if u.backup != nil { // unlike a file, it can't mean a newcomer
		names = slices.DeleteFunc(names, func(name string) bool {
			return !x.mayBeNamesake && domain.Key(name) != domain.Key(x.NewName) && u.owners.hasGivenOut(domain, name)
		})
	}
	return lists.SortedSet(names)
}

func (u *NameUpdater) isErased(customer, name string) bool {
	return u.eraser.RowThatForgot(name, &trail.Location{Row: u.writtenAt(name), Customer: customer}) != 0
}

// ReusedNames returns the former names that newcomers have in pools, groups and tokens, as NameUpdaterForFiles takes
// them. It looks only at the company of the view's customer, or at the cluster's own.
func (v *View) ReusedNames() map[string]uint64 {
	u := v.NameUpdaterForFiles(nil)
	if u.hasNothingToDo() {
		return nil
	}

	// An exclusion has both names of one person, which doesn't make the old one a newcomer's.
	excluded := map[string][]string{}
	for _, p := range v.PoolDefinitions() {
		who := pools.Excluded(p.Pool)
		excluded[Listing{Kind: InPool, Name: p.Name}.String()] = who.Users
		for _, name := range who.Groups {
			if g := v.GroupIn(p, name); g != nil {
				excluded[Listing{Kind: InGroup, Name: g.Name}.String()] = g.Who().Users
			}
		}
	}

	reused := map[string]uint64{}
	for _, l := range v.Listings() {
		for _, name := range l.People {
			former, ok := u.follow(peopleList{customer: l.Company, ownDomain: l.Domain}, name)
			isExcluded := func(x *accounts.Rename) bool {
				return !base.IsErased(x.NewName) && l.Domain.Parse(x.NewName).In(excluded[l.String()])
			}
			isOwn := l.Company == v.CompanyOf(v.OnlyCustomer)
			if ok && isOwn && !slices.ContainsFunc(v.RenamesFrom(l.Company, name), isExcluded) {
				reused[name] = former.Row
			}
		}
	}
	return reused
}
