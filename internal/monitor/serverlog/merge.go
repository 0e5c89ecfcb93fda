package serverlog

import (
	"cmp"
	"math"
	"slices"
)

// Log files can overlap, have gaps and come in any order. So splitAtGaps cuts each file into pieces, which are
// continuous runs of entries, and this file merges the pieces by time without their duplicates.
//
// The logs come from FlexNet or RLM license servers, which run one daemon for each vendor. Times are in seconds.

// merge combines pieces, which are sorted by their start, in order of time. It drops the lines without an event,
// and the duplicates in overlapping pieces, which it counts.
func merge(pieces [][]Entry, features []Feature) (entries []Entry, repeated int) {
	entries, overlaps := concatWithSources(pieces)
	if overlaps == 0 {
		return entries, 0
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
	entries = withoutStandbyStarts(entries, features)
	kept := withoutDuplicates(entries)
	return kept, len(entries) - len(kept)
}

// concatWithSources joins the events of all pieces, and counts the pieces that overlap an earlier one. The entries of
// each such piece get a source number of their own, and all others have source 0. Later, only equal entries from
// different sources count as duplicates.
func concatWithSources(pieces [][]Entry) (entries []Entry, overlaps int) {
	total := 0
	for _, piece := range pieces {
		total += len(piece)
	}
	entries = make([]Entry, 0, total)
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
	return entries, overlaps
}

// withoutStandbyStarts handles the logs of three redundant servers, of which only one grants seats at a time. A
// DaemonStarted entry normally frees all seats, but the start of a standby server must not. So such an entry is
// postponed until that server handles a request, and is dropped if it never does.
func withoutStandbyStarts(entries []Entry, features []Feature) []Entry {
	type server struct {
		daemon string
		source uint16
	}
	lastRequest := map[string]Entry{} // by daemon
	postponedStarts := map[server]Entry{}
	list := entries[:0]
	for _, e := range entries {
		origin := server{features[e.FeatureIndex].Daemon, e.source}
		last, served := lastRequest[origin.daemon]
		isActiveServer := served && last.source == e.source
		if e.Kind == DaemonStarted && !isActiveServer {
			postponedStarts[origin] = e
			continue
		}
		if e.Kind.isRequest() {
			// A request shows that this server has taken over, unless the previous request was in the same second.
			// In that case, the two sources are just copies of one server's log.
			tookOver := last.At < e.At
			if start, postponed := postponedStarts[origin]; postponed && tookOver {
				start.At = e.At
				list = append(list, start)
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
