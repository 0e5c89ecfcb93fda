package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// Each check in this file decides whether one subject, such as a contract or a pool, needs a notification ("notice" in
// names). Checks change nothing. The leader runs them to find work, and postNotices runs them again and acts on them.
//
// All nodes must reach the same result, even during an upgrade. So a notification that a later revision of the rules
// has added is sent only once the cluster follows that revision (t.Meta.Rules, t.HasRule).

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

// checkAreaExcess checks whether an instance of an application has more active users in an area (a class of users) than
// licenses (rule I5). The notification goes out once, and again if the limit is lowered further. For that, the record's
// Step holds the limit that was reported.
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
