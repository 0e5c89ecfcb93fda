package base

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Settings holds the replicated settings, which are the same on all nodes.
type Settings struct {
	// The outcomes of requests are remembered for RequestTTL seconds, up to a number and a total size (rule E1).
	RequestTTL, RequestLimit, RequestBytes uint64
	// UsageHours is how long hourly usage is kept.
	UsageHours uint64
	// UsageLimit is the maximum number of usage rows. There is one row for each pool, product and hour with a change.
	UsageLimit uint64
	// WarnPercent and AlarmPercent are the levels of use in an area or pool that trigger the two warnings.
	WarnPercent, AlarmPercent uint64
	// OperatorAddress receives the notifications that concern no contract, such as a lost node. It may be empty.
	OperatorAddress string
	// OfflineHours is how long an instance can work without reaching the cluster (rule I7).
	OfflineHours uint64
	// RetentionDays is the age at which history is deleted (rule R3). PseudonymDays is the age at
	// which reports hide names (rule R5).
	RetentionDays, PseudonymDays uint64
	// MissedPerThousand and JobWaitMinutes are the targets for recommendations: how many of 1,000 requests may
	// go unserved, and how long jobs may wait on average.
	MissedPerThousand, JobWaitMinutes uint64
	// Currency is the currency of the prices.
	Currency string
	// Departments lists the groups that reports charge, separated by commas. A name may end in *.
	Departments string
	// LoginDomain is the company's login domain, or "" (rule W1).
	LoginDomain string
}

// DefaultSettings apply until an operator changes them. With these limits, the remembered requests
// take about 150 MB on each node, and never more than RequestBytes.
var DefaultSettings = Settings{
	RequestTTL:        3600,
	RequestLimit:      250_000,
	RequestBytes:      256 << 20,
	UsageHours:        31 * 24,
	UsageLimit:        250_000,
	WarnPercent:       80,
	AlarmPercent:      95,
	OfflineHours:      7 * 24,
	RetentionDays:     ForEver,
	PseudonymDays:     ForEver,
	MissedPerThousand: 10,
	JobWaitMinutes:    60,
	Currency:          "EUR",
}

// The allowed ranges of the settings.
const (
	MinRequestTTL, MaxRequestTTL     = 60, 7 * 24 * 3600
	MinRequestLimit, MaxRequestLimit = 1_000, 10_000_000
	MinRequestBytes, MaxRequestBytes = 1 << 20, 16 << 30
	MinUsageHours, MaxUsageHours     = 1, 10 * 366 * 24
	MinUsageLimit, MaxUsageLimit     = 1_000, 10_000_000
	MinPercent, MaxPercent           = 20, 100
	MinOfflineHours, MaxOfflineHours = 1, 366 * 24
	// ForEver is the highest value for RetentionDays and PseudonymDays. It turns the setting off.
	ForEver = 36_500

	maxMissedPerThousand = 500
	maxJobWaitMinutes    = 7 * 24 * 60
	maxCurrencyBytes     = 8
	maxDepartmentsBytes  = 4000
)

// Validate returns an error for the first setting that is out of range.
func (x Settings) Validate() error {
	return cmp.Or(
		plain.CheckRange("request_ttl_seconds", x.RequestTTL, MinRequestTTL, MaxRequestTTL),
		plain.CheckRange("request_limit", x.RequestLimit, MinRequestLimit, MaxRequestLimit),
		plain.CheckRange("request_bytes", x.RequestBytes, MinRequestBytes, MaxRequestBytes),
		plain.CheckRange("usage_hours", x.UsageHours, MinUsageHours, MaxUsageHours),
		plain.CheckRange("usage_limit", x.UsageLimit, MinUsageLimit, MaxUsageLimit),
		plain.CheckRange("warn_percent", x.WarnPercent, MinPercent, MaxPercent),
		plain.CheckRange("alarm_percent", x.AlarmPercent, MinPercent, MaxPercent),
		plain.CheckRange("offline_hours", x.OfflineHours, MinOfflineHours, MaxOfflineHours),
		plain.CheckRange("retention_days", x.RetentionDays, 1, ForEver),
		plain.CheckRange("pseudonym_days", x.PseudonymDays, 0, ForEver),
		plain.CheckRange("missed_per_thousand", x.MissedPerThousand, 0, maxMissedPerThousand),
		plain.CheckRange("job_wait_minutes", x.JobWaitMinutes, 0, maxJobWaitMinutes),
		plain.ErrorIf(x.Currency == "" || len(x.Currency) > maxCurrencyBytes,
			"currency: it must have 1 to %d bytes, such as EUR", maxCurrencyBytes),
		plain.CheckNote("currency", x.Currency),
		plain.CheckText("departments", x.Departments, maxDepartmentsBytes),
		plain.CheckEach("departments", DepartmentNames(x.Departments), plain.CheckGroup),
	)
}

// DepartmentNames returns the entries of a value of Settings.Departments.
func DepartmentNames(list string) (names []string) {
	for entry := range strings.SplitSeq(list, ",") {
		if name := strings.Trim(entry, " "); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Proto converts the settings. It omits the fields that were added later while they have their default, so that
// this build writes the same snapshot as an older build that doesn't know them.
func (x Settings) Proto() *fsmpb.Settings {
	defaults := &DefaultSettings
	return &fsmpb.Settings{
		RequestTtlSeconds: x.RequestTTL,
		RequestLimit:      x.RequestLimit,
		RequestBytes:      x.RequestBytes,
		UsageHours:        x.UsageHours,
		UsageLimit:        x.UsageLimit,
		WarnPercent:       zeroIfDefault(x.WarnPercent, defaults.WarnPercent),
		AlarmPercent:      zeroIfDefault(x.AlarmPercent, defaults.AlarmPercent),
		OfflineHours:      zeroIfDefault(x.OfflineHours, defaults.OfflineHours),
		RetentionDays:     nilIfDefault(x.RetentionDays, defaults.RetentionDays),
		PseudonymDays:     nilIfDefault(x.PseudonymDays, defaults.PseudonymDays),
		MissedPerThousand: nilIfDefault(x.MissedPerThousand, defaults.MissedPerThousand),
		JobWaitMinutes:    nilIfDefault(x.JobWaitMinutes, defaults.JobWaitMinutes),
		OperatorAddress:   nilIfDefault(x.OperatorAddress, ""),
		Currency:          nilIfDefault(x.Currency, defaults.Currency),
		Departments:       nilIfDefault(x.Departments, ""),
		LoginDomain:       nilIfDefault(x.LoginDomain, ""),
	}
}

// zeroIfDefault returns the value for a plain protobuf field, which is omitted if it is 0.
func zeroIfDefault(value, defaultValue uint64) uint64 {
	if value == defaultValue {
		return 0
	}
	return value
}

// nilIfDefault returns the value for an optional protobuf field, which is omitted if it is nil.
func nilIfDefault[T comparable](value, defaultValue T) *T {
	if value == defaultValue {
		return nil
	}
	return new(value)
}

// SettingsFromProto converts the settings of an outcome or snapshot, and fills in defaults for omitted fields.
func SettingsFromProto(p *fsmpb.Settings) Settings {
	x := DefaultSettings
	// Proto never omits these fields, so take them from p as they are, even if they are 0.
	x.RequestTTL = 0
	x.RequestLimit = 0
	x.RequestBytes = 0
	x.UsageHours = 0
	x.UsageLimit = 0
	return x.OverriddenBy(cmp.Or(p, new(fsmpb.Settings)))
}

// OverriddenBy returns x with the settings that are present in p. A plain number is present if it isn't 0, and an
// optional field if it isn't nil.
func (x Settings) OverriddenBy(p *fsmpb.Settings) Settings {
	return Settings{
		RequestTTL:        cmp.Or(p.RequestTtlSeconds, x.RequestTTL),
		RequestLimit:      cmp.Or(p.RequestLimit, x.RequestLimit),
		RequestBytes:      cmp.Or(p.RequestBytes, x.RequestBytes),
		UsageHours:        cmp.Or(p.UsageHours, x.UsageHours),
		UsageLimit:        cmp.Or(p.UsageLimit, x.UsageLimit),
		WarnPercent:       cmp.Or(p.WarnPercent, x.WarnPercent),
		AlarmPercent:      cmp.Or(p.AlarmPercent, x.AlarmPercent),
		OfflineHours:      cmp.Or(p.OfflineHours, x.OfflineHours),
		RetentionDays:     lists.ValueOr(p.RetentionDays, x.RetentionDays),
		PseudonymDays:     lists.ValueOr(p.PseudonymDays, x.PseudonymDays),
		MissedPerThousand: lists.ValueOr(p.MissedPerThousand, x.MissedPerThousand),
		JobWaitMinutes:    lists.ValueOr(p.JobWaitMinutes, x.JobWaitMinutes),
		OperatorAddress:   lists.ValueOr(p.OperatorAddress, x.OperatorAddress),
		Currency:          lists.ValueOr(p.Currency, x.Currency),
		Departments:       lists.ValueOr(p.Departments, x.Departments),
		LoginDomain:       plain.Lower(lists.ValueOr(p.LoginDomain, x.LoginDomain)),
	}
}

// Settings returns the replicated settings.
func (t *Tables) Settings() Settings { return t.Meta.Settings }

// PutSettings changes the settings and prices that are present in the command. If one is invalid, it changes none.
func (s *State) PutSettings(cmd *fsmpb.PutSettings) (fsmpb.Result, *fsmpb.Refusal) {
	given := cmp.Or(cmd.GetSettings(), new(fsmpb.Settings))
	next := s.Meta.Settings.OverriddenBy(given)
	if cmd.GetReplace() {
		next = DefaultSettings.OverriddenBy(given)
	}
	prices, pricesErr := s.pricesWith(given.Prices)
	err := cmp.Or(
		plain.CheckOptional(signed.CheckEmail, "operator_address", given.GetOperatorAddress()),
		plain.ErrorIf(cmd.GetFromMs() < 0 || cmd.GetFromMs() > MaxDateMs, "from: it is not between 1970 and 9900"),
		pricesErr,
		next.Validate(),
	)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	m := store.Edit(s.Meta)
	m.Settings = next
	m.Prices = prices
	if s.HasRule(rules.BillsKeepTheirTerms) {
		m.dateChanges(s.Meta, cmd, s.Now.WallMs)
	}
	s.SetMeta(m)
	if given.RetentionDays != nil {
		// An erasure deletes the history that is older than the new period. It also searches the audit trail for the
		// names of erased people. That search need not start again, so pass on how far it has got.
		s.RunErasureAfterRow(s.Meta.Erasure.GetSearched())
	}
	return &fsmpb.Outcome_Settings{Settings: next.Proto()}, nil
}

// Revision returns a checksum that changes whenever a setting changes (rule E4).
func (x Settings) Revision() uint64 { return store.RevisionOf(x.Proto()) }

// MaxPrices is the maximum number of products with a price.
const MaxPrices = 1000

// MaxPrice is the highest price, in cents.
const MaxPrice = 100_000_000_000

// Prices returns the latest yearly price of a seat in cents, by ProductKey. Only reports use prices.
func (t *Tables) Prices() Quantities { return t.Meta.Prices }

// pricesWith validates changes, and returns the prices that would result. A price of 0 removes the entry.
func (t *Tables) pricesWith(changes []*fsmpb.Quantity) (Quantities, error) {
	prices := t.Meta.Prices
	for _, change := range changes {
		product, cents := change.GetName(), change.GetN()
		prices = prices.With(Quantities{{product, cents}})
		prices = slices.DeleteFunc(prices, func(q Quantity) bool { return q.N == 0 })
		if len(prices) > MaxPrices {
			return nil, fmt.Errorf("prices: the limit of %d products with a price has been reached", MaxPrices)
		}
		// A product's key has the same form as a contract's name: NAME or VENDOR:NAME.
		err := cmp.Or(signed.CheckContractName("product", product), plain.CheckRange("cents", cents, 0, MaxPrice))
		if err != nil {
			return nil, err
		}
	}
	return prices, nil
}
