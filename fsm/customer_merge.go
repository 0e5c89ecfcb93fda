package fsm

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
)

// Ann has bought as ann@home and as ann@work. A merge gives the contracts and tokens of ann@work to ann@home, whose
// record then has ann@work as a further name (rule M16). The pools follow their contracts, so each key reaches both.

// customerToMerge returns the customer whom a command merges into the one with this id. It returns nil if there is
// none, or if they are one customer already.
func (t *tables) customerToMerge(cmd *fsmpb.ChangeCustomer, id string) *contracts.Customer {
	if other := t.CustomerID(cmd.Merge); cmd.Merge != "" && other != id {
		return t.HostedCustomer(other)
	}
	return nil
}

// mergeRefusal refuses a merge that would lose anything, or would end a suspension or a block.
func (t *tables) mergeRefusal(kept *fsmpb.CustomerRecord, name string) *fsmpb.Refusal {
	other, refusal := t.FindCustomer(name)
	if refusal != nil || other.Customer == kept.Customer {
		return refusal
	}
	for _, x := range []*fsmpb.CustomerRecord{kept, other.CustomerRecord} {
		if x.State != contracts.Active {
			return refusals.BadInputf("merge: %s is suspended or removed", x.Name)
		}
		if !t.IsPrivateBuyer(x.Customer) {
			return refusals.BadInputf("merge: %s is not a private buyer, who uses only a license key", x.Name)
		}
	}

	id := other.Customer
	hasUsers := func(c *contracts.Contract) bool { return c.UserGrant != nil }
	block := lists.First(store.RowsWithPrefix(t.BlockTable, accounts.BlockKey(id, "")))
	if block != nil || len(t.CustomerGroups(id, "", 1)) > 0 || slices.ContainsFunc(t.CustomerContracts(id), hasUsers) {
		return refusals.BadInputf("merge: %s has named users, groups or blocked people, which can't move", other.Name)
	}
	return nil
}

// absorbCustomer merges other into the record kept, which the caller must store.
func (s *State) absorbCustomer(kept *fsmpb.CustomerRecord, other *contracts.Customer) {
	names := lists.SortedSet(slices.Concat(kept.Merged, other.Names()))
	kept.Merged = slices.DeleteFunc(names, func(name string) bool { return name == kept.Customer })
	// The next revocation must give a number that no order of either customer has seen (rule M13).
	kept.RevokedKeys = s.RevokedKeys(kept.Customer) + s.RevokedKeys(other.Customer)
	kept.AdministratorRevokedMs = max(kept.AdministratorRevokedMs, other.AdministratorRevokedMs)

	moved := s.CustomerPools(other.Customer)
	for _, c := range s.CustomerContracts(other.Customer) {
		s.contracts().MoveContract(c, kept.Customer)
	}
	s.replaceCustomer(other.Customer, kept.Customer)
	s.seats().RematchGroups(moved, new(fsmpb.PoolChanged))
}

// replaceCustomer deletes the record of a customer who has no contracts left. What else has their id gets the id to,
// or is dropped if it only describes recent events.
func (s *State) replaceCustomer(from, to string) {
	s.tokens().MoveTokens(from, to)
	for _, name := range s.FormerPoolNames(from) {
		former := store.Clone(s.pools().FreePoolName(name))
		former.Customer = to
		s.pools().SetFormerPool(former)
	}
	for _, x := range s.EndingTable.Values() {
		if x.Customer == from {
			ending := store.Clone(x.EndingRecord)
			ending.Customer = to
			s.leases().DropEnding(x.Lease)
			s.leases().SetEnding(ending)
		}
	}
	s.uses().RewriteSpenders(func(x *fsmpb.UseDaysRecord) bool { return x.Customer == from },
		func(x *fsmpb.UseDaysRecord) { x.Customer = to })
	s.moveErasures(from, to)

	// Only a restored backup can still have groups here.
	for _, g := range s.CustomerGroups(from, "", math.MaxInt) {
		s.groups().DeleteGroup(g)
	}
	for _, n := range s.NoticeTable.Values() {
		if n.Customer == from {
			s.notices().DropNotice(n.ID)
		}
	}
	s.usage().DropDenials(func(d *usage.Denial) bool { return d.Customer == from })
	s.accounts().DeleteBlocks(accounts.BlockKey(from, ""))
	s.accounts().KeepLatestRenames(from, 0)
	s.contracts().DeleteCustomer(from)
}

// moveErasures gives the erasures for one customer to another. They still match the audit rows with the former id.
func (s *State) moveErasures(from, to string) {
	isMoved := func(x *fsmpb.CustomerErasure) bool { return x.Within.GetCustomer() == from }
	for _, x := range s.ForgottenTable.Values() {
		if x.Within.GetCustomer() != from && !slices.ContainsFunc(x.ForCustomers, isMoved) {
			continue
		}

		record := store.Clone(x.ForgottenRecord)
		imported := lists.Map(record.ForCustomers, (*fsmpb.CustomerErasure).GetWithin)
		for _, within := range append(imported, record.Within) {
			if within.GetCustomer() == from {
				within.Customer = to
				within.Placeholders = append(within.Placeholders, trail.CustomerPlaceholder(from))
			}
		}
		s.SetRow(&s.ForgottenTable, x.Row, &trail.Forgotten{ForgottenRecord: record})
	}
}

// repeatMerges merges the customers that only one of the two states has merged.
func (r *restoration) repeatMerges() {
	for _, x := range r.CustomerTable.Values() {
		for _, name := range x.Merged {
			kept, other := r.HostedCustomer(x.Customer), r.HostedCustomer(name)
			if kept != nil && other != nil {
				record := store.Clone(kept.CustomerRecord)
				r.absorbCustomer(record, other)
				r.contracts().SetCustomer(record)
			}
		}
	}
}
