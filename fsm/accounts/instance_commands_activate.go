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

// An instance is one installation of an application, and activates its license key with the cluster. Either the cluster
// manages the instance's users, or the instance keeps its own accounts. In the second case, each activation reports the
// number of active users in each area (a class of users).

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
		if refusal := s.checkNoManagedAccounts(i); refusal != nil {
			return nil, refusal
		}
		if refusal := s.applyReport(next, cmd.Sender, active); refusal != nil {
			return nil, refusal
		}
	}
	next.ActivatedMs = s.Now.WallMs
	next.ActivatedRevision = key.Revision
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return s.instanceResult(next), nil
}

// denyInvalidActivation refuses an activation if the contract is not in force or the key is stale. Before
// rules.Revision2, it also refuses a count that grows above the allocation.
func (s *State) denyInvalidActivation(i *Instance, key *signed.LicenseKey, active base.Quantities) *fsmpb.Refusal {
	_, refusal := s.contracts().StartedContract(s.leadingContractKey(i.Contract))
	if refusal != nil {
		return refusal
	}
	if current := i.keyRevision(s.ContractNamed(i.Contract)); key.Revision != current {
		return refusals.New(refusals.KeyStale, "serial", i.Serial, "revision", key.Revision, "current", current)
	}
	hasReportedBefore := i.KeepsOwnAccounts
	if hasReportedBefore && s.Meta.Rules < rules.Revision2 {
		return s.denyReportedGrowth(i, active)
	}
	return nil
}

// denyReportedGrowth refuses a report in which an area's active users exceed both the allocation and the last report.
func (s *State) denyReportedGrowth(i *Instance, active base.Quantities) *fsmpb.Refusal {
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
