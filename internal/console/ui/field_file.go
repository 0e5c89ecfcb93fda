package ui

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// AddUpload adds a file input.
func (f *Form) AddUpload(label string, into *[]byte) *Field {
	field := f.AddField("file", "file", label, "", nil)
	f.Upload = true
	field.FileContent = into
	return field
}

// ReceiveFile reads the uploaded file, or else the copy in the form's hidden fields. The copy is needed because
// browsers clear a file input when the form is shown again.
func (f *Field) ReceiveFile(r *http.Request, limit int64) {
	name := r.PostForm.Get(FileNameField)
	content, err := base64.RawURLEncoding.DecodeString(r.PostForm.Get(FileContentField))
	if file, header, fileErr := r.FormFile(f.Name); fileErr == nil {
		name = header.Filename
		content, err = io.ReadAll(file)
	}
	switch {
	case err != nil, len(content) == 0 && f.Required:
		f.Error = "Choose a file that is not empty."
	case int64(len(content)) > limit:
		f.Error = fmt.Sprintf("This file is larger than the limit of %d MB.", limit>>20)
	case len(content) <= MaxFileSize:
		// The file is small enough for a copy in the hidden fields.
		f.FileName = fmt.Sprintf("%.255s", name)
		f.Value = base64.RawURLEncoding.EncodeToString(content)
	}
	*f.FileContent = content
}

// AddDocument adds inputs for a signed document of one of the kinds, as a file or as pasted text. It returns a
// function that reads the document. If a contract comes with a binding to a cluster, the result includes both.
func (f *Form) AddDocument(kinds []string, codes ...apiv1.Code) func() (string, error) {
	var (
		file   []byte
		pasted string
	)
	fileField := f.AddUpload("File", &file)
	textField := f.AddText("document", "Or paste its text", &pasted)
	textField.Kind = "lines"
	return func() (string, error) {
		source := fileField
		if pasted != "" {
			source = textField
			file = []byte(pasted)
			fileField.Value = "" // drop the hidden copy of an earlier upload
		}
		source.ShowErrors(append(codes, apiv1.CodeDocumentInvalid)...)
		return extractSubmittedDocument(string(text.Decode(file)), kinds, source)
	}
}

// extractSubmittedDocument finds a signed document in content, which may be a whole e-mail. A contract's binding, if
// there is one, follows on a second line. Errors are shown at the field source.
func extractSubmittedDocument(content string, kinds []string, source *Field) (string, error) {
	document, err := signed.Received(content, kinds...)
	binding := ""
	if err == nil && signed.IsContract(document) {
		binding, err = signed.ReceivedBeside(content, signed.BindingKind)
	}
	if err != nil {
		return "", FieldError(source.Name, "%s", Sentence(err.Error()))
	}
	// If signed.Received finds no document, it returns the text itself.
	if !strings.HasPrefix(document, "licet-") {
		return "", FieldError(source.Name,
			"Choose the signed document that the vendor sent, or paste its text. "+
				"It has a line that begins with %s.", kinds[0])
	}
	return strings.TrimSpace(document + "\n" + binding), nil
}
