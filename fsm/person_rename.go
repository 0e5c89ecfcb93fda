package fsm

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// A rename gives one company's person a new name (rule R9). What grants them access moves to the new name, if it is
// certainly theirs. What denies them access gets the new name in addition, if it matches the old one at all.

// maxFormerUsers is how many earlier names of its user a token remembers.
const maxFormerUsers = 4

// renaming is a RenamePerson command as one view of the state sees it.
type renaming struct {
	before  *View // limited to the command's customer
	company string
	domain  person.Domain
	// oldNames are the spellings of the old name. With a login domain, they and newName are addresses.
	oldNames []string
	newName  string
}

func (v *View) renamingOf(cmd *fsmpb.RenamePerson) *renaming {
	domain := v.LoginDomainOf(cmd.Customer)
	resolve := func(name string) string { return domain.Address(plain.Lower(name)) }
	return &renaming{
		before: v.ForCustomer(cmd.Customer), company: v.CompanyOf(cmd.Customer), domain: domain,
		oldNames: lists.Map(append([]string{cmd.User}, cmd.Users...), resolve), newName: resolve(cmd.NewName),
	}
}

func (r *renaming) owns(customer string) bool { return r.before.CompanyOf(customer) == r.company }

func (r *renaming) isOld(d person.Domain, name string) bool {
	parsed := d.Parse(plain.Lower(name))
	return slices.ContainsFunc(r.oldNames, func(old string) bool { return d.Parse(old).Is(parsed) })
}

// isListed reports whether an entry of a sorted list matches a name.
func (r *renaming) isListed(d person.Domain, name string, users ...string) bool {
	return r.before.ParseName(d, name).In(users)
}

// spellLike returns a new name for an entry of a list. A login stays a login, if the new name has one.
func spellLike(d person.Domain, entry, newName string) string {
	if person.IsAddress(entry) {
		return d.Address(newName)
	}
	return d.Key(newName)
}

// renameIn returns a sorted list of users as the rename leaves it.
func (r *renaming) renameIn(d person.Domain, users []string, excludes bool) []string {
	if !slices.ContainsFunc(r.oldNames, func(old string) bool { return r.isListed(d, old, users...) }) {
		return users
	}
	if excludes {
		if r.isListed(d, r.newName, users...) {
			return users
		}
		return lists.Union(users, []string{d.Address(r.newName)})
	}
	return lists.SortedSet(lists.Map(users, func(entry string) string {
		if r.isOld(d, entry) {
			return spellLike(d, entry, r.newName)
		}
		return entry
	}))
}

// wideHeirs returns the new name's entries in the list next, if the old name was wide in the list old (rule W1).
func (r *renaming) wideHeirs(d person.Domain, wide person.Wide, old, next []string) []string {
	if !slices.ContainsFunc(old, func(entry string) bool { return r.isOld(d, entry) && wide.Has(entry) }) {
		return nil
	}
	isNew := func(entry string) bool { return d.Parse(entry).Is(d.Parse(r.newName)) }
	return slices.Collect(lists.Where(slices.Values(next), isNew))
}

// tokens returns the person's tokens.
func (r *renaming) tokens() []*tokens.Token {
	return slices.DeleteFunc(r.before.tokensInView(), func(x *tokens.Token) bool {
		owner := r.before.ownerOf(x, r.before.OnlyCustomer)
		return !r.isOld(r.domain, owner) || !r.owns(r.before.locationOfToken(x).Customer)
	})
}

// authoriseRename denies a rename that would change a token which the principal could not have created. Whoever may
// block a company's people may also change its pools, groups and named users.
func (v *View) authoriseRename(p roles.Principal, cmd *fsmpb.RenamePerson) (AuthResult, string) {
	for _, x := range v.renamingOf(cmd).tokens() {
		t := target{right: roles.MayManageTokens, customer: x.Scope.Customer}
		if x.Person != "" {
			t.newToken = x
		}
		if result, _ := v.authoriseTarget(p, t); result != Granted {
			return Denied, "the person has a token or a role that only an operator can change"
		}
		if x.Person != "" && p.ExpiryMs != 0 && (x.ExpiryMs == 0 || x.ExpiryMs > p.ExpiryMs) {
			return Denied, "a token that expires can't give a role that outlives it to a new name"
		}
	}
	return Granted, ""
}

func (s *State) renamePerson(cmd *fsmpb.RenamePerson) (fsmpb.Result, *fsmpb.Refusal) {
	r := s.View().renamingOf(cmd)
	err := cmp.Or(
		checkPersonName(cmd.User, cmd.Users),
		plain.CheckLine("new name", cmd.NewName),
		plain.CheckLine("new name", r.newName),
		plain.ErrorIf(base.IsErased(r.newName), "new name: it stands for an erased name"),
		plain.ErrorIf(r.isOld(r.domain, r.newName), "new name: it is only another spelling of the present name"),
		s.checkCustomerExists(cmd.Customer))
	if err != nil {
		return nil, refusals.BadInput(err)
	}

	// Any step can be refused, so try them all on a copy first.
	trial := s.View().Fork()
	trial.Command, trial.Actor = s.Command, s.Actor
	result, refusal := r.apply(trial)
	// A repeated rename changes nothing, and succeeds.
	changes := refusal != nil || HasRenamed(result) || r.hasBothAccounts()
	where := r.otherPerson()
	isOnePerson := where == "" || cmd.SamePerson
	if changes && !isOnePerson {
		return nil, refusals.New(refusals.PersonExists, "user", r.newName, "what", where)
	}
	if changes && r.escapesOperatorsBlock() {
		return nil, refusals.New(refusals.RenameNeedsOperator, "user", r.oldNames[0])
	}
	if refusal != nil {
		return nil, refusal
	}

	result, _ = r.apply(s)
	r.renameInUses(s)
	if isOnePerson && s.HasRule(rules.RenamesLast) {
		r.remember(s, changes)
	}
	result.User, result.NewName, result.Customer = r.oldNames[0], r.newName, cmd.Customer
	return &fsmpb.Outcome_Renamed{Renamed: result}, nil
}

// remember stores the rename for rule R10. It does so even if nothing has the old name now, because a file or a backup
// may have it.
func (r *renaming) remember(s *State, changes bool) {
	customer, oldName := r.before.OnlyCustomer, r.oldNames[0]
	isRepeated := func(x *accounts.Rename) bool { return x.NewName == r.newName }
	if !changes && slices.ContainsFunc(s.RenamesFrom(customer, oldName), isRepeated) {
		return
	}

	for _, x := range s.RenamesOf(customer) {
		if r.isOld(r.domain, x.NewName) {
			next := store.Clone(x.RenameRecord)
			next.NewName = r.newName
			s.accounts().SetRename(next)
		}
	}
	s.accounts().SetRename(&fsmpb.RenameRecord{
		Row: s.Counters.LastAuditRow + 1, Customer: customer, Hash: person.Hash(oldName), NewName: r.newName,
		LoginDomain: string(r.domain),
	})
	s.accounts().KeepLatestRenames(customer, blockLimit(customer))
}

// HasRenamed reports whether a rename has changed anything. x may be nil.
func HasRenamed(x *fsmpb.PersonRenamed) bool {
	return x != nil && (len(x.Pools)+len(x.Groups)+len(x.Tokens)+len(x.Instances) > 0 || x.Blocked)
}

// otherPerson says where somebody else seems to have the new name, or returns "".
func (r *renaming) otherPerson() string {
	v := r.before
	wasOld := func(name string) bool { return r.isOld(r.domain, name) }
	if slices.ContainsFunc(v.FormerNames(r.domain.Spellings(r.newName)), wasOld) && !r.hasBothAccounts() {
		return "" // a directory has renamed the person already
	}

	wasTheirs := func(x *accounts.Rename) bool { return x.Hash == person.Hash(r.newName) && wasOld(x.NewName) }
	if slices.ContainsFunc(v.RenamesFrom(v.OnlyCustomer, r.newName), wasTheirs) &&
		!v.nameOwners().hasGivenOut(r.domain, r.newName) {
		return "" // the person takes a former name back, which their exclusions and blocks have kept
	}

	for _, l := range slices.Concat(v.UsesOfLogin(r.newName), v.Listings()) {
		isOther := func(entry string) bool {
			return l.Domain.Parse(entry).Is(l.Domain.Parse(r.newName)) ||
				r.isListed(l.Domain, r.newName, entry) && !r.isListed(l.Domain, r.oldNames[0], entry)
		}
		hasNewName := l.Company == r.company && r.isListed(l.Domain, r.newName, l.People...)
		if hasNewName && slices.ContainsFunc(l.People, isOther) {
			if l.Kind == InToken {
				return "a token" // its name may be the person's, which an erasure would miss here
			}
			return l.String()
		}
	}
	oldBlocks := v.BlocksOnUser(v.OnlyCustomer, r.oldNames[0])
	isOthers := func(b *accounts.Block) bool { return !slices.Contains(oldBlocks, b) }
	if slices.ContainsFunc(v.VisibleBlocks(r.newName), isOthers) {
		return "a block"
	}
	return ""
}

// escapesOperatorsBlock reports whether the cluster blocks a customer's user only under their old name.
func (r *renaming) escapesOperatorsBlock() bool {
	customer := r.before.OnlyCustomer
	isForeign := func(b *accounts.Block) bool { return b.Customer != customer }
	return slices.ContainsFunc(r.before.BlocksOnUser(customer, r.oldNames[0]), isForeign) &&
		!slices.ContainsFunc(r.before.BlocksOnUser(customer, r.newName), isForeign)
}

// accountsNamed returns an instance's named users with any of the names.
func (r *renaming) accountsNamed(i *accounts.Instance, names ...string) (list []*accounts.Account) {
	for _, name := range r.domain.Spellings(names...) {
		a, ok := r.before.AccountTable.Get(accounts.AccountKey(i.Serial, name))
		if ok && r.owns(r.before.CustomerOf(i.Contract)) {
			lists.AddOnce(&list, a)
		}
	}
	return list
}

// hasBothAccounts reports whether an instance has a named user for each name. The old one may then be a newcomer.
func (r *renaming) hasBothAccounts() bool {
	return slices.ContainsFunc(r.before.ListedInstances(), func(i *accounts.Instance) bool {
		return r.accountsNamed(i, r.oldNames...) != nil && r.accountsNamed(i, r.newName) != nil
	})
}

func (r *renaming) apply(s *State) (*fsmpb.PersonRenamed, *fsmpb.Refusal) {
	result := new(fsmpb.PersonRenamed)
	for _, step := range []func(*State, *fsmpb.PersonRenamed) *fsmpb.Refusal{
		r.renameInPools, r.renameInGroups, r.renameTokens, r.renameAccounts, r.renameBlocks,
	} {
		if refusal := step(s, result); refusal != nil {
			return nil, refusal
		}
	}
	return result, nil
}

func (r *renaming) renameInPools(s *State, result *fsmpb.PersonRenamed) *fsmpb.Refusal {
	var changed []*pools.Pool
	for _, p := range r.before.PoolDefinitions() {
		if p.Deleting || len(p.People()) == 0 || !r.owns(s.CustomerOf(p.Contract)) {
			continue
		}
		next := store.Edit(p)
		next.Pool = store.Clone(p.Pool)
		next.Revision = s.Counters.LastAuditRow + 1 // the number of this command's audit row
		err := pools.EditUsers(next.Pool, func(which pools.UserList, users []string) []string {
			return r.renameIn(p.Domain(), users, which.Excludes)
		})
		if proto.Equal(p.Pool, next.Pool) {
			continue
		}
		if err != nil {
			return refusals.BadInput(err)
		}
		old, admitted := pools.AdmittedPeople(p.Pool), pools.AdmittedPeople(next.Pool)
		next.Wide = s.WideAfter(p.Wide, old, admitted).With(r.wideHeirs(p.Domain(), p.Wide, old, admitted))
		changed = append(changed, next)
		addIfRoom(&result.Pools, p.Name)
	}
	result.Tickets += s.replaceAccessRules(changed...)
	return nil
}

func (r *renaming) renameInGroups(s *State, result *fsmpb.PersonRenamed) *fsmpb.Refusal {
	// A group keeps the old name if a pool excludes it, or takes the old login for a namesake at its own domain.
	keepsOld := map[*groups.Group]bool{}
	login := r.domain.Key(r.oldNames[0])
	for _, p := range r.before.PoolDefinitions() {
		excluded := pools.Excluded(p.Pool).Groups
		for _, who := range pools.WhosOf(p.Pool) {
			for _, name := range who.Groups {
				g := r.before.GroupIn(p, name)
				_, hasLogin := slices.BinarySearch(g.Who().Users, login)
				keepsOld[g] = keepsOld[g] || slices.Contains(excluded, name) || hasLogin && !r.isOld(p.Domain(), login)
			}
		}
	}

	for _, g := range r.before.Groups("", math.MaxInt) {
		old := g.Who().Users
		next := r.renameIn(r.domain, old, keepsOld[g])
		if slices.Equal(old, next) {
			continue
		}
		changed, refusal := s.seats().ChangeGroupWidely(&fsmpb.ChangeGroup{
			Group: g.Name, Customer: g.Customer,
			Add:    &fsmpb.Members{Users: lists.Difference(next, old)},
			Remove: &fsmpb.Members{Users: lists.Difference(old, next)},
		}, r.wideHeirs(r.domain, g.Wide(), old, next))
		if refusal != nil {
			return refusal
		}
		result.Tickets += (&fsmpb.Outcome{Result: changed}).GetGroup().GetTicketsTotal()
		addIfRoom(&result.Groups, g.Name)
	}
	return nil
}

func (r *renaming) renameTokens(s *State, result *fsmpb.PersonRenamed) *fsmpb.Refusal {
	for _, token := range r.tokens() {
		next := store.Edit(token)
		name := spellLike(r.domain, r.before.ownerOf(token, r.before.OnlyCustomer), r.newName)
		switch {
		case token.Person != "":
			if other := s.TokenOfPerson(name); other != nil {
				return refusals.New(refusals.PersonHasRole, "user", other.Person, "token", other.ID)
			}
			next.Person = name
		case token.Scope.User != "":
			next.Scope.User = name
			former := append([]string{person.Hash(token.Scope.User)}, token.FormerUsers...)
			next.FormerUsers = former[:min(len(former), maxFormerUsers)]
		case signed.CheckName("name", name) == nil:
			next.Name = name
		default:
			continue // the token is only named after the person, and its name can't be an address
		}
		s.tokens().SetToken(next)
		addIfRoom(&result.Tokens, token.ID)
	}
	return nil
}

func (r *renaming) renameAccounts(s *State, result *fsmpb.PersonRenamed) *fsmpb.Refusal {
	if r.hasBothAccounts() {
		return nil
	}
	for _, i := range r.before.ListedInstances() {
		// If an instance has the person under two spellings, the second stays for the administrator to delete.
		if found := r.accountsNamed(i, r.oldNames...); len(found) > 0 {
			old := found[0].Name
			name := spellLike(r.domain, old, r.newName)
			cmd := &fsmpb.RenameAccount{Serial: i.Serial, Name: old, NewName: name, KeepId: true}
			if _, refusal := s.accounts().RenameAccount(cmd); refusal != nil {
				return refusal
			}
			addIfRoom(&result.Instances, i.Serial)
		}
	}
	return nil
}

// renameBlocks gives the new name the old one's blocks, and applies its blocks to what the other steps have renamed.
func (r *renaming) renameBlocks(s *State, result *fsmpb.PersonRenamed) *fsmpb.Refusal {
	customer := r.before.OnlyCustomer
	for _, old := range s.BlocksOnUser(customer, r.oldNames[0]) {
		if old.Customer != customer || slices.Contains(s.BlocksOnUser(customer, r.newName), old) {
			continue
		}
		copied, refusal := r.copyBlock(s, old)
		if refusal != nil {
			return refusal
		}
		result.Blocked = copied || result.Blocked
	}

	for _, b := range s.BlocksOnUser(customer, r.newName) {
		pass := &blockPass{State: s, customer: b.Customer, hashes: []string{b.Hash}, result: new(fsmpb.BlockChanged)}
		if refusal := pass.checkAddedBlock(r.newName); refusal != nil {
			return refusal
		}
		if b.Scheduled() {
			pass.blockAccounts()
			continue
		}
		if refusal := pass.revokeTokens(); refusal != nil {
			return refusal
		}
		pass.enforce()
	}
	return nil
}

// copyBlock blocks the new name like the old one, unless it is blocked as early, and reports whether it has done so.
func (r *renaming) copyBlock(s *State, old *accounts.Block) (bool, *fsmpb.Refusal) {
	pass := &blockPass{State: s, customer: old.Customer}
	name, present := pass.findBlock(r.newName)
	hash := person.Hash(name)
	r.linkBlocks(pass, old, hash)
	isBlockedAsEarly := present != nil && (!present.Scheduled() || present.StartsMs <= old.FromMs())
	if present != nil && present.ByOperator != old.ByOperator && old.Customer != "" && s.HasRule(rules.RenamesLast) {
		// A name has one block. The operator's can stand for both, unless it starts later.
		operators, customers := old, present
		if present.ByOperator {
			operators, customers = present, old
		}
		if operators.Scheduled() && customers.InForce(operators.StartsMs-1) {
			return false, refusals.BadInput(errors.New("one of the names has an operator's block, and the other an " +
				"earlier one that the customer may lift; lift or move one of them first"))
		}
		isBlockedAsEarly = present.ByOperator
	}
	if isBlockedAsEarly {
		return false, nil
	}

	s.accounts().SetBlock(&fsmpb.BlockRecord{
		Hash: hash, User: name, Customer: old.Customer, SinceMs: old.SinceMs, StartsMs: old.StartsMs,
		ByOperator: old.ByOperator || present != nil && present.ByOperator, FormerDomains: old.FormerDomains,
		PersonIds: old.PersonIds, KeptInPools: old.KeptInPools, Exact: old.Exact && (present == nil || present.Exact),
	})
	return true, nil
}

// linkBlocks ties the blocks on the person's earlier names to the hash of the new one.
func (r *renaming) linkBlocks(pass *blockPass, old *accounts.Block, hash string) {
	if !slices.Contains(r.hashesOfOldName(), old.Hash) {
		return // the block may be a namesake's
	}
	for _, b := range append(pass.blocksOnFormerNames(old.Hash), old) {
		linked := store.Clone(b.BlockRecord)
		linked.RenamedTo = hash
		pass.accounts().SetBlock(linked)
	}
}

func (r *renaming) hashesOfOldName() []string {
	return lists.Map(r.domain.Spellings(r.oldNames...), person.Hash)
}
