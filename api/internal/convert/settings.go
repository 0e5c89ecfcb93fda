package convert

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/base"
)

func Settings(x base.Settings) apiv1.Settings {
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
