package history

import (
	"testing"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

// nodeWith returns a node that has the entries from one up to 100, and the statistics of some of the first 72 hours.
func nodeWith(firstEntry uint64, fromHour, toHour float64) *Inventory {
	start := time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)
	ms := func(hour float64) uint64 {
		return uint64(start.Add(time.Duration(hour * float64(time.Hour))).UnixMilli())
	}
	return InventoryFromProto(&clusterpb.History{
		Entries:    []*clusterpb.Range{{From: firstEntry, To: 100}},
		Gaps:       []*clusterpb.Range{{From: 1, To: firstEntry - 1}},
		Statistics: []*clusterpb.Range{{From: ms(fromHour), To: ms(toHour) - 1}}, CountsFromMs: ms(toHour),
	})
}

// R11
func TestHistoryOnOneNodeOnly(t *testing.T) {
	whole, replaced := nodeWith(1, 0, 72), nodeWith(91, 60, 72)
	ofAnotherTrail := nodeWith(1, 0, 72)
	ofAnotherTrail.inheritedEntry = 7
	for name, x := range map[string]struct {
		own                *Inventory
		others             []*Inventory
		onlyHere, fetching Amount
	}{
		"two were replaced":      {whole, []*Inventory{replaced, nodeWith(41, 30, 72)}, Amount{40, 30}, Amount{}},
		"one was replaced":       {whole, []*Inventory{replaced, whole}, Amount{}, Amount{}},
		"it was replaced":        {replaced, []*Inventory{whole, nil}, Amount{}, Amount{90, 60}},
		"the other is behind":    {whole, []*Inventory{nodeWith(1, 0, 71)}, Amount{}, Amount{}},
		"59 seconds are missing": {whole, []*Inventory{nodeWith(1, 59.0/3600, 72)}, Amount{}, Amount{}},
		"61 seconds are missing": {whole, []*Inventory{nodeWith(1, 61.0/3600, 72)}, Amount{0, 1}, Amount{}},
		"nothing is known":       {replaced, []*Inventory{nil, ofAnotherTrail}, Amount{}, Amount{}},
	} {
		if onlyHere, fetching := x.own.Compare(x.others); onlyHere != x.onlyHere || fetching != x.fetching {
			t.Errorf("%s: it alone has %v and lacks %v, want %v and %v",
				name, onlyHere, fetching, x.onlyHere, x.fetching)
		}
	}
}
