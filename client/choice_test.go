package client_test

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// K8, C6: a client with vendor keys says their ids, also if it names its pool, which may have contracts of several
// signers.
func TestClientSaysItsVendor(t *testing.T) {
	for _, pool := range []string{"", "desk"} {
		synctest.Test(t, func(t *testing.T) {
			n, ask := newNetwork(t, map[string][]step{"a:1": {fine(`{"ticket":{"id":1}}`)}}), deskAsk
			ask.Pool = pool
			_, err := n.client(t, client.Options{VendorKeys: vendorPEM(t), Timeout: time.Second}, "a:1").Checkout(t.Context(), ask)
			if err != nil {
				t.Fatal(err)
			}
			if body := n.seen()[0].body; !strings.Contains(body, signed.KeyID(seeded(1).Public().(ed25519.PublicKey))) {
				t.Errorf("pool %q: %s", pool, body)
			}
		})
	}
}

// C6, E1: an early node that doesn't know the keys gets the same request without them, under the same id.
func TestEarlyNodeGetsNoVendorKeys(t *testing.T) {
	unknown := answer(400, "application/problem+json",
		`{"code":"bad_request","detail":"The request is malformed.","facts":{"field":"vendor_keys"}}`)
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, map[string][]step{"a:1": {unknown, newChain(1).answers(t, seatOf("editor"))}})
		if _, err := n.client(t, client.Options{VendorKeys: vendorPEM(t)}, "a:1").Checkout(t.Context(), deskAsk); err != nil {
			t.Fatal(err)
		}
		if calls := n.seen(); len(calls) != 2 || calls[0].key != calls[1].key || strings.Contains(calls[1].body, "vendor_keys") {
			t.Errorf("got calls %+v, want two with one request id, the second without vendor_keys", calls)
		}
	})
}
