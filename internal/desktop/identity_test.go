package desktop

import (
	"testing"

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
	lease := apiv1.Lease{User: "ann", Client: "name-of-last-week", Handle: "h"}
	e := Entry{Lease: lease, MachineDigest: here.machineDigest("h")}
	if !here.matchesOwner(e) || other.matchesOwner(e) ||
		other.matchesOwner(Entry{Lease: lease, MachineDigest: other.machineDigest("h")}) {
		t.Errorf("it serves here: %v, and for another client: %v", here.matchesOwner(e), other.matchesOwner(e))
	}
	own := stableMachineName
	defer func() { stableMachineName = own }()
	stableMachineName = func() string { return "another" }
	if here.matchesOwner(e) {
		t.Error("it serves on another machine")
	}
}
