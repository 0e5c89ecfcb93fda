package api

import (
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// pathChecks has the checks of path parameters, by the path up to the parameter. A route runs them
// before its handler, so the handler can use the values as they are.
//
// Handlers check the remaining parameters themselves. They report some of them together with the
// faults of the query or the body. The ids of leases and tickets are on the hot path, where parsePathID
// parses them only once.
var pathChecks = map[string]request.Check{
	"/v1/audit/{seq}":                                  request.NumberUpTo(request.MaxID),
	"/v1/cluster/members/{id}":                         request.CheckNodeID,
	"/v1/cluster/signing-key/{key}":                    signed.CheckKeyID,
	"/v1/contracts/{id}":                               request.WithClippedError(signed.CheckContractName),
	"/v1/customers/{customer}":                         request.WithClippedError(plain.CheckLine),
	"/v1/deliveries/{delivery}":                        request.NumberUpTo(request.MaxID),
	"/v1/groups/{group}":                               request.CheckGroup,
	"/v1/instances/{serial}":                           request.NumberUpTo(request.MaxID),
	"/v1/instances/{serial}/accounts/{account}":        request.WithClippedError(checkAccountName),
	"/v1/instances/{serial}/stagings/{staging}":        request.WithClippedError(signed.CheckName),
	"/v1/instances/{serial}/stagings/{staging}/{part}": request.NumberUpTo(accounts.MaxParts),
	"/v1/pools/{pool}":                                 signed.CheckName,
	"/v1/requests/{request}":                           request.NumberUpTo(request.MaxID),
	"/v1/sites/{site}":                                 signed.CheckName,
	"/v1/tokens/{token}":                               request.NumberUpTo(request.MaxID),
	"/v1/vendors/{vendor}":                             request.WithClippedError(signed.CheckName),
	"/v1/webhooks/{webhook}":                           signed.CheckName,
}

// checkAccountName validates the name of an account as it was typed.
var checkAccountName = request.Normalised(accounts.CheckAccountName)

// routesWithOwnPathChecks lists the routes that skip pathChecks, because they report other faults first.
var routesWithOwnPathChecks = []string{"DELETE /v1/pools/{pool}", "POST /v1/instances/{serial}/logins"}

// withPathChecks returns a route's handler, preceded by the checks of its path from left to right.
func withPathChecks(rt *route) func(*service, *call) (*response, error) {
	handle := rt.handle
	if slices.Contains(routesWithOwnPathChecks, rt.name) {
		return handle
	}
	// Each check wraps the handler so far. Wrapping from right to left makes the leftmost check run first.
	segments := strings.Split(rt.path, "/")
	for i, segment := range slices.Backward(segments) {
		check := pathChecks[strings.Join(segments[:i+1], "/")]
		if check == nil {
			continue
		}
		name := strings.Trim(segment, "{}")
		next := handle
		handle = func(s *service, c *call) (*response, error) {
			if err := c.checkPathParam(name, check); err != nil {
				return nil, err
			}
			return next(s, c)
		}
	}
	return handle
}

// checkPathParam returns a bad_request problem if a path parameter fails its check.
func (c *call) checkPathParam(name string, check request.Check) error {
	if err := check(name, c.PathValue(name)); err != nil {
		return request.MalformedField(name, err.Error())
	}
	return nil
}

// pathNumber returns a numeric path parameter that is listed in pathChecks.
func (c *call) pathNumber(name string) uint64 {
	n, _ := strconv.ParseUint(c.PathValue(name), 10, 64) // the route has checked it
	return n
}

// parsePathID checks and returns a numeric path parameter that the route has not checked.
func parsePathID(c *call, name string) (uint64, error) {
	n, err := request.ParseUint(c.PathValue(name), 1, request.MaxID)
	if err != nil {
		return 0, request.MalformedField(name, name+": "+err.Error())
	}
	return n, nil
}
