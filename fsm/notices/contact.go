package notices

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Contact is a contact address that overrides the one in a contract (rule A6). The contact address receives the
// contract's notifications; commands and snapshots call it the "responsible" address. The row is immutable.
type Contact struct {
	Contract, Address string
	SinceMs           int64
	store.Hashed
}

// Message implements store.Row.
func (r *Contact) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindContact, &fsmpb.ResponsibleRecord{Contract: r.Contract, Address: r.Address, SinceMs: r.SinceMs}
}

// SetContact changes a contract's contact address. An empty address restores the default (rule A6).
func (s *State) SetContact(cmd *fsmpb.SetResponsible) (fsmpb.Result, *fsmpb.Refusal) {
	err := errors.Join(
		contracts.CheckVendorContract(cmd.Contract),
		plain.CheckOptional(signed.CheckEmail, "address", cmd.Address),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	if _, ok := s.ContractTable.Get(cmd.Contract); !ok {
		return nil, refusals.New(refusals.ContractNotFound, "contract", cmd.Contract)
	}
	if cmd.Address == "" {
		s.ContactTable.Delete(&s.Checksum, cmd.Contract)
	} else {
		contact := &Contact{Contract: cmd.Contract, Address: cmd.Address, SinceMs: s.Now.WallMs}
		s.ContactTable.Set(&s.Checksum, cmd.Contract, contact)
	}
	address, overridden := s.contactOf(cmd.Contract)
	status := &fsmpb.ResponsibleStatus{Contract: cmd.Contract, Address: address, Overridden: overridden}
	return &fsmpb.Outcome_Responsible{Responsible: status}, nil
}

// ContractContact returns the address that receives a contract's notifications, or "" if there is none.
func (t *Tables) ContractContact(contract string) string {
	address, _ := t.contactOf(contract)
	return address
}

// contactOf returns a contract's contact address. overridden is true if SetContact has set it, and false for a default.
func (t *Tables) contactOf(contract string) (address string, overridden bool) {
	if r, ok := t.ContactTable.Get(contract); ok {
		return r.Address, true
	}
	if contracts.IsResourceContract(contract) {
		// The contract stands for the company's own shared resources, such as test rigs, and comes from no vendor.
		return t.Meta.Settings.OperatorAddress, false
	}
	c, ok := t.ContractTable.Get(contract)
	if !ok {
		return "", false
	}
	// A customer whom the vendor hosts on this cluster can have one address for all their contracts.
	if customer, hosted := t.CustomerTable.Get(c.Customer()); hosted && customer.Address != "" {
		return customer.Address, false
	}
	return c.Doc.Email, false
}

// FindContact is like contactOf, but returns a refusal if the contract doesn't exist.
func (t *Tables) FindContact(contract string) (address string, overridden bool, refusal *fsmpb.Refusal) {
	if _, ok := t.ContractTable.Get(contract); !ok {
		return "", false, refusals.New(refusals.ContractNotFound, "contract", contract)
	}
	address, overridden = t.contactOf(contract)
	return address, overridden, nil
}

// CustomerContact returns a hosted customer's own address, or else the contact address of their contract that
// ends last. For a removed customer, it doesn't fall back to the contracts.
func (t *Tables) CustomerContact(customer *contracts.Customer) string {
	owned := t.CustomerContracts(customer.Customer)
	if customer.Address != "" || customer.State == contracts.Removed || len(owned) == 0 {
		return customer.Address
	}
	last := slices.MaxFunc(owned, func(a, b *contracts.Contract) int { return cmp.Compare(a.EndsMs(), b.EndsMs()) })
	return t.ContractContact(last.Key())
}

// LoadContact validates and stores a contract's contact address from a snapshot.
func (s *State) LoadContact(p *fsmpb.ResponsibleRecord) error {
	if _, ok := s.ContractTable.Get(p.Contract); !ok {
		return store.Damaged(fmt.Errorf("contact address of an unknown contract %q", p.Contract))
	}
	contact := &Contact{Contract: p.Contract, Address: p.Address, SinceMs: p.SinceMs}
	s.ContactTable.Set(&s.Checksum, p.Contract, contact)
	return nil
}
