package accounts

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// MaxAccountName is the maximum length of an account name, in bytes.
const MaxAccountName = 254

// The reasons why an account is blocked.
const (
	// NotBlocked marks an active account.
	NotBlocked = fsmpb.BlockReason_BLOCK_REASON_UNSPECIFIED
	// BlockedByAdmin means that an administrator blocked the account or its person, or that an identity provider
	// deactivated it; see account_state.go.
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
	// These hold the facts behind BlockedByAdmin; see account_state.go.
	blockedByHand, inactive, originKnown bool
	// waitsAfterTrial is true while the account waits for a license because a trial has ended (rule A11).
	waitsAfterTrial bool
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
	// RemovedMs is when an application or an identity provider removed the account, or 0; see removal.go.
	RemovedMs int64
	// Profile is nil unless a directory sent one. It must not be changed.
	Profile *fsmpb.Profile
	// FixedDirectoryID is empty until the account is renamed. The id by which directories know the account
	// (DirectoryID) is derived from its name, so a rename stores the original id here.
	FixedDirectoryID string
	// blockedNameHash is set if the account's owner is blocked as a person, or will be. It is the person.Hash of the
	// name or address that matched the block (rules R7, R8).
	blockedNameHash string
	// scimListedAreas and scimEnabledAreas hold the areas in which an identity provider has listed and enabled the
	// account; see provision.go.
	scimListedAreas, scimEnabledAreas []string
	// FormerNames holds the last few names before this one, in lower case, latest last.
	FormerNames []string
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
func (a *Account) Message(*store.Encoder) store.Message { return a.Proto() }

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
		Inactive:      a.inactive,
		OriginKnown:   a.originKnown,
		FormerNames:   a.FormerNames,
		AfterTrial:    a.waitsAfterTrial,
		LoginMs:       a.LastLoginDayMs,
		ActivatedMs:   a.ActivatedMs,
		ExemptUntilMs: a.ExemptUntilMs,
		RemovedMs:     a.RemovedMs,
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
		inactive:         r.GetInactive(),
		originKnown:      r.GetOriginKnown(),
		FormerNames:      r.GetFormerNames(),
		waitsAfterTrial:  r.GetAfterTrial(),
		LastLoginDayMs:   r.GetLoginMs(),
		ActivatedMs:      r.GetActivatedMs(),
		ExemptUntilMs:    r.GetExemptUntilMs(),
		RemovedMs:        r.GetRemovedMs(),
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
	validStart := 'a' <= first && first <= 'z' || '0' <= first && first <= '9' || first == '_' || first >= utf8.RuneSelf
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

// accountNamed returns an account of an instance, or nil.
func (t *Tables) accountNamed(serial uint64, name string) *Account {
	return t.AccountTable.Row(AccountKey(serial, name))
}

// Accounts returns up to limit accounts of an instance in name order, starting after the given name.
func (t *Tables) Accounts(serial uint64, after string, limit int) ([]*Account, *fsmpb.Refusal) {
	if _, refusal := t.managedInstance(serial); refusal != nil {
		return nil, refusal
	}
	from := AccountKey(serial, after) + "\x00" // the lowest key above after
	inInstance := func(a *Account) bool { return a.Serial == serial }
	return lists.UpTo(limit, store.RowsWhile(t.AccountTable, from, inInstance)), nil
}

// InstanceAccounts yields the accounts of an instance in name order.
func (t *Tables) InstanceAccounts(serial uint64) iter.Seq[*Account] {
	return store.RowsWithPrefix(t.AccountTable, AccountKey(serial, ""))
}

// A command's ScimArea is the area whose SCIM address an identity provider has called (see provision.go). It is empty
// for all other callers.

// CreateAccount adds an account. It is active unless the command asks for a blocked one (rules A1, A2).
func (s *State) CreateAccount(cmd *fsmpb.CreateAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if err := errors.Join(CheckAccountName("name", cmd.Name), signed.CheckName("area", cmd.Area)); err != nil {
		return nil, refusals.BadInput(err)
	}
	i, refusal := s.managedInstanceInForce(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := checkArea(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	if a := s.AccountOfPerson(cmd.Serial, cmd.Name); a != nil && a.Removed() {
		return s.createAgain(i, a, cmd)
	} else if a != nil {
		return s.handleDuplicateCreate(i, a, cmd)
	}
	if refusal := s.checkAccountQuota(i, nil, &fsmpb.ListedAccount{Name: cmd.Name}); refusal != nil {
		return nil, refusal
	}
	if cmd.Blocked {
		entry := &fsmpb.ListedAccount{Name: cmd.Name, Area: cmd.Area, Blocked: true, Inactive: cmd.ScimArea != ""}
		return s.accountResult(i, s.newListedAccount(i, entry, BlockedByAdmin)), nil
	}
	if cmd.ScimArea != "" {
		// Create the account as blocked. enableInArea then activates it, or lets it wait for a license.
		created := s.NewAccount(i, cmd.Name, cmd.Area, BlockedByAdmin)
		return s.enableInArea(i, created, cmd.Area)
	}
	// An administrator may have blocked the person before they had an account.
	if refusal := s.blockedPersonRefusal(i, &Account{Name: cmd.Name}); refusal != nil {
		return nil, refusal
	}
	if refusal := s.denyIfAreaFull(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	return s.accountResult(i, s.NewAccount(i, cmd.Name, cmd.Area, NotBlocked)), nil
}

// BlockAccount frees an account's license but keeps the account. It works even after the contract has ended (rule A4).
func (s *State) BlockAccount(cmd *fsmpb.BlockAccount) (fsmpb.Result, *fsmpb.Refusal) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if cmd.ScimArea != "" {
		return s.disableInArea(i, a, cmd.ScimArea)
	}
	next := store.Edit(s.changeAndEndEpisode(i, a, a.Area, BlockedByAdmin))
	next.blockedByHand = s.HasRule(rules.ProvidersAssignAreas)
	s.SetAccount(next)
	return s.accountResult(i, next), nil
}

// UnblockAccount activates an account if a license is free (rule A2). If none is free and cmd.Wait is set,
// the account waits for one. If the directory has dropped the user since an administrator blocked them, the command
// only lifts that block (rule A1).
func (s *State) UnblockAccount(cmd *fsmpb.UnblockAccount) (fsmpb.Result, *fsmpb.Refusal) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if cmd.ScimArea != "" {
		return s.enableInArea(i, a, cmd.ScimArea)
	}
	// A block on the person is separate from the account's own block, and this command doesn't lift it.
	if refusal := s.blockedPersonRefusal(i, a); refusal != nil {
		return nil, refusal
	}
	if a.Active() {
		return s.accountResult(i, a), nil
	}
	if a.inactive && a.blockedByHand {
		return s.accountResult(i, s.changeAccount(i, a, a.Area, BlockedByDirectory)), nil
	}
	refusal = s.denyUnlessActivatable(i, a.Area)
	switch {
	case refusal == nil:
		a = s.changeAccount(i, a, a.Area, NotBlocked)
	case cmd.Wait && refusals.Code(refusal.Code) == refusals.SeatLimitReached:
		a = s.changeAccount(i, a, a.Area, BlockedByLimit)
	default:
		return nil, refusal
	}
	return s.accountResult(i, a), nil
}

// MoveAccount moves an account to another area. An active account needs a free license there (rule A2).
func (s *State) MoveAccount(cmd *fsmpb.MoveAccount) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("area", cmd.Area); err != nil {
		return nil, refusals.BadInput(err)
	}
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := checkArea(i, cmd.Area); refusal != nil {
		return nil, refusal
	}
	if a.Area != cmd.Area && a.Active() {
		if refusal := s.denyUnlessActivatable(i, cmd.Area); refusal != nil {
			return nil, refusal
		}
	}
	a = s.changeAndEndEpisode(i, a, cmd.Area, a.Blocked)
	return s.accountResult(i, a), nil
}

// changeAndEndEpisode sets an account's area and block reason, and returns the updated account. If that frees a
// license, it ends the episode of the account's old area.
func (s *State) changeAndEndEpisode(i *Instance, a *Account, area string, blocked fsmpb.BlockReason) *Account {
	next := s.changeAccount(i, a, area, blocked)
	if a.Active() && (next.Area != a.Area || !next.Active()) {
		s.EndEpisodeIfLicenseFree(i, a.Area)
	}
	return next
}

// MaxProfileBytes is the maximum size of an encoded account profile, in bytes.
const MaxProfileBytes = 4 << 10

// PutProfile replaces an account's directory profile. It needs no license, so it works in a full area too.
func (s *State) PutProfile(cmd *fsmpb.PutProfile) (fsmpb.Result, *fsmpb.Refusal) {
	size := cmd.GetProfile().SizeVT()
	if size > MaxProfileBytes {
		return nil, refusals.BadInput(fmt.Errorf("profile: %d bytes exceed the limit of %d", size, MaxProfileBytes))
	}
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(a)
	next.ChangedMs = s.Now.WallMs
	next.Profile = nil
	if size > 0 {
		next.Profile = cmd.Profile
	}
	s.keepIdentified(i, a, next)
	s.storeAndCountAccount(i, a, next)
	return s.accountResult(i, next), nil
}

// findInstanceAndAccount validates the name, and looks up the instance and account that a command refers to.
func (s *State) findInstanceAndAccount(serial uint64, name string) (*Instance, *Account, *fsmpb.Refusal) {
	if err := CheckAccountName("name", name); err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	i, refusal := s.managedInstance(serial)
	if refusal != nil {
		return nil, nil, refusal
	}
	a, refusal := s.findAccount(serial, name)
	return i, a, refusal
}

// managedInstance finds an instance whose accounts the cluster manages. It refuses an instance that
// reports its own counts, because the two sets of counts would conflict (rules A1, I5).
func (t *Tables) managedInstance(serial uint64) (*Instance, *fsmpb.Refusal) {
	i, refusal := t.FindInstance(serial)
	if refusal == nil && i.KeepsOwnAccounts {
		return nil, refusals.New(refusals.InstanceReports, "serial", serial)
	}
	return i, refusal
}

// managedInstanceInForce combines managedInstance and checkInForce.
func (s *State) managedInstanceInForce(serial uint64) (*Instance, *fsmpb.Refusal) {
	i, refusal := s.managedInstance(serial)
	if refusal == nil {
		refusal = s.checkInForce(i)
	}
	return i, refusal
}

// checkInForce refuses an instance whose leading contract has not started, or has ended (rule C5).
func (s *State) checkInForce(i *Instance) *fsmpb.Refusal {
	_, refusal := s.contracts().StartedContract(s.leadingContractKey(i.Contract))
	return refusal
}

// checkArea refuses an area that is not in the instance's allocation. This keeps the number of areas bounded.
func checkArea(i *Instance, area string) *fsmpb.Refusal {
	if !i.Allocation.Has(area) {
		return refusals.New(refusals.AreaNotFound, "serial", i.Serial, "area", area)
	}
	return nil
}

// denyIfAreaFull denies another active account if the area has no free license. It then also begins an
// episode, which notifies the contact address (rules A2, A6, I6).
func (s *State) denyIfAreaFull(i *Instance, area string) *fsmpb.Refusal {
	if s.freeLicenses(i, area) > 0 {
		return nil
	}
	return s.denyAddition(i, area, s.activeCount(i, area))
}

// denyUnlessActivatable is like denyIfAreaFull, but first checks that the contract is in force.
func (s *State) denyUnlessActivatable(i *Instance, area string) *fsmpb.Refusal {
	if refusal := s.checkInForce(i); refusal != nil {
		return refusal
	}
	return s.denyIfAreaFull(i, area)
}

// accountResult builds the outcome of a command on one account, with the counts of the account's area.
func (s *State) accountResult(i *Instance, a *Account) *fsmpb.Outcome_Account {
	counts := s.instanceCounts(i)
	record := a.Proto()
	// Leave out personal data, because the audit trail keeps the outcome.
	record.Profile = nil
	record.BlockedAs = ""
	record.BlockedByHand = false
	record.Inactive = false
	record.OriginKnown = false
	record.FormerNames = nil
	record.AfterTrial = false
	record.LoginMs = 0
	record.ActivatedMs = 0
	return &fsmpb.Outcome_Account{Account: &fsmpb.AccountStatus{
		Account:    record,
		Allocation: s.Limits(i).Get(a.Area),
		Active:     counts.Active.Get(a.Area),
		Blocked:    counts.Blocked.Get(a.Area),
	}}
}

// NewAccount stores a new account. The caller has already validated it.
func (s *State) NewAccount(i *Instance, name, area string, blocked fsmpb.BlockReason) *Account {
	return s.newListedAccount(i, &fsmpb.ListedAccount{Name: name, Area: area}, blocked)
}

func (s *State) newListedAccount(i *Instance, entry *fsmpb.ListedAccount, blocked fsmpb.BlockReason) *Account {
	nowMs := s.Now.WallMs
	a := &Account{Serial: i.Serial, Name: entry.Name, Area: entry.Area, CreatedMs: nowMs, ChangedMs: nowMs}
	if entry.ExternalId != "" {
		a.Profile = &fsmpb.Profile{ExternalId: entry.ExternalId}
	}
	for s.directoryIDTaken(a) {
		// The directory id (for SCIM) depends on the name and the time of creation. It is taken if another account was
		// created under this name in the same millisecond, and then renamed.
		a.CreatedMs++
	}
	s.setBlockReason(a, blocked)
	if entry.Blocked && s.HasRule(rules.DirectoriesDecide) {
		a.inactive, a.blockedByHand = entry.Inactive, !entry.Inactive
	}
	s.storeAndCountAccount(i, nil, a)
	return a
}

// changeAccount sets an account's area and block reason, and returns the updated account.
func (s *State) changeAccount(i *Instance, a *Account, area string, blocked fsmpb.BlockReason) *Account {
	if a.Area == area && a.Blocked == blocked {
		return a
	}
	next := store.Edit(a)
	next.Area = area
	next.ChangedMs = s.Now.WallMs
	s.setBlockReason(next, blocked)
	s.storeAndCountAccount(i, a, next)
	return next
}

// storeAndCountAccount stores next and updates the totals. old is the account that it replaces, or nil. If any entry of
// the block list matches next, it is stored as blocked, whatever the command asked for (rule R7).
func (s *State) storeAndCountAccount(i *Instance, old, next *Account) {
	blocks, nameHash := s.BlocksOnAccount(i, next)
	if next.blockedNameHash != "" && nameHash == "" && next.isBlockedOnlyAsPerson() {
		s.leaveBlockedName(i, next)
	}
	next.blockedNameHash = nameHash
	onBlockList := blocks.InForce(s.Now.WallMs)
	if onBlockList {
		s.setBlockReason(next, BlockedByAdmin)
	}
	// The usage statistics need the totals from before the command. SubtractAccountCounts saves them by itself, but
	// isn't called for a new account.
	s.rememberActiveAccounts(i.Contract)
	if old != nil {
		s.SubtractAccountCounts(i, CountsOf(old))
	}
	s.addAccountCounts(i, CountsOf(next))
	s.SetAccount(next)
	if onBlockList {
		s.EndEpisodeIfLicenseFree(i, next.Area) // the block may have freed a license
	}
}

// dropAndUncountAccount deletes an account and updates the totals.
func (s *State) dropAndUncountAccount(i *Instance, a *Account) {
	s.DropAccount(a)
	s.SubtractAccountCounts(i, CountsOf(a))
}

// SetAccount stores an account and updates the indexes, but not the totals.
func (s *State) SetAccount(a *Account) {
	if a.Removed() && !a.Inactive() {
		a.RemovedMs = 0 // whatever brings the user back undoes their removal
	}
	key := a.key()
	old := s.SetRow(&s.AccountTable, key, a)
	s.indexAccount(key, old, a)
	if a.FixedDirectoryID != "" {
		s.SetEntry(&s.fixedIDs, InstanceKey(a.Serial, a.FixedDirectoryID), key)
	}
}

// DropAccount deletes an account and updates the indexes, but not the totals.
func (s *State) DropAccount(a *Account) {
	key := a.key()
	s.DeleteRow(&s.AccountTable, key)
	s.indexAccount(key, a, nil)
	if a.FixedDirectoryID != "" {
		s.DeleteEntry(&s.fixedIDs, InstanceKey(a.Serial, a.FixedDirectoryID))
	}
}
