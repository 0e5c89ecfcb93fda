// Package lazy puts off work that would otherwise slow down every start of the program. Shell
// completion starts it for each key.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp compiles a pattern when it is first used. Use it for the variables of a package.
func Regexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
