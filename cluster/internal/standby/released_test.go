package standby

import (
	"fmt"
	"os"
	"testing"

	"github.com/licet/licet/cluster/internal/core"
)

// A node that stopped while it was isolated releases its unused standby seat after an upgrade.
func TestUnusedSeatsOfReleases(t *testing.T) {
	k := &Keeper{core: new(core.Core)}
	k.core.Options.DataDir = t.TempDir()
	if err := os.CopyFS(k.core.Options.DataDir, os.DirFS("testdata/released/07c36b9")); err != nil {
		t.Fatal(err)
	}
	k.loadUnreleased()
	const want = "[8156d1dfaaa1de71899515de2bdbd7b9]"
	if got := fmt.Sprintf("%x", k.hashesToRelease); got != want {
		t.Errorf("got the hashes %s, want %s", got, want)
	}
}

// S10: after an upgrade, a node reports who got a standby seat while it was isolated.
func TestGrantsOfReleases(t *testing.T) {
	k := &Keeper{core: new(core.Core)}
	k.core.Options.DataDir = "testdata/released/c219c35"
	k.loadGrants()

	if len(k.unreported) != 1 || k.unreported[0].Lease != 1 || k.unreported[0].Ask.User != "carol" {
		t.Errorf("got the grants %v, want lease 1 for carol", k.unreported)
	}
}
