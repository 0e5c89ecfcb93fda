package web

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestCookiesEndAndKeepTheirPurpose(t *testing.T) {
	w := httptest.NewRecorder()
	req := &Request{
		Server: &Server{Options: Options{CookieKey: func() ([]byte, error) { return make([]byte, 32), nil }}},
		Writer: w,
		HTTP:   httptest.NewRequest("GET", "/", nil), Now: time.Now(),
	}
	if err := req.setSealedCookie("one", "value", time.Hour); err != nil {
		t.Fatal(err)
	}
	pair, _, _ := strings.Cut(w.Header().Get("Set-Cookie"), ";")
	req.HTTP.Header.Set("Cookie", pair+"; "+strings.Replace(pair, "one", "two", 1))
	var got string
	if !req.readSealedCookie("one", &got) || got != "value" || req.readSealedCookie("two", &got) {
		t.Error("a cookie must open under its own name only")
	}
	req.Now = req.Now.Add(2 * time.Hour)
	if req.readSealedCookie("one", &got) {
		t.Error("the cookie is still readable after its lifetime")
	}
}
