package contracts

import (
	"cmp"
	"errors"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// The states of a hosted customer (rules M8, M9).
const (
	Active    = fsmpb.CustomerState_CUSTOMER_STATE_ACTIVE
	Suspended = fsmpb.CustomerState_CUSTOMER_STATE_SUSPENDED
	Removed   = fsmpb.CustomerState_CUSTOMER_STATE_REMOVED
)

// Customer is a hosted customer: a company whose licenses a vendor serves from the vendor's own cluster (rule M1). Its
// field Customer is its permanent id, while its Name can change. It is immutable.
//
// A cluster has these records once it has adopted rules.CustomersHaveRecords, which HasRule reports. Until then, a
// customer counts as hosted if an API token or a group belongs to them.
type Customer struct {
	*fsmpb.CustomerRecord
	store.Hashed
}

// Message implements store.Row.
func (x *Customer) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindCustomer, x.CustomerRecord
}

// Revision returns a number that changes whenever Name, Address or RecommendFewerSeats does.
func (x *Customer) Revision() uint64 {
	return store.RevisionOf(&fsmpb.CustomerRecord{
		Name:                x.Name,
		Address:             x.Address,
		RecommendFewerSeats: x.RecommendFewerSeats,
	})
}

// NewCustomer returns the record of an active customer whose name is its id.
func NewCustomer(id string) *fsmpb.CustomerRecord {
	return &fsmpb.CustomerRecord{Customer: id, Name: id, State: Active}
}

// IsHosted reports whether a customer has a record. The cluster isolates such a customer from all others,
// even after its removal.
func (t *Tables) IsHosted(id string) bool {
	if !t.HasRule(rules.CustomersHaveRecords) {
		return t.hasTokenOrGroup(id)
	}
	_, hosted := t.CustomerTable.Get(id)
	return hosted
}

// HostsSeveralCustomers reports whether the cluster hosts more than one customer.
func (t *Tables) HostsSeveralCustomers() bool {
	if !t.HasRule(rules.CustomersHaveRecords) {
		return t.CustomerRefs.Len() > 1
	}
	return t.CustomerTable.Len() > 1
}

// HostedCustomer returns the record of the customer with this id, or nil.
func (t *Tables) HostedCustomer(id string) *Customer {
	if !t.HasRule(rules.CustomersHaveRecords) && t.hasTokenOrGroup(id) {
		return &Customer{CustomerRecord: NewCustomer(id)}
	}
	x, _ := t.CustomerTable.Get(id)
	return x
}

// CustomerID returns the id of the hosted customer with this id or name. It returns any other name unchanged.
func (t *Tables) CustomerID(name string) string {
	if t.IsHosted(name) {
		return name
	}
	// In this index, Owner is the customer's name and Name is their id.
	if k, ok := t.customerNames.FirstFrom(store.OwnedName{Owner: name}); ok && k.Owner == name {
		return k.Name
	}
	return name
}

// CustomerFor returns the id of the customer whom the document next names, so that an import can refuse a revision for
// somebody else. Suppose that the customer with the id "Acme" was renamed to "Bolt", and then to "Core":
//
//	Doc.Customer  result
//	Acme, Core    Acme: the id and the current name always match
//	Bolt          Acme if a stored revision of this contract, current or pending, also says Bolt; otherwise Bolt
func (t *Tables) CustomerFor(next *Contract) string {
	if t.HasRule(rules.CustomersHaveRecords) {
		stored := t.ContractNamed(next.Key())
		for revision := stored; revision != nil; revision = revision.Next {
			if revision.Doc.Customer == next.Doc.Customer && t.IsHosted(stored.Customer()) {
				return stored.Customer()
			}
		}
	}
	return t.CustomerID(next.Doc.Customer)
}

// AssignCustomer stores the customer's id in an accepted revision, next, so that next.Customer() returns it. Unlike
// CustomerFor, it doesn't question the name: Acme's contract stays Acme's. old is the replaced revision, or nil.
//
// It also carries over two facts that no signed document has: whether a pool has used the contract, and the customer's
// latest purchase order, unless next brings a new one.
func (s *State) AssignCustomer(old, next *Contract) {
	if !s.HasRule(rules.CustomersHaveRecords) {
		return
	}
	// Even without old, next may have an id, because a restore copies contracts from the state that it replaces.
	formerID := next.Customer()
	next.UsedByPool = old != nil && old.UsedByPool
	if old != nil {
		formerID = old.Customer()
		next.Order = cmp.Or(next.Order, old.Order)
	}
	id := s.CustomerID(next.Doc.Customer)
	if s.IsHosted(formerID) {
		// A hosted customer keeps their contract, even if they have been renamed since it was signed.
		id = formerID
	}
	// Customer() falls back to the name in the document, so customerID is needed only if the id differs from it.
	next.customerID = ""
	if id != next.Doc.Customer {
		next.customerID = id
	}
}

// EnsureCustomerRecord creates a record for the customer of a new token or group. A name in a contract
// doesn't make a customer hosted, because each vendor spells a company in its own way.
func (s *State) EnsureCustomerRecord(id string) {
	if s.HasRule(rules.CustomersHaveRecords) && s.hasTokenOrGroup(id) && !s.IsHosted(id) {
		s.SetCustomer(NewCustomer(id))
	}
}

// DropUnusedCustomer deletes the record of a customer that has no tokens, groups or contracts, such as one
// whose name was misspelt in a token.
func (s *State) DropUnusedCustomer(id string) {
	if !s.hasTokenOrGroup(id) && len(s.CustomerContracts(id)) == 0 {
		s.DeleteCustomer(id)
	}
}

// SetCustomer stores a customer's record and updates the indexes.
func (s *State) SetCustomer(r *fsmpb.CustomerRecord) {
	x := &Customer{CustomerRecord: r}
	old := s.CustomerTable.Set(&s.Checksum, r.Customer, x)
	s.indexCustomer(store.Remove, old)
	s.indexCustomer(store.Add, x)
}

// DeleteCustomer deletes a customer's record, if there is one.
func (s *State) DeleteCustomer(id string) {
	x, _ := s.CustomerTable.Get(id)
	s.indexCustomer(store.Remove, x)
	s.CustomerTable.Delete(&s.Checksum, id)
}

// indexCustomer adds a customer, which may be nil, to the indexes or removes it.
func (t *Tables) indexCustomer(d store.Direction, x *Customer) {
	if x == nil {
		return
	}
	store.UpdateIndex(&t.customerNames, d, store.OwnedName{Owner: x.Name, Name: x.Customer})
	if x.State != Active {
		t.stoppedCustomers += int(d) // d is 1 or -1
	}
}

// CarryOverCustomers copies the present records into a restored backup, so that the backup doesn't bring back
// a customer that has been suspended or removed since.
func (s *State) CarryOverCustomers(present []*Customer) {
	for _, x := range present {
		s.SetCustomer(x.CustomerRecord)
	}
	// Every customer that has a token or a group needs a record too.
	for _, id := range s.CustomerRefs.Keys() {
		s.EnsureCustomerRecord(id)
	}
}

// RequestedState returns the state that a command asks for, or 0 if the state is to stay as it is. It treats an
// unknown state as Removed, but CheckCustomerChange rejects such a command.
func RequestedState(cmd *fsmpb.ChangeCustomer) fsmpb.CustomerState {
	const highestState = uint32(Removed)
	return fsmpb.CustomerState(min(cmd.GetState(), highestState))
}

// CheckCustomerChange validates the fields of a ChangeCustomer command.
func CheckCustomerChange(cmd *fsmpb.ChangeCustomer) error {
	var nameErr error
	if cmd.Name != nil {
		nameErr = CheckCustomerName("name", *cmd.Name)
	}
	return errors.Join(
		plain.CheckLine("customer", cmd.Customer),
		nameErr,
		plain.CheckOptional(signed.CheckEmail, "contact_address", cmd.GetAddress()),
		plain.CheckOptional(plain.CheckLine, "contact", cmd.Contact),
		plain.ErrorIf(cmd.State > uint32(Removed), "state: %d is unknown", cmd.State),
	)
}

// CheckCustomerName validates a name that both contracts and tokens can have as their customer.
func CheckCustomerName(field, name string) error {
	// A URL can't have these in its path.
	dotsErr := plain.ErrorIf(name == "." || name == "..", "%s: %q is not a valid name", field, name)
	return cmp.Or(
		plain.CheckLine(field, name),
		signed.CheckText(field, name, signed.MaxCustomer),
		dotsErr,
	)
}

// NamesOtherCustomer reports whether contracts with this name would belong to a customer other than id.
func (t *Tables) NamesOtherCustomer(name, id string) bool {
	other := t.CustomerID(name)
	if other == id {
		return false
	}
	isReserved := other == OwnVendor // this name stands for the company that runs the cluster
	return isReserved || t.IsHosted(other) || len(t.CustomerContracts(other)) > 0
}

// FindCustomer returns the hosted customer with this id or name, or a refusal if there is none.
func (t *Tables) FindCustomer(name string) (*Customer, *fsmpb.Refusal) {
	if x := t.HostedCustomer(t.CustomerID(name)); x != nil {
		return x, nil
	}
	return nil, refusals.New(refusals.CustomerNotFound, "wanted", name)
}

// ForbidsFewerSeats reports whether recommendations must not suggest giving up seats of a contract (rule M7).
func (t *Tables) ForbidsFewerSeats(contract string) bool {
	x := t.HostedCustomer(t.CustomerOf(contract))
	return x != nil && !x.RecommendFewerSeats
}

// hasTokenOrGroup reports whether a customer has a group, or a token that is not limited to a site. Before
// rules.CustomersHaveRecords, customers had no records, and this alone decided whether they were hosted.
func (t *Tables) hasTokenOrGroup(customer string) bool {
	_, has := t.CustomerRefs.Get(customer)
	return has
}

// CountCustomerRef updates CustomerRefs, the number of each customer's tokens and groups, when one with the given scope
// is added or removed.
func (t *Tables) CountCustomerRef(d store.Direction, scope roles.Scope) {
	if scope.Customer != "" && scope.Site == "" {
		store.UpdateCount(t.CustomerRefs, d, scope.Customer, 1)
	}
}
