package fsm_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// After a checkout, a suspension or just a second, the followers do as much for many customers as for a few.
func TestFollowersReadOnlyWhatHasChanged(t *testing.T) {
	allocations := func(customers int) float64 {
		var names []string
		for i := range customers {
			names = append(names, fmt.Sprint("c", i))
		}
		r := CustomersReplica(t, names...)
		views := []*fsm.View{r.State.View(), r.State.View()}
		r.Must(SeatOrTicket("c0", "ann"))
		views = append(views, r.State.View())
		r.Must(CustomerBody(&fsmpb.ChangeCustomer{Customer: "c1", State: uint32(contracts.Suspended)}))
		views = append(views, r.State.View())

		var scan fsm.NoticeScan
		var renewals fsm.RenewalList
		return testing.AllocsPerRun(len(views)-1, func() { // the first run isn't counted
			r.Now = r.Now.Add(time.Second)
			scan.Next(views[0], r.Now.UnixMilli())
			renewals.Update(views[0])
			views = views[1:]
		})
	}
	if few, many := allocations(3), allocations(30); many > 1.2*few {
		t.Errorf("%v allocations for 3 customers, and %v for 30", few, many)
	}
}

// A scan misses no date while nothing is written but its own notifications.
func TestScanFollowsTheCalendar(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Must(BriefCheckout("ann", 1))
	var followers Followers
	for range 800 {
		m.Now = m.Now.Add(23 * time.Hour)
		followers.Check(t, m.State.View(), m.Now.UnixMilli())
		if found := new(fsm.NoticeScan).Next(m.State.View(), m.Now.UnixMilli()); found != nil {
			m.Must(PostBody(found))
		}
	}
	if n := m.State.Counters.LastNotice; n < 5 {
		t.Errorf("only %d notifications were created", n)
	}
}
