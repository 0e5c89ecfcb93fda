package fsm

import (
	"encoding/base64"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// DirectoryID returns the id that directories use for the account. The id survives a rename and is
// never reused, not even for a later account with the same name. It has no characters that need
// escaping in a URL.
func (a *Account) DirectoryID() string {
	if a.fixedID != "" {
		return a.fixedID
	}
	return strconv.FormatInt(a.CreatedMs, 36) + "-" + base64.RawURLEncoding.EncodeToString([]byte(a.Name))
}

// nameOfID extracts the account's original name from a directory id. It returns "" for a malformed
// id.
func nameOfID(id string) string {
	_, coded, _ := strings.Cut(id, "-")
	name, err := base64.RawURLEncoding.DecodeString(coded)
	if err != nil {
		return ""
	}
	return string(name)
}

// idFixed reports whether a renamed account already has a's directory id.
func (t *tables) idFixed(a *Account) bool {
	_, fixed := t.fixedIDs.Get(instanceKey(a.Serial, a.DirectoryID()))
	return fixed
}

// AccountByID looks up an account by its directory id. It returns a refusal if there is none.
func (v *View) AccountByID(serial uint64, id string) (*Account, *fsmpb.Refusal) {
	if _, refusal := v.managedInstance(serial); refusal != nil {
		return nil, refusal
	}
	key, fixed := v.fixedIDs.Get(instanceKey(serial, id))
	if !fixed {
		key = accountKey(serial, nameOfID(id))
	}
	a, ok := v.accounts.get(key)
	if !ok || a.DirectoryID() != id {
		return nil, refuse(AccountNotFound, "serial", serial, "account", nameOfID(id))
	}
	return a, nil
}

// setAccount stores an account and updates the indexes, including fixedIDs. dropAccount does the
// reverse.
func (s *State) setAccount(a *Account) {
	key := a.key()
	s.indexAccount(key, s.accounts.set(&s.digest, key, a), a)
	if a.fixedID != "" {
		s.fixedIDs.Set(instanceKey(a.Serial, a.fixedID), a.key())
	}
}

func (s *State) dropAccount(a *Account) {
	key := a.key()
	s.accounts.delete(&s.digest, key)
	s.indexAccount(key, a, nil)
	if a.fixedID != "" {
		s.fixedIDs.Delete(instanceKey(a.Serial, a.fixedID))
	}
}
