package fsm

import (
	"cmp"
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Settings are the replicated settings, the same on all nodes.
type Settings struct {
	// RequestTTL is how long the outcome of a request id is remembered, in seconds (rule E1).
	RequestTTL uint64
	// RequestLimit is how many outcomes are remembered at most (rule E1).
	RequestLimit uint64
	// RequestBytes is how many bytes of them are remembered at most (rule E1).
	RequestBytes uint64
	// UsageHours is for how many hours usage is kept.
	UsageHours uint64
	// UsageLimit is how many rows of usage are kept at most: one a product, pool and hour with a change.
	UsageLimit uint64
	// WarnPercent and AlarmPercent are at how much use of an area or pool its contract's responsible address is warned, and warned again.
	WarnPercent, AlarmPercent uint64
	// OperatorAddress is who is told what concerns no contract, such as a lost node; empty: nobody.
	OperatorAddress string
	// OfflineHours is for how long an application with accounts works without the cluster (rule I7).
	OfflineHours uint64
	// RetentionDays is after how many days history is deleted (rule R3), PseudonymDays after how many reports hide names (rule R5).
	RetentionDays, PseudonymDays uint64
}

// DefaultSettings are in force until an operator changes them. A full memory of
// requests takes about 150 MB on each node, and never more than RequestBytes.
var DefaultSettings = Settings{RequestTTL: 3600, RequestLimit: 250_000, RequestBytes: 256 << 20, UsageHours: 31 * 24, UsageLimit: 250_000, WarnPercent: 80, AlarmPercent: 95, OfflineHours: 7 * 24, RetentionDays: ForEver, PseudonymDays: ForEver}

// Bounds of Settings.
const (
	MinRequestTTL, MaxRequestTTL     = 60, 7 * 24 * 3600
	MinRequestLimit, MaxRequestLimit = 1_000, 10_000_000
	MinRequestBytes, MaxRequestBytes = 1 << 20, 16 << 30
	MinUsageHours, MaxUsageHours     = 1, 10 * 366 * 24
	MinUsageLimit, MaxUsageLimit     = 1_000, 10_000_000
	MinPercent, MaxPercent           = 20, 100
	MinOfflineHours, MaxOfflineHours = 1, 366 * 24
	// ForEver is the most days of retention, and turns it off.
	ForEver = 36_500
)

// setting is one setting of the table below.
type setting struct {
	name     string
	min, max uint64
	value    func(*Settings) *uint64
}

var settingsTable = []setting{
	{"request_ttl_seconds", MinRequestTTL, MaxRequestTTL, func(x *Settings) *uint64 { return &x.RequestTTL }},
	{"request_limit", MinRequestLimit, MaxRequestLimit, func(x *Settings) *uint64 { return &x.RequestLimit }},
	{"request_bytes", MinRequestBytes, MaxRequestBytes, func(x *Settings) *uint64 { return &x.RequestBytes }},
	{"usage_hours", MinUsageHours, MaxUsageHours, func(x *Settings) *uint64 { return &x.UsageHours }},
	{"usage_limit", MinUsageLimit, MaxUsageLimit, func(x *Settings) *uint64 { return &x.UsageLimit }},
	{"warn_percent", MinPercent, MaxPercent, func(x *Settings) *uint64 { return &x.WarnPercent }},
	{"alarm_percent", MinPercent, MaxPercent, func(x *Settings) *uint64 { return &x.AlarmPercent }},
	{"offline_hours", MinOfflineHours, MaxOfflineHours, func(x *Settings) *uint64 { return &x.OfflineHours }},
	{"retention_days", 1, ForEver, func(x *Settings) *uint64 { return &x.RetentionDays }},
	{"pseudonym_days", 0, ForEver, func(x *Settings) *uint64 { return &x.PseudonymDays }},
}

// Validate says which setting is out of its bounds.
func (x Settings) Validate() error {
	for _, s := range settingsTable {
		if n := *s.value(&x); n < s.min || n > s.max {
			return fmt.Errorf("%s: %d is not in %d to %d", s.name, n, s.min, s.max)
		}
	}
	return nil
}

// proto leaves out what older builds don't know as long as it is the default, so that their snapshots are the same bytes.
func (x Settings) proto() *fsmpb.Settings {
	p := &fsmpb.Settings{
		RequestTtlSeconds: x.RequestTTL, RequestLimit: x.RequestLimit, RequestBytes: x.RequestBytes,
		UsageHours: x.UsageHours, UsageLimit: x.UsageLimit,
	}
	if x.WarnPercent != DefaultSettings.WarnPercent {
		p.WarnPercent = x.WarnPercent
	}
	if x.AlarmPercent != DefaultSettings.AlarmPercent {
		p.AlarmPercent = x.AlarmPercent
	}
	if x.OfflineHours != DefaultSettings.OfflineHours {
		p.OfflineHours = x.OfflineHours
	}
	if x.RetentionDays != ForEver {
		p.RetentionDays = &x.RetentionDays
	}
	if x.PseudonymDays != ForEver {
		p.PseudonymDays = &x.PseudonymDays
	}
	if x.OperatorAddress != "" {
		p.OperatorAddress = &x.OperatorAddress
	}
	return p
}

// SettingsFromProto is the reverse of what outcomes and snapshots carry.
func SettingsFromProto(p *fsmpb.Settings) Settings {
	p = cmp.Or(p, new(fsmpb.Settings))
	return Settings{
		RetentionDays: valueOr(p.RetentionDays, ForEver), PseudonymDays: valueOr(p.PseudonymDays, ForEver),
		RequestTTL: p.GetRequestTtlSeconds(), RequestLimit: p.GetRequestLimit(), RequestBytes: p.GetRequestBytes(),
		UsageHours: p.GetUsageHours(), UsageLimit: p.GetUsageLimit(),
		WarnPercent:     cmp.Or(p.GetWarnPercent(), DefaultSettings.WarnPercent),
		AlarmPercent:    cmp.Or(p.GetAlarmPercent(), DefaultSettings.AlarmPercent),
		OperatorAddress: p.GetOperatorAddress(),
		OfflineHours:    cmp.Or(p.GetOfflineHours(), DefaultSettings.OfflineHours),
	}
}

// putSettings changes the settings that are named, that is not zero.
func (s *State) putSettings(o *fsmpb.Outcome, cmd *fsmpb.PutSettings) {
	next, named := s.meta.Settings, SettingsFromProto(cmd.GetSettings())
	// What is left out reads as the default.
	named.WarnPercent, named.AlarmPercent = cmd.GetSettings().GetWarnPercent(), cmd.GetSettings().GetAlarmPercent()
	named.OfflineHours = cmd.GetSettings().GetOfflineHours()
	for _, x := range settingsTable {
		if n := *x.value(&named); n != 0 {
			*x.value(&next) = n
		}
	}
	given := cmp.Or(cmd.GetSettings(), new(fsmpb.Settings))
	next.RetentionDays, next.PseudonymDays = valueOr(given.RetentionDays, s.meta.Settings.RetentionDays), valueOr(given.PseudonymDays, s.meta.Settings.PseudonymDays)
	if cmd.GetSettings().GetOperatorAddress() != "" {
		if err := signed.CheckEmail("operator_address", named.OperatorAddress); err != nil {
			o.Refusal = invalid(err)
			return
		}
	}
	if cmd.GetSettings() != nil && cmd.Settings.OperatorAddress != nil {
		next.OperatorAddress = named.OperatorAddress
	}
	if err := next.Validate(); err != nil {
		o.Refusal = invalid(err)
		return
	}
	m := edit(s.meta)
	m.Settings = next
	s.setMeta(m)
	if given.RetentionDays != nil {
		s.beginErasure(s.meta.Erasure.GetSearched())
	}
	o.Result = &fsmpb.Outcome_Settings{Settings: next.proto()}
}

func valueOr(given *uint64, otherwise uint64) uint64 { return *cmp.Or(given, &otherwise) }
