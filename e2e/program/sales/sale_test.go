package sales

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/activation"
	. "github.com/licet/licet/e2e/harness"
)

// smallVendor has one node with TLS, and sells the product cad without contract files. It changes the working
// directory and the environment, so its tests can't run in parallel.
type smallVendor struct {
	t    *testing.T
	node *Process
}

func newSmallVendor(t *testing.T) *smallVendor {
	t.Helper()
	v := newVendorsServer(t)
	v.run(2, "vendor keygen", "customer add ann@example.com --product cad --expires never")
	v.run(0, "trusts vendor north", "vendor keygen --name north")
	return v
}

// newVendorsServer starts the node, which knows no vendor yet.
func newVendorsServer(t *testing.T) *smallVendor {
	t.Helper()
	t.Chdir(t.TempDir())
	v := &smallVendor{t: t}
	v.create()
	t.Cleanup(v.stop)
	return v
}

// create creates the cluster in the directory server, and starts its node.
func (v *smallVendor) create() {
	port := DevBasePort(v.t)
	v.run(0, "", "init --host localhost --dir server --set http.listen="+Loopback(port)+
		" --set node.listen="+Loopback(port+1)+" --set gossip.listen="+Loopback(port+2))
	v.start()
}

func (v *smallVendor) start() {
	var err error
	if v.node, err = StartProcess("node",
		exec.Command(Program, "server", "--config", "server/licet.yaml")); err != nil {
		v.t.Fatal(err)
	}
	Eventually(v.t, "the node is ready", func() error {
		if code, _, errs := RunLicet(v.t, []string{"LICET_CONNECTION=server"}, "cluster", "ready"); code != 0 {
			return errors.New(errs)
		}
		return nil
	})
}

func (v *smallVendor) stop() {
	_ = v.node.Cmd.Process.Kill()
	v.node.ExitCode()
}

func (v *smallVendor) run(status int, want, line string) string {
	v.t.Helper()
	code, out, errs := RunLicet(v.t, []string{"LICET_CONNECTION=server"}, strings.Fields(line)...)
	if code != status || !strings.Contains(out+errs, want) {
		v.t.Fatalf("licet %s: status %d, want %d and %q:\n%s%s", line, code, status, want, out, errs)
	}
	if strings.Contains(errs, "isn't bound") {
		v.t.Errorf("licet %s warns: %s", line, errs)
	}
	return out
}

// key returns the license key that a command prints.
func (v *smallVendor) key(line string) string {
	v.t.Helper()
	var printed struct {
		LicenseKey string      `json:"license_key"`
		Desktops   apiv1.Token `json:"desktops"`
	}
	if err := json.Unmarshal([]byte(v.run(0, "license_key", line+" -o json")), &printed); err != nil {
		v.t.Fatal(err)
	}
	return printed.LicenseKey + printed.Desktops.LicenseKey
}

func (v *smallVendor) request(key string) activation.Request {
	v.t.Helper()
	options, fileErr := client.FromFile("north.licet")
	vendorKey, keyErr := os.ReadFile("vendor.pub")
	if err := errors.Join(fileErr, keyErr); err != nil || options.Token != "" {
		v.t.Fatalf("the application has the token %q, want none: %v", options.Token, err)
	}
	options.LicenseKey, options.VendorKeys = key, vendorKey
	return activation.Request{Options: options, Checkout: apiv1.Checkout{Product: "cad"}}
}

// onHost activates a product on another computer, or moves a seat to it, and checks what the buyer reads.
func (v *smallVendor) onHost(key, product, host, from, want string) {
	v.t.Helper()
	c, err := client.New(v.request(key).Options)
	if err != nil {
		v.t.Fatal(err)
	}
	defer c.Close()
	_, err = c.Checkout(v.t.Context(), apiv1.Checkout{
		Product: product, User: "cy", Client: host, Fingerprint: client.Fingerprint(host, product),
		BorrowDays: client.Longest, Move: from != "", MoveFrom: from,
	})
	got := "granted"
	if err != nil {
		got = err.Error()
	}
	if !strings.Contains(got, want) {
		v.t.Errorf("%s on host %s: got %q, want %q", product, host, got, want)
	}
}

// activate starts the buyer's program, and returns its lease.
func (v *smallVendor) activate(key string, want apiv1.Code) apiv1.Lease {
	v.t.Helper()
	seat, err := activation.Activate(v.t.Context(), v.request(key))
	if client.CodeOf(err) != want {
		v.t.Fatalf("activating fails with %v, want the code %q", err, want)
	}
	if err != nil {
		return apiv1.Lease{}
	}
	defer func() { _ = seat.Close() }()
	return seat.Lease()
}

func (v *smallVendor) awaitPurchase(key string) {
	v.t.Helper()
	Eventually(v.t, "the program has a purchased seat", func() error {
		if validity := v.activate(key, "").Validity; validity != nil && validity.Trial {
			return errors.New("it has a trial")
		}
		return nil
	})
}

func TestSale(t *testing.T) {
	reinstall := func() { t.Setenv("XDG_CONFIG_HOME", t.TempDir()) }
	reinstall()
	v := newSmallVendor(t)
	v.run(0, "no keys were generated", "vendor keygen --name north")
	const ann = "customer add ann@example.com --product cad "
	v.run(2, "either --expires", ann)
	v.run(2, "in the past", ann+"--expires 2020-01-01")
	key := v.key(ann + "--trial-days 14")
	if again := v.key("customer add Ann@Example.com --product cad --trial-days 14"); again != key {
		t.Fatalf("a repeat prints the key %s, want %s", again, key)
	}
	v.run(0, "offline for up to 14 days", ann)
	if !v.activate(strings.ToLower(key), "").Validity.Trial {
		t.Error("the seat is not a trial")
	}
	v.activate(key[1:], client.CodeKeyMistyped)
	v.stop()
	v.activate(key, "")
	v.start()

	v.run(0, "key stays the same", ann+"--expires 2090-12-31")
	v.awaitPurchase(key)
	v.run(0, "1 seat of cad until 31 Dec 2091", ann+"--expires 2091-12-31")
	v.run(0, "3 seats of cad until 31 Dec 2091", ann+"--seats 3")
	v.run(0, "nothing changes", ann+"--seats 3")
	v.run(3, "--reduce", ann+"--expires 2090-12-31")
	v.run(3, "--reduce", ann+"--seats 2")
	v.run(3, "already bought", ann+"--trial-days 14")
	v.run(3, "--existing", "customer add ann@example.com --product cadd --expires never")
	v.run(0, "", "customer update ann@example.com --name Ann")
	v.run(3, "another buyer", "customer add Ann --email other@example.com --product cad --expires never")
	v.run(0, "Ann has 2 seats", "customer add Ann --product cad --seats 2 --reduce")

	v.run(0, "desktops", "token revoke 2")
	v.run(0, "revoked or has expired. For a new one, run `licet token create", ann)
	v.run(0, "issues a new one", ann+"--moves 5")
	reinstall()
	v.activate(key, apiv1.CodeUnauthorized)
	key = v.key("token create key --license-key --customer Ann")
	v.activate(key, "")

	// Somebody tries the program under one address, and then enters the key that their company has bought.
	reinstall()
	v.activate(v.key("customer add bob@example.com --product cad --trial-days 60"), "")
	v.awaitPurchase(key)

	const cy = "customer add cy@example.com --product cad "
	key = v.key(cy + "--expires never --seats 2 --moves 1")
	v.onHost(key, "cam", "a", "", "not valid for cam")
	v.onHost(key, "cad", "a", "", "granted")
	v.onHost(key, "cad", "b", "", "granted")
	v.onHost(key, "cad", "c", "a", "granted")
	v.onHost(key, "cad", "d", "c", "no further move")
	v.run(0, "5 moves", cy+"--moves 5")
	v.run(0, "2 computers are activated", cy+"--seats 1 --reduce")
	v.onHost(key, "cad", "d", "", "no seat of cad left")
	v.onHost(key, "cad", "d", "c", "granted")
	var export apiv1.LeaseList
	if err := json.Unmarshal([]byte(v.run(0, `"client"`, "customer export cy@example.com")), &export); err != nil {
		t.Fatal(err)
	}
	v.run(0, "", fmt.Sprint("lease revoke ", export.Leases[0].ID))
	v.onHost(key, "cad", "f", "", "left for this computer. You can move a seat from: d.")
	v.onHost(key, "cad", "f", export.Leases[1].Client, "granted")
	yesterday := time.Now().UTC().AddDate(0, 0, -1).Format(time.DateOnly)
	v.run(0, "for cad has ended.\nBefore, they had 1 seat", cy+"--reduce --expires "+yesterday)
	v.onHost(key, "cad", "e", "", "The license for cad has ended.")
	v.run(0, "key stays the same", "customer add cy@example.com --product cam --expires never --existing")
	v.onHost(key, "cam", "a", "", "granted")
}
