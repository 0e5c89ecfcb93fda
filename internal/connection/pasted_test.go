package connection_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/licet/licet/internal/connection"
)

func TestKeysInText(t *testing.T) {
	token := connection.TokenText(7, connection.KeySecret(bytes.Repeat([]byte{0xa7}, connection.TokenSecretBytes)))
	key := connection.LicenseKey(token)
	for _, secret := range []string{
		key, token, key[:len(key)-1], key[:len(key)-7], connection.File{Token: token}.ConnectionString(),
		strings.ToLower(strings.ReplaceAll(key, "-", " ")), strings.ReplaceAll(key, "-", ""),
	} {
		for _, frame := range []string{"*", "My key: *.", "Key:*", "ann@example.com:*", "first * and then (*)"} {
			text := strings.ReplaceAll(frame, "*", secret)
			got, want := connection.MaskKeys(text), strings.ReplaceAll(frame, "*", "[key removed]")
			if got != want || connection.FindKey(text) != secret || !connection.MayBeSecret(text) {
				t.Errorf("%q is masked as %q, and has the key %q", text, got, connection.FindKey(text))
			}
		}
	}

	const prose = "Her laptop was stolen on the train, see order 123e4567-e89b-12d3-a456-426614174000 and the ticket."
	if got := connection.MaskKeys(prose); got != prose {
		t.Errorf("a text without a key becomes %q", got)
	}
}
