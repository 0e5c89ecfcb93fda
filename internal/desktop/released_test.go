package desktop

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
)

// K4, C6: a seat that licet-seat of 552d427 borrowed serves after an upgrade, with or without the
// vendor's key. Its proof has every link: statement, binding, successor, proof and grant.
func TestBorrowOfReleases(t *testing.T) {
	const release = "testdata/released/552d427"
	vendor, err := os.ReadFile(release + "/vendor.pub")
	if err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	getenv := func(string) string { return home }
	if err := os.CopyFS(connection.UserDirectory(getenv), os.DirFS(release)); err != nil {
		t.Fatal(err)
	}
	issued, values := time.Date(2026, 12, 27, 5, 49, 8, 0, time.UTC), map[string]string{"edition": "pro"}
	lease := apiv1.Lease{
		ID: 1, Pool: "design", Product: "cad", User: "ann", Client: "ws-1", Count: 1, CostCentre: "4711", Borrow: true, Values: &values,
		Handle: "1hMLDRTLRn34GZw8IhZAcbsHRrQNwGJh", Since: issued.Add(5 * time.Millisecond), Ends: issued.Add(72*time.Hour + 5*time.Millisecond),
	}
	borrow := &signed.Borrow{
		Cluster: "01MAV0Q865HAY0270RKQMCAV27", Lease: 1, Pool: "design", Product: "cad", User: "ann", Client: "ws-1", Count: 1, Issued: issued, Expiry: issued.Add(72 * time.Hour),
		Grant: &signed.Grant{SHA256: "54e8e7e29804def665f3526c64f1888f21f36d5708d094c41fb3210b9d5dcbb2", UpdatesUntil: new(time.Date(2027, 7, 1, 0, 0, 0, 0, time.UTC)), Values: values},
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(issued)) //nolint:forbidigo // it only sets the clock of the bubble
		for _, keys := range [][]byte{vendor, nil} {
			r := Request{Ask: apiv1.Checkout{Product: "cad", User: "ann", Client: "ws-1"}, VendorKeys: keys, Endpoints: []string{"https://127.0.0.1:17001"}}
			found := Open(getenv).borrows(r)
			if len(found) != 1 {
				t.Fatalf("with the keys %q, the borrows are %+v", keys, found)
			}
			e := found[0]
			got, err := r.verifier(e).VerifyBorrow(e.text())
			if diff := cmp.Diff(lease, e.Lease, cmpopts.IgnoreFields(lease, "Token", "Proof")) + cmp.Diff(borrow, got); err != nil || diff != "" {
				t.Errorf("%v, -want +got:\n%s", err, diff)
			}
			if _, err := os.Stat(filepath.Join(release, "seats", filepath.Base(e.markPath()))); err != nil {
				t.Errorf("the mark of the clock was overlooked: %v", err)
			}
		}
	})
}
