package fsm

import (
	"errors"

	"github.com/licet/licet/fsm/fsmpb"
)

// A token for a person has no secret. It gives its role to whoever signs in with a company account
// of that name, and expires, is listed and is revoked like any other (rule R1).

// CheckPersonRole checks that a person's company account can be given the role.
func CheckPersonRole(r Role) error {
	if r != Operator && r != SiteOperator && r != Auditor {
		return errors.New("person: a sign-in account can only have the role operator, site-operator or auditor")
	}
	return nil
}

// checkProof checks how the holder of a new token will prove who they are.
func checkProof(cmd *fsmpb.CreateToken) error {
	const hashSize = len(Token{}.Hash)
	switch {
	case cmd.Person == "":
		return faultIf(len(cmd.Hash) != hashSize, "hash: it has %d bytes instead of %d", len(cmd.Hash), hashSize)
	case len(cmd.Hash) > 0 || cmd.Bootstrap:
		return errors.New("person: a token for a person has no secret")
	}
	return errors.Join(CheckLine("person", cmd.Person), CheckPersonRole(Role(cmd.Role)))
}

// secondRole refuses a role for somebody who has one, so that nobody undoes a colleague's choice.
func (s *State) secondRole(person string) *fsmpb.Refusal {
	if x := s.TokenOfPerson(person); x != nil && !x.Expired(s.clock.WallMs) {
		return refuse(PersonHasRole, "user", x.Person, "token", x.ID)
	}
	return nil
}

// TokenOfPerson returns the token that gives a person a role, or nil. It may have expired.
func (t *tables) TokenOfPerson(name string) *Token {
	id, _ := t.personTokens.Get(lower(name))
	x, _ := t.tokens.get(id)
	return x
}
