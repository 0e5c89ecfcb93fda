package seatrequest

import (
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/cmd/licet/command"
)

// OfflineTimeout is how long a command that also works offline waits for the cluster.
const OfflineTimeout = 3 * time.Second

// minOutageGap is the time without failures after which a failure counts as a new outage.
const minOutageGap = 5 * time.Minute

// OutageNote returns a handler for client.WithOutageHandler that says once in each outage why the command is
// waiting.
func OutageNote(s *command.Session) func(error) bool {
	var mu sync.Mutex
	var lastFailure time.Time
	return func(err error) bool {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(lastFailure) > minOutageGap {
			s.Note("waiting for the cluster to be available again: %s", strings.TrimSuffix(err.Error(), "."))
		}
		lastFailure = time.Now()
		return true
	}
}

// GiveUpAfter makes an outage handler give up once limit has passed from now. A limit of 0 means never.
func GiveUpAfter(limit time.Duration, handle func(error) bool) func(error) bool {
	start := time.Now()
	return func(err error) bool {
		if limit != 0 && time.Since(start) >= limit {
			return false
		}
		return handle(err)
	}
}
