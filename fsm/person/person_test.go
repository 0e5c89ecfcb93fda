package person_test

import (
	"slices"
	"testing"

	"github.com/licet/licet/fsm/person"
)

// W1: names, their hashes and their spellings give one answer, in either order.
func TestWhoIsWho(t *testing.T) {
	for _, x := range []struct {
		domain        person.Domain
		a, b          string
		same, matches bool
	}{
		{"", "kim", "kim", true, true},
		{"", "kim", "kim@x.org", false, true},
		{"", "kim", "kimberly@x.org", false, false},
		{"", "kim@x.org", "kim@y.org", false, false},
		{"x.org", "kim", "kim@x.org", true, true},
		{"x.org", "kim", "kim@y.org", false, false},
		{"x.org", "kim", "kim@lab.x.org", false, false},
		{"x.org", "kim@y.org", "kim@y.org", true, true},
		{"x.org", "kim@x.org", "kim@y.org", false, false},
	} {
		for _, pair := range [][2]string{{x.a, x.b}, {x.b, x.a}} {
			d, a, b := x.domain, pair[0], pair[1]
			got := []bool{
				d.Same(a, b), slices.Contains(d.Spellings(a), b),
				d.Matches(a, b), person.HashesMatch(d.AddressHash(person.Hash(a)), d.AddressHash(person.Hash(b))),
			}
			if want := []bool{x.same, x.same, x.matches, x.matches}; !slices.Equal(got, want) {
				t.Errorf("%s and %s at %q: got %v, want %v", a, b, d, got, want)
			}
		}
	}
}
