package api

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func (s *service) getSettings(c *call, v *fsm.View) (any, error) {
	return c.withETag(v.Settings().Revision(), convert.Settings(v.Settings())), nil
}

func (s *service) updateSettings(c *call) (any, error) {
	changes := new(fsmpb.Settings)
	c.form.FillMessage(noun.SettingsChangeFields, changes)
	if len(c.form.Fields) == 0 {
		c.form.Rejectf("body", "at least one setting is required")
	}
	command := &fsmpb.PutSettings{Settings: changes, FromMs: c.readSettingsDate()}
	confirmed := c.query.Bool("delete_history")
	if err := cmp.Or(c.query.Err(), c.form.Finish()); err != nil {
		return nil, err
	}

	before := s.Node.View()
	if changes.RetentionDays != nil || changes.UsageHours != 0 {
		before = s.latestView(c) // this node may not know yet that a period was extended
	}
	deletions, err := s.guardHistory(c, before, before.Settings().OverriddenBy(changes), confirmed)
	if err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, fsm.BodyOf(command))
	if err != nil {
		return nil, err
	}

	list := warnings.Sentences(deletions)
	if changes.LoginDomain != nil || changes.Departments != nil || changes.Currency != nil {
		after := s.viewWithChange(c, command, outcome)
		list = append(list, warnings.AfterPutSettings(before, after, command)...)
	}
	out := convert.Settings(base.SettingsFromProto(outcome.GetSettings()))
	out.Warnings = list.OrNil()
	return out, nil
}

// readSettingsDate returns the time from which the settings in the body apply, or 0.
func (c *call) readSettingsDate() int64 {
	from := c.query.Time("from", time.UnixMilli(0)).UnixMilli()
	for _, field := range noun.SettingsChangeFields {
		if from != 0 && c.form.Has(field.Name) && field.Name != "currency" && field.Name != "departments" {
			c.form.Rejectf(field.Name, "%s: only the currency and the departments apply from a date; "+
				"change this setting separately", field.Name)
		}
	}
	return from
}

// guardHistory says what the next settings delete. It refuses them if they delete history at once, unless the caller
// has confirmed that, or only makes a dry run (rule R3).
func (s *service) guardHistory(c *call, v *fsm.View, next base.Settings, confirmed bool) (list []string, err error) {
	const day = 24 * time.Hour
	now, old := s.Node.Wall().UTC(), v.Settings()
	// The nodes' files reach back to different days, so rely on the cluster's age, which they all know.
	began, _ := v.MeteredSince()

	var lostDays int64
	for _, period := range []struct {
		setting, what string
		unit          time.Duration
		old, next     uint64
	}{
		{"retention_days", "the audit trail and the detailed reports", day, old.RetentionDays, next.RetentionDays},
		{"usage_hours", "the hourly usage statistics", time.Hour, old.UsageHours, next.UsageHours},
	} {
		if period.next >= period.old || v.ClusterID() == "" {
			continue
		}
		ago := func(n uint64) time.Time {
			return now.Add(-time.Duration(n) * period.unit) //nolint:gosec // G115: a period is at most 100 years
		}
		from, until := ago(period.old), ago(period.next)
		if began.After(from) {
			from = began
		}

		setting := fmt.Sprintf("%s=%d", period.setting, period.next)
		if !from.Before(until) {
			list = append(list, fmt.Sprintf("With %s, licet deletes the older parts of %s for good. "+
				"Nothing is that old yet.", setting, period.what))
			continue
		}
		days := max(1, until.Truncate(day).Sub(from.Truncate(day))/day)
		lostDays = max(lostDays, int64(days))
		list = append(list, fmt.Sprintf("With %s, licet deletes up to %s of %s for good, from %s to %s.",
			setting, humanize.Plural(int(days), "day"), period.what, from.Format(time.DateOnly),
			until.Format(time.DateOnly)))
	}

	// A caller without the right learns that instead, when the command is authorised.
	if lostDays == 0 || confirmed || c.dryRun || !hasRight(c.principal, roles.MayAdminister) {
		return list, nil
	}
	return nil, problems.Newf(apiv1.CodeHistoryAtRisk, "%s Nothing was changed.", strings.Join(list, " ")).
		WithFact("days", apiv1.Number(lostDays))
}
