package identity

import (
	"crypto/ed25519"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A node that has just started doesn't know the current key until it has applied its log. A key
// that arrives then is stored beside the previous key and one from an unfinished rotation. Once the
// node knows the current key, it deletes both.
func TestKeysBeforeTheCurrentOneAreForgotten(t *testing.T) {
	var private []ed25519.PrivateKey
	var ids []string
	for range 4 {
		_, key, err := ed25519.GenerateKey(nil)
		if err != nil {
			t.Fatal(err)
		}
		private, ids = append(private, key), append(ids, signed.KeyID(signingkey.PublicOf(key)))
	}
	first, orphan, current, next := private[0], private[1], private[2], private[3]
	state, index := fsm.New(), uint64(0)
	apply := func(actor, request string, body *fsmpb.Body) {
		t.Helper()
		c, err := fsm.NewCommand(actor, request, body)
		if err != nil {
			t.Fatal(err)
		}
		data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: time.Unix(1_780_000_000, 0).UnixMilli(), Commands: []*fsmpb.Command{c}})
		if err != nil {
			t.Fatal(err)
		}
		index++
		outcomes, err := state.Apply(index, 1, data)
		if err != nil || outcomes[0].Refusal != nil {
			t.Fatalf("applying the command returned %v, %v; want success", outcomes, err)
		}
	}
	dir := t.TempDir()
	kept, err := signingkey.New(first, nil)
	if err != nil {
		t.Fatal(err)
	}
	i := &Identity{dir: dir, signingKeys: kept}
	has := func(when string, want ...string) {
		t.Helper()
		onDisk := &Identity{dir: dir}
		if err := onDisk.loadSigningKeys(); err != nil {
			t.Fatal(err)
		}
		if got := i.SigningKeys().IDs(); !slices.Equal(got, want) || !slices.Equal(onDisk.SigningKeys().IDs(), want) {
			t.Errorf("%s the node has %q, on disk %q, instead of %q", when, got, onDisk.SigningKeys().IDs(), want)
		}
	}
	for _, key := range []ed25519.PrivateKey{orphan, current} {
		if err := i.SaveSigningKey(key, state.View()); err != nil {
			t.Fatal(err)
		}
	}
	has("before its log is applied", ids[:3]...)

	apply("", "", &fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{
				ClusterId: "01J00000000000000000000000", VendorKeys: [][]byte{signingkey.PublicOf(first)},
				SigningKey: signingkey.PublicOf(first),
			},
		},
	})
	if forgotten, err := i.DeleteObsoleteKeys(state.View()); err != nil || len(forgotten) != 0 {
		t.Errorf("it forgot %q while the first was current: %v", forgotten, err)
	}
	apply("operator", "rotates", &fsmpb.Body{
		Kind: &fsmpb.Body_AddSigningKey{AddSigningKey: &fsmpb.AddSigningKey{Key: signingkey.PublicOf(current)}},
	})
	if forgotten, err := i.DeleteObsoleteKeys(state.View()); err != nil || !slices.Equal(forgotten, ids[:2]) {
		t.Errorf("it forgot %q, %v", forgotten, err)
	}
	has("when its log is applied", ids[2])

	if err := i.SaveSigningKey(next, state.View()); err != nil {
		t.Fatal(err)
	}
	if forgotten, err := i.DeleteObsoleteKeys(state.View()); err != nil || len(forgotten) != 0 {
		t.Errorf("it forgot %q before the next one's rotation came to its end: %v", forgotten, err)
	}
	has("during a rotation", ids[2:]...)
}

// The key may be that of a lost cluster, which the founder's next attempt needs.
func TestFailedCreationKeepsTheSigningKey(t *testing.T) {
	keys, err := signingkey.New(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), nil)
	if err != nil {
		t.Fatal(err)
	}
	i := &Identity{dir: t.TempDir()}
	err = errors.Join(i.BindToCluster("new", "lyon", 0, keys), i.UnbindFromCluster("new"))
	if got := i.SigningKeys().IDs(); err != nil || !slices.Equal(got, keys.IDs()) {
		t.Errorf("the node has the keys %q, and the error %v", got, err)
	}
}
