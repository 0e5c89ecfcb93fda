package seats

import (
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ann may sign in as ann@example.com and run her job as asmith. So a seat has up to two names, and a block on either
// ends it (rule R7).

// SignIn returns the company account behind a lease, or "" if there is none or it is the lease's user.
func (l *Lease) SignIn() string {
	if l.Details == nil {
		return ""
	}
	return l.Details.signIn
}

// SetSignIn replaces a lease's sign-in. The lease must be new, or a copy.
func (l *Lease) SetSignIn(name string) {
	details := lists.ValueOr(l.Details, LeaseDetails{})
	details.signIn = name
	l.Details = NewLeaseDetails(details)
}

// signInBeside returns the company account that has sent the current command, or "" if there is none or it is the user.
func (s *State) signInBeside(user string) string {
	name := plain.Lower(s.Command.GetActorName())
	if name == "" || name == user || !s.HasRule(rules.BlocksHoldAtRenewals) || plain.CheckLine("name", name) != nil {
		return ""
	}
	return strings.Clone(name) // a command's strings point into its whole log entry
}

// adoptSignIn gives a lease without a sign-in that of its renewal, and returns the lease as stored. Such a lease may be
// older than the upgrade, or a standby seat whose node has lost its disk.
func (s *State) adoptSignIn(l *Lease) *Lease {
	if l.SignIn() != "" || l.Standby() != nil {
		return l
	}
	name := s.signInBeside(l.User)
	if name == "" {
		return l
	}
	next := store.Edit(l)
	next.SetSignIn(name)
	s.ReplaceLease(l, next)
	return next
}

// checkBlocks denies a request whose user or sign-in is blocked, and says which.
func (c *Claim) checkBlocks() *fsmpb.Refusal {
	switch {
	case c.tables.BlocksOnSeat(c.pool.Pool, c.Ask.User, c.Ask.SignIn) == nil:
		return nil
	case c.tables.IsBlockedInPool(c.pool.Pool, c.Ask.User):
		return refusals.New(refusals.PersonBlocked, "user", c.Ask.User)
	}
	return refusals.New(refusals.PersonBlocked, "user", c.Ask.SignIn)
}

// BlocksOnLease returns the blocks on the person who has a lease of pool p. A standby lease has no person yet.
func (t *Tables) BlocksOnLease(p *Pool, l *Lease) []*accounts.Block {
	if l.Standby() != nil {
		return nil
	}
	return t.BlocksOnSeat(p.Pool, l.User, l.SignIn())
}

// mustEndForBlock reports whether a lease has escaped the command that blocked its person.
func (t *Tables) mustEndForBlock(p *Pool, l *Lease) bool {
	return t.BlocksOnLease(p, l) != nil && t.HasRule(rules.BlocksHoldAtRenewals) && !l.OutlastsBlock()
}

// OutlastsBlock reports whether a block leaves a lease alone, because its program would keep working anyway.
func (l *Lease) OutlastsBlock() bool { return l.Borrow || l.IsExternal() }

// EndBlockedLease revokes a lease that doesn't outlast a block, unless it is withdrawn already (rule S4). Its holder is
// told of the block in either case.
func (s *State) EndBlockedLease(l *Lease) {
	if !l.Withdrawn() {
		s.endForCaller(l, CauseRevoked, ByOthers)
		s.rememberEnding(l, CauseRevoked, "")
	}
	if x, ok := s.EndingTable.Get(l.ID); ok {
		ending := store.Clone(x.EndingRecord)
		ending.Blocked = true
		ending.Reason = ""
		s.SetEnding(ending)
	}
}

// endLeasesOfNewlyBlocked ends the leases that a block covers only under a pool's new definition. old may be nil.
func (s *State) endLeasesOfNewlyBlocked(old, next *Pool, changed *fsmpb.PoolChanged) {
	if old == nil || s.BlockTable.Len() == 0 {
		return
	}
	if old.LoginDomain == next.LoginDomain && s.CustomerOf(old.Contract) == s.CustomerOf(next.Contract) {
		return
	}
	for _, before := range s.LeasesByAge(next) {
		// Look the lease up again, because ending one session can change the others on its seat.
		if l, ok := s.LeaseTable.Get(before.ID); ok && !l.Withdrawn() && s.mustEndForBlock(next, l) {
			s.EndBlockedLease(l)
			countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		}
	}
}

// BlockedLeaseRefusal tells a holder that a block has ended their lease. Released clients know no such cause, so it
// reports a revocation, whose note they show.
func BlockedLeaseRefusal(id uint64) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked",
		"note", blockedNote, "user_blocked", uint64(1))
}

const blockedNote = "an administrator has blocked this user"
