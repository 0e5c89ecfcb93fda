package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// visitor sends requests with one token, and makes pools on one contract.
type visitor struct {
	f               *fixture
	token, contract string
}

func (x visitor) ask(method, path, body string) *reply {
	x.f.t.Helper()
	return x.f.do(request{method: method, path: "/v1/" + path, body: body, usual: x.token})
}

// define creates a pool of cad with POST, or replaces it with PUT. more holds further fields.
func (x visitor) define(method, name string, size int, more string) *reply {
	x.f.t.Helper()
	path := map[string]string{"POST": "pools", "PUT": "pools/" + name}[method]
	return x.ask(method, path, fmt.Sprintf(`{"name":%q,"contract":%q,"size":%d,"products":{"cad":{}}%s}`, name, x.contract, size, more))
}

func (x visitor) open(name, more string) {
	x.f.t.Helper()
	x.define("POST", name, 2, more).want(201)
	x.ask("POST", "pools/"+name+"/activate", "").want(200)
}

func (x visitor) seat(pool, user string) *reply {
	x.f.t.Helper()
	return x.ask("POST", "checkouts",
		strings.Replace(fmt.Sprintf(`{"pool":%q,"product":"cad","user":%q,"client":"pc"}`, pool, user),
			`"pool":"",`, "", 1))
}

// makes returns the holder of a token that x makes.
func (x visitor) makes(fields string) visitor {
	x.f.t.Helper()
	return visitor{x.f, into[apiv1.Token](x.ask("POST", "tokens", `{"name":"made",`+fields+`}`).want(201)).Token, x.contract}
}

// operator acts on the same contract.
func (x visitor) operator() visitor { return visitor{x.f, token, x.contract} }

func soldTo(customer string) func(*signed.Contract) {
	return func(c *signed.Contract) {
		sampleProducts(c)
		c.Customer, c.Email = customer, "it@"+customer+".example"
	}
}

var someUsers = map[string]uint64{"primary": 30, "extranet": 5}

// sellTo loads a contract that is named after its customer, and returns the operator.
func (f *fixture) sellTo(customer string) visitor {
	f.t.Helper()
	f.putContract(customer, 1, someUsers, soldTo(customer))
	return visitor{f, token, customer}
}

// hostedPair returns the administrators of two customers.
func hostedPair(t *testing.T) (alder, birch visitor) {
	f := newFixture(t)
	return f.sellTo("alder").makes(`"role":"site-operator","customer":"alder"`), f.sellTo("birch").
		makes(`"role":"site-operator","customer":"birch"`)
}

// M2.
func TestNamesStayWithTheirOwners(t *testing.T) {
	alder, birch := hostedPair(t)
	f := alder.f
	company := f.sellTo("company")
	for name, x := range map[string]struct {
		owner, other  visitor
		site, itsSite string
	}{
		"customers": {owner: birch, other: alder},
		"vendor":    {owner: birch, other: alder.operator()},
		"operator":  {company, company, `,"site":"lyon"`, `,"site":"paris"`},
		"unhosted":  {owner: company, other: f.sellTo("cedar")},
		"sites": {
			company.makes(`"role":"site-operator","site":"lyon"`),
			company.makes(`"role":"site-operator","site":"paris"`), `,"site":"lyon"`, `,"site":"paris"`,
		},
	} {
		x.owner.open(name, x.site)
		programs := company.makes(`"role":"client","pools":["` + name + `"]`)
		alder.define("POST", name, 1, "").refused(apiv1.CodePoolNameTaken)
		x.owner.ask("DELETE", "pools/"+name, "").want(200)
		x.other.define("POST", name, 1, x.itsSite).refused(apiv1.CodePoolNameTaken)
		x.owner.open(name, x.site)
		programs.seat(name, "zed").want(201)
	}
}

// M2: a name that the cluster has forgotten brings neither tokens nor people along.
func TestForgottenNameOfAPool(t *testing.T) {
	alder, birch := hostedPair(t)
	birch.open("lab", "")
	hers := birch.makes(`"role":"client","pools":["lab"]`)
	unbound := alder.f.token(`"name":"old","role":"client","pools":["lab"]`)
	hers.seat("lab", "zquill").want(201)
	birch.ask("DELETE", "pools/lab?force=true", "").want(200)
	for i := range pools.MaxFormerPools {
		birch.define("POST", fmt.Sprint("p", i), 1, "").want(201)
		birch.ask("DELETE", fmt.Sprint("pools/p", i), "").want(200)
	}
	alder.f.node.setNow(epoch.Add(time.Second))
	alder.define("POST", "p0", 1, "").refused(apiv1.CodePoolNameTaken)
	alder.define("POST", "lab", 1, "").refused(apiv1.CodePoolNameTaken)
	alder.operator().ask("DELETE", fmt.Sprint("tokens/", unbound.ID), "").want(200)
	alder.open("lab", "")
	hers.seat("lab", "zquill").refused(apiv1.CodeForbidden)
	hers.seat("", "zquill").refused(apiv1.CodeNoPool)
	for path, trace := range map[string]string{
		"search?q=zq": "zquill", "person?name=zquill": "lease_began", "pools/lab/usage": `"high_water":1`,
	} {
		if body := string(alder.ask("GET", path, "").want(200).body); strings.Contains(body, trace) {
			t.Errorf("body of %s = %s, want no mention of %q", path, body, trace)
		}
	}
}

// M2.
func TestNothingPassesToAnotherCustomer(t *testing.T) {
	alder, birch := hostedPair(t)
	f := alder.f
	birch.open("lab", "")
	alder.operator().define("PUT", "lab", 2, "").refused(apiv1.CodeCustomerDiffers)
	birch.operator().define("PUT", "lab", 2, `,"more_contracts":["alder"]`).refused(apiv1.CodeCustomerDiffers)
	birch.operator().define("POST", "both", 2, `,"more_contracts":["alder"]`).refused(apiv1.CodeCustomerDiffers)
	f.send("POST", "/v1/contracts",
		apiv1.ContractImport{Document: contractDoc(t, "birch", 2, someUsers, soldTo("cedar"))}).
		refused(apiv1.CodeCustomerDiffers)

	f.putContract("second", 1, someUsers, soldTo("birch"))
	birch.define("PUT", "lab", 20, `,"more_contracts":["second"]`).want(200)
	// Her history stays when she has left.
	birch.ask("DELETE", "tokens/2", "").want(200)
	f.sellTo("next").define("PUT", "lab", 2, "").refused(apiv1.CodeCustomerDiffers)
	// A company that runs its own cluster may change its name.
	f.sellTo("before").open("own", "")
	f.sellTo("after").define("PUT", "own", 2, "").want(200)
	f.putContract("after", 2, someUsers, soldTo("later"))
}

// M3.
func TestGroupsOfCustomers(t *testing.T) {
	alder, birch := hostedPair(t)
	vendor := alder.operator()
	only := func(group string) string { return `,"restriction":{"include_groups":["` + group + `"]}` }
	vendor.ask("PUT", "groups/staff", `{"users":["vic"]}`).want(200)
	alder.define("POST", "a", 2, only("staff")).refused(apiv1.CodeGroupNotFound)
	alder.open("a", only("later"))
	alder.define("PUT", "a", 2, only("staff")).refused(apiv1.CodeGroupNotFound)
	vendor.ask("PUT", "groups/later", `{"users":["vic"]}`).want(200)
	vendor.define("PUT", "a", 3, only("later")).want(200)
	alder.seat("a", "vic").refused(apiv1.CodeUserBarred)

	// The vendor may lend her one of his, and she may keep it.
	limited := `,"limits":[{"name":"one","seats":1,"groups":["staff"]}]`
	vendor.define("PUT", "a", 3, limited).want(200)
	alder.define("PUT", "a", 5, limited).want(200)
	alder.seat("a", "vic").want(201)
	alder.seat("a", "vic").refused(apiv1.CodeLimitReached)
	alder.ask("PUT", "groups/staff", `{}`).want(200)
	alder.seat("a", "vic").want(201)

	birch.ask("PUT", "groups/staff", `{"users":["zed"]}`).want(200)
	vendor.ask("PATCH", "groups/staff?customer=alder", `{"add":{"users":["ann"]}}`).want(200)
	alder.seat("a", "ann").want(201)
	alder.seat("a", "ann").refused(apiv1.CodeLimitReached)
	alder.seat("a", "zed").want(201)
	birch.ask("DELETE", "groups/staff", "").want(200)
	vendor.ask("DELETE", "groups/staff", "").want(200)
	alder.ask("DELETE", "groups/staff", "").refused(apiv1.CodeGroupInUse)
	vendor.ask("PUT", "groups/staff?customer=nobody", `{}`).refused(apiv1.CodeInvalid)
}

// M4.
func TestTokensOfCustomers(t *testing.T) {
	alder, birch := hostedPair(t)
	birch.open("b", "")
	alder.f.create("birch", "portal", 1).want(201)
	for _, beyond := range []string{
		`"role":"operator"`, `"role":"auditor"`, `"role":"vendor"`, `"role":"operator","only":"observe"`,
		`"role":"site-operator","customer":"birch"`,
		`"role":"site-operator","site":"lyon"`,
		`"role":"site-operator","names":true`, `"role":"site-operator","person":"boss@vendor.example"`,
		`"role":"client","pools":["b"]`, `"role":"instance","instance":1`,
	} {
		alder.ask("POST", "tokens", `{"name":"t",`+beyond+`}`).refused(apiv1.CodeForbidden)
	}
	alder.operator().ask("POST", "tokens", `{"name":"t","role":"client","pools":["b"],"customer":"alder"}`).refused(apiv1.CodeInvalid)
	desktops := alder.makes(`"role":"client","pools":["*"]`)
	desktops.seat("b", "ann").refused(apiv1.CodeForbidden)
	desktops.seat("", "ann").refused(apiv1.CodeNoPool)
	alder.open("z", "")
	desktops.seat("", "ann").want(201)
	alder.ask("PATCH", "tokens/3", `{"pools":["b"]}`).refused(apiv1.CodeForbidden)
	for _, lesser := range []visitor{
		desktops, alder.operator().makes(`"role":"site-operator","site":"lyon","customer":"alder"`),
		alder.makes(`"role":"site-operator","only":"help-desk"`),
	} {
		lesser.ask("POST", "tokens", `{"name":"t","role":"site-operator"}`).refused(apiv1.CodeForbidden)
	}
	birch.ask("DELETE", "tokens/3", "").refused(apiv1.CodeForbidden)
	alder.ask("DELETE", "tokens/3", "").want(200)
	for who, want := range map[visitor]int{alder: 1, birch: 0} {
		if got := into[apiv1.TokenList](who.ask("GET", "tokens?revoked=true", "").want(200)); len(got.Tokens) != want {
			t.Errorf("revoked tokens of %s = %+v, want %d", who.contract, got, want)
		}
	}
}

// M5.
func TestFixedPool(t *testing.T) {
	alder, _ := hostedPair(t)
	const end = `,"valid_until":"2026-09-01T00:00:00Z"`
	alder.open("other", "")
	alder.operator().open("a", end+`,"fixed":true`)
	alder.define("PUT", "a", 2, end+`,"queue_limit":5`).want(200)
	for _, a := range []*reply{
		alder.define("PUT", "a", 3, end), alder.define("PUT", "a", 2, ""),
		alder.define("PUT", "a", 2, end+`,"fixed":false`), alder.ask("DELETE", "pools/a", ""),
		alder.define("POST", "beside", 1, ""), alder.define("PUT", "other", 3, ""),
		alder.ask("POST", "seat-moves", `{"product":"cad","moves":[{"from":"other","to":"a","seats":1}]}`),
	} {
		a.refused(apiv1.CodePoolFixed)
	}
	alder.operator().define("PUT", "a", 3, `,"fixed":false`).want(200)
	alder.define("PUT", "a", 4, "").want(200)
}

// M6.
func TestCustomerStaysWithinHerShare(t *testing.T) {
	alder, birch := hostedPair(t)
	for _, x := range []struct {
		room, status int
		add          func(visitor, string) *reply
	}{
		{
			contracts.MaxCustomerPools, 201,
			func(x visitor, name string) *reply { return x.define("POST", name, 1, `,"shared":true`) },
		},
		{contracts.MaxCustomerGroups, 200, func(x visitor, name string) *reply {
			return x.ask("PUT", "groups/"+name+"?customer="+x.contract, `{}`)
		}},
		{contracts.MaxCustomerTokens - 1, 201, func(x visitor, _ string) *reply {
			return x.ask("POST", "tokens", `{"name":"t","role":"site-operator","customer":"`+x.contract+`"}`)
		}},
	} {
		for i := range x.room {
			x.add(alder, fmt.Sprint("n", i)).want(x.status)
		}
		x.add(alder, "more").refused(apiv1.CodeCustomerLimitReached)
		x.add(birch, "his").want(x.status)
		x.add(alder.operator(), "more").want(x.status)
	}
	users := make([]string, contracts.MaxCustomerMembers)
	for i := range users {
		users[i] = fmt.Sprintf(`"u%d"`, i)
	}
	alder.ask("PUT", "groups/n0", `{"users":[`+strings.Join(users, ",")+`]}`).want(200)
	alder.ask("PATCH", "groups/n1", `{"add":{"users":["ann"]}}`).refused(apiv1.CodeCustomerLimitReached)
}

// signInAs returns the token of a person who has signed in with a company account.
func (f *fixture) signInAs(person string, role roles.Role, scope roles.Scope) string {
	issued := f.issue(person, roles.Auditor, roles.Scope{})
	p := f.issued[issued]
	p.Person, p.Role, p.Scope = person, role, scope
	f.issued[issued] = p
	return issued
}

// M7.
func TestPeopleWithoutARoleAmongCustomers(t *testing.T) {
	alder, birch := hostedPair(t)
	alder.open("named", `,"restriction":{"include_domains":["alder.example"]}`)
	alder.open("used", "")
	alder.seat("used", "ann@alder.example").want(201)
	birch.open("open", "")
	birch.open("logins", `,"restriction":{"include_users":["ann"]}`)
	birch.seat("open", "ann").want(201)
	for person, want := range map[string]string{
		"ann@alder.example": "named used ", "bob@alder.example": "named ", "ann": "", "eve@else.example": "",
	} {
		who, got := visitor{f: alder.f, token: alder.f.signInAs(person, "", roles.Scope{})}, ""
		for _, x := range into[apiv1.MyPoolList](who.ask("GET", "me/pools", "").want(200)).Pools {
			got += x.Name + " "
		}
		if got != want {
			t.Errorf("%s sees %q", person, got)
		}
		who.ask("DELETE", "me/leases/2", "").refused(apiv1.CodeForbidden)
	}
}
