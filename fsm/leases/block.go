package leases

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Ann may sign in as ann@example.com and run her job as asmith. So a seat has up to two names, and a block on either
// ends it (rule R7).

// SignIn returns the company account behind a lease, or "" if there is none or it is the lease's user.
func (l *Lease) SignIn() string { return l.DetailsOrNone().SignIn }

// SetSignIn replaces a lease's sign-in. The lease must be new, or a copy.
func (l *Lease) SetSignIn(name string) { l.EditDetails(func(x *LeaseDetails) { x.SignIn = name }) }

// WithRenewalsSignIn returns a lease with the sign-in of its renewal, if it has none of its own. Such a lease may be
// older than the upgrade, or a standby seat whose node has lost its disk.
func (s *State) WithRenewalsSignIn(l *Lease) *Lease {
	if l.SignIn() != "" || l.Standby() != nil {
		return l
	}
	name := s.pools().SignInBeside(l.User)
	if name == "" {
		return l
	}
	next := store.Edit(l)
	next.SetSignIn(name)
	return next
}

// BlocksOnLease returns the blocks on the person who has a lease of pool p. A standby lease has no person yet.
func (t *Tables) BlocksOnLease(p *pools.Pool, l *Lease) accounts.Blocks {
	if l.Standby() != nil {
		return nil
	}
	return t.accounts.BlocksOnSeat(p.Pool, l.User, l.SignIn())
}

// MustEndForBlock reports whether a lease has escaped the command that blocked its person, or that command is due.
func (t *Tables) MustEndForBlock(p *pools.Pool, l *Lease, wallMs int64) bool {
	return t.BlocksOnLease(p, l).InForce(wallMs) && t.HasRule(rules.BlocksHoldAtRenewals) && !l.OutlastsBlock()
}

// usableUntilMs returns the wall time beyond which no renewal can take a lease: the end of its pool, of its contracts,
// or of its person's access (rules C5, R8).
func (t *Tables) usableUntilMs(p *pools.Pool, l *Lease) int64 {
	ms := t.HeldUntilMs(p, t.ChargeOf(p, l))
	if l.OutlastsBlock() || l.Standby() != nil {
		return ms
	}
	return min(ms, t.accounts.AccessEndsMs(p.Pool, l.User, l.SignIn()))
}

// OutlastsBlock reports whether a block leaves a lease alone, because its program would keep working anyway.
func (l *Lease) OutlastsBlock() bool { return l.Borrow || l.IsExternal() }

// BlockedLeaseRefusal tells a holder that a block has ended their lease. Released clients know no such cause, so it
// reports a revocation, whose note they show.
func BlockedLeaseRefusal(id uint64) *fsmpb.Refusal {
	return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked",
		"note", BlockedNote, "user_blocked", uint64(1))
}

// BlockedNote is the reason that a blocked holder is shown.
const BlockedNote = "an administrator has blocked this user"
