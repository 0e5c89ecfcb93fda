package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// blockPass is one pass over the state that removes a blocked person's tickets, leases, reservations and API tokens,
// and blocks their accounts (rule R7).
type blockPass struct {
	*State
	// names holds the spellings of the person's name, and customer is the owner of the block. Without names, the
	// pass enforces all blocks.
	names    []string
	customer string
	result   *fsmpb.BlockChanged
}

// enforces reports whether a block is one of those that the pass is about.
func (b *blockPass) enforces(block *accounts.Block) bool {
	if b.names == nil {
		return true
	}
	return block.Customer == b.customer && slices.Contains(b.names, block.User)
}

// mayCover is a quick check before covers, which has to hash the name. If it returns false, none of the pass's blocks
// applies to the user.
func (b *blockPass) mayCover(user string) bool {
	login := seats.LoginOf(plain.Lower(user))
	sameLogin := func(name string) bool { return seats.LoginOf(name) == login }
	return b.names == nil || slices.ContainsFunc(b.names, sameLogin)
}

// covers reports whether one of the pass's blocks applies to a user of a customer.
func (b *blockPass) covers(customer, loginDomain, user string) bool {
	return user != "" && b.mayCover(user) &&
		slices.ContainsFunc(b.BlocksOn(customer, loginDomain, accounts.NameHash(user)), b.enforces)
}

// coversIn reports whether one of the pass's blocks applies to a user of a pool.
func (b *blockPass) coversIn(p *seats.Pool, user string) bool {
	return b.covers(b.CustomerOf(p.Contract), p.LoginDomain, user)
}

// addIfRoom adds an item to a list of an outcome, unless the list has it or is full.
func addIfRoom[T comparable](list *[]T, x T) {
	if len(*list) < base.NamedAtOnce {
		lists.AddOnce(list, x)
	}
}

// enforce ends tickets, leases and reservations, and blocks accounts.
func (b *blockPass) enforce() {
	for _, p := range b.View().ForCustomer(b.customer).PoolDefinitions() {
		isBlocked := func(user string) bool { return b.coversIn(p, user) }
		ofBlockedUser := func(t *seats.Ticket) bool { return isBlocked(t.Ask.User) }
		if slices.ContainsFunc(b.PoolTickets(p, math.MaxInt), ofBlockedUser) {
			// The block is already stored, so the tickets of its user count as impossible to serve.
			dropped := new(fsmpb.PoolChanged)
			b.seats().DropImpossibleTickets(p, dropped)
			b.result.Tickets += dropped.TicketsTotal
		}
		if b.freeReservations(p, isBlocked) {
			addIfRoom(&b.result.Unreserved, p.Name)
		}
	}
	// Scan all leases. The index by user is no help, because the login jdoe matches jdoe@ at any domain.
	filter := seats.LeaseFilter{Named: b.mayCover, Limit: math.MaxInt}
	for _, status := range b.View().ForCustomer(b.customer).Leases(filter) {
		if l, ok := b.LeaseTable.Get(status.Lease.Id); ok && b.coversIn(b.PoolByID(l.PoolID), l.User) {
			b.endLease(l)
		}
	}
	b.blockAccounts()
}

// endLease revokes a lease, unless its program would keep working anyway. The seats of such a lease stay counted.
func (b *blockPass) endLease(l *seats.Lease) {
	if l.Borrow || l.IsExternal() {
		addIfRoom(&b.result.KeptLeases, l.ID)
		return
	}
	// A withdrawn lease has ended for its holder, but stays in the table and keeps its seats for now (rule S4).
	if !l.Withdrawn() {
		_, _ = b.seats().Revoke(&fsmpb.Revoke{Lease: l.ID}) // it refuses only borrowed and external leases
		b.result.Leases++
	}
	if _, stays := b.LeaseTable.Get(l.ID); stays {
		b.result.Withdrawn++
	}
	// Note in the record of why the lease has ended that the cause was a block.
	if x, ok := b.EndingTable.Get(l.ID); ok {
		ending := store.Clone(x.EndingRecord)
		ending.Blocked = true
		ending.Reason = ""
		b.seats().SetEnding(ending)
	}
}

// freeReservations takes users out of a pool's reservations, and reports whether it had any of them.
func (s *State) freeReservations(p *seats.Pool, isLeaving func(user string) bool) bool {
	if p.Deleting || !slices.ContainsFunc(seats.Reserved(p.Pool).Users, isLeaving) {
		return false
	}
	next := store.Edit(p)
	next.Pool = store.Clone(p.Pool)
	next.Revision = s.Counters.LastWrite + 1 // the number of this command's audit row
	seats.Unreserve(next.Pool, isLeaving)
	s.seats().ReplacePool(p, next)
	s.seats().RematchGroups([]*seats.Pool{next}, new(fsmpb.PoolChanged))
	s.seats().MarkFollowers(seats.FollowMark{Pool: p.Name})
	// Record the new definition in the audit trail, because usage reports need each definition that a pool has had.
	record := next.Proto()
	record.FormerSize = p.Size
	s.seats().Recorder.AddFollowed(record)
	return true
}

// blockAccounts blocks the accounts that the pass covers, and lists their instances in the result.
func (b *blockPass) blockAccounts() {
	for _, i := range b.View().ForCustomer(b.customer).ListedInstances() {
		for _, a := range b.candidates(i.Serial) {
			if b.BlockedAs(i, a, b.enforces) != "" {
				b.accounts().ApplyBlock(i, a)
				addIfRoom(&b.result.Instances, i.Serial)
			}
		}
	}
}

// candidates returns the accounts of an instance that the pass may cover, each once.
func (b *blockPass) candidates(serial uint64) (list []*accounts.Account) {
	if b.names == nil {
		return slices.Collect(b.InstanceAccounts(serial))
	}
	for _, name := range b.names {
		list = slices.AppendSeq(list, store.RowsUnder(b.AccountTable, accounts.AccountKey(serial, seats.LoginOf(name))))
		list = slices.AppendSeq(list, b.FindAccounts(serial, accounts.WithEmail, name, 0))
	}
	slices.SortFunc(list, func(x, y *accounts.Account) int { return cmp.Compare(x.Name, y.Name) })
	return slices.Compact(list)
}

// ownsToken reports whether a token is for the person, or is an administrator's token with their login as its name.
func (b *blockPass) ownsToken(token *tokens.Token) bool {
	owner := cmp.Or(token.Person, token.Scope.User)
	if owner == "" && tokens.CheckPersonRole(token.Role) == nil && token.Scope.Customer == b.customer {
		// The token names no user, but has a role that a person can have.
		owner = token.Name
	}
	return b.mayCover(owner) && b.covers(b.locationOfToken(token).Customer, "", owner)
}

// revokeTokens revokes the person's tokens. If one is the cluster's last operator token, it returns a refusal: that
// token can't be revoked, and the person could use it to lift the block.
func (b *blockPass) revokeTokens() *fsmpb.Refusal {
	for _, token := range slices.Collect(store.RowsWhere(b.TokenTable, b.ownsToken)) {
		if _, refusal := b.tokens().RevokeToken(&fsmpb.RevokeToken{Token: token.ID}); refusal != nil {
			return refusal
		}
		addIfRoom(&b.result.Tokens, token.ID)
	}
	return nil
}
