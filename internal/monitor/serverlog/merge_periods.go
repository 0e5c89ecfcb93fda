package serverlog

import (
	"math"
	"slices"
)

// This file works out which periods a server's log files cover, so that a missing file is not mistaken for a time
// without usage. A piece is a continuous run of entries from one file.
//
// The logs come from FlexNet or RLM license servers, which run one daemon for each vendor. Times are in seconds.

// maxTimestampGap replaces maxSilence between the files of a server that writes a TIMESTAMP line every six hours.
const maxTimestampGap = day / 2

// periods sorts the pieces by their start, and returns the times that they cover for each daemon that appears in them.
func (r *Reader) periods() map[string][]Period {
	slices.SortStableFunc(r.pieces, compareTimeSpans)
	periods := map[string][]Period{}
	end := r.pieces[0][0].At        // the end of all pieces so far
	resumed := int64(math.MinInt64) // the start of the piece after the latest missing file
	for _, piece := range r.pieces {
		next := Period{piece[0].At, piece[len(piece)-1].At}
		writesTimestamps := r.hasTimestamps && !r.hasRLMFile // only FlexNet's logs have regular TIMESTAMP lines
		fileIsMissing := writesTimestamps && next.From-end > maxTimestampGap
		if fileIsMissing {
			resumed = next.From
		}
		end = max(end, next.Until)
		featuresInPiece := map[uint32]bool{}
		for _, e := range piece {
			featuresInPiece[e.FeatureIndex] = true
		}
		for feature := range featuresInPiece {
			daemon := r.log.Features[feature].Daemon
			periods[daemon] = extendOrAppendPeriod(periods[daemon], next, resumed)
		}
	}
	return periods
}

// extendOrAppendPeriod extends the last period to include next. It appends next instead if a long silence or a missing
// file lies between them. resumed is when the log continued after the latest missing file.
func extendOrAppendPeriod(list []Period, next Period, resumed int64) []Period {
	if len(list) == 0 {
		return append(list, next)
	}
	last := &list[len(list)-1]
	if next.From-last.Until > maxSilence || last.Until < resumed {
		return append(list, next)
	}
	last.Until = max(last.Until, next.Until)
	return list
}
