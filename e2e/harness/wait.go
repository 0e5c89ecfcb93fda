package harness

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/internal/system/pace"
)

const (
	// Patience is how long a test waits for what must happen at last. It is no
	// measure of speed: the machine may be slow and busy.
	Patience = 90 * time.Second
	// PollEvery is the pause between two looks. It grows to a tenth of the wait so far, and to longestPause at most:
	// looks cost processor time, above all those that start a program.
	PollEvery    = 20 * time.Millisecond
	longestPause = 200 * time.Millisecond
)

// Eventually looks again and again until check has no complaint.
func Eventually(t testing.TB, what string, check func() error) {
	t.Helper()
	if err := Poll(Patience, check); err != nil {
		t.Fatalf("%s: still not so after %s: %v", what, Patience, err)
	}
}

// Poll returns the last complaint once the time is up.
func Poll(within time.Duration, check func() error) error {
	begun := time.Now()
	return pollAfter(func() time.Duration { return min(max(PollEvery, time.Since(begun)/10), longestPause) },
		within, check)
}

// PollEach is Poll with a fixed pause.
func PollEach(every, within time.Duration, check func() error) error {
	return pollAfter(func() time.Duration { return every }, within, check)
}

func pollAfter(pause func() time.Duration, within time.Duration, check func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	for {
		if err := check(); err == nil || !pace.Sleep(ctx, pause()) {
			return err
		}
	}
}

// Early is t.Parallel for a test that takes long and needs one processor at most. It begins at once, beside the tests
// that run one after the other, instead of waiting for its turn and ending long after all others.
func Early(t *testing.T, test func(*testing.T)) {
	var ended sync.WaitGroup
	ended.Go(func() { t.Run("early", test) })
	t.Parallel()
	ended.Wait()
}

// ErrorOf returns only the error of a call with two results.
func ErrorOf[T any](_ T, err error) error { return err }

// Contains reports whether a text contains a part.
func Contains(text, part string) bool { return strings.Contains(text, part) }
