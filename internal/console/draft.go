package console

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"time"
)

const (
	draftCookie = "licet-draft"
	// maxDraft keeps the headers of an answer within the 4 KB that nginx takes by default.
	maxDraft = 2200
	// draftTime is how long a draft waits for its author to sign in.
	draftTime = time.Hour
)

// draft is what was typed into a form that arrived after its session had ended.
type draft struct {
	Address string
	Typed   url.Values
}

// signInAgain leads to the sign-in and back. The browser keeps what was typed meanwhile, so any
// node can show it again, and none stores anything for somebody who has not signed in.
// With renew, the browser goes on to the issuer by itself.
func (v *visit) signInAgain(why string, renew bool) (*page, error) {
	d := draft{v.r.URL.RequestURI(), v.typed()}
	if len(d.Typed) > 0 {
		whole, err := json.Marshal(d)
		if err != nil || len(whole) > maxDraft || v.keep(draftCookie, d, draftTime) != nil {
			return longDraft(d), nil //nolint:nilerr // the page holds the draft instead of a cookie
		}
		why = "Your session has ended. Your input has been kept. Sign in to continue."
	}
	if why != "" {
		v.flash(why)
	}
	target := "/sign-in" + asking("next", d.Address)
	if renew {
		target += "&renew"
	}
	return v.redirect(target)
}

// typed is what a form has sent, without its file.
func (v *visit) typed() url.Values {
	if v.r.Method != http.MethodPost {
		return nil
	}
	var release func()
	v.r.Body, release = v.arriving.Count("", http.MaxBytesReader(v.w, v.r.Body, 2*maxTyped))
	defer release()
	// This parses URL-encoded forms too. After an error, keep whatever has arrived.
	_ = v.r.ParseMultipartForm(2 * maxTyped)
	typed := maps.Clone(v.r.PostForm)
	maps.DeleteFunc(typed, func(name string, values []string) bool {
		return values[0] == "" || name == "_kept" || name == "_chosen" || name == "_confirms"
	})
	return typed
}

// longDraft holds a draft that is too long for a cookie, while its author signs in elsewhere.
func longDraft(d draft) *page {
	f := &form{Verb: "Continue"}
	for _, name := range sorted(d.Typed) {
		if name != "_id" {
			f.add("hidden", name, "", d.Typed.Get(name), nil)
		}
	}
	f.ID = d.Typed.Get("_id")
	return &page{
		Title: "Your session has ended", Lead: "Your input has been kept on this page. " +
			"Sign in, which opens a new tab, and then come back here to continue.",
		Actions: []link{{Text: "Sign in", To: "/sign-in", NewTab: true}}, Form: f, status: http.StatusUnauthorized,
	}
}

// resume fills a form with its draft, and reports whether there is one. It is not carried out,
// because somebody else may have signed in.
func (v *visit) resume(f *form) bool {
	var d draft
	if !v.kept(draftCookie, &d) || d.Address != v.r.URL.RequestURI() {
		return false
	}
	v.forget(draftCookie)
	f.read(d.Typed)
	return true
}
