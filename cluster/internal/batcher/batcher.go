// Package batcher groups the items that arrive while earlier ones are being handled.
//
// The leader turns each batch of writes into one Raft entry, a follower forwards each batch in one
// call, and a batch of reads shares one proof of leadership. An item that finds the batcher idle goes
// at once, so batches grow only under load. For items that may wait, a batcher can linger instead.
package batcher

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// maxBatchesInFlight limits how many batches of one batcher are in flight.
const maxBatchesInFlight = 64

// minHold is the shortest time for which a batch in flight holds back the next one.
const minHold = 2 * time.Millisecond

// Batcher collects items while earlier batches are in flight, and flushes them together as soon as one of those
// finishes. An item that finds the batcher idle is flushed at once.
//
// On a long line, waiting for an earlier batch would add a whole round trip. There, a batch holds back the next one
// only briefly: long enough to spread maxBatchesInFlight evenly over a round trip.
//
// It is safe for concurrent use.
type Batcher[T any] struct {
	// queue holds the waiting items. TryEnqueue fails when it is full.
	queue chan T
	// A batch needs a slot in each of two semaphores to start. softSlots is the normal limit on concurrent batches.
	// On a long line, a batch gives up its soft slot early, so that the next one can start.
	softSlots chan struct{}
	// hardSlots is the hard limit, maxBatchesInFlight. A batch keeps this slot until flush returns.
	hardSlots chan struct{}
	// isFar reports whether batches cross a long line. Otherwise overlapping would only make them smaller.
	isFar func() bool
	// lastDuration is how long the last batch took.
	lastDuration atomic.Int64
	// maxItems and maxBytes limit the size of a batch. A single item over the limit is flushed alone.
	maxItems, maxBytes int
	sizeOf             func(T) int
	// linger, if set, returns how long the first item of a batch waits for others. A signal on batchFull ends the wait.
	linger    func() time.Duration
	batchFull chan struct{}
	// flush handles a batch. Its slot is freed when flush returns.
	flush func([]T)

	stop     chan struct{}
	stopOnce sync.Once
	running  sync.WaitGroup
}

// New starts a Batcher that queues up to queueSize items, and runs up to slots batches at a time on a local
// network. The fields of Batcher explain the other parameters.
func New[T any](
	queueSize, slots int, isFar func() bool, maxItems, maxBytes int, size func(T) int, flush func([]T),
) *Batcher[T] {
	b := &Batcher[T]{isFar: isFar, maxItems: maxItems, maxBytes: maxBytes, sizeOf: size, flush: flush}
	return start(b, queueSize, slots)
}

// NewLingering starts a Batcher that flushes a batch when it is full, or its first item has waited
// for linger. A batch in flight doesn't hold back the next one.
func NewLingering[T any](
	queueSize int, linger func() time.Duration, maxItems, maxBytes int, size func(T) int, flush func([]T),
) *Batcher[T] {
	b := &Batcher[T]{linger: linger, maxItems: maxItems, maxBytes: maxBytes, sizeOf: size, flush: flush}
	return start(b, queueSize, maxBatchesInFlight)
}

func start[T any](b *Batcher[T], queueSize, slots int) *Batcher[T] {
	b.queue = make(chan T, queueSize)
	b.softSlots = make(chan struct{}, slots)
	b.hardSlots = make(chan struct{}, maxBatchesInFlight)
	b.batchFull = make(chan struct{}, 1)
	b.stop = make(chan struct{})
	b.running.Go(b.run)
	return b
}

// TryEnqueue queues an item. It returns false if the queue is full.
func (b *Batcher[T]) TryEnqueue(item T) bool {
	select {
	case b.queue <- item:
	default:
		return false
	}
	if b.linger != nil && b.hasFullBatch() {
		select {
		case b.batchFull <- struct{}{}:
		default: // a signal is pending
		}
	}
	return true
}

// hasFullBatch reports whether enough items are queued to fill a batch. The batch's first item is not in the queue,
// because run has already taken it.
func (b *Batcher[T]) hasFullBatch() bool { return len(b.queue) >= min(b.maxItems-1, cap(b.queue)) }

// QueueLength returns how many items are queued.
func (b *Batcher[T]) QueueLength() int { return len(b.queue) }

// Close stops the batcher and waits for the batches in flight. It drops the queued items, so their
// owners must watch for shutdown themselves.
func (b *Batcher[T]) Close() {
	b.stopOnce.Do(func() { close(b.stop) })
	b.running.Wait()
}

// run builds one batch after another, and flushes each in its own goroutine, until the batcher stops.
func (b *Batcher[T]) run() {
	// leftover has the item that did not fit into the previous batch, if any. It begins the next batch.
	var leftover []T
	for {
		if !b.acquire(b.hardSlots) || !b.acquire(b.softSlots) {
			return
		}
		batch := leftover
		if len(batch) == 0 {
			first, ok := b.awaitFirstItem()
			if !ok {
				return
			}
			batch = append(batch, first)
		}
		batch, leftover = b.fillBatch(batch)
		b.running.Go(func() {
			b.flushBatch(batch)
		})
	}
}

// awaitFirstItem waits for the item that begins a batch. A lingering batcher then also waits until the batch is
// full or b.linger has passed. ok is false if the batcher stops first.
func (b *Batcher[T]) awaitFirstItem() (item T, ok bool) {
	select {
	case item = <-b.queue:
	case <-b.stop:
		return item, false
	}
	if b.linger == nil {
		return item, true
	}
	timer := time.NewTimer(b.linger())
	defer timer.Stop()
	for !b.hasFullBatch() {
		select {
		case <-b.batchFull:
		case <-timer.C:
			return item, true
		case <-b.stop:
			return item, false
		}
	}
	return item, true
}

// flushBatch flushes one batch, and frees its slots.
func (b *Batcher[T]) flushBatch(batch []T) {
	began := time.Now()
	releaseSlot := sync.OnceFunc(func() { <-b.softSlots })
	if b.linger == nil && b.isFar() {
		hold := max(minHold, time.Duration(b.lastDuration.Load())/maxBatchesInFlight)
		earlyRelease := time.AfterFunc(hold, releaseSlot)
		defer earlyRelease.Stop()
	}
	b.flush(batch)
	b.lastDuration.Store(int64(time.Since(began)))
	releaseSlot()
	<-b.hardSlots
}

// acquire takes a slot from a semaphore. It returns false if the batcher stops first.
func (b *Batcher[T]) acquire(semaphore chan struct{}) bool {
	select {
	case semaphore <- struct{}{}:
		return true
	case <-b.stop:
		return false
	}
}

// fillBatch fills a batch from the queue without waiting. An item that would exceed the byte limit is
// left for the next batch.
func (b *Batcher[T]) fillBatch(batch []T) (filled, leftover []T) {
	totalBytes := 0
	for _, item := range batch {
		totalBytes += b.sizeOf(item)
	}
	for len(batch) < b.maxItems {
		select {
		case item := <-b.queue:
			totalBytes += b.sizeOf(item)
			if totalBytes > b.maxBytes {
				return batch, []T{item}
			}
			batch = append(batch, item)
		default:
			// Yield once, so that callers woken by the previous batch can join this one. Otherwise
			// they split into two batches.
			runtime.Gosched()
			if len(b.queue) == 0 {
				return batch, nil
			}
		}
	}
	return batch, nil
}
