package signed

import (
	"crypto/ed25519"
	"reflect"
	"strings"
	"testing"
	"time"
)

// I11
func TestValuesOfAnApplication(t *testing.T) {
	c := &Contract{
		ID: "wiki", Revision: 1, Customer: "Acme", Email: "it@acme.example",
		Start: time.Unix(1, 0).UTC(), Expiry: Never,
		Users: map[string]uint64{"primary": 3}, Values: map[string]string{"edition": "pro"},
	}
	document, err := c.Sign(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil || Kind(document) != "licet-contract-v5" {
		t.Fatalf("got %s, %v; want version 5", Kind(document), err)
	}
	if got, err := ReadContract(document); err != nil || !reflect.DeepEqual(got, c) {
		t.Errorf("got %+v, %v; want %+v", got, err, c)
	}
	if excess := (&Limits{Users: c.Users, Until: Never}).Exceeded(c); excess == nil || excess.What != "values" {
		t.Errorf("a limited key has the excess %+v, want values", excess)
	}
	c.Users = nil
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "add `users: {AREA: 0}`") {
		t.Errorf("without users: %v, want an error about the values", err)
	}
}
