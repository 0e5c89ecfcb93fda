package warnings

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/internal/convert"
)

// sentences collects the warnings about a block or an erasure. They must be true of a dry run too.
type sentences []string

func (s *sentences) addIf(applies bool, format string, args ...any) {
	if applies {
		*s = append(*s, fmt.Sprintf(format, args...))
	}
}

// addList adds a sentence about the items of a list, if there are any.
func (s *sentences) addList(items []string, format string) {
	s.addIf(len(items) > 0, format, strings.Join(convert.SortedSet(items), ", "))
}
