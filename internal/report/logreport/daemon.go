package logreport

import (
	"slices"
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
	findPrerequisites(log, features, until) // such as the main program that a toolbox needs
	return slices.DeleteFunc(features, func(f *loggedFeature) bool { return len(f.entryIndexes) == 0 }), daemons
}
