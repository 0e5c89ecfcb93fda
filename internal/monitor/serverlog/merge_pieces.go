package serverlog

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Log files can overlap, have gaps and come in any order. This file prepares them for merging: it cuts each file into
// pieces, which are continuous runs of entries, and corrects their times.
//
// The logs come from FlexNet or RLM license servers, which run one daemon for each vendor. Times are in seconds.

// maxSilence is the longest pause between two files, or before a restart, during which the server is assumed to have
// been idle. It allows for a long weekend. A longer pause is a gap in the log.
const maxSilence = 4 * day

// splitAtGaps cuts a file's entries into pieces without a gap, in which time doesn't go back by much. A file has
// several if the server was down for long, or if somebody joined files that overlap or are out of order.
func splitAtGaps(entries []Entry) (pieces [][]Entry) {
	start := 0 // of the current piece
	// A long silence is a gap only if the daemon restarts before the next request. Until one of the two happens,
	// possibleGap is the index of the first entry after the silence.
	const none = -1
	possibleGap := none
	cut := func(at int) {
		pieces = append(pieces, entries[start:at])
		start = at
		possibleGap = none
	}
	for i := 1; i < len(entries); i++ {
		step := entries[i].At - entries[i-1].At
		switch {
		case step < -maxStepBack:
			// The files were joined out of order.
			cut(i)
		case step < -minute && overlapsEarlier(entries[start:i], entries[i:]):
			// The next file repeats the end of the previous one.
			cut(i)
		case step > maxSilence:
			possibleGap = i
		}
		if entries[i].Kind == DaemonStarted && possibleGap != none {
			cut(possibleGap)
		} else if entries[i].Kind.isRequest() {
			possibleGap = none
		}
	}
	if start < len(entries) {
		cut(len(entries))
	}
	return pieces
}

// overlapsEarlier distinguishes two overlapping files from a clock that was set back: in overlapping files, the
// next event has been seen before.
func overlapsEarlier(before, after []Entry) bool {
	const searchWindow = 100_000
	upcoming := after[:min(len(after), searchWindow)]
	recent := before[max(0, len(before)-searchWindow):]
	nextEvent := slices.IndexFunc(upcoming, func(e Entry) bool { return e.Kind != otherLine })
	return nextEvent >= 0 && slices.Contains(recent, upcoming[nextEvent])
}

// normaliseTimes converts a piece's local times to UTC, unless zone is nil. It also keeps the times from going
// back, because the order of the lines is more reliable than the server's clock.
func normaliseTimes(piece []Entry, zone *time.Location) {
	latest := int64(math.MinInt64)
	for i := range piece {
		at := piece[i].At
		if zone != nil {
			// The local time was parsed as if it were UTC. Read the same date and time of day in the real zone.
			local := time.Unix(at, 0).UTC()
			at = time.Date(local.Year(), local.Month(), local.Day(),
				local.Hour(), local.Minute(), local.Second(), 0, zone).Unix()
		}
		latest = max(latest, at)
		piece[i].At = latest
	}
}

// compareTimeSpans orders pieces by their start, and then by their end.
func compareTimeSpans(a, b []Entry) int {
	return cmp.Or(cmp.Compare(a[0].At, b[0].At), cmp.Compare(a[len(a)-1].At, b[len(b)-1].At))
}
