package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
)

// This file is the entry point for reports. Source.Answer starts a reportRun for a Question, and one of the run's
// answer methods fills in the Answer, which the run embeds.

// Source says where a report's data comes from, and what the user who asked for it may see. Only Path and OnProgress
// are required.
type Source struct {
	// Path is the directory of the audit trail, or a file of exported audit entries.
	Path string
	// On a running node, LastSeq is the number of the newest audit entry, and Now is the node's time. Both are zero for
	// a report from files alone. Such a report ends where the files end. It prefers the audit entries to the statistics
	// that were derived from them, because only the entries can be verified.
	LastSeq uint64
	Now     time.Time
	// ClockSetbacks are read from the files if LastSeq is 0.
	ClockSetbacks base.ClockSetbacks
	// Stats holds the node's hourly statistics and caches, which make reports fast.
	Stats *HourlyStats
	// State is the node's state. It has each lease's last renewal, which the audit trail may have compacted. If it is
	// one hosted customer's view, the report reads only that customer's pools.
	State *fsm.View
	// MaySeePool reports whether the user may see a pool, as it was defined at a time. If the audit trail lacks the
	// definition, the pool has only a name.
	MaySeePool func(pool *fsmpb.Pool, at time.Time) bool
	// UnallocatedSeats returns how many of a contract's seats of a product are in no pool. Only a node knows.
	UnallocatedSeats func(contract, product string) uint64
	// Prices are the prices that the user may see.
	Prices base.Quantities
	// DisplayName returns the name or the pseudonym to show for an event at a given time. what is "person" or
	// "machine".
	DisplayName func(what, name string, at time.Time) string
	// OnProgress is called between small steps, with the progress so far. If it returns an error, the report stops.
	OnProgress func(percent int) error

	// customerPools lists the pools of the hosted customer who asked. It is nil for any other user.
	customerPools core.CustomerPools
}

// Answer runs a report. It returns a *core.Fault, or the error of OnProgress.
func (s Source) Answer(question Question) (*Answer, error) {
	s.customerPools = core.CustomerPoolsOf(s.State)
	s.DisplayName = withRealNameFallback(s.DisplayName)
	question = s.withQuestionDefaults(question)
	run := &reportRun{
		source:            s,
		question:          question,
		visiblePools:      map[string]bool{},
		unitPools:         unitPoolsOf(s.State),
		seesOnlySomePools: s.MaySeePool != nil,
		monitored:         new(monitoredSummary),
	}
	run.applyFilters()
	err := run.answerByKind(question.Kind)
	// Add the notes that are printed below the report.
	run.noteRemarks()
	run.noteUnits()
	if err == nil {
		run.noteMonitored()
	}
	if err == nil && question.Pool != "" && !run.poolFound {
		run.notef("there was no pool %s in this period", question.Pool)
	}
	if _, isFault := errors.AsType[*core.Fault](err); err != nil && !isFault {
		err = core.Faultf(core.Unreadable, "licet could not read the audit trail: %v", err)
	}
	// If OnProgress has stopped the report, its error (stopErr) takes precedence.
	return &run.Answer, cmp.Or(run.stopErr, run.hideOtherCustomers(err))
}

// withRealNameFallback wraps Source.DisplayName, so that reports can always call it. The result leaves a name as it is
// if pseudonymise is nil, or if the name is the placeholder for no user.
func withRealNameFallback(pseudonymise func(string, string, time.Time) string) func(string, string, time.Time) string {
	return func(what, name string, at time.Time) string {
		if pseudonymise == nil || name == seats.UnnamedUser {
			return name
		}
		return pseudonymise(what, name, at)
	}
}

// answerByKind makes the report of the given kind, which must be valid.
func (r *reportRun) answerByKind(kind string) error {
	methods := map[string]func() error{
		"usage":      r.answerUsage,
		"forecast":   r.answerUsageForecast,
		"denials":    r.answerDenials,
		"holders":    r.answerHolders,
		"what-if":    r.answerWhatIf,
		"verdict":    r.answerRecommendations,
		"week":       r.answerWeek,
		"seat-hours": r.answerSeatHours,
	}
	return methods[kind]()
}

// withQuestionDefaults fills in the time limits and the start of the period, if the question leaves them out.
func (s Source) withQuestionDefaults(question Question) Question {
	question.AllowedWait = cmp.Or(question.AllowedWait, replay.DefaultAllowedWait)
	question.IdleAfter = cmp.Or(question.IdleAfter, DefaultIdle)
	defaultsToYear := slices.Contains([]string{"verdict", "what-if", "forecast"}, question.Kind)
	if end := cmp.Or(question.To, s.Now); defaultsToYear && question.From.IsZero() && !end.IsZero() {
		question.From = core.YearBefore(end)
	}
	return question
}
