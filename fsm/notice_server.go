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
// A check changes nothing, but returns a noticeCheck with any notification to send. Each sent notification leaves a
// record (a sentNotice), which prevents a repetition until a later check finds it obsolete.

// outageNoticeIntervalMs is the least time between two notifications about a server that keeps going down.
const outageNoticeIntervalMs = base.HourMs

// collectServer adds a monitored server to found if one of its checks has work to do.
func (t *tables) collectServer(found *fsmpb.PostNotices, server string) {
	if slices.ContainsFunc(t.checkServer(server), noticeCheck.hasWork) {
		found.Servers = append(found.Servers, server)
	}
}

// checkServer runs all checks for a monitored server.
func (t *tables) checkServer(server string) []noticeCheck {
	if !t.HasRule(rules.ObservationsSayMore) {
		return nil
	}
	monitored := func(p *seats.Pool) bool { return p.Active && !p.Monitoring.Ignored && !t.PoolHasEnded(p) }
	pools := slices.Collect(lists.Where(t.PoolsOfServer(server), monitored))
	return append(t.checkLicenseExpiries(server, pools), t.checkServerDown(server, pools))
}

// serverNotice returns a notification to the operators about pools of one server. It names the first pool, and has
// the number of pools in Size. pools must not be empty.
func (t *tables) serverNotice(kind notices.NoticeKind, pools []*seats.Pool) notices.Notice {
	return notices.Notice{
		Kind: kind, Server: pools[0].Monitoring.Server, Pool: pools[0].Name, Size: uint64(len(pools)),
		Address: t.Meta.Settings.OperatorAddress,
	}
}

// checkServerDown checks whether all pools of a server are stale, which means that no recent status has arrived.
func (t *tables) checkServerDown(server string, pools []*seats.Pool) noticeCheck {
	sent, wasSent := t.previousNotice(&sentNotice{Kind: notices.ServerDown, Name: server})
	if wasSent && t.Now.WallMs-sent.SentMs < outageNoticeIntervalMs {
		return noticeCheck{}
	}
	hasRecentStatus := func(p *seats.Pool) bool { return !p.Monitoring.Stale }
	if len(pools) == 0 || slices.ContainsFunc(pools, hasRecentStatus) {
		// The server is up, or is no longer monitored, so any reported outage is over.
		return noticeCheck{previous: sent, previousObsolete: wasSent}
	}
	notice := t.serverNotice(notices.ServerDown, pools)
	notice.SinceMs = t.serverLastSeenMs(pools)
	// An outage is identified by its start, which its record keeps in the general-purpose field Step.
	outageID := uint64(max(notice.SinceMs, 0))
	if alreadyReported := wasSent && sent.Step == outageID; alreadyReported {
		return noticeCheck{}
	}
	return noticeCheck{notice: &notice, newRecord: &sentNotice{Kind: notices.ServerDown, Name: server, Step: outageID}}
}

// serverLastSeenMs returns the time of the latest status of any of a server's pools.
func (t *tables) serverLastSeenMs(pools []*seats.Pool) (ms int64) {
	for _, p := range pools {
		ms = max(ms, t.LastObservation(p).GetSeenMs())
	}
	return ms
}

// checkLicenseExpiries checks whether a reminder is due, for each date on which some of a server's licenses will soon
// expire. It also checks which records of earlier reminders are obsolete.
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
		subject := licenseExpirySubject(server, endMs)
		notice := t.serverNotice(notices.LicensesExpire, expiring[endMs])
		checks = append(checks, t.checkReminder(subject, endMs, notice))
	}
	return t.appendReminderCleanup(checks, server)
}

// licenseExpirySubject identifies the reminders about the licenses of a server that expire at endMs. The date serves as
// the serial number, so that each date has a record of its own.
func licenseExpirySubject(server string, endMs int64) *sentNotice {
	return &sentNotice{Kind: notices.LicensesExpire, Name: server, Serial: uint64(max(endMs, 0))}
}

// appendReminderCleanup appends checks that delete the records of a server's reminders once their dates have passed.
// A record must stay that long even if the server's status no longer shows the date. The status may show a date only
// intermittently, and the reminder would repeat each time.
func (t *tables) appendReminderCleanup(checks []noticeCheck, server string) []noticeCheck {
	// The keys of the records begin with "KIND\x00SERVER\x00".
	prefix := store.NameKey(string(notices.LicensesExpire), store.NameKey(server, ""))
	for sent := range store.RowsWithPrefix(t.sentNotices, prefix) {
		checks = append(checks, noticeCheck{previous: sent, previousObsolete: sent.EndMs <= t.Now.WallMs})
	}
	return checks
}
