package fsm_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// busyLab has rigs of ten boards and five systems, and jobs that wait for 50 selections of them. A few rigs match none
// of those, so that the pool is never simply full.
type busyLab struct {
	*BareReplica
	pool    *fsmpb.Pool
	running []uint64
	asked   int
	spent   map[string]time.Duration
}

func newBusyLab(b *testing.B, rigs, waiting int) *busyLab {
	body := LabPoolBody(uint64(rigs), true)
	l := &busyLab{BareReplica: NewBareReplica(b), pool: body.GetPutPool().Pool, spent: map[string]time.Duration{}}
	body.GetPutPool().Rules = rules.Newest
	l.pool.QueueLimit, l.pool.TicketTtl = uint32(waiting), 3600
	for i := range rigs {
		board := fmt.Sprintf("b%d,b%d", i%10, i/50%10)
		if i < rigs/100 {
			board = "obsolete"
		}
		l.pool.Seats = append(l.pool.Seats, &fsmpb.OwnSeat{Name: fmt.Sprint("rig-", i), Values: []*fsmpb.SeatValue{
			{Name: "address", Value: fmt.Sprint("rig-", i, ".lab.example")},
			{Name: "board", Value: board},
			{Name: "os", Value: fmt.Sprint("os", i/10%5)},
		}})
	}
	l.Do(body)
	for l.State.WaitingTicketCount() < waiting {
		if refusal := l.checkout().Refusal; refusal != nil {
			b.Fatal(refusal)
		}
	}
	clear(l.spent)
	return l
}

func (l *busyLab) timed(what string, body *fsmpb.Body) *fsmpb.Outcome {
	index, term := l.State.LastIndex+1, l.State.LastTerm
	entry := MustEntry(l.T, term, l.Now, MustCommand(l.T, fmt.Sprint("job-", index), body))
	start := time.Now()
	outcomes, err := l.State.Apply(index, term, entry)
	l.spent[what] += time.Since(start)
	if err != nil {
		l.T.Fatal(err)
	}

	o := outcomes[0]
	if lease := o.GetLease().GetLease(); lease != nil {
		l.running = append(l.running, lease.Id)
	}
	return o
}

func (l *busyLab) checkout() *fsmpb.Outcome {
	l.asked++
	body := LabCheckout("", "")
	body.GetCheckout().Where = fmt.Sprintf("board=b%d, os=os%d", l.asked%10, l.asked/10%5)
	return l.timed("checkout", body)
}

func (l *busyLab) report(b *testing.B) {
	for what, spent := range l.spent {
		b.ReportMetric(spent.Seconds()*1000/float64(b.N), "ms/"+what)
	}
}

func BenchmarkSelections(b *testing.B) {
	for _, size := range [][2]int{{100, 1000}, {1000, 10_000}} {
		name := fmt.Sprintf("%d rigs and %d waiting/", size[0], size[1])
		b.Run(name+"jobs", func(b *testing.B) {
			l := newBusyLab(b, size[0], size[1])
			for b.Loop() {
				l.timed("checkin", CheckInBody(l.running[0], Holder(1)))
				l.running = l.running[1:]
				offers := l.State.Offers(l.State.PoolDefinition("lab"))
				if len(offers) != 1 {
					b.Fatalf("a check-in has led to %d offers", len(offers))
				}
				l.timed("claim", ClaimBody(offers[0].ID, Holder(1)))
				l.checkout()
			}
			l.report(b)
		})
		b.Run(name+"values", func(b *testing.B) {
			l := newBusyLab(b, size[0], size[1])
			for i := 0; b.Loop(); i++ {
				l.pool.Seats[i%size[0]].Values[0].Value = fmt.Sprint("192.0.2.", i)
				if refusal := l.timed("change", PoolBody(l.pool, false)).Refusal; refusal != nil {
					b.Fatal(refusal)
				}
			}
			l.report(b)
		})
		b.Run(name+"disable", func(b *testing.B) {
			l := newBusyLab(b, size[0], size[1])
			for i := 0; b.Loop(); i++ {
				l.pool.Seats[i/2%size[0]].OutOfService = new([]string{"broken", ""}[i%2])
				if refusal := l.timed("change", PoolBody(l.pool, false)).Refusal; refusal != nil {
					b.Fatal(refusal)
				}
			}
			l.report(b)
		})
	}
}
