package flexnet

import (
	"fmt"
	"strings"

	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// This file converts the lines of a FlexNet options file that reserve or limit the seats of a feature, such as "RESERVE
// 2 cad GROUP design". A feature is a product in licet. An entry is a user, group, host or network that an option
// applies to.

// seatRule is a reservation (RESERVE) or a limit (MAX). Without entries, it applies to everybody.
type seatRule struct {
	entrySet
	name string
	// countedPer is seats.EachPerson for a limit that applies to each person separately, and otherwise empty.
	countedPer string
	seats      uint64
	// namesHostsOrNetworks is true if the rule names hosts or networks.
	namesHostsOrNetworks bool
}

// parseSeatRule parses RESERVE and MAX, whose words are KEYWORD NUMBER FEATURE TYPE NAME. The feature's rules are nil
// if the line can't be converted.
func (c *converter) parseSeatRule(l optionLine, minSeats uint64) (*featureRules, seatRule) {
	seats, err := humanize.ParseUint(l.words[1], minSeats, signed.MaxQuantity)
	if err != nil {
		c.warnf(l.number, "%v", err)
		return nil, seatRule{}
	}
	rules, convertible := c.findOrAddRules(l, l.words[2])
	if !convertible {
		return nil, seatRule{}
	}
	_, name := splitWindowsDomain(l.words[4])
	kind := strings.ToUpper(l.words[3])
	return rules, seatRule{
		entrySet:             entrySet{lines: []int{l.number}},
		name:                 name,
		seats:                seats,
		namesHostsOrNetworks: kind != "USER" && kind != "GROUP",
	}
}

// parseReserve parses RESERVE NUMBER FEATURE TYPE NAME. The reservation is called NAME if licet allows that name, and
// is otherwise named after its line.
func (c *converter) parseReserve(l optionLine) {
	const minSeats = 1
	rules, reservation := c.parseSeatRule(l, minSeats)
	if rules == nil {
		return
	}
	kind, name := l.words[3], l.words[4]
	reservation.add(c.resolveEntries(l.number, kind, name))
	if len(reservation.entries) == 0 {
		return
	}
	if signed.CheckName("reservation", reservation.name) != nil {
		reservation.name = fmt.Sprint("line-", l.number)
	}
	if line := rules.lineByReservationName[reservation.name]; line != 0 {
		c.warnf(l.number, "line %d already reserves seats for %s; to keep both, combine them into one reservation",
			line, reservation.name)
		return
	}
	rules.lineByReservationName[reservation.name] = l.number
	rules.reservations = append(rules.reservations, reservation)
}

// parseMax parses a limit: MAX NUMBER FEATURE TYPE NAME. As in FlexNet, the order matters. "MAX 5 cad USER ann" is an
// exception to a later "MAX 1 cad USER ALL_USERS", but is ignored if it follows that line.
func (c *converter) parseMax(l optionLine) {
	const minSeats = 0
	rules, limit := c.parseSeatRule(l, minSeats)
	if rules == nil {
		return
	}
	kind, name := strings.ToUpper(l.words[3]), l.words[4]
	everybody := typedName{kind, "ALL_" + kind + "S"} // such as ALL_USERS or ALL_GROUPS
	if line := rules.lineByLimitTarget[everybody]; line != 0 {
		c.warnf(l.number,
			"FlexNet ignores this limit because it comes after the limit for everybody on line %d, so it is left out",
			line)
		return
	}
	if line := rules.lineByLimitTarget[typedName{kind, name}]; line != 0 {
		c.warnf(l.number, "line %d already has a limit for %.80s, so this one is left out", line, name)
		return
	}
	if kind == "USER" {
		limit.countedPer = seats.EachPerson
	}
	forAllUsers := kind == "USER" && name == "ALL_USERS"
	switch {
	case kind == "GROUP" && name == "ALL_GROUPS":
		c.limitEachGroup(rules, limit)
	case forAllUsers && limit.seats > 0:
		limit.name = "each-person"
		rules.limits = append(rules.limits, limit)
	case forAllUsers:
		c.warnf(l.number, "a limit of 0 for everybody becomes a restriction: check who is included")
		rules.includeOnlyLimitedUsers(l.number)
	default:
		rules.addLimit(limit, c.resolveEntries(l.number, kind, name))
	}
	rules.lineByLimitTarget[typedName{kind, name}] = l.number
}

// includeOnlyLimitedUsers restricts a feature to the users who already have a limit of their own.
func (rules *featureRules) includeOnlyLimitedUsers(line int) {
	rules.useAccess.restrictToIncluded(line)
	for _, earlier := range rules.limits {
		if earlier.countedPer == seats.EachPerson {
			rules.useAccess.include.add(earlier.entries)
		}
	}
}

// limitEachGroup gives a limit to each group of users that has none yet.
func (c *converter) limitEachGroup(rules *featureRules, limit seatRule) {
	for _, g := range c.groupsInFileOrder {
		if g.keyword != "GROUP" || rules.lineByLimitTarget[g.typedName] != 0 {
			continue
		}
		fits := c.spendOutputBytes(nil, limit.lines...)
		if fits {
			limit.name = g.name
			rules.addLimit(limit, c.resolveGroup(limit.lines[0], g.typedName))
		}
	}
}

// addLimit adds a limit for the entries. A limit of 0 seats becomes an exclusion.
func (rules *featureRules) addLimit(limit seatRule, entries []entry) {
	limit.add(entries)
	switch {
	case len(entries) == 0:
		// Drop the limit, because without entries it would apply to everybody.
	case limit.seats == 0:
		rules.useAccess.exclude.lines = append(rules.useAccess.exclude.lines, limit.lines...)
		rules.useAccess.exclude.add(entries)
	default:
		rules.limits = append(rules.limits, limit)
	}
}
