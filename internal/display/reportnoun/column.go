// Package reportnoun defines the tables in which the command line and the console show reports. It is separate from
// package noun because reports depend on the state machine, which the desktop program must not link.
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

// only is a value if it is worth showing, or else nothing.
func only(worth bool, value any) any {
	if !worth {
		return nil
	}
	return value
}
