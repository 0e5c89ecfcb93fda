//go:build !windows

package health

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/internal/threshold"
)

const (
	// To measure a disk, the doctor writes and syncs up to probeWrites blocks, for at most probeTime.
	probeWrites     = 64
	probeBlockBytes = 4096
	probeTime       = 3 * time.Second
)

// checkDisk checks the free space and the speed of the data directory's disk. The directory need not exist yet.
func (d *doctor) checkDisk(dir string) {
	if disk, err := cluster.DiskOf(dir); err != nil {
		d.Warn("space", "Check the free space with `df`.", "%s: %v", dir, err)
	} else {
		d.checkSpace(dir, disk)
	}
	probeDir, err := nearestExistingDir(dir)
	if err == nil {
		err = d.measureDisk(probeDir)
	}
	if err != nil {
		d.Fail("disk", "The node must be able to write there. Check the owner, mode and file system of the "+
			"directory, and run the command as root or as the node's user.", "%v", err)
	}
}

func (d *doctor) checkSpace(dir string, disk cluster.Disk) {
	const next = "Free some space, or enlarge the disk: a node with a full disk stops."
	text := fmt.Sprintf("%s of %s left for %s", health.FormatBytes(disk.Free), health.FormatBytes(disk.Size), dir)
	switch {
	case disk.Free < threshold.MinFreeBytes:
		d.Fail("space", next, "%s", text)
	case health.IsSpaceLow(disk.Free, disk.Size):
		d.Warn("space", next, "%s", text)
	default:
		d.OK("space", "%s", text)
	}
}

// nearestExistingDir returns dir if it exists, and otherwise its closest ancestor that does.
func nearestExistingDir(dir string) (string, error) {
	for {
		info, err := os.Stat(dir)
		switch {
		case err == nil && !info.IsDir():
			return "", fmt.Errorf("%s is not a directory", dir)
		case !errors.Is(err, fs.ErrNotExist) || filepath.Dir(dir) == dir:
			return dir, err
		}
		dir = filepath.Dir(dir)
	}
}

// measureDisk times synced writes to a temporary file in dir.
func (d *doctor) measureDisk(dir string) (err error) {
	f, err := os.CreateTemp(dir, ".doctor-*")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	var latencies []time.Duration
	block := make([]byte, probeBlockBytes)
	for start := time.Now(); len(latencies) < probeWrites && time.Since(start) < probeTime; {
		writeStart := time.Now()
		if _, err := f.WriteAt(block, int64(len(latencies))*probeBlockBytes); err != nil {
			return err
		}
		if err := syncData(f); err != nil {
			return err
		}
		latencies = append(latencies, time.Since(writeStart))
	}
	slices.Sort(latencies)
	median := latencies[len(latencies)/2]
	worst := latencies[len(latencies)-1]
	text := fmt.Sprintf("writing 4 KiB to disk in %s takes %s (median), and %s at worst, over %d writes", dir,
		formatLatency(median), formatLatency(worst), len(latencies))
	const next = "Put node.data_dir on a dedicated disk. Every write waits for the disks of a quorum of nodes."
	switch {
	case median > threshold.FailFlush:
		d.Fail("disk", next, "%s", text)
	case median > threshold.WarnFlush || worst > threshold.FailFlush:
		d.Warn("disk", next, "%s", text)
	default:
		d.OK("disk", "%s", text)
	}
	return nil
}

func formatLatency(d time.Duration) string {
	return fmt.Sprintf("%.1f ms", float64(d.Microseconds())/1000)
}
