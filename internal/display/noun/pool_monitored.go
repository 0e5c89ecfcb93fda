package noun

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// A monitored pool mirrors one feature of a FlexNet or RLM license server, and has the field Watch. A
// server can have hundreds of such pools, so each warning covers all of them at once.

// warnAfterExpiry is for how long licenses that have expired get a warning.
const warnAfterExpiry = 30 * 24 * time.Hour

// IsMonitored reports whether a pool is active and mirrors a feature that the operator hasn't chosen to
// ignore.
func IsMonitored(x apiv1.Pool) bool {
	return x.Watch != nil && !x.Watch.Ignored && x.State == apiv1.PoolStateActive
}

// StaleServerWarnings has one warning for each monitored server that has stale pools (rule O5).
func StaleServerWarnings(pools []apiv1.Pool) (list []Warning) {
	stale := map[string][]string{}
	for _, x := range pools {
		if IsMonitored(x) && x.Watch.Stale {
			stale[x.Watch.Server] = append(stale[x.Watch.Server], x.Definition.Name)
		}
	}
	for _, server := range sortedKeys(stale) {
		list = append(list, Warning{
			fmt.Sprintf("monitored server %s has %s, where jobs get no seats: %s",
				server, humanize.Plural(len(stale[server]), "stale pool"), humanize.AbbreviateList(stale[server])),
			"Check the monitored server and the job that reports its status. " +
				"If the server no longer has a feature, delete that feature's pool.",
		})
	}
	return list
}

// LicenseExpiryWarnings has one warning for each date on which licenses of a monitored server expire soon, or have just
// expired (rule O9).
func LicenseExpiryWarnings(pools []apiv1.Pool, now time.Time) (list []Warning) {
	type expiry struct {
		server string
		ends   time.Time
	}
	var expiries []expiry
	poolsByExpiry := map[expiry][]string{}
	for _, x := range pools {
		if !IsMonitored(x) {
			continue
		}
		for _, date := range expiriesOf(x.Watch) {
			key := expiry{x.Watch.Server, date.Ends.UTC()}
			if left := date.Ends.Sub(now); left > WarnAhead || left < -warnAfterExpiry {
				continue
			}
			if poolsByExpiry[key] == nil {
				expiries = append(expiries, key)
			}
			poolsByExpiry[key] = append(poolsByExpiry[key], x.Definition.Name)
		}
	}
	slices.SortStableFunc(expiries, func(a, b expiry) int { return a.ends.Compare(b.ends) })
	for _, x := range expiries {
		verb := "were"
		if x.ends.After(now) {
			verb = "are"
		}
		list = append(list, Warning{
			fmt.Sprintf("licenses of monitored server %s %s valid only until %s: %s",
				x.server, verb, humanize.LastDay(x.ends), humanize.AbbreviateList(poolsByExpiry[x])),
			"Ask the vendor for a new license file, and install it on that server.",
		})
	}
	return list
}

// LicenseExpiries says until when a monitored pool's licenses are valid, such as "4 seats until 31 Dec 2026".
func LicenseExpiries(x *apiv1.Watch) (list []string) {
	for _, date := range expiriesOf(x) {
		seats := countIfAny(date.Seats, "seat")
		list = append(list, humanize.JoinNonEmpty(" ", seats, "until", humanize.LastDay(date.Ends)))
	}
	return list
}

func expiriesOf(x *apiv1.Watch) []apiv1.Expiry {
	if x == nil || x.Expiries == nil {
		return nil
	}
	return *x.Expiries
}

func monitoredServer(x pool) any {
	if x.Watch == nil {
		return nil
	}
	if x.Watch.Stale {
		return "server " + x.Watch.Server + " (stale)"
	}
	return "server " + x.Watch.Server
}

// ifMonitored wraps a column's value function, so that the column is empty for pools that aren't monitored.
func ifMonitored(value func(*apiv1.Watch) any) func(pool) any {
	return func(x pool) any {
		if x.Watch == nil {
			return nil
		}
		return value(x.Watch)
	}
}

// poolEnds is when a pool ends. For a monitored pool without an end of its own, that is its first expiry.
func poolEnds(x pool) any {
	if dates := expiriesOf(x.Watch); len(dates) > 0 && x.Definition.ValidUntil == nil {
		return dates[0].Ends
	}
	return valueOr(x.Ends, nil)
}
