package stats

import (
	"github.com/licet/licet/fsm/fsmpb"
)

// This file accumulates one hour of statistics for one Label, such as a pool or a whole site. Each pool or product that
// feeds a counter is a contribution. A monitored pool mirrors another license server, which grants the seats while
// licet only observes it.

// hourCounter counts the current hour of one Label.
type hourCounter struct {
	Hour
	// Hour's SeatMs and WaitMs include the current seats and queue up to countedUntilMs.
	seatsInUse, queueLength, countedUntilMs int64
	// A contribution is live until its pool or product is deleted. After that, it stays in contributionCount until its
	// last seat is free.
	contributionCount, liveCount int
	changedThisHour              bool
	// liveByOrigin counts the live contributions by where their data comes from: licet itself, a monitored server, or a
	// monitored server whose data is out of date (stale).
	liveByOrigin [OriginStale + 1]int
	// liveWithLog counts the live contributions from monitored servers whose logs licet reads.
	liveWithLog int
	// monitoring is the monitoring state of the counter's pool. It means nothing for sums.
	monitoring *fsmpb.Watch
}

// isSum reports whether the counter adds up several pools.
func (c *hourCounter) isSum() bool { return c.Level&SumLevels != 0 }

func (c *hourCounter) adjustUsage(now, seats, tickets int64) {
	c.addElapsedTime(now)
	c.seatsInUse += seats
	c.queueLength += tickets
	c.changedThisHour = true
	c.Peak = max(c.Peak, uint64(max(c.seatsInUse, 0)))
}

// addElapsedTime adds the seat time and the waiting time up to a moment.
func (c *hourCounter) addElapsedTime(until int64) {
	c.SeatMs += uint64(max(c.seatsInUse*(until-c.countedUntilMs), 0))
	c.WaitMs += uint64(max(c.queueLength*(until-c.countedUntilMs), 0))
	if c.countMonitoredPools() > 0 {
		c.addMonitoredTime(uint64(max(until-c.countedUntilMs, 0)))
	}
	c.countedUntilMs = until
}

func (c *hourCounter) countMonitoredPools() int { return c.liveCount - c.liveByOrigin[OriginLicet] }

// addMonitoredTime adds a length of time in which at least one of the counter's pools was monitored.
func (c *hourCounter) addMonitoredTime(ms uint64) {
	// One stale pool marks the whole hour as stale, but StaleMs counts only the time in which all pools were stale.
	stalePools := c.liveByOrigin[OriginStale]
	if stalePools > 0 && ms > 0 {
		c.Origin = OriginStale
	} else if c.Origin == OriginLicet {
		c.Origin = OriginMonitored
	}
	if stalePools == c.liveCount {
		c.StaleMs += ms
		return
	}
	if allLogsAreRead := c.liveWithLog == c.countMonitoredPools(); allLogsAreRead {
		c.LoggedMs += ms
	}
	if !c.isSum() && c.isMonitoredPoolFull() {
		c.FullMs += ms
	}
}

// isMonitoredPoolFull reports whether all seats are in use or reserved, or the free ones are too few for any request.
func (c *hourCounter) isMonitoredPoolFull() bool {
	allTaken := c.seatsInUse > 0 && uint64(c.seatsInUse)+c.monitoring.GetReserved() >= c.Size
	return allTaken || c.monitoring.GetNoRoom()
}

// adjustLiveCounts adds a contribution to the counts of live ones, or takes it out if delta is -1.
func (c *hourCounter) adjustLiveCounts(part *contribution, delta int) {
	c.liveCount += delta
	c.liveByOrigin[part.origin] += delta
	if part.hasLog {
		c.liveWithLog += delta
	}
}
