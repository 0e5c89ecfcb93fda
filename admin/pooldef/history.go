package pooldef

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// IncompleteHistory is the note for a history whose Incomplete is set.
const IncompleteHistory = "This node lacks some older audit entries, so earlier changes may be missing."

// History reads about a screenful of a pool's changes before an audit entry, or the latest ones if before is 0. One
// request searches only a part of the audit trail, so it may take several. The answer's Raw is that of the last.
func History(
	ctx context.Context, c *client.Client, pool string, before uint64, options ...client.ReadOption,
) (*client.Answer[apiv1.PoolHistory], error) {
	const screenful, maxRequests = 50, 20
	all := apiv1.PoolHistory{Entries: []apiv1.PoolHistoryEntry{}, Previous: before}
	for request := 1; ; request++ {
		answer, err := c.PoolHistory(ctx, pool, all.Previous, screenful, options...)
		if err != nil {
			return nil, err
		}

		all.Entries = append(all.Entries, answer.Value.Entries...)
		all.Previous = answer.Value.Previous
		all.Incomplete = all.Incomplete || answer.Value.Incomplete
		if all.Previous == 0 || len(all.Entries) >= screenful || request == maxRequests {
			answer.Value = all
			return answer, nil
		}
	}
}
