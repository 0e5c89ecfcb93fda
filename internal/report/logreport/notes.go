package logreport

import (
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/phrase"
)

// logNotes says what the report had to leave out, and what it can't know. absent lists the features that the company
// owns, but that the log never names.
func logNotes(log *serverlog.Log, features []*loggedFeature, absent []string) (notes []string) {
	noteIf := func(when bool, format string, args ...any) {
		if when {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	noteIf(log.Unreadable.Lines > 0, "%d of %s could not be read, and were left out",
		log.Unreadable.Lines, phrase.CountOf(log.Lines, "line"))
	noteIf(log.SupersededDebugEntries > 0, "licet left out the debug log of each ISV server that also has a report log")
	noteIf(len(log.TruncatedFiles) > 0, "compressed data ends early, and the rest is missing: %s",
		abbreviateList(log.TruncatedFiles))
	noteIf(log.DuplicateEntries > 0, "the files overlap; licet counted %s only once",
		phrase.CountOf(log.DuplicateEntries, "repeated line"))
	noteIf(len(log.FilesWithGuessedDates) > 0,
		"the dates in %s are incomplete, so licet took the rest from the time at which the file "+
			"was last written", abbreviateList(log.FilesWithGuessedDates))
	var unmatched, unlicensed []string
	seen := map[*loggedDaemon]bool{}
	for _, feature := range features {
		standalone := feature.Package == ""
		if feature.unmatchedCheckIns > 0 && standalone {
			unmatched = append(unmatched, feature.Feature)
		}
		if feature.daemon.hasLicensedSeats && feature.Seats == 0 && feature.Checkouts > 0 && standalone {
			unlicensed = append(unlicensed, feature.Feature)
		}
		if daemon := feature.daemon; !seen[daemon] {
			seen[daemon] = true
			notes = appendDaemonNotes(notes, log, daemon)
		}
	}
	noteIf(len(unmatched) > 0,
		"the log has check-ins without a checkout, as a rotated log does at its beginning, so the "+
			"real peaks of %s may be higher", abbreviateList(unmatched))
	noteIf(len(unlicensed) > 0, "licet found no valid, counted license for %s; check that you have included "+
		"all of this server's license files, and that they are current", abbreviateList(unlicensed))
	noteIf(len(absent) > 0, "the log has no lines about %s; check that they are this server's features, and whether "+
		"their vendor daemon writes its own log", abbreviateList(absent))
	return notes
}

// appendDaemonNotes appends what is missing from the log of one vendor daemon: its denials, or periods of time.
func appendDaemonNotes(notes []string, log *serverlog.Log, daemon *loggedDaemon) []string {
	if daemon.denials == 0 && !log.HasReportLog(daemon.name) {
		notes = append(notes, fmt.Sprintf(
			"the log of %s has no denials; check that its options file doesn't have NOLOG DENIED", daemon.name))
	}
	for i := 1; i < min(len(daemon.loggedPeriods), core.MaxNotes); i++ {
		notes = append(notes, fmt.Sprintf("the log of %s has a gap from %s to %s, and the report leaves that time out",
			daemon.name, dateOf(daemon.loggedPeriods[i-1].Until), dateOf(daemon.loggedPeriods[i].From)))
	}
	return notes
}

func dateOf(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(time.DateOnly) }

func abbreviateList(names []string) string {
	if len(names) > core.MaxNotes {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:core.MaxNotes], ", "), len(names)-core.MaxNotes)
	}
	return phrase.JoinAnd(names)
}
