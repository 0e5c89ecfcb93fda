package main

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/internal/testsupport/manual"
)

func TestManualRoutes(t *testing.T) {
	var document object
	if err := decodeFile(os.DirFS(".."), "openapi.yaml", &document); err != nil {
		t.Fatal(err)
	}
	page := routePage{document: document, schemas: schemaPage{source: mustLoad(t), file: "http-schemas.md"}}
	manual.CheckSections(t, "reference/http-api.md", map[string]string{
		"conventions": text(at(document, "info"), "description"),
		"parameters":  page.commonParameters(),
		"errors":      "Most requests can fail with " + codeList(page.commonErrors()) + ".",
		"routes":      page.routes(),
	})
}

func TestManualSchemas(t *testing.T) {
	page := schemaPage{source: mustLoad(t)}
	var names []string
	for _, e := range page.source.Schemas {
		names = append(names, as[string](e.Key))
	}
	slices.Sort(names)
	var all strings.Builder
	for _, name := range names {
		fmt.Fprintf(&all, "## %s\n\n%s\n", name, page.schema(name))
	}
	manual.CheckSections(t, "reference/http-schemas.md", map[string]string{"schemas": all.String()})
}

func TestManualPoolFile(t *testing.T) {
	page := schemaPage{source: mustLoad(t), file: "http-schemas.md", headings: map[string]string{
		"PoolProduct": "product", "Restriction": "restriction", "Reservation": "reservation",
		"SeatLimit": "limit", "OwnSeat": "resource", "Guests": "guests",
	}}
	sections := map[string]string{"pool": withoutRules(page.fields("PoolDefinition"))}
	for name, heading := range page.headings {
		sections[heading] = withoutRules(page.schema(name))
	}
	manual.CheckSections(t, "reference/pool-file.md", sections)
}

func TestManualSettings(t *testing.T) {
	page := schemaPage{source: mustLoad(t), file: "http-schemas.md"}
	fields := withoutRules(page.fields("SettingsChange"))
	manual.CheckSections(t, "reference/settings.md", map[string]string{"settings": fields})
}

var ruleCitation = regexp.MustCompile(` \(rules? [A-Z]\d+[^)]*\)`)

// withoutRules removes the numbers of rules, which mean nothing to the readers of a page for users.
func withoutRules(section string) string { return ruleCitation.ReplaceAllString(section, "") }

// The page describes the errors that don't come from package fsm by hand, because their messages are not in a table.
func TestEveryErrorCodeIsDocumented(t *testing.T) {
	page := manual.Read(t, "reference/errors.md")
	for code, status := range mustLoad(t).statusByCode() {
		if !strings.Contains(page, fmt.Sprintf("\n| `%s` | %d |", code, status)) {
			t.Errorf("the page lacks the code %s with status %d", code, status)
		}
	}
}

func mustLoad(t *testing.T) *source {
	t.Helper()
	all, err := loadSources(os.DirFS("."))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// at returns the mapping at the end of a path of keys.
func at(o object, keys ...string) object {
	for _, key := range keys {
		o = as[object](get(o, key))
	}
	return o
}

func text(o object, key string) string { return strings.TrimSpace(as[string](get(o, key))) }

func codeList[T any](values []T) string {
	var quoted []string
	for _, value := range values {
		quoted = append(quoted, fmt.Sprintf("`%v`", value))
	}
	return strings.Join(quoted, ", ")
}

// schemaPage describes schemas. It reads their sources, because the OpenAPI document has no place for the
// description of a property that refers to another schema.
type schemaPage struct {
	source *source
	// file is the page that has all schemas; it is empty on that page. headings are the schemas on this page.
	file     string
	headings map[string]string
}

func (p schemaPage) schema(name string) string {
	schema := at(p.source.Schemas, name)
	about := manual.Text(text(schema, "description")) + "\n\n"
	if get(schema, "properties") == nil {
		return strings.TrimLeft(about, "\n") + "Type: " + p.typeOf(schema) + "\n"
	}
	return strings.TrimLeft(about, "\n") + p.fields(name)
}

func (p schemaPage) fields(name string) string {
	return manual.Table("Field", "Type", "Description") + p.rows("", at(p.source.Schemas, name))
}

// rows lists the properties of a schema, and those of the unnamed objects in it.
func (p schemaPage) rows(prefix string, schema object) (rows string) {
	for _, e := range at(schema, "properties") {
		name, property := prefix+as[string](e.Key), as[object](e.Value)
		kind := p.typeOf(e.Value)
		if slices.Contains(as[[]any](get(schema, "required")), e.Key) {
			kind += ", required"
		}
		rows += manual.Row("`"+name+"`", kind, text(property, "description"))
		rows += p.rows(name+".", property) + p.rows(name+"[].", at(property, "items"))
	}
	return rows
}

func (p schemaPage) typeOf(short any) string {
	name, schema := p.source.resolveReference(short)
	if ref := text(schema, "$ref"); ref != "" {
		name, schema = p.source.resolveReference(path.Base(ref))
	}
	switch {
	case p.headings[name] != "":
		return fmt.Sprintf("[%[1]s](#%[1]s)", p.headings[name])
	case name == "Code":
		return "[error code](errors.md)"
	case name != "" && get(schema, "properties") != nil:
		return fmt.Sprintf("[%s](%s#%s)", name, p.file, strings.ToLower(name))
	case get(schema, "enum") != nil:
		return "one of " + codeList(as[[]any](get(schema, "enum")))
	case get(schema, "items") != nil:
		return "list of " + p.typeOf(get(schema, "items"))
	case get(schema, "properties") == nil && get(schema, "additionalProperties") != nil:
		return "map of " + p.typeOf(get(schema, "additionalProperties"))
	case get(schema, "minimum") != nil && get(schema, "maximum") != nil:
		return fmt.Sprintf("%s, %v to %v", get(schema, "type"), get(schema, "minimum"), get(schema, "maximum"))
	case get(schema, "format") == "date-time":
		return "time"
	case get(schema, "properties") != nil:
		return "object"
	}
	return cmp.Or(text(schema, "type"), "any")
}

// routePage describes the operations of the OpenAPI document.
type routePage struct {
	document object
	schemas  schemaPage
}

type operation struct {
	title string
	object
}

func (p routePage) operations() (all []operation) {
	for _, route := range at(p.document, "paths") {
		for _, method := range as[object](route.Value) {
			title := strings.ToUpper(as[string](method.Key)) + " " + as[string](route.Key)
			all = append(all, operation{title, as[object](method.Value)})
		}
	}
	return all
}

func (p routePage) routes() string {
	var page strings.Builder
	common := p.commonErrors()
	for _, tag := range as[[]any](get(p.document, "tags")) {
		name := text(as[object](tag), "name")
		fmt.Fprintf(&page, "## %s\n\n%s\n\n", strings.ToUpper(name[:1])+name[1:], text(as[object](tag), "description"))
		for _, op := range p.operations() {
			if slices.Contains(as[[]any](get(op.object, "tags")), any(name)) {
				page.WriteString(p.route(op, common))
			}
		}
	}
	return page.String()
}

func (p routePage) route(op operation, commonErrors []string) string {
	about := strings.TrimSpace(text(op.object, "summary") + " " + text(op.object, "description"))
	page := fmt.Sprintf("### %s\n\n%s\n\n", op.title, manual.Text(about))
	var rows string
	var common []string
	for _, listed := range as[[]any](get(op.object, "parameters")) {
		parameter := p.resolve(listed)
		if p.isCommon(refName(listed)) {
			common = append(common, text(parameter, "name"))
		} else {
			rows += p.parameterRow(parameter)
		}
	}
	if rows != "" {
		page += manual.Table("Parameter", "In", "Type", "Description") + rows + "\n"
	}
	if common != nil {
		page += "- [Common parameters](#common-parameters): " + codeList(common) + "\n"
	}
	if body := p.content(at(op.object, "requestBody")); body != "" {
		page += "- Request body: " + body + "\n"
	}
	for _, e := range at(op.object, "responses") {
		if response := as[object](e.Value); get(response, "$ref") == nil {
			about := strings.Join(strings.Fields(text(response, "description")+" "+p.content(response)), " ")
			page += fmt.Sprintf("- Response %s: %s\n", e.Key, manual.Text(about))
		}
	}
	own := slices.DeleteFunc(errorsOf(op), func(code string) bool { return slices.Contains(commonErrors, code) })
	if len(own) > 0 {
		page += "- [Errors](errors.md): " + codeList(own) + "\n"
	}
	return page + "\n"
}

func (p routePage) content(body object) string {
	var forms []string
	for _, e := range at(body, "content") {
		form := p.schemas.typeOf(get(as[object](e.Value), "schema"))
		if e.Key != "application/json" {
			form += fmt.Sprintf(" as `%s`", e.Key)
		}
		forms = append(forms, form)
	}
	return strings.Join(forms, ", or ")
}

// refName returns the name of the component to which a value refers, or ".".
func refName(value any) string { return path.Base(text(as[object](value), "$ref")) }

func (p routePage) resolve(listed any) object {
	if shared := at(p.document, "components", "parameters", refName(listed)); shared != nil {
		return shared
	}
	return as[object](listed)
}

// isCommon reports whether so many operations have a parameter that the page describes it only once.
func (p routePage) isCommon(component string) bool {
	parameter, uses := at(p.document, "components", "parameters", component), 0
	for _, op := range p.operations() {
		for _, listed := range as[[]any](get(op.object, "parameters")) {
			if refName(listed) == component {
				uses++
			}
		}
	}
	return parameter != nil && get(parameter, "in") != "path" && uses >= 5
}

func (p routePage) parameterRow(parameter object) string {
	kind := p.schemas.typeOf(get(parameter, "schema"))
	if as[bool](get(parameter, "required")) && get(parameter, "in") != "path" {
		kind += ", required"
	}
	return manual.Row("`"+text(parameter, "name")+"`", text(parameter, "in"), kind, text(parameter, "description"))
}

func (p routePage) commonParameters() string {
	table := manual.Table("Parameter", "In", "Type", "Description")
	for _, e := range at(p.document, "components", "parameters") {
		if p.isCommon(as[string](e.Key)) {
			table += p.parameterRow(as[object](e.Value))
		}
	}
	return table
}

func errorsOf(op operation) (codes []string) {
	for _, status := range at(op.object, "x-problems") {
		for _, code := range as[[]any](status.Value) {
			codes = append(codes, as[string](code))
		}
	}
	return codes
}

// commonErrors are the codes that over a third of the operations have.
func (p routePage) commonErrors() (common []string) {
	all, counts := p.operations(), map[string]int{}
	for _, op := range all {
		for _, code := range errorsOf(op) {
			counts[code]++
		}
	}
	for code, n := range counts {
		if n > len(all)/3 {
			common = append(common, code)
		}
	}
	slices.Sort(common)
	return common
}
