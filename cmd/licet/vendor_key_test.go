package main

import (
	"crypto/ed25519"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/signed"
)

// A statement is made offline, says what was asked for, and goes to the cluster as it is.
func TestVendorEndorse(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"first", "next"} {
		if got := run(t, nil, "vendor", "keygen", "--dir", filepath.Join(dir, name)); got.Code != command.ExitOK {
			t.Fatalf("vendor keygen failed: %s", got.Err)
		}
	}
	key, next, out := filepath.Join(dir, "first", "vendor.key"), filepath.Join(dir, "next", "vendor.pub"), filepath.Join(dir, "statement")
	if got := run(t, nil, "vendor", "endorse", "--key", key, "--adds", next, "--name", "desk", "--revokes",
		"9f86d081884c7d65", "--cluster", "c1", "--days", "7", "--out", out); got.Code != command.ExitOK {
		t.Fatalf("signing the new key failed: %s", got.Err)
	}
	text, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	public, err := os.ReadFile(filepath.Join(dir, "first", "vendor.pub"))
	if err != nil {
		t.Fatal(err)
	}
	signer, err := signed.ParsePublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := signed.VerifyStatement(string(text), []ed25519.PublicKey{signer})
	if err != nil || s.Name != "desk" || s.Revokes != "9f86d081884c7d65" || s.Cluster != "c1" ||
		!s.Expiry.Equal(s.Issued.AddDate(0, 0, 7)) || s.AddedKey() == nil {
		t.Errorf("key rotation record: got %+v and error %v, want the values of the flags and a new key", s, err)
	}
	f := commandtest.NewFake(t, 200,
		`{"added":{"id":"881c57196f63382c","pem":"p","state":"in_force","name":"desk"},"revoked":{"id":"9f86d081884c7d65","pem":"p","state":"revoked"}}`)
	got := run(t, commandtest.EnvironFor(f.Server), "contract", "vendor", "key", "apply", out)
	if got.Code != command.ExitOK || !strings.Contains(got.Out, "accepts contracts from key 881c57196f63382c (desk)") ||
		!strings.Contains(got.Out, "rejects new contracts signed with key 9f86d081884c7d65") {
		t.Errorf("contract vendor key apply: got %+v, want it to name the new key and the revoked one", got)
	}
	for _, wrong := range [][]string{
		{"vendor", "endorse", "--adds", next, "--name", "n"},
		{"vendor", "endorse", "--key", key},
		{"vendor", "endorse", "--key", key, "--adds", next},
		{"vendor", "endorse", "--key", key, "--adds", next, "--name", "n", "--days", "367"},
		{"vendor", "endorse", "--key", key, "--spare"},
		{"vendor", "endorse", "--key", key, "--adds", next, "--spare", "--days", "7"},
		{"contract", "vendor", "key", "apply", next},
	} {
		if got := run(t, nil, wrong...); got.Code != command.ExitUsage {
			t.Errorf("%q: exit %d, %s", wrong, got.Code, got.Err)
		}
	}
}
