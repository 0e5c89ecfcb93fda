package seats

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// A borrow's token keeps working even if a restore or a recovery has lost, or "forgotten", its lease. The borrow gets
// its lease back when its machine presents the token, so that its seats count as in use (rule K15).
//
// Say a backup ends at lease 100, and a laptop then borrows lease 105. A restore records all ids that may have been
// issued since as lost. ConfirmBorrow turns the token into a checkout, and grants lease 105 again. If that was an
// extension of lease 90, which the backup still has, it replaces lease 90. A borrow stays valid but uncounted if its
// seats aren't free, or if its id is not among the lost ones.

type lostBorrow struct {
	id     uint64
	endsMs int64
	logins []string // the borrow's other logins, if they are still known
}

// The states of a borrow whose token is presented.
const (
	borrowCounted   = "counted"   // the state has its lease
	borrowUncounted = "uncounted" // the token is valid, but the state has no lease for it
	borrowExtended  = "extended"  // its machine has extended it, which gave it a new lease with a higher id
	borrowEnded     = "ended"     // it has expired, or was ended early
)

// ConfirmBorrow says what has become of a borrow, and counts it again if it was forgotten and its seats are free.
func (s *State) ConfirmBorrow(cmd *fsmpb.ConfirmBorrow) (fsmpb.Result, *fsmpb.Refusal) {
	token, err := s.verifyWithLock(cmd)
	if err != nil {
		return nil, contracts.RefuseDocument(refusals.TokenInvalid, err)
	}
	ask, err := s.receive(s.checkoutForToken(token, cmd.Ask))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	state, _ := s.borrowState(token, ask)
	if state == borrowUncounted {
		if d := s.decideLostBorrow(Request{Ask: ask, token: s.tokens.TokenWithLimits(s.Actor)}, token, nil); d != nil {
			s.recordRequest(ask)
			return d.grantResult(s.grant(d)), nil
		}
	}
	return &fsmpb.Outcome_Borrow{Borrow: &fsmpb.BorrowStatus{Lease: token.Lease, State: state}}, nil
}

// issuedHere reports whether this cluster issued a token. A valid signature doesn't prove that: a rebuilt cluster has
// the keys of its predecessor, and may have reused the predecessor's lease ids.
func (t *Tables) issuedHere(token *signed.Borrow) bool {
	// A token lists the documents that it requires as suffixes of its cluster's id: "ID.locked.values" needs a machine
	// lock and a grant of contract terms. Attaching nil only strips a suffix, here from a copy.
	bare := *token
	bare.Attach(nil)     // leaves "ID.locked"
	bare.AttachLock(nil) // leaves "ID"
	return bare.Cluster == t.Meta.ClusterID
}

// isLeaseOf reports whether a token was issued for the lease l, which has the id that the token names. If another
// cluster issued the token, the ids may match by chance, so the pool and the start or end must match too.
func (t *Tables) isLeaseOf(token *signed.Borrow, l *leases.Lease) bool {
	sameTime := l.SinceMs/1000 == token.Issued.Unix() || l.EndsMs/1000 == token.Expiry.Unix()
	return t.issuedHere(token) || l.Borrow && l.Pool == token.Pool && sameTime
}

// verifyWithLock needs the signed lock of a locked token, so that a copy can't bring the seat to another machine.
func (t *Tables) verifyWithLock(cmd *fsmpb.ConfirmBorrow) (*signed.Borrow, error) {
	token, err := signed.VerifyBorrow(cmd.Token, t.Meta.SigningKeys)
	if err != nil {
		return nil, err
	}
	var lock *signed.Lock
	if cmd.Lock != "" {
		if lock, err = signed.VerifyLock(cmd.Lock, t.Meta.SigningKeys, cmd.Token); err != nil {
			return nil, err
		}
	}
	token.Attach(nil) // the grant's suffix must go before AttachLock can see the lock's
	if !token.AttachLock(lock) {
		return nil, fmt.Errorf("%w: the token's machine lock is missing", signed.ErrMalformed)
	}
	return token, nil
}

// checkoutForToken asks for the remaining time of a token's borrow. given, which may be nil, has the other fields.
func (t *Tables) checkoutForToken(token *signed.Borrow, given *fsmpb.Checkout) *fsmpb.Checkout {
	days := t.daysUntil(token.Expiry.UnixMilli())
	ask := &fsmpb.Checkout{
		Pool:        token.Pool,
		Product:     token.Product,
		Client:      token.Client,
		Count:       token.Count,
		BorrowDays:  uint32(min(max(days, 1), pools.MaxCheckoutDays)),
		User:        cmp.Or(given.GetUser(), token.User),
		Machine:     given.GetMachine(),
		Holder:      given.GetHolder(),
		Groups:      given.GetGroups(),
		CostCentre:  given.GetCostCentre(),
		Replaces:    given.GetReplaces(),
		Fingerprint: given.GetFingerprint(),
		Portable:    given.GetFingerprint() != "", // or else the fingerprint would lock the new lease
	}
	if token.Lock != nil {
		ask.Fingerprint = token.Lock.Fingerprint
		ask.Portable = false
	}
	return ask
}

func (t *Tables) daysUntil(wallMs int64) int64 {
	return (wallMs - t.Now.WallMs + base.DayMs - 1) / base.DayMs
}

// borrowState returns the state of a token's borrow, and its lease or that of its extension if there still is one.
func (t *Tables) borrowState(token *signed.Borrow, ask *fsmpb.Checkout) (string, *leases.Lease) {
	unlessEnded := func(l *leases.Lease, state string) (string, *leases.Lease) {
		if t.LeaseHasEnded(l) {
			return borrowEnded, l
		}
		return state, l
	}
	if l, ok := t.LeaseTable().Get(token.Lease); ok && t.isLeaseOf(token, l) {
		return unlessEnded(l, borrowCounted)
	}
	presented := &leases.Lease{
		ID: token.Lease, Pool: ask.Pool, Product: ask.Product, User: ask.User, Client: ask.Client,
		Details: &leases.LeaseDetails{Machine: ask.Machine, Fingerprint: ask.Fingerprint, Locked: token.Lock != nil},
	}
	if t.EndIsRecorded(presented) || t.Now.WallMs >= token.Expiry.UnixMilli() {
		return borrowEnded, nil
	}
	if c := t.resolvePool(Request{Ask: ask}); c.pool != nil {
		if own := c.ownBorrow(); own != nil && own.ID > token.Lease {
			return unlessEnded(own, borrowExtended)
		}
	}
	// A missing lease has ended, unless this state can't have seen its end: the id is in a lost range, is higher than
	// any that the state has issued, or comes from another cluster.
	if t.IsForgotten(token.Lease) || token.Lease > t.Counters.LastLease || !t.issuedHere(token) {
		return borrowUncounted, nil
	}
	return borrowEnded, nil
}

// decideLostBorrow looks for seats for a forgotten borrow until its token expires. It returns nil if there are none.
func (t *Tables) decideLostBorrow(r Request, token *signed.Borrow, logins []string) *Decision {
	// The lease gets its old id back, so that id must be one that a restore has set aside.
	if _, idInUse := t.LeaseTable().Get(token.Lease); idInUse || !t.IsForgotten(token.Lease) {
		return nil
	}
	r.purpose = forLostBorrow
	r.lostBorrow = &lostBorrow{id: token.Lease, endsMs: token.Expiry.UnixMilli(), logins: logins}
	d := t.Decide(r)
	if d.Refusal() != nil || d.pool.Monitoring != nil || d.contract.SharedResources != nil && !d.canKeepResources() {
		return nil
	}
	return d
}

// canKeepResources reports whether a forgotten borrow can have the shared resources that its machine is using, which
// Ask.Replaces lists. They must include those of a borrow that it replaces, whose token still works.
func (c *Claim) canKeepResources() bool {
	numbers := lists.SortedSet(slices.Clone(c.Ask.Replaces.GetSeatNumbers()))
	var replacedNumbers []uint32
	if reused := c.reusedLease(); reused != nil {
		replacedNumbers = reused.ResourceNumbers()
	}
	kept := c.tables.WantedResources(resourceRequest(c.pool, c.Ask, nil, c.reusedLeases()))
	isUnavailable := func(n uint32) bool { return !slices.Contains(kept, n) }
	isLeftOut := func(n uint32) bool { return !slices.Contains(numbers, n) }
	return uint64(len(numbers)) == c.Ask.Count && !slices.ContainsFunc(numbers, isUnavailable) &&
		!slices.ContainsFunc(replacedNumbers, isLeftOut)
}

// returnForgotten records the return of a forgotten borrow. If the backup has the borrow that it extended, that one
// ends. Otherwise the return frees no seat, and so doesn't count towards the contract's limit on early returns.
func (s *State) returnForgotten(token *signed.Borrow) (fsmpb.Result, *fsmpb.Refusal) {
	if s.Now.WallMs >= token.Expiry.UnixMilli() {
		return alreadyEndedResult(token.Lease), nil
	}
	// If the pool is lost too, there is no contract to forbid the return.
	c := s.resolvePool(Request{Ask: s.checkoutForToken(token, nil)})
	if c.pool != nil && c.contract.ReturnPolicy(token.Product) == contracts.ReturnsNever {
		return nil, refusals.New(refusals.BorrowNotReturnable, "lease", token.Lease,
			"until", token.Expiry.Format(time.RFC3339), "contract", c.contract.Key(), "product", token.Product)
	}
	// It names no machine, and so covers no other token.
	lost := &leases.Lease{ID: token.Lease, Pool: token.Pool, Borrow: true}
	if s.HasRule(rules.ReturnsCoverExtendedBorrows) {
		token.Attach(nil)
		locked := !token.AttachLock(nil)
		lost.Product, lost.User, lost.Client = token.Product, token.User, token.Client
		lost.EndsMs = token.Expiry.UnixMilli()
		lost.Details = &leases.LeaseDetails{Fingerprint: leases.UnknownFingerprint, Locked: locked}
		if locked && s.LoginsShare(token.Pool, token.Product) {
			lost.User = leases.AnyLogin
		}
	}
	var result fsmpb.Result = &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: token.Lease}}
	if earlier := s.BorrowExtendedBy(lost); earlier != nil {
		var refusal *fsmpb.Refusal
		if result, refusal = s.returnLease(earlier); refusal != nil {
			return nil, refusal
		}
	}
	s.leases().RememberEnding(lost, leases.CauseReturned, "")
	return result, nil
}
