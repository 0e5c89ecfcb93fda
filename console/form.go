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
)

const (
	// maxFile is the longest file that a form takes, unless it says otherwise. Such a file stays in the form from its dry run to the real one.
	maxFile = 4 << 20
	// uploadTime is how long a file may take to arrive and to be used.
	uploadTime = 5 * time.Minute
)

// form changes something. Its fields write into the variables that try and do read.
type form struct {
	Title, Lead, Verb string
	// Back is where Cancel leads, and success unless next is set.
	Back, next string
	Fields     []*field
	// try makes a dry run, and says what would happen. The visitor confirms that before do is called; without sentences there is nothing to confirm.
	try func(dry context.Context) ([]string, error)
	// atOnce: the dry run needs no input, and is shown with the form.
	atOnce bool
	// do says what it has done. It may set result to have a page shown that can't be opened again.
	do     func(context.Context) (string, error)
	result *page
	// most bounds the request in bytes, if the bound is not the usual one.
	most int64

	// ID is the request id: a form that is sent twice is carried out once.
	ID      string
	Error   string
	Outcome []string
	// Confirms stands for the outcome that the visitor has read. If it is another one by the time they confirm, they are asked again.
	Confirms string
	Upload   bool
	// Typing has a filter follow each key.
	Typing bool
}

// fill shows a form, or carries it out.
func (v *visit) fill(f *form) (*page, error) {
	p := &page{Title: f.Title, Lead: f.Lead, Form: f}
	f.ID = rand.Text()
	if v.r.Method != http.MethodPost {
		if f.atOnce && !v.cutOff {
			return p, f.dryRun(v.ctx)
		}
		return p, nil
	}
	if f.most > maxFile {
		leave, err := v.alone()
		if err != nil {
			return nil, err
		}
		defer leave()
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

var errFields = refuse(http.StatusBadRequest, "Nothing was changed. Correct what is marked below.")

func (v *visit) submit(f *form) (done bool, err error) {
	if err := v.receive(f); err != nil {
		return false, err
	}
	sent := v.r.PostForm
	if !f.read(sent) {
		return false, errFields
	}
	id := cmp.Or(sent.Get("_id"), f.ID)
	// If the first attempt was carried out after all, a dry run would fail on its result.
	if f.try != nil && sent.Get("_confirms") != id {
		if err := f.dryRun(v.ctx); err != nil || len(f.Outcome) > 0 && f.Confirms != sent.Get("_confirms") {
			return false, err
		}
	}
	said, err := f.do(client.WithRequestID(v.ctx, id))
	if client.CodeOf(err) == apiv1.CodeOutcomeUnknown {
		f.ID, f.Confirms = id, id
	}
	if err == nil && said != "" {
		v.tell(said)
	}
	return err == nil, err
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
		return refuse(http.StatusRequestEntityTooLarge, "This is too long for this form, which takes %d KB. Check that it is the right file or text.", cmp.Or(f.most, maxFile)>>10)
	case err != nil && !errors.Is(err, http.ErrNotMultipart):
		return refuse(http.StatusBadRequest, "The form did not arrive completely. Send it again.")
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
		if x.Value = strings.TrimSpace(sent.Get(x.Name)); x.Required && x.Value == "" {
			x.Error = "Fill this in."
		} else {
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
	sum := sha256.New()
	fmt.Fprintf(sum, "%q", outcome)
	for _, x := range f.Fields {
		if x.file != nil {
			sum.Write(*x.file)
		}
	}
	f.Outcome, f.Confirms = outcome, hex.EncodeToString(sum.Sum(nil))
	return nil
}

// blame puts an error next to the field that it is about, or else above the form.
func (f *form) blame(err error) {
	e, words := problemOf(err), say(err)
	var blamed *field
	path := 0
	for _, x := range f.Fields {
		switch end := x.named(words); {
		case x.Label == "" || x.Name == "":
		case end > path:
			blamed, path = x, end
		case blamed == nil && x.concerns(e):
			blamed = x
		}
	}
	if f.Error = words; blamed != nil {
		f.Error, blamed.Error = errFields.Detail, sentence(words[path:])
	}
}

// finder is a filter of one field, which visit.search reads.
func (v *visit) finder(label string) *form {
	f := &form{Verb: "Find", Typing: true}
	f.line("find", label, new(v.query.Get("find"))).Kind = "search"
	return f
}
