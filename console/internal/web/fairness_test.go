package web

import (
	"context"
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/system/intake"
)

// M6
func TestShareOfTheLine(t *testing.T) {
	c, done := &Server{workSlot: make(chan struct{}, 1)}, make(chan error, 3)
	work := func(customer string) {
		req := &Request{Server: c, Ctx: t.Context(), User: apiv1.Principal{Customer: customer}}
		leave, err := req.AcquireWorkSlot()
		if err == nil {
			leave()
		}
		done <- err
	}
	c.workSlot <- struct{}{}
	for _, customer := range []string{"a", "a", "b"} {
		go work(customer)
	}
	if err := <-done; err == nil || !strings.Contains(ui.ErrorMessage(err), "Another file from your company") {
		t.Fatal(err)
	}
	<-c.workSlot
	if one, two := <-done, <-done; one != nil || two != nil {
		t.Fatalf("the waiting requests got %v and %v, want both to get the work slot", one, two)
	}
	work("a")
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// M6
func TestShareOfForms(t *testing.T) {
	c := &Server{}
	body, release := c.uploadBudget.Count("customer a",
		io.NopCloser(strings.NewReader(strings.Repeat("x", intake.UncountedBytes+intake.MaxSenderBytes))))
	defer release()
	if _, err := io.Copy(io.Discard, body); err != nil {
		t.Fatal(err)
	}
	for customer, want := range map[string]bool{"a": false, "b": true} {
		r := httptest.NewRequest("POST", "/", strings.NewReader("x="+strings.Repeat("x", intake.UncountedBytes)))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		req, done := &Request{
			Server: c, Writer: httptest.NewRecorder(), HTTP: r, Ctx: t.Context(),
			User: apiv1.Principal{Actor: "token-1", Customer: customer},
		}, false
		_, err := req.ServeForm(&ui.Form{Apply: func(context.Context) (string, error) { done = true; return "", nil }})
		if err != nil || done != want {
			t.Errorf("the form of %s was carried out: %t, %v", customer, done, err)
		}
	}
}
