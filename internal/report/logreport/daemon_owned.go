package logreport

import (
	"slices"
	"strings"
)

// A license server's log shows which features (products) were used. An OwnedFeature says how many seats of a feature
// the company has. This file matches the two by name and by daemon, the process that serves one vendor's features.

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

// isServedBy reports whether a daemon may serve the feature. If the feature names no daemons, any of them may.
func (o OwnedFeature) isServedBy(daemon *loggedDaemon) bool {
	same := func(name string) bool { return strings.EqualFold(name, daemon.name) }
	return len(o.Daemons) == 0 || slices.ContainsFunc(o.Daemons, same)
}

// daemonsWithCheckouts returns the daemons that serve the owned feature, and have logged a checkout of any feature.
func (o OwnedFeature) daemonsWithCheckouts(daemons []*loggedDaemon) []*loggedDaemon {
	irrelevant := func(d *loggedDaemon) bool { return d.checkouts == 0 || !o.isServedBy(d) }
	return slices.DeleteFunc(slices.Clone(daemons), irrelevant)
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
