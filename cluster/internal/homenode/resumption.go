package homenode

import (
	"bytes"
	"maps"
	"slices"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// The node numbers the programs that resume a lease, and extends the lease only for the highest number (rule S7). It
// keeps that number in its record until the cluster has it too.

// resumption is the latest program for which the node has extended a resumed lease.
type resumption struct {
	// Holder is the hash of the lease's handle. After a restore, another lease can have the same id.
	Holder []byte `json:"holder"`
	Number uint64 `json:"number"`
}

// issuedNumber is the last result of NextResumption for a lease.
type issuedNumber struct {
	number  uint64
	request string
}

// MayResume reports whether a program that has no time left on a lease may have it extended. That is a new program, or
// one that has lost its seat.
//
// A node that has restarted during a partition may run on an old copy of its disk, and so may have forgotten that it
// confirmed the lease's end. Until its next commit, it therefore trusts only the leases that it has extended since the
// restart, for programs that still had time left.
func (h *HomeNode) MayResume(lease uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hasCommittedSinceStart() || h.extendedSinceStart[lease]
}

func (h *HomeNode) hasCommittedSinceStart() bool {
	return h.clock.lastCommitEntry() != h.commitAtStart
}

// NextResumption returns the number for a program that resumes a lease with the handle in earlier. The number takes
// effect when Extend accepts it. A repeated request gets the same number, so that an attempt that arrives late doesn't
// stop its own program.
func (h *HomeNode) NextResumption(earlier *fsmpb.Renew, request string) uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	last := h.issued[earlier.Lease]
	if last.request == request {
		return last.number
	}
	highest := max(earlier.Resumption, last.number, h.latestResumption(earlier.Lease, earlier.Holder))
	view, _ := h.options.LastApplied()
	if l := view.StoredLease(earlier.Lease, earlier.Holder); l != nil {
		highest = max(highest, l.Resumption())
	}
	// The time puts the number above those of the lease's other home nodes, which this node may not have seen.
	wall, _ := h.options.Now()
	number := max(highest+1, uint64(max(wall.UnixMilli(), 0)))
	h.issued[earlier.Lease] = issuedNumber{number, request}
	return number
}

// IsResumedAfter reports whether this node has passed a lease on to a later program, which the cluster may not know.
func (h *HomeNode) IsResumedAfter(lease uint64, holder []byte, number uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.latestResumption(lease, holder) > number
}

func (h *HomeNode) latestResumption(lease uint64, holder []byte) uint64 {
	if latest := h.current.Resumptions[lease]; bytes.Equal(latest.Holder, holder) {
		return latest.Number
	}
	return 0
}

// trackResumption records the number of a renewal that the node has extended, if it is new. The caller holds h.mu.
func (h *HomeNode) trackResumption(renewal *fsmpb.Renew) {
	view, next := h.viewAndDraftRecord()
	latest := resumption{Holder: renewal.Holder, Number: renewal.Resumption}
	if latest.Number <= h.latestResumption(renewal.Lease, renewal.Holder) || !latest.isNewsTo(view, renewal.Lease) {
		return
	}
	next.Resumptions = map[uint64]resumption{}
	maps.Copy(next.Resumptions, h.current.Resumptions)
	next.Resumptions[renewal.Lease] = latest
	h.extensionVersion = h.setRecord(next)
}

// isNewsTo reports whether a state has the lease, but not yet this resumption.
func (r resumption) isNewsTo(view *fsm.View, lease uint64) bool {
	l := view.StoredLease(lease, r.Holder)
	return l != nil && l.Resumption() < r.Number
}

// dropKnownResumptions forgets the numbers that the state has too, and those of leases that are gone. The caller holds
// h.mu.
func (h *HomeNode) dropKnownResumptions(view *fsm.View, next *record) {
	if view.Index() < next.Applied.Index {
		return // the node has restarted, and has yet to apply its log
	}
	next.Resumptions = maps.Clone(next.Resumptions)
	maps.DeleteFunc(next.Resumptions, func(lease uint64, r resumption) bool { return !r.isNewsTo(view, lease) })
	maps.DeleteFunc(h.issued, func(lease uint64, _ issuedNumber) bool { return !view.LeaseLastsUntil(lease, 0) })
}

// UnreportedResumptions returns the resumptions that the node's state lacks, in the order of their leases.
func (h *HomeNode) UnreportedResumptions() (list []*fsmpb.Resumption) {
	h.mu.Lock()
	all := h.current.Resumptions
	h.mu.Unlock()
	view, _ := h.options.LastApplied()
	for _, lease := range slices.Sorted(maps.Keys(all)) {
		if r := all[lease]; r.isNewsTo(view, lease) {
			list = append(list, &fsmpb.Resumption{Lease: lease, Holder: r.Holder, Number: r.Number})
		}
	}
	return list
}
