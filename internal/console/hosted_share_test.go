package console

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/system/intake"
)

// M6
func TestShareOfSignOuts(t *testing.T) {
	c := newServer(Options{Key: func() ([]byte, error) {
		return make([]byte, 32), nil
	}, Log: hclog.NewNullLogger(), API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answers(200, fmt.Sprintf(`{"role":"site-operator","customer":%q}`,
			strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")))(w, r)
	})})
	// inAndOut returns a request with the cookie of the session that has ended.
	inAndOut := func(customer string) *http.Request {
		w, in := httptest.NewRecorder(), httptest.NewRequest("POST", "/sign-in", strings.NewReader("token="+customer))
		in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		c.handle(signIn).ServeHTTP(w, in)
		out := httptest.NewRequest("POST", "/sign-out", nil)
		for _, c := range w.Result().Cookies() {
			out.AddCookie(c)
		}
		c.handle(signOut).ServeHTTP(httptest.NewRecorder(), out)
		return out
	}
	other, first := inAndOut("b"), inAndOut("a")
	for range customerEnded {
		inAndOut("a")
	}
	for r, want := range map[*http.Request]bool{other: false, first: true, inAndOut("a"): false} {
		if s, works := (&visit{console: c, r: r}).session(); works != want {
			t.Errorf("a session of %q works: %t", s.Customer, works)
		}
	}
}

// M6
func TestShareOfTheLine(t *testing.T) {
	c, done := &console{heavy: make(chan struct{}, 1)}, make(chan error, 3)
	work := func(customer string) {
		leave, err := (&visit{console: c, ctx: t.Context(), who: apiv1.Principal{Customer: customer}}).alone()
		if err == nil {
			leave()
		}
		done <- err
	}
	c.heavy <- struct{}{}
	for _, customer := range []string{"a", "a", "b"} {
		go work(customer)
	}
	if err := <-done; err == nil || !strings.Contains(say(err), "Another file from your company") {
		t.Fatal(err)
	}
	<-c.heavy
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
	c := &console{}
	body, release := c.arriving.Count("customer a", io.NopCloser(strings.NewReader(strings.Repeat("x", intake.Free+intake.Each))))
	defer release()
	if _, err := io.Copy(io.Discard, body); err != nil {
		t.Fatal(err)
	}
	for customer, want := range map[string]bool{"a": false, "b": true} {
		r := httptest.NewRequest("POST", "/", strings.NewReader("x="+strings.Repeat("x", intake.Free)))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		v, done := &visit{
			console: c, w: httptest.NewRecorder(), r: r, ctx: t.Context(),
			who: apiv1.Principal{Actor: "token-1", Customer: customer},
		}, false
		_, err := v.fill(&form{do: func(context.Context) (string, error) { done = true; return "", nil }})
		if err != nil || done != want {
			t.Errorf("the form of %s was carried out: %t, %v", customer, done, err)
		}
	}
}
