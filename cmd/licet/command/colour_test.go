package command

import (
	"strings"
	"testing"
)

// Colours mark what needs somebody's eye, and move nothing.
func TestColours(t *testing.T) {
	header, rows := []string{"ID", "HEALTHY", "STATE"}, [][]string{
		{"lyon", "yes", "active"}, {"nice", "no", "inactive"}, {"no", "", "ended"},
	}
	plain, coloured := Page{}, Page{coloured: true}
	plain.Table(header, rows)
	coloured.Table(header, rows)
	text := coloured.String()
	cells := []string{red + "no" + defaultColour, yellow + "inactive" + defaultColour, red + "ended" + defaultColour}
	for _, want := range cells {
		if strings.Count(text, want) != 1 {
			t.Errorf("%q is not there once: %q", want, text)
		}
	}
	if got := strings.NewReplacer(red, "", yellow, "", defaultColour, "").Replace(text); got != plain.String() {
		t.Errorf("\n%s, want\n%s", got, plain.String())
	}
}
