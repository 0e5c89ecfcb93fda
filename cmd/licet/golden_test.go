package main

import (
	"cmp"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var update = flag.Bool("update", false, "write the golden files anew")

const tokenAnswer = `{"id":7,"name":"farm","role":"client","pools":["design"],"user":"ann","created":"2026-09-01T08:00:00Z","expires":"2027-01-01T00:00:00Z","state":"expired"}`

const groupAnswer = `{"added":{"users":["ann"]},"added_total":1,"name":"staff","removed":{"users":["bob"]},"removed_total":1,"size":2,"tickets":[4],"tickets_total":1}`

const usesAnswer = `{"balance":{"left":0,"overage":2,"overdraft_left":8,"quantity":100,"reserved":0,` +
	`"returns":"2026-10-01T00:00:00Z","used":102},"count":3,"pool":"plan","product":"export"}`

// poolAndChange answers both the read and the write of an update.
var poolAndChange = strings.TrimSuffix(strings.Replace(commandtest.PoolAnswer, `"size":10`, `"size":8`, 1), "}") + "," +
	commandtest.ChangeAnswer[1:]

// handleVariable lets verbs that need a handle have one.
const handleVariable = "LICET_HANDLE=secret"

// golden is a verb, what a node answers to it, and what it must ask.
type golden struct {
	name, args, answer, request string
	status                      int
	header                      map[string]string
	// kind is the media type of the answer; empty means JSON.
	kind string
}

var goldens = []golden{
	{
		name: "group-list", args: "group list", answer: `{"groups":[{"name":"staff","pools":["design"],"size":2}]}`,
		request: "GET /v1/groups",
	},
	{
		name: "group-show", args: "group show staff",
		answer:  `{"members":{"machines":["lab-*"],"users":["ann"]},"name":"staff","pools":["design"],"size":2}`,
		request: "GET /v1/groups/staff",
	},
	{
		name:    "group-replace",
		args:    "group create --replace staff --user ann --machine lab-*",
		answer:  groupAnswer,
		request: "PUT /v1/groups/staff",
	},
	{name: "group-add", args: "group add staff --user ann", answer: groupAnswer, request: "PATCH /v1/groups/staff"},
	{
		name:    "group-remove",
		args:    "group remove staff --user bob",
		answer:  groupAnswer,
		request: "PATCH /v1/groups/staff",
	},
	{name: "group-delete", args: "group delete staff", answer: groupAnswer, request: "DELETE /v1/groups/staff"},
	{
		name: "contract-list", args: "contract list", answer: `{"contracts":[` + commandtest.ContractAnswer + `]}`,
		request: "GET /v1/contracts",
	},
	{
		name:    "contract-show",
		args:    "contract show themis",
		answer:  commandtest.ContractAnswer,
		request: "GET /v1/contracts/themis",
	},
	{
		name: "contract-list-stale", args: "contract list --stale --min-index 7", answer: `{"contracts":[]}`,
		request: "GET /v1/contracts?consistency=stale&min_index=7",
		header:  map[string]string{"Licet-Node": "lyon", "Licet-Age-Ms": "1748"},
	},
	{
		name: "instance-list", args: "instance list --contract themis",
		answer: `{"instances":[` + commandtest.InstanceAnswer + `]}`, request: "GET /v1/instances?contract=themis",
	},
	{
		name:    "instance-show",
		args:    "instance show 1",
		answer:  commandtest.InstanceAnswer,
		request: "GET /v1/instances/1",
	},
	{
		name: "instance-create", args: "instance create themis bordeaux --allocate primary=10,extranet=5",
		answer: commandtest.InstanceAnswer, status: 201, request: "POST /v1/instances",
	},
	{
		name: "instance-create-dry-run", args: "instance create themis bordeaux --allocate primary=10 --dry-run",
		answer: commandtest.InstanceAnswer, request: "POST /v1/instances?dry_run=true",
		header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name: "instance-update", args: "instance update 1 --allocate primary=10 --request-id one -o wide",
		answer: commandtest.InstanceAnswer, request: "PATCH /v1/instances/1",
		header: map[string]string{"Licet-Repeated": "true"},
	},
	{
		name: "instance-delete", args: "instance delete 1",
		answer:  strings.Replace(commandtest.InstanceAnswer, "over_allocation", "removed", 1),
		request: "DELETE /v1/instances/1",
	},
	{
		name: "instance-forget-report", args: "instance forget-report 1", answer: commandtest.InstanceAnswer,
		request: "DELETE /v1/instances/1/report",
	},
	{
		name: "instance-replace-key", args: "instance replace-key 1", answer: commandtest.InstanceAnswer,
		request: "POST /v1/instances/1/key",
	},
	{
		name: "instance-key", args: "instance key 1", answer: `{"serial":1,"revision":2,"key":"licet-key-v1.a.b.c"}`,
		request: "GET /v1/instances/1/key",
	},
	{
		name: "instance-activate", args: "instance activate --key licet-key-v1.a.b.c --active primary=12",
		answer: commandtest.InstanceAnswer, request: "POST /v1/activations",
	},
	{
		name:    "cluster-members",
		args:    "cluster members",
		answer:  commandtest.MembersAnswer,
		request: "GET /v1/cluster/members",
	},
	{
		name:    "gossip-key-show",
		args:    "cluster gossip-key show",
		answer:  `{"members":[{"id":"bordeaux","answers":true,"key":"5f70bf18a086","other":"9f86d081884c","generation":4},{"id":"lyon","answers":true,"key":"5f70bf18a086","generation":3},{"id":"paris","answers":false}]}`,
		request: "GET /v1/cluster/gossip-key",
	},
	{
		name:    "gossip-key-rotate",
		args:    "cluster gossip-key rotate",
		answer:  `{"key":"9f86d081884c","generation":6,"reached":["bordeaux","lyon"],"missed":[{"id":"paris","reason":"connection refused"}]}`,
		request: "POST /v1/cluster/gossip-key/rotate",
	},
	{
		name:    "signing-key-show",
		args:    "cluster signing-key show",
		answer:  `{"keys":[{"id":"6a3803d5f059902a","state":"current"},{"id":"881c57196f63382c","state":"former"}],"members":[{"id":"lyon","answers":true,"current":true},{"id":"nice","answers":true,"current":false},{"id":"paris","answers":false,"current":false}]}`,
		request: "GET /v1/cluster/signing-key",
	},
	{
		name:    "signing-key-rotate",
		args:    "cluster signing-key rotate",
		answer:  `{"key":"6a3803d5f059902a","reached":["lyon"],"missed":[{"id":"paris","reason":"connection refused"}]}`,
		request: "POST /v1/cluster/signing-key/rotate",
	},
	{
		name: "signing-key-retire", args: "cluster signing-key retire 881c57196f63382c",
		answer:  `{"id":"881c57196f63382c","state":"retired"}`,
		request: "DELETE /v1/cluster/signing-key/881c57196f63382c",
	},
	{
		name:    "vendor-list",
		args:    "contract vendor list",
		request: "GET /v1/vendors",
		answer:  `{"vendors":[{"name":"first","keys":["9f86d081884c7d65"]},{"name":"north","keys":["6a3803d5f059902a"],"admitted":"2026-06-01T12:00:00Z","removed":"2026-07-01T12:00:00Z"}]}`,
	},
	{name: "customer-show", args: "customer show Bolt", request: "GET /v1/customers/Bolt", answer: suspendedCustomer},
	{
		name:    "customer-suspend",
		args:    "customer suspend Bolt",
		request: "POST /v1/customers/Bolt/suspend",
		answer:  suspendedCustomer,
	},
	{
		name:    "customer-resume",
		args:    "customer resume Bolt",
		request: "POST /v1/customers/Bolt/resume",
		answer:  `{"name":"Bolt Group"}`,
	},
	{
		name: "customer-resume-late", args: "customer resume Bolt --event-time 2026-03-01T08:00:00Z",
		request: "POST /v1/customers/Bolt/resume",
		answer:  `{"name":"Bolt","state":"suspended","event_time":"2026-03-02T08:00:00Z","event_ignored":true}`,
	},
	{
		name: "customer-remove", args: "customer remove Bolt", request: "DELETE /v1/customers/Bolt",
		answer: `{"name":"Bolt Group","tokens":2,"pools":["bolt"],"instances":1,"groups":3,` +
			`"remains":[{"kind":"history","what":"The history","why":"It is deleted after 90 days."}]}`,
	},
	{
		name: "vendor-rename", args: "contract vendor rename first themis", request: "PATCH /v1/vendors/first",
		answer: `{"name":"themis","keys":["9f86d081884c7d65"]}`,
	},
	{
		name:    "vendor-remove",
		args:    "contract vendor remove north",
		request: "DELETE /v1/vendors/north",
		answer:  `{"name":"north","keys":["6a3803d5f059902a"],"removed":"2026-07-01T12:00:00Z","contracts":2,"tokens":1}`,
	},
	{
		name:    "vendor-key-list",
		args:    "contract vendor key list",
		answer:  `{"vendor_keys":[{"id":"9f86d081884c7d65","pem":"-----BEGIN PUBLIC KEY-----\nVVVV\n-----END PUBLIC KEY-----\n","state":"revoked","revoked":"2026-09-02T08:00:00Z","revoked_by":"token-7","revoked_with":"9f86d081884c7d65"},{"id":"881c57196f63382c","pem":"-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n","state":"in_force","name":"desk","added":"2026-09-01T08:00:00Z","added_by":"token-7","added_with":"9f86d081884c7d65"}]}`,
		request: "GET /v1/vendor-keys",
	},
	{
		name: "mark-down", args: "cluster mark-down lyon", answer: `{"site":"lyon","leases":12,"seats":14}`,
		request: "POST /v1/sites/lyon/dark",
	},
	{
		name:    "lease-revoke-cut-off",
		args:    "lease revoke 7",
		answer:  `{"lease":7,"already":false,"waits_for":"lyon","ends_by":"2026-09-01T14:00:00Z"}`,
		request: "DELETE /v1/leases/7",
	},
	{
		name:    "set-clock",
		args:    "cluster set-clock",
		answer:  `{"from":"2027-09-01T08:00:00Z","to":"2026-09-01T08:00:00Z","contracts":["acme","globex"],"borrows":2}`,
		request: "POST /v1/cluster/clock",
	},
	{
		name: "set-clock-right", args: "cluster set-clock --forward",
		answer: `{"from":"2026-09-01T08:00:00Z","to":"2026-09-01T08:00:00Z"}`, request: "POST /v1/cluster/clock",
	},
	{name: "cluster-transfer", args: "cluster transfer --to lyon", status: 204, request: "POST /v1/cluster/transfer"},
	{name: "cluster-finalise", args: "cluster finalise", status: 204, request: "POST /v1/cluster/finalise"},
	{name: "cluster-remove", args: "cluster remove lyon", status: 204, request: "DELETE /v1/cluster/members/lyon"},
	{
		name: "cluster-join-token", args: "cluster join-token quimper --ttl 5m",
		answer:  `{"node":"quimper","token":"licet-join-v1.a.b.c","expires":"2026-09-01T09:00:00Z"}`,
		request: "POST /v1/cluster/join-tokens",
	},
	{
		name: "audit-list", args: "audit list --before 43 --limit 1 --outcome contract_exhausted",
		answer: `{"rows":[` + commandtest.AuditAnswer +
			`],"last":90,"chain":"00","oldest":50,"missing":[{"from":43,"to":44}],"previous":42,"next":42}`,
		request: "GET /v1/audit?before=43&limit=1&outcome=contract_exhausted",
		header:  map[string]string{"Licet-Node": "lyon"},
	},
	{name: "audit-show", args: "audit show 42", answer: commandtest.AuditAnswer, request: "GET /v1/audit/42"},
	{
		name: "token-bootstrap", args: "token bootstrap --name first",
		answer: strings.Replace(tokenAnswer, `"state"`, `"token":"licet_7_secret","state"`, 1), status: 201,
		request: "POST /v1/tokens/bootstrap",
	},
	{
		name: "token-create", args: "token create farm --role client --pools design --user ann --expires 2026-12-31",
		answer: strings.Replace(tokenAnswer, `"state"`, `"token":"licet_7_secret","state"`, 1), status: 201,
		request: "POST /v1/tokens",
	},
	{
		name: "token-create-dry-run", args: "token create farm --role site-operator --site lyon --dry-run",
		answer: tokenAnswer, request: "POST /v1/tokens?dry_run=true",
		header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name: "token-list",
		args: "token list",
		answer: `{"tokens":[{"id":1,"name":"first","role":"operator","created":"2026-09-01T08:00:00Z","used":"2026-09-02T08:00:00Z","state":"active"},` +
			tokenAnswer + `]}`,
		request: "GET /v1/tokens",
	},
	{name: "token-show", args: "token show 7", answer: tokenAnswer, request: "GET /v1/tokens/7"},
	{
		name: "token-self", args: "token self",
		answer: `{"kind":"token","actor":"token-7","role":"client","pools":["design"],"user":"ann","token":` +
			tokenAnswer + `}`, request: "GET /v1/tokens/self",
	},
	{name: "token-revoke", args: "token revoke 7", answer: tokenAnswer, request: "DELETE /v1/tokens/7"},
	{
		name:    "settings-show",
		args:    "settings show",
		answer:  `{"request_ttl_seconds":3600,"request_limit":250000,"request_bytes":268435456,"usage_hours":744,"usage_limit":250000,"warn_percent":80,"alarm_percent":95,"offline_hours":168,"retention_days":400,"pseudonym_days":90,"missed_per_thousand":10,"job_wait_minutes":30,"currency":"EUR","operator_address":"ops@acme.example"}`,
		request: "GET /v1/settings",
	},
	{
		name:    "settings-set",
		args:    "settings set request_limit=5000 -o wide",
		answer:  `{"request_ttl_seconds":3600,"request_limit":5000,"request_bytes":268435456,"usage_hours":744,"usage_limit":250000,"warn_percent":80,"alarm_percent":95,"offline_hours":168,"retention_days":400,"pseudonym_days":90,"missed_per_thousand":10,"job_wait_minutes":30,"currency":"EUR","operator_address":"ops@acme.example"}`,
		request: "PATCH /v1/settings",
	},
	{
		name: "pool-list", args: "pool list --contract themis", answer: `{"pools":[` + commandtest.PoolAnswer + `]}`,
		request: "GET /v1/pools?contract=themis",
	},
	{name: "pool-show", args: "pool show design", answer: commandtest.PoolAnswer, request: "GET /v1/pools/design"},
	{
		name: "pool-create",
		args: "pool create design --contract themis --size 10 --product cad=3,viewer --ride-out 0 --inactive",
		answer: `{"pool":` + commandtest.PoolAnswer +
			`,"deleted":false,"tickets":[],"tickets_total":0,"leases":[],"leases_total":0,"users":[],"users_total":0}`,
		status: 201, request: "POST /v1/pools?inactive=true",
	},
	{
		name: "pool-update-dry-run", args: "pool update design --size 10 --dry-run", answer: poolAndChange,
		request: "PUT /v1/pools/design?dry_run=true", header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{
		name:    "pool-activate",
		args:    "pool activate design",
		answer:  commandtest.ChangeAnswer,
		request: "POST /v1/pools/design/activate",
	},
	{
		name: "pool-delete", args: "pool delete design --force",
		answer:  strings.Replace(commandtest.ChangeAnswer, `"deleted":false`, `"deleted":true`, 1),
		request: "DELETE /v1/pools/design?force=true",
	},
	{name: "use", args: "use export --count 3 --user ann --client ws", answer: usesAnswer, request: "POST /v1/uses"},
	{
		name: "use-settle", args: "use export --settle secret --count 3",
		answer: usesAnswer, request: "POST /v1/uses/settle",
	},
	{
		name: "checkout", args: "checkout design cad --user ann@acme.example --client ws-17",
		answer: `{"lease":` + strings.TrimSuffix(commandtest.LeaseAnswer, "}") + `,"handle":"secret"}}`, status: 201,
		request: "POST /v1/checkouts",
	},
	{
		name: "explain", args: "explain design cad --user ann@acme.example --client ws-17 --groups a,b",
		answer: commandtest.ExplainAnswer, request: "POST /v1/checkouts/explain?users_token=true",
	},
	{
		name: "lease-list", args: "lease list --pool design --user ann@acme.example",
		answer:  `{"leases":[` + commandtest.LeaseAnswer + `]}`,
		request: "GET /v1/leases?pool=design&user=ann%40acme.example",
	},
	{name: "lease-show", args: "lease show 42", answer: commandtest.LeaseAnswer, request: "GET /v1/leases/42"},
	{
		name: "lease-renew", args: "lease renew 42 --ttl 600",
		answer:  `{"lease":42,"ttl":600,"renewals":3,"ends":"2026-09-01T08:10:00Z"}`,
		request: "POST /v1/leases/42/renew",
	},
	{
		name:    "checkin",
		args:    "checkin 42",
		answer:  `{"lease":42,"already":false}`,
		request: "POST /v1/leases/42/return",
	},
	{
		name: "lease-revoke", args: "lease revoke 42 --reason left", answer: `{"lease":42,"already":true}`,
		request: "DELETE /v1/leases/42?reason=left",
	},
	{
		name: "checkin-borrow", args: "checkin licet-borrow-v1.a.b.c", answer: `{"lease":42,"already":false}`,
		request: "POST /v1/borrows/return",
	},
	{
		name: "project-list", args: "lease project list tokens",
		answer:  `{"projects":[` + commandtest.ProjectAnswer + `]}`,
		request: "GET /v1/pools/tokens/projects",
	},
	{
		name: "project-convert", args: "lease project convert tokens bridge mono --lease 42",
		answer: commandtest.ProjectAnswer, request: "POST /v1/pools/tokens/projects/convert",
	},
	{
		name: "queue-list", args: "queue list design", answer: `{"tickets":[` + commandtest.TicketAnswer + `]}`,
		request: "GET /v1/pools/design/tickets",
	},
	{
		name:    "denials",
		args:    "denials --pool design --unserved",
		answer:  `{"total":1,"denials":[{"user":"ann","client":"ws","product":"cad","pool":"design","code":"pool_full","times":3,"last":"2026-09-01T08:00:00Z"}]}`,
		request: "GET /v1/denials?limit=1000&pool=design&unserved=true",
	},
	{name: "queue-show", args: "queue show 7", answer: commandtest.TicketAnswer, request: "GET /v1/tickets/7"},
	{
		name:    "queue-wait",
		args:    "queue wait 7 --for 2s",
		answer:  commandtest.TicketAnswer,
		request: "GET /v1/tickets/7?wait=2",
	},
	{name: "queue-top", args: "queue top 7", answer: commandtest.TicketAnswer, request: "POST /v1/tickets/7/front"},
	{name: "queue-keep", args: "queue keep 7", answer: commandtest.TicketAnswer, request: "POST /v1/tickets/7/keep"},
	{
		name: "queue-claim", args: "queue claim 7",
		answer: `{"lease":` + strings.TrimSuffix(commandtest.LeaseAnswer, "}") + `,"handle":"secret"}}`, status: 201,
		request: "POST /v1/tickets/7/claim",
	},
	{
		name:    "queue-leave",
		args:    "queue leave 7",
		answer:  `{"ticket":7,"already":false}`,
		request: "POST /v1/tickets/7/leave",
	},
	{
		name: "queue-leave-dry-run", args: "queue leave 7 --dry-run", answer: `{"ticket":7,"already":false}`,
		request: "POST /v1/tickets/7/leave?dry_run=true", header: map[string]string{"Licet-Dry-Run": "true"},
	},
	{name: "keys", args: "cluster keys", answer: commandtest.KeysAnswer, request: "GET /v1/keys"},
}

func TestTables(t *testing.T) {
	for _, tt := range slices.Concat(goldens, accountGoldens) {
		t.Run(tt.name, func(t *testing.T) {
			status := tt.status
			if status == 0 {
				status = 200
			}
			f := commandtest.NewFake(t, status, tt.answer)
			f.Header, f.ContentType = tt.header, cmp.Or(tt.kind, f.ContentType)
			got := run(t, append(commandtest.EnvironFor(f.Server), handleVariable), strings.Fields(tt.args)...)
			text := "$ licet " + tt.args + "\n" + got.Out + got.Err
			file := filepath.Join("testdata", "golden", tt.name+".txt")
			if *update {
				if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(file)
			if err != nil || text != string(want) || got.Code != command.ExitOK {
				t.Errorf("exit %d, %v\n%s\nwant\n%s", got.Code, err, text, want)
			}
			asJSON := run(
				t,
				append(commandtest.EnvironFor(f.Server), handleVariable),
				append(strings.Fields(strings.TrimSuffix(tt.args, " -o wide")), "-o", "json")...)
			if _, columns, read := strings.Cut(got.Err, "note: testdata/accounts.csv: "); read {
				columns, _, _ = strings.Cut(columns, "\n")
				tt.answer = withField(t, tt.answer, "columns", columns)
			}
			exact := strings.TrimSpace(tt.answer)
			if strings.TrimSuffix(asJSON.Out, "\n") != exact || asJSON.Err != "" || asJSON.Code != command.ExitOK {
				t.Errorf("as JSON: %+v", asJSON)
			}
			if !slices.Contains(f.Requests, tt.request) {
				t.Errorf("asked %v, want %s", f.Requests, tt.request)
			}
		})
	}
}

// withField adds a field to a JSON object, and sorts its fields.
func withField(t *testing.T, object, name, value string) string {
	t.Helper()
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(object), &fields); err != nil {
		t.Fatal(err)
	}
	fields[name] = json.RawMessage(strconv.Quote(value))
	whole, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return string(whole)
}

// A list of several pages is shown as one, also as JSON.
func TestPages(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.JSONHandler(map[string]string{
		"/v1/instances":                           `{"instances":[{"serial":1},{"serial":2}],"next":2}`,
		"/v1/instances?after=2":                   `{"instances":[{"serial":5,"new_field":[1]}],"next":5}`,
		"/v1/instances?after=5":                   `{"instances":[]}`,
		"/v1/contracts":                           `{"contracts":[{"id":"a"}],"next":"a"}`,
		"/v1/contracts?after=a":                   `{"contracts":[{"id":"b"}],"next":"a"}`,
		"/v1/contracts?after=a&consistency=stale": `{}`,
	})
	got := run(t, commandtest.EnvironFor(f.Server), "instance", "list", "-o", "json")
	want := `{"instances":[{"serial":1},{"serial":2},{"serial":5,"new_field":[1]}]}` + "\n"
	if got.Out != want || got.Code != command.ExitOK {
		t.Errorf("%+v, want %s", got, want)
	}
	got = run(t, commandtest.EnvironFor(f.Server), "contract", "list")
	if got.Code != command.ExitInternal || !strings.Contains(got.Err, "already read") {
		t.Errorf("list with a repeating cursor: got %+v, want exit 1 and 'already read'", got)
	}
}

func TestGroupImport(t *testing.T) {
	file := filepath.Join(t.TempDir(), "groups.yaml")
	if err := os.WriteFile(
		file,
		[]byte("groups: {staff: {users: [ann]}, lab: {machines: [lab-*]}}"),
		0o600,
	); err != nil {
		t.Fatal(err)
	}
	f := commandtest.NewFake(t, 200, groupAnswer)
	got := run(t, commandtest.EnvironFor(f.Server), "group", "import", file)
	want := []string{
		"GET /v1/groups/lab", "GET /v1/groups/staff", "PUT /v1/groups/lab?dry_run=true",
		"PUT /v1/groups/staff?dry_run=true", "PUT /v1/groups/lab", "PUT /v1/groups/staff",
	}
	if got.Code != command.ExitOK || !slices.Equal(f.Requests, want) {
		t.Errorf("%+v, asked %v", got, f.Requests)
	}
	got = run(t, commandtest.EnvironFor(f.Server), "group", "import", file, "-o", "json")
	var changes []any
	if err := json.Unmarshal([]byte(got.Out), &changes); err != nil || len(changes) != 2 {
		t.Errorf("with -o json, the output is %q, want a list of two changes", got.Out)
	}
}

const suspendedCustomer = `{"id":"Bolt","name":"Bolt Group","state":"suspended","state_since":"2026-07-01T12:00:00Z",` +
	`"vendor_contact":"billing@north.example","contact_address":"it@bolt.example","due":"2027-01-01T00:00:00Z",` +
	`"contract":"bolt","seats":5,"used":2,"refusals":3,"open_requests":1}`
