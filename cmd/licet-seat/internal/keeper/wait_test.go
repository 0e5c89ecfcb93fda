package keeper

import (
	"io"
	"slices"
	"testing"

	"github.com/licet/licet/api/apiv1"
)

func TestWaitingApplicationHearsOfAnOutage(t *testing.T) {
	n := startNode(t)
	n.isolated.Store(true)
	a := startApplication(t, Protocol, "take\tproduct=cad\twait=1")
	a.hears("waiting", "position", "1", "ahead", "0", "message", "network outage")
	n.isolated.Store(false)
	a.hears("held")
}

func TestEachOutageIsReportedOnce(t *testing.T) {
	w := waitReporter{keeper: &keeper{out: new(sender)}}
	for range 2 {
		w.onTicket(apiv1.Ticket{State: apiv1.TicketStateWaiting, Position: 3, Ahead: 2})
		w.onOutage(io.EOF)
		w.onOutage(io.EOF)
	}
	queued := line{"waiting", "position", "3", "ahead", "2"}
	delayed := slices.Concat(queued, line{"message", outageMessage})
	got, want := w.keeper.out.pending, []line{queued, delayed, queued, delayed}
	if !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("sent %q, want %q", got, want)
	}
}
