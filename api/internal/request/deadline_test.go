package request

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestDeadlineEndsHoweverLateItIsAsked(t *testing.T) {
	for name, x := range map[string]struct {
		happen func(d *DeadlineContext, hangUp func())
		want   error
	}{
		"nothing":     {func(*DeadlineContext, func()) {}, nil},
		"its time":    {func(*DeadlineContext, func()) { <-time.After(time.Second) }, context.DeadlineExceeded},
		"client gone": {func(_ *DeadlineContext, hangUp func()) { hangUp() }, context.Canceled},
		"answered":    {func(d *DeadlineContext, _ func()) { d.Stop() }, context.Canceled},
	} {
		for _, early := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				parent, hangUp := context.WithCancel(t.Context())
				defer hangUp()
				d := &DeadlineContext{parent: parent, deadline: time.Now().Add(time.Second)}
				defer d.Stop()
				ctx := context.Context(d)
				if early {
					child, cancel := context.WithCancel(d)
					defer cancel()
					ctx = child
				}
				x.happen(d, hangUp)
				synctest.Wait()
				if err := ctx.Err(); !errors.Is(err, x.want) {
					t.Errorf("%s, asked early %t: %v instead of %v", name, early, err, x.want)
				}
			})
		}
	}
}
