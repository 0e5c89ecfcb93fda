package sales

import (
	"bufio"
	"fmt"
	"io"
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

// awaitStart starts the buyer's program briefly, until it has the wanted edition or is denied with the wanted code.
func (v *smallVendor) awaitStart(key, want string) {
	v.t.Helper()
	Eventually(v.t, "a start gets "+want, func() error {
		seat, err := activation.Activate(v.t.Context(), v.request(key))
		got := string(client.CodeOf(err))
		if err == nil {
			got, err = seat.Values()["edition"], seat.Close()
		}
		if got != want {
			return fmt.Errorf("it gets %q (%w)", got, err)
		}
		return nil
	})
}

// keepRunning starts a program that uses a library. The result waits for a line with a verb and a text.
func (v *smallVendor) keepRunning(seatProgram, key string) (await func(verb, text string)) {
	v.t.Helper()
	connection, err := os.ReadFile("north.licet")
	if err != nil {
		v.t.Fatal(err)
	}
	cmd := exec.CommandContext(v.t.Context(), seatProgram, "keep", "1")
	cmd.Env = append(CleanEnvironment(), "XDG_CONFIG_HOME="+os.Getenv("XDG_CONFIG_HOME"))
	in, _ := cmd.StdinPipe() // Start reports any error
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { _ = cmd.Wait() })
	request := "activate\tproduct=cad\tlicense_key=" + key + "\tconnection=" + strings.TrimSpace(string(connection))
	_, _ = io.WriteString(in, request+"\n") // a failure shows as a missing line

	lines := bufio.NewScanner(out)
	return func(verb, text string) {
		v.t.Helper()
		timeout := time.AfterFunc(time.Minute, func() { _ = in.Close() })
		defer timeout.Stop()
		for lines.Scan() {
			v.t.Log(lines.Text())
			if strings.HasPrefix(lines.Text(), verb) && strings.Contains(lines.Text(), text) {
				return
			}
		}
		v.t.Fatalf("the program never hears %q with %q", verb, text)
	}
}

// K18, U6: a computer that is online runs what is paid for. The licenses allow no move, so none can be spent.
func TestOnlineComputerFollowsThePayments(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it starts a server and several programs")
	}
	seatProgram := SeatProgram(t)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	const ann = "customer add ann@example.com --product cad "
	key := v.key(ann + "--expires never --seats 2 --moves 0 --value edition=basic")
	v.awaitStart(key, "basic")
	await := v.keepRunning(seatProgram, key)
	await("held", "edition=basic")

	v.run(0, "", "customer suspend ann@example.com")
	v.awaitStart(key, string(apiv1.CodeCustomerSuspended))
	await("lost", "suspended")
	v.run(0, "", "customer resume ann@example.com")
	await("held", "edition=basic")
	v.activate(key, "")

	v.onHost(key, "cad", "other", "", "granted")
	v.run(0, "", ann+"--seats 1 --reduce")
	v.onHost(key, "cad", "other", "", "granted")
	v.awaitStart(key, string(apiv1.CodeQuantityReached))
	await("lost", "fewer seats of cad, and none is left for this computer")
	v.run(0, "", ann+"--seats 2")
	v.activate(key, "")
	await("held", "edition=basic")

	v.run(0, "", ann+"--value edition=plus")
	v.awaitStart(key, "plus")
	await("held", "edition=plus")
	v.run(0, "", ann+"--order pay-1 --add-seats 1 --add-days 20 --value edition=pro")
	v.awaitStart(key, "pro")
	await("held", "edition=pro")
	v.run(0, "", ann+"--order pay-1 --withhold")
	v.awaitStart(key, "plus")
	v.run(0, "", ann+"--order pay-1 --resume")
	v.awaitStart(key, "pro")
	v.run(0, "", ann+"--order pay-1 --refund")
	v.awaitStart(key, "plus")
	await("held", "edition=plus")
}

// K18: a rebuilt cluster that knows neither a buyer nor a renewal ends no seat.
func TestForgottenSaleIsNotUnpaid(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it rebuilds a server")
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newSmallVendor(t)
	const ann = "customer add ann@example.com --product cad "
	key := v.key(ann + "--expires " + time.Now().AddDate(0, 0, 3).Format(time.DateOnly))
	v.activate(key, "")
	v.runWithPassword("", "cluster recovery-file cluster.recovery --config server/licet.yaml")
	v.run(0, "", "cluster backup night.backup")
	v.run(0, "", ann+"--expires never")
	lastsForWeeks := func() error {
		seat, err := activation.Activate(t.Context(), v.request(key))
		if err != nil {
			return err
		}
		ends := seat.Lease().Ends
		if err := seat.Close(); err != nil || time.Until(ends) < 29*24*time.Hour {
			return fmt.Errorf("it ends at %v (%w)", ends, err)
		}
		return nil
	}
	Eventually(t, "the computer has the renewal", lastsForWeeks)

	v.rebuild(" --recovery-file cluster.recovery")
	for range 4 {
		v.activate(key, "")
	}
	Eventually(t, "the computer still has the renewal", lastsForWeeks)
}
