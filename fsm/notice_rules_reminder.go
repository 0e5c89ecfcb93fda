package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/tokens"
)

// This file decides when to send a reminder that a subject, such as a contract or a token, is about to expire. Each
// check compares its subject with the record of the previous notification (sentNotice), and changes nothing. The
// record's Step is the value of reminderDays for which that reminder was sent.
//
// Some reminders came with a later revision of the rules, and are sent only once the cluster has adopted it.

// reminderDays lists how many days before an end the reminders go out, earliest first.
var reminderDays = []uint64{60, 30, 7, 1}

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

// checkCertificateExpiry checks for a reminder to the operators that a node's certificate expires.
// endMs is 0 if the node has left the cluster.
func (t *tables) checkCertificateExpiry(node string, endMs int64) noticeCheck {
	if !t.HasRule(rules.NoticesSayMore) {
		return noticeCheck{}
	}
	subject := &sentNotice{Kind: notices.CertificateExpires, Name: node}
	notice := notices.Notice{Kind: notices.CertificateExpires, Node: node, Address: t.Meta.Settings.OperatorAddress}
	return t.checkReminder(subject, endMs, notice)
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
