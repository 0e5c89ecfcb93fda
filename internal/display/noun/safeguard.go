package noun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// This file checks a cluster's safeguards against losing data: its backups, their copies on other machines, the
// recovery file that holds its keys, and the option to roll back an upgrade.

// Finding is the result of a check of one safeguard. The zero Finding means that the check has nothing to say.
type Finding struct {
	Check string // the name of the check
	What  string // the finding
	Next  string // what to do, or "" if all is well
}

// rollbackNoticePeriod is for how long licet mentions that an upgrade can no longer be rolled back.
const rollbackNoticePeriod = 30 * 24 * time.Hour

// CheckSafeguards reports the age of the newest backup and of its copy, and whether the recovery file is
// current. It ignores nodes that are unreachable, or whose version doesn't report this.
func CheckSafeguards(members []member, now time.Time) (findings []Finding) {
	for _, m := range members {
		s := orZero(m.Safeguards)
		if s.BackupFault != "" {
			findings = append(findings, Finding{
				"backups",
				fmt.Sprintf("%s could not write its backup: %s", m.ID, s.BackupFault),
				"Check the node's backup.dir. The node retries every hour.",
			})
		}
		if s.CopyFault != "" {
			findings = append(findings, Finding{
				"backups",
				fmt.Sprintf("%s could not copy its backup: %s", m.ID, s.CopyFault),
				"Check that the node's user can reach and write to the destination. The node retries every minute.",
			})
		}
	}
	candidates := []Finding{checkLastBackup(members, now), checkLastCopy(members, now), checkRecoveryFile(members)}
	return append(findings, slices.DeleteFunc(candidates, func(f Finding) bool { return f.What == "" })...)
}

// CheckHistory warns of history that only one member has, and says who is still fetching some.
func CheckHistory(members []member) (findings []Finding) {
	for _, m := range members {
		history := orZero(m.History)
		if history.OnlyHere != nil {
			findings = append(findings, Finding{
				"history",
				fmt.Sprintf("only %s has %s", m.ID, DescribeOwnHistory(m)),
				"Keep " + m.ID + " running until the others have fetched it. If they don't, see their logs.",
			})
		}
		if history.Fetching != nil {
			what := fmt.Sprintf("%s is still fetching %s", m.ID, describeHistory(history.Fetching))
			findings = append(findings, Finding{Check: "history", What: what})
		}
	}
	return findings
}

// DescribeOwnHistory describes the history that only one member has. A member that doesn't respond may have got more
// since its last report.
func DescribeOwnHistory(m member) string {
	if !m.Healthy {
		return "at least " + describeHistory(m.History.OnlyHere)
	}
	return describeHistory(m.History.OnlyHere)
}

// describeHistory returns, for example, "12 audit entries and 3 hours of statistics".
func describeHistory(amount *apiv1.HistoryAmount) string {
	var parts []string
	if amount.Entries > 0 {
		noun := humanize.PluralWord(amount.Entries, "entry", "entries")
		parts = append(parts, fmt.Sprint(amount.Entries, " audit ", noun))
	}
	if amount.Hours > 0 {
		parts = append(parts, humanize.Plural(amount.Hours, "hour")+" of statistics")
	}
	return strings.Join(parts, " and ")
}

// memberWithLatest returns the member for which timeOf returns the latest time, or nil if none has a time.
func memberWithLatest(members []member, timeOf func(*apiv1.Safeguards) *time.Time) (found *apiv1.Member) {
	for i, m := range members {
		if m.Safeguards == nil || timeOf(m.Safeguards) == nil {
			continue
		}
		if found == nil || timeOf(m.Safeguards).After(*timeOf(found.Safeguards)) {
			found = &members[i]
		}
	}
	return found
}

// checkLastBackup reports the age of the newest backup, with advice if it is older than two backup intervals.
func checkLastBackup(members []member, now time.Time) Finding {
	const maxIntervalSeconds = 1 << 32 // so that the Duration can't overflow
	var interval time.Duration
	for _, m := range members {
		seconds := min(orZero(m.Safeguards).BackupEverySeconds, maxIntervalSeconds)
		interval = max(interval, time.Duration(seconds)*time.Second)
	}
	m := memberWithLatest(members, func(s *apiv1.Safeguards) *time.Time { return s.Backup })
	switch {
	case !anyMember(members, func(*apiv1.Safeguards) bool { return true }): // no node reports its safeguards
		return Finding{}
	case interval == 0:
		return Finding{Check: "backups", What: "no node writes backups: backup.every is 0s"}
	case m == nil && anyMember(members, func(s *apiv1.Safeguards) bool { return s.BackupFault != "" }):
		return Finding{} // CheckSafeguards reports the failure itself
	case m == nil:
		return Finding{"backups", "there is no backup yet; a node writes its first one a minute after it starts", ""}
	}
	age := max(0, now.Sub(*m.Safeguards.Backup))
	ageText := humanize.FormatDuration(age.Round(time.Second))
	finding := Finding{Check: "backups", What: fmt.Sprintf("the newest backup is %s old, on %s", ageText, m.ID)}
	if age > 2*interval {
		finding.Next = "Look for `backup` in the nodes' logs. Meanwhile write one with `licet cluster backup FILE`."
	}
	return finding
}

const (
	noRecoveryFile = "no reachable node has a record of a recovery file; " +
		"without one, losing the cluster's machines also loses its keys"
	writeRecoveryFile = "Run `licet cluster recovery-file FILE` as root on a node, and keep the file somewhere else."
)

// CheckBackupCopying returns a warning if nodes write backups, but none is set up to copy them elsewhere.
func CheckBackupCopying(members []member) []Finding {
	writes := anyMember(members, func(s *apiv1.Safeguards) bool { return s.BackupEverySeconds > 0 })
	if !writes || anyMember(members, func(s *apiv1.Safeguards) bool { return s.Copies }) {
		return nil
	}
	return []Finding{{
		"backups", "no reachable node copies its backups elsewhere, so losing the machines also loses the backups",
		"Set `backup.copy_dir` or `backup.copy_command` in the configuration of a node, and reload it.",
	}}
}

// MissingSafeguards warns if the copying of backups or the recovery file was never set up.
func MissingSafeguards(members []member) []Finding {
	findings := CheckBackupCopying(members)
	// CheckSafeguards reports a missing recovery file only if a member holds the key of the certificate authority (CA).
	// Add the warning for the clusters about which it says nothing.
	lacksCA := func(s *apiv1.Safeguards) bool { return !s.HasAuthority }
	if checkRecoveryFile(members).What == "" && anyMember(members, lacksCA) {
		findings = append(findings, Finding{
			"recovery", noRecoveryFile,
			writeRecoveryFile + " If the cluster was installed without `licet init`, run `licet cluster convert`, " +
				"which also writes the file.",
		})
	}
	return findings
}

func anyMember(members []member, test func(*apiv1.Safeguards) bool) bool {
	return slices.ContainsFunc(members, func(m apiv1.Member) bool { return m.Safeguards != nil && test(m.Safeguards) })
}

// checkLastCopy reports when a backup was last copied off its machine, with advice if that was more than two backup
// intervals ago.
func checkLastCopy(members []member, now time.Time) Finding {
	latest := memberWithLatest(members, func(s *apiv1.Safeguards) *time.Time { return s.Copy })
	switch {
	case !anyMember(members, func(s *apiv1.Safeguards) bool { return s.Copies }):
		return Finding{}
	case latest == nil && anyMember(members, func(s *apiv1.Safeguards) bool { return s.CopyFault != "" }):
		return Finding{} // CheckSafeguards reports the failure itself
	case latest == nil:
		return Finding{
			Check: "backups",
			What:  "no backup has been copied yet; a node copies each backup as soon as it has written it",
		}
	}
	age := max(0, now.Sub(*latest.Safeguards.Copy))
	finding := Finding{Check: "backups", What: fmt.Sprintf("%s last copied a backup %s ago, at %s",
		latest.ID, humanize.FormatDuration(age.Round(time.Second)), humanize.FormatTime(*latest.Safeguards.Copy))}
	if age.Seconds() > 2*float64(latest.Safeguards.BackupEverySeconds) {
		finding.Next = "Look for `backup` in that node's log, " +
			"and check that the network share or the copy command is not hanging."
	}
	return finding
}

// checkRecoveryFile reports whether the newest recovery file has the current keys. The finding is empty if there is no
// such file, and no member holds the CA's private key.
func checkRecoveryFile(members []member) Finding {
	if m := memberWithLatest(members, func(s *apiv1.Safeguards) *time.Time { return s.RecoveryFile }); m != nil {
		what := fmt.Sprintf("the recovery file was written on %s at %s",
			m.ID, humanize.FormatTime(*m.Safeguards.RecoveryFile))
		if m.Safeguards.RecoveryFileOutdated {
			return Finding{"recovery", what + ", and is outdated: keys have changed since", writeRecoveryFile}
		}
		return Finding{Check: "recovery", What: what + ", and has the current keys"}
	}
	if anyMember(members, func(s *apiv1.Safeguards) bool { return s.HasAuthority }) {
		return Finding{"recovery", noRecoveryFile, writeRecoveryFile}
	}
	return Finding{}
}

// DescribeRollback says whether the last upgrade can be rolled back, or why not. It is empty if
// there is no recent upgrade.
func DescribeRollback(members []member, now time.Time) string {
	var open, closed *apiv1.Rollback // a node's window that is still open, and the one that closed first
	for _, m := range members {
		if window := m.Rollback; window == nil || window.Closed == nil {
			open = cmp.Or(open, window)
		} else if closed == nil || window.Closed.Before(*closed.Closed) {
			closed = window
		}
	}
	switch {
	case closed != nil && now.Sub(*closed.Closed) < rollbackNoticePeriod:
		return fmt.Sprintf("You can't roll back to version %s: at %s, %s.",
			closed.Version, humanize.FormatTime(*closed.Closed), closed.ClosedBy)
	case closed == nil && open != nil:
		return fmt.Sprintf("You can still roll back to version %s, until a day after the last node's upgrade. "+
			"The new features and security fixes take effect then, or when you run `licet cluster finalise`.",
			open.Version)
	}
	return ""
}
