package reporttest

import "github.com/licet/licet/fsm/fsmpb"

// Checkout returns the command for a checkout.
func Checkout(checkout *fsmpb.Checkout) *fsmpb.Body {
	checkout.Holder = Handle
	checkout.Client = "host"
	return &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}}
}

// CheckIn returns the command that checks in a lease.
func CheckIn(lease uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: Handle}}}
}

// Claim returns the command that claims a ticket's offer.
func Claim(ticket uint64) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: Handle}}}
}

// Activate returns the command that activates or deactivates a pool.
func Activate(pool string, active bool) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: pool, Active: active}}}
}

// DeletePool returns the command that deletes a pool.
func DeletePool(name string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: name}}}
}

// CreateLabPool returns the command that creates a pool of three named test rigs, one of which is out of service.
func CreateLabPool() *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
		Name: "lab", Contract: "own:lab", Size: 3, Products: []*fsmpb.PoolProduct{{Name: "rig"}},
		Seats: []*fsmpb.OwnSeat{{Name: "a", OutOfService: new("broken")}, {Name: "b"}, {Name: "c"}},
	}}}}
}
