package accounts

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// An instance is one installation of an application. It is allocated named-user licenses in areas, which are categories
// of users. Contracts whose licenses add up form a group, whose leading contract decides whether the instances work.
// An episode is a period in which an area denies users, and causes one notification.

// CreateInstance allocates users of a contract to a new instance (rules I1, I4).
func (s *State) CreateInstance(cmd *fsmpb.CreateInstance) (fsmpb.Result, *fsmpb.Refusal) {
	allocation, err := base.ParseAreas("allocation", cmd.Allocation)
	err = cmp.Or(
		err,
		signed.CheckName("name", cmd.Name),
		// Validate the contract's name too, because a refusal would record it.
		contracts.CheckVendorContract(cmd.Contract),
		roles.CheckSite(cmd.Site),
		plain.CheckNote("note", cmd.Note),
		plain.ErrorIf(len(allocation) == 0, "allocation: the value is missing"),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	_, refusal := s.contracts().UnendedContract(s.leadingContractKey(cmd.Contract))
	if refusal != nil {
		return nil, refusal
	}
	c := s.ContractNamed(cmd.Contract)
	// A license key's revision is KeyRevisionOffset plus the number of changes to the contract's dates. The first key
	// must have revision 1.
	revisionOffset := 1 - int64(c.DateChanges) //nolint:gosec // G115: the count is far below 2^63
	i := &Instance{
		Serial:            s.Counters.LastSerial + 1,
		Contract:          c.Key(),
		Name:              cmd.Name,
		Allocation:        allocation,
		KeyRevisionOffset: revisionOffset,
		CreatedMs:         s.Now.WallMs,
		Site:              cmd.Site,
		Note:              cmd.Note,
	}
	refusal = cmp.Or(
		s.checkInstanceName(i.Contract, i.Name),
		s.checkInstanceQuota(i.Contract),
		s.checkAllocation(c, nil, allocation),
		s.checkSiteQuota(nil, i),
	)
	if refusal != nil {
		return nil, refusal
	}
	s.Counters.LastSerial++
	s.InstanceTable.Set(&s.Checksum, i.Serial, i)
	s.IndexInstance(i)
	s.MarkGroupForReview(i.Contract) // the limits of the group's other instances may change too
	return s.instanceResult(i), nil
}

// checkInstanceName refuses a name that another instance of the contract has.
func (s *State) checkInstanceName(contract, name string) *fsmpb.Refusal {
	if other, ok := s.InstancesByName.Get(store.NameKey(contract, name)); ok {
		return refusals.New(refusals.InstanceExists, "contract", contract, "name", name, "serial", other)
	}
	return nil
}

// checkAllocation refuses a change of allocation that would exceed the contract (rule I1). A reduction
// always passes (rule I2), even if the contract is over-allocated (rule C4).
func (s *State) checkAllocation(c *contracts.Contract, from, to base.Quantities) *fsmpb.Refusal {
	group := s.GroupOf(c.Key())
	allocated := s.groupAllocation(group)
	users := group.Users(s.Now)
	for _, area := range to {
		before := from.Get(area.Name)
		if area.N <= before {
			continue
		}
		allocatedToOthers := allocated.Get(area.Name) - before
		granted := users.Get(area.Name)
		if area.N+allocatedToOthers > granted {
			free := granted - min(allocatedToOthers, granted)
			return refusals.New(refusals.ContractExhausted,
				"contract", c.Key(), "of", "area", "line", area.Name, "area", area.Name,
				"asked", area.N, "free", free, "allocated", allocated.Get(area.Name), "max", granted)
		}
	}
	return nil
}

// ResizeInstance changes the allocation of the listed areas (rules I1, I2, I4). It can also change
// the site and the note.
func (s *State) ResizeInstance(cmd *fsmpb.ResizeInstance) (fsmpb.Result, *fsmpb.Refusal) {
	changes, err := base.ParseAreas("allocation", cmd.Allocation)
	empty := len(changes) == 0 && cmd.Site == nil && cmd.Note == nil
	err = cmp.Or(
		err,
		plain.ErrorIf(empty, "allocation: the value is missing"),
		roles.CheckSite(cmd.GetSite()),
		plain.CheckNote("note", cmd.GetNote()),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	i, refusal := s.FindInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Edit(i)
	next.Allocation = i.Allocation.With(changes)
	next.Site = lists.ValueOr(cmd.Site, i.Site)
	next.Note = lists.ValueOr(cmd.Note, i.Note)
	if n := len(next.Allocation); n > signed.MaxAreas {
		// A license key with that many areas could not be signed.
		return nil, refusals.BadInput(fmt.Errorf("allocation: %d areas exceed the limit of %d", n, signed.MaxAreas))
	}
	c, _ := s.ContractTable.Get(i.Contract)
	refusal = cmp.Or(
		s.checkEnlargement(c, i.Allocation, next.Allocation),
		s.checkSiteQuota(i, next),
	)
	if refusal != nil {
		return nil, refusal
	}
	if !i.Allocation.Equal(next.Allocation) {
		next.KeyRevisionOffset++ // the license key contains the allocation, so it gets a new revision
		s.updateAllocatedTotals(i.Contract, i.Allocation, next.Allocation)
		s.endEpisodesAfterResize(next, i.Allocation)
	}
	s.MarkGroupForReview(i.Contract) // the limits of the group's other instances may change too
	s.InstanceTable.Set(&s.Checksum, next.Serial, next)
	return s.instanceResult(next), nil
}

// checkEnlargement refuses a larger allocation if it exceeds the contract or the contract has ended. A
// reduction always passes (rule I2).
func (s *State) checkEnlargement(c *contracts.Contract, from, to base.Quantities) *fsmpb.Refusal {
	if len(to.ExcessOver(from)) == 0 {
		return nil
	}
	if _, refusal := s.contracts().UnendedContract(s.leadingContractKey(c.Key())); refusal != nil {
		return refusal
	}
	return s.checkAllocation(c, from, to)
}

// RemoveInstance stops an instance for good (rule I3).
func (s *State) RemoveInstance(cmd *fsmpb.RemoveInstance) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.FindInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	result := s.instanceResult(i)
	s.InstanceTable.Delete(&s.Checksum, i.Serial)
	s.unindexInstance(i)
	s.orphanAccounts(i) // later commands delete them in batches
	s.dropStagingsOf(i) // lists of users that were uploaded for a sync
	return result, nil
}

// instanceResult builds the outcome of a command on an instance.
func (s *State) instanceResult(i *Instance) *fsmpb.Outcome_Instance {
	current := s.instanceStatus(i)
	// The outcome's three messages have the same lifetime, so allocate them together.
	var result struct {
		fsmpb.Outcome_Instance
		status fsmpb.InstanceStatus
		record fsmpb.InstanceRecord
	}
	result.Instance = &result.status
	result.status = fsmpb.InstanceStatus{
		Instance:    i.fillRecord(&result.record, i.Allocation.Proto(), current.Active.Proto()),
		KeyRevision: current.KeyRevision,
		ExpiryMs:    current.Expiry.UnixMilli(),
		GraceDays:   current.GraceDays,
		Ended:       current.Ended,
		Blocked:     current.Blocked.Proto(),
		Limits:      current.AdjustedLimits.Proto(),
		KeyLimits:   current.keyLimits.Proto(),
	}
	// The audit trail keeps the outcome, so leave out what it doesn't need: the reported counts of each sender, which
	// earlier entries have, and the time of the instance's next internal review.
	result.record.Senders = nil
	result.record.ReviewMs = 0
	return &result.Outcome_Instance
}
