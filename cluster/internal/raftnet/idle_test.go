package raftnet

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// A rest lasts while heartbeats go out on time, and ends as soon as the follower needs to hear more.
func TestRest(t *testing.T) {
	const beat = 80 * time.Millisecond
	store := func(to Transport) { _ = to.Logs().StoreLog(&raft.Log{Index: 8}) }
	for name, x := range map[string]struct {
		// then happens after some heartbeats.
		beats int
		then  func(Transport)
		lasts time.Duration
		due   bool
	}{
		"a quiet second":   {20, func(Transport) {}, time.Second, true},
		"a late heartbeat": {3, func(Transport) {}, 3*beat + 100*time.Millisecond, true},
		"a heartbeat that fails": {3, func(to Transport) {
			to.idle.recordHeartbeat("lyon", false)
			to.idle.recordHeartbeat("lyon", true)
		}, 3 * beat, true},
		"another's that fails": {3, func(to Transport) {
			to.idle.recordHeartbeat("paris", false)
		}, 3*beat + 100*time.Millisecond, true},
		"an entry":   {3, store, 3 * beat, false},
		"a transfer": {3, func(to Transport) { to.PreventPauses() }, 3 * beat, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			to := Transport{
				options: Options{Logs: raft.NewInmemStore()},
				idle: &idleState{
					heartbeatDeadline: 100 * time.Millisecond,
					lastIndex:         7,
					pauses:            map[*pause]raft.ServerID{},
				},
			}
			done := make(chan struct{})
			go func() {
				defer close(done)
				for range x.beats {
					<-time.After(beat)
					to.idle.recordHeartbeat("lyon", true)
				}
				x.then(to)
			}()
			began := time.Now()
			if due := to.idle.pauseWhileIdle("lyon", 7, 7); due != x.due || time.Since(began) != x.lasts {
				t.Errorf("%s: the rest took %s, and a notice is due: %v", name, time.Since(began), due)
			}
			<-done
			began = time.Now()
			to.idle.pauseWhileIdle("lyon", 7, 7)
			if time.Since(began) > time.Millisecond != x.due {
				t.Errorf("%s: the next rest took %s", name, time.Since(began))
			}
		})
	}
}
