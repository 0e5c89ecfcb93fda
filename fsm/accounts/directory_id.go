package accounts

import (
	"encoding/base64"
	"strconv"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// DirectoryID returns the id that directories use for the account. The id survives a rename and is
// never reused, not even for a later account with the same name. It has no characters that need escaping in a URL.
func (a *Account) DirectoryID() string {
	if a.FixedDirectoryID != "" {
		return a.FixedDirectoryID
	}
	created := strconv.FormatInt(a.CreatedMs, 36) // base 36 keeps the id short
	return created + "-" + base64.RawURLEncoding.EncodeToString([]byte(a.Name))
}

// directoryIDTaken reports whether a renamed account already has a's directory id.
func (t *Tables) directoryIDTaken(a *Account) bool {
	_, taken := t.fixedIDs.Get(InstanceKey(a.Serial, a.DirectoryID()))
	return taken
}

// AccountByID looks up an account by its directory id. It returns a refusal if there is none.
func (t *Tables) AccountByID(serial uint64, id string) (*Account, *fsmpb.Refusal) {
	if _, refusal := t.managedInstance(serial); refusal != nil {
		return nil, refusal
	}
	// An id contains the account's original name, so only renamed accounts need an index (fixedIDs).
	key, renamed := t.fixedIDs.Get(InstanceKey(serial, id))
	if !renamed {
		key = AccountKey(serial, base.NameInDirectoryID(id))
	}
	a, ok := t.AccountTable.Get(key)
	if !ok || a.DirectoryID() != id {
		return nil, refusals.New(refusals.AccountNotFound, "serial", serial, "account", base.NameInDirectoryID(id))
	}
	return a, nil
}
