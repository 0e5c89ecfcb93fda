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
		{"", "kim@x.org", "kim@x.org@y.org", false, false},
		{"", "kim", "kim@x.org@y.org", false, true},
		{"y.org", "kim@x.org", "kim@x.org@y.org", false, false},
		{"y.org", "kim", "kim@x.org@y.org", false, false},
		{"x.org", "kim", "kim@x.org", true, true},
		{"x.org", "kim", "kim@y.org", false, false},
		{"x.org", "kim", "kim@lab.x.org", false, false},
		{"x.org", "kim@y.org", "kim@y.org", true, true},
		{"x.org", "kim@x.org", "kim@y.org", false, false},
	} {
		for _, pair := range [][2]string{{x.a, x.b}, {x.b, x.a}} {
			d, a, b := x.domain, pair[0], pair[1]
			hashA, hashB := d.ParseHash(person.Hash(a)), d.ParseHash(person.Hash(b))
			got := []bool{
				d.Parse(a).Is(d.Parse(b)), slices.Contains(d.Spellings(a), b), hashA.Is(hashB),
				d.Parse(a).Matches(d.Parse(b)), d.Parse(a).In([]string{b}), hashA.Matches(hashB),
			}
			if want := []bool{x.same, x.same, x.same, x.matches, x.matches, x.matches}; !slices.Equal(got, want) {
				t.Errorf("%s and %s at %q: got %v, want %v", a, b, d, got, want)
			}
		}
	}
}

// D1: old logs are replayed with the old reading, in which an address could be the login of a longer name.
func TestEarlierRulesSplitAtTheLastAtSign(t *testing.T) {
	name := person.NoDomain.ParseEarlier("kim@x.org@y.org")
	if !name.In([]string{"kim@x.org"}) || name.In([]string{"kim"}) {
		t.Error("the login of kim@x.org@y.org is not kim@x.org")
	}
}
