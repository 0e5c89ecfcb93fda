package report

import (
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// A level is a way to group the hourly statistics, such as by pool or by site. A report that is limited to one pool or
// product must read a finer level than it shows. This file chooses that level, and relabels its hours for the report.

// sourceLevelFor returns the stored level that has a level's statistics, once they are limited to a span's pool or
// product. For example, the statistics by pool for one product are in the level by pool and product.
func sourceLevelFor(level stats.Level, span core.Span) stats.Level {
	switch {
	case level == stats.PerPool && span.Product != "", level == stats.PerProduct && span.Pool != "":
		return stats.PerPoolProduct
	case level == stats.PerSite && span.Pool != "":
		return sourceLevelFor(stats.PerPool, span)
	case level == stats.PerSite && span.Product != "":
		return stats.PerSiteProduct
	}
	return level
}

// emit visits an hour once for each wanted level that is read from the hour's level.
func (r *hourReader) emit(hour *stats.Hour) {
	if r.gaps.Overlap(hour.From, hour.To) {
		return
	}
	r.monitored.add(hour)
	r.noteDeletedUnitPool(hour)
	for level := range r.wantedLevels.All {
		if r.sourceLevel[level] == hour.Level {
			r.visit(r.relabel(hour, level))
		}
	}
}

// relabel returns an hour with the label of the given level. The result is valid until the next call.
func (r *hourReader) relabel(hour *stats.Hour, level stats.Level) *stats.Hour {
	if level == hour.Level {
		return hour
	}
	r.relabelled = *hour
	r.relabelled.Level = level
	switch level {
	case stats.PerSite:
		r.relabelled.Label = stats.Label{Level: level, Site: hour.Site, Product: hour.Product}
	case stats.PerProduct:
		r.relabelled.Label = stats.Label{Level: level, Product: hour.Product}
	}
	return &r.relabelled
}
