package sales

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// rebuild loses the server, and restores night.backup into a new one. initFlags are further flags of `licet init`.
func (v *smallVendor) rebuild(initFlags string) {
	v.t.Helper()
	v.stop()
	if err := os.RemoveAll("server"); err != nil {
		v.t.Fatal(err)
	}
	port := DevBasePort(v.t)
	v.runWithPassword("", "init --host localhost --dir server --set http.listen="+Loopback(port)+
		" --set node.listen="+Loopback(port+1)+" --set gossip.listen="+Loopback(port+2)+initFlags)
	v.start()
	var keys apiv1.Keys
	if err := json.Unmarshal([]byte(v.run(0, "", "cluster keys -o json")), &keys); err != nil {
		v.t.Fatal(err)
	}
	v.runWithPassword("work again",
		"cluster restore night.backup --recovery-file cluster.recovery --into "+keys.Cluster)
}

func (v *smallVendor) runWithPassword(want, line string) {
	v.t.Helper()
	environ := []string{"LICET_CONNECTION=server", "LICET_KEY_PASSWORD=trial"}
	if code, out, errs := RunLicet(v.t, environ, strings.Fields(line)...); code != 0 || !strings.Contains(errs, want) {
		v.t.Fatalf("licet %s: status %d, want 0 and %q:\n%s%s", line, code, want, out, errs)
	}
}

// M13: the new server gets the lost one's keys either from `licet init` or from the restore.
func TestSalesRepeatedAfterARebuild(t *testing.T) {
	const toAnn, toBob = "customer add ann@example.com --product cad --expires never",
		"customer add bob@example.com --product cad --trial-days 14"
	v := newSmallVendor(t)
	v.run(0, "", "cluster signing-key rotate")
	v.runWithPassword("", "cluster recovery-file cluster.recovery --config server/licet.yaml")
	v.run(0, "", "cluster backup night.backup")
	ann, bob := v.key(toAnn), v.key(toBob)

	for _, initFlags := range []string{" --recovery-file cluster.recovery", ""} {
		v.rebuild(initFlags)
		if v.key(toBob) != bob || v.key(toAnn) != ann {
			t.Errorf("after `licet init%s` and a restore, the sales give other keys", initFlags)
		}
	}
}

// M13: a key that expires with its seller's token, as those of 0.7.0 do, can be made to last.
func TestLiftedExpiry(t *testing.T) {
	v := newSmallVendor(t)
	v.run(0, "", "customer add ann@example.com --product cad --expires never")
	v.run(0, "", "token revoke desktops")
	v.run(0, "", "token create carl --role operator --expires 2090-01-01 --out carl.token")
	key := v.key("token create desktops --license-key --customer ann@example.com --token-file carl.token")

	v.run(0, "1 key", "token lift-expiry --dry-run")
	v.run(0, "1 key", "token lift-expiry")
	v.run(0, "0 keys", "token lift-expiry")
	v.activate(key, "")
}
