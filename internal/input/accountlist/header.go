package accountlist

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

const (
	// headerSearchLines is how many lines are searched for the header.
	headerSearchLines = 50
	// maxColumns is how many columns may have something in them. Excel has 16,384, and the widest
	// export of a directory a few hundred.
	maxColumns    = 1000
	maxTitleBytes = 100
	// shownColumns is how many columns a message lists.
	shownColumns = 40
)

// column is a column with a title. The zero value means that there is no such column.
type column struct {
	// number counts from 1.
	number     int
	title, key string
}

func (c column) String() string { return strconv.Quote(c.title) }

// header is the row that names the columns.
type header struct {
	row
	columns []column
	// rank is higher for rows that are more likely to be the header.
	rank int
}

// The possible headers rank as follows, from the best to the worst:
//
//   - A row with columns for both names and areas is certainly the header. It has rankNameAndArea.
//   - A row with the column of names that the user chose has rankChosen plus its number of titles.
//   - Any other row's rank is its number of titles, because a heading above the table has fewer than the header.
//
// The ranks are more than maxColumns apart, so that no number of titles lifts a row into a better class.
const (
	rankChosen      = maxColumns + 1
	rankNameAndArea = 2 * rankChosen
)

// parseHeader ranks a row as a possible header. It returns nil if no cell is the title of a column of user names.
func parseHeader(r row, o Options) *header {
	h := &header{row: row{r.line, slices.Clone(r.cells)}}
	for i, cell := range r.cells {
		if title := trim(cell); title != "" && len(title) <= maxTitleBytes && !isUnreadable(title) {
			h.columns = append(h.columns, column{number: i + 1, title: title, key: titleKey(title)})
		}
	}
	hasChosenColumn := len(h.columnsWithTitle(o.NameColumn)) > 0
	nameColumns := h.filterColumns(column.mayHoldUserNames)
	switch {
	case !hasChosenColumn && len(nameColumns) == 0:
		return nil
	case h.hasKey("area"):
		h.rank = rankNameAndArea
	case hasChosenColumn:
		h.rank = rankChosen + min(len(h.columns), maxColumns)
	case strings.HasSuffix(nameColumns[0].title, ":"):
		return nil // a remark above the table, such as "User: ann"
	case slices.ContainsFunc(h.columns, column.titleIsMailAddress):
		return nil // a row of data such as "ann@example.com,user", in which the role "user" looks like a title
	default:
		h.rank = min(len(h.columns), maxColumns)
	}
	return h
}

// mayHoldUserNames reports whether the title is "name", or a known title for logins, such as "username" or "mail".
func (c column) mayHoldUserNames() bool { return c.key == "name" || loginRank(c) >= 0 }

func (c column) titleIsMailAddress() bool { return strings.LastIndex(c.title, "@") > 0 }

// outranks reports whether h is a better header than one found before. Either may be nil.
func (h *header) outranks(other *header) bool {
	return h != nil && (other == nil || h.rank > other.rank)
}

func (h *header) hasNameAndArea() bool { return h != nil && h.rank == rankNameAndArea }

// isOwnHeader reports whether this is the header of `licet account export` or `licet account list`.
func (h *header) isOwnHeader() bool {
	listed := []string{"NAME", "AREA", "STATE", "CHANGED"}
	return slices.Equal(h.cells, Columns) || slices.Equal(h.cells[:min(len(h.cells), len(listed))], listed)
}

// noHeaderError returns the error for a file without a header. where begins its sentence, as in "none of the first 50
// lines is". The error doesn't quote the file, which may be a secret that was passed by mistake.
func noHeaderError(where string, o Options) error {
	advice := "select that column with " + o.displayName(OptionName)
	if o.namesOnly {
		advice += ", or write one login or address on each line"
	}
	return faultf(0, "%s a header with a column of user names, such as name, userPrincipalName or mail: %s",
		where, advice)
}

func (h *header) filterColumns(matches func(column) bool) (found []column) {
	for _, c := range h.columns {
		if matches(c) {
			found = append(found, c)
		}
	}
	return found
}

func (h *header) columnsWithKey(key string) []column {
	return h.filterColumns(func(c column) bool { return c.key == key })
}

func (h *header) hasKey(key string) bool { return len(h.columnsWithKey(key)) > 0 }

// firstColumn returns the first column with one of the keys, or the zero column.
func (h *header) firstColumn(keys map[string]bool) column {
	if found := h.filterColumns(func(c column) bool { return keys[c.key] }); len(found) > 0 {
		return found[0]
	}
	return column{}
}

func (h *header) hasColumn(keys map[string]bool) bool { return h.firstColumn(keys).wasFound() }

// columnsWithTitle returns the columns with exactly this title, or else those with the same key.
func (h *header) columnsWithTitle(title string) []column {
	// An empty key would match every title without letters or digits.
	exact := h.filterColumns(func(c column) bool { return c.title == title })
	if key := titleKey(title); len(exact) == 0 && key != "" {
		return h.columnsWithKey(key)
	}
	return exact
}

// columnForOption returns the column that the user chose with an option, by title or by number.
func (t *table) columnForOption(title string, option Option) (column, error) {
	found := t.columnsWithTitle(title)
	if number, err := strconv.Atoi(title); err == nil && len(found) == 0 {
		found = t.filterColumns(func(c column) bool { return c.number == number })
	}
	switch len(found) {
	case 0:
		return column{}, faultf(t.line, "%s is %.100q, but the header has the columns %s",
			t.options.displayName(option), title, joinWithAnd(t.columns))
	case 1:
		return found[0], nil
	}
	return column{}, t.duplicateColumnError(found, option)
}

func (t *table) duplicateColumnError(duplicates []column, option Option) error {
	return faultf(t.line, "two columns of the header are called %v: choose one by its number, %d or %d, with %s",
		duplicates[1], duplicates[0].number, duplicates[1].number, t.options.displayName(option))
}

// joinWithAnd formats items as "a, b and c", and abbreviates a long list.
func joinWithAnd[T fmt.Stringer](items []T) string {
	var titles []string
	for _, item := range items[:min(len(items), shownColumns)] {
		titles = append(titles, item.String())
	}
	if more := len(items) - shownColumns; more > 0 {
		titles = append(titles, fmt.Sprintf("%d more", more))
	}
	if last := len(titles) - 1; last > 0 {
		return strings.Join(titles[:last], ", ") + " and " + titles[last]
	}
	return strings.Join(titles, "")
}

// readHeaderless reads a file without a header, which has one or more names or e-mail recipients on each line. When
// importing accounts (without the option namesOnly), it accepts only addresses. A file that was passed by mistake, such
// as one with a secret token, is then neither imported nor quoted in an error.
func (t *table) readHeaderless() (*List, error) {
	t.header = new(header)
	builder := &headerlessBuilder{table: t}
	if err := t.eachNonEmptyRow(builder.addRow); err != nil {
		return nil, err
	}
	if t.options.namesOnly || len(builder.faults) > 0 {
		return builder.finish("")
	}
	if len(builder.accounts) == 0 {
		return nil, t.noHeaderErr
	}
	area, err := t.options.DefaultArea()
	if err != nil {
		return nil, err
	}
	for i := range builder.accounts {
		builder.accounts[i].Area = area
	}
	return builder.finish("addresses without a header, all active and in area " + area)
}

// headerlessBuilder collects the names of a file without a header.
type headerlessBuilder struct {
	listBuilder
	multiNameLines int
	// hasLoginInMultiNameLine is set if such a line has a name that is not an address.
	hasLoginInMultiNameLine bool
	// skippedHeading is set once a line such as "Members" has been skipped.
	skippedHeading bool
}

// hostOrNetwork matches the members other than users in the list of a group that licet writes.
var hostOrNetwork = lazy.Regexp(`^machine:|^[[:xdigit:]]*[.:][[:xdigit:].:]+/\d+$`)

// addRow adds the names in a row, unless the row is a comment, a heading or unreadable.
func (b *headerlessBuilder) addRow(r row) error {
	line := strings.Join(r.cells, ";")
	unreadableAt := slices.IndexFunc(r.cells, isUnreadable)
	mayBeHeading := b.options.namesOnly && len(b.accounts) == 0 && !b.skippedHeading
	switch {
	case isComment(line):
		return nil
	case mayBeHeading && listHeadings[titleKey(line)]:
		b.skippedHeading = true
		b.addNote("line %d was skipped as a heading: %.40q", r.line, line)
		return nil
	case b.skippedHeading && hostOrNetwork().MatchString(line):
		return b.addFault(r, fmt.Errorf("%.80q is a host or a network: delete the line, and add it separately", line))
	case unreadableAt >= 0:
		return b.addFault(r, checkIntact("name", r.cells[unreadableAt]))
	case len(line) > maxLineBytes:
		return faultf(r.line, "the line is longer than %d MiB: write one name on each line", maxLineBytes>>20)
	}
	return b.addRecipients(r, line)
}

// addRecipients adds the names in a row's text, or records a fault for the row. It returns noHeaderErr if the file
// turns out not to be a plain list at all.
func (b *headerlessBuilder) addRecipients(r row, line string) error {
	people, parseErr := Recipients(b.unescapeName(line))
	if len(people) > 1 {
		b.multiNameLines++
		b.hasLoginInMultiNameLine = b.hasLoginInMultiNameLine || !allAddresses(people)
	}
	lacksRequiredAddress := !b.options.namesOnly && !allAddresses(people)
	// The cells of a table with an unrecognised header must not be read as logins.
	looksLikeTable := b.multiNameLines > 1 && b.hasLoginInMultiNameLine
	switch {
	case looksLikeTable, lacksRequiredAddress && len(b.accounts) == 0:
		return b.noHeaderErr
	case parseErr != nil:
		return b.addFault(r, parseErr)
	case lacksRequiredAddress:
		return b.addFault(r, errors.New("the line contains something other than e-mail addresses: "+
			"put a header above the list"))
	}
	for _, name := range people {
		if strings.Contains(name, " ") || parseHeader(row{cells: []string{name}}, Options{}) != nil {
			b.unlikelyLogins.add(r)
		}
		a := Account{Name: name, Line: r.line}
		if err := b.addAccount(r, a, b.checkName(a)); err != nil {
			return err
		}
	}
	return nil
}

// columnSurvey is the work that remains for the columns that can't be chosen by their titles, but only by their values.
// Each plan method (planNameColumn, planIDColumn and so on) either sets its column at once, or adds to the survey,
// which takes a single pass over the rows.
type columnSurvey struct {
	// The observers are called for each row that describes a person, and the decisions after the last one.
	observers []func(row)
	decisions []func() error
}

// wasFound reports whether c is a column of the table. A failed search returns the zero column.
func (c column) wasFound() bool { return c.number > 0 }

// chooseColumns decides which columns hold the name, id, state and area of the accounts.
func (t *table) chooseColumns() error {
	if t.header.hasValuesFrom(maxColumns) {
		return faultf(t.line, "the header has %d columns, but the maximum is %d: export fewer columns",
			len(t.header.cells), maxColumns)
	}

	t.classColumn = t.findClassColumn()
	// Distinguished names suggest an export by Active Directory's csvde, which writes some values in hexadecimal.
	t.mayHaveHexCells = t.hasColumn(distinguishedNameTitles)
	survey := new(columnSurvey)
	for _, plan := range []func(*columnSurvey) error{t.planNameColumn, t.planIDColumn, t.planStateColumns} {
		if err := plan(survey); err != nil {
			return err
		}
	}
	t.planDateOrder(survey)
	observeRow := func(r row) error {
		if r.line >= t.header.line && !t.isNonPerson(r) {
			for _, observe := range survey.observers {
				observe(r)
			}
		}
		return nil
	}
	if len(survey.observers) > 0 {
		if err := t.eachNonEmptyRow(observeRow); err != nil {
			return err
		}
	}
	for _, decide := range survey.decisions {
		if err := decide(); err != nil {
			return err
		}
	}
	return t.chooseArea()
}

func (t *table) planNameColumn(survey *columnSurvey) (err error) {
	if t.options.NameColumn != "" {
		t.nameColumn, err = t.columnForOption(t.options.NameColumn, OptionName)
		t.skipsNamelessRows = true
		return err
	}
	candidates, err := t.newNameSurvey()
	if err != nil {
		return err
	}
	// The values don't matter for a list like licet's own, which has an area column and only one candidate.
	if !t.hasNameAndArea() || len(t.filterColumns(column.mayHoldUserNames)) > 1 {
		survey.observers = append(survey.observers, candidates.observe)
	}
	survey.decisions = append(survey.decisions, func() (err error) {
		t.nameColumn, err = candidates.chooseColumn()
		// Active Directory's built-in and older accounts have no principal name (ann@example.org), so they fall back
		// to the short login (ann).
		if principalTitles[t.nameColumn.key] {
			t.fallbackNameColumn = t.firstColumn(shortLoginTitles)
		}
		// If a column of logins was preferred to the column "name", the list may have people without a login.
		t.skipsNamelessRows = candidates.columnCalledName != nil && t.nameColumn != candidates.columnCalledName.column
		return err
	})
	return nil
}

// directoryIDPattern matches a GUID, an Okta id or a Google id.
var directoryIDPattern = lazy.Regexp(
	`^(\{?[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}\}?|00u[[:alnum:]]{17}|\d{21})$`,
)

// planIDColumn chooses the column of permanent ids. A vague title such as "id" counts only if all values look like a
// directory's ids.
func (t *table) planIDColumn(survey *columnSurvey) (err error) {
	switch {
	case strings.EqualFold(t.options.IDColumn, noColumn): // the user has turned ids off
		return nil
	case t.options.IDColumn != "":
		t.idColumn, err = t.columnForOption(t.options.IDColumn, OptionID)
		return err
	}
	candidates := t.filterColumns(func(c column) bool { return possibleIDTitles[c.key] })
	t.idColumn = t.firstColumn(permanentIDTitles)
	if t.idColumn.wasFound() || len(candidates) == 0 {
		return nil
	}
	hasValue := make([]bool, len(candidates))
	hasOtherValue := make([]bool, len(candidates))
	survey.observers = append(survey.observers, func(r row) {
		for i, c := range candidates {
			if value := r.cell(c); value != "" && !hasOtherValue[i] {
				hasValue[i] = true
				hasOtherValue[i] = !directoryIDPattern().MatchString(value)
			}
		}
	})
	survey.decisions = append(survey.decisions, func() error {
		for i, c := range candidates {
			if hasValue[i] && !hasOtherValue[i] {
				t.idColumn = c
				return nil
			}
		}
		t.addNote("the column %v was ignored because its values don't look like directory ids: "+
			"if they never change, select it with %s", candidates[0], t.options.displayName(OptionID))
		return nil
	})
	return nil
}

// chooseArea decides where the accounts' area comes from: an option, a column, or the default.
func (t *table) chooseArea() (err error) {
	areas := t.columnsWithKey("area")
	switch {
	case t.options.namesOnly: // no area is needed
	case t.options.Area != "":
		t.commonArea = t.options.Area
		if len(areas) > 0 {
			t.addNote("the column %v was ignored because %s sets the area", areas[0], t.options.displayName(OptionArea))
		}
	case len(areas) == 0:
		t.commonArea, err = t.options.DefaultArea()
	case len(areas) > 1:
		err = faultf(t.line, "two columns of the header are called %v: remove one, or set the area with %s",
			areas[1], t.options.displayName(OptionArea))
	default:
		t.areaColumn = areas[0]
	}
	return err
}

// findClassColumn finds the column that distinguishes people from groups and computers in an export of Active
// Directory or Entra ID.
func (t *table) findClassColumn() column {
	found := slices.Concat(t.columnsWithKey("objectclass"), t.columnsWithKey("objecttype"),
		t.columnsWithKey("odatatype"), t.columnsWithKey("membertype"))
	// A column "Type" has the class only in an export of Active Directory's console, which has these titles.
	if t.hasKey("userlogonname") || t.hasKey("prewindows2000logonname") {
		found = append(found, t.columnsWithKey("type")...)
	}
	if len(found) == 0 {
		return column{}
	}
	return found[0]
}

// isNonPerson reports whether a row describes a group, a computer or a similar object.
func (t *table) isNonPerson(r row) bool {
	classes := r.cell(t.classColumn)
	// The class is the last word of values such as "top;group" and "#microsoft.graph.group".
	class := classes[strings.LastIndexAny(classes, ";.")+1:]
	return class != "" && len(class) <= maxTitleBytes && nonPersonClasses[titleKey(class)]
}

func (t *table) describeColumns() string {
	name := t.nameColumn.String()
	area := "area from " + t.areaColumn.String()
	state := "no states (all active)"
	id := "no permanent ids"
	if t.fallbackUsed {
		name += fmt.Sprintf(" (or %v where that is empty)", t.fallbackNameColumn)
	}
	if t.options.namesOnly {
		return "name from " + name
	}
	if t.commonArea != "" {
		area = "all in area " + t.commonArea
	}
	if len(t.stateColumns) > 0 {
		state = "state from " + joinWithAnd(t.stateColumns)
	}
	if t.idColumn.wasFound() {
		id = "permanent id from " + t.idColumn.String()
	}
	return fmt.Sprintf("name from %s, %s, %s, %s", name, area, state, id)
}
