package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
)

// This file gives the tests in package seats_test the private names that they need.

const MaxForgottenRanges = maxForgottenRanges

var NormaliseCheckout = normaliseCheckout

func (s *State) ChoosePool(from *fsmpb.Checkout, actor string) (*fsmpb.Checkout, []*pools.Pool, *fsmpb.Refusal) {
	return s.choosePool(from, actor)
}
