package fsm

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
)

// This file restores a backup into a running cluster. The backup arrives in parts, which are staged, and is then loaded
// as a State. In TakeOverFrom and its steps, s is that state, and present is the state that it is about to replace.
//
// HasRule reports whether a state has adopted a change of the rules. Until it has, the older behaviour applies.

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

// TakeOverFrom turns s, the state of a backup, into the successor of the present state.
//
// Suppose that on Friday an operator restores Monday's backup. They want Monday's pools and settings back. But a token
// that was revoked on Tuesday must stay revoked, Wednesday's purchase must not be lost, and Thursday's lease ids must
// not be issued again. So TakeOverFrom carries over whatever a restore must not undo, in four stages that build on each
// other: the clock, the contracts and credentials, the data that depends on those, and the history.
//
// The caller must be the only user of s, and must discard s after an error.
func (s *State) TakeOverFrom(present *View, r Restoration) error {
	// Note these facts before the stages overwrite them. The backup is from another cluster if, for example, that
	// cluster was lost and this one replaces it.
	otherCluster := s.Meta.ClusterID != present.Meta.ClusterID
	backupClock := s.Now
	lastBackupLease := s.Counters.LastLease

	// Stage 1: the clock, which the later stages read.
	//
	// The date becomes Friday's. Leases don't age in between, so they keep their remaining time (rule D2). setback is
	// nil unless the backup's clock was ahead, and had to be set back (rule D5).
	setback := s.continueClock(present, r.NowMs)
	wallMs := s.Now.WallMs
	s.Actor = r.Actor

	// Stage 2: contracts and credentials.
	//
	// Keep the cluster's id and the later revisions of contracts. Merge the vendors and keys of both states, so that
	// signed documents still verify. A key that either state has revoked or retired stays so. If the present state has
	// revoked the key that signed a contract in the backup, and has no replacement contract, this fails (rule C2).
	if err := s.mergeIdentity(present, r.SigningKey); err != nil {
		return err
	}
	if otherCluster {
		// The other cluster's later ids are unknown, so skip more than it could have issued (rules I3, K6).
		s.skipIDs(wallMs - backupClock.WallMs)
	}
	// Revoked API tokens stay revoked, and suspended customers stay suspended. Only a cluster that was newly set up for
	// the restore, and has no permanent operator token, takes the backup's tokens.
	s.carryOverTokensAndCustomers(present, otherCluster)
	keepsPurchases := !otherCluster && s.HasRule(rules.RestoresKeepContracts)
	if keepsPurchases {
		s.carryOverLaterContracts(present) // Wednesday's purchase (rule C3)
	}

	// Stage 3: bring the backup's other data into line with the new date and contracts.
	//
	// Monday's data from monitored license servers is out of date, and so is its list of the nodes that may extend each
	// lease during a network partition.
	s.dropOutsideKnowledge()
	// Contracts for named users can be combined in groups. Each contract stays in the group that it has on Friday.
	s.accounts().UpdateRestoredGroups(present.ContractTable.Rows.Values())
	s.seats().MergeMeters(&present.Tables, backupClock.WallMs) // the usage since the backup must still be billed
	s.notices().GiveUpOldDeliveries()                          // don't send notifications whose retry period is over
	s.dropRestorationParts()                                   // the backup may itself contain staged parts

	// Stage 4: the history. continueTrail moves the ids and audit row numbers on to Friday's, so the steps that use
	// either must come after it.
	//
	// backupRow is the last row of this cluster's audit trail that the backup includes.
	backupRow := s.Counters.LastAuditRow
	if otherCluster {
		backupRow = 0
	}
	s.continueTrail(present)
	s.resizeFollowingPools() // automatically sized pools grow by Wednesday's purchase
	if keepsPurchases {
		pooling.CarryOverSales(s.seats(), &present.Tables) // the month that a hosted customer has paid for (rule M5)
		s.resizeFollowingPools()
	}

	s.seats().NoteForgotten(lastBackupLease, wallMs) // so that Thursday's holders learn why their leases are gone
	// Ended leases stay ended (rule K14), blocked people stay blocked (rule R7), erased names stay erased, and replaced
	// license keys stay invalid (rule I14).
	s.repeatIrreversibleChanges(present, otherCluster, backupRow)
	s.accounts().ScheduleReviews() // as after any command, reschedule the timed checks of the affected named users
	if setback != nil {
		s.base().RecordClockSetback(setback) // only now, because it takes the number of the next audit row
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
	const reusedID = false
	s.trail().RecordWrite(trail.RequestKey(r.Actor, r.RequestID), r.Actor, r.Backup.auditBody(), outcome, reusedID)
}

// continueTrail drops the backup's audit rows, and continues the numbers and the hash chain of the present audit trail.
// Retries are recognised by their rows, so all request ids are forgotten: their effects are either undone or part of
// the backup. Each id counter gets the higher of its two values, so that no id is issued twice.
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
	s.Counters.ChainBase = presentCounters.ChainHead // the hash before the state's oldest row, which is yet to come
}
