package fsm

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// This file restores a backup into a running cluster. The backup arrives in parts, which are staged, and is then loaded
// as a State. In TakeOverFrom and its steps, s is that state, and present is the state that it is about to replace.
//
// Follows reports whether a state has adopted a change of the rules. Until it has, the older behaviour applies.

// maxIDsPerMs is an upper bound on how many ids of one kind, such as lease ids, a cluster can issue in a millisecond.
const maxIDsPerMs = 1000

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
	s.dropOutsideKnowledge()
	s.accounts().UpdateRestoredGroups(present.ContractTable.Rows.Values())
	s.seats().MergeMeters(&present.Tables, backupClock.WallMs)
	s.notices().GiveUpOldDeliveries()
	s.dropRestorationParts() // the backup may itself contain staged parts

	// backupRow is the last row of this cluster's audit trail that the backup includes. Read it before continueTrail
	// overwrites the counter.
	backupRow := s.Counters.LastAuditRow
	if otherCluster {
		backupRow = 0
	}
	s.continueTrail(present)
	s.resizeFollowingPools()

	s.seats().NoteForgotten(lastBackupLease, wallMs) // records which lease ids the restore has lost
	s.repeatIrreversibleChanges(present, otherCluster, backupRow)
	s.accounts().ScheduleReviews()
	if setback != nil {
		s.base().RecordClockSetback(setback)
	}
	s.recordRestoration(r)
	return nil
}

// repeatIrreversibleChanges applies to the backup what has happened since and must not be undone: the ends of leases,
// denials, blocks of people, erasures of their names, and replacements of license keys.
func (s *State) repeatIrreversibleChanges(present *View, otherCluster bool, backupRow uint64) {
	if !otherCluster {
		s.seats().CatchUpWith(&present.Tables) // ends the leases that have ended since, and adds the later borrows
	}
	s.seats().KeepDenialsOf(&present.Tables)
	presentContinuesBackup := !otherCluster && present.Counters.LastAuditRow >= backupRow
	s.carryOverBlocks(present, presentContinuesBackup)
	s.repeatErasures(present, backupRow)
	s.enforceBlocks()
	allInstances := present.Instances("", 0, present.InstanceTable.Len())
	s.accounts().CarryOverKeyRevisions(allInstances)
}

// continueClock moves the backup's wall clock to the present time. If it has to set the clock back for that, it returns
// the setback for the caller to record.
func (s *State) continueClock(present *View, nowMs int64) *fsmpb.ClockSetback {
	now := max(present.Now.WallMs, nowMs)
	var setback *fsmpb.ClockSetback
	// All members must decide alike, and older versions of licet never set a backup's clock back. So do it only if none
	// of them can be a member: either state has adopted the newer rule, or the cluster's clock was set back before.
	maySetBack := s.Follows(rules.BackupsKeepTheClock) ||
		present.Follows(rules.BackupsKeepTheClock) ||
		len(present.Meta.ClockSetbacks) > 0
	backupIsAhead := s.Now.WallMs-now >= base.ClockTolerance.Milliseconds()
	if maySetBack && backupIsAhead {
		_, setback = s.setClockBack(now)
	}
	wallMs := max(s.Now.WallMs, now)
	// The time since the backup counts as a pause, during which the lease clock stands still.
	s.Now = base.Clock{WallMs: wallMs, PauseMs: s.Now.PauseMs + wallMs - s.Now.WallMs}
	return setback
}

// carryOverTokensAndCustomers carries the present API tokens and hosted customers over, as TakeOverFrom describes.
func (s *State) carryOverTokensAndCustomers(present *View, otherCluster bool) {
	tokensCopied := present.CopyTokensTo(s.tokens(), otherCluster)
	if tokensCopied && otherCluster {
		s.seats().ClearAPITokens() // the token ids in the backup's leases and tickets would name the wrong tokens
	}
	s.contracts().CarryOverCustomers(present.CustomerTable.Rows.Values())
}

// dropOutsideKnowledge drops what the backup knows about other machines, which is out of date: the home nodes
// of leases, the observations of monitored servers, and the positions in those servers' logs.
func (s *State) dropOutsideKnowledge() {
	s.seats().DropAllHomeNodes()
	s.seats().ExpireObservations(math.MaxInt64) // all observations, however recent
	s.seats().ClearLogCursors()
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

// mergeIdentity gives the restored state the present cluster's id, and merges the keys, vendors and contracts of both.
// The metadata starts as a copy of the present one, and takes the settings and a few other fields from the backup.
func (s *State) mergeIdentity(present *View, signing ed25519.PublicKey) error {
	meta := store.Edit(present.Meta)
	meta.Settings = s.Meta.Settings
	meta.Prices = s.Meta.Prices
	meta.LostLeases = s.Meta.LostLeases
	if meta.ClusterID == s.Meta.ClusterID {
		// The present audit trail continues, so its privacy settings stay too.
		meta.Settings.RetentionDays = present.Meta.Settings.RetentionDays
		meta.Settings.PseudonymDays = present.Meta.Settings.PseudonymDays
	}
	meta.Rules = max(meta.Rules, s.Meta.Rules)
	if rules.MetersHaveDetails.In(meta.Rules) {
		// The usage statistics of both states are kept, so metering began at the earlier of their two times.
		meta.PeaksRecordedSinceMs = s.seats().EarlierTime(meta.PeaksRecordedSinceMs, s.Meta.PeaksRecordedSinceMs)
		meta.SeatHoursRecordedSinceMs = s.seats().
			EarlierTime(meta.SeatHoursRecordedSinceMs, s.Meta.SeatHoursRecordedSinceMs)
	}
	var err error
	if meta.VendorKeys, err = s.mergeVendorKeys(meta.VendorKeys, s.Meta.VendorKeys); err != nil {
		return err
	}
	if err := meta.MergeSigningKeys(s.Meta, signing); err != nil {
		return err
	}
	s.SetMetaAndRules(meta)
	if err := s.mergeVendors(present); err != nil {
		return err
	}
	return s.mergeContracts(present)
}

// mergeContracts verifies the backup's contracts against the vendor keys now in force, and keeps later revisions from
// the present state. If a contract's signing key is unknown, or revoked in the present state, the present state must
// have a replacement for the contract. Otherwise a backup could bypass a revocation (rule C2).
func (s *State) mergeContracts(present *View) error {
	for _, fromBackup := range slices.Clone(s.ContractTable.Rows.Values()) {
		fromBackup = s.dropUnverifiedPending(fromBackup)
		if err := s.mergeContract(fromBackup, present); err != nil {
			return err
		}
	}
	return nil
}

// dropUnverifiedPending drops a contract's pending revisions unless a key in force signed them.
func (s *State) dropUnverifiedPending(c *contracts.Contract) *contracts.Contract {
	return s.contracts().FilterPending(c, func(pending *contracts.Contract) bool {
		return s.verifyAgain(pending) == nil && !s.SignerRevoked(pending)
	})
}

// mergeContract does the work of mergeContracts for one contract of the backup.
func (s *State) mergeContract(fromBackup *contracts.Contract, present *View) error {
	if fromBackup.SharedResources != nil { // such a contract has no signature
		return nil
	}
	signatureErr := s.verifyAgain(fromBackup)
	fromPresent, inPresent := present.ContractOrShelved(fromBackup.Key()) // a removed vendor's contracts are shelved
	if signatureErr == nil && !s.SignerRevoked(fromBackup) {
		if inPresent && s.supersedes(fromPresent, fromBackup) {
			// Keep the later revision, so that a backup can't bring back grants that the vendor has reduced.
			s.carryOverContract(fromBackup, fromPresent)
		}
		return nil
	}
	// The signature is invalid, or its key was revoked.
	hasReplacement := inPresent && fromPresent.Doc.Revision >= fromBackup.Doc.Revision
	if hasReplacement {
		if fromPresent.Document != fromBackup.Document {
			s.carryOverContract(fromBackup, fromPresent)
		}
		return nil
	}
	if signatureErr != nil {
		return fmt.Errorf("contract %s is not signed by a vendor of this cluster: %w", fromBackup.Key(), signatureErr)
	}
	if s.Follows(rules.BackupsBringRevokedContracts) && !present.SignerRevoked(fromBackup) {
		// Accept the contract. Only the backup has revoked the key, so the contract stayed in force there after the
		// revocation. Otherwise one vendor's lost key would prevent restoring all other vendors into a new cluster.
		return nil
	}
	return fmt.Errorf("contract %s is signed by vendor key %s, which was revoked: "+
		"ask the vendor to sign it with an active key, and apply that contract first",
		fromBackup.Key(), fromBackup.Signer)
}

// supersedes reports whether fromPresent has a revision that fromBackup lacks, and is signed by a key in force.
func (s *State) supersedes(fromPresent, fromBackup *contracts.Contract) bool {
	// The higher top revision wins. If both have the same, the contract that has skipped fewer revisions wins.
	order := cmp.Or(
		cmp.Compare(s.HighestRevisionNumber(fromPresent), s.HighestRevisionNumber(fromBackup)),
		cmp.Compare(fromBackup.MissingRevisionCount(), fromPresent.MissingRevisionCount()))
	return order > 0 && !s.SignerRevoked(fromPresent)
}

// carryOverContract puts a contract of the present state in place of the backup's, which may be nil.
func (s *State) carryOverContract(fromBackup, fromPresent *contracts.Contract) {
	s.replaceContract(fromBackup, store.Edit(fromPresent))
	s.contracts().SetBacklog(fromPresent.Key(), fromPresent.Backlog)
}

// carryOverLaterContracts keeps the contracts that the backup lacks. Otherwise a restore would lose purchases, and let
// trials and refunded orders be loaded again.
func (s *State) carryOverLaterContracts(present *View) {
	for _, c := range present.contractsIncludingShelved() {
		if _, known := s.ContractOrShelved(c.Key()); !known && c.SharedResources == nil {
			s.carryOverContract(nil, c)
		}
	}
}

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

// PrepareRecovery prepares the state of a node that continues without the other nodes. It skips the ids
// that they may have issued in the meantime. nowMs is the current time, in Unix milliseconds.
func (s *State) PrepareRecovery(nowMs int64) {
	lastLease := s.Counters.LastLease
	s.skipIDs(nowMs - s.Now.WallMs)
	s.seats().NoteForgotten(lastLease, nowMs) // records which lease ids may have been lost
	if s.Follows(rules.HoldersLearnOfRestores) {
		// A lease's home node has to confirm that the lease has ended, and the lost nodes never will (rule S5).
		s.seats().DropAllHomeNodes()
	}
}
