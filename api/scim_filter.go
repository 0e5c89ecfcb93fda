package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/names"
)

const (
	// maxFilter is the longest filter or path of an attribute, in bytes: each account is held against it.
	maxFilter = 2048
	// maxFilterDepth bounds how deep parentheses nest.
	maxFilterDepth = 16
)

// userFilter says which accounts a query finds (RFC 7644, section 3.4.2.2).
type userFilter struct {
	match func(person) bool
	// equal has what single attributes of all that match are equal to, as the filter says it.
	equal map[string]string
}

// person is an account, with those of its e-mail addresses that are looked at.
type person struct {
	*fsm.Account
	emails []*fsmpb.Email
}

func personOf(a *fsm.Account) person { return person{a, a.Profile.GetEmails()} }

// among is the filter that one of the e-mail addresses that are chosen passes.
func (f userFilter) among(chosen *userFilter) userFilter {
	if chosen == nil {
		return f
	}
	equal := f.equal
	if equal == nil {
		equal = chosen.equal
	}
	return userFilter{equal: equal, match: func(x person) bool {
		return slices.ContainsFunc(x.emails, func(e *fsmpb.Email) bool {
			one := person{x.Account, []*fsmpb.Email{e}}
			return chosen.match(one) && f.match(one)
		})
	}}
}

// filterParser goes through the tokens of a filter.
type filterParser struct {
	rest  []string
	depth int
	// kind is the scimType of its errors, field what the text is called there.
	kind, field string
	// within is the attribute whose values are chosen, with a dot, while that is read.
	within string
}

func (p *filterParser) fault(format string, args ...any) error {
	return scimFault(p.kind, p.field+": "+format, args...)
}

// parsePath reads the path of a PATCH's operation: an attribute, and which of its values are chosen; nil if all are.
func parsePath(text string) (x attributeName, chosen *userFilter, err error) {
	p, err := newFilterParser("invalidPath", "path", text)
	if err != nil {
		return x, nil, err
	}
	x, chosen, err = p.attribute()
	if err == nil && len(p.rest) > 0 {
		err = p.unexpected("the end")
	}
	return x, chosen, err
}

func parseUserFilter(text string) (userFilter, error) {
	p, err := newFilterParser("invalidFilter", "filter", text)
	if err != nil {
		return userFilter{}, err
	}
	f, err := p.either()
	if err == nil && len(p.rest) > 0 {
		err = p.unexpected("the end")
	}
	return f, err
}

// newFilterParser splits a text into words, strings with their quotes, and brackets.
func newFilterParser(kind, field, text string) (*filterParser, error) {
	p := &filterParser{kind: kind, field: field}
	if len(text) > maxFilter {
		return nil, p.fault("%d bytes are more than %d", len(text), maxFilter)
	}
	for text = strings.TrimLeft(text, " "); text != ""; text = strings.TrimLeft(text, " ") {
		n := strings.IndexAny(text, ` "()[]`)
		switch {
		case n < 0:
			n = len(text)
		case n == 0 && text[0] == '"':
			if n = quoted(text); n == 0 {
				return nil, p.fault("a quotation mark is not closed: %.40q", text)
			}
		case n == 0:
			n = 1
		}
		p.rest, text = append(p.rest, text[:n]), text[n:]
	}
	return p, nil
}

// quoted is the length of the string that a text begins with, 0 if it does not end.
func quoted(text string) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return 0
}

// next is the next token, empty at the end. Words are compared in lower case.
func (p *filterParser) next() string {
	if len(p.rest) == 0 {
		return ""
	}
	return p.rest[0]
}

// takes goes on behind a token, if it is the next one.
func (p *filterParser) takes(token string) bool {
	if lowered(p.next()) != token {
		return false
	}
	p.rest = p.rest[1:]
	return true
}

func (p *filterParser) unexpected(wanted string) error {
	if len(p.rest) == 0 {
		return p.fault("it ends where %s is wanted", wanted)
	}
	return p.fault("%.40q stands where %s is wanted", p.rest[0], wanted)
}

func (p *filterParser) either() (userFilter, error) {
	f, err := p.both()
	for err == nil && p.takes("or") {
		var g userFilter
		g, err = p.both()
		a, b := f.match, g.match
		f = userFilter{match: func(x person) bool { return a(x) || b(x) }}
	}
	return f, err
}

func (p *filterParser) both() (userFilter, error) {
	f, err := p.term()
	for err == nil && p.takes("and") {
		var g userFilter
		g, err = p.term()
		a, b := f.match, g.match
		f.match = func(x person) bool { return a(x) && b(x) }
		equal := map[string]string{}
		maps.Copy(equal, g.equal)
		maps.Copy(equal, f.equal)
		f.equal = equal
	}
	return f, err
}

func (p *filterParser) term() (userFilter, error) {
	if p.depth++; p.depth > maxFilterDepth {
		return userFilter{}, p.fault("it nests deeper than %d levels", maxFilterDepth)
	}
	defer func() { p.depth-- }()
	not := p.takes("not")
	if !p.takes("(") {
		if not {
			return userFilter{}, p.unexpected("(")
		}
		return p.comparison()
	}
	f, err := p.either()
	if err == nil && !p.takes(")") {
		err = p.unexpected(")")
	}
	if match := f.match; not {
		f = userFilter{match: func(x person) bool { return !match(x) }}
	}
	return f, err
}

// attribute reads the name of one, and which of its values are meant, such as emails[type eq "work"].value; nil if all are.
func (p *filterParser) attribute() (x attributeName, chosen *userFilter, err error) {
	x, ok := parseAttribute(p.next())
	if !ok {
		return x, nil, p.unexpected("an attribute")
	}
	p.rest = p.rest[1:]
	x.name = p.within + x.name
	if p.within != "" || !p.takes("[") {
		return x, nil, nil
	}
	p.within = x.name + "."
	f, err := p.either()
	p.within = ""
	if err != nil {
		return x, nil, err
	}
	if !p.takes("]") {
		return x, nil, p.unexpected("]")
	}
	if part, dotted := strings.CutPrefix(p.next(), "."); dotted {
		sub, ok := parseAttribute(part)
		if !ok || sub.schema != "" {
			return x, nil, p.unexpected("a part of the attribute")
		}
		x.name += "." + sub.name
		p.rest = p.rest[1:]
	}
	return x, &f, nil
}

// comparison reads an attribute, an operator and a value. What accounts don't have matches nothing.
func (p *filterParser) comparison() (userFilter, error) {
	nobody := userFilter{match: func(person) bool { return false }}
	x, chosen, err := p.attribute()
	if err != nil {
		return nobody, err
	}
	kept, has := userAttributes[x.name]
	has = has && x.ours() && (chosen == nil || strings.HasPrefix(x.name, "emails"))
	there := nobody
	if has {
		there = userFilter{match: func(x person) bool { return len(kept.of(x)) > 0 }}.among(chosen)
	}
	if p.takes("pr") {
		return there, nil
	}
	word := lowered(p.next())
	if comparisons[word] == nil {
		if chosen != nil && (word == "" || slices.Contains([]string{"and", "or", ")", "]"}, word)) {
			return there, nil
		}
		return nobody, p.unexpected("an operator")
	}
	p.rest = p.rest[1:]
	value, err := p.value()
	if err != nil || !has {
		return nobody, err
	}
	f, err := p.compared(x.name, word, value)
	return f.among(chosen), err
}

// compared is the filter that compares an attribute that accounts have with a value.
func (p *filterParser) compared(name, operator string, value any) (userFilter, error) {
	kept, compare := userAttributes[name], comparisons[operator]
	want, fits, err := p.wanted(kept.form, operator, value)
	if err != nil || !fits {
		// A value of another type is never equal.
		return userFilter{match: func(person) bool { return operator == "ne" }}, err
	}
	if name == "username" && (operator == "eq" || operator == "ne") {
		want = lowered(names.Person(want))
	}
	f := userFilter{match: func(x person) bool {
		return slices.ContainsFunc(kept.of(x), func(got string) bool { return compare(got, want) })
	}}
	if operator == "eq" {
		f.equal = map[string]string{name: fmt.Sprint(value)}
	}
	return f, nil
}

// bareWord is a text that stands in a filter without its quotation marks, as in examples of Entra ID's documentation.
var bareWord = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@+-]*$`)

// value reads a value as JSON has it; true and false also in other cases.
func (p *filterParser) value() (any, error) {
	text := p.next()
	if text != "" && text[0] != '"' {
		text = lowered(text)
	}
	var value any
	switch err := json.Unmarshal([]byte(text), &value); {
	case err == nil:
	case bareWord.MatchString(p.next()):
		value = p.next()
	default:
		return nil, p.unexpected("a value")
	}
	p.rest = p.rest[1:]
	return value, nil
}

// wanted writes a value as the attribute's are, if it is of its type, and refuses operators that the type does not have.
func (p *filterParser) wanted(form valueForm, operator string, value any) (want string, fits bool, err error) {
	text, isText := value.(string)
	equality := operator == "eq" || operator == "ne"
	switch form {
	case anyCase:
		return lowered(text), isText, nil
	case exact:
		return text, isText, nil
	case boolean:
		is, ok := truth(value)
		if !equality {
			return "", false, p.fault("a boolean has no %s", operator)
		}
		return strconv.FormatBool(is), ok, nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || !equality && operator[0] != 'g' && operator[0] != 'l' {
		return "", false, p.fault("a time is compared with eq, ne, gt, ge, lt or le and one such as 2026-12-31T18:00:00Z")
	}
	return ordered(at), true, nil
}

// truth reads a boolean, which some providers send as a text.
func truth(value any) (is, ok bool) {
	switch x := value.(type) {
	case bool:
		return x, true
	case string:
		text := lowered(x)
		return text == "true", text == "true" || text == "false"
	}
	return false, false
}
