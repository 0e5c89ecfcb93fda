package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// This file erases the names of forgotten people from named users (accounts) and related records. Each step sets
// f.location to the owner of a record, because a name may be forgotten for one customer only. erase calls its callback
// only if the record has one of the names, and passes a copy with placeholders in their place.

// eraseInAccounts deletes the people's accounts, and erases the names from other accounts.
func (f *erasurePass) eraseInAccounts() {
	for _, account := range f.AccountTable.Rows.Values() {
		f.location = f.resolveLocation(trail.Location{Serial: account.Serial})
		switch {
		case f.belongsToOtherCustomer():
			continue
		case f.isForgotten(account.Name):
			f.deleteForgottenAccount(account)
		case account.Profile != nil || account.FixedDirectoryID != "":
			f.eraseInAccountProfile(account)
		}
	}
}

// deleteForgottenAccount deletes the account of one of the people, and frees its license.
func (f *erasurePass) deleteForgottenAccount(account *accounts.Account) {
	f.matchedRecords = append(f.matchedRecords, store.Clone(account.Proto()))
	f.accounts().DropAccount(account)
	if i, ok := f.InstanceTable.Get(account.Serial); ok {
		f.accounts().SubtractAccountCounts(i, accounts.CountsOf(account))
		f.accounts().EndEpisodeIfLicenseFree(i, account.Area) // a free license ends any series of denials
	}
}

// eraseInAccountProfile erases the names from the profile of somebody else's account, and from its FixedDirectoryID.
// Only a renamed account has a FixedDirectoryID, which encodes its former name.
func (f *erasurePass) eraseInAccountProfile(account *accounts.Account) {
	erase(f, account.Proto(), func(r *fsmpb.AccountRecord) {
		next := store.Edit(account)
		next.Profile = r.Profile
		if r.Id != account.FixedDirectoryID {
			// The former name is one of those to erase. Make up a unique id from the erasure's audit row and a running
			// number. No normal id contains a dot.
			next.FixedDirectoryID = fmt.Sprintf("%d.%d", f.eraser.LastForgettingRow, len(f.matchedRecords))
		}
		f.accounts().DropAccount(account)
		f.accounts().SetAccount(next)
	})
}

// eraseInStagedLists deletes the user lists that have one of the people, and that were uploaded but not yet applied.
func (f *erasurePass) eraseInStagedLists() {
	for _, part := range f.StageTable.Rows.Values() {
		f.location = f.resolveLocation(trail.Location{Serial: part.Serial})
		i := slices.IndexFunc(part.Accounts, func(a *fsmpb.ListedAccount) bool { return f.isForgotten(a.Name) })
		if i >= 0 {
			f.matchedRecords = append(f.matchedRecords, store.Clone(part.Accounts[i]))
			f.accounts().DropStaging(part.StagingKey())
		}
	}
}

// eraseInBlocks erases the names from the records of blocked people. The names' hashes stay, so the people stay
// blocked (rule R7).
func (f *erasurePass) eraseInBlocks() {
	for _, x := range f.BlockTable.Rows.Values() {
		f.location = &trail.Location{Customer: x.Customer}
		erase(f, x.BlockRecord, f.accounts().SetBlock)
	}
}

// eraseInInstances erases the names from the notes of instances.
func (f *erasurePass) eraseInInstances() {
	for _, x := range f.InstanceTable.Rows.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: x.Contract})
		erase(f, &fsmpb.InstanceRecord{Serial: x.Serial, Name: x.Name, Note: x.Note}, func(r *fsmpb.InstanceRecord) {
			next := store.Edit(x)
			next.Note = r.Note
			f.InstanceTable.Set(&f.Checksum, x.Serial, next)
		})
	}
}

func (f *erasurePass) eraseInRequests() {
	for _, x := range f.RequestTable.Rows.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: x.Contract})
		erase(f, x.Proto(), func(r *fsmpb.LicenseRequestRecord) {
			f.accounts().SetLicenseRequest(accounts.LicenseRequestFromProto(r))
		})
	}
}
