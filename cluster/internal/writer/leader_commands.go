package writer

import (
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
)

// CommitLeaderCommand proposes one of the leader's own commands, and returns its outcome.
func (w *Writer) CommitLeaderCommand(term uint64, body *fsmpb.Body) (*fsmpb.Outcome, *failure.Error) {
	if fault := w.upgrade.Gate().Check(body); fault != nil {
		return nil, fault
	}
	c, err := fsm.NewCommand("", "", body)
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	view := w.core.View()
	if fault := w.dryRuns.tryCommand(term, view, c, w.timekeeper.NowMs(view)); fault != nil {
		return nil, fault
	}
	applied, fault := w.Commit(term, []*fsmpb.Command{c}, nil)
	if fault != nil {
		return nil, fault
	}
	return applied.Outcomes[0], nil
}

// dryRuns keeps a leader from repeatedly writing an entry that crashes the state machine. For example, if ending
// a lease hit a bug, that lease is still due after a recovery. So in each term, the leader first tries each kind of
// its own commands on a copy of the state, until one completes all its work. It is safe for concurrent use.
type dryRuns struct {
	// passedInTerm maps a command kind to the last term in which its dry run succeeded.
	passedInTerm sync.Map
}

// tryCommand runs a command on a copy of the state, unless its kind has already passed in this term. It returns an
// error only if the command panics.
func (t *dryRuns) tryCommand(term uint64, v *fsm.View, c *fsmpb.Command, nowMs int64) (fault *failure.Error) {
	name := trail.CommandName(c)
	if last, _ := t.passedInTerm.Load(name); last == term {
		return nil
	}
	defer func() {
		if p := recover(); p != nil {
			fault = failure.Errorf(failure.Unsupported,
				"The leader's command %s hits a bug in this version and is held back: %v. See docs/troubleshooting.md.",
				name, p)
		}
	}()
	outcome, err := v.DryRun(c, nowMs)
	hasWorkLeft := outcome.GetExpired().GetMore()
	if err == nil && !hasWorkLeft {
		t.passedInTerm.Store(name, term)
	}
	return nil
}

// finaliseAfter is how long all members must support a newer revision of the state machine's rules before the cluster
// adopts it, which finalises the upgrade. Until then the upgrade can be rolled back.
const finaliseAfter = 24 * time.Hour

// FinaliseUpgradeIfDue proposes the newest rules once all members have supported them for finaliseAfter.
func (w *Writer) FinaliseUpgradeIfDue(term uint64, supportedFor time.Duration) {
	if supportedFor < finaliseAfter || !w.upgrade.IsReadyToFinalise(w.core.View()) {
		return
	}
	adopt := &fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest}}}
	if _, err := w.CommitLeaderCommand(term, adopt); err != nil {
		w.core.Log.Warn("failed to finalise the upgrade; will retry", "reason", err)
		return
	}
	w.core.Log.Info("upgrade finalised; older versions can no longer join the cluster", "rules", rules.Newest)
}

// finaliseUpgradeBeforeMiscount adopts the newest rules at once if the present ones would miscount a command of the
// batch, and all members support the corrected rules.
func (w *Writer) finaliseUpgradeBeforeMiscount(batch []*proposal) {
	v := w.core.View()
	if slices.ContainsFunc(batch, func(p *proposal) bool { return v.WouldMiscount(p.command) }) {
		w.FinaliseUpgradeIfDue(w.core.LeaderTerm.Load(), finaliseAfter) // as if the waiting period were over
	}
}
