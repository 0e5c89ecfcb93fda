// Package threshold has the numbers that decide whether a node is healthy. The nodes, `licet status`, `licet doctor`
// and the console share them. A test compares them with the manual and with the alert rules.
package threshold

import (
	"time"

	"github.com/licet/licet/internal/system/roundtrip"
)

// These make a node unhealthy, so that it is not promoted and doesn't lead.
const (
	// SlowWrite is a long wait for the Raft log. A vote needs three writes, so a slower disk delays elections.
	SlowWrite = 500 * time.Millisecond
	// SlowWakeUp is a long wait for a processor.
	SlowWakeUp = 250 * time.Millisecond
	// Tolerance is how much time a node may lose in long waits.
	Tolerance = 6 * time.Second
	// StuckWrite is a write that is enough by itself, because the cluster grants nothing meanwhile.
	StuckWrite = 7 * time.Second
	// Stall is how long a node's work may stand still. It is longer than StuckWrite, so a slow disk is known by then.
	Stall = 10 * time.Second
	// Silence is how long a node may go without hearing from the leader, with the default settings.
	Silence = 2 * time.Second
)

// SilenceFor returns Silence for a node with this raft.heartbeat_timeout.
func SilenceFor(heartbeatTimeout time.Duration) time.Duration {
	return roundtrip.Scale(Silence, heartbeatTimeout)
}

const (
	// LagEntries is how many log entries a node may be behind, and still be promoted or lead.
	LagEntries = 1000
	// WarnFlush is the median time of a flush above which the doctor warns of a disk.
	WarnFlush = 20 * time.Millisecond
	// FailFlush is the time of a flush that makes a SlowWrite, because a write needs two.
	FailFlush = SlowWrite / 2
	// WarnFreeBytes is the free space below which a disk needs attention.
	WarnFreeBytes = 1 << 30
	// WarnFreeShare is the same as a share of the disk's size.
	WarnFreeShare = 0.1
	// MinFreeBytes is the free space below which a node should neither start nor lead. It covers a few minutes of
	// writes and a snapshot of a medium-sized state.
	MinFreeBytes = 64 << 20
	// SkewDivisor is the part of limits.max_clock_skew from which a clock needs attention.
	SkewDivisor = 5
	// CertificateWarning is how long before its end a certificate needs attention.
	CertificateWarning = 30 * 24 * time.Hour
)
