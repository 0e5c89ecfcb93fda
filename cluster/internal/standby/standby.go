// Package standby holds a node's standby seats, and grants them while the node is isolated (rules S8 to S10).
//
// The handles are random and exist only in this process's memory, so a restarted, rolled-back or cloned node has none.
// Each handle leaves the list of unused seats once: either it goes to one caller, or its lease is released.
package standby

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/rideout"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// The keeper looks for recalls every tick, and compares its seats with the pools' settings every planEvery.
	tick, planEvery = 100 * time.Millisecond, 500 * time.Millisecond
	renewEvery      = seats.StandbyMs * time.Millisecond / 3
	commitTimeout   = 2 * time.Second
	// handleLength is that of all ordinary handles.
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
	rideout    *rideout.Rideout
	writer     *writer.Writer

	// updating is held during a whole update, and guards the fields up to mu.
	updating         core.ChanMutex
	planned, renewed time.Time
	// index is that of the last command. Plans need a view that includes it.
	index uint64
	// sawSpare is true if the last plan found seats to take.
	sawSpare, closed bool
	// releasing has the hashes of destroyed handles, until the cluster has released their leases.
	releasing [][]byte
	// report is a part of the log that is on its way to the cluster.
	report *fsmpb.Command

	// mu is never held while the keeper waits for the cluster.
	mu     sync.Mutex
	unused []seat
	// log has the requests that the cluster doesn't know of yet. grants and denied index them.
	log    []*fsmpb.OutageRequest
	grants []grant
	denied map[string]bool
}

// New returns a Keeper without seats.
func New(core *core.Core, timekeeper *timekeeper.Timekeeper, rideout *rideout.Rideout, writer *writer.Writer) *Keeper {
	k := &Keeper{core: core, timekeeper: timekeeper, rideout: rideout, writer: writer, denied: map[string]bool{}}
	k.loadUnreleased()
	return k
}

// Run takes, renews and releases seats until the node stops.
func (k *Keeper) Run() {
	for pause := planEvery; pace.Beat(k.core.Ctx, pause); {
		k.update(false)
		pause = planEvery
		if k.core.View().StandbyCount() > 0 {
			pause = tick
		}
	}
}

// Close releases the unused seats before a graceful stop, and takes no more.
func (k *Keeper) Close() {
	k.update(true)
	k.saveUnreleased()
}

func (k *Keeper) update(closing bool) {
	k.updating.Lock()
	defer k.updating.Unlock()
	k.closed = k.closed || closing
	if k.core.Leader.Address() == "" || k.core.Leader.Outage() > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(k.core.Ctx, commitTimeout)
	defer cancel()
	err := k.reportOutage(ctx)
	if v := k.core.View(); err == nil && (v.WantsStandby() || v.StandbyCount() > 0) {
		err = k.keep(ctx)
	}
	if err != nil {
		k.core.Log.Debug("failed to update the standby seats; will retry", "reason", err)
	}
}

// keep commits the node's seats if they have changed, or are due for renewal.
func (k *Keeper) keep(ctx context.Context) error {
	v, err := k.core.Replica.Wait(ctx, k.index)
	if err != nil {
		return err
	}
	recalled := func(l *seats.Lease) bool { return l.Standby().RecalledMs != 0 && !l.Standby().Abandoned }
	if !k.closed && time.Since(k.planned) < planEvery && !slices.ContainsFunc(v.StandbyAt(k.rideout.Name()), recalled) {
		return nil
	}
	cmd := k.plan(v)
	if cmd == nil {
		return nil
	}
	c, err := fsm.NewCommand("", "", &fsmpb.Body{Kind: &fsmpb.Body_KeepStandby{KeepStandby: cmd}})
	if err != nil {
		return err
	}
	c.Anchor = k.rideout.Name()
	o, err := k.writer.Propose(ctx, c)
	if err == nil {
		k.index = o.Index
		k.renewed = time.Now()
		k.releasing = nil
	}
	return err
}

// plan destroys the handles of surplus seats, and creates those of new ones. It returns nil if no command is needed.
func (k *Keeper) plan(v *fsm.View) *fsmpb.KeepStandby {
	keep, take := v.PlanStandby(k.rideout.Name(), k.timekeeper.NowMs(v))
	// A seat that has just come free may have been recalled for a request, so leave that time to take it.
	mayTake := k.sawSpare && time.Since(k.planned) >= planEvery && !k.closed && len(k.releasing) == 0
	k.planned = time.Now()
	k.sawSpare = len(take) > 0
	if !mayTake {
		take = nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	leases := byHolder(keep)
	k.unused = slices.DeleteFunc(k.unused, func(x seat) bool {
		surplus := k.closed || leases[string(x.Holder)] == nil
		if surplus {
			k.releasing = append(k.releasing, x.Holder)
		}
		return surplus
	})
	changed := len(take)+len(k.releasing) > 0 || len(keep) != len(k.unused)
	if !changed && (len(keep) == 0 || time.Since(k.renewed) < renewEvery) {
		return nil
	}
	return k.command(take)
}

// command adds new seats to the unused ones, and lists them all. The caller holds k.mu.
func (k *Keeper) command(take []*fsmpb.StandbySeat) *fsmpb.KeepStandby {
	for _, x := range take {
		handle := (rand.Text() + rand.Text())[:handleLength]
		sum := sha256.Sum256([]byte(handle))
		x.Holder = sum[:seats.HolderSize]
		k.unused = append(k.unused, seat{x, handle})
	}
	cmd := &fsmpb.KeepStandby{Release: k.releasing}
	for _, x := range k.unused {
		cmd.Keep = append(cmd.Keep, x.StandbySeat)
	}
	return cmd
}

func byHolder(list []*seats.Lease) map[string]*seats.Lease {
	leases := map[string]*seats.Lease{}
	for _, l := range list {
		leases[string(l.Holder[:])] = l
	}
	return leases
}
