package fsm

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// This file decides when to warn that a subject, such as a pool, is running out of licenses. Each check compares its
// subject with the record of the previous notification (sentNotice), and changes nothing. The record's Step is the
// threshold, in percent, that the previous warning reported.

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
