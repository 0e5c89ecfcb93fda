package audit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/atomicfile"
)

const (
	// copyRows and copyBytes roughly bound what a copier holds in memory.
	copyRows  = 256
	copyBytes = 1 << 20
	// pollInterval is how often a copier looks for rows.
	pollInterval = 250 * time.Millisecond
	// saveInterval is how often a copier saves its position.
	saveInterval = 5 * time.Second
	// writeTimeout bounds one write to a target.
	writeTimeout = 10 * time.Second
	// stopTimeout bounds all writes together once the node has stopped.
	stopTimeout = 2 * time.Second
	// minBackoff and maxBackoff bound the back-off between attempts.
	minBackoff = 250 * time.Millisecond
	maxBackoff = 15 * time.Second
)

// Target is where a Copier sends rows, from one goroutine. A target that has failed is closed and opened again.
type Target interface {
	// Open prepares the target, and returns the last row that it holds; 0 if it can't tell, or holds none.
	Open(ctx context.Context) (last uint64, err error)
	// Write sends rows, and fails if that takes longer than within.
	Write(rows []Passed, within time.Duration) error
	// Durable returns the last row that can no longer be lost.
	Durable() (uint64, error)
	// Close closes the target, after waiting up to within for rows in flight.
	Close(within time.Duration)
}

// Passed is a row on its way to a target.
type Passed struct {
	*trail.Write
	// Before is the hash chain before the row, or nil if it is not known.
	Before *Hash
}

// Copier copies the rows of a directory to a target, in order and each at least once. The directory's files are its only
// buffer. So a slow or absent target holds up nobody, and misses no row until old files are deleted for room. The copier
// saves its position in the directory.
type Copier struct {
	// Dir is the directory of the rows. Name names the file that holds the position.
	Dir, Name string
	Target    Target
	// Folds leaves out heartbeats and repeated refusals, once the node folds its own files.
	Folds bool
	// Failed is called for the first of a series of failures, and Recovered once rows sent since then are durable. Lost is
	// called for rows that were deleted before they were copied.
	Failed    func(error)
	Recovered func()
	Lost      func(from, to uint64)

	mu    sync.Mutex
	state Copied

	opened bool
	// lastSent is the last row that the target accepted.
	lastSent uint64
	// gapsCountedTo is the row up to which lost rows have been counted, so that a retry doesn't count them again.
	gapsCountedTo uint64
	// lastRead is the last row that was read from the directory.
	lastRead uint64
	// firstSkipped is the first of the rows up to lastRead that were left out, or 0 if there are none. The next row
	// that is sent accounts for them.
	firstSkipped uint64
	repeats      repeats
	savedAt      time.Time
	// backoff is the delay before the next attempt, or 0 after a success.
	backoff time.Duration
	// failureReported is set between a call of Failed and the next call of Recovered.
	failureReported bool
}

// Copied is a copier's progress.
type Copied struct {
	// Sent is the last row that the target accepted or that was left out.
	Sent uint64
	// Lost counts the rows that were deleted before they were copied, since Run began.
	Lost    uint64
	Failing bool
}

// Copied is safe for concurrent use.
func (c *Copier) Copied() Copied {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

// Run copies until ctx ends. It then takes a few seconds at most to copy the remaining rows.
func (c *Copier) Run(ctx context.Context) {
	last, err := c.load()
	if err != nil {
		// Start from the oldest row: a row copied twice is better than one never copied.
		c.Failed(fmt.Errorf(
			"can't read the saved position of the copy, so copying starts again from the oldest entry: %w", err))
	}
	c.lastSent = last
	c.gapsCountedTo = last
	c.savedAt = time.Now()
	for ctx.Err() == nil {
		more := c.step(ctx, writeTimeout)
		wait := pollInterval
		if c.backoff > 0 {
			wait = c.backoff
		} else if more {
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
	// ctx has ended, so the remaining rows get a deadline of their own.
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	for end.Err() == nil && c.step(end, stopTimeout) {
	}
	if c.opened {
		err := c.savePosition()
		c.Target.Close(stopTimeout)
		if err = errors.Join(err, c.savePosition()); err != nil {
			c.Failed(err)
		}
	}
}

// step copies some rows, and says whether there may be more.
func (c *Copier) step(ctx context.Context, within time.Duration) (more bool) {
	if err := c.open(ctx); err != nil {
		return c.handleFailure(err)
	}
	rows, more, err := c.read()
	if err == nil && len(rows) > 0 {
		c.countLost(rows[0].FirstSeq())
		if err = c.Target.Write(rows, within); err == nil {
			c.lastSent = rows[len(rows)-1].Seq
			c.gapsCountedTo = max(c.gapsCountedTo, c.lastSent)
		}
	}
	if err == nil && time.Since(c.savedAt) >= saveInterval {
		err = c.savePosition()
	}
	if err != nil {
		return c.handleFailure(err)
	}
	c.backoff = 0
	c.publishProgress()
	return more
}

func (c *Copier) open(ctx context.Context) error {
	if c.opened {
		return nil
	}
	last, err := c.Target.Open(ctx)
	if err != nil {
		return err
	}
	c.opened = true
	if last != 0 {
		c.lastSent = last
	}
	c.lastRead = c.lastSent
	c.firstSkipped = 0
	c.repeats = repeats{}
	return nil
}

// read returns the next rows to send, and whether there may be more.
func (c *Copier) read() (rows []Passed, more bool, err error) {
	folding := false
	if c.Folds {
		list, _, _ := files(c.Dir) // Walk reports what is wrong with the directory
		folding = folds(list)
	}
	size := 0
	err = Walk(c.Dir, c.lastRead, func(w *trail.Write, before *Hash) bool {
		if w.FirstSeq() != c.lastRead+1 {
			c.firstSkipped = 0
		}
		more = true
		c.lastRead = w.Seq
		size += len(w.Body()) + len(w.Outcome())
		if folding && w.Occurrences() == 1 && (Heartbeat(w) || c.repeats.of(w) != nil) {
			c.firstSkipped = cmp.Or(c.firstSkipped, w.FirstSeq())
		} else {
			rows = append(rows, c.withSkipped(w, before))
		}
		return len(rows) < copyRows && size < copyBytes
	})
	return rows, more, err
}

// withSkipped prepares a row for sending, and records in it the rows that were left out before it.
func (c *Copier) withSkipped(w *trail.Write, before *Hash) Passed {
	first := c.firstSkipped
	c.firstSkipped = 0
	if w.FirstSeq() < w.Seq && first != 0 {
		before = &w.Fold.Before
	}
	if first == 0 || before == nil {
		return Passed{w, before}
	}
	w.Fold = &trail.Fold{Rows: w.Seq - first, Before: *before, Repeats: w.Occurrences() - 1}
	return Passed{w, nil}
}

// countLost counts the rows before first that were deleted before they were copied. Rows from before the very first
// copy do not count.
func (c *Copier) countLost(first uint64) {
	if from := max(c.lastSent, c.gapsCountedTo) + 1; c.lastSent != 0 && first > from {
		c.Lost(from, first-1)
		c.mu.Lock()
		c.state.Lost += first - from
		c.mu.Unlock()
	}
	c.gapsCountedTo = max(c.gapsCountedTo, first-1)
}

// handleFailure closes the target and goes back to the saved position. It returns false, as the result of step.
func (c *Copier) handleFailure(err error) bool {
	if c.opened {
		c.Target.Close(0)
	}
	c.opened = false
	// Rows that the target took may not have arrived.
	if last, loadErr := c.load(); loadErr == nil {
		c.lastSent = last
	}
	if !c.failureReported {
		c.Failed(err)
	}
	c.failureReported = true
	c.backoff = max(2*c.backoff, minBackoff)
	c.backoff = min(c.backoff, maxBackoff)
	c.publishProgress()
	return false
}

func (c *Copier) publishProgress() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.Sent = c.lastSent
	c.state.Failing = c.failureReported
	if c.opened {
		c.state.Sent = max(c.lastSent, c.lastRead)
	}
}

// position is the stored form of how far a copy has come.
type position struct {
	Row uint64 `json:"row"`
}

func (c *Copier) path() string { return filepath.Join(c.Dir, "copied-"+c.Name) }

func (c *Copier) load() (uint64, error) {
	text, err := os.ReadFile(c.path())
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	var p position
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil {
		// Unmarshal may have read a part.
		return 0, err
	}
	return p.Row, nil
}

// savePosition stores the last row that is durable at the target.
func (c *Copier) savePosition() error {
	c.savedAt = time.Now()
	last, err := c.Target.Durable()
	if err != nil {
		return err
	}
	if c.failureReported && last >= c.lastSent {
		c.failureReported = false
		c.Recovered()
	}
	if last == 0 {
		return nil
	}
	if kept, err := c.load(); err == nil && kept == last {
		return nil
	}
	text, err := json.Marshal(position{last})
	if err != nil {
		return err
	}
	if err := atomicfile.Write(c.path(), append(text, '\n')); err != nil {
		return err
	}
	return atomicfile.SyncDir(c.Dir)
}
