package api

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// textCheck validates a text. Its error begins with the name of the field.
type textCheck = func(field, text string) error

// pathChecks has the checks of path parameters, by the path up to the parameter. A route runs them
// before its handler, so the handler can use the values as they are.
//
// Handlers check the remaining parameters themselves. They report some of them together with the
// faults of the query or the body. The ids of leases and tickets are on the hot path, where pathID
// parses them only once.
var pathChecks = map[string]textCheck{
	"/v1/audit/{seq}":                                  checkNumber(maxSerial),
	"/v1/cluster/members/{id}":                         checkNodeID,
	"/v1/cluster/signing-key/{key}":                    signed.CheckKeyID,
	"/v1/contracts/{id}":                               clipError(signed.CheckContractName),
	"/v1/customers/{customer}":                         clipError(plain.CheckLine),
	"/v1/deliveries/{delivery}":                        checkNumber(maxSerial),
	"/v1/groups/{group}":                               checkGroup,
	"/v1/instances/{serial}":                           checkNumber(maxSerial),
	"/v1/instances/{serial}/accounts/{account}":        clipError(typed(accounts.CheckAccountName)),
	"/v1/instances/{serial}/stagings/{staging}":        clipError(signed.CheckName),
	"/v1/instances/{serial}/stagings/{staging}/{part}": checkNumber(accounts.MaxParts),
	"/v1/pools/{pool}":                                 signed.CheckName,
	"/v1/requests/{request}":                           checkNumber(maxSerial),
	"/v1/sites/{site}":                                 signed.CheckName,
	"/v1/tokens/{token}":                               checkNumber(maxSerial),
	"/v1/vendors/{vendor}":                             clipError(signed.CheckName),
	"/v1/webhooks/{webhook}":                           signed.CheckName,
}

// checksOwnPath lists the routes that skip pathChecks, because they report other faults first.
var checksOwnPath = []string{"DELETE /v1/pools/{pool}", "POST /v1/instances/{serial}/logins"}

// withPathChecks returns a route's handler, preceded by the checks of its path from left to right.
func withPathChecks(rt *route) func(*service, *call) (*answer, error) {
	handle := rt.handle
	if slices.Contains(checksOwnPath, rt.name) {
		return handle
	}
	// The check that is added last runs first.
	segments := strings.Split(rt.path, "/")
	for i, segment := range slices.Backward(segments) {
		check := pathChecks[strings.Join(segments[:i+1], "/")]
		if check == nil {
			continue
		}
		name := strings.Trim(segment, "{}")
		next := handle
		handle = func(s *service, c *call) (*answer, error) {
			if err := c.checkPath(name, check); err != nil {
				return nil, err
			}
			return next(s, c)
		}
	}
	return handle
}

// checkPath returns a bad_request problem if a path parameter fails its check.
func (c *call) checkPath(name string, check textCheck) error {
	if err := check(name, c.PathValue(name)); err != nil {
		return malformedField(name, err.Error())
	}
	return nil
}

// checkNumber returns a check for a whole number from 1 to most.
func checkNumber(most uint64) textCheck {
	return func(field, text string) error {
		if _, err := parseWhole(text, 1, most); err != nil {
			return errors.New(field + ": " + err.Error())
		}
		return nil
	}
}

// clipError shortens the error of a check that may quote a long input.
func clipError(check textCheck) textCheck {
	return func(field, text string) error {
		if err := check(field, text); err != nil {
			return errors.New(clipped(err))
		}
		return nil
	}
}

// pathNumber returns a numeric path parameter that is listed in pathChecks.
func (c *call) pathNumber(name string) uint64 {
	n, _ := strconv.ParseUint(c.PathValue(name), 10, 64) // the route has checked it
	return n
}

// pathID checks and returns a numeric path parameter that the route has not checked.
func pathID(c *call, name string) (uint64, error) {
	n, err := parseWhole(c.PathValue(name), 1, maxSerial)
	if err != nil {
		return 0, malformedField(name, name+": "+err.Error())
	}
	return n, nil
}
