package fsm_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// today returns the number of the current day (UTC).
func (n *naive) today() int64 { return n.wall / base.DayMs }

// lastDay returns the last day on which the account was created, got a seat or logged in.
func (a *naiveAccount) lastDay() int64 { return max(a.created, a.seen) }

// idleSince lists the active accounts whose last day is before the given day, longest idle first.
func (i *naiveInstance) idleSince(day int64) (list []*naiveAccount) {
	for at, a := range i.accounts {
		if a.blocked == accounts.NotBlocked && a.lastDay() < day {
			list = append(list, &i.accounts[at])
		}
	}
	slices.SortFunc(list, func(a, b *naiveAccount) int {
		return cmp.Or(cmp.Compare(a.lastDay(), b.lastDay()), compareFolded(a.name, b.name))
	})
	return list
}

func (i *naiveInstance) knowsLogins() bool {
	return slices.ContainsFunc(i.accounts, func(a naiveAccount) bool { return a.loggedIn })
}

// beginDormancy implements A9. One notice covers all accounts, however many steps they take.
func (n *naive) beginDormancy(i *naiveInstance, days uint32, most int) *fsmpb.DormantAccounts {
	i.blocksBefore = max(i.blocksBefore, n.today()-int64(days))
	total := len(i.idleSince(i.blocksBefore))
	if total > 0 {
		n.notices = append(n.notices, fmt.Sprintf("%d  0/0/%d", i.serial, total))
	}
	done := n.continueDormancy(i, most)
	done.Days, done.Total = days, uint64(total)
	return done
}

func (n *naive) continueDormancy(i *naiveInstance, most int) *fsmpb.DormantAccounts {
	done, due := &fsmpb.DormantAccounts{Serial: i.serial}, i.idleSince(i.blocksBefore)
	if len(due) <= most {
		i.blocksBefore = 0
	}
	for _, a := range due[:min(len(due), most)] {
		n.block(a, accounts.BlockedAsDormant)
		i.left(a.area)
		done.Names = append(done.Names, a.name)
	}
	return done
}

// blockDormant implements A9, once or as a standing rule.
func (n *naive) blockDormant(out *fsmpb.Outcome, serial uint64, days uint32, standing bool) {
	i, refusal := n.instance(serial)
	if days > 3650 || days == 0 && !standing {
		refusal = refusals.New(refusals.Invalid)
	}
	out.Refusal = refusal
	if refusal != nil {
		return
	}
	if standing {
		i.dormantDays = days
	}
	done := &fsmpb.DormantAccounts{Serial: serial}
	if days > 0 && (!standing || i.knowsLogins() && n.today() > i.firstLogin+int64(days)) {
		done = n.beginDormancy(i, days, base.ExpireLimit)
	}
	out.Result = &fsmpb.Outcome_Dormant{Dormant: done}
}

// nextDormancy returns the instance that next has an account to block, and when. It returns nil if
// there is none.
func (n *naive) nextDormancy() (first *naiveInstance, ms int64) {
	for _, i := range n.instances {
		var due int64
		switch active := i.idleSince(n.today() + 1); {
		case i.blocksBefore != 0:
		case i.dormantDays == 0 || !i.knowsLogins() || len(active) == 0:
			continue
		default:
			due = (max(active[0].lastDay(), i.firstLogin) + 1 + int64(i.dormantDays)) * base.DayMs
		}
		if first == nil || due < ms {
			first, ms = i, due
		}
	}
	return first, ms
}

func (n *naive) expireDormant(done *fsmpb.Expired) {
	for left := base.ExpireLimit; ; left -= max(1, len(done.Dormant[len(done.Dormant)-1].Names)) {
		switch i, ms := n.nextDormancy(); {
		case i == nil || ms > n.wall:
			return
		case left == 0:
			done.More = true
			return
		case i.blocksBefore == 0:
			done.Dormant = append(done.Dormant, n.beginDormancy(i, i.dormantDays, left))
		default:
			done.Dormant = append(done.Dormant, n.continueDormancy(i, left))
		}
	}
}

// noteLogin implements A8 and A9. A dormant account gets a seat if one is free.
func (n *naive) noteLogin(cmd *fsmpb.NoteLogin) *fsmpb.Outcome {
	out := new(fsmpb.Outcome)
	switch i, a := n.account(new(fsmpb.Outcome), cmd.Serial, cmd.Name); {
	case a == nil:
	case a.blocked != accounts.BlockedAsDormant:
		n.loggedIn(i, a)
	case i.full(a.area):
		n.stop(i, a.area)
	default:
		n.seat(a)
		n.loggedIn(i, a)
		out.Result = i.accountResult(*a)
	}
	return out
}

func (n *naive) loggedIn(i *naiveInstance, a *naiveAccount) {
	if i.dormantDays != 0 && !i.knowsLogins() {
		i.firstLogin = n.today()
	}
	a.seen, a.loggedIn = n.today(), true
}
