package names_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/licet/licet/internal/input/names"
)

// N1
func TestOnePersonHasOneName(t *testing.T) {
	t.Parallel()
	for want, typed := range map[string][]string{
		"ann":               {"ann", " ann ", "ann\t", `"ann"`, "'ann'", "‘ann’", ` "'ann' "`},
		"Ann":               {"Ann", "Ann\u00a0", "\u200eAnn"},
		"chloé@example.com": {"chloe\u0301@example.com", "“chloé@example.com”", "CHLOÉ@EXAMPLE.COM", "chloé\uff20example.com"},
		"jörg":              {"JÖRG", "jÖrg", "jo\u0308rg", "JO\u0308RG"},
		"Jörg":              {"Jörg", "Jo\u0308rg"},
		"o'brien":           {"o’brien", "o'brien"},
		"anne-marie":        {"anne–marie", "anne\u2011marie"},
		"οδυσσεύς":          {"ΟΔΥΣΣΕΎΣ", "Οδυσσεύς"},
		"ας.βας@x":          {"ΑΣ.ΒΑΣ@X", "ασ.βασ@x"},
		`"`:                 {`"`},
		`""`:                {`""`},
		"łódź":              {"ŁÓDŹ", "Łódź"},
		"山田":                {"山田", " 山田\u3000"},
	} {
		for _, name := range typed {
			if got := names.Person(name); got != want {
				t.Errorf("%q is %q instead of %q", name, got, want)
			}
		}
	}
}

func TestOneMachineHasOneName(t *testing.T) {
	t.Parallel()
	for want, typed := range map[string][]string{
		"anns-mbp":          {"ANNS-MBP", "anns-mbp.local", "Anns-MBP.local.", "anns-mbp.lan", " anns-mbp"},
		"ws-1.acme.example": {"WS-1.acme.example", "ws-1.acme.example."},
		".local":            {".local"},
	} {
		for _, name := range typed {
			if got := names.Machine(name); got != want {
				t.Errorf("%q is %q instead of %q", name, got, want)
			}
		}
	}
}

// N1: what was stored by builds that kept what they were given is found by any spelling, as the state machine folds A to Z.
func TestSpellings(t *testing.T) {
	t.Parallel()
	for _, spellings := range [][]string{
		{"chloé@example.com", "CHLOÉ@EXAMPLE.COM", "Chloé@example.com", "chloe\u0301@example.com", "CHLOE\u0301@example.com"},
		{"élodie évrard", "Élodie Évrard", "ÉLODIE ÉVRARD", "E\u0301lodie E\u0301vrard"},
		{"o'brien", "O’BRIEN", "O’Brien", "O'Brien"},
		{"иванов", "Иванов", "ИВАНОВ"},
		{"ann", "ANN"},
	} {
		for _, typed := range spellings {
			for _, stored := range spellings {
				if all := names.Spellings(typed); !slices.Contains(all, lower(stored)) {
					t.Errorf("%q is not found by %q: %q", stored, typed, all)
				}
			}
		}
	}
	if all := names.Spellings("Ann.Lee@example.com"); len(all) != 1 {
		t.Errorf("%q has more than one spelling", all)
	}
}

// lower is how the state machine folds names.
func lower(name string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, name)
}

// What was brought into its form keeps it, and what differs only as described is the same but for A to Z.
func FuzzNamesAreBroughtIntoFormOnce(f *testing.F) {
	for _, seed := range []string{"ann", "Jörg", "JO\u0308RG", "İstanbul", "ΟΔΥΣΣΕΥΣ", "“x”", "\u0301", "a.local.local", " \u2060 a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, typed string) {
		once := names.Person(typed)
		if again := names.Person(once); again != once {
			t.Errorf("%q is %q, and that is %q", typed, once, again)
		}
		if machine := names.Machine(typed); names.Machine(machine) != machine {
			t.Errorf("machine %q is %q, and that is %q", typed, machine, names.Machine(machine))
		}
		if other := names.Person(norm.NFD.String(typed)); utf8.ValidString(typed) && other != once {
			t.Errorf("%q is %q, and with its accents apart %q", typed, once, other)
		}
		if all := names.Spellings(typed); len(all) > 14 || !slices.Contains(all, names.Key(typed)) {
			t.Errorf("the spellings of %q are %q", typed, all)
		}
	})
}

func FuzzIsKey(f *testing.F) {
	for _, name := range []string{"ann", "Ann", " ann", `"ann"`, "'ann'", "ann@acme.example.", "ann\t", "é", ""} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if names.IsKey([]byte(name)) && names.Key(name) != name {
			t.Errorf("%q passes for its own key, which is %q", name, names.Key(name))
		}
	})
}
