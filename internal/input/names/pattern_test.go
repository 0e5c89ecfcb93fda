package names_test

import (
	"testing"

	"github.com/licet/licet/internal/input/names"
)

func TestAPatternFindsPartsOfNames(t *testing.T) {
	t.Parallel()
	const none = -1
	for _, x := range []struct {
		typed, name string
		rank        int
	}{
		{" ANN ", "ann", 0},
		{"ann", "Ann.Smith@acme.example", 1},
		{"smith ann", "ann.smith@acme.example", 2},
		{"smith bob", "ann.smith@acme.example", none},
		{"ÖRG", "jo\u0308rg", 2},
		{"jorg", "JÖRG", 0},
		{"strasse", "Straße", 0},
		{"ΟΔΥΣ", "οδυσσευς", 1},
		{"o’b", "o'brien", 1},
		{".*", "ann", none},
	} {
		if rank, found := names.PatternOf(x.typed).Rank(x.name); found != (x.rank != none) || found && rank != x.rank {
			t.Errorf("%q in %q: %d, %v", x.typed, x.name, rank, found)
		}
	}
}
