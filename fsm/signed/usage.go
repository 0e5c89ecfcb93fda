package signed

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// UsageKind is the prefix of a signed usage report with peak seat counts. FullUsageKind is the prefix
// of a report that also has seat hours and named users. A cluster signs both forms, because older verifiers
// reject fields that they don't know. CountedUsageKind replaces FullUsageKind for a contract with counted products.
const (
	UsageKind        = "licet-usage-v1"
	FullUsageKind    = "licet-usage-v2"
	CountedUsageKind = "licet-usage-v3"
)

var usageKinds = []string{UsageKind, FullUsageKind, CountedUsageKind}

// Usage is a signed usage report for billing: the peak use of a contract's seats in one month. It
// contains no user names. The cluster signs it.
type Usage struct {
	Cluster  string `json:"cluster"`
	Contract string `json:"contract"`
	// From and Until give the period, in UTC and whole seconds. It is a month, or the part of a
	// month that the cluster has measured so far.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Products holds the use of each product of the contract.
	Products map[string]ProductUsage `json:"products"`
	// SetBack is when the cluster's clock was set back, or when a client noticed that the cluster had
	// continued from an older copy of its data. If it is set, more seats may have been in use than the
	// report shows.
	SetBack *time.Time `json:"set_back,omitempty"`
	// DetailedFrom is the start of the period that seat hours and Areas cover. It equals From, except
	// in the month in which the cluster began to record them. Only a full report has DetailedFrom,
	// seat hours and Areas.
	DetailedFrom *time.Time `json:"detailed_from,omitempty"`
	// Areas holds the number of active named users in each area of the contract, across all instances.
	Areas map[string]AreaUsage `json:"areas,omitempty"`
	// Uses holds the uses of each counted product. UsesMayBeLow is set if a rebuild or a recovery of the cluster may
	// have lost some of them (rule X5).
	Uses         map[string]CountedUsage `json:"uses,omitempty"`
	UsesMayBeLow bool                    `json:"uses_may_be_low,omitempty"`
}

// AreaUsage is the use of one area (a class of named users) in the period.
type AreaUsage struct {
	// Peak is the highest number of users that were active at once. Overdraft is the highest excess
	// over the contract's number of users.
	Peak      uint64 `json:"peak"`
	Overdraft uint64 `json:"overdraft,omitempty"`
}

// ProductUsage is the use of one product in the period.
type ProductUsage struct {
	// Peak is the highest number of seats in use at once. Overdraft is the highest excess over the
	// contract's quantity.
	Peak      uint64 `json:"peak"`
	Overdraft uint64 `json:"overdraft,omitempty"`
	// SeatSeconds is the total time for which seats were in use, summed over all seats. 3,600 seat
	// seconds are one seat hour.
	SeatSeconds uint64 `json:"seat_seconds,omitempty"`
	// PeakUnits and UnitSeconds are like Peak and SeatSeconds, but count the units of another product
	// that the seats consumed.
	PeakUnits   uint64 `json:"peak_units,omitempty"`
	UnitSeconds uint64 `json:"unit_seconds,omitempty"`
	// EarlyReturns counts the borrowed seats that were returned before their tokens expired.
	// ReturnedSeconds is their total remaining time, during which copies of the tokens still work.
	EarlyReturns    uint64 `json:"early_returns,omitempty"`
	ReturnedSeconds uint64 `json:"returned_seconds,omitempty"`
	// FreedDark counts the seats that were freed because an operator marked their site as down. If the
	// site was only isolated by a network partition, those seats may have been in use twice.
	FreedDark uint64 `json:"freed_dark,omitempty"`
}

// Plain returns a copy of the report with only the peak and overdraft of each product, which is what
// the format UsageKind contains.
func (u *Usage) Plain() *Usage {
	plain := *u
	plain.DetailedFrom = nil
	plain.Areas = nil
	plain.Uses, plain.UsesMayBeLow = nil, false
	plain.Products = maps.Clone(u.Products)
	for _, name := range slices.Sorted(maps.Keys(u.Products)) {
		x := u.Products[name]
		plain.Products[name] = ProductUsage{Peak: x.Peak, Overdraft: x.Overdraft}
	}
	return &plain
}

func (u *Usage) kind() string {
	switch {
	case len(u.Uses) > 0:
		return CountedUsageKind
	case u.DetailedFrom != nil:
		return FullUsageKind
	}
	return UsageKind
}

// Sign validates the report and returns it as a signed document. The format is the oldest that has all of
// its fields.
func (u *Usage) Sign(cluster crypto.Signer) (string, error) { return sign(u.kind(), cluster, u) }

// VerifyUsage verifies a signed usage report in any format, and returns its content. Errors wrap
// ErrMalformed, ErrUnknownKey or ErrSignature.
func VerifyUsage(document string, keys []ed25519.PublicKey) (*Usage, error) {
	kind := UsageKind
	if slices.Contains(usageKinds, Kind(document)) {
		kind = Kind(document)
	}
	u, _, err := verifyAs[Usage](kind, document, keys)
	if err == nil && u.kind() != kind {
		return nil, fmt.Errorf("%w: it starts with %q, but has the fields of %q", ErrMalformed, kind, u.kind())
	}
	return u, err
}

// Validate returns an error that lists every invalid field of the report.
func (u *Usage) Validate() error {
	// The products have details, such as seat hours, if Plain removes something from them.
	hasDetails := len(u.Areas)+len(u.Uses) > 0 || !maps.Equal(u.Products, u.Plain().Products)
	return errors.Join(
		CheckName("cluster", u.Cluster),
		CheckName("contract", u.Contract),
		checkTime("from", u.From),
		checkTime("until", u.Until),
		checkMax("number of products", uint64(len(u.Products)), MaxLargeProducts),
		checkMax("number of areas", uint64(len(u.Areas)), MaxAreas),
		errorIf(!u.From.Before(u.Until), "until: %s is not after from %s",
			u.Until.Format(time.RFC3339), u.From.Format(time.RFC3339)),
		errorIf(u.Products == nil, "products: the value is missing"),
		checkOptionalTime("set_back", u.SetBack),
		checkNames("products", u.Products),
		checkNames("areas", u.Areas),
		checkNames("uses", u.Uses),
		errorIf(u.UsesMayBeLow && len(u.Uses) == 0, "uses_may_be_low: the report has no uses"),
		checkOptionalTime("detailed_from", u.DetailedFrom),
		errorIf(hasDetails && u.DetailedFrom == nil,
			"detailed_from: the value is missing, but the report has seat hours or areas"),
	)
}
