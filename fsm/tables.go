package fsm

import (
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// tables holds all data of a state. seats.Tables embeds the tables of the other packages, such as contracts and
// accounts. Primary tables hold the rows that snapshots store. Indexes and counts are derived from those rows.
type tables struct {
	seats.Tables

	// sentNotices records which notifications have been created, so that none is repeated.
	sentNotices store.Table[string, *sentNotice]
	// restoration holds the parts of a backup that have been uploaded for a restore.
	restoration store.Table[uint32, *restorationPart]
}

// Each visits all tables and indexes.
func (t *tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.PrimaryTable("sentNotices", &t.sentNotices))
	visit(store.PrimaryTable("restoration", &t.restoration))
}

// eachDerived visits the data that snapshots don't hold. Restore rebuilds it, and View.Miscounted checks it.
func (t *tables) eachDerived(visit func(name string, data store.Derived)) {
	t.Each(func(x store.Named) {
		if data, ok := x.Collection.(store.Derived); ok {
			visit(x.Name, data)
		}
	})
}

// primaryTables returns the primary tables in snapshot order. Each table comes after the tables that it refers to.
func (t *tables) primaryTables() []store.Stored {
	return []store.Stored{
		store.Rows(&t.VendorTable),
		store.Rows(&t.ShelfTable),
		store.Rows(&t.ContractTable),
		store.Rows(&t.InstanceTable),
		store.Rows(&t.GroupTable),
		store.Rows(&t.PoolTable),
		store.Rows(&t.LeaseTable),
		store.Rows(&t.HoldingTable),
		store.Rows(&t.TicketTable),
		store.Rows(&t.UsageTable),
		store.Rows(&t.MeterTable),
		store.Rows(&t.PaceTable),
		store.Rows(&t.AccountTable),
		store.Rows(&t.StageTable),
		store.Rows(&t.RequestTable),
		store.Rows(&t.ContactTable),
		store.Rows(&t.EpisodeTable),
		store.Rows(&t.NoticeTable),
		store.Rows(&t.TokenTable),
		store.Rows(&t.WebhookTable),
		store.Rows(&t.DeliveryTable),
		store.Rows(&t.sentNotices),
		store.Rows(&t.DenialTable),
		store.Rows(&t.ShortageTable),
		store.Rows(&t.ShareTable),
		store.Rows(&t.RevokedTokenTable),
		store.Rows(&t.BackupTable),
		store.Rows(&t.ForgottenTable),
		store.Rows(&t.EndingTable),
		store.Rows(&t.SightingTable),
		store.Rows(&t.FormerPoolTable),
		store.Rows(&t.CustomerTable),
		store.Rows(&t.BlockTable),
		store.Rows(&t.restoration),
		store.Rows(&t.WriteTable),
	}
}
