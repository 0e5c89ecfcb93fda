package monitoring

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// An observation is the status of another license server, such as FlexNet. It lists the server's features, with a
// status line for each holder of seats. It can also bring the events that the server has logged since a stored cursor.
//
// licet mirrors each feature in a monitored pool, whose field Monitoring (a fsmpb.Watch) has the feature's properties.
// The pool's latest observation is stored as a fsmpb.SightingRecord. Once that observation expires, the pool is stale.

// Limits and defaults for observations.
const (
	// MaxMonitoredPools is the maximum number of monitored pools in a cluster.
	MaxMonitoredPools = 5000
	// MaxMonitoredName is the maximum length of a monitored pool's name, so that the name of its contract fits.
	MaxMonitoredName = signed.MaxName - len(contracts.OwnVendor+":")
	// MaxObservedFeatures and MaxObservedLines are for one command.
	MaxObservedFeatures, MaxObservedLines = 1000, 10_000
	// MaxExpiries is how many expiry dates a feature can have.
	MaxExpiries = 16
	// DefaultValidFor and MaxValidFor say for how many seconds an observation is valid (rule O5).
	DefaultValidFor, MaxValidFor = 300, 7 * 24 * 3600
)

// Observe brings a server's monitored pools and their leases up to date with an observation (rules O1 to O10). It
// changes nothing if it refuses the command.
func (s *State) Observe(cmd *fsmpb.Observe) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkObserve(cmd); err != nil {
		return nil, refusals.BadInput(err)
	}
	if refusal := cmp.Or(s.poolLimitRefusal(cmd), s.cursorRefusal(cmd)); refusal != nil {
		return nil, refusal
	}
	result := &fsmpb.Observed{Server: cmd.Server}
	logs := s.eventsByFeature(cmd)
	for _, p := range s.poolsMissingFromStatus(cmd) {
		s.MarkPoolStale(p)
		result.Stale++
	}
	for _, f := range cmd.Features {
		s.observeFeature(cmd, f, logs, result)
	}
	s.finishLog(cmd, logs)
	return &fsmpb.Outcome_Observed{Observed: result}, nil
}

// poolLimitRefusal refuses an observation after which there would be more than MaxMonitoredPools monitored pools.
func (s *State) poolLimitRefusal(cmd *fsmpb.Observe) *fsmpb.Refusal {
	// SightingTable has one row for each monitored pool.
	total := uint64(s.SightingTable.Len()) //nolint:gosec // G115: a count is not negative
	for _, f := range cmd.Features {
		if _, exists := s.PoolTable.Get(seats.MonitoredPoolName(cmd.Server, f.Name)); !exists && !f.Ignored {
			total++
		}
	}
	if total > MaxMonitoredPools {
		return refusals.New(refusals.TooManyWatched, "pools", total, "max", uint64(MaxMonitoredPools))
	}
	return nil
}

// observeFeature creates or updates the pool of one feature. If it can't, it notes the reason in result.
func (s *State) observeFeature(
	cmd *fsmpb.Observe, f *fsmpb.ObservedFeature, logs featureLogs, result *fsmpb.Observed,
) {
	p, exists := s.PoolTable.Get(seats.MonitoredPoolName(cmd.Server, f.Name))
	switch {
	case f.Ignored:
		if exists && p.Monitoring.GetServer() == cmd.Server && !s.PoolHasEnded(p) {
			s.ignorePool(p)
		}
	case !exists:
		watch := s.nextMonitoring(&fsmpb.Watch{Server: strings.Clone(cmd.Server)}, f)
		p = s.AddMonitoredPool(cmd.Server, f, watch)
		s.updatePool(p, f, cmd.ValidFor, logs.take(f.Name))
	case p.Monitoring.GetServer() != cmd.Server:
		// The name is taken by a pool that doesn't mirror this server.
		result.Foreign = append(result.Foreign, p.Name)
	case s.PoolHasEnded(p):
		result.Ended = append(result.Ended, p.Name)
	case cmd.Partial && f.Issued < p.Size:
		// The status is incomplete because a server is down. That server probably has the missing seats, so the
		// pool keeps its size (rule O6).
		s.MarkPoolStale(p)
		result.Stale++
	default:
		s.updatePool(p, f, cmd.ValidFor, logs.take(f.Name))
	}
}

// poolsMissingFromStatus returns the server's pools whose features have disappeared from its status (rule O6). A large
// observation is split into several commands, so cmd covers only a range of feature names, starting at cmd.From.
func (s *State) poolsMissingFromStatus(cmd *fsmpb.Observe) (list []*seats.Pool) {
	prefix := seats.MonitoredPoolName(cmd.Server, "")
	byName := func(f *fsmpb.ObservedFeature, name string) int { return strings.Compare(f.Name, name) }
	s.PoolTable.Rows.Ascend(prefix+cmd.From, func(name string, p *seats.Pool) bool {
		feature, ok := strings.CutPrefix(name, prefix)
		if !ok || !coversFeature(cmd, feature) {
			return false
		}
		_, listed := slices.BinarySearchFunc(cmd.Features, feature, byName)
		if !listed && p.Monitoring.GetServer() == cmd.Server && !p.Monitoring.Ignored {
			list = append(list, p)
		}
		return true
	})
	return list
}

// nextMonitoring returns a pool's new Watch: all that is observed of a feature, apart from its size and its holders.
func (s *State) nextMonitoring(old *fsmpb.Watch, f *fsmpb.ObservedFeature) *fsmpb.Watch {
	next := &fsmpb.Watch{Server: old.Server, Reserved: f.Reserved, Queued: f.Queued, Logged: f.Logged}
	next.NoRoom = s.Follows(rules.ObservationsSayMore) && hasTooFewFreeSeats(f)
	if f.Dated {
		next.Expiries = f.Expiries
		return next
	}
	// This status has no expiry dates, so keep the known ones that are still in the future. Without its option -i,
	// FlexNet's lmstat shows a date only while the feature is in use (rule O9).
	for _, x := range old.Expiries {
		if x.EndsMs > s.Now.WallMs {
			next.Expiries = append(next.Expiries, x)
		}
	}
	return next
}

// hasTooFewFreeSeats reports whether a feature has free seats, but too few for its requests, which take several seats
// each (rule O7). There are two signs of that: requests are queued although seats are free, or every current holder has
// taken more seats than are left.
func hasTooFewFreeSeats(f *fsmpb.ObservedFeature) bool {
	taken := f.InUse + f.Reserved
	if taken >= f.Issued {
		return false
	}
	if f.Queued > 0 {
		return true
	}
	free := f.Issued - taken
	fits := func(holder *fsmpb.ObservedLine) bool { return holder.Seats <= free }
	return len(f.Lines) > 0 && !slices.ContainsFunc(f.Lines, fits)
}

// updatePool gives a pool the size and the holders of its feature, and stores the observation, which is valid for
// validFor seconds. It then removes the offers and tickets that the pool can no longer serve.
func (s *State) updatePool(p *seats.Pool, f *fsmpb.ObservedFeature, validFor uint32, log []*fsmpb.LogEvent) {
	old := p
	watch := s.nextMonitoring(p.Monitoring, f)
	if p.Size != f.Issued || !proto.Equal(p.Monitoring, watch) {
		p = s.UpdateMonitoredPool(p, f.Issued, watch)
	}
	capacityMayDiffer := old.Size != p.Size || old.Monitoring.Reserved != f.Reserved || old.Monitoring.Stale
	if !capacityMayDiffer && s.PoolIsStale(p) {
		// The previous observation has expired, which stopped the queue, but no command has set Watch.Stale yet. So the
		// code above may have seen nothing to update. Mark the pool as changed, so that its queue is served again.
		s.MarkPoolChanged(p)
	}
	lineKeys := s.syncLeases(p, f, log)
	s.storeObservation(p, f, validFor, lineKeys)
	if s.UseOf(p).Offered > 0 {
		s.WithdrawOffersWithoutSeat(p)
	}
	if capacityMayDiffer {
		s.DropImpossibleTickets(p, new(fsmpb.PoolChanged))
	}
}

// storeObservation replaces a pool's SightingRecord. lineKeys identify the feature's status lines.
func (s *State) storeObservation(p *seats.Pool, f *fsmpb.ObservedFeature, validFor uint32, lineKeys []uint64) {
	next := &fsmpb.SightingRecord{
		Pool:    p.ID,
		SeenMs:  s.Now.WallMs,
		UntilMs: s.Now.LeaseMs() + int64(validFor)*1000,
		Lines:   lineKeys,
		Cursor:  s.LastObservation(p).GetCursor(),
	}
	if s.Follows(rules.OldLinesFillNoNewJobs) {
		// Remember the newest lease, because a job that starts later can't own any of these status lines.
		next.LastLease = s.Counters.LastLease
	}
	next.CountsSessions = s.Follows(rules.LoggedSessionsShareSeats) && s.usesSeatPerSession(p, f)
	s.SetObservation(p, next)
}

// ignorePool stops monitoring a pool, and keeps its settings in case the feature is monitored again (rule O10).
func (s *State) ignorePool(p *seats.Pool) {
	if p.Monitoring.Ignored {
		return
	}
	// A feature without status lines ends all leases that mirror the server's holders.
	s.syncLeases(p, new(fsmpb.ObservedFeature), nil)
	s.MarkPoolStale(p)
	p = s.PoolByID(p.ID) // pools are immutable, so read the marked version
	s.UpdateMonitoredPool(p, p.Size, &fsmpb.Watch{Server: p.Monitoring.Server, Stale: true, Ignored: true})
}
