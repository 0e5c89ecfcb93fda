package fsm

import (
	"cmp"
	"crypto/sha256"
	"math"
	"slices"
	"strconv"
	"strings"
)

// dropToken revokes a token. The state remembers up to MaxTokens revoked tokens, so that the audit
// trail can still identify them (rule R1).
func (s *State) dropToken(x *Token) {
	s.removeToken(x.ID)
	if s.meta.Rules < RulesOfPrivacy {
		return
	}
	kept := edit(x)
	kept.RevokedMs, kept.Hash = s.clock.WallMs, [sha256.Size]byte{}
	if customer := x.Scope.Customer; s.heldToShares(customer, x.Scope) {
		if own := s.revokedOf(customer, 0, CustomerRevoked); len(own) == CustomerRevoked {
			s.revoked.delete(&s.digest, own[0].ID)
		}
	}
	makeRoom(&s.digest, s.revoked, MaxTokens)
	s.revoked.set(&s.digest, x.ID, kept)
}

// RevokedTokens returns up to limit revoked tokens in id order, starting after the given id.
func (v *View) RevokedTokens(after uint64, limit int) []*Token {
	return v.revokedOf(v.customer, after, limit)
}

func (t *tables) revokedOf(customer string, after uint64, limit int) []*Token {
	return upTo(limit, func(yield func(*Token) bool) {
		t.revoked.rows.Ascend(after+1, func(_ uint64, x *Token) bool { return customer != "" && x.Scope.Customer != customer || yield(x) })
	})
}

// TokenOf returns the token behind an actor name, even a revoked one. It returns nil if the actor
// is not a known token.
func (v *View) TokenOf(actor string) *Token {
	number, ok := strings.CutPrefix(actor, tokenActor)
	if !ok {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 64)
	return v.tokenEver(id)
}

func (v *View) tokenEver(id uint64) *Token {
	revoked, _ := v.revoked.get(id)
	return cmp.Or(v.Token(id), revoked)
}

// MadeBy returns the unrevoked tokens that maker created, directly or through other tokens.
func (v *View) MadeBy(maker *Token) (made []*Token) {
	later := slices.Concat(v.Tokens(maker.ID, math.MaxInt), v.RevokedTokens(maker.ID, MaxTokens))
	slices.SortFunc(later, func(a, b *Token) int { return cmp.Compare(a.ID, b.ID) })
	makers := map[string]bool{maker.Principal().Actor(): true}
	for _, x := range later {
		makers[x.Principal().Actor()] = makers[x.Maker]
		if makers[x.Maker] && x.RevokedMs == 0 {
			made = append(made, x)
		}
	}
	return made
}

// WarnsFrom returns when expiry warnings for the token may start, in wall clock milliseconds. That
// is halfway through its life. warns is false for a token that never expires or lasts a day at
// most, because its maker expects the end.
func (x *Token) WarnsFrom() (ms int64, warns bool) {
	life := x.ExpiryMs - x.CreatedMs
	return x.CreatedMs + life/2, life > dayMs
}

// tokenEnd checks for a reminder to the operators that a token is about to expire.
func (t *tables) tokenEnd(id uint64) finding {
	subject := &SentNotice{Kind: TokenExpires, Serial: id}
	if x, ok := t.tokens.get(id); ok && t.meta.Rules >= RulesOfPrivacy {
		if from, warns := x.WarnsFrom(); warns && t.clock.WallMs >= from {
			return t.endAhead(subject, x.ExpiryMs, Notice{Kind: TokenExpires, Address: t.meta.Settings.OperatorAddress, Token: id, TokenName: x.Name})
		}
	}
	return t.endAhead(subject, 0, Notice{})
}
