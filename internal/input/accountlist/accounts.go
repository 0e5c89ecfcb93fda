// Package accountlist reads lists of people as people and directories save them, for imports and syncs (rules A2, A3) and for groups
// and pools (rule W1): CSV with commas, semicolons or tabs in any of the encodings that spreadsheets write, workbooks, and a mail's
// recipients. It takes what has one reading only, and otherwise says in which line the file has two.
package accountlist

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/internal/input/text"
)

// Columns are those of the lists that licet writes (rule A5).
var Columns = []string{"name", "area", "account state"}

// MaxFile bounds a list's file in bytes: as many accounts as a sync may have, with the other columns of a directory's export.
const MaxFile = 128 << 20

// Account is one account of a list.
type Account struct {
	// Name is as it was typed, without spaces around it.
	Name, Area string
	// ExternalID is the directory's permanent id of the person; empty if the list has none.
	ExternalID string
	// Blocked: the list says that the account is not active.
	Blocked bool
	// Line is where the file has it, counted from 1: in a workbook, the row.
	Line int
}

// Record is the account under Columns.
func (a Account) Record() []string {
	state := "Yes"
	if a.Blocked {
		state = "No"
	}
	return []string{a.Name, a.Area, state}
}

// List is what a file lists: 1 to accounts.MaxListed accounts.
type List struct {
	Accounts []Account
	// Columns says in one line which columns were used, and for what.
	Columns string
	// Notes say what was assumed about the file or left out of it, for a person to judge.
	Notes []string
}

// Fault is one thing that is wrong with a file.
type Fault struct {
	// Line is 0 if it is the file as a whole.
	Line int
	Text string
}

func (f Fault) String() string {
	if f.Line == 0 {
		return f.Text
	}
	return fmt.Sprintf("line %d: %s", f.Line, f.Text)
}

// Faults are what is wrong with a file, by line. Reading stops at maxFaults.
type Faults []Fault

const (
	// shownFaults is how many errors are shown to the user.
	shownFaults = 20
	maxFaults   = 1000
)

func (f Faults) Error() string {
	var lines []string
	for _, x := range f[:min(len(f), shownFaults)] {
		lines = append(lines, x.String())
	}
	if more := len(f) - shownFaults; len(f) >= maxFaults {
		lines = append(lines, fmt.Sprintf("and at least %d more", more))
	} else if more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// faultf makes an error of one fault.
func faultf(line int, format string, args ...any) Faults {
	return Faults{{line, fmt.Sprintf(format, args...)}}
}

// Read reads a list that is a text. Errors are Faults, or those of Options.Areas.
func Read(file []byte, o Options) (*List, error) {
	if what := kindOf(file); what != "" {
		return nil, faultf(0,
			"the file is %s, not a text list: open it in a spreadsheet program and save it as CSV UTF-8", what)
	}
	decoded, foreign, err := decode(file)
	if err != nil {
		return nil, err
	}
	t, err := split(decoded, o)
	if err != nil {
		return nil, err
	}
	t.foreign = foreign
	return t.list()
}

// ReadAny is Read that takes workbooks, too. A small one can take seconds and 100 MiB, so a server
// reads one at a time.
func ReadAny(file []byte, o Options) (*List, error) {
	if !isWorkbook(file) {
		return Read(file, o)
	}
	t, err := openWorkbook(file, o)
	if err != nil {
		return nil, err
	}
	return t.list()
}

// InLine finds the account on a line. It finds none if the line has several, because that is ambiguous.
func InLine(list []Account, line int) (a Account, found bool) {
	at := slices.IndexFunc(list, func(a Account) bool { return a.Line == line })
	if at < 0 {
		return a, false
	}
	a = list[at]
	if at+1 < len(list) && list[at+1].Line == line {
		a.Name = "one of the people on this line"
	}
	return a, true
}

// Write returns a list as CSV, with each account on the line that it was read from, so that errors about
// the CSV have the line numbers of the original file. It returns nil unless the line numbers increase and
// are at least 2, which is not so for the recipients of a mail.
func Write(list []Account) []byte {
	var out strings.Builder
	out.WriteString(text.Row(Columns) + ",externalId\n")
	line := 2
	for _, a := range list {
		if a.Line < line {
			return nil
		}
		out.WriteString(strings.Repeat("\n", a.Line-line))
		out.WriteString(text.Row(append(a.Record(), a.ExternalID)) + "\n")
		line = a.Line + 1
	}
	return []byte(out.String())
}
