package serverstatus

import (
	"slices"
	"strings"

	"github.com/licet/licet/internal/system/lazy"
)

// One status can cover several license servers, and each can run several vendor daemons. If the same daemon has a
// feature on several servers, the seats are added up. Features of the same name from different daemons are different
// products.

var (
	daemonsHeading = lazy.Regexp(`^Vendor daemon status \(on (\S+)\)`)
	daemonState    = lazy.Regexp(`^(\S+): (UP\b|The desired vendor)`)
)

// status merges the parsed entries, and divides them into usable and skipped features.
func (p *parser) status() Status {
	status := Status{SomeServerDown: p.earlierServerDown || p.isDown()}
	for _, e := range p.mergeFeatures() {
		if e.skipReason != "" {
			status.Skipped = append(status.Skipped, Skipped{e.FullName(), e.skipReason, e.unreadable()})
			continue
		}
		e.Issued = min(e.Issued, maxSeats)
		e.InUse = min(e.InUse, maxSeats)
		e.Reserved = min(e.Reserved, maxSeats)
		p.applyExpiries(e)
		status.Features = append(status.Features, e.Feature)
	}
	return status
}

// mergeFeatures adds up the entries that several servers have for one feature. The first entry of a name is kept
// even if it is unreadable, because another server's counts alone would be wrong.
func (p *parser) mergeFeatures() (list []*parsedFeature) {
	// maxDaemons bounds the work for a text that repeats one name.
	const maxDaemons = 16
	// source identifies one server's contribution to a merged entry.
	type source struct {
		merged *parsedFeature
		host   string
	}
	byName := map[string][]*parsedFeature{}
	counted := map[source]bool{}
	for _, e := range p.parsedFeatures {
		if e.skipReason == reasonUncounted {
			list = append(list, e) // it has no seats to add up
			continue
		}
		// sameName has one entry for each daemon. target is the one that e belongs to, if any.
		sameName := byName[e.Name]
		var target *parsedFeature
		if i := slices.IndexFunc(sameName, func(first *parsedFeature) bool { return !e.ofOtherDaemon(first) }); i >= 0 {
			target = sameName[i]
		}
		isFromFurtherServer := target != nil && e.host != "" && target.host != "" && !counted[source{target, e.host}]
		switch {
		case isFromFurtherServer:
			counted[source{target, e.host}] = true
			target.add(e)
		case target == nil && len(sameName) < maxDaemons: // the first entry of this daemon
			byName[e.Name] = append(sameName, e)
			counted[source{e, e.host}] = true
			if len(sameName) > 0 {
				// Several daemons have this name, so FullName must tell them apart.
				e.NeedsDaemonPrefix = true
				sameName[0].NeedsDaemonPrefix = true
			}
			list = append(list, e)
		default:
			// There are too many daemons, or a server is unnamed or already counted. Never count seats twice.
			e.skipReason = reasonRepeated
			list = append(list, e)
		}
	}
	return list
}

// daemonList is the host and the vendor daemons under which FlexNet lists the next features.
type daemonList struct {
	host    string
	daemons []string
	// followedByFeature is true once a feature has followed the list, so that the next daemon starts a new list.
	followedByFeature bool
}

// parseDaemonLine updates the list if a line is a heading or gives the state of a daemon. It ignores other lines.
func (d *daemonList) parseDaemonLine(line string) {
	if m := daemonsHeading().FindStringSubmatch(line); m != nil {
		*d = daemonList{host: strings.ToLower(m[1])}
	} else if strings.HasPrefix(line, "License server status") {
		*d = daemonList{}
	} else if m := daemonState().FindStringSubmatch(line); m != nil {
		if d.followedByFeature {
			*d = daemonList{host: d.host}
		}
		if m[2] == "UP" {
			d.daemons = append(d.daemons, m[1])
		}
	}
}

// unreadable reports whether the entry is skipped because its counts are unknown. Uncounted features and repeated
// entries are skipped too, but no seats are missed without them.
func (e *parsedFeature) unreadable() bool {
	return e.skipReason != "" && e.skipReason != reasonUncounted && e.skipReason != reasonRepeated
}

// ofOtherDaemon reports whether two entries are known to come from different vendor daemons.
func (e *parsedFeature) ofOtherDaemon(other *parsedFeature) bool {
	return len(e.Daemons) == 1 && len(other.Daemons) == 1 && e.Daemons[0] != other.Daemons[0]
}

// add adds another server's seats of the same feature. If that server's entry is unreadable, the sum is skipped too.
func (e *parsedFeature) add(other *parsedFeature) {
	if other.unreadable() {
		e.skipReason = other.skipReason
	}
	e.Issued += other.Issued
	e.InUse += other.InUse
	e.Reserved += other.Reserved
	e.Queued += other.Queued
	e.Holders = append(e.Holders, other.Holders...)
	for day, seats := range other.SeatsByLastDay {
		e.addExpiry(day, seats)
	}
}

// FullName returns the feature's name, or "daemon.name" if another daemon has a feature of the same name.
func (f Feature) FullName() string {
	if f.NeedsDaemonPrefix {
		return f.Daemons[0] + "." + f.Name
	}
	return f.Name
}
