package fsm

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
)

// This file restores a backup into a running cluster. The backup arrives in parts, which are staged, and is then loaded
// as a State. In TakeOverFrom and its steps, s is that state, and present is the state that it is about to replace.
//
// Follows reports whether a state has adopted a change of the rules. Until it has, the older behaviour applies.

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

// stepRestoration applies a StageRestoration or CompleteRestoration command, and returns nil for
// other kinds. The whole restoration leaves one audit row. A refusal leaves none, so the caller can
// retry with the same request id.
func (s *State) stepRestoration(c *fsmpb.Command, body *fsmpb.Body) *fsmpb.Outcome {
	switch k := body.Kind.(type) {
	case *fsmpb.Body_StageRestoration:
		return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm, Refusal: s.stageRestoration(k.StageRestoration)}
	case *fsmpb.Body_CompleteRestoration:
		if err := trail.CheckCaller(c); err != nil {
			return s.base().RefusedOutcome(refusals.BadInput(err))
		}
		return s.completeRestoration(c, k.CompleteRestoration)
	}
	return nil
}

// completeRestoration builds a state from the staged parts and replaces the current state with it.
func (s *State) completeRestoration(c *fsmpb.Command, cmd *fsmpb.CompleteRestoration) *fsmpb.Outcome {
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
		// The audit rows of earlier commands in this entry would be lost before any view held them.
		refusal := refusals.BadInput(errors.New("a restore must be the first command of its log entry"))
		return s.base().RefusedOutcome(refusal)
	}
	restored, refusal, err := s.loadRestorationParts(cmd)
	if restored == nil {
		// Either there is a refusal, or err says that only a newer build can read the backup.
		s.unreadableBackupErr = err
		return s.base().RefusedOutcome(refusal)
	}
	err = restored.TakeOverFrom(&View{tables: s.tables}, Restoration{
		Index:      s.LastIndex,
		Term:       s.LastTerm,
		NowMs:      s.Now.WallMs,
		Actor:      c.Actor,
		RequestID:  c.RequestId,
		Backup:     backup,
		SigningKey: cmd.SigningKey,
	})
	if err != nil {
		return s.base().RefusedOutcome(refusals.BadInput(err))
	}
	s.tables = restored.tables
	return &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm}
}

// TakeOverFrom turns s, the state of a backup, into the successor of the present state. The contents and
// settings come from the backup. The cluster's identity, audit trail and counters continue.
//
//   - The present API tokens stay, so revoked ones stay revoked. Another cluster without a permanent
//     operator token takes the backup's tokens instead.
//   - The present records of hosted customers stay, so suspended and removed ones stay so.
//   - People who are blocked stay blocked (rule R7), and replaced license keys stay invalid (rule I14).
//   - Later revisions of contracts stay. So do later contracts, if the backup is the cluster's own (rule C3).
//   - The cluster id and vendor keys stay, but keys that the backup has revoked are revoked too.
//     Vendors that only the backup has are added. If the present state has revoked a contract's
//     key, it must have the same or a higher revision to replace it, or the restore fails (rule C2).
//   - The backup's signing keys are added to the cluster's, so license keys and borrow tokens still
//     verify. A key that either side has retired stays retired.
//   - The wall clock continues, and a backup with a later time is set back to it (rule D5). The
//     lease clock resumes from the backup, so leases keep their remaining time (rule D2). Monitored
//     pools are stale.
//   - Later leases are forgotten, and those that have ended since the backup stay ended (rule K14).
//   - New serial numbers, lease ids and other ids are higher than any issued since the backup
//     (rules I3, K6). For another cluster's backup these are unknown, so the counters skip more ids
//     than that cluster could have issued.
//   - The present audit trail gains one row. All request ids are forgotten, because their effects
//     are either undone or part of the backup.
//
// The caller must be the only user of s, and must discard s after an error.
func (s *State) TakeOverFrom(present *View, r Restoration) error {
	otherCluster := s.Meta.ClusterID != present.Meta.ClusterID
	backupClock := s.Now
	lastBackupLease := s.Counters.LastLease
	setback := s.continueClock(present, r.NowMs)
	wallMs := s.Now.WallMs
	s.Actor = r.Actor
	if err := s.mergeIdentity(present, r.SigningKey); err != nil {
		return err
	}
	if otherCluster {
		s.skipIDs(wallMs - backupClock.WallMs)
	}
	s.carryOverTokensAndCustomers(present, otherCluster)
	if !otherCluster && s.Follows(rules.RestoresKeepContracts) {
		s.carryOverLaterContracts(present)
	}
	s.dropOutsideKnowledge() // what the backup knows about other machines is out of date
	s.accounts().UpdateRestoredGroups(present.ContractTable.Rows.Values())
	s.seats().MergeMeters(&present.Tables, backupClock.WallMs) // the usage since the backup must still be billed
	s.notices().GiveUpOldDeliveries()
	s.dropRestorationParts() // the backup may itself contain staged parts

	// backupRow is the last row of this cluster's audit trail that the backup includes. Read it before continueTrail
	// overwrites the counter.
	backupRow := s.Counters.LastAuditRow
	if otherCluster {
		backupRow = 0
	}
	s.continueTrail(present)
	s.resizeFollowingPools() // the pools that take their size from their contracts

	s.seats().NoteForgotten(lastBackupLease, wallMs) // records which lease ids the restore has lost
	s.repeatIrreversibleChanges(present, otherCluster, backupRow)
	s.accounts().ScheduleReviews()
	if setback != nil {
		s.base().RecordClockSetback(setback)
	}
	s.recordRestoration(r)
	return nil
}

// recordRestoration moves the state to the restoration's position in the log, and adds the audit row.
func (s *State) recordRestoration(r Restoration) {
	s.LastIndex, s.LastTerm = r.Index, r.Term
	s.PositionInEntry = 0
	s.RecountIndex = r.Index // loading the backup has rebuilt all counts and indexes
	outcome := &fsmpb.Outcome{Index: s.LastIndex, Term: s.LastTerm}
	const idNotReused = false
	s.trail().RecordWrite(trail.RequestKey(r.Actor, r.RequestID), r.Actor, r.Backup.auditBody(), outcome, idNotReused)
}

// continueTrail drops the backup's audit rows, and continues the numbers and the hash chain of the present audit trail.
// Each id counter gets the higher of its two values.
func (s *State) continueTrail(present *View) {
	for _, w := range s.WriteTable.Rows.Values() {
		s.trail().DropWrite(w)
	}
	presentCounters := present.Counters
	otherCounters := presentCounters.IDCounters() // in the same order as those of s
	for i, n := range s.Counters.IDCounters() {
		*n = max(*n, *otherCounters[i])
	}
	s.Counters.LastAuditRow = presentCounters.LastAuditRow
	s.Counters.ChainHead = presentCounters.ChainHead
	s.Counters.ChainBase = presentCounters.ChainHead
}
