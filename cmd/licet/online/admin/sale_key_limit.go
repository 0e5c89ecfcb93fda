package admin

import (
	"errors"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// fitKeyLimit bounds what a sale normally leaves open, after a reseller's key has exceeded a limit (rule C2). It
// reports whether it has changed the contract. It never lowers what the flags ask for.
func (s *sale) fitKeyLimit(what, allowed string) bool {
	c := s.contract
	if s.isKnownOrder {
		return false
	}
	if until, err := time.Parse(time.RFC3339, allowed); err == nil && what == "end" {
		// A trial ends after its days, so any later expiry will do.
		expiry := until.UTC().AddDate(0, 0, -int(c.GraceDays))
		fits := c.TrialDays > 0 && expiry.Before(c.Expiry) && time.Now().AddDate(0, 0, int(c.TrialDays)).Before(expiry)
		c.Expiry = expiry
		return fits
	}

	terms, sessions := c.Terms[s.product], s.sessionsWithin(c, what, allowed)
	if terms.Seat == signed.SeatSession || sessions == 0 || sessions == terms.Sessions {
		return false
	}
	s.setSessions(sessions)
	return true
}

// sessionsWithin shares a key's limit, which counts running programs, among the seats. It is 0 for any other limit.
func (s *sale) sessionsWithin(c *signed.Contract, what, allowed string) uint32 {
	limit, err := strconv.ParseUint(allowed, 10, 64)
	if err != nil || what != "products."+s.product {
		return 0
	}
	return uint32(min(limit/max(c.Products[s.product].Quantity, 1), signed.MaxSessions))
}

func (s *sale) setSessions(sessions uint32) {
	terms := s.contract.Terms[s.product]
	terms.Sessions = sessions
	s.contract.Terms[s.product] = terms
}

// reshareKeyLimit gives fewer seats a larger share of a reseller's limit. A dry run without a limit of sessions reveals
// the key's, and so whether the contract's limit came from it or is a term of the sale.
func (s *sale) reshareKeyLimit(c *client.Client, order apiv1.CustomerOrder) {
	old, seats := s.contract.Terms[s.product].Sessions, s.contract.Products[s.product].Quantity
	if old == 0 || seats >= s.previous.Products[s.product].Quantity {
		return
	}

	s.setSessions(0)
	err := s.sign(&order)
	if err == nil {
		_, err = c.AddCustomer(client.WithDryRun(s.Ctx()), order)
	}
	s.setSessions(old)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeVendorKeyLimited {
		what, allowed := e.Facts["what"].String(), e.Facts["allowed"].String()
		if s.sessionsWithin(s.previous, what, allowed) == old {
			s.setSessions(s.sessionsWithin(s.contract, what, allowed))
		}
	}
}
