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
		return []string{text} // licet accepts it as it is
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
	last := len(octets) - 1
	from, to, ok := octetRange(octets[last])
	if !ok {
		return nil
	}
	var networks []string
	for _, prefix := range enumerateOctets(octets[:last]) {
		networks = append(networks, coverRange(prefix, last, from, to)...)
	}
	if len(networks) > maxNetworks {
		return nil
	}
	return networks
}

// enumerateOctets lists all values of the leading octets of an address. For example, 10 and 1-2 give "10.1." and
// "10.2.". It returns nil if an octet is invalid, or if there are more than maxNetworks values.
func enumerateOctets(octets []string) []string {
	prefixes := []string{""}
	for _, octet := range octets {
		from, to, ok := octetRange(octet)
		if !ok {
			return nil
		}
		var longer []string
		for _, prefix := range prefixes {
			for n := from; n <= to; n++ {
				longer = append(longer, fmt.Sprint(prefix, n, "."))
			}
		}
		if len(longer) > maxNetworks {
			return nil
		}
		prefixes = longer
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
		alignedBits := bits.TrailingZeros64(from)
		fittingBits := bits.Len64(to-from+1) - 1
		hostBits := min(alignedBits, fittingBits)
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
	// The wildcards must all be at the end, without a "::" between them.
	wildcards := strings.TrimLeft(text[len(head):], ":")
	if strings.Contains(head, "*") || !strings.HasSuffix(text, ":*") || strings.Contains(wildcards, "::") {
		return nil
	}
	address := strings.ReplaceAll(text, "*", "0")
	maskBits := (groups - wildGroups) * groupBits
	network, err := netip.ParsePrefix(fmt.Sprint(address, "/", maskBits))
	if err != nil {
		return nil
	}
	return []string{network.String()}
}
