package flexnet

import (
	"fmt"
	"math/bits"
	"net/netip"
	"strconv"
	"strings"

	"github.com/licet/licet/fsm/seats"
)

// maxNetworks limits how many networks one address with wildcards can expand to.
const maxNetworks = 256

// expandAddress converts a FlexNet address such as 10.1.*.* or 10.1.2.16-31 to CIDR networks. It returns nil if the
// address is invalid or needs more than maxNetworks.
func expandAddress(text string) []string {
	if seats.CheckNetwork("", text) == nil {
		return []string{text}
	}
	if strings.Contains(text, ":") {
		return expandIPv6(text)
	}
	octets := strings.Split(text, ".")
	// 10.* is short for 10.*.*.*.
	for len(octets) < 4 && octets[len(octets)-1] == "*" {
		octets = append(octets, "*")
	}
	if len(octets) != 4 {
		return nil
	}
	// Drop the trailing wildcards, which the network mask will cover.
	for len(octets) > 1 && octets[len(octets)-1] == "*" {
		octets = octets[:len(octets)-1]
	}
	// Enumerate the values of each octet but the last, whose range becomes network masks.
	prefixes := []string{""}
	for i, octet := range octets {
		from, to, ok := octetRange(octet)
		if !ok {
			return nil
		}
		var next []string
		for _, prefix := range prefixes {
			if i == len(octets)-1 {
				next = append(next, coverRange(prefix, i, from, to)...)
				continue
			}
			for n := from; n <= to; n++ {
				next = append(next, fmt.Sprint(prefix, n, "."))
			}
		}
		prefixes = next
		if len(prefixes) > maxNetworks {
			return nil
		}
	}
	return prefixes
}

// octetRange parses one part of an IPv4 address: a number, a range such as 16-31, or *.
func octetRange(octet string) (from, to uint64, ok bool) {
	if octet == "*" {
		return 0, 255, true
	}
	first, last, isRange := strings.Cut(octet, "-")
	if !isRange {
		last = first
	}
	from, fromErr := strconv.ParseUint(first, 10, 8)
	to, toErr := strconv.ParseUint(last, 10, 8)
	return from, to, fromErr == nil && toErr == nil && from <= to
}

// coverRange returns the fewest CIDR networks that cover a range of one octet. position is the octet's index, and
// prefix has the preceding octets, as in "10.1.".
func coverRange(prefix string, position int, from, to uint64) (list []string) {
	for from <= to {
		// Take the largest aligned block that begins at from and fits into the range.
		hostBits := min(bits.TrailingZeros64(from), bits.Len64(to-from+1)-1)
		zeros := strings.Repeat(".0", 3-position)
		maskBits := 8*(position+1) - hostBits
		list = append(list, fmt.Sprintf("%s%d%s/%d", prefix, from, zeros, maskBits))
		from += 1 << hostBits
	}
	return list
}

// expandIPv6 converts an IPv6 address whose last groups are wildcards to one network. It returns nil for any other
// text.
func expandIPv6(text string) []string {
	const groups, groupBits = 8, 16
	head := strings.TrimRight(text, ":*")
	wildGroups := strings.Count(text[len(head):], "*")
	if !strings.Contains(text, "::") {
		// Without "::", all groups after the fixed ones are wildcards, as in 2001:db8:*.
		fixedGroups := strings.Count(head, ":") + 1
		wildGroups = groups - fixedGroups
		text = head + strings.Repeat(":*", max(wildGroups, 0))
	}
	address := strings.ReplaceAll(text, "*", "0")
	maskBits := (groups - wildGroups) * groupBits
	network, err := netip.ParsePrefix(fmt.Sprint(address, "/", maskBits))
	if err != nil || strings.Contains(head, "*") || !strings.HasSuffix(text, ":*") {
		return nil
	}
	if wildcards := strings.TrimLeft(text[len(head):], ":"); strings.Contains(wildcards, "::") {
		return nil
	}
	return []string{network.String()}
}
