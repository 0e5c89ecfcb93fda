package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// LimitUse says how close the cluster is to one of its fixed limits.
type LimitUse struct {
	// What is the plural of what the limit counts. If each pool or group has the limit, Fullest names the closest one.
	What, Fullest string
	Used, Max     int
	Next          string // how to make room
}

// LimitUses lists the limits at which the cluster refuses to store more. It leaves out those that only drop old
// history, and the quotas of single customers. It reads all pools and groups.
func (v *View) LimitUses() (list []LimitUse) {
	add := func(what, fullest string, used, limit int, next string) {
		list = append(list, LimitUse{what, fullest, used, limit, next})
	}
	total := func(what string, used, limit int, refusal refusals.Code) {
		_, next := refusals.Texts(refusal)
		add(what, "", used, limit, next)
	}

	used, limit := v.OwnTokenCount()
	total("API tokens", used, limit, refusals.TokenLimitReached)
	used, limit = v.HostedTokenCount()
	total("tokens and license keys of customers", used, limit, refusals.TokenLimitReached)
	total("vendors", v.AddedVendorCount(), contracts.MaxVendors, refusals.VendorLimitReached)
	total("signing keys", len(v.Meta.SigningKeys), base.MaxKeys, refusals.SigningKeyLimitReached)
	total("webhooks", v.WebhookTable.Len(), notices.MaxWebhooks, refusals.WebhookLimitReached)
	total("monitored pools", v.ObservationTable.Len(), monitoring.MaxMonitoredPools, refusals.TooManyWatched)
	blocks := slices.Collect(store.RowsWithPrefix(v.BlockTable, accounts.BlockKey("", "")))
	total("blocked names", len(blocks), maxClusterBlocks, refusals.BlockLimitReached)
	add("products with a price", "", len(v.Meta.Prices), base.MaxPrices, "Set the prices of unused products to 0.")
	v.EachLimitUse(add)
	return list
}
