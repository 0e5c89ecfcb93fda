package writer

import (
	"context"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
)

// Renewals are nearly all of a cluster's writes, and each Raft log entry costs every disk two syncs. So renewals
// that may wait are gathered for up to a second (rule K2). The leader does most of the waiting, because only there
// can the renewals of all nodes share one entry.
const (
	renewalDelayAtFollower = 250 * time.Millisecond
	renewalDelayAtLeader   = 750 * time.Millisecond
	// maxRenewalsPerBatch keeps the entry small, so that a checkout behind it is not held up.
	maxRenewalsPerBatch = 256
	// A renewal waits only if its request and its lease have this much time left.
	minRequestTimeLeft = 2 * time.Second
	minLeaseTimeLeft   = 5 * time.Second
)

// ProposePatiently is like ProposeFor, but a renewal may wait up to a second to share its entry with
// others. Any other command goes at once, and so does a renewal whose time is short.
func (w *Writer) ProposePatiently(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	const mayWait = true
	return w.proposeFor(ctx, p, c, mayWait)
}

// isDelayableRenewal reports whether a command is a renewal with time to spare.
func (w *Writer) isDelayableRenewal(body *fsmpb.Body, deadline time.Time) bool {
	renewal := body.GetRenew()
	if renewal == nil || time.Until(deadline) < minRequestTimeLeft {
		return false
	}
	minEndMs := w.timekeeper.LeaseNowMs() + minLeaseTimeLeft.Milliseconds()
	return w.core.View().LeaseLastsUntil(renewal.Lease, minEndMs)
}

// proposeRenewals commits the renewals that have waited at the leader. Rights are checked after the
// wait, so that a token that was revoked meanwhile renews nothing.
func (w *Writer) proposeRenewals(batch []*proposal) {
	authorised := slices.DeleteFunc(batch, func(p *proposal) bool {
		fault := w.checkMayCommit(p)
		if fault != nil {
			p.done <- answer{err: fault}
		}
		return fault != nil
	})
	w.proposeBatch(authorised)
}
