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

// An administrator can block a person in the whole cluster, or for one customer. The state has one block record for
// each spelling of the name. A blockPass carries out the change, and takes away the person's seats and access.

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
	// The result must list the instances in which the person's accounts stay blocked. blockAccounts makes that list,
	// and blocks nothing new, because the block has been in force until now.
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
	if s.Follows(rules.LeaversLoseReservations) {
		// Update the pools that follow their contracts, and then offer the freed seats.
		s.resizeFollowingPools()
		s.seats().ServeQueues()
	}
}
