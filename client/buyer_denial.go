package client

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/system/skew"
)

// buyerWords is a row of buyerDenials. In its texts, {name} stands for the fact of that name.
type buyerWords struct {
	codes []apiv1.Code
	// fact, unless it is empty, limits the row to the errors in which that fact is present and not 0.
	fact string
	// detail says what has happened to the license, and next what the buyer can do. Either may be empty.
	detail, next string
}

const (
	askVendor  = "Contact the application's vendor."
	buyOrRenew = "To buy or renew it, contact the application's vendor."
	mayMove    = " You can move a seat from: {machines}."
)

// The groups of codes that have several rows.
var (
	// Their texts give no count, because the limit may be the size of a pool that is larger than a reduced license.
	shortages = []apiv1.Code{
		apiv1.CodePoolFull, apiv1.CodeCapReached, apiv1.CodeQuantityReached, apiv1.CodeBorrowLowWater,
		apiv1.CodeSeatsReserved, apiv1.CodeLimitReached,
	}
	earlyEnds = []apiv1.Code{apiv1.CodeBorrowNotReturnable, apiv1.CodeBorrowNotMovable}
)

// buyerDenials words every denial for a buyer. The first matching row that has a detail gives the detail, and the first
// that has a next step gives the next step. Without such a row, the node's own text stays.
var buyerDenials = []buyerWords{
	// The key, and what it was bought for.
	{
		codes:  []apiv1.Code{apiv1.CodeUnauthorized},
		detail: "The license key was revoked, has expired, or is for another vendor's application.",
		next:   "Enter your current key, or ask the application's vendor for a new one.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeNoPool, apiv1.CodeProductNotInPool, apiv1.CodePoolNotFound},
		detail: "The license key is not valid for {product}.",
		next:   "Enter another key, or buy a license from the application's vendor.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeReleaseNotCovered},
		detail: "The license covers only the versions of {product} that were released before {until}.",
		next:   "Use an earlier version, or buy updates from the application's vendor.",
	},

	// The license's period. A pool that goes on for other products still lists an ended one, but no longer grants it.
	{
		codes: []apiv1.Code{apiv1.CodeContractNotStarted, apiv1.CodeContractEnded}, fact: "start",
		detail: "The next period of the license for {product} starts on {start}.",
		next:   "Try again then, or contact the application's vendor.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeContractEnded, apiv1.CodePoolEnded, apiv1.CodeProductNotGranted},
		detail: "The license for {product} has ended.", next: buyOrRenew,
	},
	{
		codes:  []apiv1.Code{apiv1.CodeCustomerRemoved},
		detail: "The vendor has closed your account, so the license for {product} has ended.", next: buyOrRenew,
	},
	{codes: []apiv1.Code{apiv1.CodeCustomerSuspended}, detail: "The vendor has suspended your license."},
	{
		codes: []apiv1.Code{apiv1.CodeSeatOutOfService}, fact: "until",
		detail: "The license for {product} is out of service until {until}: {note}.", next: "Try again then.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodePoolInactive, apiv1.CodePoolStale, apiv1.CodeSeatOutOfService},
		detail: "The license for {product} is switched off at the license server.", next: askVendor,
	},
	{
		codes:  []apiv1.Code{apiv1.CodeUserBarred, apiv1.CodeBorrowBarred, apiv1.CodePersonBlocked},
		detail: "The license for {product} excludes this user or this computer.",
		next:   "Ask the license's owner or the application's vendor for access.",
	},

	// Its seats.
	{
		codes: shortages, fact: "borrowed_until",
		detail: "The license now has fewer seats of {product}, so this computer keeps its seat only until " +
			"{borrowed_until}.",
	},
	{
		codes: shortages, fact: "movable",
		next: "Move the seat to this computer, or buy another seat from the application's vendor.",
	},
	{
		codes: shortages, fact: "own_fixed",
		detail: "The license has no seat of {product} left for this computer, and allows no move from your other one.",
		next: "Ask the application's vendor for another seat or a move. " +
			"If you stop using {product} on the other computer, its seat is free on {own_until}.",
	},
	{
		codes:  shortages,
		detail: "The license has no seat of {product} left for this computer.",
		next:   "Close or deactivate {product} on another computer, or buy more seats." + orAskVendor,
	},
	{
		codes: []apiv1.Code{apiv1.CodeCountAboveLimit, apiv1.CodeLimitTooSmall}, fact: "max",
		detail: "The application needs more seats of {product} than the license allows ({asked} instead of {max}).",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeCountAboveLimit, apiv1.CodeLimitTooSmall},
		detail: "The license has no seats of {product}.", next: "To buy seats, contact the application's vendor.",
	},
	{
		codes: []apiv1.Code{
			apiv1.CodeQueueAhead, apiv1.CodeQueueFull, apiv1.CodeUserQueueFull, apiv1.CodeSeatInUse,
			apiv1.CodeProjectBusy, apiv1.CodeProjectOpenAsTeam, apiv1.CodeProjectOpenAsMono,
		},
		detail: "Others are using or waiting for the seat of {product} that the application needs.",
		next:   "Try again when they have finished." + orAskVendor,
	},
	{
		codes:  []apiv1.Code{apiv1.CodeClientLimitReached, apiv1.CodeCustomerLimitReached},
		detail: "The license is in use by as many programs as the license server allows ({max}).",
		next:   "Close one of them, and try again." + orAskVendor,
	},

	// Its uses.
	{
		codes: []apiv1.Code{apiv1.CodeUsesExhausted}, fact: "returns",
		next: "More arrive on {returns}. To buy some now, contact the application's vendor.",
	},
	{
		codes: []apiv1.Code{apiv1.CodeUsesExhausted}, fact: "left",
		detail: "This takes {asked} uses of {product}, and the license has only {left} left.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeUsesExhausted},
		detail: "No uses of {product} are left.", next: "To buy more, contact the application's vendor.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeUseLimitReached},
		detail: "The monthly limit for {product} is {max}, with {left} left until {returns}.",
		next:   "Wait until then, or ask the license's owner to raise the limit.",
	},

	// Moves and offline use.
	{
		codes: earlyEnds, fact: "field",
		detail: "You have no seat of {product} on the computer that you named.",
		next:   "Check that computer's name. If its seat has expired, activate without a move." + orAskVendor,
	},
	{
		codes: earlyEnds, fact: "user",
		detail: "The license lets only the activated computer give up its seat of {product}.",
		next:   "Deactivate {product} there, and then activate this computer." + orAskVendor,
	},
	{
		codes: earlyEnds, fact: "moves",
		detail: "The license allows no further move or deactivation of {product} (the limit is {moves} a year).",
	},
	{
		codes:  earlyEnds,
		detail: "The license does not allow moving or deactivating {product}.",
		next: "Ask the application's vendor for a move. " +
			"If you stop using {product} on the activated computer, its seat is free on {until}.",
	},
	{
		codes: []apiv1.Code{apiv1.CodeBorrowBeyondTerms, apiv1.CodeBorrowTooLong}, fact: "max",
		detail: "The license limits the days for which {product} works offline to {max}.",
		next:   "Choose a shorter period, or contact the application's vendor.",
	},
	{
		codes:  []apiv1.Code{apiv1.CodeBorrowForbidden, apiv1.CodeBorrowNotAllowed},
		detail: "The license does not allow activating {product} for offline use.", next: askVendor,
	},
	{
		codes:  []apiv1.Code{apiv1.CodeLeaseNotReplaced},
		detail: "This computer's seat of {product} can't be renewed: {why}.",
		next:   "Go on with that seat, and try again when it has expired." + orAskVendor,
	},

	// Requests that only the vendor can correct.
	{
		codes: []apiv1.Code{
			apiv1.CodeBorrowNeedsLock, apiv1.CodeProjectRequired, apiv1.CodeProjectNotAllowed, apiv1.CodeTokenIsOne,
			apiv1.CodeTTLOutOfBounds, apiv1.CodeHeadStartTooLong, apiv1.CodeSeatNotFound, apiv1.CodeProductAmbiguous,
			apiv1.CodeProductCounted, apiv1.CodeProductNotCounted,
		},
		detail: "The license for {product} does not allow what the application has asked for ({code}).",
		next:   "Update the application." + orAskVendor,
	},
}

// explainToBuyer rewords an error for the user of a license key. product is the one in the request, or "".
func (c *Client) explainToBuyer(e *Error, product string) {
	if !c.hasLicenseKey {
		return
	}
	e.isForBuyer = true
	if e.connectionProblemAdvice() != "" {
		e.userAdvice = cmp.Or(e.userAdvice, c.buyerConnectionAdvice(e.cause))
	}

	var detail, next string
	for _, row := range buyerDenials {
		if slices.Contains(row.codes, e.Code) && (row.fact == "" || e.hasFact(row.fact)) {
			detail, next = cmp.Or(detail, row.detail), cmp.Or(next, row.next)
		}
	}
	if detail == "" {
		return
	}
	if e.hasFact("machines") {
		detail += mayMove
	}
	e.Detail, e.Next, e.Raw = e.fillIn(detail, product), cmp.Or(e.fillIn(next, product), e.Next), nil
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// fillIn replaces the placeholders in a text of buyerDenials, and writes times as the buyer's clock shows them.
func (e *Error) fillIn(text, product string) string {
	defaults := map[string]string{"product": cmp.Or(product, "the application"), "code": string(e.Code)}
	return placeholder.ReplaceAllStringFunc(text, func(match string) string {
		name := match[1 : len(match)-1]
		fact, known := e.Facts[name]
		if !known {
			return defaults[name]
		}
		if t, err := time.Parse(time.RFC3339, fact.String()); err == nil {
			return skew.Local(t)
		}
		return fact.String()
	})
}
