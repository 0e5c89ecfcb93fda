package serverlog

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/internal/system/lazy"
)

// This file follows the debug log of another license server, like `tail -F`. Each run of Follow reads the new lines,
// and produces a cursor, which tells the next run how far each file has been read.
//
// Log rotation renames files, so the cursor identifies a file by its head, which is its first text. If a log is
// truncated while the server keeps writing at its old offset, the file begins with a run of NULs, called the hole. The
// head follows the hole.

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

type logFile struct {
	name    string
	modTime time.Time
	// suffix is what rotation has appended to the name, such as ".1" in debug.log.1. It is empty for a current file.
	suffix string
}

// rotationSuffix matches what logrotate and its like append to a name. A file with any other suffix may be another
// server's log, so it counts only if the cursor knows its content.
var rotationSuffix = lazy.Regexp(`^[._-](\d{1,3}|20\d\d-?\d\d-?\d\d[\d_T-]*|old)(\.gz)?$`)

func (f logFile) isRotated() bool { return f.suffix != "" }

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

// matchingFiles returns the files of the patterns, and their rotated predecessors. The oldest comes first.
func matchingFiles(patterns []string) (files []logFile, err error) {
	for _, pattern := range patterns {
		matching, err := filepath.Glob(pattern)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", pattern, err)
		}
		withSuffix, _ := filepath.Glob(pattern + "?*") // the pattern is valid
		var found bool
		files, found = appendLogFiles(files, matching, matching)
		files, _ = appendLogFiles(files, withSuffix, matching)
		if !found {
			return nil, fmt.Errorf("no file matches %s", pattern)
		}
	}
	slices.SortStableFunc(files, func(a, b logFile) int {
		// At equal times, the longer name is the rotated file, and so the older one.
		return cmp.Or(a.modTime.Compare(b.modTime), cmp.Compare(len(b.name), len(a.name)))
	})
	return files, nil
}

// appendLogFiles appends the regular files among names, and reports whether there are any. It skips those that are
// already listed as current files. currentNames are the names to which rotation may have added a suffix.
func appendLogFiles(files []logFile, names, currentNames []string) (_ []logFile, found bool) {
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		found = true
		listedAsCurrent := func(f logFile) bool { return f.name == name && !f.isRotated() }
		if !slices.ContainsFunc(files, listedAsCurrent) {
			files = append(files, logFile{name: name, modTime: info.ModTime(), suffix: suffixOf(name, currentNames)})
		}
	}
	return files, found
}

// suffixOf returns what a name has after the longest of the matching names that it begins with.
func suffixOf(name string, matching []string) string {
	suffix := name
	for _, start := range matching {
		if rest, ok := strings.CutPrefix(name, start); ok && len(rest) < len(suffix) {
			suffix = rest
		}
	}
	return suffix
}

// readFile adds the new lines of one file.
func (u *Update) readFile(f logFile) error {
	file, err := os.Open(f.name)
	unreadableRotated := err != nil && f.isRotated()
	if errors.Is(err, os.ErrNotExist) || unreadableRotated {
		return nil // it is being rotated, or belongs to somebody else
	} else if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	err = u.readNewLines(f, file)
	endsEarly := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) // gzip may still be writing the file
	if err != nil && !endsEarly {
		return fmt.Errorf("%s can't be read: %w", f.name, err)
	}
	return nil
}

// readNewLines identifies an open file by its head, and parses the lines that the cursor has not passed yet.
func (u *Update) readNewLines(f logFile, file *os.File) error {
	content, compressed, err := decompress(file)
	if err != nil {
		return err
	}
	buffered := bufio.NewReaderSize(content, maxLineBytes)
	head, err := readHead(buffered)
	if err != nil {
		return err
	}
	start, mayHaveNewLines := u.startOffset(f, head, compressed)
	if !mayHaveNewLines {
		return nil
	}
	if !compressed {
		return u.readFrom(f, file, head, start)
	}
	// A compressed file can't seek. readHead has already consumed the hole.
	if _, err := io.CopyN(io.Discard, buffered, start-head.leadingNULs); err != nil {
		return err
	}
	return u.parse(f, buffered, head, start)
}

// startOffset returns the offset of a file's first new line, and false if the file can't have any.
func (u *Update) startOffset(f logFile, head fileHead, compressed bool) (int64, bool) {
	if offset := u.newCursor.offsetIn(head); offset > 0 {
		return offset, true // a known file continues where the last read ended
	}
	if u.oldCursor.offsetIn(head) > 0 {
		// Only the previous cursor knows the head, so this run has already read a newer copy of the file.
		return 0, false
	}
	if f.isRotated() && !rotationSuffix().MatchString(f.suffix) {
		return 0, false // the file may be another server's log
	}
	writtenSinceLastRun := !u.IsFirstRun && f.modTime.UnixNano() > u.oldCursor.LastWriteNs
	if compressed && !writtenSinceLastRun {
		return 0, false // an old archive
	}
	return head.leadingNULs, true // a new file is read from its first text
}

// readFrom parses an uncompressed file from an offset. The first run reads only the file's tail.
func (u *Update) readFrom(f logFile, file *os.File, head fileHead, start int64) error {
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if u.IsFirstRun {
		start = max(start, size-initialTailBytes)
	}
	return u.parse(f, io.NewSectionReader(file, start, max(size-start, 0)), head, start)
}

// parse adds the entries in content, which begins at the file offset start, and advances the cursor. The first run adds
// no entries. It only checks that the file is a log, and learns which daemons write to it.
func (u *Update) parse(f logFile, content io.Reader, head fileHead, start int64) error {
	parser := &debugParser{names: &u.Names, announcementsSeenBy: map[uint32]int{}}
	end := start
	lines := 0
	var lineOffsets []int64
	const isComplete = false // the server may still be writing the last line
	err := eachLine(content, isComplete, func(raw string, read int64) error {
		lineStart := end
		readable := parser.parseLine(raw)
		if !readable && !u.IsFirstRun {
			u.Unreadable.add(f.name, "at byte", lineStart, raw)
		}
		if len(parser.entries) > len(lineOffsets) { // the line has added an entry
			lineOffsets = append(lineOffsets, lineStart)
		}
		end = start + read
		lines++
		return nil
	})
	if err != nil {
		return err
	}
	if u.IsFirstRun && lines > 0 && parser.recognisedLines == 0 {
		firstLine, _, _ := bytes.Cut(head.text, []byte("\n"))
		return notALogError(f.name, string(bytes.TrimSpace(firstLine)))
	}
	for _, e := range parser.entries {
		if e.Kind == Checkout {
			u.newCursor.addDaemon(u.Features[e.FeatureIndex].Daemon)
		}
	}
	u.newCursor = u.newCursor.withOffset(head, end)
	if !u.IsFirstRun && len(parser.entries) > 0 {
		parser.guessMissingDates(f.modTime)
		u.assignTimes(parser.entries, f.modTime)
		u.Entries = append(u.Entries, parser.entries...)
		u.lineOffsets = append(u.lineOffsets, lineOffsets...)
	}
	u.segments = append(u.segments, segment{head, end, len(u.Entries)})
	return nil
}

// assignTimes shifts the entries so that the last one has the file's modification time. This needs neither a date
// in the log nor the server's time zone.
func (u *Update) assignTimes(entries []Entry, written time.Time) {
	// Windows doesn't always update the time of a file that stays open.
	timeIsStale := written.UnixNano() == u.oldCursor.LastWriteNs
	if timeIsStale || written.After(u.now) {
		written = u.now
	}
	normaliseTimes(entries, nil)
	last := entries[len(entries)-1]
	shiftTimes(entries, written.Unix()-last.At)
}
