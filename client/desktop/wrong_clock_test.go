package desktop

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// denyingNode denies every request with a code, and has a clock of its own.
type denyingNode struct {
	code apiv1.Code
	now  time.Time
}

func (n denyingNode) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Date", n.now.UTC().Format(http.TimeFormat))
	w.WriteHeader(http.StatusConflict)
	_, _ = w.WriteString(`{"code":"` + string(n.code) + `","detail":"No."}`)
	return w.Result(), nil
}

// afterTheEnd runs a test on an activated machine whose clock is a day past the end of its borrow.
func afterTheEnd(t *testing.T, test func(t *testing.T, s Store, r Request, ends time.Time)) {
	t.Helper()
	var response responseFile
	file := unpackReleased(t, "cad.response", responseFormat, &response)
	onActivatedMachine(t, func(t *testing.T) {
		store := Store{dir: t.TempDir()}
		lease, err := store.Load(t.Context(), file, nil)
		if err != nil {
			t.Fatal(err)
		}
		<-time.After(time.Until(lease.Ends) + day)
		test(t, store, response.Entry.request(), lease.Ends)
	})
}

func clientOf(t *testing.T, node http.RoundTripper) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{
		Endpoints: []string{"http://a:1"}, HTTPClient: &http.Client{Transport: node}, ResumeDir: t.TempDir(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// K4: a shortage is blamed on the clock only if the machine's borrow is valid at the server's time.
func TestWrongClockIsNotASeatShortage(t *testing.T) {
	for serverAfterEnd, want := range map[time.Duration]apiv1.Code{
		-time.Hour: CodeBorrowUnusable, time.Hour: apiv1.CodePoolFull, day: apiv1.CodePoolFull,
	} {
		afterTheEnd(t, func(t *testing.T, s Store, r Request, ends time.Time) {
			_, err := s.Take(t.Context(), clientOf(t, denyingNode{apiv1.CodePoolFull, ends.Add(serverAfterEnd)}), r)
			blamesClock := err != nil && strings.Contains(err.Error(), "clock shows")
			if client.CodeOf(err) != want || blamesClock != (want == CodeBorrowUnusable) {
				t.Errorf("%v after the end: got %s (%v), want %s", serverAfterEnd, client.CodeOf(err), err, want)
			}
		})
	}
}

// C8: a machine keeps a borrow whose return is denied, even if its clock says that the borrow is over.
func TestWrongClockHidesNoDeniedReturn(t *testing.T) {
	afterTheEnd(t, func(t *testing.T, s Store, r Request, ends time.Time) {
		c := clientOf(t, denyingNode{apiv1.CodeBorrowNotReturnable, ends.Add(-time.Hour)})
		err := returnAndRemove(t.Context(), c, s.borrows(r)[0])
		if client.CodeOf(err) != apiv1.CodeBorrowNotReturnable || len(s.borrows(r)) != 1 {
			t.Errorf("got %v and %d borrows, want the denial and the borrow", err, len(s.borrows(r)))
		}
	})
}

func TestOfflineUserHearsOfTheDate(t *testing.T) {
	unreachable := &client.Error{Code: client.CodeUnreachable}
	for _, r := range []Request{{}, {HasLicenseKey: true}} {
		for _, cause := range []error{nil, client.ErrLicenseEnded} {
			err := r.AddBorrowProblem(unreachable, errors.Join(client.ErrBorrowEnded, cause))
			e, _ := errors.AsType[*client.Error](err)
			if said := e.Detail + " " + e.Advice(); !strings.Contains(said, "correct this computer's clock") {
				t.Errorf("the user reads %q, want a word on the clock", said)
			}
		}
	}
}
