package roundtrip

import (
	"context"
	"errors"
	"net/http/httptrace"
	"testing"
	"testing/synctest"
	"time"
)

func TestScale(t *testing.T) {
	for heartbeat, want := range map[time.Duration]time.Duration{
		0: 3 * time.Second, time.Second: 3 * time.Second,
		2 * time.Second: 6 * time.Second, time.Minute: 3 * time.Minute,
	} {
		if got := Scale(Connect, heartbeat); got != want {
			t.Errorf("with a heartbeat timeout of %s, connecting may take %s, want %s", heartbeat, got, want)
		}
	}
}

func TestBriefTimeout(t *testing.T) {
	const ms = time.Millisecond
	for handshake, want := range map[time.Duration]time.Duration{
		5 * ms: 2010 * ms, 1200 * ms: 4400 * ms, time.Hour: 2000 * ms,
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, cancel := WithBriefTimeout(t.Context(), 2*time.Second)
			defer cancel()
			time.AfterFunc(handshake, func() { httptrace.ContextClientTrace(ctx).GotConn(httptrace.GotConnInfo{}) })
			<-ctx.Done()
			if got := time.Since(began); got != want || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				t.Errorf("after a handshake of %s: %v after %s, want %s", handshake, context.Cause(ctx), got, want)
			}
		})
	}
}
