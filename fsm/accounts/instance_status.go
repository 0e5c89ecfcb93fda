package accounts

import (
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file answers queries about instances. An instance is one installation of an application, and its allocation says
// how many named users it may have in each area (a category of users). A reporting instance manages its accounts
// itself, and only reports their number.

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
	c, _ := t.ContractTable.Get(i.Contract)
	leadingContract := t.GroupOf(i.Contract).Leading(t.Now)
	status := InstanceStatus{
		Instance:       i,
		Active:         i.Active,
		KeyRevision:    i.keyRevision(c),
		Expiry:         c.Doc.Expiry,
		GraceDays:      c.Doc.GraceDays,
		Ended:          leadingContract.HasEnded(t.Now),
		AdjustedLimits: adjustedLimits(i.Allocation, t.Limits(i)),
	}
	if grant := c.UserGrant; grant != nil {
		// The named users of several contracts can add up. The grant has the totals and dates of that whole group.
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

// InstancesInGroupOf is like Instances, but includes the instances of all contracts in the given one's group. The
// contracts of a group combine their named-user licenses.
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
