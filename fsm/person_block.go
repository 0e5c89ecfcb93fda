package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// When Ann leaves the company, an administrator blocks her, in the whole cluster or for one customer. She loses her
// seats, her API tokens and her named-user accounts. The state has one block record for each spelling of her name, such
// as ann and ann@example.com.
//
// A block can be scheduled, as for a contractor. It applies from its date on, because every check compares that with
// the time, and an Expire command then takes away what the person still has (rule R8).

// Limits for blocked names. Each spelling of a name counts.
const (
	// maxClusterBlocks limits the blocks that apply to the whole cluster.
	maxClusterBlocks = 100_000
	// MaxCustomerBlocks limits the blocks of each customer.
	MaxCustomerBlocks = 2000
	// maxSpellings bounds the other spellings in one BlockPerson.
	maxSpellings = 16
)

// blockLimit returns how many blocks a customer, or the cluster, can have. It remembers as many renames.
func blockLimit(customer string) int {
	if customer == "" {
		return maxClusterBlocks
	}
	return MaxCustomerBlocks
}

// blockPerson blocks a person now or from a date, or lifts the block (rules R7, R8).
func (s *State) blockPerson(cmd *fsmpb.BlockPerson) (fsmpb.Result, *fsmpb.Refusal) {
	err := cmp.Or(
		checkPersonName(cmd.User, cmd.Users),
		plain.ErrorIf(cmd.StartsMs < 0 || cmd.StartsMs > base.MaxDateMs, "starts: it is not between 1970 and 9900"),
		plain.ErrorIf(cmd.StartsMs != 0 && cmd.Lift, "starts: a block can only be lifted at once"))
	if !cmd.Lift {
		err = cmp.Or(err, s.checkCustomerExists(cmd.Customer))
	}
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	// Refuse a sender who is blocked, because their node may not know of that block yet. Without this check, two
	// administrators could lock each other out.
	if sender := s.Command.GetActorName(); s.IsBlockedAtCustomer(s.Command.GetCustomer(), sender) {
		return nil, refusals.New(refusals.PersonBlocked, "user", sender)
	}
	pass := &blockPass{State: s, customer: cmd.Customer, result: new(fsmpb.BlockChanged)}
	pass.spellings = groups.NormaliseList(append([]string{cmd.User}, cmd.Users...))
	user, old := pass.findBlock(plain.Lower(cmd.User))
	if old != nil && old.Scheduled() {
		pass.result.FormerStartsMs = old.StartsMs
	}
	before := s.View() // the checks of a block need its records, so a refusal rolls the tables back
	var refusal *fsmpb.Refusal
	switch {
	case cmd.Lift:
		refusal = pass.liftBlock(user, old)
	case cmd.StartsMs == 0:
		refusal = pass.addBlock(user, old)
	default:
		refusal = pass.scheduleBlock(user, old, cmd.StartsMs)
	}
	if refusal != nil {
		s.copyFrom(&before.tables)
		return nil, refusal
	}
	return &fsmpb.Outcome_Block{Block: pass.result}, nil
}

func checkPersonName(name string, spellings []string) error {
	return cmp.Or(
		plain.CheckLine("name", name),
		plain.ErrorIf(base.IsErased(name), "name: it stands for an erased name; use the person's real name"),
		plain.CheckRange("number of spellings", uint64(len(spellings)), 0, maxSpellings),
		plain.CheckEach("spellings", spellings, plain.CheckLine),
	)
}

func (t *tables) checkCustomerExists(customer string) error {
	return plain.ErrorIf(customer != "" && len(t.CustomerContracts(customer)) == 0,
		"customer: no contract has the customer %.80q", customer)
}

// blocksOnFormerNames returns the blocks that a rename has tied to that of a person's present name (rule R9).
func (b *blockPass) blocksOnFormerNames(hash string) []*accounts.Block {
	isFormer := func(x *accounts.Block) bool { return x.RenamedTo == hash && x.Hash != hash && !b.needsOperator(x) }
	return slices.Collect(lists.Where(store.RowsWithPrefix(b.BlockTable, accounts.BlockKey(b.customer, "")), isFormer))
}

// findBlock returns a person's block, or nil, and the name under which it is stored. With a login domain, that may be
// their address in place of their login, or the other way round. The pass then continues under that name.
func (b *blockPass) findBlock(user string) (string, *accounts.Block) {
	domain := b.LoginDomainOf(b.customer)
	asGiven := func(name string) string { return name }
	for _, spell := range []func(string) string{asGiven, domain.Key, domain.Address} {
		if block, ok := b.BlockTable.Get(b.blockKey(spell(user))); ok {
			b.spellings = lists.Map(b.spellings, spell)
			return spell(user), block
		}
	}
	return user, nil
}

// BlockedAccounts returns the named users whom a stored block on a person reaches. The first spelling is the main one.
func (v *View) BlockedAccounts(spellings []string) []*accounts.Account {
	pass := &blockPass{State: v.Fork(), customer: v.OnlyCustomer, spellings: spellings, result: new(fsmpb.BlockChanged)}
	pass.findBlock(spellings[0])
	return pass.coveredAccounts()
}

// blockKey returns the key in BlockTable for one spelling of the name.
func (b *blockPass) blockKey(name string) string {
	return accounts.BlockKey(b.customer, person.Hash(name))
}

// blockKeys returns the keys in BlockTable for all spellings and hashes of the pass.
func (b *blockPass) blockKeys() []string {
	keyOf := func(hash string) string { return accounts.BlockKey(b.customer, hash) }
	return append(lists.Map(b.spellings, b.blockKey), lists.Map(b.hashes, keyOf)...)
}

// addBlock stores a block and enforces it. old is the person's present block, or nil. If that is in force already, the
// records keep its time.
func (b *blockPass) addBlock(user string, old *accounts.Block) *fsmpb.Refusal {
	record := &fsmpb.BlockRecord{SinceMs: b.Now.WallMs}
	if old != nil && !old.Scheduled() {
		record.SinceMs = old.SinceMs
		b.result.Already = true
	}
	b.storeBlockRecords(user, record, old)
	if refusal := b.checkAddedBlock(user); refusal != nil {
		return refusal
	}
	if refusal := b.revokeTokens(); refusal != nil {
		return refusal
	}
	b.enforce()
	return nil
}

// scheduleBlock stores a block that starts later, or moves its date. It never ends a block that is in force, and a
// customer can't postpone an operator's. The result lists the person's instances, and the borrows that last too long.
func (b *blockPass) scheduleBlock(user string, old *accounts.Block, startsMs int64) *fsmpb.Refusal {
	timeText := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
	isBlocked := old != nil && old.InForce(b.Now.WallMs)
	switch {
	case startsMs <= b.Now.WallMs && isBlocked:
		b.result.Already = true // a script may repeat its command after the date
		return nil
	case startsMs <= b.Now.WallMs:
		return refusals.BadInput(fmt.Errorf("the block would start in the past, at %s; choose a later time, or "+
			"leave it out to block the person now", timeText(startsMs)))
	case isBlocked, old != nil && startsMs > old.StartsMs && b.needsOperator(old):
		return refusals.New(refusals.BlockExists, "user", user, "since", timeText(old.FromMs()))
	}
	b.storeBlockRecords(user, &fsmpb.BlockRecord{StartsMs: startsMs}, old)
	if refusal := b.checkAddedBlock(user); refusal != nil {
		return refusal
	}
	// Find out now whether the tokens can be revoked, while somebody is there to be told. The result lists them.
	trial := *b
	trial.State = b.View().Fork()
	if refusal := trial.revokeTokens(); refusal != nil {
		return refusal
	}
	for _, l := range b.coveredLeases() {
		if l.Borrow && l.EndsMs > startsMs {
			addIfRoom(&b.result.KeptLeases, l.ID)
		}
	}
	b.blockAccounts()
	b.result.StillBlocked = b.BlocksOnUser(b.customer, user).InForce(startsMs - 1)
	return nil
}

// startDueBlock enforces the first scheduled block whose time has come. An Expire command takes only one, so that it
// does no more work than a command that blocks a person.
func (s *State) startDueBlock(result *fsmpb.Expired) {
	next, ok := s.BlocksDue.Keys.Min()
	if !ok || next.Ms > s.Now.WallMs {
		return
	}
	block := s.BlockTable.Row(next.Name)
	record := store.Clone(block.BlockRecord)
	record.SinceMs = s.Now.WallMs
	s.accounts().SetBlock(record)
	changed := &fsmpb.BlockChanged{User: block.User, Customer: block.Customer}
	pass := &blockPass{State: s, customer: block.Customer, hashes: []string{block.Hash}, result: changed}
	_ = pass.revokeTokens() // a token that has since become the cluster's last operator token stays
	pass.enforce()
	result.Blocked = append(result.Blocked, changed)
}

// storeBlockRecords stores a copy of record for each spelling of user. A block by an operator remains one.
func (b *blockPass) storeBlockRecords(user string, record *fsmpb.BlockRecord, old *accounts.Block) {
	for _, name := range b.spellings {
		next := store.Clone(record)
		next.Customer = b.customer
		next.User = user
		next.Hash = person.Hash(name)
		next.Respelled = name != user
		next.Exact = b.HasRule(rules.NamesNeedADomain) && (old == nil || old.Exact)
		if old != nil {
			next.FormerDomains = old.FormerDomains
			next.KeptInPools = old.KeptInPools
			next.PersonIds = old.PersonIds
		}
		next.ByOperator = old != nil && old.ByOperator || b.contracts().SentByOperator()
		b.accounts().SetBlock(next)
	}
	if old == nil {
		return
	}

	for _, former := range b.blocksOnFormerNames(old.Hash) {
		if former.Scheduled() {
			next := store.Clone(former.BlockRecord)
			next.SinceMs, next.StartsMs = record.SinceMs, record.StartsMs
			b.accounts().SetBlock(next)
		}
		b.hashes = append(b.hashes, former.Hash)
	}
}

// needsOperator reports whether the sender is a customer, and so may neither lift nor postpone an operator's block.
func (b *blockPass) needsOperator(block *accounts.Block) bool {
	return block.ByOperator && !b.contracts().SentByOperator()
}

// checkAddedBlock checks the block that was just stored. Its sender must keep their access, so that an administrator
// is always left.
func (b *blockPass) checkAddedBlock(user string) *fsmpb.Refusal {
	token := b.TokenOfActor(b.Actor)
	if b.covers(b.Command.GetCustomer(), b.Command.GetActorName()) || token != nil && b.ownsToken(token) {
		return refusals.New(refusals.BlockOfSelf, "user", user)
	}
	limit := blockLimit(b.customer)
	blocks := store.RowsWithPrefix(b.BlockTable, accounts.BlockKey(b.customer, ""))
	// The first comparison is only a shortcut, which usually saves collecting the blocks.
	if b.BlockTable.Len() > limit && len(slices.Collect(blocks)) > limit {
		return refusals.New(refusals.BlockLimitReached, "max", int64(limit))
	}
	return nil
}

// liftBlock deletes a block. The person's accounts stay blocked until the directory lists them again.
func (b *blockPass) liftBlock(user string, old *accounts.Block) *fsmpb.Refusal {
	if old == nil || b.needsOperator(old) { // a customer gets the same answer as if there were no block
		return refusals.New(refusals.BlockNotFound, "user", user, "customer", b.customer)
	}
	for _, former := range b.blocksOnFormerNames(old.Hash) {
		b.hashes = append(b.hashes, former.Hash)
	}
	// Only fill in result.Instances, which tells the administrator where accounts stay blocked. blockAccounts finds the
	// accounts through the block records, so it must run before they are deleted. It blocks nothing new.
	var marked []*accounts.Account
	if !old.Scheduled() {
		b.blockAccounts()
	}
	if old.Scheduled() || b.HasRule(rules.DirectoriesDecide) {
		marked = b.coveredAccounts()
	}
	for _, key := range b.blockKeys() {
		b.accounts().DeleteBlock(key)
	}
	for _, a := range marked {
		b.accounts().ApplyBlock(a) // takes the mark of the cancelled block off the account
	}
	b.result.StillBlocked = b.IsBlockedAtCustomer(b.customer, user) // by another block, such as a cluster-wide one
	return nil
}

// carryOverBlocks copies the present blocks into a restored backup. If the present state descends from the backup, the
// backup's own blocks are deleted, because any that the present state lacks have been lifted since.
func (r *restoration) carryOverBlocks() {
	if r.isAncestor() {
		r.accounts().DeleteBlocks("")
	}
	for _, b := range r.present.BlockTable.Values() {
		restored, ok := r.BlockTable.Get(b.Key())
		if startsLater := ok && b.Scheduled() && restored.InForce(b.StartsMs); !startsLater {
			r.accounts().SetBlock(b.BlockRecord)
		}
	}
}

// enforceBlocks takes away what a restored backup has given back to blocked people, and offers the free seats.
func (s *State) enforceBlocks() {
	if s.BlockTable.Len() > 0 {
		pass := &blockPass{State: s, result: new(fsmpb.BlockChanged)}
		pass.enforce()
	}
	if s.HasRule(rules.LeaversLoseReservations) {
		// Apply any pending changes of pool sizes first, so that the queues are offered the right number of seats.
		s.resizeFollowingPools()
		s.seats().ServeQueues()
	}
}

// blockPass takes away what a blocked person still has (rule R7). A command first stores the block. It then calls
// revokeTokens, which can still fail, and finally enforce, which can't. A restore enforces all blocks at once.
type blockPass struct {
	*State
	// spellings are the person's names, and customer is the hosted customer at which they are blocked, or "" for the
	// whole cluster. After a restore, both are empty.
	spellings []string
	customer  string
	// hashes stand for the names that come from stored blocks, because those names may have been erased since.
	hashes []string
	result *fsmpb.BlockChanged
}

func (b *blockPass) isAfterRestore() bool { return b.spellings == nil && b.hashes == nil }

// knowsAllNames reports whether the spellings alone say whom the pass is about.
func (b *blockPass) knowsAllNames() bool { return b.spellings != nil && b.hashes == nil }

// enforcesBlock reports whether a block is one of those that the pass is about.
func (b *blockPass) enforcesBlock(block *accounts.Block) bool {
	if b.isAfterRestore() {
		return block.InForce(b.Now.WallMs)
	}
	return block.Customer == b.customer &&
		(slices.Contains(b.spellings, block.User) || slices.Contains(b.hashes, block.Hash))
}

// loginMatches is a quick filter before the exact check in covers. It compares only logins, the part of a name before
// any "@". If it returns false, none of the pass's blocks applies to the user.
func (b *blockPass) loginMatches(user string) bool {
	login := person.Login(plain.Lower(user))
	sameLogin := func(name string) bool { return person.Login(name) == login }
	return !b.knowsAllNames() || slices.ContainsFunc(b.spellings, sameLogin)
}

// covers reports whether one of the pass's blocks applies to a user of a customer, outside any pool.
func (b *blockPass) covers(customer, user string) bool {
	return user != "" && b.loginMatches(user) &&
		slices.ContainsFunc(b.BlocksOnUser(customer, user), b.enforcesBlock)
}

// coversSeat reports whether one of the pass's blocks applies to a user of a pool, or to their sign-in, if any.
func (b *blockPass) coversSeat(p *pools.Pool, user, signIn string) bool {
	return b.mayCover(user, signIn) && slices.ContainsFunc(b.BlocksOnSeat(p.Pool, user, signIn), b.enforcesBlock)
}

// mayCover is the quick filter for coversSeat, which needs no pool.
func (b *blockPass) mayCover(user, signIn string) bool {
	return b.loginMatches(user) || b.loginMatches(signIn)
}

// addIfRoom adds an item to a list of an outcome, unless the list has it or is full.
func addIfRoom[T comparable](list *[]T, x T) {
	if len(*list) < base.NamedAtOnce {
		lists.AddOnce(list, x)
	}
}

// enforce ends tickets, leases and reservations, and disables named-user accounts.
func (b *blockPass) enforce() {
	for _, p := range b.candidatePools() {
		b.dropTicketsIn(p)
		isBlocked := func(user string) bool { return b.coversSeat(p, user, "") }
		if b.freeReservations(p, isBlocked) {
			addIfRoom(&b.result.Unreserved, p.Name)
		}
	}
	b.endLeases()
	b.blockAccounts()
}

// candidatePools returns the pools in which the blocked people may have tickets or reservations, sorted by name.
func (b *blockPass) candidatePools() []*pools.Pool {
	if b.customer != "" {
		return b.CustomerPools(b.customer)
	}

	list := b.PoolsAboutPeople()
	for _, ticket := range b.TicketTable().Scan {
		if b.mayCover(ticket.Ask.User, ticket.Ask.SignIn) {
			list = append(list, lists.Map(ticket.PoolIDs(), b.PoolByID)...)
		}
	}
	return lists.Map(lists.SortedSet(pools.NamesOfPools(list)), b.PoolDefinition)
}

// dropTicketsIn removes the blocked users' tickets from a pool's queue.
func (b *blockPass) dropTicketsIn(p *pools.Pool) {
	ofBlockedUser := func(t *queue.Ticket) bool { return b.coversSeat(p, t.Ask.User, t.Ask.SignIn) }
	if !slices.ContainsFunc(b.PoolTickets(p, math.MaxInt), ofBlockedUser) {
		return
	}
	// The block is already stored, so the tickets of its user count as impossible to serve.
	dropped := new(fsmpb.PoolChanged)
	b.seats().DropImpossibleTickets(p, dropped)
	b.result.Tickets += dropped.TicketsTotal
}

// coveredLeases returns the blocked people's leases in all pools.
func (b *blockPass) coveredLeases() []*leases.Lease {
	// Scan all leases. The index by user is no help, because the login jdoe matches jdoe@ at any domain.
	isCovered := func(l *leases.Lease) bool {
		return b.mayCover(l.User, l.SignIn()) && b.coversSeat(b.PoolByID(l.PoolID), l.User, l.SignIn())
	}
	filter := leases.LeaseFilter{Selects: isCovered, Limit: math.MaxInt}
	return lists.Map(b.View().ForCustomer(b.customer).Leases(filter), func(status *fsmpb.LeaseStatus) *leases.Lease {
		return b.LeaseTable().Row(status.Lease.Id)
	})
}

// endLeases ends the blocked people's leases as far as a block can, and adds them to the result.
func (b *blockPass) endLeases() {
	list := b.coveredLeases()
	revoked := slices.DeleteFunc(slices.Clone(list), (*leases.Lease).OutlastsBlock)
	b.seats().RecordRisks(revoked, leases.CauseRevoked, leases.ByOthers)
	for _, before := range list {
		// Look the lease up again, because ending one session can change the others on its seat.
		l, ok := b.LeaseTable().Get(before.ID)
		if !ok {
			continue
		}
		if l.OutlastsBlock() {
			addIfRoom(&b.result.KeptLeases, l.ID)
			continue
		}
		if !l.Withdrawn() {
			b.result.Leases++
		}
		b.seats().EndBlockedLease(l)
		if _, stays := b.LeaseTable().Get(l.ID); stays {
			b.result.Withdrawn++
		}
	}
}

// freeReservations takes users out of a pool's reservations, and reports whether it had any of them.
func (s *State) freeReservations(p *pools.Pool, isLeaving func(user string) bool) bool {
	if p.Deleting || !slices.ContainsFunc(pools.Reserved(p.Pool).Users, isLeaving) {
		return false
	}
	next := store.Edit(p)
	next.Pool = store.Clone(p.Pool)
	next.Revision = s.Counters.LastAuditRow + 1 // the number of this command's audit row
	pools.Unreserve(next.Pool, isLeaving)
	s.replaceAccessRules(next)
	// If licet manages the pool's size, have that size checked again.
	s.seats().SchedulePoolUpdate(seats.FollowMark{Pool: p.Name})
	return true
}

// blockAccounts applies the pass's blocks to the accounts that they cover, and lists their instances in the result.
func (b *blockPass) blockAccounts() {
	covered := b.coveredAccounts()
	if b.spellings != nil {
		for _, key := range b.blockKeys() {
			b.accounts().IdentifyBlocked(key, covered)
		}
	}
	for _, a := range covered {
		b.accounts().ApplyBlock(a)
		addIfRoom(&b.result.Instances, a.Serial)
	}
}

func (b *blockPass) coveredAccounts() (list []*accounts.Account) {
	afterRestore := b.isAfterRestore() // the scheduled blocks must then mark their accounts again
	for _, i := range b.View().ForCustomer(b.customer).ListedInstances() {
		for _, a := range b.candidateAccounts(i.Serial) {
			blocks, _ := b.BlocksOnAccount(i, a)
			if slices.ContainsFunc(blocks, b.enforcesBlock) || afterRestore && blocks != nil {
				list = append(list, a)
			}
		}
	}
	return list
}

// candidateAccounts returns the accounts of an instance that the pass may cover, each once: those whose name begins
// with the person's login, those with the person's e-mail address, and those that were blocked under that login.
func (b *blockPass) candidateAccounts(serial uint64) (list []*accounts.Account) {
	mayBeRenamed := b.result.FormerStartsMs != 0 // since the block was scheduled
	if !b.knowsAllNames() || mayBeRenamed {
		return slices.Collect(b.InstanceAccounts(serial))
	}
	for _, name := range b.LoginDomainOf(b.customer).Spellings(b.spellings...) {
		prefix := accounts.AccountKey(serial, person.Login(name))
		list = slices.AppendSeq(list, store.RowsWithPrefix(b.AccountTable, prefix))
		list = slices.AppendSeq(list, b.FindAccounts(serial, accounts.WithEmail, name, 0))
		if b.HasRule(rules.DirectoriesDecide) {
			login := person.Hash(person.Login(name))
			list = slices.AppendSeq(list, b.FindAccounts(serial, accounts.BlockedAsLogin, login, 0))
		}
	}
	slices.SortFunc(list, func(x, y *accounts.Account) int { return cmp.Compare(x.Name, y.Name) })
	return slices.Compact(list)
}

// ownsToken reports whether a token belongs to the blocked person.
func (b *blockPass) ownsToken(token *tokens.Token) bool {
	owner := b.ownerOf(token, b.customer)
	return b.loginMatches(owner) && b.covers(b.locationOfToken(token).Customer, owner)
}

// revokeTokens revokes the person's tokens. If one is the cluster's last operator token, it returns a refusal: that
// token can't be revoked, and the person could use it to lift the block.
func (b *blockPass) revokeTokens() (first *fsmpb.Refusal) {
	for _, token := range slices.Collect(store.RowsWhere(b.TokenTable, b.ownsToken)) {
		_, refusal := b.tokens().RevokeToken(&fsmpb.RevokeToken{Token: token.ID})
		if refusal == nil {
			addIfRoom(&b.result.Tokens, token.ID)
		}
		first = cmp.Or(first, refusal)
	}
	return first
}
