package client_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/gorillamux"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// described validates each request against the OpenAPI document, and answers with the document's
// example.
type described struct {
	t      *testing.T
	router routers.Router
	seen   map[string]bool
	// onRequest is called after each request was checked.
	onRequest func()
}

func (d *described) RoundTrip(r *http.Request) (*http.Response, error) {
	r.URL.Scheme, r.URL.Host = "", ""
	route, params, err := d.router.FindRoute(r)
	if err != nil {
		d.t.Errorf("%s %s matches no route of the OpenAPI document: %v", r.Method, r.URL, err)
		return nil, err
	}
	err = openapi3filter.ValidateRequest(r.Context(), &openapi3filter.RequestValidationInput{
		Request: r, PathParams: params, Route: route,
		Options: &openapi3filter.Options{AuthenticationFunc: func(_ context.Context, in *openapi3filter.AuthenticationInput) error {
			if got := in.RequestValidationInput.Request.Header.Get("Authorization"); got != "Bearer secret" {
				d.t.Errorf("%s: Authorization %q", route.Operation.OperationID, got)
			}
			return nil
		}},
	})
	if err != nil {
		d.t.Errorf("request for %s violates the OpenAPI document: %v", route.Operation.OperationID, err)
	}
	d.seen[route.Operation.OperationID] = true
	if d.onRequest != nil {
		d.onRequest()
	}
	return d.answer(route.Operation)
}

func (d *described) answer(o *openapi3.Operation) (*http.Response, error) {
	for _, status := range []int{200, 201, 204} {
		described := o.Responses.Status(status)
		if described == nil {
			continue
		}
		h := http.Header{
			"Licet-Node": {"lyon"}, "Licet-Request-Id": {"X"}, "Licet-Index": {"1742"}, "Licet-Term": {"3"}, "Licet-Age-Ms": {"250"},
			"Licet-Repeated": {"true"}, "Licet-Dry-Run": {"true"}, "Idempotency-Key": {"k"},
		}
		var body []byte
		for kind, content := range described.Value.Content {
			h.Set("Content-Type", kind)
			body = example(content.Schema.Value)
		}
		return &http.Response{StatusCode: status, Header: h, Body: io.NopCloser(bytes.NewReader(body))}, nil
	}
	return nil, io.ErrUnexpectedEOF
}

func example(s *openapi3.Schema) []byte {
	if s.Example == nil {
		return []byte("{}")
	}
	text, err := json.Marshal(s.Example)
	if err != nil {
		return nil
	}
	return text
}

// Every operation in the OpenAPI document has a client method, and that method sends a valid
// request.
func TestEveryRoute(t *testing.T) {
	doc, err := openapi3.NewLoader().LoadFromFile("../api/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	router, err := gorillamux.NewRouter(doc)
	if err != nil {
		t.Fatal(err)
	}
	d := &described{t: t, router: router, seen: map[string]bool{}}
	c, err := client.New(client.Options{Endpoints: []string{"http://a:1"}, Token: "secret", HTTPClient: &http.Client{Transport: d}})
	if err != nil {
		t.Fatal(err)
	}
	ctx := client.WithRequestID(t.Context(), "id-1")
	dry := client.WithDryRun(ctx)
	read := []client.ReadOption{client.Stale(), client.MinIndex(7)}
	n := uint64(5000)
	public, err := signed.EncodePublicKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey))
	if err != nil {
		t.Fatal(err)
	}
	design := apiv1.PoolDefinition{Name: "design", Contract: "acme", Size: 3, Products: map[string]apiv1.PoolProduct{"cad": {Cap: 2}}}
	ask := apiv1.Checkout{Pool: "design", Product: "cad", User: "ann", Client: "ws", Queue: true}
	blocked, staged := apiv1.AccountStateBlocked, apiv1.StagedList{Staging: "s", Parts: 1, Sha256: strings.Repeat("0", 64)}
	// The example holds no event, so only the context ends the stream.
	brief, done := context.WithCancel(ctx)
	defer done()
	d.onRequest = done
	for _, err := range c.Events(brief, client.EventFilter{
		After: &n, Pool: "design", User: "ann", Ticket: 7, Actor: "operator", Kind: "checkout", Outcome: "ok",
	}) {
		t.Error(err)
	}
	errs := []error{
		second(c.Health(ctx)), second(c.Ready(ctx)), second(c.OpenAPI(ctx)), second(c.Metrics(ctx)),
		second(c.Profile(ctx, "heap", 0)), second(c.Profile(ctx, "profile", 90*time.Second)), second(c.Status(ctx)),
		second(c.Members(ctx)),
		second(c.MemberEndpoints(ctx)),
		second(c.RemoveMember(ctx, "lyon")), second(c.ReplaceMember(ctx, "lyon")),
		second(c.RemoveMemberByForce(ctx, "lyon")),
		second(c.TransferLeadership(ctx, "")), second(c.TransferLeadership(ctx, "lyon")), second(c.Leave(ctx)),
		second(c.Tokens(ctx, client.NumberPage{After: 3, Limit: 7}, read...)), second(c.Token(ctx, 7, read...)),
		second(c.Principal(ctx, read...)), second(c.RevokeToken(ctx, 7)),
		second(c.LoginProvider(ctx)),
		second(c.CompleteLogin(ctx, apiv1.ProviderTokens{IDToken: "i", AccessToken: "a"})),
		second(c.RelayLogin(ctx, apiv1.ProviderRequest{Endpoint: "token_endpoint", Form: "code=c"})),
		second(c.RevokedTokens(ctx, client.NumberPage{})),
		second(c.LimitToken(ctx, 7, apiv1.TokenLimits{MaxLeases: &n})), second(c.Lease(ctx, 7, client.WithHandle("h"))),
		second(c.Groups(ctx, client.GroupPage{After: "a", Limit: 1}, read...)), second(c.Group(ctx, "g", read...)),
		second(c.PutGroup(ctx, "g", apiv1.GroupMembers{})),
		second(c.EditGroup(ctx, "g", apiv1.GroupEdit{})), second(c.DeleteGroup(ctx, "g")),
		second(c.Explain(ctx, ask, client.FromAddress("10.0.0.1"))),
		second(c.Use(ctx, apiv1.Use{Product: "export", User: "ann", Client: "ws", Count: 3, Reserve: true})),
		second(c.SettleUses(ctx, "secret", 0)),
		second(c.ReportUses(ctx, client.UseQuery{By: "user", From: time.Unix(1e9, 0), Names: true}, read...)),
		second(c.Vendors(ctx, read...)), second(c.AdmitVendor(dry, "north", public)),
		second(c.RenameVendor(ctx, "first", "themis")), second(c.RemoveVendor(ctx, "north")),
		second(c.Shares(ctx, "acme", read...)), second(c.PutShare(ctx, "acme", "lyon", apiv1.ShareChange{})),
		second(c.RemoveShare(ctx, "acme", "lyon")),
		second(c.RenamePerson(ctx, apiv1.PersonRename{Name: "lee", NewName: "roy"})),
		second(c.BlockPerson(ctx, "ann")), second(c.UnblockPerson(ctx, "ann")), second(c.Blocks(ctx, "0", read...)),
		second(c.Person(ctx, "ann", io.Discard, read...)), second(c.ForgetPerson(ctx, "ann")),
		second(c.Denials(ctx, client.DenialQuery{Pool: "design", Unserved: true, Limit: 5}, read...)),
		second(c.Find(ctx, "ann", read...)), second(c.Find(ctx, strings.Repeat("SECRET-", 8), read...)),
		second(c.PersonSummary(ctx, client.PersonQuery{Name: "ann", Product: "cad", Before: 7}, read...)),
		second(c.Report(ctx, client.ReportQuestion{
			Kind: "what-if", Pool: "design", From: time.Now(), Within: time.Minute, Seats: []int64{-1, 2}, Names: true,
		}, io.Discard, read...)),
		second(c.BootstrapTokens(ctx, "")), second(c.BootstrapTokens(dry, "first")),
		second(c.CreateToken(ctx, apiv1.TokenCreation{
			Name: "n", Role: apiv1.AccessRoleClient, Pools: []string{"design"},
		})),
		second(c.ChangeInstance(ctx, 7, apiv1.InstanceChange{Site: new(string)})),
		second(c.CreateInstanceFor(ctx, apiv1.InstanceCreation{
			Contract: "acme", Name: "n", Allocation: apiv1.Quantities{"primary": 1}, Site: "lyon",
		})),
		second(c.SigningKeys(ctx)), second(c.RotateSigningKey(ctx)),
		second(c.RetireSigningKeyByForce(ctx, "6a3803d5f059902a")),
		second(c.RetireSigningKey(ctx, "6a3803d5f059902a")), second(c.VendorKeys(ctx, read...)),
		second(c.ChangeVendorKeys(dry, "doc")),
		second(c.Backup(ctx, io.Discard, client.WithSigningKey(), client.WithHistory())),
		second(c.GossipKeys(ctx)), second(c.RotateGossipKey(ctx)),
		second(c.Exposure(ctx)),
		second(c.ClusterLimits(ctx)),
		second(c.Prices(ctx)),
		second(c.UpdateSettingsFrom(ctx, apiv1.SettingsChange{Currency: new("CHF")}, time.Unix(1e9, 0))),
		second(c.PutPrice(ctx, "cad", apiv1.PriceChange{Cents: 100})),
		second(c.DeclareDark(ctx, "lyon")),
		second(c.FinaliseUpgrade(ctx)), second(c.FinaliseUpgrade(dry)),
		second(c.SetClusterTime(ctx, apiv1.ClockChange{})), second(c.SetClusterTime(dry, apiv1.ClockChange{Forward: true})),
		second(c.Backup(ctx, io.Discard, read...)),
		second(c.Restore(ctx, client.RestoreOf{Into: "new", From: "old", Backup: strings.NewReader("x"), Bytes: 1})),
		second(c.CreateJoinToken(ctx, "quimper", 0)), second(c.CreateJoinToken(ctx, "quimper", time.Minute)),
		second(c.Settings(ctx, read...)), second(c.UpdateSettings(dry, apiv1.SettingsChange{RequestLimit: &n})),
		second(c.Keys(ctx, read...)),
		second(c.Audit(ctx, client.AuditPage{After: &n, Limit: 7}, read...)), second(c.AuditRow(ctx, 42, read...)),
		second(c.Audit(ctx, client.AuditPage{Before: 3, Actor: "operator", Kind: "checkout", Outcome: "ok", RequestID: "a"}, read...)),
		second(c.PutContract(ctx, "doc")), second(c.Contract(ctx, "acme-2026", read...)),
		second(c.Contracts(ctx, client.ContractPage{After: "a", Limit: 7}, read...)),
		second(c.CreateInstance(dry, "acme-2026", "lyon", apiv1.Quantities{"primary": 1})), second(c.Instance(ctx, 7, read...)),
		second(c.Instances(ctx, client.InstancePage{Contract: "acme", After: 3, Limit: 7}, read...)),
		second(c.ResizeInstance(ctx, 7, apiv1.Quantities{"primary": 1})),
		second(c.RemoveInstance(ctx, 7)), second(c.InstanceKey(ctx, 7, client.Consistency(apiv1.ConsistencyLinearizable))),
		second(c.AddCustomer(dry, apiv1.CustomerOrder{Document: "doc"})),
		second(c.Customers(ctx, "a", 7, append(read, client.WithRemoved())...)),
		second(c.CustomerContracts(ctx, "Acme", read...)),
		second(c.Customer(ctx, "Acme A/S", read...)), second(c.ExportCustomer(ctx, "Acme", io.Discard, read...)),
		second(c.UpdateCustomer(dry, "Acme", apiv1.CustomerUpdate{Name: new("Bolt")})), second(c.RemoveCustomer(dry, "Acme")),
		second(c.SuspendCustomer(dry, "Acme", apiv1.CustomerSuspension{Contact: "Ann"})), second(c.ResumeCustomer(dry, "Acme")),
		second(c.Observe(ctx, apiv1.Observation{Server: "cae"})), second(c.LogCursor(ctx, "cae", read...)),
		second(c.CreateInactivePool(dry, design)),
		second(c.UpdateSettingsAndDeleteHistory(dry, apiv1.SettingsChange{RetentionDays: &n})),
		second(c.CreatePool(dry, design)), second(c.ReplacePool(ctx, design)),
		second(c.ReplacePool(ctx, design, client.IfRevision(1742))), second(c.ActivatePool(ctx, "design")),
		second(c.ResumeCustomerAt(dry, "Acme", time.Unix(1_800_000_000, 0))),
		second(c.ApplyPools(ctx, apiv1.PoolBatchItem{Definition: client.OwnPool("rigs", 2), Create: true})),
		second(c.Configuration(ctx, read...)), second(c.Configure(dry, apiv1.ConfigurationChange{Prune: true})),
		second(c.MoveSeats(ctx, "cad", apiv1.SeatMove{From: "lab", To: "design", Seats: 1})),
		second(c.DeactivatePool(ctx, "design")), second(c.ReportFault(ctx, "rigs", "rig-a", "broken")),
		second(c.PlanMaintenance(ctx, "design", apiv1.MaintenancePlan{Until: time.Unix(9999, 0), Reason: "upgrade"})),
		second(c.CancelMaintenance(ctx, "design", 12)),
		second(c.DeletePool(ctx, "design", true)), second(c.DeletePool(dry, "design", false)), second(c.Pool(ctx, "design", read...)),
		second(c.Pools(ctx, client.PoolPage{Contract: "acme", After: "a", Limit: 7}, read...)),
		second(c.Usage(ctx, client.UsageOf{Pool: "design", Product: "cad", From: time.Unix(0, 1), To: time.Unix(9999, 0)}, read...)),
		second(c.Usage(ctx, client.UsageOf{Pool: "design"})),
		second(c.Projects(ctx, "design", "the bridge", 7, read...)),
		second(c.ConvertProject(ctx, "design", apiv1.Conversion{Project: "p", Product: "mono", Lease: 7, Handle: "h"})),
		second(c.Checkout(dry, ask)), second(c.Explain(ctx, ask, read...)),
		second(c.Bulk(ctx, []apiv1.BulkItem{
			{Checkout: &ask},
			{Renew: &apiv1.LeaseRenewal{Lease: 7, Handle: "h"}},
			{CheckIn: &apiv1.LeaseReturn{Lease: 7, Handle: "h"}},
		})),
		second(c.Lease(ctx, 7, read...)),
		second(c.Leases(ctx, client.LeasePage{Pool: "design", User: "u", Project: "p", After: 3, Limit: 7}, read...)),
		second(c.Renew(ctx, 7, "h", 0)), second(c.Renew(dry, 7, "h", 60)), second(c.Return(ctx, 7, "h")),
		second(c.Revoke(ctx, 7, "")), second(c.Revoke(ctx, 7, "left us")),
		second(c.ConfirmBorrow(ctx, apiv1.BorrowConfirmation{Token: "token", Handle: "handle"})),
		second(c.ReturnBorrow(ctx, "token")), second(c.Ticket(ctx, 7, read...)),
		second(c.WaitTicket(ctx, 7, time.Hour)), second(c.Tickets(ctx, "design", 3, 7, read...)),
		second(c.KeepTicket(ctx, 7, "h")), second(c.ClaimOffer(ctx, 7, "h")), second(c.LeaveQueue(ctx, 7, "h")),
		second(c.PoolHistory(ctx, "lab", 9, 7, read...)), second(c.PoolUndo(ctx, "lab", 9, read...)),
		second(c.RevokeTicket(ctx, 7, "why")), second(c.MoveToFront(ctx, 7)),
		second(c.ClusterTickets(ctx, 3, 7, read...)),
		second(c.Tickets(ctx, "design", 0, 7, client.FrontOfQueue())), second(c.Endings(ctx, 30, read...)),
		second(c.PoolLimitUse(ctx, "design", read...)), second(c.Explain(ctx, ask, client.WithUsersToken())),
		second(c.CreateAccount(dry, 7, apiv1.AccountCreation{Name: "Zoë, 2", Area: "primary", State: &blocked})),
		second(c.DeleteAccount(ctx, 7, "a%2f b")),
		second(c.ChangeAccount(ctx, 7, "ann@acme.example", apiv1.AccountChange{State: &blocked})),
		second(c.Account(ctx, 7, "ann?x=#", read...)),
		second(c.Accounts(ctx, 7, client.AccountPage{After: "a&b", Limit: 7}, read...)),
		second(c.InstanceTotals(ctx, 7, read...)), second(c.ContractTotals(ctx, "acme", read...)),
		second(c.ContractUsage(ctx, "acme", time.Now(), read...)),
		second(c.MySeats(ctx, read...)), second(c.MyPools(ctx, "a", 7, read...)), second(c.ReturnMine(dry, 7)), second(c.LeaveMine(dry, 7)),
		second(c.Pools(ctx, client.PoolPage{}, client.Search("a"), client.OnlyFull())),
		second(c.Audit(ctx, client.AuditPage{Pool: "a", User: "ann", Lease: 7, WithoutRenewals: true})),
		second(c.LogIn(ctx, 7, "ann", read...)), second(c.Permit(ctx, 7, read...)),
		second(c.AddReported(ctx, 7, "primary")), second(c.ForgetReport(ctx, 7)), second(c.ReplaceInstanceKey(ctx, 7)),
		second(c.Accounts(ctx, 7, client.AccountPage{}, client.DormantFor(90))),
		second(c.Accounts(ctx, 7, client.AccountPage{}, client.WaitingIn("primary"))),
		second(c.MoveAccounts(ctx, 7, apiv1.AccountMove{To: 8, Users: []string{"ann"}})),
		second(c.BlockDormant(dry, 7, 90)), second(c.SetDormancyRule(ctx, 7, 90)), second(c.RemoveDormancyRule(ctx, 7)),
		second(c.ExportAccounts(ctx, 7, read...)), second(c.ImportAccounts(ctx, 7, []byte("name,area\nann,primary\n"))),
		second(c.Stage(dry, 7, []apiv1.StagedAccount{{Name: "ann", Area: "primary", State: &blocked, Line: 2}})),
		second(c.ImportStaged(ctx, 7, staged)),
		second(c.SyncStaged(ctx, 7, staged, client.EmptiedAreas("extranet", "support"))),
		second(c.DropStaged(dry, 7, "list-1")),
		second(c.SyncAccounts(ctx, 7, []apiv1.ListedAccount{{Name: "ann", Area: "primary"}}, client.BlockMissing(5))),
		second(c.Responsible(ctx, "acme", read...)),
		second(c.SetResponsible(ctx, "acme", "a@b.c")), second(c.ResetResponsible(ctx, "acme")),
		second(c.Notices(ctx, client.NumberPage{After: 3, Limit: 7}, read...)),
		second(c.TestNotice(ctx, apiv1.NoticeTest{Webhook: "ops"})), second(c.ResendDelivery(ctx, 7)),
		second(c.Deliveries(ctx, client.DeliveryPage{
			NumberPage: client.NumberPage{After: 3, Limit: 7}, Notice: 3, State: "dead",
		}, read...)),
		second(c.Webhooks(ctx, read...)), second(c.PutWebhook(ctx, "ops", apiv1.WebhookDefinition{URL: "https://a/"})),
		second(c.DeleteWebhook(ctx, "ops")),
		second(c.OpenRequest(ctx, apiv1.LicenseRequestOpening{Contract: "acme", Area: "primary", Seats: 5})),
		second(c.CloseRequest(ctx, 3, apiv1.LicenseRequestClosing{As: "rejected"})),
		second(c.LicenseRequest(ctx, 3, read...)), second(c.LicenseRequests(ctx, "acme", client.NumberPage{After: 3, Limit: 7}, read...)),
		second(c.Activate(ctx, "key", nil)), second(c.Activate(ctx, "key", apiv1.Quantities{"primary": 1})),
	}
	for i, err := range errs {
		if err != nil {
			t.Errorf("call %d: %v", i, err)
		}
	}
	for path, item := range doc.Paths.Map() {
		for method, o := range item.Operations() {
			// The SCIM routes are for directories. Users of this client have the account methods.
			if !d.seen[o.OperationID] && o.Tags[0] != "directories" {
				t.Errorf("no method for %s (%s %s)", o.OperationID, method, path)
			}
		}
	}
	a, err := c.CreateInstance(ctx, "acme-2026", "lyon", apiv1.Quantities{"primary": 1})
	if err != nil {
		t.Fatal(err)
	}
	want := client.Meta{
		Index: 1742, Term: 3, Node: "lyon", Endpoint: "http://a:1", RequestID: "k", ExchangeID: "X", Age: 250 * time.Millisecond,
		Repeated: true, DryRun: true, Attempts: 1,
	}
	if a.Meta != want || a.Value.Serial != 1 || !json.Valid(a.Raw) {
		t.Errorf("%+v\nwant %+v", a, want)
	}
}

func second[T any](_ T, err error) error { return err }

// The client refuses missing ids, and arguments that would change the request's path or query. It
// sends nothing.
func TestHostileArguments(t *testing.T) {
	var sent int
	c, err := client.New(client.Options{Endpoints: []string{"http://a:1"}, HTTPClient: &http.Client{Transport: counting{&sent}}})
	if err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	for name, err := range map[string]error{
		"no contract":          second(c.Contract(ctx, "")),
		"a contract's path":    second(c.Contract(ctx, "../instances")),
		"a contract's dots":    second(c.Contract(ctx, "..")),
		"a contract's filter":  second(c.Instances(ctx, client.InstancePage{Contract: "a&limit=1"})),
		"a key's path":         second(c.RetireSigningKey(ctx, "../rotate")),
		"no row":               second(c.AuditRow(ctx, 0)),
		"no serial":            second(c.Instance(ctx, 0)),
		"no serial's key":      second(c.InstanceKey(ctx, 0)),
		"no serial to resize":  second(c.ResizeInstance(ctx, 0, nil)),
		"no serial to remove":  second(c.RemoveInstance(ctx, 0)),
		"no pool":              second(c.Pool(ctx, "")),
		"a pool's path":        second(c.ActivatePool(ctx, "../contracts")),
		"no lease":             second(c.Renew(ctx, 0, "h", 0)),
		"no ticket":            second(c.WaitTicket(ctx, 0, 0)),
		"no account":           second(c.Account(ctx, 7, "")),
		"an account's path":    second(c.DeleteAccount(ctx, 7, "../../8")),
		"an account's dots":    second(c.DeleteAccount(ctx, 7, "..")),
		"no accounts' serial":  second(c.Accounts(ctx, 0, client.AccountPage{})),
		"a totals' path":       second(c.ContractTotals(ctx, "a/b")),
		"a staging's path":     second(c.StageAccounts(ctx, 7, "../x", 1, nil)),
		"no request":           second(c.LicenseRequest(ctx, 0)),
		"a request's filter":   second(c.LicenseRequests(ctx, "a&b", client.NumberPage{})),
		"no member":            second(c.RemoveMember(ctx, "")),
		"a member's path":      second(c.RemoveMember(ctx, "../../instances/7")),
		"a member's case":      second(c.RemoveMember(ctx, "Lyon")),
		"a lost one's case":    second(c.ReplaceMember(ctx, "Lyon")),
		"a leader's line":      second(c.TransferLeadership(ctx, "a\nb")),
		"a joiner's case":      second(c.CreateJoinToken(ctx, "Lyon", 0)),
		"a time that has been": second(c.CreateJoinToken(ctx, "lyon", -time.Minute)),
		"less than a second":   second(c.CreateJoinToken(ctx, "lyon", time.Millisecond)),
		"a dry removal":        second(c.RemoveMember(client.WithDryRun(ctx), "lyon")),
		"no lease of mine":     second(c.ReturnMine(ctx, 0)),
		"no delivery":          second(c.ResendDelivery(ctx, 0)),
		"a share's site":       second(c.RemoveShare(ctx, "acme", "..")),
		"a group's dots":       second(c.DeleteGroup(ctx, "..")),
		"a vendor's dots":      second(c.RemoveVendor(ctx, "..")),
		"a webhook's dots":     second(c.DeleteWebhook(ctx, "..")),
		"no token":             second(c.Token(ctx, 0)),
		"no token to revoke":   second(c.RevokeToken(ctx, 0)),
		"no request id":        second(c.RemoveInstance(client.WithRequestID(ctx, ""), 7)),
		"a header":             second(c.RemoveInstance(client.WithRequestID(ctx, "a\r\nX: y"), 7)),
		"a long request id":    second(c.RemoveInstance(client.WithRequestID(ctx, strings.Repeat("a", 65)), 7)),
	} {
		if client.CodeOf(err) != apiv1.CodeBadRequest || sent != 0 {
			t.Errorf("%s: %v, and %d requests", name, err, sent)
		}
	}
}

type counting struct{ n *int }

func (c counting) RoundTrip(*http.Request) (*http.Response, error) {
	*c.n++
	return nil, io.ErrUnexpectedEOF
}
