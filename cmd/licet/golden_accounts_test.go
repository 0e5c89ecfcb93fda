package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

const (
	annAnswer         = `{"serial":1,"name":"ann@acme.example","area":"primary","state":"active","created":"2026-09-01T08:01:00Z","changed":"2026-09-01T08:01:00Z"}`
	bobAnswer         = `{"serial":1,"name":"Bob","area":"primary","state":"blocked","reason":"limit","created":"2026-09-01T08:01:00Z","changed":"2026-09-02T08:01:00Z"}`
	areaAnswer        = `{"maximum":15,"active":15,"blocked":2}`
	changedAnswer     = `{"account":` + annAnswer + `,"totals":` + areaAnswer + `}`
	totalsAnswer      = `{"areas":{"primary":` + areaAnswer + `,"extranet":{"maximum":5,"active":1,"blocked":0}}}`
	noticeAnswer      = `{"id":3,"time":"2026-09-02T08:01:00Z","contract":"themis","serial":1,"instance":"bordeaux","area":"primary","kind":"seat_limit_reached","address":"licenses@acme.example","active":15,"allocation":15,"blocked":2,"subject":"Instance bordeaux has no free seat (primary)","detail":"Somebody could not become active.","next":"Block accounts."}`
	deliveryAnswer    = `{"id":7,"notice":3,"kind":"seat_limit_reached","address":"licenses@acme.example","state":"dead","attempts":35,"since":"2026-09-02T08:01:00Z","done":"2026-09-03T08:21:00Z","reason":"The mail server mail.acme.example can't be reached."}`
	waitingAnswer     = `{"id":8,"notice":3,"kind":"seat_limit_reached","webhook":"ops","state":"waiting","attempts":0,"since":"2026-09-02T08:01:00Z","next":"2026-09-02T08:01:00Z"}`
	webhookAnswer     = `{"name":"ops","url":"https://hooks.acme.example/licet","kinds":["node_lost","contract_expires"],"changed":"2026-09-01T08:01:00Z"}`
	requestAnswer     = `{"id":7,"contract":"themis","area":"primary","seats":5,"state":"open","note":"for the new team","opened":"2026-09-02T08:05:00Z"}`
	closedAnswer      = `{"id":6,"contract":"themis","area":"primary","seats":2,"from":"extranet","state":"answered","opened":"2026-09-01T08:05:00Z","closed":"2026-09-03T08:05:00Z","revision":4,"answer":"with revision 4"}`
	responsibleAnswer = `{"contract":"themis","address":"licenses@acme.example","overridden":true}`
	syncedAnswer      = `{"results":["unchanged","created_blocked","moved"],"active":{"primary":15,"extranet":2},"blocked":{"primary":1},"missing":["zoe"],"missing_total":1}`
)

var accountGoldens = []golden{
	{
		name: "account-create", args: "account create 1 ann@acme.example --area primary", answer: changedAnswer,
		status: 201, request: "POST /v1/instances/1/accounts",
	},
	{
		name: "account-create-dry-run", args: "account create 1 ann@acme.example --area primary --blocked --dry-run",
		answer: changedAnswer, request: "POST /v1/instances/1/accounts?dry_run=true",
		header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name: "account-block", args: "account block 1 Bob -o wide",
		answer:  `{"account":` + strings.Replace(bobAnswer, "limit", "admin", 1) + `,"totals":` + areaAnswer + `}`,
		request: "PATCH /v1/instances/1/accounts/Bob",
	},
	{
		name: "account-unblock", args: "account unblock 1 ann@acme.example -o wide", answer: changedAnswer,
		request: "PATCH /v1/instances/1/accounts/ann@acme.example",
	},
	{
		name: "account-update", args: "account update 1 ann@acme.example --area primary -o wide", answer: changedAnswer,
		request: "PATCH /v1/instances/1/accounts/ann@acme.example",
	},
	{
		name: "account-rename", args: "account rename 1 ann ann@acme.example --merge -o wide", answer: changedAnswer,
		request: "PATCH /v1/instances/1/accounts/ann",
	},
	{
		name: "account-delete", args: "account delete 1 ann@acme.example",
		answer:  strings.TrimSuffix(changedAnswer, "}") + `,"deleted":true}`,
		request: "DELETE /v1/instances/1/accounts/ann@acme.example",
	},
	{
		name: "account-list", args: "account list 1", answer: `{"accounts":[` + annAnswer + `,` + bobAnswer + `]}`,
		request: "GET /v1/instances/1/accounts",
	},
	{name: "account-show", args: "account show 1 Bob", answer: bobAnswer, request: "GET /v1/instances/1/accounts/Bob"},
	{
		name: "account-dormant-list", args: "account dormant list 1 --days 90",
		answer: `{"accounts":[` + annAnswer + `]}`, request: "GET /v1/instances/1/accounts?dormant_days=90",
	},
	{
		name: "account-dormant-block", args: "account dormant block 1 --days 90 --dry-run",
		answer:  `{"accounts":["ann@acme.example","Bob"],"total":5}`,
		request: "POST /v1/instances/1/dormant/block?dry_run=true", header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name: "account-dormant-rule", args: "account dormant rule 1 --days 90",
		answer: `{"accounts":["Bob"],"total":1}`, request: "PUT /v1/instances/1/dormant/rule",
	},
	{
		name: "account-dormant-exempt", args: "account dormant exempt 1 ann@acme.example --until 2027-03-31 -o wide",
		request: "PATCH /v1/instances/1/accounts/ann@acme.example",
		answer: strings.Replace(changedAnswer, `"state":"active"`,
			`"state":"active","exempt":true,"exempt_until":"2027-04-01T00:00:00Z"`, 1),
	},
	{name: "account-totals", args: "account totals 1", answer: totalsAnswer, request: "GET /v1/instances/1/totals"},
	{
		name: "account-import", args: "account import 1 testdata/accounts.csv", answer: `{"active":2,"blocked":1}`,
		request: "POST /v1/instances/1/imports",
	},
	{
		name: "account-import-dry-run", args: "account import 1 testdata/accounts.csv --dry-run",
		answer: `{"active":2,"blocked":1}`, request: "POST /v1/instances/1/imports?dry_run=true",
		header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name: "account-export", args: "account export 1",
		answer: "name,area,account state\nann@acme.example,primary,Yes\nBob,primary,No\n", kind: "text/csv",
		request: "GET /v1/instances/1/export",
	},
	{
		name: "account-sync", args: "account sync 1 testdata/accounts.csv --block-missing 5",
		answer: syncedAnswer, request: "POST /v1/instances/1/syncs?block_missing=5",
	},
	{
		name: "account-sync-dry-run", args: "account sync 1 testdata/accounts.csv --block-missing 5 --dry-run",
		answer: syncedAnswer, request: "POST /v1/instances/1/syncs?block_missing=5&dry_run=true",
		header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name: "account-totals-contract", args: "account totals --contract themis", answer: totalsAnswer,
		request: "GET /v1/contracts/themis/totals",
	},
	{
		name: "report-billing", args: "report billing themis --month 2026-06", answer: usageAnswer,
		request: "GET /v1/contracts/themis/usage?month=2026-06",
	},
	{
		name: "contract-contact", args: "contract contact themis",
		answer: strings.Replace(responsibleAnswer, "true", "false", 1), request: "GET /v1/contracts/themis/responsible",
	},
	{
		name: "contract-contact-set", args: "contract contact themis --set licenses@acme.example -o wide",
		answer: responsibleAnswer, request: "PUT /v1/contracts/themis/responsible",
	},
	{
		name: "contract-contact-own", args: "contract contact themis --own -o wide",
		answer:  strings.Replace(responsibleAnswer, "true", "false", 1),
		request: "DELETE /v1/contracts/themis/responsible",
	},
	{
		name: "notification-list", args: "settings notification list", answer: `{"notices":[` + noticeAnswer + `]}`,
		request: "GET /v1/notices",
	},
	{
		name: "notification-deliveries", args: "settings notification deliveries --state dead",
		answer:  `{"deliveries":[` + deliveryAnswer + `,` + waitingAnswer + `]}`,
		request: "GET /v1/deliveries?state=dead",
	},
	{
		name:   "webhook-create",
		args:   "settings webhook create ops https://hooks.acme.example/licet --kinds node_lost,contract_expires",
		answer: webhookAnswer, request: "PUT /v1/webhooks/ops",
	},
	{
		name: "webhook-list", args: "settings webhook list",
		answer: `{"webhooks":[{"name":"all","url":"https://a.example/","changed":"2026-09-01T08:01:00Z","ended":"2026-09-03T08:01:00Z"},` +
			webhookAnswer + `]}`, request: "GET /v1/webhooks",
	},
	{
		name: "webhook-delete", args: "settings webhook delete ops", answer: webhookAnswer,
		request: "DELETE /v1/webhooks/ops",
	},
	{
		name: "request-list", args: "contract request list --contract themis",
		answer:  `{"requests":[` + closedAnswer + `,` + requestAnswer + `]}`,
		request: "GET /v1/requests?contract=themis",
	},
	{name: "request-show", args: "contract request show 6", answer: closedAnswer, request: "GET /v1/requests/6"},
	{
		name: "request-create", args: "contract request create themis --area primary --seats 5", answer: requestAnswer,
		status:  201,
		request: "POST /v1/requests",
	},
	{
		name: "request-reject", args: "contract request reject 7 --note later",
		answer: strings.Replace(requestAnswer, "open", "rejected", 1), request: "POST /v1/requests/7/close",
	},
	{
		name: "request-withdraw", args: "contract request withdraw 7",
		answer: strings.Replace(requestAnswer, "open", "withdrawn", 1), request: "POST /v1/requests/7/close",
	},
}

const usageAnswer = `{"contract":"themis","from":"2026-06-01T00:00:00Z","until":"2026-07-01T00:00:00Z","products":{"cad":{"peak":12,"overdraft":2},"viewer":{"peak":3,"overdraft":0}},` +
	`"set_back":"2026-06-03T08:00:00Z","document":"licet-usage-v1.a.b.c"}`

// noTable has the verbs without a golden file, by the reason or by what tests them.
var noTable = map[string][]string{
	"its text is the code's":          {"help"},
	"TestCompletion":                  {"completion"},
	"TestTop":                         {"top"},
	"it differs with each build":      {"version"},
	"TestStatus":                      {"status"},
	"TestDoctorOfACluster":            {"doctor"},
	"TestDocker of e2e":               {"cluster alive"},
	"TestReady":                       {"cluster ready"},
	"TestRun of e2e":                  {"run"},
	"TestAuditVerifyServer":           {"audit verify"},
	"TestAuditExport":                 {"audit export"},
	"TestEvents":                      {"audit events"},
	"it shows what pool update shows": {"pool add-contract", "pool remove-contract"},
	"rigs.txtar of e2e": {
		"pool seat list", "pool seat create", "pool seat update", "pool seat delete", "pool seat disable",
		"pool seat enable",
	},
	"TestNewCustomer in e2e":            {"customer add", "customer list"},
	"TestYearOfACustomer in e2e":        {"customer update", "customer export"},
	"TestPoolExample":                   {"pool example"},
	"TestMigrationPage":                 {"pool from-flexnet"},
	"it shows what contract show shows": {"contract apply"},
	"it shows what pool activate shows": {"pool deactivate"},
	"three-vendors.txtar of e2e":        {"contract vendor add"},
	"roles.txtar of e2e":                {"pool move-seats"},
	"it runs a node":                    {"server"},
	"it runs nodes":                     {"dev"},
	"TestVerify":                        {"verify"},
	"TestVendor":                        {"vendor keygen", "vendor sign", "vendor verify"},
	"TestVendorEndorse":                 {"vendor endorse", "contract vendor key apply"},
	"TestVendorRecord":                  {"vendor list", "vendor renew"},
	"TestTLS":                           {"cluster tls init", "cluster tls node", "cluster tls client"},
	"TestTLSFromElsewhere":              {"cluster tls request", "cluster tls sign", "cluster tls check"},
	"TestGossipKeyMake":                 {"cluster gossip-key create"},
	"TestConfig":                        {"cluster config check", "cluster config example"},
	"TestReportsPage": {
		"report usage", "report idle", "report forecast", "report what-if", "report recommend", "report seat-hours",
	},
	"TestFiguresAgree":    {"settings price list", "settings price set"},
	"TestReportOfTheWeek": {"report week"},
	"TestNoticesSurviveTheLeader of e2e": {
		"settings notification test", "settings notification resend", "settings webhook test",
	},
	"it shows nothing":             {"cluster leave"},
	"TestReplace":                  {"cluster replace"},
	"TestConsoleWithIssuer of e2e": {"lease mine"},
	"TestDisaster of e2e": {
		"cluster recover", "cluster backup", "cluster restore", "cluster debug backup", "cluster debug data",
	},
	"scopes.txtar of e2e": {
		"token update", "contract quota list", "contract quota set", "contract quota delete",
	},
	"TestGroupImport":       {"group import"},
	"watching.txtar of e2e": {"observe"},
	"TestSync of slurm":     {"slurm sync"},
	"TestLeaver of e2e": {
		"person block", "person unblock", "person blocked", "person rename",
	},
	"TestForget of e2e":                               {"person show", "person forget"},
	"TestConvert of install":                          {"cluster convert"},
	"TestStolenNode of install":                       {"cluster revoke-node"},
	"TestThreeYears of install":                       {"init", "join"},
	"TestJoin of install":                             {"cluster invite"},
	"TestAllMachinesAreLost of install":               {"cluster recovery-file"},
	"TestLogin of e2e":                                {"login", "logout"},
	"everyday.txtar of e2e":                           {"pool edit", "settings webhook update"},
	"TestExportedConfigurationsApplyElsewhere of api": {"export"},
	"TestDriftAndRevert of api":                       {"diff", "apply"},
	"pool-files.txtar of e2e":                         {"pool apply"},
	"TestLiftedExpiry of e2e":                         {"token lift-expiry"},
	"TestReportsForAVendor of history":                {"report sessions", "report named-users"},
	"TestFigures of logs":                             {"report logs"},
}

// Every verb that shows what a node said has a golden file.
func TestTablesAreComplete(t *testing.T) {
	all := slices.Concat(goldens, accountGoldens)
	app := program().App(command.Streams{})
	covered := map[*cli.Command]bool{}
	for _, g := range all {
		covered[calledBy(t, app, g.args)] = true
	}
	for _, names := range noTable {
		for _, name := range names {
			covered[calledBy(t, app, name)] = true
		}
	}
	command.Walk(app.Commands, func(name string, c *cli.Command) {
		if len(c.Subcommands) == 0 && !covered[c] {
			t.Errorf("licet %s has no golden file, and no reason why not", name)
		}
	})
	files, err := filepath.Glob(filepath.Join("testdata", "golden", "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		if !slices.ContainsFunc(all, func(g golden) bool { return g.name == name }) {
			t.Errorf("%s is read by nobody", file)
		}
	}
}
