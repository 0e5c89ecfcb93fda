package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// A monitored server can have hundreds of features, so it gets one notice for all of them (rule O9).

// outageQuietMs is the least time between two notices about a server that keeps going down.
const outageQuietMs = hourMs

func (t *tables) findServer(found *fsmpb.PostNotices, server string) {
	if slices.ContainsFunc(t.serverFindings(server), finding.news) {
		found.Servers = append(found.Servers, server)
	}
}

func (t *tables) serverFindings(server string) []finding {
	if !t.follows(ObservationsSayMore) {
		return nil
	}
	monitored := func(p *Pool) bool { return p.Active && !p.Watch.Ignored && !t.over(p) }
	pools := slices.Collect(where(t.serverPools(server), monitored))
	return append(t.licensesExpire(server, pools), t.serverDown(server, pools))
}

func (t *tables) serverNotice(kind NoticeKind, pools []*Pool) Notice {
	return Notice{
		Kind: kind, Server: pools[0].Watch.Server, Pool: pools[0].Name, Size: uint64(len(pools)),
		Address: t.meta.Settings.OperatorAddress,
	}
}

// serverDown checks whether all pools of a server are stale. The record's Step tells one outage from the next.
func (t *tables) serverDown(server string, pools []*Pool) finding {
	sent, known := t.lastSent(&SentNotice{Kind: ServerDown, Name: server})
	if known && t.clock.WallMs-sent.SentMs < outageQuietMs {
		return finding{}
	}
	if len(pools) == 0 || slices.ContainsFunc(pools, func(p *Pool) bool { return !p.Watch.Stale }) {
		return finding{sent: sent, over: known}
	}
	notice := t.serverNotice(ServerDown, pools)
	for _, p := range pools {
		notice.SinceMs = max(notice.SinceMs, t.sightingOf(p).GetSeenMs())
	}
	outage := uint64(max(notice.SinceMs, 0))
	if known && sent.Step == outage {
		return finding{}
	}
	return finding{notice: &notice, next: &SentNotice{Kind: ServerDown, Name: server, Step: outage}}
}

// licensesExpire checks for reminders of a server's expiry dates. Each date keeps its record until it has passed,
// because lmstat may show a date on and off.
func (t *tables) licensesExpire(server string, pools []*Pool) (list []finding) {
	var dates []int64
	expiring := map[int64][]*Pool{}
	for _, p := range pools {
		for _, x := range p.Watch.Expiries {
			if ahead(t.clock.WallMs, x.EndsMs) != 0 {
				dates = append(dates, x.EndsMs)
				expiring[x.EndsMs] = append(expiring[x.EndsMs], p)
			}
		}
	}
	for _, endMs := range sortedSet(dates) {
		subject := &SentNotice{Kind: LicensesExpire, Name: server, Serial: uint64(max(endMs, 0))}
		list = append(list, t.endAhead(subject, endMs, t.serverNotice(LicensesExpire, expiring[endMs])))
	}
	for sent := range rowsUnder(t.sentNotices, nameKey(string(LicensesExpire), nameKey(server, ""))) {
		list = append(list, finding{sent: sent, over: sent.EndMs <= t.clock.WallMs})
	}
	return list
}
