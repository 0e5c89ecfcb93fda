package client_test

import (
	"crypto"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// chain is a cluster that signs proofs for its answers. The real vendor's key has seed 1. Any other
// seed plays a customer who signs their own contract.
type chain struct {
	vendor, cluster ed25519.PrivateKey
	contract        signed.Contract
}

func newChain(vendor byte) chain {
	// The synctest clock starts in the year 2000.
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	return chain{seeded(vendor), seeded(2), signed.Contract{ID: "acme", Expiry: now.AddDate(1, 0, 0)}}
}

func seeded(n byte) ed25519.PrivateKey {
	return ed25519.NewKeyFromSeed([]byte(strings.Repeat(string(rune(n)), ed25519.SeedSize)))
}

func sign(t *testing.T, x interface {
	Sign(key crypto.Signer) (string, error)
}, key ed25519.PrivateKey,
) string {
	t.Helper()
	text, err := x.Sign(key)
	if err != nil {
		t.Error(err)
	}
	return text
}

func (x chain) proof(t *testing.T, request, content string) string {
	t.Helper()
	binding := sign(t, x.contract.Bind(x.cluster.Public().(ed25519.PublicKey)), x.vendor)
	return binding + " " + sign(t, &signed.Proof{
		Request: request, Binding: signed.Sum([]byte(binding)), SHA256: signed.Sum([]byte(content)),
	}, x.cluster)
}

// answers returns a step that sends body with the request's hash and a proof. The request must ask for a proof.
func (x chain) answers(t *testing.T, body string) step {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Licet-Prove") != "true" {
			t.Errorf("%s %s asks for no proof", r.Method, r.URL)
		}
		request, _ := io.ReadAll(r.Body)
		x.signs(t, withHash(body, signed.Question(r.Method, r.URL.RequestURI(), request)))(w, r)
	}
}

// signs returns a step that sends exactly body, with its proof.
func (x chain) signs(t *testing.T, body string) step {
	return func(w http.ResponseWriter, r *http.Request) {
		fine(body, "Licet-Proof", x.proof(t, r.Header.Get("Idempotency-Key"), body))(w, r)
	}
}

func withHash(body, hash string) string { return `{"asked":"` + hash + `",` + body[1:] }

func seatOf(product string) string {
	return `{"lease":{"id":7,"pool":"desk","product":"` + product + `","user":"Ann","client":"ws-1","count":1,"ttl":3600,"handle":"h"}}`
}

const seatBack = `{"lease":7,"already":false}`

var deskAsk = apiv1.Checkout{Pool: "desk", Product: "editor", User: "ann", Client: "WS-1"}

func vendorPEM(t *testing.T) []byte {
	t.Helper()
	text, err := signed.EncodePublicKey(seeded(1).Public().(ed25519.PublicKey))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// C6: a program with its vendor's key accepts only seats with a valid proof, and returns all
// others.
func TestSeatsComeFromTheVendor(t *testing.T) {
	good := newChain(1)
	replayed := func(t *testing.T) step {
		return func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Idempotency-Key", "01ARZ3NDEKTSV4RRFFQ69G5FAV")
			good.answers(t, seatOf("editor"))(w, r)
		}
	}
	misheard := withHash(seatOf("editor"), "x")
	for name, tt := range map[string]struct {
		first func(t *testing.T) step
		taken bool
	}{
		"the vendor's cluster":        {func(t *testing.T) step { return good.answers(t, seatOf("editor")) }, true},
		"a server that says yes":      {func(*testing.T) step { return fine(seatOf("editor")) }, false},
		"a contract signed by others": {func(t *testing.T) step { return newChain(9).answers(t, seatOf("editor")) }, false},
		"no hash of the request":      {func(t *testing.T) step { return good.signs(t, seatOf("editor")) }, false},
		"another request's hash":      {func(t *testing.T) step { return good.signs(t, misheard) }, false},
		"an answer of before":         {replayed, false},
		"another product's seat":      {func(t *testing.T) step { return good.answers(t, seatOf("viewer")) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork(t, map[string][]step{"a:1": {tt.first(t), fine(seatBack)}})
				a, err := n.client(t, client.Options{VendorKeys: vendorPEM(t), Timeout: 2 * time.Second}, "a:1").
					Checkout(t.Context(), deskAsk)
				returned := slices.ContainsFunc(n.seen(), func(c seenCall) bool { return c.uri == "/v1/leases/7/return" })
				if tt.taken && (err != nil || a.Value.Lease.ID != 7 || returned) ||
					!tt.taken && (client.CodeOf(err) != client.CodeUnproven || !returned) {
					t.Errorf("%v, given back: %v", err, returned)
				}
			})
		})
	}
}

// C6, C8: a wrong clock is named as the cause, and neither it nor a failed extension gives up the machine's seat.
func TestUnprovenBorrowSpendsNoMove(t *testing.T) {
	const borrow = `{"lease":{"id":7,"pool":"desk","product":"editor","user":"ann","client":"ws-1","count":1,` +
		`"borrow":true,"locked":true,"token":"t"}}`
	const day = 24 * time.Hour
	for name, tt := range map[string]struct {
		serverBehind        time.Duration
		replaces            *apiv1.Replaced
		blamesClock, keptIt bool
	}{
		"a wrong clock":      {40 * day, nil, true, true},
		"an expired proof":   {0, nil, false, false},
		"expired all along":  {day, nil, false, false},
		"a failed extension": {0, &apiv1.Replaced{Lease: 6, Handle: "h"}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := newChain(1)
				cluster.contract.Expiry = time.Now().UTC().Add(-10 * day)
				n := newNetwork(t, map[string][]step{"a:1": {func(w http.ResponseWriter, r *http.Request) {
					w.Header().Set("Date", time.Now().Add(-tt.serverBehind).UTC().Format(http.TimeFormat))
					cluster.answers(t, borrow)(w, r)
				}, fine(seatBack)}})
				ask := deskAsk
				ask.BorrowDays, ask.Replaces = 30, tt.replaces

				_, err := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1").Checkout(t.Context(), ask)
				blamesClock := err != nil && strings.Contains(err.Error(), "clock")
				if client.CodeOf(err) != client.CodeUnproven || blamesClock != tt.blamesClock {
					t.Errorf("got %v; blaming the clock should be %t", err, tt.blamesClock)
				}
				if keptIt := len(n.seen()) == 1; keptIt != tt.keptIt {
					t.Errorf("keeping the seat is %t, want %t", keptIt, tt.keptIt)
				}
			})
		})
	}
}

// C6: a ticket needs a proof too, because a proxy could otherwise change the request that waits in the queue.
func TestTicketNeedsAProof(t *testing.T) {
	const ticket = `{"ticket":{"id":3,"pool":"desk","product":"editor","user":"ann","client":"ws-1","count":1,` +
		`"handle":"h"}}`
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, map[string][]step{"a:1": {newChain(1).answers(t, ticket), fine(ticket), fine(`{}`)}})
		c := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1")
		if _, err := c.Checkout(t.Context(), deskAsk); err != nil {
			t.Errorf("with a proof: %v", err)
		}

		_, err := c.Checkout(t.Context(), deskAsk)
		left := slices.ContainsFunc(n.seen(), func(c seenCall) bool { return c.uri == "/v1/tickets/3/leave" })
		if client.CodeOf(err) != client.CodeUnproven || !left {
			t.Errorf("without a proof: %v, left the queue: %t", err, left)
		}
	})
}

// C6, E2: a new member may have no signing key yet. The client then repeats the same request at another node.
func TestAnotherNodeMayProve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, map[string][]step{"a:1": {fine(seatOf("editor"))}, "b:1": {newChain(1).answers(t, seatOf("editor"))}})
		if _, err := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1", "b:1").Checkout(t.Context(), deskAsk); err != nil {
			t.Error(err)
		}
		if calls := n.seen(); len(calls) != 2 || calls[0].key != calls[1].key {
			t.Errorf("got calls %+v, want two with the same request id", calls)
		}
	})
}

// C6, K6: only proven renewals keep a seat, whatever its TTL. A customer can't start several
// programs on one seat by setting a TTL of an hour.
func TestSeatIsHeldOnProofs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		good := newChain(1)
		var revoked atomic.Bool
		n := newNetwork(t, map[string][]step{"a:1": {good.answers(t, seatOf("editor")), func(w http.ResponseWriter, r *http.Request) {
			body := `{"lease":7,"ttl":3600,"renewals":1,"ends":"2000-01-01T01:00:00Z"}`
			switch {
			case strings.HasSuffix(r.URL.Path, "/return"):
				fine(seatBack)(w, r)
			case revoked.Load():
				// A proxy hides the revocation and fakes a successful renewal.
				fine(body)(w, r)
			default:
				good.answers(t, body)(w, r)
			}
		}}})
		c, start := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1"), time.Now()
		c.SetClock(func() time.Duration { return time.Since(start) })
		seat, err := c.Hold(t.Context(), deskAsk)
		if err != nil {
			t.Fatal(err)
		}
		pass(time.Hour)
		if seat.Err() != nil {
			t.Fatalf("seat ended with %v, want it still held after an hour", seat.Err())
		}
		revoked.Store(true)
		begun := time.Now()
		<-seat.Lost()
		if held := time.Since(begun); held > 5*time.Minute {
			t.Errorf("held for %s without a proof", held)
		}
		_ = seat.Close()
	})
}

// C6: license keys and borrow tokens verify with only the vendor's key, if their proof comes with
// them.
func TestVerifierTrustsTheVendor(t *testing.T) {
	good := newChain(1)
	now := good.contract.Expiry.AddDate(0, -1, 0)
	key := sign(t, &signed.LicenseKey{
		Cluster: "c1", Serial: 1, Contract: "acme", Revision: 1, Expiry: good.contract.Expiry,
		Allocation: map[string]uint64{"primary": 1},
	}, good.cluster)
	keys, err := client.ParsePublicKeys(vendorPEM(t))
	if err != nil {
		t.Fatal(err)
	}
	verify := func(text string, now time.Time) error {
		v := client.Verifier{Keys: keys, Mark: client.FileMark(t.TempDir() + "/mark"), Now: func() time.Time { return now }}
		_, _, err := v.VerifyLicenseKey(text)
		return err
	}
	whole := strings.ReplaceAll(good.proof(t, "", key), " ", "\n") + "\n" + key + "\n"
	if err := verify(whole, now); err != nil {
		t.Error(err)
	}
	for name, text := range map[string]string{
		"no proof": key, "another's proof": good.proof(t, "", key+"x") + " " + key,
		"another vendor": newChain(9).proof(t, "", key) + " " + key,
	} {
		if err := verify(text, now); err == nil {
			t.Errorf("%s: taken", name)
		}
	}
	if err := verify(whole, good.contract.Expiry); err == nil {
		t.Error("taken after the contract's end")
	}

	synctest.Test(t, func(t *testing.T) {
		body := func(proof string) string {
			text, err := json.Marshal(apiv1.LicenseKey{Serial: 1, Revision: 1, Key: key, Proof: proof})
			if err != nil {
				t.Error(err)
			}
			return string(text)
		}
		n := newNetwork(t, map[string][]step{"a:1": {fine(body(good.proof(t, "", key))), fine(body(""))}})
		c := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1")
		if _, err := c.InstanceKey(t.Context(), 1); err != nil {
			t.Error(err)
		}
		if _, err := c.InstanceKey(t.Context(), 1); client.CodeOf(err) != client.CodeUnproven {
			t.Errorf("without a proof: %v", err)
		}
		if _, err := c.Bulk(t.Context(), []apiv1.BulkItem{{Checkout: &deskAsk}}); client.CodeOf(err) != apiv1.CodeBadRequest {
			t.Errorf("a bulk: %v", err)
		}
	})
}
