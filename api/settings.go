package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) getSettings(c *call) (*answer, error) {
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return c.tagged(v.Settings().Revision(), settingsOf(v.Settings())), nil
}

func settingsOf(x base.Settings) apiv1.Settings {
	return apiv1.Settings{
		RequestTTLSeconds: x.RequestTTL,
		RequestLimit:      x.RequestLimit,
		RequestBytes:      x.RequestBytes,
		UsageHours:        x.UsageHours,
		UsageLimit:        x.UsageLimit,
		WarnPercent:       x.WarnPercent,
		AlarmPercent:      x.AlarmPercent,
		OperatorAddress:   x.OperatorAddress,
		OfflineHours:      x.OfflineHours,
		RetentionDays:     x.RetentionDays,
		PseudonymDays:     x.PseudonymDays,
		MissedPerThousand: x.MissedPerThousand,
		JobWaitMinutes:    x.JobWaitMinutes,
		Currency:          x.Currency,
	}
}

func (s *service) updateSettings(c *call) (*answer, error) {
	changes := new(fsmpb.Settings)
	c.form.fill(noun.SettingsChangeFields, changes)
	if len(c.form.fields) == 0 {
		c.form.fault("body", "at least one setting is required")
	}
	if err := c.form.done(); err != nil {
		return nil, err
	}
	command := &fsmpb.PutSettings{Settings: changes}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_PutSettings{PutSettings: command}})
	if err != nil {
		return nil, err
	}
	return ok(settingsOf(base.SettingsFromProto(o.GetSettings()))), nil
}
