package fsm

import (
	"crypto/ed25519"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Suppose that on Friday an operator restores Monday's backup. They want Monday's pools and settings back, but an API
// token that was revoked on Tuesday must stay revoked. The functions in this file carry such facts over. TakeOverFrom
// calls them in the order in which they appear here.
//
//	s             Monday's state, which is edited and then replaces Friday's
//	present       Friday's state, which is only read
//	otherCluster  true if the backup was taken from a different cluster
//
// HasRule reports whether a state has adopted a change of the rules. Until it has, the older behaviour applies.

// continueClock moves the backup's wall clock to the present time. If it has to set the clock back for that, it returns
// the setback for the caller to record.
func (s *State) continueClock(present *View, nowMs int64) *fsmpb.ClockSetback {
	now := max(present.Now.WallMs, nowMs)
	var setback *fsmpb.ClockSetback
	// All members must decide alike, and older versions of licet never set a backup's clock back. So do it only if none
	// of them can be a member: either state has adopted the newer rule, or the cluster's clock was set back before.
	maySetBack := s.HasRule(rules.BackupsKeepTheClock) ||
		present.HasRule(rules.BackupsKeepTheClock) ||
		len(present.Meta.ClockSetbacks) > 0
	backupIsAhead := s.Now.WallMs-now >= base.ClockTolerance.Milliseconds()
	if maySetBack && backupIsAhead {
		_, setback = s.setClockBack(now)
	}
	wallMs := max(s.Now.WallMs, now)
	// Leases expire by the wall time minus PauseMs. The four days count as a pause, so leases keep their remaining
	// time.
	s.Now = base.Clock{WallMs: wallMs, PauseMs: s.Now.PauseMs + wallMs - s.Now.WallMs}
	return setback
}

// mergeIdentity keeps Friday's cluster id, and merges the keys, vendors and contracts of both states, so that signed
// documents still verify. currentKey, which may be nil, selects the merged key with which the cluster will sign.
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
	merged.Rules = max(merged.Rules, s.Meta.Rules)
	if rules.MetersHaveDetails.In(merged.Rules) {
		// The usage statistics of both states are kept, so metering began at the earlier of their two times.
		merged.PeaksRecordedSinceMs = s.seats().EarlierTime(merged.PeaksRecordedSinceMs, s.Meta.PeaksRecordedSinceMs)
		merged.SeatHoursRecordedSinceMs = s.seats().
			EarlierTime(merged.SeatHoursRecordedSinceMs, s.Meta.SeatHoursRecordedSinceMs)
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

// carryOverTokensAndCustomers keeps Friday's API tokens and customer records, so that revocations and suspensions last.
// Only a cluster that was newly set up for the restore takes the backup's tokens, so applications need no new ones.
func (s *State) carryOverTokensAndCustomers(present *View, otherCluster bool) {
	tokensCopied := present.CopyTokensTo(s.tokens(), otherCluster)
	if tokensCopied && otherCluster {
		s.seats().ClearAPITokens() // the token ids in the backup's leases and tickets would name the wrong tokens
	}
	s.contracts().CarryOverCustomers(present.CustomerTable.Rows.Values())
}

// dropOutsideKnowledge drops Monday's outdated data about other machines: which nodes may extend each lease during a
// network partition (its home nodes), the status of the license servers that licet monitors, and how far it had read
// their logs.
func (s *State) dropOutsideKnowledge() {
	s.seats().DropAllHomeNodes()
	s.seats().ExpireObservations(math.MaxInt64) // all observations, however recent
	s.seats().ClearLogCursors()
}

// repeatIrreversibleChanges applies to the backup what has happened since and must not be undone: the ends of leases,
// denials, blocks of people, erasures of their names, and replacements of license keys. backupRow is the last entry of
// this cluster's audit trail that the backup includes.
func (s *State) repeatIrreversibleChanges(present *View, otherCluster bool, backupRow uint64) {
	if !otherCluster {
		s.seats().CatchUpWith(&present.Tables) // ends the leases that have ended since, and adds the later borrows
	}
	s.seats().KeepDenialsOf(&present.Tables)
	// If Friday's state descends from Monday's, a block that only the backup has was lifted since, and is dropped.
	// Otherwise the blocks of both states apply.
	presentContinuesBackup := !otherCluster && present.Counters.LastAuditRow >= backupRow
	s.carryOverBlocks(present, presentContinuesBackup)
	s.repeatErasures(present, backupRow)
	s.enforceBlocks()
	allInstances := present.Instances("", 0, present.InstanceTable.Len())
	s.accounts().CarryOverKeyRevisions(allInstances)
}
