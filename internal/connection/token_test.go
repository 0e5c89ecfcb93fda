package connection

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// FuzzParseToken checks that ParseToken accepts only a token's exact text, and rejects it after any
// character has changed.
func FuzzParseToken(f *testing.F) {
	good := TokenText(7, bytes.Repeat([]byte{0xab}, TokenSecretBytes))
	for _, seed := range []string{
		"", good, TokenText(1<<64-1, make([]byte, TokenSecretBytes)),
		strings.ToUpper(good), good[:len(good)-1], good + "0",
		strings.Replace(good, "_7_", "_07_", 1), strings.Replace(good, "_7_", "_+7_", 1),
		strings.Replace(good, "_7_", "__", 1), "licet_", "licet_1_",
	} {
		f.Add(seed, 3, byte(1))
	}
	// These are other spellings of a token, each with a valid checksum.
	secret := strings.Repeat("ab", TokenSecretBytes)
	for _, seed := range []string{
		"licet_07_" + secret, "licet_+7_" + secret, "licet_0_" + secret, "licet_7_" + strings.ToUpper(secret),
		"licet_7_" + secret, "licet_18446744073709551616_" + secret,
	} {
		f.Add(fmt.Sprintf("%s%08x", seed, crc32.ChecksumIEEE([]byte(seed))), 3, byte(1))
	}
	f.Fuzz(func(t *testing.T, text string, at int, bits byte) {
		id, secret, ok := ParseToken(text)
		if !ok {
			if id != 0 || secret != nil {
				t.Fatalf("%q is none, and has %d", text, id)
			}
			return
		}
		if id == 0 || len(secret) != TokenSecretBytes || TokenText(id, secret) != text {
			t.Fatalf("%q is token %d, whose text is %q", text, id, TokenText(id, secret))
		}
		if at < 0 || at >= len(text) || bits == 0 {
			return
		}
		altered := []byte(text)
		altered[at] ^= bits
		if _, _, ok := ParseToken(string(altered)); ok {
			t.Fatalf("%q is a token as well as %q", altered, text)
		}
	})
}

// A token has exactly one text form, and changing any character makes it invalid.
func TestTokenText(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		id := rapid.Uint64Range(1, 1<<53).Draw(t, "id")
		secret := rapid.SliceOfN(rapid.Byte(), TokenSecretBytes, TokenSecretBytes).Draw(t, "secret")
		text := TokenText(id, secret)
		if gotID, got, ok := ParseToken(text); !ok || gotID != id || !bytes.Equal(got, secret) {
			t.Fatalf("ParseToken(%q) = %d, %x, %t; want %d, %x, true", text, gotID, got, ok, id, secret)
		}
		at := rapid.IntRange(0, len(text)-1).Draw(t, "at")
		letter := rapid.ByteRange(0, 127).Draw(t, "letter")
		other := text[:at] + string(letter) + text[at+1:]
		if _, _, ok := ParseToken(other); ok != (other == text) {
			t.Fatalf("%q is taken for %q", other, text)
		}
	})
}

func TestLicenseKey(t *testing.T) {
	secret := []byte("0123456789abcdefghijklmnopqrstuv")
	token := TokenText(7, KeySecret(secret))
	// Buyers keep their keys, so the format must not change.
	const key = "60RK4C-SM6MV3-EE1SC5-H66S35-CSKPGC-1H68SK-8D9P62-S4Q58J"
	if got, long := LicenseKey(token), LicenseKey(TokenText(7, secret)); got != key || long != "" {
		t.Fatalf("LicenseKey = %q, and %q for a long secret; want %q and none", got, long, key)
	}
	sloppy := strings.NewReplacer("-", " – ", "0", "o", "1", "l").Replace(key)
	for _, typed := range []string{strings.ToLower(key), strings.ReplaceAll(key, "-", ""), `"` + sloppy + "\".\n"} {
		if got, err := ParseLicenseKey(typed); got != token {
			t.Errorf("ParseLicenseKey(%q) = %q, %v", typed, got, err)
		}
	}
	for i := range key {
		for _, wrong := range "0123456789ABCDEFGHJKMNPQRSTUVWXYZ-é=" {
			typed := key[:i] + string(wrong) + key[i+1:]
			if _, err := ParseLicenseKey(typed); err == nil && typed != key {
				t.Errorf("the typing error in %q goes unnoticed", typed)
			}
		}
	}
}
