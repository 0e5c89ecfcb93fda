package fsm

import (
	"crypto/ed25519"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file has steps of TakeOverFrom, which decides what survives when a backup is restored. The receiver s is the
// backup's state, and present is the running cluster's state, which s is about to replace. otherCluster is true if the
// backup was taken from a different cluster.
//
// Follows reports whether a state has adopted a change of the rules. Until it has, the older behaviour applies.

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

// repeatIrreversibleChanges applies to the backup what has happened since and must not be undone: the ends of leases,
// denials, blocks of people, erasures of their names, and replacements of license keys. backupRow is the last entry of
// this cluster's audit trail that the backup includes.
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
