package accounts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// Contracts whose named users add up form a group, such as a purchase of 10 users and a later one of 5 for the same
// application. This file puts a contract into its group.
//
// The group's instances (installations of the application) share the 15 users. When the total or the expiry changes,
// licet updates the instances' allocations and license keys. To notice such a change, each contract has a UserGrant,
// with the group's name, and the total and the dates as of the last update.

// moveIntoGroup moves a contract to the group that it belongs to, and returns the group's name.
func (s *State) moveIntoGroup(c *contracts.Contract) string {
	// The application that a contract names normally determines its group. A customer whom the vendor hosts may also
	// order a contract that names none. It then permanently joins the best match among the customer's other such
	// contracts (the partners), or starts its own group.
	orderedByHostedCustomer := c.Order != nil
	if orderedByHostedCustomer && c.ChosenGroup == "" && c.Doc.Application == "" {
		c = s.chooseGroup(c, s.partnerCandidates(c))
	}
	name := c.GroupName()
	if c.UserGrant.GetGroup() == name {
		return name
	}
	// The usage statistics need the counts of both groups from before the move. Any member stands for its group.
	s.rememberActiveAccounts(c.Key())
	others := s.GroupNamed(name)
	if len(others) > 0 {
		s.rememberActiveAccounts(others[0].Key())
	}
	next := store.Edit(c)
	next.UserGrant = s.grantAsLastMember(c, name, others)
	s.contracts().SetContract(next)
	if len(others) > 0 {
		// The contract may answer license requests that were opened under another contract of its new group.
		s.AnswerLicenseRequests(next)
	}
	return name
}

// grantAsLastMember returns a copy of a contract's UserGrant that puts it into a group, behind the other members.
// Position breaks ties: if two contracts with the same start set a custom value, such as the application's edition, the
// one that joined last wins (rule I11).
func (t *Tables) grantAsLastMember(c *contracts.Contract, groupName string, others contracts.Group) *fsmpb.UserGrant {
	old := c.UserGrant
	if old == nil {
		old = t.firstGrant(c)
	}
	grant := store.Clone(old)
	grant.Group = groupName
	for _, other := range others {
		grant.Position = max(grant.Position, other.UserGrant.Position+1)
	}
	return grant
}

// firstGrant returns the UserGrant of a contract that has never been in a group. The contract is either new, or was
// stored by a version of licet without groups, and may then have instances already.
func (t *Tables) firstGrant(c *contracts.Contract) *fsmpb.UserGrant {
	allocated, _ := t.Allocated.Get(c.Key())
	// Those versions left the instances alone when a contract was reduced. If it went from 10 users to 8, they may
	// still have 10. Total is then 10, so that the next update notices the reduction.
	overallocated := allocated.ExcessOver(c.Users)
	grant := &fsmpb.UserGrant{
		Total:      c.Users.Plus(overallocated).Proto(),
		ExpiryMs:   c.Doc.Expiry.UnixMilli(),
		GraceDays:  c.Doc.GraceDays,
		ValuesOnly: c.Users.Sum() == 0, // it only sets custom values, such as a better edition
	}
	if c.Doc.TrialDays > 0 && len(allocated) > 0 {
		// Instances already have licenses from this trial. Note its areas (classes of users), because their users may
		// have to be blocked when it ends.
		grant.TrialAreas = areaNames(c.Users)
	}
	return grant
}

func areaNames(areas base.Quantities) []string {
	return lists.Map(areas, func(x base.Quantity) string { return x.Name })
}

// needsGroup reports whether a contract has, or has had, named users or instances.
func (t *Tables) needsGroup(c *contracts.Contract) bool {
	return c.UserGrant != nil || len(c.Users) > 0 || t.hasInstances(contracts.Group{c})
}

func (t *Tables) hasInstances(g contracts.Group) bool {
	const limit = 1
	return len(t.InstancesOf(g, limit)) > 0
}
