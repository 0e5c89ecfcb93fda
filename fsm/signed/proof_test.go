package signed

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"strings"
	"testing"
)

const testRequest = "01MA7X06C7VT40X1SMRJ5XR0YZ"

// testProof returns a proof for content after the given number of signing key rotations.
func testProof(t testing.TB, rotations int, content string) string {
	t.Helper()
	documents := []string{mustSign(t, testContract().Bind(publicKeys(cluster)[0]), vendor)}
	key := cluster
	for i := range rotations {
		next := testKey(byte(10 + i))
		documents = append(documents, mustSign(t, &Successor{Key: hex.EncodeToString(publicKeys(next)[0])}, key))
		key = next
	}
	return strings.Join(append(documents, mustSign(t, &Proof{
		Request: testRequest, Binding: Sum([]byte(documents[0])), SHA256: Sum([]byte(content)),
	}, key)), " ")
}

// C6: a proof links the vendor's key to exactly one answer.
func TestProof(t *testing.T) {
	for _, rotations := range []int{0, 1, 5} {
		good := testProof(t, rotations, "{}")
		from, err := VerifyProof(good, publicKeys(stranger, vendor), testRequest, []byte("{}"))
		if err != nil || from.Contract != "themis" || !from.Expiry.Equal(testContract().Ends()) {
			t.Fatalf("%d rotations: %+v, %v", rotations, from, err)
		}
		documents := strings.Fields(good)
		own := mustSign(t, testContract().Bind(publicKeys(cluster)[0]), stranger)
		for _, tt := range []struct {
			name, proof, request, content string
			vendors                       []ed25519.PublicKey
		}{
			{"nothing", "", testRequest, "{}", publicKeys(vendor)},
			{"one document", documents[0], testRequest, "{}", publicKeys(vendor)},
			{"without its end", strings.Join(documents[:len(documents)-1], " "), testRequest, "{}", publicKeys(vendor)},
			{"without its beginning", strings.Join(documents[1:], " "), testRequest, "{}", publicKeys(vendor)},
			{"another vendor", good, testRequest, "{}", publicKeys(stranger)},
			{"another request", good, "x", "{}", publicKeys(vendor)},
			{"no request", good, "", "{}", publicKeys(vendor)},
			{"another answer", good, testRequest, "{ }", publicKeys(vendor)},
			{
				"a contract of the customer's own", strings.Replace(good, documents[0], own, 1), testRequest, "{}",
				publicKeys(vendor, stranger),
			},
		} {
			if from, err := VerifyProof(tt.proof, tt.vendors, tt.request, []byte(tt.content)); from != nil || !errors.Is(err, ErrUnproven) {
				t.Errorf("%d rotations, %s: %v, %v", rotations, tt.name, from, err)
			}
		}
	}
}

// A proof and its document can be extracted from an e-mail.
func TestReceivedProof(t *testing.T) {
	key := mustSign(t, testLicenseKey(), cluster)
	proof := testProof(t, 2, key)
	for _, text := range []string{
		strings.ReplaceAll(proof, " ", "\n") + "\n" + key,
		"Hello,\n> " + strings.ReplaceAll(proof, " ", "\n> ") + "\n> " + key[:70] + "\n> " + key[70:] + "\nBye",
	} {
		if got := ReceivedProof(text); got != proof {
			t.Errorf("%q\ninstead of %q", got, proof)
		}
		if got, err := Received(text, LicenseKeyKind); got != key || err != nil {
			t.Errorf("Received = %q, %v, want the license key %q", got, err, key)
		}
	}
	if got := ReceivedProof(key); got != "" {
		t.Errorf("ReceivedProof of a bare key = %q, want no proof", got)
	}
}

func FuzzVerifyProof(f *testing.F) {
	f.Add(testProof(f, 1, "{}"), `{"contract":"x"}`)
	f.Add("licet-binding-v1... licet-proof-v1...", "{}")
	keys := publicKeys(vendor)
	f.Fuzz(func(t *testing.T, proof, payload string) {
		for _, text := range []string{proof, seal(BindingKind, vendor, payload) + " " + seal(ProofKind, cluster, payload)} {
			from, err := VerifyProof(text, keys, testRequest, []byte("{}"))
			if (from == nil) == (err == nil) || err != nil && !errors.Is(err, ErrUnproven) {
				t.Fatalf("VerifyProof = %v, %v, want either a result or ErrUnproven", from, err)
			}
		}
	})
}

func BenchmarkVerifyProof(b *testing.B) {
	proof, keys, content := testProof(b, 0, "{}"), publicKeys(vendor), []byte("{}")
	b.ReportAllocs()
	for b.Loop() {
		if _, err := VerifyProof(proof, keys, testRequest, content); err != nil {
			b.Fatal(err)
		}
	}
}
