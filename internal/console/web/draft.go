package web

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/licet/licet/internal/console/ui"
)

const (
	draftCookie = "licet-draft"
	// maxDraftBytes keeps the response headers within the 4 KB that nginx accepts by default.
	maxDraftBytes = 2200
	// draftLifetime is how long a draft waits for its author to sign in.
	draftLifetime = time.Hour
)

// draft is the input of a form that was submitted after its session had ended.
type draft struct {
	Address string
	Typed   url.Values
}

// redirectToSignIn sends the user to the sign-in page, which leads back here. Submitted input is kept in a cookie, so
// any node can restore it, and none stores data for anonymous users. With renew, the browser continues to the
// identity provider automatically.
func (req *Request) redirectToSignIn(reason string, renew bool) (*ui.Page, error) {
	saved := draft{req.HTTP.URL.RequestURI(), req.submittedValues()}
	if len(saved.Typed) > 0 {
		if stored := req.storeDraft(saved); !stored {
			return longDraftPage(saved), nil
		}
		reason = "Your session has ended. Your input has been kept. Sign in to continue."
	}
	if reason != "" {
		req.setFlash(reason)
	}
	target := "/sign-in" + ui.QueryString("next", saved.Address)
	if renew {
		target += "&renew"
	}
	return req.Redirect(target)
}

// storeDraft puts a draft into a cookie, and reports whether that was possible.
func (req *Request) storeDraft(saved draft) bool {
	encoded, err := json.Marshal(saved)
	if err != nil || len(encoded) > maxDraftBytes {
		return false
	}
	return req.setSealedCookie(draftCookie, saved, draftLifetime) == nil
}

// submittedValues returns the values of a posted form, without its file.
func (req *Request) submittedValues() url.Values {
	if req.HTTP.Method != http.MethodPost {
		return nil
	}
	const maxBodyBytes = 2 * ui.MaxTextSize
	// All users who are not signed in share one budget for the memory that their uploads take.
	const anonymousSender = ""
	var release func()
	limitedBody := http.MaxBytesReader(req.Writer, req.HTTP.Body, maxBodyBytes)
	req.HTTP.Body, release = req.uploadBudget.Count(anonymousSender, limitedBody)
	defer release()
	// This parses URL-encoded forms too. After an error, keep whatever has arrived.
	_ = req.HTTP.ParseMultipartForm(maxBodyBytes)
	typed := maps.Clone(req.HTTP.PostForm)
	maps.DeleteFunc(typed, func(name string, values []string) bool {
		return values[0] == "" || name == ui.FileContentField || name == ui.FileNameField || name == ui.DigestField
	})
	return typed
}

// longDraftPage keeps a draft that is too long for a cookie in hidden fields, while the user signs in on another tab.
func longDraftPage(saved draft) *ui.Page {
	form := &ui.Form{Button: "Continue"}
	for _, name := range ui.SortedKeys(saved.Typed) {
		if name != ui.RequestIDField {
			form.AddField("hidden", name, "", saved.Typed.Get(name), nil)
		}
	}
	form.ID = saved.Typed.Get(ui.RequestIDField)
	return &ui.Page{
		Title: "Your session has ended", Lead: "Your input has been kept on this page. " +
			"Sign in, which opens a new tab, and then come back here to continue.",
		Actions: []ui.Link{{Text: "Sign in", URL: "/sign-in", NewTab: true}}, Form: form,
		HTTPStatus: http.StatusUnauthorized,
	}
}

// restoreDraft fills a form with its draft, and reports whether there is one. It doesn't submit the form, because a
// different user may have signed in.
func (req *Request) restoreDraft(form *ui.Form) bool {
	var saved draft
	if !req.readSealedCookie(draftCookie, &saved) || saved.Address != req.HTTP.URL.RequestURI() {
		return false
	}
	req.deleteCookie(draftCookie)
	form.Parse(saved.Typed)
	return true
}
