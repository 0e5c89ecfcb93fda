package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// UsualWithin is how soon a denied user must get a seat. Otherwise the denial counts as a true denial.
const UsualWithin = 10 * time.Minute

const (

	// UsualIdle is after how long without a break a seat is taken to lie idle.
	UsualIdle = 12 * time.Hour
	// MaxScenarios bounds how often one report replays demand.
	MaxScenarios = 10
)

// Kinds are the reports.
var Kinds = []string{"usage", "denials", "holders", "forecast", "what-if", "verdict", "week", "seat-hours"}

// Question says which report is wanted.
type Question struct {
	Kind string
	Span
	// Vendor chooses the pools of one vendor, whose products may have the names of another's.
	Vendor string
	// Server chooses the pools of one monitored server.
	Server string
	// By and Per are one of Choices; empty means the first.
	By, Per      string
	Within, Idle time.Duration
	// More are the numbers of further seats that what-if tries, beside 0.
	More []int64
	// Zone is the time zone of the report week; nil means UTC.
	Zone *time.Location
	// Names asks a cluster for names where it would show pseudonyms.
	Names bool
}

// Choices are what By and Per can be in a report.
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
	return q.Kind == "holders" || q.By == "user" || q.By == "group" || q.By == "cost-centre"
}

// IsPseudonym reports whether a name in an answer only stands for a person (rule R5).
func IsPseudonym(name string) bool {
	code, is := strings.CutPrefix(name, "person-")
	return is && len(code) == 12 && strings.Trim(code, "0123456789abcdef") == ""
}

// Step is the time that a point of usage is for.
func (q Question) Step() time.Duration {
	if q.By == "hour" || q.By == "all" {
		return time.Hour
	}
	return day
}

// Scenarios reads numbers of seats that commas separate.
func Scenarios(text string) (more []int64, err error) {
	for word := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(word), 10, 32)
		if err != nil {
			return nil, fmt.Errorf("%.40q is not a whole number", word)
		}
		more = append(more, n)
	}
	more = withZero(more)
	if len(more) > MaxScenarios {
		return nil, fmt.Errorf("you gave %d numbers; %d is the limit", len(more)-1, MaxScenarios-1)
	}
	return more, nil
}

// withZero adds the seats that there were, which shows how true a replay is.
func withZero(more []int64) []int64 {
	return slices.Compact(slices.Sorted(slices.Values(append([]int64{0}, more...))))
}

// Answer is a report. Of its lists, those of its kind are filled.
type Answer struct {
	// From and Until are the time that it covers.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Notes say what the numbers lack.
	Notes []string `json:"notes,omitempty"`
	// Currency is that of the amounts. It is empty if no product has a price.
	Currency string `json:"currency,omitempty"`
	// Rows is how many rows of the trail were read for it.
	Rows      uint64         `json:"rows"`
	Points    []Point        `json:"points,omitzero"`
	Denials   []*DenialCount `json:"denials,omitzero"`
	Holders   []Holder       `json:"holders,omitzero"`
	Forecasts []Forecast     `json:"forecasts,omitzero"`
	Scenarios []Scenario     `json:"scenarios,omitzero"`
	Verdicts  []Verdict      `json:"verdicts,omitzero"`
	Week      []WeekHour     `json:"week,omitzero"`
	Charges   []Charge       `json:"charges,omitzero"`
}

// Line is one line of a report as a node streams it. The last line has Answer or Fault.
type Line struct {
	// Percent is how much of the trail is read.
	Percent int `json:"percent"`
	// Points, Holders, Verdicts and Charges are parts of the answer's lists, which can be long.
	Points   []Point   `json:"points,omitempty"`
	Holders  []Holder  `json:"holders,omitempty"`
	Verdicts []Verdict `json:"verdicts,omitempty"`
	Charges  []Charge  `json:"charges,omitempty"`
	Answer   *Answer   `json:"answer,omitempty"`
	Fault    *Fault    `json:"fault,omitempty"`
}

// The codes of faults.
const (
	NoRows     = "no_rows"
	NoPool     = "no_pool"
	TooLong    = "too_long"
	NoReplay   = "no_replay"
	Unreadable = "unreadable"
)

// Fault says why a question has no answer.
type Fault struct {
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

func (f *Fault) Error() string { return f.Detail }

func faultf(code, format string, args ...any) *Fault {
	return &Fault{code, fmt.Sprintf(format, args...)}
}
