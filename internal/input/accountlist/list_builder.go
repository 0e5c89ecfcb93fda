package accountlist

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

// listBuilder turns the rows of a table into accounts. It also collects faults, which make the list invalid, and notes,
// which only inform the user.
type listBuilder struct {
	*table
	accounts   []Account
	faults     Faults
	totalBytes int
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
	if len(builder.faults) == 0 && len(builder.accounts) == 0 {
		return nil, faultf(0, "no users are listed in the column %v below the header, which is in line %d",
			t.nameColumn, t.line)
	}
	return builder.finish(t.describeColumns())
}

// rowCounter counts rows of one kind.
type rowCounter struct{ rows, firstLine int }

func (c *rowCounter) add(r row) {
	c.rows++
	if c.firstLine == 0 {
		c.firstLine = r.line
	}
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
	return &List{Accounts: b.accounts, ColumnSummary: columns, Notes: b.notes}, nil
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
	case b.isNonPerson(r):
		b.nonPeople.add(r)
	case b.skipsNamelessRows && r.cell(b.nameColumn) == "" && r.cell(b.fallbackNameColumn) == "":
		b.nameless.add(r)
	default:
		a, err := b.parseAccount(r)
		return b.addAccount(r, a, err)
	}
	return nil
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
	dependsOnEncoding := func(a Account) bool { return b.isWindows1252 && !isASCII(a.Name) }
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
	account.Name = extractAddress(account.Name)
	// Entra ID gives guests a user principal name such as ann_example.com#EXT#@acme.onmicrosoft.com, but they sign in
	// with their own address. Use that address, unless the user has explicitly chosen this column.
	userChoseColumn := b.options.NameColumn != ""
	if isGuest(account.Name) && principalTitles[b.nameColumn.key] && !userChoseColumn {
		account.Name = b.guestAddress(r, account.Name)
		b.guests.add(r)
	}
	return account
}

// parseAccount converts a row to an account and validates it. It also updates the counters for the notes, and the list
// of locked accounts.
func (b *listBuilder) parseAccount(r row) (Account, error) {
	account := b.accountInRow(r)
	widerThanHeader := b.headerWidth > 0 && r.hasValuesFrom(b.headerWidth)
	if widerThanHeader {
		return account, fmt.Errorf("the row has %d columns, but the header has %d: "+
			"put quotes around values that contain a separator", len(r.cells), b.headerWidth)
	}
	if err := b.checkName(account); err != nil {
		return account, err
	}
	if b.options.namesOnly {
		b.countInactive(r)
		return account, nil
	}
	if err := checkAreaAndID(account); err != nil {
		return account, err
	}
	state, err := b.rowState(r)
	account.Blocked = state.isBlocked()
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

// countInactive counts inactive people in a list that is read only for its names. An unreadable state is harmless
// there.
func (b *listBuilder) countInactive(r row) {
	if state, _ := b.rowState(r); state.isBlocked() {
		b.includedInactive.add(r)
	}
}

// checkName returns the first problem with an account's name, including signs that the file was decoded wrongly.
func (t *table) checkName(a Account) error {
	name := names.Person(a.Name)
	switch {
	case t.isWindows1252 && !(isPlausibleWindows1252(a.Name) && isPlausibleWindows1252(a.Area)):
		return fmt.Errorf("%.40q: the file is neither UTF-8 nor Windows-1252: %s", a.Name, resaveAdvice)
	case t.options.namesOnly:
		return cmp.Or(checkIntact("name", a.Name), checkPerson(name))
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

func isASCII(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r > unicode.MaxASCII }) < 0
}
