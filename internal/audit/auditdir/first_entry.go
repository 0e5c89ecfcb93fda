package auditdir

import (
	"io/fs"
	"os"
	"sync/atomic"

	"github.com/licet/licet/fsm/trail"
)

// FirstEntryCache remembers the first entry of an audit directory. Every report needs that entry, and reading it means
// decompressing a block of a file. The zero value is ready. It is safe for concurrent use.
type FirstEntryCache struct{ cached atomic.Pointer[cachedEntry] }

// cachedEntry is valid as long as its file is unchanged.
type cachedEntry struct {
	file  fs.FileInfo
	entry *trail.Write
}

// Entry returns the directory's first entry, or nil if there is none. Only its fields Seq, WallMs and Fold are set. The
// caller must not change it.
func (c *FirstEntryCache) Entry(dir string) (*trail.Write, error) {
	var current cachedEntry
	if list, _, _ := ListFiles(dir); len(list) > 0 { // ReadEntries reports the error below
		current.file, _ = os.Stat(list[0].Path)
		cached := c.cached.Load()
		if cached != nil && os.SameFile(cached.file, current.file) &&
			cached.file.ModTime().Equal(current.file.ModTime()) {
			return cached.entry, nil
		}
	}
	entries, err := ReadEntries(dir, 0, 1)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	current.entry = &trail.Write{Seq: entries[0].Seq, WallMs: entries[0].WallMs, Fold: entries[0].Fold}
	if current.file != nil {
		c.cached.Store(&current)
	}
	return current.entry, nil
}
