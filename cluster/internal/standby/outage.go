package standby

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// A node that a network partition has isolated can't create leases. So it checks out some leases in advance, called
// standby seats, and hands them to clients during the partition. This file grants those seats, and afterwards reports
// the grants and denials to the cluster. A client proves that it holds a lease with a secret handle. The state has only
// the handle's hash, in fields called Holder.

// maxDenials is the maximum number of denials that a node remembers during one partition.
const maxDenials = 10_000

// maxReportBytes is the size at which a report takes no more requests. It is well below the limit for a command.
const maxReportBytes = fsm.MaxBody / 4

// grant is a standby seat that this node has granted to a client during a network partition.
type grant struct {
	*fsmpb.OutageRequest
	requestKey, handle string
}

// Grant answers a checkout at an isolated node. origin identifies the caller and the request.
//
// The outcome is a lease with its secret handle, or a denial. If no standby seat matches, the denial has the code
// seats.SiteIsolated. The outcome is nil if the requested pools keep no standby seats at this site.
func (k *Keeper) Grant(origin *fsmpb.Command, cmd *fsmpb.Checkout) (outcome *fsmpb.Outcome, handle string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	view := k.core.View()
	// view.StartLocally serves a checkout by extending an existing lease. The lease is filled in once it is chosen.
	start := seats.LocalStart{Ask: cmd, Origin: origin, Extend: k.grace.Extend}
	requestKey := joinRequestKey(origin.Actor, origin.RequestId, cmd.User, cmd.Client)
	var granted []*fsmpb.OutageRequest
	for _, earlier := range k.grants {
		if earlier.requestKey == requestKey {
			// A retry gets the same seat again.
			start.Lease = earlier.Lease
			start.Holder = earlier.Ask.Holder
			return view.StartLocally(start), earlier.handle
		}
		granted = append(granted, earlier.OutageRequest)
	}
	// Check the request against the last known state. The result has a checkout for each pool that could serve it.
	checkouts, refusal := view.StandbyRequests(k.grace.HomeNodeName(), origin, cmd, granted)
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, ""
	}
	if len(checkouts) == 0 {
		return nil, ""
	}
	for _, checkout := range checkouts {
		outcome, handle := k.grantUnusedSeat(view, start, checkout, requestKey)
		if outcome != nil {
			return outcome, handle
		}
	}
	k.recordDenial(checkouts[0], requestKey)
	return &fsmpb.Outcome{Refusal: refusals.New(seats.SiteIsolated)}, ""
}

// joinRequestKey returns a key by which a retry is recognised. Quoting keeps the parts from running into each other.
func joinRequestKey(parts ...string) string { return fmt.Sprintf("%q", parts) }

// grantUnusedSeat serves a request with an unused seat of its pool, or returns nil.
func (k *Keeper) grantUnusedSeat(view *fsm.View, start seats.LocalStart, checkout *fsmpb.Checkout, requestKey string) (
	outcome *fsmpb.Outcome, handle string,
) {
	// The node keeps the handles of its unused seats. Find their leases in the state.
	leases := byHandleHash(view.StandbyAt(k.grace.HomeNodeName()))
	for i, spare := range k.unusedSeats {
		lease := leases[string(spare.Holder)]
		if lease == nil || lease.Pool != checkout.Pool || lease.Product != checkout.Product {
			continue
		}
		start.Lease = lease.ID
		start.Holder = spare.Holder
		outcome = view.StartLocally(start)
		if outcome.GetLease() == nil {
			continue // this lease can't be extended for this request
		}
		k.unusedSeats = slices.Delete(k.unusedSeats, i, i+1)
		now := k.timekeeper.Wall().UnixMilli()
		outcome.GetLease().Lease.SinceMs = now

		// Remember the grant, for the report after the partition and for retries.
		checkout.Holder = spare.Holder
		entry := &fsmpb.OutageRequest{Ask: checkout, Actor: start.Origin.Actor, Lease: lease.ID, AtMs: now}
		entry.Charge = lease.Held.Charge
		k.unreported = append(k.unreported, entry)
		k.grants = append(k.grants, grant{entry, requestKey, spare.handle})
		k.core.Log.Info("granted a standby seat", "pool", lease.Pool, "product", lease.Product, "lease", lease.ID)
		return outcome, spare.handle
	}
	return nil, ""
}

// UnreportedLeases returns the leases that the node has granted, but not yet reported.
func (k *Keeper) UnreportedLeases() (leases []uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, earlier := range k.grants {
		leases = append(leases, earlier.Lease)
	}
	return leases
}

// recordDenial remembers a denied request once, however often it is retried.
func (k *Keeper) recordDenial(checkout *fsmpb.Checkout, requestKey string) {
	if checkout.Queue {
		// A waiting program may use a new request id for each attempt.
		requestKey = joinRequestKey(checkout.Pool, checkout.Product, checkout.User, checkout.Client, checkout.Job)
	}
	if k.deniedRequestKeys[requestKey] || len(k.deniedRequestKeys) >= maxDenials {
		return
	}
	k.deniedRequestKeys[requestKey] = true
	// A denial is reported as a request without a lease, and without the user's groups.
	checkout.Groups = nil
	checkout.VouchedGroups = nil
	k.unreported = append(k.unreported, &fsmpb.OutageRequest{Ask: checkout, AtMs: k.timekeeper.Wall().UnixMilli()})
}

// Extend extends a lease while the node is isolated. For a standby seat, it also records when the seat was last in
// use.
func (k *Keeper) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	outcome := k.grace.Extend(renewal)
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, earlier := range k.grants {
		if earlier.Lease == outcome.GetLease().GetLease().GetId() {
			// The grant shares its OutageRequest with k.unreported, so the time gets into the report.
			earlier.HeardMs = k.timekeeper.Wall().UnixMilli()
		}
	}
	return outcome
}

// reportOutage tells the cluster which requests this node granted or denied during a partition. The caller holds
// k.updating.
func (k *Keeper) reportOutage(ctx context.Context) error {
	for {
		if err := k.prepareReport(); err != nil {
			return err
		}
		if k.pendingReport == nil {
			return nil // nothing is left to report
		}
		outcome, err := k.writer.Propose(ctx, k.pendingReport)
		if err != nil {
			return err
		}
		k.lastCommandIndex = max(k.lastCommandIndex, outcome.Index)
		k.pendingReport = nil
	}
}

// prepareReport moves the oldest unreported requests into the command k.pendingReport, unless the previous command
// is still there and has to be retried.
func (k *Keeper) prepareReport() (err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.pendingReport != nil {
		return nil
	}
	if len(k.unreported) == 0 {
		// Everything has been reported, so forget the partition.
		k.unreported = nil
		k.grants = nil
		clear(k.deniedRequestKeys)
		return nil
	}
	cmd := new(fsmpb.ReportOutage)
	for len(k.unreported) > 0 && len(cmd.Requests) < seats.MaxOutageRequests && cmd.SizeVT() < maxReportBytes {
		cmd.Requests = append(cmd.Requests, k.unreported[0])
		k.unreported = k.unreported[1:]
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: cmd}}
	k.pendingReport, err = fsm.NewCommand(k.core.OwnPrincipal().Actor(), rand.Text(), body)
	return err
}
