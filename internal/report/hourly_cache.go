package report

import (
	"os"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// This file caches the unpacked files of hourly statistics. Each day's file has several levels, such as by pool and by
// site, and each level has a series of hours for every pool or site.

const (
	// The cache has room for two levels of a year. It skips levels with more series than maxSeriesPerLevel, so it
	// takes 100 MB at most.
	maxCachedLevels, maxSeriesPerLevel = 2 * 370, 400
	// Hosted customers each read a few series of the same large levels, so such levels are cached for them, up to
	// this many series in all. That takes 250 MB at most.
	maxHostedSeries = 750_000
)

// readDay returns a stored day's series of some levels that pass a filter. h may be nil.
func (h *HourlyStats) readDay(
	dir string, date time.Time, levels stats.Level, customerPools core.CustomerPools, keep func(*stats.Label) bool,
) (*stats.StoredDay, error) {
	info, err := os.Stat(stats.DayPath(dir, date))
	if err != nil {
		return nil, err
	}
	result := new(stats.StoredDay)
	for level := range levels.All {
		version := levelKey{dir, date.Unix(), info.ModTime().UnixNano(), info.Size(), level}
		unpacked, err := h.readCached(version, customerPools != nil)
		if err != nil {
			return nil, err
		}
		result.DayHeader = unpacked.DayHeader
		series := stats.CustomerSeries(customerPools, unpacked.Series)
		for i := range series {
			if keep(&series[i].Label) {
				result.Series = append(result.Series, series[i])
			}
		}
	}
	return result, nil
}

// levelKey identifies a level in one version of a day's file.
type levelKey struct {
	dir                  string
	date, modified, size int64
	level                stats.Level
}

// readCached reads a level through the cache, because a product's page in the console reads each day four times.
func (h *HourlyStats) readCached(key levelKey, hosted bool) (*stats.StoredDay, error) {
	if h == nil {
		return key.read()
	}
	if stored, cached := h.levelCache.Get(key); cached {
		return stored, nil
	}
	stored, err := key.read()
	if err != nil {
		return stored, err
	}
	// A full cache evicts nothing for a large level. Reports read the days in order, so that would evict the very day
	// with which the next report begins.
	hasRoom := h.cachedSeriesCount.Load()+int64(len(stored.Series)) <= maxHostedSeries
	isSmall := len(stored.Series) <= maxSeriesPerLevel
	mayCacheLarge := hosted && hasRoom
	if isSmall || mayCacheLarge {
		if known, _ := h.levelCache.ContainsOrAdd(key, stored); !known {
			h.cachedSeriesCount.Add(int64(len(stored.Series)))
		}
	}
	return stored, nil
}

func (k levelKey) read() (*stats.StoredDay, error) {
	return stats.ReadLevel(k.dir, time.Unix(k.date, 0), k.level)
}
