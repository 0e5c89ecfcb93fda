// Package lazy puts off work that would otherwise slow down every start of the program. Start-up time matters because
// shell completion runs the program each time that the user presses Tab.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp compiles a pattern when it is first used. Use it for the variables of a package.
func Regexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
