// Package export continuously copies a node's audit trail to a file or a syslog server.
//
// Routine entries may be left out. The next entry then has a Fold, as in a packed file, so that the chain can still be
// verified. Package auditfile defines the terms.
package export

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
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

const (
	// maxBatchEntries and maxBatchBytes roughly bound what a copier holds in memory.
	maxBatchEntries = 256
	maxBatchBytes   = 1 << 20
	pollInterval    = 250 * time.Millisecond
	saveInterval    = 5 * time.Second
	// writeTimeout bounds one write to a target.
	writeTimeout = 10 * time.Second
	// stopTimeout bounds all writes together once the node has stopped.
	stopTimeout = 2 * time.Second
	minBackoff  = 250 * time.Millisecond
	maxBackoff  = 15 * time.Second
)

// Target is where a Copier sends entries, from one goroutine. A target that has failed is closed and opened again.
type Target interface {
	// Open prepares the target, and returns the last entry that it holds; 0 if it can't tell, or holds none.
	Open(ctx context.Context) (last uint64, err error)
	// Write sends entries, and fails after the timeout.
	Write(entries []Outgoing, timeout time.Duration) error
	// Durable returns the last entry that can no longer be lost.
	Durable() (uint64, error)
	// Close closes the target, after waiting up to timeout for entries in flight.
	Close(timeout time.Duration)
}

// Outgoing is an entry on its way to a target.
type Outgoing struct {
	*trail.Write
	// HashBefore is nil if the chain hash before the entry is not known.
	HashBefore *auditfile.Hash
}

// Copier copies the entries of a directory to a target, in order and each at least once. The directory's files are its
// only buffer. So a slow or absent target holds up nobody, and misses no entry until old files are deleted for room.
// The copier saves its position in the directory.
type Copier struct {
	// Dir is the directory of the entries. Name names the file that holds the position.
	Dir, Name string
	Target    Target
	// SkipRoutineEntries makes the copier skip heartbeats and repeated denials, provided that the node's own files are
	// in a format that allows leaving them out.
	SkipRoutineEntries bool
	// OnFailure is called for the first of a series of failures, and OnRecovery once entries sent since then are
	// durable. OnLoss is called for entries that were deleted before they were copied.
	OnFailure  func(error)
	OnRecovery func()
	OnLoss     func(from, to uint64)
	// InheritedUpTo returns the last entry that a rebuilt cluster has from its backup. Those were the lost cluster's to
	// copy. It may be nil.
	InheritedUpTo func() uint64

	mu       sync.Mutex
	progress Progress

	targetIsOpen bool
	lastSent     uint64 // the last entry that the target accepted
	// lossCountedUpTo is the entry up to which lost entries have been counted, so that a retry doesn't count them
	// again.
	lossCountedUpTo uint64
	lastRead        uint64
	// firstSkipped begins the run of skipped entries that ends at lastRead, or is 0 if there is none. The next entry
	// that is sent records the run in its Fold.
	firstSkipped    uint64
	repeats         fold.RepeatDetector
	positionSavedAt time.Time
	// backoff is the delay before the next attempt, or 0 after a success.
	backoff time.Duration
	// failureReported is set between a call of OnFailure and the next call of OnRecovery.
	failureReported bool
}

// Progress says how far a copier has come.
type Progress struct {
	// Sent is the last entry that the target accepted or that was skipped.
	Sent uint64
	// Lost counts the entries that were deleted before they were copied, since Run began.
	Lost    uint64
	Failing bool
}

// Progress returns the copier's progress. It is safe for concurrent use.
func (c *Copier) Progress() Progress {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.progress
}

// Run copies until ctx ends. It then takes a few seconds at most to copy the remaining entries.
func (c *Copier) Run(ctx context.Context) {
	last, err := c.loadPosition()
	if err != nil {
		// Start from the oldest entry: an entry copied twice is better than one never copied.
		c.OnFailure(fmt.Errorf(
			"can't read the saved position of the copy, so copying starts again from the oldest entry: %w", err))
	}
	c.lastSent = last
	c.lossCountedUpTo = last
	c.positionSavedAt = time.Now()
	for ctx.Err() == nil {
		if more := c.copyBatch(ctx, writeTimeout); more {
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(cmp.Or(c.backoff, pollInterval)):
		}
	}

	// ctx has ended, so the remaining entries get a deadline of their own.
	stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	for more := true; more && stopCtx.Err() == nil; {
		more = c.copyBatch(stopCtx, stopTimeout)
	}
	if c.targetIsOpen {
		// Closing can make more entries durable, so the position is saved both before and after.
		err := c.savePosition()
		c.Target.Close(stopTimeout)
		if err = errors.Join(err, c.savePosition()); err != nil {
			c.OnFailure(err)
		}
	}
}

// copyBatch copies some entries, records the success or failure, and says whether there may be more.
func (c *Copier) copyBatch(ctx context.Context, timeout time.Duration) (more bool) {
	more, err := c.sendNextBatch(ctx, timeout)
	if err == nil {
		c.backoff = 0
	} else {
		c.handleFailure(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress.Sent = c.lastSent
	c.progress.Failing = c.failureReported
	if c.targetIsOpen {
		c.progress.Sent = max(c.lastSent, c.lastRead) // skipped entries count as progress too
	}
	return more && err == nil
}

// handleFailure closes the target, goes back to the saved position, and increases the back-off.
func (c *Copier) handleFailure(err error) {
	if c.targetIsOpen {
		c.Target.Close(0)
	}
	c.targetIsOpen = false
	// Entries that the target took may not have arrived.
	if last, loadErr := c.loadPosition(); loadErr == nil {
		c.lastSent = last
	}
	if !c.failureReported {
		c.OnFailure(err)
	}
	c.failureReported = true
	c.backoff = min(max(2*c.backoff, minBackoff), maxBackoff)
}

// sendNextBatch writes the next entries to the target, and saves the position if that is due.
func (c *Copier) sendNextBatch(ctx context.Context, timeout time.Duration) (more bool, err error) {
	if err := c.openTarget(ctx); err != nil {
		return false, err
	}
	entries, more, err := c.readBatch()
	if err != nil {
		return false, err
	}
	if len(entries) > 0 {
		c.reportLostBefore(entries[0].FirstSeq())
		if err := c.Target.Write(entries, timeout); err != nil {
			return false, err
		}
		c.lastSent = entries[len(entries)-1].Seq
		c.lossCountedUpTo = max(c.lossCountedUpTo, c.lastSent)
	}
	if time.Since(c.positionSavedAt) >= saveInterval {
		return more, c.savePosition()
	}
	return more, nil
}

// openTarget opens the target unless it is open. Copying then continues after the last entry that the target holds,
// or after lastSent if the target can't tell.
func (c *Copier) openTarget(ctx context.Context) error {
	if c.targetIsOpen {
		return nil
	}
	last, err := c.Target.Open(ctx)
	if err != nil {
		return err
	}
	c.targetIsOpen = true
	if last != 0 {
		c.lastSent = last
	}
	c.lastRead = c.lastSent
	c.firstSkipped = 0
	c.repeats = fold.RepeatDetector{}
	return nil
}

// readBatch returns the next entries to send, and whether there may be more.
func (c *Copier) readBatch() (entries []Outgoing, more bool, err error) {
	folding := false
	if c.SkipRoutineEntries {
		list, _, _ := auditdir.ListFiles(c.Dir) // Walk reports what is wrong with the directory
		folding = auditdir.AllowsFolding(list)
	}
	if c.InheritedUpTo != nil && c.InheritedUpTo() > c.lastRead {
		c.lastRead, c.firstSkipped = c.InheritedUpTo(), 0
		c.lossCountedUpTo = max(c.lossCountedUpTo, c.lastRead)
	}
	size := 0
	err = auditdir.Walk(c.Dir, c.lastRead, func(entry *trail.Write, hashBefore *auditfile.Hash) bool {
		if entry.FirstSeq() != c.lastRead+1 {
			c.firstSkipped = 0 // a run of skipped entries can't span a gap
		}
		more = true
		c.lastRead = entry.Seq
		size += len(entry.Body()) + len(entry.Outcome())
		// An entry that carries the count of dropped repeats must be sent, or that count would be lost.
		if folding && entry.Occurrences() <= 1 && c.repeats.TrackRoutine(entry) {
			c.firstSkipped = cmp.Or(c.firstSkipped, entry.FirstSeq())
		} else {
			entries = append(entries, c.prepareOutgoing(entry, hashBefore))
		}
		return len(entries) < maxBatchEntries && size < maxBatchBytes
	})
	return entries, more, err
}

// prepareOutgoing prepares an entry for sending. It ends the current run of skipped entries, and records the run in the
// entry's Fold. hashBefore is the chain hash before entry.FirstSeq(), or nil if it is not known.
func (c *Copier) prepareOutgoing(entry *trail.Write, hashBefore *auditfile.Hash) Outgoing {
	first := c.firstSkipped
	c.firstSkipped = 0
	if first == 0 {
		return Outgoing{Write: entry, HashBefore: hashBefore}
	}
	// The Fold needs the hash after entry number Seq-1. If that hash is unknown, the run can't be recorded.
	precedingHash := hashBefore
	if entry.FirstSeq() < entry.Seq {
		// The node has itself dropped the entries directly before this one, and has kept the hash after them.
		precedingHash = &entry.Fold.PreviousChain
	}
	if precedingHash != nil {
		entry.Fold = &trail.Fold{
			OmittedRows:   entry.Seq - first,
			PreviousChain: *precedingHash,
			Repeats:       entry.Occurrences() - 1,
		}
	}
	// HashBefore stays nil, because the copier hasn't kept the hash chain from before the run.
	return Outgoing{Write: entry}
}

// reportLostBefore reports and counts the entries before first that were deleted before they were copied. Entries from
// before the very first copy do not count.
func (c *Copier) reportLostBefore(first uint64) {
	from := max(c.lastSent, c.lossCountedUpTo) + 1
	if c.lastSent != 0 && first > from {
		c.OnLoss(from, first-1)
		c.mu.Lock()
		c.progress.Lost += first - from
		c.mu.Unlock()
	}
	c.lossCountedUpTo = max(c.lossCountedUpTo, first-1)
}

// position is the stored form of how far a copy has come.
type position struct {
	LastDurableSeq uint64 `json:"row"`
}

func (c *Copier) positionPath() string { return filepath.Join(c.Dir, "copied-"+c.Name) }

func (c *Copier) loadPosition() (uint64, error) {
	text, err := os.ReadFile(c.positionPath())
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	var p position
	if err := json.Unmarshal(text, &p); err != nil {
		return 0, err
	}
	return p.LastDurableSeq, nil
}

// savePosition stores the last entry that is durable at the target. After a failure, it calls OnRecovery once all sent
// entries are durable.
func (c *Copier) savePosition() error {
	c.positionSavedAt = time.Now()
	last, err := c.Target.Durable()
	if err != nil {
		return err
	}
	if c.failureReported && last >= c.lastSent {
		c.failureReported = false
		c.OnRecovery()
	}
	if last == 0 {
		return nil // nothing is durable yet
	}
	if saved, err := c.loadPosition(); err == nil && saved == last {
		return nil
	}
	text, err := json.Marshal(position{last})
	if err != nil {
		return err
	}
	return atomicfile.WriteDurably(c.positionPath(), append(text, '\n'))
}
