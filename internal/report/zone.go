package report

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // a container has no time zones of its own

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
)

// maxZoneOffsets bounds the offsets of a zone without a name.
const maxZoneOffsets = 100

// Zone reads the API's parameter zone. It is an IANA name, or the seconds by which a zone is ahead of UTC, followed by
// the Unix time and the new offset of each change: "3600,1774746000:7200".
func Zone(text string) (*time.Location, error) {
	if strings.Trim(text, "0123456789-,:") != "" {
		return humanize.LoadZone(text)
	}

	var offsets []humanize.ZoneOffset
	previous := int64(-1)
	for change := range strings.SplitSeq("0:"+text, ",") {
		at, ahead, _ := strings.Cut(change, ":")
		from, fromErr := strconv.ParseInt(at, 10, 64)
		seconds, err := strconv.ParseInt(ahead, 10, 32)
		if fromErr != nil || err != nil || from <= previous || len(offsets) == maxZoneOffsets {
			return nil, fmt.Errorf("%.40q is neither a time zone such as Europe/Paris, nor up to %d offsets in order "+
				"of time, such as 3600,1774746000:7200", text, maxZoneOffsets)
		}
		offsets = append(offsets, humanize.ZoneOffset{From: from, Seconds: int32(seconds)})
		previous = from
	}
	return humanize.NewZone(offsets, "")
}

// FormatZone is the reverse of Zone. A zone without a name, such as that of Windows, is exact for the last ten years.
func FormatZone(zone *time.Location, now time.Time) string {
	if humanize.HasName(zone) {
		return zone.String()
	}

	const years = 10
	at := now.AddDate(-years, 0, 0).In(zone)
	_, last := at.Zone()
	text := strconv.Itoa(last)
	for at.Before(now.Add(core.Week)) {
		_, end := at.ZoneBounds()
		if end.IsZero() {
			break
		}
		// Under a POSIX rule, the bounds of a leap year's last day end before it.
		at = core.Later(end, at.Add(time.Hour))
		if _, seconds := at.Zone(); seconds != last {
			text += fmt.Sprintf(",%d:%d", at.Unix(), seconds)
			last = seconds
		}
	}
	return text
}

// Calendar returns the zone of the report's days.
func (q Question) Calendar() *time.Location {
	if q.Zone == nil || !q.TakesZone() {
		return time.UTC
	}
	return q.Zone
}

// TakesZone reports whether the report has rows for days, months or weekdays, which then follow Question.Zone.
func (q Question) TakesZone() bool {
	return q.Kind == "week" || q.Kind == "usage" || q.Kind == "denials" || q.Kind == "sessions"
}
