package fsm

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A private buyer's address is their id, and is in their signed contracts. So erasing the buyer deletes the contracts,
// and replaces the customer with a removed one whose id is a hash (rule M17). That record keeps the number of revoked
// keys, so that a buyer who returns gets a new key, and hashes of the orders, so that no late repeat brings them back.

func hashOfReference(reference string) uint64 {
	return store.Hash64(strings.TrimSuffix(reference, signed.RefundSuffix))
}

func hashOfRevision(key string, revision uint64) uint64 {
	return store.Hash64(fmt.Sprint(key, "\x00", revision))
}

// maxErasedRevisions is how many of a contract's latest revisions are recognised after its customer's erasure.
const maxErasedRevisions = contracts.MaxOrderReferences

// IsErasedOrder reports whether an order repeats or refunds one that a customer had placed before they were erased. A
// seller who has read the customer's contracts begins at revision 1 again, so then only the reference can tell.
func (t *tables) IsErasedOrder(customer string, c *contracts.Contract, order *fsmpb.Order) bool {
	known := t.ErasedCustomer(customer).GetErasedOrders()
	if len(order.References) > 0 {
		return slices.Contains(known, hashOfReference(order.References[0]))
	}
	return order.PreparedFrom == 0 && slices.Contains(known, hashOfRevision(c.Key(), c.Doc.Revision))
}

// buyerToErase returns the customer whom a ForgetPerson erases, or nil if buyer is nil.
func (s *State) buyerToErase(buyer *fsmpb.Belongings) (*contracts.Customer, *fsmpb.Refusal) {
	if buyer == nil {
		return nil, nil
	}
	isMeant := func(x *contracts.Customer) bool { return trail.CustomerPlaceholder(x.Customer) == buyer.Customer }
	x := lists.First(store.RowsWhere(s.CustomerTable, isMeant))
	if x == nil || x.State != contracts.Removed || !s.contracts().SentByOperator() {
		return nil, refusals.BadInputf("customer: only an operator can erase a customer, and only a removed one")
	}
	if left := s.CustomerPools(x.Customer); len(left) > 0 {
		return nil, refusals.BadInputf("customer: nothing was erased, because their pool %s still exists; "+
			"`licet customer remove` deletes it, or says how long it has to stay", left[0].Name)
	}
	return x, nil
}

// eraseCustomer replaces a removed customer with one record for each of their names.
func (s *State) eraseCustomer(x *contracts.Customer) {
	var orders []uint64
	for _, c := range s.CustomerContracts(x.Customer) {
		orders = append(orders, lists.Map(c.Order.GetReferences(), hashOfReference)...)
		highest := s.HighestRevisionNumber(c)
		for n := range min(highest, maxErasedRevisions) {
			orders = append(orders, hashOfRevision(c.Key(), highest-n))
		}
	}

	s.dropCustomer(x)
	for _, name := range x.Names() {
		record := contracts.NewCustomer(trail.CustomerPlaceholder(name))
		record.State, record.ChangedMs = contracts.Removed, s.Now.WallMs
		record.RevokedKeys = max(x.RevokedKeys, s.RevokedKeys(name)) + 1 // an interrupted removal may have left a key
		record.ErasedOrders = lists.SortedSet(slices.Concat(orders, s.ErasedCustomer(name).GetErasedOrders()))
		s.contracts().SetCustomer(record)
	}
}

// dropCustomer deletes a customer who has no pools, with their contracts.
func (s *State) dropCustomer(x *contracts.Customer) {
	id := x.Customer
	for _, token := range s.View().ForCustomer(id).Tokens(0, math.MaxInt) {
		s.tokens().RevokeUnchecked(token)
	}
	s.uses().DropCustomer(id, lists.Map(s.CustomerContracts(id), (*contracts.Contract).Key))
	s.dropCorrespondence(id)
	for _, c := range s.CustomerContracts(id) {
		for _, i := range store.RowsOwned(s.InstanceTable, s.InstancesByContract, []string{c.Key()}, 0, math.MaxInt) {
			s.accounts().DropInstance(i)
		}
	}
	for _, c := range s.CustomerContracts(id) {
		s.dropContract(c)
		s.DeleteWithPrefix(&s.MeterTable, store.NameKey(c.Key(), ""))
	}
	s.DeleteRows(&s.ShelfTable, func(shelved *contracts.ShelvedContract) bool {
		return shelved.Contract.Customer() == id || slices.Contains(x.Merged, shelved.Contract.Customer())
	})
	s.replaceCustomer(id, trail.CustomerPlaceholder(id))
}

// dropErasedCustomers deletes from a backup the customers whom the present state has erased since. It is the first step
// of a restore, because a buyer who has returned may have a new contract with the id of an erased one.
func (s *State) dropErasedCustomers(present *View) {
	for _, x := range s.CustomerTable.Values() {
		if present.ErasedCustomer(x.Customer).GetChangedMs() <= s.ErasedCustomer(x.Customer).GetChangedMs() {
			continue
		}

		for _, p := range s.CustomerPools(x.Customer) {
			next := store.Edit(s.PoolDefinition(p.Name))
			next.Deleting = true
			s.seats().ReplacePool(s.PoolDefinition(p.Name), next)
			for _, l := range s.PoolLeases(next, math.MaxInt) {
				s.seats().EndLease(l, leases.CauseReturned, leases.ByHolder) // the present state has seen them end
			}
			s.seats().DrainFully(s.PoolDefinition(p.Name), new(fsmpb.PoolChanged))
		}
		s.resizeFollowingPools()
		s.dropCustomer(x)
	}
}
