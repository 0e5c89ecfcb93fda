package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/system/intake"
)

// A submitted form has three hidden fields. The request ID lets the cluster apply a form only once, even if it is sent
// twice. The digest identifies the preview that the user has seen and now confirms. The revision is the version of the
// object that the user has edited.
//
// If the cluster can't tell whether a change was applied, the user is asked to submit the form again. Such a
// resubmission is marked by a digest that equals the request ID.

// ServeForm shows a form on GET. On POST, it applies the form and redirects, or shows it again with errors or a
// preview to confirm.
func (req *Request) ServeForm(form *ui.Form) (*ui.Page, error) {
	page := &ui.Page{Title: form.Title, Lead: form.Lead, Form: form}
	form.ID = rand.Text()
	form.AddRevisionFields()
	if req.HTTP.Method != http.MethodPost {
		err := req.openForm(page, form)
		page.Lead = form.Lead // the dry run may have changed it
		return page, err
	}
	release, err := req.limitFormMemory(form)
	if err != nil {
		return nil, err
	}
	defer release()
	done, err := req.submitForm(form)
	switch {
	case err != nil:
		form.ShowError(err)
		page.HTTPStatus = ui.ErrorStatus(err)
		return page, nil
	case !done:
		return page, nil
	case form.ResultPage != nil:
		return form.ResultPage, nil
	}
	return req.Redirect(cmp.Or(form.SuccessURL, form.Back))
}

// limitFormMemory limits the memory that submitted forms use: large uploads run one at a time, and other forms count
// against a shared budget. Call release when the form has been handled.
func (req *Request) limitFormMemory(form *ui.Form) (release func(), err error) {
	if form.MaxRequestBytes > ui.MaxFileSize {
		return req.AcquireWorkSlot()
	}
	sender := "customer " + req.User.Customer
	if req.User.Customer == "" {
		sender = req.User.Actor
	}
	req.HTTP.Body, release = req.uploadBudget.Count(sender, req.HTTP.Body)
	return release, nil
}

// openForm restores the form's draft, if there is one, and runs an initial preview. It doesn't submit the draft,
// because a different user may have signed in.
func (req *Request) openForm(page *ui.Page, form *ui.Form) error {
	var saved draft
	if req.readSealedCookie(draftCookie, &saved) && saved.Address == req.HTTP.URL.RequestURI() {
		req.deleteCookie(draftCookie)
		form.Parse(saved.Typed)
		page.AddNote("warn", nil, "This is what you entered before your session ended. Nothing has changed yet.")
	}
	if !form.DryRunOnOpen || req.NodeIsolated { // a node that is isolated from the cluster can't make a dry run
		return nil
	}
	err := form.PreviewDryRun(req.Ctx)
	if err != nil && ui.ErrorStatus(err) == http.StatusConflict {
		// The object's state doesn't allow the change. Show that on the form instead of an error page, so that the user
		// can go back with Cancel.
		form.ShowError(err)
		if len(form.Fields) == 0 { // nothing that the user could enter would help
			form.Button = ""
		}
		return nil
	}
	return err
}

// submitForm validates, previews and applies a form. done is false if the user has yet to confirm it.
func (req *Request) submitForm(form *ui.Form) (done bool, err error) {
	if err := req.receiveForm(form); err != nil {
		return false, err
	}
	values := req.HTTP.PostForm
	if saved, err := req.reconcileRevision(form, values); saved || err != nil {
		return saved, err
	}
	if err := form.ParseAndValidate(values); err != nil {
		return false, err
	}
	id := req.formID(form)
	// A resubmission skips the preview, whose dry run could fail if the first attempt was applied after all.
	confirmedDigest := values.Get(ui.DigestField)
	if form.DryRun != nil && confirmedDigest != id {
		if err := form.PreviewDryRun(req.Ctx); err != nil {
			return false, err
		}
		if form.NeedsConfirmation() && form.PreviewDigest != confirmedDigest {
			return false, nil // the user has not seen this preview yet
		}
	}
	ctx := client.WithRequestID(req.Ctx, id)
	var unseen ui.Warnings
	if form.DryRun == nil { // the form has no preview, so its warnings follow the confirmation
		ctx = unseen.Collect(ctx)
	}
	confirmation, err := form.Apply(ctx)
	confirmation = strings.TrimSpace(confirmation + " " + strings.Join(unseen, " "))
	if client.CodeOf(err) == apiv1.CodeOutcomeUnknown {
		// Keep the request ID, and mark the next submission as a resubmission.
		form.ID = id
		form.PreviewDigest = id
	}
	if err == nil && confirmation != "" {
		req.setFlash(confirmation)
	}
	return err == nil, err
}

// WithFormID gives a dry run the form's request ID. DryRun also runs before each Apply, so a second click then gets the
// first click's response, instead of an error that the change has been made.
func (req *Request) WithFormID(ctx context.Context, form *ui.Form) context.Context {
	return client.WithRequestID(ctx, req.formID(form))
}

// formID returns the request ID of a submitted form.
func (req *Request) formID(form *ui.Form) string {
	return cmp.Or(req.HTTP.PostForm.Get(ui.RequestIDField), form.ID)
}

// receiveForm reads the request's body, all in memory: a node may have no place for temporary files.
func (req *Request) receiveForm(form *ui.Form) error {
	fileLimit := cmp.Or(form.MaxRequestBytes, ui.MaxFileSize)
	// A form that is shown again carries the previous upload in a hidden field. So by default, the body has room for
	// that encoded copy, a new file, and the other fields.
	bodyLimit := cmp.Or(form.MaxRequestBytes, 3*ui.MaxFileSize)
	req.HTTP.Body = http.MaxBytesReader(req.Writer, req.HTTP.Body, bodyLimit)
	err := req.HTTP.ParseForm()
	if form.Upload && err == nil {
		req.ExtendDeadline(ui.UploadTimeout)
		err = req.HTTP.ParseMultipartForm(bodyLimit)
	}
	_, isTooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case isTooLarge:
		return ui.Errorf(http.StatusRequestEntityTooLarge, "The input is too large: this form accepts up to %d KB. "+
			"Check that you chose the right file or text.", fileLimit/1024)
	case errors.Is(err, intake.ErrFull):
		return ui.Errorf(http.StatusServiceUnavailable,
			"This server is receiving too many files at once. Try again in a minute.")
	case err != nil && !errors.Is(err, http.ErrNotMultipart):
		return ui.Errorf(http.StatusBadRequest, "The form wasn't received completely. Submit it again.")
	}
	for _, field := range form.Fields {
		if field.FileContent != nil {
			field.ReceiveFile(req.HTTP, fileLimit)
		}
	}
	return nil
}

// reconcileRevision detects whether the form's object has changed since the form was opened, and merges the changes if
// so. saved is true if the user's change is already stored, as after a double click. It also makes the request's
// writes conditional on the revision.
func (req *Request) reconcileRevision(form *ui.Form, values url.Values) (saved bool, err error) {
	if form.Revision == 0 { // the form replaces no object
		return false, nil
	}
	// form.Revision is the object's current revision, and baseRevision is the one that the user has edited. A form
	// without a revision counts as up to date.
	baseRevision, _ := strconv.ParseUint(values.Get(ui.RevisionField), 10, 64)
	baseRevision = cmp.Or(baseRevision, form.Revision)
	req.Ctx = client.WithRevision(req.Ctx, baseRevision)
	isResubmission := values.Has(ui.RequestIDField) && values.Get(ui.DigestField) == values.Get(ui.RequestIDField)
	switch {
	case baseRevision == form.Revision:
		form.UpdateRevision(values)
		return false, nil
	case isResubmission:
		// The first attempt may have caused the new revision.
		// The cluster recognises the request ID if it did.
		return false, nil
	case form.Revision == client.AbsentRevision:
		// The object was deleted. Keep the user's input in the form, so that they can recreate it.
		form.UpdateRevision(values)
		form.Parse(values)
		return false, errDeleted
	}
	return req.mergeConcurrentChange(form, values)
}

// mergeConcurrentChange fills the form with both the user's changes and somebody else's, and returns an error that
// asks the user to check them. If the user's changes are already stored, it reports saved instead.
func (req *Request) mergeConcurrentChange(form *ui.Form, values url.Values) (saved bool, err error) {
	merged, saved := form.MergeConcurrentChanges(values)
	if saved {
		req.setFlash("Your changes have already been saved.")
		return true, nil
	}
	form.UpdateRevision(merged)
	form.Parse(merged)
	if len(form.ConcurrentChanges) == 0 {
		form.ConcurrentChanges = []string{"They changed something that this form does not show."}
	}
	if form.DryRunOnOpen {
		if err := form.PreviewDryRun(client.WithRevision(req.Ctx, form.Revision)); err != nil {
			return false, err
		}
	}
	return false, errConcurrentChange
}

var (
	errConcurrentChange = ui.Errorf(http.StatusPreconditionFailed,
		"Somebody else has changed this in the meantime, so nothing was saved. "+
			"The form now shows both their changes and yours. Check it and submit it again.")
	errDeleted = ui.Errorf(http.StatusPreconditionFailed,
		"Somebody else has deleted this in the meantime, so nothing was saved. Submit the form again to recreate it.")
)

// IsResubmission reports whether a form is being submitted again because its outcome was unknown.
func (req *Request) IsResubmission() bool {
	id := req.HTTP.PostForm.Get(ui.RequestIDField)
	return id != "" && id == req.HTTP.PostForm.Get(ui.DigestField)
}

// FromGettingStarted reports whether a form was opened from the overview's getting-started steps, and should return
// there.
func (req *Request) FromGettingStarted() bool { return req.Query.Has("guide") }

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
// any node can restore it, and none stores data for anonymous users. With the querySuffix "&renew", the browser
// continues to the identity provider automatically.
func (req *Request) redirectToSignIn(reason, querySuffix string) (*ui.Page, error) {
	saved := draft{req.HTTP.URL.RequestURI(), req.submittedValues()}
	if len(saved.Typed) > 0 {
		encoded, err := json.Marshal(saved)
		if err != nil || len(encoded) > maxDraftBytes || req.setSealedCookie(draftCookie, saved, draftLifetime) != nil {
			return longDraftPage(saved), nil //nolint:nilerr // the page keeps the input that no cookie can
		}
		reason = "Your session has ended. Your input has been kept. Sign in to continue."
	}
	if reason != "" {
		req.setFlash(reason)
	}
	return req.Redirect("/sign-in" + ui.QueryString("next", saved.Address) + querySuffix)
}

// submittedValues returns the values of a posted form, without its file.
func (req *Request) submittedValues() url.Values {
	if req.HTTP.Method != http.MethodPost {
		return nil
	}
	const maxBodyBytes = 1 << 20
	var release func()
	// All users who are not signed in share one budget for the memory that their uploads take.
	req.HTTP.Body, release = req.uploadBudget.Count("", http.MaxBytesReader(req.Writer, req.HTTP.Body, maxBodyBytes))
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
