package client

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/resume"
)

// A Seat records its lease in a local file, called a mark, so that the user's next program can resume the lease during
// a network partition (rule S7). The lease's home node then extends it without the rest of the cluster, until the
// partition grace period ends.

// resumeState is the part of a Seat that maintains the mark, and detects other programs that use the same lease.
type resumeState struct {
	// mark belongs to the lease with this handle. It is nil if that lease can't be resumed.
	mark   *resume.Mark
	handle string
	// lastRenewalCount is how often the lease has been renewed, according to the last response. It is 0 if that count
	// is unreliable, because this Seat may have sent further renewals since.
	lastRenewalCount atomic.Uint64
	// consecutiveGaps is the number of responses in a row in which the count has skipped a number, for example from 7
	// to 9.
	consecutiveGaps int
}

// maxConsecutiveGaps is how many gaps show that another program renews the lease. A delayed request can cause a single
// one.
const maxConsecutiveGaps = 3

// adoptIsolatedLease starts the grace period for a new lease that came from an isolated node.
// sentAt is the reading of the client's clock when the checkout was sent.
func (s *Seat) adoptIsolatedLease(sentAt time.Duration, lease *apiv1.Lease) {
	graceLeft := seconds(lease.TTL)
	if graceEnd := lease.RideUntil; graceEnd != nil {
		graceLeft += max(graceEnd.Sub(lease.Ends), 0)
	}
	// The user is told of an outage once it has lasted longer than an election. This one already has, so backdate it.
	s.partition.isolatedSince = new(sentAt - maxElectionTime)
	graceSeconds := uint32(graceLeft / time.Second) //nolint:gosec // G115: a grace period is at most seven days
	isolatedSite := lease.Anchor
	// Proceed as if the isolated node had renewed the lease.
	s.applyExtension(sentAt, apiv1.Renewed{CutOff: isolatedSite, RideFor: graceSeconds})
}

// updateResumeMark replaces the mark of the Seat's previous lease. Only a lease with a home node gets one.
func (s *Seat) updateResumeMark(hasHome bool) {
	lease := s.Lease()
	state := s.resume
	if lease.Handle == state.handle {
		return
	}
	state.removeMark()
	if hasHome {
		state.mark = s.client.resumeStore.CreateMark(lease, s.client.Nodes(), resume.DelayOf(s.ctx))
		state.handle = lease.Handle
	}
}

func (state *resumeState) removeMark() {
	state.mark.Remove()
	state.mark = nil
	state.handle = ""
}

// checkIn releases the lease of a program that has stopped. If that certainly fails, the next program can resume it.
func (s *Seat) checkIn(lease apiv1.Lease) error {
	if home := s.partition.homeEndpoint.Load(); home != nil {
		// Prefer the home node. If a request to another site got lost, nobody would know whether the lease has ended,
		// and so it couldn't be resumed.
		s.client.preferredEndpoint.Store(home)
	}
	_, err := s.client.Return(context.WithoutCancel(s.ctx), lease.ID, lease.Handle)
	if err != nil {
		s.resume.mark.RecordProgramStopped() // leaves the mark to the next program
		s.resume.mark = nil
	}
	return err
}

// endIfLeaseIsShared ends a Seat from an isolated node if another program keeps renewing its lease. Otherwise somebody
// who has extracted a handle could keep any number of programs running on one lease long after the partition. The
// cluster signs the count of renewals, so a proxy can't hide the other programs.
func (s *Seat) endIfLeaseIsShared(renewed apiv1.Renewed) {
	state := s.resume
	cameFromIsolatedNode := s.Lease().Riding
	stillIsolated := renewed.CutOff != ""
	if !cameFromIsolatedNode || stillIsolated {
		return
	}
	previousCount := state.lastRenewalCount.Swap(renewed.Renewals)
	hasGap := previousCount != 0 && renewed.Renewals > previousCount+1
	if !hasGap {
		state.consecutiveGaps = 0
		return
	}
	state.consecutiveGaps++
	if state.consecutiveGaps >= maxConsecutiveGaps {
		s.endAsLost(&Error{
			Code: apiv1.CodeLeaseEnded, Status: http.StatusGone, Next: "Start the program again.",
			Detail: fmt.Sprintf("Another program is using lease %d, which covers only one.", renewed.Lease),
		})
	}
}
