package cost_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
)

// patient has the settings with which no lease or ticket expires during the test.
const patient = `"ttl_default":86400,"ticket_ttl":86400,"offer_ttl":86400,"queue_limit":10000`

// company is a node that uses many features at once. Every number that is multiplied by scale is one that grows.
type company struct {
	*node
	scale int
	// saved has the responses and documents that actions refer to.
	saved map[string]any
	// entries are the log entries since the current action began.
	entries [][]byte
	routeOf func(*http.Request) string
	// cookies have the session in the console, which is the operator's at first.
	cookies []*http.Cookie
}

func newCompany(t *testing.T, scale int) *company {
	c := &company{scale: scale, saved: map[string]any{}}
	record := func(logs []*raft.Log) {
		for _, entry := range logs {
			if entry.Type == raft.LogCommand {
				c.entries = append(c.entries, entry.Data)
			}
		}
	}
	c.node = startNode(t, record, func(context.Context, *notices.Letter, ed25519.PrivateKey) notices.Attempt {
		return notices.Attempt{Delivered: true}
	})

	for _, add := range []func(){c.addPeople, c.addCustomers, c.addCatalogue, c.addFarm, c.addUnits, c.addUses} {
		add()
		if t.Failed() {
			t.FailNow()
		}
	}

	c.addPool("benches", `"contract":"own:benches","size":2,"products":{"benches":{}},`+
		`"seats":[{"name":"bench-a","id":7,"values":{"mcu":"stm32"}},{"name":"bench-b"}]`)
	c.do(`POST /v1/checkouts {"pool":"benches","product":"benches","user":"ci","client":"pc","where":{"mcu":"stm32"}}`)
	c.load(signed.Contract{ID: "labs", Products: floating(10, "scope")})
	otherKey := ed25519.NewKeyFromSeed(vendorKey[ed25519.SeedSize:])
	key, err := signed.EncodePublicKey(otherKey.Public().(ed25519.PublicKey))
	check(t, err)
	c.saved["other_key"] = fmt.Sprintf("%q", key)
	c.open("/sign-in?token=" + operator)
	c.wait(time.Minute)
	return c
}

// sign saves a contract under its id, and its next revision as ID_renewed.
func (c *company) sign(contract signed.Contract) {
	if contract.Customer == "" {
		contract.Customer = "Acme SA"
	}
	contract.Email = "it@acme.example"
	contract.Start = time.Now().UTC().Truncate(time.Hour)
	for i, suffix := range []string{"", "_renewed"} {
		contract.Revision++
		contract.Expiry = contract.Start.AddDate(1+i, 0, 0)
		document, err := contract.Sign(vendorKey)
		check(c.t, err)
		c.saved[contract.ID+suffix] = document
	}
}

func (c *company) load(contract signed.Contract) {
	c.sign(contract)
	c.dof(`POST /v1/contracts {"document":"${%s}"}`, contract.ID)
}

// addPool creates and activates a pool. It saves the fields of its definition under its name.
func (c *company) addPool(name, fields string) {
	c.saved[name] = fmt.Sprintf(`"name":%q,%s,%s`, name, patient, fields)
	c.dof(`POST /v1/pools {${%s}}`, name)
	c.dof(`POST /v1/pools/%s/activate`, name)
}

// addPeople adds groups, named users, instances, tokens and blocks.
func (c *company) addPeople() {
	c.dof(`PUT /v1/groups/engineers {"users":[%s]}`, numbered(`"eng%d"`, 200*c.scale))
	c.do(`PUT /v1/groups/leads {"users":["lead"]}`)

	c.load(signed.Contract{ID: "campus", Users: map[string]uint64{"primary": 100_000, "extranet": 10}})
	c.do(`POST /v1/instances {"contract":"campus","name":"wiki","allocation":{"primary":50000,"extranet":5}}`)
	c.saved["students"] = numbered(`{"name":"student%d","area":"primary"}`, 200*c.scale)
	c.do(`POST /v1/instances/1/syncs {"accounts":[${students}]}`)

	c.load(signed.Contract{ID: "branches", Users: map[string]uint64{"primary": 100_000}})
	for i := range 20 * c.scale {
		c.dof(`POST /v1/instances {"contract":"branches","name":"branch%d","allocation":{"primary":5}}`, i)
		c.dof(`PUT /v1/groups/team%d {"users":["member%[1]d",%s]}`, i, numbered(fmt.Sprintf(`"viewer%d%%d"`, i), 5))
		c.dof(`POST /v1/people/block {"name":"leaver%d"}`, i)
	}
	c.do(`jobs = POST /v1/tokens {"name":"jobs","role":"client","pools":["*"]}`)
	c.do(`ann = POST /v1/tokens {"name":"ann","role":"client","pools":["*"],"user":"ann"}`)
}

// addUses adds a counted product with a limit, its spenders and their reservations.
func (c *company) addUses() {
	c.load(signed.Contract{
		ID: "exports", Products: map[string]signed.Product{"export": {Model: signed.Counted}},
		Uses: map[string]signed.Allowance{"export": {Quantity: 100_000, Every: signed.EveryMonth}},
	})
	c.addPool("exports", `"contract":"exports","size":1,"products":{"export":{}},`+
		`"limits":[{"name":"each","product":"export","uses":1000000,"each":"person"}]`)
	for i := range 20 * c.scale {
		c.dof(`POST /v1/uses {"product":"export","user":"eng%d","client":"pc"}`, i)
		c.dof(`POST /v1/uses {"product":"export","user":"eng%d","client":"pc","reserve":true,"ttl":86400}`, i)
	}
}

// fewBuyers is the number of hosted customers at scale 1.
const fewBuyers = 30

func (c *company) addCustomers() {
	c.addBuyers(0, fewBuyers*c.scale)
	c.sell("newcomer")
}

// addBuyers adds hosted customers, each with a contract, a pool, a license key and an activated laptop.
func (c *company) addBuyers(from, to int) {
	for i := from; i < to; i++ {
		c.sell(fmt.Sprint("buyer", i))
		c.dof(`sale = POST /v1/customers {"document":"${buyer%d}","license_key":true}`, i)
		c.dof(`as ${sale.desktops.token} POST /v1/checkouts `+
			`{"product":"app","user":"user%d","client":"laptop%[1]d","borrow_days":30,"fingerprint":"%064[1]x"}`, i)
	}
}

func (c *company) sell(buyer string) {
	c.sign(signed.Contract{
		ID: buyer, Customer: buyer, Products: floating(5, "app"),
		Terms: map[string]signed.Terms{"app": {Seat: "machine", Borrow: &signed.BorrowTerms{Days: 30}}},
	})
}

// addCatalogue adds three contracts with many products. Each product fN has a pool of its own, and every other one is
// sold out and has a queue. The pool "wide" has all products wN.
func (c *company) addCatalogue() {
	products := 20 * c.scale
	for i := range 3 {
		c.load(signed.Contract{ID: fmt.Sprint("tools", i), Products: floating(2, numbered("f%d,w%[1]d", products))})
	}

	const contracts = `"contract":"tools0","more_contracts":["tools1","tools2"],"shared":true`
	c.addPool("wide", fmt.Sprintf(`%s,"size":%d,"products":{%s},"limits":[{"name":"each","each":"person","seats":20}]`,
		contracts, 6*products, numbered(`"w%d":{}`, products)))
	for i := range products {
		c.addPool(fmt.Sprint("f", i), fmt.Sprintf(`%s,"size":6,"products":{"f%d":{}}`, contracts, i))
	}
	for i := 0; i < products; i += 2 {
		const job = `POST /v1/checkouts {"product":"f%[1]d","user":"designer%[1]d","client":"ws%[1]d","queue":true,`
		c.dof(`tool%[1]d = `+job+`"count":6} -> 201`, i)
		c.dof(job+`"count":1} -> 202`, i)
	}
}

// addFarm adds the pools "farm" and "spill", in which the product sim is sold out. Twenty engineers have reached their
// limit, and have a long queue of jobs from many hosts. Half of those jobs wait in both pools.
func (c *company) addFarm() {
	for i := range 4 {
		c.load(signed.Contract{ID: fmt.Sprint("order", i), Products: floating(10_000, "sim,view,mesh")})
	}
	const common = `"contract":"order0","more_contracts":["order1","order2","order3"],"max_head_start":3600,`
	c.addPool("spill", common+`"size":4,"products":{"sim":{}}`)
	c.addPool("farm", common+`"size":10000,"pass_for":7200,"linger":30,"restriction":{"exclude_users":["intern"]},`+
		`"products":{"view":{"max_checkout_days":7},"mesh":{"cap":1},`+
		`"sim":{"cap":92,"reservations":[{"name":"leads","seats":2,"groups":["leads"]}]}}`)

	const take = `POST /v1/checkouts {"pool":"farm","client":"ws%[1]d",`
	for i := range 100 * c.scale {
		c.dof(`desk = `+take+`"product":"view","user":"viewer%[1]d"}`, i)
	}
	for i := range 80 {
		c.dof(`job%[1]d = `+take+`"product":"sim","user":"eng%[2]d"}`, i, i%20)
	}
	for i := range 10 {
		c.dof(`guest%[1]d = `+take+`"product":"sim","user":"guest%[1]d"}`, i)
	}
	c.do(`spilled = POST /v1/checkouts {"pool":"spill","product":"sim","user":"eng0","client":"ws0","count":4}`)
	for i := range 200 * c.scale {
		c.dof(`POST /v1/checkouts {%s"product":"sim","user":"eng%d","client":"host%d","count":%d,"head_start":%d,`+
			`"queue":true} -> 202`, []string{`"pool":"farm",`, ""}[i/20%2], i%20, i, 1+i%7/6, 60+i%3*600)
	}

	// The limits come last, so that the test still ends soon if they make each new ticket walk the queue.
	c.saved["farm"] = c.lookUp("farm") + `,"limits":[{"name":"user","each":"person","seats":4},` +
		`{"name":"host","each":"machine","seats":8},{"name":"group","groups":["engineers"],"seats":85}]`
	c.do(`PUT /v1/pools/farm {${farm}}`)
}

// addUnits adds the full pool "units", with a long queue of different users for two products of different cost.
func (c *company) addUnits() {
	products := floating(0, "solve,post")
	products["units"] = signed.Product{Model: signed.Floating, Quantity: 25}
	terms := map[string]signed.Terms{"solve": {Uses: "units", Cost: 5}, "post": {Uses: "units", Cost: 2}}
	for i := range 2 {
		c.load(signed.Contract{ID: fmt.Sprint("units", i), Products: products, Terms: terms})
	}
	c.addPool("units", `"contract":"units0","more_contracts":["units1"],"size":50,"products":{"solve":{},"post":{}}`)

	const job = `POST /v1/checkouts {"user":"analyst%[1]d","client":"host%[1]d","product":%[2]q,"queue":true}`
	for i := range 10 {
		c.dof(`solver%[1]d = `+job+` -> 201`, i, "solve")
	}
	for i := range 100 * c.scale {
		c.dof(job+` -> 202`, i, []string{"solve", "post"}[i%2])
	}
	c.do(`PUT /v1/pools/units {${units},"limits":[{"name":"user","each":"person","seats":10}]}`)
}

// floating grants the same quantity of each product in a list with commas.
func floating(quantity uint64, names string) map[string]signed.Product {
	products := map[string]signed.Product{}
	for name := range strings.SplitSeq(names, ",") {
		products[name] = signed.Product{Model: signed.Floating, Quantity: quantity}
	}
	return products
}

// numbered formats the numbers below n, and joins them with commas.
func numbered(format string, n int) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, ",")
}
