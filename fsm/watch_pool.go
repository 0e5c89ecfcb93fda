package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A watched pool mirrors a feature of another license server (rules O1 to O7). It has an unsigned contract like a
// pool of own seats, and the other server's holders are leases, so counts, queues and reports work as in any pool.

// Limits and defaults for observations.
const (
	MaxWatchedPools = 5000
	// MaxWatchedName bounds the name of a watched pool, so that the name of its contract fits.
	MaxWatchedName = signed.MaxName - len(OwnVendor+":")
	// MaxObservedFeatures and MaxObservedLines are for one command.
	MaxObservedFeatures, MaxObservedLines = 1000, 10_000
	// DefaultValidFor and MaxValidFor are in seconds.
	DefaultValidFor, MaxValidFor = 300, 7 * 24 * 3600
)

// WatchedPool returns the name of the pool for a server's feature.
func WatchedPool(server, feature string) string { return server + "." + feature }

// sighting is the last observation of a watched pool. It is immutable.
type sighting struct {
	*fsmpb.SightingRecord
	hashed
}

func (x *sighting) message(*encoder) (recordKind, message) { return 48, x.SightingRecord }

// sightingOf returns nil for a pool that is not watched.
func (t *tables) sightingOf(p *Pool) *fsmpb.SightingRecord {
	if x, ok := t.sightings.get(p.ID); ok {
		return x.SightingRecord
	}
	return nil
}

// setSighting replaces a pool's sighting, or removes it if next is nil.
func (s *State) setSighting(p *Pool, next *fsmpb.SightingRecord) {
	s.staleDue.keys.Delete(leaseDeadline{s.sightingOf(p).GetUntilMs(), p.ID})
	if next == nil {
		s.sightings.delete(&s.digest, p.ID)
		return
	}
	s.sightings.set(&s.digest, p.ID, &sighting{SightingRecord: next})
	if next.UntilMs != 0 {
		s.staleDue.keys.Set(leaseDeadline{next.UntilMs, p.ID})
	}
}

func (s *State) loadSighting(r *fsmpb.SightingRecord) error {
	u, ok := s.uses.Get(r.Pool)
	if !ok || u.pool.Watch == nil {
		return damaged(fmt.Errorf("an observation of pool %d, which is not monitored", r.Pool))
	}
	s.setSighting(u.pool, r)
	return nil
}

// Watched yields the watched pools, and when each was last observed.
func (v *View) Watched(yield func(*Pool, time.Time) bool) {
	v.sightings.rows.Scan(func(id uint64, x *sighting) bool { return yield(v.poolNumbered(id), time.UnixMilli(x.SeenMs).UTC()) })
}

// stale reports whether nobody knows what is free in a pool (rule O5). It does not wait for an Expire command.
func (t *tables) stale(p *Pool) bool {
	return p.Watch != nil && t.clock.LeaseMs() >= t.sightingOf(p).GetUntilMs()
}

func checkObserve(cmd *fsmpb.Observe) error {
	lines := uint64(0)
	for i, f := range cmd.Features {
		if err := checkFeature(cmd.Server, f); err != nil {
			return err
		}
		if i > 0 && f.Name <= cmd.Features[i-1].Name || !inPart(cmd, f.Name) {
			return fmt.Errorf("features: %s appears twice, is out of order, or is not between from and before", f.Name)
		}
		lines += uint64(len(f.Lines))
	}
	return cmp.Or(signed.CheckName("server", cmd.Server), between("valid_for", uint64(cmd.ValidFor), 1, MaxValidFor),
		between("number of features", uint64(len(cmd.Features)), 0, MaxObservedFeatures),
		between("number of holders", lines, 0, MaxObservedLines))
}

func inPart(cmd *fsmpb.Observe, feature string) bool {
	return feature >= cmd.From && (cmd.Before == "" || feature < cmd.Before)
}

func checkFeature(server string, f *fsmpb.ObservedFeature) error {
	err := cmp.Or(signed.CheckName("features", f.Name),
		between("length of the pool's name", uint64(len(WatchedPool(server, f.Name))), 1, uint64(MaxWatchedName)),
		between("issued", f.Issued, 1, signed.MaxQuantity), between("in_use", f.InUse, 0, signed.MaxQuantity),
		between("reserved", f.Reserved, 0, signed.MaxQuantity))
	for _, x := range f.Lines {
		err = cmp.Or(err, CheckLine("user", x.User), CheckLine("client", x.Client),
			between("seats", x.Seats, 0, signed.MaxQuantity), between("length of words", uint64(len(x.Words)), 0, MaxLine))
	}
	return err
}

// observe brings a server's pools up to date.
func (s *State) observe(cmd *fsmpb.Observe) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkObserve(cmd); err != nil {
		return nil, invalid(err)
	}
	total := uint64(s.sightings.len()) //nolint:gosec // G115: a count is not negative
	for _, f := range cmd.Features {
		if _, exists := s.pools.get(WatchedPool(cmd.Server, f.Name)); !exists {
			total++
		}
	}
	if total > MaxWatchedPools {
		return nil, refuse(TooManyWatched, "pools", total, "max", uint64(MaxWatchedPools))
	}
	done := &fsmpb.Observed{Server: cmd.Server}
	for _, p := range s.unobserved(cmd) {
		s.makeStale(p)
		done.Stale++
	}
	for _, f := range cmd.Features {
		p, exists := s.pools.get(WatchedPool(cmd.Server, f.Name))
		switch {
		case !exists:
			s.mirror(s.newWatchedPool(cmd.Server, f), f, cmd.ValidFor)
		case p.Watch.GetServer() != cmd.Server:
			done.Foreign = append(done.Foreign, p.Name)
		case s.over(p):
			done.Ended = append(done.Ended, p.Name)
		default:
			s.mirror(p, f, cmd.ValidFor)
		}
	}
	return &fsmpb.Outcome_Observed{Observed: done}, nil
}

// unobserved returns the server's pools that an observation should have, and lacks.
func (t *tables) unobserved(cmd *fsmpb.Observe) (list []*Pool) {
	prefix := WatchedPool(cmd.Server, "")
	byName := func(f *fsmpb.ObservedFeature, name string) int { return strings.Compare(f.Name, name) }
	t.pools.rows.Ascend(prefix+cmd.From, func(name string, p *Pool) bool {
		feature, ok := strings.CutPrefix(name, prefix)
		if !ok || !inPart(cmd, feature) {
			return false
		}
		if _, has := slices.BinarySearchFunc(cmd.Features, feature, byName); !has && p.Watch.GetServer() == cmd.Server {
			list = append(list, p)
		}
		return true
	})
	return list
}

func (s *State) newWatchedPool(server string, f *fsmpb.ObservedFeature) *Pool {
	name := WatchedPool(server, f.Name)
	// checkFeature has checked all that can be wrong here.
	spec, _ := normalPool(&fsmpb.Pool{
		Name: name, Contract: OwnContract(name), Size: f.Issued, QueueLimit: MaxQueue, TrustCallerGroups: new(false),
		Products: []*fsmpb.PoolProduct{{Name: strings.Clone(f.Name)}},
	})
	s.counters.lastPool++
	p := &Pool{
		Pool: spec, ID: s.counters.lastPool, Active: true, CreatedMs: s.clock.WallMs, Revision: s.counters.lastWrite + 1,
		Watch: &fsmpb.Watch{Server: strings.Clone(server), Reserved: f.Reserved},
	}
	s.swapContract(nil, ownContractOf(spec))
	s.replacePool(nil, p)
	s.tellWatched(p.proto())
	return p
}

// mirror gives a pool the size and the holders of its feature.
func (s *State) mirror(p *Pool, f *fsmpb.ObservedFeature, validFor uint32) {
	if p.Size != f.Issued || p.Watch.Reserved != f.Reserved || p.Watch.Stale {
		p = s.reviseWatched(p, f.Issued, &fsmpb.Watch{Server: p.Watch.Server, Reserved: f.Reserved})
		defer s.dropImpossible(p, new(fsmpb.PoolChanged))
	} else if s.stale(p) {
		s.changed(p)
	}
	s.setSighting(p, &fsmpb.SightingRecord{
		Pool: p.ID, SeenMs: s.clock.WallMs, UntilMs: s.clock.LeaseMs() + int64(validFor)*1000, Lines: s.matchLines(p, f),
	})
	if s.use(p).offered > 0 {
		s.withdrawUnseated(p)
	}
}

// reviseWatched changes what the other server decides, and keeps the operator's settings.
func (s *State) reviseWatched(old *Pool, size uint64, watch *fsmpb.Watch) *Pool {
	p := edit(old)
	if p.Watch = watch; size != old.Size {
		p.Pool, p.Revision = clone(old.Pool), s.counters.lastWrite+1
		p.Size = size
		s.swapContract(s.lastContract(old), ownContractOf(p.Pool))
	}
	s.replacePool(old, p)
	s.tellWatched(&fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: p.Name, Size: size}, Watch: watch})
	return p
}

func (s *State) tellWatched(x *fsmpb.PoolRecord) {
	if o := s.story.out; o != nil {
		o.Watched = append(o.Watched, x)
	}
}

// makeStale stops a pool's grants and offers until its next observation (rule O5).
func (s *State) makeStale(p *Pool) {
	last := s.sightingOf(p)
	if last.GetUntilMs() == 0 {
		return
	}
	s.setSighting(p, &fsmpb.SightingRecord{Pool: p.ID, SeenMs: last.SeenMs, Lines: last.Lines})
	p = s.reviseWatched(p, p.Size, &fsmpb.Watch{Server: p.Watch.Server, Reserved: p.Watch.Reserved, Stale: true})
	s.withdrawOffers(p, new(fsmpb.PoolChanged))
}

// expireSightings makes the pools stale whose observation holds no longer than a time on the lease clock.
func (s *State) expireSightings(ms int64) {
	for next, ok := s.staleDue.keys.Min(); ok && next.ms <= ms; next, ok = s.staleDue.keys.Min() {
		s.makeStale(s.poolNumbered(next.what))
	}
}

// checkWatchedChange rejects settings that only the monitored server can decide.
func checkWatchedChange(old *Pool, next *fsmpb.Pool) error {
	switch x := next.Products[0]; {
	case old.product(x.Name) == nil || len(next.Seats) > 0:
		return fmt.Errorf("products, seats: the pool mirrors server %s, so you can't change its product "+
			"or name its seats", old.Watch.Server)
	case next.Size != old.Size:
		return fmt.Errorf("size: the pool mirrors server %s, which has %d seats; set a cap to use fewer",
			old.Watch.Server, old.Size)
	case x.MaxCheckoutDays != 0:
		return errors.New("the seats of a monitored pool can only be borrowed from the monitored server")
	case x.Seat != "" || next.IdleAfter+x.IdleAfter != 0:
		return errors.New("in a monitored pool, the monitored server decides which sessions share a seat, " +
			"and when an idle seat is reclaimed")
	}
	return nil
}
