package command

import (
	"fmt"
	"strings"

	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
)

// Confirm confirms a change in one line, such as "Created pool cad.", or says what a dry run would do.
// verb is in the present tense.
func (p *Page) Confirm(verb, format string, args ...any) {
	p.Line("%s %s.", p.conjugate(verb), Sanitise(fmt.Sprintf(format, args...)))
}

// conjugate turns "create" into "Created", or into "Would create" for a dry run.
func (p *Page) conjugate(verb string) string {
	if p.DryRun {
		return "Would " + verb
	}
	if verb == "withdraw" {
		return "Withdrew"
	}
	return strings.ToUpper(verb[:1]) + strings.TrimSuffix(verb[1:], "e") + "ed"
}

// ConfirmUpdate confirms an update with the old and the new values.
func (p *Page) ConfirmUpdate(subject string, changes []noun.Change) {
	subject = Sanitise(subject)
	switch len(changes) {
	case 0:
		p.Line("%s is unchanged.", strings.ToUpper(subject[:1])+subject[1:])
	case 1:
		p.Line("%s %s: %s", p.conjugate("update"), subject, Sanitise(changes[0].String()))
	default:
		p.Line("%s %s:", p.conjugate("update"), subject)
		for _, c := range changes {
			p.Line("  %s", Sanitise(c.String()))
		}
	}
}

// NoteChanges lists an update's changes on standard error, because scripts parse the detailed form on standard output.
// It does nothing if the output is brief (a confirmation for people), which already lists the changes.
func (s *Session) NoteChanges(changes []noun.Change) {
	if s.Brief() {
		return
	}
	for _, c := range changes {
		s.Note("%s", c)
	}
}

// ReadBeforeUpdate reads an object before an update, so that brief output can show what changed. For other forms of
// output it sends no request, and returns the zero value.
func ReadBeforeUpdate[T any](s *Session, read func(*client.Client) (*client.Answer[T], error)) (before T, err error) {
	if !s.Brief() {
		return before, nil
	}
	a, err := Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[T], error) { return read(c) })
	if err != nil {
		return before, err
	}
	return a.Value, nil
}

// BriefOrDetailed returns a print function that calls confirm on a brief page, and details on any other.
func BriefOrDetailed[T any](confirm, details func(*Page, T)) func(*Page, T) {
	return func(p *Page, x T) {
		if p.Brief {
			confirm(p, x)
		} else {
			details(p, x)
		}
	}
}
