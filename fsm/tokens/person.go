package tokens

import (
	"errors"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
)

// A token for a person has no secret. It gives its role to whoever signs in with a company account
// of that name. It expires, is listed and is revoked like any other token (rule R1).

// CheckPersonRole checks that a person's company account can be given the role.
func CheckPersonRole(r roles.Role) error {
	if r != roles.Operator && r != roles.SiteOperator && r != roles.Auditor {
		return errors.New("person: a sign-in account can only have the role operator, site-operator or auditor")
	}
	return nil
}

// CheckCredential checks that a new token has either the hash of a secret or the name of a person, but not both.
func CheckCredential(cmd *fsmpb.CreateToken) error {
	const hashSize = len(Token{}.Hash)
	if cmd.Person == "" {
		return plain.ErrorIf(len(cmd.Hash) != hashSize, "hash: it has %d bytes instead of %d", len(cmd.Hash), hashSize)
	}
	// The bootstrap token, a cluster's first operator token, always has a secret.
	if len(cmd.Hash) > 0 || cmd.Bootstrap {
		return errors.New("person: a token for a person has no secret")
	}
	return errors.Join(plain.CheckLine("person", cmd.Person), CheckPersonRole(roles.Role(cmd.Role)))
}

// CheckPersonHasNoRole refuses a role for a person who already has one, so that no administrator overrides a
// colleague's choice by accident.
func (s *State) CheckPersonHasNoRole(person string) *fsmpb.Refusal {
	if token := s.TokenOfPerson(person); token != nil && !token.Expired(s.Now.WallMs) {
		return refusals.New(refusals.PersonHasRole, "user", token.Person, "token", token.ID)
	}
	return nil
}

// TokenOfPerson returns the token that gives a person a role, or nil. It may have expired.
func (t *Tables) TokenOfPerson(name string) *Token {
	id, _ := t.PersonTokens.Get(plain.Lower(name)) // 0 if the person has no role, and no token has that id
	token, _ := t.TokenTable.Get(id)
	return token
}
