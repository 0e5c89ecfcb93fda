package logreport

import (
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
)

// loggedDaemon summarises the lines of one vendor daemon, the process that serves a vendor's features.
type loggedDaemon struct {
	log           *serverlog.Log
	name          string
	loggedPeriods []serverlog.Period
	// startIndexes locates the daemon's starts in log.Entries.
	startIndexes                 []uint32
	checkouts, checkins, denials int
	// parallelUsers has the first few users who had several sessions on one host.
	parallelUsers    []string
	hasLicensedSeats bool
}

// groupByFeature assigns a log's entries to their features, and counts them for each daemon. It returns the features
// that have entries other than daemon starts and reservations, and all daemons.
func groupByFeature(log *serverlog.Log, until time.Time) (list []*loggedFeature, daemons []*loggedDaemon) {
	byName := map[string]*loggedDaemon{}
	features := make([]*loggedFeature, len(log.Features))
	for i, id := range log.Features {
		if byName[id.Daemon] == nil {
			byName[id.Daemon] = &loggedDaemon{log: log, name: id.Daemon, loggedPeriods: log.PeriodsByDaemon[id.Daemon]}
			daemons = append(daemons, byName[id.Daemon])
		}
		features[i] = &loggedFeature{log: log, name: id.Name, daemon: byName[id.Daemon]}
	}
	for i, entry := range log.Entries {
		feature := features[entry.FeatureIndex]
		index := uint32(i)
		switch {
		case entry.Kind == serverlog.DaemonStarted:
			feature.daemon.startIndexes = append(feature.daemon.startIndexes, index)
			continue
		case entry.Kind == serverlog.Reserved:
			feature.reservationIndexes = append(feature.reservationIndexes, index)
			continue
		case entry.Kind == serverlog.Checkout:
			feature.daemon.checkouts++
		case entry.Kind == serverlog.CheckIn:
			feature.daemon.checkins++
		case entry.Kind.IsDenial():
			feature.daemon.denials++
		}
		feature.entryIndexes = append(feature.entryIndexes, index)
	}
	for _, feature := range features {
		feature.findParallelUsers()
	}
	findPrerequisites(log, features, until)
	return slices.DeleteFunc(features, func(f *loggedFeature) bool { return len(f.entryIndexes) == 0 }), daemons
}

func (o OwnedFeature) isServedBy(daemon *loggedDaemon) bool {
	same := func(name string) bool { return strings.EqualFold(name, daemon.name) }
	return len(o.Daemons) == 0 || slices.ContainsFunc(o.Daemons, same)
}

// daemonsWithCheckouts returns the daemons that serve the owned feature, and have logged a checkout of any feature.
func (o OwnedFeature) daemonsWithCheckouts(daemons []*loggedDaemon) []*loggedDaemon {
	irrelevant := func(d *loggedDaemon) bool { return d.checkouts == 0 || !o.isServedBy(d) }
	return slices.DeleteFunc(slices.Clone(daemons), irrelevant)
}

// mergeOwnedFeatures merges the features that the company owns into the list of features from the log. It sets their
// seats and display names, and adds the owned features that nobody used. absent names the owned features whose usage is
// unknown, because this log doesn't mention them and their daemon may write to another log.
func mergeOwnedFeatures(
	list []*loggedFeature, daemons []*loggedDaemon, owned []OwnedFeature,
) (_ []*loggedFeature, absent []string) {
	byName := map[string][]*loggedFeature{}
	for _, feature := range list {
		byName[strings.ToLower(feature.name)] = append(byName[strings.ToLower(feature.name)], feature)
	}
	for _, item := range owned {
		name := strings.ToLower(item.Name)
		activeDaemons := item.daemonsWithCheckouts(daemons)
		i := slices.IndexFunc(byName[name], func(f *loggedFeature) bool { return item.isServedBy(f.daemon) })
		mayBeInOtherLog := len(item.Daemons) == 0 || len(activeDaemons) < len(item.Daemons)
		var feature *loggedFeature
		switch {
		case i >= 0:
			feature = byName[name][i]
		case mayBeInOtherLog:
			absent = append(absent, item.Name)
			continue
		default:
			// All of the feature's daemons write to this log, so nobody has used the feature.
			feature = &loggedFeature{log: activeDaemons[0].log, name: item.Name, daemon: activeDaemons[0]}
			byName[name] = append(byName[name], feature)
			list = append(list, feature)
		}
		feature.Seats = item.Seats
		feature.idleReservedSeats = max(feature.idleReservedSeats, item.Reserved)
		feature.statusShowsCheckout = feature.statusShowsCheckout || item.InUse
		feature.hasServerStatus = feature.hasServerStatus || item.FromStatus
		feature.seatsOverridden = !item.fromLicense
	}
	setFeatureDisplayNames(list, byName)
	return list, absent
}

// setFeatureDisplayNames sets the names that the report shows. If several daemons serve features with the same name,
// each is shown as DAEMON.FEATURE. byName has the features by their lower-case names.
func setFeatureDisplayNames(list []*loggedFeature, byName map[string][]*loggedFeature) {
	for _, feature := range list {
		feature.Feature = feature.name
		feature.Daemon = feature.daemon.name
		ofOtherDaemon := func(other *loggedFeature) bool { return other.daemon != feature.daemon }
		if slices.ContainsFunc(byName[strings.ToLower(feature.name)], ofOtherDaemon) {
			feature.Feature = feature.Daemon + "." + feature.name
		}
	}
}
