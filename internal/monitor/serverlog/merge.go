package serverlog

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Log files can overlap, have gaps and come in any order. So splitAtGaps cuts each file into pieces, which are
// continuous runs of entries, and merge combines the pieces.

// merge combines pieces, which are sorted by their start, in order of time. It drops the lines without an event,
// and the duplicates in overlapping pieces, which it counts.
func merge(pieces [][]Entry, features []Feature) (entries []Entry, repeated int) {
	total := 0
	for _, piece := range pieces {
		total += len(piece)
	}
	entries = make([]Entry, 0, total)
	// Each piece that overlaps an earlier one gets a source number of its own, and all others have source 0. Only equal
	// entries from different sources count as duplicates.
	overlaps := 0
	end := int64(math.MinInt64) // of all pieces so far
	for i, piece := range pieces {
		source := uint16(0)
		sameSpanAsPrevious := i > 0 && compareTimeSpans(piece, pieces[i-1]) == 0
		if piece[0].At < end || sameSpanAsPrevious {
			source = uint16(overlaps%math.MaxUint16 + 1) // counts from 1, and skips 0 when it wraps around
			overlaps++
		}
		end = max(end, piece[len(piece)-1].At)
		for _, e := range piece {
			if e.Kind != otherLine {
				e.source = source
				entries = append(entries, e)
			}
		}
	}
	if overlaps == 0 {
		return entries, 0
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
	entries = withoutStandbyStarts(entries, features)
	kept := withoutDuplicates(entries)
	return kept, len(entries) - len(kept)
}

// withoutStandbyStarts handles the logs of three redundant servers, of which only one grants seats at a time. A
// DaemonStarted entry normally frees all seats, but the start of a standby server must not. So such an entry is
// postponed until that server handles a request, and is dropped if it never does. A start also cancels the earlier
// reservations, so those that the server has listed meanwhile are repeated after it.
func withoutStandbyStarts(entries []Entry, features []Feature) []Entry {
	type server struct {
		daemon string
		source uint16
	}
	lastRequest := map[string]Entry{} // by daemon
	postponedStarts := map[server][]Entry{}
	list := make([]Entry, 0, len(entries))
	for _, e := range entries {
		origin := server{features[e.FeatureIndex].Daemon, e.source}
		last, served := lastRequest[origin.daemon]
		isActiveServer := served && last.source == e.source
		if e.Kind == DaemonStarted && !isActiveServer {
			postponedStarts[origin] = []Entry{e}
			continue
		}
		if e.Kind == Reserved && postponedStarts[origin] != nil {
			postponedStarts[origin] = append(postponedStarts[origin], e)
		}
		if e.Kind.isRequest() {
			// A request shows that this server has taken over, unless the previous request was in the same second.
			// In that case, the two sources are just copies of one server's log.
			if last.At < e.At {
				for _, postponed := range postponedStarts[origin] {
					postponed.At = e.At
					list = append(list, postponed)
				}
			}
			delete(postponedStarts, origin)
			lastRequest[origin.daemon] = e
		}
		list = append(list, e)
	}
	return list
}

// withoutDuplicates removes the duplicates between sources. Equal entries within one source are separate events, so an
// entry is kept as many times as the source with the most copies has it.
func withoutDuplicates(entries []Entry) []Entry {
	// Both maps count equal entries within the current second: in the result, and in each source.
	kept := map[Entry]int{}
	inSource := map[Entry]int{}
	list := entries[:0]
	for _, e := range entries {
		if len(list) > 0 && e.At != list[len(list)-1].At {
			clear(kept)
			clear(inSource)
		}
		inSource[e]++
		occurrences := inSource[e]
		e.source = 0 // so that equal entries of all sources have the same key in kept
		if occurrences > kept[e] {
			kept[e]++
			list = append(list, e)
		}
	}
	return list
}

// maxTimestampGap replaces maxSilence between the files of a server that writes a TIMESTAMP line every six hours.
const maxTimestampGap = day / 2

// periods sorts the pieces by their start, and returns the times that they cover for each daemon that appears in them,
// so that a missing file is not mistaken for a time without usage.
func (r *Reader) periods() map[string][]Period {
	slices.SortStableFunc(r.pieces, compareTimeSpans)
	periods := map[string][]Period{}
	end := r.pieces[0][0].At        // the end of all pieces so far
	resumed := int64(math.MinInt64) // the start of the piece after the latest missing file
	for _, piece := range r.pieces {
		next := Period{piece[0].At, piece[len(piece)-1].At}
		// Only FlexNet's logs have regular TIMESTAMP lines, whose absence shows that a file is missing.
		if r.hasTimestamps && !r.hasRLMFile && next.From-end > maxTimestampGap {
			resumed = next.From
		}
		end = max(end, next.Until)
		featuresInPiece := map[uint32]bool{}
		for _, e := range piece {
			featuresInPiece[e.FeatureIndex] = true
		}
		for feature := range featuresInPiece {
			daemon := r.log.Features[feature].Daemon
			// A long silence or a missing file begins a new period.
			list := periods[daemon]
			last := len(list) - 1
			if last < 0 || next.From-list[last].Until > maxSilence || list[last].Until < resumed {
				periods[daemon] = append(list, next)
			} else {
				list[last].Until = max(list[last].Until, next.Until)
			}
		}
	}
	return periods
}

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
		case step < -maxStepBack, step < -minute && overlapsEarlier(entries[start:i], entries[i:]):
			cut(i) // the files were joined out of order, or the next file repeats the end of the previous one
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

const (
	// substituteWithin is how many seconds after a denial a checkout of another feature counts as its substitute.
	substituteWithin = 2
	// retryWithin is how soon a user asks again if the other feature was no substitute after all.
	retryWithin = 10 * minute
)

// markSubstitutedDenials changes the kind of harmless denials to Substituted. A program may try several features, such
// as a product and then a suite that contains it, and stop at the first that it gets. The denials on the way kept
// nobody from working.
func markSubstitutedDenials(entries []Entry) {
	type requester struct{ holder, feature uint32 }
	// The loop runs backwards, so these hold the next checkout and the next real denial after the current entry.
	nextOut := map[uint32]Entry{}
	nextDenial := map[requester]int64{}
	for i := len(entries) - 1; i >= 0; i-- {
		entry := &entries[i]
		if entry.Kind == Checkout {
			nextOut[entry.HolderIndex] = *entry
		}
		if !entry.Kind.IsDenial() {
			continue
		}
		checkout, served := nextOut[entry.HolderIndex]
		retryAt, retried := nextDenial[requester{entry.HolderIndex, entry.FeatureIndex}]
		gotOtherFeature := served && checkout.FeatureIndex != entry.FeatureIndex &&
			checkout.At-entry.At <= substituteWithin
		retriedSoon := retried && retryAt-entry.At <= retryWithin
		if gotOtherFeature && !retriedSoon {
			entry.Kind = Substituted
		} else {
			nextDenial[requester{entry.HolderIndex, entry.FeatureIndex}] = entry.At
		}
	}
}
