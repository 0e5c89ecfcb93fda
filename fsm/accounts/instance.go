package accounts

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"time"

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

// Instance is one installation of an application with named users (rules I1 to I6). It is immutable.
type Instance struct {
	Serial     uint64
	Contract   string
	Name       string
	Allocation base.Quantities
	// KeyRevisionOffset plus the contract's DateChanges is the revision of the instance's license key.
	// KeyRevisionOffset grows with each new allocation, and when the key is replaced.
	KeyRevisionOffset int64
	// CreatedMs and ActivatedMs are wall clock milliseconds; ActivatedMs is 0 until the first activation.
	CreatedMs, ActivatedMs int64
	// ActivatedRevision is the revision of the license key used in the last activation.
	ActivatedRevision uint64
	// KeepsOwnAccounts is true for a "reporting" instance, which manages its accounts itself and only reports how many
	// are active. Active then holds its last reported counts (rule I5).
	KeepsOwnAccounts bool
	Active           base.Quantities
	// Site is the site whose site-operators may change the instance. It may be empty.
	Site string
	// Note is one line of free text.
	Note string
	// A reporting instance asks for permission before it adds users. promisedTotals holds the counts that it will have
	// once it has added them, and PromisedMs is the time of the last permission (rule I6).
	promisedTotals base.Quantities
	PromisedMs     int64
	// DormantDays is the number of days without a login after which an account is blocked, or 0 for never (rule A9).
	DormantDays uint32
	// SweepCutoffMs is set while dormant accounts are being blocked in several steps. Accounts that were
	// idle by this time are due.
	SweepCutoffMs int64
	// FirstLoginMs is the day of the instance's first login. It is set only if DormantDays was set before that login.
	FirstLoginMs int64
	// Senders holds the last report of each running copy of the application, oldest first. It is empty until a report
	// names its sender. Disputed is true if the administrator has been notified that the senders' counts differ, and
	// they still do (rule I13).
	Senders  []*fsmpb.SenderReport
	Disputed bool
	// minKeyRevision is the revision of the oldest license key that hasn't been replaced (rule I14).
	minKeyRevision uint64
	// nextReviewMs is the wall time of the instance's next review, or 0. A review gives free licenses to waiting
	// accounts, and forgets the senders that have stopped reporting.
	nextReviewMs int64
	store.Hashed
}

// Message implements store.Row.
func (i *Instance) Message(e *store.Encoder) store.Message {
	return i.fillRecord(&e.InstanceRecord, i.Allocation.ProtoIn(e), i.Active.ProtoIn(e))
}

// fillRecord writes the instance to dst, and returns dst. The caller supplies the memory, to save allocations.
func (i *Instance) fillRecord(dst *fsmpb.InstanceRecord, allocation, active []*fsmpb.Quantity) *fsmpb.InstanceRecord {
	*dst = fsmpb.InstanceRecord{
		Serial:            i.Serial,
		Contract:          i.Contract,
		Name:              i.Name,
		Allocation:        allocation,
		KeyBase:           i.KeyRevisionOffset,
		CreatedMs:         i.CreatedMs,
		ActivatedMs:       i.ActivatedMs,
		ActivatedRevision: i.ActivatedRevision,
		Reports:           i.KeepsOwnAccounts,
		Active:            active,
		Site:              i.Site,
		Note:              i.Note,
		DormantDays:       i.DormantDays,
		IdleByMs:          i.SweepCutoffMs,
		FirstLoginMs:      i.FirstLoginMs,
		Senders:           i.Senders,
		Disputed:          i.Disputed,
		MinKeyRevision:    i.minKeyRevision,
		ReviewMs:          i.nextReviewMs,
	}
	if len(i.promisedTotals) > 0 {
		dst.Promised = i.promisedTotals.Proto()
		dst.PromisedMs = i.PromisedMs
	}
	return dst
}

func instanceFromProto(r *fsmpb.InstanceRecord) *Instance {
	return &Instance{
		Serial:            r.GetSerial(),
		Contract:          r.GetContract(),
		Name:              r.GetName(),
		Allocation:        base.QuantitiesFromProto(r.GetAllocation()),
		KeyRevisionOffset: r.GetKeyBase(),
		CreatedMs:         r.GetCreatedMs(),
		ActivatedMs:       r.GetActivatedMs(),
		ActivatedRevision: r.GetActivatedRevision(),
		KeepsOwnAccounts:  r.GetReports(),
		Active:            base.QuantitiesFromProto(r.GetActive()),
		Site:              r.GetSite(),
		Note:              r.GetNote(),
		promisedTotals:    base.QuantitiesFromProto(r.GetPromised()),
		PromisedMs:        r.GetPromisedMs(),
		DormantDays:       r.GetDormantDays(),
		SweepCutoffMs:     r.GetIdleByMs(),
		FirstLoginMs:      r.GetFirstLoginMs(),
		Senders:           r.GetSenders(),
		Disputed:          r.GetDisputed(),
		minKeyRevision:    r.GetMinKeyRevision(),
		nextReviewMs:      r.GetReviewMs(),
	}
}

// Revision returns a number that changes with the instance's allocation, site, note and rule for dormant accounts.
// It identifies a version of these settings, and has nothing to do with the license key's revision.
func (i *Instance) Revision() uint64 {
	return store.RevisionOf(&fsmpb.InstanceRecord{
		Serial:      i.Serial,
		Allocation:  i.Allocation.Proto(),
		Site:        i.Site,
		Note:        i.Note,
		DormantDays: i.DormantDays,
	})
}

// keyRevision returns the license key's revision. It grows with every change of the instance's allocation, and of the
// contract's expiry or grace period.
func (i *Instance) keyRevision(c *contracts.Contract) uint64 {
	return uint64(i.KeyRevisionOffset + int64(c.DateChanges)) //nolint:gosec // G115: positive, and far below 2^63
}

// InstanceKey returns the key of something that has a name within an instance.
func InstanceKey(serial uint64, name string) string {
	return string(binary.BigEndian.AppendUint64(nil, serial)) + name
}

// ownedID returns the instance's key in the indexes by contract.
func (i *Instance) ownedID() store.OwnedID { return store.OwnedID{Owner: i.Contract, ID: i.Serial} }

// setInstance stores an instance without updating any index.
func (s *State) setInstance(i *Instance) { s.SetRow(&s.InstanceTable, i.Serial, i) }

// IndexInstance adds a new instance to the indexes and to its contract's totals.
func (s *State) IndexInstance(i *Instance) {
	s.updateAllocatedTotals(i.Contract, nil, i.Allocation)
	s.AddKey(&s.InstancesByContract, i.ownedID())
	s.SetEntry(&s.InstancesByName, store.NameKey(i.Contract, i.Name), i.Serial)
	s.indexPromises(i)
	s.indexReview(i)
	if len(i.Active) > 0 {
		s.addAccountCounts(i, Counts{Active: i.Active})
	}
	s.ScheduleDormancy(i.Serial)
}

func (s *State) updateAllocatedTotals(contract string, from, to base.Quantities) {
	allocated, _ := s.Allocated.Get(contract)
	allocated = combine(allocated, from, base.Quantities.Minus)
	allocated = combine(allocated, to, base.Quantities.Plus)
	s.SetOrDelete(len(allocated) > 0, &s.Allocated, contract, allocated)
}

// FindInstance returns an instance, or a refusal if there is none. Serial numbers are never reused, so a
// missing instance with an issued number must have been removed (rule I3).
func (t *Tables) FindInstance(serial uint64) (*Instance, *fsmpb.Refusal) {
	if i, ok := t.InstanceTable.Get(serial); ok {
		return i, nil
	}
	if serial != 0 && serial <= t.Counters.LastSerial {
		return nil, refusals.New(refusals.InstanceRemoved, "serial", serial)
	}
	return nil, refusals.New(refusals.InstanceNotFound, "serial", serial)
}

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
	if _, refusal := s.contracts().UnendedContract(s.leadingContractKey(cmd.Contract)); refusal != nil {
		return nil, refusal
	}
	c := s.ContractNamed(cmd.Contract)
	// The first license key must have revision 1.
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
	refusal := cmp.Or(
		s.checkInstanceName(i.Contract, i.Name),
		s.checkInstanceQuota(i.Contract),
		s.checkAllocation(c, nil, allocation),
		s.checkSiteQuota(nil, i),
	)
	if refusal != nil {
		return nil, refusal
	}
	s.Counters.LastSerial++
	s.setInstance(i)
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
	if refusal := cmp.Or(s.checkEnlargement(i, next), s.checkSiteQuota(i, next)); refusal != nil {
		return nil, refusal
	}
	if !i.Allocation.Equal(next.Allocation) {
		next.KeyRevisionOffset++ // the license key contains the allocation, so it gets a new revision
		s.updateAllocatedTotals(i.Contract, i.Allocation, next.Allocation)
		s.endEpisodesIn(next, next.Allocation.ExcessOver(i.Allocation))
	}
	s.MarkGroupForReview(i.Contract) // the limits of the group's other instances may change too
	s.setInstance(next)
	return s.instanceResult(next), nil
}

// checkEnlargement refuses a larger allocation if it exceeds the contract or the contract has ended. A
// reduction always passes (rule I2).
func (s *State) checkEnlargement(old, next *Instance) *fsmpb.Refusal {
	if len(next.Allocation.ExcessOver(old.Allocation)) == 0 {
		return nil
	}
	_, refusal := s.contracts().UnendedContract(s.leadingContractKey(old.Contract))
	return cmp.Or(refusal, s.checkAllocation(s.ContractNamed(old.Contract), old.Allocation, next.Allocation))
}

// RemoveInstance stops an instance for good (rule I3).
func (s *State) RemoveInstance(cmd *fsmpb.RemoveInstance) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.FindInstance(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	result := s.instanceResult(i)
	s.DeleteRow(&s.InstanceTable, i.Serial)
	s.updateAllocatedTotals(i.Contract, i.Allocation, nil)
	s.RemoveKey(&s.InstancesByContract, i.ownedID())
	s.DeleteEntry(&s.InstancesByName, store.NameKey(i.Contract, i.Name))
	s.RemoveKey(&s.withPromises, i.ownedID())
	s.RemoveKey(&s.reviewCandidates, i.ownedID())
	s.RemoveKey(&s.reviewsDue, i.reviewDeadline())
	s.ScheduleDormancy(i.Serial) // for a removed instance, this only cancels the deadline
	s.orphanAccounts(i)
	for _, area := range i.Allocation {
		s.DeleteRow(&s.EpisodeTable, InstanceKey(i.Serial, area.Name))
	}
	// A staged list counts towards a quota only through its instance, so removing instances could evade the quota.
	s.DropStagingsWhere(func(key string, _ StagingTotals) bool {
		return serialOfStaging(key) == i.Serial && s.contracts().QuotaContracts(i.Contract) != nil
	})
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

// InstanceStatus is an instance with its account counts and the values derived from its contract.
type InstanceStatus struct {
	*Instance
	// Active and Blocked count the instance's accounts by area. For a reporting instance, Active
	// holds its last report (rule I5).
	Active, Blocked base.Quantities
	// KeyRevision is the revision of the license key in force (rule I4).
	KeyRevision uint64
	Expiry      time.Time
	GraceDays   uint32
	// Ended is true if all its contracts are past expiry and grace (rule C5).
	Ended bool
	// AdjustedLimits holds the user limit of each area in which that limit differs from the allocation, for example
	// because the contract has shrunk (rules C4, I15).
	AdjustedLimits base.Quantities
	// keyLimits holds the contracts' total for each area in which that total is below the allocation. The license key
	// states these limits and not AdjustedLimits, which can change whenever another instance gains a user.
	keyLimits base.Quantities
}

// Limits returns how many users may be active in each area.
func (x InstanceStatus) Limits() base.Quantities { return x.Allocation.With(x.AdjustedLimits) }

// Excess returns the number of active accounts above the limit, by area (rule I5).
func (x InstanceStatus) Excess() base.Quantities { return x.Active.ExcessOver(x.Limits()) }

// LicenseKey returns the unsigned content of the current license key (rule I4).
func (x InstanceStatus) LicenseKey(cluster string) *signed.LicenseKey {
	return &signed.LicenseKey{
		Cluster:    cluster,
		Serial:     x.Serial,
		Contract:   contracts.ContractID(x.Contract),
		Revision:   x.KeyRevision,
		Expiry:     x.Expiry,
		GraceDays:  x.GraceDays,
		Allocation: x.Allocation.With(x.keyLimits).Map(),
	}
}

func (t *Tables) instanceStatus(i *Instance) InstanceStatus {
	c := t.ContractNamed(i.Contract)
	status := InstanceStatus{
		Instance:       i,
		Active:         i.Active,
		KeyRevision:    i.keyRevision(c),
		Expiry:         c.Doc.Expiry,
		GraceDays:      c.Doc.GraceDays,
		Ended:          t.GroupOf(i.Contract).Leading(t.Now).HasEnded(t.Now),
		AdjustedLimits: adjustedLimits(i.Allocation, t.Limits(i)),
	}
	if grant := c.UserGrant; grant != nil {
		// The grant has the totals and dates of the whole group.
		status.Expiry = time.UnixMilli(grant.ExpiryMs).UTC()
		status.GraceDays = grant.GraceDays
		status.keyLimits = keyLimits(i.Allocation, grant)
	}
	if !i.KeepsOwnAccounts {
		counts, _ := t.AccountCounts.Get(i.Serial)
		status.Active = counts.Active
		status.Blocked = counts.Blocked
	}
	return status
}

// InstanceStatusFromProto converts the instance status of an outcome.
func InstanceStatusFromProto(p *fsmpb.InstanceStatus) InstanceStatus {
	i := instanceFromProto(p.GetInstance())
	return InstanceStatus{
		Instance:       i,
		Active:         i.Active,
		Blocked:        base.QuantitiesFromProto(p.GetBlocked()),
		KeyRevision:    p.GetKeyRevision(),
		Expiry:         time.UnixMilli(p.GetExpiryMs()).UTC(),
		GraceDays:      p.GetGraceDays(),
		Ended:          p.GetEnded(),
		AdjustedLimits: base.QuantitiesFromProto(p.GetLimits()),
		keyLimits:      base.QuantitiesFromProto(p.GetKeyLimits()),
	}
}

// Instance looks up an instance by its serial number. It returns a refusal if there is none.
func (t *Tables) Instance(serial uint64) (InstanceStatus, *fsmpb.Refusal) {
	i, refusal := t.FindInstance(serial)
	if refusal != nil {
		return InstanceStatus{}, refusal
	}
	return t.instanceStatus(i), nil
}

// Instances returns up to limit instances of a contract in serial number order, starting after the
// given number. An empty contract selects all contracts.
func (t *Tables) Instances(contract string, after uint64, limit int) []InstanceStatus {
	if after >= t.Counters.LastSerial {
		return nil
	}
	page := rowsOfContract(t, t.InstanceTable, t.InstancesByContract, contract, after, limit)
	return lists.Map(page, t.instanceStatus)
}

// InstancesInGroupOf is like Instances, but includes the instances of all contracts in the given one's group.
func (t *Tables) InstancesInGroupOf(contract string, after uint64, limit int) []InstanceStatus {
	if contract == "" || after >= t.Counters.LastSerial {
		return t.Instances(contract, after, limit)
	}
	page := store.RowsOwned(t.InstanceTable, t.InstancesByContract, t.GroupOf(contract).Keys(), after, limit)
	return lists.Map(page, t.instanceStatus)
}

// ListedInstances returns all instances, or only those of t.OnlyCustomer if that is set.
func (t *Tables) ListedInstances() []*Instance {
	return rowsOfContract(t, t.InstanceTable, t.InstancesByContract, "", 0, t.InstanceTable.Len())
}

// rowsOfContract returns a page of the rows that an index lists for a contract. An empty contract selects all
// contracts, or those of t.OnlyCustomer if that is set.
func rowsOfContract[R store.Row](
	t *Tables, table store.Table[uint64, R], index store.Index[store.OwnedID], contract string, after uint64, limit int,
) []R {
	switch {
	case contract != "":
		return store.RowsOwned(table, index, []string{contract}, after, limit)
	case t.OnlyCustomer != "":
		keys := store.NamesOwnedBy(t.ContractsByCustomer, t.OnlyCustomer)
		return store.RowsOwned(table, index, keys, after, limit)
	}
	return store.RowsAfter(table, after, limit)
}
