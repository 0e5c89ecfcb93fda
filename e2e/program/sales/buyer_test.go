package sales

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// M14, M16, M17: a buyer has two addresses, and in the end wants to be forgotten.
func TestBuyerIsMergedAndErased(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it runs a node")
	}
	const home, work = "quist@home.example", "quist@work.example"
	const copyOfCad = " --product cad --add-seats 1 --add-days 365 --order "
	v := newSmallVendor(t)
	homeKey, workKey := v.key("customer add "+home+copyOfCad+"pay-1"), v.key("customer add "+work+copyOfCad+"pay-2")
	v.onHost(homeKey, "cad", "quists-laptop", "", "granted")
	v.run(3, work, "customer add "+home+" --product cad --refund --order pay-2")

	v.run(0, work, "customer update "+home+" --merge "+work)
	v.onHost(homeKey, "cad", "quists-laptop", "", "granted") // it keeps its seat, and takes no second one
	v.onHost(workKey, "cad", "quists-desk", "", "granted")

	v.run(0, "person forget", "customer remove "+home)
	v.run(3, "lease revoke", "person forget "+home+" --customer "+home)
	v.run(0, "", "lease revoke 2")
	v.run(0, "", "lease revoke 3")
	v.run(0, "", "customer remove "+home)
	v.run(0, "the customer with their contracts", "person forget "+home+" --customer "+home)
	v.run(0, "erased", "customer add "+home+copyOfCad+"pay-1")
	err := filepath.WalkDir("server", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		if content, _ := os.ReadFile(path); bytes.Contains(content, []byte("quist")) { // a file may just have gone
			t.Errorf("%s still names the buyer", path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	newKey := v.key("customer add " + home + copyOfCad + "pay-3")
	if newKey == homeKey {
		t.Error("the buyer gets a revoked key again")
	}
	v.onHost(newKey, "cad", "desk", "", "granted")
}
