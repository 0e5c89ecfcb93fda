package fsm

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A backup is too large for one log entry. To restore it, the leader compresses it and sends it through the log in
// parts. The state keeps (stages) the parts until a CompleteRestoration command loads them.

// Limits for the staged parts of a backup.
const (
	// maxRestorationPart is the maximum size of a part, in bytes.
	maxRestorationPart = 256 << 10
	// maxRestorationParts is the maximum number of parts.
	maxRestorationParts = 32 << 10
	// restorationTTLSeconds is how long the parts are kept after the last one arrived.
	restorationTTLSeconds = 600
)

// restorationPart is one staged part of a backup. It is immutable.
type restorationPart struct {
	*fsmpb.RestorationPartRecord
	store.Hashed
}

// Message returns the row's snapshot record.
func (x *restorationPart) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindRestorationPart, x.RestorationPartRecord
}

func (s *State) setRestorationPart(r *fsmpb.RestorationPartRecord) {
	s.restoration.Set(&s.Checksum, r.Part, &restorationPart{RestorationPartRecord: r})
}

// stageRestoration stores one part. Parts must arrive in order. Part 1 starts a new restoration and
// discards any earlier parts.
func (s *State) stageRestoration(cmd *fsmpb.StageRestoration) *fsmpb.Refusal {
	if n := len(cmd.Data); n == 0 || n > maxRestorationPart {
		return refusals.BadInput(fmt.Errorf("data: it has %d bytes, but must have 1 to %d", n, maxRestorationPart))
	}
	if cmd.Part == 0 || cmd.Part > maxRestorationParts {
		return refusals.BadInput(fmt.Errorf("part: %d is not between 1 and %d", cmd.Part, maxRestorationParts))
	}
	if cmd.Part == 1 {
		s.dropRestorationParts()
	}
	earlierParts := cmd.Part - 1
	if refusal := s.requireStagedParts(earlierParts, cmd.Part); refusal != nil {
		return refusal
	}
	s.setRestorationPart(&fsmpb.RestorationPartRecord{Part: cmd.Part, StagedMs: s.Now.WallMs, Data: cmd.Data})
	return nil
}

// requireStagedParts returns a refusal unless exactly the needed number of parts is staged. The refusal names the first
// part that is missing or surplus. total is only reported in the refusal, as the number of parts.
func (s *State) requireStagedParts(needed, total uint32) *fsmpb.Refusal {
	staged := uint32(s.restoration.Len()) //nolint:gosec // G115: it is at most maxRestorationParts
	if staged == needed {
		return nil
	}
	firstWrong := uint64(min(staged, needed) + 1)
	return refusals.New(refusals.StagingIncomplete,
		"staging", "restoration", "part", firstWrong, "parts", uint64(total))
}

func (s *State) dropRestorationParts() {
	store.DeleteRows(&s.Checksum, s.restoration, func(*restorationPart) bool { return true })
}

// dropExpiredRestorationParts deletes the parts if none has arrived for restorationTTLSeconds. By then their leader
// has failed or given up.
func (s *State) dropExpiredRestorationParts() {
	if due, ok := s.restorationExpiryMs(); ok && due <= s.Now.WallMs {
		s.dropRestorationParts()
	}
}

// restorationExpiryMs returns the wall time at which the staged parts expire.
func (t *tables) restorationExpiryMs() (ms int64, ok bool) {
	_, last, ok := t.restoration.Rows.Max()
	if !ok {
		return 0, false
	}
	return last.StagedMs + restorationTTLSeconds*1000, true
}

// loadRestorationParts assembles the parts and loads them as a state. Exactly one result is not nil: the state, a
// refusal if the parts are incomplete or damaged, or an error that wraps store.ErrSnapshotVersion if they need a newer
// build.
func (s *State) loadRestorationParts(cmd *fsmpb.CompleteRestoration) (*State, *fsmpb.Refusal, error) {
	if cmd.Parts == 0 {
		return nil, refusals.BadInput(errors.New("parts: at least one is needed")), nil
	}
	if refusal := s.requireStagedParts(cmd.Parts, cmd.Parts); refusal != nil {
		return nil, refusal, nil
	}
	sum := sha256.New()
	var parts []io.Reader
	for _, x := range s.restoration.Rows.Values() {
		sum.Write(x.Data)
		parts = append(parts, bytes.NewReader(x.Data))
	}
	if !bytes.Equal(sum.Sum(nil), cmd.Sha256) {
		return nil, refusals.BadInput(errors.New("sha256: it does not match the uploaded parts")), nil
	}
	next, err := Restore(flate.NewReader(io.MultiReader(parts...)))
	switch {
	case errors.Is(err, store.ErrSnapshotVersion):
		return nil, nil, err
	case err != nil:
		return nil, refusals.BadInput(err), nil
	}
	return next, nil, nil
}

// SplitForRestore splits a backup's state into parts and passes each to stage. It returns the command that
// completes the restoration; the caller adds the backup's checksum and the signing key. The parts
// leave out the audit trail, which a restoration does not use.
//
// The caller must be the only user of s, and must discard s afterwards.
func (s *State) SplitForRestore(stage func(*fsmpb.StageRestoration) error) (*fsmpb.CompleteRestoration, error) {
	complete := &fsmpb.CompleteRestoration{Cluster: s.Meta.ClusterID, Index: s.LastIndex, Digest: s.Digest().String()}
	for _, w := range s.WriteTable.Rows.Values() {
		s.trail().DropWrite(w)
	}
	s.dropRestorationParts() // the backup may itself contain staged parts
	var compressed bytes.Buffer
	deflate, _ := flate.NewWriter(&compressed, flate.BestSpeed) // It only refuses an unknown level.
	if err := errors.Join(s.View().Snapshot(deflate), deflate.Close()); err != nil {
		return nil, err
	}
	for part := range slices.Chunk(compressed.Bytes(), maxRestorationPart) {
		complete.Parts++
		if err := stage(&fsmpb.StageRestoration{Part: complete.Parts, Data: part}); err != nil {
			return nil, err
		}
	}
	sum := sha256.Sum256(compressed.Bytes())
	complete.Sha256 = sum[:]
	return complete, nil
}
