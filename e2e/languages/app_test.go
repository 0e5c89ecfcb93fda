//go:build suites

package languages

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// application is one language's application in one trial, with a pool of one seat for itself.
//
// It reads six lines: pool, user, vendor key, connection file, program and SHA-256. Then it obeys
// commands, and prints what it hears of its seat:
//
//	take, wait, cancel  take a seat; queue for it; queue, and cancel at the first callback
//	check, value, cut, active, close, borrow, return
//	activate, contract  borrow for as long as is allowed; say whether it is a trial, and its end
//	start               activate, and hold the seat
//	move                move the seat here; the next line names the other host, or is empty
//	write-request       activate by file; the next lines are the file, and a host as for move
//	load-response, write-return  the other steps; the next line is the file
//	spend               use 3 of "export", reserve 5, settle 2 and read the balance (Java and C# read four more lines)
//	spawn               start another program, which lives on
//	catch               survive Ctrl-C
//	fork                fork a process that checks its seat, closes it and ends
//	worker              fork a process that checks its seat until that is lost
//	daemon              go on in a forked process, and end this one
//	settings            set all other settings, for the next take
//	typo                for the next take: a mistyped license key
//	rig-b, three        for the next take: name this resource and a job; ask for any three
//	resources           list the seat's shared resources, each as NUMBER/NAME/ADDRESS;
//	reopen, inspect     close all descriptors and open others; say whether those are intact
//	server              fork a process that reopens, uses and closes its seat, and inspects
//	drop, no-temp       forget the seat, and list the warnings; have no directory for temporary files (Python)
//	deaf, listen        take a seat without handlers; add one for notices (C#)
//	blocking            give a coroutine function to the seat that blocks (asyncio)
//	quit                queue, and stop the event loop at the first callback (asyncio), or stop reading (Node)
//	block, loop         compute until the file in the next line exists; compute between checks for ever (Node)
//	mistype             for the next take: misspell the option for the vendor key (Node)
type application struct {
	*language
	*Process
	t *testing.T
	o *languageOffice
	// The six lines. A trial may change them before the first command.
	pool, user, key, connection, seatProgram, sha256 string
	// env is added to its environment.
	env []string
	// together runs a function once, when the applications of all languages have come to it.
	together func(func())
	// releaseStartSlot lets the next application start. Only the first call has an effect.
	releaseStartSlot func()

	input io.WriteCloser
	mu    sync.Mutex
	// heard has the lines that no trial has expected yet, and log the whole talk.
	heard, log []string
}

// userEnv gives the application a user directory of its own. In a shared one, a hundred applications would verify each
// other's seats after every change, and starve the nodes.
func (a *application) userEnv() []string {
	return append(slices.Clone(a.o.env), "XDG_CONFIG_HOME="+a.o.Dir+"/config-"+a.pool)
}

// launch starts a program, and collects the lines that it prints.
func (a *application) launch(command []string, env ...string) {
	a.t.Helper()
	// Pipes of our own, since forked processes outlive the one that exec.Cmd knows.
	stdin, input, err1 := os.Pipe()
	output, stdout, err2 := os.Pipe()
	if err := errors.Join(err1, err2); err != nil {
		a.t.Fatal(err)
	}
	defer stdin.Close()
	defer stdout.Close()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = a.o.Dir, stdin, stdout, stdout
	p, err := StartProcess(a.pool, cmd, slices.Concat(a.userEnv(), env, []string{a.mark()})...)
	if err != nil {
		a.t.Fatal(err)
	}
	a.Process, a.input = p, input
	go func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			line := strings.TrimSpace(lines.Text())
			a.mu.Lock()
			a.heard, a.log = append(a.heard, line), append(a.log, "< "+line)
			a.mu.Unlock()
		}
	}()
	a.t.Cleanup(func() {
		a.killProcesses()
		p.KillAndWait()
		input.Close()
		output.Close()
	})
}

// killProcesses kills the application and the programs that it started. It spares two programs of Wine, which inherit
// the application's mark and exit by themselves:
//   - explorer.exe, the desktop, serves all applications.
//   - conhost.exe is the console of licet-seat.exe. If both die at once, the server of Wine 8 reads freed memory and
//     may crash. All other Windows applications then hang, or exit with status 0.
func (a *application) killProcesses() {
	all := a.pids("")
	spared := slices.Concat(a.pids("explorer.exe"), a.pids("conhost.exe"))
	for _, pid := range all {
		if !slices.Contains(spared, pid) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

// mark stands in the environment of this application's processes, and of no others.
func (a *application) mark() string { return "TRIAL=" + a.o.Dir + "/" + a.pool }

// pids returns the application's processes that have a text in their command line.
func (a *application) pids(text string) []int {
	var pids []int
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		command, _ := os.ReadFile(dir + "/cmdline")
		if !bytes.Contains(command, []byte(text)) {
			continue
		}
		if env, _ := os.ReadFile(dir + "/environ"); bytes.Contains(env, []byte(a.mark()+"\x00")) {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			pids = append(pids, pid)
		}
	}
	return pids
}

// child returns the process of licet-seat.
func (a *application) child() int {
	a.t.Helper()
	pids := a.pids("keep\x001")
	if len(pids) != 1 {
		a.t.Fatalf("the children are %v", pids)
	}
	return pids[0]
}

func (a *application) send(s syscall.Signal, pids ...int) {
	a.t.Helper()
	for _, pid := range pids {
		if err := syscall.Kill(pid, s); err != nil {
			a.t.Fatal(err)
		}
	}
}

// gone waits until a process has ended and is no zombie. Wine's processes are not its children.
func (a *application) gone(pid int) {
	a.t.Helper()
	Eventually(a.t, "the child is gone", func() error {
		if syscall.Kill(pid, 0) == nil && !(a.windows && Zombie(pid)) {
			return fmt.Errorf("process %d is there; a zombie: %v", pid, Zombie(pid))
		}
		return nil
	})
}

// do gives a command, and expects lines.
func (a *application) do(command string, lines ...string) {
	a.t.Helper()
	if a.Process == nil {
		a.launch(a.trial, a.env...)
		fmt.Fprintln(a.input, strings.Join([]string{a.pool, a.user, a.key, a.path(a.connection), a.path(a.seatProgram), a.sha256}, "\n"))
	}
	a.mu.Lock()
	a.log = append(a.log, "> "+command)
	a.mu.Unlock()
	fmt.Fprintln(a.input, command)
	for _, line := range lines {
		a.expect(line)
	}
}

// expect waits for a line that begins with a text, and returns the rest of it.
func (a *application) expect(begin string) (rest string) {
	a.t.Helper()
	Eventually(a.t, "the application says "+begin, func() error {
		a.mu.Lock()
		defer a.mu.Unlock()
		i := slices.IndexFunc(a.heard, func(line string) bool { return strings.HasPrefix(line, begin) })
		if i < 0 {
			if slices.ContainsFunc(a.heard, func(line string) bool { return strings.HasPrefix(line, "error") }) {
				a.t.Fatalf("an error came instead of %q", begin)
			}
			return errors.New("it has not")
		}
		rest = strings.TrimPrefix(a.heard[i], begin)
		a.heard = slices.Delete(a.heard, i, i+1)
		return nil
	})
	a.releaseStartSlot()
	// Every error and loss has a message and advice.
	if parts := strings.Split(rest, "|"); len(parts) == 3 && (parts[1] == "" || parts[2] == "") {
		a.t.Errorf("%s%s lacks its message or advice", begin, rest)
	}
	return rest
}

// forget drops lines that may come, but need not.
func (a *application) forget(begins ...string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, begin := range begins {
		a.heard = slices.DeleteFunc(a.heard, func(line string) bool { return strings.HasPrefix(line, begin) })
	}
}

// finish fails if the application said something that the trial did not expect.
func (a *application) finish() {
	a.forget("waiting")
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.heard) > 0 {
		a.t.Errorf("the application also said %q", a.heard)
	}
	if a.t.Failed() {
		if a.Process != nil && !a.Alive() {
			a.t.Logf("the application has ended: %v", a.Cmd.ProcessState)
		}
		if a.windows && !a.o.wineProcess.Alive() {
			a.t.Log("Wine's server has ended, which breaks all Windows applications; its log is at the end of the test")
		}
		a.t.Log("\n" + strings.Join(a.log, "\n"))
	}
}

// leases waits until the pool has so many leases, each renewed so often, and returns them.
func (a *application) leases(count int, renewals uint64) (leases []apiv1.Lease) {
	a.t.Helper()
	err := PollEach(25*PollEvery, Patience, func() error {
		page, err := a.o.Client.Leases(a.t.Context(), client.LeasePage{Pool: a.pool})
		if err != nil {
			return err
		}
		leases = page.Value.Leases
		if len(leases) != count || slices.ContainsFunc(leases, func(l apiv1.Lease) bool { return l.Renewals < renewals }) {
			return fmt.Errorf("%+v", leases)
		}
		return nil
	})
	if err != nil {
		a.t.Fatalf("the pool has not %d leases with %d renewals: %v", count, renewals, err)
	}
	return leases
}

// take takes the seat, and returns its lease.
func (a *application) take() apiv1.Lease {
	a.t.Helper()
	a.do("take", "held")
	return a.leases(1, 0)[0]
}

func (a *application) checkValue() {
	a.t.Helper()
	a.do("value")
	if got := strings.TrimSpace(a.expect("value")); got != editionValue {
		a.t.Errorf("the vendor's value is %q", got)
	}
}

// rival has somebody else take the seat, until the returned function is called.
func (a *application) rival() func() {
	a.t.Helper()
	seat, err := a.o.Client.Hold(a.t.Context(),
		apiv1.Checkout{Pool: a.pool, Product: a.o.productOf(a.pool), User: "bob", Client: "ws-2"})
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { seat.Close() })
	return func() { seat.Close() }
}

func (a *application) revoke(lease apiv1.Lease) {
	a.t.Helper()
	if _, err := a.o.Client.Revoke(a.t.Context(), lease.ID, "for the audit"); err != nil {
		a.t.Fatal(err)
	}
}
