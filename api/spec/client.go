package main

import (
	"errors"
	"fmt"
	"go/format"
	"maps"
	"slices"
	"strings"
)

// client generates the routes of package client, and the methods that only map to one.
func (s *source) client() ([]byte, error) {
	var constants, methods string
	for _, r := range s.Routes {
		// SCIM is for directories. Programs have the routes of accounts.
		if strings.Contains(r.Route, " /scim/") {
			continue
		}
		constants += fmt.Sprintf("route%s route = %q\n", initial(strings.ToUpper, r.OperationID), r.Route)
		if r.Client == "" {
			continue
		}
		method, err := s.method(r)
		if err != nil {
			return nil, fmt.Errorf("%s.yaml: %s: client: %w", r.tag, r.Route, err)
		}
		methods += method
	}
	return format.Source([]byte(generated + `package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

const (
` + constants + ")\n" + methods))
}

// method generates the method that r.Client describes.
func (s *source) method(r route) (string, error) {
	lines := strings.Split(strings.TrimSpace(r.Client), "\n")
	name, list, _ := strings.Cut(strings.TrimSuffix(lines[len(lines)-1], ")"), "(")
	comment := lines[:len(lines)-1]
	if len(comment) == 0 {
		comment = []string{"// " + name + " " + initial(strings.ToLower, r.Summary)}
	}
	own := strings.FieldsFunc(list, func(c rune) bool { return c == ',' })
	inPath := strings.Count(r.Route, "{")
	if len(own) < inPath || (len(own) > inPath) != (r.Body != nil) || len(r.Responses) == 0 {
		return "", errors.New("the parameters must be those of the path and then the body, and the route needs a response")
	}
	// paths has reported the faults of kinds.
	k, _ := s.resolve(r.Own)
	parameters := append([]string{"ctx context.Context"}, own...)
	verb := "change"
	first := "ctx"
	switch {
	case slices.Contains(k.Serve, "kind: read"):
		parameters = append(parameters, "options ...ReadOption")
		verb = "read"
		first = "options"
	case slices.Contains(k.Serve, "kind: write"):
		verb = "write"
	case strings.HasPrefix(r.Route, "GET "):
		verb, first = "read", "nil"
	}
	arguments := append([]string{first}, namesOf(own[:inPath])...)
	constant := "route" + initial(strings.ToUpper, r.OperationID)
	request := fmt.Sprintf("%s.%s(%s)", constant, verb, strings.Join(arguments, ", "))
	if r.Body != nil {
		request += ".with(" + bodyOf("apiv1."+as[string](r.Body.Content.Schema), own[inPath:]) + ")"
	}
	if slices.Contains(k.Parameters, any("OfCustomer")) {
		request += ".ofCustomer(ctx)"
	}
	answer := "struct{}"
	if schema := r.Responses[slices.Min(slices.Collect(maps.Keys(r.Responses)))].Content.Schema; schema != nil {
		answer = "apiv1." + as[string](schema)
	}
	return fmt.Sprintf("\n%s\nfunc (c *Client) %s(%s) (*Answer[%s], error) {\nreturn call[%[4]s](ctx, c, %s)\n}\n",
		strings.Join(comment, "\n"), name, strings.Join(parameters, ","), answer, request), nil
}

// bodyOf returns the expression for a body of a type: the one parameter that has the type, or else a
// literal with a field for each parameter.
func bodyOf(goType string, parameters []string) string {
	fields := namesOf(parameters)
	if strings.HasSuffix(parameters[0], " "+goType) {
		return fields[0]
	}
	for i, name := range fields {
		fields[i] = initial(strings.ToUpper, name) + ": " + name
	}
	return goType + "{" + strings.Join(fields, ", ") + "}"
}

func namesOf(parameters []string) (names []string) {
	for _, p := range parameters {
		name, _, _ := strings.Cut(strings.TrimSpace(p), " ")
		names = append(names, name)
	}
	return names
}

// initial changes the case of a text's first letter.
func initial(change func(string) string, text string) string {
	n := min(1, len(text))
	return change(text[:n]) + text[n:]
}
