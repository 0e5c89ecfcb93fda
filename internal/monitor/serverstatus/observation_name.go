package serverstatus

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/lazy"
)

// Each feature of a monitored license server becomes a product in licet, with a pool of its own. This file chooses the
// products' names, and skips the features that can't have a pool.

// namedFeature is a feature with the name that it has in licet.
type namedFeature struct {
	Feature
	product string
	// ignored is true if Options.FeaturePatterns excludes the feature. Only its name and its total seats are sent.
	ignored bool
}

// nameFeatures returns the features that can have a pool, sorted by the names of their products.
func (s Status) nameFeatures(o Options) (list []namedFeature, skipped []Skipped) {
	nameCounts := s.countProductNames(o.Server)
	for _, unusable := range s.Skipped {
		if Matches(o.FeaturePatterns, unusable.Name) {
			skipped = append(skipped, unusable)
		}
	}
	for _, f := range s.Features {
		candidate := namedFeature{Feature: f, product: productName(o.Server, f.FullName())}
		candidate.ignored = !Matches(o.FeaturePatterns, f.Name) && !Matches(o.FeaturePatterns, candidate.product)
		switch why := candidate.whySkipped(o.Server, nameCounts[candidate.product]); {
		case why == "":
			list = append(list, candidate)
		case !candidate.ignored:
			skipped = append(skipped, Skipped{Name: f.FullName(), Why: why})
		}
	}
	slices.SortFunc(list, func(a, b namedFeature) int { return cmp.Compare(a.product, b.product) })
	return list, skipped
}

// countProductNames counts the features that would get each product name, including the unreadable ones.
func (s Status) countProductNames(server string) map[string]int {
	counts := map[string]int{}
	for _, f := range s.Features {
		counts[productName(server, f.FullName())]++
	}
	for _, skipped := range s.Skipped {
		if skipped.Unreadable {
			counts[productName(server, skipped.Name)]++
		}
	}
	return counts
}

// whySkipped says why a feature can't have a pool, or returns "". sameName counts the features with its product
// name, including itself.
func (f namedFeature) whySkipped(server string, sameName int) string {
	// If names collide, a feature whose name licet did not have to change keeps it.
	renamed := f.product != f.Name || f.NeedsDaemonPrefix
	switch {
	case len(seats.MonitoredPoolName(server, f.product)) > monitoring.MaxMonitoredName:
		return fmt.Sprintf("its pool name would be longer than %d characters; use a shorter NAME",
			monitoring.MaxMonitoredName)
	case signed.CheckName("name", f.product) != nil:
		return "its name doesn't start with a letter or a digit"
	case sameName > 1 && renamed:
		return "another feature would also be called " + f.product
	case f.Issued == 0:
		return "no seats are issued"
	}
	return ""
}

var invalidNameChars = lazy.Regexp(`[^A-Za-z0-9._-]`)

// productName turns a feature's name into one that a product can have. If that is too long for the pool's name, a
// hash replaces its end.
func productName(server, feature string) string {
	const hashLength = 6
	name := invalidNameChars().ReplaceAllString(feature, "_")
	bytesLeft := monitoring.MaxMonitoredName - len(seats.MonitoredPoolName(server, ""))
	hasRoomForHash := bytesLeft > 2*hashLength // otherwise too little of the name would remain
	if len(name) > bytesLeft && hasRoomForHash {
		const hashBits, bitsPerHexDigit = 64, 4
		shortHash := hashOf(feature) >> (hashBits - bitsPerHexDigit*hashLength)
		prefix := name[:bytesLeft-len("-")-hashLength]
		return fmt.Sprintf("%s-%0*x", prefix, hashLength, shortHash)
	}
	return name
}

// Matches reports whether a feature's name matches one of some patterns, such as "ansys*". Case doesn't matter, and an
// empty list of patterns matches every name.
func Matches(patterns []string, name string) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(strings.ToLower(pattern), strings.ToLower(name)) // a bad pattern matches nothing
		return matches
	})
}
