package accounts

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// MaxTransferred is the maximum number of users in one move between instances.
const MaxTransferred = 10_000

// TransferAccounts moves accounts to another instance (rule A13). The target is checked after they have left the
// source, which may make room in a contract or a site. So the caller must roll the tables back after a refusal.
func (s *State) TransferAccounts(cmd *fsmpb.TransferAccounts) (fsmpb.Result, *fsmpb.Refusal) {
	err := cmp.Or(
		plain.CheckRange("number of users", uint64(len(cmd.Users)), 1, MaxTransferred),
		plain.CheckEach("users", cmd.Users, CheckAccountName),
		plain.CheckOptional(signed.CheckName, "area", cmd.Area),
		plain.ErrorIf(cmd.To == cmd.Serial, "to: the users are in this instance already; choose another one"),
		plain.ErrorIf(cmd.WithLicenses && cmd.Area != "", "area: licenses can't move to another area; leave it out"),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	from, fromRefusal := s.managedInstance(cmd.Serial)
	to, toRefusal := s.managedInstanceInForce(cmd.To)
	if refusal := cmp.Or(fromRefusal, toRefusal); refusal != nil {
		return nil, refusal
	}

	var moving []*Account
	var freed base.Quantities
	for _, name := range lists.SortedSet(lists.Map(cmd.Users, plain.Lower)) {
		a, refusal := s.findAccount(from.Serial, name)
		if refusal == nil {
			refusal = s.checkTransfer(a, from, to)
		}
		if refusal != nil {
			return nil, refusal
		}
		s.dropAndUncountAccount(from, a)
		moving, freed = append(moving, a), freed.Plus(CountsOf(a).Active)
	}
	if cmd.WithLicenses {
		if refusal := s.transferLicenses(from, to, freed); refusal != nil {
			return nil, refusal
		}
		from = s.InstanceTable.Row(from.Serial)
		to = s.InstanceTable.Row(to.Serial)
	}

	result, refusal := s.receiveAccounts(to, moving, cmd.Area)
	s.endEpisodesIn(from, freed)
	return result, refusal
}

// checkTransfer refuses to take a user out of the reach of their customer's blocks, erasures or quota.
func (t *Tables) checkTransfer(a *Account, from, to *Instance) *fsmpb.Refusal {
	customer, next := t.CustomerOf(from.Contract), t.CustomerOf(to.Contract)
	if customer == next {
		return nil
	}
	blocks, _ := t.BlocksOnAccount(from, a)
	isCustomers := func(b *Block) bool { return b.Customer != "" }
	if !t.IsHosted(customer) && !t.IsHosted(next) && !slices.ContainsFunc(blocks, isCustomers) {
		return nil
	}
	return refusals.BadInput(fmt.Errorf("to: instance %d is another customer's; create the users there", to.Serial))
}

// transferLicenses moves a part of one allocation to another, as far as the source has it.
func (s *State) transferLicenses(from, to *Instance, licenses base.Quantities) *fsmpb.Refusal {
	if len(licenses) == 0 {
		return nil
	}
	lower, raise := &fsmpb.ResizeInstance{Serial: from.Serial}, &fsmpb.ResizeInstance{Serial: to.Serial}
	for _, area := range licenses {
		source, target := from.Allocation.Get(area.Name), to.Allocation.Get(area.Name)
		n := min(area.N, source)
		lower.Allocation = append(lower.Allocation, &fsmpb.Quantity{Name: area.Name, N: source - n})
		raise.Allocation = append(raise.Allocation, &fsmpb.Quantity{Name: area.Name, N: target + n})
	}
	_, refusal := s.ResizeInstance(lower)
	if refusal == nil {
		_, refusal = s.ResizeInstance(raise)
	}
	return refusal
}

// receiveAccounts stores accounts that have left another instance. If area is empty, each keeps its own.
func (s *State) receiveAccounts(i *Instance, moving []*Account, area string) (fsmpb.Result, *fsmpb.Refusal) {
	before, ceilings := s.instanceCounts(i), s.ceilings(i)
	for _, a := range moving {
		next := store.Edit(a)
		next.Serial, next.Area, next.ChangedMs = i.Serial, cmp.Or(area, a.Area), s.Now.WallMs
		// SCIM addresses belong to an instance, so only the one of the account's own area carries over.
		next.scimListedAreas = []string{next.Area}[:min(len(a.scimListedAreas), 1)]
		next.scimEnabledAreas = []string{next.Area}[:min(len(a.scimEnabledAreas), 1)]
		if refusal := cmp.Or(checkArea(i, next.Area), s.checkUnique(next)); refusal != nil {
			return nil, refusal
		}
		if a.LastLoginDayMs != 0 {
			i = s.startDormancyRule(i)
		}
		s.storeAndCountAccount(i, nil, next)
	}

	added := s.instanceCounts(i).minus(before)
	for _, needed := range added.Active {
		if active := before.Active.Get(needed.Name); active+needed.N > ceilings.Get(needed.Name) {
			return nil, refusals.New(refusals.SeatLimitReached, "serial", i.Serial, "area", needed.Name,
				"active", active, "allocation", ceilings.Get(needed.Name), "asked", needed.N)
		}
	}
	done := &fsmpb.ImportDone{Serial: i.Serial, Active: added.Active.Sum(), Blocked: added.Blocked.Sum()}
	return &fsmpb.Outcome_Imported{Imported: done}, nil
}

// checkUnique refuses an account whose name or ids its instance has already.
func (t *Tables) checkUnique(a *Account) *fsmpb.Refusal {
	byID, _ := t.AccountByID(a.Serial, a.DirectoryID())
	byExternalID := cmp.Or(t.accountsWithExternalID(a.Serial, a.Profile.GetExternalId())...)
	if other := cmp.Or(t.AccountOfPerson(a.Serial, a.Name), byID, byExternalID); other != nil {
		return refusals.New(refusals.AccountExists, "serial", a.Serial, "account", other.Name)
	}
	return nil
}
