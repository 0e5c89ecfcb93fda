package logreport

import (
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/phrase"
)

// logNotes says what the report had to leave out, and what it can't know.
func logNotes(log *serverlog.Log, features []*loggedFeature, absent []string) (notes []string) {
	notef := func(when bool, format string, args ...any) {
		if when {
			notes = append(notes, fmt.Sprintf(format, args...))
		}
	}
	notef(log.Unreadable.Lines > 0, "%d of %s could not be read, and were left out",
		log.Unreadable.Lines, phrase.CountOf(log.Lines, "line"))
	notef(log.Replaced > 0, "licet left out the debug log of each ISV server that also has a report log")
	notef(len(log.Truncated) > 0, "compressed data ends early, and the rest is missing: %s",
		abbreviateList(log.Truncated))
	notef(log.Repeated > 0, "the files overlap; licet counted %s only once",
		phrase.CountOf(log.Repeated, "repeated line"))
	notef(len(log.Guessed) > 0,
		"the dates in %s are incomplete, so licet took the rest from the time at which the file "+
			"was last written", abbreviateList(log.Guessed))
	var unmatched, unlicensed []string
	seen := map[*loggedDaemon]bool{}
	for _, feature := range features {
		if feature.unmatched > 0 && feature.Package == "" {
			unmatched = append(unmatched, feature.Feature)
		}
		if feature.daemon.licensed && feature.Seats == 0 && feature.Checkouts > 0 && feature.Package == "" {
			unlicensed = append(unlicensed, feature.Feature)
		}
		if daemon := feature.daemon; !seen[daemon] {
			seen[daemon] = true
			notef(daemon.denials == 0 && !log.CountsSeats(daemon.name),
				"the log of %s has no denials; check that its options file doesn't have NOLOG DENIED", daemon.name)
			for i := 1; i < min(len(daemon.periods), core.MaxNotes); i++ {
				notef(true, "the log of %s has a gap from %s to %s, and the report leaves that time out", daemon.name,
					dateOf(daemon.periods[i-1].Until), dateOf(daemon.periods[i].From))
			}
		}
	}
	notef(len(unmatched) > 0,
		"the log has check-ins without a checkout, as a rotated log does at its beginning, so the "+
			"real peaks of %s may be higher", abbreviateList(unmatched))
	notef(len(unlicensed) > 0, "licet found no valid, counted license for %s; check that you have included "+
		"all of this server's license files, and that they are current", abbreviateList(unlicensed))
	notef(len(absent) > 0, "the log has no lines about %s; check that they are this server's features, and whether "+
		"their vendor daemon writes its own log", abbreviateList(absent))
	return notes
}

func dateOf(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(time.DateOnly) }

func abbreviateList(names []string) string {
	if len(names) > core.MaxNotes {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:core.MaxNotes], ", "), len(names)-core.MaxNotes)
	}
	return phrase.JoinAnd(names)
}
