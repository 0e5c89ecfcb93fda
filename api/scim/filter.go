package scim

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/lazy"
)

const (
	// maxFilterBytes limits the cost of a filter or attribute path, because a filter may run on every account.
	maxFilterBytes = 2048
	maxFilterDepth = 16
)

// filter selects the accounts that a query returns (RFC 7644, section 3.4.2.2).
type filter struct {
	match func(candidate) bool
	// requiredValues has the values that every match must have, by attribute. For `userName eq "ann"`, it maps
	// "username" to "ann". A search can then use an index, instead of calling match for every account.
	requiredValues map[string]string
}

// candidate is an account that a filter tests, with the e-mail addresses to consider.
type candidate struct {
	*accounts.Account
	enabled bool
	emails  []*fsmpb.Email
}

func candidateOf(a *accounts.Account, area string) candidate {
	return candidate{a, a.EnabledAt(area), a.Profile.GetEmails()}
}

// forAnyEmailMatching returns a filter that matches if one e-mail address passes both f and valueFilter. valueFilter is
// the part in square brackets, as in emails[type eq "work"].value eq "ann@example.com". It is nil if there is none.
func (f filter) forAnyEmailMatching(valueFilter *filter) filter {
	if valueFilter == nil {
		return f
	}
	// Both filters must match, so the required values of either one can be used for the index.
	required := f.requiredValues
	if required == nil {
		required = valueFilter.requiredValues
	}
	return filter{requiredValues: required, match: func(x candidate) bool {
		return slices.ContainsFunc(x.emails, func(e *fsmpb.Email) bool {
			withOneEmail := candidate{x.Account, x.enabled, []*fsmpb.Email{e}}
			return valueFilter.match(withOneEmail) && f.match(withOneEmail)
		})
	}}
}

// filterParser is a recursive descent parser for filters and paths.
type filterParser struct {
	tokens []string
	depth  int
	// errorType (a SCIM keyword) and inputName appear in the parser's errors.
	errorType, inputName string
	// attributePrefix is the prefix for attribute names inside square brackets, such as "emails.".
	attributePrefix string
}

func (p *filterParser) errorf(format string, args ...any) error {
	return malformedError(p.errorType, p.inputName+": "+format, args...)
}

// parseFilter parses a filter such as `userName eq "ann" and active eq true`.
func parseFilter(text string) (filter, error) {
	p, err := newFilterParser("invalidFilter", "filter", text)
	if err != nil {
		return filter{}, err
	}
	f, err := p.parseOr()
	if err == nil && len(p.tokens) > 0 {
		err = p.unexpectedToken("the end")
	}
	return f, err
}

// parsePath parses the path of a PATCH operation.
func parsePath(text string) (attribute attributeName, valueFilter *filter, err error) {
	p, err := newFilterParser("invalidPath", "path", text)
	if err != nil {
		return attribute, nil, err
	}
	attribute, valueFilter, err = p.parseAttributePath()
	if err == nil && len(p.tokens) > 0 {
		err = p.unexpectedToken("the end")
	}
	return attribute, valueFilter, err
}

// parseOr reads a whole filter. "and" binds more tightly than "or".
func (p *filterParser) parseOr() (filter, error) {
	result, err := p.parseAnd()
	for err == nil && p.accept("or") {
		var next filter
		next, err = p.parseAnd()
		left, right := result.match, next.match
		// Either side may match, so the result requires no particular values.
		result = filter{match: func(x candidate) bool { return left(x) || right(x) }}
	}
	return result, err
}

func (p *filterParser) parseAnd() (filter, error) {
	result, err := p.parseTerm()
	for err == nil && p.accept("and") {
		var next filter
		next, err = p.parseTerm()
		left, right := result.match, next.match
		result.match = func(x candidate) bool { return left(x) && right(x) }
		required := map[string]string{}
		maps.Copy(required, next.requiredValues)
		maps.Copy(required, result.requiredValues)
		result.requiredValues = required
	}
	return result, err
}

// parseTerm reads a comparison, or a filter in parentheses that may be negated.
func (p *filterParser) parseTerm() (filter, error) {
	p.depth++
	if p.depth > maxFilterDepth {
		return filter{}, p.errorf("it nests deeper than %d levels", maxFilterDepth)
	}
	defer func() { p.depth-- }()
	negated := p.accept("not")
	if !p.accept("(") {
		if negated {
			return filter{}, p.unexpectedToken("(")
		}
		return p.parseComparison()
	}
	f, err := p.parseOr()
	if err == nil && !p.accept(")") {
		err = p.unexpectedToken(")")
	}
	if negated {
		match := f.match
		f = filter{match: func(x candidate) bool { return !match(x) }}
	}
	return f, err
}

// parseAttributePath reads a path such as emails[type eq "work"].value. Without square brackets,
// valueFilter is nil.
func (p *filterParser) parseAttributePath() (attribute attributeName, valueFilter *filter, err error) {
	attribute, ok := parseAttribute(p.peek())
	if !ok {
		return attribute, nil, p.unexpectedToken("an attribute")
	}
	p.tokens = p.tokens[1:]
	attribute.name = p.attributePrefix + attribute.name
	insideBrackets := p.attributePrefix != "" // square brackets can't be nested
	if insideBrackets || !p.accept("[") {
		return attribute, nil, nil
	}
	p.attributePrefix = attribute.name + "."
	f, err := p.parseOr()
	p.attributePrefix = ""
	if err != nil {
		return attribute, nil, err
	}
	if !p.accept("]") {
		return attribute, nil, p.unexpectedToken("]")
	}
	if part, dotted := strings.CutPrefix(p.peek(), "."); dotted {
		sub, ok := parseAttribute(part)
		if !ok || sub.schema != "" {
			return attribute, nil, p.unexpectedToken("a sub-attribute")
		}
		attribute.name += "." + sub.name
		p.tokens = p.tokens[1:]
	}
	return attribute, &f, nil
}

// parseComparison reads an attribute, an operator and a value. An attribute that licet does not store matches nothing.
func (p *filterParser) parseComparison() (filter, error) {
	path, valueFilter, err := p.parseAttributePath()
	if err != nil {
		return matchNobody(), err
	}
	if p.accept("pr") { // the operator "present"
		return presenceFilter(path, valueFilter), nil
	}
	operator := plain.Lower(p.peek())
	if comparisons[operator] == nil {
		// A path such as emails[type eq "work"] needs no operator.
		endsTerm := operator == "" || slices.Contains([]string{"and", "or", ")", "]"}, operator)
		if valueFilter != nil && endsTerm {
			return presenceFilter(path, valueFilter), nil
		}
		return matchNobody(), p.unexpectedToken("an operator")
	}
	p.tokens = p.tokens[1:]
	value, err := p.parseValue()
	if err != nil || !isStoredPath(path, valueFilter) {
		return matchNobody(), err
	}
	f, err := p.compare(path.name, operator, value)
	return f.forAnyEmailMatching(valueFilter), err
}

func matchNobody() filter { return filter{match: func(candidate) bool { return false }} }

// isStoredPath reports whether a path refers to something that licet stores about a user.
func isStoredPath(path attributeName, valueFilter *filter) bool {
	_, known := userAttributes[path.name]
	// Only e-mail addresses can have a filter in square brackets.
	filterFits := valueFilter == nil || strings.HasPrefix(path.name, "emails")
	return known && path.inUserSchema() && filterFits
}

// presenceFilter matches the accounts that have any value at a path.
func presenceFilter(path attributeName, valueFilter *filter) filter {
	if !isStoredPath(path, valueFilter) {
		return matchNobody()
	}
	attribute := userAttributes[path.name]
	hasValue := filter{match: func(user candidate) bool { return len(attribute.values(user)) > 0 }}
	return hasValue.forAnyEmailMatching(valueFilter)
}

// compare returns the filter that compares a stored attribute with a value.
func (p *filterParser) compare(name, operator string, value any) (filter, error) {
	attribute := userAttributes[name]
	comparison := comparisons[operator]
	want, fitsKind, err := p.normalise(attribute.kind, operator, value)
	if err != nil || !fitsKind {
		// A value of another type is never equal, so "ne" matches everybody, and the other operators match nobody.
		return filter{match: func(candidate) bool { return operator == "ne" }}, err
	}
	if name == "username" && (operator == "eq" || operator == "ne") {
		// The value is a whole user name, so bring it into the form in which names are stored.
		want = plain.Lower(names.Person(want))
	}
	f := filter{match: func(x candidate) bool {
		return slices.ContainsFunc(attribute.values(x), func(got string) bool { return comparison(got, want) })
	}}
	if operator == "eq" {
		f.requiredValues = map[string]string{name: fmt.Sprint(value)}
	}
	return f, nil
}

// bareWord matches an unquoted string. The examples in Entra ID's documentation use these.
var bareWord = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._@+-]*$`)

// parseValue reads a JSON value or a bare word. true and false are case-insensitive.
func (p *filterParser) parseValue() (any, error) {
	text := p.peek()
	if text != "" && text[0] != '"' {
		text = plain.Lower(text)
	}
	var value any
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		if !bareWord().MatchString(p.peek()) {
			return nil, p.unexpectedToken("a value")
		}
		value = p.peek()
	}
	p.tokens = p.tokens[1:]
	return value, nil
}

// normalise converts a filter's value to a string that can be compared with an attribute of the given kind. fitsKind is
// false if the value is of another kind, such as a number for a name. An unsuitable operator is an error.
func (p *filterParser) normalise(kind valueType, operator string, value any) (want string, fitsKind bool, err error) {
	text, isText := value.(string)
	switch kind {
	case caseInsensitiveText:
		return plain.Lower(text), isText, nil
	case caseSensitiveText:
		return text, isText, nil
	case boolean:
		result, ok := parseBool(value)
		if operator != "eq" && operator != "ne" {
			return "", false, p.errorf("a boolean can't be compared with %s", operator)
		}
		return strconv.FormatBool(result), ok, nil
	}
	// The remaining type is dateTime.
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || !slices.Contains([]string{"eq", "ne", "gt", "ge", "lt", "le"}, operator) {
		return "", false, p.errorf("a time must be compared using eq, ne, gt, ge, lt or le, with a value such as " +
			"2026-12-31T18:00:00Z")
	}
	return sortableTime(at), true, nil
}

// firstToken matches a quoted string, a bracket or a word.
var firstToken = lazy.Regexp(`(?s)^(?:"(?:[^"\\]|\\.)*"|[()\[\]]|[^ "()\[\]]+)`)

// newFilterParser splits text into tokens.
func newFilterParser(scimType, field, text string) (*filterParser, error) {
	p := &filterParser{errorType: scimType, inputName: field}
	if len(text) > maxFilterBytes {
		return nil, p.errorf("%d bytes exceed the limit of %d", len(text), maxFilterBytes)
	}
	for text = strings.TrimLeft(text, " "); text != ""; text = strings.TrimLeft(text, " ") {
		token := firstToken().FindString(text)
		if token == "" {
			return nil, p.errorf("a quotation mark is not closed: %.40q", text)
		}
		p.tokens = append(p.tokens, token)
		text = text[len(token):]
	}
	return p, nil
}

// peek returns the next token, or "" at the end.
func (p *filterParser) peek() string {
	if len(p.tokens) == 0 {
		return ""
	}
	return p.tokens[0]
}

// accept consumes the next token if it is this one, in upper or lower case.
func (p *filterParser) accept(token string) bool {
	if plain.Lower(p.peek()) != token {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *filterParser) unexpectedToken(wanted string) error {
	if len(p.tokens) == 0 {
		return p.errorf("it ends where %s is expected", wanted)
	}
	return p.errorf("found %.40q where %s is expected", p.tokens[0], wanted)
}
