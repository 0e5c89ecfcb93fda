package api

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/input/names"
)

// verifiedGroups returns the caller's verified groups (rule W2). They come from the identity provider at which the
// caller signed in (Groups), or else from the caller's API token (Scope.Groups). A person's groups count only if all
// checkouts are for that person.
func (c *call) verifiedGroups(v *fsm.View, checkouts ...*fsmpb.Checkout) []string {
	caller := c.principal
	if len(caller.Groups) == 0 {
		return caller.Scope.Groups
	}
	person := names.Key(caller.Person)
	login, _, _ := strings.Cut(person, "@")
	isForOtherUser := func(checkout *fsmpb.Checkout) bool {
		return names.Key(checkout.User) != person && names.Key(checkout.User) != login
	}
	if person != "" && slices.ContainsFunc(checkouts, isForOtherUser) {
		return nil
	}
	if len(caller.Groups) <= roles.MaxRequestGroups {
		return caller.Groups
	}
	// A user may be in hundreds of groups. Keep those that no rule refers to out of the Raft log.
	isUnused := func(name string) bool { return !v.GroupIsNamed(name) }
	referenced := slices.DeleteFunc(slices.Clone(caller.Groups), isUnused)
	return referenced[:min(len(referenced), seats.MaxVouchedGroups)]
}

// addOrigin adds the caller's address and groups to a request for seats. They stay out of the body, so
// that a retry from another address is the same request (rule E1).
func (s *service) addOrigin(c *call, command *fsmpb.Command, body *fsmpb.Body) {
	checkouts := checkoutsInBody(body)
	v := s.Node.View()
	// Nodes of older versions can't read the fields below, so each is set only once the cluster follows its rule.
	if len(checkouts) == 0 || !v.HasRule(rules.PoolsKnowWhoAsks) {
		return
	}
	command.Ip = request.ClientAddress(c.Request, s.TrustedProxies)
	command.Groups = c.verifiedGroups(v, checkouts...)
	if v.HasRule(rules.ProofsGetBoundSeats) {
		// A program may want a proof that its seat is genuine, which limits the contracts that can serve it.
		command.Proof = c.wantsProof
		command.TrustedKeys = c.trustedVendorKeys
	}
}

// checkoutsInBody returns the requests for seats in a command's body, including the items of a bulk command.
func checkoutsInBody(body *fsmpb.Body) (checkouts []*fsmpb.Checkout) {
	for _, item := range append([]*fsmpb.Body{body}, body.GetBulk().GetItems()...) {
		if checkout := item.GetCheckout(); checkout != nil {
			checkouts = append(checkouts, checkout)
		} else if borrow := item.GetConfirmBorrow().GetAsk(); borrow != nil {
			checkouts = append(checkouts, borrow)
		}
	}
	return checkouts
}

// addSimulatedOrigin is like addOrigin, for a request that is only explained. The query may name another address.
func (s *service) addSimulatedOrigin(c *call, v *fsm.View, checkout *fsmpb.Checkout) {
	checkout.Ip = request.ClientAddress(c.Request, s.TrustedProxies)
	checkout.VouchedGroups = c.verifiedGroups(v, checkout)
	checkout.SignIn = s.actorName(c)
	checkout.Proof = c.wantsProof
	checkout.TrustedKeys = c.trustedVendorKeys
	if ip := request.ParseAddress(c.URL.Query().Get("address")); ip.IsValid() {
		checkout.Ip = ip.String()
	}
}
