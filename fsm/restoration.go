package fsm

import (
	"bytes"
	"compress/flate"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A backup is too large for one log entry. To restore it into a running cluster, the leader compresses it and sends it
// through the log in parts. The state keeps (stages) the parts until a CompleteRestoration command loads them as a
// State. In TakeOverFrom, s is that state, and present is the state that it is about to replace.

// Restoration holds the parameters for restoring a backup.
type Restoration struct {
	// Index and Term are the log position of the restored state.
	Index, Term uint64
	// NowMs is the current time, in Unix milliseconds.
	NowMs int64
	// Actor and RequestID are for the audit trail.
	Actor, RequestID string
	// Backup describes the backup for the audit trail.
	Backup RestoredBackup
	// SigningKey is the backup's current signing key if the cluster should sign with it, or else
	// nil. The members must have its private key.
	SigningKey ed25519.PublicKey
	// UsersAsInBackup also undoes the changes to named users, and to the list of instances (rule B3).
	UsersAsInBackup bool
}

// RestoredBackup describes a restored backup in the audit trail: its cluster, the index and digest
// of its state, and its checksum in hex.
type RestoredBackup struct {
	Cluster string `json:"cluster"`
	Index   uint64 `json:"index"`
	Digest  string `json:"digest"`
	SHA256  string `json:"sha256"`
}

// auditBody returns the body of the restoration's audit row.
func (b RestoredBackup) auditBody() []byte {
	text, err := json.Marshal(b)
	if err != nil {
		panic("fsm: text and a number cannot be encoded: " + err.Error())
	}
	return protowire.AppendBytes(protowire.AppendTag(nil, trail.KindRestore, protowire.BytesType), text)
}

// completeRestoration builds a state from the staged parts and replaces the current state with it.
func (s *State) completeRestoration(c *fsmpb.Command, cmd *fsmpb.CompleteRestoration) *fsmpb.Outcome {
	if err := trail.CheckCaller(c); err != nil {
		return s.base().RefusedOutcome(refusals.BadInput(err))
	}
	backup := RestoredBackup{Cluster: cmd.Cluster, Index: cmd.Index, Digest: cmd.Digest, SHA256: cmd.BackupSha256}
	// A retry gets the outcome of the first attempt. The audit trail has recorded that attempt with a description of
	// the backup in place of the command's body, so look it up in that form.
	asRecorded := &fsmpb.Command{RequestId: c.RequestId, Body: backup.auditBody()}
	earlierOutcome, _ := s.trail().RecordedOutcome(asRecorded, trail.RequestKey(c.Actor, c.RequestId))
	switch {
	case earlierOutcome != nil:
		return earlierOutcome
	case s.Meta.ClusterID == "":
		return s.base().RefusedOutcome(refusals.New(refusals.NotInitialised))
	case s.PositionInEntry > 0:
		// A Raft log entry can have several commands, and their audit rows become visible only after the last one. A
		// restore drops the state's rows, so those of earlier commands would be lost unseen.
		refusal := refusals.BadInput(errors.New("a restore must be the first command of its log entry"))
		return s.base().RefusedOutcome(refusal)
	}
	restored, refusal, err := s.loadRestorationParts(cmd)
	if restored == nil {
		// Either there is a refusal, or err says that only a newer build can read the backup. In the second case, the
		// loop that applies the log entry finds the error, discards this outcome, and fails the whole entry.
		s.unreadableBackupErr = err
		return s.base().RefusedOutcome(refusal)
	}
	outcome, err := restored.takeOverFrom(s.View(), Restoration{
		Index:      s.LastIndex,
		Term:       s.LastTerm,
		NowMs:      s.Now.WallMs,
		Actor:      c.Actor,
		RequestID:  c.RequestId,
		Backup:     backup,
		SigningKey: cmd.SigningKey,

		UsersAsInBackup: cmd.UsersAsInBackup,
	})
	if err != nil {
		return s.base().RefusedOutcome(refusals.BadInput(err))
	}
	s.copyFrom(&restored.tables)
	return outcome
}

// TakeOverFrom turns s, the state of a backup, into the successor of the present state. restoration.tableRules says
// what becomes of each table. The caller must be the only user of s, and must discard s after an error.
func (s *State) TakeOverFrom(present *View, params Restoration) error {
	_, err := s.takeOverFrom(present, params)
	return err
}

func (s *State) takeOverFrom(present *View, params Restoration) (*fsmpb.Outcome, error) {
	s.dropErasedCustomers(present)
	r := &restoration{State: s, params: params, present: present, backup: s.View()}
	setback := s.continueClock(present, params.NowMs)
	s.Actor = params.Actor
	if err := r.applyTableRules(); err != nil {
		return nil, err
	}

	if setback != nil {
		s.base().RecordClockSetback(setback) // only now, because it takes the number of the next audit row
	}
	s.LastIndex, s.LastTerm = params.Index, params.Term
	s.PositionInEntry = 0
	s.RecountIndex = params.Index // loading the backup has rebuilt all counts and indexes
	outcome := &fsmpb.Outcome{Index: params.Index, Term: params.Term}
	if s.HasRule(rules.RestoresRecordChanges) {
		outcome.Result = &fsmpb.Outcome_Restored{Restored: present.ChangesOfRestoring(s.View())}
	}
	if s.HasRule(rules.RestoresRecordSeats) {
		outcome.Rules = s.Meta.Rules
		seats.RecordRestore(outcome, &present.Tables, &s.Tables)
	}
	key := trail.RequestKey(params.Actor, params.RequestID)
	s.trail().RecordWrite(key, params.Actor, params.Backup.auditBody(), outcome, false)
	return outcome, nil
}

// PrepareRecovery prepares the state of a node that continues without the other nodes. It skips the ids
// that they may have issued in the meantime. nowMs is the current time, in Unix milliseconds.
func (s *State) PrepareRecovery(nowMs int64) {
	before, lastLease := s.View(), s.Counters.LastLease
	s.skipIDs(nowMs - s.Now.WallMs)
	if s.HasRule(rules.WithdrawalsOutlastRestores) {
		m := store.Edit(s.Meta)
		m.Lineage = before.LineageAfterRecovery(s.Counters.LastToken)
		s.base().SetMeta(m)
	}
	s.seats().NoteForgotten(lastLease, nowMs) // records which lease ids may have been lost
	s.uses().NoteLoss(s.Now.WallMs, nowMs)
	if s.HasRule(rules.RestoresKeepLeases) {
		s.leases().ForgetExtendedLeases()
	}
	if s.HasRule(rules.HoldersLearnOfRestores) {
		// A lease's home node has to confirm that the lease has ended, and the lost nodes never will (rule S5).
		s.seats().DropAllHomeNodes()
	}
}

// maxIDsPerMs is an upper bound on how many ids of one kind, such as lease ids, a cluster can issue in a millisecond.
const maxIDsPerMs = 1000

// skipIDs advances the counters past every id that could have been issued in the elapsed time.
func (s *State) skipIDs(elapsedMs int64) {
	if elapsedMs <= -base.ClockTolerance.Milliseconds() {
		// The state's clock was ahead, so the real time span is unknown. Assume a day.
		elapsedMs = base.DayMs
	}
	for _, n := range s.Counters.IDCounters() {
		*n += uint64(max(elapsedMs, 1)) * maxIDsPerMs
	}
}

// continueClock moves the backup's wall clock to the present time. If it has to set the clock back for that (rule D5),
// it returns the setback for the caller to record.
func (s *State) continueClock(present *View, nowMs int64) *fsmpb.ClockSetback {
	now := max(present.Now.WallMs, nowMs)
	var setback *fsmpb.ClockSetback
	// All members must decide alike, and older versions of licet never set a backup's clock back. So do it only if none
	// of them can be a member: either state has adopted the newer rule, or the cluster's clock was set back before.
	maySetBack := s.HasRule(rules.BackupsKeepTheClock) ||
		present.HasRule(rules.BackupsKeepTheClock) ||
		len(present.Meta.ClockSetbacks) > 0
	if maySetBack && s.Now.WallMs-now >= base.ClockTolerance.Milliseconds() {
		_, setback = s.setClockBack(now)
	}
	wallMs := max(s.Now.WallMs, now)
	// The time since the backup counts as a pause, so leases keep their remaining time (rule D2).
	s.Now = base.Clock{WallMs: wallMs, PauseMs: s.Now.PauseMs + wallMs - s.Now.WallMs}
	return setback
}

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
func (x *restorationPart) Message(*store.Encoder) store.Message { return x.RestorationPartRecord }

func (s *State) setRestorationPart(r *fsmpb.RestorationPartRecord) {
	s.SetRow(&s.restoration, r.Part, &restorationPart{RestorationPartRecord: r})
}

// stageRestoration stores one part. Parts must arrive in order. Part 1 discards any earlier parts.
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
	if refusal := s.requireStagedParts(cmd.Part-1, cmd.Part); refusal != nil {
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
	s.DeleteRows(&s.restoration, func(*restorationPart) bool { return true })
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
	for _, x := range s.restoration.Values() {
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
	s.trail().DropAllWrites()
	s.uses().DropRequests()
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
