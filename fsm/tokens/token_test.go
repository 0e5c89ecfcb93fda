package tokens_test

import (
	"crypto/sha256"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/tokens"
)

// stateWith returns a state with the given tokens, and numbers them from 1.
func stateWith(list ...*tokens.Token) *tokens.State {
	tables := fsm.New()
	tables.Meta.Rules = rules.Newest
	tables.Now.WallMs = base.DayMs
	s := tokens.NewState(tables.TokenTables(), &tables.Current)
	for _, x := range list {
		s.Counters.LastToken++
		x.ID = s.Counters.LastToken
		s.SetToken(x)
	}
	return s
}

// revoke revokes a token, and checks the code of the refusal. An empty code means success.
func revoke(t *testing.T, s *tokens.State, id uint64, want refusals.Code) {
	t.Helper()
	_, refusal := s.RevokeToken(&fsmpb.RevokeToken{Token: id})
	if refusal.GetCode() != string(want) {
		t.Fatalf("revoking token %d: got refusal %v, want %q", id, refusal, want)
	}
}

// Tokens that expire or belong to a person don't count as a way back in.
func TestLastPermanentOperatorStays(t *testing.T) {
	s := stateWith(
		&tokens.Token{Role: roles.Operator},
		&tokens.Token{Role: roles.Operator},
		&tokens.Token{Role: roles.Operator, ExpiryMs: 2 * base.DayMs},
		&tokens.Token{Role: roles.Operator, Person: "ann"},
	)
	revoke(t, s, 1, "")
	revoke(t, s, 1, refusals.TokenNotFound)
	revoke(t, s, 2, refusals.LastOperator)
	revoke(t, s, 3, "")
}

// R1: a revoked token can still be identified, but has lost its hash.
func TestRevokedTokenIsRemembered(t *testing.T) {
	token := &tokens.Token{Name: "ci", Role: roles.Client, Hash: sha256.Sum256([]byte("secret"))}
	s := stateWith(token)
	revoke(t, s, 1, "")
	got := s.TokenOfActor(token.Principal().Actor())
	if got == nil || got.Name != "ci" || got.RevokedMs != s.Now.WallMs || got.Hash != [sha256.Size]byte{} {
		t.Errorf("the revoked token is %+v", got)
	}
}

func TestPersonHasOneRoleAtATime(t *testing.T) {
	s := stateWith(&tokens.Token{Role: roles.Auditor, Person: "Ann", ExpiryMs: 2 * base.DayMs})
	if refusal := s.CheckPersonHasNoRole("ANN"); refusal.GetCode() != string(refusals.PersonHasRole) {
		t.Errorf("while the token is valid: got refusal %v", refusal)
	}
	s.Now.WallMs += base.DayMs
	if refusal := s.CheckPersonHasNoRole("ANN"); refusal != nil {
		t.Errorf("after the token has expired: got refusal %v", refusal)
	}
}
