package seats

import (
	"cmp"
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

// maxListedMachines is how many of a user's machines a response names.
const maxListedMachines = 10

// hostKey returns the key under which the index of borrowers lists a machine. It ignores the domain, so pc1 and
// pc1.acme.example have the same key.
func hostKey(machine string) string { return "host " + ShortHostName(machine) }

// borrowToMove returns the user's oldest borrow on the host that the request names, or on any if it names none.
// It prefers an exact match. Otherwise, a host name without a domain matches the same name with any domain.
func (r *Request) borrowToMove() *Lease {
	from := plain.Lower(r.Ask.MoveFrom)
	if from == "" {
		return r.borrowOn(anyMachine)
	}
	var similar *Lease
	for l := range r.borrowsOf(r.Ask.User, hostKey(from)) {
		switch host := strings.TrimSuffix(l.hostName(), "."); {
		case host == from:
			return l
		case ShortHostName(host) == from || host == ShortHostName(from):
			similar = cmp.Or(similar, l)
		}
	}
	return similar
}

// findBorrowToMove makes the request replace the user's borrow on another machine, if it asks for a move.
func (r *Request) findBorrowToMove() *fsmpb.Refusal {
	if !r.Ask.Move {
		return nil
	}
	l := r.borrowToMove()
	if l == nil && r.Ask.MoveFrom != "" {
		return refusals.New(refusals.BorrowNotMovable, "field", "move_from", "product", r.Ask.Product)
	}
	if l == nil {
		return nil // there is nothing to move, so the request is an ordinary borrow
	}
	if refusal := r.moveRefusal(l); refusal != nil {
		return refusal
	}
	r.movesBorrow = true
	return r.planReplacement(l)
}

// moveRefusal refuses to move a borrow that can't be returned. With a shared API token anybody can claim any user
// name, so a caller who may not revoke leases can move a borrow only if the vendor limits the moves.
func (r *Request) moveRefusal(l *Lease) *fsmpb.Refusal {
	if refusal := r.Tables.returnRefusal(l); refusal != nil {
		refusal.Code = string(refusals.BorrowNotMovable)
		return refusal
	}
	if !r.Ask.MayRevoke && r.Tables.returnPolicyOf(l) == contracts.ReturnsFree {
		return refusals.New(refusals.BorrowNotMovable, "lease", l.ID, "until", l.endText(), "user", r.Ask.User)
	}
	return nil
}

// mentionOwnBorrow adds to a denial for lack of seats that the user has a borrow on another machine.
func (r *Request) mentionOwnBorrow(refusal *fsmpb.Refusal) {
	scarce := LacksSeats(refusal) || refusals.Code(refusal.Code) == refusals.BorrowLowWater
	identifiesMachine := r.Ask.Fingerprint != ""
	alreadyReplacesLease := r.replaced != nil
	if !scarce || !identifiesMachine || alreadyReplacesLease {
		return
	}
	if l := r.borrowOn(anyMachine); l != nil {
		facts := []any{"own_lease", l.ID, "own_until", l.endText()}
		if r.moveRefusal(l) == nil {
			facts = append(facts, "movable", l.ID)
		}
		// refusals.New serves only to convert the names and values into facts.
		refusal.Facts = append(refusal.Facts, refusals.New("", facts...).Facts...)
	}
}

// MovableBorrows returns some of the borrows that a checkout could move, in all the pools that it may use.
func (t *Tables) MovableBorrows(ask *fsmpb.Checkout, mayRevoke bool) (movable []*Lease) {
	pools := []string{ask.Pool}
	if ask.Choice != nil {
		pools = t.CandidatePoolNames(ask)
	}
	r := &Request{Tables: t, Ask: store.Clone(ask)}
	r.Ask.MayRevoke = mayRevoke
	for _, pool := range pools {
		r.Ask.Pool = pool
		if r.checkPool() != nil {
			continue
		}
		for _, l := range lists.UpTo(maxListedMachines, r.borrowsOf(plain.Lower(ask.User), anyMachine)) {
			if len(movable) < maxListedMachines && r.moveRefusal(l) == nil {
				movable = append(movable, l)
			}
		}
	}
	return movable
}
