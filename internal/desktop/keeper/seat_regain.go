package keeper

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
)

// This file replaces the seat of the keeper's application after its lease was lost, or its borrow (a seat for offline
// use) has ended.

// regainSeat reports a loss and gets a seat again. It fails only when ctx ends. It normally retries by itself,
// with growing pauses. After a final loss, such as a revocation, it tries only when the application asks.
func (k *keeper) regainSeat(ctx context.Context, old *heldSeat, cause error) (*heldSeat, error) {
	lossIsFinal := endedOnPurpose(cause) || k.resourcesGone(cause)
	retry := old.Lease().Borrow || !lossIsFinal
	if k.releasesAtLoss(old) {
		old.release(ctx)
	}
	// A failed attempt is reported only if its error code differs from reportedCode.
	const reportAgain apiv1.Code = ""
	reportedCode := reportAgain
	for pause := time.Duration(0); ; pause = min(2*pause+time.Second, maxRetryPause) {
		pause = old.limitRetryPause(pause)
		retryDue := retryTimer(retry, pause)
		if code := client.CodeOf(cause); code != reportedCode && ctx.Err() == nil {
			k.reportLost(cause, retry)
			reportedCode = code
		}
		select {
		case <-retryDue:
		case <-k.retryRequested:
			reportedCode = reportAgain // the application expects a reply, even if the error stays the same
		case <-ctx.Done():
			old.release(context.WithoutCancel(ctx))
			return nil, ctx.Err()
		}
		h, err := k.acquireSeat(ctx, k.nextRequest(), old)
		if err == nil {
			go old.release(ctx)
			return h, nil
		}
		cause = err
		if k.resourcesGone(cause) {
			retry = false
			reportedCode = reportAgain // the application must learn that the retries have stopped
		}
		if k.isWaiting() {
			reportedCode = reportAgain // the application must learn that it is no longer in the queue
		}
		if client.CodeOf(err) == client.CodeUnreachable {
			pause = 0 // the client has paused between its own attempts
		}
	}
}

// limitRetryPause shortens the pause between attempts while the lost lease may still exist. After an outage, the
// cluster keeps the lease for only part of a TTL, and an attempt must fall within that time.
func (h *heldSeat) limitRetryPause(pause time.Duration) time.Duration {
	if !h.leaseMayStillExist {
		return pause
	}
	const attemptsPerTTL = 6
	return min(pause, time.Duration(h.Lease().TTL)*time.Second/attemptsPerTTL)
}

// releasesAtLoss reports whether a lost seat is released at once. It is kept if its lease might still be resumed. A
// lease of shared resources, such as test rigs, is kept until the application closes its seat or has the resources
// again.
func (k *keeper) releasesAtLoss(old *heldSeat) bool {
	return !old.leaseMayStillExist && !k.hasResources()
}

// retryTimer fires within the pause, or never if there is no retry. The time is random, so that
// desktops that lost their seats together don't come back together.
func retryTimer(retry bool, pause time.Duration) <-chan time.Time {
	if !retry {
		return nil
	}
	return time.After(pause/2 + rand.N(pause/2+1)) //nolint:gosec // G404: it is no secret.
}

// replaceBorrow gets a seat after a borrow has ended. Unlike regainSeat, it reports no loss if it succeeds quickly.
func (k *keeper) replaceBorrow(ctx context.Context, old *heldSeat, cause error) (*heldSeat, error) {
	if errors.Is(cause, desktop.ErrReturned) {
		k.wantsActivation = false // the user has returned the seat, so don't borrow it again
	}
	cause = desktop.BorrowEndedError(cause)
	reported := make(chan struct{})
	reportTimer := time.AfterFunc(lossReportDelay, func() {
		defer close(reported)
		const willRetry = true
		k.reportLost(cause, willRetry)
	})
	old.release(ctx)
	r := k.nextRequest()
	r.Checkout.Queue = false // this attempt must be quick, so leave any waiting to regainSeat
	h, err := k.acquireSeat(ctx, r, old)
	if !reportTimer.Stop() {
		<-reported // the loss is being reported, and that line must precede the next state
	}
	if err != nil {
		return k.regainSeat(ctx, old, cause)
	}
	return h, nil
}

func (k *keeper) requestRetry() {
	select {
	case k.retryRequested <- struct{}{}:
	default:
	}
}
