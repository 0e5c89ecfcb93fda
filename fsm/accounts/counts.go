package accounts

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Counts holds the number of accounts in each area, for one instance or for a whole contract.
type Counts struct{ Active, Blocked base.Quantities }

func (c Counts) empty() bool { return len(c.Active)+len(c.Blocked) == 0 }

// Equal reports whether both have the same counts in all areas.
func (c Counts) Equal(other Counts) bool {
	return c.Active.Equal(other.Active) && c.Blocked.Equal(other.Blocked)
}

func (c Counts) plus(more Counts) Counts {
	return Counts{
		Active:  combine(c.Active, more.Active, base.Quantities.Plus),
		Blocked: combine(c.Blocked, more.Blocked, base.Quantities.Plus),
	}
}

func (c Counts) minus(less Counts) Counts {
	return Counts{
		Active:  combine(c.Active, less.Active, base.Quantities.Minus),
		Blocked: combine(c.Blocked, less.Blocked, base.Quantities.Minus),
	}
}

// combine applies op to q and other. It avoids the copy if other is empty, which is common: one
// account changes either the active or the blocked count.
func combine(q, other base.Quantities, op func(a, b base.Quantities) base.Quantities) base.Quantities {
	if len(other) == 0 {
		return q
	}
	return op(q, other)
}

// changeCounts applies op to the entry with the given key, and deletes the entry once it is empty.
func (s *State) changeCounts[K cmp.Ordered](
	table *store.Ordered[K, Counts], key K, op func(Counts, Counts) Counts, delta Counts,
) {
	counts, _ := (*table).Get(key)
	counts = op(counts, delta)
	s.SetOrDelete(!counts.empty(), table, key, counts)
}

// CountsOf returns what one account adds to the totals.
func CountsOf(a *Account) Counts {
	one := base.Quantities{{Name: a.Area, N: 1}}
	if a.Active() {
		return Counts{Active: one}
	}
	return Counts{Blocked: one}
}

func (t *Tables) instanceCounts(i *Instance) Counts {
	counts, _ := t.AccountCounts.Get(i.Serial)
	return counts
}

func (c Counts) sum() uint64 { return c.Active.Sum() + c.Blocked.Sum() }

// addAccountCounts updates the running totals of an instance and its contract, so that readers never have
// to scan the accounts.
func (s *State) addAccountCounts(i *Instance, more Counts) {
	s.changeCounts(&s.AccountCounts, i.Serial, Counts.plus, more)
	s.changeCounts(&s.ContractCounts, i.Contract, Counts.plus, more)
}

// SubtractAccountCounts lowers the running totals of an instance and its contract.
func (s *State) SubtractAccountCounts(i *Instance, less Counts) {
	s.rememberActiveAccounts(i.Contract)
	s.changeCounts(&s.AccountCounts, i.Serial, Counts.minus, less)
	s.changeCounts(&s.ContractCounts, i.Contract, Counts.minus, less)
}

// rememberActiveAccounts saves how many active accounts were charged to each contract of a group before the current
// command. The usage statistics later read these numbers from AccountCountsBefore, so call it before changing the group
// or its totals.
func (s *State) rememberActiveAccounts(contract string) {
	if !s.HasRule(rules.MetersHaveDetails) {
		return
	}
	if slices.ContainsFunc(s.AccountCountsBefore, func(x base.AccountsBefore) bool { return x.Contract == contract }) {
		return // this command has already saved the numbers
	}
	group := s.GroupOf(contract)
	active := s.chargeableAccounts(group)
	for _, c := range group {
		before := base.AccountsBefore{Contract: c.Key(), Active: group.Charge(c.Key(), active)}
		s.AccountCountsBefore = append(s.AccountCountsBefore, before)
	}
}

// ActiveAccounts returns the number of active accounts in each area that are charged to a contract (rule I8).
func (t *Tables) ActiveAccounts(contract string) base.Quantities {
	group := t.GroupOf(contract)
	return group.Charge(contract, t.chargeableAccounts(group))
}

// chargeableAccounts counts a group's active accounts, except those that are about to be blocked after a trial.
func (t *Tables) chargeableAccounts(group contracts.Group) base.Quantities {
	return withoutTrialUsers(group, t.groupCounts(group).Active)
}

// Totals holds the account counts of one area (rule A5).
type Totals struct {
	Area string
	// Maximum is the instance's limit or, for a contract, the number of users that it grants.
	Maximum, Active, Blocked uint64
}

// totalsOf returns the totals, sorted by area, for every area that has a maximum or any accounts.
func totalsOf(maximum base.Quantities, counts Counts) []Totals {
	areas := lists.SortedSet(areaNames(slices.Concat(maximum, counts.Active.Plus(counts.Blocked))))
	return lists.Map(areas, func(area string) Totals {
		return Totals{area, maximum.Get(area), counts.Active.Get(area), counts.Blocked.Get(area)}
	})
}

// InstanceTotals returns an instance's totals by area, whether licet manages its accounts or the instance only reports
// them (rule A5).
func (t *Tables) InstanceTotals(serial uint64) ([]Totals, *fsmpb.Refusal) {
	i, refusal := t.FindInstance(serial)
	if refusal != nil {
		return nil, refusal
	}
	return totalsOf(t.Limits(i), t.instanceCounts(i)), nil
}

// ContractTotals returns the totals by area that are charged to a contract (rules A5, I8).
func (t *Tables) ContractTotals(id string) ([]Totals, *fsmpb.Refusal) {
	c, ok := t.ContractTable.Get(id)
	if !ok {
		return nil, refusals.New(refusals.ContractNotFound, "contract", id)
	}
	group := t.GroupOf(id)
	counts := t.groupCounts(group)
	counts.Active = group.Charge(id, counts.Active)
	// Blocked accounts take no license. Show them only once, under the group's current contract that ends last.
	if group.Leading(t.Now) != c {
		counts.Blocked = nil
	}
	return totalsOf(c.Users, counts), nil
}

// ContractStatus is a contract with values derived from the rest of the state.
type ContractStatus struct {
	*contracts.Contract
	// Allocated is this contract's part of the named users that its group has allocated to instances.
	Allocated base.Quantities
	// Overallocated is the amount by which Allocated exceeds the contract's grant (rule C4).
	Overallocated base.Quantities
	// Ended is true if expiry and grace have passed (rule C5).
	Ended bool
	// KeyRevoked is true if the signer's key has been revoked. The contract stays in force.
	KeyRevoked bool
	// NotStarted is true if the contract has not started yet.
	NotStarted bool
	// BindingUnproven is true if the vendor has bound the contract to one cluster's signing key, and this cluster can't
	// prove that it is that cluster: no chain of key rotation records leads from that key to its current one.
	BindingUnproven bool
}

func (t *Tables) contractStatus(c *contracts.Contract) ContractStatus {
	group := t.GroupOf(c.Key())
	allocated := group.Charge(c.Key(), t.groupAllocation(group))
	return ContractStatus{
		Contract:        c,
		Allocated:       allocated,
		Overallocated:   allocated.ExcessOver(c.Users),
		Ended:           c.HasEnded(t.Now),
		KeyRevoked:      t.SignerRevoked(c),
		NotStarted:      t.Now.WallMs < c.StartMs(),
		BindingUnproven: c.Binding != "" && t.ProofChain(c) == nil,
	}
}

// Proto converts the status for use in an outcome.
func (x ContractStatus) Proto() *fsmpb.ContractStatus {
	return &fsmpb.ContractStatus{
		Id:        x.Key(),
		Revision:  x.Doc.Revision,
		Allocated: x.Allocated.Proto(),
		Ended:     x.Ended,
	}
}

// ContractResult builds the outcome of a command on a contract.
func (s *State) ContractResult(c *contracts.Contract) *fsmpb.Outcome_Contract {
	return &fsmpb.Outcome_Contract{Contract: s.contractStatus(c).Proto()}
}

// Contract returns a contract by its id.
func (t *Tables) Contract(id string) (ContractStatus, bool) {
	c, ok := t.ContractTable.Get(id)
	if !ok {
		return ContractStatus{}, false
	}
	return t.contractStatus(c), true
}

// Contracts returns up to limit contracts in the order of their keys, starting after the given key. It leaves out the
// built-in contracts for the company's own shared resources, such as test rigs (rule V4).
func (t *Tables) Contracts(after string, limit int) []ContractStatus {
	return lists.UpTo(limit, func(yield func(ContractStatus) bool) {
		t.AscendContracts(after, func(c *contracts.Contract) bool {
			return c.SharedResources != nil || yield(t.contractStatus(c))
		})
	})
}
