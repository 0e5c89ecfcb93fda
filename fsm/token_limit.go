package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// The default limits of a client token, and the highest limit allowed.
const (
	DefaultMaxLeases  = 250_000
	DefaultMaxTickets = 25_000
	MaxTokenLimit     = 1_000_000_000
)

// limited returns the actor's API token if it has limits, or else nil. Leases and tickets record
// only such tokens, so builds without limits still compute the same rows for all other tokens.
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

func (x *Token) limited() bool { return x.MaxLeases != 0 || x.MaxTickets != 0 || x.MaxHeadStart != 0 }

// number returns the token id to record in a lease or ticket, or 0 for a nil token.
func (x *Token) number() uint64 {
	if x == nil {
		return 0
	}
	return x.ID
}

// checkTokenLimits rejects limits that are too high, and any limit for a role other than client.
func checkTokenLimits(role Role, leases, tickets uint64, headStart uint32) error {
	check := func(field string, n, most uint64) error {
		if n != 0 && role != OfClient {
			return fmt.Errorf("%s: the role %s does not support it", field, role)
		}
		return faultIf(n > most, "%s: %d is more than %d", field, n, most)
	}
	return errors.Join(check("max_leases", leases, MaxTokenLimit), check("max_tickets", tickets, MaxTokenLimit), check("max_head_start", uint64(headStart), MaxTTL))
}

// checkClientLimit checks the lease limits of the customer and the API token. A claimed offer counts for the
// token that claims it, even if another token queued for it.
func (r *request) checkClientLimit() *fsmpb.Refusal {
	if refusal := r.checkSessions(); refusal != nil || r.by == nil {
		return refusal
	}
	held, _ := r.t.tokenLeases.Get(r.by.ID)
	own := r.lingering()
	return r.by.refuseMore("leases", held, own != nil && own.apiToken == r.by.ID, r.by.MaxLeases)
}

// checkClientTickets checks the ticket limit of the caller's API token.
func (r *request) checkClientTickets() *fsmpb.Refusal {
	if r.by == nil {
		return nil
	}
	held, _ := r.t.tokenTickets.Get(r.by.ID)
	return r.by.refuseMore("tickets", held, r.stale != nil && r.stale.apiToken == r.by.ID, r.by.MaxTickets)
}

// refuseMore refuses another lease or ticket if the token is at its limit. makesWay is true if the
// new one replaces one that the token holds.
func (x *Token) refuseMore(what string, held uint64, makesWay bool, most uint64) *fsmpb.Refusal {
	if most == 0 || held < most || makesWay && held == most {
		return nil
	}
	return refuse(ClientLimitReached, "token", x.ID, "name", x.Name, "what", what, "held", held, "max", most)
}

// clearAPITokens removes the API token ids from all leases and tickets. After restoring another
// cluster's backup, those ids would name the wrong tokens.
func (s *State) clearAPITokens() {
	for _, l := range s.leases.rows.Values() {
		if l.apiToken != 0 {
			next := edit(l)
			next.apiToken = 0
			s.leases.set(&s.digest, l.ID, next)
			tally(s.tokenLeases, goes, l.apiToken, 1)
		}
	}
	for _, x := range s.tickets.rows.Values() {
		if x.apiToken != 0 {
			next := edit(x)
			next.apiToken = 0
			s.tickets.set(&s.digest, x.ID, next)
			tally(s.tokenTickets, goes, x.apiToken, 1)
		}
	}
}

// HeldBy returns the number of leases and tickets that an API token holds. Tokens without limits
// are not counted.
func (v *View) HeldBy(token uint64) (leases, tickets uint64) {
	leases, _ = v.tokenLeases.Get(token)
	tickets, _ = v.tokenTickets.Get(token)
	return leases, tickets
}

// limitToken changes a token's limits and pools. The token keeps any leases and tickets above the new limits.
func (s *State) limitToken(cmd *fsmpb.LimitToken) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.FindToken(cmd.Token)
	if refusal != nil {
		return nil, refusal
	}
	x := edit(old)
	x.MaxLeases, x.MaxTickets = valueOr(cmd.MaxLeases, x.MaxLeases), valueOr(cmd.MaxTickets, x.MaxTickets)
	x.MaxHeadStart = valueOr(cmd.MaxHeadStart, x.MaxHeadStart)
	if len(cmd.Pools) > 0 {
		x.Scope.Pools = slices.Sorted(slices.Values(cmd.Pools))
		x.poolChanges++
	}
	if err := errors.Join(checkTokenLimits(x.Role, x.MaxLeases, x.MaxTickets, x.MaxHeadStart), CheckRole(x.Role, x.Scope)); err != nil {
		return nil, invalid(err)
	}
	if len(cmd.Pools) > 0 {
		x.Scope.Pools, refusal = s.knownPools(x.Scope.Pools)
		if refusal := cmp.Or(refusal, s.strayRefusal(x.Scope)); refusal != nil {
			return nil, refusal
		}
	}
	s.setToken(x)
	return tokenResult(x), nil
}
