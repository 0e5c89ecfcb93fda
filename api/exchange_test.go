package api

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// namedNode is a Node that implements only ID.
type namedNode struct{ Node }

func (namedNode) ID() string { return "lyon" }

// A panic in mid-response aborts the connection, so that a partial response doesn't look complete.
// So does http.ErrAbortHandler.
func TestPanicUnderWayCutsTheAnswer(t *testing.T) {
	s := &service{Options: Options{Meter: noopMeter{}, Node: namedNode{}, Log: hclog.NewNullLogger()}}
	for name, h := range map[string]http.HandlerFunc{
		"late panic": func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("half")); panic("late") },
		"abort":      func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if err, _ := recover().(error); !errors.Is(err, http.ErrAbortHandler) {
					t.Errorf("recovered %v", err)
				}
			}()
			s.withObservability(h).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/", nil))
		})
	}
}

func TestListStopsWhenItsCallerHasGone(t *testing.T) {
	for _, leavesAfter := range []int{2, 7} { // while the five rows are matched, and while they are converted
		ctx, cancel := context.WithCancel(t.Context())
		steps := 0
		step := func(int) bool {
			steps++
			if steps == leavesAfter {
				cancel()
			}
			return true
		}

		fetch := func(int, int) []int { return []int{1, 2, 3, 4, 5} }
		found := fetchMatching(ctx, 0, 10, fetch, func(n int) int { return n }, step)
		_, _, err := buildPage(ctx, found, 10, step, func(bool) int { return 0 })
		if steps != leavesAfter || !errors.Is(err, context.Canceled) {
			t.Errorf("%d steps and the error %v, want %d and a cancellation", steps, err, leavesAfter)
		}
		cancel()
	}
}
