package serverlog

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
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

// Follow is called on a live log again and again, and each call is a run. A cursor records how far each file has been
// read. Log rotation renames files, so a cursor identifies a file by its head: its first text, as far as that has been
// read. Suppose that a run reads 100 bytes of debug.log, which then grows and becomes debug.log.1. The next run
// recognises debug.log.1 and continues at byte 100, and reads the new debug.log from its start.

const (
	// initialTailBytes is how much of a file's end the first run reads, to learn which daemons write to it.
	initialTailBytes = 1 << 20
	// SilentAfter is how long a log can go unwritten before licet assumes that the server no longer uses it.
	SilentAfter = maxSilence * time.Second
)

// Update has the entries that a license server has appended to its debug log since the previous run.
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

	// oldCursor is where the previous run ended. newCursor starts as a copy of it, and advances.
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
	markSubstitutedDenials(u.Entries)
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

// matchingFiles returns the files of the patterns, and their rotated predecessors. The oldest comes first.
func matchingFiles(patterns []string) (files []logFile, err error) {
	for _, pattern := range patterns {
		matching, err := filepath.Glob(pattern)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", pattern, err)
		}
		withSuffix, _ := filepath.Glob(pattern + "?*") // the pattern is valid
		found := false
		for i, name := range slices.Concat(matching, withSuffix) {
			info, err := os.Stat(name)
			if err != nil || !info.Mode().IsRegular() {
				continue
			}
			found = found || i < len(matching) // rotated files alone are not enough
			listedAsCurrent := func(f logFile) bool { return f.name == name && !f.isRotated() }
			if !slices.ContainsFunc(files, listedAsCurrent) {
				files = append(files, logFile{name: name, modTime: info.ModTime(), suffix: suffixOf(name, matching)})
			}
		}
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
	if errors.Is(err, os.ErrNotExist) || err != nil && f.isRotated() {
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
	if compressed {
		// A compressed file can't seek. readHead has already consumed the leading NULs.
		if _, err := io.CopyN(io.Discard, buffered, start-head.leadingNULs); err != nil {
			return err
		}
		return u.parse(f, buffered, head, start)
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if u.IsFirstRun {
		start = max(start, size-initialTailBytes)
	}
	return u.parse(f, io.NewSectionReader(file, start, max(size-start, 0)), head, start)
}

// startOffset returns the offset of a file's first new line, and false if the file can't have any.
func (u *Update) startOffset(f logFile, head fileHead, compressed bool) (int64, bool) {
	if offset := u.newCursor.offsetIn(head); offset > 0 {
		return offset, true // a known file continues where the last read ended
	}
	if u.oldCursor.offsetIn(head) > 0 {
		// newCursor knew this head when the run began. The run has since read a longer copy of the file, and recorded a
		// longer head, which this short copy no longer matches.
		return 0, false
	}
	// isRotated is true for any suffix after the log's name, but rotationSuffix matches only the likes of .1 and .old.
	if f.isRotated() && !rotationSuffix().MatchString(f.suffix) {
		return 0, false // the file may be another server's log
	}
	writtenSinceLastRun := !u.IsFirstRun && f.modTime.UnixNano() > u.oldCursor.LastWriteNs
	if compressed && !writtenSinceLastRun {
		return 0, false // an old archive
	}
	return head.leadingNULs, true // a new file is read from its first text
}

// parse adds the entries in content, which begins at the file offset start, and advances the cursor. It also records
// each entry's offset (u.lineOffsets) and file (u.segments), so that CursorBefore can resume at any entry.
//
// The first run adds no entries, because monitoring starts at the end of the log. It only checks that the file is a
// log, and learns its daemons.
func (u *Update) parse(f logFile, content io.Reader, head fileHead, start int64) error {
	parser := &debugParser{names: &u.Names, announcementsSeenBy: map[uint32]int{}}
	end := start
	var lineOffsets []int64
	err := eachLine(content, func(raw string, read int64, finished bool) error {
		if !finished {
			return nil // the server may still be writing the line
		}
		if !parser.parseLine(raw) && !u.IsFirstRun {
			u.Unreadable.add(f.name, "at byte", end, raw)
		}
		if len(parser.entries) > len(lineOffsets) { // the line has added an entry
			lineOffsets = append(lineOffsets, end)
		}
		end = start + read
		return nil
	})
	if err != nil {
		return err
	}
	if u.IsFirstRun && end > start && parser.recognisedLines == 0 {
		firstLine, _, _ := bytes.Cut(head.text, []byte("\n"))
		return notALogError(f.name, string(bytes.TrimSpace(firstLine)))
	}
	// Remember whose checkouts this log covers, for Update.Daemons.
	for _, e := range parser.entries {
		if e.Kind == Checkout {
			u.newCursor.addDaemon(u.Features[e.FeatureIndex].Daemon)
		}
	}
	u.newCursor = u.newCursor.withOffset(head, end)
	if !u.IsFirstRun && len(parser.entries) > 0 {
		// Log lines may lack the date or the year. The guess can be most of a day off, which assignTimes corrects.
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
	normaliseTimes(entries, nil) // without a time zone, this only keeps the times from going backwards
	shiftTimes(entries, written.Unix()-entries[len(entries)-1].At)
}

const (
	// MaxCursorFiles is how many files a cursor remembers. It keeps those that grew most recently.
	MaxCursorFiles = 24
	// maxDaemons and maxDaemonName limit the size of a cursor's list of daemons.
	maxDaemons    = 16
	maxDaemonName = 32
	// hashBytes is how much of the hash of a file's head a cursor stores.
	hashBytes = 9
	// headBytes is the length of a file's head. The log of a restarted server has a different date within these bytes.
	headBytes = 4096
)

// cursor says how far each file of a live log has been read. The cluster stores it as JSON.
type cursor struct {
	// LastWriteNs is when the files had last been written, in Unix nanoseconds. Older files have nothing new.
	LastWriteNs int64      `json:"written"`
	Files       []position `json:"files"`
	// Daemons are the vendor daemons whose checkouts have appeared in the log.
	Daemons []string `json:"daemons"`
}

// position is the offset up to which one file has been read.
type position struct {
	// HeadHash is a hash of the file's first bytes, up to Offset at most.
	HeadHash string `json:"head"`
	Offset   int64  `json:"offset"`
}

// fileHead identifies a file by its first text. If a log is truncated while the server goes on writing at its old
// offset, that text follows a hole of NULs.
type fileHead struct {
	leadingNULs int64
	text        []byte
}

// readHead skips the leading NULs of a file, and returns its head without consuming the text.
func readHead(r *bufio.Reader) (head fileHead, err error) {
	for {
		text, err := r.Peek(headBytes)
		nuls := len(text) - len(bytes.TrimLeft(text, "\x00"))
		if nuls == 0 {
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return fileHead{head.leadingNULs, bytes.Clone(text)}, err
		}
		_, _ = r.Discard(nuls) // they are in the buffer
		head.leadingNULs += int64(nuls)
	}
}

// positionIn returns the position at an offset of a file. It hashes only text before the offset, so the hash stays the
// same when the file grows.
func positionIn(head fileHead, offset int64) position {
	length := min(offset-head.leadingNULs, int64(len(head.text)))
	sum := sha256.Sum256(head.text[:length])
	return position{base64.RawURLEncoding.EncodeToString(sum[:hashBytes]), offset}
}

// belongsTo reports whether the position belongs to the file that begins with head.
func (p position) belongsTo(head fileHead) bool {
	hashedBytes := min(p.Offset-head.leadingNULs, headBytes)
	if p.Offset <= head.leadingNULs || int64(len(head.text)) < hashedBytes {
		return false
	}
	// Release 0.5.0 included the leading NULs in the hash, so also accept a position that it has stored.
	withHole := append(make([]byte, min(head.leadingNULs, headBytes)), head.text...)
	legacyHead := fileHead{text: withHole[:min(len(withHole), headBytes)]}
	return positionIn(head, p.Offset) == p || positionIn(legacyHead, p.Offset) == p
}

// offsetIn returns how far a file has been read, or 0 if the cursor doesn't know it.
func (c cursor) offsetIn(head fileHead) (offset int64) {
	for _, p := range c.Files {
		if p.belongsTo(head) {
			offset = max(offset, p.Offset)
		}
	}
	return offset
}

// withOffset returns the cursor after a file has been read up to an offset.
func (c cursor) withOffset(head fileHead, offset int64) cursor {
	if offset <= max(c.offsetIn(head), head.leadingNULs) {
		return c
	}
	others := slices.DeleteFunc(slices.Clone(c.Files), func(p position) bool { return p.belongsTo(head) })
	others = others[:min(len(others), MaxCursorFiles-1)]
	c.Files = append([]position{positionIn(head, offset)}, others...)
	return c
}

// addDaemon adds a new name if it fits. It measures the name as JSON, because the cursor is stored in that form.
func (c *cursor) addDaemon(name string) {
	quoted, _ := json.Marshal(name) // a string can always be encoded
	if len(c.Daemons) < maxDaemons && len(quoted) <= maxDaemonName && !slices.Contains(c.Daemons, name) {
		c.Daemons = append(c.Daemons, name)
	}
}

func (c cursor) String() string {
	text, _ := json.Marshal(c) // strings and numbers can always be encoded
	return string(text)
}
