package contracts

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/store"
)

// A trial is a contract that lasts for Doc.TrialDays from when it takes effect on the cluster, and at most until its
// expiry date. Later revisions of the contract don't restart it.

// BeginTrial starts a trial at wall time ms, and moves the expiry to the end of the trial if that
// is earlier. It does nothing for other contracts.
func (c *Contract) BeginTrial(ms int64) {
	if c.Doc.TrialDays == 0 {
		return
	}
	c.TrialStartMs = ms
	doc := store.Edit(c.Doc)
	// Times in documents are whole seconds.
	start := time.UnixMilli(ms).UTC().Truncate(time.Second)
	end := start.AddDate(0, 0, int(doc.TrialDays))
	if end.Before(doc.Expiry) {
		doc.Expiry = end
	}
	c.Doc = doc
}

// InheritTrial sets the start of the trial of c, which replaces old at wall time ms. old is nil for a new contract.
func (c *Contract) InheritTrial(old *Contract, ms int64) {
	switch {
	case c.TrialStartMs != 0:
		// The trial has already begun.
	case old != nil && old.TrialStartMs != 0:
		c.BeginTrial(old.TrialStartMs)
	default:
		c.BeginTrial(max(ms, c.StartMs()))
	}
}

// ProjectedEnd follows a contract through the pending revisions that leave no gap. It returns whether the
// last of them is a trial, and when it ends (rule C10). Unlike Ends, it counts the days of a trial that has
// yet to begin.
func (c *Contract) ProjectedEnd() (trial bool, endsMs int64) {
	for c.continuesAfter(c.Doc.Ends()) {
		next := store.Edit(c.Next)
		trialStartMs := cmp.Or(c.TrialStartMs, next.StartMs()) // a new revision doesn't restart a trial
		next.BeginTrial(trialStartMs)
		c = next
	}
	// The days of a trial may have run out before its last revision starts. That revision then ends at its start.
	endsMs = max(c.Doc.Ends().UnixMilli(), c.StartMs())
	return c.Doc.TrialDays > 0, endsMs
}
