package console

import (
	"cmp"
	"time"
)

const (
	secretCookie = "licet-secret"
	// maxShown is how many forms with a secret a node remembers.
	maxShown = 1000
)

// secret is something to copy that is shown once.
type secret struct {
	Title, Label, Value string
	// Connects is true if the secret is a token, which comes with a connection file.
	Connects bool
	// Desktops is another token, which goes only into a connection file. Lead replaces the usual one.
	Desktops, Lead string
	// Form is the request id of the form that made it, Back where that form began.
	Form, Back string
}

// showOnce makes a form redirect to a page with its secret. The form's own response would show the secret
// at each reload, because the API repeats its answer to a repeated request.
func (v *visit) showOnce(f *form, x secret) error {
	x.Form = cmp.Or(v.r.PostForm.Get("_id"), f.ID)
	x.Back = f.Back
	f.next = "/secret"
	return v.keep(secretCookie, x, 5*time.Minute)
}

func secretPage(v *visit) (*page, error) {
	var x secret
	again := !v.kept(secretCookie, &x)
	v.forget(secretCookie)
	if !again {
		again, _ = v.shown.ContainsOrAdd(x.Form, struct{}{})
	}
	if again {
		return &page{
			Title:   "A secret is shown only once",
			Lead:    "If you didn't copy it, create a new one, and revoke or delete the old one.",
			Actions: []link{{Text: "Go to the home page", To: "/"}},
		}, nil
	}
	p := &page{
		Title:   x.Title,
		Lead:    "Copy it now. It won't be shown again.",
		Actions: []link{{Text: "Back to the list", To: x.Back}},
		Copy:    &field{Label: x.Label, Value: x.Value},
	}
	if x.Back == "/" {
		p.Lead = "Download the connection file now. You won't be able to download it again."
		p.Actions = nil
		p.table("Then run a job",
			"The overview page shows the command.").Actions = []link{{Text: "Continue to the next step", To: x.Back}}
	}
	if x.Value == "" {
		p.Copy = nil
	}
	p.Lead = cmp.Or(x.Lead, p.Lead)
	token := x.Desktops
	if x.Connects {
		token = x.Value
	}
	p.Download = v.connectionFile(v.ctx, token)
	return p, nil
}
