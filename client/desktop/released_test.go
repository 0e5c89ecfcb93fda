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
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
)

// releasedStore returns a copy of the seats that a release stored.
func releasedStore(t *testing.T, release string) Store {
	t.Helper()
	home := t.TempDir()
	getenv := func(string) string { return home }
	if err := os.CopyFS(connection.UserDirectory(getenv), os.DirFS("testdata/released/"+release)); err != nil {
		t.Fatal(err)
	}
	return Open(getenv)
}

func clusterAt(t *testing.T, s Store, endpoints []string) *Cluster {
	t.Helper()
	c, err := client.New(client.Options{Endpoints: endpoints})
	if err != nil {
		t.Fatal(err)
	}
	return s.Cluster(c)
}

// atTime runs a test with the clock set to a time.
func atTime(t *testing.T, now time.Time, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(now)) //nolint:forbidigo // it only sets the clock of the bubble
		test(t)
	})
}

// releasedBorrow is a stored borrow, and what its documents say.
type releasedBorrow struct {
	entry  Entry
	borrow *signed.Borrow
}

var (
	releasedValues  = map[string]string{"edition": "pro"}
	releasedUpdates = time.Date(2027, 7, 1, 0, 0, 0, 0, time.UTC)
	// These are the endpoints of the cluster of a773668, and the end of its trial.
	trialEndpoints = []string{"https://127.0.0.1:33001", "https://127.0.0.1:33003", "https://127.0.0.1:33002"}
	trialEnds      = time.Date(2027, 1, 29, 3, 44, 34, 0, time.UTC)
)

// The proof of this borrow has every link: statement, binding, successor, proof and grant.
func borrowOf552d427() releasedBorrow {
	issued := time.Date(2026, 12, 27, 5, 49, 8, 0, time.UTC)
	since := issued.Add(5 * time.Millisecond)
	const sum = "54e8e7e29804def665f3526c64f1888f21f36d5708d094c41fb3210b9d5dcbb2"
	return releasedBorrow{
		Entry{Endpoints: []string{"https://127.0.0.1:17001"}, Lease: apiv1.Lease{
			ID: 1, Pool: "design", Product: "cad", User: "ann", Client: "ws-1", Count: 1, CostCentre: "4711",
			Borrow: true, Values: &releasedValues, Handle: "1hMLDRTLRn34GZw8IhZAcbsHRrQNwGJh",
			Since: since, Ends: since.Add(3 * day),
		}},
		&signed.Borrow{
			Cluster: "01MAV0Q865HAY0270RKQMCAV27", Lease: 1, Pool: "design", Product: "cad", User: "ann",
			Client: "ws-1", Count: 1, Issued: issued, Expiry: issued.Add(3 * day),
			Grant: &signed.Grant{SHA256: sum, UpdatesUntil: &releasedUpdates, Values: releasedValues},
		},
	}
}

// This borrow is of a trial and has a validity document. Its entry names the vendor, the machine and the groups.
func borrowOfA773668() releasedBorrow {
	issued := time.Date(2026, 12, 30, 3, 45, 34, 0, time.UTC)
	since := issued.Add(323 * time.Millisecond)
	const sum = "6720f03b76baf539cdbfe6158bfbcb387c21334e14571f9fbb2d3c1c7ba5e6f5"
	return releasedBorrow{
		Entry{
			Endpoints: trialEndpoints, Vendor: "acme", Groups: []string{"wings"}, ForCurrentUser: true,
			MachineDigest: "01dfb5a058bf70e820ac84048c517688be02f36b72a3315466a8cc164aa6838d",
			Lease: apiv1.Lease{
				ID: 4, Pool: "design", Product: "cad", User: "ann", Client: "ws-1", Count: 1, CostCentre: "4711",
				Borrow: true, Values: &releasedValues, Handle: "q-TLvdCW8M9sOgZwFSFBZA6S4QUKy1IY",
				Since: since, Ends: since.Add(3 * day), Validity: &apiv1.Validity{Trial: true, Ends: &trialEnds},
			},
		},
		&signed.Borrow{
			Cluster: "01MB2GRG170RXFEAS9N82KT23M", Lease: 4, Pool: "design", Product: "cad", User: "ann",
			Client: "ws-1", Count: 1, Issued: issued, Expiry: issued.Add(3 * day),
			Grant:    &signed.Grant{SHA256: sum, UpdatesUntil: &releasedUpdates, Values: releasedValues},
			Validity: &signed.Validity{SHA256: sum, Trial: true, Ends: &trialEnds},
		},
	}
}

// entryDiff leaves out the signed documents and their keys, which the tests verify instead.
func entryDiff(want, got Entry) string {
	documents := cmpopts.IgnoreFields(Entry{}, "ClusterKeysPEM", "Lease.Token", "Lease.Proof", "Lease.SignedValidity")
	return cmp.Diff(want, got, documents, cmpopts.IgnoreUnexported(Entry{}))
}

// K4, C6, C10: a seat that a release borrowed serves after an upgrade, with or without the vendor's key.
func TestBorrowOfReleases(t *testing.T) {
	for release, want := range map[string]releasedBorrow{"552d427": borrowOf552d427(), "a773668": borrowOfA773668()} {
		t.Run(release, func(t *testing.T) {
			atTime(t, want.borrow.Issued, func(t *testing.T) { checkReleasedBorrow(t, release, want) })
		})
	}
}

func checkReleasedBorrow(t *testing.T, release string, want releasedBorrow) {
	t.Helper()
	dir := "testdata/released/" + release
	vendor, err := os.ReadFile(dir + "/vendor.pub")
	if err != nil {
		t.Fatal(err)
	}
	store := releasedStore(t, release)
	for _, keys := range [][]byte{vendor, nil} {
		ask := apiv1.Checkout{Product: "cad", User: "ann", Client: "ws-1"}
		r := Request{Checkout: ask, VendorKeys: keys, Cluster: clusterAt(t, store, want.entry.Endpoints)}
		found := store.borrows(r)
		if len(found) != 1 {
			t.Fatalf("with the keys %q, the borrows are %+v", keys, found)
		}
		e := found[0]
		got, err := r.verifier(e).VerifyBorrow(e.borrowText())
		if diff := entryDiff(want.entry, e) + cmp.Diff(want.borrow, got); err != nil || diff != "" {
			t.Errorf("%v, -want +got:\n%s", err, diff)
		}
		if _, err := os.Stat(filepath.Join(dir, "seats", filepath.Base(e.clockMarkPath()))); err != nil {
			t.Errorf("the mark of the clock was overlooked: %v", err)
		}
	}
}

// A program of a773668 ended on ws-1 and left its lease and its lock file in the store. After an upgrade, the next
// program finds the lease, but not under another host name, which may be a clone's.
func TestAbandonedLeaseOfReleases(t *testing.T) {
	ownHost, ownMachine := Host, stableMachineName
	t.Cleanup(func() { Host, stableMachineName = ownHost, ownMachine })
	Host = func() string { return "renamed" }
	stableMachineName = func() string { return "machine-1" }
	since := time.Date(2026, 12, 30, 3, 45, 34, 389e6, time.UTC)
	want := Entry{
		Endpoints: trialEndpoints, Vendor: "acme", Groups: []string{"wings"},
		ForCurrentUser: true, CanSwitchToBorrow: true,
		MachineDigest:      "4dca9be8aadfac5c07db2e69289887189f8f10820da2f20c83bf9c7807e26eff",
		ProgramReleaseDate: new(time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)),
		Lease: apiv1.Lease{
			ID: 5, Pool: "design", Product: "sim", User: "ann", Client: "ws-1", Count: 1, CostCentre: "4711",
			TTL: 300, Handle: "D18d7YL8rbTsr5YwbwKpGAXVk7EovXQx", Since: since, Ends: since.Add(5 * time.Minute),
			Validity: &apiv1.Validity{Trial: true, Ends: &trialEnds},
		},
	}
	atTime(t, since, func(t *testing.T) {
		store := releasedStore(t, "a773668")
		r := Request{Checkout: apiv1.Checkout{Product: "sim", User: "ann", Client: Host()}}
		r.Cluster = clusterAt(t, store, trialEndpoints)
		if found := store.replaceableLeases(r); len(found) != 0 {
			t.Errorf("a clone finds %+v", found)
		}
		r.Checkout.Client = "ws-1"
		found := store.replaceableLeases(r)
		if len(found) != 1 || !found[0].isAbandoned() {
			t.Fatalf("the leases are %+v", found)
		}
		if diff := entryDiff(want, found[0]); diff != "" {
			t.Errorf("-want +got:\n%s", diff)
		}
	})
}

// A seat was borrowed with one token, and then used with another. After an upgrade, both connections recognise it
// without a network.
func TestClusterOfReleases(t *testing.T) {
	atTime(t, time.Date(2027, 1, 3, 0, 0, 0, 0, time.UTC), func(t *testing.T) {
		store := releasedStore(t, "c219c35")
		seats := store.All()
		if len(seats) != 1 || seats[0].ClusterID != "01MBC777SFG1AD5D42DWMNG975" || seats[0].Original != "10395716" {
			t.Fatalf("the seats are %+v", seats)
		}
		connect := func(token string) *client.Client {
			c, err := client.New(client.Options{Endpoints: seats[0].Endpoints, Token: token})
			if err != nil {
				t.Fatal(err)
			}
			return c
		}

		first := connect("licet_4_a2762e8aef151e22600b76dc1c7056e13f0eb2bbfce2b242a9fceaea72b93631458ddadc")
		if got := first.ConnectionDigest(); got != seats[0].Connection {
			t.Errorf("the connection's digest is %s, want %s", got, seats[0].Connection)
		}
		second := connect("licet_5_3e1ed5d00bcf2fb83d39256529614553f90ece88c7e44e818b039ca1a7a81f280e279709")
		if keys := store.Cluster(second).savedKeys(); keys == nil || !seats[0].isSignedBy(joinPEM(keys.SigningKeys)) {
			t.Errorf("the saved keys are %+v, want the one that signed the borrow", keys)
		}
	})
}

// K12: a machine had stored a random id, and then its system got the id machine-1. After an upgrade, the machine is
// still known by the stored id, and no other machine is.
func TestClaimOfReleases(t *testing.T) {
	store := releasedStore(t, "84722eb")
	for system, want := range map[string]string{"machine-1": "6ADYDZXUQDVST3JUG3APGXXHHP", "machine-2": "machine-2"} {
		beOn(t, system, "wsl")
		if got := store.fingerprintSource(); got != want {
			t.Errorf("%s is known as %s, want %s", system, got, want)
		}
	}
}
