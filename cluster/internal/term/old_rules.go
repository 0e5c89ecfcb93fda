package term

import (
	"context"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// verifyVersionsOrStepDown reports whether this leader may write. With the data of an older release it may only if a
// quorum can follow it to the newest rules, because the other nodes stop there (rule D7). Otherwise it hands over to a
// node that is not upgraded yet, which can still serve.
func (ld *Leader) verifyVersionsOrStepDown(ctx context.Context) bool {
	if !upgrade.HasOldRules(ld.core.View()) {
		return true
	}
	ok, olderVoter := ld.upgrade.HasUpgradedQuorum(ctx)
	if olderVoter != "" {
		actor := members.NodeActor(ld.core.Options.ID)
		if fault := ld.members.TransferAsLeader(olderVoter, actor, "too few nodes are upgraded"); fault != nil {
			ld.core.Log.Warn("failed to transfer leadership", "reason", fault)
		}
	}
	return ok
}

// replaceOldRules adopts the newest rules if the data is from an older release. A recount comes first, because older
// rules can leave counts that are wrong, and differ between a node that replays them and one that has a snapshot.
func (ld *Leader) replaceOldRules(term uint64) *failure.Error {
	view := ld.core.View()
	if !upgrade.HasOldRules(view) {
		return nil
	}
	for _, body := range []*fsmpb.Body{
		fsm.BodyOf(&fsmpb.Recount{Node: ld.core.Options.ID}),
		fsm.BodyOf(&fsmpb.AdoptRules{Rules: rules.Newest}),
	} {
		outcome, fault := ld.writer.CommitLeaderCommand(term, body)
		if fault != nil {
			return fault
		}
		if outcome.Refusal != nil {
			return failure.Errorf(failure.NotReady, "The data could not be upgraded: %s",
				refusals.Detail(outcome.Refusal))
		}
	}
	ld.core.Log.Info("upgraded the data of an older release", "from_rules", view.Rules(), "rules", rules.Newest)
	return nil
}
