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
			n, ask := newNetwork(t, map[string][]step{"a:1": {newChain(1).answers(t, seatOf("editor"))}}), deskAsk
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
