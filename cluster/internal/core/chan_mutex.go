package core

import "sync"

// ChanMutex is a mutex for code that waits for Raft, the disk or other nodes while it holds the
// lock. The simulation needs it: testing/synctest advances virtual time while a goroutine waits for
// a channel, but not while it waits for a sync.Mutex. Use sync.Mutex for all other locks. The zero
// value is unlocked.
type ChanMutex struct {
	create sync.Once
	held   chan struct{}
}

// Lock implements sync.Locker.
func (m *ChanMutex) Lock() {
	m.create.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

// Unlock implements sync.Locker.
func (m *ChanMutex) Unlock() { <-m.held }
