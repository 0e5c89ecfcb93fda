package accounts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Each license key of an instance has a revision number. The current revision is the instance's KeyRevisionOffset plus
// the number of changes to its contract's dates, so raising KeyRevisionOffset makes a new key. Keys below
// minKeyRevision are revoked.

// ReplaceLicenseKey gives an instance a new license key, and revokes all earlier ones (rule I14).
func (s *State) ReplaceLicenseKey(cmd *fsmpb.ReplaceLicenseKey) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.FindInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	next.KeyRevisionOffset++
	next.minKeyRevision = next.keyRevision(s.ContractNamed(i.Contract))
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return s.instanceResult(next), nil
}

// KeyReplaced reports whether ReplaceLicenseKey has revoked a license key. An application can exchange a key that is
// merely outdated for the current one, but can't exchange a revoked key.
func (t *Tables) KeyReplaced(key *signed.LicenseKey) bool {
	i, ok := t.InstanceTable.Get(key.Serial)
	return ok && key.Revision < i.minKeyRevision
}

// CarryOverKeyRevisions runs on a restored backup, and keeps revoked license keys revoked. present holds the instances
// from before the restore. It also raises each key's revision to the present one. Otherwise a later replacement, which
// revokes only lower revisions, would miss the keys that were issued since the backup.
func (s *State) CarryOverKeyRevisions(present []InstanceStatus) {
	for _, current := range present {
		i, ok := s.InstanceTable.Get(current.Serial)
		sameInstance := ok && i.CreatedMs == current.CreatedMs // and not just the same serial number
		if !sameInstance || !s.HasRule(rules.KeysCanBeReplaced) {
			continue
		}
		next := store.Edit(i)
		next.minKeyRevision = max(i.minKeyRevision, current.minKeyRevision)
		if restored := i.keyRevision(s.ContractNamed(i.Contract)); restored < current.KeyRevision {
			next.KeyRevisionOffset += int64(current.KeyRevision - restored) //nolint:gosec // G115: far below 2^63
			// The restored key now has the present key's revision. If their allocations differ, they are different
			// keys, and must not share a revision.
			if !i.Allocation.Equal(current.Allocation) {
				next.KeyRevisionOffset++
			}
		}
		s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	}
}
