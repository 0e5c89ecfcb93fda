package monitoring

import (
	"bytes"
	"crypto/sha256"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// Most of a status is the same as last time. So the pools keep the last status in its encoded form, and a node puts
// only the difference into the log (rule O11). The state machine restores the command byte for byte before it looks at
// it, so no other rule has to know.

const (
	// maxStoredStatus bounds the work for a command that covers many pools. It is twice the longest command.
	maxStoredStatus = 1 << 20
	// minMatch is the shortest range that a delta refers to. A status line is longer.
	minMatch = 16
)

// storeStatus spreads a command's features over their pools. A feature without a fresh pool, such as an ignored one,
// goes with its neighbour.
func (s *State) storeStatus(cmd *fsmpb.Observe) {
	var last *pools.Pool
	from := 0
	storeUpTo := func(to int) {
		if last != nil {
			part := &fsmpb.Observe{Features: cmd.Features[from:to]}
			s.pools().SetStoredStatus(last, store.AppendSized(nil, part, part.SizeVT()))
			from = to
		}
	}
	for i, f := range cmd.Features {
		if p := s.poolOfFeature(cmd.Server, f.Name); p != nil && !s.PoolIsStale(p) {
			storeUpTo(i)
			last = p
		}
	}
	storeUpTo(len(cmd.Features))
}

// storedStatus returns the bytes that a command's delta can refer to.
func storedStatus(t *seats.Tables, cmd *fsmpb.Observe) (stored []byte) {
	prefix := pools.MonitoredPoolName(cmd.Server, "")
	for p := range t.PoolsOfServer(cmd.Server) {
		if len(stored) < maxStoredStatus && coversFeature(cmd, strings.TrimPrefix(p.Name, prefix)) {
			stored = append(stored, t.LastObservation(p).GetStatus()...)
		}
	}
	return append(stored, t.LogCursor(cmd.Server)...)
}

// Shorten returns a command that stands for cmd while the stored status is that of t. body is cmd's encoded Body.
func Shorten(t *seats.Tables, cmd *fsmpb.Observe, body []byte) *fsmpb.Body {
	sum := sha256.Sum256(body)
	delta := &fsmpb.ObservedDelta{Pieces: difference(storedStatus(t, cmd), body), Sum: sum[:]}
	short := &fsmpb.Observe{Server: cmd.Server, From: cmd.From, Before: cmd.Before, Delta: delta}
	return &fsmpb.Body{Kind: &fsmpb.Body_Observe{Observe: short}}
}

// difference describes next by ranges of old, and the bytes between them.
func difference(old, next []byte) (pieces []*fsmpb.DeltaPiece) {
	offsets := map[[minMatch]byte]int{}
	for at := len(old) - minMatch; at >= 0; at-- { // backwards, so that the first occurrence stays
		offsets[[minMatch]byte(old[at:])] = at
	}
	for at := 0; at+minMatch <= len(next); {
		offset, found := offsets[[minMatch]byte(next[at:])]
		if !found {
			at++
			continue
		}
		length := minMatch
		for offset+length < len(old) && at+length < len(next) && old[offset+length] == next[at+length] {
			length++
		}
		//nolint:gosec // G115: maxStoredStatus bounds both
		pieces = append(pieces, &fsmpb.DeltaPiece{Added: next[:at], Offset: uint32(offset), Length: uint32(length)})
		next, at = next[at+length:], 0
	}
	return append(pieces, &fsmpb.DeltaPiece{Added: next})
}

// Expand returns the encoded Body that was given to Shorten. It returns nil if the stored status no longer has the
// necessary bytes, or if the Body would be longer than limit.
func Expand(t *seats.Tables, short *fsmpb.Observe, limit int) (body []byte) {
	stored := storedStatus(t, short)
	for _, piece := range short.Delta.Pieces {
		end := uint64(piece.Offset) + uint64(piece.Length)
		if end > uint64(len(stored)) || len(body)+len(piece.Added)+int(piece.Length) > limit {
			return nil
		}
		body = append(body, piece.Added...)
		body = append(body, stored[piece.Offset:end]...)
	}
	if sum := sha256.Sum256(body); !bytes.Equal(sum[:], short.Delta.Sum) {
		return nil
	}
	return body
}
