package api_test

import (
	"testing"

	"github.com/licet/licet/api/internal/waiters"
	"github.com/licet/licet/fsm/subject"
)

func TestOwnersRememberFewLeases(t *testing.T) {
	var owners waiters.Owners
	for id := range uint64(25_000) {
		owners.Remember(subject.Reference{Pool: "design", User: "ann", Lease: id + 1})
	}

	known := 0
	for id := range uint64(25_000) {
		if owners.AddOwner(subject.Reference{Lease: id + 1}).User == "ann" {
			known++
		}
	}
	if known == 0 || known > 10_000 {
		t.Errorf("a stream remembers %d leases, want 1 to 10,000", known)
	}
}
