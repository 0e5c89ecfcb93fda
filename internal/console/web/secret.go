package web

import (
	"cmp"
	"time"

	"github.com/licet/licet/internal/console/ui"
)

const (
	secretCookie = "licet-secret"
	// maxShownSecrets is how many forms with a secret a node remembers.
	maxShownSecrets = 1000
)

// Secret is a new credential that the console shows only once. It reaches its page in an encrypted cookie.
type Secret struct {
	Title, Label, Value string
	// Connects is true if the secret is a token, which comes with a connection file.
	Connects bool
	// Desktops is a second token, for a new customer's desktops. It appears only in the connection file.
	Desktops string
	// Lead replaces the page's introduction, unless it is empty.
	Lead string
	// Form is the request ID of the form that created the secret, and Back is the page to return to.
	Form, Back string
}

// ShowSecretOnce makes a form redirect to a page with its secret. The form's own response would show the secret
// at each reload, because the API repeats its answer to a repeated request.
func (req *Request) ShowSecretOnce(form *ui.Form, secret Secret) error {
	secret.Form = cmp.Or(req.HTTP.PostForm.Get(ui.RequestIDField), form.ID)
	secret.Back = form.Back
	form.SuccessURL = "/secret"
	return req.setSealedCookie(secretCookie, secret, 5*time.Minute)
}

// SecretPage shows the secret that a form has just created.
func SecretPage(req *Request) (*ui.Page, error) {
	secret, ok := req.takeSecret()
	if !ok {
		return &ui.Page{
			Title:   "A secret is shown only once",
			Lead:    "If you didn't copy it, create a new one, and revoke or delete the old one.",
			Actions: []ui.Link{{Text: "Go to the home page", URL: "/"}},
		}, nil
	}
	page := &ui.Page{
		Title:   secret.Title,
		Lead:    "Copy it now. It won't be shown again.",
		Actions: []ui.Link{{Text: "Back to the list", URL: secret.Back}},
	}
	if secret.Back == "/" {
		// The user came from the overview's getting-started steps.
		page.Lead = "Download the connection file now. You won't be able to download it again."
		page.Actions = nil
		next := page.AddTable("Then run a job", "The overview page shows the command.")
		next.Actions = []ui.Link{{Text: "Continue to the next step", URL: secret.Back}}
	}
	if secret.Value != "" {
		page.Copy = &ui.Field{Label: secret.Label, Value: secret.Value}
	}
	page.Lead = cmp.Or(secret.Lead, page.Lead)
	page.Download = req.connectionFile(req.Ctx, secret.connectionToken())
	return page, nil
}

// takeSecret reads the secret's cookie and deletes it. ok is false if there is no cookie, or if this node has already
// shown the secret, which happens when the same form is submitted again.
func (req *Request) takeSecret() (secret Secret, ok bool) {
	found := req.readSealedCookie(secretCookie, &secret)
	req.deleteCookie(secretCookie)
	if !found {
		return Secret{}, false
	}
	alreadyShown, _ := req.shownSecrets.ContainsOrAdd(secret.Form, struct{}{})
	return secret, !alreadyShown
}

// connectionToken returns the token for the connection file, or "" if the page offers no such file.
func (s Secret) connectionToken() string {
	if s.Connects {
		return s.Value
	}
	return s.Desktops
}
