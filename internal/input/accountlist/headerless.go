package accountlist

import (
	"errors"
	"slices"
	"strings"
)

// readHeaderless reads a file without a header, which has one or more names or e-mail recipients on each line. When
// importing accounts (without the option namesOnly), it accepts only addresses. A file that was passed by mistake, such
// as one with a secret token, is then neither imported nor quoted in an error.
func (t *table) readHeaderless() (*List, error) {
	t.header = new(header)
	builder := &headerlessBuilder{listBuilder: listBuilder{table: t}}
	if err := t.eachNonEmptyRow(builder.addRow); err != nil {
		return nil, err
	}
	if t.options.namesOnly || len(builder.faults) > 0 {
		return builder.finish("")
	}
	if len(builder.accounts) == 0 {
		return nil, t.noHeaderErr
	}
	area, err := t.options.defaultArea()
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
	people, parseErr := Recipients(line)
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
	return b.addPeople(r, people)
}

// isNameColumnTitle reports whether a text is a title such as "name" or "mail".
func isNameColumnTitle(text string) bool {
	return parseHeader(row{cells: []string{text}}, Options{}) != nil
}

func (b *headerlessBuilder) addPeople(r row, people []string) error {
	for _, name := range people {
		if strings.Contains(name, " ") || isNameColumnTitle(name) {
			b.unlikelyLogins.add(r)
		}
		a := Account{Name: name, Line: r.line}
		if err := b.addAccount(r, a, b.checkName(a)); err != nil {
			return err
		}
	}
	return nil
}
