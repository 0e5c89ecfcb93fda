package accounts

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// An account is a named user of an application, and needs a license in one area (a class of users, such as "basic" or
// "pro"). Identity providers manage accounts through the SCIM protocol, with a separate address (URL) for each area.
//
// To move a user, the provider enables them at the new address and disables them at the old one, in either order. To
// tell a move from a deactivation, an account records where the provider has listed it (scimListedAreas), and where it
// has enabled it (scimEnabledAreas); see rule A10. For example:
//
//	                     listed       enabled
//	at first             basic        basic
//	enabled at pro       basic, pro   basic, pro
//	disabled at basic    pro, basic   pro
//
// The most recently changed area comes last. Both lists are empty if the account didn't come through SCIM, or came
// under an earlier release. Account.Area is the one area whose license the account uses or waits for. After the move:
//
//	method      question                               basic  pro  if both lists are empty
//	ListedAt    is it in this address's user list?     yes    yes  only at Account.Area
//	KnownAt     can it be looked up here by its id?    yes    yes  everywhere
//	AssignedTo  has the provider enabled it here?      no     yes  nowhere
//	EnabledAt   does licet report it as active here?   no     yes  everywhere, if Enabled

// listedAreasOrOwn returns the areas whose SCIM addresses list the account. If none is on record, that is its own area.
func (a *Account) listedAreasOrOwn() []string {
	if len(a.scimListedAreas) == 0 {
		return []string{a.Area}
	}
	return a.scimListedAreas
}

// ListedAt reports whether an area's SCIM address lists the account.
func (a *Account) ListedAt(area string) bool { return slices.Contains(a.listedAreasOrOwn(), area) }

// isListedOutside reports whether the provider is on record as having listed the account in any other area.
func (a *Account) isListedOutside(area string) bool {
	return len(withoutArea(a.scimListedAreas, area)) > 0
}

// KnownAt reports whether the account's id is valid at an area's SCIM address. Without a recorded area it is valid at
// all of them, because the account may have been moved since an earlier release provisioned it.
func (a *Account) KnownAt(area string) bool {
	return len(a.scimListedAreas) == 0 || a.Area == area || a.ListedAt(area)
}

// AssignedTo reports whether the provider is on record as having enabled the account at an area's SCIM address.
func (a *Account) AssignedTo(area string) bool { return slices.Contains(a.scimEnabledAreas, area) }

// Enabled reports whether the account is active, or is blocked only because it is dormant or waits for a license.
func (a *Account) Enabled() bool { return a.Active() || a.Dormant() || a.Blocked == BlockedByLimit }

// Deactivated reports whether the account is blocked, and its identity provider has disabled it everywhere.
func (a *Account) Deactivated() bool {
	return a.Blocked == BlockedByAdmin && len(a.scimListedAreas) > 0 && len(a.scimEnabledAreas) == 0
}

// EnabledAt returns the SCIM attribute "active" at an area's address. It is true even for waiting and dormant accounts.
// If it were false, the provider would copy that value into its next update, and so deactivate the account.
func (a *Account) EnabledAt(area string) bool {
	return a.Enabled() && (len(a.scimEnabledAreas) == 0 || a.Area == area || a.AssignedTo(area))
}

// AreasEnabledBesides returns the areas in which the account stays enabled after a deactivation at an area's SCIM
// address. If that address doesn't list the account, the deactivation can't be part of a move, so it applies to all
// areas.
func (a *Account) AreasEnabledBesides(area string) []string {
	if !a.ListedAt(area) {
		return nil
	}
	return withoutArea(a.scimEnabledAreas, area)
}

// isQueued reports whether the account waits for a license, and gets the next free one without a directory sync (rule
// A11). That applies to accounts that came through SCIM, or were blocked at the end of a trial.
func (a *Account) isQueued() bool {
	if a == nil || a.Blocked != BlockedByLimit {
		return false
	}
	// Earlier releases didn't record scimListedAreas, so their SCIM accounts are recognised by the profile.
	return a.waitsAfterTrial || len(a.scimListedAreas) > 0 || a.hasScimProfile()
}

// hasScimProfile reports whether the account's profile has any field besides ExternalId. Such a profile came through
// SCIM, because a directory sync stores only that id.
func (a *Account) hasScimProfile() bool {
	idOnly := fsmpb.Profile{ExternalId: a.Profile.GetExternalId()}
	return a.Profile.SizeVT() > idOnly.SizeVT() // any further field makes the encoding longer
}

func withoutArea(areas []string, area string) []string {
	return slices.DeleteFunc(slices.Clone(areas), func(x string) bool { return x == area })
}
