package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

type naiveAccount struct {
	name, area string
	blocked    fsmpb.BlockReason
	// since is its place among all blockings.
	since uint64
	// profile is what a directory calls the person.
	profile string
}

func (i *naiveInstance) find(name string) *naiveAccount {
	for at, a := range i.accounts {
		if strings.EqualFold(a.name, name) {
			return &i.accounts[at]
		}
	}
	return nil
}

func (i *naiveInstance) drop(name string) {
	i.accounts = slices.DeleteFunc(i.accounts, func(a naiveAccount) bool { return a.name == name })
}

func (i *naiveInstance) count(area string, active bool) (count uint64) {
	for _, a := range i.accounts {
		if a.area == area && (a.blocked == notBlocked) == active {
			count++
		}
	}
	return count
}

func (i *naiveInstance) lacks(area string) bool {
	_, has := i.areas[area]
	return !has
}

// full is A2.
func (i *naiveInstance) full(area string) bool { return i.count(area, true) >= i.areas[area] }

// stop is A6: the first one who is stopped in an area causes a notice.
func (n *naive) stop(i *naiveInstance, area string) *fsmpb.Refusal {
	if !i.stopped[area] {
		i.stopped[area] = true
		n.notices = append(n.notices, fmt.Sprintf("%d %s %d/%d/%d", i.serial, area, i.count(area, true), i.areas[area], i.count(area, false)))
	}
	return refuse(SeatLimitReached)
}

// left is A6: once there is room again, the next one who is stopped causes another notice.
func (i *naiveInstance) left(area string) {
	if !i.full(area) {
		delete(i.stopped, area)
	}
}

// block keeps the place of an account that is blocked already (A3).
func (n *naive) block(a *naiveAccount, why fsmpb.BlockReason) {
	if a.blocked == notBlocked {
		n.blockingsEver++
		a.since = n.blockingsEver
	}
	a.blocked = why
}

func (n *naive) addAccount(i *naiveInstance, name, area string, blocked bool, why fsmpb.BlockReason) {
	a := naiveAccount{name: name, area: area}
	if blocked {
		n.block(&a, why)
	}
	i.accounts = append(i.accounts, a)
}

func (i *naiveInstance) accountResult(a naiveAccount) *fsmpb.Outcome_Account {
	return &fsmpb.Outcome_Account{Account: &fsmpb.AccountStatus{
		Account:    &fsmpb.AccountRecord{Name: a.name, Area: a.area, Blocked: a.blocked},
		Allocation: i.areas[a.area], Active: i.count(a.area, true), Blocked: i.count(a.area, false),
	}}
}

// createAccount is A1 and A2.
func (n *naive) createAccount(out *fsmpb.Outcome, cmd *fsmpb.CreateAccount) {
	switch i, refusal := n.instance(cmd.Serial); {
	case refusal != nil:
		out.Refusal = refusal
	case i.lacks(cmd.Area):
		out.Refusal = refuse(AreaNotFound)
	case i.find(cmd.Name) != nil:
		out.Refusal = refuse(AccountExists)
	case !cmd.Blocked && i.full(cmd.Area):
		out.Refusal = n.stop(i, cmd.Area)
	default:
		n.addAccount(i, cmd.Name, cmd.Area, cmd.Blocked, blockedByAdmin)
		out.Result = i.accountResult(*i.find(cmd.Name))
	}
}

// account is nil if the outcome has a refusal.
func (n *naive) account(out *fsmpb.Outcome, serial uint64, name string) (i *naiveInstance, a *naiveAccount) {
	if i, out.Refusal = n.instance(serial); i == nil {
		return nil, nil
	}
	if a = i.find(name); a == nil {
		out.Refusal = refuse(AccountNotFound)
	}
	return i, a
}

// blockAccount is A4.
func (n *naive) blockAccount(out *fsmpb.Outcome, cmd *fsmpb.BlockAccount) {
	if i, a := n.account(out, cmd.Serial, cmd.Name); a != nil {
		active := a.blocked == notBlocked
		if n.block(a, blockedByAdmin); active {
			i.left(a.area)
		}
		out.Result = i.accountResult(*a)
	}
}

func (n *naive) unblockAccount(out *fsmpb.Outcome, cmd *fsmpb.UnblockAccount) {
	switch i, a := n.account(out, cmd.Serial, cmd.Name); {
	case a == nil:
	case a.blocked != notBlocked && i.full(a.area):
		out.Refusal = n.stop(i, a.area)
	default:
		a.blocked, a.since = notBlocked, 0
		out.Result = i.accountResult(*a)
	}
}

func (n *naive) moveAccount(out *fsmpb.Outcome, cmd *fsmpb.MoveAccount) {
	i, a := n.account(out, cmd.Serial, cmd.Name)
	if a == nil {
		return
	}
	switch from, takesSeat := a.area, a.blocked == notBlocked && a.area != cmd.Area; {
	case i.lacks(cmd.Area):
		out.Refusal = refuse(AreaNotFound)
	case takesSeat && i.full(cmd.Area):
		out.Refusal = n.stop(i, cmd.Area)
	default:
		if a.area = cmd.Area; takesSeat {
			i.left(from)
		}
		out.Result = i.accountResult(*a)
	}
}

func (n *naive) putProfile(out *fsmpb.Outcome, cmd *fsmpb.PutProfile) {
	if i, a := n.account(out, cmd.Serial, cmd.Name); a != nil {
		a.profile = cmd.Profile.DisplayName
		out.Result = i.accountResult(*a)
	}
}

func (n *naive) deleteAccount(out *fsmpb.Outcome, cmd *fsmpb.DeleteAccount) {
	if i, a := n.account(out, cmd.Serial, cmd.Name); a != nil {
		was := *a
		if i.drop(was.name); was.blocked == notBlocked {
			i.left(was.area)
		}
		out.Result = i.accountResult(was)
		out.GetAccount().Deleted = true
	}
}

// renameAccount: of two that become one, the one that is active stays, else the one that had the name.
func (n *naive) renameAccount(out *fsmpb.Outcome, cmd *fsmpb.RenameAccount) {
	i, a := n.account(out, cmd.Serial, cmd.Name)
	if a == nil {
		return
	}
	other := i.find(cmd.NewName)
	if other == nil || other == a {
		a.name = cmd.NewName
		out.Result = i.accountResult(*a)
		return
	}
	if !cmd.Merge {
		out.Refusal = refuse(AccountExists)
		return
	}
	from, into := *a, *other
	stays := into
	switch {
	case into.blocked != notBlocked && from.blocked == notBlocked:
		stays = from
	case into.blocked != notBlocked:
		stays.since = min(into.since, from.since)
		for _, why := range []fsmpb.BlockReason{blockedByDirectory, blockedByLimit, blockedByAdmin} {
			if into.blocked == why || from.blocked == why {
				stays.blocked = why
			}
		}
	}
	stays.name, stays.profile = cmd.NewName, cmp.Or(into.profile, from.profile)
	*other = stays
	if i.drop(from.name); into.blocked == notBlocked && from.blocked == notBlocked {
		i.left(from.area)
	}
	out.Result = i.accountResult(stays)
}

// importAccounts tries the rows one by one on a copy: all or nothing.
func (n *naive) importAccounts(out *fsmpb.Outcome, cmd *fsmpb.ImportAccounts) {
	i, refusal := n.instance(cmd.Serial)
	if out.Refusal = refusal; refusal != nil {
		return
	}
	trial, blockings := &naiveInstance{areas: i.areas, accounts: slices.Clone(i.accounts)}, n.blockingsEver
	done, seen := new(fsmpb.ImportDone), map[string]bool{}
	for at, row := range cmd.Accounts {
		var code Code
		switch {
		case i.lacks(row.Area):
			code = AreaNotFound
		case i.find(row.Name) != nil:
			code = AccountExists
		case seen[strings.ToLower(row.Name)]:
			code = AccountTwice
		case !row.Blocked && trial.full(row.Area):
			code = Code(n.stop(i, row.Area).Code)
		default:
			n.addAccount(trial, row.Name, row.Area, row.Blocked, blockedByAdmin)
		}
		if seen[strings.ToLower(row.Name)] = true; code != "" {
			done.Rejected = append(done.Rejected, &fsmpb.RejectedRow{Line: uint32(at + 1), Code: string(code)})
		}
	}
	if out.Result = (&fsmpb.Outcome_Imported{Imported: done}); len(done.Rejected) > 0 {
		n.blockingsEver, out.Refusal = blockings, refuse(ImportRefused)
		return
	}
	i.accounts = trial.accounts
}

// syncAccounts is A3, one step after the other. It never fails for want of seats.
func (n *naive) syncAccounts(out *fsmpb.Outcome, cmd *fsmpb.SyncAccounts) {
	i, refusal := n.instance(cmd.Serial)
	if refusal == nil {
		refusal = i.wrongList(cmd.Accounts)
	}
	if out.Refusal = refusal; refusal != nil {
		return
	}
	list, done := cmd.Accounts, new(fsmpb.SyncDone)
	var stopped, left []string
	if cmd.BlockMissing > 0 {
		if done.Missing = i.missing(list); len(done.Missing) > int(cmd.BlockMissing) {
			out.Refusal = refuse(TooManyMissing)
			return
		}
	}
	for _, name := range done.Missing {
		n.block(i.find(name), blockedByDirectory)
		left = append(left, i.find(name).area)
	}
	results := make([]string, len(list))
	for at, row := range list {
		switch a := i.find(row.Name); {
		case a == nil:
			results[at] = "new"
		case a.blocked == blockedByAdmin:
			a.area, results[at] = row.Area, "admin_blocked"
		case a.blocked != notBlocked:
			a.area, a.blocked, results[at] = row.Area, blockedByLimit, "still_blocked"
		case a.area == row.Area:
			results[at] = "unchanged"
		}
	}
	i.activate(list, results)
	for at, row := range list {
		switch a := i.find(row.Name); {
		case results[at] != "":
		case i.full(row.Area):
			results[at], stopped = "not_moved", append(stopped, row.Area)
		default:
			left = append(left, a.area)
			a.area, results[at] = row.Area, "moved"
		}
	}
	i.activate(list, results)
	for at, row := range list {
		if results[at] == "new" {
			full := i.full(row.Area)
			n.addAccount(i, row.Name, row.Area, full, blockedByLimit)
			results[at] = map[bool]string{true: "created_blocked", false: "created_active"}[full]
		}
		if results[at] == "still_blocked" || results[at] == "created_blocked" {
			stopped = append(stopped, row.Area)
		}
		done.Results = append(done.Results, byte(fsmpb.SyncResult_value["SYNC_RESULT_"+strings.ToUpper(results[at])]))
	}
	for _, area := range left {
		i.left(area)
	}
	for _, area := range slices.Sorted(slices.Values(stopped)) {
		n.stop(i, area)
	}
	out.Result = &fsmpb.Outcome_Synced{Synced: done}
}

// missing are the active accounts that nobody lists, in areas that somebody is listed in.
func (i *naiveInstance) missing(list []*fsmpb.ListedAccount) (names []string) {
	for _, a := range i.accounts {
		inArea := slices.ContainsFunc(list, func(row *fsmpb.ListedAccount) bool { return row.Area == a.area })
		listed := slices.ContainsFunc(list, func(row *fsmpb.ListedAccount) bool { return strings.EqualFold(row.Name, a.name) })
		if a.blocked == notBlocked && inArea && !listed {
			names = append(names, a.name)
		}
	}
	slices.SortFunc(names, compareFolded)
	return names
}

func compareFolded(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) }

func (i *naiveInstance) wrongList(list []*fsmpb.ListedAccount) *fsmpb.Refusal {
	seen := map[string]bool{}
	for _, row := range list {
		if i.lacks(row.Area) {
			return refuse(AreaNotFound)
		}
		if seen[strings.ToLower(row.Name)] {
			return refuse(AccountTwice)
		}
		seen[strings.ToLower(row.Name)] = true
	}
	return nil
}

// activate gives each seat to whoever is blocked longest, is listed and can use it.
func (i *naiveInstance) activate(list []*fsmpb.ListedAccount, results []string) {
	for {
		best := -1
		for at, row := range list {
			if results[at] == "still_blocked" && !i.full(row.Area) && (best < 0 || i.find(row.Name).since < i.find(list[best].Name).since) {
				best = at
			}
		}
		if best < 0 {
			return
		}
		a := i.find(list[best].Name)
		a.blocked, a.since, results[best] = notBlocked, 0, "activated"
	}
}
