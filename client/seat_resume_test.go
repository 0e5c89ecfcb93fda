package client_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// branch is one node, which resumes any lease but the one in ended while it is isolated.
type branch struct {
	sync.Mutex
	*client.Client
	isolated bool
	ended    uint64
	// next replaces the node's next response.
	next step
	// size is the number of seats, or 0 for no limit.
	size, leases, returned uint64
}

func newBranch(t *testing.T) *branch {
	x, start := new(branch), time.Now()
	serve := func(w http.ResponseWriter, r *http.Request) { x.decide(r)(w, r) }
	x.Client = newNetwork(t, map[string][]step{lyon: {serve}}).client(t, client.Options{}, lyon)
	x.SetClock(func() time.Duration { return time.Since(start) })
	return x
}

func (x *branch) decide(r *http.Request) step {
	x.Lock()
	defer x.Unlock()
	l := apiv1.Lease{
		Pool: askAnn.Pool, Product: askAnn.Product, User: askAnn.User, Client: askAnn.Client,
		Count: 1, TTL: 300, Anchor: "lyon", Riding: x.isolated,
	}
	_, _ = fmt.Sscanf(r.Header.Get("Licet-Resume"), "%d.", &l.ID)
	if body, _ := io.ReadAll(r.Body); !x.isolated && strings.Contains(string(body), `"replaces"`) {
		x.returned++
	}
	switch next := x.next; {
	case next != nil:
		x.next = nil
		return next
	case x.isolated && (l.ID == 0 || l.ID == x.ended):
		return alone
	case x.isolated:
	case strings.HasSuffix(r.URL.Path, "/renew"):
		return created(apiv1.Renewed{Lease: 1, TTL: 300, Anchor: "lyon"})
	case strings.HasSuffix(r.URL.Path, "/return"):
		x.returned++
		return fine(seatBack)
	case x.size > 0 && x.leases-x.returned >= x.size:
		return func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Licet-Index", "9")
			problem(409, "pool_full")(w, r)
		}
	default:
		x.leases++
		l.ID = x.leases
	}
	l.Handle = fmt.Sprint("h", l.ID)
	return created(apiv1.CheckoutDone{Lease: &l})
}

func (x *branch) set(isolated bool, next step) {
	x.Lock()
	defer x.Unlock()
	x.isolated, x.next = isolated, next
}

func (x *branch) mustStart(t *testing.T, ask apiv1.Checkout, lease uint64) *client.Seat {
	t.Helper()
	s, err := x.Hold(t.Context(), ask)
	if err != nil {
		t.Fatalf("%v, want lease %d", err, lease)
	}
	s.Events()
	t.Cleanup(func() { _ = s.Close() })
	if s.Lease().ID != lease {
		t.Fatalf("got lease %d, want %d", s.Lease().ID, lease)
	}
	return s
}

func (x *branch) mustNotStart(t *testing.T, ask apiv1.Checkout) {
	t.Helper()
	if s, err := x.Hold(t.Context(), ask); err == nil {
		t.Errorf("a program started with lease %d, want a denial", s.Lease().ID)
		_ = s.Close()
	}
}

// closedInPartition returns an isolated node at which the program with lease 1 was closed.
func closedInPartition(t *testing.T, checkIn step) *branch {
	x := newBranch(t)
	s := x.mustStart(t, askAnn, 1)
	x.set(true, checkIn)
	_ = s.Close()
	return x
}

// S7
func TestHoldResumesTheLeaseThatTheNodeCanExtend(t *testing.T) {
	for ended, want := range map[uint64]uint64{1: 2, 2: 1} {
		synctest.Test(t, func(t *testing.T) {
			x := newBranch(t)
			x.ended = ended
			first, second := x.mustStart(t, askAnn, 1), x.mustStart(t, askAnn, 2)
			x.set(true, nil)
			_, _ = first.Close(), second.Close()
			for range 3 {
				s := x.mustStart(t, askAnn, want)
				mustBeTold(t, s, client.SeatCutOff)
				x.mustNotStart(t, askAnn)
				_ = s.Close()
			}
		})
	}
}

// S7: the quorum may have granted the seat to somebody else.
func TestDoubtForfeitsResumption(t *testing.T) {
	for _, doubt := range []step{half, hang, problem(504, "outcome_unknown")} {
		synctest.Test(t, func(t *testing.T) {
			closedInPartition(t, doubt).mustNotStart(t, askAnn)

			x, replacing := closedInPartition(t, nil), askAnn
			replacing.Replaces = &apiv1.Replaced{Lease: 1, Handle: "h1"}
			_ = x.mustStart(t, replacing, 1).Close()
			x.set(true, doubt)
			x.mustNotStart(t, replacing)
			x.mustNotStart(t, askAnn)
		})
	}
}

func TestClosedProgramDoesNotLockItsUserOutAfterHealing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := closedInPartition(t, nil)
		x.size = 1
		x.set(false, nil)
		x.mustStart(t, askAnn, 2)
		x.mustNotStart(t, askAnn)
	})
}

func TestWaitingRequestsLookAgain(t *testing.T) {
	ticket := created(apiv1.CheckoutDone{Ticket: &apiv1.Ticket{ID: 1, Pool: "design", Handle: "t"}})
	for _, first := range []step{alone, ticket} {
		synctest.Test(t, func(t *testing.T) {
			x, waits := newBranch(t), askAnn
			waits.Queue = true
			s := x.mustStart(t, askAnn, 1)
			x.set(true, first)
			time.AfterFunc(30*time.Second, func() { _ = s.Close() })
			healing := time.AfterFunc(time.Minute, func() { x.set(false, problem(410, "ticket_gone")) })
			defer healing.Stop()
			x.mustStart(t, waits, 1)
			pass(5 * time.Second)
		})
	}
}
