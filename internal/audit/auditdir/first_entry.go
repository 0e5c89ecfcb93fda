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
	current := cachedEntry{file: statFirstFile(dir)}
	if cached := c.cached.Load(); cached != nil && cached.isValidFor(current.file) {
		return cached.entry, nil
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

// isValidFor reports whether the entry was read from this file, and the file is unchanged. file may be nil.
func (e *cachedEntry) isValidFor(file fs.FileInfo) bool {
	return os.SameFile(e.file, file) && e.file.ModTime().Equal(file.ModTime())
}

// statFirstFile describes the first file of an audit directory, or returns nil. It ignores errors, because they only
// bypass the cache, and ReadEntries then reports them.
func statFirstFile(dir string) fs.FileInfo {
	files, _, _ := ListFiles(dir)
	if len(files) == 0 {
		return nil
	}
	info, _ := os.Stat(files[0].Path)
	return info
}
