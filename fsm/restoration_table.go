package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Suppose that on Friday an operator restores Monday's backup. They want Monday's pools and settings back. But a token
// that was revoked on Tuesday must stay revoked, Wednesday's purchase must not be lost, and Thursday's lease ids must
// not be issued again. So a restore starts from Monday's tables, and carries over whatever it must not undo. Rule B1
// says what that is: a restore undoes changes to the rules, but lets nobody back in who was shut out.

// restoration is a restore in progress. Its State begins as the backup, and becomes the successor of present.
type restoration struct {
	*State
	params Restoration
	// present is Friday's state, and backup is Monday's as it was written, but for the customers erased since.
	present, backup *View
}

// tableRule says what a restore does with some tables. Each function is the rule's step in one stage, and may be nil.
// The stages run in the order of the fields, and the steps of a stage in the order of the rules. Logs must keep their
// meaning, so a change of either order needs a revision of the rules.
type tableRule struct {
	// tables has the names that the method Each gives them.
	tables string
	// merge settles the keys, contracts and credentials, and the revision of the rules that later steps follow.
	merge func() error
	// adjust brings Monday's rows into line with those, and with Friday's date.
	adjust func()
	// repeat takes away again what has ended since Monday.
	repeat func()
	// carryOver adds what has begun since. It follows the erasures, which would hit somebody who has returned.
	carryOver func()
	// finish sees the rows of both days.
	finish func()
}

// tableRules lists every table once. Blocks, renames and erasures reach into all tables, as their commands do.
func (r *restoration) tableRules() []tableRule {
	return []tableRule{
		// As in the backup.
		{tables: "siteQuotaTable formerPoolTable usageTable"},
		{tables: "stageTable requestTable episodeTable"},
		{tables: "noticeTable sentNotices"},

		// Merged, so that nothing revoked comes back, no purchase is lost, and no id is issued twice.
		{tables: "meta", merge: r.mergeMeta},
		{tables: "vendorTable shelfTable", merge: r.mergeVendors},
		{tables: "contractTable", merge: r.mergeContracts, adjust: r.carryOverLaterContracts},
		{tables: "counters", merge: r.skipForeignIDs},
		{
			tables: "tokenTable revokedTokenTable",
			merge:  r.keepTokens, carryOver: r.keepNewcomersTokens, finish: r.revokeTokensOfRemovedInstances,
		},
		{tables: "signOutTable", carryOver: func() { r.present.CopySignOutsTo(r.tokens()) }},
		{tables: "customerTable", merge: r.keepCustomers, finish: r.repeatRemovals},

		// As in the backup, except for what a directory has said since. The tickets depend on that.
		{tables: "groupTable", carryOver: r.keepSyncedGroups},

		// As on Friday, if the backup is the cluster's own.
		{
			tables: "leaseTable holdingTable endingTable ticketTable cancellationTable paceTable " +
				"demandTable restTable denialTable shortageTable",
			adjust: r.seats().DropAllHomeNodes, repeat: r.forgetLaterSeats, carryOver: r.keepSeats,
		},
		// This comes after keepSeats, which moves the lease clock.
		{tables: "useCounts useDays reservations useRequests", finish: r.keepUses},
		{tables: "contactTable", carryOver: r.keepContacts},
		{tables: "blockTable", repeat: r.carryOverBlocks, finish: r.enforceBlocks},
		{tables: "renameTable", repeat: r.repeatRenames, carryOver: r.keepFormerNames},
		{tables: "forgottenTable backupTable", repeat: r.repeatErasures},

		// As in the backup, but brought up to date.
		{tables: "observationTable", adjust: r.expireObservations},
		{
			tables: "instanceTable accountTable",
			adjust: r.regroupInstances, repeat: r.removeInstancesAgain, carryOver: r.keepUsers,
			finish: r.finishInstances,
		},
		{tables: "webhookTable", adjust: r.keepWithheldURLs},
		{tables: "meterTable", adjust: func() { r.usage().MergeMeters(r.present.UsageTables(), r.backup.Now.WallMs) }},
		{tables: "applied", carryOver: r.keepSequences},
		{tables: "deliveryTable", adjust: r.notices().GiveUpOldDeliveries},

		// Emptied.
		{tables: "restoration", adjust: r.dropRestorationParts},
		{tables: "writeTable", adjust: r.continueTrail},

		// As in the backup, plus later purchases and exclusions. These need the ids and row numbers that continueTrail
		// has set.
		{tables: "poolTable", adjust: r.updatePools, carryOver: r.keepExclusions, finish: r.keepPoolChanges},
	}
}

func (r *restoration) applyTableRules() error {
	var stages [4][]func()
	for _, rule := range r.tableRules() {
		if rule.merge != nil {
			if err := rule.merge(); err != nil {
				return err
			}
		}
		for i, step := range []func(){rule.adjust, rule.repeat, rule.carryOver, rule.finish} {
			if step != nil {
				stages[i] = append(stages[i], step)
			}
		}
	}

	for _, step := range slices.Concat(stages[:]...) {
		step()
	}
	return nil
}

// isOwn reports whether this cluster wrote the backup. It didn't if, for example, it replaces a cluster that was lost.
func (r *restoration) isOwn() bool { return r.backup.Meta.ClusterID == r.present.Meta.ClusterID }

// keeps reports whether the cluster has written the backup or restored it before, and a rule applies by which such a
// restore keeps something.
func (r *restoration) keeps(rule rules.Change) bool {
	return (r.isOwn() || r.isAncestor()) && r.HasRule(rule)
}

// withdrawalsLast reports whether rules.WithdrawalsOutlastRestores applies, even before mergeMeta has run.
func (r *restoration) withdrawalsLast() bool {
	return r.present.HasRule(rules.WithdrawalsOutlastRestores) || r.backup.HasRule(rules.WithdrawalsOutlastRestores)
}

// isAncestor reports whether Friday's state descends from Monday's. After a recovery, a backup can be the newer one.
func (r *restoration) isAncestor() bool {
	if r.withdrawalsLast() {
		return r.present.DescendsFrom(r.backup.BaseTables())
	}
	return r.isOwn() && r.present.Counters.LastAuditRow >= r.backup.Counters.LastAuditRow
}

// mergeMeta keeps Friday's cluster id, and merges the keys of both states, so that signed documents still verify. A key
// that either state has revoked or retired stays so.
func (r *restoration) mergeMeta() (err error) {
	monday, friday := r.Meta, r.present.Meta
	merged := store.Edit(friday)
	merged.Settings = monday.Settings
	merged.Prices, merged.FormerValues = monday.Prices, monday.FormerValues
	merged.LostLeases = monday.LostLeases // the lease ids that earlier restores have lost
	if r.isOwn() || r.isAncestor() {
		// The present audit trail continues, so its privacy settings stay too.
		merged.Settings.RetentionDays = friday.Settings.RetentionDays
		merged.Settings.PseudonymDays = friday.Settings.PseudonymDays
	}
	if r.isAncestor() {
		// The present blocks, tokens and leases stay, and so must the meaning of their names.
		merged.Settings.LoginDomain = friday.Settings.LoginDomain
	} else if r.withdrawalsLast() {
		merged.Lineage = r.present.LineageAfterRestoring(r.backup.BaseTables())
	}

	merged.Rules = max(friday.Rules, monday.Rules)
	if r.isAncestor() && rules.BillsKeepTheirTerms.In(merged.Rules) {
		merged.KeepTermsUntil(r.Now.WallMs, friday) // the week's charges stay as they were
	}
	if rules.MetersHaveDetails.In(merged.Rules) {
		// The usage statistics of both states are kept, so metering began at the earlier of their two times.
		earlier := func(a, b int64) int64 { return min(cmp.Or(a, r.Now.WallMs), cmp.Or(b, r.Now.WallMs)) }
		merged.PeaksRecordedSinceMs = earlier(friday.PeaksRecordedSinceMs, monday.PeaksRecordedSinceMs)
		merged.SeatHoursRecordedSinceMs = earlier(friday.SeatHoursRecordedSinceMs, monday.SeatHoursRecordedSinceMs)
	}

	if merged.VendorKeys, err = r.mergeVendorKeys(friday.VendorKeys, monday.VendorKeys); err != nil {
		return err
	}
	if err := merged.MergeSigningKeys(monday, r.params.SigningKey); err != nil {
		return err
	}
	r.SetMetaAndRules(merged)
	return nil
}

// skipForeignIDs skips more ids than another cluster could have issued since its backup (rules I3, K6).
func (r *restoration) skipForeignIDs() error {
	if !r.isOwn() {
		r.skipIDs(r.Now.WallMs - r.backup.Now.WallMs)
	}
	return nil
}

func (r *restoration) keepCustomers() error {
	r.contracts().CarryOverCustomers(r.present.CustomerTable.Values(), r.withdrawalsLast() && !r.isAncestor())
	r.repeatMerges()
	return nil
}

// forgetLaterSeats applies if keepSeats doesn't. The backup's leases stay, and later ones are forgotten (rule K14).
func (r *restoration) forgetLaterSeats() {
	if r.HasRule(rules.RestoresKeepLeases) {
		r.LastIndex = max(r.params.Index, r.present.LastIndex) // it confirms a withdrawal to home nodes (rule S4)
	}
	if r.keeps(rules.RestoresKeepLeases) {
		return
	}

	r.seats().NoteForgotten(r.backup.Counters.LastLease, r.Now.WallMs)
	if r.isOwn() {
		r.seats().CatchUpWith(&r.present.Tables)
	} else if r.HasRule(rules.RestoresKeepLeases) {
		r.leases().ForgetLeasesOf(r.present.LeaseTables())
	}
	r.usage().KeepDenialsOf(r.present.UsageTables())
}

func (r *restoration) keepSeats() {
	if r.keeps(rules.RestoresKeepLeases) {
		r.seats().KeepSeatsOf(r.present.Fork().seats(), &r.backup.Tables)
		r.usage().KeepDenialsOf(r.present.UsageTables())
	}
}

func (r *restoration) expireObservations() {
	r.seats().ExpireObservations(math.MaxInt64) // however recent they are
	r.pools().ClearLogCursors()
}

func (r *restoration) regroupInstances() {
	r.accounts().UpdateRestoredGroups(r.present.ContractTable.Values())
}

// keepWithheldURLs keeps the present webhooks whose URLs the backup lacks, because an auditor has downloaded it.
func (r *restoration) keepWithheldURLs() {
	for _, w := range r.WebhookTable.Values() {
		if current, exists := r.present.WebhookTable.Get(w.Name); exists && w.HasWithheldURL() && r.withdrawalsLast() {
			r.SetRow(&r.WebhookTable, w.Name, store.Edit(current))
		}
	}
}

// finishInstances keeps replaced license keys revoked (rule I14), and schedules reviews as after any command.
func (r *restoration) finishInstances() {
	r.accounts().CarryOverKeyRevisions(r.present.Instances("", 0, r.present.InstanceTable.Len()))
	r.accounts().ScheduleReviews()
}

// continueTrail drops the backup's audit rows, and continues the numbers and the hash chain of the present audit trail,
// or in a rebuild of the backup's. Retries are recognised by their rows, so all request ids are forgotten: their
// effects are either undone or part of the backup. Each id counter gets the higher of its two values, so that no id is
// issued twice.
func (r *restoration) continueTrail() {
	r.trail().DropAllWrites()

	friday := r.present.Counters
	for i, n := range r.Counters.IDCounters() {
		*n = max(*n, *friday.IDCounters()[i])
	}
	continued := friday
	if r.inheritsTrail() {
		continued = r.backup.Counters
		m := store.Edit(r.Meta)
		m.ClockSetbacks = r.backup.Meta.ClockSetbacks // they correct the times of its rows
		m.Lineage = store.Clone(m.Lineage)
		m.Lineage.Inherited = &fsmpb.InheritedTrail{
			Cluster: r.backup.Meta.ClusterID, LastRow: continued.LastAuditRow, FormerLastRow: friday.LastAuditRow,
		}
		r.base().SetMeta(m)
	}
	r.Counters.LastAuditRow = continued.LastAuditRow
	r.Counters.ChainHead = continued.ChainHead
	r.Counters.ChainBase = continued.ChainHead // the hash before the state's oldest row, which is yet to come
}

// MaxRebuildMs is for how long after its creation a cluster can continue another cluster's audit trail.
const MaxRebuildMs = 7 * base.DayMs

// inheritsTrail reports whether the restore is a rebuild, which continues the backup's audit trail (rule B7). Row
// numbers never go back, and no restore takes an established cluster's trail away.
func (r *restoration) inheritsTrail() bool {
	present := r.present
	isNew := r.Now.WallMs-present.Meta.PeaksRecordedSinceMs <= MaxRebuildMs && present.InheritedTrail() == nil
	return present.HasRule(rules.RebuildsContinueTheTrail) && isNew && !r.isOwn() && !r.isAncestor() &&
		present.Counters.LastAuditRow < r.backup.Counters.LastAuditRow
}

// updatePools grows the following pools by Wednesday's purchase, and keeps what hosted customers have paid (rule M5).
func (r *restoration) updatePools() {
	r.applyLoginDomain("")
	if r.keeps(rules.RestoresKeepContracts) {
		pooling.KeepSales(r.seats(), &r.present.Tables)
		r.resizeFollowingPools()
		pooling.CarryOverSales(r.seats(), &r.present.Tables)
	}
	r.resizeFollowingPools()
}

// keepPoolChanges makes the restore the latest change of the pools' contracts, so that past bills stay (rule C12).
func (r *restoration) keepPoolChanges() {
	if !r.keeps(rules.BillsKeepTheirTerms) {
		return
	}
	for _, c := range r.present.ContractsIncludingShelved() {
		r.contracts().KeepPoolChangesOf(c)
	}
	contractsOf := func(t *tables, name string) []string {
		if p := t.PoolDefinition(name); p != nil {
			return p.Contracts()
		}
		return nil
	}
	for _, name := range lists.SortedSet(slices.Concat(r.present.PoolTable().Rows.Keys(), r.PoolTable().Rows.Keys())) {
		r.contracts().NotePoolChange(name, contractsOf(&r.present.tables, name), contractsOf(&r.tables, name))
	}
}
