package stats_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/reporttest"
	"github.com/licet/licet/internal/report/stats"
)

// What the audit entries tell is what the state has, after each command and hour by hour: use, its peaks and denials.
func TestUsageIsThatOfTheState(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		products := map[string][]string{"design": {"", "cad", "reven", "sim"}, "lab": {"", "cad"}}
		whole := reporttest.NewCounter(time.Hour, stats.ByPool)
		each := reporttest.NewCounter(time.Hour, stats.ByPoolProduct)
		var used map[[2]string]int64
		ledger := events.NewLedger(func(e *events.Event) {
			whole.Add(e)
			each.Add(e)
			if e.Kind == events.UsageChanged {
				used[[2]string{e.Pool, ""}] += e.Seats
				used[[2]string{e.Pool, e.Product}] += e.Seats
			}
		})
		used = map[[2]string]int64{}
		rules := rapid.SampledFrom(reporttest.BothRules).Draw(t, "rules")
		c := reporttest.NewClusterWith(t, rules, func(w *trail.Write) {
			if err := ledger.Apply(w); err != nil {
				t.Fatal(err)
			}
		})
		if rules != 0 {
			c.SellPerPerson(rapid.SampledFrom([]string{"sim", "cad"}).Draw(t, "sold per person"), 2)
		}
		c.PutPool(reporttest.PoolDefinition("design", 4))
		lab := reporttest.PoolDefinition("lab", 2)
		if rules != 0 {
			// Offers in such a pool can't be inferred.
			lab.Products[0].Reservations = []*fsmpb.Reservation{{Name: "ann", Seats: 1, Users: []string{"ann"}}}
		}
		c.PutPool(lab)
		type hour struct {
			pool, product string
			at            time.Time
		}
		naive, before := map[hour]uint64{}, map[hour]uint64{}
		look := func() {
			for pool, list := range products {
				for _, product := range list {
					n := c.SeatsInUse(pool, product)
					if got := used[[2]string{pool, product}]; got != int64(n) {
						t.Fatalf("row %d: %d seats of %q in %s are in use by the rows, %d by the state",
							c.LastSeq, got, product, pool, n)
					}
					at, last := hour{pool, product, c.Now.Truncate(time.Hour)}, hour{pool: pool, product: product}
					// Until now there were as many as after the command before.
					naive[at], before[last] = max(naive[at], before[last], n), n
				}
			}
		}
		// Of a long bulk the audit trail does not have the body: some refusals tell of no product then.
		told, long := c.OnEntry, false
		c.OnEntry = func(w *trail.Write) {
			told(w)
			long = long || rules == 0 && w.KindName() == "bulk" && len(w.Body()) == 0
			look()
		}
		for range rapid.IntRange(1, 60).Draw(t, "commands") {
			c.Do(reporttest.RandomCommand(t, c))
			for range rapid.IntRange(0, 5).Draw(t, "quarters") {
				c.Wait(15 * time.Minute)
				look()
			}
		}
		for _, u := range []*reporttest.Counter{whole, each} {
			points, err := u.Points(c.Now)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range points {
				want, row := naive[hour{p.Pool, p.Product, p.From}], c.UsageInState(p)
				// Within one command there may have been more than after it, which the state has noted.
				if row != nil && row.HighWater >= want {
					want = row.HighWater
				}
				if p.Peak != want {
					t.Errorf("%s, %q, %s: the peak is %d, and was %d", p.Pool, p.Product, p.From, p.Peak, want)
				}
				if p.Average > float64(p.Peak) {
					t.Errorf("%s, %q, %s: the average of %v is above the peak of %d",
						p.Pool, p.Product, p.From, p.Average, p.Peak)
				}
				if n := denied(row); p.Product != "" && !long && p.Denials != n {
					t.Errorf("%s, %s, %s: %d denials by the rows, %d by the state",
						p.Pool, p.Product, p.From, p.Denials, n)
				}
			}
		}
	})
}

func denied(row *usage.Usage) (n uint64) {
	if row != nil {
		for _, q := range row.Denials {
			n += q.N
		}
	}
	return n
}

// V7: reports count only the seats that are in service.
func TestUsageCountsSeatsInService(t *testing.T) {
	t.Parallel()
	counter := reporttest.NewCounter(time.Hour, stats.ByPool)
	ledger := events.NewLedger(counter.Add)
	c := reporttest.NewCluster(t, func(w *trail.Write) {
		if err := ledger.Apply(w); err != nil {
			t.Fatal(err)
		}
	})
	c.Do(reporttest.CreateLabPool())
	c.Do(reporttest.Checkout(&fsmpb.Checkout{Pool: "lab", Product: "rig", User: "ci"}))
	c.Wait(time.Minute)
	if points, err := counter.Points(c.Now); err != nil || len(points) != 1 || points[0].Size != 2 {
		t.Errorf("Points() = %+v, %v; want one point of size 2", points, err)
	}
}
