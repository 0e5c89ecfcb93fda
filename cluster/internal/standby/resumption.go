package standby

import (
	"context"
	"crypto/rand"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// reportResumptions tells the cluster which programs have resumed leases during a partition, so that every node refuses
// the earlier ones (rule S7). A repeated report changes nothing.
func (k *Keeper) reportResumptions(ctx context.Context) error {
	for list := range slices.Chunk(k.grace.HomeNode.UnreportedResumptions(), seats.MaxOutageRequests) {
		body := &fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: &fsmpb.ReportOutage{Resumptions: list}}}
		command, err := fsm.NewCommand(k.core.OwnPrincipal().Actor(), rand.Text(), body)
		if err != nil {
			return err
		}
		outcome, err := k.writer.Propose(ctx, command)
		if err != nil {
			return err
		}
		if _, err := k.core.Replica.WaitForIndex(ctx, outcome.Index); err != nil {
			return err
		}
	}
	return nil
}
