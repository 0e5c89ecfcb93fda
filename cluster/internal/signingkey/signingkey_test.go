package signingkey_test

import (
	"bytes"
	"testing"

	"github.com/licet/licet/cluster/internal/signingkey"
)

// TestDeriveHandle alternates between two keys, so that a reused MAC must notice the change. The expected handles were
// calculated with Python's hmac. K6
func TestDeriveHandle(t *testing.T) {
	want := map[byte]string{1: "CVb0csFJPAMC0AMQMJ6a7xYFuH9ec45-", 2: "hZnEGZNhYV17tjKgCh1h1OUQBDntMl7t"}
	for _, fill := range []byte{1, 1, 1, 2, 2, 1} {
		set, err := signingkey.New(nil, bytes.Repeat([]byte{fill}, 64))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := set.DeriveHandle("ann", "request-1", 12); got != want[fill] {
			t.Errorf("key %d: got %s, want %s", fill, got, want[fill])
		}
	}
}
