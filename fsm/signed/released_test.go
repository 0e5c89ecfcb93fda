package signed

import (
	"crypto/ed25519"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// fullUsage is the one kind of document that the page has no example of.
func fullUsage() example {
	at := time.Date(2026, 11, 27, 8, 0, 0, 0, time.UTC)
	return example{"Full usage", cluster, &Usage{
		Cluster: "c1", Contract: "themis", From: at.AddDate(0, -1, 0), Until: at, SetBack: new(at.AddDate(0, 0, -1)), DetailedFrom: new(at.AddDate(0, 0, -9)),
		Products: map[string]ProductUsage{"viewer": {Peak: 12, Overdraft: 2, SeatSeconds: 3600, PeakUnits: 24, UnitSeconds: 7200, EarlyReturns: 3, ReturnedSeconds: 60, FreedDark: 1}},
		Areas:    map[string]AreaUsage{"primary": {Peak: 31, Overdraft: 1}},
	}, func(text string, keys []ed25519.PublicKey) error {
		_, err := VerifyUsage(text, keys)
		return err
	}}
}

// The page can change with the code, and these documents can't. Each line has the name of an example,
// and the example as the release signed it.
func TestDocumentsOfReleases(t *testing.T) {
	text, err := os.ReadFile("testdata/released/552d427/documents.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := append(examples(), fullUsage())
	for line := range strings.Lines(string(text)) {
		name, document, _ := strings.Cut(strings.TrimSpace(line), ": ")
		at := slices.IndexFunc(all, func(e example) bool { return e.name == name })
		if at < 0 {
			t.Fatalf("the example %q is gone", name)
		}
		e := all[at]
		if err := e.verify(document, publicKeys(e.key)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if now := mustSign(t, e.content, e.key); now != document {
			t.Errorf("%s was signed as\n%s, and is now\n%s", name, payloadText(t, document), payloadText(t, now))
		}
	}
}
