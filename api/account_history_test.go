package api_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/signed"
)

// employee is the truth about a person, which licet learns only through lists and SCIM.
type employee struct {
	id, name, area    string
	instance          int
	employed, blocked bool
}

// address identifies a name's owner. Names without a domain occur only with the login domain.
func (e *employee) address() string {
	if strings.Contains(e.name, "@") {
		return e.name
	}
	return e.name + "@acme.example"
}

// lastDay is a block on a person. It also reaches whoever has the blocked name.
type lastDay struct {
	who            *employee
	typed, address string
	from           time.Time
}

type employer struct {
	*fixture
	*rand.Rand
	// scimShare is how many of two changes arrive through SCIM.
	scimShare      int
	areas, domains []string
	staff          []*employee
	blocks         []lastDay
	seen           map[string]int
}

// A1, A3, A10, A12, A13, R7, R8: over the years, no leaver gets in, and nobody else is locked out.
func TestYearsOfStaffChanges(t *testing.T) {
	if testing.Short() {
		t.Skip("long: simulates years")
	}
	seen := map[string]int{}
	for seed := range 30 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := &employer{fixture: newFixture(t), Rand: rand.New(rand.NewPCG(uint64(seed), 0)), seen: seen}
			c.setUp(seed%3, seed%2 == 1)
			for range 5 * 52 {
				c.node.setNow(c.node.now.AddDate(0, 0, 7))
				c.change(oneOf(c, c.staff))
				for range len(c.blocks) + 1 {
					c.node.expire(t)
				}
				if c.scimShare < 2 {
					c.sync()
				}
				c.check()
			}
		})
	}
	events := []string{"moved", "not moved", "waits", "namesake of a blocked person", "blocked user with a new id"}
	for _, event := range events {
		if seen[event] == 0 {
			t.Errorf("no history has the event %q", event)
		}
	}
}

func oneOf[T any](c *employer, list []T) T { return list[c.IntN(len(list))] }

func (c *employer) setUp(scimShare int, withDomain bool) {
	c.scimShare, c.areas, c.domains = scimShare, []string{"primary"}, []string{"@acme.example", "@contractor.example"}
	allocation := apiv1.Quantities{"primary": 3}
	if scimShare == 0 {
		allocation = apiv1.Quantities{"primary": 1, "extranet": 1, "support": 1}
		c.areas = slices.Sorted(maps.Keys(allocation))
	}
	if withDomain {
		c.send("PATCH", "/v1/settings", map[string]string{"login_domain": "acme.example"}).want(200)
		c.domains = append(c.domains, "")
	}
	c.putContract("acme", 1, map[string]uint64{"primary": 6, "extranet": 2, "support": 2},
		func(x *signed.Contract) { x.Expiry = x.Expiry.AddDate(10, 0, 0) })
	for _, name := range []string{"lyon", "oslo"} {
		creation := apiv1.InstanceCreation{Contract: "acme", Name: name, Allocation: allocation}
		key := into[apiv1.Instance](c.send("POST", "/v1/instances", creation).want(201)).Key
		c.send("POST", "/v1/activations", map[string]string{"key": key}).want(200)
	}
	for range 6 {
		c.hire(false)
	}
}

// hire adds a person. One who starts later arrives in a directory's export.
func (c *employer) hire(startsNow bool) {
	e := &employee{id: fmt.Sprintf("id-%x", c.Uint64()), area: oneOf(c, c.areas), instance: 1 + c.IntN(2)}
	if !c.rename(e) {
		return
	}
	c.staff, e.employed = append(c.staff, e), startsNow
	if startsNow {
		c.publish(e)
	} else {
		c.csv(e.instance, fmt.Sprintf("name,area,externalId,status\n%s,%s,%s,inactive", e.name, e.area, e.id)).want(200)
	}
}

// rename draws a name, and reports whether it was free. A leaver who had it never returns.
func (c *employer) rename(e *employee) bool {
	next := &employee{name: oneOf(c, strings.Fields("ann bob cid dan eve kim")) + oneOf(c, c.domains)}
	hasName := func(x *employee) bool { return x.address() == next.address() }
	if n := slices.IndexFunc(c.staff, hasName); n >= 0 && (c.staff[n].employed || c.staff[n] == e) {
		return false
	}
	if c.hasBlockedName(next) {
		if e.name != "" && c.scimShare > 0 {
			return false // SCIM rejects this
		}
		c.seen["namesake of a blocked person"]++
	}
	if n := slices.IndexFunc(c.staff, hasName); n >= 0 && (c.staff[n].blocked || c.hasOwnLastDay(c.staff[n])) {
		// The newcomer would inherit the block, so the administrator deletes the leaver's named user.
		leaver := c.staff[n]
		path := fmt.Sprintf("/v1/instances/%d/accounts/%s", leaver.instance, leaver.name)
		c.do(request{method: "DELETE", path: path}).want(200)
	}
	if e.name != "" && c.isBlocked(e) && !c.hasOwnLastDay(e) && !c.hasBlockedName(next) {
		e.blocked = true // they could be the blocked person with a new id, so an administrator decides
	}
	c.staff, e.name = slices.DeleteFunc(c.staff, hasName), next.name
	return true
}

func (c *employer) hasOwnLastDay(e *employee) bool {
	return slices.ContainsFunc(c.blocks, func(b lastDay) bool { return b.who == e })
}

func (c *employer) hasBlockedName(e *employee) bool {
	return slices.ContainsFunc(c.blocks, func(b lastDay) bool { return b.address == e.address() })
}

func (c *employer) isBlocked(e *employee) bool {
	return slices.ContainsFunc(c.blocks, func(b lastDay) bool {
		return (b.who == e || b.address == e.address()) && !b.from.After(c.node.now)
	})
}

func (c *employer) change(e *employee) {
	event := oneOf(c, strings.Fields("hire hire employment employment rename rename areas account block lift move id"))
	c.t.Log(event, *e)
	switch event {
	case "hire":
		c.hire(c.IntN(4) > 0)
	case "employment":
		e.employed = !e.employed
		c.publish(e)
	case "rename":
		if e.employed && c.rename(e) {
			c.publish(e)
		}
	case "areas":
		for _, x := range c.staff {
			x.area = oneOf(c, c.areas)
		}
	case "id":
		if c.scimShare == 0 && e.employed && !c.hasOwnLastDay(e) && !c.hasBlockedName(e) {
			e.id = fmt.Sprintf("id-%x", c.Uint64())
			if e.blocked {
				c.seen["blocked user with a new id"]++
			}
		}
	case "account":
		c.toggleBlock(e)
	case "block":
		c.blockPerson(e)
	case "lift":
		c.liftBlock()
	case "move":
		result := "not moved"
		if c.move(e.instance, 3-e.instance, c.IntN(2) == 0, e.name).status == 200 {
			e.instance, result = 3-e.instance, "moved"
		}
		c.seen[result]++
	}
}

func (c *employer) toggleBlock(e *employee) {
	if !e.blocked {
		c.do(samplePatch(e.instance, e.name, `{"state":"blocked"}`)).want(200)
		e.blocked = true
		return
	}
	switch answer := c.do(samplePatch(e.instance, e.name, `{"state":"active"}`)); {
	case c.isBlocked(e):
		answer.refused(apiv1.CodePersonBlocked)
	case answer.status != 200:
		answer.refused(apiv1.CodeSeatLimitReached)
	default:
		e.blocked = false
		if !e.employed && c.account(e).Enabled() {
			c.t.Fatalf("unblocking has let in the leaver %v", *e)
		}
	}
}

func (c *employer) blockPerson(e *employee) {
	if c.hasBlockedName(e) || len(c.blocks) > 3 {
		return
	}
	b := lastDay{who: e, typed: e.address(), address: e.address()}
	if slices.Contains(c.domains, "") && c.IntN(2) == 0 {
		b.typed = strings.TrimSuffix(b.typed, "@acme.example")
	}
	path := "/v1/people/block"
	if c.IntN(2) == 0 {
		b.from = c.node.now.AddDate(0, 0, 1+7*c.IntN(20))
		path += "?starts=" + b.from.UTC().Format(time.RFC3339)
	}
	c.send("POST", path, map[string]string{"name": b.typed}).want(200)
	c.blocks = append(c.blocks, b)
}

func (c *employer) liftBlock() {
	if len(c.blocks) < 3 {
		return
	}
	n := c.IntN(len(c.blocks))
	c.send("POST", "/v1/people/unblock", map[string]string{"name": c.blocks[n].typed}).want(200)
	c.blocks = slices.Delete(c.blocks, n, n+1)
	for _, e := range c.staff {
		c.publish(e)
	}
}

func (c *employer) account(e *employee) *accounts.Account {
	for a := range c.node.view().InstanceAccounts(uint64(e.instance)) {
		if strings.EqualFold(a.Profile.GetExternalId(), e.id) {
			return a
		}
	}
	return nil
}

func (c *employer) spelledID(e *employee) string {
	return oneOf(c, []string{e.id, strings.ToUpper(e.id)})
}

// publish sends a change through SCIM, or leaves it to the next sync.
func (c *employer) publish(e *employee) {
	if c.IntN(2) >= c.scimShare {
		return
	}
	r := request{method: "POST", path: fmt.Sprintf("/scim/v2/instances/%d/primary/Users", e.instance)}
	r.body = fmt.Sprintf(`{"userName":%q,"externalId":%q,"active":%t}`, e.name, c.spelledID(e), e.employed)
	status := 201
	if a := c.account(e); a != nil {
		r.method, r.path, status = "PUT", r.path+"/"+a.DirectoryID(), 200
	}
	c.do(r).want(status)
}

func (c *employer) sync() {
	lists := [][]apiv1.ListedAccount{{}, {}}
	for _, n := range c.Perm(len(c.staff)) {
		if e := c.staff[n]; e.employed {
			entry := apiv1.ListedAccount{Name: e.name, Area: e.area, ExternalID: c.spelledID(e)}
			lists[e.instance-1] = append(lists[e.instance-1], entry)
		}
	}
	for n, list := range lists {
		path := fmt.Sprintf("/v1/instances/%d/syncs?block_missing=9&areas=%s", n+1, strings.Join(c.areas, ","))
		c.send("POST", path, apiv1.SyncList{Accounts: list}).want(200)
	}
}

func (c *employer) check() {
	v := c.node.view()
	entitled := map[*accounts.Account]*employee{}
	for _, e := range c.staff {
		if e.employed && !e.blocked && !c.isBlocked(e) {
			a := c.account(e)
			if a == nil || a.Name != e.name || !a.Enabled() {
				c.t.Fatalf("%v is locked out: %+v", *e, a)
			}
			entitled[a] = e
		}
	}
	for _, i := range v.ListedInstances() {
		needed, used, fits := map[string]uint64{}, map[string]uint64{}, true
		var unserved []*employee
		for a := range v.InstanceAccounts(i.Serial) {
			e, getsIn := entitled[a], v.LoginDenial(i.Serial, a, c.node.now.UnixMilli()) == ""
			if e == nil {
				if getsIn || a.Enabled() {
					c.t.Fatalf("a leaver gets in, or waits: %+v", a)
				}
				continue
			}
			needed[e.area]++
			fits = fits && needed[e.area] <= i.Allocation.Get(e.area)
			if getsIn {
				used[a.Area]++
			}
			if !getsIn || a.Area != e.area {
				unserved = append(unserved, e)
			}
		}
		for _, e := range unserved {
			c.seen["waits"]++
			if fits || used[e.area] != i.Allocation.Get(e.area) {
				c.t.Fatalf("%v waits, with %v of %v in use, and %v needed", *e, used, i.Allocation, needed)
			}
		}
	}
}
