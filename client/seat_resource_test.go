package client_test

import (
	"net/http"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

var rigB = apiv1.LentSeat{Number: 2, Name: "rig-b", Values: map[string]string{"port": "7"}}

// holdRigs holds two shared resources, of which only the first has a name.
func (o *office) holdRigs(t *testing.T, c *client.Client) *client.Seat {
	t.Helper()
	weather := o.weather
	o.weather = func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/checkouts") {
			return false
		}
		o.decide(r)
		created(apiv1.CheckoutDone{Lease: &apiv1.Lease{
			ID: 1, TTL: 30, Handle: t.Name(), SeatNumbers: &[]uint32{2, 5},
			OwnSeats: &[]apiv1.LentSeat{rigB, {Number: 5}},
		}})(w, r)
		return true
	}
	s := o.hold(t, c)
	o.set(func() { o.weather = weather })
	return s
}

func (o *office) mustHaveReturns(t *testing.T, want int, when string) {
	t.Helper()
	if got := get(o, func() int { return len(o.returned) }); got != want {
		t.Errorf("%s: %d check-ins, want %d", when, got, want)
	}
}

// V6
func TestSeatNamesItsResources(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		want := []apiv1.LentSeat{rigB, {Number: 5, Name: "5"}}
		if got := o.holdRigs(t, c).Resources(); !reflect.DeepEqual(got, want) {
			t.Errorf("the resources are %+v", got)
		}
		if got := o.hold(t, c).Resources(); got != nil {
			t.Errorf("a vendor's seat has the resources %+v", got)
		}
	})
}

// V8: closing the lost Seat must not free the resources under the resumed one.
func TestResumedResourcesOutlastTheLostSeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		c, _ := o.open(t)
		lost := o.holdRigs(t, c)
		o.set(func() { o.weather = dead })
		mustLose(t, lost, 30*time.Second)
		o.set(func() { o.weather = nil })
		s, err := c.Resume(t.Context(), askAnn, lost.Lease())
		if err != nil {
			t.Fatal(err)
		}
		lost.Close()
		o.mustHaveReturns(t, 0, "after closing the lost seat")
		s.Close()
		o.mustHaveReturns(t, 1, "after closing the resumed seat")
	})
}

// L2, V8: a program that is told to pause needs time to stop using its resources.
func TestIdleResourcesStayUntilTheLeaseExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newOffice(30 * time.Second)
		o.takesIdleSeats()
		c, _ := o.open(t)
		s := o.holdRigs(t, c)
		goIdle := func() {
			left := mustHear(t, s, client.SeatWarned, 71*time.Second).Left
			mustHear(t, s, client.SeatReleased, left+time.Millisecond)
			pass(time.Second)
			o.mustHaveReturns(t, 0, "a second after the program was told to pause")
		}
		s.Active()
		goIdle()
		s.Active()
		mustHear(t, s, client.SeatRegained, time.Second)
		if leases := get(o, func() uint64 { return o.lease }); leases != 1 || !s.Held() {
			t.Errorf("%d leases, held %v", leases, s.Held())
		}
		goIdle()
		s.Close()
		o.mustHaveReturns(t, 1, "after Close")
	})
}
