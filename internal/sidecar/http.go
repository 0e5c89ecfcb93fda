package sidecar

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

const (
	statusPath = "/v1/status"
	// clusterTimeout is how long a request can wait for the cluster.
	clusterTimeout = 10 * time.Second
)

func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	code, body := s.respond(r)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // it fails only if the application has hung up
}

func (s *Service) respond(r *http.Request) (code int, body any) {
	op, known := s.operations[r.URL.Path]
	presented := []byte(r.Header.Get("Authorization"))
	switch {
	case s.Secret != "" && subtle.ConstantTimeCompare(presented, []byte("Bearer "+s.Secret)) != 1:
		return http.StatusUnauthorized, rejection(apiv1.CodeUnauthorized, "The secret is missing or wrong.",
			"Send the content of --secret-file in the header `Authorization: Bearer SECRET`.")
	case !known:
		return http.StatusNotFound, rejection(apiv1.CodeRouteNotFound, fmt.Sprintf("There is no path %.80q.", r.URL.Path),
			"Use one of "+strings.Join(slices.Sorted(maps.Keys(s.operations)), ", ")+".")
	case r.Method != http.MethodPost && (r.Method != http.MethodGet || r.URL.Path != statusPath):
		return http.StatusMethodNotAllowed, rejection(apiv1.CodeMethodNotAllowed,
			fmt.Sprintf("%s doesn't accept %.20s.", r.URL.Path, r.Method), "Use POST.")
	}
	asked, err := readRequest(r.Body, op.fields)
	if err != nil {
		return http.StatusBadRequest, rejection(apiv1.CodeBadRequest, fmt.Sprintf("The request is invalid: %v.", err),
			"Send a body such as "+example(op.fields)+".")
	}
	// A worker that hangs up must not make a renewal fail, which would look like an outage.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), clusterTimeout)
	defer cancel()
	if body, err = op.run(ctx, asked); err != nil {
		return failure(err)
	}
	return http.StatusOK, body
}

func rejection(code apiv1.Code, message, next string) result {
	return result{Code: string(code), Message: message, Next: next}
}

// failure never returns status 200, so an application that checks only the status lets nobody in by mistake.
func failure(err error) (int, result) {
	if denial, ok := errors.AsType[signed.Denial](err); ok {
		return http.StatusForbidden, result{Code: string(denial), Message: denial.Error()}
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return http.StatusServiceUnavailable, rejection(apiv1.CodeNotReady,
			fmt.Sprintf("The license could not be renewed: %v.", err), "Try again, or tell your administrator.")
	}
	body := rejection(e.Code, e.Detail, e.Advice())
	switch {
	case e.Code == apiv1.CodeBadRequest:
		return http.StatusBadRequest, body
	case e.Status/100 == 4 && e.Status != http.StatusTooManyRequests:
		return http.StatusForbidden, body
	}
	return http.StatusServiceUnavailable, body
}
