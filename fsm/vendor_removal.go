package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// shelved is a contract of a removed vendor. It is kept because a customer could otherwise remove
// and admit a vendor to start a trial again, load an older revision or lose a month's use.
type shelved struct {
	contract *Contract
	hashed
}

func (x *shelved) message(e *encoder) (recordKind, message) {
	_, r := x.contract.message(e)
	return 181, r
}

func (s *State) shelve(c *Contract) { s.shelf.set(&s.digest, c.Key(), &shelved{contract: c}) }

// HeldContract finds a contract, even one of a removed vendor, whose last months must still be billed.
func (t *tables) HeldContract(key string) (*Contract, bool) {
	if x, ok := t.shelf.get(key); ok {
		return x.contract, true
	}
	return t.contracts.get(key)
}

// removeVendor parts with a vendor (rule V3). It scans all contracts and tokens, which is
// acceptable for such a rare command.
func (s *State) removeVendor(cmd *fsmpb.RemoveVendor) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.presentVendor(cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	contracts := slices.DeleteFunc(s.contracts.rows.Values(), func(c *Contract) bool { return c.Vendor != old.id })
	if refusal := s.vendorInUse(old, contracts); refusal != nil {
		return nil, refusal
	}
	x := edit(old)
	x.removedMs = s.clock.WallMs
	status := s.vendorStatus(x)
	for _, c := range contracts {
		s.dropContract(c)
		s.shelve(c)
		status.Contracts++
	}
	for _, token := range s.tokens.rows.Values() {
		if own, ok := s.vendorOfRole(token.Principal()); ok && own == x.id {
			s.dropToken(token)
			status.Tokens++
		}
	}
	s.setVendor(x)
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

func (t *tables) vendorInUse(x *vendorRow, contracts []*Contract) *fsmpb.Refusal {
	for _, c := range contracts {
		name := x.name + ":" + c.Doc.ID
		if pools := t.contractPools(c.Key()); len(pools) > 0 {
			return refuse(VendorInUse, "vendor", x.name, "contract", name, "what", "pool", "which", pools[0].Name)
		}
		if instances := rowsOwned(t.instances, t.byContract, []string{c.Key()}, 0, 1); len(instances) > 0 {
			return refuse(VendorInUse, "vendor", x.name, "contract", name, "what", "instance", "which", instances[0].Serial)
		}
	}
	return nil
}

// dropContract deletes a contract without pools and instances, together with its license requests,
// shares and responsible address.
func (s *State) dropContract(c *Contract) {
	open, closed := s.requestsOf(c.Key())
	for _, r := range slices.Concat(open, closed) {
		s.dropRequest(r)
	}
	deleteWithPrefix(&s.digest, s.shares, nameKey(c.Key(), ""))
	s.responsibles.delete(&s.digest, c.Key())
	for _, kind := range []NoticeKind{ContractExpires, GraceBegun, ContractOver} {
		s.sentNotices.delete(&s.digest, (&SentNotice{Kind: kind, Name: c.Key()}).key())
	}
	s.indexContract(goes, c)
	s.contracts.delete(&s.digest, c.Key())
}

// unshelve brings back a vendor's contracts, and returns how many there are. The next Expire
// command applies the dates that have passed meanwhile.
func (s *State) unshelve(vendor string) (n uint64) {
	for _, x := range s.shelf.rows.Values() {
		if c := edit(x.contract); c.Vendor == vendor {
			s.shelf.delete(&s.digest, c.Key())
			s.setContract(c)
			n++
		}
	}
	return n
}
