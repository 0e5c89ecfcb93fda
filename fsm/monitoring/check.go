package monitoring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// This file validates the Observe command, which reports the status of another license server, such as FlexNet. The
// status lists that server's features (products). Each feature has a line for each holder of its seats.

// RulesForObserve returns the oldest revision of the state machine's rules that supports all the fields that the
// command uses. cmd may be nil.
func RulesForObserve(cmd *fsmpb.Observe) uint32 {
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
	poolName := seats.MonitoredPoolName(server, f.Name)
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
