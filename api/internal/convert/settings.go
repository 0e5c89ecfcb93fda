package convert

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
)

// Settings converts the settings that apply to the whole cluster.
func Settings(settings base.Settings) apiv1.Settings {
	return apiv1.Settings{
		RequestTTLSeconds: settings.RequestTTL,
		RequestLimit:      settings.RequestLimit,
		RequestBytes:      settings.RequestBytes,
		UsageHours:        settings.UsageHours,
		UsageLimit:        settings.UsageLimit,
		WarnPercent:       settings.WarnPercent,
		AlarmPercent:      settings.AlarmPercent,
		OperatorAddress:   settings.OperatorAddress,
		OfflineHours:      settings.OfflineHours,
		RetentionDays:     settings.RetentionDays,
		PseudonymDays:     settings.PseudonymDays,
		MissedPerThousand: settings.MissedPerThousand,
		JobWaitMinutes:    settings.JobWaitMinutes,
		Currency:          settings.Currency,
	}
}

// ClockSetbacks converts the occasions on which the cluster's clock was set back.
func ClockSetbacks(setbacks base.ClockSetbacks) (list []apiv1.ClockSetback) {
	for _, x := range setbacks {
		list = append(list, apiv1.ClockSetback{
			Row:  x.Row,
			From: time.UnixMilli(x.FromMs).UTC(),
			To:   time.UnixMilli(x.ToMs).UTC(),
		})
	}
	return list
}
