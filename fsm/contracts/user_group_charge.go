package contracts

import (
	"github.com/licet/licet/fsm/base"
)

// The named users of the contracts in a Group add up, but usage is reported for each contract. This file divides a
// group's users among its contracts, separately for each area (a class of users).

// Charge returns the part of a group's total, such as its active users, that is charged to one contract. The total
// fills the contracts in order, and then their overdrafts. Any remainder is charged to the first contract that has the
// area. For example, if two contracts grant 10 users each and 14 are active, the first is charged 10 and the second 4.
//
// Charge must not read the clock. Its result could then change between commands, and the usage statistics would miss
// that change.
func (g Group) Charge(contract string, total base.Quantities) (part base.Quantities) {
	if len(g) < 2 {
		return total
	}
	for _, area := range total {
		charged := g.chargeInArea(contract, area)
		if charged > 0 {
			part = append(part, base.Quantity{Name: area.Name, N: charged})
		}
	}
	return part
}

// chargeInArea is Charge for the total of one area.
func (g Group) chargeInArea(contract string, area base.Quantity) uint64 {
	// The payers are the contracts that contribute users to the area now. If there are none, they are the contracts
	// that list the area, or else all contracts.
	payers := g.filterOrAll(func(c *Contract) bool { return c.contribution().Has(area.Name) })
	payers = payers.filterOrAll(func(c *Contract) bool { return c.Users.Has(area.Name) })
	var charged uint64
	remaining := area.N
	// fill assigns up to room of the remaining users to c. Only the part of the requested contract is added up.
	fill := func(c *Contract, room uint64) {
		n := min(remaining, room)
		remaining -= n
		if c.Key() == contract {
			charged += n
		}
	}
	for _, c := range payers {
		fill(c, c.contribution().Get(area.Name))
	}
	for _, c := range payers {
		fill(c, c.Doc.UserOverdraft[area.Name])
	}
	if payers[0].Key() == contract {
		charged += remaining
	}
	return charged
}

// contribution returns the named users that the contract currently adds to its group.
func (c *Contract) contribution() base.Quantities {
	return base.QuantitiesFromProto(c.UserGrant.GetOwn())
}
