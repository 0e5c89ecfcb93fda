package desktop

import (
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

func TestWindowsNames(t *testing.T) {
	for _, x := range []struct{ full, principal, login, account string }{
		{`AzureAD\AnnAdler`, "ann@example.com", "ann@example.com", "AnnAdler"},
		{`azuread\AnnAdler`, "", "AnnAdler", "AnnAdler"},
		{`CORP\aadler`, "ann@example.com", "aadler", "aadler"},
		{`ann`, "", "ann", "ann"},
	} {
		if login, account := windowsNames(x.full, func() string { return x.principal }); login != x.login || account != x.account {
			t.Errorf("%+v: %q and %q", x, login, account)
		}
	}
}

// K4: a borrow stays with its machine when that gets another name, and doesn't roam with the user's directory.
func TestBorrowFollowsTheMachine(t *testing.T) {
	here := Request{Checkout: apiv1.Checkout{User: "ann", Client: Host()}}
	other := Request{Checkout: apiv1.Checkout{User: "ann", Client: "ws-2"}}
	lease := apiv1.Lease{User: "ann", Client: "name-of-last-week", Handle: "h", Borrow: true}
	e := Entry{Lease: lease, MachineDigest: here.machineDigest(lease)}
	if !here.matchesOwner(e) || other.matchesOwner(e) ||
		other.matchesOwner(Entry{Lease: lease, MachineDigest: other.machineDigest(lease)}) {
		t.Errorf("it serves here: %v, and for another client: %v", here.matchesOwner(e), other.matchesOwner(e))
	}
	own := stableMachineName
	defer func() { stableMachineName = own }()
	stableMachineName = func() string { return "another" }
	if here.matchesOwner(e) {
		t.Error("it serves on another machine")
	}
}

// A dead program's lease is taken over after a restart or a change of host name. Both together look like a clone that
// shares the directory, on a file server whose locks don't reach other machines.
func TestLeaseStaysWithItsMachine(t *testing.T) {
	own := bootID
	t.Cleanup(func() { bootID = own })
	bootID = func() string { return "first" }
	s, lease := Store{t.TempDir()}, apiv1.Lease{Product: "cad", User: "ann", Client: "lab-01", Ends: time.Now()}
	e := Entry{Lease: lease, CanSwitchToBorrow: true, MachineDigest: beOn(t, "id", "lab-01").machineDigest(lease)}
	if err := s.save(&e); err != nil {
		t.Fatal(err)
	}
	e.unlock()
	defer e.Remove()
	for _, x := range []struct {
		host, boot string
		want       int
	}{{"lab-01", "first", 1}, {"lab-01", "second", 1}, {"lab-02", "first", 1}, {"lab-02", "second", 0}} {
		bootID = func() string { return x.boot }
		if got := len(s.abandonedLeases(beOn(t, "id", x.host))); got != x.want {
			t.Errorf("%+v: %d leases are taken over", x, got)
		}
	}
}
