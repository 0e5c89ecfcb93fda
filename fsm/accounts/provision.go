package accounts

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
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

// A company's identity provider enables and disables users through the SCIM protocol (rule A10). Each user has an
// account in an instance (an installation of an application), and needs a license of one area (a class of users).
//
// Each area has its own SCIM address (URL). To move Ann from "basic" to "pro", the provider enables her at one address
// and disables her at the other, in either order. So her account records what the provider has said at each address,
// with the most recently changed area last:
//
//	provider's request   scimListedAreas   scimEnabledAreas   Area (whose license she needs)
//	enable at basic      basic             basic              basic
//	enable at pro        basic, pro        basic, pro         pro, or still basic if pro is full
//	disable at basic     pro, basic        pro                pro, where she may have to wait
//
// An account is thus listed in each area where the provider has mentioned it, and assigned to each area in
// scimEnabledAreas (AssignedTo). If the provider has never mentioned it, ListedAt counts it as listed in its own Area.
//
// The methods Active and Enabled have nothing to do with these lists. They look only at the field Blocked:
//
//	the account                       Blocked                            Active   Enabled
//	has a license                     NotBlocked                         yes      yes
//	waits for a license               BlockedByLimit                     no       yes
//	has not been used for long        BlockedAsDormant                   no       yes
//	was disabled by the provider      BlockedByAdmin                     no       no
//	was blocked by an administrator   BlockedByAdmin and blockedByHand   no       no
//
// An episode is a period in which an area is short of licenses, and triggers one notification. changeAndEndEpisode sets
// an account's Area and Blocked. If that frees a license, it ends the episode of the account's old area.

// enableInArea applies a provider's activation at an area's SCIM address.
func (s *State) enableInArea(i *Instance, a *Account, area string) (fsmpb.Result, *fsmpb.Refusal) {
	if refusal := checkArea(i, area); refusal != nil {
		return nil, refusal
	}
	if !a.Enabled() {
		// The account will need a license, so the instance's contract must be in force.
		if _, refusal := s.managedInstanceInForce(i.Serial); refusal != nil {
			return nil, refusal
		}
	}
	// Enabling Ann at pro is a move if she isn't assigned to pro yet, and the provider knows her from basic. Enabling
	// her there again is no move, so it doesn't undo one that an administrator has made since.
	providerIsMovingUser := !a.AssignedTo(area) && a.isListedOutside(area)
	a = s.setScimAreas(i, a, withAreaLast(a.scimListedAreas, area), withAreaLast(a.scimEnabledAreas, area))
	// While the new area is full, an active user keeps their license in the old one.
	if providerIsMovingUser && (!a.Active() || s.freeLicenses(i, area) > 0) {
		a = s.relocateAccount(i, a, area)
	}
	// A provider can't lift a block that an administrator has put on the account or the person.
	if !a.Enabled() && !a.blockedByHand && s.blockedPersonRefusal(i, a) == nil {
		a = s.activateOrQueue(i, a, a.Area)
	}
	return s.accountResult(i, a), nil
}

// disableInArea applies a provider's deactivation at an area's SCIM address.
func (s *State) disableInArea(i *Instance, a *Account, area string) (fsmpb.Result, *fsmpb.Refusal) {
	if refusal := checkArea(i, area); refusal != nil {
		return nil, refusal
	}
	a = s.setScimAreas(i, a, withAreaLast(a.scimListedAreas, area), a.AreasEnabledBesides(area))
	a = s.leaveArea(i, a, area)
	return s.accountResult(i, a), nil
}

// leaveArea moves an account out of an area in which it is no longer enabled, or blocks it if it is enabled nowhere.
func (s *State) leaveArea(i *Instance, a *Account, area string) *Account {
	switch {
	case len(a.scimEnabledAreas) == 0:
		return s.changeAndEndEpisode(i, a, a.Area, BlockedByAdmin)
	case a.Area == area:
		lastEnabledArea := a.scimEnabledAreas[len(a.scimEnabledAreas)-1]
		return s.relocateAccount(i, a, lastEnabledArea)
	}
	return a
}

// relocateAccount moves an account to an area, where it may have to wait for a license. An account that is blocked for
// any other reason than a lack of licenses stays blocked.
func (s *State) relocateAccount(i *Instance, a *Account, area string) *Account {
	wantsLicense := a.Active() || a.Blocked == BlockedByLimit
	if a.Area != area && wantsLicense {
		return s.activateOrQueue(i, a, area)
	}
	return s.changeAccount(i, a, area, a.Blocked)
}

// activateOrQueue activates an account in an area if a license is left after those for the accounts that already wait.
// Otherwise the account waits too. So moving Ann can both end an episode in "basic" and begin one in "pro".
func (s *State) activateOrQueue(i *Instance, a *Account, area string) *Account {
	if s.freeLicenses(i, area) > s.CountAccounts(i.Serial, QueuedIn, area) {
		return s.changeAndEndEpisode(i, a, area, NotBlocked)
	}
	a = s.changeAndEndEpisode(i, a, area, BlockedByLimit)
	s.beginEpisodeOnce(i, area, refusals.SeatLimitReached)
	return a
}

// handleDuplicateCreate handles a CreateAccount for an account that exists. Normally that is an error. But a provider
// moves a user by creating them again at the new area's address, and that enables the account there.
func (s *State) handleDuplicateCreate(
	i *Instance, a *Account, cmd *fsmpb.CreateAccount,
) (fsmpb.Result, *fsmpb.Refusal) {
	// Creating Ann at basic is a real duplicate if she is assigned to basic. It is also one if her account is in basic
	// and listed there without being assigned, because the provider has disabled her or has never mentioned her.
	listedInOwnArea := a.Area == cmd.Area && a.ListedAt(cmd.Area)
	alreadyInArea := a.AssignedTo(cmd.Area) || listedInOwnArea
	enabledByProvider := cmd.ScimArea != "" && !cmd.Blocked
	if !enabledByProvider || alreadyInArea {
		return nil, refusals.New(refusals.AccountExists, "serial", cmd.Serial, "account", cmd.Name)
	}
	// If no area is on record, listedAreasOrOwn returns the account's own. Record it, so that enableInArea sees a move.
	a = s.setScimAreas(i, a, a.listedAreasOrOwn(), a.scimEnabledAreas)
	return s.enableInArea(i, a, cmd.Area)
}

func (s *State) setScimAreas(i *Instance, a *Account, listed, enabled []string) *Account {
	next := store.Edit(a)
	next.scimListedAreas = listed
	next.scimEnabledAreas = enabled
	s.storeAndCountAccount(i, a, next)
	return next
}

// withAreaLast returns a copy of areas in which area is the last element.
func withAreaLast(areas []string, area string) []string {
	return append(withoutArea(areas, area), area)
}
