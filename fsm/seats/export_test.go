package seats

import "github.com/licet/licet/fsm/fsmpb"

// This file gives the tests in package seats_test the private names that they need.

const (
	MaxAnchors         = maxHomeNodes
	MaxExtension       = maxExtensionSeconds
	MaxForgottenRanges = maxForgottenRanges
	MaxSeatValues      = maxResourceValues
)

func (l *Lease) AnchorAt(node string) *fsmpb.Anchor {
	for _, anchor := range l.HomeNodes.GetAnchors() {
		if anchor.Node == node {
			return anchor
		}
	}
	return nil
}

var NormaliseCheckout = normaliseCheckout

var PublicTicket = publicTicket

func (s *State) ChoosePool(from *fsmpb.Checkout, actor string) (*fsmpb.Checkout, []*Pool, *fsmpb.Refusal) {
	return s.choosePool(from, actor)
}
