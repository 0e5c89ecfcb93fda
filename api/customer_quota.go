package api

import (
	"math"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/limits"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file keeps one hosted customer from using up a node's connections or filling the audit trail.

// A hosted customer's quotas on a node (rule M6).
const (
	// minQuotaSeats is the smallest number of seats from which a quota of writes is calculated.
	minQuotaSeats = 100
	// renewalsPerWrite is how many renewals the quota allows for each other write, as the audit trail compacts them.
	renewalsPerWrite = 100
	// bytesPerWrite is the length of an outcome that counts as one more write.
	bytesPerWrite = 1 << 10
	// burstsPerDay is the daily quota divided by the largest burst.
	burstsPerDay = 10
)

// acquireRequestSlot counts a request against its customer's quota until the response is sent. Idle connections
// take at most half of the limit, so running requests share the other half.
func (s *service) acquireRequestSlot(c *call) error {
	conn := limits.ConnOf(c.Context())
	if conn == nil {
		return nil
	}
	maximum := (conn.ListenerLimit() + 1) / 2 // half, rounded up
	quota := (maximum + 3) / 4                // one customer gets a quarter, rounded up
	running, acquired := s.customerRequests.Acquire(c.quotaOwner(), quota, maximum)
	c.holdsRequestSlot = acquired
	if acquired {
		return nil
	}
	s.Meter.Refused(limits.KindConnections)
	c.responseHeader.Set("Connection", "close")
	return problems.Newf(apiv1.CodeOverloaded,
		"Node %s is already serving %d requests for %s, which is all that its quota of limits.connections currently "+
			"allows. Nothing was changed.", s.Node.ID(), running, c.quotaOwner()).
		WithNext("Try again in a second, or use another node.")
}

// proposeWithinQuota is like proposeCommand, but enforces a customer's quota of writes. The quota limits their use
// of the audit trail and of the remembered request ids. The cost of a write depends on its outcome, so
// it is charged afterwards.
func (s *service) proposeWithinQuota(c *call, command *fsmpb.Command, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	limiter := s.rateLimiter.Load()
	if c.quotaCustomer == "" || c.dryRun || limiter.WritesPerSeat == 0 {
		return s.proposeCommand(c, command)
	}
	seats := max(s.Node.View().PurchasedQuantity(c.quotaCustomer), minQuotaSeats)
	daily := float64(limiter.WritesPerSeat) * float64(seats)
	now := time.Now()
	burst := int(min(daily/burstsPerDay, math.MaxInt32))
	// Each quota is a token bucket. Its rate is set on every use, because the customer may have bought more seats.
	updateBucket := func(key string, perDay float64) *rate.Limiter {
		bucket := limiter.CustomerWrites.Get(key)
		bucket.SetLimitAt(now, rate.Limit(perDay/(24*time.Hour).Seconds()))
		bucket.SetBurstAt(now, burst)
		return bucket
	}
	writes := updateBucket(c.quotaOwner(), daily)
	renewals := updateBucket("renewals of "+c.quotaOwner(), daily*renewalsPerWrite)
	isRenewal, isCheckIn := classifyWrite(body)
	minTokens := 1
	if isRenewal || isCheckIn {
		// Programs can still renew and check in after another of the customer's programs has used up
		// the quota: these writes may overdraw the bucket by one burst.
		minTokens = -burst
	}
	switch {
	case writes.TokensAt(now) < float64(minTokens):
		return nil, s.quotaExceededProblem(c, "writes", daily, burst, limits.TimeUntilTokens(writes, minTokens, now))
	case isRenewal && renewals.TokensAt(now) < 1:
		wait := limits.TimeUntilTokens(renewals, 1, now)
		return nil, s.quotaExceededProblem(c, "renewals", daily*renewalsPerWrite, burst, wait)
	}
	outcome, err := s.proposeCommand(c, command)
	chargedBucket := writes
	if isRenewal && !outcomeHasRefusal(outcome) {
		chargedBucket = renewals
	}
	mayBeApplied := err == nil || problems.From(err).Code == apiv1.CodeOutcomeUnknown
	if mayBeApplied && !outcome.GetRepeated() {
		cost := min(1+outcome.SizeVT()/bytesPerWrite, burst)
		chargedBucket.ReserveN(time.Now(), cost)
	}
	return outcome, err
}

func outcomeHasRefusal(outcome *fsmpb.Outcome) bool {
	isRefused := func(x *fsmpb.Outcome) bool { return x.GetRefusal() != nil }
	return isRefused(outcome) || slices.ContainsFunc(outcome.GetBulk().GetOutcomes(), isRefused)
}

// classifyWrite reports whether a command only keeps leases and tickets alive, or only checks seats in. Uses leave
// nothing in the audit trail, so they count as renewals.
func classifyWrite(body *fsmpb.Body) (isRenewal, isCheckIn bool) {
	items := body.GetBulk().GetItems()
	if items == nil {
		items = []*fsmpb.Body{body}
	}
	var renewals, checkIns int
	for _, item := range items {
		switch {
		case item.GetRenew() != nil, item.GetKeepTicket() != nil, item.GetUse() != nil, item.GetSettleUses() != nil:
			renewals++
		case item.GetCheckIn() != nil:
			checkIns++
		}
	}
	return renewals == len(items), checkIns == len(items)
}

func (s *service) quotaExceededProblem(
	c *call, what string, daily float64, burst int, wait time.Duration,
) *problems.Problem {
	s.Meter.Refused(limits.KindPrincipalRate)
	p := problems.Newf(apiv1.CodeRateLimited,
		"The quota of %s on node %s is used up: it allows %.0f %s per day, in bursts of up to %d.",
		c.quotaOwner(), s.Node.ID(), daily, what, burst)
	p.Next = "Send the same request again later. To stay within the quota, let programs wait in the queue instead of " +
		"retrying, renew less often, or ask the vendor to raise limits.writes_per_seat."
	p.RetryAfter = wait
	return p
}
