// Package commandtest runs commands inside a test's process, and provides fake nodes and sample files.
// It is not a stable API.
package commandtest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/binary"
	"io"
	"mime/quotedprintable"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
)

// Run runs a program with an environment, arguments and an empty input.
type Run func(t *testing.T, environ []string, args ...string) Result

// Result is the exit code and the output of a command.
type Result struct {
	Code     int
	Out, Err string
}

// ProgramRunner returns a function that runs the given program. It also checks each error with [AdviceFaults].
func ProgramRunner(p command.Program) Run {
	return func(t *testing.T, environ []string, args ...string) Result {
		t.Helper()
		var out, err bytes.Buffer
		code := p.Run(t.Context(), append([]string{"licet"}, args...), command.Streams{
			In:      strings.NewReader(""),
			Out:     &out,
			Err:     &err,
			Environ: environ,
		})
		for _, fault := range AdviceFaults(p, args, out.String()+err.String()) {
			t.Errorf("licet %.200s: %s", strings.Join(args, " "), fault)
		}
		return Result{code, out.String(), err.String()}
	}
}

// CommandRunner returns a function that runs a program with only the given commands. Calling any other command fails
// the test, so that "no such command" can't be mistaken for an expected usage error.
func CommandRunner(commands ...func() *cli.Command) Run {
	run := ProgramRunner(command.Program{Commands: commands})
	return func(t *testing.T, environ []string, args ...string) Result {
		t.Helper()
		got := run(t, environ, args...)
		if strings.Contains(got.Err, "licet: there is no command") {
			t.Fatalf("the test called a command that its program lacks: %s", got.Err)
		}
		return got
	}
}

// Want runs a command, and checks its exit code and that its output contains a text.
func (run Run) Want(t *testing.T, code int, part string, args ...string) Result {
	t.Helper()
	got := run(t, nil, args...)
	if got.Code != code || !strings.Contains(got.Out+got.Err, part) {
		t.Errorf("licet %s: %+v, want exit %d and %q", strings.Join(args, " "), got, code, part)
	}
	return got
}

// Sample JSON responses of the API, for fake nodes to return. The golden files record how commands print them.
const (
	ContractAnswer = `{"id":"themis","revision":2,"customer":"ACME SARL","email":"licenses@acme.example","start":"2026-01-01T00:00:00Z","expiry":"2027-01-01T00:00:00Z","grace_days":14,"ends":"2027-01-15T00:00:00Z","ended":false,"over_allocated":true,"areas":{"primary":{"max":20,"allocated":25,"free":0,"over":5},"extranet":{"max":10,"allocated":0,"free":10,"over":0}},"products":{"editor":{"model":"floating","quantity":10,"overdraft":2}},"vendor_key":"9f86d081884c7d65","document":"licet-contract-v1.x.y.z"}`
	InstanceAnswer = `{"serial":1,"contract":"themis","name":"bordeaux","note":"paid by sales","state":"over_allocation","areas":{"primary":{"allocation":10,"active":12,"must_remove":2},"extranet":{"allocation":5,"must_remove":0}},"key_revision":2,"key":"licet-key-v1.a.b.c","expiry":"2027-01-01T00:00:00Z","grace_days":14,"ends":"2027-01-15T00:00:00Z","created":"2026-09-01T08:01:00Z","activated":"2026-09-01T08:05:00Z","activated_revision":2}`
	MembersAnswer  = `{"leader":"lyon","members":[{"id":"bordeaux","site":"bordeaux","address":"127.0.0.1:7101","http":"http://127.0.0.1:7001","version":"0.1.0","voter":true,"leader":false,"healthy":true,"last_contact_ms":12,"index":1742},{"id":"lyon","address":"127.0.0.1:7102","voter":true,"leader":true,"healthy":true,"last_contact_ms":0,"index":1742},{"id":"nice","address":"127.0.0.1:7104","voter":false,"leader":false,"healthy":false},{"id":"quimper","address":"127.0.0.1:7105","voter":false,"replica":true,"leader":false,"healthy":true,"last_contact_ms":9,"index":1742}]}`
	AuditAnswer    = `{"seq":42,"index":1742,"time":"2026-06-01T12:00:00Z","actor":"operator","request_id":"01J9ZQ4T3M8Y6V0R5W2K7C1XBN","kind":"create_instance","subject":{"contract":"acme-2026","name":"lyon","allocation":[{"name":"primary","n":"5"}]},"outcome":"contract_exhausted","detail":"Contract acme-2026, area primary: 5 asked, 0 free (30 of 30 allocated).","next":"Ask for at most 0, reduce or remove another instance, or ask the vendor for more.","facts":{"allocated":30,"area":"primary","asked":5,"contract":"acme-2026","free":0,"max":30},"chain":"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08","source":"file"}`
	KeysAnswer     = `{"cluster":"01J9ZQ4T3M8Y6V0R5W2K7C1XBN","vendor_keys":[{"id":"9f86d081884c7d65","pem":"-----BEGIN PUBLIC KEY-----\nVVVV\n-----END PUBLIC KEY-----\n"}],"signing_keys":[{"id":"881c57196f63382c","pem":"-----BEGIN PUBLIC KEY-----\nSSSS\n-----END PUBLIC KEY-----\n"}]}`
	PoolAnswer     = `{"definition":{"note":"for the lab","name":"design","contract":"themis","size":10,"valid_until":"2026-12-01T00:00:00Z","products":{"cad":{"cap":3,"max_checkout_days":7,"low_water":1,"restriction":{"include_domains":["acme.example"]},"reservations":[{"name":"managers","seats":1,"users":["chief@acme.example"],"groups":["managers"]}]},"viewer":{}},"restriction":{"exclude_domains":["x.example"],"include_emails":["a@x.example"]},"ttl_min":30,"ttl_max":86400,"ttl_default":300,"queue_limit":100,"offer_ttl":60,"ticket_ttl":120},"revision":1742,"state":"active","created":"2026-09-01T08:00:00Z","ends":"2026-12-01T00:00:00Z","use":{"used":4,"offered":1,"waiting":2,"free":6,"products":{"cad":{"used":3,"offered":1,"borrowed":1,"waiting":2,"free":0,"none_free":"offered"},"viewer":{"free":6,"used":1,"offered":0,"borrowed":0,"waiting":0}}}}`
	ChangeAnswer   = `{"pool":` + PoolAnswer + `,"deleted":false,"tickets":[3,4],"tickets_total":2,"leases":[7],"leases_total":1,"users":["bob@x.example"],"users_total":1}`
	LeaseAnswer    = `{"id":42,"pool":"design","product":"cad","user":"ann@acme.example","client":"ws-17","count":1,"reservation":"managers","reserved":1,"ttl":300,"since":"2026-09-01T08:00:00Z","ends":"2026-09-01T08:05:00Z","borrow":false,"lingering":false,"renewals":2}`
	TicketAnswer   = `{"id":7,"pool":"design","product":"cad","user":"bob@acme.example","client":"ws-18","count":1,"state":"waiting","position":2,"ahead":1,"estimated_wait":80,"since":"2026-09-01T08:00:00Z","ends":"2026-09-01T08:02:00Z"}`
	ExplainAnswer  = `{"granted":false,"conditions":[{"name":"pool","outcome":"holds"},{"name":"active","outcome":"fails","code":"pool_inactive","detail":"Pool design is not active.","facts":{"pool":"design"}},{"name":"seats","outcome":"not_checked"}]}`
	ProjectAnswer  = `{"pool":"tokens","project":"the bridge","product":"team","connections":4,"since":"2026-09-01T08:00:00Z"}`
)

// CheckExamples fails unless each verb's help has an example, and each example has the right flags
// and enough arguments.
func CheckExamples(t *testing.T, program command.Program) {
	t.Helper()
	app := program.App(command.Streams{})
	command.Walk(app.Commands, func(name string, _ *cli.Command) {
		run := ProgramRunner(program)
		page := run(t, nil, strings.Fields("help "+name)...)
		if !strings.Contains(page.Out, "\nExamples:\n") {
			t.Errorf("the help of %s has no example: %+v", name, page)
		}
	})
	var calls []string
	for _, example := range program.ParsedExamples() {
		calls = append(calls, strings.Split(example.Call, " && licet ")...)
	}
	for _, line := range calls {
		call, _, _ := strings.Cut(line, " > ")
		arranged, err := command.Arrange(app, shellWords(call))
		// Arrange puts the command's name and flags before "--", and its arguments after.
		dashes := slices.Index(arranged, "--")
		if err != nil || dashes < 0 {
			t.Errorf("%s: %v", line, err)
			continue
		}
		path := slices.DeleteFunc(slices.Clone(arranged[:dashes]), func(word string) bool { return word[0] == '-' })
		if !strings.HasPrefix(call, strings.Join(path, " ")) {
			t.Errorf("%s doesn't use the command's full name", line)
		}
		argumentCount := len(arranged) - dashes - 1
		if usage := command.Find(app, path...).ArgsUsage; !matchesUsage(usage, argumentCount) {
			t.Errorf("%s doesn't have the arguments %s", line, usage)
		}
	}
}

// shellWords splits a line at the spaces outside double quotes.
func shellWords(line string) (words []string) {
	for i, part := range strings.Split(line, `"`) {
		insideQuotes := i%2 == 1
		if insideQuotes {
			words = append(words, part)
		} else {
			words = append(words, strings.Fields(part)...)
		}
	}
	return words
}

// matchesUsage reports whether a number of arguments is valid for a usage such as "[POOL] PRODUCT".
func matchesUsage(usage string, arguments int) bool {
	maximum := len(strings.Fields(usage))
	optional := strings.Count(" "+usage, " [")
	minimum := maximum - optional
	repeatable := strings.Contains(usage, "...")
	return arguments >= minimum && (arguments <= maximum || repeatable)
}

// UnreachableAddress is an address at which nothing listens. The system never assigns port 1 to a listener on port 0.
const UnreachableAddress = "127.0.0.1:1"

// JSONHandler returns a handler that serves fixed JSON by request URI (path and query), and 404 for other URIs.
func JSONHandler(pages map[string]string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page, known := pages[r.URL.RequestURI()]
		w.Header().Set("Content-Type", "application/json")
		if !known {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusNotFound)
			page = `{"status":404,"code":"route_not_found","detail":"The test has no such page."}`
		}
		_, _ = io.WriteString(w, page)
	})
}

// EnvironFor returns the environment variables that point a command at a test server.
func EnvironFor(s *httptest.Server) []string {
	return []string{"LICET_ENDPOINTS=" + s.URL, "LICET_TOKEN=secret", "LICET_TIMEOUT=5s"}
}

// Fake is a node that sends the same response to every request, and records the requests.
type Fake struct {
	*httptest.Server
	// The response.
	status            int
	ContentType, Body string
	Header            map[string]string
	// The method and URI, the body and the Idempotency-Key of each request.
	Requests   []string
	Bodies     []string
	RequestIDs []string
	// Token is the Authorization header of the last request.
	Token string
}

// NewFake starts a fake node, and stops it when the test ends.
func NewFake(t *testing.T, status int, body string) *Fake {
	t.Helper()
	f := &Fake{status: status, Body: body, ContentType: "application/json"}
	if status >= 400 {
		f.ContentType = "application/problem+json"
	}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body)
		f.Requests = append(f.Requests, r.Method+" "+r.URL.RequestURI())
		f.Bodies = append(f.Bodies, string(text))
		f.Token = r.Header.Get("Authorization")
		f.RequestIDs = append(f.RequestIDs, r.Header.Get("Idempotency-Key"))
		w.Header().Set("Idempotency-Key", r.Header.Get("Idempotency-Key"))
		for name, value := range f.Header {
			w.Header().Set(name, value)
		}
		if f.status != http.StatusNoContent {
			w.Header().Set("Content-Type", f.ContentType)
		}
		w.WriteHeader(f.status)
		_, _ = io.WriteString(w, f.Body)
	}))
	t.Cleanup(f.Close)
	return f
}

// QueueHandler returns a handler that queues every checkout. The ticket waits for the given number of polls, and is
// then offered a seat.
func QueueHandler(polls int) http.Handler {
	var mu sync.Mutex
	ticket := strings.TrimSuffix(TicketAnswer, "}")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		answer := TicketAnswer
		status := http.StatusOK
		switch r.Method + " " + r.URL.Path {
		case "POST /v1/checkouts":
			answer = `{"ticket":` + ticket + `,"handle":"secret"}}`
			status = http.StatusAccepted
		case "GET /v1/pools/design":
			answer = PoolAnswer
		case "GET /v1/tickets/7":
			polls--
			if polls < 0 {
				answer = strings.Replace(TicketAnswer, "waiting", "offered", 1)
			}
		case "POST /v1/tickets/7/claim":
			answer = `{"lease":` + strings.TrimSuffix(LeaseAnswer, "}") + `,"handle":"secret"}}`
			status = http.StatusCreated
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	})
}

// ContractYAML is a valid contract file.
const ContractYAML = `id: themis
revision: 2
customer: ACME SARL
email: licenses@acme.example
start: 2026-01-01
expiry: 2026-12-31
grace_days: 14
users: {primary: 30}
products:
  editor: {model: floating, quantity: 10, overdraft: 2}
`

// WriteFile writes a file.
func WriteFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// FileMode returns a file's permission bits.
func FileMode(t *testing.T, name string) os.FileMode {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}

// FileEncodings convert a text to the encodings and line endings in which editors and shells save files.
var FileEncodings = map[string]func(clean string) string{
	"by Notepad":                func(s string) string { return "\ufeff" + crlf(s) },
	"with CR LF":                crlf,
	"with CR":                   func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
	"without the last line end": func(s string) string { return strings.TrimRight(s, "\n") },
	"by PowerShell":             func(s string) string { return encodeUTF16(binary.LittleEndian, "\ufeff"+crlf(s)) },
	"in UTF-16BE":               func(s string) string { return encodeUTF16(binary.BigEndian, "\ufeff"+s) },
}

// MailFormats alter a text as mail programs do, to test that keys and documents survive being mailed.
var MailFormats = map[string]func(clean string) string{
	"quoted": func(s string) string {
		return "Ann wrote:\n" + PrefixLines(WrapLines(s), "> ") + "-- \nAnn\n"
	},
	"indented":         func(s string) string { return PrefixLines(WrapLines(s), "\t") },
	"with hard spaces": func(s string) string { return PrefixLines(WrapLines(s), "\u00a0 ") },
	"in quoted-printable": func(s string) string {
		var b strings.Builder
		w := quotedprintable.NewWriter(&b)
		_, _ = io.WriteString(w, crlf(s)) // it goes to memory
		_ = w.Close()
		return b.String()
	},
	"quoted, by PowerShell": func(s string) string {
		quoted := PrefixLines(WrapLines(s), ">> ")
		return encodeUTF16(binary.LittleEndian, "\ufeff"+crlf(quoted))
	},
}

func crlf(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

// PrefixLines puts a prefix before each line.
func PrefixLines(text, prefix string) string {
	return prefix + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n"+prefix) + "\n"
}

// WrapLines breaks lines after 60 characters.
func WrapLines(text string) string {
	return regexp.MustCompile(`[^\n]{60}`).ReplaceAllString(text, "$0\n")
}

func encodeUTF16(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

// KeyPair generates a vendor's keys in the directory "pair". The program must have `licet vendor`.
func (run Run) KeyPair(t *testing.T) (key ed25519.PrivateKey, public string) {
	t.Helper()
	run.Want(t, command.ExitOK, "", "vendor", "keygen", "--dir", "pair")
	text, err := os.ReadFile("pair/vendor.key")
	if err != nil {
		t.Fatal(err)
	}
	private, err := signed.ParsePrivateKey(text)
	if err != nil {
		t.Fatal(err)
	}
	text, err = os.ReadFile("pair/vendor.pub")
	if err != nil {
		t.Fatal(err)
	}
	return private, string(text)
}

// CheckReleasedCommands fails unless the program has each command and flag that the manual of the latest release
// shows. testdata/commands.txt has one line for each command: its name, a colon, and its flags. A flag that takes a
// value ends in "=".
func CheckReleasedCommands(t *testing.T, program command.Program) {
	t.Helper()
	text, err := os.ReadFile("testdata/commands.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		name, flags, _ := strings.Cut(strings.TrimSpace(line), ":")
		app := program.App(command.Streams{})
		words := strings.Fields(name)[1:] // without the program's name
		c, err := command.ResolveCommand(app, words...)
		if err != nil {
			t.Errorf("%s is gone: %v", name, err)
			continue
		}
		if c == nil { // the line is about the program itself
			c = &cli.Command{Flags: app.Flags}
		}
		for flag := range strings.FieldsSeq(flags) {
			if !hasFlag(c.Flags, flag) {
				t.Errorf("%s: %s is gone, or takes a value where it did not", name, flag)
			}
		}
	}
}

func hasFlag(list []cli.Flag, want string) bool {
	name, wantsValue := strings.CutSuffix(strings.TrimLeft(want, "-"), "=")
	for _, f := range list {
		documented, ok := f.(cli.DocGenerationFlag)
		takesValue := ok && documented.TakesValue()
		if slices.Contains(f.Names(), name) && takesValue == wantsValue {
			return true
		}
	}
	return false
}
