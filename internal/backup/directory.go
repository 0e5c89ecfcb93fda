package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// The generations that Prune keeps.
const (
	keptNewest = 3
	keptDays   = 7
	keptWeeks  = 5
)

// Stored is a backup in a directory.
type Stored struct {
	signed.BackupHeader
	Path  string
	Bytes int64
}

// SameWriter reports whether one node of one cluster has written both backups.
func (s Stored) SameWriter(other Stored) bool {
	return s.Cluster == other.Cluster && s.Node == other.Node
}

// FileName returns the file name of a backup in a directory. It holds the cluster's id, so a backup
// never replaces that of another cluster.
func FileName(h signed.BackupHeader) string {
	return h.Created.UTC().Format("20060102T150405Z") + "-" + h.Cluster + "-" + h.Node + ".backup"
}

// Describe reads only the header of the backup in a regular file.
func Describe(path string) (Stored, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Stored{}, err
	}
	if !info.Mode().IsRegular() {
		return Stored{}, fmt.Errorf("%w: it is not a regular file", ErrDamaged)
	}
	f, err := os.Open(path) //nolint:gosec // G304: the operator names it
	if err != nil {
		return Stored{}, err
	}
	s := Stored{Path: path, Bytes: info.Size()}
	_, err = (&frameReader{r: f, checksum: sha256.New()}).readHeader(&s.BackupHeader)
	return s, errors.Join(err, f.Close())
}

// List returns the backups in a directory, the newest first. It skips other files. A directory that
// does not exist has none.
func List(dir string) ([]Stored, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var list []Stored
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".backup") {
			continue
		}
		if s, err := Describe(filepath.Join(dir, e.Name())); err == nil {
			list = append(list, s)
		}
	}
	slices.SortStableFunc(list, func(a, b Stored) int { return b.Created.Compare(a.Created) })
	return list, nil
}

// Prune deletes old backups among the selected ones. It keeps the 3 newest backups, the first backup of each of the
// last 7 days, and the first of each of the last 5 weeks. Days and weeks without a backup don't count. Prune ignores
// files that somebody has renamed.
func Prune(dir string, selects func(Stored) bool) error {
	list, err := List(dir)
	list = slices.DeleteFunc(list, func(s Stored) bool {
		return !selects(s) || filepath.Base(s.Path) != FileName(s.BackupHeader)
	})
	kept := map[string]bool{}
	keepFirstOfPeriods := func(period time.Duration, count int) {
		for i, s := range list {
			start := s.Created.Truncate(period)
			// The list has the newest backup first, so list[i+1] is the next older one.
			isFirst := i+1 == len(list) || !list[i+1].Created.Truncate(period).Equal(start)
			if isFirst && count > 0 {
				kept[s.Path] = true
				count--
			}
		}
	}
	keepFirstOfPeriods(time.Second, keptNewest) // with so short a period, each backup is the first of its own
	keepFirstOfPeriods(24*time.Hour, keptDays)
	keepFirstOfPeriods(7*24*time.Hour, keptWeeks)
	for _, s := range list {
		if !kept[s.Path] {
			err = errors.Join(err, os.Remove(s.Path))
		}
	}
	return err
}
