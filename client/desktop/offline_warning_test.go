package desktop

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func TestOfflineWarningsDue(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		period, left, licenseLeft time.Duration
		want                      int
	}{
		{30 * day, 7*day + time.Second, 99 * day, 0},
		{30 * day, 7 * day, 99 * day, 1},
		{30 * day, day, 99 * day, 2},
		{30 * day, 15 * time.Minute, 99 * day, 3},
		{30 * day, 0, 99 * day, 0},
		{30 * day, day, day, 0},
		{4 * day, 2*day + time.Second, 99 * day, 0},
		{4 * day, 2 * day, 99 * day, 1},
	} {
		l := apiv1.Lease{
			Borrow: true, Since: now.Add(tt.left - tt.period), Ends: now.Add(tt.left),
			Validity: &apiv1.Validity{Ends: new(now.Add(tt.licenseLeft))},
		}
		if got := offlineWarningsDue(l, now); got != tt.want {
			t.Errorf("%+v: %d warnings are due", tt, got)
		}
	}
}

type noNetwork struct{}

func (noNetwork) RoundTrip(*http.Request) (*http.Response, error) { return nil, errors.New("no route") }

// K4: a program that starts offline near the end of its period hears of it at once, and again shortly before.
func TestOfflinePeriodEnds(t *testing.T) {
	var response responseFile
	file := unpackReleased(t, "cad.response", responseFormat, &response)
	onActivatedMachine(t, func(t *testing.T) {
		store := Store{dir: t.TempDir()}
		lease, err := store.Load(t.Context(), file, nil)
		if err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Until(lease.Ends) - time.Hour)
		r := response.Entry.request()
		seat, err := store.HoldOffline(t.Context(), r)
		if seat == nil {
			t.Fatal(err)
		}
		defer seat.Close()
		defer store.StartExtending(seat, r, func() (*client.Client, error) {
			custom := &http.Client{Transport: noNetwork{}}
			return client.New(client.Options{Endpoints: []string{"https://north.example"}, HTTPClient: custom})
		})()

		var left []time.Duration
		for e := range seat.Events() {
			if e.Kind != client.SeatEnding || !strings.Contains(e.Message, "must reach the license server") {
				t.Errorf("got the event %+v", e)
			}
			left = append(left, e.Left)
		}
		// Attempts are up to ten minutes apart, and take 15 s.
		want := []time.Duration{time.Hour, 15 * time.Minute}
		isNear := func(got, want time.Duration) bool { return got <= want && got > want-11*time.Minute }
		if !slices.EqualFunc(left, want, isNear) || left[0] < want[0]-2*time.Second {
			t.Errorf("the warnings came with %v left, want about %v", left, want)
		}
	})
}

func TestBuyerHasNoCompanyNetwork(t *testing.T) {
	cause := &client.Error{Code: client.CodeUntrusted, Detail: "The CA is unknown."}
	e, _ := errors.AsType[*client.Error](Request{HasLicenseKey: true}.AddBorrowProblem(cause, client.ErrBorrowEnded))
	namesCause := strings.Contains(e.Detail, cause.Detail)
	if e.Code != CodeBorrowUnusable || !namesCause || strings.Contains(e.Advice(), "VPN") {
		t.Errorf("got %s: %q, %q; want the cause, and no VPN", e.Code, e.Detail, e.Advice())
	}
}
