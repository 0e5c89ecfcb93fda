package tokens

import (
	"cmp"
	"crypto/sha256"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// RevokeToken revokes a token. It refuses to revoke the last operator token without an expiry, so
// that the operators can't be locked out.
func (s *State) RevokeToken(cmd *fsmpb.RevokeToken) (fsmpb.Result, *fsmpb.Refusal) {
	token, refusal := s.FindToken(cmd.Token)
	if refusal != nil {
		return nil, refusal
	}
	if token.isPermanentOperator() && s.PermanentOperatorTokenCount() == 1 {
		return nil, refusals.New(refusals.LastOperator, "token", token.ID, "name", token.Name)
	}
	s.RevokeUnchecked(token)
	return TokenResult(token), nil
}

// RevokeUnchecked revokes a token without any checks. The state remembers up to MaxTokens revoked tokens, so that
// the audit trail can still identify them (rule R1).
func (s *State) RevokeUnchecked(token *Token) {
	s.removeToken(token.ID)
	if s.Meta.Rules < rules.Revision3 {
		return // earlier rules don't remember revoked tokens
	}
	s.rememberRevoked(token)
	s.noteRevocation(token)
	s.contracts().DropUnusedCustomer(token.Scope.Customer)
}

func (s *State) rememberRevoked(token *Token) {
	revoked := store.Edit(token)
	revoked.RevokedMs = s.Now.WallMs
	if !token.IsCustomersClient() || !s.HasRule(rules.OldKeysAreRecognised) {
		revoked.Hash = [sha256.Size]byte{} // the hash of the secret is no longer needed
	}
	// A customer who has used up their quota loses their own oldest, and so can't displace those of others (rule M6).
	customer := token.Scope.Customer
	oldestOwn, quotaFull := contracts.OldestOwned(s.revokedOf, customer, contracts.MaxCustomerRevokedTokens)
	switch {
	case quotaFull && s.QuotasApplyTo(customer, token.Scope):
		s.ForgetRevokedToken(oldestOwn)
	case s.RevokedTokenTable.Len() >= MaxTokens:
		oldest, _, _ := s.RevokedTokenTable.Rows.Min()
		s.ForgetRevokedToken(oldest)
	}
	s.SetRevokedToken(revoked)
}

// SetRevokedToken stores a revoked token and updates the indexes.
func (s *State) SetRevokedToken(x *Token) {
	s.SetRow(&s.RevokedTokenTable, x.ID, x)
	if x.Scope.Customer != "" {
		s.AddKey(&s.revokedOf, store.OwnedID{Owner: x.Scope.Customer, ID: x.ID})
		s.AddKey(&s.revokedByHash, store.OwnedID{Owner: string(x.Hash[:]), ID: x.ID})
	}
}

// ForgetRevokedToken deletes a revoked token, which must exist.
func (s *State) ForgetRevokedToken(id uint64) {
	x := s.RevokedTokenTable.Row(id)
	s.DeleteRow(&s.RevokedTokenTable, id)
	s.RemoveKey(&s.revokedOf, store.OwnedID{Owner: x.Scope.Customer, ID: id})
	s.RemoveKey(&s.revokedByHash, store.OwnedID{Owner: string(x.Hash[:]), ID: id})
}

// RevokedTokens returns up to limit revoked tokens in id order, starting after the given id. If the tables are a view
// for one customer, it returns only that customer's tokens.
func (t *Tables) RevokedTokens(after uint64, limit int) []*Token {
	if t.OnlyCustomer != "" {
		return store.RowsOwned(t.RevokedTokenTable, t.revokedOf, []string{t.OnlyCustomer}, after, limit)
	}
	return store.RowsAfter(t.RevokedTokenTable, after, limit)
}

// TokenOfActor returns the token, even a revoked one, behind an actor. It returns nil if there is no such token.
func (t *Tables) TokenOfActor(actor string) *Token {
	number, ok := strings.CutPrefix(actor, roles.TokenActorPrefix)
	if !ok {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 64) // a malformed number results in an id that no token has
	return t.TokenEvenIfRevoked(id)
}

// TokenEvenIfRevoked returns the token with the given id, or nil if it never existed or has been forgotten.
func (t *Tables) TokenEvenIfRevoked(id uint64) *Token {
	revoked := t.RevokedTokenTable.Row(id)
	return cmp.Or(t.Token(id), revoked)
}

// TokensCreatedBy returns the unrevoked tokens that maker created, directly or through other tokens.
func (t *Tables) TokensCreatedBy(maker *Token) (created []*Token) {
	// A token has a higher id than its maker, so one pass in id order finds all descendants. The pass includes revoked
	// tokens, because the tokens that they created may still be valid.
	later := slices.Concat(t.Tokens(maker.ID, math.MaxInt), t.RevokedTokens(maker.ID, MaxTokens))
	slices.SortFunc(later, func(a, b *Token) int { return cmp.Compare(a.ID, b.ID) })
	descendants := map[string]bool{maker.Principal().Actor(): true}
	for _, token := range later {
		isDescendant := descendants[token.CreatedBy]
		descendants[token.Principal().Actor()] = isDescendant
		if isDescendant && token.RevokedMs == 0 {
			created = append(created, token)
		}
	}
	return created
}

func (s *State) loadRevokedToken(r *fsmpb.TokenRecord) error {
	s.SetRevokedToken(TokenFromProto(r))
	return nil
}
