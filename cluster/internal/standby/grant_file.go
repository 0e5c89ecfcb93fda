package standby

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/atomicfile"
)

// Until the node has reported its grants, only it knows who has the seats, and a block can't find them. So it keeps the
// grants in a file, as a ReportOutage (rule S10). The file has no handles, so an old copy can't grant a seat again.

func (k *Keeper) grantFile() string { return filepath.Join(k.core.Options.DataDir, "standby.granted") }

// saveGrants writes k.grants to the file, or deletes it if there are none. A failure costs only the names, and only if
// the node restarts. The caller holds k.mu.
func (k *Keeper) saveGrants() {
	var err error
	if len(k.grants) == 0 {
		err = atomicfile.Remove(k.grantFile())
	} else {
		err = k.writeGrants()
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.core.Log.Warn("failed to update the list of granted standby seats", "reason", err)
	}
}

func (k *Keeper) writeGrants() error {
	report := new(fsmpb.ReportOutage)
	for _, earlier := range k.grants {
		report.Requests = append(report.Requests, earlier.OutageRequest)
	}
	data, err := proto.Marshal(report)
	if err != nil {
		return err
	}
	return atomicfile.WriteDurably(k.grantFile(), data)
}

// loadGrants queues the grants of the previous process for the next report.
func (k *Keeper) loadGrants() {
	report := new(fsmpb.ReportOutage)
	data, err := os.ReadFile(k.grantFile())
	if err == nil {
		err = proto.Unmarshal(data, report)
	}
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			k.core.Log.Warn("standby seats that were granted before the restart will have no user", "reason", err)
		}
		return
	}
	for _, entry := range report.Requests {
		if entry.Ask != nil && entry.Lease != 0 {
			entry.Reloaded = true
			k.unreported = append(k.unreported, entry)
			k.grants = append(k.grants, grant{OutageRequest: entry})
		}
	}
}
