package api

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/input/names"
)

// addressOf returns the IP address that a request came from, or "" if it is unknown (rule W1). A
// trusted proxy appends its client to X-Forwarded-For, so the header is read from its end. Anybody
// can have written what stands before the first other address.
func addressOf(r *http.Request, proxies []netip.Prefix) string {
	ip := parseAddress(r.RemoteAddr)
	trusted := func(network netip.Prefix) bool { return network.Contains(ip) }
	if header := r.Header["X-Forwarded-For"]; len(header) > 0 && len(proxies) > 0 {
		for _, hop := range slices.Backward(strings.Split(strings.Join(header, ","), ",")) {
			if !slices.ContainsFunc(proxies, trusted) {
				break
			}
			ip = parseAddress(strings.TrimSpace(hop))
		}
	}
	if !ip.IsValid() {
		return ""
	}
	return ip.String()
}

// parseAddress reads an IP address with or without a port. The result is invalid if it is neither.
func parseAddress(text string) netip.Addr {
	at, err := netip.ParseAddrPort(text)
	ip := at.Addr()
	if err != nil {
		ip, _ = netip.ParseAddr(strings.Trim(text, "[]"))
	}
	return ip.Unmap().WithZone("")
}

func checkAddress(field, text string) error {
	if !parseAddress(text).IsValid() {
		return fmt.Errorf("%s: %.50q is not an IP address", field, text)
	}
	return nil
}

// vouchedGroups returns the groups of the caller's token or login (rule W2). Those of a person
// count only if all requests are for that person.
func (c *call) vouchedGroups(v *fsm.View, asks ...*fsmpb.Checkout) []string {
	p := c.principal
	if len(p.Groups) == 0 {
		return p.Scope.Groups
	}
	person := names.Key(p.Person)
	login, _, _ := strings.Cut(person, "@")
	other := func(ask *fsmpb.Checkout) bool { return names.Key(ask.User) != person && names.Key(ask.User) != login }
	if person != "" && slices.ContainsFunc(asks, other) {
		return nil
	}
	if len(p.Groups) <= roles.MaxGroupsAsked {
		return p.Groups
	}
	// A user may be in hundreds of groups. Keep those that no rule refers to out of the log.
	named := slices.DeleteFunc(slices.Clone(p.Groups), func(name string) bool { return !v.GroupIsNamed(name) })
	return named[:min(len(named), seats.MaxVouched)]
}

// addOrigin adds the caller's address and groups to a request for seats. They stay out of the body, so
// that a retry from another address is the same request (rule E1).
func (s *service) addOrigin(c *call, command *fsmpb.Command, body *fsmpb.Body) {
	var asks []*fsmpb.Checkout
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if ask := cmp.Or(item.GetCheckout(), item.GetConfirmBorrow().GetAsk()); ask != nil {
			asks = append(asks, ask)
		}
	}
	// Older versions can't read these fields.
	if v := s.Node.View(); len(asks) > 0 && v.Follows(rules.PoolsKnowWhoAsks) {
		command.Ip = addressOf(c.Request, s.TrustedProxies)
		command.Groups = c.vouchedGroups(v, asks...)
		if v.Follows(rules.ProofsGetBoundSeats) {
			command.Proof = c.prove
			command.TrustedKeys = c.trustedKeys
		}
	}
}

// addExplainOrigin is like addOrigin, for a request that is only explained. The query may name another
// address.
func (s *service) addExplainOrigin(c *call, v *fsm.View, ask *fsmpb.Checkout) {
	ask.Ip = addressOf(c.Request, s.TrustedProxies)
	ask.VouchedGroups = c.vouchedGroups(v, ask)
	ask.TrustedKeys = c.trustedKeys
	if ip := parseAddress(c.URL.Query().Get("address")); ip.IsValid() {
		ask.Ip = ip.String()
	}
}
