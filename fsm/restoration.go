package fsm

import (
	"bytes"
	"cmp"
	"compress/flate"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A backup is too large for one log entry. To restore it into a running cluster, the leader compresses it and sends it
// through the log in parts. The state keeps (stages) the parts until a CompleteRestoration command loads them as a
// State. In TakeOverFrom and its steps, s is that state, and present is the state that it is about to replace.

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
	backup := s.View()

	// Stage 1: the clock. The date becomes Friday's.
	setback := s.continueClock(present, r.NowMs)
	s.Actor = r.Actor

	// Stage 2: contracts and credentials.
	if err := s.mergeIdentity(present, r.SigningKey); err != nil {
		return err
	}
	if otherCluster {
		// The other cluster's later ids are unknown, so skip more than it could have issued (rules I3, K6).
		s.skipIDs(s.Now.WallMs - backup.Now.WallMs)
	}
	// Revoked API tokens stay revoked, and suspended customers stay suspended.
	if tokensCopied := present.CopyTokensTo(s.tokens(), otherCluster); tokensCopied && otherCluster {
		s.seats().ClearAPITokens() // the token ids in the backup's leases and tickets would name the wrong tokens
	}
	s.contracts().CarryOverCustomers(present.CustomerTable.Rows.Values())
	keepsPurchases := !otherCluster && s.HasRule(rules.RestoresKeepContracts)
	if keepsPurchases {
		s.carryOverLaterContracts(present) // Wednesday's purchase (rule C3)
	}

	// Stage 3: bring the backup's other data into line with the new date and contracts.
	// Monday's home nodes, and its data from monitored license servers, are out of date.
	s.seats().DropAllHomeNodes()
	s.seats().ExpireObservations(math.MaxInt64) // all observations, however recent
	s.seats().ClearLogCursors()
	// Contracts for named users can be combined in groups. Each contract stays in the group that it has on Friday.
	s.accounts().UpdateRestoredGroups(present.ContractTable.Rows.Values())
	s.seats().MergeMeters(&present.Tables, backup.Now.WallMs) // the usage since the backup must still be billed
	s.notices().GiveUpOldDeliveries()                         // don't send notifications whose retry period is over
	s.dropRestorationParts()                                  // the backup may itself contain staged parts

	// Stage 4: the history. continueTrail moves the ids and audit row numbers on to Friday's, so the steps that use
	// either must come after it.
	backupRow := s.Counters.LastAuditRow // the last row of this cluster's audit trail that the backup includes
	if otherCluster {
		backupRow = 0
	}
	s.continueTrail(present)
	s.applyLoginDomain("")
	if keepsPurchases {
		pooling.KeepSales(s.seats(), &present.Tables)
	}
	s.resizeFollowingPools() // automatically sized pools grow by Wednesday's purchase
	if keepsPurchases {
		pooling.CarryOverSales(s.seats(), &present.Tables) // the month that a hosted customer has paid for (rule M5)
		s.resizeFollowingPools()
	}

	if s.HasRule(rules.RestoresKeepLeases) {
		s.LastIndex = max(r.Index, present.LastIndex) // home nodes confirm a withdrawal by its index (rule S4)
	}
	s.repeatIrreversibleChanges(present, backup, backupRow)
	s.accounts().ScheduleReviews() // as after any command, reschedule the timed checks of the affected named users
	if setback != nil {
		s.base().RecordClockSetback(setback) // only now, because it takes the number of the next audit row
	}
	s.LastIndex, s.LastTerm = r.Index, r.Term
	s.PositionInEntry = 0
	s.RecountIndex = r.Index // loading the backup has rebuilt all counts and indexes
	outcome := &fsmpb.Outcome{Index: r.Index, Term: r.Term}
	s.trail().RecordWrite(trail.RequestKey(r.Actor, r.RequestID), r.Actor, r.Backup.auditBody(), outcome, false)
	return nil
}

// continueTrail drops the backup's audit rows, and continues the numbers and the hash chain of the present audit trail.
// Retries are recognised by their rows, so all request ids are forgotten: their effects are either undone or part of
// the backup. Each id counter gets the higher of its two values, so that no id is issued twice.
func (s *State) continueTrail(present *View) {
	for _, w := range s.WriteTable.Rows.Values() {
		s.trail().DropWrite(w)
	}
	otherCounters := present.Counters.IDCounters() // in the same order as those of s
	for i, n := range s.Counters.IDCounters() {
		*n = max(*n, *otherCounters[i])
	}
	s.Counters.LastAuditRow = present.Counters.LastAuditRow
	s.Counters.ChainHead = present.Counters.ChainHead
	s.Counters.ChainBase = present.Counters.ChainHead // the hash before the state's oldest row, which is yet to come
}

// PrepareRecovery prepares the state of a node that continues without the other nodes. It skips the ids
// that they may have issued in the meantime. nowMs is the current time, in Unix milliseconds.
func (s *State) PrepareRecovery(nowMs int64) {
	lastLease := s.Counters.LastLease
	s.skipIDs(nowMs - s.Now.WallMs)
	s.seats().NoteForgotten(lastLease, nowMs) // records which lease ids may have been lost
	if s.HasRule(rules.RestoresKeepLeases) {
		s.seats().ForgetExtendedLeases()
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

// mergeIdentity keeps Friday's cluster id, and merges the keys, vendors and contracts of both states, so that signed
// documents still verify. A key that either state has revoked or retired stays so. currentKey, which may be nil,
// selects the merged key with which the cluster will sign.
func (s *State) mergeIdentity(present *View, currentKey ed25519.PublicKey) error {
	// merged starts as Friday's metadata. s.Meta remains Monday's until SetMetaAndRules.
	merged := store.Edit(present.Meta)
	merged.Settings = s.Meta.Settings
	merged.Prices = s.Meta.Prices
	merged.LostLeases = s.Meta.LostLeases // the lease ids that earlier restores have lost
	if merged.ClusterID == s.Meta.ClusterID {
		// The present audit trail continues, so its privacy settings stay too.
		merged.Settings.RetentionDays = present.Meta.Settings.RetentionDays
		merged.Settings.PseudonymDays = present.Meta.Settings.PseudonymDays
	}
	if merged.ClusterID == s.Meta.ClusterID && present.Counters.LastAuditRow >= s.Counters.LastAuditRow {
		// The present blocks, tokens and leases stay, and so must the meaning of their names.
		merged.Settings.LoginDomain = present.Meta.Settings.LoginDomain
	}
	merged.Rules = max(merged.Rules, s.Meta.Rules)
	if rules.MetersHaveDetails.In(merged.Rules) {
		// The usage statistics of both states are kept, so metering began at the earlier of their two times.
		earlier := func(a, b int64) int64 { return min(cmp.Or(a, s.Now.WallMs), cmp.Or(b, s.Now.WallMs)) }
		merged.PeaksRecordedSinceMs = earlier(merged.PeaksRecordedSinceMs, s.Meta.PeaksRecordedSinceMs)
		merged.SeatHoursRecordedSinceMs = earlier(merged.SeatHoursRecordedSinceMs, s.Meta.SeatHoursRecordedSinceMs)
	}
	var err error
	if merged.VendorKeys, err = s.mergeVendorKeys(merged.VendorKeys, s.Meta.VendorKeys); err != nil {
		return err
	}
	if err := merged.MergeSigningKeys(s.Meta, currentKey); err != nil {
		return err
	}
	s.SetMetaAndRules(merged)
	if err := s.mergeVendors(present); err != nil {
		return err
	}
	return s.mergeContracts(present)
}

// repeatIrreversibleChanges applies to the backup what has happened since and must not be undone: grants and ends of
// leases (rule K14), denials, blocks of people (rule R7), erasures of their names, and replacements of license keys
// (rule I14). backup is s as it was written.
func (s *State) repeatIrreversibleChanges(present, backup *View, backupRow uint64) {
	otherCluster := backup.Meta.ClusterID != present.Meta.ClusterID
	keepsLeases := !otherCluster && s.HasRule(rules.RestoresKeepLeases)
	if !keepsLeases {
		s.seats().NoteForgotten(backup.Counters.LastLease, s.Now.WallMs)
		if !otherCluster {
			s.seats().CatchUpWith(&present.Tables)
		} else if s.HasRule(rules.RestoresKeepLeases) {
			s.seats().ForgetLeasesOf(&present.Tables)
		}
		s.seats().KeepDenialsOf(&present.Tables)
	}
	// If Friday's state descends from Monday's, a block that only the backup has was lifted since, and is dropped.
	// Otherwise the blocks of both states apply.
	presentContinuesBackup := !otherCluster && present.Counters.LastAuditRow >= backupRow
	s.carryOverBlocks(present, presentContinuesBackup)
	s.repeatErasures(present, backupRow)
	if keepsLeases {
		// This follows the erasures, which would end the lease of somebody who has returned since theirs.
		s.seats().KeepSeatsOf(present.Fork().seats(), &backup.Tables)
		s.seats().KeepDenialsOf(&present.Tables)
	}
	if !otherCluster && s.HasRule(rules.RestoresKeepInstances) {
		s.accounts().KeepLaterInstances(present.Fork().accounts().Tables, backup.Counters.LastSerial)
	}
	s.enforceBlocks()
	s.accounts().CarryOverKeyRevisions(present.Instances("", 0, present.InstanceTable.Len()))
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
func (x *restorationPart) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindRestorationPart, x.RestorationPartRecord
}

func (s *State) setRestorationPart(r *fsmpb.RestorationPartRecord) {
	s.restoration.Set(&s.Checksum, r.Part, &restorationPart{RestorationPartRecord: r})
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
	store.DeleteRows(&s.Checksum, s.restoration, func(*restorationPart) bool { return true })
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
