package api_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

// K6, S10: after an upgrade, a program still renews with the handle of an expired sign-in. Each line has such a handle,
// of an ordinary or a standby seat, and the hash that the release has stored for it.
func TestSignInHandlesOfReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/released/07c36b9/sign-in-handles.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var handle string
		checkout := &fsmpb.Checkout{Pool: "one", Product: "cad", User: "ann", Client: "ws", Count: 1}
		if _, err := fmt.Sscanf(line, "%s %x", &handle, &checkout.Holder); err != nil {
			t.Fatal(err)
		}
		f := newHolderFixture(t)
		f.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
		f.holds("expired.id.token", "leases/%d/renew", 1, handle).want(200)
	}
}

// S7: a resumed program renews after an upgrade, and the program before it can't. The file has the handle, and the
// hash that the release has stored for the lease.
func TestResumedHandleOfReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/released/c219c35/resumed-handle.txt")
	if err != nil {
		t.Fatal(err)
	}
	var handle string
	checkout := &fsmpb.Checkout{Pool: "one", Product: "cad", User: "bob", Client: "ws", Count: 1}
	if _, err := fmt.Sscanf(string(text), "%s %x", &handle, &checkout.Holder); err != nil {
		t.Fatal(err)
	}

	f := newHolderFixture(t)
	f.node.propose(t, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	f.holds(token, "leases/%d/renew", 1, handle).want(200)
	first := strings.TrimPrefix(handle, "resumed_1798927963691_")
	f.holds(token, "leases/%d/renew", 1, first).refused("lease_ended")
}

// M13: after an upgrade and a rebuild, repeating a sale gives the buyer the key that they have. The file has the
// contract, and the token and the short license key that the release has derived for it.
func TestBuyersKeyOfReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/released/84722eb/buyers-key.txt")
	if err != nil {
		t.Fatal(err)
	}
	var document, secret, key string
	if _, err := fmt.Sscan(string(text), &document, &secret, &key); err != nil {
		t.Fatal(err)
	}

	f := newFixture(t)
	got := f.onboard(shopOrder{Document: document, LicenseKey: true}).Desktops
	if got == nil || got.Token != secret || got.LicenseKey != key {
		t.Fatalf("got %+v, want the token %s and the key %s", got, secret, key)
	}
	f.wantKey(secret, 200)
}
