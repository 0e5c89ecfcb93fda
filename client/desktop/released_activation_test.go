package desktop

import (
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// With bebea40, a computer without a network extended its borrow by file, ran a program, and returned the seat.
// This is the computer's fingerprint for cad.
const releasedFingerprint = "16be1599d8f8251d32d9f9bd3729eb9e20ea141d3c163332ffac9c54a49a7ce8"

func borrowOfBebea40() releasedBorrow {
	issued := time.Date(2026, 12, 31, 4, 59, 30, 0, time.UTC)
	since := issued.Add(732 * time.Millisecond)
	ends := time.Date(2036, 1, 1, 0, 0, 0, 0, time.UTC)
	const sum = "f6828475910c05826c745af7b877106c21bc21f557bda1606e823331c45d42b6"
	return releasedBorrow{
		Entry{Endpoints: []string{"http://127.0.0.1:26900"}, Lease: apiv1.Lease{
			ID: 5, Pool: "design", Product: "cad", User: "ann", Client: "ws-1", Count: 1, CostCentre: "4711",
			Borrow: true, Locked: true, Values: &releasedValues, Handle: "vK9W3vDJw09yktXQslQcnC0_-pEFRb2F",
			Contracts: "order", Since: since, Ends: since.Add(3 * day), Validity: &apiv1.Validity{Ends: &ends},
		}},
		&signed.Borrow{
			Cluster: "01MB57F8EW6188E7W241VHST0Z", Lease: 5, Pool: "design", Product: "cad", User: "ann",
			Client: "ws-1", Count: 1, Issued: issued, Expiry: issued.Add(3 * day),
			Grant:    &signed.Grant{SHA256: sum, Values: releasedValues},
			Validity: &signed.Validity{SHA256: sum, Ends: &ends},
			Lock:     &signed.Lock{SHA256: sum, Fingerprint: releasedFingerprint, Sessions: 1},
		},
	}
}

// onActivatedMachine runs a test with the id of that computer, at the time of its activation.
func onActivatedMachine(t *testing.T, test func(*testing.T)) {
	t.Helper()
	own := systemID
	t.Cleanup(func() { systemID = own })
	systemID = func() string { return "machine-1" }
	atTime(t, borrowOfBebea40().borrow.Issued, test)
}

// unpackReleased decodes one of the release's files into content, and returns the file.
func unpackReleased(t *testing.T, name, format string, content any) []byte {
	t.Helper()
	file, err := os.ReadFile("testdata/released/bebea40/" + name)
	if err != nil {
		t.Fatal(err)
	}
	if err := decodeFile(format, file, content); err != nil {
		t.Fatal(err)
	}
	return file
}

// K12: a machine keeps its fingerprint, and so its seat, across an upgrade.
func TestLockedBorrowOfReleases(t *testing.T) {
	onActivatedMachine(t, func(t *testing.T) { checkReleasedBorrow(t, "bebea40", borrowOfBebea40()) })
}

func TestRequestFileOfReleases(t *testing.T) {
	want := requestFile{Checkout: apiv1.Checkout{
		Product: "cad", User: "ann", Client: "ws-1", Count: 1, CostCentre: "4711", BorrowDays: 3,
		Fingerprint: releasedFingerprint,
		Replaces:    &apiv1.Replaced{Lease: 4, Handle: "xFmT60LL8lHo15UgOsSS7NUwod-DR1Hl"},
	}}
	var got requestFile
	unpackReleased(t, "cad.request", requestFormat, &got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// The response can be loaded, except into the store that has returned its seat.
func TestResponseFileOfReleases(t *testing.T) {
	var got responseFile
	file := unpackReleased(t, "cad.response", responseFormat, &got)
	if diff := entryDiff(borrowOfBebea40().entry, got.Entry); diff != "" || got.ReplacedLeaseID != 4 {
		t.Errorf("it replaces lease %d, -want +got:\n%s", got.ReplacedLeaseID, diff)
	}
	onActivatedMachine(t, func(t *testing.T) {
		empty := Store{dir: t.TempDir()}
		if _, err := empty.Load(t.Context(), file, nil); err != nil {
			t.Error(err)
		}
		returned := releasedStore(t, "bebea40/returned")
		if _, err := returned.Load(t.Context(), file, nil); client.CodeOf(err) != CodeBadFile {
			t.Errorf("loading a returned seat: %v", err)
		}
	})
}

func TestReturnFileOfReleases(t *testing.T) {
	var borrowed responseFile
	unpackReleased(t, "cad.response", responseFormat, &borrowed)
	var got returnFile
	unpackReleased(t, "cad.return", returnFormat, &got)
	if diff := cmp.Diff([]apiv1.Lease{borrowed.Entry.Lease}, got.Leases); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
