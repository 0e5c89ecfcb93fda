package flexnet

import (
	"strings"
)

// This file converts the lines of a FlexNet options file that say who may use or borrow a feature, such as "INCLUDE cad
// GROUP design". A feature is a product in licet. An entry is a user, group, host or network that an option applies to.

// accessLists has the entries of INCLUDE and EXCLUDE options, and their line numbers.
type accessLists struct{ include, exclude entrySet }

// restrictToIncluded records a line that closes access to everybody who is not in the include list. The line's number
// alone has that effect, even if the list stays empty.
func (a *accessLists) restrictToIncluded(line int) { a.include.lines = append(a.include.lines, line) }

// parseAccess parses INCLUDE and EXCLUDE: for a feature, for all features, and for borrowing.
func (c *converter) parseAccess(l optionLine) {
	rules := &c.globalRules
	convertible := true
	if namesFeature := len(l.words) == 4; namesFeature { // KEYWORD FEATURE TYPE NAME
		rules, convertible = c.findOrAddRules(l, l.words[1])
	}
	list := rules.accessList(l.keyword())
	list.lines = append(list.lines, l.number)
	if convertible {
		last := len(l.words) - 1
		kind := l.words[last-1]
		name := l.words[last]
		list.add(c.resolveEntries(l.number, kind, name))
	}
}

// accessList returns the list that an INCLUDE or EXCLUDE of any kind adds to.
func (rules *featureRules) accessList(keyword string) *entrySet {
	access := &rules.useAccess
	if strings.HasSuffix(keyword, "_BORROW") {
		access = &rules.borrowAccess
	}
	if strings.HasPrefix(keyword, "INCLUDE") {
		return &access.include
	}
	return &access.exclude
}

// restrictIfInclude restricts access if a malformed line is an INCLUDE of any kind. Dropping such a line could open the
// feature to everybody.
func (c *converter) restrictIfInclude(l optionLine, keyword string) {
	if keyword == "INCLUDEALL" {
		c.globalRules.useAccess.restrictToIncluded(l.number)
	} else if strings.HasPrefix(keyword, "INCLUDE") && len(l.words) > 1 {
		rules, _ := c.findOrAddRules(l, l.words[1])
		list := rules.accessList(keyword)
		list.lines = append(list.lines, l.number) // as in restrictToIncluded, for use or for borrowing
	}
}
