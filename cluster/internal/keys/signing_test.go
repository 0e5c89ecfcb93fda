package keys

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"testing"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm/signed"
)

// K6: all members derive the same handle for a request, and a different one for any other request.
func TestHandle(t *testing.T) {
	with := func(seed byte) *Keys {
		keys, err := signingkey.New(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{seed}, ed25519.SeedSize)), nil)
		if err != nil {
			t.Fatal(err)
		}
		own, err := identity.Open(t.TempDir(), "lyon")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = own.Close() })
		if err := own.BindToCluster("test", "", 0, keys); err != nil {
			t.Fatal(err)
		}
		return &Keys{core: &core.Core{Identity: own}}
	}
	one, other, stranger := with(7), with(7), with(8)
	handle := func(ks *Keys, actor, id string, item int) string {
		t.Helper()
		h, err := ks.DeriveHandle(actor, id, item)
		if err != nil || len(h) != 32 {
			t.Fatalf("Handle returned %q, %v; want 32 characters", h, err)
		}
		return h
	}
	first := handle(one, "operator", "id-1", 0)
	if first != handle(other, "operator", "id-1", 0) {
		t.Error("two members derive two handles")
	}
	seen := map[string]bool{first: true}
	for _, h := range []string{
		handle(one, "operator", "id-1", 1), handle(one, "operator", "id-2", 0), handle(one, "other", "id-1", 0),
		handle(one, "operator", "id-11", 0), handle(one, "operator", "id-1", 11), handle(stranger, "operator", "id-1", 0),
	} {
		if seen[h] {
			t.Errorf("handle %s is that of two requests", h)
		}
		seen[h] = true
	}
}

// A node without a key reports that it is not ready.
func TestHandleWithoutKey(t *testing.T) {
	ks := &Keys{core: &core.Core{Identity: &identity.Identity{}, Replica: replica.New(time.Now, nil)}}
	ks.guard = guard.New(ks.core, nil)
	if _, err := ks.DeriveHandle("operator", "id-1", 0); !saysNotReady(err) {
		t.Errorf("handle: %v", err)
	}
	if _, err := ks.SignBorrow(&signed.Borrow{}); !saysNotReady(err) {
		t.Errorf("borrow: %v", err)
	}
}

func saysNotReady(err error) bool {
	var e *failure.Error
	return errors.As(err, &e) && e.Kind == failure.NotReady
}
