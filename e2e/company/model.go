package company

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/display/noun"
)

// This file has what the option Model adds to the company's set-up.

// createDepartments creates a group for each department.
func (c *company) createDepartments() {
	members := map[string][]string{farmGroup: {farmUser}}
	for _, p := range c.people {
		members[p.group] = append(members[p.group], p.user)
	}

	for _, group := range groups {
		c.changeGroup(&fsmpb.ChangeGroup{Group: group, Replace: true, Add: &fsmpb.Members{Users: members[group]}})
	}
}

// replaceInDepartment gives a leaver's place in their department to the person who now has their position.
func (c *company) replaceInDepartment(leaver string, p *person) {
	c.changeGroup(&fsmpb.ChangeGroup{
		Group:  p.group,
		Remove: &fsmpb.Members{Users: []string{leaver}},
		Add:    &fsmpb.Members{Users: []string{p.user}},
	})
}

// changeGroup does nothing unless the company is a model, because its programs otherwise name their groups themselves.
func (c *company) changeGroup(change *fsmpb.ChangeGroup) {
	if c.Model {
		c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: change}})
	}
}

// makeModelPool gives a pool the settings that the manual recommends, and keeps the farm for its department.
func makeModelPool(pool *fsmpb.Pool) {
	pool.RideOut = noun.DefaultPartitionGrace
	pool.TrustCallerGroups = new(false)
	if pool.Products[0].Name == products[farmProduct] {
		pool.Restriction = &fsmpb.Restriction{IncludeGroups: []string{farmGroup}}
	}
}

// makeModelFeatures gives the pools of the monitored server the default partition grace period.
func (c *company) makeModelFeatures() {
	for p := range c.state.View().PoolsOfServer(Server) {
		pool := proto.CloneOf(p.Pool)
		pool.RideOut = noun.DefaultPartitionGrace
		c.sendAsOperator(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool}}})
	}
}

// sendFrom is sendAsProgram for a command that may grant a lease, which a program at the site then holds for a
// duration. In a model, a lease that outlasts the history gets the site's node as its home node (rule S1). Earlier
// leases get none, because no simulated node would confirm that a crashed program has stopped.
func (c *company) sendFrom(site string, duration time.Duration, body *fsmpb.Body) *fsmpb.Outcome {
	command := c.newCommand("programs", c.requestID(), body)
	if c.Model && command != nil && c.now.Add(duration).After(c.Until) {
		command.Anchor = leases.HomeNodeName(site, site, 0)
	}
	return c.apply(command)
}
