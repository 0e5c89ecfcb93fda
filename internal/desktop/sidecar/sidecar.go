// Package sidecar offers a client.Roster or a client.Headcount over local HTTP, so that a web application in any
// language can use named users. It decides nothing itself. docs/reference/license-service.md describes its requests.
//
// With a roster, licet keeps the list of users. With a headcount, the application keeps the list, and reports only how
// many users are active in each area (class of users).
package sidecar

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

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
			lastCounts.raise(r.activeByArea)
			// Renew sends lastCounts to the cluster.
			if err := headcount.Renew(ctx); err != nil {
				return nil, err
			}
			// Add normally calls a function that creates the user. Here the application does that after the response,
			// and the cluster holds the license for a minute meanwhile.
			createNothing := func() error { return nil }
			return allowed, headcount.Add(ctx, r.area, createNothing)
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
