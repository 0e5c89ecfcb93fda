package accountlist

import (
	"fmt"
	"strings"
	"time"
)

// Option names one of the Options, as the API's parameter does.
type Option string

// The options that messages ask for.
const (
	OptionArea  Option = "area"
	OptionName  Option = "name_column"
	OptionID    Option = "id_column"
	OptionState Option = "state_column"
	OptionSheet Option = "sheet"
)

// Flag is what the command line calls the option.
func (o Option) Flag() string { return "--" + strings.ReplaceAll(string(o), "_", "-") }

// none, in place of a column, says that the list has no such column.
const none = "none"

// Options settle what a file leaves open. All may be empty. A column is given by its title, or by
// its number from 1.
type Options struct {
	// Area is the area of all accounts, whatever the list says.
	Area string
	// Name is the column of the accounts' names.
	Name string
	// ID is the column of permanent ids, or "none".
	ID string
	// State is the column of states, or "none". As COLUMN=VALUE,VALUE it also names the values of
	// active accounts; all others are then blocked.
	State string
	// Sheet is the name of a workbook's sheet.
	Sheet string

	// Areas returns the instance's areas. It is called only if neither the list nor Area names one.
	Areas func() ([]string, error)
	// Spell says what the user calls an option, such as "--name-column".
	Spell func(Option) string

	// people: the list is read for its names alone. See People.
	people bool
	// now is the time against which dates are held, if not the clock's.
	now time.Time
}

func (o Options) spell(option Option) string {
	if o.Spell == nil {
		return string(option)
	}
	return o.Spell(option)
}

// soleArea is the area of a list that names none.
func (o Options) soleArea() (string, error) {
	if o.Area != "" {
		return o.Area, nil
	}
	var areas []string
	if o.Areas != nil {
		var err error
		if areas, err = o.Areas(); err != nil {
			return "", err
		}
	}
	if len(areas) == 1 {
		return areas[0], nil
	}
	has := ""
	if len(areas) > 1 {
		has = fmt.Sprintf(", and the instance has the areas %s", strings.Join(areas, ", "))
	}
	return "", faultf(0, "the list has no area column%s: choose an area with %s", has, o.spell(OptionArea))
}
