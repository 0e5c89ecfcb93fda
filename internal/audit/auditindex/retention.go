package auditindex

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// A node appends audit entries to one open file. Closed files are later packed: they are compressed, and lose their
// heartbeats, such as renewals. Dropping those is called folding. A cluster that still follows the rules of an earlier
// release neither folds nor packs.

const (
	day = 24 * time.Hour
	// growthWindow is the time over which the growth is measured: a whole week, with its weekend.
	growthWindow = 7 * day
	// maxRetention caps the estimate for a trail that hardly grows.
	maxRetention = 36500 * day
)

// Retention says how much history an audit directory holds, and how much will fit within its size limit.
type Retention struct {
	// OldestEntryTime is zero if there are no entries.
	OldestEntryTime time.Time
	// ExpectedSpan is how much history the directory will hold when it is full, at the growth rate of the last week.
	ExpectedSpan time.Duration
	// DropsHeartbeats is false while the cluster follows the rules of an earlier release.
	DropsHeartbeats bool
}

// estimatePackedBytes estimates what an entry takes in a packed file. Its hashes and its request id do not
// compress, and the rest shrinks to about a third.
func estimatePackedBytes(entry *trail.Write) int64 {
	const incompressibleBytes = 140
	return int64(incompressibleBytes + (len(entry.Body())+len(entry.Outcome()))/3)
}

// EstimateRetention estimates the retention of the indexed directory. Only the goroutine that updates the index may
// call it.
func (x *Index) EstimateRetention(options auditdir.Options, nowMs int64) (Retention, error) {
	list, _, err := auditdir.ListFiles(options.Dir)
	if err != nil || len(list) == 0 {
		return Retention{ExpectedSpan: maxRetention, DropsHeartbeats: true}, err
	}
	retention := Retention{DropsHeartbeats: auditdir.AllowsFolding(list)}
	if _, ms := list[0].ReadVersionAndStartTime(nil); ms != 0 {
		retention.OldestEntryTime = time.UnixMilli(ms).UTC()
	}
	finalBytes, unpackedBytes, span := x.measureGrowth(list, retention.DropsHeartbeats, nowMs)
	// Room is kept for the open file, and for the closed ones that wait to be packed.
	capacity := options.MaxTotalBytes - options.MaxFileBytes - min(unpackedBytes, options.MaxUnpackedBytes())
	if finalBytes < capacity/2 {
		// Don't extrapolate from a trail's first minutes, unless they have already filled half of the space.
		span = max(span, day)
	}
	// If span produced finalBytes, then capacity lasts proportionally longer.
	expected := float64(span) * float64(capacity) / float64(max(finalBytes, 1))
	retention.ExpectedSpan = time.Duration(min(expected, float64(maxRetention)))
	return retention, nil
}

// measureGrowth looks at the files of about the last week. It returns their size after packing, the current size of the
// closed files that are not packed yet, and the time that the files cover.
func (x *Index) measureGrowth(
	list []auditdir.File,
	folding bool,
	nowMs int64,
) (finalBytes, unpackedBytes int64, span time.Duration) {
	for i, f := range slices.Backward(list) {
		version, fromMs := f.ReadVersionAndStartTime(nil)
		if fromMs == 0 {
			continue // the file has no readable entry
		}
		// Files from before folding began grew faster, and would distort the estimate.
		predatesFolding := folding && version < auditfile.FoldingVersion
		if predatesFolding || span >= growthWindow {
			break
		}
		span = max(span, time.Duration(nowMs-fromMs)*time.Millisecond)
		if f.IsPacked() || !folding {
			finalBytes += f.Size()
			continue
		}
		finalBytes += x.packedSizeEstimates[f.FirstSeq]
		isClosed := i < len(list)-1
		if isClosed {
			unpackedBytes += f.Size()
		}
	}
	return finalBytes, unpackedBytes, span
}
