// Package standby holds a node's standby seats, and grants them while the node is isolated (rules S8 to S10). A
// standby seat is a lease that the node checks out in advance, so that new programs can start during a network
// partition.
//
// A lease's handle is the secret that lets a client use it. The handles are random and exist only in this process's
// memory, so a restarted, rolled-back or cloned node has none. Each handle leaves the list of unused seats once:
// either it goes to one caller, or its lease is released. The cluster knows only a handle's hash, in the field Holder.
//
// Standby seats must not keep anybody waiting. If a request needs one, the cluster recalls it, and the node that holds
// it then releases it.
package standby

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// recallCheckEvery is how often the keeper checks whether the cluster wants a seat back.
	recallCheckEvery = 100 * time.Millisecond
	// planEvery is how often the keeper compares its seats with the pools' settings.
	planEvery     = 500 * time.Millisecond
	renewEvery    = seats.StandbyTTLMs * time.Millisecond / 3
	commitTimeout = 2 * time.Second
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
	// sawFreeSeats is true if the last plan found free seats to check out. closed is set by Close.
	sawFreeSeats, closed bool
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
	return k
}

// Run checks out, renews and releases seats until the node stops.
func (k *Keeper) Run() {
	pause := planEvery
	for pace.SleepUntilBeat(k.core.Ctx, pause) { // sleeps for the pause
		const notClosing = false
		k.update(notClosing)
		pause = planEvery
		if k.core.View().StandbyCount() > 0 {
			pause = recallCheckEvery
		}
	}
}

// Close releases the unused seats before a graceful stop, and checks out no more.
func (k *Keeper) Close() {
	const closing = true
	k.update(closing)
	k.saveUnreleased()
}

// update reports the requests from the last partition, and then adjusts the seats. It does nothing without a
// leader. From the first call with closing set, updates release all unused seats.
func (k *Keeper) update(closing bool) {
	k.updateMu.Lock()
	defer k.updateMu.Unlock()
	k.closed = k.closed || closing
	reachesLeader := k.core.Leader.Address() != "" && k.core.Leader.UnreachableFor() <= 0
	if !reachesLeader {
		return
	}
	ctx, cancel := context.WithTimeout(k.core.Ctx, commitTimeout)
	defer cancel()
	err := k.reportOutage(ctx)
	view := k.core.View()
	if err == nil && usesStandby(view) {
		err = k.commitSeats(ctx)
	}
	if err != nil {
		k.core.Log.Debug("failed to update the standby seats; will retry", "reason", err)
	}
}

// usesStandby reports whether any standby seats are configured or still checked out.
func usesStandby(view *fsm.View) bool { return view.WantsStandby() || view.StandbyCount() > 0 }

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
	const noActor, noRequestID = "", "" // the node sends this command on its own behalf
	command, err := fsm.NewCommand(noActor, noRequestID, &fsmpb.Body{Kind: &fsmpb.Body_KeepStandby{KeepStandby: plan}})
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
	return slices.ContainsFunc(ownLeases, func(lease *seats.Lease) bool {
		return lease.Standby().RecalledMs != 0 && !lease.Standby().Abandoned
	})
}

// mayCheckOutMore reports whether the keeper may check out free seats now. The previous plan must have seen free seats
// too: a seat that has only just come free may have been recalled for a request, which needs time to get it.
func (k *Keeper) mayCheckOutMore() bool {
	stayedFree := k.sawFreeSeats && time.Since(k.plannedAt) >= planEvery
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
	k.sawFreeSeats = len(freeSeats) > 0
	k.mu.Lock()
	defer k.mu.Unlock()
	k.destroySurplusHandles(keptLeases)
	// Each remaining handle belongs to a kept lease. If leases are left over, as after a restart, the cluster must
	// learn that the node no longer has their handles.
	hasLeaseWithoutHandle := len(keptLeases) != len(k.unusedSeats)
	changed := len(newSeats) > 0 || len(k.hashesToRelease) > 0 || hasLeaseWithoutHandle
	renewalDue := len(keptLeases) > 0 && time.Since(k.renewedAt) >= renewEvery
	if !changed && !renewalDue {
		return nil
	}
	return k.addSeatsAndBuildCommand(newSeats)
}

// destroySurplusHandles removes the unused seats that are not among keptLeases, or all of them if the keeper is closed.
// It adds their hashes to k.hashesToRelease. The caller holds k.mu.
func (k *Keeper) destroySurplusHandles(keptLeases []*seats.Lease) {
	leases := byHandleHash(keptLeases)
	isSurplus := func(spare seat) bool { return k.closed || leases[string(spare.Holder)] == nil }
	for _, spare := range k.unusedSeats {
		if isSurplus(spare) {
			k.hashesToRelease = append(k.hashesToRelease, spare.Holder)
		}
	}
	k.unusedSeats = slices.DeleteFunc(k.unusedSeats, isSurplus)
}

// addSeatsAndBuildCommand creates handles for new seats, and adds those seats to the unused ones. It returns the
// command that keeps all unused seats, and releases those in k.hashesToRelease. The caller holds k.mu.
func (k *Keeper) addSeatsAndBuildCommand(newSeats []*fsmpb.StandbySeat) *fsmpb.KeepStandby {
	for _, spare := range newSeats {
		handle := (rand.Text() + rand.Text())[:handleLength] // one random text is too short
		sum := sha256.Sum256([]byte(handle))
		spare.Holder = sum[:seats.HandleHashSize]
		k.unusedSeats = append(k.unusedSeats, seat{spare, handle})
	}
	cmd := &fsmpb.KeepStandby{Release: k.hashesToRelease}
	for _, spare := range k.unusedSeats {
		cmd.Keep = append(cmd.Keep, spare.StandbySeat)
	}
	return cmd
}

func byHandleHash(list []*seats.Lease) map[string]*seats.Lease {
	leases := map[string]*seats.Lease{}
	for _, lease := range list {
		leases[string(lease.HandleHash[:])] = lease
	}
	return leases
}
