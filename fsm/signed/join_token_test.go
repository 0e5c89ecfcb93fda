package signed

import (
	"crypto/ed25519"
	"errors"
	"strings"
	"testing"
	"time"
)

func testJoinToken() *JoinToken {
	return &JoinToken{Cluster: "c", Node: "quimper", Expiry: time.Date(2026, 9, 1, 9, 0, 0, 0, time.UTC)}
}

func TestJoinToken(t *testing.T) {
	token := mustSign(t, testJoinToken(), cluster)
	if !strings.HasPrefix(token, JoinTokenKind+".") {
		t.Errorf("the token is %q, want it to start with its kind", token)
	}
	j, err := VerifyJoinToken(token, publicKeys(cluster))
	if err != nil || *j != *testJoinToken() {
		t.Errorf("VerifyJoinToken = %+v, %v, want %+v", j, err, testJoinToken())
	}
	if _, err := VerifyJoinToken(token, publicKeys(stranger)); !errors.Is(err, ErrUnknownKey) {
		t.Errorf("another cluster's: %v", err)
	}
	// No other document from the cluster works as a join token.
	for _, other := range []string{
		mustSign(t, testLicenseKey(), cluster),
		strings.Replace(mustSign(t, testLicenseKey(), cluster), LicenseKeyKind, JoinTokenKind, 1),
	} {
		if _, err := VerifyJoinToken(other, publicKeys(cluster)); !documented(err) {
			t.Errorf("VerifyJoinToken(%q): got %v, want a documented error", other, err)
		}
	}
	for i := range token {
		altered := token[:i] + string(token[i]^1) + token[i+1:]
		if _, err := VerifyJoinToken(altered, publicKeys(cluster)); err == nil {
			t.Errorf("byte %d altered passes", i)
		}
	}
	for name, spoil := range map[string]func(*JoinToken){
		"no cluster": func(j *JoinToken) { j.Cluster = "" }, "no node": func(j *JoinToken) { j.Node = "" },
		"a fraction": func(j *JoinToken) { j.Expiry = j.Expiry.Add(time.Millisecond) },
	} {
		j := testJoinToken()
		spoil(j)
		if _, err := j.Sign(cluster); err == nil {
			t.Errorf("%s is signed", name)
		}
	}
}

// FuzzVerifyJoinToken verifies arbitrary text, and arbitrary payloads with a valid signature.
func FuzzVerifyJoinToken(f *testing.F) {
	good := mustSign(f, testJoinToken(), cluster)
	f.Add(good, payloadText(f, good))
	f.Add(mustSign(f, testLicenseKey(), cluster), "{}")
	keys := []ed25519.PublicKey{publicKeys(cluster)[0]}
	f.Fuzz(func(t *testing.T, document, payload string) {
		for _, text := range []string{document, seal(JoinTokenKind, cluster, payload)} {
			j, err := VerifyJoinToken(text, keys)
			switch {
			case err != nil && (j != nil || !documented(err)):
				t.Fatalf("join token %v, error %v", j, err)
			case err == nil && mustSign(t, j, cluster) != strings.TrimSpace(text):
				t.Fatal("a token with a second spelling")
			}
		}
	})
}
