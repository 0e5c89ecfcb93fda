package accounts

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// LoginDenial returns why an account may not log in at wall time nowMs, or "" if it may (rule A8). Pass
// nil for an account that does not exist.
func (t *Tables) LoginDenial(serial uint64, a *Account, nowMs int64) signed.Denial {
	if denial := t.instanceDenial(serial, nowMs); denial != "" {
		return denial
	}
	switch {
	case a == nil, a.Removed():
		return signed.DeniedNoAccount
	case slices.Contains(t.endedAreas(serial, nowMs), a.Area):
		return signed.DeniedEnded
	case t.AccountAccessEndsMs(a) <= nowMs:
		return signed.DeniedBlocked // even at an isolated node, where no command enforces the block
	case a.Active():
		return ""
	case a.Dormant() && t.hasFreeLicenseFor(a):
		// This denial lasts only until a NoteLogin command gives the account the free license.
		return signed.DeniedDormant
	case a.Blocked == BlockedByLimit, a.Dormant():
		return signed.DeniedWaiting // the account waits for a free license
	case a.Blocked == BlockedByDirectory:
		return signed.DeniedNotListed
	}
	return signed.DeniedBlocked
}

// instanceDenial returns why nobody may log in to an instance at wall time nowMs, or "" if logins
// are allowed (rule A8).
func (t *Tables) instanceDenial(serial uint64, nowMs int64) signed.Denial {
	i, ok := t.InstanceTable.Get(serial)
	if !ok {
		return signed.DeniedRemoved
	}
	now := t.clockAdvancedTo(nowMs)
	c := t.GroupOf(i.Contract).Leading(now)
	switch {
	case c.HasEnded(now):
		return signed.DeniedEnded
	case now.Wall().Before(c.Doc.Start):
		return signed.DeniedNotStarted
	case c.Users.Sum() == 0 && t.HasRule(rules.InstancesFollowContracts):
		// A revision with fewer users denies no logins. A revision without any users is a refund, and counts as the
		// contract's end (rule C4).
		return signed.DeniedEnded
	case t.InactiveCustomer(i.Contract) != nil:
		return signed.DeniedSuspended
	case i.ActivatedMs == 0:
		return signed.DeniedNotActivated
	}
	return ""
}

// clockAdvancedTo returns a copy of the state's clock, advanced to wall time nowMs.
func (t *Tables) clockAdvancedTo(nowMs int64) base.Clock { return t.Now.Tick(nowMs, 0) }

// endedAreas returns the areas whose contracts have all ended, while other contracts keep the instance working.
func (t *Tables) endedAreas(serial uint64, nowMs int64) (areas []string) {
	i := t.InstanceTable.Row(serial)
	group := t.GroupOf(i.Contract)
	now := t.clockAdvancedTo(nowMs)
	for _, area := range i.Allocation {
		if group.AreaHasEnded(area.Name, now) && group.Leading(now).InForce(now) {
			areas = append(areas, area.Name)
		}
	}
	return areas
}

func (t *Tables) hasFreeLicenseFor(a *Account) bool {
	i := t.InstanceTable.Row(a.Serial)
	return t.freeLicenses(i, a.Area) > 0
}

// HasLoginOnDay reports whether a login is already recorded for the day (UTC) of nowMs, or for a later day.
func (a *Account) HasLoginOnDay(nowMs int64) bool { return nowMs < a.LastLoginDayMs+base.DayMs }

// LoginNeedsCommand reports whether a NoteLogin command must be applied before a login at wall time nowMs is
// answered. That command gives a dormant account its license back, or creates the first notification that no
// license is free (rules A6, A9).
func (t *Tables) LoginNeedsCommand(a *Account, nowMs int64) bool {
	if a == nil || !a.Dormant() || t.instanceDenial(a.Serial, nowMs) != "" {
		return false
	}
	_, notified := t.EpisodeTable.Get(InstanceKey(a.Serial, a.Area))
	return !notified || t.hasFreeLicenseFor(a)
}

// NoteLogin records the day of a login (rule A8), and gives a dormant account a free license (rule A9). It
// sets a result only in that second case, because ordinary logins must not name the person in the audit
// trail. It ignores a login to an instance or account that doesn't exist.
func (s *State) NoteLogin(o *fsmpb.Outcome, cmd *fsmpb.NoteLogin) {
	i, a, refusal := s.findInstanceAndAccount(cmd.Serial, cmd.Name)
	if refusal != nil {
		return
	}
	if a.Dormant() {
		a = s.reactivateDormant(i, a)
		if a.Dormant() {
			return // the account can't get a license
		}
		o.Result = s.accountResult(i, a)
	}
	next := store.Edit(a)
	next.LastLoginDayMs = s.Now.WallMs - s.Now.WallMs%base.DayMs // the start of the day
	s.startDormancyRule(i)
	s.SetAccount(next)
}

// startDormancyRule starts a rule that has waited for the instance's first login, and returns the instance. Call it
// before storing a login.
func (s *State) startDormancyRule(i *Instance) *Instance {
	if i.DormantDays != 0 && !s.dormancyRuleApplies(i) {
		i = store.Edit(i)
		i.FirstLoginMs = s.Now.WallMs - s.Now.WallMs%base.DayMs
		s.SetInstanceAndDormancy(i)
	}
	return i
}

// Permit builds the permit that lets an instance and the given accounts work offline from nowMs on (rule I7).
func (t *Tables) Permit(instance InstanceStatus, accounts []string, nowMs int64) *signed.Permit {
	clock := t.clockAdvancedTo(nowMs)
	now := clock.Wall().UTC().Truncate(time.Second)
	term := t.GroupOf(instance.Contract).Term(clock)
	denial := t.instanceDenial(instance.Serial, nowMs)
	if denial == signed.DeniedEnded && now.Before(term.Ends()) {
		term.UntilMs = min(term.FromMs, now.UnixMilli()) // a refund has begun
	}
	permit := &signed.Permit{
		Cluster:  t.Meta.ClusterID,
		Serial:   instance.Serial,
		Contract: contracts.ContractID(instance.Contract),
		Issued:   now,
		Expiry:   term.Expiry(),
		Ends:     term.Ends(),
		Until:    now.Add(t.offlineTime()),
		Denial:   denial,
		Reports:  instance.KeepsOwnAccounts,
		Areas:    map[string]signed.PermitArea{},
		Accounts: signed.AccountsSum(accounts),
	}
	if permit.Ends.Before(permit.Until) {
		permit.Until = permit.Ends
	}
	for _, area := range totalsOf(instance.Limits(), Counts{Active: instance.Active}) {
		permit.Areas[area.Area] = signed.PermitArea{Allocation: area.Maximum, Active: area.Active}
	}
	return permit
}

// ActiveAccountNames returns the names of an instance's active accounts, sorted. It leaves out the areas that
// have ended. The instance must exist.
func (t *Tables) ActiveAccountNames(serial uint64) (names []string) {
	ended := t.endedAreas(serial, t.Now.WallMs)
	for a := range t.InstanceAccounts(serial) {
		if a.Active() && !slices.Contains(ended, a.Area) {
			names = append(names, a.Name)
		}
	}
	return names
}

// NamesThatOutlastPermit drops the accounts whose access ends before a permit that is issued at nowMs. A permit without
// terms has one end for all its users, so those must log in online (rule R8). The named accounts must exist.
func (t *Tables) NamesThatOutlastPermit(serial uint64, names []string, nowMs int64) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		return t.accessEndWithinPermit(t.accountNamed(serial, name), nowMs) != NoEnd
	})
}

// accessEndWithinPermit returns when an account's access ends, or NoEnd if a permit from nowMs ends first.
func (t *Tables) accessEndWithinPermit(a *Account, nowMs int64) int64 {
	if ms := t.AccountAccessEndsMs(a); ms < t.clockAdvancedTo(nowMs).WallMs+t.offlineTime().Milliseconds() {
		return ms
	}
	return NoEnd
}

// PermitTerms returns the terms for a permit (rule I11). The named accounts must exist. The terms have only a count of
// users for each area and end of access, so PermitTerms also returns the names in the same order as those counts.
func (t *Tables) PermitTerms(
	instance InstanceStatus, names []string, nowMs int64,
) (_ *signed.PermitTerms, ordered []string) {
	type class struct {
		area         string
		accessEndsMs int64
	}
	var classes []class
	byClass := map[class][]string{}
	for _, name := range names {
		a := t.accountNamed(instance.Serial, name)
		c := class{a.Area, t.accessEndWithinPermit(a, nowMs)}
		if byClass[c] == nil {
			classes = append(classes, c)
		}
		byClass[c] = append(byClass[c], name)
	}
	group := t.GroupOf(instance.Contract)
	now := t.clockAdvancedTo(nowMs)
	overdraft := instance.Limits().ExcessOver(instance.Allocation)
	terms := &signed.PermitTerms{Purchase: group.Purchase(now), Overdraft: overdraft.Map()}
	if customer := t.InactiveCustomer(instance.Contract); customer != nil {
		terms.Contact = t.VendorContact(customer)
	}
	slices.SortFunc(classes, func(a, b class) int {
		return cmp.Or(cmp.Compare(a.area, b.area), cmp.Compare(b.accessEndsMs, a.accessEndsMs))
	})
	for _, c := range classes {
		users := signed.PermitUsers{Area: c.area, Count: uint64(len(byClass[c])), Ends: group.AreaEnds(c.area, now)}
		if c.accessEndsMs < users.Ends.UnixMilli() {
			users.Ends = time.UnixMilli(c.accessEndsMs).UTC().Truncate(time.Second)
		}
		terms.Users = append(terms.Users, users)
		ordered = append(ordered, byClass[c]...)
	}
	return terms, ordered
}

// offlineTime is how long a permit lasts.
func (t *Tables) offlineTime() time.Duration {
	return time.Duration(t.Meta.Settings.OfflineHours) * time.Hour //nolint:gosec // G115: the setting is bounded
}
