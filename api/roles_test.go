package api_test

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/testsupport/manual"
	"github.com/licet/licet/internal/testsupport/race"
)

// updateDocs makes TestManualRoles rewrite the table instead of comparing it.
// letters gives each role a letter for the table below. Scopes that change a role's rights have
// their own letters.
var letters = []holder{
	{letter: "o", role: roles.Operator},
	{"s", roles.SiteOperator, "", roles.Scope{Site: "lyon"}, roles.Scope{Site: "nantes"}},
	{"u", roles.SiteOperator, "customer's administrator", roles.Scope{Customer: "Acme SA"}, roles.Scope{Customer: "Umbrella"}},
	{"h", roles.SiteOperator, "help desk", roles.Scope{Only: roles.OnlyHelpDesk}, roles.Scope{Only: roles.OnlyHelpDesk, Site: "nantes"}},
	{letter: "w", role: roles.Operator, title: "observer", own: roles.Scope{Only: roles.OnlyObserve}},
	{letter: "p", role: roles.Operator, title: "shop", own: roles.Scope{Only: roles.OnlyShop}},
	{letter: "a", role: roles.Auditor},
	{"r", roles.Auditor, "reader of reports", roles.Scope{Only: roles.OnlyReports}, roles.Scope{Only: roles.OnlyReports, Site: "nantes"}},
	{letter: "l", role: roles.Auditor, title: "Slurm sync", own: roles.Scope{Only: roles.OnlySlurm}},
	{"i", roles.Instance, "", roles.Scope{Instance: 1}, roles.Scope{Instance: strangeInstance}},
	{"c", roles.Client, "", roles.Scope{Pools: []string{"design", "tokens"}}, roles.Scope{Pools: []string{"strange"}}},
	{"v", roles.Vendor, "", roles.Scope{Vendor: contracts.FirstVendor}, roles.Scope{Vendor: "north"}},
	{letter: "m", role: roles.Scraper},
}

// holder is a principal with a role and two scopes. The sample requests are inside its own scope
// and outside the other.
type holder struct {
	letter     string
	role       roles.Role
	title      string
	own, other roles.Scope
}

const strangeInstance = 3

// access says which roles may use each operation. It is written by hand, and docs/reference/roles.md is
// generated from it. TestEveryRouteWithEveryRole fails if a route has no row here or serves another
// role. Root, the token in a node's configuration, may use all operations.
var access = map[string]string{
	"getMetrics": "oam", "getStatus": "osuhwparlicv", "getKeys": "osuhwparlicv", "getPrincipal": "osuhwparlicv",
	"listCustomers": "oa", "addCustomer": "op", "suspendCustomer": "op", "resumeCustomer": "op",
	"getCustomerContracts": "op",

	"getCustomer": "oua", "updateCustomer": "o", "exportCustomer": "oa", "removeCustomer": "o",
	"listVendors": "oav", "admitVendor": "o", "renameVendor": "o", "removeVendor": "o",
	"listSigningKeys": "oa", "rotateSigningKey": "o", "retireSigningKey": "o", "listVendorKeys": "oav", "changeVendorKeys": "v",
	"listEndpoints": "ou", "listMembers": "oa", "listGossipKeys": "oa", "getSettings": "oa", "listAudit": "oa",
	"getAuditRow": "oa", "followEvents": "oa", "getBackup": "oa", "listNotices": "oa",
	"getProfile": "o", "removeMember": "o", "replaceMember": "o", "transferLeadership": "o", "setClock": "o",
	"finaliseUpgrade": "o",
	"rotateGossipKey": "o", "createJoinToken": "o", "leaveCluster": "o", "restoreBackup": "o", "updateSettings": "o",
	"listGroups": "oua", "getGroup": "oua", "putGroup": "ou", "editGroup": "ou", "deleteGroup": "ou",
	"getClusterLimits": "oa", "getConfiguration": "osua", "configure": "osu",

	"declareDark": "o", "getExposure": "oa", "listPrices": "oa", "putPrice": "o", "observeServer": "ow",
	"getLogCursor": "ow",
	"limitToken":   "ou", "listShares": "osua", "putShare": "o", "removeShare": "o", "showPerson": "oa",
	"renamePerson": "ou", "blockPerson": "ou", "unblockPerson": "ou", "listBlocks": "oua",
	"forgetPerson": "ou", "getReport": "osuar",
	"listTokens": "oua", "getToken": "oua", "createToken": "ou", "bootstrapTokens": "o", "revokeToken": "ou",
	"listContracts": "ouav", "getContract": "ouav", "getContractTotals": "ouav", "getContractUsage": "ouav",
	"getResponsible": "ouav", "putContract": "ov", "setResponsible": "o", "resetResponsible": "o",
	"listDeliveries": "oa", "listWebhooks": "oa", "testNotice": "o", "resendDelivery": "o", "putWebhook": "o", "deleteWebhook": "o",
	"logIn": "osui", "getPermit": "osuai", "addReported": "osui", "forgetReport": "osui", "replaceInstanceKey": "osu",
	"listRequests": "ouaiv", "getRequest": "ouaiv", "openRequest": "oui", "closeRequest": "ouv",
	"listInstances": "osua", "getInstance": "osuai", "getInstanceKey": "osui", "getInstanceTotals": "osuai",
	"createInstance": "osu", "resizeInstance": "osu", "removeInstance": "osu",
	"listAccounts": "osuai", "getAccount": "osuai", "exportAccounts": "osuai", "createAccount": "osui",
	"changeAccount": "osui", "deleteAccount": "osui",
	"moveAccounts": "osu", "blockDormant": "osui", "setDormancyRule": "osui", "removeDormancyRule": "osui",
	"importAccounts": "osui", "importStaged": "osui", "stageAccounts": "osui", "dropStaged": "osui",
	"syncAccounts": "osui", "syncStaged": "osui", "activate": "osui",
	"getScimConfig": "osuai", "listScimTypes": "osuai", "listScimSchemas": "osuai", "getScimType": "osuai",
	"getScimSchema": "osuai", "listScimGroups": "osuai", "listScimUsers": "osuai", "getScimUser": "osuai",
	"createScimUser": "osui", "replaceScimUser": "osui", "changeScimUser": "osui", "deleteScimUser": "osui",
	"listPools": "osua", "getPool": "osualc", "getUsage": "osua", "listProjects": "osua", "listTickets": "osua",
	"listLeases": "osuhal", "listClusterTickets": "osua", "getLimitUse": "osua", "moveToFront": "osu",
	"listEndings": "ouav", "getPoolHistory": "osa", "getPoolUndo": "os",
	"createPool": "osu", "moveSeats": "osu", "replacePool": "osu", "deletePool": "osu", "activatePool": "osu",
	"deactivatePool": "osu", "applyPools": "osu", "revokeLease": "osuh", "revokeTicket": "osuh",
	"checkout": "osuc", "explainCheckout": "osuhac", "renewLease": "osuc", "returnLease": "osuc",
	"returnBorrow": "osuc", "confirmBorrow": "osuc", "bulk": "osuc", "convertProject": "osuc",
	"planMaintenance": "osu", "cancelMaintenance": "osu", "reportFault": "osuc",
	"use": "osuc", "settleUses": "osuc", "reportUses": "ouar",
	"find": "osuhwparlicv", "findPrivately": "osuhwparlicv", "getPerson": "osuhal", "listDenials": "osuhal",
	// No role grants these operations. The caller must be a person.
	"getMySeats": "", "listMyPools": "", "returnMyLease": "", "leaveMyTicket": "",
	"getLease": "osuhac", "getTicket": "osuhac", "keepTicket": "osuc", "claimOffer": "osuc", "leaveQueue": "osuc",
}

// unscoped lists the operations that a role may use regardless of its scope.
var unscoped = []string{
	"forgetPerson", "renamePerson", "blockPerson", "unblockPerson", "listBlocks",
	"listEndpoints", "getStatus", "getKeys", "getPrincipal",
}

// filtered lists the operations that return only the items within the caller's scope.
var filtered = []string{
	"listInstances", "listPools", "listContracts", "listVendors", "listVendorKeys", "find", "getPerson", "listTokens",
	"listDenials", "listClusterTickets", "listEndings", "getConfiguration", "findPrivately",
}

// proofs are the ways in which a caller can authenticate with a role.
var proofs = []roles.AuthMethod{roles.ByToken, roles.ByIssuer}

func (f *fixture) token(fields string) apiv1.Token {
	f.t.Helper()
	return into[apiv1.Token](f.do(request{method: "POST", path: "/v1/tokens", body: "{" + fields + "}"}).want(201))
}

// prepareRoles assigns the sample instances to the site lyon, and adds objects that belong to
// nobody.
func (f *fixture) prepareRoles() {
	f.t.Helper()
	f.admit("north", northKey).want(200)
	f.putContract("strange", 1, map[string]uint64{"primary": 2})
	for n := len(f.node.view().Instances("", 0, 10)); n < strangeInstance; n++ {
		f.create("strange", fmt.Sprint("more-", n), 1).want(201)
	}
	for n := 1; n < strangeInstance; n++ {
		f.do(request{method: "PATCH", path: fmt.Sprint("/v1/instances/", n), body: `{"site":"lyon"}`}).want(200)
	}
	f.pool(`{"name":"strange","contract":"acme","size":1,"shared":true,"products":{"cad":{}}}`)
}

// proved creates a token of the given kind with a role and scope.
func (f *fixture) proved(proof roles.AuthMethod, role roles.Role, x roles.Scope) string {
	f.t.Helper()
	if role == roles.Scraper {
		return scrapeToken
	}
	if proof == roles.ByIssuer {
		return f.issue("ann", role, x)
	}
	return into[apiv1.Token](f.send("POST", "/v1/tokens", apiv1.TokenCreation{
		Name: "t", Role: apiv1.AccessRole(role), Site: x.Site, Instance: x.Instance, Pools: x.Pools, User: x.User,
		Customer: x.Customer, Only: x.Only, Names: x.Names, Vendor: x.Vendor,
	}).want(201)).Token
}

func bearer(r request, token string) request { return r.with("Authorization", "Bearer "+token) }

// This test tries every route with every role, inside and outside the role's scope.
func TestEveryRouteWithEveryRole(t *testing.T) {
	race.SkipSequential(t)
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		may, listed := access[op.OperationID]
		if op.open() {
			if listed {
				t.Error("an open route has a row")
			}
			f.do(bearer(sample, "whoever")).want(200)
			return
		}
		if !listed {
			t.Fatal("no row of the table says who may use it")
		}
		var used *fixture
		for _, x := range letters {
			for _, proof := range proofs {
				// Refused requests and reads change nothing, so the server can be reused after
				// them.
				allowed := strings.Contains(may, x.letter)
				if used == nil {
					fresh, all := op.fixture(t)
					used, sample = fresh, all[op.OperationID]
					used.prepareRoles()
				}
				used.checkRole(op, sample, x, proof, allowed)
				if allowed && op.method != "GET" {
					used = nil
				}
			}
		}
	})
}

// checkRole tries an operation with one role, inside and outside its scope.
func (f *fixture) checkRole(op operation, sample request, x holder, proof roles.AuthMethod, may bool) {
	f.t.Helper()
	if x.role == roles.Instance && strings.Contains(sample.path, "/instances/2") {
		x.own.Instance = 2
	}
	own := f.proved(proof, x.role, x.own)
	switch id := op.OperationID; {
	case id == "resizeInstance" && x.role == roles.SiteOperator:
		// Only operators may assign a site.
		f.do(bearer(sample, own)).want(403)
		sample.body = `{"allocation":{"primary":10}}`
	case id == "reportFault":
		sample.path = "/v1/pools/design/faults" // it is in every role's scope
	case id == "closeRequest" && x.letter == "u":
		sample.body = `{"as":"rejected"}`
		f.do(bearer(sample, own)).want(403)
		sample.body = `{"as":"withdrawn"}`
	case x.letter == "p" && (id == "suspendCustomer" || id == "resumeCustomer"):
		// A shop has power only over its own customers.
		f.do(bearer(sample, own)).want(403)
		shop := "t"
		if proof == roles.ByIssuer {
			shop = into[apiv1.Principal](visitor{f, own, ""}.ask("GET", "tokens/self", "")).Actor
		}
		f.send("PATCH", "/v1/customers/Acme%20SA", apiv1.CustomerUpdate{Shop: &shop}).want(200)
	case x.letter == "u" && op.Tags[0] == "groups":
		// The other customer would mean groups of its own.
		f.do(request{method: "PUT", path: "/v1/groups/staff?customer=Acme+SA", body: `{}`}).want(200)
		sample.path = strings.Split(sample.path, "?")[0] + "?customer=Acme+SA"
	case x.letter == "u" && sample.path == "/v1/tokens/1":
		sample.path = fmt.Sprint("/v1/tokens/", f.token(`"name":"hers","role":"client","pools":["*"],"customer":"Acme SA"`).ID)
	case x.role == roles.Vendor:
		// To the other vendor, a bare id would mean a contract of its own.
		sample.path = strings.NewReplacer("contracts/acme", "contracts/first:acme", "contract=acme",
			"contract=first:acme").Replace(sample.path)
	case id == "bootstrapTokens" && x.letter == "o" && proof == roles.ByToken:
		f.do(bearer(sample, own)).refused(apiv1.CodeAlreadyBootstrapped)
		return
	}
	if op.OperationID == "unblockPerson" && x.letter == "u" {
		// A customer can lift only a block of their own.
		f.do(bearer(request{method: "POST", path: "/v1/people/block", body: sample.body}, own)).want(200)
	}
	if x.other.Proto() != nil && !slices.Contains(unscoped, op.OperationID) {
		f.checkAccess(sample, f.proved(proof, x.role, x.other), x.role, op,
			may && (slices.Contains(filtered, op.OperationID) || op.OperationID == "listShares" && x.letter == "s"))
	}
	f.checkAccess(sample, own, x.role, op, may)
}

func (f *fixture) checkAccess(sample request, token string, role roles.Role, op operation, may bool) {
	f.t.Helper()
	before, proposals := f.node.view().Digest(), f.node.proposals
	a := f.do(bearer(sample, token))
	if may {
		if a.status >= 300 && a.code() != apiv1.CodeFaultNotAllowed { // a fault's report also needs a lease
			f.t.Errorf("%s, %s: status %d: %s", op.OperationID, role, a.status, clip(string(a.body), 300))
		}
		return
	}
	p := a.want(403).refused(apiv1.CodeForbidden)
	if !strings.Contains(p.Detail, string(role)) || a.header.Get("WWW-Authenticate") != `Bearer realm="licet", error="insufficient_scope"` {
		f.t.Errorf("%s as %s: detail %q, headers %v, want the role named, and insufficient_scope",
			op.OperationID, role, p.Detail, a.header)
	}
	// A token use may be recorded at any moment, even between these lines. Nothing else may change.
	changed := f.node.view().Digest() != before
	if changed && f.node.usesNoted() == 0 || f.node.proposals != proposals {
		f.t.Errorf("%s, %s: something was done", op.OperationID, role)
	}
}

// This test tries every route without a token, and with each kind of invalid token.
func TestEveryRouteWithoutARight(t *testing.T) {
	race.SkipSequential(t)
	eachSample(t, func(t *testing.T, f *fixture, op operation, sample request) {
		if op.open() {
			t.Skip("it needs no token")
		}
		good := f.token(`"name":"good","role":"operator"`).Token
		revoked := f.token(`"name":"revoked","role":"operator"`)
		expired := f.token(`"name":"expired","role":"operator","expires":"2026-06-01T13:00:00Z"`).Token
		f.do(request{method: "DELETE", path: fmt.Sprint("/v1/tokens/", revoked.ID)}).want(200)
		f.node.setNow(epoch.Add(2 * time.Hour))
		id, secret, ok := connection.ParseToken(good)
		if !ok {
			t.Fatalf("%q is no token", good)
		}
		other := slices.Clone(secret)
		other[0] ^= 1
		anonymous := sample
		anonymous.anonymous = true
		for name, r := range map[string]request{
			"none": anonymous, "revoked": bearer(sample, revoked.Token), "expired": bearer(sample, expired),
			"another cluster's": bearer(sample, connection.TokenText(id, other)),
			"another number":    bearer(sample, connection.TokenText(id-1, secret)),
			"a number to come":  bearer(sample, connection.TokenText(id+5, secret)),
			"a number far away": bearer(sample, connection.TokenText(1<<60, secret)),
			"a bit":             bearer(sample, good[:len(good)-1]+"g"), "cut": bearer(sample, good[:len(good)-8]),
			"in capitals":          bearer(sample, strings.ToUpper(good)),
			"a token of no issuer": bearer(sample, "eyJhbGciOiJub25lIn0.e30."), "dots": bearer(sample, ".."),
			"the secret alone":  bearer(sample, good[strings.LastIndex(good, "_")+1:]),
			"the hash":          bearer(sample, hex.EncodeToString(secret)),
			"a user's password": sample.with("Authorization", "Basic "+good),
			"two":               sample.with("Authorization", "Bearer "+good, "Bearer "+good),
		} {
			before, proposals := f.node.view().Digest(), f.node.proposals
			a := f.do(r.bad()).want(401)
			p := a.refused(apiv1.CodeUnauthorized)
			if challenge := a.header.Get("WWW-Authenticate"); !strings.HasPrefix(challenge, "Bearer") {
				t.Errorf("%s: WWW-Authenticate: %q", name, challenge)
			}
			if f.node.view().Digest() != before || f.node.proposals != proposals {
				t.Errorf("%s: something was done", name)
			}
			if name == "expired" && !strings.Contains(p.Detail, "2026-06-01T13:00:00Z") {
				t.Errorf("detail for %s = %s, want the time of expiry", name, p.Detail)
			}
			for _, text := range []string{good, revoked.Token, expired, hex.EncodeToString(secret)} {
				if bytes.Contains(a.body, []byte(text[len(text)-40:])) || strings.Contains(f.log.String(), text[len(text)-40:]) {
					t.Errorf("%s: a token stands in the answer or the log", name)
				}
			}
		}
	})
}

// A token in the URL doesn't authenticate, and never appears in the log.
func TestTokenInTheURL(t *testing.T) {
	f, _ := newSampleFixture(t)
	good := f.token(`"name":"good","role":"operator"`).Token
	for _, name := range []string{"token", "access_token"} {
		f.do(request{method: "GET", path: "/v1/status?" + name + "=" + good, anonymous: true}.bad()).refused(apiv1.CodeUnauthorized)
	}
	if strings.Contains(f.log.String(), good[10:]) {
		t.Error("the log has the token")
	}
}

// The table in docs/reference/roles.md matches access. It groups requests by the roles that may send them,
// with the most widely allowed first.
func TestManualRoles(t *testing.T) {
	requests := map[string][]string{}
	for _, op := range operations() {
		if !op.open() {
			who := access[op.OperationID]
			requests[who] = append(requests[who], "`"+op.method+" "+op.path+"`")
		}
	}
	var table strings.Builder
	table.WriteString(manual.Table("Roles", "Requests"))
	for _, who := range slices.SortedFunc(maps.Keys(requests), func(a, b string) int {
		return cmp.Or(len(b)-len(a), strings.Compare(a, b))
	}) {
		var roles []string
		for _, x := range letters {
			if strings.Contains(who, x.letter) {
				roles = append(roles, cmp.Or(x.title, string(x.role)))
			}
		}
		slices.SortFunc(requests[who], func(a, b string) int {
			_, pathA, _ := strings.Cut(strings.Trim(a, "`"), " ")
			_, pathB, _ := strings.Cut(strings.Trim(b, "`"), " ")
			return cmp.Or(strings.Compare(pathA, pathB), strings.Compare(a, b))
		})
		fmt.Fprintf(&table, "| %s | %s |\n",
			cmp.Or(strings.Join(roles, ", "), "any [signed-in user](../console.md#the-page-for-users)"),
			strings.Join(requests[who], ", "))
	}
	manual.CheckSections(t, "reference/roles.md", map[string]string{"table": table.String()})
}
