package fsm

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"
)

// dropToken ends a token. The newest MaxTokens stay known, so that the audit trail can say whom they stood for (rule R1).
func (s *State) dropToken(x *Token) {
	s.tokens.delete(&s.digest, x.ID)
	s.operators.Delete(x.ID)
	if s.meta.Rules < RulesOfPrivacy {
		return
	}
	kept := edit(x)
	kept.RevokedMs, kept.Hash = s.clock.WallMs, [sha256.Size]byte{}
	makeRoom(&s.digest, s.revoked, MaxTokens)
	s.revoked.set(&s.digest, x.ID, kept)
}

// RevokedTokens returns up to limit revoked tokens whose numbers come after the given one.
func (v *View) RevokedTokens(after uint64, limit int) []*Token {
	return rowsAfter(v.revoked, after, limit)
}

// TokenOf is the token that an actor stands for, also a revoked one; nil if it is none.
func (v *View) TokenOf(actor string) *Token {
	number, ok := strings.CutPrefix(actor, tokenActor)
	if !ok {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 64)
	revoked, _ := v.revoked.get(id)
	return cmp.Or(v.Token(id), revoked)
}

// MadeBy returns the tokens in force that a token made, itself or through the tokens that it made.
func (v *View) MadeBy(maker *Token) (made []*Token) {
	later := slices.Concat(v.Tokens(maker.ID, MaxTokens), v.RevokedTokens(maker.ID, MaxTokens))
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

// WarnsFrom is from when on people are warned of a token's expiry, in wall clock milliseconds: in the second half of
// its life, as whoever made it for an afternoon knows. It is false if the token needs no warning.
func (x *Token) WarnsFrom() (ms int64, warns bool) {
	life := x.ExpiryMs - x.CreatedMs
	return x.CreatedMs + life/2, life > dayMs
}

// tokenEnd tells the operators that a token is about to expire.
func (t *tables) tokenEnd(id uint64) finding {
	subject := &Told{Kind: TokenExpires, Serial: id}
	if x, ok := t.tokens.get(id); ok && t.meta.Rules >= RulesOfPrivacy {
		if from, warns := x.WarnsFrom(); warns && t.clock.WallMs >= from {
			return t.endAhead(subject, x.ExpiryMs, Notice{Kind: TokenExpires, Address: t.meta.Settings.OperatorAddress, Token: id, TokenName: x.Name})
		}
	}
	return t.endAhead(subject, 0, Notice{})
}
