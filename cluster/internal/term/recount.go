package term

import (
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// fixCounts proposes a Recount if this leader or a member has found counts in its state that don't match the stored
// rows (rule D6). An older version would stop at that command, so fixCounts does nothing until all members are
// upgraded.
func (ld *Leader) fixCounts(term uint64, answers map[string]peers.ProbeResult) {
	view := ld.core.View()
	recount := ld.firstMiscount(view, answers)
	if len(recount.Wrong) == 0 {
		return
	}
	// Recount came with revision 5 of the state machine's rules.
	allSupportRecount := view.Rules() >= rules.Revision5 || ld.upgrade.IsReadyToFinalise(view)
	if !allSupportRecount {
		return
	}
	outcome, err := ld.writer.CommitLeaderCommand(term, &fsmpb.Body{Kind: &fsmpb.Body_Recount{Recount: recount}})
	switch {
	case err != nil:
		ld.core.Log.Warn("the recount failed; will retry", "reason", err)
	case outcome.Refusal != nil:
		ld.core.Log.Error("the recount was rejected; this is a bug, please report it",
			"reason", refusals.Detail(outcome.Refusal))
	default:
		ld.core.Log.Info("recount completed", "found_by", recount.Node, "index", outcome.Index)
	}
}

// firstMiscount returns a Recount for the first node that reports wrong counts, beginning with this leader. Its field
// Wrong is empty if no node does.
func (ld *Leader) firstMiscount(view *fsm.View, answers map[string]peers.ProbeResult) *fsmpb.Recount {
	recount := &fsmpb.Recount{Node: ld.core.Options.ID, Wrong: ld.core.Replica.CountChecker.WrongCounts(view)}
	for _, probe := range answers {
		if len(recount.Wrong) > 0 {
			break
		}
		// A member's report is outdated unless the member has applied the last Recount.
		if r := probe.Reply; r.AppliedIndex >= view.CountedAt() {
			recount.Node = r.Node
			recount.Wrong = r.Miscounted
		}
	}
	return recount
}
