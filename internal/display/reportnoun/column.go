// Package reportnoun defines the tables in which the command line and the console show reports. It is separate from
// package noun because reports depend on the state machine, which the desktop program must not link.
package reportnoun

import "github.com/licet/licet/internal/display/noun"

// column is a noun.Column that this package can write without field names. The fields are the name on the command
// line, where the column is shown, its title in the console ("" hides it there), and its value. A name such as
// "client|host" has the released name for scripts on the left, and the name for people on the right.
type column[T any] noun.Column[T]

const (
	inConsole = noun.InConsole
	ifUsed    = noun.IfUsed
	inList    = noun.InList
)

func newTable[T any](columns []column[T]) noun.Table[T] {
	all := make(noun.Table[T], len(columns))
	for i, c := range columns {
		all[i] = noun.Column[T](c)
	}
	return all
}

// codeWithText returns a value that scripts see as a code, and people as a text.
func codeWithText(code, text string) noun.Code { return noun.Code{Code: code, Words: text} }

// showIf returns value if the condition is true, and otherwise nil, which leaves the cell empty.
func showIf(condition bool, value any) any {
	if !condition {
		return nil
	}
	return value
}
