package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// If a checkout names no pool, licet tries it in each pool that the caller may use. This file rates the answers, so
// that the request gets the best seat, or else the most helpful denial.

// merit ranks what a pool would answer. licet takes the first pool with the highest merit.
type merit int

// unrated is below the merit of every pool.
const unrated merit = -1

// The merits, from worst to best.
const (
	// poolGone and personExcluded mark the pools that the person can't use at all.
	poolGone merit = iota
	personExcluded
	poolNotOpenYet
	// needsOtherRequest is a denial that another request would avoid, such as one for fewer seats.
	needsOtherRequest
	// tryLater is a temporary denial for which the request can't queue.
	tryLater
	// queueIsFull and mayQueue mean that the request would have to wait in the pool's queue.
	queueIsFull
	mayQueue
	hasFreeSeats
	// deniedByOpenProject is a denial by the pool in which the request's project is already open. It outranks free
	// seats, because a second project token from another pool would get around the denial (rules T2 and T4).
	deniedByOpenProject
	// needsNoNewSeat means that the request needs no new seat: it joins a shared seat, or gets its lingering seat back.
	needsNoNewSeat
)

// poolRating says how well one pool could serve a request.
type poolRating struct {
	pool  *Pool
	merit merit
	// tieBreaker decides between equal merits, and the highest wins. For a granted borrow it is the borrow's end, so
	// the longest borrow wins. For needsOtherRequest it is the maximum that the pool allows, so the most generous pool
	// wins.
	tieBreaker int64
}

func (a poolRating) isBetterThan(b poolRating) bool {
	return cmp.Or(cmp.Compare(a.merit, b.merit), cmp.Compare(a.tieBreaker, b.tieBreaker)) > 0
}

// ratePool checks a request in the pool that it names, and changes nothing.
func (r *Request) ratePool() poolRating {
	refusal := r.Decide(PhaseCheckout)
	rating := poolRating{pool: r.pool}
	switch code := refusals.Code(refusal.GetCode()); {
	case refusal == nil:
		rating.merit = r.meritOfSeats()
		if r.Ask.BorrowDays > 0 && r.Tables.HasRule(rules.BorrowsGetLastingSeats) {
			rating.tieBreaker = r.endsMs
		}
	case code.Is(refusals.HeldByProject):
		rating.merit = deniedByOpenProject
	case r.mayWait(refusal) && r.pool.QueueLimit > 0:
		rating.merit = mayQueue
		if r.queueRefusal() != nil {
			rating.merit = queueIsFull
		}
	case code.Is(refusals.NotNow):
		rating.merit = tryLater
	case code.Is(refusals.NotAnyMore):
		rating.merit = poolGone
	case code.Is(refusals.NotForYou):
		rating.merit = personExcluded
	case code.Is(refusals.NotYet), lacksBorrowToMove(refusal):
		// A request to move a borrow from another machine should be answered by the pool that has the borrow. So the
		// other pools rank as low as one that isn't open yet.
		rating.merit = poolNotOpenYet
		// Decide stops at the first denial, so check whether the pool would exclude the person anyway.
		if r.resolveProduct() != nil || r.checkRestriction() != nil {
			rating.merit = personExcluded
		}
	default:
		rating.merit = needsOtherRequest
		rating.tieBreaker = refusals.Fact(refusal, "max").GetNumber()
	}
	return rating
}

// lacksBorrowToMove reports whether a pool has denied a request to move a borrow from another machine, because that
// machine has no borrow in the pool.
func lacksBorrowToMove(refusal *fsmpb.Refusal) bool {
	return refusals.Fact(refusal, "field").GetText() == "move_from"
}

// meritOfSeats ranks a pool that would grant the request.
func (r *Request) meritOfSeats() merit {
	if r.joinedHolding != nil || r.reusedLease != nil {
		return needsNoNewSeat
	}
	return hasFreeSeats
}
