package fsmtest

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// A shared resource is something that the customer owns, such as a test rig. Identifiers call it an "own seat".

// ResourcePoolBody creates or changes a pool of shared resources, whose product has the pool's name.
func ResourcePoolBody(name string, seats uint64, create bool) *fsmpb.Body {
	p := &fsmpb.Pool{
		Name:     name,
		Contract: contracts.ResourceContractKey(name),
		Size:     seats,
		Products: []*fsmpb.PoolProduct{{Name: name}},
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{
		Pool: p, Create: create, Rules: rules.Revision4,
	}}}
}

// OwnCheckout requests a number of resources from a resource pool, without naming particular ones.
func OwnCheckout(pool string, count uint64) *fsmpb.Body {
	return CheckoutBody(&fsmpb.Checkout{
		Pool: pool, Product: pool, User: "ci", Client: "runner", Count: count, Holder: Holder(1),
	})
}

// LabPoolBody creates or changes the pool lab, with a list of its resources.
func LabPoolBody(size uint64, create bool, seats ...*fsmpb.OwnSeat) *fsmpb.Body {
	body := ResourcePoolBody("lab", size, create)
	body.GetPutPool().Pool.Seats = seats
	body.GetPutPool().Pool.QueueLimit = 5
	return body
}

// LabCheckout requests a certain resource of the pool lab, and joins the queue if it is in use.
func LabCheckout(seat, job string) *fsmpb.Body {
	body := OwnCheckout("lab", 1)
	body.GetCheckout().Seat = seat
	body.GetCheckout().Job = job
	body.GetCheckout().Queue = true
	return body
}

// SeatValues returns values for a resource, with the given names.
func SeatValues(names ...string) (list []*fsmpb.SeatValue) {
	for _, name := range names {
		list = append(list, &fsmpb.SeatValue{Name: name, Value: "1"})
	}
	return list
}
