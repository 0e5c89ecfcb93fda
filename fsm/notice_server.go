package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
)

// This file has the notifications about other license servers that licet monitors. Each feature of such a server is a
// pool whose Monitoring field is set. A server can have hundreds of features, so it gets one notification for all of
// them (rule O9).
//
// A check changes nothing, but returns a noticeCheck that says what to do: send notice and store the record next, or
// forget the record sent because it is obsolete. An empty noticeCheck means that there is nothing to do.

// outageQuietMs is the least time between two notifications about a server that keeps going down.
const outageQuietMs = base.HourMs

// findServer adds a monitored server to found if one of its checks has work to do.
func (t *tables) findServer(found *fsmpb.PostNotices, server string) {
	if slices.ContainsFunc(t.checkServer(server), noticeCheck.hasWork) {
		found.Servers = append(found.Servers, server)
	}
}

// checkServer runs all checks for a monitored server.
func (t *tables) checkServer(server string) []noticeCheck {
	if !t.Follows(rules.ObservationsSayMore) {
		return nil
	}
	monitored := func(p *seats.Pool) bool { return p.Active && !p.Monitoring.Ignored && !t.PoolHasEnded(p) }
	pools := slices.Collect(lists.Where(t.PoolsOfServer(server), monitored))
	return append(t.checkLicenseExpiries(server, pools), t.checkServerDown(server, pools))
}

// serverNotice returns a notification to the operators about pools of one server. pools must not be empty.
func (t *tables) serverNotice(kind notices.NoticeKind, pools []*seats.Pool) notices.Notice {
	return notices.Notice{
		Kind: kind, Server: pools[0].Monitoring.Server, Pool: pools[0].Name, Size: uint64(len(pools)),
		Address: t.Meta.Settings.OperatorAddress,
	}
}

// checkServerDown checks whether all pools of a server are stale, which means that no recent status has arrived. To
// report each outage only once, it stores the time at which the server was last seen in sentNotice.Step.
func (t *tables) checkServerDown(server string, pools []*seats.Pool) noticeCheck {
	sent, wasSent := t.lastSent(&sentNotice{Kind: notices.ServerDown, Name: server})
	if wasSent && t.Now.WallMs-sent.SentMs < outageQuietMs {
		return noticeCheck{}
	}
	if len(pools) == 0 || slices.ContainsFunc(pools, func(p *seats.Pool) bool { return !p.Monitoring.Stale }) {
		// The server is up, or is no longer monitored, so any reported outage is over.
		return noticeCheck{sent: sent, obsolete: wasSent}
	}
	notice := t.serverNotice(notices.ServerDown, pools)
	for _, p := range pools {
		notice.SinceMs = max(notice.SinceMs, t.SightingOf(p).GetSeenMs())
	}
	lastSeenMs := uint64(max(notice.SinceMs, 0))
	if wasSent && sent.Step == lastSeenMs {
		return noticeCheck{}
	}
	return noticeCheck{notice: &notice, next: &sentNotice{Kind: notices.ServerDown, Name: server, Step: lastSeenMs}}
}

// checkLicenseExpiries checks for reminders of the dates on which a server's licenses expire. The record of a sent
// reminder stays until its date has passed. Otherwise the reminder would repeat, because the server's status (lmstat)
// may show a date only intermittently.
func (t *tables) checkLicenseExpiries(server string, pools []*seats.Pool) (checks []noticeCheck) {
	var dates []int64
	expiring := map[int64][]*seats.Pool{}
	for _, p := range pools {
		for _, expiry := range p.Monitoring.Expiries {
			expiresSoon := reminderStep(t.Now.WallMs, expiry.EndsMs) != 0
			if expiresSoon {
				dates = append(dates, expiry.EndsMs)
				expiring[expiry.EndsMs] = append(expiring[expiry.EndsMs], p)
			}
		}
	}
	for _, endMs := range lists.SortedSet(dates) {
		// Serial holds the date, so that each date has a record of its own.
		subject := &sentNotice{Kind: notices.LicensesExpire, Name: server, Serial: uint64(max(endMs, 0))}
		notice := t.serverNotice(notices.LicensesExpire, expiring[endMs])
		checks = append(checks, t.checkReminder(subject, endMs, notice))
	}
	// Forget the server's reminders of dates that have passed.
	prefix := store.NameKey(string(notices.LicensesExpire), store.NameKey(server, ""))
	for sent := range store.RowsUnder(t.sentNotices, prefix) {
		checks = append(checks, noticeCheck{sent: sent, obsolete: sent.EndMs <= t.Now.WallMs})
	}
	return checks
}
