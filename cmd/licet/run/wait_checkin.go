package run

import (
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// This file releases the seats of the job that `licet run` has started.

// checkIn releases a seat. If that fails, it prints a note and returns the error.
func (set *seatSet) checkIn(seat *desktop.Seat) error {
	err := seat.Close()
	if err != nil {
		set.noteFailedCheckIn(seat, err)
	}
	return err
}

// noteFailedCheckIn tells the user when a seat that could not be released becomes free.
func (set *seatSet) noteFailedCheckIn(seat *desktop.Seat, err error) {
	lease := seat.Lease()
	homeNode := lease.Anchor // the node that may extend the lease during a network partition
	partitionGraceEnd := seat.CutUntil()
	if homeNode == "" && partitionGraceEnd.IsZero() {
		set.session.Note(
			"the seat could not be released (%s); it becomes free when the cluster lets its lease expire, "+
				"at the earliest one lease time (TTL) after the last renewal",
			trimFullStop(err.Error()),
		)
		return
	}
	next := ""
	if isSharedResourceLease(lease) {
		next = fmt.Sprintf(". Your next job on this host may get it meanwhile. If no job will run here, "+
			"`licet lease revoke %d --force` at a site that has a quorum frees it now", lease.ID)
	} else if client.CodeOf(err) == apiv1.CodeNoLeader && lease.Project == "" && !lease.Watched {
		// An isolated node lets the next program on this host resume the lease, unless the lease belongs to a project
		// or to a monitored (Watched) pool (rule S7).
		next = ". Until then, you can start a program with it again on this host"
	}
	set.session.Note(
		"the seat could not be released (%s); it stays taken until its lease has expired and its home "+
			"node can reach the cluster, or until the partition grace period is over%s",
		trimFullStop(err.Error()),
		next,
	)
}
