package contracts

import "github.com/licet/licet/fsm/store"

// ShelvedContract is a contract of a removed vendor. The state keeps it because a customer could otherwise remove a
// vendor and add it again to restart a trial, load an older revision or erase a month's usage.
type ShelvedContract struct {
	Contract *Contract
	store.Hashed
}

// Message implements store.Row.
func (x *ShelvedContract) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	_, r := x.Contract.Message(e)
	return store.KindShelvedContract, r
}

// ShelveContract stores a contract of a removed vendor in ShelfTable.
func (s *State) ShelveContract(c *Contract) {
	s.ShelfTable.Set(&s.Checksum, c.Key(), &ShelvedContract{Contract: c})
}

// ContractOrShelved finds a contract, even one of a removed vendor, whose last months must still be billed.
func (t *Tables) ContractOrShelved(key string) (*Contract, bool) {
	if x, ok := t.ShelfTable.Get(key); ok {
		return x.Contract, true
	}
	return t.ContractTable.Get(key)
}

// restoreVendorContracts brings back a vendor's contracts, and returns how many there are. The next Expire
// command applies the dates that have passed meanwhile.
func (s *State) restoreVendorContracts(vendor string) (n uint64) {
	for _, x := range s.ShelfTable.Rows.Values() {
		c := store.Edit(x.Contract)
		if c.Vendor == vendor {
			s.ShelfTable.Delete(&s.Checksum, c.Key())
			s.SetContract(c)
			n++
		}
	}
	return n
}
