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
func (b *blockPass) enforces(x *accounts.Block) bool {
	return b.names == nil || x.Customer == b.customer && slices.Contains(b.names, x.User)
}

// mayCover rules most users out without hashing their names.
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

func (b *blockPass) coversIn(p *seats.Pool, user string) bool {
	return b.covers(b.CustomerOf(p.Contract), p.LoginDomain, user)
}

// listUpTo adds an item to a list of an outcome, unless the list has it or is full.
func listUpTo[T comparable](list *[]T, x T) {
	if len(*list) < base.NamedAtOnce {
		lists.AddOnce(list, x)
	}
}

// enforce ends tickets, leases and reservations, and blocks accounts.
func (b *blockPass) enforce() {
	for _, p := range b.View().Of(b.customer).PoolDefinitions() {
		isBlocked := func(user string) bool { return b.coversIn(p, user) }
		ofBlockedUser := func(t *seats.Ticket) bool { return isBlocked(t.Ask.User) }
		if slices.ContainsFunc(b.PoolTickets(p, math.MaxInt), ofBlockedUser) {
			dropped := new(fsmpb.PoolChanged)
			b.seats().DropImpossibleTickets(p, dropped)
			b.result.Tickets += dropped.TicketsTotal
		}
		if b.freeReservations(p, isBlocked) {
			listUpTo(&b.result.Unreserved, p.Name)
		}
	}
	// A login matches its addresses at all domains, so the index of users is no help.
	for _, x := range b.View().Of(b.customer).Leases(seats.LeaseFilter{Named: b.mayCover, Limit: math.MaxInt}) {
		if l, ok := b.LeaseTable.Get(x.Lease.Id); ok && b.coversIn(b.PoolByID(l.PoolID), l.User) {
			b.endLease(l)
		}
	}
	b.blockAccounts()
}

// endLease revokes a lease, unless its program would keep working anyway. The seats of such a lease stay counted.
func (b *blockPass) endLease(l *seats.Lease) {
	if l.Borrow || l.IsExternal() {
		listUpTo(&b.result.KeptLeases, l.ID)
		return
	}
	if !l.Withdrawn() {
		_, _ = b.seats().Revoke(&fsmpb.Revoke{Lease: l.ID}) // it refuses only the leases above
		b.result.Leases++
	}
	if _, stays := b.LeaseTable.Get(l.ID); stays {
		b.result.Withdrawn++
	}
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
	next.Revision = s.Counters.LastWrite + 1
	seats.Unreserve(next.Pool, isLeaving)
	s.seats().ReplacePool(p, next)
	s.seats().RematchGroups([]*seats.Pool{next}, new(fsmpb.PoolChanged))
	s.seats().MarkFollowers(seats.FollowMark{Pool: p.Name})
	// Reports replay requests against the definition.
	record := next.Proto()
	record.FormerSize = p.Size
	s.seats().Recorder.AddFollowed(record)
	return true
}

func (b *blockPass) blockAccounts() {
	for _, i := range b.View().Of(b.customer).ListedInstances() {
		for _, a := range b.candidates(i.Serial) {
			if b.BlockedAs(i, a, b.enforces) != "" {
				b.accounts().ApplyBlock(i, a)
				listUpTo(&b.result.Instances, i.Serial)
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
func (b *blockPass) ownsToken(x *tokens.Token) bool {
	owner := cmp.Or(x.Person, x.Scope.User)
	if owner == "" && tokens.CheckPersonRole(x.Role) == nil && x.Scope.Customer == b.customer {
		owner = x.Name
	}
	return b.mayCover(owner) && b.covers(b.locationOfToken(x).Customer, "", owner)
}

// revokeTokens revokes the person's tokens. It fails at the cluster's last operator token, with which the person
// could lift the block.
func (b *blockPass) revokeTokens() *fsmpb.Refusal {
	for _, x := range slices.Collect(store.RowsWhere(b.TokenTable, b.ownsToken)) {
		if _, refusal := b.tokens().RevokeToken(&fsmpb.RevokeToken{Token: x.ID}); refusal != nil {
			return refusal
		}
		listUpTo(&b.result.Tokens, x.ID)
	}
	return nil
}
