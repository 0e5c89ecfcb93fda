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

const (
	// batchesUnderway limits how many batches of one batcher are in flight.
	batchesUnderway = 16
	// farAfter is how many slow batches in a row mean that the network latency is high. A single
	// quick batch resets the count, because a busy machine also has some slow ones.
	farAfter = 16
)

// Batcher collects items while earlier batches are in flight, and flushes them together as soon as
// one of those finishes. If the latency is high, it also flushes once a batch has been in flight
// for slowAfter. An item that finds the batcher idle is flushed at once.
//
// It is safe for concurrent use.
type Batcher[T any] struct {
	// queue holds the waiting items. Offer fails when it is full.
	queue chan T
	// slots limits the in-flight batches that hold back the next one. underway limits all in-flight
	// batches.
	slots, underway chan struct{}
	// slowAfter is how long a batch holds back the next one when the latency is high. A batch that
	// takes longer counts as slow.
	slowAfter time.Duration
	// slow counts consecutive slow batches, up to farAfter.
	slow atomic.Int32
	// most and bytes limit the size of a batch. A single item over the limit is flushed alone.
	most, bytes int
	size        func(T) int
	// linger is how long the first item of a batch waits for others. full ends that wait.
	linger time.Duration
	full   chan struct{}
	// flush handles a batch. Its slot is freed when flush returns.
	flush func([]T)

	stop    chan struct{}
	once    sync.Once
	running sync.WaitGroup
}

// New starts a Batcher that queues up to waiting items, and runs up to slots batches at a time
// while they are quick. The fields of Batcher explain the other parameters.
func New[T any](
	waiting, slots int, slowAfter time.Duration, most, bytes int, size func(T) int, flush func([]T),
) *Batcher[T] {
	return start(&Batcher[T]{slowAfter: slowAfter, most: most, bytes: bytes, size: size, flush: flush}, waiting, slots)
}

// NewLingering starts a Batcher that flushes a batch when it is full, or its first item has waited
// for linger. A batch in flight doesn't hold back the next one.
func NewLingering[T any](waiting int, linger time.Duration, most, bytes int, size func(T) int, flush func([]T)) *Batcher[T] {
	return start(&Batcher[T]{linger: linger, most: most, bytes: bytes, size: size, flush: flush}, waiting, batchesUnderway)
}

func start[T any](b *Batcher[T], waiting, slots int) *Batcher[T] {
	b.queue = make(chan T, waiting)
	b.slots = make(chan struct{}, slots)
	b.underway = make(chan struct{}, batchesUnderway)
	b.full, b.stop = make(chan struct{}, 1), make(chan struct{})
	b.running.Add(1)
	go b.run()
	return b
}

// Offer queues x. It returns false if the queue is full.
func (b *Batcher[T]) Offer(x T) bool {
	select {
	case b.queue <- x:
	default:
		return false
	}
	if b.linger > 0 && b.isFull() {
		select {
		case b.full <- struct{}{}:
		default: // a signal is pending
		}
	}
	return true
}

// isFull reports whether the queue fills a batch whose first item has been taken.
func (b *Batcher[T]) isFull() bool { return len(b.queue) >= min(b.most-1, cap(b.queue)) }

// Waiting returns how many items are queued.
func (b *Batcher[T]) Waiting() int { return len(b.queue) }

// Close stops the batcher and waits for the batches in flight. It drops the queued items, so their
// owners must watch for shutdown themselves.
func (b *Batcher[T]) Close() {
	b.once.Do(func() { close(b.stop) })
	b.running.Wait()
}

func (b *Batcher[T]) run() {
	defer b.running.Done()
	var left []T
	for {
		if !b.acquire(b.underway) || !b.acquire(b.slots) {
			return
		}
		if len(left) == 0 {
			select {
			case x := <-b.queue:
				left = append(left, x)
			case <-b.stop:
				return
			}
			if b.linger > 0 && !b.awaitOthers() {
				return
			}
		}
		var batch []T
		batch, left = b.gather(left)
		b.running.Add(1)
		go func() {
			defer b.running.Done()
			b.deliver(batch)
		}()
	}
}

// awaitOthers lingers. It returns false if the batcher stops first.
func (b *Batcher[T]) awaitOthers() bool {
	timer := time.NewTimer(b.linger)
	defer timer.Stop()
	for !b.isFull() {
		select {
		case <-b.full:
		case <-timer.C:
			return true
		case <-b.stop:
			return false
		}
	}
	return true
}

func (b *Batcher[T]) deliver(batch []T) {
	began := time.Now()
	release := sync.OnceFunc(func() { <-b.slots })
	slow := b.slow.Load()
	if slow == farAfter {
		defer time.AfterFunc(b.slowAfter, release).Stop()
	}
	b.flush(batch)
	if time.Since(began) < b.slowAfter {
		b.slow.Store(0)
	} else if slow < farAfter {
		b.slow.Store(slow + 1)
	}
	release()
	<-b.underway
}

// acquire takes a slot from a semaphore. It returns false if the batcher stops first.
func (b *Batcher[T]) acquire(room chan struct{}) bool {
	select {
	case room <- struct{}{}:
		return true
	case <-b.stop:
		return false
	}
}

// gather fills a batch from the queue without waiting. An item that would exceed the byte limit is
// left for the next batch.
func (b *Batcher[T]) gather(batch []T) (full, left []T) {
	bytes := 0
	for _, x := range batch {
		bytes += b.size(x)
	}
	for len(batch) < b.most {
		select {
		case x := <-b.queue:
			bytes += b.size(x)
			if bytes > b.bytes {
				return batch, []T{x}
			}
			batch = append(batch, x)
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
