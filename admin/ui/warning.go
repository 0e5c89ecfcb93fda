package ui

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
)

// Warnings has the warnings with which the API has answered a form's changes. They are collected from the responses
// themselves, so a form needs no code to show them. It is not safe for concurrent use.
type Warnings []string

type warningsKey struct{}

// Collect returns a context in which the responses to changes add their warnings to w.
func (w *Warnings) Collect(ctx context.Context) context.Context {
	return context.WithValue(ctx, warningsKey{}, w)
}

// NoteWarnings collects the warnings of a response, if its request has a context from Collect. The body stays readable.
func NoteWarnings(response *http.Response) error {
	w, collects := response.Request.Context().Value(warningsKey{}).(*Warnings)
	if !collects || response.Request.Method == http.MethodGet {
		return nil
	}
	w.add(response.Header.Values("Licet-Warning"))
	if response.Header.Get("Content-Type") != "application/json" {
		return nil
	}

	text, err := io.ReadAll(response.Body)
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return err
	}
	response.Body = io.NopCloser(bytes.NewReader(text))
	var body struct {
		Warnings []string `json:"warnings"`
	}
	_ = json.Unmarshal(text, &body) // the client reports a malformed body
	w.add(body.Warnings)
	return nil
}

func (w *Warnings) add(warnings []string) {
	for _, warning := range DropCommandAdvice(warnings) {
		if !slices.Contains(*w, warning) {
			*w = append(*w, warning)
		}
	}
}

// DropCommandAdvice drops the sentence with which a warning sends its reader to the command line.
func DropCommandAdvice(warnings []string) (list []string) {
	for _, text := range warnings {
		before, _, hasCommand := strings.Cut(text, "`")
		if sentences, _, found := strings.CutLast(before, ". "); hasCommand && found {
			text = sentences + "."
		}
		list = append(list, text)
	}
	return list
}
