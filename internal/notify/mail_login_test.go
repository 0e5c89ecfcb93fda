package notify_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/licet/licet/internal/notify"
)

func TestMailFindsTheLoginThatWorks(t *testing.T) {
	for _, x := range []struct{ security, offers, works, tried, reason string }{
		{"tls", "CRAM-MD5 NTLM LOGIN PLAIN", "PLAIN", "PLAIN PLAIN", ""},
		{"starttls", "CRAM-MD5 GSSAPI LOGIN PLAIN", "CRAM-MD5", "PLAIN LOGIN CRAM-MD5 CRAM-MD5", ""},
		{"none", "PLAIN", "PLAIN", "PLAIN PLAIN", ""},
		{"tls", "LOGIN PLAIN", "none", "PLAIN LOGIN PLAIN LOGIN", "as licet: PLAIN: 535"},
		{"tls", "GSSAPI XOAUTH2", "", "", "offers the login methods [GSSAPI XOAUTH2]"},
	} {
		p := startPostOffice(t, x.security)
		p.offers, p.works, p.AllowInsecureAuth = strings.Fields(x.offers), x.works, x.security == "none"
		m := p.mail(x.security)
		m.User, m.Password = "licet", "secret"
		c := notify.New(notify.Options{Mail: m})
		for range 2 {
			a := c.Deliver(t.Context(), letter(), nil)
			if a.Delivered != (x.reason == "") || a.FailedPermanently || !strings.Contains(a.Reason, x.reason) {
				t.Errorf("case %+v: got attempt %+v, want reason %q and no permanent failure", x, a, x.reason)
			}
		}
		p.mu.Lock()
		if tried := strings.Join(p.tried, " "); tried != x.tried {
			t.Errorf("%+v: tried %s", x, tried)
		}
		p.mu.Unlock()
	}
}

func TestMailWithOAuth(t *testing.T) {
	answers := make(chan string, 1)
	// All servers of httptest have the same certificate, so the post office's authority fits.
	tokens := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := r.ParseForm()
		if err != nil || r.PostForm.Encode() != "client_id=app&client_secret=hush&grant_type=client_credentials&scope=mail" {
			t.Errorf("got token request %v (error %v), want the client's credentials and scope", r.PostForm, err)
		}
		w.Header().Set("Content-Type", "application/json")
		select {
		case answer := <-answers:
			if strings.Contains(answer, "error") {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, answer)
		default:
			t.Error("a good token was not kept")
		}
	}))
	defer tokens.Close()
	p := startPostOffice(t, "starttls")
	p.offers = []string{"LOGIN", "XOAUTH2"}
	m := p.mail("starttls")
	m.Password, m.OAuth = "", &notify.OAuth{TokenURL: tokens.URL, ClientID: "app", Secret: "hush", Scope: "mail"}
	c := notify.New(notify.Options{Mail: m})
	for _, x := range []struct{ answer, reason string }{
		{
			`{"error":"invalid_client","error_description":"AADSTS7000222: The secret has expired.\r\nTrace ID: 1"}`,
			"invalid_client AADSTS7000222: The secret has expired. Trace",
		},
		{`{"access_token":"powerless","expires_in":3599}`, "XOAUTH2: 535"},
		// This token is about to end, so the next mail needs another.
		{`{"access_token":"good","expires_in":1}`, ""},
		{`{"access_token":"good","expires_in":3599}`, ""},
		{"", ""},
	} {
		if x.answer != "" {
			answers <- x.answer
		}
		a := c.Deliver(t.Context(), letter(), nil)
		if a.Delivered != (x.reason == "") || a.FailedPermanently || !strings.Contains(a.Reason, x.reason) ||
			strings.Contains(a.Reason, "powerless") || len(answers) > 0 {
			t.Fatalf("%s: %+v, %d answers are left", x.answer, a, len(answers))
		}
	}
}
