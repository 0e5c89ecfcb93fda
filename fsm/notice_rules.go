package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
)

// Each check in this file decides whether one subject, such as a contract or a pool, needs a notification ("notice" in
// names). Checks change nothing. The leader runs them to find work, and postNotices runs them again and acts on them.
//
// All nodes must reach the same result, even during an upgrade. So a notification that a later revision of the rules
// has added is sent only once the cluster follows that revision (t.Meta.Rules, t.Follows).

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

// reminderDays lists how many days before an end the reminders go out, earliest first.
var reminderDays = []uint64{60, 30, 7, 1}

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

// checkReminder checks whether a reminder of endMs is due. An endMs of 0 means no end. The reminders
// start again if the end has changed. subject is a record with only its identifying fields, and notice is the
// reminder to send, still without its dates.
func (t *tables) checkReminder(subject *sentNotice, endMs int64, notice notices.Notice) noticeCheck {
	sent, wasSent := t.previousNotice(subject)
	check := noticeCheck{previous: sent}
	step := reminderStep(t.Now.WallMs, endMs)
	alreadyReminded := wasSent && sent.EndMs == endMs && sent.Step <= step
	switch {
	case step == 0:
		check.previousObsolete = wasSent
	case !alreadyReminded:
		notice.EndMs = endMs
		// A part of a day counts as a whole one.
		daysLeft := (endMs - t.Now.WallMs + base.DayMs - 1) / base.DayMs
		notice.Days = uint64(daysLeft) //nolint:gosec // G115: the end is in the future
		check.notice = &notice
		check.newRecord = &sentNotice{
			Kind:   subject.Kind,
			Name:   subject.Name,
			Serial: subject.Serial,
			EndMs:  endMs,
			Step:   step,
		}
	}
	return check
}

// noReminderDue is the result for a subject that has no end to announce. Any earlier reminder is obsolete.
func (t *tables) noReminderDue(subject *sentNotice) noticeCheck {
	const noEnd = 0
	return t.checkReminder(subject, noEnd, notices.Notice{})
}

// checkContractExpiry checks for a reminder that a contract expires.
func (t *tables) checkContractExpiry(id string) noticeCheck {
	subject := &sentNotice{Kind: notices.ContractExpires, Name: id}
	var endMs int64
	if c, ok := t.ContractTable.Get(id); ok {
		endMs = c.Expires().UnixMilli()
	}
	notice := notices.Notice{Kind: notices.ContractExpires, Contract: id, Address: t.ContractContact(id)}
	return t.checkReminder(subject, endMs, notice)
}

// checkContractGrace checks whether a contract's grace period has begun or ended, depending on kind. The grace period
// lasts from Expires until Ends. Each notification goes out once for each end date.
func (t *tables) checkContractGrace(id string, kind notices.NoticeKind) noticeCheck {
	c, ok := t.ContractTable.Get(id)
	if !ok || t.Meta.Rules < rules.Revision2 {
		return noticeCheck{}
	}
	endMs := c.Ends().UnixMilli()
	// The notification is due from fromMs until untilMs.
	fromMs, untilMs := c.Expires().UnixMilli(), endMs
	if kind == notices.ContractOver {
		fromMs, untilMs = endMs, endMs+recentEndMs
	}
	sent, wasSent := t.previousNotice(&sentNotice{Kind: kind, Name: id})
	check := noticeCheck{previous: sent, previousObsolete: wasSent && sent.EndMs != endMs}
	isDue := fromMs <= t.Now.WallMs && t.Now.WallMs < untilMs
	alreadyAnnounced := sent.EndMs == endMs
	if isDue && !alreadyAnnounced {
		check.notice = &notices.Notice{Kind: kind, Contract: id, Address: t.ContractContact(id), EndMs: endMs}
		check.newRecord = &sentNotice{Kind: kind, Name: id, EndMs: endMs}
	}
	return check
}

// checkPoolExpiry checks for a reminder about an active pool that ends before its contract (rule P3).
func (t *tables) checkPoolExpiry(name string) noticeCheck {
	subject := &sentNotice{Kind: notices.PoolExpires, Name: name}
	p, ok := t.PoolTable.Get(name)
	if !ok {
		return t.noReminderDue(subject)
	}
	endMs := p.ValidUntilMs
	// An inactive pool needs no reminder, and the contract's own reminder covers a pool that lasts as long.
	if !p.Active || endMs >= t.LastContract(p).Expires().UnixMilli() {
		endMs = 0
	}
	return t.checkReminder(subject, endMs, notices.Notice{
		Kind:     notices.PoolExpires,
		Contract: p.Contract,
		Address:  t.ContractContact(p.Contract),
		Pool:     name,
	})
}

// checkUsage checks whether use has reached a warning threshold. Each threshold triggers one
// notification. The warning is cleared once use is well below the lower threshold and a day has
// passed, so that fluctuating use does not flood anybody.
func (t *tables) checkUsage(subject *sentNotice, used, size uint64, notice notices.Notice) noticeCheck {
	sent, wasSent := t.previousNotice(subject)
	check := noticeCheck{previous: sent}
	settings := t.Meta.Settings
	var percent uint64
	if size >= minWarnedSize {
		percent = used * 100 / size
	}
	reachedThreshold := t.usageThresholdReached(percent)
	warnedThreshold := sent.Step // 0 if there was no warning
	switch {
	case reachedThreshold > warnedThreshold:
		notice.Used = used
		notice.Size = size
		notice.Percent = reachedThreshold
		check.notice = &notice
		check.newRecord = &sentNotice{
			Kind:   subject.Kind,
			Name:   subject.Name,
			Serial: subject.Serial,
			Area:   subject.Area,
			Step:   reachedThreshold,
		}
	case wasSent:
		wellBelow := percent+clearMarginPercent <= min(settings.WarnPercent, settings.AlarmPercent)
		dayHasPassed := t.Now.WallMs-sent.SentMs >= usageWarningIntervalMs
		check.previousObsolete = size == 0 || (wellBelow && dayHasPassed)
	}
	return check
}

// usageThresholdReached returns the highest warning threshold that a percentage reaches, or 0 if it reaches none.
func (t *tables) usageThresholdReached(percent uint64) (reached uint64) {
	for _, threshold := range []uint64{t.Meta.Settings.WarnPercent, t.Meta.Settings.AlarmPercent} {
		if percent >= threshold {
			reached = max(reached, threshold)
		}
	}
	return reached
}

// noUsageWarningDue is the result for a pool or area that has ended or is gone. Any earlier warning is obsolete.
func (t *tables) noUsageWarningDue(subject *sentNotice) noticeCheck {
	const used, size = 0, 0
	return t.checkUsage(subject, used, size, notices.Notice{})
}

// checkPoolUsage checks a pool's use. It takes the hour's high-water mark, so that it sees a peak between two scans.
func (t *tables) checkPoolUsage(name string) noticeCheck {
	subject := &sentNotice{Kind: notices.PoolFilling, Name: name}
	p, ok := t.PoolTable.Get(name)
	if !ok || t.PoolHasEnded(p) {
		return t.noUsageWarningDue(subject)
	}
	used := t.UseOf(p).InUse()
	// The pool's total is recorded under the empty product name, unless the pool has only one product.
	product := ""
	if len(p.Products) == 1 {
		product = p.Products[0].Name
	}
	if row, ok := t.UsageTable.Get(seats.UsageKey(name, product, t.Now.WallMs/base.HourMs)); ok {
		used = max(used, row.HighWater)
	}
	size := p.MaxInUse()
	if len(p.MoreContracts) > 0 {
		// Some of the pool's contracts may not be in force now.
		size = min(size, t.CurrentSupply(p))
	}
	return t.checkUsage(subject, used, size, notices.Notice{
		Kind:     notices.PoolFilling,
		Contract: p.Contract,
		Address:  t.ContractContact(p.Contract),
		Pool:     name,
		Product:  p.Stock.GetUnits(), // empty unless the pool counts units rather than seats
	})
}

// checkPoolShrinking checks for a reminder that an active pool loses seats with one of its contracts.
func (t *tables) checkPoolShrinking(name string) noticeCheck {
	subject := &sentNotice{Kind: notices.PoolShrinks, Name: name}
	if p, ok := t.PoolTable.Get(name); ok && p.Active {
		if shrinking := t.NextShrinking(p); shrinking != nil {
			return t.checkReminder(subject, shrinking.AtMs, notices.Notice{
				Kind:       notices.PoolShrinks,
				Contract:   shrinking.Contract,
				Address:    t.ContractContact(shrinking.Contract),
				Pool:       name,
				Product:    shrinking.Line,
				Size:       shrinking.From, // the seats before
				Allocation: shrinking.To,   // the seats afterwards
			})
		}
	}
	return t.noReminderDue(subject)
}

// checkAreaUsage checks how much of an area's allocation its active accounts use. An area is a class of named users in
// an instance of an application, and serial identifies the instance.
func (t *tables) checkAreaUsage(serial uint64, area string) noticeCheck {
	subject := &sentNotice{Kind: notices.AreaFilling, Serial: serial, Area: area}
	i, ok := t.InstanceTable.Get(serial)
	if !ok {
		return t.noUsageWarningDue(subject)
	}
	notice := t.AreaNotice(notices.AreaFilling, i, area)
	if notice.Active > notice.Allocation && t.Meta.Rules >= rules.Revision2 {
		return noticeCheck{} // checkAreaExcess reports this case
	}
	// notice.Allocation may include an overdraft. Leave that out, to warn before the vendor bills for it.
	notice.Allocation = min(notice.Allocation, i.Allocation.Get(area))
	return t.checkUsage(subject, notice.Active, notice.Allocation, *notice)
}

// checkAreaExcess checks whether an area has more active accounts than seats (rule I5). The
// notification goes out once, and again if the instance's limit is lowered further.
func (t *tables) checkAreaExcess(serial uint64, area string) noticeCheck {
	sent, wasSent := t.previousNotice(&sentNotice{Kind: notices.AreaOver, Serial: serial, Area: area})
	instance, ok := t.InstanceTable.Get(serial)
	counts, _ := t.AccountCounts.Get(serial)
	if !ok || counts.Active.Get(area) <= t.Limits(instance).Get(area) || t.Meta.Rules < rules.Revision2 {
		return noticeCheck{previous: sent, previousObsolete: wasSent}
	}
	limit := t.Limits(instance).Get(area)
	reportedLimit := sent.Step
	if wasSent && limit >= reportedLimit {
		return noticeCheck{}
	}
	return noticeCheck{
		notice:    t.AreaNotice(notices.AreaOver, instance, area),
		newRecord: &sentNotice{Kind: notices.AreaOver, Serial: serial, Area: area, Step: limit},
	}
}

// checkNodeLost checks for a notification to the operators about an unreachable node. sinceMs is 0 if
// the node is reachable.
func (t *tables) checkNodeLost(node string, sinceMs int64) noticeCheck {
	subject := &sentNotice{Kind: notices.NodeLost, Name: node}
	sent, wasSent := t.previousNotice(subject)
	reachable := sinceMs == 0
	check := noticeCheck{previous: sent, previousObsolete: wasSent && reachable}
	if !wasSent && !reachable {
		check.notice = &notices.Notice{
			Kind:    notices.NodeLost,
			Node:    node,
			SinceMs: sinceMs,
			Address: t.Meta.Settings.OperatorAddress,
		}
		check.newRecord = subject
	}
	return check
}

// checkCertificateExpiry checks for a reminder to the operators that a node's certificate expires.
// endMs is 0 if the node has left the cluster.
func (t *tables) checkCertificateExpiry(node string, endMs int64) noticeCheck {
	if !t.Follows(rules.NoticesSayMore) {
		return noticeCheck{}
	}
	subject := &sentNotice{Kind: notices.CertificateExpires, Name: node}
	notice := notices.Notice{Kind: notices.CertificateExpires, Node: node, Address: t.Meta.Settings.OperatorAddress}
	return t.checkReminder(subject, endMs, notice)
}

// checkOffer checks for a notification that seats are now offered to a ticket, which is a queued request (rule Q2).
// Only pools with MailOffers send it.
func (t *tables) checkOffer(id uint64) noticeCheck {
	subject := &sentNotice{Kind: notices.SeatsOffered, Serial: id}
	sent, wasSent := t.previousNotice(subject)
	ticket, exists := t.TicketTable.Get(id)
	check := noticeCheck{previous: sent, previousObsolete: wasSent && !exists}
	if !exists || wasSent || !ticket.Offered {
		return check
	}
	if signed.CheckEmail("user", ticket.Ask.User) != nil {
		return check // the user's name is not an address to write to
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

// checkTokenExpiry checks for a reminder that a token is about to expire.
func (t *tables) checkTokenExpiry(id uint64) noticeCheck {
	subject := &sentNotice{Kind: notices.TokenExpires, Serial: id}
	if token, ok := t.TokenTable.Get(id); ok && t.Meta.Rules >= rules.Revision3 {
		if from, warns := token.ExpiryWarningsFromMs(); warns && t.Now.WallMs >= from {
			return t.checkReminder(subject, token.ExpiryMs, t.tokenNotice(token))
		}
	}
	return t.noReminderDue(subject)
}

// tokenNotice addresses the reminder of a token to its hosted customer, or else to the operators.
func (t *tables) tokenNotice(token *tokens.Token) notices.Notice {
	notice := notices.Notice{Kind: notices.TokenExpires, Token: token.ID, TokenName: token.Name}
	notice.Address = t.Meta.Settings.OperatorAddress
	notice.Customer = t.CallerQuotaCustomer(token.Scope)
	if owner, hosted := t.CustomerTable.Get(token.Scope.Customer); hosted {
		notice.Address = t.CustomerContact(owner)
		notice.Customer = owner.Customer
	}
	return notice
}
