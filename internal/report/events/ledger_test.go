package events_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/reporttest"
)

func TestLongQueueCostsNothingForEachRow(t *testing.T) {
	c, ledger := reporttest.NewOfficeWith(t, 0, 10)
	c.PutPool(&fsmpb.Pool{
		Name:       "design",
		Size:       10,
		QueueLimit: 1000,
		Products:   []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim", Cap: 1}},
	})
	for i := range 1000 {
		c.Do(reporttest.Checkout(&fsmpb.Checkout{
			Pool:    "design",
			Product: "sim",
			User:    fmt.Sprint("u", i),
			Queue:   true,
		}))
	}
	before := ledger.TicketsExamined()
	c.Do(reporttest.CheckIn(c.Request("ann", "cad")))
	if looked := ledger.TicketsExamined() - before; looked == 0 || looked > 4 {
		t.Errorf("%d tickets were looked at", looked)
	}
}

// A trail need not begin with its first audit entry, and audit entries may be missing: what ended in them ends by
// itself.
func TestMissingEntries(t *testing.T) {
	t.Parallel()
	var rows []*trail.Write
	c := reporttest.NewCluster(t, func(w *trail.Write) { rows = append(rows, w) })
	c.PutPool(reporttest.PoolDefinition("design", 4))
	early := c.Do(reporttest.Checkout(&fsmpb.Checkout{
		Pool:    "design",
		Product: "cad",
		User:    "ann",
		Ttl:     3600,
	})).GetLease().Lease.Id
	from := len(rows)
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "bob", Ttl: 3600}))
	c.Do(reporttest.CheckIn(early))
	gap := len(rows)
	c.Wait(3 * time.Hour)
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "design", Product: "cad", User: "eve", Ttl: 3600}))
	ledger := events.NewLedger(func(*events.Event) {})
	for _, w := range slices.Delete(slices.Clone(rows[from:]), gap-from, gap-from+1) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	if list := ledger.SortedLeases(); len(list) != 1 || list[0].User != "eve" {
		t.Errorf("the leases are %+v, want only that of eve", list)
	}
}
