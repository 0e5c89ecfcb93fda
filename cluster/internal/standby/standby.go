// Package standby holds a node's standby seats, and grants them while the node is isolated (rules S8 to S10). A standby
// seat is a lease that the node checks out in advance, so that new programs can start during a network partition.
//
// A lease's handle is the secret that lets a client use it. The handles are random and exist only in this process's
// memory, so a restarted, rolled-back or cloned node has none. Each handle leaves the list of unused seats once:
// either it goes to one caller, or its lease is released. The cluster knows only a handle's hash, in the field Holder.
//
// Standby seats must not keep anybody waiting. If a request needs one, the cluster recalls it, and the node that holds
// it then releases it.
package standby

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
)

const (
	// recallCheckEvery is how often the keeper checks whether the cluster wants a seat back.
	recallCheckEvery = 100 * time.Millisecond
	// planEvery is how often the keeper compares its seats with the pools' settings.
	planEvery  = 500 * time.Millisecond
	renewEvery = seats.StandbyTTLMs * time.Millisecond / 3
	// handleLength is the length of a handle, which is the same as for ordinary leases.
	handleLength = 32
)

// seat is a standby seat with its secret handle.
type seat struct {
	*fsmpb.StandbySeat
	handle string
}

// Keeper is the part of a node that holds standby seats. It is safe for concurrent use.
type Keeper struct {
	core       *core.Core
	timekeeper *timekeeper.Timekeeper
	grace      *partitiongrace.Extender
	writer     *writer.Writer

	// updateMu is held during a whole update, and guards the fields up to mu.
	updateMu             core.ChanMutex
	plannedAt, renewedAt time.Time
	// lastCommandIndex is the log index of the keeper's last command. The next plan needs a view that includes it.
	lastCommandIndex uint64
	// freeSince is since when all plans have found free seats to check out, or zero.
	freeSince time.Time
	closed    bool
	// hashesToRelease has the hashes of destroyed handles, until the cluster has released their leases.
	hashesToRelease [][]byte
	// pendingReport is the command that tells the cluster of the oldest requests in unreported. It is kept until it
	// is committed.
	pendingReport *fsmpb.Command

	// mu is never held while the keeper waits for the cluster.
	mu          sync.Mutex
	unusedSeats []seat
	// unreported has the requests for seats that the node answered while it was isolated, and that the cluster doesn't
	// know of yet. grants holds the granted ones and deniedRequestKeys the denied ones, to recognise retries.
	unreported        []*fsmpb.OutageRequest
	grants            []grant
	deniedRequestKeys map[string]bool
}

// New returns a Keeper without seats.
func New(
	core *core.Core, timekeeper *timekeeper.Timekeeper, grace *partitiongrace.Extender, writer *writer.Writer,
) *Keeper {
	k := &Keeper{core: core, timekeeper: timekeeper, grace: grace, writer: writer, deniedRequestKeys: map[string]bool{}}
	k.loadUnreleased()
	k.loadGrants()
	return k
}

// Run checks out, renews and releases seats until the node stops.
func (k *Keeper) Run() {
	pause := planEvery
	for pace.SleepUntilBeat(k.core.Ctx, pause) {
		k.update(false)
		pause = planEvery
		if k.core.View().StandbyCount() > 0 {
			pause = recallCheckEvery
		}
	}
}

// Close releases the unused seats before a graceful stop, and checks out no more.
func (k *Keeper) Close() {
	k.update(true)
	k.saveUnreleased()
}

// update reports the requests from the last partition, and then adjusts the seats. It does nothing without a
// leader. From the first call with closing set, updates release all unused seats.
func (k *Keeper) update(closing bool) {
	k.updateMu.Lock()
	defer k.updateMu.Unlock()
	k.closed = k.closed || closing
	if k.core.Leader.Address() == "" || k.core.Leader.UnreachableFor() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(k.core.Ctx, k.core.Timeout(roundtrip.Commit))
	defer cancel()
	err := k.reportOutage(ctx)
	if err == nil {
		err = k.reportResumptions(ctx)
	}
	view := k.core.View()
	if err == nil && (view.WantsStandby() || view.StandbyCount() > 0) {
		err = k.commitSeats(ctx)
	}
	if err != nil {
		k.core.Log.Debug("failed to update the standby seats; will retry", "reason", err)
	}
}

// commitSeats commits the node's seats if they have changed, or are due for renewal.
func (k *Keeper) commitSeats(ctx context.Context) error {
	view, err := k.core.Replica.WaitForIndex(ctx, k.lastCommandIndex)
	if err != nil {
		return err
	}
	planIsDue := k.closed || time.Since(k.plannedAt) >= planEvery || k.hasRecalledSeat(view)
	if !planIsDue {
		return nil
	}
	plan := k.planSeats(view)
	if plan == nil {
		return nil
	}
	command, err := fsm.NewCommand("", "", &fsmpb.Body{Kind: &fsmpb.Body_KeepStandby{KeepStandby: plan}})
	if err != nil {
		return err
	}
	command.Anchor = k.grace.HomeNodeName() // names this node as the one that holds the seats
	outcome, err := k.writer.Propose(ctx, command)
	if err != nil {
		return err
	}
	k.lastCommandIndex = outcome.Index
	k.renewedAt = time.Now()
	k.hashesToRelease = nil
	return nil
}

// hasRecalledSeat reports whether the cluster wants one of this node's seats back. An abandoned lease doesn't count,
// because the node no longer has its handle.
func (k *Keeper) hasRecalledSeat(view *fsm.View) bool {
	ownLeases := view.StandbyAt(k.grace.HomeNodeName())
	return slices.ContainsFunc(ownLeases, func(lease *leases.Lease) bool {
		return lease.Standby().RecalledMs != 0 && !lease.Standby().Abandoned
	})
}

// mayCheckOutMore reports whether the keeper may check out free seats now. A seat that has only just come free may
// have been recalled for a request at another site, which needs time to get it.
func (k *Keeper) mayCheckOutMore() bool {
	stayedFree := !k.freeSince.IsZero() && time.Since(k.freeSince) >= roundtrip.Reply
	return stayedFree && !k.closed && len(k.hashesToRelease) == 0
}

// planSeats asks the view which leases the node should keep, and which free seats it should add. It destroys and
// creates handles to match. It returns the command that tells the cluster, or nil if the cluster needs no update.
func (k *Keeper) planSeats(view *fsm.View) *fsmpb.KeepStandby {
	keptLeases, freeSeats := view.PlanStandby(k.grace.HomeNodeName(), k.timekeeper.NowMs(view))
	var newSeats []*fsmpb.StandbySeat
	if k.mayCheckOutMore() {
		newSeats = freeSeats
	}
	k.plannedAt = time.Now()
	k.freeSince = cmp.Or(k.freeSince, k.plannedAt)
	if len(freeSeats) == len(newSeats) {
		k.freeSince = time.Time{}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	list := byHandleHash(keptLeases)
	isSurplus := func(spare seat) bool { return k.closed || list[string(spare.Holder)] == nil }
	for _, spare := range k.unusedSeats {
		if isSurplus(spare) {
			k.hashesToRelease = append(k.hashesToRelease, spare.Holder)
		}
	}
	k.unusedSeats = slices.DeleteFunc(k.unusedSeats, isSurplus)
	// Each remaining handle belongs to a kept lease. If leases are left over, as after a restart, the cluster must
	// learn that the node no longer has their handles.
	hasLeaseWithoutHandle := len(keptLeases) != len(k.unusedSeats)
	changed := len(newSeats) > 0 || len(k.hashesToRelease) > 0 || hasLeaseWithoutHandle
	renewalDue := len(keptLeases) > 0 && time.Since(k.renewedAt) >= renewEvery
	if !changed && !renewalDue {
		return nil
	}
	for _, spare := range newSeats {
		handle := (rand.Text() + rand.Text())[:handleLength] // one random text is too short
		sum := sha256.Sum256([]byte(handle))
		spare.Holder = sum[:leases.HandleHashSize]
		k.unusedSeats = append(k.unusedSeats, seat{spare, handle})
	}
	cmd := &fsmpb.KeepStandby{Release: k.hashesToRelease}
	for _, spare := range k.unusedSeats {
		cmd.Keep = append(cmd.Keep, spare.StandbySeat)
	}
	return cmd
}

func byHandleHash(list []*leases.Lease) map[string]*leases.Lease {
	leaseList := map[string]*leases.Lease{}
	for _, lease := range list {
		leaseList[string(lease.HandleHash[:])] = lease
	}
	return leaseList
}

// maxDenials is the maximum number of denials that a node remembers during one partition.
const maxDenials = 10_000

// maxReportBytes is the size at which a report takes no more requests. It is well below the limit for a command.
const maxReportBytes = fsm.MaxBody / 4

// grant is a standby seat that this node has granted to a client during a network partition. After a restart, it has
// neither requestKey nor handle.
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
		if outcome, handle := k.grantUnusedSeat(view, start, checkout, requestKey); outcome != nil {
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
	leases := byHandleHash(view.StandbyAt(k.grace.HomeNodeName()))
	for i, spare := range k.unusedSeats {
		lease := leases[string(spare.Holder)]
		if lease == nil || lease.Pool != checkout.Pool || lease.Product != checkout.Product {
			continue
		}
		start.Lease = lease.ID
		start.Holder = spare.Holder
		outcome = view.StartLocally(start)
		if outcome.GetRefusal().GetCode() == string(refusals.PersonBlocked) {
			return outcome, "" // the person's access has ended during the partition
		}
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
		k.saveGrants()
		k.core.Log.Info("granted a standby seat", "pool", lease.Pool, "product", lease.Product, "lease", lease.ID)
		return outcome, spare.handle
	}
	return nil, ""
}

// SpentLeases returns the node's standby leases that it can't grant any more, which the cluster may not know. It has
// granted them, has lost their handles in a restart, or has been isolated for longer than the partition grace period.
func (k *Keeper) SpentLeases() (ids []uint64) {
	view := k.core.View()
	if view.StandbyCount() == 0 {
		return nil
	}
	own := view.StandbyAt(k.grace.HomeNodeName())
	nowMs := k.grace.HomeNode.MaxLeaseClockMs()
	unused := map[string]bool{}
	k.mu.Lock()
	for _, spare := range k.unusedSeats {
		unused[string(spare.Holder)] = true
	}
	k.mu.Unlock()
	inGracePeriod := func(a *fsmpb.Anchor) bool { return nowMs < a.UntilMs }
	for _, lease := range own {
		if !unused[string(lease.HandleHash[:])] || !slices.ContainsFunc(lease.HomeNodes.GetAnchors(), inGracePeriod) {
			ids = append(ids, lease.ID)
		}
	}
	return ids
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
	// A denial is reported as a request without a lease, and without the user's groups and sign-in.
	checkout.SignIn = ""
	checkout.Groups = nil
	checkout.VouchedGroups = nil
	k.unreported = append(k.unreported, &fsmpb.OutageRequest{Ask: checkout, AtMs: k.timekeeper.Wall().UnixMilli()})
}

// Extend extends a lease while the node is isolated. For a standby seat, it also records when it was last in use.
func (k *Keeper) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome {
	blocks := k.blocksOnGrant(renewal)
	blocked := &fsmpb.Outcome{Refusal: leases.BlockedLeaseRefusal(renewal.Lease)}
	if blocks.InForce(k.timekeeper.Wall().UnixMilli()) {
		return blocked
	}
	outcome := k.grace.Extend(renewal)
	if lease := outcome.GetLease(); lease != nil && !leases.ShortenExtension(lease, blocks.AccessEndsMs()) {
		return blocked
	}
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

// blocksOnGrant returns the blocks on the person to whom this node has granted the seat of a renewal (rules R7, R8).
// The state can't tell before the report.
func (k *Keeper) blocksOnGrant(renewal *fsmpb.Renew) (blocks accounts.Blocks) {
	view := k.core.View()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, g := range k.grants {
		if g.Lease != renewal.Lease || !bytes.Equal(g.Ask.Holder, renewal.Holder) {
			continue
		}
		if p := view.PoolDefinition(g.Ask.Pool); p != nil {
			blocks = append(blocks, view.BlocksOnSeat(p.Pool, g.Ask.User, g.Ask.SignIn)...)
		}
	}
	return blocks
}

// reportOutage tells the cluster which requests this node granted or denied during a partition. The caller holds
// k.updateMu.
func (k *Keeper) reportOutage(ctx context.Context) error {
	for {
		if err := k.prepareReport(); err != nil || k.pendingReport == nil {
			return err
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
		if k.grants != nil {
			k.grants = nil
			k.saveGrants()
		}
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

// A node that stops without a quorum can't release its unused standby seats. It saves the hashes of their secret
// handles in a file, so that it can release them after its next start. The handles themselves are destroyed, so
// even an old copy of the file is safe. Without the file, the leases simply expire.

func (k *Keeper) unreleasedFile() string {
	return filepath.Join(k.core.Options.DataDir, "standby.unused")
}

// saveUnreleased destroys the remaining handles, and then saves the hashes of all seats that are not released yet.
func (k *Keeper) saveUnreleased() {
	k.updateMu.Lock()
	defer k.updateMu.Unlock()
	k.mu.Lock()
	for _, spare := range k.unusedSeats {
		k.hashesToRelease = append(k.hashesToRelease, spare.Holder)
	}
	k.unusedSeats = nil
	k.mu.Unlock()
	if len(k.hashesToRelease) == 0 {
		return
	}
	if err := atomicfile.Write(k.unreleasedFile(), bytes.Join(k.hashesToRelease, nil)); err != nil {
		k.core.Log.Warn("unused standby seats will stay taken for a few minutes after the next start", "reason", err)
	}
}

// loadUnreleased queues the seats in the file for release, and deletes the file.
func (k *Keeper) loadUnreleased() {
	if hashes, err := os.ReadFile(k.unreleasedFile()); err == nil {
		k.hashesToRelease = slices.Collect(slices.Chunk(hashes, leases.HandleHashSize))
		_ = os.Remove(k.unreleasedFile()) // a second release has no effect
	}
}
