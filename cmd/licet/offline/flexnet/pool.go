package flexnet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

// buildDefinition builds the pool from the parsed options. base supplies its name, contract and seat counts. As in
// FlexNet, each feature has its own seat count. That count becomes the product's cap, and the pool's size is the sum
// of the caps.
func (c *converter) buildDefinition(base *apiv1.PoolDefinition) *apiv1.PoolDefinition {
	pool := &apiv1.PoolDefinition{
		Name:        base.Name,
		Contract:    base.Contract,
		LoginDomain: c.loginDomain,
		Products:    map[string]apiv1.PoolProduct{},
	}
	for name := range base.Products {
		if c.rulesByProduct[name] == nil {
			c.rulesByProduct[name] = new(featureRules)
		}
	}
	c.mergeIncludeAll()
	if c.outputBytesLeft < 0 {
		return pool // the output has exceeded its size limit, so the conversion will fail
	}
	var usable bool
	pool.Restriction, usable = c.convertAccess(&c.globalRules.useAccess, "the pool")
	if !usable {
		return pool // nobody may use any feature, so the pool gets no products
	}
	pool.IdleAfter = c.convertTimeout(&c.globalRules, "TIMEOUTALL")
	for _, name := range slices.Sorted(maps.Keys(c.rulesByProduct)) {
		rules := c.rulesByProduct[name]
		restriction, usable := c.convertAccess(&rules.useAccess, name)
		if !usable {
			continue
		}
		product := apiv1.PoolProduct{
			Cap:         cmp.Or(base.Products[name].Cap, base.Size),
			Restriction: restriction,
			IdleAfter:   c.convertTimeout(rules, "TIMEOUT"),
		}
		c.convertReservations(rules, &product)
		c.convertLimits(rules, pool, name)
		c.convertBorrowing(rules, &product, name)
		pool.Products[name] = product
		pool.Size += product.Cap
		if pool.IdleAfter > 0 || product.IdleAfter > 0 {
			pool.IdleAlways = true // reclaim idle seats even if nobody is waiting
		}
	}
	pool.Linger = c.convertLinger(pool)
	return pool
}

// mergeIncludeAll copies the INCLUDEALL entries to each feature, because FlexNet allows anybody who is named by
// either INCLUDE or INCLUDEALL. If no feature has an INCLUDE, the entries stay in one restriction for the whole pool.
func (c *converter) mergeIncludeAll() {
	global := c.globalRules.useAccess.include
	hasInclude := func(rules *featureRules) bool { return len(rules.useAccess.include.lines) > 0 }
	if len(global.lines) == 0 || !slices.ContainsFunc(slices.Collect(maps.Values(c.rulesByProduct)), hasInclude) {
		return
	}
	for _, rules := range c.rulesByProduct {
		if !c.spendOutputBytes(global.entries, global.lines...) {
			return
		}
		var merged entrySet
		merged.add(global.entries, global.lines...)
		merged.add(rules.useAccess.include.entries, rules.useAccess.include.lines...)
		slices.Sort(merged.lines)
		rules.useAccess.include = merged
	}
	c.globalRules.useAccess.include = entrySet{}
}

// convertAccess converts INCLUDE and EXCLUDE options to a restriction. usable is false if every INCLUDE entry is
// excluded or can't be converted. The caller must then leave out the restricted thing, because an empty list would
// allow everybody. what names that thing in the warning.
func (c *converter) convertAccess(access *accessLists, what string) (r *apiv1.Restriction, usable bool) {
	// EXCLUDE takes precedence over INCLUDE.
	include, exclude := &access.include, &access.exclude
	isExcluded := func(e entry) bool { return exclude.has[e] || c.globalRules.useAccess.exclude.has[e] }
	include.entries = slices.DeleteFunc(include.entries, isExcluded)
	if len(include.lines) > 0 && len(include.entries) == 0 {
		c.warnf(include.lines[0],
			"%s is left out: everybody on its INCLUDE lines is excluded or can't be converted, "+
				"and without a restriction it would be open to everybody", what)
		return nil, false
	}
	if len(include.entries)+len(exclude.entries) == 0 {
		return nil, true
	}
	r = &apiv1.Restriction{
		IncludeGroups:   include.namesOf(groupEntry),
		IncludeMachines: include.namesOf(hostEntry),
		IncludeNetworks: include.namesOf(networkEntry),
		ExcludeGroups:   exclude.namesOf(groupEntry),
		ExcludeMachines: exclude.namesOf(hostEntry),
		ExcludeNetworks: exclude.namesOf(networkEntry),
	}
	r.IncludeEmails, r.IncludeUsers = include.splitUsers()
	r.ExcludeEmails, r.ExcludeUsers = exclude.splitUsers()
	return r, true
}

// convertReservations adds a feature's reservations to the product, until they reach its cap.
func (c *converter) convertReservations(rules *featureRules, product *apiv1.PoolProduct) {
	var accepted []seatRule
	remaining := product.Cap
	for _, rule := range rules.reservations {
		switch {
		case remaining == 0 || len(product.Reservations) == pools.MaxReservations:
			c.warnf(rule.lines[0],
				"the reservation is left out: earlier reservations already take all seats, "+
					"or reach the limit of %d per product", pools.MaxReservations)
			continue
		case rule.seats > remaining:
			c.warnf(rule.lines[0], "only %d seats are left to reserve, so the reservation is reduced to that number",
				remaining)
		}
		accepted = append(accepted, rule)
		reserved := min(rule.seats, remaining)
		remaining -= reserved
		product.Reservations = append(product.Reservations, apiv1.Reservation{
			Name:     rule.name,
			Seats:    reserved,
			Users:    rule.namesOf(userEntry),
			Groups:   rule.namesOf(groupEntry),
			Machines: rule.namesOf(hostEntry),
			Networks: rule.namesOf(networkEntry),
		})
	}
	rules.reservations = accepted
}

func (c *converter) convertLimits(rules *featureRules, pool *apiv1.PoolDefinition, product string) {
	for _, limit := range rules.limits {
		name := product + "-" + limit.name
		if signed.CheckName("limit", name) != nil || c.lineByLimitName[name] != 0 {
			name = fmt.Sprint("limit-", len(pool.Limits)+1)
		}
		c.lineByLimitName[name] = limit.lines[0]
		pool.Limits = append(pool.Limits, apiv1.SeatLimit{
			Name:     name,
			Seats:    limit.seats,
			Product:  product,
			Each:     limit.countedPer,
			Users:    limit.namesOf(userEntry),
			Groups:   limit.namesOf(groupEntry),
			Machines: limit.namesOf(hostEntry),
			Networks: limit.namesOf(networkEntry),
		})
	}
}

// usualMinTimeoutSeconds is the lowest of the minimums that vendors usually set for TIMEOUT, in seconds.
const usualMinTimeoutSeconds = 900

// convertTimeout returns after how many seconds an idle seat is released, or 0 for never.
func (c *converter) convertTimeout(rules *featureRules, keyword string) uint32 {
	timeout := rules.timeout
	if timeout.line == 0 {
		return 0
	}
	seconds := min(max(timeout.value, usualMinTimeoutSeconds), pools.MaxIdle)
	switch {
	case timeout.value == 0:
		c.warnf(timeout.line, "%s: a time of 0 is left out", keyword)
		return 0
	case seconds > timeout.value:
		c.warnf(timeout.line,
			"%s: FlexNet raises %d seconds to the vendor's minimum, which is usually %d or more, "+
				"so the pool uses %[3]d; lower idle_after for a shorter time", keyword, timeout.value, seconds)
	case seconds < timeout.value:
		c.warnf(timeout.line, "%s: the pool turns %d seconds into %d, the nearest value that licet allows",
			keyword, timeout.value, seconds)
	}
	c.notef("%s (line %d): licet releases a seat only if its program, or `licet run`, reports that it is idle; "+
		"FlexNet waited longer if the vendor's minimum is higher", keyword, timeout.line)
	return uint32(seconds)
}

// usualBorrowDays is how long FlexNet lets a feature be borrowed if neither of its files sets a limit.
const usualBorrowDays = 7

// convertBorrowing converts the options for borrowing: how many whole days, who may borrow, and how many seats can't
// be borrowed (the low-water mark).
func (c *converter) convertBorrowing(rules *featureRules, product *apiv1.PoolProduct, name string) {
	var usable bool
	product.BorrowRestriction, usable = c.convertAccess(&rules.borrowAccess, "borrowing "+name)
	if !usable {
		return
	}
	product.LowWater = rules.lowWater.value
	switch hours := rules.borrowHours; {
	case hours.line != 0:
		days := min(hours.value/24, pools.MaxCheckoutDays)
		if hours.value%24 != 0 || hours.value/24 > pools.MaxCheckoutDays {
			c.warnf(hours.line, "licet counts whole days, up to %[2]d; the pool turns %[1]d hours into %[3]s",
				hours.value, pools.MaxCheckoutDays, humanize.Plural(days, "day"))
		}
		product.MaxCheckoutDays = uint32(days)
	case product.BorrowRestriction != nil || rules.lowWater.line != 0: // the file has only other borrowing options
		product.MaxCheckoutDays = usualBorrowDays
		c.notef("%s can be borrowed for %d days, as is usual in FlexNet; compare that with BORROW in the license file",
			name, usualBorrowDays)
	}
}

// convertLinger returns for how many seconds a released seat is kept for its user. FlexNet sets that time for each
// feature, but a pool has only one. So if the times differ or are too long, it warns of each and returns 0.
func (c *converter) convertLinger(d *apiv1.PoolDefinition) uint32 {
	distinct := map[uint64]bool{}
	var longest uint64
	for name := range d.Products {
		n := c.rulesByProduct[name].linger.value
		distinct[n] = true
		longest = max(longest, n)
	}
	allEqual := len(distinct) == 1
	if allEqual && longest <= pools.MaxLinger {
		return uint32(longest)
	}
	for name := range d.Products {
		option := &c.rulesByProduct[name].linger
		switch {
		case option.line == 0:
			continue
		case allEqual:
			c.warnf(option.line, "%d seconds is too long; a pool's linger time can be at most %d seconds", option.value,
				pools.MaxLinger)
		default:
			c.warnf(option.line, "the file sets different linger times, but a pool has one for all products; "+
				"create a separate pool for products that differ")
		}
		option.line = 0 // treat the option as unset, so that the pool file's comments don't cite it
	}
	return 0
}

// productNames maps the names of FlexNet features to the names of licet products, which allow fewer characters. A
// folded name is the case-insensitive form from names.Key.
type productNames struct {
	// fromFlags has the products of --product, by folded name.
	fromFlags map[string]string
	// These have the product for each feature, by its exact and by its folded name.
	byFeature, byFoldedName map[string]string
}

func newProductNames(base *apiv1.PoolDefinition) productNames {
	p := productNames{fromFlags: map[string]string{}, byFeature: map[string]string{}, byFoldedName: map[string]string{}}
	for name := range base.Products {
		p.fromFlags[names.Key(name)] = name
	}
	return p
}

// splitFeature splits cad:VERSION=2.0 or "cad VERSION=2.0" into the feature's name and the qualifier, which selects
// some of the feature's licenses.
func splitFeature(word string) (name, qualifier string) {
	key, _, qualified := strings.Cut(word, "=")
	at := strings.LastIndexAny(key, ": ")
	if !qualified || at < 0 {
		return word, ""
	}
	return word[:at], word[at+1:]
}

// registerFeature records an option's feature before any option is applied. A feature whose name is a valid product
// name thus keeps that name, whatever the other features are called.
func (c *converter) registerFeature(l optionLine) {
	featureIndex := slices.Index(strings.Fields(featureKeywords[l.keyword()].form), "FEATURE")
	if featureIndex < 0 || featureIndex >= len(l.words) {
		return
	}
	name, qualifier := splitFeature(l.words[featureIndex])
	if signed.CheckName("feature", name) == nil {
		c.assignProductName(l.number, name)
	}
	folded := names.Key(name)
	if c.qualifiers[folded] == nil {
		c.qualifiers[folded] = map[string]bool{}
	}
	// Record the qualifiers of these options only. Other options apply to all of a feature's licenses by default, so
	// their lack of a qualifier is no conflict.
	if slices.Contains([]string{"INCLUDE", "EXCLUDE", "MAX", "RESERVE"}, l.keyword()) {
		c.qualifiers[folded][names.Key(qualifier)] = true
	}
}

// assignProductName returns the product name for a feature, and records the name on first use. It keeps the feature's
// name if that is valid.
func (c *converter) assignProductName(line int, name string) string {
	if product, known := c.products.byFeature[name]; known {
		return product
	}
	product := cmp.Or(c.products.byFoldedName[names.Key(name)], c.products.fromFlags[names.Key(name)])
	switch {
	case product != "" && product != name:
		c.warnf(line, "%s and %s differ only in case, so licet treats them as one product", name, product)
	case product == "" && signed.CheckName("feature", name) != nil:
		product = c.products.substituteName(line, name)
		c.warnf(line, "%.80q contains characters that a product name cannot have; "+
			"the pool calls it %s, and the contract must use that name, too", name, product)
	case product == "":
		product = name
	}
	c.products.byFeature[name] = product
	c.products.byFoldedName[names.Key(name)] = product
	c.products.byFoldedName[names.Key(product)] = product
	return product
}

// substituteName derives a product name from a feature name with invalid characters. It prefers a name from
// --product, then an unused name, and falls back to the line number.
func (p *productNames) substituteName(line int, name string) string {
	unused := ""
	for _, replacement := range "_-." {
		candidate := strings.Map(func(r rune) rune {
			// Check the character after a letter, because stricter rules apply at the start of a name.
			if signed.CheckName("", "x"+string(r)) != nil {
				return replacement
			}
			return r
		}, name)
		candidate = strings.TrimLeft(candidate, "._-")
		candidate = candidate[:min(len(candidate), signed.MaxName)]
		if wanted := p.fromFlags[names.Key(candidate)]; wanted != "" {
			return wanted
		}
		if unused == "" && p.byFoldedName[names.Key(candidate)] == "" {
			unused = candidate
		}
	}
	return cmp.Or(unused, fmt.Sprint("feature-", line))
}

// findOrAddRules returns the rules of the feature that an option names. A pool treats all seats of a product alike, so
// an option with a qualifier is convertible only if the file uses no other qualifier for that feature.
func (c *converter) findOrAddRules(l optionLine, word string) (rules *featureRules, convertible bool) {
	name, qualifier := splitFeature(word)
	product := c.assignProductName(l.number, name)
	rules = c.rulesByProduct[product]
	if rules == nil {
		rules = &featureRules{lineByReservationName: map[string]int{}, lineByLimitTarget: map[typedName]int{}}
		c.rulesByProduct[product] = rules
	}
	if qualifier == "" {
		return rules, true
	}
	for other := range c.qualifiers[names.Key(name)] {
		if other != names.Key(qualifier) {
			c.warnf(l.number, "%s: the option is for some licenses only (%.60s), "+
				"but licet treats all seats of a product alike; ask the vendor for a separate product", name, qualifier)
			return rules, false
		}
	}
	if !rules.warnedOfQualifier {
		rules.warnedOfQualifier = true
		c.warnf(l.number, "%s: FlexNet applies this option to some licenses only (%.60s), "+
			"but licet applies it to all seats of the product", name, qualifier)
	}
	return rules, true
}
