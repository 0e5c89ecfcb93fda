package api_test

import (
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// samples has one valid request for each operation id. The generic tests vary them. Each succeeds
// on a server from newSampleFixture.
var samples = map[string]request{
	"getHealth":        {method: "GET", path: "/healthz", anonymous: true},
	"getReadiness":     {method: "GET", path: "/readyz", anonymous: true},
	"getLoginProvider": {method: "GET", path: "/v1/login", anonymous: true},
	"completeLogin": {
		method: "POST", path: "/v1/login/token", anonymous: true, body: `{"id_token":"an.id.token","access_token":"a"}`,
	},
	"relayLogin": {
		method: "POST", path: "/v1/login/relay", anonymous: true, body: `{"endpoint":"token_endpoint","form":"code=c"}`,
	},
	"getDocument":        {method: "GET", path: "/v1/openapi.yaml", anonymous: true},
	"getMetrics":         {method: "GET", path: "/metrics"},
	"getProfile":         {method: "GET", path: "/debug/pprof/heap"},
	"getStatus":          {method: "GET", path: "/v1/status"},
	"listEndpoints":      {method: "GET", path: "/v1/cluster/endpoints"},
	"listMembers":        {method: "GET", path: "/v1/cluster/members"},
	"removeMember":       {method: "DELETE", path: "/v1/cluster/members/bordeaux"},
	"replaceMember":      {method: "POST", path: "/v1/cluster/members/bordeaux/replace"},
	"listGossipKeys":     {method: "GET", path: "/v1/cluster/gossip-key"},
	"rotateGossipKey":    {method: "POST", path: "/v1/cluster/gossip-key/rotate"},
	"listSigningKeys":    {method: "GET", path: "/v1/cluster/signing-key"},
	"rotateSigningKey":   {method: "POST", path: "/v1/cluster/signing-key/rotate"},
	"retireSigningKey":   {method: "DELETE", path: "/v1/cluster/signing-key/6a3803d5f059902a"},
	"listVendors":        {method: "GET", path: "/v1/vendors"},
	"admitVendor":        {method: "POST", path: "/v1/vendors", body: admission("south", southKey)},
	"renameVendor":       {method: "PATCH", path: "/v1/vendors/first", body: `{"name":"themis"}`},
	"removeVendor":       {method: "DELETE", path: "/v1/vendors/north"},
	"listVendorKeys":     {method: "GET", path: "/v1/vendor-keys"},
	"changeVendorKeys":   {method: "POST", path: "/v1/vendor-keys"},
	"finaliseUpgrade":    {method: "POST", path: "/v1/cluster/finalise"},
	"setClock":           {method: "POST", path: "/v1/cluster/clock", body: `{"forward":false}`},
	"transferLeadership": {method: "POST", path: "/v1/cluster/transfer", body: `{"to":"bordeaux"}`},
	"createJoinToken":    {method: "POST", path: "/v1/cluster/join-tokens", body: `{"node":"quimper","ttl_seconds":60}`},
	"leaveCluster":       {method: "POST", path: "/v1/cluster/leave"},
	"getBackup":          {method: "GET", path: "/v1/backup?signing_key=false"},
	"restoreBackup":      {method: "POST", path: "/v1/restore?into=new&from=old", body: "a backup"},
	"getClusterLimits":   {method: "GET", path: "/v1/cluster/limits"},
	"getSettings":        {method: "GET", path: "/v1/settings"},
	"updateSettings": {
		method: "PATCH", path: "/v1/settings",
		body: `{"request_ttl_seconds":7200,"request_limit":5000,"request_bytes":1048576,"usage_hours":24,"usage_limit":1000,"warn_percent":70,"alarm_percent":90,"offline_hours":72,"operator_address":"ops@acme.example"}`,
	},
	"getKeys":       {method: "GET", path: "/v1/keys"},
	"listAudit":     {method: "GET", path: "/v1/audit?after=0&limit=10&actor=operator&kind=create_instance&outcome=ok"},
	"getAuditRow":   {method: "GET", path: "/v1/audit/1"},
	"listContracts": {method: "GET", path: "/v1/contracts?after=aaa&limit=10"},
	"putContract":   {method: "POST", path: "/v1/contracts"},
	"listCustomers": {method: "GET", path: "/v1/customers?after=0&limit=10"},
	"addCustomer":   {method: "POST", path: "/v1/customers"},
	"getCustomer":   {method: "GET", path: "/v1/customers/Acme%20SA"},
	"updateCustomer": {
		method: "PATCH", path: "/v1/customers/Acme%20SA",
		body: `{"name":"Acme Group","contact_address":"it@acme.example","recommend_fewer_seats":true}`,
	},
	"suspendCustomer": {method: "POST", path: "/v1/customers/Acme%20SA/suspend", body: `{"contact":"billing@north.example"}`},
	"resumeCustomer": {
		method: "POST", path: "/v1/customers/Acme%20SA/resume", body: `{"event_time":"2020-01-01T00:00:00Z"}`,
	},

	"getCustomerContracts": {method: "GET", path: "/v1/customers/Acme%20SA/contracts"},

	"exportCustomer": {method: "GET", path: "/v1/customers/Acme%20SA/export"},
	"removeCustomer": {method: "DELETE", path: "/v1/customers/Acme%20SA"},
	"getContract":    {method: "GET", path: "/v1/contracts/acme"},
	"listInstances":  {method: "GET", path: "/v1/instances?contract=acme&after=0&limit=10"},
	"createInstance": {
		method: "POST", path: "/v1/instances",
		body: `{"contract":"acme","name":"paris","allocation":{"primary":5,"extranet":1},"site":"lyon","note":"for the lab"}`,
	},
	"getInstance":    {method: "GET", path: "/v1/instances/1"},
	"resizeInstance": {method: "PATCH", path: "/v1/instances/1", body: `{"allocation":{"primary":10},"site":"lyon","note":""}`},
	"removeInstance": {method: "DELETE", path: "/v1/instances/1"},
	"getInstanceKey": {method: "GET", path: "/v1/instances/1/key"},
	"activate":       {method: "POST", path: "/v1/activations"},
	"listPools":      {method: "GET", path: "/v1/pools?contract=acme&after=aaa&limit=10"},
	"createPool":     {method: "POST", path: "/v1/pools", body: samplePool},
	"getPool":        {method: "GET", path: "/v1/pools/design"},
	"replacePool": {
		method: "PUT", path: "/v1/pools/design",
		body: `{"name":"design","contract":"acme","site":"lyon","size":2,"products":{"cad":{"max_checkout_days":7},"team":{},"mono":{}},"queue_limit":4}`,
	},
	"deletePool":     {method: "DELETE", path: "/v1/pools/design?force=true"},
	"activatePool":   {method: "POST", path: "/v1/pools/design/activate"},
	"deactivatePool": {method: "POST", path: "/v1/pools/design/deactivate"},
	"planMaintenance": {
		method: "POST", path: "/v1/pools/design/maintenance",
		body: `{"from":"2099-01-01T00:00:00Z","until":"2100-01-01T00:00:00Z","reason":"upgrade"}`,
	},
	"cancelMaintenance": {method: "DELETE", path: "/v1/pools/design/maintenance/12"},
	"reportFault":       {method: "POST", path: "/v1/pools/lab/faults", body: `{"seat":"a","reason":"no fan"}`},
	"observeServer": {
		method: "POST", path: "/v1/observations",
		body: `{"server":"cae","features":[{"name":"fem","issued":2,"in_use":1,"holders":[{"user":"ann","client":"ws","seats":1}]}]}`,
	},
	"use": {
		method: "POST", path: "/v1/uses",
		body: `{"pool":"tokens","product":"export","user":"eve@acme.example","client":"ws-5",` +
			`"count":2,"reserve":true,"ttl":60,"groups":["staff"]}`,
	},
	"settleUses": {method: "POST", path: "/v1/uses/settle", body: `{"reservation":"unknown","count":1}`},
	"reportUses": {method: "GET", path: "/v1/uses?customer=Acme+SA&product=export&by=user"},

	"getLogCursor":     {method: "GET", path: "/v1/observations/cae/cursor"},
	"getConfiguration": {method: "GET", path: "/v1/configuration"},
	"configure": {
		method: "POST", path: "/v1/configuration",
		body: `{"define":{"pools":[{"definition":{"name":"batch","contract":"acme","site":"lyon",` +
			`"size":1,"shared":true,"products":{"cad":{}}}}]}}`,
	},
	"applyPools": {
		method: "POST", path: "/v1/pool-changes",
		body: `{"pools":[{"create":true,"definition":{"name":"batch","contract":"acme","site":"lyon","size":1,"shared":true,"products":{"cad":{}}}}]}`,
	},
	"moveSeats": {
		method: "POST", path: "/v1/seat-moves",
		body: `{"product":"cad","moves":[{"from":"tokens","to":"design","seats":1}]}`,
	},
	"getUsage":       {method: "GET", path: "/v1/pools/design/usage?product=cad&from=2026-06-01T10:00:00Z&to=2026-06-01T12:30:00Z"},
	"listProjects":   {method: "GET", path: "/v1/pools/tokens/projects?after=a&limit=10"},
	"convertProject": {method: "POST", path: "/v1/pools/tokens/projects/convert"},
	"listTickets":    {method: "GET", path: "/v1/pools/design/tickets?after=0&limit=10&front=false"},
	"checkout": {
		method: "POST", path: "/v1/checkouts",
		body: `{"pool":"tokens","product":"cad","user":"eve@acme.example","client":"ws-5","count":1,"ttl":60,"groups":["staff"],"queue":true}`,
	},
	"explainCheckout": {
		method: "POST", path: "/v1/checkouts/explain",
		body: `{"pool":"design","product":"team","user":"eve@acme.example","client":"ws-5","project":"x","groups":[]}`,
	},
	"listLeases":    {method: "GET", path: "/v1/leases?pool=design&user=ann@acme.example&project=x&after=0&limit=10"},
	"getLease":      {method: "GET", path: "/v1/leases/1"},
	"revokeLease":   {method: "DELETE", path: "/v1/leases/1?reason=gone"},
	"renewLease":    {method: "POST", path: "/v1/leases/1/renew"},
	"returnLease":   {method: "POST", path: "/v1/leases/1/return"},
	"confirmBorrow": {method: "POST", path: "/v1/borrows/confirm"},
	"returnBorrow":  {method: "POST", path: "/v1/borrows/return"},
	"bulk":          {method: "POST", path: "/v1/bulk"},
	"getTicket":     {method: "GET", path: "/v1/tickets/2?wait=0"},
	"keepTicket":    {method: "POST", path: "/v1/tickets/2/keep"},
	"claimOffer":    {method: "POST", path: "/v1/tickets/1/claim"},
	"leaveQueue":    {method: "POST", path: "/v1/tickets/2/leave"},

	"revokeTicket":       {method: "DELETE", path: "/v1/tickets/2?reason=twice"},
	"moveToFront":        {method: "POST", path: "/v1/tickets/2/front"},
	"listClusterTickets": {method: "GET", path: "/v1/tickets?after=0&limit=10"},
	"getPoolHistory":     {method: "GET", path: "/v1/pools/design/history?before=1000&limit=10"},
	"getPoolUndo":        {method: "GET", path: "/v1/pools/design/undo"},
	"getLimitUse":        {method: "GET", path: "/v1/pools/design/limits"},
	"listEndings":        {method: "GET", path: "/v1/endings?days=3650"},

	// The timeout ends the stream.
	"followEvents": {
		method: "GET",
		path:   "/v1/events?after=0&pool=design&user=ann@acme.example&ticket=1&actor=operator&kind=checkout&outcome=ok",
		header: http.Header{"Licet-Timeout-Ms": {"100"}},
	},

	"logIn":              {method: "POST", path: "/v1/instances/2/logins", body: `{"name":"bob"}`},
	"getPermit":          {method: "GET", path: "/v1/instances/2/permit"},
	"addReported":        {method: "POST", path: "/v1/instances/1/additions", body: `{"area":"primary"}`},
	"forgetReport":       {method: "DELETE", path: "/v1/instances/1/report"},
	"replaceInstanceKey": {method: "POST", path: "/v1/instances/1/key"},

	"getMySeats":    {method: "GET", path: "/v1/me/seats"},
	"listMyPools":   {method: "GET", path: "/v1/me/pools?after=aaa&limit=10"},
	"returnMyLease": {method: "DELETE", path: "/v1/me/leases/1"},
	"leaveMyTicket": {method: "DELETE", path: "/v1/me/tickets/2"},

	"getExposure": {method: "GET", path: "/v1/cluster/exposure"},
	"listPrices":  {method: "GET", path: "/v1/prices"},
	"putPrice":    {method: "PUT", path: "/v1/prices/cad", body: `{"cents":420000}`},
	"declareDark": {method: "POST", path: "/v1/sites/lyon/dark"},
	"listGroups":  {method: "GET", path: "/v1/groups?after=a&limit=10"},
	"getGroup":    {method: "GET", path: "/v1/groups/staff"},
	"putGroup":    {method: "PUT", path: "/v1/groups/lab", body: `{"users":["ann"],"machines":["lab-*"],"networks":["192.0.2.0/24"]}`},
	"editGroup":   {method: "PATCH", path: "/v1/groups/staff", body: `{"add":{"users":["bob"]},"remove":{"users":["ann"]}}`},
	"deleteGroup": {method: "DELETE", path: "/v1/groups/staff"},

	"limitToken": {method: "PATCH", path: "/v1/tokens/1", body: `{"max_leases":0}`},
	"listShares": {method: "GET", path: "/v1/contracts/acme/shares"},
	"putShare": {
		method: "PUT", path: "/v1/contracts/acme/shares/lyon", body: `{"areas":{"primary":5},"products":{}}`,
	},
	"removeShare":   {method: "DELETE", path: "/v1/contracts/acme/shares/lyon"},
	"listDenials":   {method: "GET", path: "/v1/denials"},
	"find":          {method: "GET", path: "/v1/search?q=ann"},
	"findPrivately": {method: "POST", path: "/v1/search", body: `{"q":"ann"}`},
	"getPerson":     {method: "GET", path: "/v1/person?name=ann@acme.example&product=cad&before=1000"},
	"showPerson":    {method: "POST", path: "/v1/people/search", body: `{"name":"ann@acme.example"}`},
	"forgetPerson":  {method: "POST", path: "/v1/people/forget", body: `{"name":"zoe@acme.example"}`},
	"getReport":     {method: "GET", path: "/v1/reports/usage?pool=design"},

	"blockPerson":   {method: "POST", path: "/v1/people/block", body: `{"name":"zoe@acme.example"}`},
	"unblockPerson": {method: "POST", path: "/v1/people/unblock", body: `{"name":"left@acme.example"}`},
	"renamePerson":  {method: "POST", path: "/v1/people/rename", body: `{"name":"lee","new_name":"roy"}`},
	"listBlocks":    {method: "GET", path: "/v1/people/blocked?after=0&limit=10"},

	"listTokens": {method: "GET", path: "/v1/tokens?after=0&limit=10"},
	"createToken": {
		method: "POST", path: "/v1/tokens",
		body: `{"name":"farm","role":"client","pools":["design"],"user":"ann@acme.example","expires":"2027-01-01T00:00:00Z"}`,
	},
	"bootstrapTokens": {method: "POST", path: "/v1/tokens/bootstrap", body: `{"name":"first"}`},
	"getPrincipal":    {method: "GET", path: "/v1/tokens/self"},
	"getToken":        {method: "GET", path: "/v1/tokens/1"},
	"revokeToken":     {method: "DELETE", path: "/v1/tokens/1"},

	"listAccounts": {method: "GET", path: "/v1/instances/2/accounts?after=aa&limit=10"},
	"createAccount": {
		method: "POST", path: "/v1/instances/2/accounts",
		body: `{"name":"Zoë, the 2nd","area":"primary","state":"active"}`,
	},
	"getAccount":         {method: "GET", path: "/v1/instances/2/accounts/ann@acme.example"},
	"changeAccount":      {method: "PATCH", path: "/v1/instances/2/accounts/ANN@acme.example", body: `{"state":"blocked"}`},
	"deleteAccount":      {method: "DELETE", path: "/v1/instances/2/accounts/bob"},
	"getInstanceTotals":  {method: "GET", path: "/v1/instances/2/totals"},
	"moveAccounts":       {method: "POST", path: "/v1/instances/2/moves", body: `{"to":1,"users":["bob"]}`},
	"blockDormant":       {method: "POST", path: "/v1/instances/2/dormant/block", body: `{"days":90}`},
	"setDormancyRule":    {method: "PUT", path: "/v1/instances/2/dormant/rule", body: `{"days":90}`},
	"removeDormancyRule": {method: "DELETE", path: "/v1/instances/2/dormant/rule"},
	"exportAccounts":     {method: "GET", path: "/v1/instances/2/export"},
	"importAccounts": {
		method: "POST", path: "/v1/instances/2/imports",
		body: "name,area,account state\r\nfay,primary,Yes\r\n\"guy, the other\",extranet,No\r\n",
	},
	"importStaged": {
		method: "POST", path: "/v1/instances/2/imports/staged",
		body: `{"staging":"list","parts":1,"sha256":"` + listSum + `"}`,
	},
	"stageAccounts": {
		method: "PUT", path: "/v1/instances/2/stagings/more/1",
		body: `{"accounts":[{"name":"cid","area":"primary","state":"blocked","line":2}]}`,
	},
	"syncAccounts": {
		method: "POST", path: "/v1/instances/2/syncs",
		body: `{"accounts":[{"name":"bob","area":"primary"},{"name":"new","area":"extranet"}]}`,
	},
	"dropStaged": {method: "DELETE", path: "/v1/instances/2/stagings/list"},
	"syncStaged": {
		method: "POST", path: "/v1/instances/2/syncs/staged",
		body: `{"staging":"list","parts":1,"sha256":"` + listSum + `"}`,
	},
	"getContractUsage":  {method: "GET", path: "/v1/contracts/acme/usage?month=2026-06"},
	"getContractTotals": {method: "GET", path: "/v1/contracts/acme/totals"},
	"getResponsible":    {method: "GET", path: "/v1/contracts/acme/responsible"},
	"setResponsible":    {method: "PUT", path: "/v1/contracts/acme/responsible", body: `{"address":"licences@acme.example"}`},
	"resetResponsible":  {method: "DELETE", path: "/v1/contracts/acme/responsible"},
	"listNotices":       {method: "GET", path: "/v1/notices?after=0&limit=10"},
	"testNotice":        {method: "POST", path: "/v1/notices/test", body: `{"webhook":"ops"}`},
	"listDeliveries":    {method: "GET", path: "/v1/deliveries?notice=1&state=waiting&after=0&limit=10"},
	"resendDelivery":    {method: "POST", path: "/v1/deliveries/1/resend"},
	"listWebhooks":      {method: "GET", path: "/v1/webhooks"},
	"putWebhook": {
		method: "PUT", path: "/v1/webhooks/ops",
		body: `{"url":"https://hooks.acme.example/licet?of=acme","kinds":["node_lost","contract_expires"]}`,
	},
	"deleteWebhook": {method: "DELETE", path: "/v1/webhooks/ops"},
	"listRequests":  {method: "GET", path: "/v1/requests?contract=acme&after=0&limit=10"},
	"openRequest": {
		method: "POST", path: "/v1/requests",
		body: `{"contract":"acme","area":"primary","seats":2,"from":"extranet","note":"for the new team"}`,
	},
	"getRequest":   {method: "GET", path: "/v1/requests/1"},
	"closeRequest": {method: "POST", path: "/v1/requests/1/close", body: `{"as":"withdrawn","note":"not needed"}`},

	"getScimConfig":   {method: "GET", path: scimBase + "/ServiceProviderConfig"},
	"listScimTypes":   {method: "GET", path: scimBase + "/ResourceTypes"},
	"getScimType":     {method: "GET", path: scimBase + "/ResourceTypes/User"},
	"getScimSchema":   {method: "GET", path: scimBase + "/Schemas/urn:ietf:params:scim:schemas:core:2.0:User"},
	"listScimSchemas": {method: "GET", path: scimBase + "/Schemas"},
	"listScimGroups":  {method: "GET", path: scimBase + "/Groups"},
	"listScimUsers":   {method: "GET", path: scimBase + "/Users?filter=userName+eq+%22bob%22&startIndex=1&count=10"},
	"createScimUser":  {method: "POST", path: scimBase + "/Users", body: `{"userName":"zoe","active":true}`},
	"getScimUser":     {method: "GET", path: scimBase + "/Users/" + scimID("bob")},
	"replaceScimUser": {method: "PUT", path: scimBase + "/Users/" + scimID("bob"), body: `{"userName":"bob","active":false}`},
	"changeScimUser": {
		method: "PATCH", path: scimBase + "/Users/" + scimID("bob"),
		body: `{"Operations":[{"op":"replace","path":"active","value":false}]}`,
	},
	"deleteScimUser": {method: "DELETE", path: scimBase + "/Users/" + scimID("bob")},
}

// listSum is the checksum of the list that is staged for the samples.
var listSum = func() string {
	sum := accounts.AccountListChecksum([]*fsmpb.ListedAccount{{Name: "dan", Area: "primary"}})
	return hex.EncodeToString(sum[:])
}()

// newAccountFixture is like newSampleFixture, and adds instance 2, which keeps its accounts in
// licet.
func newAccountFixture(t testing.TB) (*fixture, map[string]request) {
	t.Helper()
	f, all := newSampleFixture(t)
	f.send("POST", "/v1/instances", apiv1.InstanceCreation{
		Contract: "acme", Name: "lyon", Allocation: apiv1.Quantities{"primary": 3, "extranet": 2},
	}).want(201)
	for _, name := range []string{"ann@acme.example", "bob"} {
		f.send("POST", "/v1/instances/2/accounts", apiv1.AccountCreation{Name: name, Area: "primary"}).want(201)
	}
	f.do(request{method: "PUT", path: "/v1/instances/2/stagings/list/1", body: `{"accounts":[{"name":"dan","area":"primary"}]}`}).want(200)
	f.send("POST", "/v1/requests", apiv1.LicenseRequestOpening{Contract: "acme", Area: "primary", Seats: 5}).want(201)
	return f, all
}

// samplePool has fields of every kind. TestLimitsOfAPoolAreTheRules tries each number and each
// note.
const samplePool = `{"name":"lab","site":"lyon","note":"for the lab","contract":"acme","size":3,"shared":true,"valid_until":"2026-12-01T00:00:00Z",
	"products":{"cad":{"cap":2,"max_checkout_days":7,"low_water":1,"restriction":{"include_domains":["acme.example"]},
	"reservations":[{"name":"chief","seats":1,"users":["boss@acme.example"],"domains":["*.acme.example"],"groups":["chiefs"]}]}},
	"restriction":{"include_domains":["acme.example"],"exclude_domains":["x.example"],"include_emails":["a@b.example"],"exclude_emails":["c@d.example"]},
	"ttl_min":20,"ttl_max":2000,"ttl_default":200,"linger":5,"queue_limit":9,"offer_ttl":30,"ticket_ttl":90}`

// newSampleFixture serves the contract acme with instance 1 and two active pools. The pool "design"
// is full: lease 1 is ann's, lease 2 is a borrow, ticket 1 has an offer and ticket 2 is waiting.
// The pool "tokens" has an open project with lease 4.
func newSampleFixture(t testing.TB) (*fixture, map[string]request) {
	t.Helper()
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30, "extranet": 5}, sampleProducts)
	key := into[apiv1.Instance](f.create("acme", "bordeaux", 15).want(201)).Key
	seats := f.sampleSeats()
	design := into[apiv1.Pool](f.get("/v1/pools/design").want(200)).Definition
	design.Note = "a change to undo"
	f.send("PUT", "/v1/pools/design", design).want(200)
	all := make(map[string]request, len(samples))
	for id, r := range samples {
		all[id] = r
	}
	all["putContract"] = request{
		method: "POST", path: "/v1/contracts",
		body: `{"document":"` + contractDoc(t, "other", 1, map[string]uint64{"primary": 3}) + `"}`,
	}
	all["addCustomer"] = request{
		method: "POST", path: "/v1/customers",
		body: `{"document":"` + purchase(t, "bolt", 1, "Bolt", 5) + `","pool":"bolt","size":2,"fixed":true}`,
	}
	all["changeVendorKeys"] = request{
		method: "POST", path: "/v1/vendor-keys",
		body: `{"statement":"` + statement(t, strangerKey, vendorKey, vendorKey) + `"}`,
	}
	all["activate"] = request{method: "POST", path: "/v1/activations", body: `{"key":"` + key + `","active":{"primary":7}}`}
	held := func(of, more string) string { return `{"handle":"` + seats[of] + `"` + more + `}` }
	for id, body := range map[string]string{
		"renewLease": held("lease", `,"ttl":600`), "returnLease": held("lease", ""), "keepTicket": held("waiting", ""),
		"leaveQueue": held("waiting", ""),
		"claimOffer": held("offer", ""), "convertProject": held("project", `,"project":"x","product":"mono","lease":4`),
		"confirmBorrow": held("lease", `,"token":"`+seats["token"]+`"`),
		"returnBorrow":  `{"token":"` + seats["token"] + `"}`,
		"bulk": `{"items":[{"check_in":{"lease":1,"handle":"` + seats["lease"] + `"}},{"renew":{"lease":4,"handle":"` +
			seats["project"] + `","ttl":600}},` +
			`{"checkout":{"pool":"tokens","product":"cad","user":"eve@acme.example","client":"ws-5"}}]}`,
	} {
		r := all[id]
		r.body = body
		all[id] = r
	}
	f.do(request{method: "POST", path: "/v1/tokens", body: `{"name":"reader","role":"auditor"}`}).want(201)
	f.do(request{method: "PUT", path: "/v1/groups/staff", body: `{"users":["ann"]}`}).want(200)
	f.node.propose(t, addSigningKey(testKey(9)))
	all["getLease"] = all["getLease"].with("Licet-Handle", seats["lease"])
	for id, user := range map[string]string{"getMySeats": "ann", "listMyPools": "ann", "returnMyLease": "ann", "leaveMyTicket": "eva"} {
		r := all[id]
		r.usual = f.issue(user, roles.Client, roles.Scope{Pools: []string{"design", "tokens"}, User: user + "@acme.example"})
		all[id] = r
	}
	return f, all
}

func sampleProducts(c *signed.Contract) {
	c.Products = map[string]signed.Product{
		"cad": {Model: signed.Floating, Quantity: 10}, "team": {Model: signed.Team, Quantity: 10},
		"mono": {Model: signed.Mono, Quantity: 10},
	}
}

// sampleSeats creates the pools. It returns the handles and the borrow token, keyed by what they
// belong to.
func (f *fixture) sampleSeats() map[string]string {
	f.t.Helper()
	f.pool(`{"name":"design","contract":"acme","site":"lyon","size":3,"products":{"cad":{"max_checkout_days":7},"team":{},"mono":{}},"queue_limit":5}`)
	f.pool(`{"name":"tokens","contract":"acme","site":"lyon","size":5,"products":{"cad":{},"team":{},"mono":{}},"queue_limit":5,"ride_out":60}`)
	ann := f.take("design", "cad", "ann", "").want(201)
	borrow := f.take("design", "cad", "bob", `,"borrow_days":2`).want(201)
	third := f.take("design", "cad", "cid", "").want(201)
	offer := f.take("design", "cad", "dan", `,"queue":true`).want(202)
	waiting := f.take("design", "cad", "eva", `,"queue":true`).want(202)
	f.returned(third)
	project := f.takeAnchored("tokens", "team", "ann", `,"project":"x"`)
	lease := func(a *reply) *apiv1.Lease { return into[apiv1.CheckoutDone](a).Lease }
	ticket := func(a *reply) *apiv1.Ticket { return into[apiv1.CheckoutDone](a).Ticket }
	return map[string]string{
		"lease": lease(ann).Handle, "token": lease(borrow).Token, "project": lease(project).Handle,
		"offer": ticket(offer).Handle, "waiting": ticket(waiting).Handle,
	}
}

// pool creates a pool and activates it.
func (f *fixture) pool(definition string) {
	f.t.Helper()
	made := into[apiv1.PoolChange](f.do(request{method: "POST", path: "/v1/pools", body: definition}).want(201))
	f.do(request{method: "POST", path: "/v1/pools/" + made.Pool.Definition.Name + "/activate"}).want(200)
}

// take checks out a seat for a user at acme.example. more holds extra JSON fields.
func (f *fixture) take(pool, product, user, more string) *reply {
	f.t.Helper()
	return f.do(request{method: "POST", path: "/v1/checkouts", body: fmt.Sprintf(
		`{"pool":%q,"product":%q,"user":"%s@acme.example","client":"ws-%s"%s}`, pool, product, user, user, more)})
}

// returned returns the lease from a checkout's response.
func (f *fixture) returned(a *reply) *reply {
	f.t.Helper()
	x := into[apiv1.CheckoutDone](a).Lease
	return f.send("POST", fmt.Sprintf("/v1/leases/%d/return", x.ID), apiv1.Held{Handle: x.Handle})
}

// fixture returns a server with the objects that the operation's sample needs.
func (op operation) fixture(t testing.TB) (*fixture, map[string]request) {
	t.Helper()
	if op.Tags[0] == "notices" {
		f, all := newAccountFixture(t)
		f.send("PUT", "/v1/webhooks/ops", apiv1.WebhookDefinition{URL: "https://hooks.acme.example/"}).want(200)
		f.send("POST", "/v1/notices/test", apiv1.NoticeTest{Address: "it@acme.example"}).want(200)
		f.post(new(fsmpb.PostNotices))
		return f, all
	}
	if slices.Contains([]string{"accounts", "directories", "requests"}, op.Tags[0]) {
		return newAccountFixture(t)
	}
	f, all := newSampleFixture(t)
	if op.OperationID == "unblockPerson" {
		f.send("POST", "/v1/people/block", apiv1.PersonName{Name: "left@acme.example"}).want(200)
	}
	f.addSampleOutage(op.OperationID, all)
	if op.Tags[0] == "uses" {
		f.addSampleUses(all)
	}
	if op.Tags[0] == "vendors" {
		f.admit("north", northKey).want(200)
	}
	if op.Tags[0] == "customers" {
		f.do(request{method: "PUT", path: "/v1/groups/staff?customer=Acme+SA", body: `{}`}).want(200)
	}
	if op.Tags[0] == "activations" && op.OperationID != "activate" {
		f.do(all["activate"]).want(200)
	}
	return f, all
}

// operationsToTry returns all operations. With -short it returns every sixteenth, and the test's name decides which.
func operationsToTry(t *testing.T) (list []operation) {
	if !testing.Short() {
		return operations()
	}
	const step = 16
	for i := int(crc32.ChecksumIEEE([]byte(t.Name())) % step); i < len(operations()); i += step {
		list = append(list, operations()[i])
	}
	return list
}

// eachSample runs a subtest for each of operationsToTry, with a new fixture and a request that succeeds there.
func eachSample(t *testing.T, test func(t *testing.T, f *fixture, op operation, sample request)) {
	t.Helper()
	for _, op := range operationsToTry(t) {
		t.Run(op.OperationID, func(t *testing.T) {
			f, all := op.fixture(t)
			sample, ok := all[op.OperationID]
			if !ok {
				t.Fatal("the operation has no sample request")
			}
			test(t, f, op, sample)
		})
	}
}

func TestSamplesSucceed(t *testing.T) {
	eachSample(t, func(t *testing.T, f *fixture, _ operation, sample request) {
		if a := f.do(sample); a.status >= 300 {
			t.Fatalf("%s: status %d: %s", a, a.status, a.body)
		}
	})
}
