package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // a container has no time zones of its own

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// DefaultIdle is how long a seat must be held without a break to count as idle.
	DefaultIdle = 12 * time.Hour
	// MaxScenarios bounds how often one report replays demand.
	MaxScenarios = 10
)

// Kinds are the names of the reports.
var Kinds = []string{"usage", "denials", "holders", "forecast", "what-if", "verdict", "week", "seat-hours"}

// Question selects a report and its parameters.
type Question struct {
	Kind string
	core.Span
	// Vendor chooses the pools of one vendor. Two vendors may have products with the same name.
	Vendor string
	// Server chooses the pools of one monitored server.
	Server string
	// GroupBy and SplitBy say how to group the results. Choices lists their values, of which the first is the default.
	GroupBy, SplitBy string
	// AllowedWait is how soon a request must get a seat to count as served, and IdleAfter is when a held seat counts as
	// idle.
	AllowedWait, IdleAfter time.Duration
	// SeatChanges are the changes to the number of seats that the what-if report tries, in addition to 0.
	SeatChanges []int64
	// Zone is the time zone of the "week" report; nil means UTC.
	Zone *time.Location
	// ShowRealNames asks a cluster for names where it would show pseudonyms.
	ShowRealNames bool
}

// Choices returns the valid values of Question.GroupBy and Question.SplitBy for a report.
func Choices(kind string) (by, per []string) {
	switch kind {
	case "usage":
		return []string{"day", "hour", "all"}, []string{"pool", "product", "site", "total"}
	case "denials":
		return []string{"reason", "user", "pool", "product", "site", "hour", "day"}, nil
	case "seat-hours":
		return []string{"site", "group", "user", "cost-centre"}, nil
	case "forecast":
		return nil, []string{"pool", "product"}
	}
	return nil, nil
}

// NamesPeople reports whether the answer can have people in it.
func (q Question) NamesPeople() bool {
	return q.Kind == "holders" || q.GroupBy == "user" || q.GroupBy == "group" || q.GroupBy == "cost-centre"
}

// IsPseudonym reports whether a name in an answer only stands for a person (rule R5).
func IsPseudonym(name string) bool {
	const hexDigits = 12
	code, hasPrefix := strings.CutPrefix(name, "person-")
	return hasPrefix && len(code) == hexDigits && strings.Trim(code, "0123456789abcdef") == ""
}

// Step is the length of time that one point of usage covers. With GroupBy "all", hourly steps make up a single point.
func (q Question) Step() time.Duration {
	if q.GroupBy == "hour" || q.GroupBy == "all" {
		return time.Hour
	}
	return calc.Day
}

// ParseChanges parses a comma-separated list for Question.SeatChanges.
func ParseChanges(text string) (changes []int64, err error) {
	for word := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(word), 10, 32)
		if err != nil {
			return nil, fmt.Errorf("%.40q is not a whole number", word)
		}
		changes = append(changes, n)
	}
	changes = sortedWithZero(changes)
	if len(changes) > MaxScenarios {
		return nil, fmt.Errorf("you gave %d numbers; %d is the limit", len(changes)-1, MaxScenarios-1)
	}
	return changes, nil
}

// sortedWithZero sorts the changes and adds 0. The replay with today's seats shows how accurate the others are.
func sortedWithZero(changes []int64) []int64 {
	return slices.Compact(slices.Sorted(slices.Values(append([]int64{0}, changes...))))
}

// Answer is a finished report. Only the lists that belong to its kind are filled.
type Answer struct {
	// From and Until are the time that it covers.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Notes warn about missing or inexact data.
	Notes []string `json:"notes,omitempty"`
	// Currency applies to all amounts. It is empty if no product has a price.
	Currency string `json:"currency,omitempty"`
	// Rows counts the audit entries that were read.
	Rows            uint64                     `json:"rows"`
	Points          []stats.Point              `json:"points,omitzero"`
	Denials         []*replay.DenialCount      `json:"denials,omitzero"`
	Holders         []Holder                   `json:"holders,omitzero"`
	Forecasts       []stats.Forecast           `json:"forecasts,omitzero"`
	Scenarios       []replay.Scenario          `json:"scenarios,omitzero"`
	Recommendations []recommend.Recommendation `json:"verdicts,omitzero"`
	Week            []stats.WeekHour           `json:"week,omitzero"`
	Charges         []Charge                   `json:"charges,omitzero"`
}

// Line is one line of a report as a node streams it. The last line has Answer or Fault.
type Line struct {
	// Percent is how much of the audit trail is read.
	Percent int `json:"percent"`
	// Points, Holders, Recommendations and Charges are parts of the answer's lists, which can be long.
	Points          []stats.Point              `json:"points,omitempty"`
	Holders         []Holder                   `json:"holders,omitempty"`
	Recommendations []recommend.Recommendation `json:"verdicts,omitempty"`
	Charges         []Charge                   `json:"charges,omitempty"`
	Answer          *Answer                    `json:"answer,omitempty"`
	Fault           *core.Fault                `json:"fault,omitempty"`
}

// Zone finds a time zone by its IANA name.
func Zone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	// "Local" would mean different zones to the node and to the client.
	if err != nil || name == "" || name == "Local" {
		return nil, fmt.Errorf("%.40q is not a time zone such as Europe/Paris or UTC", name)
	}
	return zone, nil
}
