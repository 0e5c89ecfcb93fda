package api

import (
	"errors"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

// withQueueAdvice corrects the next step of a denied checkout. A denial normally advises the user to wait in the
// queue, which doesn't help if the pool has no queue or the queue is full. The problem in err is changed in place.
func (s *service) withQueueAdvice(err error) error {
	p, ok := errors.AsType[*problems.Problem](err)
	if !ok || !seats.MayQueue(refusals.Code(p.Code)) {
		return err
	}
	pool := p.Facts["pool"].String()
	if !s.Node.View().QueueHasRoom(pool) {
		p.Next = "Try again later, because the pool has no queue or its queue is full. " +
			"An administrator can change that with `licet pool update " + pool + " --queue-limit N`."
	}
	return err
}
