// Package intake bounds the memory that request bodies take from their first byte until they are
// handled. It counts bytes as they arrive, so announcing a long body reserves nothing.
package intake

import (
	"errors"
	"io"
	"sync"

	"github.com/licet/licet/fsm/contracts"
)

// Limits, in bytes.
const (
	// UncountedBytes is the part of each body that does not count, so that short requests always pass.
	UncountedBytes = 16 << 10
	// MaxTotalBytes bounds all bodies together.
	MaxTotalBytes = 128 << 20
	// MaxSenderBytes bounds the bodies of one sender. The bound shrinks as other senders use up MaxTotalBytes.
	MaxSenderBytes = 32 << 20
)

// ErrFull is returned by a read that would exceed a limit. The read doesn't wait, because bodies that each hold a part
// of the budget could deadlock.
var ErrFull = errors.New("too many large requests are arriving at once")

// Budget tracks the bytes of request bodies in memory, by sender. The zero value is ready. It is safe for concurrent
// use.
type Budget struct {
	mu            sync.Mutex
	totalBytes    int
	bytesBySender map[string]int
}

// Count returns a body that counts against the budget until the caller calls release.
func (b *Budget) Count(sender string, body io.ReadCloser) (counted io.ReadCloser, release func()) {
	r := &countingReader{ReadCloser: body, budget: b, sender: sender}
	return r, func() {
		b.tryCharge(sender, -r.bytesCharged)
		r.bytesCharged = 0
	}
}

// tryCharge adds n bytes, which may be negative, to a sender's count. If that would exceed a limit, it changes nothing
// and returns false.
func (b *Budget) tryCharge(sender string, n int) bool {
	if n == 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	heldBySender := b.bytesBySender[sender]
	heldByOthers := b.totalBytes - heldBySender
	if n > 0 && heldBySender+n > contracts.ScaledQuota(MaxSenderBytes, MaxTotalBytes, heldByOthers) {
		return false
	}
	if b.bytesBySender == nil {
		b.bytesBySender = map[string]int{}
	}
	b.totalBytes += n
	b.bytesBySender[sender] += n
	if b.bytesBySender[sender] == 0 {
		delete(b.bytesBySender, sender)
	}
	return true
}

type countingReader struct {
	io.ReadCloser
	budget                  *Budget
	sender                  string
	bytesRead, bytesCharged int
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	r.bytesRead += n
	more := max(0, r.bytesRead-UncountedBytes) - r.bytesCharged
	if !r.budget.tryCharge(r.sender, more) {
		return 0, ErrFull
	}
	r.bytesCharged += more
	return n, err
}
