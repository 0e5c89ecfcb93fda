package accounts

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/store"
)

// Tables holds instances and their named users. Its methods answer queries.
type Tables struct {
	*contracts.Tables
	notices *notices.Tables

	InstanceTable store.Table[uint64, *Instance]
	AccountTable  store.Table[string, *Account]
	StageTable    store.Table[string, *StagedPart]
	RequestTable  store.Table[uint64, *LicenseRequest]
	EpisodeTable  store.Table[string, *Episode]
	// BlockTable holds the people who are blocked, by BlockKey.
	BlockTable store.Table[string, *Block]
	// RenameTable holds the names that people have given up. Its keys begin with a BlockKey.
	RenameTable store.Table[string, *Rename]

	// The remaining fields are derived from the rows.

	// BlocksDue holds the scheduled blocks in time order. The names are keys of BlockTable.
	BlocksDue store.Index[base.Deadline]
	// Allocated holds the users that each contract has allocated to instances.
	Allocated store.Ordered[string, base.Quantities]
	// InstancesByContract lists the serial numbers of each contract's instances.
	InstancesByContract store.Index[store.OwnedID]
	// InstancesByName maps a contract and an instance name to the serial number.
	InstancesByName store.Ordered[string, uint64]
	// withPromises lists, by contract, the instances that were allowed to add users and haven't reported them yet.
	withPromises store.Index[store.OwnedID]
	// reviewCandidates lists, by contract, the instances that may need a review; see review.go.
	reviewCandidates store.Index[store.OwnedID]
	// reviewsDue holds the scheduled reviews in time order.
	reviewsDue store.Index[base.Deadline]
	// accountTerms is the search index for accounts; see Term.
	accountTerms store.Index[searchEntry]
	// Dormancies maps an instance to the time when its next account is due to be blocked for inactivity.
	// dormancyDue holds the same data in time order.
	Dormancies  store.Ordered[uint64, int64]
	dormancyDue store.Index[base.Deadline]
	// deletionsDue holds the removed accounts in the order of their deletion. The names are keys of AccountTable.
	deletionsDue store.Index[base.Deadline]
	// AccountCounts and ContractCounts count accounts by instance and by contract.
	AccountCounts  store.Ordered[uint64, Counts]
	ContractCounts store.Ordered[string, Counts]
	// Orphans lists the removed instances that still have account rows. Those accounts use no licenses.
	Orphans store.Ordered[uint64, bool]
	// fixedIDs finds a renamed account's key from its instance and the id by which a user directory knows it. Other
	// accounts need no entry, because their id is derived from their name.
	fixedIDs store.Ordered[string, string]
	// Stagings holds the totals of each staged list.
	Stagings store.Ordered[string, StagingTotals]
	// RequestsByContract lists the ids of each contract's license requests.
	RequestsByContract store.Index[store.OwnedID]
	// Unnotified holds the ids of the license requests whose answer still needs a notification.
	Unnotified store.Ordered[uint64, struct{}]
}

// Link points t to the other tables that this package uses.
func Link(t *Tables, notices *notices.Tables) { t.Tables, t.notices = notices.Tables, notices }

// Declare lists the tables and indexes of this package.
func (s *State) Declare(v store.Visitor) {
	v.Table("blockTable", 50, &s.BlockTable, s.loadBlock)
	v.Table("renameTable", 51, &s.RenameTable, store.Unchecked(s.SetRename))
	v.Table("instanceTable", 3, &s.InstanceTable, s.loadInstance)
	v.Table("accountTable", 20, &s.AccountTable, s.loadAccount)
	v.Table("stageTable", 21, &s.StageTable, s.loadStagedPart)
	v.Table("requestTable", 22, &s.RequestTable, s.loadLicenseRequest)
	v.Table("episodeTable", 24, &s.EpisodeTable, s.loadEpisode)
	v.Index("blocksDue", &s.BlocksDue, base.Deadline.Less)
	v.Map("allocated", &s.Allocated)
	v.Index("instancesByContract", &s.InstancesByContract, store.OwnedID.Less)
	v.Map("instancesByName", &s.InstancesByName)
	v.Index("withPromises", &s.withPromises, store.OwnedID.Less)
	v.Index("reviewCandidates", &s.reviewCandidates, store.OwnedID.Less)
	v.Index("reviewsDue", &s.reviewsDue, base.Deadline.Less)
	v.Index("accountTerms", &s.accountTerms, searchEntry.less)
	v.Map("dormancies", &s.Dormancies)
	v.Index("dormancyDue", &s.dormancyDue, base.Deadline.Less)
	v.Index("deletionsDue", &s.deletionsDue, base.Deadline.Less)
	v.Map("accountCounts", &s.AccountCounts)
	v.Map("contractCounts", &s.ContractCounts)
	v.Map("orphans", &s.Orphans)
	v.Map("fixedIDs", &s.fixedIDs)
	v.Map("stagings", &s.Stagings)
	v.Index("requestsByContract", &s.RequestsByContract, store.OwnedID.Less)
	v.Map("unnotified", &s.Unnotified)
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State { return &State{t, current} }

// contracts returns the same state as package contracts sees it, so that a command can call that package's methods.
func (s *State) contracts() *contracts.State {
	return contracts.NewState(s.ContractTables(), s.Current)
}

// notices does the same for package notices.
func (s *State) notices() *notices.State { return notices.NewState(s.Tables.notices, s.Current) }

// AccountTables returns the part of larger tables that this package has.
func (t *Tables) AccountTables() *Tables { return t }
