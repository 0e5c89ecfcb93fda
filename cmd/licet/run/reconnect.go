package run

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// A rebuilt cluster can have another CA and other tokens, and an operator can replace a token. A started job whose
// client can't get its seats back therefore looks for a new connection file.

// reconnectInterval is how often such a job reads the file.
const reconnectInterval = 2 * time.Second

var errNewConnection = errors.New("licet is switching to the new connection file")

// watchConnectionFile makes eventLoop call followConnectionFile until the job has its seats again.
func (set *seatSet) watchConnectionFile() {
	if set.pausesInOutage {
		set.reconnectTicks = time.Tick(reconnectInterval)
	}
}

// followConnectionFile pauses the job and checks out again if the connection file has changed. It reports whether it
// has done so.
func (set *seatSet) followConnectionFile(ctx context.Context) bool {
	file, err := set.session.ConnectionFile()
	if err != nil || reflect.DeepEqual(file, set.connection) {
		return false
	}
	c, err := set.session.Client()
	if err != nil {
		return false // the file may be only half written
	}

	set.forwardEvent(ctx, client.SeatEvent{Kind: client.SeatWaiting, Err: errNewConnection})
	set.dropsOldClient.Store(true)
	set.release(set.requests...)
	set.dropsOldClient.Store(false)
	set.connection, set.client, set.cluster = file, c, clusterOf(set.session, c)
	set.hasReconnected, set.yielded, set.requestDelayTimer = true, false, nil
	set.watchConnectionFile()
	return true
}

// survivesByReconnecting handles a request's error if a new connection file is the answer to it, and reports whether it
// has done so.
func (set *seatSet) survivesByReconnecting(ctx context.Context, req *productRequest, err error) bool {
	if set.hasReconnected && req.seat.Load() == nil {
		// The operator may still be setting up the new cluster.
		set.forwardEvent(ctx, client.SeatEvent{Kind: client.SeatWaiting, Err: err})
		set.retryLater(req)
		return true
	}
	return set.pausesInOutage && client.CodeOf(err) == apiv1.CodeUnauthorized && set.followConnectionFile(ctx)
}
