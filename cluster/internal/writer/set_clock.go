package writer

import (
	"time"

	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// The timestamps of log entries normally never go back, and don't follow a large forward jump of the clock at once.
// With a SetClock command, an operator sets the cluster's time to the leader's wall clock anyway, for example after a
// wrong clock was corrected.

// setsClock reports whether a command is a SetClock, which must be stamped with the wall clock
// itself.
func setsClock(c *fsmpb.Command) bool { return trail.CommandName(c) == "set_clock" }

// DryRun returns the outcome that a command would have in a view.
func (w *Writer) DryRun(view *fsm.View, c *fsmpb.Command) (*fsmpb.Outcome, error) {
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
	// Block all other stamps until the outcome is known, because an entry with the old time would
	// undo the command.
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
