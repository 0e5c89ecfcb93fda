package serverlog

import (
	"encoding/json"
	"time"
)

// This file follows the debug log of another license server, like `tail -F`. Each run of Follow reads the new lines,
// and produces a cursor, which tells the next run how far each file has been read. Log rotation renames files, so the
// cursor identifies a file by its head, which is its first text.

const (
	// initialTailBytes is how much of a file's end the first run reads, to learn which daemons write to it.
	initialTailBytes = 1 << 20
	// SilentAfter is how long a log can go unwritten before licet assumes that the server no longer uses it.
	SilentAfter = maxSilence * time.Second
)

// Update has the entries that a license server has appended to its debug log since the previous read. A cursor records
// where a read ended in each file.
type Update struct {
	Names
	// Entries have their real times, in the order of each file.
	Entries    []Entry
	Unreadable UnreadableLines
	// StartCursor is the cursor that Follow was given. IsFirstRun is true if it was missing or invalid; Entries is then
	// empty.
	StartCursor string
	IsFirstRun  bool
	LastWrite   time.Time

	oldCursor, newCursor cursor
	segments             []segment
	// lineOffsets has the offset of each entry's line.
	lineOffsets []int64
	now         time.Time
}

// segment is the newly read part of one file. Its entries end before Entries[endIndex].
type segment struct {
	head      fileHead
	endOffset int64
	endIndex  int
}

// Follow reads the complete lines that some files have gained since a cursor. Patterns are as for filepath.Glob. The
// cursor knows files by their content, so they can be renamed, copied, compressed, truncated and replaced. Without
// a cursor, Follow starts at their ends.
func Follow(patterns []string, from string, now time.Time) (*Update, error) {
	u := &Update{StartCursor: from, now: now}
	if json.Unmarshal([]byte(from), &u.oldCursor) != nil || u.oldCursor.LastWriteNs == 0 {
		u.oldCursor = cursor{}
		u.IsFirstRun = true
	}
	u.newCursor = u.oldCursor
	files, err := matchingFiles(patterns)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if !f.isRotated() {
			u.LastWrite = f.modTime // the files are sorted, so the newest one wins
		}
		if f.modTime.UnixNano() < u.oldCursor.LastWriteNs {
			continue // unchanged since the last run
		}
		if err := u.readFile(f); err != nil {
			return nil, err
		}
	}
	// The cursor's time never goes into the future or backwards. It is at least 1, because 0 would mean a first run.
	writtenNs := min(u.LastWrite.UnixNano(), now.UnixNano())
	u.newCursor.LastWriteNs = max(writtenNs, u.oldCursor.LastWriteNs, 1)
	markSubstitutedDenials(u.Entries) // marks the denials after which the program got another feature instead
	return u, nil
}

// Daemons returns the vendor daemons whose checkouts are in the log, or none if the log is no longer written.
func (u *Update) Daemons() []string {
	if u.now.Sub(u.LastWrite) > SilentAfter {
		return nil
	}
	return u.newCursor.Daemons
}

// CursorBefore returns a cursor that resumes reading at Entries[index], or after all entries for len(Entries).
func (u *Update) CursorBefore(index int) string {
	if index == len(u.Entries) {
		return u.newCursor.String()
	}
	// Start from the old cursor, move it past the files before the entry's file, and then to the entry's line.
	c := u.oldCursor
	c.Daemons = u.newCursor.Daemons
	for _, part := range u.segments {
		if index < part.endIndex {
			return c.withOffset(part.head, u.lineOffsets[index]).String()
		}
		c = c.withOffset(part.head, part.endOffset)
	}
	return c.String()
}
