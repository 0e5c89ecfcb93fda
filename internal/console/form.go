package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/intake"
)

const (
	// maxFile is the default size limit for an uploaded file. A file of up to this size stays in the form
	// between the dry run and the real request.
	maxFile = 4 << 20
	// maxTyped is the longest text that a field takes: twice the longest signed document.
	maxTyped = 512 << 10
	// uploadTime is how long a file may take to arrive and to be used.
	uploadTime = 5 * time.Minute
)

// form changes something. Its fields write into the variables that try and do read.
type form struct {
	Title, Lead, Verb string
	// Back is the target of Cancel.
	Back string
	// next is the page to open after a success. The default is Back.
	next   string
	Fields []*field
	// check finds the mistakes that take more than one field to see. It runs even if fields are wrong.
	check func() error
	// try makes a dry run, and returns sentences that say what would happen. The visitor confirms them before
	// do is called. If there are none, no confirmation is needed.
	try func(dry context.Context) ([]string, error)
	// atOnce: the dry run needs no input, and is shown with the form.
	atOnce bool
	// compare returns old and new values after the dry run. The visitor confirms these too.
	compare func() []edit
	// do makes the change and returns a confirmation. It may set result to show a page that can't be opened
	// again.
	do     func(context.Context) (string, error)
	result *page
	// most bounds the request in bytes, if the bound is not the usual one.
	most int64
	// revision is the revision of the object that the form replaces, if any. See revision.go.
	revision uint64

	// ID is the request id: a form that is sent twice is carried out once.
	ID      string
	Error   string
	Outcome []string
	Edits   []edit
	// Meanwhile is what somebody else has changed since the form was opened.
	Meanwhile []string
	// Confirms identifies the dry run's outcome that the visitor has read. If the outcome has changed by
	// the time they confirm, they are asked again.
	Confirms string
	Upload   bool
	// Typing has a filter follow each key.
	Typing bool
}

// Look is the class of the form's button.
func (f *form) Look() string { return link{Text: f.Verb, Main: true}.Look() }

// Asks reports whether the form has something for the visitor to confirm.
func (f *form) Asks() bool { return len(f.Outcome)+len(f.Edits) > 0 }

// fieldSet is a run of fields. With a label it is folded, unless it is open.
type fieldSet struct {
	Label  string
	Open   bool
	Fields []*field
}

// Sets are the form's fields between its folds. A fold hides no mistake and nothing that was typed.
func (f *form) Sets() []*fieldSet {
	sets := []*fieldSet{{}}
	for _, x := range f.Fields {
		if x.Kind == "fold" {
			sets = append(sets, &fieldSet{Label: x.Label})
			continue
		}
		last := sets[len(sets)-1]
		last.Fields = append(last.Fields, x)
		last.Open = last.Open || x.Error != "" || x.changed
	}
	return sets
}

// fill shows a form, or carries it out.
func (v *visit) fill(f *form) (*page, error) {
	p := &page{Title: f.Title, Lead: f.Lead, Form: f}
	f.ID = rand.Text()
	f.keepBase()
	if v.r.Method != http.MethodPost {
		return p, v.present(p, f)
	}
	if f.most > maxFile {
		leave, err := v.alone()
		if err != nil {
			return nil, err
		}
		defer leave()
	} else {
		var release func()
		sender := "customer " + v.who.Customer
		if v.who.Customer == "" {
			sender = v.who.Actor
		}
		v.r.Body, release = v.arriving.Count(sender, v.r.Body)
		defer release()
	}
	done, err := v.submit(f)
	switch {
	case err != nil:
		f.blame(err)
		p.status = statusOf(err)
		return p, nil
	case !done:
		return p, nil
	case f.result != nil:
		return f.result, nil
	}
	return v.redirect(cmp.Or(f.next, f.Back))
}

// present prepares a form that was just opened.
func (v *visit) present(p *page, f *form) error {
	if v.resume(f) {
		p.note("warn", nil, "This is what you entered before your session ended. Nothing has changed yet.")
	}
	if !f.atOnce || v.cutOff {
		return nil
	}
	err := f.dryRun(v.ctx)
	if err != nil && statusOf(err) == http.StatusConflict {
		// Show the error on the form, where Cancel leads back.
		f.blame(err)
		return nil
	}
	return err
}

var errFields = refuse(http.StatusBadRequest, "Nothing was changed. Correct the fields marked below.")

func (v *visit) submit(f *form) (done bool, err error) {
	if err := v.receive(f); err != nil {
		return false, err
	}
	sent := v.r.PostForm
	if saved, err := v.rebase(f, sent); saved || err != nil {
		return saved, err
	}
	if err := f.examine(sent); err != nil {
		return false, err
	}
	id := cmp.Or(sent.Get("_id"), f.ID)
	// If the first attempt was carried out after all, a dry run would fail on its result.
	if f.try != nil && sent.Get("_confirms") != id {
		if err := f.dryRun(v.ctx); err != nil || f.Asks() && f.Confirms != sent.Get("_confirms") {
			return false, err
		}
	}
	confirmation, err := f.do(client.WithRequestID(v.ctx, id))
	if client.CodeOf(err) == apiv1.CodeOutcomeUnknown {
		f.ID, f.Confirms = id, id
	}
	if err == nil && confirmation != "" {
		v.flash(confirmation)
	}
	return err == nil, err
}

// examine finds all mistakes that the console can see by itself.
func (f *form) examine(sent url.Values) error {
	var err error
	if !f.read(sent) {
		err = errFields
	}
	if f.check != nil {
		return errors.Join(f.check(), err)
	}
	return err
}

// receive reads the request's body, all in memory: a node may have no place for temporary files.
func (v *visit) receive(f *form) error {
	most := cmp.Or(f.most, 3*maxFile)
	v.r.Body = http.MaxBytesReader(v.w, v.r.Body, most)
	err := v.r.ParseForm()
	if f.Upload && err == nil {
		v.allow(uploadTime)
		err = v.r.ParseMultipartForm(most)
	}
	var long *http.MaxBytesError
	switch {
	case errors.As(err, &long):
		return refuse(http.StatusRequestEntityTooLarge, "The input is too large: this form accepts up to %d KB. "+
			"Check that you chose the right file or text.", cmp.Or(f.most, maxFile)>>10)
	case errors.Is(err, intake.ErrFull):
		return refuse(http.StatusServiceUnavailable, "This server is receiving too many files at once. Try again in a minute.")
	case err != nil && !errors.Is(err, http.ErrNotMultipart):
		return refuse(http.StatusBadRequest, "The form wasn't received completely. Submit it again.")
	}
	for _, x := range f.Fields {
		if x.file != nil {
			x.receive(v.r, cmp.Or(f.most, maxFile))
		}
	}
	return nil
}

// read gives the fields what was sent, and reports whether all of it is right.
func (f *form) read(sent url.Values) bool {
	for _, x := range f.Fields {
		if x.set == nil {
			continue
		}
		typed := strings.TrimSpace(sent.Get(x.Name))
		x.changed = strings.ReplaceAll(typed, "\r", "") != x.Value
		x.Value = typed
		switch {
		case x.Required && x.Value == "":
			x.Error = "This field is required."
		case len(x.Value) > maxTyped:
			x.Value = ""
			x.Error = fmt.Sprintf("This text is longer than the limit of %d KB.", maxTyped>>10)
		default:
			x.Error = x.set(x.Value)
		}
	}
	return !slices.ContainsFunc(f.Fields, func(x *field) bool { return x.Error != "" })
}

// choose gives a filter what the address says; fields that it does not name keep their values.
func (f *form) choose(query url.Values) bool {
	sent := maps.Clone(query)
	for _, x := range f.Fields {
		if !sent.Has(x.Name) {
			sent.Set(x.Name, x.Value)
		}
	}
	return f.read(sent)
}

func (f *form) dryRun(ctx context.Context) (err error) {
	outcome, err := f.try(client.WithDryRun(ctx))
	if err != nil {
		return err
	}
	if f.compare != nil {
		f.Edits = f.compare()
	}
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q", outcome, f.Edits)
	for _, x := range f.Fields {
		if x.file != nil {
			sum.Write(*x.file)
		}
		// Hash a list's names but not its notes: the confirming request has plain names, which yield no notes.
		if x.source != nil {
			fmt.Fprintf(sum, "%q", x.Value)
		}
		for _, note := range x.notes {
			outcome = append(outcome, x.Label+": "+note+".")
		}
	}
	f.Outcome = outcome
	f.Confirms = hex.EncodeToString(sum.Sum(nil))
	return nil
}

// blame puts each of the joined errors next to the field that it is about, or else above the form.
func (f *form) blame(err error) {
	if joined, is := err.(interface{ Unwrap() []error }); is {
		for _, one := range joined.Unwrap() {
			f.blame(one)
		}
		return
	}
	e := problemOf(err)
	words := say(err)
	var blamed *field
	path := 0
	for _, x := range f.Fields {
		switch end := x.named(words); {
		case x.Label == "" || x.Name == "":
		case end > path:
			blamed = x
			path = end
		case blamed == nil && x.concerns(e):
			blamed = x
		}
	}
	if blamed != nil {
		blamed.Error = cmp.Or(blamed.Error, sentence(words[path:]))
		words = errFields.Detail
	}
	if !strings.Contains(f.Error, words) {
		f.Error = humanize.JoinNonEmpty(" ", f.Error, words)
	}
}

// finder is a filter of one field, which visit.search reads.
func (v *visit) finder(label string) *form {
	f := &form{Verb: "Find", Typing: true}
	f.line("find", label, new(v.query.Get("find"))).Kind = "search"
	return f
}
