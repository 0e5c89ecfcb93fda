package monitoring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// Besides the size and the leases, an observation updates two records for each pool:
//
//	fsmpb.Watch (Pool.Monitoring)  the feature's properties, such as reserved seats and expiry dates
//	fsmpb.SightingRecord           which status lines were seen, and until when the observation is valid
//
// When its observation expires, a pool is stale, and stops granting seats. This happens in two steps:
//
//	PoolIsStale  is true as soon as the time has passed
//	Watch.Stale  is set later, when a command calls MarkPoolStale, which also withdraws the pool's offers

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
	if s.HasRule(rules.StatusesAreStored) {
		s.storeStatus(cmd)
	}
	return &fsmpb.Outcome_Observed{Observed: result}, nil
}

// poolLimitRefusal refuses an observation after which there would be more than MaxMonitoredPools monitored pools.
func (s *State) poolLimitRefusal(cmd *fsmpb.Observe) *fsmpb.Refusal {
	// ObservationTable has one row for each monitored pool.
	total := uint64(s.ObservationTable.Len()) //nolint:gosec // G115: a count is not negative
	for _, f := range cmd.Features {
		if _, exists := s.PoolTable().Get(pools.MonitoredPoolName(cmd.Server, f.Name)); !exists && !f.Ignored {
			total++
		}
	}
	if total > MaxMonitoredPools {
		return refusals.New(refusals.TooManyWatched, "pools", total, "max", uint64(MaxMonitoredPools))
	}
	return nil
}

// poolOfFeature returns the pool that mirrors a server's feature, or nil.
func (s *State) poolOfFeature(server, feature string) *pools.Pool {
	if p, ok := s.PoolTable().Get(pools.MonitoredPoolName(server, feature)); ok && p.Monitoring.GetServer() == server {
		return p
	}
	return nil
}

// observeFeature creates or updates the pool of one feature. If it can't, it notes the reason in result.
func (s *State) observeFeature(
	cmd *fsmpb.Observe, f *fsmpb.ObservedFeature, logs featureLogs, result *fsmpb.Observed,
) {
	p, exists := s.PoolTable().Get(pools.MonitoredPoolName(cmd.Server, f.Name))
	switch {
	case f.Ignored:
		if exists && p.Monitoring.GetServer() == cmd.Server && !s.PoolHasEnded(p) {
			s.ignorePool(p)
		}
	case !exists:
		watch := s.updatedWatch(&fsmpb.Watch{Server: strings.Clone(cmd.Server)}, f)
		p = s.AddMonitoredPool(cmd.Server, f, watch)
		s.updatePool(p, f, cmd.ValidFor, logs.take(f.Name))
	case p.Monitoring.GetServer() != cmd.Server:
		// The name is taken by a pool that doesn't mirror this server.
		result.Foreign = append(result.Foreign, p.Name)
	case s.PoolHasEnded(p):
		// The pool has passed its end date, or is being deleted.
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

// poolsMissingFromStatus returns the server's pools whose features have disappeared from its status (rule O6).
func (s *State) poolsMissingFromStatus(cmd *fsmpb.Observe) (list []*pools.Pool) {
	prefix := pools.MonitoredPoolName(cmd.Server, "")
	byName := func(f *fsmpb.ObservedFeature, name string) int { return strings.Compare(f.Name, name) }
	s.PoolTable().Rows.Ascend(prefix+cmd.From, func(name string, p *pools.Pool) bool {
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

// updatedWatch returns a pool's new Watch: all that is observed of a feature, apart from its size and its holders.
func (s *State) updatedWatch(old *fsmpb.Watch, f *fsmpb.ObservedFeature) *fsmpb.Watch {
	next := &fsmpb.Watch{Server: old.Server, Reserved: f.Reserved, Queued: f.Queued, Logged: f.Logged}
	next.NoRoom = s.HasRule(rules.ObservationsSayMore) && hasTooFewFreeSeats(f)
	if f.Dated {
		next.Expiries = f.Expiries
		next.Permanent = len(f.Expiries) == 0 && s.HasRule(rules.PermanentLicensesAreKnown)
		return next
	}
	// This status has no expiry dates, so keep the known ones that are still in the future. Without its option -i,
	// FlexNet's lmstat shows a date only while the feature is in use (rule O9).
	next.Permanent = old.Permanent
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
	fits := func(holder *fsmpb.ObservedLine) bool { return holder.Seats <= f.Issued-taken }
	return taken < f.Issued && (f.Queued > 0 || len(f.Lines) > 0 && !slices.ContainsFunc(f.Lines, fits))
}

// updatePool gives a pool the size and the holders of its feature, and stores the observation, which is valid for
// validFor seconds. It then removes the offers and tickets that the pool can no longer serve.
func (s *State) updatePool(p *pools.Pool, f *fsmpb.ObservedFeature, validFor uint32, log []*fsmpb.LogEvent) {
	old := p
	watch := s.updatedWatch(p.Monitoring, f)
	if p.Size != f.Issued || !proto.Equal(p.Monitoring, watch) {
		p = s.UpdateMonitoredPool(p, f.Issued, watch)
	}
	capacityMayDiffer := old.Size != p.Size || old.Monitoring.Reserved != f.Reserved || old.Monitoring.Stale
	if !capacityMayDiffer && s.PoolIsStale(p) {
		// The previous observation has expired, which stopped the queue, but Watch.Stale was not set yet. So the pool
		// looks unchanged, and nothing above may have restarted its queue. Have it served at the end of the command.
		// This check must precede storeObservation, which makes the pool fresh.
		s.MarkPoolChanged(p)
	}
	lineKeys := s.syncLeases(p, f, log)
	s.storeObservation(p, f, validFor, lineKeys)
	if s.UseOf(p).Offered > 0 {
		s.WithdrawOffersWithoutSeat(p)
	}
	if capacityMayDiffer {
		// A ticket for 8 seats can't be served if only 5 remain. The list of dropped tickets isn't needed here.
		s.DropImpossibleTickets(p, new(fsmpb.PoolChanged))
	}
}

// storeObservation replaces a pool's SightingRecord. lineKeys let the next observation tell old status lines from new
// ones. The record expires by the lease clock, which stands still while the cluster has no leader.
func (s *State) storeObservation(p *pools.Pool, f *fsmpb.ObservedFeature, validFor uint32, lineKeys []uint64) {
	next := &fsmpb.SightingRecord{
		Pool:    p.ID,
		SeenMs:  s.Now.WallMs,
		UntilMs: s.Now.LeaseMs() + int64(validFor)*1000,
		Lines:   lineKeys,
		Cursor:  s.LastObservation(p).GetCursor(),
	}
	if s.HasRule(rules.OldLinesFillNoNewJobs) {
		// The server may go on listing a job that has ended. Remember the newest lease, so that the next observation
		// doesn't match such a line to a job that started after this one (rule O3).
		next.LastLease = s.Counters.LastLease
	}
	// Note whether the server takes two seats or one for a user's two sessions on one host, so that licet counts the
	// logged checkouts in the same way (rule O8).
	next.CountsSessions = s.HasRule(rules.LoggedSessionsShareSeats) && s.usesSeatPerSession(p, f)
	s.pools().SetObservation(p, next)
}

// ignorePool stops monitoring a pool, and keeps its settings in case the feature is monitored again (rule O10).
func (s *State) ignorePool(p *pools.Pool) {
	if p.Monitoring.Ignored {
		return
	}
	// A feature without status lines ends all leases that mirror the server's holders.
	s.syncLeases(p, new(fsmpb.ObservedFeature), nil)
	s.MarkPoolStale(p)
	p = s.PoolByID(p.ID) // pools are immutable, so read the marked version
	s.UpdateMonitoredPool(p, p.Size, &fsmpb.Watch{Server: p.Monitoring.Server, Stale: true, Ignored: true})
}

// RulesForObserve returns the oldest revision of the state machine's rules that supports all the fields that the
// command uses. cmd may be nil.
func RulesForObserve(cmd *fsmpb.Observe) uint32 {
	if cmd.GetDelta() != nil {
		return rules.Revision8
	}
	usesRevision6Fields := func(f *fsmpb.ObservedFeature) bool {
		return f.Queued > 0 || f.Dated || len(f.Expiries) > 0 || f.Logged || f.Ignored
	}
	if cmd.GetPartial() || cmd.GetLog() != nil || slices.ContainsFunc(cmd.GetFeatures(), usesRevision6Fields) {
		return rules.Revision6
	}
	return rules.Revision5
}

// checkObserve returns the first error in a command. The features must be sorted by name.
func checkObserve(cmd *fsmpb.Observe) error {
	holders := uint64(0)
	for i, f := range cmd.Features {
		if err := checkFeature(cmd.Server, f); err != nil {
			return err
		}
		outOfOrder := i > 0 && f.Name <= cmd.Features[i-1].Name
		if outOfOrder || !coversFeature(cmd, f.Name) {
			return fmt.Errorf("features: %s appears twice, is out of order, or is not between from and before", f.Name)
		}
		holders += uint64(len(f.Lines))
	}
	return cmp.Or(
		signed.CheckName("server", cmd.Server),
		plain.CheckRange("valid_for", uint64(cmd.ValidFor), 1, MaxValidFor),
		plain.CheckRange("number of features", uint64(len(cmd.Features)), 0, MaxObservedFeatures),
		plain.CheckRange("number of holders", holders, 0, MaxObservedLines),
		checkLog(cmd.Log),
	)
}

// coversFeature reports whether a feature is in the range of names that a command covers. A large observation is
// split into several commands by feature name.
func coversFeature(cmd *fsmpb.Observe, feature string) bool {
	return feature >= cmd.From && (cmd.Before == "" || feature < cmd.Before)
}

// checkFeature validates a feature, its holders, and the name of the pool that will mirror it.
func checkFeature(server string, f *fsmpb.ObservedFeature) error {
	poolName := pools.MonitoredPoolName(server, f.Name)
	err := cmp.Or(
		signed.CheckName("features", f.Name),
		plain.CheckRange("length of the pool's name", uint64(len(poolName)), 1, uint64(MaxMonitoredName)),
		plain.CheckRange("issued", f.Issued, 1, signed.MaxQuantity),
		plain.CheckRange("in_use", f.InUse, 0, signed.MaxQuantity),
		plain.CheckRange("reserved", f.Reserved, 0, signed.MaxQuantity),
	)
	for _, line := range f.Lines {
		err = cmp.Or(
			err,
			plain.CheckLine("user", line.User),
			plain.CheckLine("client", line.Client),
			plain.CheckRange("seats", line.Seats, 0, signed.MaxQuantity),
			// Words is the text that follows the user's name in the server's output.
			plain.CheckRange("length of words", uint64(len(line.Words)), 0, plain.MaxLine),
		)
	}
	return cmp.Or(
		err,
		plain.CheckRange("queued", f.Queued, 0, signed.MaxQuantity),
		checkExpiries(f.Expiries),
	)
}

// checkExpiries validates the dates on which a feature's licenses expire. They must be in ascending order.
func checkExpiries(list []*fsmpb.Expiry) error {
	err := plain.CheckRange("number of expiries", uint64(len(list)), 0, MaxExpiries)
	var previousMs int64
	for _, expiry := range list {
		if expiry.EndsMs <= previousMs || expiry.EndsMs > base.MaxDateMs {
			return errors.New("expiries: a date appears twice, is out of order, or is out of range")
		}
		previousMs = expiry.EndsMs
		err = cmp.Or(err, plain.CheckRange("seats", expiry.Seats, 0, signed.MaxQuantity))
	}
	return err
}

// checkLog validates an optional excerpt of the server's log. From and To are the positions in the log before and after
// its events. From is empty in the first excerpt.
func checkLog(log *fsmpb.ObservedLog) error {
	if log == nil {
		return nil
	}
	err := cmp.Or(
		plain.CheckRange("length of from", uint64(len(log.From)), 0, MaxLogCursor),
		plain.CheckRange("length of to", uint64(len(log.To)), 1, MaxLogCursor),
		plain.CheckRange("number of events", uint64(len(log.Events)), 0, MaxLogEvents),
	)
	for _, e := range log.Events {
		if !slices.Contains(LogKinds(), e.Kind) {
			return fmt.Errorf("kind: %.40q is not one of %v", e.Kind, LogKinds())
		}
		err = cmp.Or(
			err,
			signed.CheckName("feature", e.Feature),
			plain.CheckLine("user", e.User),
			plain.CheckLine("client", e.Client),
			plain.CheckRange("seats", e.Seats, 0, signed.MaxQuantity),
		)
	}
	return err
}
