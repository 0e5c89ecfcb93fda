package ui

import (
	"strings"
	"testing"
)

func TestFittingName(t *testing.T) {
	for typed, want := range map[string]string{
		"Bancs d'essai Lyon": "bancs-d-essai-lyon", "Große Łódź - Øst": "grosse-lodz-ost",
		"_a (b)": "a-b", "試験 2": "", "?": "",
		strings.Repeat("é", 70): strings.Repeat("e", 64),
	} {
		if got := suggestName(typed); got != want {
			t.Errorf("%q became %q instead of %q", typed, got, want)
		}
	}
}
