package seats

import (
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A borrow is a lease for offline use on one machine. A user whose machine is lost or broken moves the borrow to
// another machine in one step (rule K13). The move is part of a checkout, which is Request.Ask.

// planBorrowMove makes the request replace the user's borrow on another machine, if it asks for a move.
func (r *Request) planBorrowMove() *fsmpb.Refusal {
	if !r.Ask.Move {
		return nil
	}
	l := r.oldestBorrowOnSourceHost()
	if l == nil && r.Ask.MoveFrom != "" {
		return refusals.New(refusals.BorrowNotMovable, "field", "move_from", "product", r.Ask.Product)
	}
	if l == nil {
		return nil // there is nothing to move, so the request is an ordinary borrow
	}
	if refusal := r.borrowMoveRefusal(l); refusal != nil {
		return refusal
	}
	r.movesBorrow = true
	return r.planReplacement(l)
}

// borrowMoveRefusal returns why the caller can't move a borrow, or nil. A move counts as an early return of the old
// borrow, so the contract must allow one.
func (r *Request) borrowMoveRefusal(l *Lease) *fsmpb.Refusal {
	if refusal := r.Tables.returnRefusal(l); refusal != nil {
		refusal.Code = string(refusals.BorrowNotMovable)
		return refusal
	}
	// With a shared API token, Bob could claim to be Ann and take her borrow away. A contract that sets a number of
	// moves expressly allows them, and that number bounds the harm. Nothing bounds it if early returns are unlimited
	// (ReturnsFree), so the caller then needs the right to revoke the old borrow (rule K13).
	if !r.Ask.MayRevoke && r.Tables.returnPolicyOf(l) == contracts.ReturnsFree {
		return refusals.New(refusals.BorrowNotMovable, "lease", l.ID, "until", l.endText(), "user", r.Ask.User)
	}
	return nil
}

// oldestBorrowOnSourceHost returns the user's oldest borrow on the host MoveFrom, or on any host if MoveFrom is empty.
// It prefers an exact match. Otherwise, pc1 and pc1.acme.example match each other, but two different domains don't.
func (r *Request) oldestBorrowOnSourceHost() *Lease {
	from := plain.Lower(r.Ask.MoveFrom)
	if from == "" {
		return r.borrowOn(anyMachine)
	}
	var similar *Lease
	for l := range r.borrowsOf(r.Ask.User, hostKey(from)) {
		host := strings.TrimSuffix(l.hostName(), ".") // a fully qualified name may end with a dot
		if host == from {
			return l
		}
		oneLacksDomain := ShortHostName(host) == from || host == ShortHostName(from)
		if oneLacksDomain && similar == nil {
			similar = l
		}
	}
	return similar
}

// hostKey returns the key under which the index of borrowers lists a machine. It ignores the domain, so pc1 and
// pc1.acme.example have the same key.
func hostKey(machine string) string { return "host " + ShortHostName(machine) }

// mentionOwnBorrow helps Ann if she is denied a seat on her new laptop while her old one still has a borrow. It adds
// that borrow to the denial, and says whether she could move it.
func (r *Request) mentionOwnBorrow(refusal *fsmpb.Refusal) {
	// BorrowLowWater means that the remaining seats are kept for online use.
	scarce := LacksSeats(refusal) || refusals.Code(refusal.Code) == refusals.BorrowLowWater
	// The hint is meant for a borrow on another machine. A fingerprint tells machines apart, and a request to borrow
	// has already put its own machine's borrow, if there is one, into replacedLeases.
	identifiesMachine := r.Ask.Fingerprint != ""
	if !scarce || !identifiesMachine || r.replacedLeases != nil {
		return
	}
	if l := r.borrowOn(anyMachine); l != nil {
		facts := []any{"own_lease", l.ID, "own_until", l.endText()}
		if r.borrowMoveRefusal(l) == nil {
			facts = append(facts, "movable", l.ID)
		}
		// refusals.New serves only to convert the names and values into facts.
		refusal.Facts = append(refusal.Facts, refusals.New("", facts...).Facts...)
	}
}

// maxListedMachines is how many of a user's machines a response names.
const maxListedMachines = 10

// MovableBorrows returns up to maxListedMachines borrows that a checkout could move, from all pools that it may use.
func (t *Tables) MovableBorrows(ask *fsmpb.Checkout, mayRevoke bool) (movable []*Lease) {
	pools := []string{ask.Pool}
	if ask.Choice != nil { // the checkout lets the cluster choose the pool
		pools = t.CandidatePoolNames(ask)
	}
	r := &Request{Tables: t, Ask: store.Clone(ask)}
	r.Ask.MayRevoke = mayRevoke
	for _, pool := range pools {
		r.Ask.Pool = pool
		if r.resolvePool() != nil {
			continue
		}
		for _, l := range lists.UpTo(maxListedMachines, r.borrowsOf(plain.Lower(ask.User), anyMachine)) {
			if len(movable) < maxListedMachines && r.borrowMoveRefusal(l) == nil {
				movable = append(movable, l)
			}
		}
	}
	return movable
}
