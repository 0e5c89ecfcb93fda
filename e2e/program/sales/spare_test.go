package sales

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// C9: at a customer's own cluster, a program that has only the lost key works with the spare's renewal, once the
// cluster has the spare's record. Until then, loading the renewal gives a warning.
func TestSpareAtOwnCluster(t *testing.T) {
	for _, record := range []string{"vendor-spare.record", "signed.record", "listed.json"} {
		t.Run(record, func(t *testing.T) {
			t.Setenv("XDG_CONFIG_HOME", t.TempDir())
			v := newSmallVendor(t)
			v.run(0, "", "vendor endorse --key vendor.key --adds vendor-spare.pub --spare --out signed.record")
			v.write("listed.json", v.run(0, "", "contract vendor key list -o json"))

			// A new cluster plays the customer's.
			v.stop()
			if err := os.RemoveAll("server"); err != nil {
				t.Fatal(err)
			}
			v.create()
			v.run(0, "", "contract vendor add north vendor.pub vendor-spare.pub")
			keys := v.run(0, "cluster_key: ", "cluster keys")
			warns := func(want bool, id string, revision int, key, flags string) {
				t.Helper()
				v.write("acme.yaml", fmt.Sprintf("{id: %s, revision: %d, customer: Acme, email: it@acme.example, "+
					"start: 2020-01-01, expiry: never, products: {cad: {model: floating, quantity: 5}}, "+
					"cluster_key: %s}", id, revision, strings.Fields(keys[strings.Index(keys, "cluster_key: "):])[1]))
				v.run(0, "", "vendor sign acme.yaml --out "+id+".contract --key "+key)
				out := v.run(0, "", "contract apply "+id+".contract -o json "+flags)
				if strings.Contains(out, "will reject its seats") != want {
					t.Errorf("revision %d of %s: want a warning: %t, got %s", revision, id, want, out)
				}
			}

			warns(false, "acme", 1, "vendor.key", "")
			v.run(0, "", "pool create design --product cad --size 5")
			v.run(0, "", "token create desktops --role client --pools design --connection desktops.licet")
			if err := v.checkOutProven("desktops.licet"); err != nil {
				t.Fatal(err)
			}

			warns(true, "more", 1, "vendor-spare.key", "--dry-run")
			warns(true, "acme", 2, "vendor-spare.key", "")
			if v.checkOutProven("desktops.licet") == nil {
				t.Fatal("the program accepts a key that nothing leads to")
			}

			v.run(0, "accepts contracts", "contract vendor key apply "+record)
			if err := v.checkOutProven("desktops.licet"); err != nil {
				t.Fatal(err)
			}
			warns(false, "acme", 3, "vendor.key", "")
			warns(false, "acme", 4, "vendor-spare.key", "")
		})
	}
}

// checkOutProven checks out a seat of cad as a program does that has vendor.pub built in.
func (v *smallVendor) checkOutProven(connection string) error {
	options, err := client.FromFile(connection)
	if err != nil {
		return err
	}
	options.VendorKeys = v.request("").Options.VendorKeys
	c, err := client.New(options)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Checkout(v.t.Context(), apiv1.Checkout{Product: "cad", User: "ann", Client: "laptop"})
	return err
}
