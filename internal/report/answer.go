package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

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
	// MaySeeContract reports whether the user may see the named users of a contract.
	MaySeeContract func(contract string) bool
	// UnallocatedSeats returns how many of a contract's seats of a product are in no pool. Only a node knows.
	UnallocatedSeats func(contract, product string) uint64
	// Prices are the prices that the user may see, by base.ProductKey.
	Prices map[string]base.Terms
	// DisplayName returns the name or the pseudonym to show for an event at a given time. what is "person" or
	// "machine".
	DisplayName func(what, name string, at time.Time) string
	// OnProgress is called between small steps, with the progress so far. If it returns an error, the report stops.
	OnProgress func(percent int) error

	// customerPools lists the pools of the one company that the report is about. It is nil for all pools.
	customerPools core.CustomerPools
	// pools has the definitions from State, or else from the audit entries that the report has read so far.
	pools map[string]*fsmpb.PoolRecord
	// renames is nil until loadRenames has run.
	renames *renameLog
	// purchases is nil without a State.
	purchases *purchases
}

// Answer runs a report. It returns a *core.Fault, or the error of OnProgress.
func (s Source) Answer(question Question) (*Answer, error) {
	question.AllowedWait = cmp.Or(question.AllowedWait, replay.DefaultAllowedWait)
	question.IdleAfter = cmp.Or(question.IdleAfter, DefaultIdle)
	defaultsToYear := slices.Contains([]string{"verdict", "what-if", "forecast"}, question.Kind)
	if defaultsToYear && question.From.IsZero() {
		question.From = core.YearBefore(s.endOf(question))
	}
	run := &reportRun{
		source:            s,
		question:          question,
		unitPools:         map[string]*fsmpb.Stock{},
		seesOnlySomePools: s.MaySeePool != nil,
		monitored:         new(monitoredSummary),
	}
	run.loadPools()
	run.applyFilters()
	if question.Kind == "named-users" { // it reads no history, so the notes on that don't apply
		return &run.Answer, run.answerNamedUsers()
	}
	methods := map[string]func() error{
		"usage":      run.answerUsage,
		"forecast":   run.answerUsageForecast,
		"denials":    run.answerDenials,
		"holders":    run.answerHolders,
		"what-if":    run.answerWhatIf,
		"verdict":    run.answerRecommendations,
		"week":       run.answerWeek,
		"seat-hours": run.answerSeatHours,
		"sessions":   run.answerSessions,
		"resource":   run.answerResource,
	}
	fetching := s.fetchingNote(question.From)
	if fetching != "" {
		run.notef("%s", fetching)
	}
	err := methods[question.Kind]()
	if fetching != "" && core.IsNoEntries(err) {
		err = core.Faultf(core.NoEntries, "%s", fetching)
	}
	run.noteRemarks()
	run.noteUnits()
	if err == nil {
		run.noteMonitored()
		if question.Pool != "" && !run.poolFound {
			run.notef("there was no pool %s in this period", question.Pool)
		}
	} else if _, isFault := errors.AsType[*core.Fault](err); !isFault {
		err = core.Faultf(core.Unreadable, "the audit trail could not be read: %v", err)
		if run.askedByCustomer() {
			err = core.Faultf(core.Unreadable,
				"the audit trail could not be read; an operator can run this report to see why")
		}
	}
	if run.askedByCustomer() {
		run.Rows = 0 // it counts the audit entries of all customers
	}
	return &run.Answer, cmp.Or(run.stopErr, err)
}

// endOf returns when a question's period ends. Without a node or an end of its own, it ends with the last entry.
func (s Source) endOf(question Question) time.Time {
	end := cmp.Or(question.To, s.Now)
	if end.IsZero() {
		// The report reads the same files, and says what is wrong with them.
		_ = auditdir.Walk(s.Path, 0, func(entry *trail.Write, _ *auditfile.Hash) bool {
			end = core.TimeFromMs(entry.WallMs)
			return s.OnProgress(0) == nil
		})
	}
	return end
}

func (s Source) nameAt(what, name string, at time.Time) string {
	if s.DisplayName == nil || name == pools.UnnamedUser {
		return name
	}
	return s.DisplayName(what, name, at)
}

func (r *reportRun) answerDenials() error {
	if r.question.GroupBy == BySelection {
		return r.answerSelections()
	}
	var sent sentNames
	groupings := map[string]func(*events.Event) string{
		"user":    func(e *events.Event) string { return r.source.personAt(e.User, sent.shown(e.User), e.At) },
		"pool":    func(e *events.Event) string { return e.Pool },
		"product": func(e *events.Event) string { return e.Product },
		"site":    func(e *events.Event) string { return e.Site },
		"hour":    func(e *events.Event) string { return humanize.FormatTime(e.At.Truncate(time.Hour)) },
		"day":     func(e *events.Event) string { return e.At.In(r.question.Calendar()).Format(time.DateOnly) },
	}
	counts := &replay.DenialCounter{GroupOf: groupings[r.question.GroupBy], User: r.question.User}
	err := r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
		sent = reader.sent
		if r.question.GroupBy == "user" { // the name of a row depends on the requests of all pools
			readNames := func(pool string) error { return reader.visitEvents(pool, func(*events.Event) {}) }
			if err := reader.eachPool(readNames); err != nil {
				return err
			}
		}
		return reader.eachPool(func(pool string) error {
			demand, err := reader.readDemand(pool, r.question.Product)
			return cmp.Or(err, counts.Add(demand, r.Until))
		})
	})
	r.Denials = counts.Counts()
	return err
}

func (r *reportRun) answerWhatIf() error {
	var demand *replay.Demand
	if err := r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) (err error) {
		demand, err = reader.readDemand(r.question.Pool, r.question.Product)
		return err
	}); err != nil {
		return err
	}
	// A change of 0 is always simulated, because it shows how accurate the simulation is.
	for _, change := range sortedWithZero(demand.WithWholeSeats(r.question.SeatChanges)) {
		scenario, err := demand.WhatIf(change, r.Until)
		switch {
		case errors.Is(err, replay.ErrNoPool):
			return core.Faultf(core.NoPool, "the audit trail has no record of pool %s", r.question.Pool)
		case err != nil:
			return core.Faultf(core.NoReplay, "the demand could not be simulated: %v", err)
		}
		r.Scenarios = append(r.Scenarios, scenario)
	}
	recommend.WithAvoidedDenials(r.Scenarios)
	if demand.Definition.Watch != nil {
		r.notef("this is only an estimate: the monitored server lets users skip the queue and use its reserved seats, " +
			"which the simulation does not")
	}
	return nil
}

func (r *reportRun) answerHolders() error {
	// A seat that was checked out before the last IdleAfter counts as idle whatever else happened, so start there.
	if err := r.seek(r.endTime(r.source.Now).Add(-r.question.IdleAfter)); err != nil {
		return err
	}
	holders := &HolderList{Span: r.question.Span, IdleAfter: r.question.IdleAfter}
	holders.pools = r.source.pools
	read := r.readEvents
	if r.source.customerPools != nil && !r.isPastEnd(r.source.Now) {
		read = r.readCustomerSeats
	}
	err := read(func(event *events.Event) {
		if r.seesLedgerPool(event.Pool) {
			holders.Add(event)
		}
	})
	if err != nil {
		return err
	}
	r.updateRenewals()
	isHidden := func(h Holder) bool { return !r.seesLedgerPool(h.Pool) }
	r.Holders = slices.DeleteFunc(holders.List(r.ledger, r.Until), isHidden)
	for i := range r.Holders {
		holder := &r.Holders[i]
		key := holders.keyOf(events.UserKey{Pool: holder.Pool, User: holder.User})
		holder.User = r.source.personAt(key.User, holder.User, r.Until)
		holder.Client = r.source.nameAt("machine", holder.Client, r.Until)
		if holder.OtherHost != "" {
			holder.OtherHost = r.source.nameAt("machine", holder.OtherHost, r.Until)
		}
	}
	return nil
}

// reportRun is one report while it is being made.
type reportRun struct {
	Answer
	source   Source
	question Question
	ledger   *events.Ledger
	// snapshots each have all pools, leases and tickets as of one audit entry, so that reading can start there.
	snapshots         []audit.SeatSnapshot
	seesOnlySomePools bool
	// unitsProduct is the product that the user asked about, if it grants units. question.Product is then empty.
	unitsProduct string
	// unitPools has the pools that count units, according to the state, the audit entries or the statistics.
	unitPools  map[string]*fsmpb.Stock
	allotments map[*fsmpb.PoolRecord]*stats.Allotments
	monitored  *monitoredSummary
	// tariffs has the prices of the period by base.ProductKey, once the costs are being divided.
	tariffs map[string]tariff
	// pendingSnapshot is the snapshot that the ledger loads when it reaches the snapshot's audit entry, or nil.
	pendingSnapshot *audit.SeatSnapshot
	startAfterSeq   uint64
	percentDone     int
	// remarks become the answer's first notes. gaps are the periods that they make the report leave out.
	remarks []core.Remark
	gaps    core.Gaps
	// poolFound is true if the question's pool existed. lastCompactedAt is the time of the last audit entry that
	// follows compacted entries.
	poolFound       bool
	lastCompactedAt time.Time
	stopErr         error
}

// endTime returns where the report ends, if the history reaches up to now.
func (r *reportRun) endTime(now time.Time) time.Time {
	if r.isPastEnd(now) {
		return r.question.To
	}
	return now.UTC()
}

func (r *reportRun) isPastEnd(at time.Time) bool {
	return !r.question.To.IsZero() && !at.Before(r.question.To)
}

// reportProgress reports the progress, and lets other work run. It keeps returning its first error.
func (r *reportRun) reportProgress() error {
	if r.stopErr == nil {
		r.stopErr = r.source.OnProgress(r.percentDone)
	}
	return r.stopErr
}

// partFor returns a run for the same question about another span. It has its own period, notes and position.
func (r *reportRun) partFor(span core.Span) *reportRun {
	part := &reportRun{source: r.source, question: r.question, percentDone: r.percentDone, unitPools: r.unitPools}
	part.question.Span = span
	return part
}

// runSubreport calls read with a separate reportRun for one span, and adds that run's notes to this report. Meanwhile,
// the progress moves from its current value to donePercent.
func (r *reportRun) runSubreport(span core.Span, donePercent int, read func(*reportRun) error) error {
	part := r.partFor(span)
	part.percentDone = 0
	part.monitored = r.monitored
	startPercent := r.percentDone
	part.source.OnProgress = func(percent int) error {
		r.percentDone = max(r.percentDone, startPercent+(donePercent-startPercent)*percent/100)
		return r.reportProgress()
	}
	err := read(part)
	r.addRemarks(part.remarks, span.From, span.To)
	for _, note := range part.Notes {
		r.notef("%s", note)
	}
	r.Rows += part.Rows
	r.percentDone = max(r.percentDone, donePercent)
	return err
}
