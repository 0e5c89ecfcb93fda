package accounts

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// An instance is an installation of an application. Its allocation is the number of named-user licenses that it has in
// each area, which is a category of users. This file makes a full area cause one notification, not one for each denial.

// Episode is a period in which people are denied a license in one area of an instance (rule A6). It begins
// with the first denial. It ends when a license becomes free because an account leaves or the allocation grows.
type Episode struct {
	// Serial is the serial number of the instance.
	Serial  uint64
	Area    string
	SinceMs int64
	// Notice is the id of the episode's only notification.
	Notice uint64
	store.Hashed
}

// Message implements store.Row.
func (e *Episode) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindEpisode, &fsmpb.EpisodeRecord{Serial: e.Serial, Area: e.Area, SinceMs: e.SinceMs, Notice: e.Notice}
}

// beginEpisodeOnce records that somebody was denied because of a limit. The first denial opens an episode and
// creates its notification. Later denials change nothing (rule A6).
func (s *State) beginEpisodeOnce(i *Instance, area string, code refusals.Code) {
	key := InstanceKey(i.Serial, area)
	// Skip areas without an allocation: callers could invent any number of them.
	if _, open := s.EpisodeTable.Get(key); open || !i.Allocation.Has(area) {
		return
	}
	// The refusal's code is also the kind of the notification.
	s.notifyAndStoreEpisode(s.AreaNotice(notices.NoticeKind(code), i, area))
}

// notifyAndStoreEpisode sends a notification about an area, and begins an episode with it.
func (s *State) notifyAndStoreEpisode(n *notices.Notice) {
	s.notices().AddNotice(n)
	e := &Episode{Serial: n.Serial, Area: n.Area, SinceMs: n.WallMs, Notice: n.ID}
	s.EpisodeTable.Set(&s.Checksum, InstanceKey(n.Serial, n.Area), e)
}

// EndEpisodeIfLicenseFree ends an area's episode if a license is free. Call it after an account has left the area or
// the allocation has grown.
func (s *State) EndEpisodeIfLicenseFree(i *Instance, area string) {
	key := InstanceKey(i.Serial, area)
	if _, open := s.EpisodeTable.Get(key); open && s.freeLicenses(i, area) > 0 {
		s.EpisodeTable.Delete(&s.Checksum, key)
	}
}

// EndSharedEpisodes runs after each command. When one instance frees a license, other instances of the same contracts
// may be able to use it, so their episodes end too.
func (s *State) EndSharedEpisodes() {
	if s.EpisodeTable.Len() == 0 || !s.HasRule(rules.InstancesFollowContracts) {
		return
	}
	for _, before := range s.AccountCountsBefore {
		s.endEpisodesOfGroup(before.Contract, before.Active)
	}
}

// endEpisodesOfGroup ends the episodes that a change in a contract's active users may have resolved. It covers the
// instances of the contract's group, which consists of the contracts whose named users add up.
func (s *State) endEpisodesOfGroup(contract string, activeBefore base.Quantities) {
	c := s.ContractNamed(contract)
	freed := activeBefore.ExcessOver(s.ActiveAccounts(contract)) // by how much each area's count has fallen
	overdrafts := base.QuantitiesOf(c.Doc.UserOverdraft)
	freedOrOverdraftAreas := areaNames(freed.Plus(overdrafts))
	for _, area := range freedOrOverdraftAreas {
		// Normally only its own allocation limits an instance. Instances compete for licenses only if the contract
		// itself is used up, or if it has an overdraft, which they share.
		wasUsedUp := activeBefore.Get(area) >= c.Users.Get(area)
		hasOverdraft := c.Doc.UserOverdraft[area] > 0
		if wasUsedUp || hasOverdraft {
			for _, i := range s.InstancesOf(s.GroupOf(contract), math.MaxInt) {
				s.EndEpisodeIfLicenseFree(i, area)
			}
		}
	}
}

// endEpisodesAfterResize ends the episodes of the areas that grew.
func (s *State) endEpisodesAfterResize(i *Instance, before base.Quantities) {
	for _, area := range i.Allocation.ExcessOver(before) {
		s.EndEpisodeIfLicenseFree(i, area.Name)
	}
}

// dropEpisodes ends all episodes of a removed instance.
func (s *State) dropEpisodes(i *Instance) {
	for _, area := range i.Allocation {
		s.EpisodeTable.Delete(&s.Checksum, InstanceKey(i.Serial, area.Name))
	}
}

// AreaNotice returns a notification with the present counts of an area.
func (t *Tables) AreaNotice(kind notices.NoticeKind, i *Instance, area string) *notices.Notice {
	counts, _ := t.AccountCounts.Get(i.Serial)
	return &notices.Notice{
		Kind:       kind,
		Contract:   i.Contract,
		Address:    t.instanceContact(i),
		Serial:     i.Serial,
		Instance:   i.Name,
		Area:       area,
		Allocation: t.Limits(i).Get(area),
		Active:     counts.Active.Get(area),
		Blocked:    counts.Blocked.Get(area),
	}
}

// instanceContact returns the contact address of an instance's contract. Once that contract has ended, it returns the
// address of the contract that keeps the instance working, unless an administrator has set an address for the ended
// contract.
func (t *Tables) instanceContact(i *Instance) string {
	_, setByAdministrator := t.ContactTable.Get(i.Contract)
	if setByAdministrator || !t.ContractNamed(i.Contract).HasEnded(t.Now) {
		return t.ContractContact(i.Contract)
	}
	return t.ContractContact(t.leadingContractKey(i.Contract))
}

// Shortage describes the lack of licenses in an area of an instance (rules A3, A6).
type Shortage struct {
	// Waiting is the number of accounts that wait for a license.
	Waiting uint64
	// SinceMs is when the area's current episode began, or 0 if it has none.
	SinceMs int64
}

// Shortage returns the shortage of an area, without reading its accounts.
func (t *Tables) Shortage(serial uint64, area string) Shortage {
	shortage := Shortage{Waiting: t.CountAccounts(serial, WaitingIn, area)}
	if e, open := t.EpisodeTable.Get(InstanceKey(serial, area)); open {
		shortage.SinceMs = e.SinceMs
	}
	return shortage
}
