package report

import (
	"os"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// This file caches the unpacked files of hourly statistics. Each day's file has several levels, such as by pool and by
// site. With 30 pools, the level "by pool" has 30 series of hours. One entry of the cache is one level of one day.
//
// Small levels are always cached. A large one is cached only for the report of a hosted customer, one of many on a
// vendor's cluster, because all these customers read their few series from the same large levels.

const (
	// maxCachedLevels is the capacity of h.levelCache, an LRU cache: two levels for each day of a year. A level is
	// small if it has at most maxSeriesPerLevel series. A cache full of small levels takes 100 MB at most.
	maxCachedLevels, maxSeriesPerLevel = 2 * 370, 400
	// maxHostedSeries is the number of series in the whole cache (250 MB) beyond which no large level is added.
	maxHostedSeries = 750_000
)

// readDay returns the series that pass keep, from some levels of a stored day. customerPools is nil unless a hosted
// customer asks, who gets only the series of those pools. h may be nil, and nothing is then cached.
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
	// At maxHostedSeries, skip a large level instead of making room for it. Reports read the days in order, so making
	// room would evict the very day with which the next report begins.
	hasRoom := h.cachedSeriesCount.Load()+int64(len(stored.Series)) <= maxHostedSeries
	isSmall := len(stored.Series) <= maxSeriesPerLevel
	mayCacheLarge := hosted && hasRoom
	if isSmall || mayCacheLarge {
		// At maxCachedLevels, this evicts an entry. The cache's callback then lowers cachedSeriesCount.
		if known, _ := h.levelCache.ContainsOrAdd(key, stored); !known {
			h.cachedSeriesCount.Add(int64(len(stored.Series)))
		}
	}
	return stored, nil
}

func (k levelKey) read() (*stats.StoredDay, error) {
	return stats.ReadLevel(k.dir, time.Unix(k.date, 0), k.level)
}
