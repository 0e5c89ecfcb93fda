package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// A restore repeats the renames and erasures that have happened since the backup (rules R4, R10).

const (
	// importedRow is the audit row given to the renames and erasures of a backup whose audit trail doesn't continue.
	// They come before everything in the present trail, so they apply only to files and that cluster's older backups.
	importedRow = 1
	// maxImportedBytes limits the imported erasures for single customers.
	maxImportedBytes = 8 << 20
)

// backupRow returns the last row of the present audit trail that the backup knows of.
func (r *restoration) backupRow() uint64 {
	switch {
	case r.isOwn():
		return r.backup.Counters.LastAuditRow
	case r.HasRule(rules.RenamesLast):
		return importedRow
	}
	return 0
}

// mayLackImports reports whether the backup could be older than a rename or an erasure that the cluster has imported.
func (r *restoration) mayLackImports() bool { return r.withdrawalsLast() && !r.isOwn() }

// presentRenames returns Friday's state, in which all renames that the backup lacks come after backupRow.
func (r *restoration) presentRenames() *View {
	if !r.mayLackImports() {
		return r.present
	}
	known := lists.Set(lists.Map(r.backup.RenameTable.Values(), func(x *accounts.Rename) string {
		return store.NameKey(x.Customer, x.Hash)
	}))
	present := r.present.Fork()
	for _, x := range r.present.RenameTable.Scan {
		if x.Row == importedRow && !known[store.NameKey(x.Customer, x.Hash)] {
			record := store.Clone(x.RenameRecord)
			record.Row++
			present.accounts().SetRename(record)
		}
	}
	return present.View()
}

// erasedNames lists the names that a state knows to be erased, everywhere or for a customer, the latest first.
func (t *tables) erasedNames() (list []*fsmpb.CustomerErasure) {
	for _, x := range slices.Backward(t.ForgottenTable.Values()) {
		list = append(list, &fsmpb.CustomerErasure{Marks: x.Marks, Within: x.Within})
		list = append(list, x.ForCustomers...)
	}
	return list
}

// withoutKnown returns the erasures without the names that one of known has erased for the same customer.
func withoutKnown(erasures, known []*fsmpb.CustomerErasure) (rest []*fsmpb.CustomerErasure) {
	isKnown := map[string]bool{}
	for _, x := range known {
		for _, mark := range x.Marks {
			isKnown[store.NameKey(x.Within.GetCustomer(), string(mark))] = true
		}
	}
	for _, x := range erasures {
		marks := slices.DeleteFunc(slices.Clone(x.Marks), func(mark []byte) bool {
			return isKnown[store.NameKey(x.Within.GetCustomer(), string(mark))]
		})
		if len(marks) > 0 {
			rest = append(rest, &fsmpb.CustomerErasure{Marks: marks, Within: x.Within})
		}
	}
	return rest
}

// lackedImports returns the imported erasures that the backup lacks.
func (r *restoration) lackedImports() []*trail.Forgotten {
	imported, ok := r.present.ForgottenTable.Get(importedRow)
	if !ok || !r.mayLackImports() {
		return nil
	}
	all := append([]*fsmpb.CustomerErasure{{Marks: imported.Marks}}, imported.ForCustomers...)
	return lists.Map(withoutKnown(all, r.backup.erasedNames()), func(x *fsmpb.CustomerErasure) *trail.Forgotten {
		record := &fsmpb.ForgottenRecord{Row: importedRow, Marks: x.Marks, Within: x.Within}
		return &trail.Forgotten{ForgottenRecord: record}
	})
}

// Past is what a state knows about its own audit trail.
type Past struct {
	// Clock is the state's time.
	Clock                 base.Clock
	cluster               string
	lastRow, inheritedRow uint64
	forgotten             []*trail.Forgotten
}

// Past is small, so the view can be freed while its audit rows are still being read.
func (v *View) Past() *Past {
	return &Past{
		Clock: v.Now, cluster: v.ClusterID(), lastRow: v.Counters.LastAuditRow,
		inheritedRow: v.InheritedTrail().GetLastRow(), forgotten: v.ForgottenTable.Values(),
	}
}

// EraserForHistoryOf returns an Eraser for the audit rows that come with a backup, and the last row that belongs to the
// view's trail. It returns nil if none does, or if the rows may have names whose erasure the view can't repeat.
func (v *View) EraserForHistoryOf(backup *Past) (eraser *trail.Eraser, upTo uint64) {
	inherited := v.InheritedTrail()
	if backup.cluster == v.ClusterID() && backup.inheritedRow == inherited.GetLastRow() {
		return v.Eraser(0), v.Counters.LastAuditRow
	}
	if backup.cluster != inherited.GetCluster() || backup.lastRow < inherited.LastRow {
		return nil, 0
	}
	people := slices.Clone(backup.forgotten)
	for _, x := range store.RowsAfter(v.ForgottenTable, importedRow, v.ForgottenTable.Len()) {
		record := store.Clone(x.ForgottenRecord)
		if record.Row <= inherited.FormerLastRow { // the new cluster erased them before the restore
			record.Row += inherited.LastRow
		}
		people = append(people, &trail.Forgotten{ForgottenRecord: record})
	}
	slices.SortStableFunc(people, func(a, b *trail.Forgotten) int { return cmp.Compare(a.Row, b.Row) })
	return trail.NewEraser(people...), inherited.LastRow
}

// HasErasuresAfter reports whether a row after the given one has erased somebody from the audit trail.
func (v *View) HasErasuresAfter(row uint64) bool {
	return len(store.RowsAfter(v.ForgottenTable, max(row, importedRow), 1)) > 0
}

// repeatRenames gives the people in the backup's pools, groups and instances their present names. It removes those who
// were erased too, because a name can belong to an erased person first, and to a renamed one later.
func (r *restoration) repeatRenames() {
	if r.present.RenameTable.Len() == 0 {
		return
	}
	u := r.presentRenames().NameUpdaterSince(r.backupRow())
	u.backup, u.owners = r.backup.nameOwners(), r.present.nameOwners()

	for _, g := range r.GroupTable.Values() {
		if users := u.UpdateMembers(g.Customer, g.Name, g.Who().Users); !slices.Equal(users, g.Who().Users) {
			next := store.Clone(g.GroupRecord)
			next.Members.Users = users
			r.groups().SetGroup(next)
		}
	}

	for _, p := range r.PoolTable().Values() {
		if definition := u.UpdatePool(r.CustomerOf(p.Contract), p.Pool); definition != p.Pool {
			next := store.Edit(p)
			next.Pool = definition
			next.Revision = r.Counters.LastAuditRow + 1 // the number of the restore's audit row
			r.seats().ReplacePool(p, next)
			r.seats().SchedulePoolUpdate(seats.FollowMark{Pool: p.Name}) // it may have lost a reservation
		}
	}
	r.seats().RematchGroups(r.PoolTable().Values(), new(fsmpb.PoolChanged))

	for _, i := range r.InstanceTable.Values() {
		r.renameAccountsOf(u, i)
	}
}

func (r *restoration) renameAccountsOf(u *NameUpdater, i *accounts.Instance) {
	list := peopleList{customer: r.CustomerOf(i.Contract)}
	newNames := map[*accounts.Account]string{}
	for _, a := range slices.Collect(r.InstanceAccounts(i.Serial)) {
		switch former, ok := u.follow(list, plain.Lower(a.Name)); {
		case ok && base.IsErased(former.NewName):
			r.accounts().EraseAccount(a)
		case ok:
			newNames[a] = former.NewName
		}
	}
	r.accounts().RenameAccounts(i, newNames)
}

// repeatErasures erases from a restored backup the people who were forgotten since, or ever if it is another cluster's.
func (r *restoration) repeatErasures() {
	r.ReplaceRows(&r.ForgottenTable, r.present.ForgottenTable)
	r.ReplaceRows(&r.BackupTable, r.present.BackupTable)

	// A renamed person may have an erased name by now.
	taken := map[string]bool{}
	isLater := func(x *accounts.Rename) bool { return x.Row > r.backupRow() }
	for x := range store.RowsWhere(r.presentRenames().RenameTable, isLater) {
		for _, mark := range trail.WordMarks(r.LoginDomainOf(x.Customer).Spellings(x.NewName)) {
			taken[string(mark)] = true
		}
	}
	withoutTaken := func(x *trail.Forgotten) *trail.Forgotten {
		record := store.Clone(x.ForgottenRecord)
		record.Buyer = nil // dropErasedCustomers has done that, and the buyer may have returned since
		for i, mark := range record.Marks {
			if taken[string(mark)] {
				record.Marks[i] = nil // the others keep their positions
			}
		}
		return &trail.Forgotten{ForgottenRecord: record}
	}

	later := append(r.lackedImports(), store.RowsAfter(r.ForgottenTable, r.backupRow(), r.ForgottenTable.Len())...)
	pass := &erasurePass{State: r.State, eraser: trail.NewEraser(lists.Map(later, withoutTaken)...)}
	if pass.eraser.LastForgettingRow != 0 {
		pass.endSeats()
		pass.run()
		r.base().RunErasureAfterRow(0)
	}
}

// keepNewcomersTokens undoes what repeatErasures has done to Friday's tokens. Any with an erased name is a newcomer's.
func (r *restoration) keepNewcomersTokens() {
	if r.isAncestor() && r.HasRule(rules.RenamesLast) {
		if r.withdrawalsLast() || r.present.EarlierKeepsTokens(r.TokenTables(), false) {
			r.tokens().CopyTokensOf(r.present.TokenTables())
		}
	}
}

// keepFormerNames keeps Friday's renames. If Friday doesn't descend from Monday, as in a cluster that replaces a lost
// one, it adds Monday's renames and erasures.
func (r *restoration) keepFormerNames() {
	mondays := r.RenameTable.Values()
	r.DeleteRows(&r.RenameTable, func(*accounts.Rename) bool { return true })
	if !r.isAncestor() && r.HasRule(rules.RenamesLast) {
		r.importErasures()
		// Of several people who have given up one name, files mean the first.
		slices.SortStableFunc(mondays, func(a, b *accounts.Rename) int { return cmp.Compare(b.Row, a.Row) })
		for _, x := range mondays {
			record := store.Clone(x.RenameRecord)
			record.Row = importedRow
			r.accounts().SetRename(record)
		}
	}

	for _, x := range r.present.RenameTable.Values() {
		r.accounts().SetRename(x.RenameRecord)
	}
}

// importErasures stores one record with the names that Monday's cluster has erased.
func (r *restoration) importErasures() {
	record := &fsmpb.ForgottenRecord{Row: importedRow}
	var earlierForCustomers []*fsmpb.CustomerErasure
	if earlier, ok := r.ForgottenTable.Get(importedRow); ok {
		record.Marks, earlierForCustomers = slices.Clone(earlier.Marks), earlier.ForCustomers
	}

	mondays, size := r.backup.erasedNames(), 0
	for _, x := range slices.Concat(mondays, withoutKnown(earlierForCustomers, mondays)) {
		if x.Within == nil {
			record.Marks = append(record.Marks, x.Marks...)
			continue
		}
		size += x.SizeVT()
		if r.withdrawalsLast() && size <= maxImportedBytes {
			record.ForCustomers = append(record.ForCustomers, x)
		}
	}
	if len(record.Marks)+len(record.ForCustomers) == 0 {
		return
	}

	slices.SortFunc(record.Marks, bytes.Compare)
	record.Marks = slices.CompactFunc(record.Marks, bytes.Equal)
	r.SetRow(&r.ForgottenTable, importedRow, &trail.Forgotten{ForgottenRecord: record})
}
