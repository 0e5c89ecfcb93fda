package gossip

import (
	stdlog "log"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/logfilter"
	"github.com/licet/licet/internal/system/lazy"
)

// gossipLog adapts memberlist's log. Memberlist logs an error for every message that it can't send
// or read, although the other end is just as likely to be at fault. gossipLog turns the first one
// into a warning, and repeats into debug lines. It is safe for concurrent use.
type gossipLog struct {
	log    hclog.Logger
	filter *logfilter.Filter
}

func newGossipLog(log hclog.Logger) *stdlog.Logger {
	return stdlog.New(gossipLog{log, logfilter.NewFilter(time.Now)}, "", 0)
}

var (
	// gossipLine splits a line into its level, written as "[WARN] " or as "Err: ", and its text.
	gossipLine = lazy.Regexp(`^(?:\[(\w+)\] |(Err): )?(?:memberlist: )?(.*)`)
	// gossipPort matches port numbers, which differ between otherwise equal messages.
	gossipPort = lazy.Regexp(`:\d+`)
)

// Write implements io.Writer. Each call is one log line.
func (l gossipLog) Write(line []byte) (int, error) {
	parts := gossipLine().FindStringSubmatch(strings.TrimSpace(string(line)))
	kind := parts[1] + parts[2] // at most one of the two forms has matched
	text := parts[3]
	level := hclog.Info
	switch {
	case kind == "DEBUG":
		level = hclog.Debug
	case strings.HasPrefix(text, "Conflicting address for "):
		level = hclog.Debug // most conflicts resolve themselves, and gossipConflicts reports the others
	case slices.Contains([]string{"ERR", "ERROR", "Err", "WARN"}, kind):
		level = l.filter.RecordAndChooseLevel("", gossipPort().ReplaceAllString(text, ""))
	}
	l.log.Log(level, text)
	return len(line), nil
}
