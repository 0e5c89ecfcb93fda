package serverlog

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// licet monitors another license server by calling Follow on its log again and again. Each call is a run, and collects
// the new lines in an Update. This file reads one log file for a run.
//
// A cursor records how far each file has been read. oldCursor is where the previous run ended. newCursor starts as a
// copy of it, and advances. Log rotation renames files, so a cursor identifies a file by its head: its first text, as
// far as that has been read. Suppose that a run reads 100 bytes of debug.log, which then grows and becomes debug.log.1.
// The next run recognises debug.log.1 and continues at byte 100, and reads the new debug.log from its start.
//
// If a log is truncated while the server keeps writing at its old offset, the file begins with NULs. The head then
// follows them.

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
	// A compressed file can't seek. readHead has already consumed the leading NULs.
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

// parse adds the entries in content, which begins at the file offset start, and advances the cursor. It also records
// each entry's offset (u.lineOffsets) and file (u.segments), so that CursorBefore can resume at any entry.
//
// The first run adds no entries, because monitoring starts at the end of the log. It only checks that the file is a
// log, and learns its daemons.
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
	// A license server runs a daemon for each vendor. Remember whose checkouts this log covers, for Update.Daemons.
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
	last := entries[len(entries)-1]
	shiftTimes(entries, written.Unix()-last.At)
}
