package fsm

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// createToken adds an API token. If cmd.Person is set, the token has no secret, and only holds the role that the
// person gets when they sign in. A bootstrap token is the cluster's first permanent operator token.
func (s *State) createToken(cmd *fsmpb.CreateToken) (fsmpb.Result, *fsmpb.Refusal) {
	scope := roles.ScopeFromProto(cmd.Scope)
	role := roles.Role(cmd.Role)
	err := errors.Join(
		signed.CheckName("name", cmd.Name),
		roles.CheckRole(role, scope),
		tokens.CheckTokenLimits(role, cmd.MaxLeases, cmd.MaxTickets, cmd.MaxHeadStart),
		tokens.CheckCredential(cmd),
		s.CheckOrigin(cmd),
		s.CheckReplacement(cmd),
		plain.ErrorIf(cmd.ExpiryMs < 0 || cmd.ExpiryMs > base.MaxDateMs, "expires: it is not between 1970 and 9900"),
		plain.ErrorIf(cmd.Bootstrap && (role != roles.Operator || cmd.ExpiryMs != 0),
			"bootstrap: the token must have the role operator, and no expiry"),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	if cmd.Origin != nil {
		if key := s.PresentedToken(tokens.KeyID, [sha256.Size]byte(cmd.Hash)); key != nil {
			return tokens.TokenResult(key), nil // a concurrent order of the customer has created it
		}
	}
	if refusal := cmp.Or(s.tokenRefusal(cmd), s.foreignScopeRefusal(scope)); refusal != nil {
		return nil, refusal
	}
	scope.Pools, _ = s.ResolveTokenPools(scope.Pools) // tokenRefusal has checked the pools
	// tokenRefusal has checked that the person has no role in force, so any token of theirs has expired.
	if old := cmp.Or(s.TokenOfPerson(cmd.Person), s.Token(cmd.Replaces)); old != nil {
		s.tokens().RevokeUnchecked(old)
	}
	s.Counters.LastToken++
	token := &tokens.Token{
		ID:           s.Counters.LastToken,
		Name:         cmd.Name,
		Role:         role,
		Scope:        scope,
		Person:       cmd.Person,
		CreatedMs:    s.Now.WallMs,
		ExpiryMs:     cmd.ExpiryMs,
		MaxLeases:    cmd.MaxLeases,
		MaxTickets:   cmd.MaxTickets,
		MaxHeadStart: cmd.MaxHeadStart,
		Origin:       cmd.Origin,
	}
	copy(token.Hash[:], cmd.Hash)
	if s.Meta.Rules >= rules.Revision3 { // older rules don't record who created a token
		token.CreatedBy = strings.Clone(s.Actor) // the original would keep its whole log entry in memory
	}
	s.tokens().SetToken(token)
	s.contracts().EnsureCustomerRecord(scope.Customer)
	return tokens.TokenResult(token), nil
}

// tokenRefusal checks a well-formed CreateToken against the state.
func (s *State) tokenRefusal(cmd *fsmpb.CreateToken) *fsmpb.Refusal {
	if cmd.Bootstrap && s.PermanentOperatorTokenCount() > 0 {
		return refusals.New(refusals.AlreadyBootstrapped, "operators", s.PermanentOperatorTokenCount())
	}
	if refusal := s.tokens().CheckTokenQuota(cmd.GetScope().GetCustomer()); refusal != nil {
		return refusal
	}
	if cmd.ExpiryMs != 0 && cmd.ExpiryMs <= s.Now.WallMs {
		return refusals.New(refusals.TokenExpired, "expiry", time.UnixMilli(cmd.ExpiryMs).UTC().Format(time.RFC3339))
	}
	if _, refusal := s.ResolveTokenPools(cmd.GetScope().GetPools()); refusal != nil {
		return refusal
	}
	// A token is for at most one of a vendor, an instance and a person, because each needs a different role.
	if name := cmd.GetScope().GetVendor(); name != "" {
		_, refusal := s.ActiveVendor(name)
		return refusal
	}
	if serial := cmd.GetScope().GetInstance(); serial != 0 {
		_, refusal := s.FindInstance(serial)
		return refusal
	}
	return s.CheckPersonHasNoRole(cmd.Person)
}

// limitToken changes a token's limits, pools and expiry. The token keeps any leases and tickets above the new limits.
func (s *State) limitToken(cmd *fsmpb.LimitToken) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.FindToken(cmd.Token)
	if refusal != nil {
		return nil, refusal
	}
	token := store.Edit(old)
	token.MaxLeases = lists.ValueOr(cmd.MaxLeases, token.MaxLeases)
	token.MaxTickets = lists.ValueOr(cmd.MaxTickets, token.MaxTickets)
	token.MaxHeadStart = lists.ValueOr(cmd.MaxHeadStart, token.MaxHeadStart)
	if len(cmd.Pools) > 0 {
		token.Scope.Pools = slices.Sorted(slices.Values(cmd.Pools))
		token.PoolChanges++
	}
	if cmd.NeverExpires || cmd.ExpiryMs != 0 {
		token.ExpiryMs = cmd.ExpiryMs
	}
	if token.ExpiryMs != old.ExpiryMs && s.HasRule(rules.ExpiriesCanChange) {
		token.PoolChanges++
	}
	err := errors.Join(
		plain.ErrorIf(cmd.NeverExpires && token.Role != roles.Client,
			"never_expires: the role %s does not support it", token.Role),
		s.checkNewExpiry(token, cmd),
		tokens.CheckTokenLimits(token.Role, token.MaxLeases, token.MaxTickets, token.MaxHeadStart),
		roles.CheckRole(token.Role, token.Scope),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	if len(cmd.Pools) > 0 {
		// The list is well-formed. Now check that its pools exist, and belong to the token's customer.
		token.Scope.Pools, refusal = s.ResolveTokenPools(token.Scope.Pools)
		if refusal := cmp.Or(refusal, s.foreignScopeRefusal(token.Scope)); refusal != nil {
			return nil, refusal
		}
	}
	s.tokens().SetToken(token)
	return tokens.TokenResult(token), nil
}

// checkNewExpiry checks the date that a command gives a token, if any (rule R1).
func (s *State) checkNewExpiry(token *tokens.Token, cmd *fsmpb.LimitToken) error {
	if cmd.ExpiryMs == 0 {
		return nil
	}
	return cmp.Or(
		plain.ErrorIf(cmd.NeverExpires, "expires: it can't be combined with never_expires"),
		plain.ErrorIf(token.Role != roles.Client, "expires: only the expiry of a client token can change"),
		plain.ErrorIf(token.IsKey(), "expires: a buyer's key works for as long as their contract does"),
		plain.ErrorIf(cmd.ExpiryMs <= s.Now.WallMs || cmd.ExpiryMs > base.MaxDateMs,
			"expires: it is not between now and 9900; to end a token now, revoke it"),
	)
}
