package wording

import (
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// Reader adapts sentences to the user who reads them. A link has no URL if the user can't open its page.
type Reader interface {
	FormatTime(t time.Time) string
	PersonLink(name string) ui.Link
	ProductLink(name string) ui.Link
	// CurrentName returns the name of a pool, instance, group or contract, or "" if the user can't open its page.
	CurrentName(kind, key string) string
}

// NoEnd stands for the time [signed.Never] in a sentence.
const NoEnd = "further notice"

// Terminal is the [Reader] for the command line. It has no links, and sends no requests.
type Terminal struct{}

// FormatTime uses the API's notation, which the command line rewrites for the terminal's time zone.
func (Terminal) FormatTime(t time.Time) string {
	if !t.Before(signed.Never) {
		return NoEnd
	}
	return humanize.FormatTime(t)
}

// PersonLink returns the plain name.
func (Terminal) PersonLink(name string) ui.Link { return ui.Link{Text: name} }

// ProductLink returns the plain name.
func (Terminal) ProductLink(name string) ui.Link { return ui.Link{Text: name} }

// CurrentName returns "", so a sentence names an instance by its number.
func (Terminal) CurrentName(_, _ string) string { return "" }
