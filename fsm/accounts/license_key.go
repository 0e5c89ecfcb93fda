package accounts

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// ReplaceLicenseKey gives an instance a new license key, and revokes all earlier ones (rule I14).
func (s *State) ReplaceLicenseKey(cmd *fsmpb.ReplaceLicenseKey) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.FindInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	next.KeyBase++
	next.minKeyRevision = next.keyRevision(s.ContractNamed(i.Contract))
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return s.instanceResult(next), nil
}

// KeyReplaced reports whether a license key has been revoked. Unlike a stale key, it can't fetch the current one.
func (t *Tables) KeyReplaced(key *signed.LicenseKey) bool {
	i, ok := t.InstanceTable.Get(key.Serial)
	return ok && key.Revision < i.minKeyRevision
}

// KeepKeyRevisions keeps a restored backup from bringing back replaced license keys. No revision goes back either,
// because a later replacement would then miss the keys that were issued since the backup.
func (s *State) KeepKeyRevisions(present []InstanceStatus) {
	for _, x := range present {
		i, ok := s.InstanceTable.Get(x.Serial)
		if !ok || i.CreatedMs != x.CreatedMs || !s.Follows(rules.KeysCanBeReplaced) {
			continue
		}
		next := store.Edit(i)
		next.minKeyRevision = max(i.minKeyRevision, x.minKeyRevision)
		if restored := i.keyRevision(s.ContractNamed(i.Contract)); restored < x.KeyRevision {
			next.KeyBase += int64(x.KeyRevision - restored) //nolint:gosec // G115: revisions are far below 2^63
			if !i.Allocation.Equal(x.Allocation) {
				next.KeyBase++
			}
		}
		s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	}
}
