package homenode

import (
	"encoding/json"
	"time"
)

// During a network partition, a home node extends leases without the cluster. Its record holds the promises that it
// must still keep after a restart. This file saves the record in two steps, so that h.mu is never held during a write:
// setRecord changes the record in memory and returns a version number, and ensureSaved writes that version to disk.

// saveEvery is how often new progress is saved. A lease that was checked out within that time before a
// crash may not survive a network partition.
const saveEvery = time.Second

// Save writes the record if it has changed. Unless force is set, it writes at most once per saveEvery.
func (h *HomeNode) Save(force bool) error { return h.ensureSaved(h.recordProgress(force)) }

// recordProgress updates the record in memory, and returns the version to write, or 0 if no write is needed.
func (h *HomeNode) recordProgress(force bool) (version uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, steady := h.options.Now()
	if !force && steady.Sub(h.updatedAt) < saveEvery {
		return 0
	}
	// While extensions may be running, keep saving, so that the file has a recent reading of the lease clock.
	mayBeExtending := h.current.LongestExtension != 0
	if !mayBeExtending && h.clock.lastCommitEntry() == h.current.LastCommit {
		return 0
	}
	view, next := h.viewAndDraftRecord()
	h.dropExpiredExtensions(view)
	if len(h.extensions) == 0 && !steady.Before(h.oldExtensionsEnd) {
		next.LongestExtension = 0 // all extensions have run out, including those of the previous process
	}
	return h.setRecord(next)
}

// setRecord replaces the record in memory, and returns its version. The caller holds h.mu.
func (h *HomeNode) setRecord(next record) uint64 {
	h.clock.saveTo(&next)
	h.current = next
	_, h.updatedAt = h.options.Now()
	h.version++
	return h.version
}

// ensureSaved returns once a version, or a later one, is on disk.
func (h *HomeNode) ensureSaved(version uint64) error {
	if h.savedVersion.Load() >= version {
		return nil
	}
	h.writeMu.Lock()
	defer h.writeMu.Unlock()
	if h.savedVersion.Load() >= version {
		return nil
	}
	h.mu.Lock()
	newest := h.current
	newestVersion := h.version
	h.mu.Unlock()
	text, err := json.Marshal(newest)
	if err != nil {
		return err
	}
	if err := h.writeFile(h.path, append(text, '\n')); err != nil {
		return err
	}
	h.savedVersion.Store(newestVersion)
	return nil
}
