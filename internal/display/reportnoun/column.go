// Package reportnoun has the columns of the reports. They are apart from package noun, because
// reports bring the state machine with them, and the program for desktops must do without it.
package reportnoun

import "github.com/licet/licet/internal/display/noun"

// column lets this package write columns without the names of their fields, as package noun does.
type column[T any] noun.Column[T]

const (
	inConsole = noun.InConsole
	ifUsed    = noun.IfUsed
	inList    = noun.InList
)

func table[T any](columns []column[T]) noun.Table[T] {
	all := make(noun.Table[T], len(columns))
	for i, c := range columns {
		all[i] = noun.Column[T](c)
	}
	return all
}

func code(word, spoken string) noun.Code { return noun.Code{Code: word, Words: spoken} }

func either[T any](is bool, yes, no T) T {
	if is {
		return yes
	}
	return no
}

// only is a value if it is worth showing, or else nothing.
func only(worth bool, value any) any { return either(worth, value, nil) }
