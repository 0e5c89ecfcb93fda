package accounts

import (
	"cmp"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// ActivateInstance verifies a license key and records the instance's report (rules I4, I5, I6).
func (s *State) ActivateInstance(cmd *fsmpb.ActivateInstance) (fsmpb.Result, *fsmpb.Refusal) {
	active, err := base.ParseAreas("active", cmd.Active)
	err = cmp.Or(err, plain.ErrorIf(!cmd.Reports && len(active) > 0,
		"active: only an instance that reports its own users can send this"))
	err = cmp.Or(err, plain.CheckOptional(signed.CheckName, "sender", cmd.Sender))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	key, err := signed.VerifyLicenseKey(cmd.Key, s.Meta.SigningKeys)
	if err != nil {
		return nil, contracts.RefuseDocument(refusals.KeyInvalid, err)
	}
	i, refusal := s.FindInstance(key.Serial)
	if refusal != nil {
		return nil, refusal
	}
	if refusal := s.denyInvalidActivation(i, key, active); refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	if cmd.Reports {
		if counts := s.instanceCounts(i); !i.KeepsOwnAccounts && !counts.empty() { // rule A1
			return nil, refusals.New(refusals.InstanceKeepsAccounts, "serial", i.Serial, "accounts", counts.sum())
		}
		if refusal := s.applyReport(next, cmd.Sender, active); refusal != nil {
			return nil, refusal
		}
	}
	next.ActivatedMs = s.Now.WallMs
	next.ActivatedRevision = key.Revision
	s.setInstance(next)
	return s.instanceResult(next), nil
}

// denyInvalidActivation refuses an activation if the contract is not in force or the key is stale. Before
// rules.Revision2, it also refuses a count that grows above the allocation.
func (s *State) denyInvalidActivation(i *Instance, key *signed.LicenseKey, active base.Quantities) *fsmpb.Refusal {
	if refusal := s.checkInForce(i); refusal != nil {
		return refusal
	}
	if current := i.keyRevision(s.ContractNamed(i.Contract)); key.Revision != current {
		return refusals.New(refusals.KeyStale, "serial", i.Serial, "revision", key.Revision, "current", current)
	}
	if !i.KeepsOwnAccounts || s.Meta.Rules >= rules.Revision2 {
		return nil
	}
	for _, excess := range active.ExcessOver(i.Allocation) {
		reported := active.Get(excess.Name)
		before := i.Active.Get(excess.Name)
		if reported > before {
			// The command is refused, but the notification still goes out (rule A6).
			s.beginEpisodeOnce(i, excess.Name, refusals.AreaFull)
			return refusals.New(refusals.AreaFull,
				"serial", i.Serial, "area", excess.Name, "active", reported, "before", before,
				"allocation", i.Allocation.Get(excess.Name), "excess", excess.N)
		}
	}
	return nil
}

// ReplaceLicenseKey gives an instance a new license key, and revokes all earlier ones (rule I14).
func (s *State) ReplaceLicenseKey(cmd *fsmpb.ReplaceLicenseKey) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.FindInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	next.KeyRevisionOffset++
	next.minKeyRevision = next.keyRevision(s.ContractNamed(i.Contract))
	s.setInstance(next)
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
		restored := i.keyRevision(s.ContractNamed(i.Contract))
		if restored < current.KeyRevision || restored == current.KeyRevision && s.HasRule(rules.RestoresKeepInstances) {
			next.KeyRevisionOffset += int64(current.KeyRevision - restored) //nolint:gosec // G115: far below 2^63
			// The restored key now has the present key's revision. If their allocations differ, they are different
			// keys, and must not share a revision.
			if !i.Allocation.Equal(current.Allocation) {
				next.KeyRevisionOffset++
			}
		}
		s.setInstance(next)
	}
}
