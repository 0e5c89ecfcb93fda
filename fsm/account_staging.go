package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Limits for account lists and staging.
const (
	// MaxListed is the maximum number of accounts in one import or sync.
	MaxListed = 250_000
	// MaxInline is the maximum number of accounts in one command. Before RulesOfPrivacy, it also
	// limits the whole list.
	MaxInline = 50_000
	// MaxParts is the maximum number of parts in a staged list.
	MaxParts = 1000
	// MaxStagings and MaxStagedBytes limit the number and total size of staged lists, over all
	// instances.
	MaxStagings, MaxStagedBytes = 16, 64 << 20
	// StagingTTL is how long a staged list is kept after its last part arrived, in seconds.
	StagingTTL = 3600
)

// Stage is one part of an account list that is too long for one command. It is immutable.
type Stage struct {
	*fsmpb.StageRecord
	// size is the encoded size of the row, in bytes.
	size int
	hashed
}

func (x *Stage) message(*encoder) (recordKind, message) { return 21, x.StageRecord }

func newStage(r *fsmpb.StageRecord) *Stage { return &Stage{StageRecord: r, size: r.SizeVT()} }

// stagingKey returns the key prefix of a staged list's parts. NUL is a safe separator because names
// can't contain it.
func stagingKey(serial uint64, staging string) string { return instanceKey(serial, staging+"\x00") }

// stagedFor returns the serial number in a stagingKey.
func stagedFor(key string) uint64 { return binary.BigEndian.Uint64([]byte(key[:8])) }

func (x *Stage) staging() string { return stagingKey(x.Serial, x.Staging) }

func (x *Stage) key() string { return partKey(x.staging(), x.Part) }

func partKey(staging string, part uint32) string {
	return string(binary.BigEndian.AppendUint32([]byte(staging), part))
}

// staging holds the totals over all parts of a staged list.
type staging struct {
	parts, accounts, bytes int
	lastMs                 int64
}

func checkPart(part uint32) error { return between("part", uint64(part), 1, MaxParts) }

// checkListed validates a list of accounts. An error for an entry includes its line number.
func checkListed(list []*fsmpb.ListedAccount) error {
	if len(list) == 0 || len(list) > MaxInline {
		return fmt.Errorf("accounts: the list has %d entries, but must have 1 to %d", len(list), MaxInline)
	}
	for n, a := range list {
		if err := errors.Join(CheckAccountName("name", a.Name), signed.CheckName("area", a.Area), CheckExternalID("external id", a.ExternalId)); err != nil {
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
	return uint32(n) + 1 //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
}

// stageAccounts stores one part of a list for a later import or sync.
func (s *State) stageAccounts(cmd *fsmpb.StageAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	if err := errors.Join(signed.CheckName("staging", cmd.Staging), checkPart(cmd.Part), checkListed(cmd.Accounts)); err != nil {
		return nil, invalid(err)
	}
	i, refusal := s.managedInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	s.dropOldStagings()
	x := newStage(&fsmpb.StageRecord{Serial: cmd.Serial, Staging: cmd.Staging, Part: cmd.Part, StagedMs: s.clock.WallMs, Accounts: cmd.Accounts})
	if refusal := s.stageable(i, x); refusal != nil {
		return nil, refusal
	}
	s.putStage(x)
	sum, _ := s.stagings.Get(x.staging())
	return &fsmpb.Outcome_Staged{Staged: &fsmpb.StageDone{
		Serial: x.Serial, Staging: x.Staging, Parts: uint32(sum.parts), Accounts: uint32(sum.accounts), ExpiresMs: sum.lastMs + StagingTTL*1000, //nolint:gosec // G115: a length or a place in what is bounded far below 2^32
	}}, nil
}

// stageable refuses a part that would exceed the staging limits.
func (s *State) stageable(i *Instance, x *Stage) *fsmpb.Refusal {
	sum, known := s.stagings.Get(x.staging())
	accounts, bytes := sum.accounts+len(x.Accounts), x.size
	if old, ok := s.stages.get(x.key()); ok {
		accounts, bytes = accounts-len(old.Accounts), bytes-old.size
	}
	own, ownLists, ownBytes := s.sharingContracts(i.Contract), 0, bytes
	for key, other := range s.stagings.Scan {
		bytes += other.bytes
		if of, ok := s.instances.get(stagedFor(key)); ok && slices.Contains(own, of.Contract) {
			ownLists, ownBytes = ownLists+1, ownBytes+other.bytes
		}
	}
	listShare, byteShare := ShareLeft(CustomerStagings, MaxStagings, s.stagings.Len()-ownLists), ShareLeft(CustomerStagedBytes, MaxStagedBytes, bytes-ownBytes)
	switch {
	case accounts > s.maxListed():
		return refuse(StagingLimitReached, "what", "accounts", "asked", int64(accounts), "max", int64(s.maxListed()))
	case !known && s.stagings.Len() >= MaxStagings:
		return refuse(StagingLimitReached, "what", "lists", "asked", uint64(s.stagings.Len()+1), "max", uint64(MaxStagings)) //nolint:gosec // G115: a count or a length is not negative
	case bytes > MaxStagedBytes:
		return refuse(StagingLimitReached, "what", "bytes", "asked", uint64(bytes), "max", uint64(MaxStagedBytes))
	case !known && ownLists >= listShare:
		return refuse(StagingLimitReached, "what", "lists of one customer", "asked", int64(ownLists+1), "max", int64(listShare))
	case own != nil && ownBytes > byteShare:
		return refuse(StagingLimitReached, "what", "bytes of one customer", "asked", int64(ownBytes), "max", int64(byteShare))
	}
	return nil
}

func (s *State) putStage(x *Stage) {
	sum, _ := s.stagings.Get(x.staging())
	if old, ok := s.stages.get(x.key()); ok {
		sum.parts, sum.accounts, sum.bytes = sum.parts-1, sum.accounts-len(old.Accounts), sum.bytes-old.size
	}
	sum.parts, sum.accounts, sum.bytes = sum.parts+1, sum.accounts+len(x.Accounts), sum.bytes+x.size
	sum.lastMs = max(sum.lastMs, x.StagedMs)
	s.stages.set(&s.digest, x.key(), x)
	s.stagings.Set(x.staging(), sum)
}

func (s *State) dropStaging(key string) {
	for _, part := range s.partsOf(key) {
		s.stages.delete(&s.digest, part.key())
	}
	s.stagings.Delete(key)
}

func (t *tables) partsOf(key string) []*Stage {
	if _, ok := t.stagings.Get(key); !ok {
		return nil
	}
	return slices.Collect(rowsUnder(t.stages, key))
}

// dropStaged deletes a staged list at its sender's request.
func (s *State) dropStaged(o *fsmpb.Outcome, cmd *fsmpb.DropStaged) {
	key := stagingKey(cmd.Serial, cmd.Staging)
	if _, ok := s.stagings.Get(key); !ok {
		o.Refusal = NotStaged(cmd.Staging)
		return
	}
	s.dropStaging(key)
}

// dropOldStagings deletes the lists that have received no part for StagingTTL.
func (s *State) dropOldStagings() {
	s.dropStagings(func(_ string, sum staging) bool { return sum.lastMs+StagingTTL*1000 <= s.clock.WallMs })
}

// dropStagingsOf deletes the lists of a customer's removed instance, which would count for nobody's share.
func (s *State) dropStagingsOf(i *Instance) {
	s.dropStagings(func(key string, _ staging) bool {
		return stagedFor(key) == i.Serial && s.sharingContracts(i.Contract) != nil
	})
}

func (s *State) dropStagings(gone func(key string, sum staging) bool) {
	for _, key := range s.stagings.Keys() {
		if sum, _ := s.stagings.Get(key); gone(key, sum) {
			s.dropStaging(key)
		}
	}
}

// stagingsDue returns the wall time at which the next staged list expires.
func (t *tables) stagingsDue() (ms int64, ok bool) {
	for _, sum := range t.stagings.Scan {
		if due := sum.lastMs + StagingTTL*1000; !ok || due < ms {
			ms, ok = due, true
		}
	}
	return ms, ok
}

// listed returns the accounts of an import or sync. They are either inline in the command or
// staged.
func (s *State) listed(serial uint64, inline []*fsmpb.ListedAccount, staged *fsmpb.StagedList) ([]*fsmpb.ListedAccount, *fsmpb.Refusal) {
	if staged == nil {
		if err := checkListed(inline); err != nil {
			return nil, invalid(err)
		}
		return inline, nil
	}
	err := errors.Join(
		signed.CheckName("staging", staged.Staging),
		faultIf(len(inline) > 0, "accounts: leave this out when you use a staged list"),
		between("parts", uint64(staged.Parts), 1, MaxParts),
		faultIf(len(staged.Sha256) != sha256.Size, "sha256: it has %d bytes instead of %d", len(staged.Sha256), sha256.Size),
	)
	if err != nil {
		return nil, invalid(err)
	}
	return s.stagedList(stagingKey(serial, staged.Staging), staged)
}

// stagedList assembles a staged list. It refuses the list if a part is missing or the checksum
// differs.
func (s *State) stagedList(key string, staged *fsmpb.StagedList) ([]*fsmpb.ListedAccount, *fsmpb.Refusal) {
	parts := s.partsOf(key)
	if len(parts) == 0 {
		return nil, NotStaged(staged.Staging)
	}
	var list []*fsmpb.ListedAccount
	for n := range staged.Parts {
		if int(n) >= len(parts) || parts[n].Part != n+1 {
			return nil, refuse(StagingIncomplete, "staging", staged.Staging, "part", uint64(n+1), "parts", uint64(staged.Parts))
		}
		list = append(list, parts[n].Accounts...)
	}
	if len(parts) > int(staged.Parts) || ListedSum(list) != [sha256.Size]byte(staged.Sha256) {
		return nil, refuse(StagingMismatch, "staging", staged.Staging, "accounts", uint64(len(list)), "parts", uint64(len(parts)))
	}
	return list, nil
}

// ListedSum returns the SHA-256 checksum of a staged list; see fsmpb.StagedList for the format.
func ListedSum(list []*fsmpb.ListedAccount) [sha256.Size]byte {
	hash := sha256.New()
	for _, a := range list {
		state := "Yes"
		if a.Blocked {
			state = "No"
		}
		// Writing to a hash never fails.
		_, _ = io.WriteString(hash, a.Name+"\t"+a.Area+"\t"+state+"\n")
	}
	return [sha256.Size]byte(hash.Sum(nil))
}

// commitStaging deletes a staged list after it has been applied.
func (s *State) commitStaging(serial uint64, staged *fsmpb.StagedList) {
	if staged != nil {
		s.dropStaging(stagingKey(serial, staged.Staging))
	}
}

func (t *tables) maxListed() int {
	if t.meta.Rules < RulesOfPrivacy {
		return MaxInline
	}
	return MaxListed
}

// NotStaged returns the refusal for a staged list that doesn't exist.
func NotStaged(staging string) *fsmpb.Refusal { return refuse(StagingNotFound, "staging", staging) }
