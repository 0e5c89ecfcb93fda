package cluster

import (
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/inspection"
)

// Inspect reads the data directory of a stopped node without changing it. entries says how many of
// the last log entries to list.
func Inspect(dir string, entries int) (*inspection.Inspection, error) {
	return inspection.Read(core.Options{DataDir: dir}, entries)
}
