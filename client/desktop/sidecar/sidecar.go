// Package sidecar offers a client.Roster or a client.Headcount over local HTTP, so that a web application in any
// language can use named users. It decides nothing itself. docs/applications.md describes its requests.
// It is not a stable API.
//
// With a roster, licet keeps the list of users. With a headcount, the application keeps the list, and reports only how
// many users are active in each area (class of users).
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
	"sync"
	"time"
	"unicode/utf8"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
)

// Service answers the requests of one installation. It is safe for concurrent use.
type Service struct {
	*client.Installation
	// Secret, if set, is the bearer token that every request must have.
	Secret     string
	operations map[string]operation
}

// operation handles one path. Its requests must have exactly the listed fields. If run returns an error, its other
// result is ignored.
type operation struct {
	fields []string
	run    func(context.Context, request) (any, error)
}

func newService(installation *client.Installation, operations map[string]operation) *Service {
	s := &Service{Installation: installation, operations: operations}
	operations[statusPath] = operation{nil, func(context.Context, request) (any, error) { return s.status(), nil }}
	operations["/v1/renew"] = operation{nil, func(ctx context.Context, _ request) (any, error) {
		err := installation.Renew(ctx)
		return s.status(), err
	}}
	return s
}

// OpenRoster starts a service for an application whose users licet keeps.
func OpenRoster(ctx context.Context, c *client.Client, o client.InstallationOptions) (*Service, error) {
	roster, err := c.OpenRoster(ctx, o)
	if err != nil {
		return nil, err
	}
	return newService(&roster.Installation, map[string]operation{
		"/v1/login": {[]string{"user"}, func(ctx context.Context, r request) (any, error) {
			area, err := roster.LogIn(ctx, r.user)
			return newLoginResponse(roster.Purchase(), area), err
		}},
		"/v1/add": {[]string{"area", "user"}, func(ctx context.Context, r request) (any, error) {
			return allowed, roster.Add(ctx, r.user, r.area)
		}},
		"/v1/remove": {[]string{"user"}, func(ctx context.Context, r request) (any, error) {
			return allowed, roster.Remove(ctx, r.user)
		}},
	}), nil
}

// result is the part that all responses have.
type result struct {
	Allowed bool   `json:"allowed"`
	Code    string `json:"code,omitempty"`
	Message string `json:"message,omitempty"`
	Next    string `json:"next,omitempty"`
}

var allowed = result{Allowed: true}

// loginResponse is the response to a login. Empty values are sent too, so applications needn't check for missing
// fields.
type loginResponse struct {
	result
	Area        string            `json:"area"`
	Application string            `json:"application"`
	Trial       bool              `json:"trial"`
	Values      map[string]string `json:"values"`
}

func newLoginResponse(p signed.Purchase, area string) loginResponse {
	l := loginResponse{allowed, area, p.Application, p.Trial, map[string]string{}}
	maps.Copy(l.Values, p.Values)
	return l
}

type statusResponse struct {
	loginResponse
	Serial       uint64                `json:"serial"`
	Expiry       time.Time             `json:"expiry"`
	OfflineUntil time.Time             `json:"offline_until"`
	Areas        map[string]areaStatus `json:"areas"`
	Problem      string                `json:"problem,omitempty"`
}

type areaStatus struct {
	signed.PermitArea
	Overdraft uint64 `json:"overdraft"`
}

func (s *Service) status() statusResponse {
	current := s.Status()
	out := statusResponse{
		loginResponse: newLoginResponse(s.Purchase(), ""),
		Serial:        current.Serial,
		Expiry:        current.Expiry,
		OfflineUntil:  current.Until,
		Areas:         map[string]areaStatus{},
	}
	out.result = result{
		Allowed: current.Denial == "",
		Code:    string(current.Denial),
		Message: strings.Join(current.Text, "\n"),
	}
	terms := cmp.Or(current.Terms, new(signed.PermitTerms))
	for name, area := range current.Areas {
		// The cluster's allocation includes the overdraft, whereas the response lists the two separately.
		area.Allocation -= terms.Overdraft[name]
		out.Areas[name] = areaStatus{area, terms.Overdraft[name]}
	}
	if current.Problem != nil {
		out.Problem = current.Problem.Error()
	}
	return out
}

// maxCountAge is how long the service passes on an application's counts. Older ones may be wrong, because a replica on
// another host can have changed the users.
const maxCountAge = time.Minute

// OpenHeadcount starts a service for an application that keeps its own users.
func OpenHeadcount(ctx context.Context, c *client.Client, o client.InstallationOptions) (*Service, error) {
	lastCounts := new(userCounts)
	headcount, err := c.OpenHeadcount(ctx, o, lastCounts.get)
	if err != nil {
		return nil, err
	}
	return newService(&headcount.Installation, map[string]operation{
		"/v1/login": {nil, func(context.Context, request) (any, error) {
			return newLoginResponse(headcount.Purchase(), ""), headcount.MayLogIn()
		}},
		"/v1/add": {[]string{"active", "area"}, func(ctx context.Context, r request) (any, error) {
			if err := checkAreas(r.activeByArea, headcount.Status().Areas); err != nil {
				return nil, err
			}
			lastCounts.raise(r.activeByArea) // Renew sends them to the cluster
			if err := headcount.Renew(ctx); err != nil {
				return nil, err
			}
			// Add normally calls a function that creates the user. Here the application does that after the response,
			// and the cluster holds the license for a minute meanwhile.
			return allowed, headcount.Add(ctx, r.area, func() error { return nil })
		}},
		"/v1/report": {[]string{"active"}, func(ctx context.Context, r request) (any, error) {
			if err := checkAreas(r.activeByArea, headcount.Status().Areas); err != nil {
				return nil, err
			}
			lastCounts.set(r.activeByArea)
			return allowed, headcount.Renew(ctx)
		}},
	}), nil
}

// checkAreas catches a misspelt area, which would report 0 users for the real one. It fails if the counts have an
// unknown area and also lack an allocated one. An unknown area alone is accepted: it may have just been bought, or have
// users without a license.
func checkAreas(active apiv1.Quantities, areas map[string]signed.PermitArea) error {
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(active)), func(name string) bool {
		_, known := areas[name]
		return known || active[name] == 0
	})
	if len(unknown) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(areas)) {
		if _, counted := active[name]; !counted && areas[name].Allocation > 0 {
			return &client.Error{
				Code:   apiv1.CodeBadRequest,
				Detail: fmt.Sprintf("The instance has no area %s, and its area %s has no count.", unknown[0], name),
				Next:   "Correct the spelling, or send a count for each of the instance's areas, even if it is 0.",
			}
		}
	}
	return nil
}

// userCounts are the numbers of active users that the application has last sent.
type userCounts struct {
	mu        sync.Mutex
	active    apiv1.Quantities
	updatedAt time.Time
}

func (c *userCounts) get(context.Context) (apiv1.Quantities, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.updatedAt) >= maxCountAge {
		return nil, client.ErrCountUnknown
	}
	return c.active, nil
}

func (c *userCounts) set(active apiv1.Quantities) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active = active
	c.updatedAt = time.Now()
}

// raise is like set, but keeps a recent count that is higher. For example, one worker of the application counts 9
// users, and another then adds and reports the 10th. If the late 9 replaced the 10, a used license would seem free.
func (c *userCounts) raise(active apiv1.Quantities) {
	c.mu.Lock()
	defer c.mu.Unlock()
	updated := time.Now()
	for area, n := range c.active {
		if n > active[area] && time.Since(c.updatedAt) < maxCountAge {
			active[area] = n
			updated = c.updatedAt // keeping a count must not extend its life
		}
	}
	c.active = active
	c.updatedAt = updated
}

const (
	statusPath = "/v1/status"
	// clusterTimeout is how long a request can wait for the cluster.
	clusterTimeout = 10 * time.Second
	maxBodyBytes   = 16 << 10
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

// request has the fields of a request's body.
type request struct {
	user, area   string
	activeByArea apiv1.Quantities
}

// readRequest reads a body with exactly these fields. Ignoring others would be unsafe. With --own-users, the service
// doesn't check individual users. If that flag was set by mistake, ignoring the field "user" would let anybody log in.
func readRequest(body io.Reader, fields []string) (r request, err error) {
	var given map[string]json.RawMessage // an empty body counts as an object without fields
	content, err := io.ReadAll(io.LimitReader(body, maxBodyBytes+1))
	switch {
	case len(content) > maxBodyBytes:
		return r, fmt.Errorf("the body is longer than %d bytes", maxBodyBytes)
	case len(content) > 0 && (!utf8.Valid(content) || json.Unmarshal(content, &given) != nil):
		return r, errors.New("the body is not a JSON object in UTF-8")
	case err != nil:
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
