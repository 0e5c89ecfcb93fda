// Package warnings writes the sentences that tell an administrator about unexpected effects of a successful change
// to a pool or a person. Each sentence must be true of a dry run too.
package warnings

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/internal/convert"
)

// Sentences collects warnings.
type Sentences []string

func (s *Sentences) addIf(applies bool, format string, args ...any) {
	if applies {
		*s = append(*s, fmt.Sprintf(format, args...))
	}
}

// addIfAny adds a sentence about the items of a list, if there are any.
func (s *Sentences) addIfAny(items []string, format string) {
	s.addIf(len(items) > 0, format, strings.Join(convert.SortedSet(items), ", "))
}
