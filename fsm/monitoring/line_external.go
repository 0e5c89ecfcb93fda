package monitoring

import (
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
)

// The status of a monitored license server has a line for each holder of seats. Seats that match none of licet's own
// leases were checked out directly from that server. This file mirrors them as external leases, one for each line.

// externalHolder identifies an external lease. If any field changes, the lease ends and a new one begins.
type externalHolder struct {
	key, seats   uint64
	user, client string
}

// diffExternalLeases returns the external leases that must end and begin, so that they match the seats that are
// left of the status lines, up to a total (rule O2).
func diffExternalLeases(
	old []*seats.Lease, lines []*statusLine, total uint64,
) (ending []*seats.Lease, beginning []externalHolder) {
	wanted := wantedExternalHolders(lines, total)
	// missing counts the wanted leases that don't exist yet. Identical status lines result in identical holders.
	missing := map[externalHolder]int{}
	for _, holder := range wanted {
		missing[holder]++
	}
	for _, l := range old {
		holder := externalHolder{key: l.StatusLines()[0].Key, seats: l.Held.Count, user: l.User, client: l.Client}
		if missing[holder] > 0 {
			missing[holder]--
		} else {
			ending = append(ending, l)
		}
	}
	for _, holder := range wanted {
		if missing[holder] > 0 {
			missing[holder]--
			beginning = append(beginning, holder)
		}
	}
	return ending, beginning
}

// wantedExternalHolders returns a holder for each status line with unmatched seats, until they have total seats.
func wantedExternalHolders(lines []*statusLine, total uint64) (wanted []externalHolder) {
	for _, line := range lines {
		holder := externalHolder{
			key:    line.Key,
			seats:  min(line.unmatchedSeats, total),
			user:   plain.Lower(line.User),
			client: line.Client,
		}
		if holder.seats > 0 {
			wanted = append(wanted, holder)
			total -= holder.seats
		}
	}
	return wanted
}

// beginExternalLease adds an external lease that began at the given wall time.
func (s *State) beginExternalLease(p *seats.Pool, holder externalHolder, sinceMs int64) *seats.Lease {
	l := &seats.Lease{User: strings.Clone(holder.user), Client: strings.Clone(holder.client), SinceMs: sinceMs}
	s.AddExternalLease(p, l, &fsmpb.LineSeats{Key: holder.key, Seats: holder.seats})
	return l
}
