package leadertask

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Raft drops a change of leadership that nobody has read, so two elections can arrive in a row.
func TestOneTermAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		elected := make(chan bool)
		var begun, running atomic.Int32
		go WhileLeading(ctx, elected, func(term context.Context) {
			begun.Add(1)
			if running.Add(1) > 1 {
				t.Error("a term began before the last one had ended")
			}
			<-term.Done()
			<-time.After(time.Second)
			running.Add(-1)
		})
		expect := func(when string, wantBegun, wantRunning int32) {
			t.Helper()
			<-time.After(time.Minute)
			if begun.Load() != wantBegun || running.Load() != wantRunning {
				t.Errorf("%s: %d terms began and %d run", when, begun.Load(), running.Load())
			}
		}
		elected <- true
		elected <- true
		expect("after two elections", 2, 1)
		elected <- false
		expect("after losing leadership", 2, 0)
		elected <- true
		cancel()
		expect("after the node has stopped", 3, 0)
	})
}
