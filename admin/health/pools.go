package health

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// NeedsAttention reports whether the checks or the overview must read a hosted customer's contracts and pools. They
// skip the other customers, of whom a vendor may have 100,000. The result doesn't depend on the time of day.
func NeedsAttention(contracts []apiv1.Contract, pools []apiv1.Pool) bool {
	var r Report
	r.checkContractList(contracts)
	r.checkPoolList(pools, nil)

	hasStandby := func(x noun.PoolProduct) bool { return len(x.Standby) > 0 }
	isNotable := func(x apiv1.Pool) bool {
		return x.Shrinks != nil || x.Use.Waiting > 0 || x.Units != "" || x.Watch != nil ||
			slices.ContainsFunc(noun.ProductsOf(x), hasStandby)
	}
	hasUserWarnings := func(x apiv1.Contract) bool { return len(x.UserWarnings) > 0 }
	return len(r.Findings) > 0 || slices.ContainsFunc(pools, isNotable) ||
		slices.ContainsFunc(contracts, hasUserWarnings)
}

// warnIfUnread says that a list went unchecked because no node could serve it. A list that the token may not read needs
// no warning.
func (r *Report) warnIfUnread(list string, err error) {
	if e, ok := errors.AsType[*client.Error](err); ok && (e.Status == 0 || e.Status >= http.StatusInternalServerError) {
		r.Warn(list, "Run `licet doctor` again in a minute. A large node is busy just after its start.",
			"the %s were not checked, because no node could list them (%s)", list, e.Code)
	}
}

// checkPools checks the settings and the supply of all pools. sites are the sites that have a node. It reports nothing
// if the token may not read pools.
func (r *Report) checkPools(ctx context.Context, c *client.Client, sites []string) {
	fetch := func(after string) (*client.Answer[apiv1.PoolList], error) {
		return c.Pools(ctx, client.PoolPage{After: after, Limit: pageSize}, client.NeedingAttention())
	}
	routine := new(apiv1.RoutinePools)
	pools, err := readAll(fetch, func(page apiv1.PoolList) ([]apiv1.Pool, string) {
		routine = cmp.Or(page.Routine, routine)
		return page.Pools, page.Next
	})
	r.warnIfUnread("pools", err)

	r.checkPoolList(pools, sites)
	if len(sites) > 1 {
		r.checkGracePeriods(pools, routine)
	}
}

func (r *Report) checkPoolList(pools []apiv1.Pool, sites []string) {
	for _, pool := range pools {
		r.checkRestrictions(pool.Definition)
		r.checkStandby(pool.Definition, sites)
		r.warnAbout("pools", pool.SoldTo, noun.PoolWarnings(pool, time.Now())...)
		r.warnAbout("pools", pool.SoldTo, noun.StoppedPoolWarnings(pool)...)
		r.warnAbout("pools", pool.SoldTo, noun.OversizedPoolWarnings(pool)...)
	}
	r.warnAbout("pools", "", noun.StaleServerWarnings(pools)...)
	r.warnAbout("pools", "", noun.LicenseExpiryWarnings(pools, time.Now())...)
	r.checkTrustedGroups(pools)
}

// warnAbout adds warnings about something that may have been sold to a hosted customer.
func (r *Report) warnAbout(check, soldTo string, warnings ...noun.Warning) {
	for _, warning := range warnings {
		r.Warn(check, warning.Next, "%s", warning.About(soldTo).What)
	}
}

// minStandbyGraceSeconds is the partition grace period that covers a night and the next working day.
const minStandbyGraceSeconds = 24 * 3600

// checkStandby checks a pool's standby seats, which a site's node keeps so that it can grant them while it is isolated
// (rule S8). It warns if the site has no node, or if the partition grace period (RideOut) is too short.
func (r *Report) checkStandby(pool apiv1.PoolDefinition, sites []string) {
	standbySites := map[string]uint64{} // only the keys matter
	for _, product := range pool.Products {
		maps.Copy(standbySites, product.Standby)
	}
	update := "`licet pool update " + pool.Name
	for _, site := range slices.Sorted(maps.Keys(standbySites)) {
		if len(sites) > 0 && !slices.Contains(sites, site) {
			r.Warn("pools", "Add a node at that site, or run "+update+" --standby "+site+"=0`.",
				"pool %s asks for standby seats at site %s, which has no node; the sites are: %s",
				pool.Name, site, humanize.AbbreviateList(sites))
		}
	}
	if len(standbySites) > 0 && pool.RideOut < minStandbyGraceSeconds {
		r.Warn("pools", "Run "+update+" --ride-out 24h`; docs/isolated-site.md explains the trade-off.",
			"pool %s has standby seats, but a partition grace period of less than 24 hours, "+
				"so they may expire overnight", pool.Name)
	}
}

// checkTrustedGroups lists the pools that trust the groups in a request (rule W2). It warns only about pools that
// have rules for groups.
func (r *Report) checkTrustedGroups(pools []apiv1.Pool) {
	var harmless []string
	for _, pool := range pools {
		name := pool.Definition.Name
		switch groups := noun.GroupsOf(pool.Definition); {
		case !noun.TrustsClientGroups(pool.Definition):
		case len(groups) == 0:
			harmless = append(harmless, name)
		default:
			next := "List the members with `licet group create`, " +
				"then run `licet pool update " + name + " --trust-caller-groups=false`."
			r.Warn("groups", next,
				"pool %s trusts the groups that clients send, so anybody can claim to be in these groups: %s", name,
				strings.Join(groups, ", "))
		}
	}
	if len(harmless) > 0 {
		r.OK("groups", "these pools trust the groups that clients send, but have no rules for groups: %s",
			strings.Join(harmless, ", "))
	}
}

// checkGracePeriods names the pools that have no partition grace period. Monitored pools need none.
func (r *Report) checkGracePeriods(pools []apiv1.Pool, routine *apiv1.RoutinePools) {
	var exposed []string
	for _, pool := range pools {
		isCurrent := pool.State == apiv1.PoolStateActive || pool.State == apiv1.PoolStateInactive
		if pool.Definition.RideOut == 0 && isCurrent && pool.Watch == nil {
			exposed = append(exposed, pool.Definition.Name)
		}
	}
	exposed = slices.Sorted(slices.Values(append(exposed, routine.NoRideOutNames...)))
	if unnamed := routine.NoRideOut - uint64(len(routine.NoRideOutNames)); unnamed > 0 {
		exposed = append(exposed, "and "+humanize.FormatUint(unnamed)+" more of hosted customers")
	}
	if len(exposed) > 0 {
		r.Warn(partitionCheck, "`licet pool update "+exposed[0]+" --ride-out 4h`"+gracePeriodAdvice,
			"these pools have no partition grace period: %s", strings.Join(exposed, ", "))
	}
}

// checkContracts warns of contracts whose vendor key was revoked, that are bound to another cluster's key, or that are
// over-allocated. It reports nothing if the token may not read contracts.
func (r *Report) checkContracts(ctx context.Context, c *client.Client) {
	fetch := func(after string) (*client.Answer[apiv1.ContractList], error) {
		return c.Contracts(ctx, client.ContractPage{After: after}, client.NeedingAttention())
	}
	unpack := func(l apiv1.ContractList) ([]apiv1.Contract, string) { return l.Contracts, l.Next }
	contracts, err := readAll(fetch, unpack)
	r.warnIfUnread("contracts", err)
	r.checkContractList(contracts)
}

func (r *Report) checkContractList(contracts []apiv1.Contract) {
	for _, contract := range contracts {
		if !contract.Ended {
			r.warnAbout("contracts", contract.SoldTo, signatureWarnings(contract)...)
			r.warnAbout("contracts", contract.SoldTo, allocationWarnings(contract)...)
		}
		for _, warning := range noun.UserWarnings(contract.UserWarnings, time.Now(), contract.SoldTo != "") {
			r.Warn("contracts", warning.Next, "contract %s of %s: %s",
				contract.ID, strings.ReplaceAll(noun.CustomerOf(contract), "`", "'"), warning.What)
		}
	}
	r.checkShortfalls(contracts)
}

// signatureWarnings says why the vendor has to sign a contract again.
func signatureWarnings(c apiv1.Contract) (list []noun.Warning) {
	replaceKey := "Ask the vendor whether the contract is genuine, and for a copy signed with a valid key. " +
		"The revision can stay the same."
	bind := "Send the vendor this cluster's key (`licet cluster keys` shows it), and ask them to sign the " +
		"contract for that key."
	if c.SoldTo != "" {
		replaceKey = "If you have sold this license, sign it again with an active key."
		bind = "Sign the contract again for this cluster's key, which `licet cluster keys` shows."
	}

	if c.VendorKeyRevoked {
		what := fmt.Sprintf("contract %s is signed by vendor key %s, which was revoked", c.ID, c.VendorKey)
		list = append(list, noun.Warning{What: what, Next: replaceKey})
	}
	if c.Unproven {
		what := fmt.Sprintf("contract %s is bound to cluster key %s, which is not this cluster's key or a proven "+
			"predecessor of it, so the vendor's programs reject its seats", c.ID, c.ClusterKey)
		list = append(list, noun.Warning{What: what, Next: bind})
	}
	return list
}

// allocationWarnings names the products of which a contract grants less than its pools have, as after a reduction.
func allocationWarnings(c apiv1.Contract) []noun.Warning {
	var excess []string
	for _, x := range noun.ContractProductsOf(c) {
		if x.Over > 0 {
			excess = append(excess, fmt.Sprintf("%d of %s instead of %d", x.Promised, x.Name, x.Quantity))
		}
	}
	if excess == nil {
		return nil
	}
	return []noun.Warning{{
		What: "the pools of contract " + c.ID + " have more seats than it grants: " + humanize.AbbreviateList(excess),
		Next: "Make them smaller with `licet pool update POOL --size N`. " +
			"`licet pool list --contract " + c.ID + "` lists them.",
	}}
}

// checkShortfalls reports purchased seats that no pool can grant. That is at most a warning, because an operator may
// have made a pool small on purpose.
func (r *Report) checkShortfalls(contracts []apiv1.Contract) {
	const maxWarnings = 10 // for one contract, whose products could otherwise bury all other findings
	var fixedPools []string
	for _, contract := range contracts {
		var products []string
		for _, shortfall := range contract.Shortfalls {
			if noun.IsDeliberateShortfall(shortfall) {
				fixedPools = append(fixedPools, shortfall.Pool)
				continue
			}
			products = append(products, shortfall.Product)
			if len(products) <= maxWarnings {
				r.warnAbout("seats", contract.SoldTo, noun.ShortfallWarning(contract, shortfall))
			}
		}
		if len(products) > maxWarnings {
			r.Warn("seats", "Run `licet contract show "+contract.ID+"` to see them all.",
				"contract %s has more products with seats that no pool can grant: %s",
				contract.ID, humanize.AbbreviateList(products[maxWarnings:]))
		}
	}
	if fixedPools != nil {
		slices.Sort(fixedPools)
		r.OK("seats", "an operator has fixed these pools at less than their contracts grant: %s",
			humanize.AbbreviateList(slices.Compact(fixedPools)))
	}
}

// tokenWarningPeriod is how long before a token expires the doctor starts to warn, at the earliest.
const tokenWarningPeriod = 30 * 24 * time.Hour

// ExpiresSoon reports whether a token expires within tokenWarningPeriod, and is past half of its lifetime.
func ExpiresSoon(token *tokens.Token, now time.Time) bool {
	warnFromMs, warns := token.ExpiryWarningsFromMs()
	leftMs := token.ExpiryMs - now.UnixMilli()
	return warns && now.UnixMilli() >= warnFromMs && leftMs > 0 && leftMs < tokenWarningPeriod.Milliseconds()
}

// checkTokens warns of API tokens that expire soon.
func (r *Report) checkTokens(ctx context.Context, c *client.Client) {
	all, err := AllTokens(ctx, c.Tokens, client.NeedingAttention())
	r.warnIfUnread("tokens", err)
	for _, token := range all {
		if token.Expires == nil || token.State != apiv1.TokenStateActive {
			continue
		}
		lifetime := &tokens.Token{CreatedMs: token.Created.UnixMilli(), ExpiryMs: token.Expires.UnixMilli()}
		if ExpiresSoon(lifetime, time.Now()) {
			r.Warn("tokens", "Create a new token with `licet token create`, distribute it, and revoke this one.",
				"token %d (%s) expires at %s", token.ID, token.Name, humanize.FormatTime(*token.Expires))
		}
	}
}

// checkLimits warns of each limit that the cluster has nearly reached.
func (r *Report) checkLimits(ctx context.Context, c *client.Client) {
	const warnPercent = 80
	answer, err := c.ClusterLimits(ctx)
	if err != nil {
		return // the token may not read them
	}

	for _, x := range answer.Value.Limits {
		if percent := 100 * x.Used / max(x.Max, 1); percent >= warnPercent {
			r.Warn("limits", x.Next, "%s has reached %d %% of the limit on %s (%d of %d)",
				cmp.Or(x.Fullest, "the cluster"), percent, x.What, x.Used, x.Max)
		}
	}
}
