package events

import (
	"fmt"
	"slices"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
)

// P11: the history has the size that a pool got from its contracts, and keeps the pool's other settings.
func TestLedgerFollowsPools(t *testing.T) {
	var got []string
	l := NewLedger(func(e *Event) {
		p := e.Definition.Pool
		got = append(got, fmt.Sprintf("%d seats of %d products at %s", p.Size, len(p.Products), p.Site))
	})
	l.entriesListChanges = true
	for _, record := range []*fsmpb.PoolRecord{
		{Id: 1, Pool: &fsmpb.Pool{Name: "p", Size: 2, Site: "lyon", Products: []*fsmpb.PoolProduct{{Name: "cad"}}}},
		{Pool: &fsmpb.Pool{Name: "p", Size: 5, Products: []*fsmpb.PoolProduct{{Name: "cam"}}}},
	} {
		l.applyOutcome(0, nil, &fsmpb.Outcome{Followed: []*fsmpb.PoolRecord{record}})
	}
	want := []string{"2 seats of 1 products at lyon", "5 seats of 2 products at lyon"}
	if !slices.Equal(got, want) {
		t.Errorf("the pool was %q, want %q", got, want)
	}
}
