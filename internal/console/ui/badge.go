package ui

import (
	"cmp"
	"strings"
)

// Badge is a state in a word or two. Its level is ok, warn or fail, or empty for a state that is neither good nor bad.
type Badge struct{ Text, Level string }

// StateHeading is the heading of a column whose cells are shown as badges.
const StateHeading = "State"

// stateLevels gives the colour of each state.
var stateLevels = map[string]string{
	"active": "ok", "answered": "ok", "free": "ok", "healthy": "ok", "got a seat": "ok",

	"expires soon": "warn", "idle": "warn", "open": "warn", "out of service": "warn", "stopped": "warn",
	"blocked": "warn", "suspended": "warn",

	"ended": "fail", "expired": "fail", "grace period": "fail", "over its limit": "fail", "over-allocated": "fail",
	"revoked": "fail", "unhealthy": "fail", "no seat": "fail",
}

// AsBadge turns a text such as "blocked as dormant" or "out of service: no fan" into a badge and the rest.
func (c Cell) AsBadge() Cell {
	if c.Badges != nil || c.Text == "" {
		return c
	}
	// The state is the first word if that is a known state, or else the text before a colon or a comma.
	state := c.Text
	rest := ""
	if first, more, _ := strings.Cut(state, " "); stateLevels[first] != "" {
		state = first
		rest = more
	} else if i := strings.IndexAny(state, ":,"); i > 0 {
		state = c.Text[:i]
		rest = strings.TrimSpace(c.Text[i+1:])
	}
	return Cell{Badges: []Badge{{capitalise(state), cmp.Or(c.Level, stateLevels[state])}}, Text: rest}
}

// BadgeCell returns a cell with one badge.
func BadgeCell(text, level string) Cell { return Cell{Badges: []Badge{{text, level}}} }
