package fsm

import (
	"encoding/base64"
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// DirectoryID is what directories know the account by. It stays when the account is renamed, and is never another's, not even of
// one with the same name that is created when this one is gone. It has no characters that providers forget to escape.
func (a *Account) DirectoryID() string {
	if a.fixedID != "" {
		return a.fixedID
	}
	return strconv.FormatInt(a.CreatedMs, 36) + "-" + base64.RawURLEncoding.EncodeToString([]byte(a.Name))
}

// nameOfID is the name that an account had when it got its id; empty if the id is none.
func nameOfID(id string) string {
	_, coded, _ := strings.Cut(id, "-")
	name, err := base64.RawURLEncoding.DecodeString(coded)
	if err != nil {
		return ""
	}
	return string(name)
}

func idKey(serial uint64, id string) string {
	return string(binary.BigEndian.AppendUint64(nil, serial)) + id
}

// idFixed reports that an account has this one's id although it has another name.
func (t *tables) idFixed(a *Account) bool {
	_, fixed := t.fixedIDs.Get(idKey(a.Serial, a.DirectoryID()))
	return fixed
}

// AccountByID returns the account that directories know by an id, or the refusal that says why there is none.
func (v *View) AccountByID(serial uint64, id string) (*Account, *fsmpb.Refusal) {
	if _, refusal := v.keeper(serial); refusal != nil {
		return nil, refusal
	}
	key, fixed := v.fixedIDs.Get(idKey(serial, id))
	if !fixed {
		key = accountKey(serial, nameOfID(id))
	}
	a, ok := v.accounts.get(key)
	if !ok || a.DirectoryID() != id {
		return nil, refuse(AccountNotFound, "serial", serial, "account", nameOfID(id))
	}
	return a, nil
}

// setAccount writes a row into the table, and dropAccount takes it out: they keep up with ids that are fixed.
func (s *State) setAccount(a *Account) {
	key := a.key()
	s.indexAccount(key, s.accounts.set(&s.digest, key, a), a)
	if a.fixedID != "" {
		s.fixedIDs.Set(idKey(a.Serial, a.fixedID), a.key())
	}
}

func (s *State) dropAccount(a *Account) {
	key := a.key()
	s.accounts.delete(&s.digest, key)
	s.indexAccount(key, a, nil)
	if a.fixedID != "" {
		s.fixedIDs.Delete(idKey(a.Serial, a.fixedID))
	}
}
