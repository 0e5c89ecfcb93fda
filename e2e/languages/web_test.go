//go:build suites

package languages

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// webLanguages call the guide's examples with two arguments: "welcome" and a user, or an action and its JSON.
var webLanguages = map[string]struct{ interpreter, ending, caller string }{
	"python": {"/usr/bin/python3", "py", `
import sys
action, given = sys.argv[1:]
print(welcome(given) if action == "welcome" else licet(action, **json.loads(given)).get("message"))`},
	"js": {"/usr/bin/node", "mjs", `
const [action, given] = process.argv.slice(2);
console.log(action === 'welcome' ? await welcome(given) : (await licet(action, JSON.parse(given))).message);`},
	"php": {"/usr/bin/php", "php", `
[, $action, $given] = $argv;
echo $action === 'welcome' ? welcome($given) : licet($action, json_decode($given, true))['message'] ?? '';`},
}

// wiki is a hosted customer's installation, with one web worker in each language.
type wiki struct {
	*Cluster
	seat, data, socket string
	service            *Process
}

func newWiki(t *testing.T) *wiki {
	t.Helper()
	w := &wiki{Cluster: StartCluster(t, Setup{}), seat: SeatProgram(t), data: t.TempDir()}
	w.socket = filepath.Join(w.data, "licet.sock")
	for _, s := range MustReadPage(t, "docs/applications.md") {
		for _, f := range s.Fences {
			language, isExample := webLanguages[f.Language]
			if !isExample {
				continue
			}
			if n := len(strings.FieldsFunc(f.Text, func(r rune) bool { return r == '\n' })); n > 20 {
				t.Errorf("%s has %d lines of code, want at most 20", f, n)
			}
			w.Write("wiki."+language.ending, f.Text+language.caller)
		}
	}
	return w
}

func (w *wiki) order(terms string, flags ...string) {
	w.T.Helper()
	binding := regexp.MustCompile(`cluster_key: .*`).FindString(w.Fails(0, "cluster", "keys"))
	contract := w.Sign(fmt.Sprintf("{customer: Acme, email: it@acme.example, start: 2026-01-01, expiry: never, "+
		"application: wiki, %s, %s}", terms, binding))
	w.Fails(0, append([]string{"customer", "add", w.Write("order", contract)}, flags...)...)
}

func (w *wiki) asCustomer(line string) {
	w.T.Helper()
	w.Fails(0, append(strings.Fields(line), "--token-file", w.Path("acme.token"))...)
}

func (w *wiki) command(flags []string) (args []string, env string) {
	args = []string{"serve", "--public-key", w.Path("vendor.pub"), "--dir", w.data}
	return slices.Concat(args, flags), "LICET_CONNECTION=" + w.Path("wiki.licet")
}

// serve starts the service, and returns where it listens.
func (w *wiki) serve(flags ...string) (address string) {
	w.T.Helper()
	log, err := os.Create(w.Path("service.txt"))
	if err != nil {
		w.T.Fatal(err)
	}
	defer log.Close()
	args, env := w.command(flags)
	c := exec.Command(w.seat, args...)
	c.Stderr = log
	if w.service, err = StartProcess("license service", c, env); err != nil {
		w.T.Fatal(err)
	}
	w.T.Cleanup(w.service.KillAndWait)
	Eventually(w.T, "the service listens", func() error {
		said, _ := os.ReadFile(log.Name())
		found := regexp.MustCompile(`is listening on (.*)\.\n`).FindSubmatch(said)
		if found == nil {
			return fmt.Errorf("it says %q", said)
		}
		address = string(found[1])
		return nil
	})
	return address
}

func (w *wiki) doesNotStart(status int, want string, flags ...string) {
	w.T.Helper()
	args, env := w.command(flags)
	if code, _, said := RunBy(w.T, w.seat, []string{env}, args...); code != status || !strings.Contains(said, want) {
		w.T.Errorf("%v: got status %d and %q, want %d and %q", flags, code, said, status, want)
	}
}

// each sends a request from every language.
func (w *wiki) each(action, given string, allowed bool, want string) {
	w.T.Helper()
	for name, x := range webLanguages {
		env := []string{"LICENSE_SOCKET=" + w.socket}
		code, out, errs := RunBy(w.T, x.interpreter, env, w.Path("wiki."+x.ending), action, given)
		if (code == 0) != allowed || !strings.Contains(out+errs, want) {
			w.T.Fatalf("%s, %s %s: want allowed=%t and %q, got:\n%s%s", name, action, given, allowed, want, out, errs)
		}
	}
}

func (w *wiki) wantMode(want os.FileMode) {
	w.T.Helper()
	if info, err := os.Stat(w.socket); err != nil || info.Mode().Perm() != want {
		w.T.Errorf("the socket is %v, %v; want the mode %v", info, err, want)
	}
}

// I7, I11, I12: the examples of docs/applications.md, from a trial to an outage.
func TestWebApplications(t *testing.T) {
	t.Parallel()
	w := newWiki(t)
	w.order("id: trial, revision: 1, trial_days: 30, users: {primary: 1}", "--out", w.Path("acme.token"))
	w.asCustomer("instance create trial wiki --allocate 1")
	w.asCustomer("token create wiki --role instance --instance wiki --connection " + w.Path("wiki.licet"))
	w.serve()
	w.wantMode(0o600)
	w.doesNotStart(2, "already listening")
	w.each("add", `{"user": "Zoë", "area": "primary"}`, true, "")
	w.each("welcome", "zoë", true, "trial edition (primary)")
	w.each("welcome", "bob", false, "You have no account")
	w.each("login", `{"name": "zoë"}`, false, `"name" is not expected`)

	t.Log("a purchase, and a full area")
	w.order("id: paid, revision: 1, users: {primary: 1, guests: 2}, values: {edition: pro}", "--existing")
	w.each("renew", "{}", true, "guests: 2 of 2 left")
	w.each("add", `{"user": "bob", "area": "guests"}`, true, "")
	w.each("add", `{"user": "cid", "area": "guests"}`, true, "")
	w.each("add", `{"user": "dan", "area": "guests"}`, false, "2 of 2")

	t.Log("a reduction")
	w.order("id: paid, revision: 2, users: {primary: 1, guests: 1}, values: {edition: pro}", "--existing")
	w.each("renew", "{}", true, "guests: 1 user must be blocked")
	w.each("welcome", "cid", true, "pro edition (guests)")
	w.each("remove", `{"user": "cid"}`, true, "")
	logins := func() {
		t.Helper()
		w.each("welcome", " ZOE\u0308", true, "pro edition (primary)")
		w.each("welcome", "bob", true, "pro edition (guests)")
		w.each("welcome", "cid", false, "Please ask your administrator")
	}
	logins()

	t.Log("an outage, and a crash of the service")
	w.Kill(w.Nodes...)
	logins()
	w.service.KillAndWait()
	w.each("welcome", "bob", false, "")
	w.serve("--timeout", "100ms", "--socket", w.socket, "--group", fmt.Sprint(os.Getgid()))
	w.wantMode(0o660)
	logins()
	w.each("status", "{}", true, "could not be renewed")
	w.each("add", `{"user": "dan", "area": "primary"}`, false, "No license server responded")
	if err := w.service.Signal(syscall.SIGTERM); err != nil || w.service.ExitCode() != 0 {
		t.Errorf("after SIGTERM: %v and status %d, want status 0", err, w.service.ExitCode())
	}
	w.onLoopback()

	t.Log("a damaged permit")
	permit := filepath.Join(w.data, "permit.json")
	saved, _ := os.ReadFile(permit)
	if err := os.WriteFile(permit, []byte(strings.Replace(string(saved), `"bob"`, `"cid"`, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	w.doesNotStart(6, "the list of users was altered", "--timeout", "100ms")
	w.each("welcome", "cid", false, "")
}

func (w *wiki) onLoopback() {
	const secret = "0123456789abcdef"
	file := w.Write("secret", secret+"\n")
	w.doesNotStart(2, "another kind of file", "--socket", file)
	w.doesNotStart(2, "need each other", "--listen", "127.0.0.1:0")
	w.doesNotStart(2, "not a loopback address", "--listen", "0.0.0.0:0", "--secret-file", w.Write("short", "abc"))
	w.doesNotStart(2, "needs at least 16", "--listen", "127.0.0.1:0", "--secret-file", w.Path("short"))
	url := "http://" + w.serve("--timeout", "100ms", "--listen", "127.0.0.1:0", "--secret-file", file) + "/v1/login"
	for sent, want := range map[string]int{secret: 200, secret + "0": 401, "": 401} {
		if got := MustAsk(w.T, "POST", url, `{"user": "bob"}`, "Authorization: Bearer "+sent); got.Status != want {
			w.T.Errorf("with the secret %q: %s, want status %d", sent, got, want)
		}
	}
	w.service.KillAndWait()
}
