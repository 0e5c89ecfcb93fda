package refusals

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
)

// A refusal has a code and named values, its facts. Each code has two templates in codes.go: a message (Detail) and a
// next step (Next). This file replaces them in special cases. In a template, {name} stands for a fact, and {name:s}
// for a plural "s".

// The values of the fact "what" for the quotas of a hosted customer that no operator can raise.
const (
	AccountsQuota = "accounts"
	SessionsQuota = "sessions on one seat"
)

// afterBlock is the next step for a user who is blocked.
const afterBlock = "If that is a mistake, tell your license administrator."

// definitionFor returns the templates for a refusal. Some facts call for other texts than the code's own.
func definitionFor(r *fsmpb.Refusal) definition {
	code := Code(r.Code)
	def := Definitions[code].forQuota(r).forBorrow(r)
	switch {
	case code == CountAboveLimit && factIsZero(r, "max"):
		// The pool can grant no seats at all. The texts depend on the reason, and the key "" has the general ones.
		why := NoneFree(Fact(r, "why").GetText())
		def = cmp.Or(emptyPoolTexts[why], emptyPoolTexts[""])
		def.Detail += seatCost // a sentence that appears only if a seat costs units
	case code == ContractExhausted && Fact(r, "of").GetText() == "product":
		// A pool was defined with more of a product than its contract has left. licet has computed that number, so the
		// usual "you asked for" would confuse (rule P1).
		def.Detail = "Contract {contract} has {max} seat{max:s} of {line}, of which this pool can have at most {free}. " +
			"The pool would need {asked}."
		def.Next = "Make this pool or another one smaller, cap the product, make the pool shared, " +
			"or ask the vendor for more seats."
	case code == QueueFull && factIsZero(r, "limit"):
		def.Detail = "No seat is free for product {product} in pool {pool}, and the pool has no queue."
		def.Next = "Try again later. An operator can enable the queue with `licet pool update {pool} --queue-limit N`."
	case carriesFact(r, "server"):
		// The pool only monitors another license server.
		def.Next = cmp.Or(monitoredNextSteps[code], def.Next)
	case endedWithLicense(r):
		def.Next = "Ask the vendor to renew the contract, or extend the pool if it has its own expiry."
	case carriesFact(r, "user_blocked"):
		def.Next = afterBlock
	case code == RequestTooLarge && factIsZero(r, "max"):
		// A license request would move seats out of an area that has none.
		def.Next = "Move seats from an area that has some, or request additional seats."
	case code == VendorKeyLimited && Fact(r, "what").GetText() == "the document":
		// The key may not sign this kind of document at all. The usual text is about one field of a contract.
		def.Detail = "Vendor key {key} ({name}) is limited to signing contracts, so it can't sign a key rotation record."
	}
	return def
}

func carriesFact(r *fsmpb.Refusal, name string) bool { return Fact(r, name) != nil }

// factIsZero reports whether a refusal has the named fact, and its number is 0.
func factIsZero(r *fsmpb.Refusal, name string) bool {
	f := Fact(r, name)
	return f != nil && f.GetNumber() == 0
}

// monitoredNextSteps replaces the next step of an error that names a monitored server.
var monitoredNextSteps = map[Code]string{
	BorrowNotAllowed: "licet only monitors these seats. Borrow them with the tools of server {server}.",
	PoolInUse: "Delete it with --force, which ends only the leases that licet granted. " +
		"The pool is created again if licet observes this feature on server {server}.",
}

// forQuota replaces the texts for the quotas that no operator can raise.
func (def definition) forQuota(r *fsmpb.Refusal) definition {
	code := Code(r.Code)
	what := Fact(r, "what").GetText()
	switch {
	case code == CustomerLimitReached && what == AccountsQuota:
		def.Next = "Delete blocked users that you no longer need, shorten the list, or ask the vendor for more users."
	case code == CustomerLimitReached && what == SessionsQuota:
		def.Next = "Close some of the programs that share this seat."
	case code == QueueFull && carriesFact(r, "of"):
		// The limit is the customer's quota, not the pool's queue limit.
		def.Detail = "No seat is free for product {product} in pool {pool}, and your company's queues are full " +
			"({ahead} requests waiting, and the quota per customer is {limit})."
		def.Next = "Try again when fewer requests are waiting."
	}
	return def
}

// forBorrow replaces the texts for errors about borrowed seats, depending on their facts. A borrowed seat is
// checked out for offline use, and a move transfers it to another machine.
func (def definition) forBorrow(r *fsmpb.Refusal) definition {
	switch {
	case carriesFact(r, "moves") && carriesFact(r, "used"):
		// The contract's allowance of moves and early returns doesn't cover this one.
		def.Detail = "Lease {lease} has {seats} seat{seats:s} borrowed until {until}. " +
			"Contract {contract} allows {moves} move{moves:s} or early return{moves:s} of {product} in 12 months, " +
			"with {used} already used."
		def.Next = "Wait until the borrowed seat expires, or ask the vendor for more moves."
	case carriesFact(r, "moves"):
		// The borrow would end early together with its pool.
		def.Detail = "Lease {lease} is borrowed until {until}, " +
			"and contract {contract} limits the number of early returns of {product}."
		def.Next = "Revoke the pool's borrowed seats first (`licet lease revoke {lease}`), or wait until they expire."
	case Code(r.Code) == BorrowNotMovable && carriesFact(r, "user"):
		// The caller's token doesn't prove that they are the borrower.
		def.Detail = "Lease {lease} can't be moved with a shared API token, because its contract does not set `moves`."
		def.Next = "Return it on the other machine, ask an operator to revoke it, or use a personal token."
	case Code(r.Code) == BorrowNotMovable && carriesFact(r, "field"):
		// The request's field move_from matches no borrow.
		def.Detail = "You have no borrowed seat of {product} on the machine that you named."
		def.Next = "Check the host name. If that machine's seat has expired or was revoked, borrow without a move."
	case carriesFact(r, "movable"):
		// Here and in the next case, the user was denied a seat but has borrowed one on another machine ("there").
		def.Next = "If you no longer need it there, move it: `licet-seat borrow {product} --days longest --move`."
	case carriesFact(r, "own_lease"):
		def.Next = "If the contract allows, return it there or have it revoked. Otherwise, wait until it expires."
	}
	return def
}

// endedDetail returns the sentence for a refusal that says why a lease ended, or "".
func endedDetail(r *fsmpb.Refusal) string {
	switch {
	case Code(r.Code) != LeaseEnded || !carriesFact(r, "cause"):
		return ""
	case endedWithLicense(r):
		return "Lease {lease} has ended because the license has expired"
	case Fact(r, "cause").GetText() == "forgotten":
		return "The license server was restored to a time before lease {lease}, and no longer knows it"
	case carriesFact(r, "idle"):
		idle := formatSeconds(Fact(r, "idle").GetNumber())
		return "Lease {lease} was reclaimed because the program had been idle for " + idle
	case carriesFact(r, "note"):
		return "Lease {lease} was revoked: {note}"
	}
	return "Lease {lease} was revoked"
}

func endedWithLicense(r *fsmpb.Refusal) bool { return Fact(r, "cause").GetText() == "license_ended" }

// formatSeconds writes a duration in seconds, or from two minutes on in whole minutes.
func formatSeconds(seconds int64) string {
	if seconds < 120 {
		return fmt.Sprint(seconds, " seconds")
	}
	return fmt.Sprint(seconds/60, " minutes")
}
