// Package accountlist reads lists of people, for imports and syncs of named users (rules A2, A3) and for groups and
// pools (rule W1). A list may be CSV in any encoding that spreadsheets write, an Excel workbook, or the recipients of
// an e-mail. If a file is ambiguous, the package reports the line instead of guessing.
//
// Reading has three steps. text.go or workbook.go finds the header and returns a table. columns.go decides which
// columns hold the name, id, area and state. list_builder.go then turns each row into an Account or a Fault.
package accountlist

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/internal/input/text"
)

// Columns is the header of the lists that licet writes (rule A5).
var Columns = []string{"name", "area", "account state"}

// MaxFile bounds a list's file in bytes. It fits a directory's full export of the largest allowed sync.
const MaxFile = 128 << 20

// Account is one account of a list.
type Account struct {
	// Name is as it was typed, without spaces around it. Area is the class of named users that the account is in.
	Name, Area string
	// ExternalID is the directory's permanent id of the person; empty if the list has none.
	ExternalID string
	// Blocked is set if the list marks the account as inactive.
	Blocked bool
	// Line is the account's line in the file, or its row in a workbook, counted from 1.
	Line int
}

// Record returns the account's cells, in the order of Columns.
func (a Account) Record() []string {
	active := "Yes"
	if a.Blocked {
		active = "No"
	}
	return []string{a.Name, a.Area, active}
}

// List is the result of reading a file. It has 1 to accounts.MaxListed accounts.
type List struct {
	Accounts []Account
	// ColumnSummary says in one line which columns were used, and for what.
	ColumnSummary string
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

// Faults is an error that lists the problems of a file, by line. Reading stops at maxFaults.
type Faults []Fault

const (
	// shownFaults is how many errors are shown to the user.
	shownFaults = 20
	maxFaults   = 1000
)

func (f Faults) Error() string {
	var lines []string
	for _, fault := range f[:min(len(f), shownFaults)] {
		lines = append(lines, fault.String())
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

// Read reads a list from a text file. Errors are Faults, or come from Options.ListAreas.
func Read(file []byte, o Options) (*List, error) {
	if fileType := detectFileType(file); fileType != "" {
		return nil, faultf(0,
			"the file is %s, not a text list: open it in a spreadsheet program and save it as CSV UTF-8", fileType)
	}
	decoded, windows1252, err := decodeText(file)
	if err != nil {
		return nil, err
	}
	t, err := openText(decoded, o)
	if err != nil {
		return nil, err
	}
	t.isWindows1252 = windows1252
	return t.readList()
}

// ReadAny is like Read, but also accepts Excel workbooks. Even a small workbook can take seconds and 200 MiB, so a
// server reads one at a time.
func ReadAny(file []byte, o Options) (*List, error) {
	if !isWorkbook(file) {
		return Read(file, o)
	}
	t, err := openWorkbook(file, o)
	if err != nil {
		return nil, err
	}
	return t.readList()
}

// FindByLine finds the account on a line. If the line has several, the result has a placeholder as its name.
func FindByLine(list []Account, line int) (a Account, found bool) {
	i := slices.IndexFunc(list, func(a Account) bool { return a.Line == line })
	if i < 0 {
		return a, false
	}
	a = list[i]
	if i+1 < len(list) && list[i+1].Line == line {
		a.Name = "one of the people on this line"
	}
	return a, true
}

// Write returns a list as CSV. It inserts blank lines to keep each account on the line that it was read from, so that
// errors about the CSV have the line numbers of the original file. It returns nil if that is impossible, because an
// account is on the header's line or several share a line, as the recipients of an e-mail do.
func Write(list []Account) []byte {
	var out strings.Builder
	out.WriteString(text.FormatCSVRow(Columns) + ",externalId\n")
	nextLine := 2 // line 1 is the header
	for _, a := range list {
		if a.Line < nextLine {
			return nil
		}
		out.WriteString(strings.Repeat("\n", a.Line-nextLine))
		out.WriteString(text.FormatCSVRow(append(a.Record(), a.ExternalID)) + "\n")
		nextLine = a.Line + 1
	}
	return []byte(out.String())
}
