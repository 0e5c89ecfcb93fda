package fsmtest

import (
	"fmt"
	"strings"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// Each function whose name ends in Body builds a command, and its comment says what that command does. An account is a
// named user of an instance, which serial identifies. An area is a class of such users.

// AccountBody creates an account in the instance with the given serial number.
func AccountBody(serial uint64, name, area string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CreateAccount{CreateAccount: &fsmpb.CreateAccount{
		Serial: serial, Name: name, Area: area,
	}}}
}

// BlockedAccountBody creates a blocked account.
func BlockedAccountBody(serial uint64, name, area string) *fsmpb.Body {
	body := AccountBody(serial, name, area)
	body.GetCreateAccount().Blocked = true
	return body
}

// BlockedPrimaryAccountBody creates a blocked account in the primary area.
func BlockedPrimaryAccountBody(serial uint64, name string) *fsmpb.Body {
	return BlockedAccountBody(serial, name, "primary")
}

// ProvisionBody creates an account in the primary area, as an identity provider does through SCIM.
func ProvisionBody(serial uint64, name string) *fsmpb.Body {
	body := AccountBody(serial, name, "primary")
	body.GetCreateAccount().ScimArea = "primary"
	return body
}

// BlockBody blocks an account.
func BlockBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_BlockAccount{BlockAccount: &fsmpb.BlockAccount{Serial: serial, Name: name}}}
}

// UnblockBody unblocks an account.
func UnblockBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_UnblockAccount{UnblockAccount: &fsmpb.UnblockAccount{
		Serial: serial, Name: name,
	}}}
}

// ProfileBody replaces the profile of an account.
func ProfileBody(serial uint64, name string, p *fsmpb.Profile) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutProfile{PutProfile: &fsmpb.PutProfile{
		Serial: serial, Name: name, Profile: p,
	}}}
}

// DeleteBody deletes an account.
func DeleteBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeleteAccount{DeleteAccount: &fsmpb.DeleteAccount{Serial: serial, Name: name}}}
}

// RenameBody renames an account, or merges it into another.
func RenameBody(serial uint64, name, newName string, merge bool) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_RenameAccount{
			RenameAccount: &fsmpb.RenameAccount{Serial: serial, Name: name, NewName: newName, Merge: merge},
		},
	}
}

// LoginBody records a user's login.
func LoginBody(serial uint64, name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_NoteLogin{NoteLogin: &fsmpb.NoteLogin{Serial: serial, Name: name}}}
}

// DormantBody blocks the accounts without a login in the given number of days.
func DormantBody(serial uint64, days uint32) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_BlockDormant{BlockDormant: &fsmpb.BlockDormant{Serial: serial, Days: days}}}
}

// ImportBody imports a list of accounts.
func ImportBody(serial uint64, list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ImportAccounts{ImportAccounts: &fsmpb.ImportAccounts{
		Serial: serial, Accounts: list,
	}}}
}

// StageBody uploads ("stages") one part of a list that is too long for one command. staging identifies the upload.
func StageBody(serial uint64, staging string, part uint32, list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_StageAccounts{
			StageAccounts: &fsmpb.StageAccounts{Serial: serial, Staging: staging, Part: part, Accounts: list},
		},
	}
}

// SyncBody updates an instance's accounts from a list of users, such as an export of Active Directory.
func SyncBody(serial uint64, list []*fsmpb.ListedAccount) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{
		Serial: serial, Accounts: list,
	}}}
}

// DropBody discards a staged list.
func DropBody(serial uint64, staging string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DropStaged{DropStaged: &fsmpb.DropStaged{Serial: serial, Staging: staging}}}
}

// EmptySyncBody syncs the given areas with an empty list. maxBlocked is how many accounts the sync may block for being
// missing from the list.
func EmptySyncBody(serial uint64, maxBlocked uint32, areas ...string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{
		Serial: serial, BlockMissing: maxBlocked, Areas: areas,
	}}}
}

// SyncStagedBody syncs an instance with a list that StageBody has uploaded. The command has only the list's checksum.
func SyncStagedBody(serial uint64, staging string, parts uint32, list []*fsmpb.ListedAccount) *fsmpb.Body {
	sum := accounts.AccountListChecksum(list)
	return &fsmpb.Body{Kind: &fsmpb.Body_SyncAccounts{SyncAccounts: &fsmpb.SyncAccounts{
		Serial: serial, Staged: &fsmpb.StagedList{Staging: staging, Parts: parts, Sha256: sum[:]},
	}}}
}

// OpenRequestBody opens a request for more licenses.
func OpenRequestBody(contract, area, from string, seats uint64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_OpenLicenseRequest{
			OpenLicenseRequest: &fsmpb.OpenLicenseRequest{Contract: contract, Area: area, From: from, Seats: seats},
		},
	}
}

// CloseRequestBody closes a request for more licenses.
func CloseRequestBody(id uint64, withdrawn bool, note string) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_CloseLicenseRequest{
			CloseLicenseRequest: &fsmpb.CloseLicenseRequest{Id: id, Withdrawn: withdrawn, Note: note},
		},
	}
}

// ListedIn returns a list of accounts in one area. A name may be followed by ":" and an external
// id.
func ListedIn(area string, names ...string) []*fsmpb.ListedAccount {
	list := make([]*fsmpb.ListedAccount, len(names))
	for n, name := range names {
		name, id, _ := strings.Cut(name, ":")
		list[n] = &fsmpb.ListedAccount{Name: name, Area: area, ExternalId: id}
	}
	return list
}

// ManyListed returns a list of n accounts in one area.
func ManyListed(area, prefix string, n int) []*fsmpb.ListedAccount {
	list := make([]*fsmpb.ListedAccount, n)
	for i := range list {
		list[i] = &fsmpb.ListedAccount{Name: fmt.Sprint(prefix, i), Area: area}
	}
	return list
}
