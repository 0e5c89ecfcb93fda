package accounts

import (
	"encoding/binary"
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// MaxAccountName is the maximum length of an account name, in bytes.
const MaxAccountName = 254

// The reasons why an account is blocked.
const (
	// NotBlocked marks an active account.
	NotBlocked = fsmpb.BlockReason_BLOCK_REASON_UNSPECIFIED
	// BlockedByAdmin means that an administrator blocked the account. A sync never unblocks it.
	BlockedByAdmin = fsmpb.BlockReason_BLOCK_REASON_ADMIN
	// BlockedByLimit means that the account waits for a free license (rule A3).
	BlockedByLimit = fsmpb.BlockReason_BLOCK_REASON_LIMIT
	// BlockedByDirectory means that the directory no longer lists the user (rule A3).
	BlockedByDirectory = fsmpb.BlockReason_BLOCK_REASON_DIRECTORY
	// BlockedAsDormant means that the user has not logged in for too long (rule A9).
	BlockedAsDormant = fsmpb.BlockReason_BLOCK_REASON_DORMANT
)

// Account is a named user of an instance whose accounts the cluster manages (rule A1). It is immutable.
type Account struct {
	// Serial identifies the account's instance.
	Serial uint64
	// Name keeps the spelling that it was given; see CheckAccountName. Area is the part of the application for which
	// the account takes a license.
	Name, Area string
	// Blocked says why the account is blocked. It is NotBlocked for an active account.
	Blocked fsmpb.BlockReason
	// BlockedSeq orders accounts by when they were blocked (rule A3). It is 0 for an active account.
	BlockedSeq uint64
	// CreatedMs and ChangedMs are wall clock milliseconds.
	CreatedMs, ChangedMs int64
	// LastLoginDayMs is the start of the day (UTC) of the last login, or 0 if none is recorded (rule A8).
	LastLoginDayMs int64
	// ActivatedMs is when the account last got a license after its creation, or 0 if that is not known (rule A9).
	ActivatedMs int64
	// ExemptUntilMs is when its exemption from being blocked as dormant ends or ended, or 0 if it never had one.
	ExemptUntilMs int64
	// Profile is nil unless a directory sent one. It must not be changed.
	Profile *fsmpb.Profile
	// FixedDirectoryID is empty until the account is renamed. The id by which directories know the account
	// (DirectoryID) is derived from its name, so a rename stores the original id here.
	FixedDirectoryID string
	// blockedNameHash is set if the account's owner is blocked as a person, in all instances. It is the NameHash of the
	// name or address that matched the block (rule R7).
	blockedNameHash string
	// An identity provider manages each area through a separate SCIM address. scimListedAreas holds the areas in which
	// the provider has listed the account. scimEnabledAreas holds the areas in which it has enabled the account, the
	// most recent last (rule A10).
	scimListedAreas, scimEnabledAreas []string
	// blockedByHand is true if an administrator blocked the account, and false if an identity provider deactivated it.
	// Blocked is BlockedByAdmin in both cases.
	blockedByHand bool
	// waitsAfterTrial is true while the account waits for a license because a trial has ended (rule A11).
	waitsAfterTrial bool
	store.Hashed
}

// Active reports whether the account is unblocked and so takes a license (rule A1).
func (a *Account) Active() bool { return a.Blocked == NotBlocked }

// Reason returns why the account is blocked: "admin", "limit", "directory" or "dormant". It returns
// "" for an active account.
func (a *Account) Reason() string { return blockReasons[a.Blocked] }

var blockReasons = map[fsmpb.BlockReason]string{
	BlockedByAdmin:     "admin",
	BlockedByLimit:     "limit",
	BlockedByDirectory: "directory",
	BlockedAsDormant:   "dormant",
}

// Message implements store.Row.
func (a *Account) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindAccount, a.Proto()
}

// Proto converts the account for an outcome or snapshot.
func (a *Account) Proto() *fsmpb.AccountRecord {
	return &fsmpb.AccountRecord{
		Serial:        a.Serial,
		Name:          a.Name,
		Area:          a.Area,
		Blocked:       a.Blocked,
		BlockedSeq:    a.BlockedSeq,
		CreatedMs:     a.CreatedMs,
		ChangedMs:     a.ChangedMs,
		Profile:       a.Profile,
		Id:            a.FixedDirectoryID,
		BlockedAs:     a.blockedNameHash,
		ScimAreas:     a.scimListedAreas,
		EnabledIn:     a.scimEnabledAreas,
		BlockedByHand: a.blockedByHand,
		AfterTrial:    a.waitsAfterTrial,
		LoginMs:       a.LastLoginDayMs,
		ActivatedMs:   a.ActivatedMs,
		ExemptUntilMs: a.ExemptUntilMs,
	}
}

// AccountFromProto converts the account record of an outcome or snapshot.
func AccountFromProto(r *fsmpb.AccountRecord) *Account {
	return &Account{
		Serial:           r.GetSerial(),
		Name:             r.GetName(),
		Area:             r.GetArea(),
		Blocked:          r.GetBlocked(),
		BlockedSeq:       r.GetBlockedSeq(),
		CreatedMs:        r.GetCreatedMs(),
		ChangedMs:        r.GetChangedMs(),
		Profile:          r.GetProfile(),
		FixedDirectoryID: r.GetId(),
		blockedNameHash:  r.GetBlockedAs(),
		scimListedAreas:  r.GetScimAreas(),
		scimEnabledAreas: r.GetEnabledIn(),
		blockedByHand:    r.GetBlockedByHand(),
		waitsAfterTrial:  r.GetAfterTrial(),
		LastLoginDayMs:   r.GetLoginMs(),
		ActivatedMs:      r.GetActivatedMs(),
		ExemptUntilMs:    r.GetExemptUntilMs(),
	}
}

// Revision returns a number that changes with the account's name, area, state and exemption, but not with its logins.
func (a *Account) Revision() uint64 {
	return store.RevisionOf(&fsmpb.AccountRecord{
		Serial:        a.Serial,
		Name:          a.Name,
		Area:          a.Area,
		Blocked:       a.Blocked,
		ExemptUntilMs: a.ExemptUntilMs,
	})
}

// key returns the account's key in AccountTable.
func (a *Account) key() string { return AccountKey(a.Serial, a.Name) }

// serialBytes is the length of an instance's serial number at the start of a key.
const serialBytes = 8

// AccountKey returns a key of AccountTable. The keys order accounts by instance, then by lower-case name.
func AccountKey(serial uint64, name string) string {
	b := make([]byte, serialBytes, serialBytes+len(name))
	binary.BigEndian.PutUint64(b, serial)
	return string(append(b, plain.Lower(name)...))
}

// CheckAccountName validates an account name. A name has 1 to MaxAccountName bytes of printable
// UTF-8 and no slash. It starts with a letter, a digit or an underscore, and does not end with a
// space. Errors begin with the field's name.
//
// A slash would be read as a path separator. With another first character, a spreadsheet could read
// an exported name as a formula.
func CheckAccountName(field, name string) error {
	switch {
	case name == "":
		return fmt.Errorf("%s: the value is missing", field)
	case len(name) > MaxAccountName:
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", field, len(name), MaxAccountName)
	case !utf8.ValidString(name):
		return fmt.Errorf("%s: it is not UTF-8", field)
	}
	for _, r := range name {
		if plain.Unprintable(r) || r == '/' {
			return fmt.Errorf("%s: %q contains %q, which is not allowed in a name", field, name, r)
		}
	}
	first := plain.Lower(name[:1])[0]
	isLetter := 'a' <= first && first <= 'z'
	isNonASCII := first >= utf8.RuneSelf
	isDigit := '0' <= first && first <= '9'
	validStart := isLetter || isNonASCII || isDigit || first == '_'
	if !validStart || strings.HasSuffix(name, " ") {
		return fmt.Errorf("%s: %q must start with a letter, digit or _, and must not end with a space", field, name)
	}
	return nil
}

// Account looks up an account by instance and name. It returns a refusal if there is none.
func (t *Tables) Account(serial uint64, name string) (*Account, *fsmpb.Refusal) {
	if _, refusal := t.managedInstance(serial); refusal != nil {
		return nil, refusal
	}
	return t.findAccount(serial, name)
}

// findAccount is like Account, but doesn't check the instance.
func (t *Tables) findAccount(serial uint64, name string) (*Account, *fsmpb.Refusal) {
	a, ok := t.AccountTable.Get(AccountKey(serial, name))
	if !ok {
		return nil, refusals.New(refusals.AccountNotFound, "serial", serial, "account", name)
	}
	return a, nil
}

// Accounts returns up to limit accounts of an instance in name order, starting after the given name.
func (t *Tables) Accounts(serial uint64, after string, limit int) ([]*Account, *fsmpb.Refusal) {
	if _, refusal := t.managedInstance(serial); refusal != nil {
		return nil, refusal
	}
	start := AccountKey(serial, after)
	return lists.UpTo(limit, func(yield func(*Account) bool) {
		t.AccountTable.Rows.Ascend(start, func(key string, a *Account) bool {
			if a.Serial != serial {
				return false
			}
			if key == start {
				return true // skip the account that ended the previous page
			}
			return yield(a)
		})
	}), nil
}

// InstanceAccounts yields the accounts of an instance in name order.
func (t *Tables) InstanceAccounts(serial uint64) iter.Seq[*Account] {
	return store.RowsWithPrefix(t.AccountTable, AccountKey(serial, ""))
}

// AddressesOfLogin yields the accounts of an instance that are named "login@DOMAIN", with any domain.
func (t *Tables) AddressesOfLogin(serial uint64, login string) iter.Seq[*Account] {
	return store.RowsWithPrefix(t.AccountTable, AccountKey(serial, login+"@"))
}
