package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// When Ann leaves the company, an administrator blocks her, in the whole cluster or for one customer. She loses her
// seats, her API tokens, and her named-user accounts in the installations of applications (instances). The state has
// one block record for each spelling of her name. A blockPass is the State together with one command's customer,
// spellings and result.
//
// The sender of a command is an operator if their rights are limited to neither a customer nor a site.

// Limits for blocked names. Each spelling of a name counts.
const (
	// maxClusterBlocks limits the blocks that apply to the whole cluster.
	maxClusterBlocks = 100_000
	// MaxCustomerBlocks limits the blocks of each customer.
	MaxCustomerBlocks = 2000
	// maxSpellings bounds the other spellings in one BlockPerson.
	maxSpellings = 16
)

// blockPerson blocks a person, or lifts the block (rule R7).
func (s *State) blockPerson(cmd *fsmpb.BlockPerson) (fsmpb.Result, *fsmpb.Refusal) {
	err := cmp.Or(
		plain.CheckLine("name", cmd.User),
		plain.ErrorIf(base.IsErased(cmd.User), "name: it stands for an erased name; use the person's real name"),
		plain.CheckRange("number of spellings", uint64(len(cmd.Users)), 0, maxSpellings),
		plain.CheckEach("spellings", cmd.Users, plain.CheckLine),
		plain.ErrorIf(cmd.Customer != "" && !cmd.Lift && len(s.CustomerContracts(cmd.Customer)) == 0,
			"customer: no contract has the customer %.80q", cmd.Customer))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	// Refuse a sender who is blocked, because their node may not know of that block yet. Without this check, two
	// administrators could lock each other out.
	if sender := s.Command.GetActorName(); s.IsBlockedAtCustomer(s.Command.GetCustomer(), sender) {
		return nil, refusals.New(refusals.PersonBlocked, "user", sender)
	}
	pass := &blockPass{State: s, customer: cmd.Customer, result: new(fsmpb.BlockChanged)}
	pass.spellings = seats.NormaliseList(append([]string{cmd.User}, cmd.Users...))
	user := plain.Lower(cmd.User)
	var refusal *fsmpb.Refusal
	if cmd.Lift {
		refusal = pass.liftBlock(user)
	} else {
		refusal = pass.addBlock(user)
	}
	if refusal != nil {
		return nil, refusal
	}
	return &fsmpb.Outcome_Block{Block: pass.result}, nil
}

// blockKey returns the key in BlockTable for one spelling of the name.
func (b *blockPass) blockKey(name string) string {
	return accounts.BlockKey(b.customer, accounts.NameHash(name))
}

// addBlock stores a block and enforces it. The checks need the stored block, so a refusal rolls the tables back.
func (b *blockPass) addBlock(user string) *fsmpb.Refusal {
	before := b.View() // an immutable copy of the tables
	b.storeBlockRecords(user)
	refusal := b.checkAddedBlock(user)
	if refusal == nil {
		refusal = b.revokeTokens()
	}
	if refusal != nil {
		b.tables = before.tables
		return refusal
	}
	b.enforce()
	return nil
}

// storeBlockRecords stores a record for each spelling of user. If the person is blocked already, the records keep the
// time of that block, and a block by an operator remains one.
func (b *blockPass) storeBlockRecords(user string) {
	record := &fsmpb.BlockRecord{Customer: b.customer, SinceMs: b.Now.WallMs}
	if old, ok := b.BlockTable.Get(b.blockKey(user)); ok {
		record = old.BlockRecord
		b.result.Already = true
	}
	for _, name := range b.spellings {
		next := store.Clone(record)
		next.User = user
		next.Hash = accounts.NameHash(name)
		next.Respelled = name != user
		next.ByOperator = record.ByOperator || b.contracts().SentByOperator()
		b.accounts().SetBlock(next)
	}
}

// checkAddedBlock checks the block that was just stored. Its sender must keep their access, so that an administrator
// is always left.
func (b *blockPass) checkAddedBlock(user string) *fsmpb.Refusal {
	token := b.TokenOfActor(b.Actor)
	const noLoginDomain = ""
	// covers reports whether the new block applies to a user, here the sender under their exact name.
	blocksSender := b.covers(b.Command.GetCustomer(), noLoginDomain, b.Command.GetActorName())
	blocksSendersToken := token != nil && b.ownsToken(token)
	if blocksSender || blocksSendersToken {
		return refusals.New(refusals.BlockOfSelf, "user", user)
	}
	limit := maxClusterBlocks
	if b.customer != "" {
		limit = MaxCustomerBlocks
	}
	keyPrefix := accounts.BlockKey(b.customer, "") // selects the customer's blocks, or else the cluster-wide ones
	blocks := store.RowsWithPrefix(b.BlockTable, keyPrefix)
	// The first comparison is only a shortcut, which usually saves collecting the blocks.
	if b.BlockTable.Len() > limit && len(slices.Collect(blocks)) > limit {
		return refusals.New(refusals.BlockLimitReached, "max", int64(limit))
	}
	return nil
}

// liftBlock deletes a block. The person's accounts stay blocked, because the directory may have disabled them since.
func (b *blockPass) liftBlock(user string) *fsmpb.Refusal {
	old, ok := b.BlockTable.Get(b.blockKey(user))
	// A customer can't lift an operator's block, and gets the same answer as if there were no block.
	needsOperator := ok && old.ByOperator && !b.contracts().SentByOperator()
	if !ok || needsOperator {
		return refusals.New(refusals.BlockNotFound, "user", user, "customer", b.customer)
	}
	// Only fill in result.Instances, which tells the administrator where accounts stay blocked. blockAccounts finds the
	// accounts through the block records, so it must run before they are deleted. It blocks nothing new.
	b.blockAccounts()
	for _, name := range b.spellings {
		b.BlockTable.Delete(&b.Checksum, b.blockKey(name))
	}
	b.result.StillBlocked = b.IsBlockedAtCustomer(b.customer, user) // by another block, such as a cluster-wide one
	return nil
}

// carryOverBlocks runs on a restored backup, and copies the blocks from present, the state just before the restore.
// sameHistory is true if the backup is an earlier version of that state. The backup's own blocks are then deleted,
// because any that present lacks have been lifted since.
func (s *State) carryOverBlocks(present *View, sameHistory bool) {
	if sameHistory {
		everyBlock := func(*accounts.Block) bool { return true }
		store.DeleteRows(&s.Checksum, s.BlockTable, everyBlock)
	}
	for _, b := range present.BlockTable.Rows.Values() {
		s.accounts().SetBlock(b.BlockRecord)
	}
}

// enforceBlocks takes away what a restored backup has given back to blocked people, and offers the free seats.
func (s *State) enforceBlocks() {
	if s.BlockTable.Len() > 0 {
		// A pass without names enforces all blocks.
		pass := &blockPass{State: s, result: new(fsmpb.BlockChanged)}
		pass.enforce()
	}
	if s.HasRule(rules.LeaversLoseReservations) {
		// Apply any pending changes of pool sizes first, so that the queues are offered the right number of seats. Only
		// the replay of old log entries skips these steps.
		s.resizeFollowingPools()
		s.seats().ServeQueues()
	}
}
