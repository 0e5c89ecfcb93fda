package fsm

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// Limits of a client's API token, unless others are asked for, and the highest that can be.
const (
	DefaultMaxLeases  = 250_000
	DefaultMaxTickets = 25_000
	MaxTokenLimit     = 1_000_000_000
)

// limited finds the API token of who asks, if it has limits; nil for anybody else. Rows name such tokens alone: a build that
// knows no limits meets none of them, and decides all others alike.
func (t *tables) limited(actor string) *Token {
	number, ok := strings.CutPrefix(actor, tokenActor)
	if !ok {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 64)
	if x, ok := t.tokens.get(id); ok && x.limited() {
		return x
	}
	return nil
}

func (x *Token) limited() bool { return x.MaxLeases != 0 || x.MaxTickets != 0 }

// number is what rows keep of a token with limits, 0 for none.
func (x *Token) number() uint64 {
	if x == nil {
		return 0
	}
	return x.ID
}

// checkTokenLimits refuses limits that a role does not have, or that are none.
func checkTokenLimits(role Role, leases, tickets uint64) error {
	var errs []error
	for _, x := range []struct {
		field string
		n     uint64
	}{{"max_leases", leases}, {"max_tickets", tickets}} {
		switch {
		case x.n != 0 && role != OfClient:
			errs = append(errs, fmt.Errorf("%s: the role %s has none", x.field, role))
		case x.n > MaxTokenLimit:
			errs = append(errs, fmt.Errorf("%s: %d is more than %d", x.field, x.n, MaxTokenLimit))
		}
	}
	return errors.Join(errs...)
}

// checkClientLimit holds a request against its API token's limit of leases. An offer's lease counts for whoever claims it, whoever asked.
func (r *request) checkClientLimit() *fsmpb.Refusal {
	if r.by == nil {
		return nil
	}
	held, _ := r.t.tokenLeases.Get(r.by.ID)
	own := r.lingering()
	return r.by.refuseMore("leases", held, own != nil && own.apiToken == r.by.ID, r.by.MaxLeases)
}

// checkClientTickets is checkClientLimit for tickets.
func (r *request) checkClientTickets() *fsmpb.Refusal {
	if r.by == nil {
		return nil
	}
	held, _ := r.t.tokenTickets.Get(r.by.ID)
	return r.by.refuseMore("tickets", held, r.stale != nil && r.stale.apiToken == r.by.ID, r.by.MaxTickets)
}

// refuseMore refuses one more to a token that has as many as it may, unless one of them makes way for it.
func (x *Token) refuseMore(what string, held uint64, makesWay bool, most uint64) *fsmpb.Refusal {
	if most == 0 || held < most || makesWay && held == most {
		return nil
	}
	return refuse(ClientLimitReached, "token", x.ID, "name", x.Name, "what", what, "held", held, "max", most)
}

// forgetHolds makes leases and tickets nobody's that name API tokens of another cluster.
func (s *State) forgetHolds() {
	for _, l := range s.leases.rows.Values() {
		if l.apiToken != 0 {
			next := edit(l)
			next.apiToken = 0
			s.leases.set(&s.digest, l.ID, next)
			tally(s.tokenLeases, goes, l.apiToken)
		}
	}
	for _, x := range s.tickets.rows.Values() {
		if x.apiToken != 0 {
			next := edit(x)
			next.apiToken = 0
			s.tickets.set(&s.digest, x.ID, next)
			tally(s.tokenTickets, goes, x.apiToken)
		}
	}
}

// HeldBy is how many leases and tickets were taken with an API token and are there still; nothing is counted of tokens without limits.
func (v *View) HeldBy(token uint64) (leases, tickets uint64) {
	leases, _ = v.tokenLeases.Get(token)
	tickets, _ = v.tokenTickets.Get(token)
	return leases, tickets
}

// limitToken changes a token's limits. What it holds beyond them stays.
func (s *State) limitToken(o *fsmpb.Outcome, cmd *fsmpb.LimitToken) {
	old, refusal := s.token(cmd.Token)
	if refusal != nil {
		o.Refusal = refusal
		return
	}
	x := edit(old)
	x.MaxLeases, x.MaxTickets = valueOr(cmd.MaxLeases, x.MaxLeases), valueOr(cmd.MaxTickets, x.MaxTickets)
	if err := checkTokenLimits(x.Role, x.MaxLeases, x.MaxTickets); err != nil {
		o.Refusal = invalid(err)
		return
	}
	s.setToken(x)
	o.Result = tokenResult(x)
}
