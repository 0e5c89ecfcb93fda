package sales

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// newReleasedVendor restores a backup of 0.8.0 into a new server. The vendor has sold cad to Ann, and has lost
// vendor.key since. Their directory has the other files that the release wrote.
func newReleasedVendor(t *testing.T) *smallVendor {
	t.Helper()
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v := newVendorsServer(t)
	for _, dir := range []string{"e2e/program/sales", "internal/backup", "cmd/licet/online/configuration"} {
		if err := os.CopyFS(".", os.DirFS(Source(dir+"/testdata/released/84722eb"))); err != nil {
			t.Fatal(err)
		}
	}

	var keys apiv1.Keys
	if err := json.Unmarshal([]byte(v.run(0, "", "cluster keys -o json")), &keys); err != nil {
		t.Fatal(err)
	}
	const from = "01MBGYDJGEQY715FZW7DTZPDAM"
	v.run(0, "", "cluster restore with-key.backup --public-key cluster.pub --from "+from+" --into "+keys.Cluster)
	return v
}

// G1: the files that a release has exported still describe its cluster, so applying them changes nothing.
func TestConfigurationOfReleases(t *testing.T) {
	v := newReleasedVendor(t)
	v.run(0, "No changes", "diff -f config --prune")

	v.run(0, "acme.example", "settings show")
	v.run(0, "login_domain: lyon.acme.example", "pool show design -o yaml")
	v.run(0, `"login_domain":"example.com"`, "customer show ann@example.com -o json")
}

// C9, M13: a buyer's key still works, and a program that has only the vendor's first key accepts a sale by the spare.
func TestSpareKeyOfReleases(t *testing.T) {
	v := newReleasedVendor(t)
	v.run(0, "no keys were generated", "vendor keygen --name north") // it writes the new server's connection
	key, err := os.ReadFile("license-key.txt")
	if err != nil {
		t.Fatal(err)
	}
	v.activate(strings.TrimSpace(string(key)), "")

	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	v.activate(v.key("customer add bob@example.com --product cad --expires never --key vendor-spare.key"), "")
}
