package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// explained returns the answer for a user on their own host, then the failed conditions, and then their ticket's.
func (f *fixture) explained(pool, user string) string {
	f.t.Helper()
	body := apiv1.Checkout{Pool: pool, Product: "cad", User: user + "@acme.example", Client: "ws-" + user}
	x := into[apiv1.Explanation](f.send("POST", "/v1/checkouts/explain?users_token=true", body).want(200))
	words := append([]string{fmt.Sprint(x.Granted), x.Pool}, x.DenyingTokens...)
	for _, c := range x.Conditions {
		words = append(words, string(c.Code))
	}
	if x.Ticket != nil {
		words = append(words, fmt.Sprint("position ", x.Ticket.Position))
	}
	for _, c := range x.WaitsFor {
		words = append(words, string(c.Code), c.Facts["ahead"].String())
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// Q11
func TestMovedTicketLeadsEveryList(t *testing.T) {
	f, _, two, three := newQueueFixture(t)
	ids := func(path string) (list []uint64) {
		for _, x := range into[apiv1.TicketList](f.get(path).want(200)).Tickets {
			list = append(list, x.ID)
		}
		return list
	}

	front := request{method: "POST", path: fmt.Sprintf("/v1/tickets/%d/front", three.ID)}
	if moved := into[apiv1.Ticket](f.do(front).want(200)); moved.Position != 1 || !moved.MovedToFront {
		t.Errorf("the moved ticket is %+v", moved)
	}
	wantText(t, fmt.Sprint(ids("/v1/pools/one/tickets"), ids("/v1/pools/one/tickets?front=true&limit=1")), "[2 1] [2]")
	wantText(t, fmt.Sprint(ids("/v1/tickets?limit=1"), ids("/v1/tickets?after=1")), "[1] [2]")

	f.ticket(two.ID, "leave", two.Handle).want(200)
	f.do(request{method: "POST", path: "/v1/tickets/1/front"}).refused(apiv1.CodeTicketGone)
	f.do(request{method: "POST", path: "/v1/tickets/9/front"}).refused(apiv1.CodeTicketNotFound)
}

// Q11: a ticket has one turn in all its pools.
func TestMovingNeedsAllPoolsOfATicket(t *testing.T) {
	f := newStoryFixture(t)
	f.pool(`{"name":"west","site":"paris","contract":"acme","size":1,"queue_limit":5,"products":{"cad":{}}}`)
	f.take("lab", "cad", "ann", `,"count":2`).want(201)
	f.take("west", "cad", "bob", "").want(201)
	f.take("lab", "cad", "cid", `,"queue":true`).want(202)
	f.send("POST", "/v1/checkouts", apiv1.Checkout{Product: "cad", User: "dee", Client: "pc", Queue: true}).want(202)
	f.take("west", "cad", "eve", `,"queue":true`).want(202)

	lyon := visitor{f: f, token: f.token(`"name":"l","role":"site-operator","site":"lyon"`).Token}
	lyon.ask("POST", "tickets/1/front", "").want(200)
	lyon.ask("POST", "tickets/2/front", "").refused(apiv1.CodeForbidden)
	if n := len(into[apiv1.TicketList](lyon.ask("GET", "tickets", "").want(200)).Tickets); n != 2 {
		t.Errorf("lyon sees %d tickets, want 2", n)
	}
}

// Q13: whoever may revoke a lease may remove a ticket, if all of its pools are theirs.
func TestWhoMayRemoveATicket(t *testing.T) {
	f := newStoryFixture(t)
	f.pool(`{"name":"west","site":"paris","contract":"acme","size":1,"queue_limit":5,"products":{"cad":{}}}`)
	f.take("lab", "cad", "ann", `,"count":2`).want(201)
	f.take("west", "cad", "bob", "").want(201)
	f.take("lab", "cad", "cid", `,"queue":true`).want(202)
	f.send("POST", "/v1/checkouts", apiv1.Checkout{Product: "cad", User: "dee", Client: "pc", Queue: true}).want(202)
	f.take("west", "cad", "eve", `,"queue":true`).want(202)
	as := func(fields string) visitor { return visitor{f: f, token: f.token(fields).Token} }

	desk := as(`"name":"l","role":"site-operator","site":"lyon","only":"help-desk"`)
	desk.ask("DELETE", "tickets/2", "").refused(apiv1.CodeForbidden)
	desk.ask("DELETE", "tickets/3", "").refused(apiv1.CodeForbidden)
	as(`"name":"all","role":"client","pools":["*"]`).ask("DELETE", "tickets/3", "").refused(apiv1.CodeForbidden)
	eve := as(`"name":"eve","role":"client","pools":["*"],"user":"eve@acme.example"`)
	eve.ask("DELETE", "tickets/1", "").refused(apiv1.CodeForbidden)
	eve.ask("DELETE", "tickets/3", "").want(200)
	desk.ask("DELETE", "tickets/1?reason=on+holiday", "").want(200)

	row := into[apiv1.AuditList](f.get("/v1/audit?kind=revoke_ticket&user=cid@acme.example").want(200)).Rows[0]
	wantText(t, row.ActorName+" "+row.Seats[0].Event+" "+row.Seats[0].Cause, "l ticket_ended revoked")
	if !strings.Contains(string(row.Subject), "on holiday") {
		t.Errorf("the audit entry lacks the reason: %s", row.Subject)
	}
	f.do(request{method: "DELETE", path: "/v1/tickets/1"}).refused(apiv1.CodeTicketGone)
	f.do(request{method: "DELETE", path: "/v1/tickets/9"}).refused(apiv1.CodeTicketNotFound)
}

// K7
func TestExplanationKnowsTheUsersTicket(t *testing.T) {
	f, _, _, _ := newQueueFixture(t)
	wantText(t, f.explained("one", "two"), "false pool_full queue_ahead position 1 pool_full 0")
	wantText(t, f.explained("", "three"), "false one pool_full queue_ahead position 2 pool_full 1 queue_ahead 1")
	wantText(t, f.explained("one", "four"), "false pool_full queue_ahead")
}

// K7
func TestExplanationKnowsTheUsersOffer(t *testing.T) {
	f, held, two, _ := newQueueFixture(t)
	f.returned(held).want(200)
	explain := func(pool, host string) *apiv1.Ticket {
		body := apiv1.Checkout{Pool: pool, Product: "cad", User: "two@acme.example", Client: host}
		return into[apiv1.Explanation](f.send("POST", "/v1/checkouts/explain", body).want(200)).Ticket
	}
	for _, pool := range []string{"one", ""} {
		if x := explain(pool, "ws-two"); x == nil || x.ID != two.ID || x.State != apiv1.TicketStateOffered {
			t.Errorf("pool %q: the ticket is %+v, want the offer", pool, x)
		}
	}
	if x := explain("one", "laptop"); x != nil {
		t.Errorf("another host has the ticket %+v", x)
	}
}

// K8
func TestPredictionKnowsProjectsInOtherPools(t *testing.T) {
	f := newStoryFixture(t)
	f.putContract("more", 1, nil, sampleProducts)
	f.pool(`{"name":"m1","contract":"more","size":2,"products":{"mono":{}}}`)
	f.pool(`{"name":"m2","contract":"more","size":2,"products":{"mono":{}}}`)
	checkOut := func(user string) *reply {
		return f.send("POST", "/v1/checkouts", apiv1.Checkout{Product: "mono", Project: "x", User: user, Client: user})
	}
	prediction := func() string {
		x := into[apiv1.PersonSummary](f.get("/v1/person?name=dan").want(200)).Chances[0]
		return fmt.Sprintf("%t %s", x.Granted, x.Code)
	}

	held := checkOut("carol").want(201)
	checkOut("dan").refused(apiv1.CodeProjectBusy)
	wantText(t, prediction(), "false project_busy")
	f.returned(held).want(200)
	wantText(t, prediction(), "true ")
}

// Q11
func TestConsoleMovesToTheFront(t *testing.T) {
	f, _, _, three := newQueueFixture(t)
	send, path := f.browser(), fmt.Sprintf("/tickets/%d/front", three.ID)
	session := send("POST", "/sign-in", "token="+f.token(`"name":"o","role":"operator"`).Token, nil).Result()
	defer session.Body.Close()
	position := func() uint64 {
		return into[apiv1.Ticket](f.get(fmt.Sprint("/v1/tickets/", three.ID)).want(200)).Position
	}

	if w := send("GET", path, "", session.Cookies()); w.Code != 200 || position() != 2 {
		t.Fatalf("opening the form: status %d, position %d", w.Code, position())
	}
	if w := send("POST", path, "_id=form-1", session.Cookies()); position() != 1 {
		t.Errorf("submitting the form: status %d, position %d", w.Code, position())
	}
}

// K7
func TestExplanationKnowsTheUsersToken(t *testing.T) {
	f := newStoryFixture(t)
	f.pool(`{"name":"fresh","contract":"acme","size":2,"products":{"cad":{}}}`)
	f.token(`"name":"bobs","role":"client","pools":["lab"],"user":"bob@acme.example"`)
	desktops := f.token(`"name":"desktops","role":"client","pools":["lab"],"max_leases":2`)
	checkOut := func() {
		const body = `{"product":"cad","user":"ann@acme.example","client":"ws-ann"}`
		visitor{f: f, token: desktops.Token}.ask("POST", "checkouts", body).want(201)
	}
	wantText(t, f.explained("fresh", "ann"), "true desktops")
	wantText(t, f.explained("lab", "ann"), "true")
	wantText(t, f.explained("", "ann"), "true fresh")

	checkOut()
	wantText(t, f.explained("fresh", "ann"), "false forbidden")
	wantText(t, f.explained("", "ann"), "true lab")
	checkOut()
	wantText(t, f.explained("lab", "ann"), "false client_limit_reached pool_full")
	f.do(request{method: "DELETE", path: fmt.Sprint("/v1/tokens/", desktops.ID)})
	wantText(t, f.explained("fresh", "ann"), "false unauthorized")
}

// K16, W3
func TestHolderAtALimit(t *testing.T) {
	f := newSeatsFixture(t)
	f.pool(`{"name":"lab","contract":"acme","size":6,"products":{"cad":{}},"limits":[` +
		`{"name":"each","seats":2,"each":"person"},{"name":"all","seats":9,"domains":["acme.example"]}]}`)
	f.take("lab", "cad", "ann", "").want(201)
	f.take("lab", "cad", "bob", `,"count":2`).want(201)
	f.take("lab", "cad", "cid", `,"count":2`).want(201)
	limits := into[apiv1.PoolLimitUse](f.get("/v1/pools/lab/limits").want(200)).Limits
	wantText(t, fmt.Sprint(limits), "map[all:{0  5} each:{2 bob@acme.example 2}]")
	f.get("/v1/pools/nobody/limits").refused(apiv1.CodePoolNotFound)

	f.take("lab", "cad", "bob", "").refused(apiv1.CodeLimitReached)
	wantText(t, f.denials(token, "?unserved=true"), "0 0 0")
	f.send("POST", "/v1/checkouts",
		apiv1.Checkout{Pool: "lab", Product: "cad", User: "cid@acme.example", Client: "pc"}).
		refused(apiv1.CodeLimitReached)
	wantText(t, f.denials(token, "?unserved=true"), "1 1 1", "cid limit_reached 1")
}

// C11
func TestEndings(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30}, sampleProducts, func(c *signed.Contract) {
		c.Expiry = epoch.AddDate(0, 0, 80)
		c.Extra = []signed.Extra{{Product: "cad", Quantity: 3, Start: c.Start, Expiry: epoch.AddDate(0, 0, 30)}}
	})
	f.pool(`{"name":"lab","contract":"acme","size":2,"products":{"cad":{}}}`)
	f.pool(fmt.Sprintf(`{"name":"teams","contract":"acme","size":2,"products":{"team":{}},"valid_until":%q}`,
		epoch.AddDate(0, 0, 50).Format("2006-01-02T15:04:05Z")))
	f.take("lab", "cad", "ann", "").want(201)
	f.take("teams", "team", "bob", `,"project":"x"`).want(201)
	f.create("acme", "hq", 5).want(201)
	f.send("POST", "/v1/instances/1/accounts", apiv1.AccountCreation{Name: "ida", Area: "primary"}).want(201)

	endings := func(days int) string {
		var lines []string
		for _, x := range into[apiv1.EndingList](f.get(fmt.Sprint("/v1/endings?days=", days)).want(200)).Endings {
			lines = append(lines, fmt.Sprintln(x.Kind, x.Name, x.Expiry.Sub(epoch).Hours()/24,
				x.Ends.Sub(epoch).Hours()/24, x.Losses, x.Pools, x.Users, x.Instances, x.NamedUsers))
		}
		return strings.ReplaceAll(strings.Join(lines, ""), "@acme.example", "")
	}
	const extra = "contract acme 30 30 [{ 13 3 cad}] [lab] [ann] [] 0"
	const pool = "pool teams 50 50 [] [teams] [bob] [] 0"
	wantText(t, endings(29), "")
	wantText(t, endings(79), extra, pool, "")
	wantText(t, endings(81), extra, pool,
		"contract acme 80 94 [{ 10 10 cad} { 10 10 mono} { 10 10 team} {primary 30 30 }] [lab teams] [ann bob] [hq] 1",
		"")
}
