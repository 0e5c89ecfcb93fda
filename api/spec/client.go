package main

import (
	"errors"
	"fmt"
	"go/format"
	"maps"
	"slices"
	"strings"
)

// generateClient generates the routes of package client, and a method for each route that has the key `client`.
func (s *source) generateClient() ([]byte, error) {
	var constants, methods string
	for _, r := range s.Routes {
		// The client has no SCIM routes. They are for identity providers, and programs use the account routes
		// instead.
		if strings.Contains(r.MethodAndPath, " /scim/") {
			continue
		}
		constants += fmt.Sprintf("route%s route = %q\n",
			mapFirstLetter(strings.ToUpper, r.OperationID), r.MethodAndPath)
		if r.ClientSignature == "" {
			continue
		}
		method, err := s.generateMethod(r)
		if err != nil {
			return nil, fmt.Errorf("%s.yaml: %s: client: %w", r.tag, r.MethodAndPath, err)
		}
		methods += method
	}
	return format.Source([]byte(generatedGoHeader + `package client

import (
	"context"

	"github.com/licet/licet/api/apiv1"
)

const (
` + constants + ")\n" + methods))
}

// generateMethod generates the method that r.ClientSignature describes.
func (s *source) generateMethod(r route) (string, error) {
	name, declared, comment := parseClientSignature(r)
	pathParams := strings.Count(r.MethodAndPath, "{")
	declaresBody := len(declared) > pathParams
	takesBody := r.Body != nil
	if len(declared) < pathParams || declaresBody != takesBody || len(r.Responses) == 0 {
		return "", errors.New("the parameters must be those of the path and then the body, and the route needs a response")
	}
	// A kind is a set of properties that routes share. buildPaths has already reported any error in the kinds.
	routeKind, _ := s.resolveKinds(r.OwnKind)
	parameters := append([]string{"ctx context.Context"}, declared...)
	// The generated method builds its request with the route's method read, write or change, as in
	// routeGetPool.read(options, name).
	builder := "change"
	firstArgument := "ctx"
	switch {
	case slices.Contains(routeKind.TableFields, "kind: read"):
		parameters = append(parameters, "options ...ReadOption")
		builder = "read"
		firstArgument = "options"
	case slices.Contains(routeKind.TableFields, "kind: write"):
		builder = "write"
	case strings.HasPrefix(r.MethodAndPath, "GET "):
		builder = "read"
		firstArgument = "nil" // the route takes no read options
	}
	arguments := append([]string{firstArgument}, parameterNames(declared[:pathParams])...)
	constant := "route" + mapFirstLetter(strings.ToUpper, r.OperationID)
	request := fmt.Sprintf("%s.%s(%s)", constant, builder, strings.Join(arguments, ", "))
	if r.Body != nil {
		request += ".with(" + bodyExpression("apiv1."+as[string](r.Body.Content.Schema), declared[pathParams:]) + ")"
	}
	if slices.Contains(routeKind.Parameters, any("OfCustomer")) {
		request += ".ofCustomer(ctx)"
	}
	resultType := clientResultType(r)
	return fmt.Sprintf("\n%s\nfunc (c *Client) %s(%s) (*Answer[%s], error) {\nreturn call[%[4]s](ctx, c, %s)\n}\n",
		strings.Join(comment, "\n"), name, strings.Join(parameters, ","), resultType, request), nil
}

// parseClientSignature splits r.ClientSignature into the method's name, its declared parameters and the lines of its
// comment.
func parseClientSignature(r route) (name string, declared, comment []string) {
	lines := strings.Split(strings.TrimSpace(r.ClientSignature), "\n")
	// The last line is a signature such as "GetPool(name string)". Any earlier lines are its comment.
	signature := lines[len(lines)-1]
	name, parameterList, _ := strings.Cut(strings.TrimSuffix(signature, ")"), "(")
	comment = lines[:len(lines)-1]
	if len(comment) == 0 {
		comment = []string{"// " + name + " " + mapFirstLetter(strings.ToLower, r.Summary)}
	}
	declared = strings.FieldsFunc(parameterList, func(c rune) bool { return c == ',' })
	return name, declared, comment
}

// clientResultType returns the Go type of a route's successful response, which is the one with the lowest status.
func clientResultType(r route) string {
	lowestStatus := slices.Min(slices.Collect(maps.Keys(r.Responses)))
	if schema := r.Responses[lowestStatus].Content.Schema; schema != nil {
		return "apiv1." + as[string](schema)
	}
	return "struct{}"
}

// bodyExpression returns the expression for a body of a type: the one parameter that has the type, or else a
// literal with a field for each parameter.
func bodyExpression(goType string, parameters []string) string {
	fields := parameterNames(parameters)
	if strings.HasSuffix(parameters[0], " "+goType) {
		return fields[0]
	}
	for i, name := range fields {
		fields[i] = mapFirstLetter(strings.ToUpper, name) + ": " + name
	}
	return goType + "{" + strings.Join(fields, ", ") + "}"
}

func parameterNames(parameters []string) (names []string) {
	for _, p := range parameters {
		name, _, _ := strings.Cut(strings.TrimSpace(p), " ")
		names = append(names, name)
	}
	return names
}

// mapFirstLetter changes the case of a text's first letter.
func mapFirstLetter(change func(string) string, text string) string {
	n := min(1, len(text))
	return change(text[:n]) + text[n:]
}
