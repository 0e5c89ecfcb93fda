package seats

import (
	"errors"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/plain"
)

// This file sends the steps of `licet pool apply` in one request, so that all pools change or none does. Each step
// makes one pool match its file.

var errTooManyPools = fmt.Errorf("more than %d pools change", plain.MaxPoolsAtOnce)

// applyBatch sends all steps in one request (rule P12), and stores each step's result. With --dry-run, it also returns
// what other pools would lose through the change.
func applyBatch(s *command.Session, c *client.Client, steps []*applyStep) ([]apiv1.PoolLoss, error) {
	if len(steps) > plain.MaxPoolsAtOnce {
		return nil, errTooManyPools
	}
	var items []apiv1.PoolBatchItem
	for _, step := range steps {
		item := apiv1.PoolBatchItem{Definition: step.desired, Create: step.createsPool()}
		if step.poolExists() {
			item.Revision = step.current.Revision
		}
		items = append(items, item)
	}
	ctx := s.Ctx()
	if s.Bool("dry-run") {
		ctx = client.WithDryRun(ctx)
	}
	answer, err := c.ApplyPools(ctx, items...)
	if err != nil {
		return nil, err
	}
	if len(answer.Value.Pools) != len(steps) {
		return nil, fmt.Errorf("the node's response has %d pools instead of %d", len(answer.Value.Pools), len(steps))
	}
	for i, step := range steps {
		step.result = &client.Answer[apiv1.PoolChange]{Value: answer.Value.Pools[i]}
		step.shortageErr = nil
		if step.poolExists() && poolChanges(step.current.Definition, step.result.Value.Pool.Definition) == nil {
			step.result = nil // the pool has not changed after all
		}
	}
	return answer.Value.Losses, nil
}

// explainBatchFallback says why the steps must be sent one by one. It returns "" if that would not avoid err.
func explainBatchFallback(err error) string {
	if errors.Is(err, errTooManyPools) {
		return err.Error()
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return ""
	}
	_, exceedsLimit := e.Facts["limit"] // Facts are the error's details, by name
	switch {
	case e.Code == apiv1.CodeRouteNotFound:
		return "the node runs an older version"
	case e.Code == apiv1.CodeUnsupported:
		return "the cluster's upgrade is not finalised yet"
	case e.Code == apiv1.CodeBodyTooLarge, e.Code == apiv1.CodeInvalid && exceedsLimit:
		return "the files are too large for one request"
	}
	return ""
}

// annotateBatchError adds the name of the file that made the cluster reject the batch.
func annotateBatchError(steps []*applyStep, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	rejectedPool := e.Facts["definition"]
	for _, step := range steps {
		if rejectedPool == apiv1.Text(step.desired.Name) {
			if len(steps) > 1 {
				e.Detail += " This takes the other files into account. No pool was changed."
			}
			return step.annotateError(err)
		}
	}
	const noFilesLeft = 0
	return addRetryAdvice(err, noFilesLeft)
}
