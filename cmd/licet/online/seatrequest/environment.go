package seatrequest

import (
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
)

// WithLease returns environ with the variables that describe a lease. With the prefix LICET_, LICET_VALUE_* has the
// custom values from the contract (rule C8), and LICET_SEAT* describes the granted shared resources, such as test rigs
// (rule V5). A lease without shared resources leaves LICET_SEAT* as an outer `licet run` has set it.
func WithLease(environ []string, prefix string, lease apiv1.Lease) []string {
	environ = WithoutVariables(environ, prefix+"VALUE_")
	if lease.Values != nil {
		environ = withValues(environ, prefix+"VALUE_", *lease.Values)
	}
	if lease.SeatNumbers == nil {
		return environ
	}
	environ = WithoutVariables(environ, prefix+"SEAT=", prefix+"SEAT_NAME=", prefix+"SEAT_VALUE_")
	environ = append(environ, prefix+"SEAT="+noun.SeatNumbers(lease), prefix+"SEAT_NAME="+noun.SeatNames(lease))
	if lease.OwnSeats == nil {
		return environ
	}
	return withValues(environ, prefix+"SEAT_VALUE_", seatValues(*lease.OwnSeats))
}

// seatValues merges the values of several seats, so that each value has one line per seat. Lines are the separator
// because a value may contain commas.
func seatValues(seats []apiv1.LentSeat) map[string]string {
	lines := map[string][]string{}
	for i, seat := range seats {
		for name, value := range seat.Values {
			name = strings.ToUpper(name)
			if lines[name] == nil {
				lines[name] = make([]string, len(seats))
			}
			lines[name][i] = value
		}
	}
	values := map[string]string{}
	for name, perSeat := range lines {
		values[name] = strings.Join(perSeat, "\n")
	}
	return values
}

func withValues(environ []string, prefix string, values map[string]string) []string {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		environ = append(environ, prefix+strings.ToUpper(name)+"="+values[name])
	}
	return environ
}

// WithoutVariables removes the variables that begin with one of the prefixes.
func WithoutVariables(environ []string, prefixes ...string) []string {
	return slices.DeleteFunc(environ, func(x string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(x, prefix) })
	})
}
