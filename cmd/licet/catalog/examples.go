package catalog

import _ "embed" // the examples

// examples are shown in the help of the command that each of them calls. A test parses them all.
//
//go:embed examples.txt
var examples string
