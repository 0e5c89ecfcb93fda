package fsm

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// These steps of a restore keep out the tokens, named users, instances, customers and vendors that were shut out since
// the backup (rules B1 to B4). restoration_person.go and person_block.go do that for people.

// knownUntilMs returns the wall time up to which Friday's state has seen Monday's history, or 0 if it hasn't.
func (r *restoration) knownUntilMs() int64 {
	if r.isAncestor() {
		return math.MaxInt64
	}
	return r.present.CommonHistoryEndMs(r.backup.BaseTables())
}

func (r *restoration) keepTokens() error {
	present := r.present.TokenTables()
	switch {
	case r.withdrawalsLast() && r.isAncestor():
		r.tokens().CopyTokensOf(present)
	case r.withdrawalsLast():
		r.followNewTokenIDs(r.tokens().MergeTokens(present, r.backup.TokenTables()))
	case present.EarlierKeepsTokens(r.TokenTables(), !r.isOwn()):
		r.tokens().CopyTokensOf(present)
		if !r.isOwn() {
			r.seats().ClearTokens()
		}
	}
	return nil
}

// followNewTokenIDs updates what refers to Monday's tokens by ids that are other tokens' on Friday.
func (r *restoration) followNewTokenIDs(newIDs map[uint64]uint64) {
	if len(newIDs) == 0 {
		return
	}
	r.seats().ClearTokens()

	sellerHash := func(id uint64) string { return person.Hash((&tokens.Token{ID: id}).Principal().Actor()) }
	sellers := map[string]string{}
	for _, id := range slices.Concat(r.backup.TokenTable.Rows.Keys(), r.backup.RevokedTokenTable.Rows.Keys()) {
		if newID, changed := newIDs[id]; changed {
			sellers[sellerHash(id)] = sellerHash(newID)
			r.DeleteRow(&r.applied, objectKey{kind: ObjectToken, id: id}.String())
		}
	}
	for _, old := range r.backup.ContractTable.Scan {
		c := r.ContractNamed(old.Key())
		if seller, changed := sellers[c.Order.GetSeller()]; changed && c.Order == old.Order {
			next := store.Edit(c)
			next.Order = store.Clone(c.Order)
			next.Order.Seller = seller
			r.contracts().SetContract(next)
		}
	}
}

// wasRemoved reports whether Friday's state has removed one of Monday's instances.
func (r *restoration) wasRemoved(i *accounts.Instance) bool {
	return i.CreatedMs <= r.knownUntilMs() && r.present.SameInstance(i) == nil
}

// isRemovedVendor reports whether Friday's state has removed a vendor, and has any history in common with Monday's.
func (r *restoration) isRemovedVendor(id string) bool {
	return r.present.VendorRemovedRefusal(id) != nil && r.knownUntilMs() != 0
}

func (t *tables) isRemovedCustomer(id string) bool {
	customer, hosted := t.CustomerTable.Get(id)
	return hosted && customer.State == contracts.Removed
}

// hasRemovedOwner reports whether a contract's customer or vendor is removed.
func (r *restoration) hasRemovedOwner(contract string) bool {
	return r.isRemovedCustomer(r.CustomerOf(contract)) || r.isRemovedVendor(contracts.VendorOf(contract))
}

// removeInstancesAgain repeats the removals of instances, unless their users are to return (rule B3).
func (r *restoration) removeInstancesAgain() {
	if !r.withdrawalsLast() {
		return
	}
	for _, i := range r.InstanceTable.Values() {
		switch removed := r.wasRemoved(i); {
		case removed && !r.params.UsersAsInBackup, r.hasRemovedOwner(i.Contract) && r.present.SameInstance(i) == nil:
			r.accounts().DropInstance(i)
		case removed:
			r.accounts().RevokeEarlierKeys(i)
		}
	}
}

// revokeTokensOfRemovedInstances keeps a removed instance's tokens from working again when it returns (rule B3).
func (r *restoration) revokeTokensOfRemovedInstances() {
	if !r.withdrawalsLast() || !r.params.UsersAsInBackup {
		return
	}
	for _, token := range r.TokenTable.Values() {
		if i, ok := r.backup.InstanceTable.Get(token.Scope.Instance); ok && r.wasRemoved(i) {
			r.tokens().RevokeUnchecked(token)
		}
	}
}

// keepUsers keeps Friday's named users, and the instances that are newer than the backup (rules B2, M12).
func (r *restoration) keepUsers() {
	present := r.present.Fork().accounts().Tables
	switch {
	case !r.withdrawalsLast() || r.params.UsersAsInBackup:
	case r.isAncestor():
		r.accounts().KeepUsersOf(present)
	default:
		r.accounts().RepeatBlocks(present, r.knownUntilMs())
	}

	if r.keeps(rules.RestoresKeepInstances) {
		onlyHosted := !r.withdrawalsLast() || !r.isAncestor() || r.params.UsersAsInBackup
		r.accounts().KeepLaterInstances(present, r.backup.Counters.LastSerial, onlyHosted)
	}
}

// keepSyncedGroups keeps Friday's members of the groups that a directory has maintained on both days.
func (r *restoration) keepSyncedGroups() {
	if !r.withdrawalsLast() || !r.isAncestor() {
		return
	}
	var affected []*pools.Pool
	for _, g := range r.GroupTable.Values() {
		current := r.present.GroupNamedExactly(g.Customer, g.Name)
		if g.Synced && current != nil && current.Synced && current.RowHash() != g.RowHash() {
			affected = append(affected, r.PoolsUsingGroup(g)...)
			r.groups().SetGroup(current.GroupRecord)
		}
	}
	r.seats().RematchGroups(lists.Map(lists.SortedSet(pools.NamesOfPools(affected)), r.PoolDefinition),
		new(fsmpb.PoolChanged))
}

// keepExclusions keeps out of each pool the users whom it excludes by name on Friday.
func (r *restoration) keepExclusions() {
	if !r.withdrawalsLast() {
		return
	}
	var changed []*pools.Pool
	for _, p := range r.PoolTable().Values() {
		later := r.present.PoolDefinition(p.Name)
		if later == nil || r.present.CustomerOf(later.Contract) != r.CustomerOf(p.Contract) {
			continue
		}
		next := p.KeepExclusions(later)
		if !proto.Equal(next.Pool, p.Pool) {
			next.Revision = r.Counters.LastAuditRow + 1 // the number of the restore's audit row
			r.seats().ReplacePool(p, next)
			changed = append(changed, next)
		}
	}
	r.seats().RematchGroups(changed, new(fsmpb.PoolChanged))
}

// keepContacts keeps Friday's contact addresses, so that no notification goes to somebody who has left.
func (r *restoration) keepContacts() {
	if r.withdrawalsLast() && r.isAncestor() {
		r.ReplaceRows(&r.ContactTable, r.present.ContactTable)
		r.DeleteRows(&r.ContactTable, func(x *notices.Contact) bool {
			return r.ContractNamed(x.Contract) == nil
		})
	}
}

// repeatRemovals deletes what the backup has of removed customers and vendors (rules M9, V3). Their instances are gone
// already.
func (r *restoration) repeatRemovals() {
	if !r.withdrawalsLast() {
		return
	}
	r.resizeFollowingPools() // or else a later contract of theirs could still get a pool
	if !r.isAncestor() {
		r.revokeOutdatedTokens()
	}

	r.deletePoolsOfRemovedOwners()
	for _, g := range r.GroupTable.Values() {
		if r.isRemovedCustomer(g.Customer) && len(r.PoolsUsingGroup(g)) == 0 {
			r.groups().DeleteGroup(g)
		}
	}
	for _, id := range r.backup.CustomerTable.Rows.Keys() {
		if r.isRemovedCustomer(id) && !r.backup.isRemovedCustomer(id) {
			r.dropCorrespondence(id)
		}
	}

	for _, vendor := range r.AllVendors() {
		if r.isRemovedVendor(vendor.ID) {
			r.removeVendor(&fsmpb.RemoveVendor{Name: vendor.Name})
		}
	}
}

func (r *restoration) deletePoolsOfRemovedOwners() {
	for _, p := range r.PoolTable().Values() {
		current, exists := r.present.PoolTable().Get(p.Name)
		remains := exists && !current.Deleting && current.Contract == p.Contract // for its borrowed seats
		if r.hasRemovedOwner(p.Contract) && !remains {
			next := store.Edit(r.PoolDefinition(p.Name))
			next.Deleting = true
			r.seats().ReplacePool(r.PoolDefinition(p.Name), next)
			r.seats().DrainFully(next, new(fsmpb.PoolChanged))
		}
	}
}

// revokeOutdatedTokens revokes the tokens of one state that the other state's news has overtaken: those of blocked
// people and removed customers, and those for an instance whose serial number is now another instance's.
func (r *restoration) revokeOutdatedTokens() {
	for _, token := range r.TokenTable.Values() {
		old, existed := r.present.InstanceTable.Get(token.Scope.Instance)
		isReplaced := existed && r.present.Token(token.ID) != nil && r.SameInstance(old) == nil
		if isReplaced || r.isRemovedCustomer(token.Scope.Customer) {
			r.tokens().RevokeUnchecked(token)
		}
	}
	if r.BlockTable.Len() > 0 {
		pass := &blockPass{State: r.State, result: new(fsmpb.BlockChanged)}
		_ = pass.revokeTokens() // the cluster's last operator token stays
	}
}
