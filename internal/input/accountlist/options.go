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

// Flag returns the option's name on the command line.
func (o Option) Flag() string { return "--" + strings.ReplaceAll(string(o), "_", "-") }

// noColumn is the option value which says that the list has no such column.
const noColumn = "none"

// Options say how to read a list that is ambiguous or incomplete. All may be empty. A column is given by its title, or
// by its number from 1.
type Options struct {
	// Area is the area of all accounts, whatever the list says.
	Area       string
	NameColumn string
	// IDColumn is the column of permanent ids, or "none".
	IDColumn string
	// StateColumn is the column of states, or "none". As COLUMN=VALUE,VALUE it also names the values of
	// active accounts; all others are then blocked.
	StateColumn string
	Sheet       string

	// ListAreas returns the instance's areas. It is called only if neither the list nor Area names one.
	ListAreas func() ([]string, error)
	// DisplayName returns an option's name for messages, such as "--name-column".
	DisplayName func(Option) string

	// namesOnly ignores areas, ids and states. See People.
	namesOnly bool
	// now replaces the current time in comparisons with end dates, unless it is zero.
	now time.Time
}

func (o Options) displayName(option Option) string {
	if o.DisplayName == nil {
		return string(option)
	}
	return o.DisplayName(option)
}

// defaultArea returns the area for a list without an area column: the Area option, or the instance's only area.
func (o Options) defaultArea() (string, error) {
	if o.Area != "" {
		return o.Area, nil
	}
	var areas []string
	if o.ListAreas != nil {
		var err error
		if areas, err = o.ListAreas(); err != nil {
			return "", err
		}
	}
	if len(areas) == 1 {
		return areas[0], nil
	}
	choices := ""
	if len(areas) > 1 {
		choices = fmt.Sprintf(", and the instance has the areas %s", strings.Join(areas, ", "))
	}
	return "", faultf(0, "the list has no area column%s: choose an area with %s", choices, o.displayName(OptionArea))
}
