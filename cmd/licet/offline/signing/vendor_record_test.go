package signing

import (
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// A vendor's colleagues keep contracts in one directory: nobody signs over what another has signed, and many are renewed at once or none.
func TestVendorRecord(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	text := func(id, revision, expiry string) string {
		return "id: " + id + "\nrevision: " + revision + "   # ours\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: " + expiry + "\nusers: {primary: 3}\n"
	}
	sign := []string{"vendor", "sign", "a.yaml", "--key", "vendor.key", "--out", "a.contract"}
	commandtest.Write(t, "a.yaml", text("a", "3", "2026-12-31"))
	run.Want(t, command.ExitOK, "", sign...)
	run.Want(t, command.ExitOK, "", sign...)
	commandtest.Write(t, "a.yaml", text("a", "3", "2026-11-30"))
	run.Want(t, command.ExitUsage, "already has a revision 3 of contract a, with other content", sign...)
	commandtest.Write(t, "a.yaml", text("a", "2", "2026-12-31"))
	run.Want(t, command.ExitUsage, "already has revision 3 of contract a; revision 2 is older", sign...)

	commandtest.Write(t, "b.yaml", text("b", "1", "2026-06-30"))
	run.Want(t, command.ExitOK, "", "vendor", "sign", "b.yaml", "--key", "vendor.key", "--out", "b.contract")
	if out := run.Want(t, command.ExitOK, "ENDS", "vendor", "list").Out; strings.Index(out, "\nb ") > strings.Index(out, "\na ") {
		t.Errorf("b ends first:\n%s", out)
	}

	renew := []string{"vendor", "renew", "list.csv", "--key", "vendor.key"}
	commandtest.Write(t, "list.csv", "id;expiry\r\na;2027-12-31\r\nnobody;2027-12-31\r\n")
	run.Want(t, command.ExitUsage, "list.csv:3: no file of the directory has contract nobody", renew...)
	commandtest.Write(t, "list.csv", "a,2027-12-31\nb,tomorrow\n")
	run.Want(t, command.ExitUsage, `expiry: "tomorrow" is neither a date`, renew...)
	run.Want(t, command.ExitOK, "\na   3 ", "vendor", "list")
	commandtest.Write(t, "list.csv", "a,2027-12-31\nb,2027-12-31\n")
	run.Want(t, command.ExitOK, "\na   4 ", renew...)
	if a, err := os.ReadFile("a.yaml"); err != nil || string(a) != text("a", "4", "2027-12-31") {
		t.Errorf("%v\n%s", err, a)
	}
	run.Want(t, command.ExitOK, "genuine", "vendor", "verify", "a.contract", "--public-key", "vendor.pub")
	run.Want(t, command.ExitUsage, "contract a already lasts until", renew...)
}

// A contract for one cluster can be signed again as it is, and one for any cluster can get its key; none loses it unseen.
func TestBoundContractIsSignedAgain(t *testing.T) {
	t.Chdir(t.TempDir())
	_, public := run.KeyPair(t)
	bound := commandtest.ContractYAML + "cluster_key: " + strings.Split(public, "\n")[1] + "\n"
	sign := []string{"vendor", "sign", "contract.yaml", "--key", "pair/vendor.key", "--out", "signed"}
	for _, text := range []string{commandtest.ContractYAML, bound, bound} {
		commandtest.Write(t, "contract.yaml", text)
		run.Want(t, command.ExitOK, "", sign...)
	}
	commandtest.Write(t, "contract.yaml", commandtest.ContractYAML)
	run.Want(t, command.ExitUsage, "already has a revision 2 of contract themis, with other content", sign...)
}
