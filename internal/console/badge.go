package console

import (
	"cmp"
	"strings"
)

// badge is a state in a word or two. Its level is ok, warn or fail, or empty for a state that is neither good nor bad.
type badge struct{ Text, Level string }

// stateHead is the head of a column whose cells are drawn as badges.
const stateHead = "State"

// stateLevels colour the states that the nouns have.
var stateLevels = map[string]string{
	"active": "ok", "answered": "ok", "free": "ok", "healthy": "ok", "got a seat": "ok",

	"expires soon": "warn", "idle": "warn", "open": "warn", "out of service": "warn", "stopped": "warn",
	"blocked": "warn", "suspended": "warn",

	"ended": "fail", "expired": "fail", "grace period": "fail", "over its limit": "fail", "over-allocated": "fail",
	"revoked": "fail", "unhealthy": "fail", "no seat": "fail",
}

// asState turns a text such as "blocked as dormant" or "out of service: no fan" into a badge and the rest.
func (c cell) asState() cell {
	if c.Badges != nil || c.Text == "" {
		return c
	}
	state, rest := c.Text, ""
	if first, more, _ := strings.Cut(state, " "); stateLevels[first] != "" {
		state, rest = first, more
	} else if i := strings.IndexAny(state, ":,"); i > 0 {
		state, rest = state[:i], strings.TrimSpace(state[i+1:])
	}
	return cell{Badges: []badge{{capital(state), cmp.Or(c.Level, stateLevels[state])}}, Text: rest}
}

func badged(text, level string) cell { return cell{Badges: []badge{{text, level}}} }
