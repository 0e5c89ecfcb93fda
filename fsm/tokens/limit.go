package tokens

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
)

// The default limits of a client token, and the highest limit allowed.
const (
	DefaultMaxLeases  = 250_000
	DefaultMaxTickets = 25_000
	MaxTokenLimit     = 1_000_000_000
)

// TokenWithLimits returns the actor's API token if it has limits, or else nil. An actor is a caller's name,
// such as "token-7".
//
// A lease or ticket stores its token's id only if the token has limits. For all other tokens, the stored rows thus stay
// the same as on nodes with an older build, which knows no limits.
func (t *Tables) TokenWithLimits(actor string) *Token {
	number, ok := strings.CutPrefix(actor, roles.TokenActorPrefix)
	if !ok {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 64) // a malformed number finds no token
	if x, ok := t.TokenTable.Get(id); ok && x.hasLimits() {
		return x
	}
	return nil
}

func (t *Token) hasLimits() bool { return t.MaxLeases != 0 || t.MaxTickets != 0 || t.MaxPriority != 0 }

// IDOrZero returns the token id to record in a lease or ticket, or 0 for a nil token.
func (t *Token) IDOrZero() uint64 {
	if t == nil {
		return 0
	}
	return t.ID
}

// CheckTokenLimits rejects limits that are too high, and any limit for a role other than client.
func CheckTokenLimits(role roles.Role, leases, tickets uint64, priority uint32) error {
	check := func(field string, n, limit uint64) error {
		if n != 0 && role != roles.Client {
			return fmt.Errorf("%s: the role %s does not support it", field, role)
		}
		return plain.ErrorIf(n > limit, "%s: %d is more than %d", field, n, limit)
	}
	return errors.Join(
		check("max_leases", leases, MaxTokenLimit),
		check("max_tickets", tickets, MaxTokenLimit),
		check("max_head_start", uint64(priority), base.MaxTTL), // a priority is a head start in the queue, in seconds
	)
}

// CheckLimit refuses another lease or queue ticket if the token already holds as many as its limit allows. A limit of
// 0 means no limit. kind names the counted things for the message. replaces is true if the request gives up an
// existing lease or ticket in exchange.
func (t *Token) CheckLimit(kind string, held uint64, replaces bool, limit uint64) *fsmpb.Refusal {
	staysAtLimit := replaces && held == limit
	if limit == 0 || held < limit || staysAtLimit {
		return nil
	}
	return refusals.New(refusals.ClientLimitReached,
		"token", t.ID, "name", t.Name, "what", kind, "held", held, "max", limit)
}
