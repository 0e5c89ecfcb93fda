// Package audittest builds audit trails for the tests of package audit and its subpackages.
package audittest

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// History is a state machine to which a test applies commands, in order to produce audit entries.
type History struct {
	t             testing.TB
	State         *fsm.State
	index         uint64
	lastRequestID int
	NowMs         int64
}

// NewHistory returns the history of a new cluster, which has one entry.
func NewHistory(t testing.TB) *History {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey)
	h := &History{t: t, State: fsm.New(), NowMs: time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC).UnixMilli()}
	h.Apply(0, &fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{ClusterId: "c", VendorKeys: [][]byte{key}, SigningKey: key},
		},
	})
	return h
}

// Apply advances the time, and applies one Raft log entry with a command for each body.
func (h *History) Apply(after time.Duration, bodies ...*fsmpb.Body) {
	h.t.Helper()
	h.NowMs += after.Milliseconds()
	e := &fsmpb.Entry{Term: 1, WallMs: h.NowMs}
	for _, body := range bodies {
		h.lastRequestID++
		c, err := fsm.NewCommand(fmt.Sprintf("actor-%d", h.lastRequestID%3), fmt.Sprint("id-", h.lastRequestID), body)
		if err != nil {
			h.t.Fatal(err)
		}
		e.Commands = append(e.Commands, c)
	}
	data, err := fsm.EncodeEntry(e)
	if err != nil {
		h.t.Fatal(err)
	}
	h.index++
	if _, err := h.State.Apply(h.index, 1, data); err != nil {
		h.t.Fatal(err)
	}
}

// AddDenials applies n commands that are denied, and returns the resulting view.
func (h *History) AddDenials(n int) *fsm.View {
	h.t.Helper()
	for i := range n {
		h.Apply(time.Second,
			&fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: uint64(i + 1)}}})
	}
	return h.State.View()
}

// ForgetOldEntries advances the time until the state holds only its newest audit entry.
func (h *History) ForgetOldEntries() {
	h.t.Helper()
	for h.State.View().WriteCount() > 1 {
		h.Apply(2*time.Hour, ExpireCommand())
	}
}

// ExpireCommand returns the command that removes expired data from the state.
func ExpireCommand() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}
}

// LongBulkCommand returns a bulk command with a large audit entry.
func LongBulkCommand() *fsmpb.Body {
	item := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 7, Holder: []byte("0123456789abcdef")}}}
	return &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: slices.Repeat([]*fsmpb.Body{item}, 1000)}}}
}
