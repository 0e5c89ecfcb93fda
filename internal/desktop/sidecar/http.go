package sidecar

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// This file is the HTTP interface of the sidecar, a local service that a web application asks whether a user may log
// in. The service answers from a signed permit, which it renews at the license server (the cluster).

const (
	statusPath = "/v1/status"
	// clusterTimeout is how long a request can wait for the cluster.
	clusterTimeout = 10 * time.Second
	// maxBodyBytes is the size of the largest request, in bytes.
	maxBodyBytes = 16 << 10
)

// ServeHTTP authenticates an application's request, runs the operation for its path, and responds with JSON.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	code, body := s.respond(r)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // it fails only if the application has hung up
}

func (s *Service) respond(r *http.Request) (code int, body any) {
	op, known := s.operations[r.URL.Path]
	presented := []byte(r.Header.Get("Authorization"))
	readsStatus := r.Method == http.MethodGet && r.URL.Path == statusPath
	switch {
	case s.Secret != "" && subtle.ConstantTimeCompare(presented, []byte("Bearer "+s.Secret)) != 1:
		return http.StatusUnauthorized, rejection(apiv1.CodeUnauthorized, "The secret is missing or wrong.",
			"Send the content of --secret-file in the header `Authorization: Bearer SECRET`.")
	case !known:
		return http.StatusNotFound, rejection(apiv1.CodeRouteNotFound,
			fmt.Sprintf("There is no path %.80q.", r.URL.Path),
			"Use one of "+strings.Join(slices.Sorted(maps.Keys(s.operations)), ", ")+".")
	case r.Method != http.MethodPost && !readsStatus:
		return http.StatusMethodNotAllowed, rejection(apiv1.CodeMethodNotAllowed,
			fmt.Sprintf("%s doesn't accept %.20s.", r.URL.Path, r.Method), "Use POST.")
	}
	input, err := readRequest(r.Body, op.fields)
	if err != nil {
		return http.StatusBadRequest, rejection(apiv1.CodeBadRequest, fmt.Sprintf("The request is invalid: %v.", err),
			"Send a JSON object with these fields: "+cmp.Or(strings.Join(op.fields, ", "), "none")+".")
	}
	// The operation may renew the permit. Don't cancel it if the application hangs up, because the service would take
	// the failed renewal for an outage of the cluster.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), clusterTimeout)
	defer cancel()
	if body, err = op.run(ctx, input); err != nil {
		return s.errorResponse(err)
	}
	return http.StatusOK, body
}

func rejection(code apiv1.Code, message, next string) result {
	return result{Code: string(code), Message: message, Next: next}
}

// errorResponse converts an error into a status and a body. The status is never 200, so an application that checks only
// the status lets nobody in by mistake.
func (s *Service) errorResponse(err error) (int, result) {
	if denial, ok := errors.AsType[signed.Denial](err); ok {
		permit := s.Status().Permit
		return http.StatusForbidden, result{Code: string(denial), Message: permit.Explain(denial)}
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return http.StatusServiceUnavailable, rejection(apiv1.CodeNotReady,
			fmt.Sprintf("The license could not be renewed: %v.", err), "Try again, or tell your administrator.")
	}
	body := rejection(e.Code, e.Detail, e.Advice())
	rejectedByCluster := e.Status >= http.StatusBadRequest && e.Status < http.StatusInternalServerError
	switch {
	case e.Code == apiv1.CodeBadRequest:
		return http.StatusBadRequest, body
	case rejectedByCluster && e.Status != http.StatusTooManyRequests:
		return http.StatusForbidden, body
	}
	return http.StatusServiceUnavailable, body
}

// request has the fields of a request's body. activeByArea is the number of active users in each area, which is a
// category of users in the license.
type request struct {
	user, area   string
	activeByArea apiv1.Quantities
}

// readRequest reads a body with exactly these fields. Ignoring others would be unsafe. With --own-users, the service
// doesn't check individual users. If that flag was set by mistake, ignoring the field "user" would let anybody log in.
func readRequest(body io.Reader, fields []string) (r request, err error) {
	given, err := readObject(body)
	if err != nil {
		return r, err
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(fields, name) {
			return r, fmt.Errorf("the field %.80q is not expected", name)
		}
	}
	for _, name := range fields {
		if err := r.readField(name, given[name]); err != nil {
			return r, err
		}
	}
	needsAreaCount := r.activeByArea != nil && r.area != ""
	if _, counted := r.activeByArea[r.area]; needsAreaCount && !counted {
		// A misspelt area would report 0 users for the real one.
		return r, fmt.Errorf(`the field "active" has no count for the area %.80q`, r.area)
	}
	return r, nil
}

// readObject reads a body as a JSON object. An empty body counts as an object without fields.
func readObject(body io.Reader) (fields map[string]json.RawMessage, err error) {
	content, err := io.ReadAll(io.LimitReader(body, maxBodyBytes+1))
	switch {
	case len(content) > maxBodyBytes:
		return nil, fmt.Errorf("the body is longer than %d bytes", maxBodyBytes)
	case len(content) > 0 && (!utf8.Valid(content) || json.Unmarshal(content, &fields) != nil):
		return nil, errors.New("the body is not a JSON object in UTF-8")
	}
	return fields, err
}

func (r *request) readField(field string, value json.RawMessage) error {
	if value == nil || string(value) == "null" || string(value) == `""` {
		return fmt.Errorf("the field %q is missing", field)
	}
	if field == "active" {
		return r.readCounts(value)
	}
	textFields := map[string]*string{"user": &r.user, "area": &r.area}
	if json.Unmarshal(value, textFields[field]) != nil {
		return fmt.Errorf("the field %q is not a string", field)
	}
	return nil
}

// readCounts reads the field "active", such as {"editors": 12}. It rejects a count of null, because reading that as 0
// would free the area's licenses.
func (r *request) readCounts(value json.RawMessage) (err error) {
	invalid := fmt.Errorf(`the field "active" must give up to %d areas a whole number from 0 to %d`,
		signed.MaxAreas, signed.MaxQuantity)
	var given map[string]*uint64
	if json.Unmarshal(value, &given) != nil || len(given) > signed.MaxAreas {
		return invalid
	}
	r.activeByArea = apiv1.Quantities{}
	for area, n := range given {
		if n == nil || *n > signed.MaxQuantity {
			return invalid
		}
		r.activeByArea[area] = *n
		err = cmp.Or(err, signed.CheckName("active", area))
	}
	return err
}
