package fsm

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// instanceDenial says why nobody may log in to an instance at a wall time; empty if it works (rule A8).
func (t *tables) instanceDenial(serial uint64, nowMs int64) signed.Denial {
	i, ok := t.instances.get(serial)
	if !ok {
		return signed.DeniedRemoved
	}
	c, _ := t.contracts.get(i.Contract)
	switch now := t.clock.tick(nowMs, 0); {
	case c.ended(now):
		return signed.DeniedEnded
	case now.Wall().Before(c.Doc.Start):
		return signed.DeniedNotStarted
	case i.ActivatedMs == 0:
		return signed.DeniedNotActivated
	}
	return ""
}

// Denies says why an account of an instance may not log in at a wall time; empty if it may (rule A8). A nil account is one that does not exist.
func (v *View) Denies(serial uint64, a *Account, nowMs int64) signed.Denial {
	switch denial := v.instanceDenial(serial, nowMs); {
	case denial != "":
		return denial
	case a == nil:
		return signed.DeniedNoAccount
	case a.Active():
		return ""
	case a.Blocked == blockedByLimit:
		return signed.DeniedWaiting
	case a.Blocked == blockedByDirectory:
		return signed.DeniedNotListed
	}
	return signed.DeniedBlocked
}

// LoginNoted reports whether the account's last login is on the day (UTC) of a wall time, or later.
func (a *Account) LoginNoted(nowMs int64) bool { return nowMs < a.LoginMs+dayMs }

// noteLogin keeps the day of a login (rule A8). It has no result and no refusal, which would name the person in the audit trail.
func (s *State) noteLogin(cmd *fsmpb.NoteLogin) {
	if _, a, refusal := s.namedAccount(cmd.Serial, cmd.Name); refusal == nil {
		next := edit(a)
		next.LoginMs = s.clock.WallMs - s.clock.WallMs%dayMs
		s.setAccount(next)
	}
}

// Permit is what an instance may do from a wall time on without asking again, for some of its accounts (rule I7).
func (v *View) Permit(x InstanceStatus, accounts []string, nowMs int64) *signed.Permit {
	c, _ := v.contracts.get(x.Contract)
	now := v.clock.tick(nowMs, 0).Wall().UTC().Truncate(time.Second)
	p := &signed.Permit{
		Cluster: v.meta.ClusterID, Serial: x.Serial, Contract: x.Contract, Issued: now, Expiry: c.Expires(), Ends: c.Ends(),
		Until:  now.Add(time.Duration(v.meta.Settings.OfflineHours) * time.Hour), //nolint:gosec // G115: it was held to its bounds when it was read
		Denial: v.instanceDenial(x.Serial, nowMs), Reports: x.Reports, Areas: map[string]signed.PermitArea{}, Accounts: signed.AccountsSum(accounts),
	}
	if p.Ends.Before(p.Until) {
		p.Until = p.Ends
	}
	for _, area := range totalsOf(x.Allocation, counts{active: x.Active}) {
		p.Areas[area.Area] = signed.PermitArea{Allocation: area.Maximum, Active: area.Active}
	}
	return p
}

// ActiveNames are the names of an instance's active accounts, in order.
func (v *View) ActiveNames(serial uint64) (names []string) {
	v.eachAccount(serial, func(a *Account) {
		if a.Active() {
			names = append(names, a.Name)
		}
	})
	return names
}
