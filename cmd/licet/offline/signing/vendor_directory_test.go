package signing

import (
	"crypto/ed25519"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/signed"
)

// A vendor's colleagues keep contracts in one directory: nobody signs over what another has signed, and many are
// renewed at once or none.
func TestVendorRecord(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	text := func(id, revision, expiry string) string {
		return "id: " + id + "\nrevision: " + revision +
			"   # ours\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: " + expiry +
			"\nusers: {primary: 3}\n"
	}
	sign := []string{"vendor", "sign", "a.yaml", "--key", "vendor.key", "--out", "a.contract"}
	commandtest.WriteFile(t, "a.yaml", text("a", "3", "2026-12-31"))
	run.Want(t, command.ExitOK, "", sign...)
	run.Want(t, command.ExitOK, "", sign...)
	commandtest.WriteFile(t, "a.yaml", text("a", "3", "2026-11-30"))
	run.Want(t, command.ExitUsage, "already has revision 3 of contract a, with different content", sign...)
	commandtest.WriteFile(t, "a.yaml", text("a", "2", "2026-12-31"))
	run.Want(t, command.ExitUsage, "already has revision 3 of contract a; revision 2 is older", sign...)

	commandtest.WriteFile(t, "b.yaml", text("b", "1", "2026-06-30"))
	run.Want(t, command.ExitOK, "", "vendor", "sign", "b.yaml", "--key", "vendor.key", "--out", "b.contract")
	if out := run.Want(t, command.ExitOK, "ENDS", "vendor", "list").Out; !listedBefore(out, "b", "a") {
		t.Errorf("b ends first:\n%s", out)
	}

	renew := []string{"vendor", "renew", "list.csv", "--key", "vendor.key"}
	commandtest.WriteFile(t, "list.csv", "id;expiry\r\na;2027-12-31\r\nnobody;2027-12-31\r\n")
	run.Want(t, command.ExitUsage, "list.csv:3: no file in the directory defines contract nobody", renew...)
	commandtest.WriteFile(t, "list.csv", "a,2027-12-31\nb,tomorrow\n")
	run.Want(t, command.ExitUsage, `expiry: "tomorrow" is neither a date`, renew...)
	run.Want(t, command.ExitOK, "\na   3 ", "vendor", "list")
	commandtest.WriteFile(t, "list.csv", "a,2027-12-31\nb,2027-12-31\n")
	run.Want(t, command.ExitOK, "\na   4 ", renew...)
	if a, err := os.ReadFile("a.yaml"); err != nil || string(a) != text("a", "4", "2027-12-31") {
		t.Errorf("want revision 4 until 2027-12-31 in a.yaml; got %v\n%s", err, a)
	}
	run.Want(t, command.ExitOK, "genuine", "vendor", "verify", "a.contract", "--public-key", "vendor.pub")
	run.Want(t, command.ExitUsage, "contract a is already valid until", renew...)
}

// A contract for one cluster can be signed again as it is, and one for any cluster can get its key; none loses it
// unseen.
func TestBoundContractIsSignedAgain(t *testing.T) {
	t.Chdir(t.TempDir())
	_, public := run.KeyPair(t)
	bound := commandtest.ContractYAML + "cluster_key: " + strings.Split(public, "\n")[1] + "\n"
	sign := []string{"vendor", "sign", "contract.yaml", "--key", "pair/vendor.key", "--out", "signed"}
	for _, text := range []string{commandtest.ContractYAML, bound, bound} {
		commandtest.WriteFile(t, "contract.yaml", text)
		run.Want(t, command.ExitOK, "", sign...)
	}
	commandtest.WriteFile(t, "contract.yaml", commandtest.ContractYAML)
	run.Want(t, command.ExitUsage, "already has revision 2 of contract themis, with different content", sign...)
}

// Perpetual licenses renew their updates, and the list shows whose end first.
func TestVendorRenewsUpdates(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	text := func(id, revision, expiry, updates string) string {
		return "id: " + id + "\nrevision: " + revision +
			"\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: " + expiry + "\nupdates:" + updates +
			"\nproducts:\n  cad: {model: floating, quantity: 1}\n  cam: {model: floating, quantity: 1}\n"
	}
	for id, x := range map[string][2]string{
		"a": {"never", " {cad: 2031-06-30, cam: 2031-06-30}"},
		"b": {"never", "\n  cad: 2029-06-30 # paid\n\n  cam: 2027-01-31"},
		"c": {"2030-12-31", " {cad: 2030-12-31, cam: 2028-01-31}"},
	} {
		commandtest.WriteFile(t, id+".yaml", text(id, "1", x[0], x[1]))
		run.Want(t, command.ExitOK, "", "vendor", "sign", id+".yaml", "--key", "vendor.key", "--out", id+".contract")
	}
	if out := run.Want(t, command.ExitOK, "2031-07-01", "vendor", "list").Out; !listedBefore(out, "b", "c") {
		t.Errorf("the updates of b end first:\n%s", out)
	}
	renew := []string{"vendor", "renew", "list.csv", "--key", "vendor.key"}
	for list, says := range map[string]string{
		"b,2032-06-30": "list the products after the date", "b,2032-06-30,cae": `no updates date for "cae"`,
		"a,2030-06-30": "already has updates of cad until",
	} {
		commandtest.WriteFile(t, "list.csv", list)
		run.Want(t, command.ExitUsage, says, renew...)
	}
	commandtest.WriteFile(t, "list.csv", "a,2032-06-30\nb,2032-06-30,cad\nc,2031-12-31\n")
	run.Want(t, command.ExitOK, "2032-07-01", renew...)
	for id, x := range map[string][2]string{
		"a": {"never", " {cad: 2032-06-30, cam: 2032-06-30}"},
		"b": {"never", "\n  cad: 2032-06-30 # paid\n\n  cam: 2027-01-31"},
		"c": {"2031-12-31", " {cad: 2031-12-31, cam: 2028-01-31}"},
	} {
		if got, err := os.ReadFile(id + ".yaml"); err != nil || string(got) != text(id, "2", x[0], x[1]) {
			t.Errorf("want revision 2 with %q in %s.yaml; got %v\n%s", x, id, err, got)
		}
	}
}

// A vendor writes terms inside each product, hears of their effects, and sees them again.
func TestVendorSignsTerms(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	sign := func(exit int, says, solver string) string {
		commandtest.WriteFile(t, "a.yaml",
			"id: a\nrevision: 1\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: never\nproducts:\n  units: {quantity: 100}\n  solver: "+solver+"\n")
		return run.Want(t, exit, says, "vendor", "sign", "a.yaml", "--key", "vendor.key", "--out", "a.contract").Err
	}
	sign(command.ExitUsage, "a.yaml:9: products.solver.cost: the value is missing", "{uses: units}")
	sign(command.ExitUsage, "a.yaml:9: products.solver.borrow.days: the value is missing",
		"{uses: units, cost: 1, borrow: {early_return: true}}")
	said := sign(command.ExitOK, "",
		"{uses: units, cost: 42, seat: person, sessions: 4, idle_minutes: 30, borrow: {days: 14}, values: {order: 0042}}")
	if !strings.Contains(said, "borrowed seats of solver can't be returned early") {
		t.Errorf("it says: %s", said)
	}
	run.Want(t, command.ExitOK, `each user takes one seat of solver, with at most 4 sessions
a seat of solver costs 42 units of product units
an idle seat of solver can be released after 30 minutes at the earliest
solver can be borrowed for at most 14 days, and can't be returned early
solver has the custom values order="0042"
`, "vendor", "verify", "a.contract", "--public-key", "vendor.pub")
	for _, borrow := range []string{"{days: 14, early_return: true}", "{days: 0}"} {
		if err := os.Remove("a.contract"); err != nil {
			t.Fatal(err)
		}
		said := sign(command.ExitOK, "", "{uses: units, cost: 1, borrow: "+borrow+"}")
		if strings.Contains(said, "early") {
			t.Errorf("%s: it says: %s", borrow, said)
		}
	}
}

// A renewal that is signed stays in the list until a revision replaces it, and the contract before it no longer looks
// urgent.
func TestVendorListShowsRenewals(t *testing.T) { // C3
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	sign := func(id, revision, start, expiry string) string {
		commandtest.WriteFile(t, id+".yaml",
			"id: "+id+"\nrevision: "+revision+"\ncustomer: ACME\nemail: it@acme.example\nstart: "+start+"\nexpiry: "+
				expiry+"\nusers: {primary: 3}\n")
		return run.Want(
			t,
			command.ExitOK,
			"",
			"vendor",
			"sign",
			id+".yaml",
			"--key",
			"vendor.key",
			"--out",
			id+".contract",
		).Err
	}
	shows := func(want ...string) {
		t.Helper()
		var got []string
		table := run.Want(t, command.ExitOK, "STATE", "vendor", "list").Out
		for _, row := range strings.Split(strings.TrimSpace(table), "\n")[1:] {
			cells := strings.Fields(row)
			got = append(got, strings.Join(slices.Concat(cells[:2], cells[8:]), " "))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
	sign("a", "1", "2026-01-01", "2090-12-31")
	sign("b", "1", "2026-01-01", "2091-06-30")
	shows("a 1 -", "b 1 -")
	sign("a", "2", "2091-01-01", "2091-12-31")
	shows("b 1 -", "a 2 not begun")
	// More seats for the running term.
	if said := sign("a", "3", "2026-01-01", "2090-12-31"); !strings.Contains(said, "a.revision-2.contract") {
		t.Errorf("it says: %s", said)
	}
	shows("b 1 -", "a 3 followed by revision 2", "a 2 not begun")
	run.Want(t, command.ExitOK, "genuine", "vendor", "verify", "a.revision-2.contract", "--public-key", "vendor.pub")
	run.Want(t, command.ExitOK, "followed_by", "vendor", "list", "-o", "json")
	// After a gap the customer would be without a contract.
	sign("a", "4", "2026-01-01", "2089-12-31")
	shows("a 4 -", "b 1 -", "a 2 not begun")
	sign("a", "5", "2026-01-01", "2092-12-31")
	shows("b 1 -", "a 5 -", "a 2 followed by revision 5")
}

// listedBefore reports whether a list has rows for both contracts, in this order.
func listedBefore(list, first, second string) bool {
	i, j := strings.Index(list, "\n"+first+" "), strings.Index(list, "\n"+second+" ")
	return i >= 0 && j > i
}

// A later expiry doesn't prolong a trial, so the vendor must say that it was bought.
func TestTrialIsNotRenewed(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	const text = "id: a\nrevision: 1\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: 2090-01-31\n" +
		"users: {primary: 3}\n"
	commandtest.WriteFile(t, "a.yaml", text+"trial_days: 14\n")
	run.Want(t, command.ExitOK, "", "vendor", "sign", "a.yaml", "--key", "vendor.key", "--out", "a.contract")
	run.Want(t, command.ExitOK, "trial of 14 days", "vendor", "list")
	run.Want(t, command.ExitOK, "trial_days", "vendor", "list", "-o", "json")
	commandtest.WriteFile(t, "list.csv", "a,2091-01-31\n")
	renew := []string{"vendor", "renew", "list.csv", "--key", "vendor.key"}
	run.Want(t, command.ExitUsage, "remove trial_days from a.yaml", renew...)
	commandtest.WriteFile(t, "a.yaml", text)
	run.Want(t, command.ExitOK, "\na   2 ", renew...)
}

// The contract's file must not claim a revision that the vendor has no signed document for.
func TestFailedRenewalKeepsTheContractFile(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	const text = "id: a\nrevision: 1\ncustomer: ACME\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: 2090-01-31\n" +
		"users: {primary: 3}\n"
	commandtest.WriteFile(t, "a.yaml", text)
	commandtest.WriteFile(t, "list.csv", "a,2091-01-31\n")
	if err := os.Symlink("missing/a.contract", "a.contract"); err != nil {
		t.Skip(err)
	}
	run.Want(t, command.ExitInternal, "a.contract", "vendor", "renew", "list.csv", "--key", "vendor.key")
	if got, err := os.ReadFile("a.yaml"); err != nil || string(got) != text {
		t.Errorf("want a.yaml unchanged after the failed renewal; got %v\n%s", err, got)
	}
}

func TestVendorVerifyShowsOverdraftOfUsers(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	commandtest.WriteFile(t, "a.yaml", "id: a\nrevision: 1\ncustomer: ACME\nemail: it@acme.example\n"+
		"start: 2026-01-01\nexpiry: never\nusers: {primary: 50}\nuser_overdraft: {primary: 7}\n")
	run.Want(t, command.ExitOK, "", "vendor", "sign", "a.yaml", "--key", "vendor.key", "--out", "a.contract")
	run.Want(t, command.ExitOK, "OVERDRAFT\nprimary  7\n",
		"vendor", "verify", "a.contract", "--public-key", "vendor.pub")
}

// C8: a product without a borrowing term gets the default, unless it has been signed before.
func TestBorrowTermsOfSilentFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "key id", "vendor", "keygen")
	write := func(revision, products string) {
		commandtest.WriteFile(t, "a.yaml", "id: a\nrevision: "+revision+"\ncustomer: ACME\nemail: it@acme.example\n"+
			"start: 2026-01-01\nexpiry: 2036-12-31\nproducts:\n"+products)
	}
	wantTerms := func(file string, want map[string]signed.BorrowTerms) {
		t.Helper()
		c, _, err := readSignedFile(file)
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]signed.BorrowTerms{}
		for name, terms := range c.Terms {
			got[name] = *terms.Borrow
		}
		if !maps.Equal(got, want) {
			t.Errorf("revision %d has the borrowing terms %v, want %v", c.Revision, got, want)
		}
	}
	const cad, cam = "  cad: {model: floating, quantity: 1}\n", "  cam: {model: floating, quantity: 1}\n"
	const others = "  fem: {model: floating, quantity: 1, borrow: {days: 0}}\n  reven: {model: team, quantity: 1}\n"
	month := signed.BorrowTerms{Days: 30, EarlyReturn: true}
	sign := []string{"vendor", "sign", "a.yaml", "--key", "vendor.key", "--out"}

	write("1", cad+others)
	run.Want(t, command.ExitOK, "", append(sign, "new")...)
	wantTerms("new", map[string]signed.BorrowTerms{"cad": month, "fem": {}})
	write("2", cad)
	run.Want(t, command.ExitOK, "found no signed revision", append(sign, "elsewhere")...)
	wantTerms("elsewhere", map[string]signed.BorrowTerms{"cad": month})

	// Release 0.9.0 signed such a file without any term.
	earlier, _, _ := readSignedFile("elsewhere")
	earlier.Terms = nil
	document, err := earlier.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}
	commandtest.WriteFile(t, "a.contract", document)
	commandtest.WriteFile(t, "list.csv", "a,2037-12-31\n")
	run.Want(t, command.ExitOK, "", "vendor", "renew", "list.csv", "--key", "vendor.key")
	wantTerms("a.contract", map[string]signed.BorrowTerms{})
	write("4", cad+cam)
	run.Want(t, command.ExitOK, "", append(sign, "fourth")...)
	wantTerms("fourth", map[string]signed.BorrowTerms{"cam": month})
}
