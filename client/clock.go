package client

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/system/uptime"
)

// clock returns the time elapsed since an arbitrary start. Unlike Go's monotonic clock on most
// systems, it keeps running while the machine sleeps. The cluster's clock does too, so a closed
// laptop must not think that its seat lasts longer.
type clock func() time.Duration

func newClock() clock {
	if _, ok := uptime.Read(); ok {
		return func() time.Duration {
			now, _ := uptime.Read()
			return now
		}
	}
	begin := time.Now()
	monotonic := func() time.Duration { return time.Since(begin) }
	wall := func() time.Time { return time.Now().Round(0) }
	return combineClocks(monotonic, wall)
}

// combineClocks builds a clock from two unreliable ones: a monotonic clock that may stop during sleep,
// and the wall clock, which may be set. Each reading advances by the larger of their two steps, so
// the result is never slow. Setting the wall clock forward makes it fast.
func combineClocks(monotonic func() time.Duration, wall func() time.Time) clock {
	var mu sync.Mutex
	var total time.Duration
	lastMonotonic := monotonic()
	lastWall := wall()
	return func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		nowMonotonic := monotonic()
		nowWall := wall()
		total += max(nowMonotonic-lastMonotonic, nowWall.Sub(lastWall))
		lastMonotonic = nowMonotonic
		lastWall = nowWall
		return total
	}
}

// ClockMark stores the latest time that an application has seen, so that a Verifier can detect a
// clock that was turned back, even after a restart. The stored value, called the clock mark, is a
// short line of text. The application chooses where to keep it: in a file, the registry or its
// database.
//
// A Verifier never calls the methods concurrently. Processes that share a mark may overwrite each
// other's value, which loses at most the time between two verifications.
type ClockMark interface {
	// Load returns the last stored mark, or nil if none was ever stored. If the store can tell that
	// a mark was removed, Load must return an error.
	Load() ([]byte, error)
	// Store replaces the mark atomically.
	Store(mark []byte) error
}

// FileMark returns a ClockMark that keeps the mark in a file. The file is replaced atomically, and
// only its owner can read it. A missing file counts as a first run, even if somebody deleted it.
func FileMark(path string) ClockMark { return fileMark(path) }

type fileMark string

const maxMarkBytes = 128

// Load implements ClockMark.
func (f fileMark) Load() ([]byte, error) {
	file, err := atomicfile.Open(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()                     // the file was only read
	return io.ReadAll(io.LimitReader(file, maxMarkBytes+1)) // an empty file gives a damaged mark, and never nil
}

// Store implements ClockMark. It syncs a new file to disk and then renames it over the old one.
func (f fileMark) Store(mark []byte) error { return atomicfile.Write(string(f), mark) }

const markVersion = "licet-mark-v1"

// encodeMark formats a time with a checksum. The checksum detects accidental damage, but not
// tampering.
func encodeMark(t time.Time) []byte {
	text := fmt.Appendf(nil, "%s %s", markVersion, t.UTC().Format(time.RFC3339))
	return fmt.Appendf(text, " %08x\n", crc32.ChecksumIEEE(text))
}

// decodeMark parses the three fields of a mark: version, time and checksum. It checks the version and the checksum by
// encoding the time again.
func decodeMark(mark []byte) (time.Time, error) {
	fields := bytes.Fields(mark)
	if len(fields) == 3 {
		if t, err := time.Parse(time.RFC3339, string(fields[1])); err == nil && bytes.Equal(encodeMark(t), mark) {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%.60q is not a version 1 clock mark", mark)
}
