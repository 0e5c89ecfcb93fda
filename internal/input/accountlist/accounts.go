// Package accountlist reads lists of people, for imports and syncs of named users (rules A2, A3) and for groups and
// pools (rule W1). A list may be CSV in any encoding that spreadsheets write, an Excel workbook, or the recipients of
// an e-mail. If a file is ambiguous, the package reports the line instead of guessing.
//
// Reading has three steps. text.go or workbook.go finds the header and returns a table. header.go decides which
// columns hold the name (name_column.go), id, area and state (state.go, leaver.go). Each row then becomes an Account or
// a Fault. words.go has the vocabulary, and roster.go keeps the people whose rows were skipped.
//
// A title is the heading of a column, and its key is its normalised form. A state says whether an account is active. A
// leaver has left the organisation.
package accountlist

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/sheet"
	"github.com/licet/licet/internal/system/lazy"
)

// Columns is the header of the lists that licet writes (rule A5).
var Columns = []string{"name", "area", "account state"}

// MemberHeading is the heading of the list of a group's members that licet writes. No header follows it, although a
// member may be called "user" or "mail".
const MemberHeading = "MEMBER"

// MaxFile bounds a list's file in bytes. It fits a directory's full export of the largest allowed sync.
const MaxFile = 128 << 20

// Account is one account of a list.
type Account struct {
	// Name is as it was typed, without spaces around it. Area is the class of named users that the account is in.
	Name, Area string
	// ExternalID is the directory's permanent id of the person; empty if the list has none.
	ExternalID string
	// Blocked is set if the list doesn't mark the account as active. Inactive is then set too, unless the mark stands
	// for an administrator's block (rule A1).
	Blocked, Inactive bool
	// Line is the account's line in the file, or its row in a workbook, counted from 1.
	Line int
}

// Record returns the account's cells, in the order of Columns.
func (a Account) Record() []string {
	active := "Yes"
	if a.Inactive {
		active = "inactive"
	} else if a.Blocked {
		active = "No"
	}
	return []string{a.Name, a.Area, active}
}

// Staged converts a list for an upload in parts.
func Staged(list []Account) []apiv1.StagedAccount {
	out := make([]apiv1.StagedAccount, len(list))
	for i, a := range list {
		out[i] = apiv1.StagedAccount{
			Name:       names.Person(a.Name),
			Area:       a.Area,
			ExternalID: a.ExternalID,
			Inactive:   a.Inactive,
			Line:       uint32(a.Line), //nolint:gosec // G115: the file's size limits line numbers
		}
		if a.Blocked {
			out[i].State = new(apiv1.AccountStateBlocked)
		}
	}
	return out
}

// List is the result of reading a file. It has 1 to accounts.MaxListed accounts.
type List struct {
	Accounts []Account
	// Skipped are the rows that may be active people, but were not read as accounts.
	Skipped []Skipped
	// ColumnSummary says in one line which columns were used, and for what.
	ColumnSummary string
	// Notes say what was assumed about the file or left out of it, for a person to judge.
	Notes []string
	// EmptyArea is set by a caller who has accepted an empty file (see IsEmpty). Nobody is left in this area.
	EmptyArea string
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

// emptyError marks the Faults of a file that lists nobody, as a failed export leaves it.
type emptyError struct{ error }

func (e emptyError) Unwrap() error { return e.error }

// IsEmpty reports whether reading has failed only because the file has nothing but a header, comments or blanks.
func IsEmpty(err error) bool {
	_, ok := errors.AsType[emptyError](err)
	return ok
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

func faultf(line int, format string, args ...any) Faults {
	return Faults{{line, fmt.Sprintf(format, args...)}}
}

// Read reads a list from a text file. Errors wrap Faults, or come from Options.ListAreas.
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
	t.isText = true
	t.isWindows1252 = windows1252
	return t.readList()
}

// ReadAny is like Read, but also accepts Excel workbooks. Even a small workbook can take seconds and 200 MiB, so a
// server reads one at a time.
func ReadAny(file []byte, o Options) (*List, error) {
	if detectFileType(file) != xlsxType {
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
// account is on the header's line or several share a line, as the recipients of an e-mail do. It also returns nil if
// a node of any release could read a name or an id differently.
func Write(list []Account) []byte {
	var out strings.Builder
	out.WriteString(sheet.CSVRow(Columns) + ",externalId\n")
	nextLine := 2 // line 1 is the header
	for _, a := range list {
		isPlain := sheet.EscapeFormula(extractAddress(a.Name)) == a.Name &&
			sheet.EscapeFormula(a.ExternalID) == a.ExternalID
		if a.Line < nextLine || !isPlain {
			return nil
		}
		out.WriteString(strings.Repeat("\n", a.Line-nextLine))
		out.WriteString(sheet.CSVRow(append(a.Record(), a.ExternalID)) + "\n")
		nextLine = a.Line + 1
	}
	return []byte(out.String())
}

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
	// isTyped is set for the text of a form's field, as opposed to a file.
	isTyped bool
	// now replaces the current time in comparisons with end dates, unless it is zero.
	now time.Time
}

func (o Options) displayName(option Option) string {
	if o.DisplayName == nil {
		return string(option)
	}
	return o.DisplayName(option)
}

// DefaultArea returns the area for a list without an area column: the Area option, or the instance's only area.
func (o Options) DefaultArea() (string, error) {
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

// People reads the names for a group, an exclusion or a reservation. It accepts everything that ReadAny does, and also
// logins without a header. It includes inactive people, also among the skipped ones, because the list may be an
// exclusion. A file without names is an empty list, unless it has a header of several columns. Only the options
// NameColumn, Sheet and DisplayName apply. Errors wrap Faults.
func People(file []byte, o Options) (people []string, skipped []Skipped, notes []string, err error) {
	people, skipped, notes, err = readPeople(ReadAny, file, o)
	if err == nil && len(people) == 0 {
		notes = append(notes, "the file lists no users")
	}
	return people, skipped, notes, err
}

// PeopleFromText is like People, but doesn't accept workbooks, which are expensive to read.
func PeopleFromText(text string, o Options) (people, notes []string, err error) {
	o.isTyped = true
	people, _, notes, err = readPeople(Read, []byte(text), o)
	return people, notes, err
}

func readPeople(
	read func([]byte, Options) (*List, error), file []byte, o Options,
) (people []string, skipped []Skipped, notes []string, err error) {
	list, err := read(file, Options{
		NameColumn:  o.NameColumn,
		Sheet:       o.Sheet,
		DisplayName: o.DisplayName,
		IDColumn:    noColumn,
		namesOnly:   true,
		isTyped:     o.isTyped,
	})
	if err != nil {
		return nil, nil, nil, err
	}
	for _, a := range list.Accounts {
		people = append(people, names.Person(a.Name))
	}
	if list.ColumnSummary != "" {
		notes = []string{list.ColumnSummary}
	}
	return people, list.Skipped, append(notes, list.Notes...), nil
}

// FindUnlikelyLogin returns the first name that is more likely a full name, or a guest's name in Entra ID, than a
// login.
func FindUnlikelyLogin(people []string) string {
	for _, name := range people {
		if strings.Contains(name, " ") || isGuest(name) {
			return name
		}
	}
	return ""
}

// HoldsPeople reports whether the field of a pool or a group with this name is a list of people.
func HoldsPeople(field string) bool {
	return field == "users" || strings.HasSuffix(field, "_users") || strings.HasSuffix(field, "_emails")
}

// isComment reports whether a line is a comment that begins with #, or Excel's hint "sep=;". A header such as "#,name"
// and a failed formula such as "#N/A" are not comments.
func isComment(line string) bool {
	rest, marked := strings.CutPrefix(trim(line), "#")
	isColumnTitle := strings.IndexAny(rest, separators) == 0
	return strings.HasPrefix(rest, "sep=") || marked && !isColumnTitle && !failedFormula().MatchString(rest)
}

// failedFormula is what follows the # where a spreadsheet's formula has failed, in English, German and French.
var failedFormula = lazy.Regexp(`^(N/A|NV\b|(REF|VALUE|NAME|BEZUG|WERT|VALEUR|NOM)[!?])`)

// listBuilder turns the rows of a table into accounts. It also collects faults, which make the list invalid, and notes,
// which only inform the user.
type listBuilder struct {
	*table
	accounts   []Account
	skipped    []Skipped
	faults     Faults
	totalBytes int
	// skippedAnonymousRow is set once skipped has a row with neither a name nor an id.
	skippedAnonymousRow bool
	// These count the skipped rows, for addNotes.
	nonPeople, nameless, aboveHeader rowCounter
	// These count the rows that were accepted, but deserve a note. addNotes describes each kind.
	unlikelyLogins, guests, pastEndDate, includedInactive rowCounter
	// lockedIndexes has the indexes in accounts of the people whose state is "locked". That can mean a mistyped
	// password or somebody who has left; resolveLocked decides once all rows are read.
	lockedIndexes []int
	// ignoredColumns are columns that are not read, although they might mark people who have left. A column leaves this
	// list once it has a note.
	ignoredColumns []stateColumn
}

// readList reads the accounts of a table. Its error lists all invalid rows.
func (t *table) readList() (*List, error) {
	if t.header == nil {
		return t.readHeaderless()
	}
	if err := t.chooseColumns(); err != nil {
		return nil, err
	}
	builder := &listBuilder{table: t, ignoredColumns: t.ignoredStateColumns()}
	if err := t.eachNonEmptyRow(builder.addRow); err != nil {
		return nil, err
	}
	if len(builder.faults) == 0 && len(builder.accounts) == 0 && !t.isPlainList() {
		faults := faultf(0, "no users are listed in the column %v below the header, which is in line %d",
			t.nameColumn, t.line)
		if len(builder.skipped) > 0 {
			return nil, faults // these rows may be people
		}
		return nil, emptyError{faults}
	}
	return builder.finish(t.describeColumns())
}

// rowCounter counts rows of one kind.
type rowCounter struct{ rows, firstLine int }

func (c *rowCounter) add(r row) {
	c.rows++
	c.firstLine = cmp.Or(c.firstLine, r.line)
}

// finish returns the list, or the faults if there are any. columns tells the user which columns were read.
func (b *listBuilder) finish(columns string) (*List, error) {
	if len(b.faults) > 0 {
		return nil, b.faults
	}
	b.resolveLocked()
	b.addNotes()
	if b.sheetName != "" && columns != "" {
		columns = fmt.Sprintf("sheet %.40q, %s", b.sheetName, columns)
	}
	return &List{Accounts: b.accounts, Skipped: b.skipped, ColumnSummary: columns, Notes: b.notes}, nil
}

// addRow adds a row as an account or a fault, or skips it. It returns an error if reading has to stop.
func (b *listBuilder) addRow(r row) error {
	switch {
	case r.line < b.header.line && b.isMisplacedAccount(r):
		return b.addFault(r, fmt.Errorf("this row is above the header, which is in line %d: "+
			"remove the row, or move it below the header", b.header.line))
	case r.line < b.header.line:
		// Such a line is usually a title. But if only names are read, it could be a name, so it gets a note.
		if b.options.namesOnly && !isComment(r.cells[0]) {
			b.aboveHeader.add(r)
		}
		if name := r.cell(b.nameColumn); name != "" {
			b.skip(r, "it is above the header", name)
		}
	case b.isNonPerson(r):
		b.nonPeople.add(r)
	case b.skipsNamelessRows && r.cell(b.nameColumn) == "" && r.cell(b.fallbackNameColumn) == "":
		b.nameless.add(r)
		b.skip(r, b.nameColumn.String()+" is empty")
	default:
		a, err := b.parseAccount(r)
		return b.addAccount(r, a, err)
	}
	return nil
}

// skip records a row that may be a person, unless the row says that they have left.
func (b *listBuilder) skip(r row, reason string, possibleNames ...string) {
	if state, _ := b.rowState(r); state.isBlocked() && !b.options.namesOnly {
		return
	}
	// A cell shares its memory with the whole line, and the id of a skipped row has no limit yet.
	id := fmt.Sprintf("%.*s", plain.MaxLine, b.accountInRow(r).ExternalID)
	if id == "" && possibleNames == nil {
		if b.skippedAnonymousRow {
			return // one such row could be anybody already
		}
		b.skippedAnonymousRow = true
	}
	b.skipped = append(b.skipped, Skipped{
		Reason: fmt.Sprintf("line %d: %s", r.line, reason), Names: possibleNames, ExternalID: id,
		Advice: NamelessAdvice("row", "delete the row"),
	})
}

// addFault notes what is wrong with a row. It returns an error if reading has to stop.
func (b *listBuilder) addFault(r row, err error) error {
	b.faults = append(b.faults, Fault{r.line, strings.ReplaceAll(err.Error(), "\n", "; ")})
	if len(b.faults) >= maxFaults {
		return b.faults
	}
	return nil
}

// addAccount adds the account of a row. If its validation has failed with rowErr, it adds a fault instead. It returns
// an error if reading has to stop.
func (b *listBuilder) addAccount(r row, a Account, rowErr error) error {
	if rowErr != nil {
		return b.addFault(r, rowErr)
	}
	if len(b.accounts) == accounts.MaxListed {
		return tooManyUsersError()
	}
	b.totalBytes += len(a.Name) + len(a.Area) + len(a.ExternalID)
	if b.totalBytes > maxListBytes {
		return faultf(0, "the list's names, areas and ids take more than the maximum of %d MiB: split the list",
			maxListBytes>>20)
	}
	// A cell shares its memory with the whole line. Copying it lets the line be freed.
	a.Name = strings.Clone(a.Name)
	a.Area = strings.Clone(a.Area)
	a.ExternalID = strings.Clone(a.ExternalID)
	b.accounts = append(b.accounts, a)
	return nil
}

func (b *listBuilder) addNotes() {
	dependsOnEncoding := func(a Account) bool { return b.isWindows1252 && strings.ContainsFunc(a.Name, isNotASCII) }
	if i := slices.IndexFunc(b.accounts, dependsOnEncoding); i >= 0 {
		b.addNote("the file is not UTF-8, and was read as Windows-1252: line %d has %q",
			b.accounts[i].Line, b.accounts[i].Name)
	}
	if i := slices.IndexFunc(b.accounts, func(a Account) bool { return isGuest(a.Name) }); i >= 0 {
		b.addNote("line %d has a name with #EXT#, which guests don't sign in with: list their own addresses instead",
			b.accounts[i].Line)
	}
	addCountNote := func(counter rowCounter, description string) {
		if counter.rows > 0 {
			b.addNote("%s: %d, the first in line %d", description, counter.rows, counter.firstLine)
		}
	}
	addCountNote(b.nonPeople, "rows skipped as groups, computers or contacts")
	addCountNote(b.nameless, fmt.Sprintf("rows skipped because %v is empty", b.nameColumn))
	addCountNote(b.aboveHeader, "lines skipped because they are above the header")
	addCountNote(b.unlikelyLogins, "names that were read as logins, but look like full names or titles")
	addCountNote(b.guests, "guests who are listed under the address that they sign in with")
	addCountNote(b.pastEndDate, "people who count as inactive because their end date has passed")
	addCountNote(b.includedInactive, "people who were included although the list marks them as inactive")
	if b.hiddenRows > 0 {
		b.addNote("hidden rows were read too: %d", b.hiddenRows)
	}
}

// accountInRow returns the name, area and id in a row's cells, without validating them.
func (b *listBuilder) accountInRow(r row) Account {
	account := Account{
		Name:       r.cell(b.nameColumn),
		Area:       cmp.Or(b.commonArea, r.cell(b.areaColumn)),
		ExternalID: r.cell(b.idColumn),
		Line:       r.line,
	}
	if fallback := r.cell(b.fallbackNameColumn); account.Name == "" && fallback != "" {
		account.Name = fallback
		b.fallbackUsed = true
	}
	if b.mayHaveHexCells {
		// Active Directory's export tool, csvde, writes some values in hexadecimal.
		account.Name = decodeHexText(account.Name)
		account.ExternalID = decodeHexGUID(account.ExternalID)
	}
	account.Name = b.unescapeName(account.Name)
	// licet's own lists have the names as they are stored, even one such as "ann@acme.example (admin)".
	if !b.isOwnHeader() || CheckPasted(account.Name) != nil {
		account.Name = extractAddress(account.Name)
	}
	// Entra ID gives guests a user principal name such as ann_example.com#EXT#@acme.onmicrosoft.com, but they sign in
	// with their own address. Use that address, unless the user has explicitly chosen this column.
	if isGuest(account.Name) && principalTitles[b.nameColumn.key] && b.options.NameColumn == "" {
		account.Name = b.guestAddress(r, account.Name)
		b.guests.add(r)
	}
	return account
}

// parseAccount converts a row to an account and validates it. It also updates the counters for the notes, and the list
// of locked accounts.
func (b *listBuilder) parseAccount(r row) (Account, error) {
	account := b.accountInRow(r)
	if b.headerWidth > 0 && r.hasValuesFrom(b.headerWidth) {
		return account, fmt.Errorf("the row has %d columns, but the header has %d: "+
			"put quotes around values that contain a separator", len(r.cells), b.headerWidth)
	}
	if err := b.checkName(account); err != nil {
		return account, err
	}
	if b.options.namesOnly {
		if state, _ := b.rowState(r); state.isBlocked() { // an unreadable state is harmless here
			b.includedInactive.add(r)
		}
		return account, nil
	}
	if err := checkAreaAndID(account); err != nil {
		return account, err
	}
	state, err := b.rowState(r)
	account.Blocked = state.isBlocked()
	account.Inactive = account.Blocked && state != stateAdminBlock
	switch state {
	case stateEnded:
		b.pastEndDate.add(r)
	case stateLocked:
		b.lockedIndexes = append(b.lockedIndexes, len(b.accounts)) // the index that this account is about to get
	case stateActive:
		b.noteIgnoredColumns(r)
	}
	return account, err
}

// checkName returns the first problem with an account's name, including signs that the file was decoded wrongly.
func (t *table) checkName(a Account) error {
	name := names.Person(a.Name)
	switch {
	case a.Name == "":
		return fmt.Errorf("name: the value is missing; to skip such rows, select the column %v with %s",
			t.nameColumn, t.options.displayName(OptionName))
	case t.isWindows1252 && !(isPlausibleWindows1252(a.Name) && isPlausibleWindows1252(a.Area)):
		return fmt.Errorf("%.40q: the file is neither UTF-8 nor Windows-1252: %s", a.Name, resaveAdvice)
	case t.options.namesOnly:
		return cmp.Or(checkIntact("name", a.Name), CheckPerson(name))
	}
	return cmp.Or(checkIntact("name", a.Name), accounts.CheckAccountName("name", name), CheckPasted(name))
}

func checkAreaAndID(a Account) error {
	invalid := errors.Join(signed.CheckName("area", a.Area), accounts.CheckExternalID("external id", a.ExternalID))
	return cmp.Or(checkIntact("area", a.Area), checkIntact("external id", a.ExternalID), invalid)
}

// roundedNumber matches a spreadsheet's scientific notation, such as 1.23E+15.
var roundedNumber = lazy.Regexp(`^\d([.,]\d+)?E\+\d\d$`)

// checkIntact refuses a value that a spreadsheet has turned into something else.
func checkIntact(field, cell string) error {
	switch {
	case isUnreadable(cell):
		return fmt.Errorf("%s: %s", field, unreadableReason(cell))
	case strings.Contains(cell, "E+") && roundedNumber().MatchString(cell):
		return fmt.Errorf("%s: a spreadsheet has rounded a long number to %s: use the directory's original export",
			field, cell)
	}
	return nil
}

func isNotASCII(r rune) bool { return r > unicode.MaxASCII }
