package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// A desktop has licet-seat and one file, with a token that all desktops share.
func TestDesktop(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	seat, home := SeatProgram(t), o.Path("home")
	if err := os.Mkdir(home, 0o700); err != nil {
		t.Fatal(err)
	}
	desk := []string{"HOME=" + home, "XDG_CONFIG_HOME=" + home, "LICET_CONNECTION=" + home, "LICET_TIMEOUT=5s"}
	admin := []string{"LICET_ENDPOINTS=" + o.endpoints[0], "LICET_TOKEN_FILE=" + o.Path("token")}
	wants := func(by string, env []string, code int, part, line string) {
		t.Helper()
		got, out, errs := RunBy(t, by, env, strings.Fields(line)...)
		if said := strings.Join(strings.Fields(out+errs), " "); got != code || !strings.Contains(said, part) {
			t.Fatalf("%s: wanted exit code %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
		}
	}
	create := "token create desks --role client --pools office --connection "
	wants(seat, desk, 2, "has no default.licet", "check")
	wants(Program, admin, 1, "could not be written", create+filepath.Join(home, "nowhere", "x"))
	wants(Program, admin, 0, o.endpoints[2], create+filepath.Join(home, "default.licet"))
	wants(Program, desk, 0, "role client", "token self")
	wants(seat, desk, 0, "token ok The token has the role client for office.", "check")
	wants(seat, desk, 0, "office cad 1 0 0", "free")
	wants(seat, desk, 0, "UNTIL 1 office cad 1", "run office cad -- "+seat+" mine")
	wants(seat, desk, 2, "`licet-seat help borrow`", "borrow cad --days 0")
	wants(seat, desk, 4, "has no borrowed seat of cad", "return cad")

	pool, err := o.Client.Pool(t.Context(), "office")
	if err != nil {
		t.Fatal(err)
	}
	pool.Value.Definition.Products["cad"] = apiv1.PoolProduct{MaxCheckoutDays: 7}
	pool.Value.Definition.ValidUntil = new(time.Now().AddDate(0, 0, 4).Truncate(time.Second))
	if _, err := o.Client.ReplacePool(t.Context(), pool.Value.Definition); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the pool has one seat
		wants(seat, desk, 0, "has borrowed 1 seat of cad", "borrow cad --days 2")
	}
	wants(seat, desk, 0, "office cad 0 1 0", "free")
	wants(seat, desk, 0, "You have returned 1 seat of cad (lease 2)", "return cad")
	wants(seat, desk, 0, "less than the 7 days that you asked for", "borrow cad --days 7")

	wants(seat, append(desk, "LICET_TOKEN=licet_old"), 2, "for a new connection file", "free")

	o.Kill(o.Nodes...)
	wants(seat, desk, 6, "connection refused", "check")
	wants(seat, desk, 0, "UNTIL 3 office cad 1", "run office cad -- "+seat+" mine")
	wants(seat, desk, 6, "No license server responded", "run office cad --user eve --timeout 1s -- true")
}

// K4: a borrow finds the seat that its user has, and her own lease or borrow never keeps her out.
func TestDesktopHasOneSeat(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	seat := SeatProgram(t)
	pool := apiv1.PoolDefinition{
		Name: "office", Contract: "office", Size: 1,
		Products: map[string]apiv1.PoolProduct{"cad": {MaxCheckoutDays: 7}},
	}
	if _, err := o.Client.ReplacePool(t.Context(), pool); err != nil {
		t.Fatal(err)
	}
	desk := []string{
		"HOME=" + o.Dir, "XDG_CONFIG_HOME=" + o.Dir, "LICET_TOKEN_FILE=" + o.Path("token"),
		"LICET_ENDPOINTS=" + o.endpoints[0],
	}
	wants := func(code int, part, line string) {
		t.Helper()
		if got, out, errs := RunBy(t, seat, desk, strings.Fields(line)...); got != code ||
			!strings.Contains(out+errs, part) {
			t.Fatalf("%s: wanted exit code %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
		}
	}
	only := func() apiv1.Lease {
		t.Helper()
		page, err := o.Client.Leases(t.Context(), client.LeasePage{Pool: "office"})
		if err != nil || len(page.Value.Leases) != 1 {
			t.Fatalf("the pool has not one lease: %+v, %v", page, err)
		}
		return page.Value.Leases[0]
	}

	// The program knows her by her address, and the borrow is charged as its seat was.
	wants(0, "ann@acme.example has borrowed", "run office cad --user ann@acme.example --cost-centre k7 -- "+seat+" borrow cad --days 1")
	desk[3] = "LICET_ENDPOINTS=" + o.endpoints[1]
	wants(0, "ann@acme.example has borrowed", "borrow cad --days 2")
	if l := only(); l.CostCentre != "k7" {
		t.Errorf("the borrow is charged to %q", l.CostCentre)
	}
	o.Fails(0, "lease", "revoke", fmt.Sprint(only().ID), "--reason", "lost")
	wants(0, "has borrowed", "borrow cad --days 1")
	only()

	// A program whose borrow is returned goes on with a lease.
	back := "set -e\n" + seat + " return cad\nuntil " + seat + " mine | grep office; do sleep 0.1; done\n"
	wants(0, "office  cad", "run office cad --user ann@acme.example -- sh "+o.Write("back.sh", back))

	// The program ends while its node is down, so the cluster keeps the lease.
	ended := make(chan string, 1)
	job := o.Write("job.sh", ": > "+o.Path("began")+"\nuntil [ -e "+o.Path("end")+" ]; do sleep 0.1; done\n")
	go func() {
		_, _, errs := RunBy(t, seat, desk, "run", "office", "cad", "--timeout", "2s", "--", "sh", job)
		ended <- errs
	}()
	if err := Poll(Patience, func() error { _, err := os.Stat(o.Path("began")); return err }); err != nil {
		t.Fatal(err)
	}
	o.Nodes[1].Kill()
	o.Write("end", "")
	if said := <-ended; !strings.Contains(said, "could not be released") {
		t.Fatalf("the program has ended with %q", said)
	}
	o.Nodes[1].Start()
	o.WaitReady(o.Nodes...)
	only()
	wants(0, "", "run office cad --wait 1s -- true")
}
