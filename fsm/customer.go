package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A vendor can host many customers on one cluster. Each hosted customer has a record with their name, their contact
// address and their state: active, suspended or removed.

// createCustomerRecords creates a record for each hosted customer when the cluster adopts rules.CustomersHaveRecords.
// Under earlier rules, a customer was hosted as long as a token or a group referred to them.
func (s *State) createCustomerRecords() {
	for _, id := range s.CustomerRefs.Keys() {
		s.contracts().EnsureCustomerRecord(id)
	}
	s.recordCustomersOfRevokedTokens()
}

// deleteCustomerRecords undoes createCustomerRecords if the command that adopted the rules is refused.
func (s *State) deleteCustomerRecords() {
	for _, id := range s.CustomerTable.Rows.Keys() {
		s.contracts().DeleteCustomer(id)
	}
}

// recordCustomersOfRevokedTokens creates the records of customers who were hosted, but whose tokens have all been
// revoked. A token that was limited to a site doesn't count.
func (s *State) recordCustomersOfRevokedTokens() {
	for _, token := range s.RevokedTokenTable.Rows.Values() {
		id := token.Scope.Customer
		contractKeys := store.NamesOwnedBy(s.ContractsByCustomer, id)
		if token.Scope.Site != "" || len(contractKeys) == 0 {
			continue
		}
		if s.IsHosted(id) {
			continue // the customer has a record already
		}
		record := contracts.NewCustomer(id)
		// Before there were records, vendors removed a customer by deleting their tokens, pools and instances.
		const afterID, limit = 0, 1
		instances := store.RowsOwned(s.InstanceTable, s.InstancesByContract, contractKeys, afterID, limit)
		if len(s.CustomerPools(id)) == 0 && len(instances) == 0 {
			record.State = contracts.Removed
		}
		s.contracts().SetCustomer(record)
	}
}

// changeCustomer changes a customer's record (rules M1, M8, M9).
func (s *State) changeCustomer(cmd *fsmpb.ChangeCustomer) (fsmpb.Result, *fsmpb.Refusal) {
	if err := cmp.Or(contracts.CheckCustomerChange(cmd), s.CheckEventTime(cmd)); err != nil {
		return nil, refusals.BadInput(err)
	}
	old, refusal := s.FindCustomer(cmd.Customer)
	if refusal != nil {
		return nil, refusal
	}
	next := store.Clone(old.CustomerRecord)
	next.Name = lists.ValueOr(cmd.Name, old.Name)
	next.Address = lists.ValueOr(cmd.Address, old.Address)
	next.RecommendFewerSeats = lists.ValueOr(cmd.RecommendFewerSeats, old.RecommendFewerSeats)
	next.State = cmp.Or(contracts.RequestedState(cmd), old.State)
	switch {
	case old.State == contracts.Removed && next.State != contracts.Removed && !cmd.Returns:
		// A removed customer comes back only if the command says so explicitly.
		return nil, refusals.New(refusals.CustomerRemoved)
	case next.Name != old.Name && s.NamesOtherCustomer(next.Name, next.Customer):
		return nil, refusals.New(refusals.CustomerNameTaken, "wanted", next.Name)
	}
	setsState := cmd.State != 0
	if setsState && s.HasRule(rules.SuspensionsHaveTimes) {
		// The vendor's online shop sends suspensions and resumptions, which can arrive out of order. Ignore this one if
		// a later one has already been applied.
		eventMs, outdated := s.ResolveEventTime(old, cmd)
		if outdated {
			unchanged := store.Clone(old.CustomerRecord)
			unchanged.EventIgnored = true
			return &fsmpb.Outcome_Customer{Customer: unchanged}, nil
		}
		next.EventMs = eventMs
	}
	s.storeCustomer(old, next, cmd.Contact)
	return &fsmpb.Outcome_Customer{Customer: next}, nil
}

// storeCustomer stores a customer's changed record, and applies its state. contact is whom the users of a suspended
// customer should ask for help.
//
// Suspending a customer ends no lease at once. Leases are no longer renewed, so users have time to save their work,
// and borrowed seats keep counting (rule M8).
func (s *State) storeCustomer(old *contracts.Customer, next *fsmpb.CustomerRecord, contact string) {
	if next.State != old.State {
		next.ChangedMs = s.Now.WallMs
		next.Contact = ""
	}
	switch {
	case next.State == contracts.Suspended:
		next.Contact = cmp.Or(contact, next.Contact)
	case next.State == contracts.Removed:
		next.Address = ""
		s.dropCorrespondence(next.Customer)
		// Delete the customer's list of blocked people.
		store.DeleteWithPrefix(&s.Checksum, s.BlockTable, accounts.BlockKey(next.Customer, ""))
	case old.State == contracts.Removed: // the customer has come back
		next.ReturnedMs = s.Now.WallMs
	}
	s.contracts().SetCustomer(next)
	if next.State != old.State {
		// Check the pools' queues again. This drops the tickets of a suspended or removed customer.
		s.seats().RematchGroups(s.CustomerPools(next.Customer), new(fsmpb.PoolChanged))
	}
}

// dropCorrespondence deletes a customer's license requests, contact addresses and notifications, including those
// that have yet to be delivered (rule M9).
func (s *State) dropCorrespondence(id string) {
	for _, c := range s.CustomerContracts(id) {
		open, closed := s.LicenseRequestsOf(c.Key())
		for _, r := range slices.Concat(open, closed) {
			s.accounts().DropLicenseRequest(r)
		}
		s.ContactTable.Delete(&s.Checksum, c.Key())
	}
	for _, n := range s.NoticeTable.Rows.Values() {
		if s.CustomerOfNotice(n) == id {
			s.notices().DropNotice(n.ID)
		}
	}
}

// SuspensionMessage returns the message that tells users that their customer is suspended or removed. scope is the
// scope of their credentials. It returns "" if the scope has no customer, or an active one.
func (v *View) SuspensionMessage(scope roles.Scope) string {
	customer := cmp.Or(scope.Customer, v.CustomerOfScope(scope))
	keys := store.NamesOwnedBy(v.ContractsByCustomer, customer)
	if len(keys) == 0 {
		return ""
	}
	// CustomerRefusal finds the customer through a contract, and any of their contracts will do.
	refusal := v.CustomerRefusal(keys[0])
	if refusal == nil {
		return ""
	}
	return refusals.Detail(refusal) + " " + refusals.Next(refusal)
}

// OwnerOfPoolName returns the customer who has a pool of this name, or had it last (rule M2). It is "" for a free name.
func (v *View) OwnerOfPoolName(pool string) string {
	if p, ok := v.PoolTable.Get(pool); ok {
		return v.CustomerOf(p.Contract)
	}
	if former, ok := v.FormerPoolTable.Get(pool); ok {
		return former.Customer
	}
	return ""
}
