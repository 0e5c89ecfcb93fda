package writer

import (
	"time"

	"github.com/licet/licet/cluster/internal/clock"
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
	if fault := w.tryCommand(term, view, c, w.timekeeper.NowMs(view)); fault != nil {
		return nil, fault
	}
	applied, fault := w.Commit(term, []*fsmpb.Command{c}, nil)
	if fault != nil {
		return nil, fault
	}
	return applied.Outcomes[0], nil
}

// tryCommand keeps a leader from repeatedly writing an entry that crashes the state machine. For example, if ending
// a lease hit a bug, that lease is still due after a recovery. So in each term, the leader first tries each kind of
// its own commands on a copy of the state, until one completes all its work. It fails only if the command panics.
func (w *Writer) tryCommand(term uint64, v *fsm.View, c *fsmpb.Command, nowMs int64) (fault *failure.Error) {
	name := trail.CommandName(c)
	if last, _ := w.dryRunTerms.Load(name); last == term {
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
	if err == nil && !outcome.GetExpired().GetMore() {
		w.dryRunTerms.Store(name, term)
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

// setsClock reports whether a command is a SetClock. The timestamps of entries normally never go back, and don't follow
// a large forward jump of the clock at once. With SetClock, an operator sets the cluster's time to the leader's wall
// clock anyway, for example after a wrong clock was corrected.
func setsClock(c *fsmpb.Command) bool { return trail.CommandName(c) == "set_clock" }

// DryRun returns the outcome that a command would have in a view. Like a real write, it fails if the command must
// wait for an upgrade.
func (w *Writer) DryRun(view *fsm.View, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	body, fault := w.decodeCommand(c)
	if fault != nil {
		return nil, fault
	}
	if fault := w.upgrade.Admit(w.upgrade.Gate(), view, body); fault != nil {
		return nil, fault
	}
	if !setsClock(c) {
		return view.DryRun(c, w.timekeeper.Wall().UnixMilli())
	}
	// Imitate the two entries of setClock: first advance the state to the cluster's present time, and then run the
	// command at the time of this machine's clock. Unlike timekeeper.Wall, that clock includes any jump.
	clusterNow := clock.Later(w.timekeeper.ClusterTime(), w.timekeeper.Wall())
	advanced := view.At(clusterNow.UnixMilli())
	return advanced.DryRun(c, w.core.Clock.Wall().UnixMilli())
}

// setClock commits a SetClock in its own entry, stamped with the wall clock (rule D5).
func (w *Writer) setClock(term uint64, c *fsmpb.Command) answer {
	body, fault := w.decodeCommand(c)
	if fault != nil {
		return answer{err: fault}
	}
	// Commit an empty entry first, so that the time since the last entry counts against leases. That time would be lost
	// if the next entry set the clock back.
	if _, fault := w.Commit(term, nil, nil); fault != nil {
		return answer{err: fault}
	}
	// Block all other stamps until the outcome is known, because an entry with the old time would undo the command.
	w.stampMu.Lock()
	defer w.stampMu.Unlock()
	entry := &fsmpb.Entry{Term: term, Commands: []*fsmpb.Command{c}}
	entry.WallMs, entry.PauseMs, fault = w.core.Clock.Stamp()
	if fault != nil {
		return answer{err: fault}
	}
	// Move the stamp to the wall clock, but only in the direction that the command asks for.
	jump := w.core.Clock.Wall().UnixMilli() - entry.WallMs
	isForward := jump > 0
	if isForward == body.GetSetClock().GetForward() {
		entry.WallMs += jump
		entry.PauseMs += max(0, jump) // the skipped time doesn't count against leases
	}
	future, fault := w.submitToRaft(entry)
	if fault != nil {
		return answer{err: fault}
	}
	applied, fault := w.awaitEntry(entry, future, nil)
	if fault != nil {
		return answer{err: fault}
	}
	w.core.Clock.ContinueFrom(applied.View.Clock().WallMs)
	outcome := applied.Outcomes[0]
	if change := outcome.GetClockSet(); change.GetFromMs() != change.GetToMs() && !outcome.Repeated {
		w.core.Log.Warn("the cluster's time was set",
			"from", time.UnixMilli(change.FromMs).UTC(), "to", time.UnixMilli(change.ToMs).UTC(), "actor", c.Actor)
	}
	return answer{outcome: outcome}
}
