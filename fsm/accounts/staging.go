package accounts

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A list of accounts that is too long for one command is staged: it is uploaded in parts, and an import or sync then
// refers to it by name and checksum. Identifiers call such a list a staging.

// Limits for account lists and staging.
const (
	// MaxListed is the maximum number of accounts in one import or sync.
	MaxListed = 250_000
	// MaxInline is the maximum number of accounts in one command. Before rules.Revision3, it also
	// limits the whole list.
	MaxInline = 50_000
	// MaxParts is the maximum number of parts in a staged list.
	MaxParts = 1000
	// MaxStagings and MaxStagedBytes limit the number and total size of staged lists, over all instances.
	MaxStagings    = 16
	MaxStagedBytes = 64 << 20
	// stagingTTLSeconds is how long a staged list is kept after its last part arrived.
	stagingTTLSeconds = 3600
)

// StagedPart is one part of an account list that is too long for one command. It is immutable.
type StagedPart struct {
	*fsmpb.StageRecord
	// size is the encoded size of the row, in bytes.
	size int
	store.Hashed
}

// Message implements store.Row.
func (x *StagedPart) Message(*store.Encoder) store.Message { return x.StageRecord }

func newStagedPart(r *fsmpb.StageRecord) *StagedPart {
	return &StagedPart{StageRecord: r, size: r.SizeVT()}
}

// stagingKey returns the key prefix of a staged list's parts. NUL is a safe separator because names can't contain it.
func stagingKey(serial uint64, staging string) string { return InstanceKey(serial, staging+"\x00") }

// serialOfStaging returns the serial number in a stagingKey.
func serialOfStaging(key string) uint64 { return binary.BigEndian.Uint64([]byte(key[:serialBytes])) }

// StagingKey returns the key of the staged list that this part belongs to.
func (x *StagedPart) StagingKey() string { return stagingKey(x.Serial, x.Staging) }

func (x *StagedPart) key() string {
	return string(binary.BigEndian.AppendUint32([]byte(x.StagingKey()), x.Part))
}

// StagingTotals holds the totals over all parts of a staged list.
type StagingTotals struct {
	Parts, Accounts, Bytes int
	LastPartMs             int64
}

// expiresMs returns the wall time at which the list is deleted, unless another part arrives.
func (x StagingTotals) expiresMs() int64 { return x.LastPartMs + stagingTTLSeconds*1000 }

func checkPart(part uint32) error { return plain.CheckRange("part", uint64(part), 1, MaxParts) }

// StageAccounts stores one part of a list for a later import or sync.
func (s *State) StageAccounts(cmd *fsmpb.StageAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	err := errors.Join(signed.CheckName("staging", cmd.Staging), checkPart(cmd.Part), checkAccountList(cmd.Accounts))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	i, refusal := s.managedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	s.DropExpiredStagings()
	part := newStagedPart(&fsmpb.StageRecord{
		Serial:   cmd.Serial,
		Staging:  cmd.Staging,
		Part:     cmd.Part,
		StagedMs: s.Now.WallMs,
		Accounts: cmd.Accounts,
	})
	if refusal := s.checkStagingLimits(i, part); refusal != nil {
		return nil, refusal
	}
	s.putStagedPart(part)
	totals, _ := s.Stagings.Get(part.StagingKey())
	return &fsmpb.Outcome_Staged{Staged: &fsmpb.StageDone{
		Serial:    part.Serial,
		Staging:   part.Staging,
		Parts:     uint32(totals.Parts),    //nolint:gosec // G115: at most MaxParts
		Accounts:  uint32(totals.Accounts), //nolint:gosec // G115: at most MaxListed
		ExpiresMs: totals.expiresMs(),
	}}, nil
}

// putStagedPart stores a part, replacing any part with the same number, and updates the totals of its list.
func (s *State) putStagedPart(part *StagedPart) {
	s.SetEntry(&s.Stagings, part.StagingKey(), s.totalsWith(part))
	s.SetRow(&s.StageTable, part.key(), part)
}

// totalsWith returns the totals that a part's list will have once the part is stored.
func (t *Tables) totalsWith(part *StagedPart) StagingTotals {
	totals, _ := t.Stagings.Get(part.StagingKey())
	if old, ok := t.StageTable.Get(part.key()); ok {
		totals.Parts--
		totals.Accounts -= len(old.Accounts)
		totals.Bytes -= old.size
	}
	totals.Parts++
	totals.Accounts += len(part.Accounts)
	totals.Bytes += part.size
	totals.LastPartMs = max(totals.LastPartMs, part.StagedMs)
	return totals
}

// DropStaging deletes all parts of the staged list with the given key.
func (s *State) DropStaging(key string) {
	for _, part := range s.stagedParts(key) {
		s.DeleteRow(&s.StageTable, part.key())
	}
	s.DeleteEntry(&s.Stagings, key)
}

func (t *Tables) stagedParts(key string) []*StagedPart {
	if _, ok := t.Stagings.Get(key); !ok {
		return nil
	}
	return slices.Collect(store.RowsWithPrefix(t.StageTable, key))
}

// StagedAccounts returns the accounts that have been staged so far, in the order of the parts.
func (t *Tables) StagedAccounts(serial uint64, staging string) (list []*fsmpb.ListedAccount) {
	for _, part := range t.stagedParts(stagingKey(serial, staging)) {
		list = append(list, part.Accounts...)
	}
	return list
}

// CancelStaging applies the command with which a caller cancels an upload. It refuses a list that doesn't exist.
func (s *State) CancelStaging(o *fsmpb.Outcome, cmd *fsmpb.DropStaged) {
	key := stagingKey(cmd.Serial, cmd.Staging)
	if _, ok := s.Stagings.Get(key); !ok {
		o.Refusal = NotStagedRefusal(cmd.Staging)
		return
	}
	s.DropStaging(key)
}

// DropExpiredStagings deletes the lists that have received no part for stagingTTLSeconds.
func (s *State) DropExpiredStagings() {
	s.DropStagingsWhere(func(_ string, totals StagingTotals) bool { return totals.expiresMs() <= s.Now.WallMs })
}

// DropStagingsWhere deletes the staged lists for which shouldDrop returns true.
func (s *State) DropStagingsWhere(shouldDrop func(key string, totals StagingTotals) bool) {
	for _, key := range s.Stagings.Keys() {
		if totals, _ := s.Stagings.Get(key); shouldDrop(key, totals) {
			s.DropStaging(key)
		}
	}
}

// NextStagingExpiryMs returns the wall time at which the next staged list expires.
func (t *Tables) NextStagingExpiryMs() (ms int64, ok bool) {
	for _, totals := range t.Stagings.Scan {
		if due := totals.expiresMs(); !ok || due < ms {
			ms = due
			ok = true
		}
	}
	return ms, ok
}

// dropAppliedStaging deletes a staged list after it has been applied.
func (s *State) dropAppliedStaging(serial uint64, staged *fsmpb.StagedList) {
	if staged != nil {
		s.DropStaging(stagingKey(serial, staged.Staging))
	}
}

// NotStagedRefusal returns the refusal for a staged list that doesn't exist.
func NotStagedRefusal(staging string) *fsmpb.Refusal {
	return refusals.New(refusals.StagingNotFound, "staging", staging)
}

// checkStagingLimits refuses a part that would exceed the cluster's limits or the customer's quota (rule M6).
func (s *State) checkStagingLimits(i *Instance, part *StagedPart) *fsmpb.Refusal {
	before, listExists := s.Stagings.Get(part.StagingKey())
	after := s.totalsWith(part)
	customerContracts := s.contracts().QuotaContracts(i.Contract)
	var all, customer struct{ lists, bytes int }
	for key, totals := range s.Stagings.Scan {
		all.lists++
		all.bytes += totals.Bytes
		owner, ok := s.InstanceTable.Get(serialOfStaging(key))
		if ok && slices.Contains(customerContracts, owner.Contract) {
			customer.lists++
			customer.bytes += totals.Bytes
		}
	}
	all.bytes += after.Bytes - before.Bytes
	customer.bytes += after.Bytes - before.Bytes
	// A customer's quota shrinks in proportion to how much of the total the others use.
	listQuota := contracts.ScaledQuota(contracts.MaxCustomerStagings, MaxStagings, all.lists-customer.lists)
	byteQuota := contracts.ScaledQuota(contracts.MaxCustomerStagedBytes, MaxStagedBytes, all.bytes-customer.bytes)

	refuse := func(what string, asked, limit any) *fsmpb.Refusal {
		return refusals.New(refusals.StagingLimitReached, "what", what, "asked", asked, "max", limit)
	}
	switch {
	case after.Accounts > s.maxListed():
		return refuse("accounts", int64(after.Accounts), int64(s.maxListed()))
	case !listExists && all.lists >= MaxStagings:
		return refuse("lists", uint64(all.lists+1), uint64(MaxStagings))
	case all.bytes > MaxStagedBytes:
		return refuse("bytes", uint64(all.bytes), uint64(MaxStagedBytes))
	case !listExists && customer.lists >= listQuota:
		return refuse("lists of one customer", int64(customer.lists+1), int64(listQuota))
	case customerContracts != nil && customer.bytes > byteQuota:
		return refuse("bytes of one customer", int64(customer.bytes), int64(byteQuota))
	}
	return nil
}

// maxListed returns the maximum length of a list under the revision of the rules that the cluster follows.
func (t *Tables) maxListed() int {
	if t.Meta.Rules < rules.Revision3 {
		return MaxInline
	}
	return MaxListed
}

// accountList returns the accounts of an import or sync, which are either inline in the command or staged. It refuses a
// staged list if a part is missing or the checksum differs.
func (s *State) accountList(
	serial uint64, inline []*fsmpb.ListedAccount, staged *fsmpb.StagedList,
) ([]*fsmpb.ListedAccount, *fsmpb.Refusal) {
	if staged == nil {
		if err := checkAccountList(inline); err != nil {
			return nil, refusals.BadInput(err)
		}
		return inline, nil
	}
	err := errors.Join(
		signed.CheckName("staging", staged.Staging),
		plain.ErrorIf(len(inline) > 0, "accounts: leave this out when you use a staged list"),
		plain.CheckRange("parts", uint64(staged.Parts), 1, MaxParts),
		plain.ErrorIf(len(staged.Sha256) != sha256.Size,
			"sha256: it has %d bytes instead of %d", len(staged.Sha256), sha256.Size),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	parts := s.stagedParts(stagingKey(serial, staged.Staging))
	if len(parts) == 0 {
		return nil, NotStagedRefusal(staged.Staging)
	}
	var list []*fsmpb.ListedAccount
	for n := range staged.Parts {
		number := n + 1 // parts are numbered from 1
		if int(n) >= len(parts) || parts[n].Part != number {
			return nil, refusals.New(refusals.StagingIncomplete,
				"staging", staged.Staging, "part", uint64(number), "parts", uint64(staged.Parts))
		}
		list = append(list, parts[n].Accounts...)
	}
	if len(parts) > int(staged.Parts) || AccountListChecksum(list) != [sha256.Size]byte(staged.Sha256) {
		return nil, refusals.New(refusals.StagingMismatch,
			"staging", staged.Staging, "accounts", uint64(len(list)), "parts", uint64(len(parts)))
	}
	return list, nil
}

// AccountListChecksum returns the SHA-256 checksum of a staged list; see fsmpb.StagedList for the format.
func AccountListChecksum(list []*fsmpb.ListedAccount) [sha256.Size]byte {
	hash := sha256.New()
	for _, a := range list {
		active := "Yes"
		if a.Blocked {
			active = "No"
		}
		_, _ = io.WriteString(hash, a.Name+"\t"+a.Area+"\t"+active+"\n") // writing to a hash never fails
	}
	return [sha256.Size]byte(hash.Sum(nil))
}

// checkAccountList validates a list of accounts. An error for an entry includes its line number.
func checkAccountList(list []*fsmpb.ListedAccount) error {
	if len(list) == 0 || len(list) > MaxInline {
		return fmt.Errorf("accounts: the list has %d entries, but must have 1 to %d", len(list), MaxInline)
	}
	for n, a := range list {
		err := errors.Join(
			CheckAccountName("name", a.Name),
			signed.CheckName("area", a.Area),
			CheckExternalID("external id", a.ExternalId),
		)
		if err != nil {
			return fmt.Errorf("line %d: %w", lineOf(n, a), err)
		}
	}
	return nil
}

// lineOf returns the line number to report for entry n: its line in the source file, or else n+1.
func lineOf(n int, a *fsmpb.ListedAccount) uint32 {
	if a.Line != 0 {
		return a.Line
	}
	return uint32(n) + 1 //nolint:gosec // G115: n is below MaxListed
}
