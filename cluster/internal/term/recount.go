package term

import (
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// fixCounts proposes a Recount if this leader or a member has found counts in its state that don't match the stored
// rows (rule D6). An older version would stop at that command, so fixCounts does nothing until all members are
// upgraded.
func (ld *Leader) fixCounts(term uint64, answers map[string]peers.ProbeResult) {
	view := ld.core.View()
	recount := &fsmpb.Recount{Node: ld.core.Options.ID, Wrong: ld.core.Replica.Counts.WrongCounts(view)}
	for _, probe := range answers {
		// Use the first report of wrong counts. Skip members that have not applied the last Recount, because their
		// reports are outdated.
		if r := probe.Reply; len(recount.Wrong) == 0 && r.AppliedIndex >= view.CountedAt() {
			recount.Node = r.Node
			recount.Wrong = r.Miscounted
		}
	}
	if len(recount.Wrong) == 0 {
		return
	}
	allSupportRecount := view.Rules() >= rules.Revision5 || ld.upgrade.AwaitsRules(view)
	if !allSupportRecount {
		return
	}
	outcome, err := ld.writer.ProposeOwn(term, &fsmpb.Body{Kind: &fsmpb.Body_Recount{Recount: recount}})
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
