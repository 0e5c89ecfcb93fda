package clients

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// However the user of `licet checkout --wait` goes away, nobody waits behind their ticket or their lease.
func TestAbandonedCheckoutLeavesNothing(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	ann := o.run("ann", "exec sleep 600")
	ann.pid()
	o.Fails(3, "checkout", "office", "cad", "--wait", "0")
	wantTickets := func(want int) {
		t.Helper()
		Eventually(t, fmt.Sprint(want, " tickets wait"), func() error {
			a, err := o.Client.Tickets(t.Context(), "office", 0, 9)
			if err == nil && len(a.Value.Tickets) != want {
				return fmt.Errorf("%+v", a.Value.Tickets)
			}
			return err
		})
	}
	wait := func(flags ...string) *Process {
		t.Helper()
		reader, closedPipe, err := os.Pipe()
		if err = errors.Join(err, reader.Close()); err != nil {
			t.Fatal(err)
		}
		defer closedPipe.Close()
		cmd := exec.Command(Program, append(strings.Fields("checkout office cad --user bob --wait 1h"), flags...)...)
		cmd.Stdout, cmd.Stderr = closedPipe, closedPipe
		p, err := StartProcess("licet checkout", cmd,
			"LICET_ENDPOINTS="+strings.Join(o.endpoints, ","), "LICET_TOKEN_FILE="+o.Path("token"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.KillAndWait)
		wantTickets(1)
		return p
	}
	wantNothingLeft := func(p *Process, leases int) {
		t.Helper()
		(&holder{Process: p, o: o}).ends()
		a, err := o.Client.Tickets(t.Context(), "office", 0, 9)
		if err != nil || len(a.Value.Tickets) != 0 || len(o.leases()) != leases {
			t.Fatalf("got %+v, %v and %+v, want no ticket and %d leases", a, err, o.leases(), leases)
		}
	}

	// The last command repeats the request id of one that was interrupted.
	const id = "--request-id=the-request-of-bob"
	for i, flags := range [][]string{nil, {id}, {id}} {
		p := wait(flags...)
		if err := p.Signal([]syscall.Signal{syscall.SIGHUP, syscall.SIGTERM}[min(i, 1)]); err != nil {
			t.Fatal(err)
		}
		wantNothingLeft(p, 1)
	}
	p := wait()
	if err := ann.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	wantNothingLeft(p, 0)
}
