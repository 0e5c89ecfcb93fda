package gossip

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cluster/clusterpb"
)

func gossipKey(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }

func mustOpen(t *testing.T, dir string, first []byte) *Keyring {
	t.Helper()
	k, _, err := OpenKeyring(dir, first)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// has asserts which keys memberlist uses. The first one encrypts.
func (k *Keyring) has(t *testing.T, keys ...[]byte) {
	t.Helper()
	got := k.installed.GetKeys()
	if len(got) != len(keys) {
		t.Fatalf("memberlist has %d keys, want %d", len(got), len(keys))
	}
	for i := range keys {
		if !bytes.Equal(got[i], keys[i]) {
			t.Fatalf("key %d is %s, want %s", i, KeyID(got[i]), KeyID(keys[i]))
		}
	}
}

// Each rotation step is saved with strict file permissions, and nodes that are one step apart can
// read each other.
func TestRotationSteps(t *testing.T) {
	dir := t.TempDir()
	first := gossipKey(1)
	k := mustOpen(t, dir, first)
	k.has(t, first)
	if _, err := os.Stat(filepath.Join(dir, keyringFile)); err == nil {
		t.Error("the first key was copied into the data directory")
	}
	var next []byte
	for i, want := range []func() [][]byte{
		func() [][]byte { return [][]byte{first, next} },
		func() [][]byte { return [][]byte{next, first} },
		func() [][]byte { return [][]byte{next} },
	} {
		before := k.Current()
		step := NextRotationStep(before)
		if i == 0 {
			next = step.Other
		}
		if !bytes.Equal(step.Primary, before.Primary) && !bytes.Equal(step.Primary, before.Other) {
			t.Fatalf("step %d: who is a step behind can't read this", i)
		}
		if !bytes.Equal(before.Primary, step.Primary) && !bytes.Equal(before.Primary, step.Other) {
			t.Fatalf("step %d: it can't read who is a step behind", i)
		}
		if done, err := k.Replace(step, false); !done || err != nil {
			t.Fatalf("step %d: %v, %v", i, done, err)
		}
		k.has(t, want()...)
		reopened, superseded, err := OpenKeyring(dir, first)
		if err != nil || superseded != (i == 2) {
			t.Fatalf("step %d: superseded %v, %v", i, superseded, err)
		}
		reopened.has(t, want()...)
		if info, err := os.Stat(filepath.Join(dir, keyringFile)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("step %d: %v, %v", i, info, err)
		}
	}
	if bytes.Equal(next, first) || bytes.Equal(NextRotationStep(k.Current()).Other, next) {
		t.Error("a key comes twice")
	}
}

func TestKeyringTakesOnlyWhatIsNewer(t *testing.T) {
	settled := func(generation uint64, b byte) *clusterpb.Keyring {
		return &clusterpb.Keyring{Generation: generation, Primary: gossipKey(b)}
	}
	for _, test := range []struct {
		name    string
		given   *clusterpb.Keyring
		leaders bool
		done    bool
		err     string
	}{
		{"older", settled(2, 9), true, false, ""},
		{"the same again", settled(3, 3), false, true, ""},
		{"another of its generation", settled(3, 9), false, false, ""},
		{"the leader's of its generation", settled(3, 9), true, true, ""},
		{"newer", settled(4, 9), false, true, ""},
		{
			"much newer, of two keys", &clusterpb.Keyring{
				Generation: 8, Step: 2, Primary: gossipKey(9), Other: gossipKey(8),
			}, false, true, "",
		},
		{"nothing", nil, true, false, "key size"},
		{"a short key", &clusterpb.Keyring{Generation: 4, Primary: []byte("short")}, true, false, "key size"},
		{
			"a short second key", &clusterpb.Keyring{Generation: 4, Step: 1, Primary: gossipKey(9), Other: []byte{1}},
			true, false, "key size",
		},
		{
			"two keys at rest", &clusterpb.Keyring{Generation: 4, Primary: gossipKey(9), Other: gossipKey(8)}, true,
			false, "does not match the keys",
		},
		{"one key on the way", &clusterpb.Keyring{Generation: 4, Step: 1, Primary: gossipKey(9)}, true, false, "does not match the keys"},
		{
			"an unknown step", &clusterpb.Keyring{Generation: 4, Step: 3, Primary: gossipKey(9), Other: gossipKey(8)},
			true, false, "does not match the keys",
		},
	} {
		k := mustOpen(t, t.TempDir(), gossipKey(1))
		if done, err := k.Replace(settled(3, 3), false); !done || err != nil {
			t.Fatalf("installing the initial keys returned %v, %v; want success", done, err)
		}
		done, err := k.Replace(test.given, test.leaders)
		if done != test.done || (err == nil) != (test.err == "") || err != nil && !strings.Contains(err.Error(), test.err) {
			t.Errorf("%s: Replace returned %v, %v; want %v, %q", test.name, done, err, test.done, test.err)
		}
		want := gossipKey(3)
		if test.done {
			want = test.given.Primary
		}
		if !bytes.Equal(k.installed.GetPrimaryKey(), want) || !bytes.Equal(k.Current().Primary, want) {
			t.Errorf("%s: it has %s", test.name, KeyID(k.installed.GetPrimaryKey()))
		}
	}
}

// A key that can't be saved is not used, because a restart would lose it.
func TestUnwritableKeyringStaysAsItWas(t *testing.T) {
	dir := t.TempDir()
	k := mustOpen(t, dir, gossipKey(1))
	if err := os.Mkdir(filepath.Join(dir, keyringFile), 0o700); err != nil {
		t.Fatal(err)
	}
	done, err := k.Replace(NextRotationStep(k.Current()), true)
	if done || err == nil || !strings.Contains(err.Error(), "can't write the gossip keys") {
		t.Errorf("Replace returned %v, %v; want a write error", done, err)
	}
	k.has(t, gossipKey(1))
	if k.Current().Generation != 0 {
		t.Errorf("generation %d", k.Current().Generation)
	}
}

func TestDamagedKeyringIsRefused(t *testing.T) {
	for name, text := range map[string]string{
		"empty": "", "no JSON": "x", "no key": "{}", "a short key": `{"generation": 3, "primary": "AAAA"}`,
		"a step without its key": `{"generation": 4, "step": 1, "primary": "AAAAAAAAAAAAAAAAAAAAAA=="}`,
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, keyringFile)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, err := OpenKeyring(dir, gossipKey(1))
		if err == nil || !strings.Contains(err.Error(), file) || !strings.Contains(err.Error(), "delete it") {
			t.Errorf("%s: OpenKeyring returned %v, want advice to delete %s", name, err, file)
		}
	}
}
