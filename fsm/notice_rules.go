package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/usage"
)

// Each check in this file decides whether one subject, such as a contract or a pool, needs a notification ("notice" in
// names). It compares the subject with the record of the previous notification (sentNotice), and changes nothing. The
// leader runs the checks to find work, and postNotices runs them again and acts on them. NoticeScan must know of
// each table and each date on which a check depends.
//
// All nodes must reach the same result, even during an upgrade. So a notification that a later revision of the rules
// has added is sent only once the cluster has adopted that revision.

const (
	// usageWarningIntervalMs is the minimum time between two usage warnings for the same subject, unless use
	// reaches a higher threshold.
	usageWarningIntervalMs = base.DayMs
	// minWarnedSize is the smallest area or pool that gets usage warnings. Smaller ones are full as
	// soon as they are used.
	minWarnedSize = 5
	// clearMarginPercent is how far use must fall below the lower threshold before a warning is cleared.
	clearMarginPercent = 10
	// recentEndMs is how long after its end a contract can still trigger a ContractOver notification.
	recentEndMs = 30 * base.DayMs
)

// noticeCheck is the result of checking whether a subject needs a notification.
type noticeCheck struct {
	// previous is the record of the previous notification. If there was none, it only identifies the subject.
	previous *sentNotice
	// notice is the notification to send, or nil. newRecord is stored with it, to prevent a repetition.
	notice    *notices.Notice
	newRecord *sentNotice
	// previousObsolete is true if the previous notification no longer applies, so that its record is to be deleted.
	previousObsolete bool
}

// hasWork reports whether there is a notification to create, or a record to delete.
func (check noticeCheck) hasWork() bool { return check.notice != nil || check.previousObsolete }

// nothingDue is the result for a subject that has ended or is gone. Any earlier notification is obsolete.
func (t *tables) nothingDue(subject *sentNotice) noticeCheck {
	sent, wasSent := t.previousNotice(subject)
	return noticeCheck{previous: sent, previousObsolete: wasSent}
}

// checkContractGrace checks whether a contract's grace period has begun or ended, depending on kind. The grace period
// lasts from the term's expiry until its end. Each notification goes out once for each end date.
func (t *tables) checkContractGrace(id string, kind notices.NoticeKind) noticeCheck {
	c, ok := t.ContractTable.Get(id)
	if !ok || t.Meta.Rules < rules.Revision2 {
		return noticeCheck{}
	}
	term := t.TermOf(c)
	endMs := term.UntilMs
	// The notification is due from fromMs until untilMs.
	fromMs, untilMs := term.Expiry().UnixMilli(), endMs
	if kind == notices.ContractOver {
		fromMs, untilMs = endMs, endMs+recentEndMs
	}
	sent, wasSent := t.previousNotice(&sentNotice{Kind: kind, Name: id})
	check := noticeCheck{previous: sent, previousObsolete: wasSent && sent.EndMs != endMs}
	isDue := fromMs <= t.Now.WallMs && t.Now.WallMs < untilMs
	if isDue && sent.EndMs != endMs && !t.needsNoReminder(c) {
		check.notice = &notices.Notice{Kind: kind, Contract: id, Address: t.ContractContact(id), EndMs: endMs}
		check.newRecord = &sentNotice{Kind: kind, Name: id, EndMs: endMs}
	}
	return check
}

// checkAreaExcess checks whether an instance has more active users in an area than licenses (rule I5). The notification
// goes out once, and again if the limit falls below the one that was reported, which the record keeps in Step.
func (t *tables) checkAreaExcess(serial uint64, area string) noticeCheck {
	sent, wasSent := t.previousNotice(&sentNotice{Kind: notices.AreaOver, Serial: serial, Area: area})
	instance, ok := t.InstanceTable.Get(serial)
	counts, _ := t.AccountCounts.Get(serial)
	if !ok || counts.Active.Get(area) <= t.Limits(instance).Get(area) || t.Meta.Rules < rules.Revision2 {
		return noticeCheck{previous: sent, previousObsolete: wasSent}
	}
	limit := t.Limits(instance).Get(area)
	if wasSent && limit >= sent.Step {
		return noticeCheck{}
	}
	return noticeCheck{
		notice:    t.AreaNotice(notices.AreaOver, instance, area),
		newRecord: &sentNotice{Kind: notices.AreaOver, Serial: serial, Area: area, Step: limit},
	}
}

// checkNodeLost checks for a notification to the operators about a lost node. sinceMs is 0 if the node is reachable.
func (t *tables) checkNodeLost(node string, sinceMs int64) noticeCheck {
	subject := &sentNotice{Kind: notices.NodeLost, Name: node}
	sent, wasSent := t.previousNotice(subject)
	if wasSent || sinceMs == 0 {
		return noticeCheck{previous: sent, previousObsolete: wasSent && sinceMs == 0}
	}
	address := t.Meta.Settings.OperatorAddress
	notice := &notices.Notice{Kind: notices.NodeLost, Node: node, SinceMs: sinceMs, Address: address}
	return noticeCheck{notice: notice, newRecord: subject}
}

// checkOffer checks for a notification that seats are offered to a ticket (rule Q2), if its user's name is an address.
func (t *tables) checkOffer(id uint64) noticeCheck {
	subject := &sentNotice{Kind: notices.SeatsOffered, Serial: id}
	sent, wasSent := t.previousNotice(subject)
	ticket, exists := t.TicketTable().Get(id)
	check := noticeCheck{previous: sent, previousObsolete: wasSent && !exists}
	if !exists || wasSent || !ticket.Offered || signed.CheckEmail("user", ticket.Ask.User) != nil {
		return check
	}
	if p := t.PoolByID(ticket.PoolID); p.MailOffers {
		check.notice = &notices.Notice{
			Kind:     notices.SeatsOffered,
			Contract: p.Contract,
			Address:  ticket.Ask.User,
			Pool:     p.Name,
			Product:  ticket.Ask.Product,
			Ticket:   id,
			EndMs:    ticket.EndsMs + t.Now.PauseMs, // converts the lease clock to the wall clock
		}
		check.newRecord = subject
	}
	return check
}

// reminderDays lists how many days before an end the reminders go out, earliest first.
var reminderDays = []uint64{60, 30, 7, 1}

// checkReminder checks whether a reminder of endMs is due. An endMs of 0 means no end. The reminders start again if the
// end has changed. subject is a record with only its identifying fields, and notice still lacks its kind and its dates.
func (t *tables) checkReminder(subject *sentNotice, endMs int64, notice notices.Notice) noticeCheck {
	sent, wasSent := t.previousNotice(subject)
	check := noticeCheck{previous: sent}
	step := reminderStep(t.Now.WallMs, endMs)
	alreadyReminded := wasSent && sent.EndMs == endMs && sent.Step <= step
	switch {
	case step == 0:
		check.previousObsolete = wasSent
	case !alreadyReminded:
		notice.Kind = subject.Kind
		notice.EndMs = endMs
		// A part of a day counts as a whole one.
		daysLeft := (endMs - t.Now.WallMs + base.DayMs - 1) / base.DayMs
		notice.Days = uint64(daysLeft) //nolint:gosec // G115: the end is in the future
		check.notice = &notice
		check.newRecord = store.Edit(subject)
		check.newRecord.EndMs = endMs
		check.newRecord.Step = step
	}
	return check
}

// reminderStep returns the latest step of reminderDays that has been reached. It returns 0 if the end
// is too far away or has passed. For example, with 20 days left the step is 30.
func reminderStep(nowMs, endMs int64) (days uint64) {
	leftMs := endMs - nowMs
	for _, step := range reminderDays {
		if leftMs > 0 && uint64(leftMs) <= step*base.DayMs {
			days = step
		}
	}
	return days
}

func (t *tables) checkContractExpiry(id string) noticeCheck {
	subject := &sentNotice{Kind: notices.ContractExpires, Name: id}
	var endMs int64
	if c, ok := t.ContractTable.Get(id); ok {
		endMs = t.TermOf(c).Expiry().UnixMilli()
		if reminderStep(t.Now.WallMs, endMs) != 0 && t.needsNoReminder(c) {
			endMs = 0
		}
	}
	return t.checkReminder(subject, endMs, notices.Notice{Contract: id, Address: t.ContractContact(id)})
}

func (t *tables) needsNoReminder(c *contracts.Contract) bool {
	return t.HasRule(rules.EndsFollowTheTimeline) && (c.IsRefunded() || pooling.IsReplaced(&t.Tables, c))
}

// checkPoolExpiry checks for a reminder about an active pool that ends before its contract (rule P3).
func (t *tables) checkPoolExpiry(name string) noticeCheck {
	subject := &sentNotice{Kind: notices.PoolExpires, Name: name}
	p, ok := t.PoolTable().Get(name)
	// The contract's own reminder covers a pool that lasts as long.
	if !ok || !p.Active || p.ValidUntilMs >= t.PoolTerm(p).Expiry().UnixMilli() {
		return t.nothingDue(subject)
	}
	notice := notices.Notice{Contract: p.Contract, Address: t.ContractContact(p.Contract), Pool: name}
	return t.checkReminder(subject, p.ValidUntilMs, notice)
}

// checkPoolShrinking checks for a reminder that an active pool loses seats.
func (t *tables) checkPoolShrinking(name string, outlook pooling.Outlook) noticeCheck {
	subject := &sentNotice{Kind: notices.PoolShrinks, Name: name}
	p, ok := t.PoolTable().Get(name)
	if !ok || !p.Active {
		return t.nothingDue(subject)
	}
	shrinking := cmp.Or(outlook.ShrinkingToAnnounce(p), new(seats.Shrinking))
	return t.checkDrop(subject, shrinking.AtMs, notices.Notice{
		Contract:   shrinking.Contract,
		Pool:       name,
		Product:    shrinking.Line,
		Size:       shrinking.From,
		Allocation: shrinking.To,
	})
}

// checkAreaShrinking checks for a reminder that an instance has users in an area whose licenses will be too few.
func (t *tables) checkAreaShrinking(serial uint64, area string) noticeCheck {
	subject := &sentNotice{Kind: notices.AreaShrinks, Serial: serial, Area: area}
	i, ok := t.InstanceTable.Get(serial)
	if !ok || !i.Allocation.Has(area) || !t.HasRule(rules.EndsFollowTheTimeline) {
		return t.nothingDue(subject)
	}
	drop := t.NextUserDrop(i.Contract, area)
	if counts, _ := t.AccountCounts.Get(serial); drop == nil || counts.Active.Get(area) == 0 {
		return t.checkDrop(subject, 0, notices.Notice{})
	}
	return t.checkDrop(subject, drop.UntilMs, notices.Notice{
		Contract: drop.Revision.Key(), Serial: serial, Instance: i.Name, Area: area,
		Size: drop.From, Allocation: drop.Limit, Active: drop.Active,
	})
}

// checkDrop is checkReminder for a date that comes and goes with the use. So that nobody is flooded, it remembers a
// reminder until its date, and waits for a day before it announces another date.
func (t *tables) checkDrop(subject *sentNotice, atMs int64, notice notices.Notice) noticeCheck {
	check := t.checkReminder(subject, atMs, notice)
	sent := check.previous
	otherDateStands := sent.EndMs != atMs && t.Now.WallMs < sent.EndMs && t.HasRule(rules.EndsFollowTheTimeline)
	if otherDateStands && (check.notice == nil || t.Now.WallMs < sent.SentMs+usageWarningIntervalMs) {
		return noticeCheck{previous: sent}
	}
	if check.notice != nil {
		check.notice.Address = t.ContractContact(notice.Contract)
	}
	return check
}

// checkCertificateExpiry checks for a reminder to the operators that a node's certificate expires.
// endMs is 0 if the node has left the cluster.
func (t *tables) checkCertificateExpiry(node string, endMs int64) noticeCheck {
	if !t.HasRule(rules.NoticesSayMore) {
		return noticeCheck{}
	}
	subject := &sentNotice{Kind: notices.CertificateExpires, Name: node}
	return t.checkReminder(subject, endMs, notices.Notice{Node: node, Address: t.Meta.Settings.OperatorAddress})
}

func (t *tables) checkTokenExpiry(id uint64) noticeCheck {
	subject := &sentNotice{Kind: notices.TokenExpires, Serial: id}
	token, ok := t.TokenTable.Get(id)
	if !ok || t.Meta.Rules < rules.Revision3 {
		return t.nothingDue(subject)
	}
	if from, warns := token.ExpiryWarningsFromMs(); !warns || t.Now.WallMs < from {
		return t.nothingDue(subject)
	}
	knowsBuyers := t.HasRule(rules.KeysBelongToSales)
	if knowsBuyers && token.Name == tokens.AdministratorName && token.Scope.Customer != "" && token.LastUsedMs == 0 {
		return t.nothingDue(subject) // every order creates this token, but most buyers never get it
	}

	notice := notices.Notice{Token: token.ID, TokenName: token.Name, Address: t.Meta.Settings.OperatorAddress}
	notice.Customer = t.CallerQuotaCustomer(token.Scope)
	if owner, hosted := t.CustomerTable.Get(token.Scope.Customer); hosted {
		notice.Customer = owner.Customer
		if !knowsBuyers || !t.IsPrivateBuyer(owner.Customer) { // a private buyer can't replace their key
			notice.Address = t.CustomerContact(owner)
		}
	}
	return t.checkReminder(subject, token.ExpiryMs, notice)
}

// checkUsage checks whether use has reached a warning threshold. Each threshold triggers one notification. The warning
// is cleared once use is well below the lower threshold and a day has passed, so that fluctuating use floods nobody.
func (t *tables) checkUsage(subject *sentNotice, used, size uint64, notice notices.Notice) noticeCheck {
	sent, wasSent := t.previousNotice(subject)
	check := noticeCheck{previous: sent}
	settings := t.Meta.Settings
	var percent, reachedThreshold uint64
	if size >= minWarnedSize {
		percent = used * 100 / size
	}
	for _, threshold := range []uint64{settings.WarnPercent, settings.AlarmPercent} {
		if percent >= threshold {
			reachedThreshold = max(reachedThreshold, threshold)
		}
	}
	switch {
	case reachedThreshold > sent.Step:
		notice.Used = used
		notice.Size = size
		notice.Percent = reachedThreshold
		check.notice = &notice
		check.newRecord = store.Edit(subject)
		check.newRecord.Step = reachedThreshold
	case wasSent:
		wellBelow := percent+clearMarginPercent <= min(settings.WarnPercent, settings.AlarmPercent)
		dayHasPassed := t.Now.WallMs-sent.SentMs >= usageWarningIntervalMs
		check.previousObsolete = size == 0 || (wellBelow && dayHasPassed)
	}
	return check
}

// checkPoolUsage checks a pool's use. It takes the hour's high-water mark, so that it sees a peak between two scans.
// sizeOf is usableSize, or a cache of it.
func (t *tables) checkPoolUsage(name string, sizeOf func(*pools.Pool) uint64) noticeCheck {
	subject := &sentNotice{Kind: notices.PoolFilling, Name: name}
	p, ok := t.PoolTable().Get(name)
	if !ok || t.PoolHasEnded(p) {
		return t.nothingDue(subject)
	}
	used := t.UseOf(p).InUse()
	// The pool's total is recorded under the empty product name, unless the pool has only one product.
	product := ""
	if len(p.Products) == 1 {
		product = p.Products[0].Name
	}
	if row, ok := t.UsageTable.Get(usage.UsageKey(name, product, t.Now.WallMs/base.HourMs)); ok {
		used = max(used, row.HighWater)
	}
	return t.checkUsage(subject, used, sizeOf(p), notices.Notice{
		Kind:     notices.PoolFilling,
		Contract: p.Contract,
		Address:  t.ContractContact(p.Contract),
		Pool:     name,
		Product:  p.Stock.GetUnits(), // empty unless the pool counts units rather than seats
	})
}

func (t *tables) usableSize(p *pools.Pool) uint64 {
	if len(p.MoreContracts) == 0 {
		return p.MaxInUse()
	}
	return min(p.MaxInUse(), t.CurrentSupply(p)) // some of the contracts may not be in force now
}

// checkAreaUsage checks how much of an area's allocation its active accounts use.
func (t *tables) checkAreaUsage(serial uint64, area string) noticeCheck {
	subject := &sentNotice{Kind: notices.AreaFilling, Serial: serial, Area: area}
	i, ok := t.InstanceTable.Get(serial)
	if !ok {
		return t.nothingDue(subject)
	}
	notice := t.AreaNotice(notices.AreaFilling, i, area)
	if notice.Active > notice.Allocation && t.Meta.Rules >= rules.Revision2 {
		return noticeCheck{} // checkAreaExcess reports this case
	}
	// notice.Allocation may include an overdraft. Leave that out, to warn before the vendor bills for it.
	notice.Allocation = min(notice.Allocation, i.Allocation.Get(area))
	return t.checkUsage(subject, notice.Active, notice.Allocation, *notice)
}

// Each feature of a monitored license server is a pool. A server can have hundreds of features, so it gets one
// notification for all of them (rule O9).

// outageNoticeIntervalMs is the least time between two notifications about a server that keeps going down.
const outageNoticeIntervalMs = base.HourMs

func (t *tables) checkServer(server string) []noticeCheck {
	if !t.HasRule(rules.ObservationsSayMore) {
		return nil
	}
	monitored := func(p *pools.Pool) bool { return p.Active && !p.Monitoring.Ignored && !t.PoolHasEnded(p) }
	poolList := slices.Collect(lists.Where(t.PoolsOfServer(server), monitored))
	return append(t.checkLicenseExpiries(server, poolList), t.checkServerDown(server, poolList))
}

// serverNotice returns a notification to the operators about pools of one server. It names the first pool, and has
// the number of pools in Size. pools must not be empty.
func (t *tables) serverNotice(kind notices.NoticeKind, list []*pools.Pool) notices.Notice {
	return notices.Notice{
		Kind: kind, Server: list[0].Monitoring.Server, Pool: list[0].Name, Size: uint64(len(list)),
		Address: t.Meta.Settings.OperatorAddress,
	}
}

// checkServerDown checks whether all pools of a server are stale, which means that no recent status has arrived.
func (t *tables) checkServerDown(server string, list []*pools.Pool) noticeCheck {
	sent, wasSent := t.previousNotice(&sentNotice{Kind: notices.ServerDown, Name: server})
	if wasSent && t.Now.WallMs-sent.SentMs < outageNoticeIntervalMs {
		return noticeCheck{previous: sent}
	}
	hasRecentStatus := func(p *pools.Pool) bool { return !p.Monitoring.Stale }
	if len(list) == 0 || slices.ContainsFunc(list, hasRecentStatus) {
		// The server is up, or is no longer monitored, so any reported outage is over.
		return noticeCheck{previous: sent, previousObsolete: wasSent}
	}
	notice := t.serverNotice(notices.ServerDown, list)
	for _, p := range list {
		notice.SinceMs = max(notice.SinceMs, t.LastObservation(p).GetSeenMs())
	}
	// An outage is identified by its start, which its record keeps in the general-purpose field Step.
	outageID := uint64(max(notice.SinceMs, 0))
	if wasSent && sent.Step == outageID {
		return noticeCheck{}
	}
	return noticeCheck{notice: &notice, newRecord: &sentNotice{Kind: notices.ServerDown, Name: server, Step: outageID}}
}

// checkLicenseExpiries checks whether a reminder is due, for each date on which some of a server's licenses will soon
// expire. It also checks which records of earlier reminders are obsolete.
func (t *tables) checkLicenseExpiries(server string, poolList []*pools.Pool) (checks []noticeCheck) {
	var dates []int64
	expiring := map[int64][]*pools.Pool{}
	for _, p := range poolList {
		for _, expiry := range p.Monitoring.Expiries {
			if reminderStep(t.Now.WallMs, expiry.EndsMs) != 0 {
				dates = append(dates, expiry.EndsMs)
				expiring[expiry.EndsMs] = append(expiring[expiry.EndsMs], p)
			}
		}
	}
	for _, endMs := range lists.SortedSet(dates) {
		// The date serves as the serial number, so that each date has a record of its own.
		subject := &sentNotice{Kind: notices.LicensesExpire, Name: server, Serial: uint64(max(endMs, 0))}
		notice := t.serverNotice(notices.LicensesExpire, expiring[endMs])
		checks = append(checks, t.checkReminder(subject, endMs, notice))
	}
	// A record stays until its date has passed, even if the server's status no longer shows the date. The status may
	// show a date only intermittently, and the reminder would repeat each time.
	prefix := store.NameKey(string(notices.LicensesExpire), store.NameKey(server, ""))
	for sent := range store.RowsWithPrefix(t.sentNotices, prefix) {
		checks = append(checks, noticeCheck{previous: sent, previousObsolete: sent.EndMs <= t.Now.WallMs})
	}
	return checks
}
